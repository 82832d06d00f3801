//! Finds which messages never arrive, which nodes cannot hear each other, and where messages wait for a CPU.

use std::collections::BTreeMap;

use checks::__private::findings::Kind;
use sim_core::__private::{DropReason, FxIndexMap, whole};
use sim_core::SimDuration;

use crate::explain::explanation::index::{
    Event, Line, Parties, Party, ends, first_to_each, grouped, largest, peers, whos,
};
use crate::explain::explanation::phrases::{at, because, counted, during, kinds, median, names, span, they};
use crate::explain::explanation::story::{Rank, Story};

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

impl<'a> Story<'a> {
    /// Adds the largest losses of messages among `lines`.
    pub(super) fn add_losses(&mut self, mut rank: Rank, lines: &'a [Line]) {
        let mut losses = Vec::from_iter(lines.iter().filter(|line| line.is_lost()));
        if self.add_split(rank, &losses).is_some() {
            losses.retain(|loss| loss.event != BLOCKED && is_among_nodes(loss));
            rank = Rank::Detail;
        }
        // Clients find a node that is down in any outage, so the losses among nodes say more.
        if losses.iter().any(is_among_nodes) && self.below(1) != Rank::Cause {
            losses.retain(is_among_nodes);
        }
        for same in largest(grouped(&losses, &|loss| (loss.peer.group, loss.who.group, because(loss))), 2) {
            if rank == Rank::Cause || same.len() >= DETAIL_MIN {
                self.add_alike_losses(rank, &same);
            }
            rank = Rank::Detail;
        }
    }

