//! Searches the bad days for those on which a candidate gains most, loses most, and first loses too much.
//!
//! A few seeds screen every day at every severity, and only give hints. Each finding comes from other seeds, so the search
//! does not mistake sampling error for a regression. Only a broken safety check counts on any seed.

use std::collections::BTreeSet;
use std::ops::Range;

use scenarios::campaigns::Campaign;
use scenarios::format::error::ScenarioError;

use super::balance::{Balance, Item, MAJOR, MINOR, items, weight};
use super::days::{self, Coverage};
use super::recommendation::Recommendation;
use super::waivers;
use crate::bad_days::{BadDay, Duty, Severity};
use crate::compare::decide::Gating;
use crate::compare::judged::Judged;
use crate::compare::{Gate, Plan, RunTable, ranges};
use crate::harm::{Harm, Loss};

/// The number of seeds that screen a day.
pub const SEEDS_TO_SCREEN: u64 = 2;
/// The number of seeds that decide on a major loss that only some seeds have.
const SEEDS_FOR_RARE_LOSS: u64 = 64;
/// Most days that run with all seeds to answer one question.
const CONFIRMATIONS_MAX: usize = 6;
/// A hint is worth its runs if it is this many times as large as the largest finding.
const PROMISING: f64 = 1.25;

/// A day that only a few seeds have tried.
struct Screened {
    day: BadDay,
    plan: Plan,
    runs: RunTable,
    /// The same with all unknown numbers at their tight ends.
    tight: Option<RunTable>,
    /// The labels of the candidates whose mean is beyond a gate.
    failing: Vec<String>,
}

struct Search<'a, 'c> {
    gates: &'a [Gate],
    campaign: &'a mut Campaign<'c>,
    days: &'a mut Vec<Judged>,
    open: Vec<Screened>,
    /// Seeds that neither the screening nor the plans have.
    spare: Range<u64>,
}

/// Adds bad days to `days`, which has the comparison as written. Each runs with at most `seeds` seeds at first.
///
/// # Errors
/// Fails if a candidate refuses a crash or a slowdown.
pub fn refute(
    days: &mut Vec<Judged>,
    gates: &[Gate],
    seeds: u64,
    campaign: &mut Campaign<'_>,
) -> Result<Coverage, ScenarioError> {
    let plan = days[0].plan.with_first_seeds(seeds);
    let count = SEEDS_TO_SCREEN.saturating_add(plan.seeds.end - plan.seeds.start);
    let last = plan.seeds.end.checked_add(count.saturating_add(SEEDS_FOR_RARE_LOSS));
    let first = if last.is_some() { plan.seeds.end } else { 0 };
    let (plans, mut coverage) = days::plans(&plan)?;
    let mut search =
        Search { gates, campaign, days, open: Vec::new(), spare: first + SEEDS_TO_SCREEN..first + count };
    for (day, plan) in plans {
        let screened = search.screen(day, plan, first..first + SEEDS_TO_SCREEN)?;
        if search.campaign.is_stopped() {
            break;
        }
        let name = screened.day.name.clone();
        let reason = screened.runs.panics().chain(screened.runs.limited()).next().map(|(_, reason)| reason);
        match reason {
            _ if screened.day.duty == Duty::Always => search.confirm(screened)?,
            None if search.has_new_violator(&screened) => search.confirm(screened)?,
            None => search.open.push(screened),
            Some(reason) => {
                coverage.caveats.push(format!("{name}: not judged, because a run ended early: {reason}"));
                // A storm can cause that, so one such day leaves the comparison undecided.
                if screened.runs.panics().next().is_some()
                    || screened.runs.policy_error().is_some()
                    || screened.day.severity < Severity::Extreme
                        && !search.days.iter().any(Judged::is_incomplete)
                {
                    let judged = search.judge(
                        &screened.day,
                        Plan { seeds: first..first + SEEDS_TO_SCREEN, ..screened.plan },
                    )?;
                    search.days.push(judged);
                }
                continue;
            }
        }
        coverage.tried.push(name);
    }
    search.pursue(&plan)?;
    for day in &days[1..] {
        coverage.caveats.extend(rare_loss(day).map(|(label, loss)| {
            format!(
                "{}: {label} is far worse in {} with some seeds, but chance can explain that",
                day.name(),
                loss.metric
            )
        }));
    }
    Ok(coverage)
}

/// Returns a major loss that too few seeds have to prove it, and the label of a candidate that has no proven one.
fn rare_loss(day: &Judged) -> Option<(&String, Loss)> {
    if day.is_incomplete() || day.found.few_seeds_note().is_some() {
        return None;
    }
    day.found.labels.iter().enumerate().find_map(|(candidate, label)| {
        let mut losses = day.plan.losses(&day.runs, [candidate, day.plan.baseline]);
        losses.retain(|loss| weight(day.severity(), loss) >= MAJOR);
        if losses.iter().any(Loss::is_proven) {
            return None;
        }
        Some((label, losses.into_iter().next()?))
    })
}

