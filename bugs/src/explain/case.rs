//! All that is known about a failure before any trial. The detectors and the wording read it.

use sim_core::env::network::DropReason;
use sim_core::faults::Fault;
use sim_core::faults::intervention::Change;
use sim_core::records::{ProcessEvent, Record};
use sim_core::{Crash, Time};

use super::index::{Event, Index, Line, is_crash};
use super::subject::Subject;
use super::trail::Trail;

/// Maximum number of crashes to examine, from the latest.
const CRASHES_MAX: usize = 256;

#[derive(Clone, Copy)]
pub struct Case<'a> {
    pub run: &'a Index<'a>,
    pub record: &'a Record,
    pub subject: &'a Subject,
    /// The subject's operations, or a sample of them.
    pub witnesses: &'a [Trail<'a>],
}

/// The end of a process, and the injection behind it.
#[derive(Clone, Copy)]
pub struct Outage<'a> {
    pub injection: usize,
    pub down: &'a Line,
}

impl<'a> Case<'a> {
    pub fn witness(&self, operation: Option<usize>) -> Option<&'a Trail<'a>> {
        self.witnesses.iter().find(|trail| Some(trail.operation) == operation)
    }

    /// Returns the read with the wrong result.
    pub fn read(&self) -> Option<&'a Trail<'a>> {
        self.witness(self.subject.read)
    }

    /// Returns the write that the read misses, or that is lost.
    pub fn missed(&self) -> Option<&'a Trail<'a>> {
        self.witness(self.subject.missed)
    }

    /// Returns the lines up to the failure.
    pub fn past(&self) -> &'a [Line] {
        self.run.during(Time::ZERO, self.subject.until)
    }

    /// Returns the lines from the start of the trouble up to the failure.
    pub fn trouble(&self) -> &'a [Line] {
        self.run.during(self.subject.since, self.subject.until)
    }

    /// Returns the lines from the start of the trouble on.
    pub fn unhealthy(&self) -> &'a [Line] {
        self.run.during(self.subject.since, Time::NEVER)
    }

    /// Returns the injections up to the failure that have an effect, latest first.
    pub fn injections(&self) -> Vec<usize> {
        let counts = |index: &usize| {
            let fault = &self.record.faults[*index];
            let is_reseed = matches!(self.run.intervention(*index), Some(Change::Reseed { .. }));
            fault.at <= self.subject.until && fault.no_effect.is_none() && !is_reseed
        };
        (0..self.record.faults.len()).rev().filter(counts).collect()
    }

    /// Returns the longest part of `lines` in which one fault is active, or all of them if no fault covers a third.
    pub fn during_fault(&self, lines: &'a [Line]) -> &'a [Line] {
        let overlap = |index: usize| {
            let rest = &lines[lines.partition_point(|line| line.at <= self.record.faults[index].at)..];
            &rest[..rest.partition_point(|line| line.at < self.run.end_of(index))]
        };
        let longest = self.injections().into_iter().map(overlap).max_by_key(|part| part.len());
        longest.filter(|part| part.len() * 3 >= lines.len()).unwrap_or(lines)
    }

    /// Returns the injections that are of the kind, and at the time, to have caused a loss or the end of a process.
    pub fn faults_behind(&self, harm: &Line) -> Vec<usize> {
        let fits = |index: &usize| {
            let times = self.record.faults[*index].at..=self.run.end_of(*index);
            times.contains(&harm.at) && self.can_cause(*index, harm)
        };
        self.injections().into_iter().filter(fits).collect()
    }

    fn can_cause(&self, injection: usize, harm: &Line) -> bool {
        let targets = &self.record.faults[injection].targets;
        match (self.run.planned(injection), harm.event) {
            (None, event) => {
                event == Event::Lost(Some(DropReason::ByChange))
                    && self.run.message_of(injection) == self.run.cause(harm)
            }
            (Some(Fault::Partition { .. }), event) => {
                let parted = self.record.parted.iter().filter(|parted| parted.fault == injection);
                let mut sides = parted.flat_map(|parted| &parted.groups);
                event == Event::Lost(Some(DropReason::Blocked))
                    && !sides.any(|side| side.contains(&harm.who.id) && side.contains(&harm.peer.id))
            }
            (Some(planned), Event::Lost(Some(reason))) => {
                let is_on_link = targets.contains(&harm.who.id) || targets.contains(&harm.peer.id);
                planned.affects_links() && is_on_link && reason != DropReason::Blocked
            }
            (Some(planned), _) => is_crash(planned) && targets.contains(&harm.who.id),
        }
    }

    /// Returns the latest crashes that faults caused before the failure.
    pub fn crashes(&self) -> Vec<Outage<'a>> {
        let lines = self.past().iter().rev();
        let downs = lines.filter(|line| line.event == Event::Life(ProcessEvent::Crashed));
        let with_fault = |down| Some(Outage { injection: *self.faults_behind(down).first()?, down });
        downs.filter_map(with_fault).take(CRASHES_MAX).collect()
    }

    /// Returns whether the end of a process loses the data that it has not synced. A program's files are real, and stay.
    pub fn loses_unsynced(&self, down: &Line) -> bool {
        let fault = self.faults_behind(down).first().and_then(|index| self.run.planned(*index));
        matches!(fault, Some(Fault::Crash(Crash::LoseUnsynced | Crash::Torn) | Fault::Restart))
            && !self.run.has_programs()
    }
}
