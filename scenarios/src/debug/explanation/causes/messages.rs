//! The facts that a node handled a message twice, or after one that was sent later.

use sim_core::__private::{Change, Fault};
use sim_core::{Ratio, SimDuration, Time};

use super::CURED;
use crate::debug::explanation::explainer::Explainer;
use crate::debug::explanation::index::{Event, Line, RunIndex};
use crate::debug::explanation::steps::{at, quoted};
use crate::debug::explanation::trials::Trial;
use crate::format::schema::Scenario;
use crate::runner::links::with_links;

/// Maximum number of arrivals to examine, from the latest.
const EXAMINED_MAX: usize = 4_000;
/// Maximum number of duplicates that a trial reproduces. Each slows down every message.
const DUPLICATES_MAX: usize = 2_000;
/// Maximum number of duplicates, and of late messages, to test.
const TESTED_MAX: usize = 6;

/// Returns the intervention that delivers the message of line `sent` after a fixed time.
pub(super) fn delivery(sent: &Line, after: SimDuration) -> Option<Change> {
    let Event::Send { kind, number } = sent.event else { return None };
    Some(Change::Deliver { from: sent.who.clone(), to: sent.peer.clone(), kind: kind.into(), number, after })
}

/// Returns the intervention that causes an arrival, if that is a duplicate.
fn duplication(run: &RunIndex, again: &Line) -> Option<Change> {
    let (first, Event::Send { kind, number }) = (run.original_of(again)?, run.cause(again)?.event) else {
        return None;
    };
    let (from, to, after) = (again.peer.clone(), again.who.clone(), again.at.since(first.at));
    Some(Change::Duplicate { from, to, kind: kind.into(), number, after })
}

impl<'a> Explainer<'a> {
    /// Adds a message that a node acted on although it was a duplicate or late, if the failure needs that.
    pub(super) fn add_odd_delivery(&mut self) {
        // A delivery cannot undo a write that has not begun yet.
        let since = if self.subject.missed.is_some() { self.subject.since } else { Time::ZERO };
        let arrivals =
            self.run.during(since, self.subject.until).iter().rev().filter(|line| line.is_arrival());
        let mut acted: Vec<&Line> =
            arrivals.take(EXAMINED_MAX).filter(|line| line.writes || self.mark_of(line).is_some()).collect();
        acted.sort_by_key(|line| !(line.writes && self.mark_of(line).is_some()));
        if !self.add_duplicate(&acted) {
            self.add_late_message(&acted);
        }
    }

    fn add_duplicate(&mut self, acted: &[&'a Line]) -> bool {
        let (run, trials) = (self.run, self.trials);
        let is_duplication = |index: &usize| {
            matches!(trials.planned(*index), Some(Fault::Duplicate(_)))
                || matches!(trials.intervention(*index), Some(Change::Duplicate { .. }))
        };
        let injections: Vec<usize> = (0..self.record.faults.len()).filter(is_duplication).collect();
        // Interventions replace the random duplicates, so that a trial can omit one.
        let all_but = |scenario: &mut Scenario, omitted: Option<&Line>| {
            *scenario = with_links(scenario, |link| link.duplicate = Ratio::ZERO);
            trials.remove(scenario, &injections);
            let kept = self.past().iter().filter(|line| omitted.is_none_or(|omitted| omitted.id != line.id));
            scenario.changes.extend(kept.filter_map(|line| duplication(run, line)).take(DUPLICATES_MAX));
        };
        let candidates =
            acted.iter().filter(|line| line.writes).filter_map(|line| Some((*line, run.original_of(line)?)));
        let mut candidates = candidates.take(TESTED_MAX).peekable();
        if candidates.peek().is_none() || !trials.remains(&|scenario| all_but(scenario, None)) {
            return false;
        }
        let is_needed = |(again, _): &(&Line, &Line)| {
            trials.with(again.at, &|scenario| all_but(scenario, Some(again))) == Trial::Cures
                && trials.is_likely_after(again.at)
        };
        let Some((again, first)) = candidates.find(is_needed) else { return false };
        let later = run
            .overtaker_of(again)
            .map_or_else(String::new, |later| format!(", after the newer {}", quoted(&later.text)));
        let text = format!(
            "{} handles {} from {} twice. The duplicate arrives at {}{later}. {} Without this duplicate, {CURED}.",
            again.who,
            quoted(&again.text),
            again.peer,
            at(again.at),
            self.reaction(again)
        );
        self.add_mechanism(again, text, &[first]);
        self.told_faults.extend(injections);
        true
    }

    fn add_late_message(&mut self, acted: &[&'a Line]) {
        let (run, trials) = (self.run, self.trials);
        let late = acted.iter().filter(|line| run.original_of(line).is_none());
        let late = late.filter_map(|line| Some((*line, run.cause(line)?, self.overtaker(line)?)));
        let is_needed = |(late, sent, earlier): &(&Line, &Line, &Line)| {
            let in_time = delivery(sent, SimDuration(earlier.at.since(sent.at).0 / 2));
            let edit = |scenario: &mut Scenario| scenario.changes.extend(in_time.clone());
            // Most late messages are harmless, so one that the node does not remark on needs more evidence.
            trials.with(sent.at, &edit) == Trial::Cures
                && trials.is_likely_after(late.at)
                && (self.mark_of(late).is_some() || !trials.relapses(sent.at, &edit))
        };
        let Some((late, sent, earlier)) = late.take(TESTED_MAX).find(is_needed) else { return };
        let other = if earlier.peer == late.peer { String::new() } else { format!(" from {}", earlier.peer) };
        let text = format!(
            "{} from {} reaches {} late, at {}: after {}{other}, which was sent later. {} If it arrives in order, {CURED}.",
            quoted(&late.text),
            late.peer,
            late.who,
            at(late.at),
            quoted(&earlier.text),
            self.reaction(late)
        );
        self.add_mechanism(late, text, &[earlier]);
        self.told_faults.extend(
            (0..self.record.faults.len())
                .filter(|index| {
                    self.trials
                        .intervention(*index)
                        .is_some_and(|change| super::faults::is_about(change, sent))
                })
                .collect::<Vec<_>>(),
        );
    }

    /// Returns an arrival that has overtaken `late`: on the same link, or from another node with the same kind if that
    /// took less than half as long.
    fn overtaker(&self, late: &'a Line) -> Option<&'a Line> {
        let run = self.run;
        let took = |line: &Line| run.cause(line).map_or(0, |sent| line.at.since(sent.at).0);
        let is_rival = |other: &&Line| {
            other.is_arrival()
                && other.who == late.who
                && other.kind() == late.kind()
                && other.cause > late.cause
                && other.writes
                && took(other) * 2 < took(late)
        };
        run.overtaker_of(late).or_else(|| run.between(late.cause?, late.id).iter().rfind(is_rival))
    }

    fn mark_of(&self, step: &'a Line) -> Option<&'a Line> {
        self.run.effects(step).find(|line| line.event == Event::Mark)
    }

    /// Describes how a node acts on a message.
    fn reaction(&self, step: &'a Line) -> String {
        let mut acts: Vec<String> = step.writes.then(|| "writes to its disk".into()).into_iter().collect();
        acts.extend(self.mark_of(step).map(|mark| format!("reports {}", quoted(&mark.text))));
        format!("{} still acts on it: it {}.", step.who, acts.join(" and "))
    }
}
