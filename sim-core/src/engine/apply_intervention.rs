//! Applies interventions to a run: overrides the delivery of single messages, fires timers early, ends faults early and
//! switches random seeds.

use std::ops::ControlFlow;

use crate::engine::erased::Injector;
use crate::engine::event_encoding::FaultEvent;
use crate::engine::nodes::dispatch::EngineNode;
use crate::engine::observer::SimEvent;
use crate::engine::{Core, Flow, Kind, World};
use crate::env::fingerprint::content_hash;
use crate::env::network::{MessageKey, MessageOverride, OverrideAction};
use crate::env::random::{Purpose, Streams};
use crate::faults::FaultKind;
use crate::faults::intervention::{Change, Entity};
use crate::records::{FaultParameters, Injection, Record};
use crate::types::config_error::ConfigError;
use crate::types::peer::Peer;
use crate::types::time::Time;

/// A scheduled switch of a node, link, client or fault to another random seed.
#[derive(Clone, Debug)]
pub(super) struct Reseed {
    entity: Entity,
    from: Time,
    seed: u64,
    /// Number that identifies this intervention among the record's faults. The entries of the fault plan are numbered
    /// first, then the interventions.
    line: usize,
}

/// A scheduled early firing of a node's next timer.
#[derive(Clone, Copy, Debug)]
pub(super) struct EarlyTimeout {
    node: Peer,
    at: Time,
    /// Number that identifies this intervention among the record's faults, as in [`Reseed`].
    line: usize,
}

impl<N: EngineNode> World<N> {
    /// Registers interventions, such as dropping one message or reseeding one node. Call before the run starts. The
    /// record lists each applied intervention among its faults, numbered after the entries of the fault plan.
    ///
    /// # Errors
    /// Returns the path of the first invalid field and the reason.
    pub fn change(&mut self, changes: &[Change]) -> Result<(), ConfigError> {
        self.core.change(changes)
    }

    /// Enables recording of the messages that links lose or duplicate. Call before the run starts.
    pub fn note_messages(&mut self) {
        self.core.network.message_tracker().anomalies = Some(Vec::new());
    }

    /// Returns the losses and duplications so far, as interventions that reproduce them on perfect links. Requires
    /// [`World::note_messages`].
    #[must_use]
    pub fn noted_messages(&self) -> Vec<Change> {
        self.core.noted_messages()
    }
}

