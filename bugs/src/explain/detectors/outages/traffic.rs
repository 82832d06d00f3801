//! Finds which messages never arrive, which nodes cannot hear each other, and where messages wait for a CPU.

use std::collections::BTreeMap;

use sim_core::SimDuration;
use sim_core::collections::FxIndexMap;
use sim_core::env::network::DropReason;

use crate::explain::candidate::{Candidate, Rank};
use crate::explain::findings::{LossNote, Side, Traffic};
use crate::explain::index::{
    Event, Index, Line, Lines, Parties, Party, actors_of, first_and_last, first_to_each, largest_group,
    largest_groups, median, peers_of,
};

/// Maximum number of nodes for which a finding lists who hears whom.
const LISTED_MAX: usize = 9;
/// Beside other causes, fewer lost messages are not worth a finding.
const DETAIL_MIN: usize = 20;
/// Shorter waits for a CPU are normal.
const WAIT_MIN: SimDuration = SimDuration::ms(10);
const BLOCKED: Event = Event::Lost(Some(DropReason::Blocked));

fn is_among_nodes(line: &&Line) -> bool {
    !line.who.id.is_client() && !line.peer.id.is_client()
}

/// Finds the largest losses of messages among `lines`. The first has `rank`. `has_cause` says whether the story has a
/// cause yet.
pub fn losses<'a>(
    run: &'a Index<'a>,
    mut rank: Rank,
    lines: &'a [Line],
    has_cause: bool,
) -> Vec<Candidate<'a>> {
    let mut losses: Lines<'a> = lines.iter().filter(|line| line.is_lost()).collect();
    let mut found = Vec::new();
    if let Some(split) = split(run, &losses) {
        found.push(Candidate::new(rank, split));
        losses.retain(|loss| loss.event != BLOCKED && is_among_nodes(loss));
        rank = Rank::Detail;
    }
    // Clients find a node that is down in any outage, so the losses among nodes say more.
    if has_cause && losses.iter().any(is_among_nodes) {
        losses.retain(is_among_nodes);
    }
    let route_and_reason = |loss: &Line| (loss.peer.group, loss.who.group, loss.loss_reason());
    for group in largest_groups(&losses, &route_and_reason, 2) {
        if rank == Rank::Cause || group.len() >= DETAIL_MIN {
            let note = loss_note(run, &group);
            found.push(Candidate::new(rank, Traffic::Losses { note, losses: group }));
        }
        rank = Rank::Detail;
    }
    found
}

/// Returns a further fact about losses with the same route and reason.
fn loss_note<'a>(run: &'a Index<'a>, losses: &[&'a Line]) -> LossNote<'a> {
    let (first, last) = first_and_last(losses);
    let span = run.between(first, last);
    let senders = peers_of(losses);
    let receivers = actors_of(losses);
    let arrivals = arrivals_between(span, &senders, &receivers);
    if first.event == Event::Lost(Some(DropReason::Overflow))
        && let Some(smallest_lost) = losses.iter().filter_map(|loss| message_bytes(run, loss)).min()
    {
        let mtu = run.scenario.network.link.mtu.map(|mtu| mtu.0);
        let exceeded_mtu = mtu.filter(|mtu| smallest_lost > *mtu);
        let largest_arrived = arrivals.filter_map(|arrival| message_bytes(run, arrival)).max();
        return LossNote::TooLarge { bytes: smallest_lost, mtu: exceeded_mtu, passing: largest_arrived };
    }
    let is_receiver_down = first.event == Event::Lost(None);
    if !is_receiver_down || first.peer.group == first.who.group {
        return LossNote::OthersArrive(arrivals.count());
    }
    // Senders may go on using nodes that are down, although others of that group are up.
    let crashes: Lines<'a> = span.iter().filter(|line| line.is_down()).collect();
    let crashed = actors_of(&crashes);
    let mut running = &run.siblings(&first.who) - &receivers;
    running.retain(|node| !run.is_down(node, first.at) && !crashed.contains(node));
    let mut turns = first_to_each(arrivals_between(run.after(first), &senders, &running));
    // A sender has turned to a running node only if it loses no later message.
    turns.retain(|turn| losses.iter().all(|loss| loss.peer != turn.peer || loss < turn));
    LossNote::OthersAreUp { others: running, turns }
}

