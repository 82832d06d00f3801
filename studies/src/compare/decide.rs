//! Adds seeds to a comparison until its gates and its bounds are decided.

use scenarios::campaigns::Campaign;
use scenarios::campaigns::seeds::Seeds;

use super::gate_result::GateResult;
use super::{Comparison, Gate, Plan, RunTable, analyze, variants};
use crate::findings::has_error;
use crate::looks::{BOUND_SEEDS_MIN, Decision, GATE_SEEDS_MIN};

/// The gates of a comparison on one day.
#[derive(Clone, Copy)]
pub(super) struct Gating<'a> {
    pub(super) gates: &'a [Gate],
    /// Whether a waiver may excuse undone work, so that the interval matters even then.
    pub(super) has_waivers: bool,
}

impl Plan {
    /// Runs the plan, and then further looks. Returns the plan with the seeds of the last one. Only the runs decide where
    /// it stops, so neither the number of jobs nor an interruption changes the result.
    pub(super) fn decide(
        &self,
        gating: Gating<'_>,
        campaign: &mut Campaign<'_>,
    ) -> (Plan, Comparison, RunTable) {
        let (found, runs) = self.run(campaign);
        if found.stopped || gating.gates.is_empty() && self.bounds.is_empty() {
            return (self.clone(), found, runs);
        }
        self.decide_from(runs, gating, campaign)
    }

    /// Like [`Plan::decide`], for a plan that has made these runs.
    pub(super) fn decide_from(
        &self,
        mut runs: RunTable,
        gating: Gating<'_>,
        campaign: &mut Campaign<'_>,
    ) -> (Plan, Comparison, RunTable) {
        let (mut plan, later) = self.scheduled(&runs, !gating.gates.is_empty());
        let mut found = plan.judge(&runs);
        for seeds in later {
            let is_incomplete =
                has_error(&runs) || runs.limited().any(|(key, _)| key.candidate != plan.baseline);
            if found.stopped || is_incomplete || !gating.is_open(&found, &runs) {
                break;
            }
            let more = plan.until(&runs)..plan.seeds.start.saturating_add(seeds);
            plan.seeds.end = more.end;
            plan.precision = None;
            runs.add(campaign.run_all(&variants(&plan.candidates), &Seeds::all(more)));
            found = analyze::judge(&plan, &runs, plan.seeds.end.min(runs.end()), campaign.is_stopped());
        }
        (plan, found, runs)
    }

    /// Returns the plan with its looks, and the seeds of those that follow `runs`.
    pub(super) fn scheduled(&self, runs: &RunTable, has_gates: bool) -> (Plan, Vec<u64>) {
        let seeds_min = if has_gates { GATE_SEEDS_MIN } else { BOUND_SEEDS_MIN };
        let (looks, later) = self.looks.schedule(self.until(runs) - self.seeds.start, seeds_min);
        (Plan { looks, ..self.clone() }, later)
    }
}

impl Gating<'_> {
    /// Returns whether more seeds could decide a gate or a bound.
    fn is_open(self, found: &Comparison, runs: &RunTable) -> bool {
        let is_open = |gate: &GateResult| {
            gate.by_interval == Decision::Undecided
                && (gate.decision != Decision::Fails || self.has_waivers)
                && gate.difference.worlds + gate.gains > 0
        };
        let may_meet_bounds = |candidate: usize| {
            found.bounds.iter().all(|bound| bound.kept[candidate] != Some(false))
                && found.bounds.iter().any(|bound| bound.by_interval[candidate] == Decision::Undecided)
        };
        found.clone().gated(self.gates, runs).passages.iter().any(is_open)
            || (0..found.labels.len()).any(may_meet_bounds)
    }
}
