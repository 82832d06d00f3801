//! Probe reads, which measure when a write becomes visible, as in Probabilistically Bounded Staleness (Bailis et al.,
//! VLDB'12, §4.1, §5.2).
//!
//! A probe simulates a read that starts at the instant a write is acknowledged. Each replica reports how long after the
//! probe the written version arrived. The result is the minimum over the first R replies, where R is the read quorum. A
//! reader on another node than the writer learns of the write late, so the probe's arrival times are moved back by that
//! delay.

use std::collections::VecDeque;

use sim_core::{Peer, SimDuration, Time};

use super::config::Probe;
use super::message::{Message, OpId, Timer};
use super::node::{Ctx, QuorumNode};
use super::ring::Peers;
use super::versions::{Cell, Object, Version};

/// Number of recent states per key whose arrival times a replica stores.
const STATES_KEPT: usize = 16;

/// A probe read in progress at the reader.
#[derive(Debug)]
pub(super) struct PendingProbe {
    /// Nominal start time: the instant the write was acknowledged.
    began: Time,
    /// Replicas that have replied, in order of arrival.
    answered: Peers,
    /// For each replica, how many nanoseconds after the probe the version arrived there; zero if the version came
    /// first.
    late: Vec<(Peer, u64)>,
}

/// A probe read that is waiting at a replica for its version to arrive.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct WaitingProbe {
    reader: Peer,
    number: OpId,
    object: Object,
    version: Version,
    /// Time at which the probe would have arrived, had it started when the write was acknowledged.
    since: Time,
}

impl QuorumNode {
    /// Picks a reader to measure when a just-acknowledged write becomes visible.
    pub(super) fn request_probe(&mut self, object: Object, version: Version, ctx: &mut Ctx<'_>) {
        let ended = ctx.now();
        let reader = match self.shared.quorum.probe {
            Probe::Off | Probe::Writer => self.me,
            Probe::Anyone => {
                let nodes = self.shared.nodes;
                let members = self.shared.quorum.members.unwrap_or(nodes);
                let first = if members < nodes { members } else { 0 };
                Peer::node(first + ctx.rng().below(u64::from(nodes - first)) as u32)
            }
        };
        if reader == self.me {
            self.on_measure(object, version, ended, ctx);
        } else {
            ctx.send(reader, Message::Measure { object, version, ended });
        }
    }

    /// Starts a probe read.
    pub(super) fn on_measure(&mut self, object: Object, version: Version, ended: Time, ctx: &mut Ctx<'_>) {
        let number = self.next_id();
        let behind = ctx.now().since(ended).0;
        let mut asked = self.shared.replicas_on(self.shared.rings(self.epoch).0, object);
        if let Some(needed) = self.shared.needed(self.shared.quorum.r) {
            self.trim_to_quorum(&mut asked, |who| who.len() >= needed, ctx);
        }
        for node in asked {
            let version = version.clone();
            ctx.send(node, Message::Probe { number, object, version, behind });
        }
        ctx.mark("measuring read");
        ctx.arm(Timer::Unseen(number), self.shared.quorum.timeout);
        let measuring = PendingProbe { began: ended, answered: Peers::new(), late: Vec::new() };
        self.probes.insert(number, measuring);
    }

    /// Replies to a probe with how long after the probe the version arrived here. If the version is still missing,
    /// queues the probe and reports the delay later, in a `Late` message.
    pub(super) fn on_probe(
        &mut self,
        from: Peer,
        number: OpId,
        (object, version): (Object, Version),
        behind: u64,
        ctx: &mut Ctx<'_>,
    ) {
        let since = Time(ctx.now().0.saturating_sub(behind));
        let rule = self.shared.quorum.versions;
        let arrived_at = self.arrivals.get(&object).and_then(|states| {
            states.iter().find(|(_, cell)| cell.covers(&version, rule)).map(|(at, _)| *at)
        });
        ctx.send(from, Message::Probed { number, late: arrived_at.map(|at| at.since(since).0) });
        if arrived_at.is_none() {
            self.waiting_probes.push(WaitingProbe { reader: from, number, object, version, since });
        }
    }

    /// Records when a key changed, and notifies the probes that were waiting for the new version.
    pub(super) fn note_arrival(&mut self, object: Object, ctx: &mut Ctx<'_>) {
        if self.shared.quorum.probe == Probe::Off {
            return;
        }
        let cell = &self.held[&object].cell;
        let (rule, now) = (self.shared.quorum.versions, ctx.now());
        let states: &mut VecDeque<(Time, Cell)> = self.arrivals.entry(object).or_default();
        states.push_back((now, cell.clone()));
        if states.len() > STATES_KEPT {
            states.pop_front();
        }
        self.waiting_probes.retain(|probe| {
            let covered = probe.object == object && cell.covers(&probe.version, rule);
            if covered {
                let by = now.since(probe.since).0;
                ctx.send(probe.reader, Message::Late { number: probe.number, by });
            }
            !covered
        });
    }

    pub(super) fn on_probed(&mut self, from: Peer, number: OpId, late: Option<u64>, ctx: &mut Ctx<'_>) {
        let Some(probe) = self.probes.get_mut(&number) else { return };
        if probe.answered.contains(&from) {
            return;
        }
        probe.answered.push(from);
        // A `Late` message may have overtaken this reply, so a `None` here must not erase a delay that is already
        // recorded.
        if let Some(late) = late {
            probe.late.push((from, late));
        }
        self.maybe_finish_probe(number, ctx);
    }

    pub(super) fn on_late(&mut self, from: Peer, number: OpId, by: u64, ctx: &mut Ctx<'_>) {
        let Some(probe) = self.probes.get_mut(&number) else { return };
        probe.late.push((from, by));
        self.maybe_finish_probe(number, ctx);
    }

    /// Records the minimum delay among the first R replicas to reply, once that minimum is known.
    fn maybe_finish_probe(&mut self, number: OpId, ctx: &mut Ctx<'_>) {
        let needed = self.shared.needed(self.shared.quorum.r).unwrap_or(1);
        let Some(probe) = self.probes.get(&number) else { return };
        let Some(first) = probe.answered.get(..needed) else { return };
        let late = |node: &Peer| probe.late.iter().find(|(other, _)| other == node).map(|(_, by)| *by);
        let min_delay = first.iter().filter_map(late).min();
        if min_delay == Some(0) || first.iter().all(|node| late(node).is_some()) {
            ctx.measure("visibility_ns", min_delay.unwrap_or_default() as i64);
            self.probes.remove(&number);
            ctx.disarm(Timer::Unseen(number));
        }
    }

    /// Handles a probe's timeout by recording the elapsed time, a lower bound on the visibility delay.
    pub(super) fn on_probe_timeout(&mut self, number: OpId, ctx: &mut Ctx<'_>) {
        let Some(probe) = self.probes.remove(&number) else { return };
        let passed: SimDuration = ctx.now().since(probe.began);
        ctx.measure("visibility_ns", passed.0 as i64);
        ctx.mark("not visible in time");
    }
}
