//! Reports the independent audit of a candidate's runs, requirement by requirement.

use scenarios::campaigns::{RunKey, RunSummary, RunTable};
use serde::Serialize;
use sim_core::SimDuration;

use super::Study;
use super::requirements::{SERVED, Subject, audited, audited_consistency, is_refuted};
use super::summary::{consistency_name, format_ms};

/// The result of auditing a candidate's histories independently of the metrics and checkers that chose it.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Verification {
    pub candidate: String,
    /// Number of failure-test runs audited.
    pub runs: u64,
    /// Total number of operations in those runs.
    pub operations: u64,
    /// True if every requirement is met.
    pub holds: bool,
    /// One audit result per requirement.
    pub readings: Vec<AuditResult>,
}

/// The worst audited value for one requirement, over all runs.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct AuditResult {
    /// The name of the requirement's field in the file, or `load`.
    pub requirement: &'static str,
    /// The worst value found, formatted for display.
    pub found: String,
    /// The required value, formatted for display.
    pub required: String,
    /// True if the requirement is met.
    pub holds: bool,
}

impl Study {
    /// Returns a candidate's audit, or `None` unless [`Study::run`] audited it with every seed.
    #[must_use]
    pub fn verification(&self, candidate: usize, worlds: &RunTable) -> Option<Verification> {
        let read = |seed| {
            worlds
                .get(RunKey { seed, candidate })
                .filter(|summary| summary.value(audited::OPERATIONS).is_some())
        };
        let runs: Vec<&RunSummary> = self.plan.seeds.clone().map(read).collect::<Option<_>>()?;
        let readings: Vec<AuditResult> =
            Subject::ALL.into_iter().map(|subject| self.reading(subject, candidate, &runs)).collect();
        Some(Verification {
            candidate: self.plan.candidates[candidate].label.clone(),
            runs: runs.len() as u64,
            operations: runs.iter().filter_map(|summary| summary.value(audited::OPERATIONS)).sum::<f64>()
                as u64,
            holds: readings.iter().all(|reading| reading.holds),
            readings,
        })
    }

    fn reading(&self, subject: Subject, candidate: usize, runs: &[&RunSummary]) -> AuditResult {
        let needs = &self.needs;
        let values = |name: &'static str| runs.iter().filter_map(move |world| world.value(name));
        let max = |name| values(name).reduce(f64::max);
        let limit = |span: Option<SimDuration>| span.map_or("any".into(), |span| format!("at most {span}"));
        let (found, required) = match subject {
            Subject::Consistency => {
                let weakest = runs.iter().filter_map(|world| audited_consistency(world)).min();
                (
                    consistency_name(weakest.unwrap_or_default()).into(),
                    consistency_name(needs.consistency).into(),
                )
            }
            Subject::Load => {
                let share = values(audited::SERVED).reduce(f64::min).unwrap_or(0.0);
                (format!("{:.1}% served", 100.0 * share), format!("at least {}%", 100.0 * SERVED))
            }
            Subject::Reads => (format_ms(max(audited::READS)), limit(needs.read_p99)),
            Subject::Writes => (format_ms(max(audited::WRITES)), limit(needs.write_p99)),
            Subject::Downtime => (format_ms(max(audited::OUTAGE)), limit(Some(needs.downtime))),
            Subject::Loss if max(audited::LOST) == Some(0.0) => {
                ("no lost write".into(), limit(Some(needs.data_loss)))
            }
            Subject::Loss => {
                (format!("the last {}", format_ms(max(audited::STRETCH))), limit(Some(needs.data_loss)))
            }
        };
        let holds = !runs.iter().any(|world| is_refuted(needs, subject, &self.designs[candidate].0, world));
        let requirement = if subject == Subject::Load { "load" } else { subject.field() };
        AuditResult { requirement, found, required, holds }
    }
}
