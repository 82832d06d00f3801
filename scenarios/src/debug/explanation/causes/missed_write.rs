//! The facts that a write did not reach the nodes that a read relied on, and that a node answered without the others.

use sim_core::__private::{ProcessEvent, counted};
use sim_core::SimDuration;

use super::faults::FaultTests;
use super::messages::delivery;
use crate::debug::explanation::explainer::Explainer;
use crate::debug::explanation::handling::Handling;
use crate::debug::explanation::index::{Event, Line};
use crate::debug::explanation::steps::{self, at, names, quoted};
use crate::format::schema::Scenario;

/// The fates of a write on its way to the nodes that needed it. Each line is a send.
#[derive(Default)]
struct Spread<'a> {
    lost: Vec<&'a Line>,
    /// The messages that arrive after their receiver has answered the read.
    late: Vec<&'a Line>,
    received: Vec<&'a Line>,
    /// The nodes to which the write's server does not send it.
    skipped: Vec<&'a str>,
}

impl<'a> Explainer<'a> {
    pub(super) fn add_missed_write(&mut self, faults: &FaultTests) {
        let Some(write) = self.handling(self.subject.missed) else { return };
        let read = self.handling(self.subject.read);
        let spread = self.spread(write, read);
        if let Some(read) = read {
            self.add_outdated_server(write, read);
        }
        if !spread.lost.is_empty() {
            self.add_lost(write, read, &spread.lost, faults);
        } else if self.is_explained {
            return;
        } else if let Some(read) = read {
            if spread.late.is_empty() && read.server() == write.server() && read.answers().is_empty() {
                self.add_own_write(write, read);
            } else {
                self.add_unseen(write, read, &spread);
            }
        }
        self.add_early_read(write);
        self.add_answers_alone(write, read);
    }

    /// Adds that the write's server still serves clients at the time of the read, although the read's server has taken over
    /// its role. A role counts only if no other node has it in the same epoch.
    fn add_outdated_server(&mut self, write: &Handling<'a>, read: &Handling<'a>) -> Option<()> {
        let (run, acknowledged, reply) = (self.run, write.reply?, read.reply?);
        let status_line = |of: &Line| {
            run.between(0, of.id).iter().rfind(|line| line.who == of.who && line.status().is_some())
        };
        let (begin, takeover) = (status_line(acknowledged)?, status_line(reply)?);
        let (old, new) = (begin.status()?, takeover.status()?);
        let is_shared = run.lines.iter().any(|line| line.who != begin.who && line.status() == Some(old));
        if is_shared || old.role != new.role || old.epoch >= new.epoch {
            return None;
        }
        let own = || run.between(begin.id + 1, u64::MAX).iter().filter(|line| line.who == begin.who);
        let ends = |line: &&Line| {
            line.status().is_some_and(|status| status != old)
                || line.event == Event::Life(ProcessEvent::Crashed)
        };
        let end = own().find(ends).map_or(u64::MAX, |line| line.id);
        let served: Vec<&Line> = own()
            .filter(|line| {
                (takeover.id..end).contains(&line.id)
                    && matches!(line.event, Event::Reply { is_done: true, .. })
            })
            .collect();
        let (first, last) = (served.first().filter(|_| end > reply.id)?, served.last()?);
        let text = format!(
            "{} does not step down as {} of term {} when {} becomes {1} of term {} at {}. Both serve clients: {0} answers {} until {}.",
            begin.who,
            old.role,
            old.epoch,
            takeover.who,
            new.epoch,
            at(takeover.at),
            counted(served.len() as u64, "more request"),
            at(last.at)
        );
        self.add_cause(first, text, &[takeover]);
        Some(())
    }

    /// Adds that a node answered a read without a write that it had acknowledged itself.
    fn add_own_write(&mut self, write: &Handling<'a>, read: &Handling<'a>) {
        let Some((acknowledged, reply)) =
            write.reply.zip(read.reply).filter(|(first, then)| first.id < then.id)
        else {
            return;
        };
        self.had_received = true;
        let text = format!(
            "{} answers {} at {} without {}, although it acknowledged that write itself at {}.",
            reply.who,
            read.call,
            at(reply.at),
            write.call,
            at(acknowledged.at)
        );
        self.add_cause(reply, text, &[acknowledged]);
    }