    fn add_alike_losses(&mut self, rank: Rank, losses: &[&'a Line]) {
        let (run, (first, last), senders, receivers) = (self.run, ends(losses), peers(losses), whos(losses));
        let mut text = format!(
            "A message of kind {} from {} to {} is lost {}: {}",
            kinds(losses),
            names(&senders),
            names(&receivers),
            during(losses),
            because(first)
        );
        let arrives =
            |line: &&Line| (line.is_arrival() || line.is_request()) && senders.contains(&*line.peer);
        let arrived = Vec::from_iter(
            run.between(first, last).iter().filter(arrives).filter(|line| receivers.contains(&*line.who)),
        );
        let bytes = |end: &&Line| {
            if let Event::Send { bytes, .. } = run.cause(end)?.event { Some(u64::from(bytes)) } else { None }
        };
        let mut turns = Vec::new();
        match (first.event, losses.iter().filter_map(bytes).min(), arrived.iter().filter_map(bytes).max()) {
            (Event::Lost(Some(DropReason::Overflow)), Some(size), passing) => {
                text += &format!(". Each has at least {} bytes", whole(size));
                let mtu = run.scenario.network.link.mtu.filter(|mtu| size > mtu.0);
                text.extend(mtu.map(|mtu| format!(", more than the MTU of {}", whole(mtu.0))));
                text.extend(passing.map(|size| format!(". Messages of up to {} bytes arrive", whole(size))));
            }
            // Senders may go on using nodes that are down, although others of that group are up.
            (Event::Lost(None), ..) if first.peer.group != first.who.group => {
                let mut others = &run.siblings(&first.who) - &receivers;
                others.retain(|node| !run.is_down(node, first.at) && !run.is_down(node, last.at));
                let used = first_to_each(
                    run.after(first).iter().filter(arrives).filter(|line| others.contains(&*line.who)),
                );
                text.extend(others.first().map(|_| format!(", while {} up", they(&others, "are"))));
                turns.extend(
                    used.into_iter()
                        .filter(|turn| losses.iter().all(|loss| loss.peer != turn.peer || loss < turn)),
                );
                if let Some((early, late)) = turns.first().zip(turns.last()) {
                    text += &format!(
                        ". {} to them for the first time between {} and {}",
                        they(&peers(&turns), "turn"),
                        at(early.at),
                        at(late.at)
                    );
                }
            }
            _ => text.extend(
                arrived
                    .first()
                    .map(|_| format!(". Meanwhile, {} others arrive", whole(arrived.len() as u64))),
            ),
        }
        self.add(rank, Kind::LostMessage, text, losses).citing(&turns);
    }

    /// Returns the nodes whose messages reach `node` among `lines`, of those that are also sent there.
    pub fn heard_by(&self, node: &Party, lines: &'a [Line]) -> Parties<'a> {
        let arrivals = lines.iter().filter(|line| line.who.id == node.id && line.is_arrival());
        arrivals.filter(|line| self.run.cause(line) >= lines.first()).map(|line| &*line.peer).collect()
    }

    /// If a partition cuts links completely, adds who still hears whom.
    fn add_split(&mut self, rank: Rank, losses: &[&'a Line]) -> Option<()> {
        let blocked = Vec::from_iter(
            losses.iter().copied().filter(|loss| loss.event == BLOCKED).filter(is_among_nodes),
        );
        let (first, last, cut) = (blocked.first()?, blocked.last()?, whos(&blocked));
        let nodes = Some(&self.run.siblings(&first.who) | &cut).filter(|nodes| nodes.len() <= LISTED_MAX)?;
        let heard = BTreeMap::from_iter(
            nodes.iter().map(|node| (*node, self.heard_by(node, self.run.between(first, last)))),
        );
        if blocked.iter().any(|loss| heard[&*loss.who].contains(&*loss.peer)) {
            return None;
        }
        let mut sides: FxIndexMap<&Parties<'_>, Parties<'_>> = FxIndexMap::default();
        cut.iter().for_each(|node| _ = sides.entry(&heard[node]).or_default().insert(node));
        let mut clauses = Vec::from_iter(sides.iter().map(|(from, side)| {
            let whom =
                if from.is_empty() { "from no node".into() } else { format!("only from {}", names(*from)) };
            let reached = Vec::from_iter(
                nodes.difference(from).filter(|other| side.len() == 1 && heard[*other].is_superset(side)),
            );
            let one_way =
                reached.first().map(|_| format!(", but its own messages reach {}", names(&reached)));
            format!("{} {whom}{}", they(side, "hear"), one_way.unwrap_or_default())
        }));
        clauses.extend(
            (nodes != cut && cut.len() > 1).then(|| format!("it drops none to {}", names(&nodes - &cut))),
        );
        let lost = counted(blocked.len(), "message");
        let text = format!(
            "From {} to {}, a partition drops {lost} between nodes: {}",
            at(first.at),
            at(last.at),
            clauses.join("; ")
        );
        self.add(rank, Kind::LostMessage, text, &blocked);
        Some(())
    }

    /// Adds the nodes at which messages wait long before they are handled.
    pub(super) fn add_queueing(&mut self, lines: &'a [Line]) -> Option<()> {
        let wait = |line: &Line| {
            if let Event::Message { waited } | Event::Timer { waited } = line.event { waited.0 } else { 0 }
        };
        let waiting =
            Vec::from_iter(lines.iter().filter(|line| line.is_arrival() && wait(line) >= WAIT_MIN.0));
        let worst = largest(grouped(&waiting, &|line| line.who.group), 1).pop()?;
        let ((first, last), nodes) = (ends(&worst), whos(&worst));
        let own = || self.run.between(first, last).iter().filter(|line| nodes.contains(&*line.who));
        let handled = Vec::from_iter(own().filter(|line| line.is_arrival()));
        let waits = Vec::from_iter(handled.iter().copied().map(wait));
        let [longest, usual] = [*waits.iter().max()?, median(waits)].map(|ns| span(SimDuration(ns)));
        let mut text = format!("The messages that {} {}", they(&nodes, "handle"), during(&handled));
        text += &format!(" have waited there: {usual} in the median, up to {longest}");
        text.extend(
            own()
                .filter(|line| line.is_timer())
                .map(wait)
                .max()
                .filter(|ns| *ns < WAIT_MIN.0)
                .map(|_| ". Timers there fire on time"),
        );
        self.add(
            if worst.len() * 4 > handled.len() { Rank::Cause } else { Rank::Detail },
            Kind::Wait,
            text,
            &worst,
        );
        Some(())
    }
}
