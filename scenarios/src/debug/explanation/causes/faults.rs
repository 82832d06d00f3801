//! Finds the faults and interventions that a failure needs, and leaves out the others.

use std::collections::BTreeSet;

use sim_core::__private::{Change, Fault};
use sim_core::Time;

use super::CURED;
use crate::debug::explanation::draft::{Rank, Source};
use crate::debug::explanation::explainer::Explainer;
use crate::debug::explanation::index::{Event, Line};
use crate::debug::explanation::steps::{self, at, names, quoted};
use crate::debug::explanation::subject::Kind;
use crate::debug::explanation::trials::Trial;

/// Maximum number of injections to test one by one.
const TESTED_MAX: usize = 14;
/// Maximum number of faults in a story, not counting interventions on messages.
const TOLD_MAX: usize = 3;

/// The results of running without each injection. All numbers are indexes of the record's faults, most relevant first.
#[derive(Default)]
pub(super) struct FaultTests {
    pub(super) needed: Vec<usize>,
    /// Those of `needed` that were only removed together with the other injections of their fault.
    in_series: Vec<usize>,
    untested: Vec<usize>,
}

impl FaultTests {
    /// Names what the trial of a needed injection removed.
    pub(super) fn phrase(&self, injection: usize, noun: &str) -> String {
        if self.in_series.contains(&injection) {
            format!("this {noun} and its repetitions")
        } else {
            format!("this {noun}")
        }
    }
}

pub(super) fn changes_clock(fault: &Fault) -> bool {
    matches!(fault, Fault::ClockForward(_) | Fault::ClockBack(_) | Fault::ClockDrift { .. })
}

/// Returns whether an intervention concerns the message that is sent at a line.
pub(super) fn is_about(change: &Change, sent: &Line) -> bool {
    let (Change::Drop { from, to, kind, number }
    | Change::Delay { from, to, kind, number, .. }
    | Change::Deliver { from, to, kind, number, .. }
    | Change::Duplicate { from, to, kind, number, .. }) = change
    else {
        return false;
    };
    matches!(sent.event, Event::Send { kind: own, number: count } if own == kind && count == *number)
        && sent.who == *from
        && sent.peer == *to
}

impl<'a> Explainer<'a> {
    /// Removes one injection after another. One that the failure does not need stays removed.
    pub(super) fn test_faults(&self) -> FaultTests {
        let (trials, faults, mut tests) = (self.trials, &self.record.faults, FaultTests::default());
        let candidates = self.candidates();
        let mut removed: Vec<usize> = Vec::new();
        let without = |injections: &[usize], from: Time| {
            trials.with(from, &|scenario| trials.remove(scenario, injections))
        };
        for (position, injection) in candidates.iter().copied().enumerate() {
            let trial = if position < TESTED_MAX
                && trials.is_separate(injection)
                && !self.told_faults.contains(&injection)
            {
                without(&[&removed[..], &[injection]].concat(), faults[injection].at)
            } else {
                Trial::Untested
            };
            match trial {
                Trial::Cures => tests.needed.push(injection),
                Trial::Untested => tests.untested.push(injection),
                Trial::Fails => removed.push(injection),
                Trial::Shifts => {}
            }
        }
        // Each injection of a repeated fault may cause a failure of its own, which hides that this one needs it.
        let mut lines: Vec<usize> = tests.needed.iter().map(|injection| faults[*injection].line).collect();
        for injection in candidates.iter().copied().take(TOLD_MAX) {
            let line = faults[injection].line;
            let series: Vec<usize> = (0..faults.len()).filter(|index| faults[*index].line == line).collect();
            if series.len() > 1
                && !self.told_faults.contains(&injection)
                && !lines.contains(&line)
                && without(&series, faults[series[0]].at) == Trial::Cures
            {
                tests.needed.push(injection);
                tests.in_series.push(injection);
            }
            lines.push(line);
        }
        tests.needed.sort_by_key(|injection| candidates.iter().position(|other| other == injection));
        // One injection stands for all untested ones of its fault.
        let mut told: BTreeSet<usize> =
            tests.needed.iter().map(|injection| faults[*injection].line).collect();
        tests.untested.sort_by_key(|injection| !self.told_faults.contains(injection));
        tests
            .untested
            .retain(|injection| told.insert(faults[*injection].line) || self.told_faults.contains(injection));
        tests
    }

    /// Returns the injections before the failure. Those that are closest to the start of the anomaly come first.
    fn candidates(&self) -> Vec<usize> {
        let (faults, subject) = (&self.record.faults, self.subject);
        let counts = |index: &usize| {
            let is_reseed = matches!(self.trials.intervention(*index), Some(Change::Reseed { .. }));
            faults[*index].at <= subject.until && faults[*index].no_effect.is_none() && !is_reseed
        };
        let mut all: Vec<usize> = (0..faults.len()).rev().filter(counts).collect();
        if subject.kind == Kind::Replies {
            all.sort_by_key(|index| {
                let (begin, end) = (faults[*index].at, faults[*index].until.unwrap_or(Time::NEVER));
                (end < subject.since, begin.0.saturating_sub(subject.since.0))
            });
        }
        all
    }

