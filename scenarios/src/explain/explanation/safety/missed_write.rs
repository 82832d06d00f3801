//! A write does not reach the nodes that a read relies on, or a node answers without the others.

use std::collections::BTreeMap;

use checks::__private::findings::Kind;
use sim_core::SimDuration;

use crate::explain::explanation::index::{Line, Parties, first_to_each, grouped, largest, peers};
use crate::explain::explanation::phrases::{at, because, during, kinds, names, quoted};
use crate::explain::explanation::story::Story;
use crate::explain::explanation::trail::Trail;
use crate::explain::explanation::trials::Tested;

/// The fates of a write on its way to the nodes that needed it. Each line is a send.
#[derive(Default)]
struct Spread<'a> {
    lost: Vec<&'a Line>,
    /// The messages that arrive after their receiver has answered the read.
    late: Vec<&'a Line>,
    received: Vec<&'a Line>,
    /// The nodes to which the write's server does not send it.
    skipped: Parties<'a>,
}

impl<'a> Story<'a> {
    pub(super) fn add_missed_write(&mut self) -> Option<()> {
        let (write, read) = (self.witness(self.subject.missed)?, self.witness(self.subject.read));
        // The messages of a process may serve any purpose, unless they have the write's value.
        let is_followed = self.run.scenario.model.external().is_none() || !write.carriers.is_empty();
        let spread = if is_followed { self.spread(write, read) } else { Spread::default() };
        read.and_then(|read| self.add_outdated_server(write, read));
        match read {
            _ if !spread.lost.is_empty() => self.add_lost(write, read, &spread.lost),
            _ if self.is_explained() => return None,
            Some(read) if !is_followed && self.add_cut_off_reader(write, read).is_some() => None,
            Some(read)
                if spread.late.is_empty()
                    && read.server() == write.server()
                    && (read.answers().is_empty() || spread.skipped.is_empty()) =>
            {
                self.add_own_write(write, read)
            }
            _ => read.and_then(|read| self.add_unseen(write, read, &spread)),
        };
        self.add_early_read(write);
        self.add_answers_alone(write, read)
    }

    /// Returns the messages by which a write spreads, one for each receiver.
    ///
    /// A node may send nothing at once, or nothing to a node that is silent. The last earlier message to that node then
    /// stands for the write, if it was lost and no later one arrived before line `by`.
    fn spreading(&self, write: &Trail<'a>, by: &Line) -> Vec<&'a Line> {
        let (run, Some(request)) = (self.run, write.request) else { return Vec::new() };
        let arrived = write
            .carriers
            .iter()
            .copied()
            .filter(|sent| run.arrival(sent).is_some_and(|arrival| arrival < by));
        let mut onward = write.onward(run);
        onward.retain(|sent| write.carriers.is_empty() || write.carriers.contains(sent));
        let sends = |lines: &'a [Line]| {
            Vec::from_iter(lines.iter().filter(|line| line.is_send() && line.who == request.who))
        };
        let (mut earlier, later) = (sends(run.before(request)), sends(run.between(request, by)));
        let usual = || Some(largest(grouped(&earlier, &|line| line.name), 1).first()?[0].name);
        let kind = onward.first().map(|line| line.name).or_else(usual);
        earlier.retain(|line| Some(line.name) == kind);
        let silent = first_to_each(earlier.into_iter().rev()).into_iter().filter(|last| {
            let mut arrivals = later
                .iter()
                .filter(|line| line.peer == last.peer && line.name == last.name)
                .filter_map(|line| run.arrival(line));
            run.loss(last).is_some() && arrivals.all(|arrival| arrival > by)
        });
        first_to_each(arrived.chain(onward).chain(silent))
    }

