//! Finds the highest load at which the healthy system recovers from a short stall of its bottleneck.

use sim_core::faults::{Fault, PlannedFault, Trigger};
use sim_core::{SimDuration, Target};

use super::timeline::OPERATIONS_MAX;
use super::trial::Case;
use super::{DayCapacity, End, Stall, search};

const STALL_SECONDS: f64 = 5.0;
/// The stall comes at this share of the capacity, where a plain queue drains in nine times its length.
const SHARE: f64 = 0.9;
/// The time to recover, as a multiple of the stall.
const RECOVERY: f64 = 18.0;
/// The search ends within this many steps.
const PRECISION: i32 = 4;

impl Case<'_> {
    /// Returns `None` if a limit of the runs leaves it open.
    pub(super) fn stall(&self, healthy: &DayCapacity, capacity: f64) -> Result<Option<Stall>, End> {
        let busiest =
            healthy.bottleneck.as_ref().or(healthy.by_hand.as_ref()).map(|demand| demand.of.clone());
        let high = search::step(SHARE * capacity).min(self.top());
        let length = SimDuration::from_secs_f64(STALL_SECONDS.min(OPERATIONS_MAX / RECOVERY / capacity));
        let stall = Stall {
            of: busiest.filter(|name| self.testbed.components.iter().any(|part| part.group == *name)),
            seconds: length.as_secs_f64(),
            recovery_seconds: RECOVERY * length.as_secs_f64(),
            tried: search::rate(high),
            capacity: None,
        };
        match self.highest_recovery(&stall, high) {
            Err(End::Limit(_)) => Ok(None),
            found => Ok(Some(Stall { capacity: found?, ..stall })),
        }
    }

    /// Returns `None` if the system recovers at the step `high`.
    fn highest_recovery(&self, stall: &Stall, mut high: i32) -> Result<Option<f64>, End> {
        if self.recovers(stall, high)? {
            return Ok(None);
        }
        let light = self.testbed.light.min(high);
        let mut low = light;
        while high - low > PRECISION {
            let middle = low.midpoint(high);
            if self.recovers(stall, middle)? {
                low = middle;
            } else {
                high = middle;
            }
        }
        Ok(Some(if low > light || self.recovers(stall, low)? { search::rate(low - 1) } else { 0.0 }))
    }

    fn recovers(&self, stall: &Stall, step: i32) -> Result<bool, End> {
        let testbed = self.testbed;
        let mut timeline = self.timeline(search::rate(step));
        let at = timeline.start + timeline.warm_up;
        timeline.warm_up =
            timeline.warm_up + SimDuration::from_secs_f64(stall.seconds + stall.recovery_seconds);
        timeline.judged = SimDuration::from_secs_f64(testbed.load.seconds(timeline.rate) / 2.0);
        let mut loaded = testbed.load.trial(&self.loaded, &timeline);
        let pause = PlannedFault::new(
            Trigger::At(at),
            stall.of.clone().map_or(Target::All, Target::Group),
            Fault::Pause,
        );
        loaded.scenario.faults.push(pause.lasting(SimDuration::from_secs_f64(stall.seconds)));
        let (question, seed) =
            (format!("stall {:?} {}", stall.of, stall.seconds), testbed.runner.study.seeds.start);
        self.stored((&question, timeline.rate), seed, || {
            Ok(!testbed.objective.is_collapse(&testbed.runner.outcome(loaded, timeline.warm_up, seed)?))
        })
    }
}
