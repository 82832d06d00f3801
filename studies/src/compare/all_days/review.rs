//! A comparison as written and on its bad days, and the tables and sentences that cover them all.

use std::sync::OnceLock;

use checks::metric;
use checks::metric::served::{Aspect, Percentile};
use scenarios::campaigns::caveat_tally::CaveatTally;
use scenarios::campaigns::{Campaign, RunKey};
use serde_json::{Value, json};
use sim_core::types::number::{number, percent_trimmed};
use studies::compare::all_days::balance::weight;
use studies::compare::all_days::days::Coverage;
use studies::compare::all_days::recommendation::Recommendation;
use studies::compare::reservations::Reservations;
use studies::compare::review::{Judged, Regression};
use studies::harm::amount;
use studies::varied::caveats;

use crate::cli::error::CliError;

/// The remark of a comparison without bad days.
pub const NO_BAD_DAYS: &str =
    "No bad days were tried; add --bad-days for crashes, hangs, slow nodes and surges";

pub struct Review {
    /// The comparison as written, and then on each bad day that ran with all seeds.
    pub days: Vec<Judged>,
    /// `None` without `--bad-days`.
    pub coverage: Option<Coverage>,
    recommendation: OnceLock<Recommendation>,
}

impl Review {
    pub fn of(usual: Judged) -> Review {
        Review::of_days(vec![usual], None)
    }

    pub fn of_days(days: Vec<Judged>, coverage: Option<Coverage>) -> Review {
        Review { days, coverage, recommendation: OnceLock::new() }
    }

    pub(super) fn recommendation(&self) -> &Recommendation {
        self.recommendation.get_or_init(|| Recommendation::of(&self.days))
    }

    /// Returns the bad days that only some candidates can have.
    pub(super) fn skipped(&self) -> &[String] {
        self.coverage.as_ref().map_or(&[], |coverage| &coverage.skipped)
    }

    /// Measures the causes of the largest regressions.
    pub(super) fn explain(&mut self, campaign: &mut Campaign<'_>) -> Result<(), CliError> {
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

    /// Counts the caveats of the runs as written.
    pub fn caveats(&self) -> CaveatTally {
        caveats(self.usual())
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
    pub(super) fn largest_regressions(&self) -> Vec<(&Judged, Regression)> {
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
        self.as_written(&self.usual().found.conclusions).chain(self.of_bad_days()).collect()
    }

    /// Marks sentences about the usual day, if there are others.
    pub(super) fn as_written(&self, sentences: &[String]) -> impl Iterator<Item = String> {
        let prefix = if self.has_bad_days() { format!("{}: ", self.usual().name()) } else { String::new() };
        sentences.iter().map(move |sentence| format!("{prefix}{sentence}"))
    }

    pub(super) fn of_bad_days(&self) -> Vec<String> {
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
    pub(super) fn findings(&self) -> Vec<String> {
        let mut sentences: Vec<String> = self
            .skipped()
            .iter()
            .map(|day| format!("{day}: not tried, because a candidate has no zones"))
            .collect();
        sentences.extend(
            self.coverage.iter().flat_map(|own| &own.caveats).map(|caveat| format!("caveat: {caveat}")),
        );
        for day in &self.days[1..] {
            let failed = day
                .found
                .passages
                .iter()
                .filter(|gate| !gate.passes)
                .map(|gate| day.reservations.of_gate(gate, &day.found.labels));
            let idle = caveats(day)
                .of_faults()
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

    /// Returns the head and a row for each day and metric, with the candidates' means.
    pub(super) fn table(&self, head: impl Iterator<Item = String>) -> Vec<Vec<String>> {
        let rows = self.days.iter().flat_map(rows);
        [["day".to_string(), "metric".to_string()].into_iter().chain(head).collect()]
            .into_iter()
            .chain(rows)
            .collect()
    }

    /// Returns the value of the key `regressions`.
    pub(super) fn regressions_json(&self) -> Value {
        let entry = |(day, one): &(&Judged, Regression)| {
            let [before, after] = one.loss.means;
            let causes = day
                .causes(one.candidate)
                .into_iter()
                .map(|(metric, before, after)| json!({ "metric": metric, "before": before, "after": after }));
            json!({ "day": day.name(), "candidate": day.found.labels[one.candidate], "metric": one.loss.metric, "before": before,
                    "after": after, "seed": one.loss.seed, "causes": causes.collect::<Vec<_>>() })
        };
        self.regressions().iter().map(entry).collect()
    }
}

/// Most regressions that are explained.
const REGRESSIONS_MAX: usize = 3;

/// Returns a day's rows: the selected metrics, the main ones, and those that tell more.
fn rows(day: &Judged) -> Vec<Vec<String>> {
    let worse = day.regressions();
    let means = |name: &str| -> Option<Vec<f64>> {
        let mean = |candidate| {
            let values =
                day.found.seeds.iter().filter_map(|&seed| day.runs.value(RunKey { seed, candidate }, name));
            Some(checks::stats::summary::Summary::of(values.collect())?.mean)
        };
        (0..day.found.labels.len()).map(mean).collect()
    };
    let shown = day
        .shown()
        .map(|(name, metric)| (name.clone(), metric.candidates.iter().map(|own| own.mean).collect()));
    let mut all: Vec<(String, Vec<f64>)> = shown.collect();
    let is_near = |a: &[f64], b: &[f64]| a.iter().zip(b).all(|(a, b)| (a - b).abs() <= 0.02 * b.abs());
    for name in [Aspect::FullReplies, Aspect::Wait(Percentile::P99)].map(|aspect| aspect.metric(None)) {
        let own = means(&name).filter(|own| !all.iter().any(|(_, known)| is_near(own, known)));
        all.extend(own.map(|own| (name, own)));
    }
    for name in worse.iter().map(|one| &one.loss.metric) {
        let own = means(name).filter(|_| all.iter().all(|(known, _)| known != name));
        all.extend(own.map(|own| (name.clone(), own)));
    }
    let row = |(index, (name, means)): (usize, &(String, Vec<f64>))| {
        let cell = |(c, mean): (usize, &f64)| {
            let is_worse = worse.iter().any(|one| one.candidate == c && one.loss.metric == *name);
            format!("{}{}", if is_worse { "worse: " } else { "" }, amount(name, *mean))
        };
        let label = if index == 0 { day.name() } else { "" };
        [label.to_string(), name.clone()].into_iter().chain(means.iter().enumerate().map(cell)).collect()
    };
    all.iter().enumerate().map(row).collect()
}

pub(super) fn caveats(day: &Judged) -> CaveatTally {
    let metrics: Vec<String> = day.found.metrics.keys().cloned().collect();
    let all = caveats::of_study(&day.plan.candidates, &metrics, &day.runs);
    day.reservations.qualify(all)
}

/// Describes a regression, and what rose with it.
pub(super) fn regression(day: &Judged, one: &Regression) -> String {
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