/// Returns the candidates that break a safety check that the baseline keeps. One violation needs no second.
fn violators(plan: &Plan, runs: &RunTable) -> BTreeSet<usize> {
    let is_violation = |loss: &Loss| loss.harm == Harm::Safety && loss.is_proven();
    let violates = |own: &usize| plan.losses(runs, [*own, plan.baseline]).iter().any(is_violation);
    (0..plan.candidates.len()).filter(violates).collect()
}

impl Screened {
    /// Returns the weight of the largest loss of the first of a pair.
    fn hint(&self, pair: [usize; 2]) -> f64 {
        self.plan.losses(&self.runs, pair).first().map_or(0.0, |loss| weight(self.day.severity, loss))
    }

    /// Returns the weight of the largest loss that would reverse a balance.
    fn reversal(&self, balance: &Balance) -> Option<f64> {
        let severity = self.day.severity;
        let is_open = balance.reversals.is_empty() && balance.unknowns.is_empty();
        [&self.runs].into_iter().chain(self.tight.iter().filter(|_| is_open)).find_map(|runs| {
            let gains = self.plan.losses(runs, [balance.rival, balance.candidate]);
            let losses = self.plan.losses(runs, [balance.candidate, balance.rival]);
            let loss = losses.iter().find(|loss| balance.is_reversed_by(severity, loss, gains.first()))?;
            Some(weight(severity, loss))
        })
    }

    /// Returns whether a comparison has a loss of which there was no hint.
    fn is_surprised_by(&self, judged: &Judged) -> bool {
        let is_new = |candidate| {
            let pair = [candidate, self.plan.baseline];
            self.hint(pair) == 0.0 && !items(std::slice::from_ref(judged), pair).is_empty()
        };
        (0..self.plan.candidates.len()).any(is_new)
    }
}

impl Search<'_, '_> {
    fn gates_on(&self, day: &BadDay) -> &[Gate] {
        if day.duty == Duty::Searched { &[] } else { self.gates }
    }

    fn has_new_violator(&self, screened: &Screened) -> bool {
        let is_known =
            |own: &usize| self.days.iter().any(|day| violators(&day.plan, &day.runs).contains(own));
        !violators(&screened.plan, &screened.runs).iter().all(is_known)
    }

    fn screen(&mut self, day: BadDay, plan: Plan, seeds: Range<u64>) -> Result<Screened, ScenarioError> {
        let few = Plan { seeds, ..plan.clone() };
        let (found, runs) = few.run(self.campaign);
        let is_beyond = |gate: &Gate| {
            gate.judge(&found, &runs)
                .into_iter()
                .filter(move |result| gate.is_beyond(result))
                .collect::<Vec<_>>()
        };
        let failing = self.gates_on(&day).iter().flat_map(is_beyond).map(|result| result.candidate).collect();
        let numbers = ranges::unknowns(&plan.candidates);
        let mut tight = None;
        if !numbers.is_empty() && day.duty != Duty::Always {
            let ends: Vec<_> = numbers.iter().map(|number| (number, number.tight)).collect();
            tight = Some(ranges::with_values(few, &ends)?.run(self.campaign).1);
        }
        Ok(Screened { day, plan, runs, tight, failing })
    }

    fn confirm(&mut self, screened: Screened) -> Result<(), ScenarioError> {
        let mut judged = self.judge(&screened.day, screened.plan.clone())?;
        if let Some(seeds) = self.further_seeds(&screened, &judged).filter(|_| !judged.is_incomplete()) {
            judged = self.judge(&screened.day, Plan { seeds, ..screened.plan })?;
        }
        if !self.campaign.is_stopped() {
            self.days.push(judged);
        }
        Ok(())
    }

    /// Returns the seeds with which a day has to run again. They include all that have a violation.
    fn further_seeds(&self, screened: &Screened, judged: &Judged) -> Option<Range<u64>> {
        let known = violators(&judged.plan, &judged.runs);
        let has_lost_violation = !violators(&screened.plan, &screened.runs).is_subset(&known);
        let has_rare_loss = rare_loss(judged).is_some();
        let mut seeds = self.spare.clone();
        if has_rare_loss {
            seeds.end = seeds.end.max(seeds.start + SEEDS_FOR_RARE_LOSS);
        }
        if !known.is_empty() {
            seeds.start = judged.plan.seeds.start;
        } else if has_lost_violation {
            seeds.start -= SEEDS_TO_SCREEN;
        }
        let is_open =
            has_lost_violation || has_rare_loss || known.is_empty() && screened.is_surprised_by(judged);
        Some(seeds).filter(|seeds| is_open && !seeds.is_empty())
    }

    fn judge(&mut self, day: &BadDay, plan: Plan) -> Result<Judged, ScenarioError> {
        let gates = self.gates_on(day).to_vec();
        let (plan, found, runs) = plan.decide(Gating { gates: &gates, has_waivers: true }, self.campaign);
        let mut judged = Judged::plain(plan, found, runs).gated(&gates, self.campaign)?;
        judged.day = Some(day.clone());
        waivers::grant(&mut judged, &gates);
        Ok(judged)
    }

