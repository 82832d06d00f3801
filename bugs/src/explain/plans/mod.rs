//! Says which detectors the story of each symptom needs, and in which order. The more specific come first, and a later one
//! may depend on what the story has by then.

mod outages;
mod safety;
mod values;

use checks::findings::Kind;
use sim_core::Time;

use super::candidate::{Candidate, Rank};
use super::case::{Case, Outage};
use super::detectors::outages::waits;
use super::detectors::safety::{forgetting, violation};
use super::detectors::{faults, lost_changes, races};
use super::findings::Report;
use super::index::Line;
use super::story::Story;
use super::subject::Symptom;
use super::trials::Experiment;

/// Maximum number of injections to test for themselves, and of those in a story.
const TESTED_MAX: usize = 14;
const TOLD_MAX: usize = 3;
/// Maximum number of restarts whose messages a story quotes.
const RESTARTS_MAX: usize = 2;

pub fn follow<'a>(case: &Case<'a>, story: &mut Story<'a>) {
    if case.run.lines.is_empty() {
        return;
    }
    power_losses(case, story);
    match &case.subject.symptom {
        Symptom::Replies | Symptom::Invariant | Symptom::Panic => safety::follow(case, story),
        Symptom::Value => values::journey(case, story),
        Symptom::Audit => values::requests(case, story),
        Symptom::SlowWork => values::slow_work(case, story),
        Symptom::Failed => outages::failed_operations(case, story),
        Symptom::Slow => outages::slow_operations(case, story),
        Symptom::Elections => outages::elections(case, story),
        Symptom::Accusations => outages::accusations(case, story),
        Symptom::Divergence(node) => outages::divergence(case, story, *node),
        Symptom::Mark(mark) => outages::frequent_mark(case, story, mark),
        Symptom::Metric(sample) => outages::metric(case, story, sample.as_ref()),
    }
    other_faults(case, story);
    restarts(case, story);
    tasks(case, story);
    actions(case, story, Rank::Event, case.past());
    settings(case, story);
    // The step that ends a run is its cause, unless something explains that step.
    if case.subject.symptom == Symptom::Panic {
        story.consider(violation::panic(case, Rank::Key.or_cause(!story.has_cause())));
    }
}

fn power_losses<'a>(case: &Case<'a>, story: &mut Story<'a>) {
    story.choose(lost_changes::power_losses(case));
    if let Some(down) = story.lines_of(Kind::UnsyncedWrite).first().filter(|_| story.has_proof()) {
        story.consider(lost_changes::file_systems(case, down));
    }
}

/// Lists the faults that findings rest on. Tests the others, and adds those that the failure needs or may need.
fn other_faults<'a>(case: &Case<'a>, story: &mut Story<'a>) {
    let told = story.faults().to_vec();
    story.consider(told.iter().filter_map(|injection| faults::fault(case, Rank::Key, *injection)));
    let has_proof = story.has_proof();
    let is_aggregate = case.subject.is_aggregate();
    let mut suspects = faults::suspects(case, &told);
    suspects.truncate(if has_proof { TOLD_MAX } else { TESTED_MAX });
    let rank = match (has_proof, is_aggregate) {
        (true, _) => Rank::Event,
        (false, true) => Rank::Origin,
        (false, false) => Rank::Cause,
    };
    // Among many suspects, one may pass its control by chance. Beside another cause, a narrow result is not enough.
    let narrow = if story.has_cause() { Rank::Event } else { rank };
    let needed = suspects.iter().filter_map(|suspect| {
        let candidate = faults::fault(case, rank, suspect.injection)?;
        Some(candidate.needing(faults::removal(case, *suspect)).if_narrow(narrow))
    });
    if story.take(TOLD_MAX, needed) || !is_aggregate && has_proof {
        return;
    }
    // No trial has confirmed these. The faults of an outage are part of it in any case.
    let last_cause = story.last_cause().filter(|_| !is_aggregate).unwrap_or(Time::NEVER);
    suspects.retain(|suspect| suspect.is_first && case.record.faults[suspect.injection].at <= last_cause);
    let possible = suspects.iter().filter_map(|suspect| {
        if is_aggregate {
            return faults::fault(case, Rank::Key, suspect.injection);
        }
        Some(
            faults::fault(case, Rank::Event, suspect.injection)?
                .unless_refuted(faults::removal(case, *suspect)),
        )
    });
    story.take(TOLD_MAX, possible);
}

/// If the failure needs the crash of a program, and no finding says why, shows what it says before and after.
fn restarts<'a>(case: &Case<'a>, story: &mut Story<'a>) {
    if case.run.has_programs() && case.subject.is_safety() && !story.has(&[Kind::ForgottenState]) {
        let cited = story.cited();
        let is_needed =
            |crash: &Outage<'_>| case.run.id_of(crash.injection).is_some_and(|id| cited.contains(&id));
        let crashes = case.crashes().into_iter().filter(is_needed);
        story.take(
            RESTARTS_MAX,
            crashes.filter_map(|crash| forgetting::last_and_first_words(case, crash.down)),
        );
    }
}

fn tasks<'a>(case: &Case<'a>, story: &mut Story<'a>) {
    // Random delays also shift the timing, which a confirmed cause may depend on.
    if !story.has_proof() || case.run.scenario.runtime.delays.is_some() {
        story.consider(races::delays(case));
    }
    story.consider(races::overlapping_updates(case, story.below(1)));
    if !story.has_cause() {
        story.consider(races::early_request(case));
    }
}

/// Adds the platform's actions among `lines` that the story lacks. Before a cause, it shows the work of that node.
fn actions<'a>(
    case: &Case<'a>,
    story: &mut Story<'a>,
    rank: Rank,
    lines: impl IntoIterator<Item = &'a Line>,
) {
    let groups = faults::action_groups(case, lines, &story.lines_of(Kind::Action));
    let first = groups.first().map(|group| group[0]).filter(|_| rank == Rank::Cause);
    let mut candidates = faults::actions(rank, groups);
    story.consider(candidates.next());
    if let Some(first) = first
        && let Some(before) = case.run.before(first).iter().rfind(|line| line.at < first.at)
    {
        story.consider(waits::work(before, waits::busy(case, before, &[&first.who])));
    }
    story.consider(candidates);
}

/// A service graph's mistakes are in its settings. Other models declare the few on which their safety rests.
fn settings<'a>(case: &Case<'a>, story: &mut Story<'a>) {
    let is_graph = case.run.has_calls() && !case.run.has_processes();
    let declared = case.run.scenario.model.get().capabilities().safe_defaults;
    if is_graph || case.subject.is_safety() && !declared.is_empty() {
        story.consider([Candidate::cause(Report::Settings).needing(Experiment::Settings(story.nodes()))]);
    }
}
