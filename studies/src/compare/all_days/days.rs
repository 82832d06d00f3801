//! Gives all candidates of a comparison the same bad days.

use indexmap::IndexSet;
use scenarios::format::error::ScenarioError;
use scenarios::runner::attempt;
use sim_core::SimDuration;
use sim_core::types::number::duration;

use crate::bad_days::timing::{Failover, LENGTH_MAX};
use crate::bad_days::{self, BadDay, Duty, Failure};
use crate::compare::{Candidate, Plan};

/// The bad days that a comparison has tried, and those that it could not.
#[derive(Clone, Debug, Default)]
pub struct Coverage {
    pub tried: Vec<String>,
    /// The zones that only some candidates have.
    pub skipped: Vec<String>,
    /// A sentence for each other day that could not be tried, or ended before its mechanism had acted.
    pub caveats: Vec<String>,
}

/// The failures of one candidate.
struct Failures {
    days: Vec<BadDay>,
    failovers: Vec<Failover>,
}

impl Failures {
    fn of(candidate: &Candidate, seed: u64) -> Result<Failures, ScenarioError> {
        let loaded = &candidate.loaded;
        let days = bad_days::all(&loaded.scenario, &attempt(loaded, seed).record);
        let failovers = days.iter().filter(|day| day.failure == Failure::Failover);
        let failovers =
            failovers.map(|day| Failover::measure(loaded, day, seed)).collect::<Result<_, _>>()?;
        Ok(Failures { days, failovers })
    }

    fn parts(&self) -> Vec<String> {
        let named = self.days.iter().filter(|day| day.failure != Failure::Zone && !day.part.is_empty());
        IndexSet::<&String>::from_iter(named.map(|day| &day.part)).into_iter().cloned().collect()
    }

    /// Takes each new part for the replacement of one that is missing from `names`, in their order.
    fn adopt(&mut self, names: &[String]) {
        let own = self.parts();
        let missing = names.iter().filter(|name| !own.contains(name));
        for (new, old) in own.iter().filter(|name| !names.contains(name)).zip(missing) {
            let of_days =
                self.days.iter_mut().filter(|day| day.failure != Failure::Zone).map(|day| &mut day.part);
            let uses = of_days.chain(self.failovers.iter_mut().map(|failover| &mut failover.part));
            uses.filter(|part| *part == new).for_each(|part| part.clone_from(old));
        }
    }

    /// The loss of a leader is that of an instance, and a candidate that lacks the part does not suffer.
    fn counterpart(&self, day: &BadDay) -> Option<&BadDay> {
        let is_crash =
            |own: &&BadDay| own.failure.is_crash() && day.failure.is_crash() && own.part == day.part;
        self.days.iter().find(|own| is_same(own, day)).or_else(|| self.days.iter().find(is_crash))
    }
}

/// Returns a plan for each failure of any candidate.
pub(super) fn plans(plan: &Plan) -> Result<(Vec<(BadDay, Plan)>, Coverage), ScenarioError> {
    let all = plan.candidates.iter().map(|own| Failures::of(own, plan.seeds.start));
    let mut all: Vec<Failures> = all.collect::<Result<_, _>>()?;
    let names = all[plan.baseline].parts();
    all.iter_mut().for_each(|own| own.adopt(&names));
    let mut plans: Vec<(BadDay, Plan)> = Vec::new();
    let mut coverage = Coverage::default();
    let mut seen: Vec<&BadDay> = Vec::new();
    for day in all.iter().flat_map(|own| &own.days).filter(|day| !day.is_optional) {
        if seen.iter().any(|known| is_same(known, day)) {
            continue;
        }
        let is_first_level = !seen.iter().any(|known| known.is_like(day));
        seen.push(day);
        // Without zones, nothing says where a candidate's nodes are.
        let lacks = |own: &Failures| own.days.iter().all(|own| own.failure != day.failure);
        if day.failure == Failure::Zone && all.iter().any(lacks) {
            coverage.skipped.push(day.name.clone());
            continue;
        }
        let lengths =
            all.iter().filter_map(|own| Some(own.counterpart(day)?.required_length(&own.failovers)));
        let length = lengths.max().unwrap_or_default();
        let is_unfair = matches!(day.failure, Failure::Surge | Failure::Split)
            && all.iter().any(|own| own.counterpart(day).is_none());
        let caveat = match on_day(plan, &all, day, length) {
            Err(error) if day.duty == Duty::Always => return Err(error),
            Ok(new) if plans.iter().any(|(_, known)| hashes(known).eq(hashes(&new))) => None,
            Ok(new) if !is_unfair => {
                plans.push((day.clone(), new));
                unfinished(plan, &all, day, length)
            }
            _ => Some("not tried, because a candidate's settings do not allow it".into()),
        };
        coverage
            .caveats
            .extend(caveat.filter(|_| is_first_level).map(|caveat| format!("{}: {caveat}", day.name)));
    }
    let has_clients = plan.candidates.iter().any(|own| !own.loaded.scenario.clients.is_empty());
    if has_clients && seen.iter().all(|day| day.failure != Failure::Surge) {
        coverage.caveats.push("a surge: not tried, because no load has a rate or a curve".into());
    }
    Ok((plans, coverage))
}

fn is_same(a: &BadDay, b: &BadDay) -> bool {
    a.is_like(b) && a.level == b.level
}

fn hashes(plan: &Plan) -> impl Iterator<Item = &String> {
    plan.candidates.iter().map(|candidate| &candidate.loaded.hash)
}

fn on_day(plan: &Plan, all: &[Failures], day: &BadDay, length: SimDuration) -> Result<Plan, ScenarioError> {
    let mut plan = plan.clone();
    for (candidate, own) in plan.candidates.iter_mut().zip(all) {
        let spared = day.without_event();
        candidate.loaded = own.counterpart(day).unwrap_or(&spared).applied_to(&candidate.loaded, length)?;
    }
    Ok(plan)
}

/// Says if a day ends before its mechanism has acted.
fn unfinished(plan: &Plan, all: &[Failures], day: &BadDay, length: SimDuration) -> Option<String> {
    let limit = duration(LENGTH_MAX.0 as f64);
    let is_stuck =
        |own: &Failures| own.failovers.iter().any(|one| one.part == day.part && one.took.is_none());
    let stuck = plan.candidates.iter().zip(all).filter(|(_, own)| day.failure.is_crash() && is_stuck(own));
    let labels: Vec<&str> = stuck.map(|(candidate, _)| candidate.label.as_str()).collect();
    if !labels.is_empty() && (day.failure == Failure::Failover || !day.part.is_empty()) {
        return Some(format!("no failover happened within {limit} with {}", labels.join(" or ")));
    }
    let run = length.times(4.0);
    let is_short =
        length > LENGTH_MAX && plan.candidates.iter().any(|own| own.loaded.scenario.run.duration < run);
    is_short.then(|| format!("it may end before the system has reacted; set run.duration={run}"))
}
