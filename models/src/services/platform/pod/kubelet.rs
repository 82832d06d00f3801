//! The kubelet's rules for probe thresholds and restart backoff.

use sim_core::{SimDuration, Time};

use super::config::ContainerProbe;

/// The kind of a Kubernetes probe.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum ProbeKind {
    /// Disables the other probes until it succeeds.
    Startup,
    /// Restarts the instance on failure.
    Liveness,
    /// Removes the instance from service discovery on failure.
    Readiness,
}

/// An event that the kubelet has scheduled for an instance.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum KubeletEvent {
    /// The process finishes starting and accepts connections.
    Listen,
    /// A probe is due.
    Probe(ProbeKind),
    /// A probe's request reaches the process.
    Reach(ProbeKind, u32),
    /// A probe times out.
    Late(ProbeKind, u32),
    /// The process receives SIGTERM.
    Term,
    /// The process receives SIGKILL.
    Kill,
    /// The process restarts.
    Restart,
}

impl KubeletEvent {
    /// Returns whether the event is handled by the process, and so must wait while the process is paused.
    pub(in crate::services) fn needs_process(self) -> bool {
        matches!(self, KubeletEvent::Reach(..) | KubeletEvent::Term)
    }
}

/// Runtime state of one probe.
#[derive(Clone, Copy, Debug, Default)]
pub(in crate::services) struct Prober {
    /// Sequence number of the latest probe.
    round: u32,
    is_pending: bool,
    /// Whether another probe became due while the current probe was pending.
    is_deferred: bool,
    last_result: bool,
    in_a_row: u32,
}

impl Prober {
    /// Starts a probe and returns its sequence number. Returns `None` and defers it if the previous probe is still
    /// pending.
    pub(in crate::services) fn begin(&mut self) -> Option<u32> {
        if self.is_pending {
            self.is_deferred = true;
            return None;
        }
        (self.is_pending, self.round) = (true, self.round + 1);
        Some(self.round)
    }

    /// Returns whether probe number `round` is still pending.
    pub(in crate::services) fn awaits(&self, round: u32) -> bool {
        self.is_pending && self.round == round
    }

    /// Records a probe's result. Returns `Some(ok)` once the number of consecutive equal results has reached the
    /// success or failure threshold.
    pub(in crate::services) fn ended(&mut self, ok: bool, config: &ContainerProbe) -> Option<bool> {
        self.is_pending = false;
        self.in_a_row = if self.in_a_row > 0 && self.last_result == ok { self.in_a_row + 1 } else { 1 };
        self.last_result = ok;
        let needed = if ok { config.success_threshold } else { config.failure_threshold };
        (self.in_a_row >= needed).then_some(ok)
    }

    /// Returns whether a deferred probe is due, and clears the flag.
    pub(in crate::services) fn take_deferred(&mut self) -> bool {
        std::mem::take(&mut self.is_deferred)
    }
}

/// Restart backoff (CrashLoopBackOff): no delay at first, then 10 s, doubling up to 300 s. It resets after a process
/// has run for 10 minutes.
#[derive(Clone, Copy, Debug, Default)]
pub(in crate::services) struct BackOff {
    next: SimDuration,
    started: Time,
}

impl BackOff {
    /// Returns the delay before restarting a process that has just exited, and increases the next delay.
    pub(in crate::services) fn delay(&mut self, now: Time) -> SimDuration {
        if now.since(self.started) >= SimDuration::secs(600) {
            self.next = SimDuration::ZERO;
        }
        let delay = self.next;
        self.next = delay.times(2.0).clamp(SimDuration::secs(10), SimDuration::secs(300));
        self.started = now + delay;
        delay
    }
}

#[cfg(test)]
mod tests {
    use sim_core::{SimDuration, Time};

    use super::{BackOff, Prober};
    use crate::services::platform::pod::config::{Check, ContainerProbe};

    /// Feeds probe results (`+` or `-`) to a prober. Returns one character per probe: the reported result, or `.` if
    /// nothing changes.
    fn counted(results: &str, failures: u32, successes: u32) -> String {
        let config = ContainerProbe {
            failure_threshold: failures,
            success_threshold: successes,
            ..ContainerProbe::new(Check::Worker)
        };
        let mut prober = Prober::default();
        let counts = |result: char| match prober.ended(result == '+', &config) {
            Some(true) => '+',
            Some(false) => '-',
            None => '.',
        };
        results.chars().map(counts).collect()
    }

    #[test]
    fn results_count_once_they_have_come_often_enough_in_a_row() {
        assert_eq!(counted("+--+---+", 3, 1), "+..+..-+");
        assert_eq!(counted("++-+-++", 1, 2), ".+-.-.+");
    }

    #[test]
    fn a_probe_waits_for_the_one_before() {
        let (mut prober, config) = (Prober::default(), ContainerProbe::new(Check::Worker));
        assert_eq!((prober.begin(), prober.begin()), (Some(1), None));
        assert!(prober.awaits(1));
        prober.ended(true, &config);
        assert!(!prober.awaits(1) && prober.take_deferred() && !prober.take_deferred());
        assert_eq!(prober.begin(), Some(2));
    }

    #[test]
    fn restarts_come_later_and_later_until_a_process_has_run_for_long() {
        let mut back_off = BackOff::default();
        let mut now = Time::ZERO;
        let mut after = |seconds: u64| {
            now += SimDuration::secs(seconds);
            let delay = back_off.delay(now);
            now += delay;
            delay.0 / 1_000_000_000
        };
        assert_eq!([30; 8].map(&mut after), [0, 10, 20, 40, 80, 160, 300, 300]);
        assert_eq!([600, 599].map(after), [0, 10]);
    }
}