/// Iterates over the messages and requests of `senders` that reach `receivers`.
fn arrivals_between<'a>(
    lines: &'a [Line],
    senders: &Parties<'a>,
    receivers: &Parties<'a>,
) -> impl Iterator<Item = &'a Line> {
    let arrivals = lines.iter().filter(|line| line.is_arrival() || line.is_request());
    arrivals.filter(|line| senders.contains(&*line.peer) && receivers.contains(&*line.who))
}

/// Returns the size of the message that arrives or is lost at a line.
fn message_bytes(run: &Index<'_>, line: &Line) -> Option<u64> {
    match run.cause(line)?.event {
        Event::Send { bytes, .. } => Some(u64::from(bytes)),
        _ => None,
    }
}

/// If a partition cuts links completely, groups the nodes behind those links by the senders that they still hear.
fn split<'a>(run: &'a Index<'a>, losses: &[&'a Line]) -> Option<Traffic<'a>> {
    let is_blocked = |loss: &&Line| loss.event == BLOCKED && is_among_nodes(loss);
    let blocked: Lines<'a> = losses.iter().copied().filter(is_blocked).collect();
    let first = blocked.first()?;
    let span = run.between(first, blocked.last()?);
    let cut_off = actors_of(&blocked);
    let nodes = &run.siblings(&first.who) | &cut_off;
    if nodes.len() > LISTED_MAX {
        return None;
    }
    let heard_by: BTreeMap<_, _> = nodes.iter().map(|node| (*node, run.heard_by(node, span))).collect();
    let has_leaky_link = blocked.iter().any(|loss| heard_by[&*loss.who].contains(&*loss.peer));
    if has_leaky_link {
        return None;
    }
    let mut listeners_by_senders: FxIndexMap<&Parties<'a>, Parties<'a>> = FxIndexMap::default();
    for node in &cut_off {
        listeners_by_senders.entry(&heard_by[node]).or_default().insert(node);
    }
    let mut sides = Vec::new();
    for (senders, listeners) in listeners_by_senders {
        // A single node may still reach nodes that it does not hear.
        let is_reached = |other: &&Party| listeners.len() == 1 && heard_by[*other].is_superset(&listeners);
        let reach = nodes.difference(senders).copied().filter(is_reached).collect();
        sides.push(Side { nodes: listeners, hear: senders.clone(), reach });
    }
    let spares = if cut_off.len() > 1 { &nodes - &cut_off } else { Parties::new() };
    Some(Traffic::Split { blocked, sides, spares })
}

/// Finds the group of nodes at which most messages wait long for a CPU.
pub fn queueing<'a>(run: &'a Index<'a>, lines: &'a [Line]) -> Option<Candidate<'a>> {
    let is_delayed = |line: &&Line| line.is_arrival() && cpu_wait(line) >= WAIT_MIN;
    let delayed: Lines<'a> = lines.iter().filter(is_delayed).collect();
    let waiting = largest_group(&delayed, &|line| line.who.group)?;
    let (first, last) = first_and_last(&waiting);
    let nodes = actors_of(&waiting);
    let at_nodes = run.between(first, last).iter().filter(|line| nodes.contains(&*line.who));
    let handled: Lines<'a> = at_nodes.clone().filter(|line| line.is_arrival()).collect();
    let longest = handled.iter().copied().map(cpu_wait).max()?;
    let median = SimDuration(median(handled.iter().map(|line| cpu_wait(line).0).collect()));
    let longest_of_timers = at_nodes.filter(|line| line.is_timer()).map(cpu_wait).max();
    let timers_are_prompt = longest_of_timers.is_some_and(|wait| wait < WAIT_MIN);
    let rank = Rank::Detail.or_cause(waiting.len() * 4 > handled.len());
    Some(Candidate::new(rank, Traffic::Queueing { waiting, handled, median, longest, timers_are_prompt }))
}

fn cpu_wait(line: &Line) -> SimDuration {
    match line.event {
        Event::Message { waited } | Event::Timer { waited } => waited,
        _ => SimDuration::ZERO,
    }
}
