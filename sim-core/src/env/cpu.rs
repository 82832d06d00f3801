//! A node's CPU model: service times, parallelism and a bounded inbox.
//!
//! Work is served first come, first served, and the handler runs at the end of the service time. Timers and disk
//! completions wait in the same inbox as messages, so a busy node sends its heartbeats late. A full inbox rejects only
//! messages and requests.

use std::collections::VecDeque;

use serde::{Deserialize, Serialize};

use crate::env::in_progress::InProgress;
use crate::env::random::Rng;
use crate::env::random::distribution::Distribution;
use crate::env::usage::{self, Activity, ActivityCounters};
use crate::nodes::NodeInput;
use crate::nodes::dispatch::EngineNode;
use crate::types::describe::Describe;
use crate::types::peer::Peer;
use crate::types::time::{SimDuration, Time};

/// CPU model of a node. By default, all work takes no time.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields, default)]
pub struct ProcessorConfig {
    /// Number of tasks that the node serves in parallel. Default: 1.
    #[describe(size)]
    pub workers: u32,
    /// Maximum number of waiting messages and requests. Default: unlimited.
    pub inbox: Option<u32>,
    /// Action on a client request when the inbox is full. Messages from nodes are always dropped. Default: `Drop`.
    pub overflow: Overflow,
    /// Run timers at once and at no cost, as on a dedicated thread. An overloaded node then times out on schedule,
    /// while its messages still wait in the inbox. Default: false.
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

/// Action on a client request when the inbox is full.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, Describe)]
pub enum Overflow {
    /// The request is dropped; the client waits for its timeout.
    #[default]
    Drop,
    /// The node rejects the request at once.
    Reject,
}

impl Default for ProcessorConfig {
    /// Returns a CPU on which all work takes no time.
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
    /// Returns true if all service times are zero, so nothing ever queues.
    #[must_use]
    pub fn is_free(&self) -> bool {
        [&self.message, &self.timer, &self.request, &self.synced]
            .iter()
            .all(|cost| **cost == Distribution::ZERO)
    }

    /// Validates the settings.
    ///
    /// # Errors
    /// Returns the first invalid field and the reason.
    pub fn validate(&self) -> Result<(), String> {
        if self.workers == 0 {
            return Err("workers: a processor has at least 1".into());
        }
        if self.inbox == Some(0) {
            return Err("inbox: must be at least 1; omit it for no limit".into());
        }
        for (name, cost) in [
            ("message", &self.message),
            ("timer", &self.timer),
            ("request", &self.request),
            ("synced", &self.synced),
        ] {
            cost.validate().map_err(|reason| format!("{name}: {reason}"))?;
        }
        Ok(())
    }
}

/// A unit of work in a node's inbox.
#[derive(Debug)]
pub(crate) enum Task<N: EngineNode> {
    /// An input to handle.
    Input(NodeInput<N>),
    /// A timer, identified by the id that it got when it was set. Only when the task is served does the engine look up
    /// the timer's value and check that it is still pending.
    Timer(u32),
}

/// A task, with the id of the event that delivered it.
pub(crate) type QueuedTask<N> = (u64, Task<N>);

/// An active CPU slowdown: (fault id, factor, extra time).
pub(crate) type CpuSlowdown = (u32, f64, SimDuration);

/// Returns the duration of `work` under the given slowdowns. Only the largest factor and the largest extra time apply.
pub(crate) fn apply_slowdowns<'a>(
    slow: impl IntoIterator<Item = &'a CpuSlowdown>,
    work: SimDuration,
) -> SimDuration {
    let worst = |(max_factor, max_extra): (f64, SimDuration), &(_, factor, extra): &CpuSlowdown| {
        (max_factor.max(factor), max_extra.max(extra))
    };
    let (factor, extra) = slow.into_iter().fold((1.0, SimDuration::ZERO), worst);
    if factor > 1.0 { work.times(factor).saturating_add(extra) } else { work.saturating_add(extra) }
}

