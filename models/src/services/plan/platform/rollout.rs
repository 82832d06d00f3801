//! The state machine of a service's rollout. The platform stores the state outside all nodes, so no crash loses it.

use sim_core::Time;

use super::rollout_limits::{Counts, Limits, canary_count};
use crate::services::settings::platform::rollout::{Rollback, Rollout, Strategy};

/// A version of a service.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Revision {
    /// Number of the rollout that introduced this version; 0 for the initial version.
    pub number: u32,
    /// Whether this version behaves differently from the initial version.
    pub is_changed: bool,
}

/// Direction of the current rollout.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum Phase {
    /// No rollout is in progress.
    #[default]
    Done,
    /// Rolling out the new version.
    Forward,
    /// Rolling back to the previous version.
    Back,
}

/// State of a service's current rollout.
#[derive(Clone, Debug, Default)]
pub struct Progress {
    /// Version that all instances should run.
    pub current: Revision,
    /// Version that the rollout or rollback replaces.
    pub(in crate::services) previous: Revision,
    phase: Phase,
    /// Number of rollouts started so far.
    pub(in crate::services) begun: u32,
    /// The only version that service discovery lists, in a blue-green rollout.
    serving: Option<Revision>,
    /// Index of the current canary step.
    step: usize,
    reached: Option<Time>,
    /// Time at which all instances had the new version and were available.
    complete: Option<Time>,
    /// Instance counts when the rollout last made progress.
    latest: Counts,
    advanced: Time,
    /// Time of the last evaluation of the rollback objective.
    evaluated_at: Time,
    good: u32,
    bad: u32,
}

/// Numbers of new instances to start and old instances to stop.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(in crate::services) struct Orders {
    pub(in crate::services) start: u32,
    pub(in crate::services) stop: u32,
}

impl Progress {
    /// Returns whether service discovery lists instances of `revision`.
    #[must_use]
    pub fn serves(&self, revision: Revision) -> bool {
        self.serving.is_none_or(|serving| serving == revision)
    }

    /// Counts a request's outcome if `revision` is currently being rolled out.
    pub fn count(&mut self, revision: Revision, is_good: bool) {
        if self.phase == Phase::Forward && revision == self.current {
            *if is_good { &mut self.good } else { &mut self.bad } += 1;
        }
    }

