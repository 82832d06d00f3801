//! The findings of a comparison, as `compare --json` prints them.

use checks::metric::descriptor::Better;
use indexmap::IndexMap;
use scenarios::campaigns::caveat_tally::CaveatTally;
use scenarios::format::build_id::VERSION;
use serde::Serialize;

use super::Findings;
use crate::compare::all_days::advice::AdviceEntry;
use crate::compare::comparison::Bound;
use crate::compare::gate_result::GateResult;
use crate::compare::judged::{Judged, Regression};
use crate::compare::reservations::RangeEntry;
use crate::compare::{Comparison, MetricComparison};
use crate::document::{SCHEMA, SeedSpan, SummaryEntry};
use crate::findings::curves::CurveEntry;
use crate::findings::failed_checks::FailedCheckEntry;
use crate::findings::saved_run::SavedRunEntry;
use crate::looks::Decision;
use crate::options::metric::direction_name;

#[derive(Clone, Debug, Serialize)]
pub struct Document {
    /// The comparison as written. Its conclusions cover all days.
    #[serde(flatten)]
    pub usual: DayEntry,
    /// `pass`, `fail` or `unknown`.
    pub verdict: &'static str,
    /// The reason why the answer is unknown.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub doubt: Option<String>,
    pub curves: Vec<CurveEntry>,
    pub failed_checks: Vec<FailedCheckEntry>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub saved_run: Option<SavedRunEntry>,
    /// `None` unless bad days were requested.
    #[serde(flatten)]
    pub all_days: Option<AllDaysEntry>,
}

#[derive(Clone, Debug, Serialize)]
pub struct AllDaysEntry {
    pub bad_days: Vec<DayEntry>,
    pub advice: AdviceEntry,
    pub regressions: Vec<RegressionEntry>,
}

/// A comparison on one day.
#[derive(Clone, Debug, Serialize)]
pub struct DayEntry {
    pub schema: u32,
    pub version: &'static str,
    /// The name of a bad day.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub day: Option<String>,
    pub command: String,
    pub baseline: String,
    pub candidates: Vec<CandidateEntry>,
    pub worlds: usize,
    pub seeds: SeedSpan,
    pub metrics: IndexMap<String, MetricEntry>,
    pub bounds: Vec<BoundEntry>,
    pub gates: Vec<GateEntry>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub unknowns: Vec<RangeEntry>,
    pub conclusions: Vec<String>,
    #[serde(serialize_with = "crate::document::caveats")]
    pub caveats: CaveatTally,
    pub stopped: bool,
}

#[derive(Clone, Debug, Serialize)]
pub struct CandidateEntry {
    pub label: String,
    pub scenario: String,
    pub overrides: Vec<String>,
    pub hash: String,
    pub unexpected: u64,
    pub unexpected_first: Option<u64>,
    pub outages: usize,
    pub outages_first: Option<u64>,
    pub error_rate: Option<f64>,
}

#[derive(Clone, Debug, Serialize)]
pub struct MetricEntry {
    pub better: &'static str,
    pub worlds: u64,
    /// By label.
    pub candidates: IndexMap<String, SummaryEntry>,
    pub pairs: Vec<PairEntry>,
    pub best: Option<String>,
    pub not_told_from_best: Vec<String>,
}

/// A candidate's difference from the baseline.
#[derive(Clone, Debug, Serialize)]
pub struct PairEntry {
    pub candidate: String,
    pub difference: f64,
    pub different: bool,
    /// Both intervals require two runs.
    pub ci95: Option<f64>,
    pub ci95_unpaired: Option<f64>,
    pub won: u64,
    pub lost: u64,
    pub p_value: f64,
    pub p_adjusted: f64,
}

#[derive(Clone, Debug, Serialize)]
pub struct BoundEntry {
    pub bound: String,
    pub kept: Vec<String>,
    pub broken: Vec<String>,
    pub unclear: Vec<String>,
    pub broken_worlds: Vec<u64>,
}

#[derive(Clone, Debug, Serialize)]
pub struct GateEntry {
    pub gate: String,
    pub candidate: String,
    /// `pass`, `fail` or `unknown`.
    pub verdict: &'static str,
    pub passes: bool,
    /// Whether the gate is decided.
    pub sure: bool,
    pub difference: Option<f64>,
    pub relative: Option<f64>,
    pub ci95: Option<f64>,
    pub worlds: u64,
    pub lacks: u64,
    pub gains: u64,
}

#[derive(Clone, Debug, Serialize)]
pub struct RegressionEntry {
    pub day: String,
    pub candidate: String,
    pub metric: String,
    pub before: f64,
    pub after: f64,
    pub seed: u64,
    pub causes: Vec<CauseEntry>,
}

#[derive(Clone, Debug, Serialize)]
pub struct CauseEntry {
    pub metric: String,
    pub before: f64,
    pub after: f64,
}

