//! Learns from a run without added faults who talks to whom, who syncs, and when.

use std::collections::BTreeSet;
use std::ops::Range;

use scenarios::format::schema::Scenario;
use sim_core::collections::FxIndexMap;
use sim_core::engine::observer::outline::{
    EffectOutline, EventOutline, InputOutline, MessageOutline, Outliner, StepOutline,
};
use sim_core::records::Record;
use sim_core::{Peer, Rng, SimDuration, Time};

use super::draws::one_of;
use super::system::{System, faults_from};

/// Maximum number of activities, and of the occurrences that each keeps.
const ACTIVITIES_MAX: usize = 2048;
const SAMPLES_MAX: usize = 16;
/// Packets whose sizes differ by this much count as different messages.
const SIZE_STEP: u32 = 8;
/// The group of all clients.
pub(super) const CLIENTS: &str = "clients";

/// Something that a node or a client does again and again. A rare one is as likely a target as a heartbeat.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) enum Activity {
    Sends { to: Peer, kind: &'static str, size: u32 },
    Receives { kind: &'static str, size: u32 },
    Syncs,
}

/// One occurrence of an activity.
#[derive(Clone, Copy, Debug)]
pub(super) struct Occasion {
    pub(super) peer: Peer,
    pub(super) activity: Activity,
    pub(super) at: SimDuration,
    /// Its number among all occurrences, from 1.
    pub(super) number: u64,
}

/// The messages from one group to another.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Link {
    pub(super) from: String,
    pub(super) to: String,
    pub(super) is_stream: bool,
}

#[derive(Debug, Default)]
struct Occurrences {
    all: u64,
    in_phase: u64,
    sample: Vec<Occasion>,
}

#[derive(Debug)]
pub(super) struct Survey {
    pub(super) seed: u64,
    system: System,
    /// The time in which faults may begin.
    phase: Range<SimDuration>,
    activities: FxIndexMap<(Peer, Activity), Occurrences>,
    /// The name and the group of each node.
    nodes: Vec<(String, String)>,
    rng: Rng,
}

impl Survey {
    pub(super) fn new(scenario: &Scenario, seed: u64) -> Survey {
        Survey {
            seed,
            system: System::of(scenario),
            phase: faults_from(scenario)..scenario.run.duration,
            activities: FxIndexMap::default(),
            nodes: Vec::new(),
            rng: Rng::from_key(seed),
        }
    }

    /// Follows the run that it has observed.
    pub(super) fn finish(&mut self, record: &Record) {
        let nodes = (0..record.nodes.len() as u32).map(Peer::node);
        self.nodes = nodes.map(|node| (record.name_of(node), record.group_of(node).into())).collect();
        self.activities.retain(|_, occurrences| occurrences.in_phase > 0 && !record.nodes.is_empty());
        self.activities.sort_unstable_keys();
    }

    pub(super) fn name(&self, peer: Peer) -> String {
        if peer.is_client() { peer.to_string() } else { self.nodes[peer.index()].0.clone() }
    }

    pub(super) fn group(&self, peer: Peer) -> &str {
        if peer.is_client() { CLIENTS } else { &self.nodes[peer.index()].1 }
    }

    pub(super) fn link(&self, peer: Peer, activity: Activity) -> Option<Link> {
        let Activity::Sends { to, kind, .. } = activity else { return None };
        Some(Link {
            from: self.group(peer).into(),
            to: self.group(to).into(),
            is_stream: self.system.is_stream(kind),
        })
    }

    pub(super) fn links(&self) -> BTreeSet<Link> {
        self.activities.keys().filter_map(|(peer, activity)| self.link(*peer, *activity)).collect()
    }

    pub(super) fn has_links(&self, group: &str) -> bool {
        self.links().iter().any(|link| link.from == group || link.to == group)
    }

    /// Returns whether a partition would stop a message of the group. It stops none of the clients.
    pub(super) fn has_peers(&self, group: &str) -> bool {
        let mut ends = self.links().into_iter().map(|link| [link.from, link.to]);
        ends.any(|ends| ends.iter().any(|end| end == group) && ends.iter().all(|end| end != CLIENTS))
    }

    pub(super) fn syncs(&self, group: &str) -> bool {
        self.activities
            .keys()
            .any(|(peer, activity)| *activity == Activity::Syncs && self.group(*peer) == group)
    }

    /// Draws one of the activities that `is_wanted` accepts, and then one of its occurrences.
    pub(super) fn draw(&self, is_wanted: &dyn Fn(Peer, Activity) -> bool, rng: &mut Rng) -> Option<Occasion> {
        let wanted = Vec::from_iter(
            self.activities.iter().filter(|((peer, activity), _)| is_wanted(*peer, *activity)),
        );
        one_of(&one_of(&wanted, rng)?.1.sample, rng).copied()
    }

    fn note(&mut self, peer: Peer, activity: Activity, at: Time) {
        let at = at.since(Time::ZERO);
        if self.activities.len() == ACTIVITIES_MAX && !self.activities.contains_key(&(peer, activity)) {
            return;
        }
        let known = self.activities.entry((peer, activity)).or_default();
        known.all += 1;
        if self.phase.contains(&at) {
            known.in_phase += 1;
            let occasion = Occasion { peer, activity, at, number: known.all };
            if known.sample.len() < SAMPLES_MAX {
                known.sample.push(occasion);
            } else if let Some(slot) = known.sample.get_mut(self.rng.below(known.in_phase) as usize) {
                *slot = occasion;
            }
        }
    }

    /// Returns the kind and the rough size of a message of the application.
    fn class_of(&self, MessageOutline { kind, bytes }: MessageOutline) -> Option<(&'static str, u32)> {
        let size = if self.system.is_stream(kind) { bytes.min(512) / SIZE_STEP } else { 0 };
        (!self.system.is_bare(kind)).then_some((kind, size))
    }
}

impl Outliner for Survey {
    fn event(&mut self, at: Time, event: EventOutline) {
        match event {
            EventOutline::Attempt { client, to } => {
                self.note(client, Activity::Sends { to, kind: "request", size: 0 }, at)
            }
            EventOutline::Input { node, input: InputOutline::Message(message) } => {
                if let Some((kind, size)) = self.class_of(message) {
                    self.note(node, Activity::Receives { kind, size }, at);
                }
            }
            _ => {}
        }
    }

    fn step(&mut self, step: &StepOutline<'_>) {
        for effect in step.effects {
            let activity = match *effect {
                EffectOutline::Send { to, message } if to != step.node => {
                    self.class_of(message).map(|(kind, size)| Activity::Sends { to, kind, size })
                }
                EffectOutline::Sync => Some(Activity::Syncs),
                EffectOutline::Reply { client, .. } => {
                    Some(Activity::Sends { to: client, kind: "reply", size: 0 })
                }
                _ => None,
            };
            if let Some(activity) = activity {
                self.note(step.node, activity, step.at);
            }
        }
    }
}
