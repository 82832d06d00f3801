//! The steps that end a run in a violation, and the rare marks around a failure.

use std::collections::BTreeSet;

use sim_core::Time;

use crate::explain::candidate::{Candidate, Rank};
use crate::explain::case::Case;
use crate::explain::detectors::reports;
use crate::explain::findings::Report;
use crate::explain::index::{Event, Line, Lines, group_by};
use crate::explain::subject::Symptom;

/// Maximum number of handlers in the chain of causes of a violation.
const HANDLERS_MAX: usize = 3;
/// A mark is rare if it occurs at most once per this many events.
const EVENTS_PER_RARE_MARK: u64 = 50;

/// Returns the handler in which the run has ended.
fn last_handler<'a>(case: &Case<'a>) -> Option<&'a Line> {
    let run = case.run;
    case.record.violation.as_ref().filter(|_| !run.is_cut)?;
    // An async node first emits its log, and panics in a timer of its own.
    if run.scenario.model.runtime().is_some() {
        return run.causes(run.last()).skip(1).find(|line| line.is_handler());
    }
    run.lines.iter().rfind(|line| line.is_handler())
}

/// The messages that led to the handler in which the run ended.
pub fn last_handlers<'a>(case: &Case<'a>) -> Vec<Candidate<'a>> {
    let run = case.run;
    // A test command only reports a failure. Its own packets explain nothing, and no debugger opens it.
    let is_of_test =
        |step: &&Line| run.has_servers() && step.who.id.index() as u32 >= case.record.own_nodes();
    let Some(last) = last_handler(case).filter(|step| !is_of_test(step)) else { return Vec::new() };
    let handlers = run.causes(last).filter(|line| line.is_handler()).take(HANDLERS_MAX - 1);
    let sends =
        Lines::from_iter(handlers.map_while(|handler| run.cause(handler).filter(|sent| sent.is_send())));
    let mut findings = Vec::from_iter(sends.iter().copied().map(Report::Reaction));
    if findings.is_empty() {
        findings.push(if last.event == Event::Boot && last.at > Time::ZERO {
            Report::Restart(last)
        } else {
            Report::Handler(last)
        });
    }
    let candidate = |finding| Candidate::new(Rank::Event, finding).decided_in(last);
    let mut found = Vec::from_iter(findings.into_iter().map(candidate));
    // A program's earlier messages show what it was in the middle of.
    if run.has_processes() {
        let own = run.lines.iter().rev().filter(|line| line.who == last.who && line.is_send());
        let untold = own.take(HANDLERS_MAX).filter(|sent| sends.iter().all(|told| told.text != sent.text));
        found.extend(untold.flat_map(|sent| reports::sends(case, Rank::Detail, &[sent], 1)));
    }
    found
}

/// A panic, and its node's last restart.
pub fn panic<'a>(case: &Case<'a>, rank: Rank) -> Vec<Candidate<'a>> {
    let run = case.run;
    let Some(violation) = case.record.violation.as_ref().filter(|_| !run.is_cut) else { return Vec::new() };
    let down = run.lines.iter().rfind(|line| line.is_down() && line.who.id == violation.node);
    let restart = down.and_then(|down| run.restart_after(down));
    let restart = restart.map(|boot| Candidate::new(Rank::Event, Report::Restart(boot)));
    let is_alone = rank.is_cause() && case.record.effective_faults().next().is_none();
    [Candidate::new(rank, Report::Panic { is_alone })].into_iter().chain(restart).collect()
}

/// The rare marks of the anomaly's time that are not `cited`. For a violated invariant, these are the marks of its node.
pub fn rare_marks<'a>(case: &Case<'a>, cited: &BTreeSet<u64>) -> Vec<Candidate<'a>> {
    let Case { run, record, subject, .. } = *case;
    let violation = record.violation.as_ref().filter(|_| subject.symptom != Symptom::Replies);
    let count = |line: &Line| record.marks.get(line.name).copied().unwrap_or(u64::MAX);
    // A mark that comes with a change of role says no more than that change.
    let is_alone = |step| run.effects(step).all(|effect| effect.status().is_none());
    let is_notable = |line: &&'a Line| {
        line.is_mark()
            && count(line) <= (record.events / EVENTS_PER_RARE_MARK).max(2)
            && violation.is_none_or(|violation| line.who.id == violation.node)
            && run.cause(line).is_some_and(is_alone)
    };
    let begins = case.witnesses.first().map_or(Time::ZERO, |first| first.entry.invoked);
    let marks = Vec::from_iter(run.during(begins, subject.until).iter().filter(is_notable));
    let mut groups = group_by(&marks, &|mark| mark.name);
    groups.retain(|group| group.iter().all(|mark| !cited.contains(&mark.id)));
    // The marks that follow the start of the anomaly most closely come first, then the rarest.
    let next = |group: &Lines<'_>| {
        group.iter().find(|line| line.at > subject.since).map_or(u64::MAX, |line| line.id)
    };
    groups.sort_by_key(|group| (next(group), count(group[0])));
    groups.into_iter().take(2).map(|group| Candidate::new(Rank::Event, Report::Marks(group))).collect()
}
