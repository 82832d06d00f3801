//! The simulated network, which decides whether and when each message is delivered. No other module draws random
//! numbers for the network.
//!
//! A message's delivery depends only on its link's random stream and its sequence number on that link. Traffic on other
//! links, or a different loss rate, therefore does not change its draws. Links with equal settings share one
//! [`LinkConfig`]. Each link has a message counter, and more state only for bandwidth, ordering or burst loss. Memory
//! grows with the number of links in use, not with the square of the number of nodes.

mod counters;
pub mod cut;
mod impaired;
pub mod link;
mod manner;
pub mod topology;
mod touched;

use serde::{Deserialize, Serialize};

use crate::describe::Describe;
use crate::network::counters::Counters;
use crate::network::cut::Cuts;
use crate::network::impaired::Late;
pub(crate) use crate::network::impaired::Sooner;
use crate::network::link::{LinkConfig, LinkState};
use crate::network::manner::{Latency, Manner, Plain};
use crate::network::topology::{Placement, Topology};
pub(crate) use crate::network::touched::{Act, Single, Singles, Touch};
use crate::peer::Peer;
use crate::random::distribution::Distribution;
use crate::random::{Purpose, Rng, Streams};
use crate::record::NetworkCounts;
use crate::time::{Span, Time};

/// Scope of the random streams that decide each message's latency and loss.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, Describe)]
pub enum Draws {
    /// One stream per directed link. The n-th message from a to b gets the same draws, whatever else a sends. Costs one
    /// counter per link in use.
    #[default]
    PerLink,
    /// One stream per sender. A sender's n-th message gets the same draws, whatever its receiver. Needs no memory per
    /// link; use it for very large clusters.
    PerSender,
}

/// Settings of the network.
#[derive(Clone, Debug, PartialEq)]
pub struct NetworkConfig {
    /// Settings of every link that the topology does not cover.
    pub link: LinkConfig,
    /// Zones and regions, with the distances between them.
    pub topology: Option<Topology>,
    /// Scope of the random streams that decide each message's latency and loss.
    pub draws: Draws,
}

/// The network's decision on whether and when a message is delivered.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fate {
    /// Delivered once, with this latency.
    Deliver(Span),
    /// Delivered twice, with these latencies.
    Twice(Span, Span),
    /// Delayed by a fault: the latency, and that of a duplicate if there is one. Both shrink if the fault ends before
    /// the arrival.
    Late(Span, Option<Span>),
    /// Not delivered.
    Drop(Drop),
}

/// Reason why a message is not delivered.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Drop {
    /// Lost on the link.
    Lost,
    /// Blocked by a partition.
    Blocked,
    /// Dropped because the link's queue was full or the message exceeded the MTU.
    Overflow,
    /// Corrupted in transit and dropped by the checksum.
    Corrupted,
    /// Dropped by a `Drop` intervention in the scenario ([`crate::change`]).
    ByChange,
}

/// The network's runtime state.
pub struct Network {
    config: NetworkConfig,
    placement: Placement,
    counters: Counters,
    states: indexmap::IndexMap<(Peer, Peer), LinkState>,
    /// Active link faults, applied on top of the link settings.
    pub(crate) overlays: Vec<Overlay>,
    /// State of burst-loss faults, by (sender, receiver, fault id). True in the bad state.
    bursts: indexmap::IndexMap<(Peer, Peer, u32), bool>,
    /// Messages delayed by link faults, in the order sent.
    late: Vec<Late>,
    /// Length of `late` at which delivered messages are next purged from it.
    late_max: usize,
    /// Active partitions.
    pub(crate) cuts: Cuts,
    /// Counts of all messages so far, by delivery outcome.
    pub counts: NetworkCounts,
    /// Bytes sent from one region to another.
    pub(crate) bytes_between_regions: u64,
    /// Compiled link settings, indexed by [`Placed::kind`]: the default link, then links within a zone, within a region
    /// and between regions.
    manners: [Manner; 4],
    /// The fast path, available if all links are identical and only delay, lose or duplicate messages.
    plain: Option<Plain>,
    /// Per-message tracking, present if the run overrides or lists individual messages.
    pub(crate) singles: Option<Box<Singles>>,
    /// True if nodes communicate over connections, which discard duplicate messages.
    pub(crate) is_connected: bool,
}

