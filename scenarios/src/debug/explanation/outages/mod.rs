//! Explains the failures that concern a whole run or a lost value: outages, slow operations, unstable leaders,
//! metrics out of bounds, replicas that differ, and records or effects that are lost, repeated or reordered.
//!
//! Their cause is seldom a single event. It is something that does not happen or that repeats, so these stories count
//! events, and compare the failing part of the run with the rest.
//!
//! `subject` classifies the failure, `capture` repeats the run to make a `log`, and `story` collects the sentences. Each
//! other module answers one question.

mod capture;
mod faults;
mod hot_keys;
mod journey;
mod leadership;
mod log;
mod lost_value;
mod operations;
mod repeated_value;
mod repetition;
mod replicas;
mod routes;
mod slowness;
mod story;
mod subject;
mod successors;
mod traffic;
mod trail;

use sim_core::Time;

use super::Narrative;
use crate::format::validated::ValidScenario;
use crate::runner::Outcome;
use crate::runner::verdicts::CheckResult;
use story::{Part, Story};
use subject::{Subject, Symptom};

/// Tells the story of a failed check. Returns `None` for a check of consistency, an invariant or a panic.
pub(super) fn story(
    loaded: &ValidScenario,
    seed: u64,
    outcome: &Outcome,
    failed: &CheckResult,
) -> Option<Narrative> {
    let subject = Subject::of(&loaded.scenario, &outcome.record, failed)?;
    let log = capture::capture(loaded, seed, &outcome.record, &subject);
    let mut story = Story::new(&log, &loaded.scenario, &subject);
    if log.events.is_empty() {
        return Some(story.finish());
    }
    let range = log.between(subject.onset, Time::NEVER);
    let mut relevant = (subject.onset, Time::NEVER);
    match &subject.symptom {
        Symptom::Failed(operations) => relevant = story.tell_failures(operations),
        Symptom::Slow(operations) => relevant = story.tell_slowness(operations),
        Symptom::Value(operations) => relevant = story.tell_journey(operations, failed),
        Symptom::SlowWork(operation) => relevant = story.tell_slow_work(*operation),
        Symptom::Elections => {
            story.tell_depositions(&range);
            story.tell_disagreement();
            story.tell_losses(Part::Cause, &story.during_fault(&range));
            story.tell_waits(&range);
            if story.causes() == 0 {
                story.tell_failed_elections(&story.during_fault(&range));
            }
        }
        Symptom::Accusations => story.tell_accusations(&range),
        Symptom::Divergence => story.tell_divergence(),
        Symptom::Mark(mark) => {
            story.tell_mark(mark, &range);
        }
        Symptom::Metric(sample) => {
            sample.iter().for_each(|(name, sample)| story.tell_sample(name, sample));
            story.tell_trends(&range);
        }
    }
    story.tell_faults(relevant);
    Some(story.finish())
}
