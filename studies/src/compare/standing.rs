//! The facts beside the metrics that decide which candidates of a comparison may be recommended.

use indexmap::IndexMap;

use super::comparison::{Comparison, MetricComparison};
use super::reservations::Reservations;
use super::undone::{Undone, failures_beside};
use crate::harm::shortfall::Shortfalls;

pub(super) struct Standing<'a> {
    /// Whether a candidate may win, never panicked, and does as well on its checks as any other that may.
    pub(super) sound: Vec<bool>,
    /// See [`may_win`](super::undone::may_win).
    pub(super) may_win: Vec<bool>,
    pub(super) undone: Vec<Undone>,
    /// The same for each metric alone, if it [times events](super::undone::has_events).
    pub(super) by_metric: IndexMap<String, Vec<Undone>>,
    pub(super) shortfalls: Shortfalls,
    /// The sentences about losses that the total availability hides.
    pub(super) hidden_losses: Vec<String>,
    pub(super) reservations: &'a Reservations,
}

impl Standing<'_> {
    /// Returns for each candidate whether it may be the best in `metric`.
    pub(super) fn eligible(&self, metric: &str) -> Vec<bool> {
        let finishes = |c: usize| self.by_metric.get(metric).is_none_or(|all| all[c].finishes_among(all));
        (0..self.sound.len())
            .map(|c| self.sound[c] && finishes(c) && self.shortfalls.against(c, &[metric]).is_none())
            .collect()
    }

    /// Names the candidate whose mean beats that of `chosen` only because it serves users worse.
    pub(super) fn pretender(
        &self,
        found: &Comparison,
        (name, metric): (&str, &MetricComparison),
        chosen: usize,
    ) -> Option<String> {
        let better = (0..found.labels.len()).filter(|c| metric.gain(*c) > metric.gain(chosen));
        let short = better.filter_map(|c| Some((c, self.shortfalls.against(c, &[name])?)));
        let (candidate, shortfall) = short.max_by(|a, b| metric.gain(a.0).total_cmp(&metric.gain(b.0)))?;
        Some(shortfall.objection(&found.labels[candidate]))
    }

    /// Names the candidates that unfinished or lost work rules out, and those with hidden losses.
    pub(super) fn notes(&self, found: &Comparison) -> Vec<String> {
        let note = |c: usize| {
            format!("{}: {}; not recommended", found.labels[c], self.undone[c].objection(&self.undone))
        };
        (0..found.labels.len())
            .filter(|c| !self.may_win[*c])
            .map(note)
            .chain(self.hidden_losses.clone())
            .collect()
    }

    /// Lists the failures beside a time: those of all candidates if they are few, or else of the baseline and `chosen`.
    pub(super) fn failures(&self, found: &Comparison, metric: &str, chosen: Option<usize>) -> String {
        let undone = self.by_metric.get(metric).unwrap_or(&self.undone);
        let is_shown = |c: &usize| found.labels.len() <= 4 || *c == found.baseline || Some(*c) == chosen;
        let shown = (0..found.labels.len()).filter(is_shown);
        failures_beside(metric, &shown.map(|c| (found.labels[c].as_str(), undone[c])).collect::<Vec<_>>())
    }

    /// Explains why the candidates with better means of `metric` are not chosen.
    pub(super) fn objection(&self, metric: &str) -> &'static str {
        if self.may_win.contains(&false) || self.eligible(metric) != self.sound {
            "better candidates fail their checks or leave work undone"
        } else {
            "better candidates fail their checks"
        }
    }
}