/// An active fault that degrades some links, on top of their settings.
#[derive(Clone, Debug)]
pub(crate) struct Overlay {
    pub(crate) id: u32,
    /// Key of this fault's random draws.
    pub(crate) luck: u64,
    /// The fault applies to links from and to these peers.
    pub(crate) set: cut::PeerSet,
    pub(crate) change: LinkChange,
    /// True once the fault has affected a message's delivery.
    pub(crate) has_affected: bool,
}

/// The change that a fault makes to a link.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum LinkChange {
    Loss(f64),
    Delay(Distribution),
    Duplicate(f64),
    Reorder { chance: f64, by: Span },
    Bandwidth(crate::units::Bandwidth),
    BurstLoss(link::GilbertElliott),
    Corrupt(f64),
    Mtu(crate::units::Bytes),
}

/// Fixed offsets of a message's random draws, counted after the latency draw. With fixed offsets, an unused draw costs
/// nothing and does not shift the others.
mod lane {
    pub(super) const LOSS: u64 = 0;
    pub(super) const DUPLICATE: u64 = 1;
    pub(super) const CORRUPT: u64 = 2;
    pub(super) const REORDER: u64 = 3;
    pub(super) const BURST: u64 = 4;
    pub(super) const HELD: u64 = 5;
    pub(super) const FAULTS: u64 = 6;
    pub(super) const REST: u64 = 7;
}

impl Network {
    /// Creates a network between peers at the locations in `placement`.
    #[must_use]
    pub fn new(config: NetworkConfig, placement: Placement, nodes: u32) -> Network {
        let flat = Manner::of(&config.link);
        let manners = config.topology.as_ref().map_or([flat; 4], |topology| {
            let [zone, region, between] = topology.kinds().map(Manner::of);
            [flat, zone, region, between]
        });
        Network {
            plain: Plain::of(&config, flat),
            manners,
            counters: Counters::new(config.draws, nodes),
            config,
            placement,
            states: indexmap::IndexMap::new(),
            overlays: Vec::new(),
            bursts: indexmap::IndexMap::new(),
            late: Vec::new(),
            late_max: 0,
            cuts: Cuts::default(),
            counts: NetworkCounts::default(),
            bytes_between_regions: 0,
            singles: None,
            is_connected: false,
        }
    }

    /// Decides the delivery of a client request or reply.
    #[inline(never)]
    pub(crate) fn fate_of_call(
        &mut self,
        streams: &Streams,
        from: Peer,
        to: Peer,
        bytes: u32,
        kind: &'static str,
        now: Time,
    ) -> Fate {
        self.fate(streams, from, to, bytes, || kind, now)
    }

    /// Decides the delivery of a message and counts it. Calls `kind` only if the decision needs it.
    #[inline(always)]
    pub(crate) fn fate(
        &mut self,
        streams: &Streams,
        from: Peer,
        to: Peer,
        bytes: u32,
        kind: impl FnOnce() -> &'static str,
        now: Time,
    ) -> Fate {
        self.counts.sent = self.counts.sent.wrapping_add(1);
        self.counts.bytes = self.counts.bytes.wrapping_add(u64::from(bytes));
        let block = self.counters.next(from, to);
        let mut rng = streams.link(from, to, block);
        let Some(plain) = &self.plain else {
            return self.fate_placed(streams, rng, block, (from, to), (bytes, kind()), now);
        };
        if !self.cuts.is_empty() || !self.overlays.is_empty() {
            return self.fate_placed(streams, rng, block, (from, to), (bytes, kind()), now);
        }
        let latency = match &plain.latency {
            Latency::Uniform(least, lengths) => Span(least + rng.below(*lengths)),
            Latency::LogNormal(table) => table.sample(&mut rng),
            Latency::Other => self.config.link.latency.sample(&mut rng),
        };
        let Some(odds) = plain.loss else { return Fate::Deliver(latency) };
        self.lose_or_repeat(rng, latency, odds, (from, to), kind)
    }

