//! A node's timers, kept in a heap. Only the earliest is set as an engine timer, so the engine's cost does not depend
//! on the number of timers.

use std::cmp::Reverse;
use std::collections::BinaryHeap;

use sim_core::{Peer, Time};

use super::platform::pod::kubelet::KubeletEvent;
use crate::services::policy::Token;

/// A timer of a service-graph node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Wake {
    /// A timer of an edge's resilience policy expires.
    Policy { edge: u16, token: Token },
    /// A worker finishes a step.
    Work { job: u32, epoch: u32 },
    /// The next step on shared cores finishes.
    Cores { round: u32 },
    /// A job's deadline expires.
    Overdue { job: u32 },
    /// A metrics window ends.
    Window,
    /// The caller sends health checks to the instances of an edge.
    Probe { edge: u16 },
    /// The unanswered health checks of an edge time out.
    ProbeLate { edge: u16, round: u32 },
    /// The cached service-discovery result expires.
    Lookup { edge: u16 },
    /// A connection attempt times out.
    ConnectLate { edge: u16, instance: u32, round: u32 },
    /// A connection to this instance may have been idle for too long.
    Idle { caller: Peer, edge: u16 },
    /// The next stage of a deployment begins.
    Deploy { stage: u8 },
    /// A process pause begins or ends.
    Pause,
    /// A subscription's message becomes eligible for redelivery.
    Redeliver { subscription: u16, message: u32 },
    /// A lifecycle stage of an autoscaled instance ends.
    Stage { round: u32 },
    /// The idle timer of an on-demand instance expires.
    Unused,
    /// An instance reports its load.
    Report { life: u32 },
    /// The autoscaler makes its next decision.
    Decide,
    /// A subscription's daily delivery window opens.
    Open { subscription: u16 },
    /// The write-back of a dirty key starts.
    WriteBack { number: u16, key: u64 },
    /// The rollout controller reconciles its instances, unless this timer has been superseded.
    Look { at: Time },
    /// Machines are drained.
    Drain,
    /// A kubelet task is due for the given incarnation of the process.
    Kubelet { life: u32, duty: KubeletEvent },
}

/// The pending timers of a node, ordered by expiry time.
#[derive(Clone, Debug, Default)]
pub(crate) struct Timers {
    heap: BinaryHeap<Reverse<(Time, u64, Wake)>>,
    count: u64,
    armed: Option<Time>,
}

impl Timers {
    pub(crate) fn at(&mut self, at: Time, wake: Wake) {
        if at < Time::NEVER {
            self.count += 1;
            self.heap.push(Reverse((at, self.count, wake)));
        }
    }

    /// Returns the completion timers of the steps in progress, earliest first.
    pub(crate) fn steps(&self) -> Vec<(Time, Wake)> {
        let steps = self.heap.iter().filter(|Reverse((_, _, wake))| matches!(wake, Wake::Work { .. }));
        let mut steps: Vec<_> = steps.map(|Reverse(step)| *step).collect();
        steps.sort();
        steps.into_iter().map(|(at, _, wake)| (at, wake)).collect()
    }

    /// Records that the engine's timer has fired.
    pub(crate) fn fired(&mut self) {
        self.armed = None;
    }

    /// Removes and returns the earliest timer if it has expired.
    pub(crate) fn pop_expired(&mut self, now: Time) -> Option<Wake> {
        let Reverse((at, _, _)) = self.heap.peek()?;
        if *at > now {
            return None;
        }
        self.heap.pop().map(|Reverse((_, _, wake))| wake)
    }

    /// Returns the time to set the engine's timer to, or `None` if it needs no change. First discards the earliest
    /// timers for as long as `dead` returns true for them.
    pub(crate) fn rearm_time(&mut self, dead: impl Fn(&Wake) -> bool) -> Option<Time> {
        while let Some(Reverse((_, _, wake))) = self.heap.peek()
            && dead(wake)
        {
            self.heap.pop();
        }
        let Reverse((at, _, _)) = self.heap.peek()?;
        if self.armed.is_some_and(|armed| armed <= *at) {
            return None;
        }
        self.armed = Some(*at);
        self.armed
    }
}