/// The runtime state of a node's CPU.
#[derive(Debug)]
pub(crate) struct Processor {
    pub(crate) busy: u32,
    /// Number of active pause faults.
    pub(crate) paused: u32,
    /// Beginning of the latest pause.
    pub(crate) paused_at: Time,
    /// Active slowdown faults.
    pub(crate) slow: Vec<CpuSlowdown>,
    /// Running tasks that a fault has slowed or paused: (progress, tie-break key of the completion event, duration
    /// without the fault).
    pub(crate) slowed: Vec<(InProgress, u64, SimDuration)>,
    pub(crate) rng: Rng,
    /// Counters of activities that faults can affect. Allocated when the first fault needs them.
    pub(crate) usage: Option<Box<ActivityCounters>>,
    /// True if this CPU model was created only to apply a fault.
    pub(crate) is_for_faults: bool,
}

/// The tasks that wait for a node's CPU.
pub(crate) struct Inbox<N: EngineNode> {
    pub(crate) queued: VecDeque<QueuedTask<N>>,
    /// Tasks that finished their service time during a pause. Their handlers run when the node resumes.
    pub(crate) served: VecDeque<QueuedTask<N>>,
    /// Number of messages and requests in `queued`.
    pub(crate) droppable: u32,
}

impl Processor {
    pub(crate) fn new(rng: Rng) -> Processor {
        Processor {
            busy: 0,
            paused: 0,
            paused_at: Time::ZERO,
            slow: Vec::new(),
            slowed: Vec::new(),
            rng,
            usage: None,
            is_for_faults: false,
        }
    }

    /// Counts an activity that a fault can affect.
    #[inline]
    pub(crate) fn count(&self, kind: Activity) {
        usage::count(self.usage.as_deref(), kind);
    }

    /// Returns the ids of the active slowdowns that lengthen work of duration `cost`.
    pub(crate) fn slowing_faults(&self, cost: SimDuration) -> impl Iterator<Item = u32> {
        self.slow.iter().filter(move |slow| apply_slowdowns([*slow], cost) > cost).map(|(id, ..)| *id)
    }

    /// Draws a task's service time without faults. The number of random draws does not depend on the result.
    pub(crate) fn cost<N: EngineNode>(&mut self, config: &ProcessorConfig, task: &Task<N>) -> SimDuration {
        let distribution = match task {
            Task::Input(NodeInput::Message { .. }) => &config.message,
            Task::Input(NodeInput::Request(_)) => &config.request,
            Task::Input(NodeInput::Synced(..)) => &config.synced,
            Task::Input(NodeInput::Timer(_)) | Task::Timer(_) => &config.timer,
            Task::Input(NodeInput::Boot | NodeInput::Faster | NodeInput::Slower { .. }) => {
                return SimDuration::ZERO;
            }
        };
        distribution.sample(&mut self.rng)
    }

    /// Discards the running tasks after a crash.
    pub(crate) fn clear(&mut self) {
        self.busy = 0;
        self.slowed.clear();
    }
}

impl<N: EngineNode> Default for Inbox<N> {
    fn default() -> Inbox<N> {
        Inbox { queued: VecDeque::new(), served: VecDeque::new(), droppable: 0 }
    }
}

impl<N: EngineNode> Inbox<N> {
    #[inline(always)]
    pub(crate) fn push(&mut self, task: QueuedTask<N>) {
        self.droppable += u32::from(task.1.is_droppable());
        self.queued.push_back(task);
    }

    /// Returns a "connection refused" reply (see `Node::refusal`) and its recipient for each queued message that has
    /// one. Used when the process crashes but its machine stays up.
    pub(crate) fn refusals(&self) -> impl Iterator<Item = (Peer, N::Message)> {
        self.served.iter().chain(&self.queued).filter_map(|(_, task)| match task {
            Task::Input(NodeInput::Message { from, message }) => {
                N::refuse(message).map(|refusal| (*from, refusal))
            }
            _ => None,
        })
    }
}

impl<N: EngineNode> Task<N> {
    /// Returns true if the task is a message or a request, which a full inbox rejects.
    pub(crate) fn is_droppable(&self) -> bool {
        matches!(self, Task::Input(NodeInput::Message { .. } | NodeInput::Request(_)))
    }
}
