//! Judges the candidates as written and on each bad day, across the ranges of the unknown numbers.

use checks::__private::{Better, Difference, metric};

use super::answers::{Answers, Question};
use super::dominance::is_within_margin;
use super::ranges::{self, MAIN_METRICS};
use super::reservations::{Reservation, Reservations};
use super::summary::names;
use super::{Candidate, Comparison, Gate, Metric, Plan, RunTable, analyze};
use crate::campaigns::Campaign;
use crate::campaigns::run_summary::AVAILABILITY;
use crate::decide::bad_days::{BadDay, bad_days};
use crate::format::error::ScenarioError;
use crate::runner::attempt;

/// The families of metrics that can explain a regression: amplified and failed calls, the critical path, and marks.
const CAUSES: [&str; 5] = [
    "amplification_<edge>",
    "failures_<edge>",
    "critical_<part>_share",
    "attempts_per_operation",
    "mark_<name>",
];

/// Most seeds that run again to explain a regression.
const SEEDS_TO_EXPLAIN: u64 = 20;

/// The name of a bad day, and the comparison on it.
type DayPlan = (String, Plan);

/// A comparison under one circumstance.
pub struct Judged {
    /// The bad day, or `None` for the scenarios as written.
    pub day: Option<String>,
    pub plan: Plan,
    pub found: Comparison,
    pub runs: RunTable,
    pub reservations: Reservations,
    /// The comparison in the main metrics, which count for a regression whichever the user selects.
    main: Answers,
    /// The first seeds again, with the metrics of each component, if `runs` lacks them.
    monitored: Option<(Vec<u64>, RunTable)>,
}

/// A metric in which a candidate is significantly worse than the baseline, by more than the margin.
pub struct Regression {
    pub candidate: usize,
    pub metric: String,
    /// The means of the baseline and of the candidate.
    pub means: [f64; 2],
    /// The seed with the median loss.
    pub seed: u64,
    /// The metrics that rose most, at most one of each family, with the baseline's and the candidate's mean.
    pub causes: Vec<(String, f64, f64)>,
}

impl Plan {
    pub(super) fn with_first_seeds(&self, count: u64) -> Plan {
        let seeds = self.seeds.start..self.seeds.end.min(self.seeds.start.saturating_add(count));
        Plan { seeds, precision: None, ..self.clone() }
    }
}

/// Returns the metrics by which to judge a bad day or a change, if the user selects none.
#[must_use]
pub fn main_metrics() -> Vec<Metric> {
    MAIN_METRICS.map(Metric::known).into()
}

/// Returns whether a candidate has a number of which only a range is known.
#[must_use]
pub fn has_unknowns(plan: &Plan) -> bool {
    !ranges::unknowns(&plan.candidates).is_empty()
}

/// Returns a plan with at most `seeds` seeds for each failure of any candidate, and the names of those that cannot be tried.
/// A failure takes the second quarter of `run.duration`.
///
/// # Errors
/// Fails if a candidate refuses a failure.
pub fn on_bad_days(plan: &Plan, seeds: u64) -> Result<(Vec<DayPlan>, Vec<String>), ScenarioError> {
    let days_of = |c: &Candidate| bad_days(&c.loaded.scenario, &attempt(&c.loaded, plan.seeds.start).record);
    let days: Vec<Vec<BadDay>> = plan.candidates.iter().map(days_of).collect();
    let (mut plans, mut skipped) = (Vec::new(), Vec::new());
    let mut tried: Vec<&BadDay> = Vec::new();
    for day in days.iter().flatten().filter(|day| !day.is_total) {
        if tried.iter().any(|known| (known.kind, &known.part) == (day.kind, &day.part)) {
            continue;
        }
        tried.push(day);
        // Without zones, nothing says where a candidate's nodes are.
        if day.kind == "zone" && days.iter().any(|own| own.iter().all(|own| own.kind != "zone")) {
            skipped.push(day.name.clone());
            continue;
        }
        let mut plan = plan.with_first_seeds(seeds);
        for (candidate, own) in plan.candidates.iter_mut().zip(&days) {
            let of_kind = |kind: &str| own.iter().find(|own| own.kind == kind && own.part == day.part);
            // The loss of a leader is that of an instance, and a candidate that lacks the part does not suffer.
            let loss = || {
                ["instance", "failover"]
                    .contains(&day.kind)
                    .then(|| of_kind("instance").or(of_kind("failover")))
                    .flatten()
            };
            let quarter = candidate.loaded.scenario.run.duration.times(0.25);
            let fault = of_kind(day.kind).or_else(loss).map(|own| own.fault(quarter, quarter));
            candidate.loaded = candidate.loaded.with(fault.as_slice())?;
        }
        let hashes = |plan: &Plan| {
            plan.candidates.iter().map(|candidate| candidate.loaded.hash.clone()).collect::<Vec<_>>()
        };
        if plans.iter().all(|(_, known)| hashes(known) != hashes(&plan)) {
            plans.push((day.name.clone(), plan));
        }
    }
    Ok((plans, skipped))
}

