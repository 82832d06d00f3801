//! Collects the findings of a story, and chooses among them.

use std::collections::BTreeSet;

use checks::__private::findings::{self, Finding, Kind};
use sim_core::__private::Record;
use sim_core::{Time, Value};

use super::index::{Event, Index, Line};
use super::phrases::at;
use super::subject::Subject;
use super::trail::Trail;
use super::trials::{Tested, Trials};
use super::{Narrative, STEPS_MAX};

/// Maximum number of causes. Further ones become events.
const CAUSES_MAX: usize = 5;
/// Of a longer series of events, a finding cites this many and the last.
const CITED_MAX: usize = 32;
/// Of a finding with more events, a diagram shows only the first.
const DRAWN_MAX: usize = 8;

/// The importance of a finding, highest first. Within a rank, the first to be added is the most important.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Rank {
    Cause,
    /// An event that is part of the failure.
    Key,
    /// An event that led to it.
    Event,
    Detail,
}

pub struct Draft {
    pub rank: Rank,
    pub finding: Finding,
    is_dated: bool,
}

/// A story in the making. Each module that answers a question adds its methods.
pub struct Story<'a> {
    pub run: &'a Index<'a>,
    pub record: &'a Record,
    pub subject: &'a Subject,
    pub trials: &'a Trials<'a>,
    /// The subject's operations, or a sample of them.
    pub witnesses: &'a [Trail<'a>],
    pub drafts: Vec<Draft>,
    /// The record's faults that a finding rests on.
    pub told_faults: Vec<usize>,
}

impl Draft {
    /// Adds the events that show the finding.
    pub fn citing(&mut self, lines: &[&Line]) -> &mut Draft {
        for line in lines.iter().take(CITED_MAX).chain(lines.last()) {
            if !self.finding.events.contains(&line.id) {
                self.finding.events.push(line.id);
            }
        }
        self
    }

    /// Continues the text, and cites the events of the new part.
    pub fn and(&mut self, text: String, lines: &[&Line]) -> &mut Draft {
        self.finding.text += &text;
        self.citing(lines)
    }

    /// Begins a cause with its time. An event has its time beside it.
    pub fn dated(&mut self) -> &mut Draft {
        self.is_dated = true;
        self
    }

    /// Adds the sentence about a trial, if the failure went in it.
    pub fn proven(&mut self, tested: &Tested) -> &mut Draft {
        if tested.cures() { self.tried(tested) } else { self }
    }

    /// Adds the sentence about a trial, whatever its result.
    pub fn tried(&mut self, tested: &Tested) -> &mut Draft {
        if let Some((trial, sentence)) = &tested.claim {
            self.finding.trials.push(*trial);
            self.finding.text += &format!(". {sentence}");
        }
        self
    }
}

impl<'a> Story<'a> {
    /// Adds a finding about the first of `lines`, which all show it.
    pub fn add(&mut self, rank: Rank, kind: Kind, text: String, lines: &[&Line]) -> &mut Draft {
        let (who, events, trials) = (vec![lines[0].who.id], Vec::new(), Vec::new());
        self.push(rank, Finding { kind, at: lines[0].at, who, text, events, trials }).citing(lines)
    }

    pub fn cause(&mut self, kind: Kind, text: String, lines: &[&Line]) -> &mut Draft {
        self.add(Rank::Cause, kind, text, lines)
    }

    pub fn push(&mut self, rank: Rank, finding: Finding) -> &mut Draft {
        // A cause precedes its effect.
        let rank = if finding.at > self.subject.until { rank.max(Rank::Event) } else { rank };
        self.drafts.push_mut(Draft { rank, finding, is_dated: false })
    }

    /// Adds how an operation ends. Of a long list, it says only whether it contains `sought`.
    pub fn add_outcome(&mut self, rank: Rank, trail: &Trail<'_>, sought: Option<&Value>) -> &mut Draft {
        let text = findings::operation(self.record, trail.operation, sought).text;
        let line = trail.reply.filter(|_| trail.entry.is_ok()).or(trail.completion).unwrap_or(trail.lines[0]);
        self.add(rank, Kind::Operation, text, &[line, trail.lines[0]])
            .citing(trail.request.as_slice())
            .citing(trail.completion.as_slice())
    }

