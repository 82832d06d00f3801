//! The state that the parts of a story share.

use std::collections::BTreeSet;

use sim_core::__private::{Record, Status};
use sim_core::Time;

use super::draft::{Drafts, Rank, Source};
use super::handling::Handling;
use super::index::{Line, RunIndex};
use super::subject::Subject;
use super::trials::Trials;

/// Builds the story of a safety failure.
pub(super) struct Explainer<'a> {
    pub(super) run: &'a RunIndex,
    pub(super) record: &'a Record,
    pub(super) subject: &'a Subject,
    pub(super) trials: &'a Trials<'a>,
    /// The handling of the subject's operations, each with its index in the history.
    pub(super) handlings: &'a [(usize, Handling<'a>)],
    pub(super) drafts: Drafts,
    /// The record's faults that a cause already mentions.
    pub(super) told_faults: BTreeSet<usize>,
    /// Whether a cause names a mechanism. Further faults are then events, not causes.
    pub(super) is_explained: bool,
    /// Whether the only known reason for a missed write is that the read's server had received it and ignored it.
    pub(super) had_received: bool,
}

impl<'a> Explainer<'a> {
    pub(super) fn handling(&self, operation: Option<usize>) -> Option<&'a Handling<'a>> {
        self.handlings.iter().find(|(index, _)| Some(*index) == operation).map(|(_, handling)| handling)
    }

    /// Returns the lines up to the failure.
    pub(super) fn past(&self) -> &'a [Line] {
        self.run.during(Time::ZERO, self.subject.until)
    }

    /// Adds a cause that names a mechanism, such as a lost sync.
    pub(super) fn add_mechanism(&mut self, line: &Line, text: String, evidence: &[&Line]) {
        self.is_explained = true;
        self.add_cause(line, text, evidence);
    }

    /// Returns a node's status at the end of the handler at `step`.
    pub(super) fn status_at(&self, step: &Line) -> Option<Status> {
        let end = self.run.effects(step).last().map_or(step.id, |line| line.id);
        self.run.between(0, end + 1).iter().rev().filter(|line| line.who == step.who).find_map(Line::status)
    }

    /// Returns whether the record's fault at `injection` targets a node.
    pub(super) fn targets(&self, injection: usize, node: &str) -> bool {
        self.record.faults[injection].targets.iter().any(|target| self.record.name_of(*target) == node)
    }

    /// Adds a cause that the engine's events show.
    pub(super) fn add_cause(&mut self, line: &Line, text: String, evidence: &[&Line]) {
        self.drafts.add((Source::Engine, Rank::Cause), line, text, evidence);
    }
}