impl Injector<'_> {
    /// Applies the reseeds that start at time 0, and schedules the other timed interventions.
    pub(super) fn start_changes(&mut self) -> Flow {
        for (line, at) in self.core.plan.ends.clone() {
            self.core.schedule_engine(at, FaultEvent::EndLine { line: line as u32 });
        }
        for index in 0..self.core.plan.timeouts.len() {
            self.core.schedule_engine(
                self.core.plan.timeouts[index].at,
                FaultEvent::Timeout { index: index as u32 },
            );
        }
        for index in 0..self.core.plan.reseeds.len() {
            match self.core.plan.reseeds[index].from {
                Time::ZERO => self.reseed(0, index as u32)?,
                from => self.core.schedule_engine(from, FaultEvent::Reseed { index: index as u32 }),
            }
        }
        ControlFlow::Continue(())
    }

    /// Makes a node's next timer fire immediately. Does nothing if the node is down or has no timer.
    pub(super) fn fire_timer_early(&mut self, tie: u64, index: u32) -> Flow {
        let EarlyTimeout { node, line, .. } = self.core.plan.timeouts[index as usize];
        let now = self.core.now;
        let due = self.slots.hardware(node).map_or(now, |hardware| hardware.clock.monotonic(now));
        let Some((arming, timer)) = self.slots.advance_timer(node, due) else {
            return ControlFlow::Continue(());
        };
        self.core.hash_event(tie, Kind::Fault, node, content_hash(&("timeout", index)));
        self.core.record.faults.push(Injection {
            at: self.core.now,
            until: Some(self.core.now),
            fault: FaultKind::Timeout,
            no_effect: None,
            targets: vec![node],
            detail: format!("timer \"{timer}\" of {}", self.core.plan.names.name(node)),
            line,
            parameters: None,
        });
        let flow = self.core.notify_before(
            &mut self.observer,
            &SimEvent::Injected(&self.core.record.faults[self.core.record.faults.len() - 1]),
        );
        let seq = self.slots.seq(node);
        let before = self.core.seq_checkpoint(*seq);
        self.core.schedule_timer(now, (node, seq.advance()), arming);
        self.core.link_since((node, *seq), before, &mut self.observer);
        flow
    }

    /// Switches a node, link, client or fault to another random seed for the rest of the run.
    pub(super) fn reseed(&mut self, tie: u64, index: u32) -> Flow {
        let Reseed { entity, seed, line, .. } = self.core.plan.reseeds[index as usize].clone();
        self.core.hash_event(tie, Kind::Fault, Peer::ENGINE, content_hash(&("reseed", index, seed)));
        let other = Streams::new(seed);
        let find = |name: &str| self.core.plan.names.peer(name).into_iter();
        let targets: Vec<Peer> = match &entity {
            Entity::Node(name) | Entity::Client(name) => find(name).collect(),
            Entity::Link(from, to) => find(from).chain(find(to)).collect(),
            Entity::Fault(_) | Entity::All => Vec::new(),
        };
        match (&entity, targets.as_slice()) {
            (Entity::Node(_), [node]) => {
                self.reseed_node(*node, &other);
                self.core.streams.replace(&[Purpose::Disk], u64::from(node.raw()), &other);
            }
            (Entity::Link(..), [from, to]) => {
                let link = u64::from(from.raw()) << 32 | u64::from(to.raw());
                self.core.streams.replace(&[Purpose::Link, Purpose::Fault], link, &other);
            }
            (Entity::Client(_), [client]) => self.core.clients.reseed(Some(*client), &other),
            (Entity::Fault(id), _) => {
                self.core.streams.replace(&[Purpose::Fault], u64::from(*id), &other);
            }
            (Entity::All, _) => {
                self.core.nodes().for_each(|node| self.reseed_node(node, &other));
                self.core.clients.reseed(None, &other);
                self.core.streams.replace_all(&other);
            }
            _ => {}
        }
        self.core.record.faults.push(Injection {
            at: self.core.now,
            until: Some(self.core.now),
            fault: FaultKind::Reseed,
            no_effect: None,
            targets,
            detail: format!("{} draws from seed {seed}", entity.label()),
            line,
            parameters: None,
        });
        self.core.notify_before(
            &mut self.observer,
            &SimEvent::Injected(&self.core.record.faults[self.core.record.faults.len() - 1]),
        )
    }

    /// Reseeds the two random generators that the node's slot holds: the protocol's and the CPU model's.
    fn reseed_node(&mut self, node: Peer, other: &Streams) {
        self.slots.set_rng(node, other.of(Purpose::Node, node));
        if let Some(hardware) = self.slots.hardware_mut(node) {
            hardware.processor.rng = other.of(Purpose::Processor, node);
        }
    }
}

impl Core {
    fn change(&mut self, changes: &[Change]) -> Result<(), ConfigError> {
        let names = &self.plan.names;
        let ids: Vec<u32> = self.plan.lines.iter().map(|line| line.id()).collect();
        let (mut overrides, mut reseeds, mut ends, mut timeouts) =
            (Vec::new(), Vec::new(), Vec::new(), Vec::new());
        for (index, change) in changes.iter().enumerate() {
            change
                .validate(names, self.node_traits.message_kinds, &ids)
                .map_err(|invalid| invalid.error.within(&format!("interventions[{index}]")))?;
            if let Change::Reseed { entity, from, seed } = change {
                let line = ids.len() + index;
                reseeds.push(Reseed { entity: entity.clone(), from: Time::ZERO + *from, seed: *seed, line });
            }
            if let Change::End { fault, at } = change {
                ends.extend(ids.iter().position(|id| id == fault).map(|line| (line, Time::ZERO + *at)));
            }
            if let Change::Timeout { node, at } = change {
                let (at, line) = (Time::ZERO + *at, ids.len() + index);
                timeouts.extend(names.peer(node).map(|node| EarlyTimeout { node, at, line }));
            }
            overrides.extend(message_override(change, |name| names.peer(name), ids.len() + index));
        }
        (self.plan.reseeds, self.plan.ends, self.plan.timeouts) = (reseeds, ends, timeouts);
        if !overrides.is_empty() {
            self.network.message_tracker().overrides = overrides;
        }
        Ok(())
    }