    /// Applies loss and duplication on a link that has no other impairments.
    #[inline(always)]
    fn lose_or_repeat(
        &mut self,
        rng: Rng,
        latency: Span,
        (keep, single): (u64, u64),
        peers: (Peer, Peer),
        kind: impl FnOnce() -> &'static str,
    ) -> Fate {
        if rng.peek(lane::LOSS) >> 11 >= keep {
            self.counts.lost += 1;
            return Fate::Drop(Drop::Lost);
        }
        if rng.peek(lane::DUPLICATE) >> 11 < single {
            return Fate::Deliver(latency);
        }
        self.duplicate(rng, latency, peers, kind())
    }

    /// Draws the latency of a duplicate, and returns both deliveries.
    #[cold]
    #[inline(never)]
    fn duplicate(&mut self, mut rng: Rng, latency: Span, (from, to): (Peer, Peer), kind: &str) -> Fate {
        let link = self.placement.link(&self.config, from, to);
        self.counts.duplicated += 1;
        rng.skip(lane::REST);
        let again = link.config.latency_of(kind).sample(&mut rng).saturating_add(link.distance);
        Fate::Twice(latency, latency.max(again))
    }

    /// Decides the delivery of a message when the fast path does not apply: links differ, faults are active, or
    /// individual messages are tracked.
    #[inline(never)]
    fn fate_placed(
        &mut self,
        streams: &Streams,
        rng: Rng,
        block: u64,
        link: (Peer, Peer),
        (bytes, kind): (u32, &'static str),
        now: Time,
    ) -> Fate {
        if self.placement.is_between_regions(link.0, link.1) {
            self.bytes_between_regions = self.bytes_between_regions.wrapping_add(u64::from(bytes));
        }
        let fate = self.fate_on_link(streams, rng, block, link, (bytes, kind), now);
        if self.singles.is_none() { fate } else { self.single_out(link, kind, fate, now) }
    }

    #[inline(always)]
    fn fate_on_link(
        &mut self,
        streams: &Streams,
        mut rng: Rng,
        block: u64,
        (from, to): (Peer, Peer),
        (bytes, kind): (u32, &'static str),
        now: Time,
    ) -> Fate {
        if !self.cuts.is_empty() {
            let link = (u64::from(from.raw()) << 32) | u64::from(to.raw());
            let chance = streams.block(Purpose::Fault, link, block).bits();
            if self.cuts.blocks(from, to, kind, chance) {
                self.counts.blocked += 1;
                return Fate::Drop(Drop::Blocked);
            }
        }
        if !self.overlays.is_empty() {
            return self.fate_impaired(rng, from, to, (bytes, kind), now);
        }
        let link = self.placement.link(&self.config, from, to);
        let odds = match self.manners[link.kind] {
            Manner::Delay => {
                return Fate::Deliver(
                    link.config.latency_of(kind).sample(&mut rng).saturating_add(link.distance),
                );
            }
            Manner::Loss { keep, single } => (keep, single),
            Manner::More => return self.fate_impaired(rng, from, to, (bytes, kind), now),
        };
        let latency = link.config.latency_of(kind).sample(&mut rng).saturating_add(link.distance);
        self.lose_or_repeat(rng, latency, odds, (from, to), || kind)
    }

    /// Returns true if the active fault `id` has affected a message's delivery.
    pub(crate) fn was_affected_by(&self, id: u32) -> bool {
        self.cuts.has_blocked(id)
            || self.overlays.iter().any(|overlay| overlay.id == id && overlay.has_affected)
    }

    /// Prefetches the data that a message from this node needs.
    #[inline(always)]
    pub(crate) fn fetch(&self, from: Peer) {
        self.counters.fetch(from);
    }

    /// Returns true if a partition that began after the message was sent blocks its arrival.
    #[inline]
    pub(crate) fn blocks_arrival(&mut self, from: Peer, to: Peer) -> bool {
        !self.cuts.is_empty() && self.cuts.blocks_arrival(from, to)
    }
}
