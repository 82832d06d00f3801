//! The result of `squall advise`: each candidate's measurements, the cheapest candidate that meets all requirements,
//! and the requirement changes that would alter the choice.

use std::collections::BTreeSet;

use checks::metric::descriptor::Better;
use checks::metric::services::cost;
use scenarios::campaigns::{RunKey, RunSummary, RunTable};
use sim_core::SimDuration;

use super::requirements::{
    LOSS_WINDOW, LOST, MetricNames, OUTAGE, Subject, audited, check, consistency, is_met, is_refuted,
};
use super::requirements_file::{BasicRequirements, Consistency};
use super::{Study, failures};
use crate::compare::Comparison;
use crate::compare::dominance::MARGIN;
use crate::harm::is_within_margin;

/// The share and the milliseconds by which mean latencies may differ in a tie. Products that implement one architecture
/// differ by more than that.
const LATENCY_TIE: (f64, f64) = (0.1, 5.0);

/// A candidate's measurements over all runs.
#[derive(Clone, Debug, PartialEq)]
pub struct Evidence {
    /// The p99 latency of `[reads, writes]` without failures, in ms, averaged over runs.
    pub latency_ms: [Option<f64>; 2],
    /// The longest time that a client could not read, or could not write, in ms.
    pub outage_ms: Option<f64>,
    /// The maximum number of acknowledged writes lost in one failure.
    pub lost: Option<f64>,
    /// The longest time span of acknowledged writes lost in one failure, in ms.
    pub stretch_ms: Option<f64>,
    /// The weakest consistency observed in any run, capped at the architecture's guarantee.
    pub consistency: Consistency,
    /// The cost per hour.
    pub cost: Option<f64>,
    /// Each unmet requirement, with the number of failing runs and the first failing seed.
    pub misses: Vec<(Subject, u64, u64)>,
}

/// A change to one requirement that leads to a different recommendation.
#[derive(Clone, Debug, PartialEq)]
pub struct Change {
    /// The requirement that changes.
    pub subject: Subject,
    /// The new value, in the syntax of the requirements file.
    pub value: String,
    /// True if the new value is less strict than the file's.
    pub relaxes: bool,
    /// The candidate recommended after the change, if any qualifies.
    pub choice: Option<usize>,
}

/// The recommendation for a requirements file, with its evidence.
#[derive(Clone, Debug)]
pub struct Advice {
    /// The candidates' labels in the comparison.
    pub labels: Vec<String>,
    /// The measurements of each candidate.
    pub evidence: Vec<Evidence>,
    /// The recommended candidate, or `None` if none meets every requirement in every run.
    pub choice: Option<usize>,
    /// Requirement changes that would alter the recommendation.
    pub changes: Vec<Change>,
    /// The comparison of the candidates. It counts a run that misses a requirement as having an unexpected verdict.
    pub comparison: Comparison,
    /// True if the study was interrupted before all runs finished.
    pub stopped: bool,
}

impl Advice {
    pub(super) fn of(study: &Study, worlds: &RunTable, stopped: bool) -> Advice {
        let judge = Evaluator { study, worlds };
        let comparison = judge.compare(&study.needs);
        let choice = judge.choose(&comparison);
        let count = study.designs.len();
        Advice {
            labels: comparison.labels.clone(),
            evidence: (0..count).map(|candidate| judge.evidence(candidate, &comparison.seeds)).collect(),
            changes: judge.changes(choice, &comparison.seeds),
            choice,
            comparison,
            stopped,
        }
    }
}

impl Study {
    /// Returns the other candidates that are as cheap and about as fast as the recommended one.
    #[must_use]
    pub fn ties(&self, advice: &Advice, worlds: &RunTable) -> Vec<usize> {
        Evaluator { study: self, worlds }.best(&advice.comparison).into_iter().skip(1).collect()
    }