    fn noted_messages(&self) -> Vec<Change> {
        let noted = self.network.tracked.iter().flat_map(|singles| singles.anomalies.iter().flatten());
        let change = |(message, act): &(MessageKey, OverrideAction)| {
            let MessageKey { from, to, kind, number } = message.clone();
            let (from, to) = (self.plan.names.name(from), self.plan.names.name(to));
            match *act {
                OverrideAction::Drop => Change::Drop { from, to, kind, number },
                OverrideAction::Delay(by) => Change::Delay { from, to, kind, number, by },
                OverrideAction::Deliver(after) => Change::Deliver { from, to, kind, number, after },
                OverrideAction::Duplicate(after) => Change::Duplicate { from, to, kind, number, after },
            }
        };
        noted.map(change).collect()
    }

    /// Adds the applied message overrides to the record's faults, keeping the list in time order.
    pub(super) fn record_overrides(&self, record: &mut Record) {
        let overrides = self.network.tracked.iter().flat_map(|singles| &singles.overrides);
        let applied = overrides.filter_map(|touch| Some((touch, touch.applied?)));
        let before = record.faults.len();
        for (touch, at) in applied {
            let MessageKey { from, to, kind, number } = touch.message.clone();
            let (sender, receiver) = (self.plan.names.name(from), self.plan.names.name(to));
            record.faults.push(Injection {
                at,
                until: Some(at),
                fault: touch.act.kind(),
                no_effect: None,
                targets: vec![from, to],
                detail: format!("{kind} {number} from {sender} to {receiver}"),
                line: touch.line,
                parameters: match touch.act {
                    OverrideAction::Drop => None,
                    OverrideAction::Delay(time)
                    | OverrideAction::Deliver(time)
                    | OverrideAction::Duplicate(time) => Some(FaultParameters::Message(time)),
                },
            });
        }
        if record.faults.len() == before {
            return;
        }
        let mut order: Vec<usize> = (0..record.faults.len()).collect();
        order.sort_by_key(|index| record.faults[*index].at);
        let new_index = |old: usize| order.iter().position(|index| *index == old).unwrap_or(old);
        for parted in &mut record.parted {
            parted.fault = new_index(parted.fault);
        }
        record.faults = order.iter().map(|index| record.faults[*index].clone()).collect();
    }
}

/// Converts an intervention to a message override. Returns `None` if it does not target a message.
fn message_override(
    change: &Change,
    peer: impl Fn(&str) -> Option<Peer>,
    line: usize,
) -> Option<MessageOverride> {
    let (from, to, kind, number) = change.message()?;
    let act = match change {
        Change::Delay { by, .. } => OverrideAction::Delay(*by),
        Change::Deliver { after, .. } => OverrideAction::Deliver(*after),
        Change::Duplicate { after, .. } => OverrideAction::Duplicate(*after),
        Change::Drop { .. } | Change::Reseed { .. } | Change::End { .. } | Change::Timeout { .. } => {
            OverrideAction::Drop
        }
    };
    let message = MessageKey { from: peer(from)?, to: peer(to)?, kind: kind.to_string(), number };
    Some(MessageOverride { message, act, applied: None, line })
}

impl OverrideAction {
    fn kind(self) -> FaultKind {
        match self {
            OverrideAction::Drop => FaultKind::Drop,
            OverrideAction::Delay(_) => FaultKind::Delay,
            OverrideAction::Deliver(_) => FaultKind::Deliver,
            OverrideAction::Duplicate(_) => FaultKind::Duplicate,
        }
    }
}
