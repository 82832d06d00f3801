//! Formats the result of `squall advise` as text and as JSON.

use serde_json::{Value, json};
use sim_core::lists::CollectVec as _;
use sim_core::number::milliseconds;
use sim_core::time::Span;

use super::answer::{Advice, Change, Evidence};
use super::needs::Consistency;
use super::requirements::Subject;
use super::{Architecture, Needs, Study};
use crate::version::VERSION;

/// Formats a duration, given in ms, in a suitable unit.
#[must_use]
pub fn time(ms: Option<f64>) -> String {
    ms.map_or("–".into(), milliseconds)
}

/// Returns the lower-case name of a consistency level.
#[must_use]
pub fn consistency(own: Consistency) -> &'static str {
    match own {
        Consistency::Linearizable => "linearizable",
        Consistency::Session => "session",
        Consistency::Eventual => "eventual",
    }
}

/// Formats a cost with two decimals, or with none from 100 upward.
#[must_use]
pub fn amount(cost: Option<f64>) -> String {
    cost.map_or("–".into(), |cost| if cost >= 100.0 { format!("{cost:.0}") } else { format!("{cost:.2}") })
}

/// Explains why a candidate fails a requirement, with the observed value and the limit.
fn reason(needs: &Needs, architecture: &Architecture, own: &Evidence, subject: Subject) -> String {
    let slow = |kind: &str, mean: Option<f64>, limit: Option<Span>| match limit.unwrap_or_default() {
        limit if mean.is_some_and(|mean| mean <= limit.as_ms_f64()) => {
            format!("1% of the {kind} take more than {limit}")
        }
        limit => format!("99% of the {kind} take up to {} (limit: {limit})", time(mean)),
    };
    match subject {
        Subject::Consistency => {
            let wanted = consistency(needs.consistency);
            let what = if wanted == "session" { " consistent" } else { "" };
            format!("its reads are not always {wanted}{what}")
        }
        Subject::Load => "cannot keep up with the load".into(),
        Subject::Reads => slow("reads", own.latency_ms[0], needs.read_p99),
        Subject::Writes => slow("writes", own.latency_ms[1], needs.write_p99),
        Subject::Downtime if own.outage_ms.is_some_and(|ms| ms <= needs.downtime.as_ms_f64()) => {
            "a planned failure was not injected".into()
        }
        Subject::Downtime => {
            format!("{} without service (limit: {})", time(own.outage_ms), needs.downtime)
        }
        Subject::Loss => match own.lost {
            None => "its replicas do not agree in the end".into(),
            Some(0.0) => "some keys cannot be read in the end".into(),
            Some(_) if !architecture.is_replicated() => "loses all data with its disk".into(),
            Some(lost) => {
                let stretch = own.stretch_ms.filter(|ms| *ms > 0.0);
                let stretch = stretch.map_or(String::new(), |ms| format!(" of the last {}", time(Some(ms))));
                format!("loses up to {lost:.0} acknowledged writes{stretch} (limit: {})", needs.data_loss)
            }
        },
    }
}

impl Advice {
    /// Returns the reasons why a candidate is rejected. Empty if it qualifies.
    #[must_use]
    pub fn reasons(&self, study: &Study, candidate: usize) -> Vec<String> {
        let (own, all) = (&self.evidence[candidate], self.comparison.seeds.len() as u64);
        let words = |(subject, count, seed): &(Subject, u64, u64)| {
            let reason = reason(&study.needs, &study.designs[candidate].0, own, *subject);
            if *count == all { reason } else { format!("{reason}, in {count} of {all} runs (seed {seed})") }
        };
        own.misses.iter().map(words).collect_vec()
    }

    /// Returns one line per rejected candidate, with the reasons. Sizes of one architecture that miss the same
    /// requirements share a line.
    #[must_use]
    pub fn unfit(&self, study: &Study) -> Vec<String> {
        let mut lines: Vec<String> = Vec::new();
        let alike = |a: usize, b: usize| {
            let subjects = |place: usize| self.evidence[place].misses.iter().map(|(subject, ..)| *subject);
            study.designs[a].0.name == study.designs[b].0.name && subjects(a).eq(subjects(b))
        };
        for place in (0..self.labels.len()).filter(|place| !self.evidence[*place].misses.is_empty()) {
            let (before, after) = (place > 0 && alike(place, place - 1), self.labels.len() > place + 1);
            if before {
                continue;
            }
            let both = after && alike(place, place + 1);
            let name = if both { &study.designs[place].0.name } else { &self.labels[place] };
            lines.push(format!("{name}: {}", self.reasons(study, place).join("; ")));
        }
        lines
    }

    /// Describes in one sentence how a changed requirement alters the recommendation.
    #[must_use]
    pub fn change(&self, study: &Study, change: &Change) -> String {
        let Change { subject, value, choice, .. } = change;
        let asked = format!(
            "{}: {value} instead of {}",
            subject.field(),
            super::answer::value(&study.needs, *subject)
        );
        let Some(other) = choice else {
            return format!("{asked}: no candidate meets all requirements");
        };
        let own = &self.evidence[*other];
        let [reads, writes] = own.latency_ms.map(time);
        format!(
            "{asked}: choose {} (reads {reads}, writes {writes}, cost {})",
            self.labels[*other],
            amount(own.cost)
        )
    }

    /// Returns the JSON document that `advise --json` prints.
    #[must_use]
    pub fn to_json(&self, study: &Study) -> Value {
        let candidate = |place: usize| {
            let (own, (architecture, nodes)) = (&self.evidence[place], &study.designs[place]);
            json!({
                "label": self.labels[place],
                "architecture": architecture.name,
                "about": architecture.about,
                "products": architecture.products,
                "nodes": nodes,
                "read_ms_p99": own.latency_ms[0],
                "write_ms_p99": own.latency_ms[1],
                "outage_ms_longest": own.outage_ms,
                "lost_writes": own.lost,
                "recovery_point_ms": own.stretch_ms,
                "consistency": consistency(own.consistency),
                "cost_per_hour": own.cost,
                "fits": own.misses.is_empty(),
                "reasons": self.reasons(study, place),
            })
        };
        let change = |own: &Change| {
            json!({
                "field": own.subject.field(),
                "value": own.value,
                "relaxes": own.relaxes,
                "recommended": own.choice.map(|place| self.labels[place].clone()),
            })
        };
        json!({
            "schema": 1,
            "version": VERSION,
            "requirements": study.requirements(),
            "assumptions": study.assumptions(),
            "worlds": self.comparison.seeds.len(),
            "recommended": self.choice.map(|place| self.labels[place].clone()),
            "candidates": (0..self.labels.len()).map(candidate).collect_vec(),
            "changes": self.changes.iter().map(change).collect_vec(),
            "stopped": self.stopped,
        })
    }
}