    /// Returns the runs as the advice judges them: a run fails if it misses a requirement, and its failed checks are
    /// those requirements. The cost is per hour, as `cost_per_hour`.
    #[must_use]
    pub fn judged_runs(&self, worlds: &RunTable) -> RunTable {
        let judge = Evaluator { study: self, worlds };
        let judged = |(key, summary, _): (RunKey, &RunSummary, &[String])| {
            let is_missed = |subject: &Subject| !judge.meets(&self.needs, *subject, key.candidate, summary);
            let missed = Subject::ALL.into_iter().filter(is_missed);
            let failed_checks: Vec<String> = missed.map(|subject| subject.field().to_string()).collect();
            let mut summary = summary.without_checks();
            if summary.panic.is_none() {
                summary.as_expected = failed_checks.is_empty();
                summary.verdict = if summary.as_expected { "pass" } else { "fail" }.into();
            }
            summary.metrics.edit(|metrics| {
                if let Some(cost) = metrics.remove(cost::NAME) {
                    metrics.insert("cost_per_hour".into(), cost / judge.hours(key.candidate));
                }
            });
            (key, RunSummary { failed_checks, ..summary })
        };
        let mut runs = RunTable::default();
        runs.add(worlds.iter().map(judged).collect());
        runs
    }
}

/// Evaluates finished runs against the file's requirements or variations of them.
struct Evaluator<'a> {
    study: &'a Study,
    worlds: &'a RunTable,
}

