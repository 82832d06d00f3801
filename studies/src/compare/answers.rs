//! The questions that a comparison answers, and the candidates that answer each well enough.

use checks::metric::descriptor::Better;
use checks::stats::paired::Difference;

use super::comparison::{Comparison, MetricComparison};
use super::summary::good_in_all;
use crate::harm::is_within_margin;
use crate::harm::shortfall::Shortfalls;

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Question {
    /// Which candidate is best in this metric?
    Metric(String),
    /// Which is best in all metrics, or in the first among those that meet the bounds?
    Overall,
    /// Which candidates pass this gate?
    Gate(String),
    /// Which candidates meet this bound?
    Bound(String),
}

/// The evidence that a loss beyond the margin needs.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Evidence {
    /// About one standard error, since a few seeds may cause all of a loss. It is enough to withhold advice.
    Hint,
    /// Significance at 1%, since a range has many values. Six or seven seeds cannot reach that, and have to agree.
    Proof,
}

impl std::fmt::Display for Question {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Question::Metric(name) => f.write_str(name),
            Question::Overall => f.write_str("Overall"),
            Question::Gate(gate) => write!(f, "gate {gate}"),
            Question::Bound(bound) => f.write_str(bound),
        }
    }
}

/// A comparison, with the candidates that may be recommended at all.
pub(super) struct Answers {
    pub(super) found: Comparison,
    pub(super) sound: Vec<bool>,
    pub(super) shortfalls: Shortfalls,
    /// Whether the first metric has a bound, so that the smallest candidate within the bounds is recommended.
    pub(super) prefers_smallest: bool,
}

impl Answers {
    fn ranked(&self) -> impl Iterator<Item = (&String, &MetricComparison)> {
        self.found.metrics.iter().filter(|(_, metric)| metric.better != Better::Unknown)
    }

    /// Lists the questions. `has_selection` says whether the user chose the metrics.
    pub(super) fn questions(&self, has_selection: bool) -> Vec<Question> {
        let mut all: Vec<Question> = self.ranked().map(|(name, _)| Question::Metric(name.clone())).collect();
        all.extend(
            (has_selection && (all.len() > 1 || !self.found.bounds.is_empty())).then_some(Question::Overall),
        );
        all.extend(self.found.passages.iter().map(|passage| Question::Gate(passage.gate.clone())));
        all.extend(self.found.bounds.iter().map(|bound| Question::Bound(bound.text.clone())));
        all.dedup();
        all
    }

    /// Returns the candidates that are not clearly worse than the best.
    pub(super) fn good(&self, question: &Question, evidence: Evidence) -> Vec<usize> {
        let all = || 0..self.found.labels.len();
        // If no candidate is sound, as under an overload, one may still suffer less.
        let sound: Vec<usize> = all().filter(|c| self.sound[*c] || !self.sound.contains(&true)).collect();
        match question {
            Question::Metric(name) => self
                .found
                .metrics
                .get_key_value(name)
                .map_or(sound.clone(), |metric| self.near_best(metric, &sound, evidence)),
            Question::Overall if self.found.bounds.is_empty() => {
                let good: Vec<Vec<usize>> =
                    self.ranked().map(|metric| self.near_best(metric, &sound, evidence)).collect();
                all().filter(|c| good.iter().all(|good| good.contains(c))).collect()
            }
            Question::Overall => {
                let among: Vec<usize> = sound.into_iter().filter(|c| self.found.meets_bounds(*c)).collect();
                let best = self
                    .found
                    .metrics
                    .first()
                    .map_or(among.clone(), |metric| self.near_best(metric, &among, evidence));
                let smallest = self.found.smallest(&among);
                among
                    .iter()
                    .copied()
                    .filter(|c| {
                        best.contains(c)
                            || self.prefers_smallest && smallest.len() < among.len() && smallest.contains(c)
                    })
                    .collect()
            }
            Question::Bound(text) => {
                let bounds = self.found.bounds.iter().filter(|bound| bound.text == *text);
                all().filter(|c| bounds.clone().all(|bound| bound.kept[*c] == Some(true))).collect()
            }
            Question::Gate(gate) => {
                let failed =
                    self.found.passages.iter().filter(|passage| passage.gate == *gate && !passage.passes());
                all()
                    .filter(|c| failed.clone().all(|passage| passage.candidate != self.found.labels[*c]))
                    .collect()
            }
        }
    }

    /// Returns the candidates that the comparison's sentence recommends, or between which it finds no difference.
    pub(super) fn named(&self, question: &Question) -> Vec<usize> {
        let metric = if let Question::Metric(name) = question { self.found.metrics.get(name) } else { None };
        match metric.and_then(|metric| Some((metric, metric.best?))) {
            Some((metric, best)) => vec![self.found.cheapest_near_best(metric, best, |c| self.sound[c])],
            None if *question == Question::Overall && self.found.bounds.is_empty() => {
                good_in_all(&self.found, &self.sound, &self.shortfalls)
            }
            None => self.good(question, Evidence::Proof),
        }
    }

    fn near_best(
        &self,
        (name, metric): (&String, &MetricComparison),
        among: &[usize],
        evidence: Evidence,
    ) -> Vec<usize> {
        let among: Vec<usize> =
            among.iter().copied().filter(|c| self.shortfalls.against(*c, &[name]).is_none()).collect();
        let Some(best) = among.iter().copied().max_by(|a, b| metric.gain(*a).total_cmp(&metric.gain(*b)))
        else {
            return Vec::new();
        };
        let is_near = |c: &usize| {
            let loss = Difference::of(&metric.values[*c], &metric.values[best]);
            let (own, best) = (metric.candidates[*c].mean, metric.candidates[best].mean);
            let is_chance = if evidence == Evidence::Hint {
                loss.mean.abs() < 0.5 * loss.ci95
            } else {
                let is_unanimous = loss.smaller.max(loss.greater) == loss.worlds && loss.is_significant();
                loss.p_value >= 0.01 && !is_unanimous
            };
            is_chance || is_within_margin(metric.better, own, best, self.found.margin)
        };
        among.iter().copied().filter(is_near).collect()
    }
}
