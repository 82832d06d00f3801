//! The result of a comparison, and its JSON document.

use checks::metrics::direction::Better;
use checks::statistics::paired::{Difference, LEVEL};
use checks::statistics::summary::Summary;
use indexmap::IndexMap;
use serde_json::{Value, json};
use sim_core::lists::CollectVec as _;

use super::passage::Passage;
use crate::options::metric::word;
use crate::version::VERSION;

/// A finished comparison.
#[derive(Clone, Debug)]
pub struct Comparison {
    /// What was compared, as it was named.
    pub title: String,
    /// The command that does it again.
    pub command: String,
    /// The candidates' labels, in the plan's order.
    pub labels: Vec<String>,
    /// The scenarios behind them: name, overrides, hash.
    pub scenarios: Vec<(String, Vec<String>, String)>,
    /// The baseline's place.
    pub baseline: usize,
    /// By candidate: those that are the same system, only larger.
    pub larger: Vec<Vec<usize>>,
    /// The seeds whose worlds all candidates finished.
    pub seeds: Vec<u64>,
    /// In how many worlds each candidate's checks did not say what its scenario expects.
    pub unexpected: Vec<u64>,
    /// The first seed of each candidate with such a world.
    pub unexpected_first: Vec<Option<u64>>,
    /// In how many worlds of each a check failed, expected or not.
    pub failed: Vec<u64>,
    /// The seeds with which each is an outage: less than half of the operations succeed.
    pub outages: Vec<Vec<u64>>,
    /// The mean cost of each, where the scenarios have prices.
    pub costs: Option<Vec<f64>>,
    /// The share by which a candidate may be worse than the best if it is smaller or costs less.
    pub margin: f64,
    /// Whether a world of the candidate panicked: it is never the best.
    pub panicked: Vec<bool>,
    /// By metric.
    pub metrics: IndexMap<String, MetricComparison>,
    /// The bounds that were asked for, with the candidates that keep them.
    pub bounds: Vec<Bound>,
    /// The candidates at the gates, where there are some.
    pub passages: Vec<Passage>,
    /// What follows: a sentence a metric, then what to choose, then the gates.
    pub conclusions: Vec<String>,
    /// Whether it was stopped before all worlds had run.
    pub stopped: bool,
}

/// A bound on the mean of a metric, and who keeps it.
#[derive(Clone, Debug)]
pub struct Bound {
    /// As it was asked for.
    pub text: String,
    /// By candidate: whether the whole 95% interval of its mean keeps the bound, or breaks it; `None` where it does neither.
    pub kept: Vec<Option<bool>>,
    /// By candidate: in how many worlds the value itself breaks the bound, which a mean may hide.
    pub broken_worlds: Vec<u64>,
}

/// One metric of a comparison.
#[derive(Clone, Debug)]
pub struct MetricComparison {
    /// Each candidate's own values, summarized.
    pub candidates: Vec<Summary>,
    /// In how many worlds each candidate lacks the metric.
    pub missing: Vec<u64>,
    /// The values themselves, by candidate, then by world.
    pub values: Vec<Vec<f64>>,
    /// Each candidate against the baseline; the baseline's own entry is all zero.
    pub differences: Vec<Difference>,
    /// The p-values after Holm, over all candidates and metrics of the comparison, likewise.
    pub p_adjusted: Vec<f64>,
    /// What is better.
    pub better: Better,
    /// The best candidate: one that is clearly better than the baseline, else the baseline itself; `None` where nothing is
    /// clear or the better way is not known.
    pub best: Option<usize>,
    /// The candidates that the data cannot tell from the best, the baseline among them only if it is the best. They are
    /// held against it in all pairs that there are (Bonferroni), since it was chosen by the same worlds.
    pub alike: Vec<usize>,
}

impl MetricComparison {
    /// Whether a candidate is different from the baseline.
    #[must_use]
    pub fn is_different(&self, candidate: usize) -> bool {
        self.p_adjusted[candidate] < LEVEL
    }

    /// Whether two candidates, chosen by the same worlds, are told apart among so many pairs (Bonferroni).
    #[must_use]
    pub fn are_told_apart(&self, a: usize, b: usize, pairs: usize) -> bool {
        Difference::of(&self.values[a], &self.values[b]).p_value * (pairs as f64) < LEVEL
    }

    /// A candidate's gain over the baseline by the mean: positive where it is better.
    #[must_use]
    pub fn gain(&self, candidate: usize) -> f64 {
        let difference = self.differences[candidate].mean;
        if self.better == Better::Less { -difference } else { difference }
    }
}

impl Comparison {
    /// Whether a candidate keeps its promises as well as any other: only such may be chosen.
    #[must_use]
    pub fn is_sound(&self, candidate: usize) -> bool {
        let kept = promises(self.seeds.len() as u64, &self.unexpected, &self.failed, &self.outages);
        !self.panicked[candidate] && is_sound(&kept, kept[candidate])
    }

    /// Whether there are bounds, and no candidate for whose means the data say that it keeps them all.
    #[must_use]
    pub fn breaks_bounds(&self) -> bool {
        let keeps = |c: usize| self.bounds.iter().all(|bound| bound.kept[c] == Some(true));
        !(0..self.labels.len()).any(keeps)
    }

