//! Formats the result of `squall advise` as text.

use sim_core::SimDuration;
use sim_core::types::number::milliseconds;

use super::requirements::Subject;
use super::requirements_file::Consistency;
use super::result::{Advice, Change, Evidence};
use super::{Architecture, BasicRequirements, Study};

/// Formats a duration, given in ms, in a suitable unit.
#[must_use]
pub fn format_ms(ms: Option<f64>) -> String {
    ms.map_or("–".into(), milliseconds)
}

/// Returns the lower-case name of a consistency level.
#[must_use]
pub fn consistency_name(level: Consistency) -> &'static str {
    match level {
        Consistency::Linearizable => "linearizable",
        Consistency::Session => "session",
        Consistency::Eventual => "eventual",
    }
}

/// Formats a cost with two decimals, or with none from 100 upward.
#[must_use]
pub fn format_cost(cost: Option<f64>) -> String {
    cost.map_or("–".into(), |cost| if cost >= 100.0 { format!("{cost:.0}") } else { format!("{cost:.2}") })
}

/// Explains why a candidate fails a requirement, with the observed value and the limit.
fn reason(
    needs: &BasicRequirements,
    architecture: &Architecture,
    evidence: &Evidence,
    subject: Subject,
) -> String {
    let slow = |kind: &str, mean: Option<f64>, limit: Option<SimDuration>| match limit.unwrap_or_default() {
        limit if mean.is_some_and(|mean| mean <= limit.as_ms_f64()) => {
            format!("1% of the {kind} take more than {limit}")
        }
        limit => format!("99% of the {kind} take up to {} (limit: {limit})", format_ms(mean)),
    };
    match subject {
        Subject::Consistency => {
            let wanted = consistency_name(needs.consistency);
            let what = if wanted == "session" { " consistent" } else { "" };
            format!("its reads are not always {wanted}{what}")
        }
        Subject::Load => "cannot keep up with the load".into(),
        Subject::Reads => slow("reads", evidence.latency_ms[0], needs.read_p99),
        Subject::Writes => slow("writes", evidence.latency_ms[1], needs.write_p99),
        Subject::Downtime if evidence.outage_ms.is_some_and(|ms| ms <= needs.downtime.as_ms_f64()) => {
            "a planned failure was not injected".into()
        }
        Subject::Downtime => {
            format!("{} without service (limit: {})", format_ms(evidence.outage_ms), needs.downtime)
        }
        Subject::Loss => match evidence.lost {
            None => "its replicas do not agree in the end".into(),
            Some(0.0) => "some keys cannot be read in the end".into(),
            Some(_) if !architecture.is_replicated() => "loses all data with its disk".into(),
            Some(lost) => {
                let stretch = evidence.stretch_ms.filter(|ms| *ms > 0.0);
                let stretch =
                    stretch.map_or(String::new(), |ms| format!(" of the last {}", format_ms(Some(ms))));
                format!(
                    "loses up to {lost:.0} acknowledged writes{stretch} in one failure (limit: {})",
                    needs.data_loss
                )
            }
        },
    }
}

impl Advice {
    /// Returns the reasons why a candidate is rejected. Empty if it qualifies.
    #[must_use]
    pub fn reasons_against(&self, study: &Study, candidate: usize) -> Vec<String> {
        let (evidence, all) = (&self.evidence[candidate], self.comparison.seeds.len() as u64);
        let words = |(subject, count, seed): &(Subject, u64, u64)| {
            let reason = reason(&study.needs, &study.designs[candidate].0, evidence, *subject);
            if *count == all { reason } else { format!("{reason}, in {count} of {all} runs (seed {seed})") }
        };
        evidence.misses.iter().map(words).collect()
    }

    /// Returns one line per rejected candidate, with the reasons. Candidates that differ only in node count and miss
    /// the same requirements share a line.
    #[must_use]
    pub fn rejections(&self, study: &Study) -> Vec<String> {
        let mut lines: Vec<String> = Vec::new();
        let alike = |a: usize, b: usize| {
            let subjects = |index: usize| self.evidence[index].misses.iter().map(|(subject, ..)| *subject);
            study.designs[a].0.name == study.designs[b].0.name && subjects(a).eq(subjects(b))
        };
        for index in (0..self.labels.len()).filter(|index| !self.evidence[*index].misses.is_empty()) {
            let (before, after) = (index > 0 && alike(index, index - 1), self.labels.len() > index + 1);
            if before {
                continue;
            }
            let both = after && alike(index, index + 1);
            let name = if both { &study.designs[index].0.name } else { &self.labels[index] };
            lines.push(format!("{name}: {}", self.reasons_against(study, index).join("; ")));
        }
        lines
    }

    /// Describes in one sentence how a changed requirement alters the recommendation.
    #[must_use]
    pub fn describe_change(&self, study: &Study, change: &Change) -> String {
        let Change { subject, value, choice, .. } = change;
        let asked = format!(
            "{}: {value} instead of {}",
            subject.field(),
            super::result::value(&study.needs, *subject)
        );
        let Some(other) = choice else {
            return format!("{asked}: no candidate meets all requirements");
        };
        let evidence = &self.evidence[*other];
        let [reads, writes] = evidence.latency_ms.map(format_ms);
        format!(
            "{asked}: choose {} (reads {reads}, writes {writes}, cost {})",
            self.labels[*other],
            format_cost(evidence.cost)
        )
    }
}
