//! Proves that the point which a sweep recommends meets the bounds. Only that point runs further seeds.

use scenarios::campaigns::seeds::Seeds;
use scenarios::campaigns::{Campaign, RunKey, RunTable};

use super::{Plan, analyze};
use crate::looks::{BOUND_SEEDS_MIN, Decision, Looks};
use crate::options::goal::Requirement;

/// A bound that a point's mean meets on the sweep's seeds, but its interval does not.
pub(super) struct Unproven {
    pub(super) point: usize,
    pub(super) bound: String,
    pub(super) decision: Decision,
    pub(super) seeds: u64,
}

/// Tests the points from the best on, until one meets all bounds. Returns those before it. Without a campaign, it adds no
/// seeds.
pub(super) fn unproven(
    plan: &Plan,
    runs: &RunTable,
    until: u64,
    mut campaign: Option<&mut Campaign<'_>>,
) -> Vec<Unproven> {
    let mut all = Vec::new();
    while !plan.requirements.is_empty() && campaign.as_ref().is_none_or(|own| !own.is_stopped()) {
        let sweep = analyze::judge(plan, runs, (until, until..until), &all, false);
        let within = sweep.points.iter().position(|point| point.breaks.is_empty());
        let Some(point) = (if plan.spec.objective.is_some() { sweep.best } else { within }) else { break };
        match test(plan, runs, (point, sweep.points[point].worlds), campaign.as_deref_mut()) {
            Some(unproven) => all.push(unproven),
            None => break,
        }
    }
    all
}

fn test(
    plan: &Plan,
    runs: &RunTable,
    (point, mut seeds): (usize, u64),
    mut campaign: Option<&mut Campaign<'_>>,
) -> Option<Unproven> {
    let (looks, later) = Looks::default().schedule(seeds, BOUND_SEEDS_MIN);
    let mut later = later.into_iter();
    let mut added = RunTable::default();
    let end = |seeds: u64| plan.seeds.start.saturating_add(seeds);
    loop {
        let decide = |bound: &Requirement| {
            let keys = (plan.seeds.start..end(seeds)).map(|seed| RunKey { seed, candidate: point });
            let whole =
                keys.filter_map(|key| runs.get(key).or(added.get(key))).filter(|run| run.limit.is_none());
            bound.decide(&Vec::from_iter(whole.filter_map(|run| run.value(&bound.metric))), looks)
        };
        let open = plan.requirements.iter().map(|bound| (bound, decide(bound)));
        let open = open.filter(|(_, decision)| *decision != Decision::Passes);
        let (bound, decision) = open.min_by_key(|(_, decision)| *decision != Decision::Fails)?;
        let next = later.next().filter(|_| decision == Decision::Undecided);
        let Some((next, campaign)) = next.zip(campaign.as_deref_mut().filter(|own| !own.is_stopped())) else {
            return Some(Unproven { point, bound: bound.text.clone(), decision, seeds });
        };
        let more = Seeds::all(end(seeds)..end(next));
        added.add(campaign.run_all(&[(point, &plan.candidates[point].loaded)], &more));
        seeds = next;
    }
}

impl Unproven {
    pub(super) fn sentence(&self, plan: &Plan) -> String {
        let Unproven { point, bound, decision, seeds } = self;
        let label = &plan.candidates[*point].label;
        match decision {
            Decision::Fails => format!("{label} seems to meet {bound}, but does not with {seeds} seeds"),
            _ => format!(
                "{seeds} seeds do not decide whether {label} meets {bound}; raise --seeds beyond that"
            ),
        }
    }
}
