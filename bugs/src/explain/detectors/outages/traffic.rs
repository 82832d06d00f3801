//! Finds which messages never arrive, which nodes cannot hear each other, and where messages wait for a CPU.

use std::collections::BTreeMap;

use sim_core::SimDuration;
use sim_core::collections::FxIndexMap;
use sim_core::env::network::DropReason;

use crate::explain::candidate::{Candidate, Rank};
use crate::explain::findings::{LossNote, Side, Traffic};
use crate::explain::index::{
    Event, Index, Line, Parties, ends, first_to_each, grouped, largest, median, peers, whos,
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

/// The largest losses of messages among `lines`. The first has `rank`. `has_cause` says whether the story has one yet.
pub fn losses<'a>(
    run: &'a Index<'a>,
    mut rank: Rank,
    lines: &'a [Line],
    has_cause: bool,
) -> Vec<Candidate<'a>> {
    let mut losses = Vec::from_iter(lines.iter().filter(|line| line.is_lost()));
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
    for same in largest(grouped(&losses, &|loss| (loss.peer.group, loss.who.group, loss.loss_reason())), 2) {
        if rank == Rank::Cause || same.len() >= DETAIL_MIN {
            found.push(Candidate::new(rank, Traffic::Losses { note: note(run, &same), losses: same }));
        }
        rank = Rank::Detail;
    }
    found
}

/// Returns what else is worth knowing about losses of one kind.
fn note<'a>(run: &'a Index<'a>, losses: &[&'a Line]) -> LossNote<'a> {
    let (first, last) = ends(losses);
    let senders = peers(losses);
    let receivers = whos(losses);
    let arrives = |line: &&Line| (line.is_arrival() || line.is_request()) && senders.contains(&*line.peer);
    let arrived =
        run.between(first, last).iter().filter(arrives).filter(|line| receivers.contains(&*line.who));
    let bytes = |end: &Line| match run.cause(end)?.event {
        Event::Send { bytes, .. } => Some(u64::from(bytes)),
        _ => None,
    };
    if first.event == Event::Lost(Some(DropReason::Overflow))
        && let Some(least) = losses.iter().copied().filter_map(bytes).min()
    {
        let mtu = run.scenario.network.link.mtu.map(|mtu| mtu.0).filter(|mtu| least > *mtu);
        return LossNote::TooLarge { bytes: least, mtu, passing: arrived.filter_map(bytes).max() };
    }
    if first.event != Event::Lost(None) || first.peer.group == first.who.group {
        return LossNote::OthersArrive(arrived.count());
    }
    // Senders may go on using nodes that are down, although others of that group are up.
    let mut others = &run.siblings(&first.who) - &receivers;
    let downs = Vec::from_iter(run.between(first, last).iter().filter(|line| line.is_down()));
    others.retain(|node| !run.is_down(node, first.at) && !whos(&downs).contains(node));
    let mut turns =
        first_to_each(run.after(first).iter().filter(arrives).filter(|line| others.contains(&*line.who)));
    turns.retain(|turn| losses.iter().all(|loss| loss.peer != turn.peer || loss < turn));
    LossNote::OthersAreUp { others, turns }
}

/// If a partition cuts links completely, returns who still hears whom.
fn split<'a>(run: &'a Index<'a>, losses: &[&'a Line]) -> Option<Traffic<'a>> {
    let blocked =
        Vec::from_iter(losses.iter().copied().filter(|loss| loss.event == BLOCKED).filter(is_among_nodes));
    let first = blocked.first()?;
    let span = run.between(first, blocked.last()?);
    let cut = whos(&blocked);
    let nodes = Some(&run.siblings(&first.who) | &cut).filter(|nodes| nodes.len() <= LISTED_MAX)?;
    let heard = BTreeMap::from_iter(nodes.iter().map(|node| (*node, run.heard_by(node, span))));
    if blocked.iter().any(|loss| heard[&*loss.who].contains(&*loss.peer)) {
        return None;
    }
    let mut by_sources: FxIndexMap<&Parties<'a>, Parties<'a>> = FxIndexMap::default();
    for node in &cut {
        by_sources.entry(&heard[node]).or_default().insert(node);
    }
    let side = |(hear, own): (&Parties<'a>, Parties<'a>)| {
        let unheard = nodes.difference(hear).copied();
        let reach = unheard.filter(|other| own.len() == 1 && heard[other].is_superset(&own)).collect();
        Side { nodes: own, hear: hear.clone(), reach }
    };
    let sides = by_sources.into_iter().map(side).collect();
    let spares = if cut.len() > 1 { &nodes - &cut } else { Parties::new() };
    Some(Traffic::Split { blocked, sides, spares })
}

/// The nodes at which messages wait long before they are handled.
pub fn queueing<'a>(run: &'a Index<'a>, lines: &'a [Line]) -> Option<Candidate<'a>> {
    let wait = |line: &Line| match line.event {
        Event::Message { waited } | Event::Timer { waited } => waited,
        _ => SimDuration::ZERO,
    };
    let long = Vec::from_iter(lines.iter().filter(|line| line.is_arrival() && wait(line) >= WAIT_MIN));
    let waiting = largest(grouped(&long, &|line| line.who.group), 1).pop()?;
    let (first, last) = ends(&waiting);
    let nodes = whos(&waiting);
    let own = run.between(first, last).iter().filter(|line| nodes.contains(&*line.who));
    let handled = Vec::from_iter(own.clone().filter(|line| line.is_arrival()));
    let longest = handled.iter().copied().map(wait).max()?;
    let median = SimDuration(median(handled.iter().map(|line| wait(line).0).collect()));
    let timers_are_prompt =
        own.filter(|line| line.is_timer()).map(wait).max().is_some_and(|wait| wait < WAIT_MIN);
    let rank = Rank::Detail.or_cause(waiting.len() * 4 > handled.len());
    Some(Candidate::new(rank, Traffic::Queueing { waiting, handled, median, longest, timers_are_prompt }))
}
