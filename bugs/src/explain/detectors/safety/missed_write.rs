//! A write does not reach the nodes that a read relies on, or a node answers without the others.

use std::collections::BTreeMap;

use crate::explain::candidate::Candidate;
use crate::explain::case::Case;
use crate::explain::findings::Miss;
use crate::explain::index::{Index, Line, Lines, Parties, first_to_each, group_by, largest_group, peers_of};
use crate::explain::trail::Trail;
use crate::explain::trials::{Edit, Experiment};

/// The fates of a write on its way to the nodes that needed it. Each line is a send.
#[derive(Default)]
pub struct Spread<'a> {
    pub lost: Lines<'a>,
    /// The messages that arrive after their receiver has answered the read.
    late: Lines<'a>,
    received: Lines<'a>,
    /// The nodes to which the write's server does not send it.
    skipped: Parties<'a>,
}

/// Returns whether the trace shows which messages pass a write on. Those of a process may serve any purpose, unless they
/// have the write's value.
fn is_followed(run: &Index<'_>, write: &Trail<'_>) -> bool {
    !run.has_processes() || !write.carriers.is_empty()
}

pub fn spread<'a>(case: &Case<'a>, write: &Trail<'a>) -> Spread<'a> {
    let run = case.run;
    let mut spread = Spread::default();
    if !is_followed(run, write) {
        return spread;
    }
    let read = case.read();
    let sends = spreading(run, write, read.and_then(|read| read.reply).or(write.reply).unwrap_or(run.last()));
    // Each node that needed the write, with the line by which it did.
    let mut needs = BTreeMap::new();
    match read {
        None => needs.extend(sends.iter().map(|sent| (&*sent.peer, run.last()))),
        Some(read) => {
            needs.extend(
                read.answers().into_iter().filter_map(|answer| Some((&*answer.peer, run.cause(answer)?))),
            );
            let is_replica =
                |reply: &&Line| needs.is_empty() || sends.iter().any(|sent| sent.peer == reply.who);
            needs.extend(read.reply.filter(is_replica).map(|reply| (&*reply.who, reply)));
        }
    }
    let is_passed_on = !write.onward(run).is_empty() && !write.carriers.is_empty();
    for (node, by) in needs.into_iter().filter(|(node, _)| Some(*node) != write.server()) {
        let Some(sent) = sends.iter().find(|sent| *sent.peer == *node) else {
            if is_passed_on {
                spread.skipped.insert(node);
            }
            continue;
        };
        match run.fate(sent) {
            Some(fate) if fate.is_lost() => spread.lost.push(sent),
            Some(arrival) if arrival < by => spread.received.push(sent),
            _ => spread.late.push(sent),
        }
    }
    spread
}

/// Returns the messages by which a write spreads, one for each receiver.
///
/// A node may send nothing at once, or nothing to a node that is silent. The last earlier message to that node then stands
/// for the write, if it was lost and no later one arrived before line `by`.
fn spreading<'a>(run: &'a Index<'a>, write: &Trail<'a>, by: &Line) -> Lines<'a> {
    let Some(request) = write.request else { return Vec::new() };
    let is_in_time = |sent: &&Line| run.arrival(sent).is_some_and(|arrival| arrival < by);
    let arrived =
        write.carriers.iter().copied().filter(|sent| is_in_time(sent) && !write.is_relayed_in(sent));
    let mut onward = write.onward(run);
    onward.retain(|sent| write.carriers.is_empty() || write.carriers.contains(sent));
    let sends = |lines: &'a [Line]| {
        Vec::from_iter(lines.iter().filter(|line| line.is_send() && line.who == request.who))
    };
    let mut earlier = sends(run.before(request));
    let later = sends(run.between(request, by));
    let usual = || Some(largest_group(&earlier, &|line| line.name)?[0].name);
    let kind = onward.first().map(|line| line.name).or_else(usual);
    earlier.retain(|line| Some(line.name) == kind);
    let silent = first_to_each(earlier.into_iter().rev()).into_iter().filter(|last| {
        let mut alike = later.iter().filter(|line| line.peer == last.peer && line.name == last.name);
        run.loss(last).is_some() && !alike.any(is_in_time)
    });
    first_to_each(arrived.chain(onward).chain(silent))
}