    /// Whether every world of every candidate went as its scenario expects.
    #[must_use]
    pub fn is_as_expected(&self) -> bool {
        self.unexpected.iter().all(|count| *count == 0)
    }

    /// The document that `compare --json` prints.
    #[must_use]
    pub fn to_json(&self) -> Value {
        let candidates: Vec<Value> = self
            .labels
            .iter()
            .zip(&self.scenarios)
            .zip(self.unexpected.iter().zip(&self.unexpected_first).zip(&self.outages))
            .map(|((label, (scenario, overrides, hash)), ((unexpected, first), outages))| {
                json!({ "label": label, "scenario": scenario, "overrides": overrides, "hash": hash,
                        "unexpected": unexpected, "unexpected_first": first,
                        "outages": outages.len(), "outages_first": outages.first() })
            })
            .collect_vec();
        let metrics: serde_json::Map<String, Value> =
            self.metrics.iter().map(|(name, metric)| (name.clone(), self.metric_json(metric))).collect();
        json!({
            "schema": 1,
            "version": VERSION,
            "command": self.command,
            "baseline": self.labels[self.baseline],
            "candidates": candidates,
            "worlds": self.seeds.len(),
            "seeds": { "first": self.seeds.first(), "last": self.seeds.last() },
            "metrics": metrics,
            "bounds": self.bounds.iter().map(|bound| self.bound_json(bound)).collect_vec(),
            "gates": self.passages.iter().map(Passage::to_json).collect_vec(),
            "conclusions": self.conclusions,
            "stopped": self.stopped,
        })
    }

    fn bound_json(&self, bound: &Bound) -> Value {
        let of = |wanted: Option<bool>| {
            let own = self.labels.iter().zip(&bound.kept).filter(|(_, kept)| **kept == wanted);
            own.map(|(label, _)| label.clone()).collect_vec()
        };
        json!({ "bound": bound.text, "kept": of(Some(true)), "broken": of(Some(false)), "unclear": of(None),
                "broken_worlds": bound.broken_worlds })
    }

    fn metric_json(&self, metric: &MetricComparison) -> Value {
        let pairs: Vec<Value> = (0..self.labels.len())
            .filter(|c| *c != self.baseline)
            .map(|c| {
                let difference = &metric.differences[c];
                let (wins, losses) = match metric.better {
                    Better::Less => (difference.smaller, difference.greater),
                    _ => (difference.greater, difference.smaller),
                };
                json!({
                    "candidate": self.labels[c],
                    "difference": difference.mean,
                    "different": metric.is_different(c),
                    // Of one world there is no interval.
                    "ci95": (difference.worlds > 1).then_some(difference.ci95),
                    "ci95_unpaired": (difference.worlds > 1).then_some(difference.ci95_unpaired),
                    "won": wins,
                    "lost": losses,
                    "p_value": difference.p_value,
                    "p_adjusted": metric.p_adjusted[c],
                })
            })
            .collect_vec();
        let own: serde_json::Map<String, Value> = self
            .labels
            .iter()
            .zip(&metric.candidates)
            .map(|(label, summary)| (label.clone(), summary_json(summary)))
            .collect();
        let label = |place: &usize| self.labels[*place].clone();
        json!({
            "better": word(metric.better),
            "worlds": metric.candidates[self.baseline].runs,
            "candidates": own,
            "pairs": pairs,
            "best": metric.best.as_ref().map(label),
            "not_told_from_best": metric.alike.iter().map(label).collect_vec(),
        })
    }
}

/// A summary as a document has it: of one world there is no interval.
pub(crate) fn summary_json(summary: &Summary) -> Value {
    let mut all = json!(summary);
    if summary.runs < 2 {
        all["ci95"] = Value::Null;
    }
    all
}

/// How many pairs there are of so many candidates, by so many metrics.
pub(super) fn pairs(candidates: usize, metrics: usize) -> usize {
    metrics * candidates * (candidates - 1) / 2
}

/// Whether a candidate keeps its promises as well as any other, by the worlds of each that surprised and those in which a check
/// failed: none surprises less often, and none of those never fails where this one does. A scenario may expect a violation
/// that only some of its candidates have.
pub(crate) fn is_sound(all: &[(u64, u64)], (surprised, failed): (u64, u64)) -> bool {
    let least = all.iter().map(|(surprised, _)| *surprised).min().unwrap_or(0);
    surprised <= least && (failed == 0 || !all.contains(&(least, 0)))
}

/// What [`is_sound`] judges by. An outage is a failure, whether a check says so or not. Who is one in most runs is worse than all
/// who are not, however often these fail their checks.
pub(super) fn promises(
    runs: u64,
    unexpected: &[u64],
    failed: &[u64],
    outages: &[Vec<u64>],
) -> Vec<(u64, u64)> {
    let own = |((unexpected, failed), outages): ((&u64, &u64), &Vec<u64>)| {
        let outages = outages.len() as u64;
        let is_mostly_out = outages * 2 > runs;
        (unexpected + if is_mostly_out { runs } else { 0 }, (*failed).max(outages))
    };
    unexpected.iter().zip(failed).zip(outages).map(own).collect_vec()
}