    /// Returns the controller's status: "idle", "rollout" or "rollback".
    pub(in crate::services) fn status(&self) -> &'static str {
        match self.phase {
            Phase::Done => "idle",
            Phase::Forward => "rollout",
            Phase::Back => "rollback",
        }
    }

    /// Starts a rollout. An unfinished rollout is abandoned, and its instances count as old.
    pub(in crate::services) fn begin(&mut self, is_changed: bool, strategy: &Strategy, now: Time) {
        let has_switched = self.serving == Some(self.current);
        if self.phase != Phase::Forward || has_switched {
            self.previous = self.current;
        }
        let current = Revision { number: self.begun + 1, is_changed };
        let serving = matches!(strategy, Strategy::BlueGreen { .. }).then_some(self.previous);
        *self = Progress {
            current,
            previous: self.previous,
            phase: Phase::Forward,
            begun: self.begun + 1,
            serving,
            latest: Counts { old: u32::MAX, ..Counts::default() },
            advanced: now,
            evaluated_at: now,
            ..Progress::default()
        };
    }

    /// Returns whether the rollout has missed the rollback objective or its progress deadline.
    pub(in crate::services) fn has_failed(&mut self, rollback: &Rollback, counts: Counts, now: Time) -> bool {
        if self.phase != Phase::Forward {
            return false;
        }
        let latest = self.latest;
        let is_better =
            counts.new > latest.new || counts.new_available > latest.new_available || counts.old < latest.old;
        if is_better || self.reached.is_some() || self.complete.is_some() {
            (self.latest, self.advanced) = (counts, now);
        }
        let all = self.good + self.bad;
        if now >= self.evaluated_at + rollback.interval {
            self.evaluated_at = now;
            if all >= rollback.requests.max(1) {
                let share = f64::from(self.good) / f64::from(all);
                (self.good, self.bad) = (0, 0);
                if share < rollback.share.get() {
                    return true;
                }
            }
        }
        now >= self.advanced + rollback.progress_deadline
    }

    /// Starts rolling back to the previous version.
    pub(in crate::services) fn roll_back(&mut self) {
        std::mem::swap(&mut self.current, &mut self.previous);
        self.phase = Phase::Back;
        (self.reached, self.complete) = (None, None);
        if self.serving.is_some() {
            self.serving = Some(self.current);
        }
    }

    /// Returns how many instances to start and stop next. `leftovers` counts the processes of other versions, including
    /// those shutting down.
    pub(in crate::services) fn orders(
        &mut self,
        strategy: &Strategy,
        instances: u32,
        counts: Counts,
        leftovers: u32,
        now: Time,
    ) -> Orders {
        let missing = instances.saturating_sub(counts.new);
        let (start, stop) = match strategy {
            _ if self.phase == Phase::Done => (missing, counts.old),
            Strategy::Rolling { max_surge, max_unavailable } => {
                Limits::new(instances, *max_surge, *max_unavailable).next(instances, counts)
            }
            Strategy::Recreate if leftovers > 0 => (0, counts.old),
            Strategy::Recreate => (missing, 0),
            Strategy::BlueGreen { .. } if self.phase == Phase::Back => (missing, counts.old),
            Strategy::BlueGreen { .. } if counts.new_available < instances && self.reached.is_none() => {
                (missing, 0)
            }
            Strategy::BlueGreen { scale_down_delay } => {
                self.serving = Some(self.current);
                let switched = *self.reached.get_or_insert(now);
                (missing, if now >= switched + *scale_down_delay { counts.old } else { 0 })
            }
            Strategy::Canary { steps, max_surge, max_unavailable } => {
                let new = if self.phase == Phase::Back {
                    instances
                } else {
                    let shares: Vec<_> =
                        steps.iter().map(|(share, _)| canary_count(*share, instances)).collect();
                    while let Some((new, (_, pause))) = shares.get(self.step).zip(steps.get(self.step)) {
                        let is_there =
                            (counts.new, counts.new_available, counts.old) == (*new, *new, instances - new);
                        if !is_there || now < *self.reached.get_or_insert(now) + *pause {
                            break;
                        }
                        (self.step, self.reached) = (self.step + 1, None);
                    }
                    shares.get(self.step).copied().unwrap_or(instances)
                };
                Limits::new(instances, *max_surge, *max_unavailable).next(new, counts)
            }
        };
        Orders { start, stop }
    }

    /// Returns the maximum number of new instances and the minimum number of old ones. They take effect when the
    /// autoscaler changes `instances`, or an old instance is lost.
    pub(in crate::services) fn bounds(&self, strategy: &Strategy, instances: u32) -> (u32, u32) {
        match strategy {
            _ if self.phase != Phase::Forward => (instances, 0),
            Strategy::Canary { steps, .. } => {
                let new =
                    steps.get(self.step).map_or(instances, |(share, _)| canary_count(*share, instances));
                (new, instances - new)
            }
            Strategy::BlueGreen { .. } if self.reached.is_none() => (instances, instances),
            _ => (instances, 0),
        }
    }

    /// Finishes the rollout and returns true if all instances run the target version and are available. If automatic
    /// rollback is configured, the new version must first pass one more evaluation.
    pub(in crate::services) fn try_finish(
        &mut self,
        rollout: Option<&Rollout>,
        instances: u32,
        counts: Counts,
        now: Time,
    ) -> bool {
        if self.phase == Phase::Done || counts.old > 0 || counts.new_available < instances {
            return false;
        }
        if let Some(Rollout { strategy, rollback, .. }) = rollout.filter(|_| self.phase == Phase::Forward) {
            let complete = *self.complete.get_or_insert(now);
            let is_watched = rollback.is_some() && self.evaluated_at <= complete;
            let pauses = matches!(strategy, Strategy::Canary { steps, .. } if self.step < steps.len());
            if is_watched || pauses {
                return false;
            }
        }
        // A blue-green rollout whose old instances are all evicted ends before its switch.
        self.serving = self.serving.and(Some(self.current));
        (self.phase, self.reached, self.complete) = (Phase::Done, None, None);
        true
    }

    /// Returns the next time at which a pause ends or a rollback check is due.
    pub(in crate::services) fn next_deadline(
        &self,
        strategy: &Strategy,
        rollback: Option<&Rollback>,
        now: Time,
    ) -> Time {
        if self.phase != Phase::Forward {
            return Time::NEVER;
        }
        let pause = match strategy {
            Strategy::BlueGreen { scale_down_delay } => Some(*scale_down_delay),
            Strategy::Canary { steps, .. } => steps.get(self.step).map(|(_, pause)| *pause),
            _ => None,
        };
        let step = self.reached.zip(pause).map(|(reached, pause)| reached + pause);
        let step = step.filter(|at| *at > now).unwrap_or(Time::NEVER);
        let test = rollback.map_or(Time::NEVER, |rollback| {
            (self.evaluated_at + rollback.interval).min(self.advanced + rollback.progress_deadline)
        });
        step.min(test)
    }
}

#[cfg(test)]
mod tests {
    use sim_core::Time;

    use super::{Counts, Orders, Progress};
    use crate::services::settings::platform::rollout::Rollout;

    /// A rollout of four instances.
    struct Trial {
        rollout: Rollout,
        progress: Progress,
        /// The second at which each new instance becomes available.
        new: Vec<u64>,
        old: u32,
        /// Whether requests to new instances succeed.
        is_good: bool,
        starts_in: u64,
    }

