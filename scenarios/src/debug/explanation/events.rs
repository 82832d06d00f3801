//! Adds the events that the engine sees around a violation: operations, the handlers that led to it, and rare marks.

use sim_core::__private::ProcessEvent;

use super::draft::{Rank, Source};
use super::explainer::Explainer;
use super::index::{Event, Line};
use super::steps::{self, names};
use super::subject::Kind;

/// Maximum number of handlers in the chain of causes of a violation.
const HANDLERS_MAX: usize = 3;
/// Maximum number of steps about marks.
const MARKS_MAX: usize = 2;
/// A mark is rare if it occurs at most once per this many events.
const EVENTS_PER_RARE_MARK: u64 = 50;

impl<'a> Explainer<'a> {
    pub(super) fn add_events(&mut self) {
        match self.subject.kind {
            Kind::Replies => self.add_operations(),
            Kind::Invariant | Kind::Panic => self.add_last_handlers(),
        }
        self.add_rare_marks();
    }

    fn add_operations(&mut self) {
        let subject = self.subject;
        let traced = subject
            .missed
            .or(subject.repeated)
            .and_then(|write| self.record.history.entries[write].operation.call.value());
        for (index, handling) in self.handlings.iter().rev() {
            let by = handling.server().unwrap_or(&handling.end.peer);
            let mut text = steps::operation(self.record, handling.entry, handling.client, by, traced);
            let answers = handling.answers();
            let is_key = [subject.read, subject.missed, subject.repeated].contains(&Some(*index));
            if is_key && !answers.is_empty() {
                let senders: Vec<&str> = answers.iter().map(|answer| answer.peer.as_str()).collect();
                text += &format!(", after it has heard from {}", names(&senders));
            }
            // The value that a read returns is in the read's own step.
            let rank = if subject.origin == Some(*index) { Rank::Context } else { Rank::Key };
            let line = handling.reply.filter(|_| handling.entry.is_ok()).unwrap_or(handling.end);
            self.drafts.add(
                (Source::Engine, rank),
                line,
                text,
                &[handling.request.unwrap_or(line), handling.end],
            );
        }
    }

    /// Adds the messages that led to the handler in which the run ended, and the node's last restart before a panic.
    fn add_last_handlers(&mut self) {
        let (run, Some(violation)) = (self.run, &self.record.violation) else { return };
        let is_handler = |line: &&Line| !steps::reason(run, line).is_empty();
        let Some(last) = run.lines.iter().rfind(is_handler) else { return };
        let chain: Vec<&Line> = run.causes(last).filter(is_handler).take(HANDLERS_MAX).collect();
        let mut told = Vec::new();
        for pair in chain.windows(2) {
            let Some(sent) = run.cause(pair[0]).filter(|sent| sent.is_send()) else { break };
            let reason =
                run.causes(sent).find(is_handler).map(|step| steps::reason(run, step)).unwrap_or_default();
            told.push((
                sent,
                format!("{} sends {} to {} {reason}", sent.who, steps::quoted(&sent.text), sent.peer),
                pair[0],
            ));
        }
        if told.is_empty() {
            told.push((
                run.lines.last().unwrap_or(last),
                format!("{} acts {}", last.who, steps::reason(run, last)),
                last,
            ));
        }
        for (line, text, arrival) in told {
            self.drafts.add((Source::Engine, Rank::Event), line, text, &[arrival]);
        }
        if self.subject.kind == Kind::Panic {
            let node = self.record.name_of(violation.node);
            let text = format!("{node} panics: {}", violation.detail);
            self.drafts.add((Source::Engine, Rank::Key), run.lines.last().unwrap_or(last), text, &[]);
            let is_restart = |line: &&Line| line.event == Event::Life(ProcessEvent::Up) && line.who == node;
            if let Some(line) = run.lines.iter().rfind(is_restart) {
                self.drafts.add((Source::Engine, Rank::Event), line, format!("{node} restarts"), &[]);
            }
        }
    }

    /// Adds the rare marks of the anomaly's time. For a violated invariant, these are the marks of its node.
    fn add_rare_marks(&mut self) {
        let (run, record, subject) = (self.run, self.record, self.subject);
        let node = record
            .violation
            .as_ref()
            .filter(|_| subject.kind != Kind::Replies)
            .map(|violation| record.name_of(violation.node));
        let begins = self.handlings.iter().map(|(_, handling)| handling.entry.invoked).min();
        let count = |line: &Line| record.marks.get(&line.text).copied().unwrap_or(u64::MAX);
        let is_notable = |line: &&Line| {
            // A mark that comes with a change of role says no more than that change.
            let is_alone = || {
                run.cause(line).is_some_and(|step| run.effects(step).all(|effect| effect.status().is_none()))
            };
            line.event == Event::Mark
                && count(line) <= (record.events / EVENTS_PER_RARE_MARK).max(2)
                && node.as_ref().is_none_or(|node| line.who == *node)
                && is_alone()
        };
        let mut groups: Vec<Vec<&Line>> = Vec::new();
        for line in run.during(begins.unwrap_or_default(), subject.until).iter().rev().filter(is_notable) {
            match groups.iter_mut().find(|group| group[0].text == line.text) {
                Some(group) => group.push(line),
                None => groups.push(vec![line]),
            }
        }
        // The marks that follow the start of the anomaly most closely come first, then the rarest.
        let next = |group: &[&Line]| {
            group.iter().rfind(|line| line.at > subject.since).map_or(u64::MAX, |line| line.id)
        };
        groups.sort_by_key(|group| (next(group), count(group[0]), group[0].id));
        for group in groups.iter().take(MARKS_MAX) {
            let mut nodes: Vec<&str> = group.iter().map(|line| line.who.as_str()).collect();
            nodes.sort_unstable();
            nodes.dedup();
            let (first, last) = (group[group.len() - 1], group[0]);
            let times = if group.len() > nodes.len() {
                format!(" ({} times until {})", group.len(), steps::at(last.at))
            } else {
                String::new()
            };
            self.drafts.add(
                (Source::Engine, Rank::Context),
                run.cause(first).unwrap_or(first),
                format!("{}: {}{times}", names(&nodes), first.text),
                &[first],
            );
        }
    }
}