impl Judged {
    /// Wraps a comparison whose ranges are not tried.
    #[must_use]
    pub fn plain(plan: Plan, found: Comparison, runs: RunTable) -> Judged {
        let seeds = plan.seeds.start..found.seeds.last().map_or(plan.seeds.start, |last| last + 1);
        let of_main =
            Plan { metrics: main_metrics(), bounds: Vec::new(), precision: None, seeds, ..plan.clone() };
        let main = analyze::answers(&of_main, &runs, &Reservations::default());
        Judged { day: None, plan, found, runs, reservations: Reservations::default(), main, monitored: None }
    }

    /// Returns whether nothing but its metrics speaks against a candidate: no failed check, outage or unfinished work.
    #[must_use]
    pub fn is_sound(&self, candidate: usize) -> bool {
        self.main.sound[candidate] && !self.found.is_outage()
    }

    /// Returns whether significantly more of a candidate's operations succeed than of the baseline's.
    #[must_use]
    pub fn is_more_available(&self, candidate: usize) -> bool {
        let metric =
            self.main.found.metrics.get(AVAILABILITY).filter(|metric| metric.is_different(candidate));
        metric.is_some_and(|metric| metric.gain(candidate) > metric.gain(self.found.baseline))
    }

    /// Returns the answer to the widest question.
    fn overall(&self) -> Option<&Reservation> {
        self.reservations.questions.get(&Question::Overall).or(self.reservations.questions.values().next())
    }

    /// Evaluates the gates, and tries the ranges with `campaign`.
    ///
    /// # Errors
    /// Fails if a value in a range makes a scenario invalid.
    pub fn gated(mut self, gates: &[Gate], campaign: &mut Campaign<'_>) -> Result<Judged, ScenarioError> {
        let (plan, runs) = (&self.plan, &self.runs);
        let mut usual = analyze::answers(plan, runs, &Reservations::default());
        usual.found = usual.found.gated(gates, runs);
        let reservations = ranges::study((plan, gates), (&usual, runs), campaign)?;
        if campaign.is_stopped() {
            // Values that were not tried prove nothing.
            self.found = Comparison { stopped: true, ..self.found.gated(gates, runs) };
            return Ok(self);
        }
        let Comparison { title, command, .. } = self.found;
        let found = analyze::answers(plan, runs, &reservations).found;
        self.found = Comparison { title, command, passages: usual.found.passages, ..found };
        reservations.amend(&mut self.found);
        Ok(Judged { reservations, ..self })
    }

    /// If there is a regression, runs the candidates again with the metrics that can explain it.
    ///
    /// # Errors
    /// Fails if a candidate refuses those metrics.
    pub fn explained(mut self, campaign: &mut Campaign<'_>) -> Result<Judged, ScenarioError> {
        let monitoring = |c: &Candidate| c.loaded.scenario.model.get().capabilities().planning?.monitoring();
        if self.plan.candidates.iter().any(|c| monitoring(c).is_some()) && !self.regressions().is_empty() {
            let mut plan = self.plan.with_first_seeds(SEEDS_TO_EXPLAIN);
            for candidate in &mut plan.candidates {
                candidate.loaded = candidate.loaded.with(monitoring(candidate).as_slice())?;
            }
            let (found, runs) = plan.run(campaign);
            self.found.stopped |= found.stopped;
            self.monitored = (!found.stopped).then_some((found.seeds, runs));
        }
        Ok(self)
    }

