//! A comparison as written and on its bad days, and the tables and sentences that cover them all.

use checks::__private::metric::{self, Kind};
use scenarios::__private::compare::{Judged, Regression, Reservations, on_all_days};
use scenarios::__private::{CaveatTally, MetricComparison, varied};
use serde_json::{Value, json};
use sim_core::__private::{milliseconds, number, percent_trimmed};

pub const AS_WRITTEN: &str = "as written";

pub struct Review {
    /// The comparison as written, and then on each bad day.
    pub days: Vec<Judged>,
    /// The bad days that only some candidates can have.
    pub skipped: Vec<String>,
}

/// Formats a mean in its metric's unit.
pub(super) fn amount(metric: &str, value: f64) -> String {
    match metric::kind(metric) {
        Some(Kind::Availability | Kind::ErrorRate) => percent_trimmed(value, 2),
        Some(Kind::Latency) => milliseconds(value),
        _ => number(value),
    }
}

pub(super) fn name(day: &Judged) -> &str {
    day.day.as_deref().unwrap_or(AS_WRITTEN)
}

impl Review {
    pub fn of(usual: Judged) -> Review {
        Review { days: vec![usual], skipped: Vec::new() }
    }

    pub fn usual(&self) -> &Judged {
        &self.days[0]
    }

    pub fn has_bad_days(&self) -> bool {
        self.days.len() > 1 || !self.skipped.is_empty()
    }

    pub fn is_stopped(&self) -> bool {
        self.days.iter().any(|day| day.found.stopped)
    }

    /// Counts the caveats of the runs as written.
    pub fn caveats(&self) -> CaveatTally {
        caveats(self.usual())
    }

    /// Returns the regressions of all days: those in availability first, and the largest first.
    pub fn regressions(&self) -> Vec<(&Judged, Regression)> {
        let mut all: Vec<_> = self
            .days
            .iter()
            .flat_map(|day| day.regressions().into_iter().map(move |one| (day, one)))
            .collect();
        let size = |(_, one): &(&Judged, Regression)| {
            let [before, after] = one.means;
            f64::from(u8::from(one.metric == "availability"))
                + (after - before).abs() / before.abs().max(after.abs())
        };
        all.sort_by(|a, b| size(b).total_cmp(&size(a)));
        all
    }

    /// Returns the conclusions as written, and then those of the bad days. The last one is the answer.
    pub fn conclusions(&self) -> Vec<String> {
        self.as_written(&self.usual().found.conclusions).chain(self.of_bad_days()).collect()
    }

    /// Marks sentences about the usual day, if there are others.
    pub(super) fn as_written(&self, sentences: &[String]) -> impl Iterator<Item = String> {
        let prefix = if self.has_bad_days() { format!("{AS_WRITTEN}: ") } else { String::new() };
        sentences.iter().map(move |sentence| format!("{prefix}{sentence}"))
    }

    pub(super) fn of_bad_days(&self) -> Vec<String> {
        let regressions = if self.has_bad_days() { self.regressions() } else { Vec::new() };
        let regressions = regressions.iter().take(REGRESSIONS_MAX).map(|(day, one)| regression(day, one));
        self.findings().into_iter().chain(regressions).chain(self.answer()).collect()
    }

    /// Returns the failed gates of the bad days, and the unknown numbers that decide on them.
    pub(super) fn findings(&self) -> Vec<String> {
        let mut sentences: Vec<String> = self
            .skipped
            .iter()
            .map(|day| format!("{day}: not tried, because a candidate has no zones"))
            .collect();
        for day in &self.days[1..] {
            let failed = day
                .found
                .passages
                .iter()
                .filter(|gate| !gate.passes)
                .map(|gate| day.reservations.of_gate(gate, &day.found.labels));
            // Failed checks say little on a bad day if all candidates have them alike.
            let differs =
                (0..day.found.labels.len()).any(|c| day.is_sound(c) != day.is_sound(day.found.baseline));
            let warnings = day.found.warnings().into_iter().filter(|_| differs);
            let idle = caveats(day)
                .of_faults()
                .sentences()
                .into_iter()
                .map(|sentence| format!("caveat: {sentence}"));
            let own = warnings.chain(idle).chain(day.reservations.flips(&day.found)).chain(failed);
            sentences.extend(own.map(|sentence| format!("{}: {sentence}", name(day))));
        }
        sentences.extend(Reservations::measurements(
            self.days[1..].iter().map(|day| &day.reservations),
            &self.usual().reservations,
        ));
        sentences
    }

    pub(super) fn answer(&self) -> Option<String> {
        self.has_bad_days().then(|| {
            if self.is_stopped() {
                "Stopped early: not all bad days were tried".into()
            } else {
                on_all_days(&self.days)
            }
        })
    }

    /// Returns the head and a row for each day and metric, with the candidates' means.
    pub(super) fn table(&self, head: impl Iterator<Item = String>) -> Vec<Vec<String>> {
        let rows = self.days.iter().flat_map(|day| {
            let worse = day.regressions();
            day.shown().enumerate().map(
                move |(index, (metric, values)): (usize, (&String, &MetricComparison))| {
                    let cell = |(c, summary): (usize, &checks::Summary)| {
                        let is_worse = worse.iter().any(|one| one.candidate == c && one.metric == *metric);
                        format!("{}{}", if is_worse { "worse: " } else { "" }, amount(metric, summary.mean))
                    };
                    let label = if index == 0 { name(day) } else { "" };
                    [label.to_string(), metric.clone()]
                        .into_iter()
                        .chain(values.candidates.iter().enumerate().map(cell))
                        .collect()
                },
            )
        });
        [["day".to_string(), "metric".to_string()].into_iter().chain(head).collect()]
            .into_iter()
            .chain(rows)
            .collect()
    }

    /// Returns the value of the key `regressions`.
    pub(super) fn regressions_json(&self) -> Value {
        let entry = |(day, one): &(&Judged, Regression)| {
            let [before, after] = one.means;
            let causes = one
                .causes
                .iter()
                .map(|(metric, before, after)| json!({ "metric": metric, "before": before, "after": after }));
            json!({ "day": name(day), "candidate": day.found.labels[one.candidate], "metric": one.metric, "before": before,
                    "after": after, "seed": one.seed, "causes": causes.collect::<Vec<_>>() })
        };
        self.regressions().iter().map(entry).collect()
    }
}

/// Most regressions that are explained.
pub(super) const REGRESSIONS_MAX: usize = 3;

pub(super) fn caveats(day: &Judged) -> CaveatTally {
    let metrics: Vec<String> = day.found.metrics.keys().cloned().collect();
    let all = varied::of_study(&day.plan.candidates, &metrics, &day.runs);
    if day.reservations.are_tried() { all.without_assumptions() } else { all }
}

/// Describes a regression, and what rose with it.
pub(super) fn regression(day: &Judged, one: &Regression) -> String {
    let [before, after] = one.means.map(|mean| amount(&one.metric, mean));
    let causes: Vec<String> =
        one.causes.iter().map(|(metric, before, after)| cause(metric, *before, *after)).collect();
    let causes = if causes.is_empty() {
        "Nothing that the runs count rose with it".into()
    } else {
        format!("With it rose {}", causes.join("; "))
    };
    format!(
        "{}: {} takes {} from {before} to {after}. {causes}",
        name(day),
        day.found.labels[one.candidate],
        one.metric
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
