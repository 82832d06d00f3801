//! A node's processor: service times, parallelism and queue length.
//!
//! The processor serves work first come, first served, and runs the handler at the end of the service time. Timers and
//! disk completions wait in the same inbox as messages, so a busy node is late with its heartbeats. A full inbox
//! rejects only messages and requests.

use std::collections::VecDeque;

use serde::{Deserialize, Serialize};

use crate::describe::Describe;
use crate::machine::Machine;
use crate::node::Work;
use crate::peer::Peer;
use crate::random::Rng;
use crate::random::distribution::Distribution;
use crate::time::{Span, Time};
use crate::under_way::UnderWay;
use crate::usage::{self, Usage, Use};

/// Processing cost on a node. By default all work is free.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields, default)]
pub struct ProcessorConfig {
    /// Number of tasks that the node serves in parallel. Default: 1.
    #[describe(size)]
    pub workers: u32,
    /// Maximum number of waiting messages and requests. Default: unlimited.
    pub inbox: Option<u32>,
    /// Treatment of a request that finds the inbox full. A message is always dropped. Default: `Drop`.
    pub overflow: Overflow,
    /// Whether timers bypass the queue and run at once and free of cost, as on a thread of their own. A node that is
    /// slow with its messages then keeps its timeouts, and acts on old information. Default: false.
    #[serde(alias = "dedicated_timer_thread")]
    #[describe(prefer_alias)]
    pub timers_apart: bool,
    /// Service time of a message. Default: 0.
    pub message: Distribution,
    /// Service time of a timer. Default: 0.
    pub timer: Distribution,
    /// Service time of a client's request. Default: 0.
    pub request: Distribution,
    /// Service time of a disk completion. Default: 0.
    #[serde(alias = "sync_completion")]
    #[describe(prefer_alias)]
    pub synced: Distribution,
}

/// Treatment of a request that finds the inbox full.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, Describe)]
pub enum Overflow {
    /// The request is dropped; the client waits for its timeout.
    #[default]
    Drop,
    /// The node rejects the request at once.
    Reject,
}

impl Default for ProcessorConfig {
    /// A processor that takes no time.
    fn default() -> ProcessorConfig {
        ProcessorConfig {
            workers: 1,
            inbox: None,
            overflow: Overflow::Drop,
            timers_apart: false,
            message: Distribution::ZERO,
            timer: Distribution::ZERO,
            request: Distribution::ZERO,
            synced: Distribution::ZERO,
        }
    }
}

impl ProcessorConfig {
    /// Whether all work is free, so that nothing ever waits.
    #[must_use]
    pub fn is_free(&self) -> bool {
        [&self.message, &self.timer, &self.request, &self.synced]
            .iter()
            .all(|cost| **cost == Distribution::ZERO)
    }

    /// Checks every field.
    ///
    /// # Errors
    /// The first invalid field, and why it is invalid.
    pub fn validate(&self) -> Result<(), String> {
        if self.workers == 0 {
            return Err("workers: a processor has at least 1".into());
        }
        if self.inbox == Some(0) {
            return Err("inbox: room for at least 1; leave it out for any number".into());
        }
        for (name, cost) in [
            ("message", &self.message),
            ("timer", &self.timer),
            ("request", &self.request),
            ("synced", &self.synced),
        ] {
            cost.validate().map_err(|why| format!("{name}: {why}"))?;
        }
        Ok(())
    }
}

/// A waiting task.
#[derive(Debug)]
pub(crate) enum Task<N: Machine> {
    /// Work to be served.
    Do(Work<N>),
    /// A timer, by the number under which it was armed. The processor looks up its content, and whether it is still
    /// armed, when it serves the timer.
    Timer(u32),
}

/// A task, with the name of the event that brought it.
pub(crate) type Brought<N> = (u64, Task<N>);

/// A slowdown in force: (fault, factor, extra time).
pub(crate) type Slow = (u32, f64, Span);