    impl Trial {
        fn begin(settings: &str, is_good: bool) -> Trial {
            let text = format!("(from: \"0s\", {settings})");
            let rollout: Rollout = ron::from_str(&text).unwrap_or_else(|reason| panic!("{text}: {reason}"));
            let mut progress = Progress::default();
            progress.begin(true, &rollout.strategy, Time::ZERO);
            Trial { rollout, progress, new: Vec::new(), old: 4, is_good, starts_in: 1 }
        }

        /// Steps the rollout once per second up to `until` and returns a log of its actions.
        fn seconds(mut self, until: u64) -> String {
            let (mut log, current) = (Vec::new(), self.progress.current);
            for second in 0..=until {
                let now = Time(second * 1_000_000_000);
                (0..20).for_each(|_| self.progress.count(current, self.is_good));
                let available = |new: &[u64]| new.iter().filter(|at| **at <= second).count() as u32;
                let ahead = self.progress.current == current;
                let new = (self.new.len() as u32, available(&self.new));
                let ((new, new_available), (old, old_available)) =
                    if ahead { (new, (self.old, self.old)) } else { ((self.old, self.old), new) };
                let counts = Counts { new, new_available, old, old_available };
                let rollback = self.rollout.rollback.clone();
                if rollback.is_some_and(|config| self.progress.has_failed(&config, counts, now)) {
                    self.progress.roll_back();
                    log.push(format!("{second}: back"));
                    continue;
                }
                let Orders { start, stop } =
                    self.progress.orders(&self.rollout.strategy, 4, counts, old, now);
                if ahead {
                    (0..start).for_each(|_| self.new.push(second + self.starts_in));
                    self.old -= stop;
                } else {
                    self.old += start;
                    self.new.truncate(self.new.len() - stop as usize);
                }
                if (start, stop) != (0, 0) {
                    log.push(format!("{second}: +{start} -{stop}"));
                }
                if self.progress.try_finish(Some(&self.rollout), 4, counts, now) {
                    log.push(format!("{second}: over"));
                    break;
                }
            }
            log.join(", ")
        }
    }

    #[test]
    fn each_strategy_replaces_instances_in_its_order() {
        let check = |settings: &str, expected: &str| {
            assert_eq!(Trial::begin(settings, true).seconds(20), expected, "{settings}");
        };
        check("strategy: Rolling()", "0: +1 -1, 1: +1 -1, 2: +1 -1, 3: +1 -1, 4: over");
        check("strategy: Recreate", "0: +0 -4, 1: +4 -0, 2: over");
        check("strategy: BlueGreen(scale_down_delay: \"5s\")", "0: +4 -0, 6: +0 -4, 7: over");
        check(
            "strategy: Canary(steps: [(\"25%\", \"5s\"), (\"50%\", \"5s\")], max_unavailable: 0)",
            "0: +1 -0, 1: +0 -1, 7: +1 -0, 8: +0 -1, 14: +1 -0, 15: +0 -1, 16: +1 -0, 17: +0 -1, 18: over",
        );
    }

    #[test]
    fn a_rollback_watches_until_all_instances_have_been_compared() {
        let watched = "rollback: Some((share: \"99%\", interval: \"3s\"))";
        assert_eq!(
            Trial::begin(watched, true).seconds(20),
            "0: +1 -1, 1: +1 -1, 2: +1 -1, 3: +1 -1, 6: over"
        );
        let all = "strategy: Canary(steps: [(\"100%\", \"5s\")], max_surge: 4)";
        assert_eq!(Trial::begin(all, true).seconds(20), "0: +4 -1, 1: +0 -3, 7: over");
    }

    #[test]
    fn a_bad_version_is_rolled_back() {
        let check = |strategy: &str, expected: &str| {
            let text = format!("strategy: {strategy}, rollback: Some((share: \"99%\", interval: \"3s\"))");
            assert_eq!(Trial::begin(&text, false).seconds(20), expected, "{strategy}");
        };
        check("Canary(steps: [(\"25%\", \"10s\")])", "0: +1 -1, 3: back, 4: +1 -1, 5: over");
        check("BlueGreen()", "0: +4 -0, 3: back, 4: +0 -4, 5: over");
    }

    #[test]
    fn a_rollout_without_progress_is_rolled_back() {
        let text = "rollback: Some((share: \"99%\", progress_deadline: \"9s\"))";
        let mut trial = Trial::begin(text, true);
        trial.starts_in = 1_000;
        let expected = "0: +1 -1, 1: +1 -0, 11: back, 12: +0 -2, 13: +1 -0, 14: over";
        assert_eq!(trial.seconds(20), expected);
    }

    #[test]
    fn the_next_rollout_takes_the_place_of_one_under_way() {
        let mut trial = Trial::begin("strategy: Rolling()", true);
        let first = trial.progress.current;
        trial.progress.begin(false, &trial.rollout.strategy, Time(5));
        trial.progress.roll_back();
        assert_eq!((trial.progress.current.number, first.number), (0, 1), "back to what ran before both");
    }
}