    /// Returns the regressions in the selected metrics and the main ones.
    #[must_use]
    pub fn regressions(&self) -> Vec<Regression> {
        let (found, mut all) = (&self.found, Vec::new());
        for (name, metric) in self.shown().filter(|(_, metric)| metric.better != Better::Unknown) {
            let base = metric.candidates[found.baseline].mean;
            let is_worse = |c: &usize| {
                metric.is_different(*c)
                    && !is_within_margin(metric.better, metric.candidates[*c].mean, base, found.margin)
            };
            for candidate in (0..found.labels.len()).filter(is_worse) {
                let loss = |seed: &u64| {
                    Some((
                        self.runs.values(&[*seed], candidate, name)?[0]
                            - self.runs.values(&[*seed], found.baseline, name)?[0],
                        *seed,
                    ))
                };
                let mut losses: Vec<(f64, u64)> = found.seeds.iter().filter_map(loss).collect();
                losses.sort_by(|a, b| a.0.total_cmp(&b.0));
                let seed = losses.get(losses.len() / 2).map_or(self.plan.seeds.start, |(_, seed)| *seed);
                all.push(Regression {
                    candidate,
                    metric: name.clone(),
                    means: [base, metric.candidates[candidate].mean],
                    seed,
                    causes: self.causes(candidate),
                });
            }
        }
        all
    }

    /// Returns the selected metrics and the main ones.
    pub fn shown(&self) -> impl Iterator<Item = (&String, &super::MetricComparison)> {
        let is_selected =
            |name: &String| !self.plan.metrics.is_empty() && self.found.metrics.contains_key(name);
        let main = self.main.found.metrics.iter().filter(move |(name, _)| !is_selected(name));
        self.found.metrics.iter().filter(move |(name, _)| is_selected(name)).chain(main)
    }

    fn causes(&self, candidate: usize) -> Vec<(String, f64, f64)> {
        let (seeds, runs) =
            self.monitored.as_ref().map_or((&self.found.seeds, &self.runs), |(seeds, runs)| (seeds, runs));
        let own = runs.iter().filter(|(key, ..)| key.candidate == candidate);
        let names: std::collections::BTreeSet<&String> =
            own.flat_map(|(_, run, _)| run.metrics.keys()).collect();
        let rise = |name: &&String| {
            let [after, before] = [candidate, self.found.baseline].map(|c| runs.values(seeds, c, name));
            let (after, before) = after.zip(before)?;
            let (change, mean) =
                (Difference::of(&after, &before), before.iter().sum::<f64>() / before.len() as f64);
            (change.mean > change.ci95.max(self.found.margin * mean))
                .then(|| ((*name).clone(), mean, mean + change.mean))
        };
        let largest = |family: &&str| {
            let is_member = |name: &&&String| metric::family(name).is_some_and(|(own, _)| own == *family);
            let rises = names.iter().filter(is_member).filter_map(rise);
            rises.max_by(|a, b| (a.2 - a.1).total_cmp(&(b.2 - b.1)))
        };
        CAUSES.iter().filter_map(largest).collect()
    }
}

/// Recommends the candidates that are good on all of `days`, the first of which is the usual one.
#[must_use]
pub fn on_all_days(days: &[Judged]) -> String {
    let found = &days[0].found;
    let on_each = |set: fn(&Reservation) -> &Vec<usize>| -> Vec<usize> {
        (0..found.labels.len())
            .filter(|c| days.iter().all(|day| day.overall().is_none_or(|own| set(own).contains(c))))
            .collect()
    };
    let (mut always, never_beaten) = (on_each(|own| &own.throughout), on_each(|own| &own.never_beaten));
    always.retain(|c| days[0].is_sound(*c));
    if let Some(note) = days.iter().find_map(|day| day.found.few_seeds_note()) {
        return format!("On all days: {note}");
    } else if !(0..found.labels.len()).any(|c| days[0].is_sound(c)) {
        return "On all days: no recommendation, because no candidate copes even without a failure".into();
    } else if never_beaten.len() == found.labels.len() {
        return "On all days: no significant difference between the candidates".into();
    } else if !always.is_empty() {
        return format!(
            "On all days: choose {}; no other candidate is clearly better in {} on any",
            names(found, &always),
            Vec::from_iter(found.metrics.keys().map(String::as_str)).join(" or ")
        );
    }
    let mut numbers: Vec<String> = days
        .iter()
        .flat_map(|day| (0..found.labels.len()).flat_map(|c| day.reservations.deciding(c)))
        .collect();
    numbers.sort();
    numbers.dedup();
    let open = if numbers.is_empty() {
        String::new()
    } else {
        format!("; the answers also depend on the unknown {}", numbers.join(", "))
    };
    format!(
        "On all days: no recommendation, because no candidate is best on each day and in each metric{open}"
    )
}
