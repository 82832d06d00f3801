//! A node's CPU model: service times, parallelism and a bounded inbox.
//!
//! Work is served first come, first served, and the handler runs at the end of the service time. Timers and disk
//! completions wait in the same inbox as messages, so a busy node sends its heartbeats late. A full inbox rejects only
//! messages and requests.

use serde::{Deserialize, Serialize};

use crate::env::in_progress::InProgress;
use crate::env::random::Rng;
use crate::env::random::distribution::Distribution;
use crate::env::usage::{self, Activity, ActivityCounters};
use crate::types::config_error::ConfigError;
use crate::types::describe::Describe;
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
    #[serde(alias = "timers_apart")]
    pub dedicated_timer_thread: bool,
    /// Service time of a message. Default: 0.
    pub message: Distribution,
    /// Service time of a timer. Default: 0.
    pub timer: Distribution,
    /// Service time of a client's request. Default: 0.
    pub request: Distribution,
    /// Service time of a disk completion. Default: 0.
    #[serde(alias = "synced")]
    pub sync_completion: Distribution,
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
            dedicated_timer_thread: false,
            message: Distribution::ZERO,
            timer: Distribution::ZERO,
            request: Distribution::ZERO,
            sync_completion: Distribution::ZERO,
        }
    }
}

impl ProcessorConfig {
    /// Returns true if all service times are zero, so nothing ever queues.
    #[must_use]
    pub fn is_free(&self) -> bool {
        [&self.message, &self.timer, &self.request, &self.sync_completion]
            .iter()
            .all(|cost| **cost == Distribution::ZERO)
    }

    /// Validates the settings.
    ///
    /// # Errors
    /// Returns the first invalid field and the reason.
    pub fn validate(&self) -> Result<(), ConfigError> {
        if self.workers == 0 {
            return Err(ConfigError::new("workers", "a processor has at least 1"));
        }
        if self.inbox == Some(0) {
            return Err(ConfigError::new("inbox", "must be at least 1; omit it for no limit"));
        }
        for (name, cost) in [
            ("message", &self.message),
            ("timer", &self.timer),
            ("request", &self.request),
            ("sync_completion", &self.sync_completion),
        ] {
            cost.validate().map_err(|error| error.within(name))?;
        }
        Ok(())
    }
}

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

    /// Discards the running tasks after a crash.
    pub(crate) fn clear(&mut self) {
        self.busy = 0;
        self.slowed.clear();
    }
}