    /// Confirms the open day with the highest score, as long as one has a score. `score` reads the days so far.
    fn confirm_best<State>(
        &mut self,
        days_max: usize,
        state: impl Fn(&[Judged]) -> State,
        score: impl Fn(&State, &Screened) -> Option<f64>,
    ) -> Result<(), ScenarioError> {
        for _ in 0..days_max {
            let state = state(self.days);
            let scores =
                self.open.iter().enumerate().filter_map(|(index, day)| Some((score(&state, day)?, index)));
            let best = scores.rev().max_by(|a, b| a.0.total_cmp(&b.0));
            let Some((_, index)) = best.filter(|_| !self.campaign.is_stopped()) else { break };
            let screened = self.open.remove(index);
            self.confirm(screened)?;
        }
        Ok(())
    }

    fn pursue(&mut self, plan: &Plan) -> Result<(), ScenarioError> {
        for (candidate, own) in plan.candidates.iter().enumerate().filter(|(c, _)| *c != plan.baseline) {
            let pair = [candidate, plan.baseline];
            self.weigh(pair)?;
            self.find_reversal(pair)?;
            self.find_mildest(pair)?;
            self.apply_gates(&own.label)?;
        }
        let recommendation = Recommendation::of(self.days);
        if let Some(&champion) = recommendation.chosen.first() {
            for other in recommendation.contenders().into_iter().filter(|other| *other != champion) {
                self.weigh([champion, other])?;
            }
        }
        self.gate_reversals();
        Ok(())
    }

    /// Confirms the days that have gates, until the candidate fails one. Two seeds cannot pass a gate, so they only give the
    /// order.
    fn apply_gates(&mut self, label: &String) -> Result<(), ScenarioError> {
        let has_failed = |days: &[Judged]| {
            let mut results = days.iter().flat_map(|day| &day.found.passages);
            results.any(|gate| gate.candidate == *label && !gate.passes())
        };
        let has_gates = !self.gates.is_empty();
        self.confirm_best(self.open.len(), has_failed, |has_failed, screened| {
            let is_due = has_gates && !has_failed && screened.day.duty == Duty::Gated;
            is_due.then(|| f64::from(screened.failing.contains(label)))
        })
    }

    /// Finds the largest loss of each side on a bad day.
    fn weigh(&mut self, [candidate, rival]: [usize; 2]) -> Result<(), ScenarioError> {
        for pair in [[rival, candidate], [candidate, rival]] {
            let largest = |days: &[Judged]| items(&days[1..], pair).first().map_or(0.0, Item::weight);
            self.confirm_best(CONFIRMATIONS_MAX, largest, |largest, day| {
                Some(day.hint(pair)).filter(|hint| *hint > PROMISING * largest)
            })?;
        }
        Ok(())
    }

    /// Follows every hint of a reversal that is not minor, until one is proven.
    fn find_reversal(&mut self, pair: [usize; 2]) -> Result<(), ScenarioError> {
        let balance = |days: &[Judged]| Balance::of(days, pair);
        self.confirm_best(self.open.len(), balance, |balance, screened| {
            let is_open = balance.reversals.is_empty() && balance.unknowns.is_empty();
            is_open.then(|| screened.reversal(balance)).flatten().filter(|weight| *weight >= MINOR)
        })
    }

    fn find_mildest(&mut self, pair: [usize; 2]) -> Result<(), ScenarioError> {
        let state = |days: &[Judged]| {
            let balance = Balance::of(days, pair);
            let mildest = balance.mildest(days).map(|item| (item.severity, days[item.day].day.clone()));
            (balance, mildest)
        };
        self.confirm_best(CONFIRMATIONS_MAX, state, |(balance, mildest), screened| {
            let own = &screened.day;
            let is_lower = |known: &BadDay| own.is_like(known) && own.level < known.level;
            let is_milder = mildest
                .as_ref()
                .is_none_or(|(severity, day)| own.severity < *severity || day.as_ref().is_some_and(is_lower));
            is_milder.then(|| screened.reversal(balance)).flatten()
        })
    }

    /// Applies the gates on the searched days, to the candidates that lose too much there.
    fn gate_reversals(&mut self) {
        let balances = Recommendation::of(self.days).balances;
        for (index, day) in self.days.iter_mut().enumerate() {
            let losers = balances.iter().filter(|own| own.reversals.iter().any(|item| item.day == index));
            let labels: Vec<&String> = losers.map(|own| &day.found.labels[own.candidate]).collect();
            if !labels.is_empty() && day.day.as_ref().is_some_and(|own| own.duty == Duty::Searched) {
                let gating = Gating { gates: self.gates, has_waivers: false };
                let (_, found, runs) = day.plan.decide_from(day.runs.clone(), gating, self.campaign);
                let mut results = found.gated(self.gates, &runs).passages;
                results.retain(|gate| labels.contains(&&gate.candidate));
                day.set_gates(results);
            }
        }
    }
}
