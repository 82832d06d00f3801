//! A comparison as written and on its bad days, and the sentences that cover them all.

use std::sync::OnceLock;

use checks::metric;
use scenarios::campaigns::Campaign;
use scenarios::campaigns::caveat_tally::CaveatTally;
use scenarios::format::error::ScenarioError;
use sim_core::types::number::{number, percent_trimmed};

use super::balance::weight;
use super::days::Coverage;
use super::recommendation::Recommendation;
use crate::compare::gate_result::GateResult;
use crate::compare::judged::{Judged, Regression};
use crate::compare::reservations::Reservations;
use crate::findings::doubts::{Doubt, other_caveats};

pub struct Review {
    /// The comparison as written, and then on each bad day that ran with all seeds.
    pub days: Vec<Judged>,
    /// `None` without `--bad-days`.
    pub coverage: Option<Coverage>,
    /// The reason why the answer is unknown.
    pub doubt: Option<Doubt>,
    recommendation: OnceLock<Recommendation>,
}

impl Review {
    pub(crate) fn new(days: Vec<Judged>, coverage: Option<Coverage>) -> Review {
        Review { days, coverage, doubt: None, recommendation: OnceLock::new() }
    }

    pub fn recommendation(&self) -> &Recommendation {
        self.recommendation.get_or_init(|| Recommendation::of(&self.days))
    }

    /// Returns the bad days that only some candidates can have.
    pub fn skipped(&self) -> &[String] {
        self.coverage.as_ref().map_or(&[], |coverage| &coverage.skipped)
    }

    /// Measures the causes of the largest regressions.
    pub(crate) fn explain(&mut self, campaign: &mut Campaign<'_>) -> Result<(), ScenarioError> {
        let names: Vec<String> =
            self.largest_regressions().iter().map(|(day, _)| day.name().into()).collect();
        for day in self.days.iter_mut().filter(|day| names.iter().any(|name| name == day.name())) {
            day.explain(campaign)?;
        }
        Ok(())
    }

    pub fn usual(&self) -> &Judged {
        &self.days[0]
    }

    pub fn has_bad_days(&self) -> bool {
        self.coverage.is_some()
    }

    pub fn is_stopped(&self) -> bool {
        self.days.iter().any(|day| day.found.stopped)
    }

    /// Counts the caveats of the runs as written, except those that the answer states.
    pub fn caveats(&self) -> CaveatTally {
        other_caveats(self.usual().caveats(), self.doubt.as_ref(), &self.usual().runs)
    }

    /// Returns the sentence about the doubt, unless a gate or the answer for all days states it.
    pub fn unknown(&self) -> Option<String> {
        let is_stated = self.has_bad_days() || !self.usual().found.passages.is_empty();
        self.doubt.as_ref().filter(|_| !is_stated).map(Doubt::sentence)
    }

    /// Returns the unknown numbers for whose sake there is no recommendation.
    pub(crate) fn deciding_unknowns(&self) -> Vec<String> {
        if !self.has_bad_days() {
            return self.usual().reservations.withholding();
        }
        let Recommendation { balances, chosen, .. } = self.recommendation();
        let doubted = balances.iter().find(|own| !own.unknowns.is_empty() && own.reversals.is_empty());
        doubted.filter(|_| chosen.is_empty()).map_or_else(Vec::new, |own| own.unknowns.clone())
    }

    /// Returns the regressions of all days, the weightiest first.
    pub fn regressions(&self) -> Vec<(&Judged, Regression)> {
        let mut all: Vec<_> = self
            .days
            .iter()
            .flat_map(|day| day.regressions().into_iter().map(move |one| (day, one)))
            .collect();
        let size = |(day, one): &(&Judged, Regression)| weight(day.severity(), &one.loss);
        all.sort_by(|a, b| size(b).total_cmp(&size(a)));
        all
    }