impl Evaluator<'_> {
    fn runs_of(&self, candidate: usize, seeds: &[u64]) -> impl Iterator<Item = (u64, &RunSummary)> {
        seeds
            .iter()
            .filter_map(move |seed| Some((*seed, self.worlds.get(RunKey { seed: *seed, candidate })?)))
    }

    /// Returns true if a candidate's run meets the requirement `subject`.
    fn meets(
        &self,
        needs: &BasicRequirements,
        subject: Subject,
        candidate: usize,
        summary: &RunSummary,
    ) -> bool {
        let architecture = &self.study.designs[candidate].0;
        let may = subject != Subject::Consistency || architecture.guarantees >= needs.consistency;
        let check = check(needs, subject, architecture, &MetricNames::of(needs));
        may && check.is_none_or(|check| is_met(summary, &check))
            && !is_refuted(needs, subject, architecture, summary)
    }

    /// Compares all candidates. A run that misses any of `needs` counts as having an unexpected verdict.
    fn compare(&self, needs: &BasicRequirements) -> Comparison {
        let plan = &self.study.plan;
        let mut judged = RunTable::default();
        for seed in plan.seeds.clone() {
            for candidate in 0..plan.candidates.len() {
                let key = RunKey { seed, candidate };
                let Some(summary) = self.worlds.get(key) else { continue };
                let is_good = |subject: &Subject| self.meets(needs, *subject, candidate, summary);
                let as_expected = summary.panic.is_none() && Subject::ALL.iter().all(is_good);
                let verdict = if as_expected { "pass" } else { "fail" }.to_string();
                judged.add(vec![(key, RunSummary { as_expected, verdict, ..summary.without_checks() })]);
            }
        }
        plan.judge(&judged)
    }

    /// Chooses the first of the best candidates, which is the simplest.
    fn choose(&self, found: &Comparison) -> Option<usize> {
        self.best(found).first().copied()
    }

    /// Returns the cheapest candidates that meet the requirements in every run, without those that are clearly slower.
    fn best(&self, found: &Comparison) -> Vec<usize> {
        let is_fit = |c: &usize| found.unexpected[*c] == 0 && !found.seeds.is_empty();
        let fit: Vec<usize> = (0..found.labels.len()).filter(is_fit).collect();
        let near = |among: &[usize], metric: &str, (margin, slack): (f64, f64)| {
            let mean = |c: usize| self.mean(c, &found.seeds, metric).unwrap_or(f64::INFINITY);
            let min = among.iter().map(|c| mean(*c)).fold(f64::INFINITY, f64::min);
            among
                .iter()
                .copied()
                .filter(|c| is_within_margin(Better::Less, mean(*c), min + slack, margin))
                .collect::<Vec<_>>()
        };
        let cheapest = near(&fit, cost::NAME, (MARGIN, 0.0));
        near(&cheapest, MetricNames::of(&self.study.needs).mean, LATENCY_TIE)
    }

    fn values(&self, candidate: usize, seeds: &[u64], metric: &str) -> Vec<f64> {
        self.runs_of(candidate, seeds).filter_map(|(_, summary)| summary.value(metric)).collect()
    }

    fn mean(&self, candidate: usize, seeds: &[u64], metric: &str) -> Option<f64> {
        let values = self.values(candidate, seeds, metric);
        (!values.is_empty()).then(|| values.iter().sum::<f64>() / values.len() as f64)
    }

    fn max(&self, candidate: usize, seeds: &[u64], metric: &str) -> Option<f64> {
        self.values(candidate, seeds, metric).into_iter().reduce(f64::max)
    }

    /// Returns the length of a candidate's failure test, which its `cost` covers.
    fn hours(&self, candidate: usize) -> f64 {
        self.study.plan.candidates[candidate].loaded.scenario.run.schedule().end_at.as_secs_f64() / 3_600.0
    }

    fn evidence(&self, candidate: usize, seeds: &[u64]) -> Evidence {
        let names = MetricNames::of(&self.study.needs);
        let hours = self.hours(candidate);
        let misses = |subject: Subject| {
            let missed = self.runs_of(candidate, seeds);
            let mut missed =
                missed.filter(|(_, summary)| !self.meets(&self.study.needs, subject, candidate, summary));
            let (first, _) = missed.next()?;
            Some((subject, 1 + missed.count() as u64, first))
        };
        let all = self.runs_of(candidate, seeds).map(|(_, summary)| consistency(summary));
        let mut misses: Vec<(Subject, u64, u64)> = Subject::ALL.into_iter().filter_map(misses).collect();
        // If a candidate is overloaded in every run, its other metrics are meaningless.
        if misses.iter().any(|(subject, runs, _)| *subject == Subject::Load && *runs == seeds.len() as u64) {
            misses.retain(|(subject, ..)| *subject == Subject::Load);
        }
        // The audit may have found a miss that the regular metric does not show. For a missed requirement, report the
        // worse of their two values.
        let worst = |subject: Subject, metric: &str, audited: &str| {
            let is_missed = misses.iter().any(|(own, ..)| *own == subject);
            let second = self.max(candidate, seeds, audited).filter(|_| is_missed);
            self.max(candidate, seeds, metric).map(|first| first.max(second.unwrap_or(first)))
        };
        Evidence {
            latency_ms: [names.reads, names.writes].map(|name| self.mean(candidate, seeds, name)),
            outage_ms: worst(Subject::Downtime, OUTAGE, audited::OUTAGE),
            lost: worst(Subject::Loss, LOST, audited::LOST),
            stretch_ms: worst(Subject::Loss, LOSS_WINDOW, audited::STRETCH),
            consistency: all.min().unwrap_or_default().min(self.study.designs[candidate].0.guarantees),
            cost: self.mean(candidate, seeds, cost::NAME).map(|cost| cost / hours),
            misses,
        }
    }

    /// Finds requirement changes that alter the choice. Tries relaxing each requirement as far as the runs can verify,
    /// and tightening it just beyond what the chosen candidate achieved.
    fn changes(&self, choice: Option<usize>, seeds: &[u64]) -> Vec<Change> {
        let mut found = Vec::new();
        for subject in Subject::ALL {
            for relaxes in [true, false] {
                let Some(needs) = self.vary(subject, relaxes, choice, seeds) else { continue };
                let other = self.choose(&self.compare(&needs));
                if other == choice || (relaxes && other.is_none()) {
                    continue;
                }
                // Relax the requirement only as far as the other candidate needs.
                let shown =
                    other.filter(|_| relaxes).and_then(|index| self.worst_observed(subject, index, seeds));
                // Without any choice, name the least change that gives one.
                let least = shown
                    .filter(|_| choice.is_none())
                    .and_then(|most| self.least_bound(subject, most, seeds));
                let (shown, other) = least.map_or((shown, other), |(span, other)| (Some(span), Some(other)));
                let needs = shown.map_or(needs.clone(), |span| with_bound(&needs, subject, span));
                found.push(Change { subject, value: value(&needs, subject), relaxes, choice: other });
            }
        }
        found
    }

    /// Returns the lowest bound on `subject`, up to `most`, that a candidate meets along with all other requirements.
    fn least_bound(
        &self,
        subject: Subject,
        most: SimDuration,
        seeds: &[u64],
    ) -> Option<(SimDuration, usize)> {
        let all =
            (0..self.study.designs.len()).filter_map(|index| self.worst_observed(subject, index, seeds));
        let spans: BTreeSet<SimDuration> = all.filter(|span| *span <= most).collect();
        let choice = |span| self.choose(&self.compare(&with_bound(&self.study.needs, subject, span)));
        spans.into_iter().find_map(|span| Some((span, choice(span)?)))
    }

    /// Returns the requirements with `subject` relaxed or tightened, or `None` if there is nothing to try.
    fn vary(
        &self,
        subject: Subject,
        relaxes: bool,
        choice: Option<usize>,
        seeds: &[u64],
    ) -> Option<BasicRequirements> {
        let needs = &self.study.needs;
        if subject == Subject::Consistency {
            let other = match (needs.consistency, relaxes) {
                (Consistency::Linearizable, true) | (Consistency::Eventual, false) => Consistency::Session,
                (Consistency::Session, true) => Consistency::Eventual,
                (Consistency::Session, false) => Consistency::Linearizable,
                _ => return None,
            };
            return Some(BasicRequirements { consistency: other, ..needs.clone() });
        }
        if !relaxes {
            let shown = self.worst_observed(subject, choice?, seeds)?;
            return (shown > SimDuration::ZERO).then(|| with_bound(needs, subject, just_below(shown)));
        }
        match subject {
            Subject::Reads => needs.read_p99.map(|_| BasicRequirements { read_p99: None, ..needs.clone() }),
            Subject::Writes => {
                needs.write_p99.map(|_| BasicRequirements { write_p99: None, ..needs.clone() })
            }
            // Keep the relaxed downtime below the failure's duration. If an outage lasts until the failure ends, the
            // runs cannot tell how long it would have gone on.
            Subject::Downtime => {
                Some(with_bound(needs, subject, failures::length(needs.downtime).times(0.95)))
            }
            Subject::Loss => Some(with_bound(needs, subject, needs.data_loss.max(SimDuration::secs(3_600)))),
            Subject::Consistency | Subject::Load => None,
        }
    }

    /// Returns a candidate's worst observed value of the quantity that `subject` limits.
    fn worst_observed(&self, subject: Subject, candidate: usize, seeds: &[u64]) -> Option<SimDuration> {
        let names = MetricNames::of(&self.study.needs);
        let [metric, audited] = match subject {
            Subject::Reads => [names.reads, audited::READS],
            Subject::Writes => [names.writes, audited::WRITES],
            Subject::Downtime => [OUTAGE, audited::OUTAGE],
            Subject::Loss => [LOSS_WINDOW, audited::STRETCH],
            Subject::Consistency | Subject::Load => return None,
        };
        let ms = self.max(candidate, seeds, metric)?.max(self.max(candidate, seeds, audited).unwrap_or(0.0));
        Some(SimDuration::from_secs_f64(ms / 1e3))
    }
}