    /// Adds that a read returned the missed write before that was acknowledged.
    fn add_early_read(&mut self, write: &Handling<'a>) {
        let Some(value) = write.entry.operation.call.value() else { return };
        let is_early = |read: &&Handling<'a>| {
            read.entry.operation.call.is_read_only()
                && read.entry.value() == Some(value)
                && (!write.entry.is_ok() || read.entry.completed < write.entry.completed)
        };
        let Some(reply) =
            self.handlings.iter().map(|(_, handling)| handling).find(is_early).and_then(|read| read.reply)
        else {
            return;
        };
        let state = if write.entry.is_ok() { "is not acknowledged yet" } else { "is never acknowledged" };
        let text = format!(
            "{} already returns {} to a read of {} at {}, although {} {state}.",
            reply.who,
            steps::value(value),
            reply.peer,
            at(reply.at),
            write.call
        );
        self.add_cause(reply, text, &[]);
    }

    fn spread(&self, write: &Handling<'a>, read: Option<&Handling<'a>>) -> Spread<'a> {
        let deadline = read.and_then(|read| read.reply).or(write.reply).map_or(u64::MAX, |reply| reply.id);
        let (run, carriers, mut spread) = (self.run, self.carriers(write, deadline), Spread::default());
        // Each node that needed the write, with the line by which it did.
        let mut needs: Vec<(&str, u64)> = Vec::new();
        match read {
            Some(read) => {
                needs.extend(
                    read.answers()
                        .iter()
                        .map(|answer| (answer.peer.as_str(), answer.cause.unwrap_or(answer.id))),
                );
                let is_replica =
                    |reply: &&Line| needs.is_empty() || carriers.iter().any(|sent| sent.peer == reply.who);
                needs.extend(read.reply.filter(is_replica).map(|reply| (reply.who.as_str(), reply.id)));
            }
            None => needs.extend(carriers.iter().map(|sent| (sent.peer.as_str(), u64::MAX))),
        }
        needs.sort_unstable();
        for (node, by) in needs.into_iter().filter(|(node, _)| Some(*node) != write.server()) {
            let Some(sent) = carriers.iter().find(|sent| sent.peer == node) else {
                spread.skipped.extend((!write.onward().is_empty()).then_some(node));
                continue;
            };
            match run.fate(sent) {
                Some(Line { event: Event::Lost(_), .. }) => spread.lost.push(sent),
                Some(arrival) if arrival.id < by => spread.received.push(sent),
                _ => spread.late.push(sent),
            }
        }
        spread
    }

    /// Adds why a read missed a write of which no message was lost.
    fn add_unseen(&mut self, write: &Handling<'a>, read: &Handling<'a>, spread: &Spread<'a>) {
        let (run, Some(reply)) = (self.run, read.reply) else { return };
        let receivers =
            |sends: &[&'a Line]| names(&sends.iter().map(|sent| sent.peer.as_str()).collect::<Vec<_>>());
        let reading = format!("{} answers {} at {}", reply.who, read.call, at(reply.at));
        let sends = if spread.late.is_empty() { &spread.received } else { &spread.late };
        let mut evidence: Vec<&Line> = sends.iter().filter_map(|sent| run.arrival(sent)).collect();
        let asked = read.answers();
        let peers: Vec<&str> = asked.iter().map(|answer| answer.peer.as_str()).collect();
        let is_elsewhere = !spread.skipped.is_empty()
            && peers.iter().all(|peer| spread.skipped.contains(peer) || Some(*peer) == write.server());
        self.had_received =
            spread.late.is_empty() && !is_elsewhere && sends.iter().any(|sent| sent.peer == reply.who);
        let text = if let Some(first) = spread.late.first() {
            let arrives = evidence.first().map_or_else(
                || "is still on its way".into(),
                |line| format!("arrives only at {}", at(line.at)),
            );
            let at_once = |scenario: &mut Scenario| {
                scenario.changes.extend(spread.late.iter().filter_map(|sent| delivery(sent, SimDuration(1))));
            };
            let other =
                self.trials.answer(read.entry, &at_once).filter(|value| Some(value) != read.entry.value());
            let proof = other.map_or_else(String::new, |value| {
                format!(" If it arrives at once, the read returns {}.", steps::value(&value))
            });
            let state = if write.entry.completed > reply.at { ", which is still in progress," } else { "" };
            format!(
                "{reading}, before {}{state} has reached {}: {} from {}, sent at {}, {arrives}.{proof}",
                write.call,
                receivers(&spread.late),
                quoted(&first.text),
                first.who,
                at(first.at)
            )
        } else if is_elsewhere {
            let (server, sent_to) = (write.server().unwrap_or_default(), receivers(&write.onward()));
            let basis = if asked.is_empty() {
                "its own state".into()
            } else {
                format!("the replies of {}", names(&peers))
            };
            format!("{reading} from {basis}, but {server} has sent {} only to {sent_to}.", write.call)
        } else if let Some(arrival) = evidence.first() {
            format!(
                "{reading} without {}, although {} received it at {}.",
                write.call,
                receivers(&spread.received),
                at(arrival.at)
            )
        } else {
            return;
        };
        evidence.extend(asked);
        self.add_cause(reply, text, &evidence);
    }

    /// Adds that a node answered a client without a message from any other node.
    fn add_answers_alone(&mut self, write: &Handling<'a>, read: Option<&Handling<'a>>) {
        // A node that is in a later epoch than the writer does not need its approval.
        let epoch = |handling: &Handling<'_>| Some(self.status_at(handling.request?)?.epoch);
        let read = read.filter(|read| epoch(read) <= epoch(write));
        let alone = [Some((write, "acknowledges")), read.map(|read| (read, "answers"))].into_iter().flatten();
        let alone: Vec<(&Line, String)> = alone
            .filter(|(handling, _)| self.record.node_count > 1 && handling.is_answered_alone(self.run))
            .filter_map(|(handling, verb)| {
                let reply = handling.reply?;
                Some((reply, format!("{} {verb} {} at {}", reply.who, handling.call, at(reply.at))))
            })
            .collect();
        let Some((last, _)) = alone.last() else { return };
        let parts: Vec<&str> = alone.iter().map(|(_, text)| text.as_str()).collect();
        let each = if parts.len() > 1 { ", each" } else { "" };
        self.add_cause(
            last,
            format!("{}{each} without waiting for a message from any other node.", parts.join(", and ")),
            &[],
        );
    }
}
