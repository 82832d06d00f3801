//! The kubelet's rules for the times and thresholds of probes, and for restart backoff. The source for probes is
//! `pkg/kubelet/prober` in Kubernetes: `run` and `doProbe` in `worker.go`, and `UpdatePodStatus` in
//! `prober_manager.go`.

use sim_core::{SimDuration, Time};

use crate::services::settings::platform::pod::ContainerProbe;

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
    /// The process starts after the pod was pending, or restarts.
    Restart,
    /// The kubelet reports the load of the process with this number.
    Report(u32),
}

impl KubeletEvent {
    /// Returns whether the event is handled by the process, and so must wait while the process is paused.
    pub(in crate::services) fn needs_process(self) -> bool {
        matches!(self, KubeletEvent::Reach(..) | KubeletEvent::Term)
    }
}

/// Runtime state of one probe. It belongs to the pod, so its ticker and its count outlive a restart of the process.
#[derive(Clone, Copy, Debug, Default)]
pub(in crate::services) struct Prober {
    /// A tick of the probe's ticker. No probe is due before it.
    pub(in crate::services) tick: Time,
    /// Sequence number of the latest probe.
    round: u32,
    is_pending: bool,
    /// Whether another probe became due while the current probe was pending.
    is_deferred: bool,
    last_result: bool,
    in_a_row: u32,
}

impl Prober {
    /// Skips the ticks before `earliest`, and returns the time of the next one.
    pub(in crate::services) fn skip_to(&mut self, earliest: Time, period: SimDuration) -> Time {
        self.tick += SimDuration(earliest.since(self.tick).0.div_ceil(period.0).saturating_mul(period.0));
        self.tick
    }

    /// Drops the pending probe of a process that has ended.
    pub(in crate::services) fn abandon(self) -> Prober {
        Prober { is_pending: false, is_deferred: false, ..self }
    }

    /// Resets the count of equal results, after a result that starts or stops the process.
    pub(in crate::services) fn hold(&mut self) {
        (self.in_a_row, self.is_deferred) = (0, false);
    }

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
    use crate::services::settings::platform::pod::{Check, ContainerProbe};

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
    fn failures_count_across_a_restart_unless_they_caused_it() {
        let (mut prober, config) = (Prober::default(), ContainerProbe::new(Check::Worker));
        assert_eq!([(); 2].map(|()| prober.ended(false, &config)), [None, None]);
        prober = prober.abandon();
        assert_eq!(prober.ended(false, &config), Some(false));
        prober.hold();
        assert_eq!(prober.abandon().ended(false, &config), None);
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
