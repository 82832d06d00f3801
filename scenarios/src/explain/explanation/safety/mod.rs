//! Explains a safety failure: contradictory replies, a violated invariant or a panic.
//!
//! Each module proposes one kind of cause, the more specific first. `roles`, `stored` and `entries` need the model's hooks.

mod crashes;
mod elements;
mod entries;
mod messages;
mod missed_write;
mod operations;
mod roles;
mod stored;
mod unsynced;

use checks::__private::findings::Kind;
use sim_core::Time;

use crate::explain::explanation::index::{Event, Index, Line, grouped, peers};
use crate::explain::explanation::phrases::names;
use crate::explain::explanation::story::{Draft, Rank, Story};
use crate::explain::explanation::subject::Symptom;

/// Maximum number of handlers in the chain of causes of a violation.
const HANDLERS_MAX: usize = 3;
/// A mark is rare if it occurs at most once per this many events.
const EVENTS_PER_RARE_MARK: u64 = 50;

impl<'a> Story<'a> {
    pub fn add_safety(&mut self) {
        // The files of a server or an async node are outside the engine, and `lost_changes` follows them.
        let has_servers = self.run.scenario.model.external().is_some_and(|model| model.has_servers());
        if !has_servers && self.run.scenario.model.runtime().is_none() {
            self.add_unsynced_answer();
        }
        self.add_forgotten_state();
        self.add_late_write();
        self.add_repeated_request();
        self.add_clock_error();
        if self.record.own_nodes() > 1 {
            self.add_act_after_pause();
        }
        // TCP hides the order and the duplicates of a server's packets.
        if !has_servers {
            self.add_odd_delivery();
        }
        self.add_damaged_disk();
        self.add_concurrent_writes();
        if self.add_missing_element().is_none() {
            self.add_missed_write();
        }
        self.add_roles();
        if self.subject.symptom == Symptom::Replies {
            self.add_exchanges();
            self.add_operations();
            self.add_stored();
        } else {
            self.add_last_handlers();
            self.add_entries();
        }
        if self.run.scenario.model.get().capabilities().exchanges.is_none() {
            self.add_rare_marks();
        }
    }

    /// Returns whether a cause names a mechanism, such as a lost sync.
    fn is_explained(&self) -> bool {
        self.has(&[Kind::UnsyncedWrite, Kind::ForgottenState, Kind::Retry, Kind::Fault, Kind::Duplicate])
            || self.has(&[Kind::LateMessage, Kind::LostMessage, Kind::WriteOrder])
    }

    fn add_operations(&mut self) {
        let subject = self.subject;
        let sought = self
            .witness(subject.missed.or(subject.repeated))
            .and_then(|write| write.entry.operation.call.value());
        for trail in self.witnesses.iter().rev() {
            let cites = |draft: &Draft| {
                draft.finding.kind == Kind::Exchange
                    && trail.reply.is_some_and(|reply| draft.finding.events.contains(&reply.id))
            };
            if trail.entry.is_ok() && self.drafts.iter().any(cites) {
                continue;
            }
            // The value that a read returns is in the read's own step.
            let rank = if subject.origin == Some(trail.operation) { Rank::Event } else { Rank::Key };
            let (draft, answers) = (self.add_outcome(rank, trail, sought), trail.answers());
            if trail.entry.is_ok() && !answers.is_empty() {
                draft.and(format!(", after it has heard from {}", names(peers(&answers))), &answers);
            }
        }
    }

