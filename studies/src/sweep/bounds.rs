//! Proves that the point which a sweep recommends meets the bounds. Only that point runs further seeds.

use scenarios::campaigns::seeds::Seeds;
use scenarios::campaigns::{Campaign, RunKey, RunSummary, RunTable};

use super::Plan;
use super::analyze::{self, PointResult};
use crate::looks::{BOUND_SEEDS_MIN, Decision, Looks};
use crate::options::goal::Requirement;

pub(super) struct Proof {
    /// The points that seemed better than the recommended one.
    pub(super) unproven: Vec<Unproven>,
    /// The first seed that no point has run.
    pub(super) end: u64,
    /// The added runs that a panic or a policy has ended.
    pub(super) errors: Vec<(RunKey, RunSummary)>,
}

/// A bound that a point's mean meets on the sweep's seeds, but further seeds do not confirm.
pub(super) struct Unproven {
    pub(super) point: usize,
    pub(super) bound: String,
    obstacle: Obstacle,
}

enum Obstacle {
    Interval {
        decision: Decision,
        seeds: u64,
    },
    /// An added run was unexpected, or ended early.
    Run {
        seed: u64,
    },
}

/// Tests the points from the best on, until one meets all bounds. Without a campaign, it adds no seeds.
pub(super) fn prove(
    plan: &Plan,
    runs: &RunTable,
    until: u64,
    mut campaign: Option<&mut Campaign<'_>>,
) -> Proof {
    let (mut all, mut errors) = (Vec::new(), Vec::new());
    let mut end = until;
    while !plan.requirements.is_empty() && campaign.as_ref().is_none_or(|own| !own.is_stopped()) {
        let sweep = analyze::judge(plan, runs, (until, until..until), &all, false);
        let Some(point) = sweep.winner(plan) else { break };
        let mut added = RunTable::default();
        let unproven = test(plan, runs, &mut added, (point, &sweep.points[point]), campaign.as_deref_mut());
        end = added.iter().map(|(key, ..)| key.seed.saturating_add(1)).fold(end, u64::max);
        let ended = added.iter().filter(|(_, run, _)| run.panic.is_some() || run.has_policy_error());
        errors.extend(ended.map(|(key, run, _)| (key, run.clone())));
        match unproven {
            Some(unproven) => all.push(unproven),
            None => break,
        }
    }
    Proof { unproven: all, end, errors }
}

fn test(
    plan: &Plan,
    runs: &RunTable,
    added: &mut RunTable,
    (point, result): (usize, &PointResult),
    mut campaign: Option<&mut Campaign<'_>>,
) -> Option<Unproven> {
    let mut seeds = result.worlds;
    let (looks, later) = Looks::default().schedule(seeds, BOUND_SEEDS_MIN);
    let mut later = later.into_iter();
    // A point that already has unexpected runs fails the sweep anyway.
    let is_bad = |run: &RunSummary| {
        run.is_unexpected() && result.unexpected == 0
            || run.panic.is_some()
            || run.limit.is_some()
            || run.has_policy_error()
    };
    let end = |seeds: u64| plan.seeds.start.saturating_add(seeds);
    loop {
        let decide = |bound: &Requirement| {
            let keys = (plan.seeds.start..end(seeds)).map(|seed| RunKey { seed, candidate: point });
            let whole =
                keys.filter_map(|key| runs.get(key).or(added.get(key))).filter(|run| run.limit.is_none());
            crate::options::goal::decide(bound, &Vec::from_iter(whole), looks)
        };
        let open = plan.requirements.iter().map(|bound| (bound, decide(bound)));
        let open = open.filter(|(_, decision)| *decision != Decision::Passes);
        let (bound, decision) = open.min_by_key(|(_, decision)| *decision != Decision::Fails)?;
        let next = later.next().filter(|_| decision == Decision::Undecided);
        let Some((next, campaign)) = next.zip(campaign.as_deref_mut().filter(|own| !own.is_stopped())) else {
            let obstacle = Obstacle::Interval { decision, seeds };
            return Some(Unproven { point, bound: bound.text.clone(), obstacle });
        };
        let more = Seeds::all(end(seeds)..end(next));
        added.add(campaign.run_all(&[(point, &plan.candidates[point].loaded)], &more));
        if let Some(seed) = added.iter().filter(|(_, run, _)| is_bad(run)).map(|(key, ..)| key.seed).min() {
            return Some(Unproven { point, bound: bound.text.clone(), obstacle: Obstacle::Run { seed } });
        }
        seeds = next;
    }
}

impl Unproven {
    pub(super) fn is_undecided(&self) -> bool {
        matches!(self.obstacle, Obstacle::Interval { decision: Decision::Undecided, .. })
    }

    pub(super) fn sentence(&self, plan: &Plan) -> String {
        let Unproven { point, bound, obstacle } = self;
        let label = &plan.candidates[*point].label;
        match obstacle {
            Obstacle::Run { seed } => format!(
                "{label} seems to meet {bound}, but its run with seed {seed} has an unexpected result"
            ),
            Obstacle::Interval { decision: Decision::Fails, seeds } => {
                format!("{label} seems to meet {bound}, but does not with {seeds} seeds")
            }
            Obstacle::Interval { seeds, .. } => format!(
                "{seeds} seeds do not decide whether {label} meets {bound}; raise --seeds beyond that"
            ),
        }
    }
}