/// Returns a bound slightly below `shown`, rounded down to two significant digits.
fn just_below(shown: SimDuration) -> SimDuration {
    rounded(shown.times(1.0 - MARGIN), f64::floor)
}

/// Rounds a duration to two significant digits.
fn rounded(span: SimDuration, round: fn(f64) -> f64) -> SimDuration {
    let unit = 10_u64.pow(span.0.max(1).ilog10().saturating_sub(1));
    SimDuration(round(span.0 as f64 / unit as f64) as u64 * unit)
}

/// Returns a copy of the requirements with a new bound for `subject`.
fn with_bound(needs: &BasicRequirements, subject: Subject, span: SimDuration) -> BasicRequirements {
    let mut needs = needs.clone();
    match subject {
        Subject::Reads => needs.read_p99 = Some(span),
        Subject::Writes => needs.write_p99 = Some(span),
        Subject::Downtime => needs.downtime = span,
        Subject::Loss => needs.data_loss = span,
        Subject::Consistency | Subject::Load => {}
    }
    needs
}

/// Formats a requirement's value as in a requirements file.
pub(super) fn value(needs: &BasicRequirements, subject: Subject) -> String {
    let span =
        |span: Option<SimDuration>| span.map_or("any".into(), |span| rounded(span, f64::ceil).to_string());
    match subject {
        Subject::Consistency => format!("{:?}", needs.consistency),
        Subject::Load => format!("{} and {}", needs.reads, needs.writes),
        Subject::Reads => span(needs.read_p99),
        Subject::Writes => span(needs.write_p99),
        Subject::Downtime => span(Some(needs.downtime)),
        Subject::Loss => span(Some(needs.data_loss)),
    }
}