impl Findings {
    #[must_use]
    pub fn document(&self) -> Document {
        let review = &self.review;
        let saved_run = self.saved_run.as_ref().map(|run| SavedRunEntry {
            conclusions: Some(self.cures().into_iter().chain(self.doubt()).collect()),
            ..run.entry(Some(review.usual().found.baseline))
        });
        let all_days = review.coverage.as_ref().map(|coverage| AllDaysEntry {
            bad_days: review.days[1..].iter().map(day).collect(),
            advice: review.advice_entry(coverage),
            regressions: review.regressions().iter().map(|(day, one)| regression(day, one)).collect(),
        });
        Document {
            usual: DayEntry { conclusions: review.conclusions(), ..day(review.usual()) },
            verdict: self.verdict().name(),
            doubt: review.doubt.as_ref().map(ToString::to_string),
            curves: self.curves.all.iter().map(CurveEntry::of).collect(),
            failed_checks: self.checks.entries(),
            saved_run,
            all_days,
        }
    }
}

fn day(day: &Judged) -> DayEntry {
    let found = &day.found;
    DayEntry {
        schema: SCHEMA,
        version: VERSION,
        day: day.is_bad_day().then(|| day.name().into()),
        command: found.command.clone(),
        baseline: found.labels[found.baseline].clone(),
        candidates: (0..found.labels.len()).map(|index| candidate(day, index)).collect(),
        worlds: found.seeds.len(),
        seeds: SeedSpan { first: found.seeds.first().copied(), last: found.seeds.last().copied() },
        metrics: found.metrics.iter().map(|(name, own)| (name.clone(), metric(found, name, own))).collect(),
        bounds: found.bounds.iter().map(|own| bound(found, own)).collect(),
        gates: found.passages.iter().map(gate).collect(),
        unknowns: day.reservations.entries(found),
        conclusions: found.conclusions.clone(),
        caveats: day.caveats(),
        stopped: found.stopped,
    }
}

fn candidate(day: &Judged, index: usize) -> CandidateEntry {
    let found = &day.found;
    let (scenario, overrides, hash) = found.scenarios[index].clone();
    CandidateEntry {
        label: found.labels[index].clone(),
        scenario,
        overrides,
        hash,
        unexpected: found.unexpected[index],
        unexpected_first: found.unexpected_first[index],
        outages: found.outages[index].len(),
        outages_first: found.outages[index].first().copied(),
        error_rate: day.error_rate(index),
    }
}

fn metric(found: &Comparison, name: &str, metric: &MetricComparison) -> MetricEntry {
    let label = |index: usize| found.labels[index].clone();
    let pair = |index: usize| {
        let difference = &metric.differences[index];
        let (won, lost) = match metric.better {
            Better::Less => (difference.smaller, difference.greater),
            _ => (difference.greater, difference.smaller),
        };
        PairEntry {
            candidate: label(index),
            difference: difference.mean,
            different: metric.is_different(index),
            ci95: (difference.worlds > 1).then_some(difference.ci95),
            ci95_unpaired: (difference.worlds > 1).then_some(difference.ci95_unpaired),
            won,
            lost,
            p_value: difference.p_value,
            p_adjusted: metric.p_adjusted[index],
        }
    };
    let summaries = metric.candidates.iter().map(|summary| SummaryEntry::of(name, summary));
    MetricEntry {
        better: direction_name(metric.better),
        worlds: metric.candidates[found.baseline].runs,
        candidates: found.labels.iter().cloned().zip(summaries).collect(),
        pairs: (0..found.labels.len()).filter(|index| *index != found.baseline).map(pair).collect(),
        best: metric.best.map(label),
        not_told_from_best: metric.alike.iter().copied().map(label).collect(),
    }
}

fn bound(found: &Comparison, bound: &Bound) -> BoundEntry {
    let labels = |wanted: Option<bool>| {
        let matching = found.labels.iter().zip(&bound.kept).filter(|(_, kept)| **kept == wanted);
        matching.map(|(label, _)| label.clone()).collect()
    };
    BoundEntry {
        bound: bound.text.clone(),
        kept: labels(Some(true)),
        broken: labels(Some(false)),
        unclear: labels(None),
        broken_worlds: bound.broken_worlds.clone(),
    }
}

fn gate(result: &GateResult) -> GateEntry {
    let GateResult { difference, baseline, .. } = *result;
    let mean = (difference.worlds > 0).then_some(difference.mean);
    GateEntry {
        gate: result.gate.clone(),
        candidate: result.candidate.clone(),
        verdict: result.decision.name(),
        passes: result.passes(),
        sure: result.decision != Decision::Undecided,
        difference: mean,
        relative: mean.filter(|_| baseline != 0.0).map(|mean| mean / baseline),
        ci95: (difference.worlds > 1).then_some(difference.ci95),
        worlds: difference.worlds,
        lacks: result.lacks,
        gains: result.gains,
    }
}

fn regression(day: &Judged, one: &Regression) -> RegressionEntry {
    let [before, after] = one.loss.means;
    let causes = day.causes(one.candidate).into_iter();
    RegressionEntry {
        day: day.name().into(),
        candidate: day.found.labels[one.candidate].clone(),
        metric: one.loss.metric.clone(),
        before,
        after,
        seed: one.loss.seed,
        causes: causes.map(|(metric, before, after)| CauseEntry { metric, before, after }).collect(),
    }
}