    /// Adds the messages that led to the handler in which the run ended, and the node's last restart before a panic.
    fn add_last_handlers(&mut self) -> Option<()> {
        let (run, violation) = (self.run, self.record.violation.as_ref()?);
        let is_handler = |line: &&Line| !run.on(line).is_empty();
        let mut last = run.lines.iter().rfind(is_handler).filter(|_| !run.is_cut)?;
        // An async node first emits its log, and panics in a timer of its own.
        if run.scenario.model.runtime().is_some() {
            last = run.causes(run.last()).skip(1).find(is_handler)?;
        }
        let handlers = run.causes(last).filter(is_handler).take(HANDLERS_MAX - 1);
        let sends =
            Vec::from_iter(handlers.map_while(|handler| run.cause(handler).filter(|sent| sent.is_send())));
        for sent in &sends {
            let text = format!("{} sends {sent} to {}{}", sent.who, sent.peer, run.trigger(sent));
            self.add(Rank::Event, Kind::Message, text, &[sent]);
        }
        if sends.is_empty() {
            self.add(Rank::Event, Kind::Message, format!("{} acts{}", last.who, run.on(last)), &[last]);
        }
        // A program's earlier messages show what it was in the middle of.
        let is_own = |line: &&Line| {
            line.who.id == violation.node && line.is_send() && run.scenario.model.external().is_some()
        };
        for sent in run.lines.iter().rev().filter(is_own).take(HANDLERS_MAX) {
            self.add_sends(Rank::Detail, &[sent], 1);
        }
        if self.subject.symptom == Symptom::Panic {
            let node = self.record.name_of(violation.node);
            self.add(
                Rank::Key,
                Kind::Violation,
                format!("{node} panics: {}", violation.detail),
                &[run.last()],
            );
            let down = run.lines.iter().rfind(|line| line.is_down() && line.who.id == violation.node)?;
            self.add(Rank::Event, Kind::Heal, format!("{node} restarts"), &[self.restart_after(down)?]);
        }
        Some(())
    }

    /// Says so if the clients' ordinary load was enough for a panic, and nothing else explains it.
    pub fn add_plain_panic(&mut self) {
        let is_plain =
            !self.run.scenario.clients.is_empty() && self.record.effective_faults().next().is_none();
        if self.subject.symptom == Symptom::Panic
            && is_plain
            && self.below(1) == Rank::Cause
            && let Some(panic) = self.drafts.iter_mut().find(|draft| draft.finding.kind == Kind::Violation)
        {
            panic.rank = Rank::Cause;
            panic.finding.text.insert_str(0, "Without an injected fault, ");
        }
    }

    /// Adds the rare marks of the anomaly's time. For a violated invariant, these are the marks of its node.
    fn add_rare_marks(&mut self) {
        let (run, record, subject) = (self.run, self.record, self.subject);
        let node = record
            .violation
            .as_ref()
            .filter(|_| subject.symptom != Symptom::Replies)
            .map(|violation| violation.node);
        let count = |line: &Line| record.marks.get(line.name).copied().unwrap_or(u64::MAX);
        let is_notable = |line: &&Line| {
            // A mark that comes with a change of role says no more than that change.
            let is_alone = |step| run.effects(step).all(|effect| effect.status().is_none());
            line.is_mark()
                && count(line) <= (record.events / EVENTS_PER_RARE_MARK).max(2)
                && node.is_none_or(|node| line.who.id == node)
                && run.cause(line).is_some_and(is_alone)
        };
        let begins = self.witnesses.first().map_or(Time::ZERO, |first| first.entry.invoked);
        let marks = Vec::from_iter(run.during(begins, subject.until).iter().filter(is_notable));
        let mut groups = grouped(&marks, &|mark| mark.name);
        // The marks that follow the start of the anomaly most closely come first, then the rarest.
        let next = |group: &[&Line]| {
            group.iter().find(|line| line.at > subject.since).map_or(u64::MAX, |line| line.id)
        };
        groups.sort_by_key(|group| (next(group), count(group[0])));
        groups.retain(|group| !self.cites(group));
        groups.iter().take(2).for_each(|group| self.add_marks(Rank::Event, group));
    }
}

/// Returns the message or request that `line` answers, if it goes only to the sender of that.
fn question_of<'a>(run: &'a Index<'_>, line: &'a Line) -> Option<&'a Line> {
    if let Event::Reply { is_done: true, .. } = line.event {
        let mut own = run.of_operation(line.operation? as usize).into_iter();
        return own.rfind(|other| other.is_request() && other.who == line.who && *other < line);
    }
    let step = run.cause(line).filter(|_| line.is_send())?;
    let is_broadcast =
        run.effects(step).any(|other| other.is_send() && other.name == line.name && other.peer != line.peer);
    // The answer may wait for a sync, or for a timer that its question set.
    let mut own = run.causes(step).take(4).take_while(|cause| cause.who == line.who && !is_broadcast);
    own.find(|cause| cause.is_arrival() && cause.peer == line.peer)
}