/// The messages `lost` do not arrive.
pub fn lost<'a>(case: &Case<'a>, write: &Trail<'a>, lost: &[&'a Line]) -> Option<Candidate<'a>> {
    let run = case.run;
    let first = *lost.first()?;
    let loss = run.loss(first)?;
    let is_alike = |line: &&Line| run.loss(line).is_some_and(|other| other.event == loss.event);
    let receivers = peers_of(&Vec::from_iter(lost.iter().copied().filter(is_alike)));
    let is_on_link = |line: &&Line| {
        line.is_send() && line.who == first.who && line.name == first.name && receivers.contains(&*line.peer)
    };
    let begin =
        run.before(first).iter().rev().filter(is_on_link).take_while(is_alike).last().unwrap_or(first);
    let row = run.between(begin, run.last()).iter().filter(is_on_link).take_while(is_alike).collect();
    let reply = case.read().and_then(|read| read.reply);
    Some(
        Candidate::cause(Miss::Lost { request: write.request?, first, loss, row, reply })
            .blaming(case, Some(loss)),
    )
}

/// Why a read misses a write of which no message is known to be lost. After a change of leader, the read's server need not
/// hear from the write's.
pub fn unseen<'a>(
    case: &Case<'a>,
    write: &Trail<'a>,
    spread: &Spread<'a>,
    has_handover: bool,
) -> Option<Candidate<'a>> {
    let read = case.read()?;
    let reply = read.reply?;
    if !is_followed(case.run, write)
        && !has_handover
        && let Some(cut_off) = cut_off_reader(case, write.request?, reply)
    {
        return Some(cut_off);
    }
    let asked = read.answers();
    let is_skipped =
        |answer: &&Line| spread.skipped.contains(&*answer.peer) || Some(&*answer.peer) == write.server();
    let candidate = if let Some(sent) = spread.late.first() {
        Candidate::cause(Miss::Late { reply, sent }).tested(Experiment::Try(Edit::DeliverAtOnce(sent)))
    } else if read.server() == write.server() && (asked.is_empty() || spread.skipped.is_empty()) {
        Candidate::cause(Miss::OwnWrite {
            reply,
            acknowledgement: write.reply.filter(|first| *first < reply)?,
        })
    } else if !spread.skipped.is_empty() && asked.iter().all(is_skipped) {
        Candidate::cause(Miss::Skipped { reply, onward: write.onward(case.run) })
    } else {
        let sent = spread.received.iter().max_by_key(|sent| sent.peer == reply.who)?;
        Candidate::cause(Miss::Ignored { reply, arrival: case.run.arrival(sent)? })
    };
    Some(candidate.decided_in(reply))
}

/// The read's server loses messages, and receives none from their senders, from the write until the read.
fn cut_off_reader<'a>(case: &Case<'a>, request: &'a Line, reply: &'a Line) -> Option<Candidate<'a>> {
    let lines = case.run.between(request, reply);
    let heard = case.run.heard_by(&reply.who, lines);
    let is_cut = |line: &&Line| {
        line.is_lost() && line.who == reply.who && !line.peer.id.is_client() && !heard.contains(&*line.peer)
    };
    let losses = Vec::from_iter(lines.iter().filter(is_cut));
    let losses = group_by(&losses, &Line::loss_reason).pop()?;
    let first = losses[0];
    Some(Candidate::cause(Miss::CutOff { request, reply, losses }).blaming(case, Some(first)))
}

/// A read returns the missed write before that is acknowledged.
pub fn early_read<'a>(case: &Case<'a>, write: &Trail<'a>) -> Option<Candidate<'a>> {
    let value = write.value.as_ref()?;
    let is_early = |read: &&Trail<'_>| {
        read.is_read() && read.entry.value() == Some(value) && (!write.entry.is_ok() || read.end < write.end)
    };
    let read = case.witnesses.iter().find(is_early)?;
    Some(Candidate::cause(Miss::EarlyRead { read, reply: read.reply? }))
}

/// A node answers a client without a response from any other node.
pub fn answers_alone<'a>(case: &Case<'a>, write: &'a Trail<'a>) -> Option<Candidate<'a>> {
    let run = case.run;
    // A node that is in a later epoch than the writer does not need its approval.
    let epoch = |trail: &Trail<'_>| Some(run.status_at(trail.request?)?.epoch);
    let both = [write].into_iter().chain(case.read().filter(|read| epoch(read) <= epoch(write)));
    let trails =
        Vec::from_iter(both.filter(|trail| case.record.own_nodes() > 1 && trail.is_answered_alone(run)));
    let asks = |trail: &&Trail<'_>| {
        trail.effects.iter().any(|line| line.is_send() && trail.reply.is_some_and(|reply| line.at < reply.at))
    };
    let has_asked = trails.iter().any(asks);
    let reply = trails.last()?.reply?;
    Some(Candidate::cause(Miss::Alone { trails, has_asked }).decided_in(reply))
}