    /// Returns the regressions that are explained, at most one for a day and a candidate.
    pub fn largest_regressions(&self) -> Vec<(&Judged, Regression)> {
        let mut largest: Vec<(&Judged, Regression)> = Vec::new();
        for (day, one) in self.regressions() {
            let is_new = largest
                .iter()
                .all(|(known, other)| known.name() != day.name() || other.candidate != one.candidate);
            if is_new && largest.len() < REGRESSIONS_MAX && weight(day.severity(), &one.loss) > 0.0 {
                largest.push((day, one));
            }
        }
        largest
    }

    /// Returns the conclusions as written, and then those of the bad days. The last one is the answer.
    pub fn conclusions(&self) -> Vec<String> {
        // The conclusions name an unknown number themselves.
        let unknown = self.unknown().filter(|_| !matches!(self.doubt, Some(Doubt::Unknowns(_))));
        self.as_written(&self.usual().found.conclusions).chain(unknown).chain(self.of_bad_days()).collect()
    }

    /// Marks sentences about the usual day, if there are others.
    pub fn as_written(&self, sentences: &[String]) -> impl Iterator<Item = String> {
        let prefix = if self.has_bad_days() { format!("{}: ", self.usual().name()) } else { String::new() };
        sentences.iter().map(move |sentence| format!("{prefix}{sentence}"))
    }

    pub fn of_bad_days(&self) -> Vec<String> {
        if !self.has_bad_days() {
            return Vec::new();
        }
        let mut sentences = self.findings();
        sentences.extend(self.largest_regressions().iter().map(|(day, one)| regression(day, one)));
        sentences.extend(self.trades());
        sentences.extend(self.replays().into_iter().map(|(name, command)| format!("{name}: {command}")));
        sentences.extend(self.answer());
        sentences
    }

    /// Returns the failed gates of the bad days, and the unknown numbers that decide on them.
    pub fn findings(&self) -> Vec<String> {
        let mut sentences: Vec<String> = self
            .skipped()
            .iter()
            .map(|day| format!("{day}: not tried, because a candidate has no zones"))
            .collect();
        sentences.extend(
            self.coverage.iter().flat_map(|own| &own.caveats).map(|caveat| format!("caveat: {caveat}")),
        );
        for day in &self.days[1..] {
            let failed = day.found.passages.iter().filter(|gate| !gate.passes()).map(GateResult::summary);
            let idle = day
                .added_faults(self.usual())
                .sentences()
                .into_iter()
                .map(|sentence| format!("caveat: {sentence}"));
            let own = idle.chain(day.reservations.flips(&day.found)).chain(day.waivers.clone()).chain(failed);
            sentences.extend(own.map(|sentence| format!("{}: {sentence}", day.name())));
        }
        sentences.extend(Reservations::measurements(
            self.days[1..].iter().map(|day| &day.reservations),
            &self.usual().reservations,
        ));
        sentences
    }
}

/// Most regressions that are explained.
const REGRESSIONS_MAX: usize = 3;

/// Describes a regression, and what rose with it.
pub fn regression(day: &Judged, one: &Regression) -> String {
    let [before, after] = one.loss.amounts();
    let causes: Vec<String> = day
        .causes(one.candidate)
        .iter()
        .map(|(metric, before, after)| cause(metric, *before, *after))
        .collect();
    let causes = if causes.is_empty() {
        "Nothing that the runs count rose with it".into()
    } else {
        format!("With it rose {}", causes.join("; "))
    };
    format!(
        "{}: {} takes {} from {before} to {after}. {causes}",
        day.name(),
        day.found.labels[one.candidate],
        one.loss.subject()
    )
}

fn cause(metric: &str, before: f64, after: f64) -> String {
    let share: fn(f64) -> String = |share| percent_trimmed(share, 1);
    let (what, format): (String, fn(f64) -> String) = match metric::family(metric) {
        Some(("amplification_<edge>", edge)) => (format!("the attempts for each call on {edge}"), number),
        Some(("failures_<edge>", edge)) => (format!("the failed calls on {edge}"), share),
        Some(("critical_<part>_share", part)) => (format!("the share of {part} in the critical path"), share),
        Some(("mark_<name>", event)) => (format!("the events \"{event}\" in a run"), number),
        _ => (format!("the {}", metric.replace('_', " ")), number),
    };
    format!("{what}, from {} to {}", format(before), format(after))
}