    /// Returns the rank of a finding that is a cause only if the story has fewer than `count`.
    pub fn below(&self, count: usize) -> Rank {
        let causes = self.drafts.iter().filter(|draft| draft.rank == Rank::Cause);
        if causes.count() < count { Rank::Cause } else { Rank::Detail }
    }

    /// Returns whether a cause is of one of these kinds.
    pub fn has(&self, kinds: &[Kind]) -> bool {
        self.drafts.iter().any(|draft| draft.rank == Rank::Cause && kinds.contains(&draft.finding.kind))
    }

    /// Returns whether a cause cites one of these lines.
    pub fn cites(&self, lines: &[&Line]) -> bool {
        let causes = self.drafts.iter().filter(|draft| draft.rank == Rank::Cause);
        let cited = BTreeSet::from_iter(causes.flat_map(|draft| &draft.finding.events));
        lines.iter().any(|line| cited.contains(&line.id))
    }

    pub fn witness(&self, operation: Option<usize>) -> Option<&'a Trail<'a>> {
        self.witnesses.iter().find(|trail| Some(trail.operation) == operation)
    }

    /// Returns the lines up to the failure.
    pub fn past(&self) -> &'a [Line] {
        self.run.during(Time::ZERO, self.subject.until)
    }

    pub fn finish(mut self) -> Narrative {
        let (run, mut seen) = (self.run, BTreeSet::new());
        // A tested cause never gives way to an observed one.
        let is_observed = |draft: &&mut Draft| draft.rank == Rank::Cause && draft.finding.trials.is_empty();
        let excess =
            self.drafts.iter().filter(|draft| draft.rank == Rank::Cause).count().saturating_sub(CAUSES_MAX);
        self.drafts
            .iter_mut()
            .rev()
            .filter(is_observed)
            .take(excess)
            .for_each(|draft| draft.rank = Rank::Key);
        self.drafts.sort_by_key(|draft| draft.rank);
        self.drafts.retain(|draft| seen.insert((draft.finding.at, draft.finding.text.clone())));
        let (mut causes, mut events, mut drawn) = (Vec::new(), Vec::new(), BTreeSet::new());
        // The trace shows each status with an epoch, even if the model reports none.
        let has_epochs = self.record.statuses.iter().any(|change| change.epoch > 0);
        let is_drawn = |line: &&Line| has_epochs || line.status().is_none();
        for Draft { rank, mut finding, is_dated } in self.drafts.into_iter().take(STEPS_MAX) {
            let count = if finding.events.len() > DRAWN_MAX { 1 } else { DRAWN_MAX };
            for line in finding.events.iter().take(count).filter_map(|id| run.line(*id)).filter(is_drawn) {
                // A diagram draws a message where it ends, and finds a client by its reply.
                let other = if line.event == Event::Completed { run.cause(line) } else { run.fate(line) };
                drawn.extend([line].into_iter().chain(other).map(|line| line.id));
            }
            if is_dated && rank == Rank::Cause {
                finding.text.insert_str(0, &format!("At {}, ", at(finding.at)));
            }
            finding.text.extend((rank == Rank::Cause).then_some('.'));
            if rank == Rank::Cause { causes.push(finding) } else { events.push(finding) }
        }
        events.sort_by_key(|finding| (finding.at, finding.events[0]));
        let is_part = |first: &&Line| first.id > 1 || run.is_cut;
        Narrative {
            failure: self.trials.failure.clone(),
            causes,
            events,
            lines: drawn.into_iter().filter_map(|id| Some(run.trace_line(run.line(id)?))).collect(),
            traced: run.lines.first().filter(is_part).map(|first| (first.at, run.last().at)),
            trials: self.trials.log.take(),
            spent: self.trials.spent.get(),
            is_exhausted: self.trials.is_exhausted.get(),
        }
    }
}