    /// Adds the needed faults as a cause, unless another cause names a mechanism, and adds the faults as events.
    pub(super) fn add_faults(&mut self, tests: &FaultTests) {
        let is_on_message = |index: &usize| {
            self.trials.intervention(*index).is_some_and(|change| !matches!(change, Change::Timeout { .. }))
        };
        let (mut on_messages, faults): (Vec<usize>, Vec<usize>) =
            tests.needed.iter().copied().partition(is_on_message);
        on_messages.retain(|index| !self.told_faults.contains(index));
        self.add_message_faults(on_messages);
        let mut untold: Vec<usize> =
            faults.iter().copied().filter(|index| !self.told_faults.contains(index)).collect();
        let more = untold.len().saturating_sub(TOLD_MAX);
        // If the write has arrived and many faults seem needed, most of them only set the timing.
        let is_timing = self.had_received && more > 0;
        untold.truncate(if self.is_explained || is_timing { 0 } else { TOLD_MAX });
        untold.sort_unstable();
        let lines: Vec<&Line> = untold.iter().filter_map(|index| self.line_of(*index)).collect();
        if let Some(first) = lines.first() {
            let told = untold.iter().map(|index| {
                format!("At {}, {}.", at(self.record.faults[*index].at), self.fault_text(*index))
            });
            let which = match (untold.as_slice(), more) {
                ([one], _) => tests.phrase(*one, "fault"),
                (all, _) if all.iter().any(|index| tests.in_series.contains(index)) => {
                    "any one of these faults and its repetitions".into()
                }
                (_, 0) => "any one of these faults".into(),
                (_, more) => format!("any one of these faults, or of {more} more"),
            };
            self.add_cause(
                first,
                format!("{} Without {which}, {CURED}.", told.collect::<Vec<_>>().join(" ")),
                &lines,
            );
        }
        let mut all = [&faults[..], &tests.untested].concat();
        all.sort_by_key(|injection| !self.told_faults.contains(injection));
        for injection in all.into_iter().take(TOLD_MAX) {
            let is_told = self.told_faults.contains(&injection) || untold.contains(&injection);
            if let Some(line) = self.line_of(injection) {
                self.drafts.add(
                    (Source::Engine, if is_told { Rank::Repeat } else { Rank::Event }),
                    line,
                    self.fault_text(injection),
                    &[],
                );
            }
        }
    }

    /// Adds one cause for the needed interventions on single messages.
    fn add_message_faults(&mut self, mut injections: Vec<usize>) {
        const GROUPS_MAX: usize = 4;
        injections.sort_unstable();
        // Each group has a message, its receivers and its fate.
        let (mut groups, mut evidence) = (Vec::<(String, Vec<&str>, &str)>::new(), Vec::new());
        for injection in injections {
            let (Some(change), fault) = (self.trials.intervention(injection), &self.record.faults[injection])
            else {
                continue;
            };
            let (fate, from, to, kind) = match change {
                Change::Drop { from, to, kind, .. } => ("never reaches", from, to, kind),
                Change::Duplicate { from, to, kind, .. } => ("is delivered twice to", from, to, kind),
                Change::Delay { from, to, kind, .. } => ("is delayed on its way to", from, to, kind),
                Change::Deliver { from, to, kind, .. } => ("takes a set time to", from, to, kind),
                _ => continue,
            };
            let lines = self.run.during(fault.at, fault.at);
            let sent = lines.iter().find(|line| is_about(change, line));
            let what = sent.map_or_else(
                || format!("{} from {from}", quoted(kind)),
                |sent| format!("{} from {from}", quoted(&sent.text)),
            );
            evidence.extend(sent.and_then(|sent| self.run.fate(sent)).or(lines.first()));
            match groups.iter_mut().find(|(other, _, same)| *other == what && *same == fate) {
                Some((_, receivers, _)) => receivers.push(to),
                None => groups.push((what, vec![to], fate)),
            }
        }
        let Some(first) = evidence.first() else { return };
        let mut parts: Vec<String> = groups
            .iter()
            .take(GROUPS_MAX)
            .map(|(what, receivers, fate)| format!("{what} {fate} {}", names(receivers)))
            .collect();
        parts.extend((groups.len() > GROUPS_MAX).then(|| format!("and {} more", groups.len() - GROUPS_MAX)));
        let which = if evidence.len() > 1 { "any one of these" } else { "that" };
        self.add_cause(first, format!("{}. Without {which}, {CURED}.", parts.join("; ")), &evidence);
    }

    pub(super) fn line_of(&self, injection: usize) -> Option<&'a Line> {
        let fault = &self.record.faults[injection];
        self.run.during(fault.at, fault.at).iter().find(|line| line.event == Event::Fault(fault.line))
    }

    pub(super) fn fault_text(&self, injection: usize) -> String {
        let fault = &self.record.faults[injection];
        let targets: Vec<String> = fault.targets.iter().map(|peer| self.record.name_of(*peer)).collect();
        steps::planned_fault(fault, self.trials.planned(injection), &targets)
    }
}