    fn spread(&self, write: &Trail<'a>, read: Option<&Trail<'a>>) -> Spread<'a> {
        let (run, mut spread) = (self.run, Spread::default());
        let sends =
            self.spreading(write, read.and_then(|read| read.reply).or(write.reply).unwrap_or(run.last()));
        // Each node that needed the write, with the line by which it did.
        let mut needs = BTreeMap::from_iter(
            sends.iter().filter(|_| read.is_none()).map(|sent| (&*sent.peer, run.last())),
        );
        if let Some(read) = read {
            needs.extend(
                read.answers().into_iter().filter_map(|answer| Some((&*answer.peer, run.cause(answer)?))),
            );
            let is_replica =
                |reply: &&Line| needs.is_empty() || sends.iter().any(|sent| sent.peer == reply.who);
            needs.extend(read.reply.filter(is_replica).map(|reply| (&*reply.who, reply)));
        }
        for (node, by) in needs.into_iter().filter(|(node, _)| Some(*node) != write.server()) {
            match sends.iter().find(|sent| *sent.peer == *node).map(|sent| (*sent, run.fate(sent))) {
                None => spread
                    .skipped
                    .extend((!write.onward(run).is_empty() && !write.carriers.is_empty()).then_some(node)),
                Some((sent, Some(fate))) if fate.is_lost() => spread.lost.push(sent),
                Some((sent, Some(arrival))) if arrival < by => spread.received.push(sent),
                Some((sent, _)) => spread.late.push(sent),
            }
        }
        spread
    }

    /// Adds that the messages `lost` did not arrive, with the fault that the failure needs for that.
    fn add_lost(&mut self, write: &Trail<'a>, read: Option<&Trail<'a>>, lost: &[&'a Line]) -> Option<()> {
        let (run, first, request) = (self.run, lost[0], write.request?);
        let loss = run.loss(first)?;
        let is_alike = |line: &&Line| run.loss(line).is_some_and(|other| other.event == loss.event);
        let receivers = peers(&Vec::from_iter(lost.iter().copied().filter(is_alike)));
        let is_on_link = |line: &&Line| {
            line.is_send()
                && (&line.who, line.name) == (&first.who, first.name)
                && receivers.contains(&*line.peer)
        };
        let begin =
            run.before(first).iter().rev().filter(is_on_link).take_while(is_alike).last().unwrap_or(first);
        let row =
            Vec::from_iter(run.between(begin, run.last()).iter().filter(is_on_link).take_while(is_alike));
        let (them, server, call) = (names(peers(&row)), &request.who, &write.call);
        let mut text = match first > request {
            true => format!(
                "For {call}, {} sends {first} to {} at {}{}",
                first.who,
                first.peer,
                at(first.at),
                run.if_lost(first)
            ),
            false => format!(
                "{server} gets {call} at {}, and its last {} to {} is lost: {}",
                at(request.at),
                quoted(first.name),
                first.peer,
                because(loss)
            ),
        };
        text.extend((row.len() > 1).then(|| {
            format!(". Every {} that it sends to {them} is lost, {}", quoted(first.name), during(&row))
        }));
        let reply = read.and_then(|read| read.reply);
        text.extend(reply.map(|reply| format!(". {} answers the read at {}", reply.who, at(reply.at))));
        let tested = self.blame(loss);
        self.cause(Kind::LostMessage, text, &[loss, first, request])
            .citing(reply.as_slice())
            .citing(&row)
            .proven(&tested);
        Some(())
    }

    /// Adds that the read's server loses messages, and receives none from their senders, from the write until the read.
    fn add_cut_off_reader(&mut self, write: &Trail<'a>, read: &Trail<'a>) -> Option<()> {
        let (request, reply) = (write.request?, read.reply?);
        let lines = self.run.between(request, reply);
        let heard = self.heard_by(&reply.who, lines);
        let is_cut = |line: &&Line| {
            line.is_lost()
                && line.who == reply.who
                && !line.peer.id.is_client()
                && !heard.contains(&*line.peer)
        };
        let losses = grouped(&Vec::from_iter(lines.iter().filter(is_cut)), &because).pop()?;
        let mut text = format!("{} gets {} at {}", request.who, write.call, at(request.at));
        text += &format!(
            ". No later message from {} reaches {} before it answers the read at {}",
            names(peers(&losses)),
            reply.who,
            at(reply.at)
        );
        let tested = self.blame(losses[0]);
        self.cause(Kind::LostMessage, format!("{text}: {}", because(losses[0])), &losses)
            .citing(&[request, reply])
            .proven(&tested);
        Some(())
    }

    /// Adds why a read missed a write of which no message was lost.
    fn add_unseen(&mut self, write: &Trail<'a>, read: &Trail<'a>, spread: &Spread<'a>) -> Option<()> {
        let (run, reply, asked, call) = (self.run, read.reply?, read.answers(), &write.call);
        let (reading, onward) =
            (format!("{} answers {} at {}", reply.who, read.call, at(reply.at)), write.onward(run));
        let is_skipped =
            |answer: &&Line| spread.skipped.contains(&*answer.peer) || Some(&*answer.peer) == write.server();
        let (mut tested, lines) = (Tested::NOT, [reply, write.request?]);
        let (text, cited) = if let Some(sent) = spread.late.first() {
            let arrives = run
                .arrival(sent)
                .map_or("has not arrived by then".into(), |line| format!("arrives only at {}", at(line.at)));
            tested = self.delivered(sent, SimDuration(1), "at once");
            let sending = format!("{} sends {sent} to {} at {}", sent.who, sent.peer, at(sent.at));
            (format!("{reading} without {call}. For that write, {sending}, which {arrives}"), vec![*sent])
        } else if !spread.skipped.is_empty() && asked.iter().all(is_skipped) {
            let basis = if asked.is_empty() {
                String::new()
            } else {
                format!(", with replies from {}", names(peers(&asked)))
            };
            (
                format!(
                    "{reading}{basis}. For {call}, {} sends {} only to {}",
                    write.server()?,
                    kinds(&onward),
                    names(peers(&onward))
                ),
                onward,
            )
        } else {
            let arrival = run.arrival(spread.received.iter().max_by_key(|sent| sent.peer == reply.who)?)?;
            (
                format!(
                    "{reading} without {call}, although {} received {arrival} for that write at {}",
                    arrival.who,
                    at(arrival.at)
                ),
                vec![arrival],
            )
        };
        let text = text + &basis(&asked);
        self.cause(Kind::MissedWrite, text, &lines).citing(&cited).citing(&asked).proven(&tested);
        Some(())
    }

    /// Adds that a node answered a read without a write that it had acknowledged itself.
    fn add_own_write(&mut self, write: &Trail<'a>, read: &Trail<'a>) -> Option<()> {
        let (acknowledged, reply) = write.reply.zip(read.reply).filter(|(first, then)| first < then)?;
        let mut text =
            format!("{} answers {} at {} without {}", reply.who, read.call, at(reply.at), write.call);
        text += &format!(", although it acknowledged that write itself at {}", at(acknowledged.at));
        let (lines, asked) = ([reply, acknowledged, write.request?, read.request?], read.answers());
        self.cause(Kind::MissedWrite, text + &basis(&asked), &lines).citing(&asked);
        Some(())
    }

    /// Adds that a read returned the missed write before that was acknowledged.
    fn add_early_read(&mut self, write: &Trail<'a>) -> Option<()> {
        let value = write.value.as_ref()?;
        let is_early = |read: &&Trail<'_>| {
            read.is_read()
                && read.entry.value() == Some(value)
                && (!write.entry.is_ok() || read.end < write.end)
        };
        let reply = self.witnesses.iter().find(is_early)?.reply?;
        let state =
            if write.entry.is_ok() { "has no acknowledgement yet" } else { "never gets an acknowledgement" };
        let text = format!(
            "{} already returns {reply} to a read at {}, although the client of {} {state}",
            reply.who,
            at(reply.at),
            write.call
        );
        self.cause(Kind::Operation, text, &[reply, write.lines[0]]);
        Some(())
    }

    /// Adds that a node answered a client without a response from any other node.
    fn add_answers_alone(&mut self, write: &Trail<'a>, read: Option<&Trail<'a>>) -> Option<()> {
        // A node that is in a later epoch than the writer does not need its approval.
        let epoch = |trail: &Trail<'_>| Some(self.run.status_at(trail.request?)?.epoch);
        let both = [write].into_iter().chain(read.filter(|read| epoch(read) <= epoch(write)));
        let alone = both.filter(|trail| self.record.own_nodes() > 1 && trail.is_answered_alone(self.run));
        let has_asked = |trail: &Trail<'_>| {
            trail
                .effects
                .iter()
                .any(|line| line.is_send() && trail.reply.is_some_and(|reply| line.at < reply.at))
        };
        let what = if alone.clone().any(has_asked) { "a response" } else { "waiting for a message" };
        let (mut replies, parts): (Vec<&Line>, Vec<String>) = alone
            .filter_map(|trail| {
                let (reply, verb) = (trail.reply?, if trail.is_read() { "answers" } else { "acknowledges" });
                Some((reply, format!("{} {verb} {} at {}", reply.who, trail.call, at(reply.at))))
            })
            .unzip();
        replies.reverse();
        let each = if parts.len() > 1 { ", each" } else { "" };
        let text = format!("{}{each} without {what} from any other node", parts.join(", and "));
        (!parts.is_empty()).then(|| _ = self.cause(Kind::AnsweredAlone, text, &replies))
    }
}

/// Returns a sentence about the answers on which a read rests, if there are any.
fn basis(answers: &[&Line]) -> String {
    let all = names(answers.iter().map(|answer| format!("{answer} from {}", answer.peer)));
    answers.first().map_or(String::new(), |first| format!(". Before its reply, {} receives {all}", first.who))
}