/// Duration of work under these slowdowns. The largest factor applies and the largest extra time; slowdowns do not add
/// up.
pub(crate) fn slowed<'a>(slow: impl IntoIterator<Item = &'a Slow>, work: Span) -> Span {
    let worst =
        |(most, longest): (f64, Span), &(_, factor, extra): &Slow| (most.max(factor), longest.max(extra));
    let (factor, extra) = slow.into_iter().fold((1.0, Span::ZERO), worst);
    if factor > 1.0 { work.times(factor).saturating_add(extra) } else { work.saturating_add(extra) }
}

/// A running processor.
#[derive(Debug)]
pub(crate) struct Processor<N: Machine> {
    pub(crate) busy: u32,
    /// Number of pauses in force.
    pub(crate) paused: u32,
    /// Beginning of the latest pause.
    pub(crate) paused_at: Time,
    /// Slowdowns in force.
    pub(crate) slow: Vec<Slow>,
    /// Tasks in service that a fault has slowed or stopped, with their duration without the fault.
    pub(crate) slowed: Vec<(UnderWay, u64, Span)>,
    pub(crate) inbox: VecDeque<Brought<N>>,
    /// Tasks served while the node was paused; it handles them when it resumes.
    pub(crate) served: VecDeque<Brought<N>>,
    /// Number of waiting messages and requests.
    pub(crate) waiting: u32,
    pub(crate) rng: Rng,
    /// Counters, from the first fault on that needs them.
    pub(crate) usage: Option<Box<Usage>>,
    /// Whether the node has this processor only because of a fault.
    pub(crate) is_for_faults: bool,
}

impl<N: Machine> Processor<N> {
    pub(crate) fn new(rng: Rng) -> Processor<N> {
        Processor {
            busy: 0,
            paused: 0,
            paused_at: Time::ZERO,
            slow: Vec::new(),
            slowed: Vec::new(),
            inbox: VecDeque::new(),
            served: VecDeque::new(),
            waiting: 0,
            rng,
            usage: None,
            is_for_faults: false,
        }
    }

    /// Counts an activity that a fault can affect.
    #[inline]
    pub(crate) fn count(&self, kind: Use) {
        usage::count(self.usage.as_deref(), kind);
    }

    /// Whether the node handles work as it did before any fault: at once, without a look at deadlines.
    #[inline]
    pub(crate) fn is_bypassed(&self) -> bool {
        self.is_for_faults
            && self.paused == 0
            && self.busy == 0
            && self.slow.is_empty()
            && self.inbox.is_empty()
    }

    /// The slowdowns in force that prolong work of this cost.
    pub(crate) fn slowing(&self, cost: Span) -> impl Iterator<Item = u32> {
        self.slow.iter().filter(move |slow| slowed([*slow], cost) > cost).map(|(id, ..)| *id)
    }

    /// Service time of a task without faults. Uses the same number of draws for every result.
    pub(crate) fn cost(&mut self, config: &ProcessorConfig, task: &Task<N>) -> Span {
        let distribution = match task {
            Task::Do(Work::Message { .. }) => &config.message,
            Task::Do(Work::Request(_)) => &config.request,
            Task::Do(Work::Synced(..)) => &config.synced,
            Task::Do(Work::Timer(_)) | Task::Timer(_) => &config.timer,
            Task::Do(Work::Boot | Work::Faster | Work::Slower { .. }) => return Span::ZERO,
        };
        distribution.sample(&mut self.rng)
    }

    /// Refusals to the senders of waiting messages, when the process dies but its machine stays up.
    pub(crate) fn refusals(&self) -> impl Iterator<Item = (Peer, N::Message)> {
        self.served.iter().chain(&self.inbox).filter_map(|(_, task)| match task {
            Task::Do(Work::Message { from, message }) => N::refuse(message).map(|refusal| (*from, refusal)),
            _ => None,
        })
    }

    /// Removes all tasks, because the process is gone.
    pub(crate) fn clear(&mut self) {
        self.busy = 0;
        self.slowed.clear();
        self.inbox.clear();
        self.served.clear();
        self.waiting = 0;
    }
}

impl<N: Machine> Task<N> {
    /// Whether a full inbox can reject the task.
    pub(crate) fn is_droppable(&self) -> bool {
        matches!(self, Task::Do(Work::Message { .. } | Work::Request(_)))
    }
}
