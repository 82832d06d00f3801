//! Looks at the replicas of a run from time to time, and writes down whether they were alike: in the record's measures
//! `replica_behind` and `replica_versions` of each node and `replicas_unsettled`, and in its list of what was agreed.
//!
//! A look changes nothing; it lies between two steps of the world. It costs time, so a run is looked at only at its end
//! unless one of its checks is about replicas.

use std::ops::ControlFlow;
use std::sync::Arc;

use models::model::{Model, Replicas};
use sim_core::lists::{CollectVec as _, Order as _};
use sim_core::machine::Machine;
use sim_core::peer::Peer;
use sim_core::record::{Agreed, Measure, Record, Violation};
use sim_core::sorted::{SortedMap, SortedSet};
use sim_core::time::{Span, Time};
use sim_core::value::Key;
use sim_core::world::limits::Pulse;
use sim_core::world::{States, World};

use crate::schema::{CheckSpec, Holdings, Scenario};

/// The time between two looks.
const EVERY: Span = Span::ms(10);
/// At most this many looks at a run: of a long one, the time between them is longer.
const LOOKS_MAX: u64 = 100_000;

/// What was seen.
#[derive(Default)]
pub(crate) struct Looks {
    /// Whether it looks while the run goes on too.
    often: bool,
    /// Shows other threads how far the run is.
    pub(crate) pulse: Option<Arc<Pulse>>,
    /// Whether the run lists the messages that its links lose or duplicate.
    pub(crate) notes_messages: bool,
    behind: Vec<Measure>,
    versions: Vec<Measure>,
    unsettled: Vec<Measure>,
    /// The last look, if nothing escaped it.
    complete: Option<Time>,
    open: SortedMap<Option<Key>, Agreed>,
    over: Vec<Agreed>,
}

impl Looks {
    /// For a scenario: at the end alone, unless a check asks for more.
    pub(crate) fn of(scenario: &Scenario) -> Looks {
        let is_asked = scenario.judged().any(|check| matches!(check, CheckSpec::Agrees(_)));
        let often = is_asked && scenario.model.get().facts().replicated;
        Looks { often, ..Looks::default() }
    }

    /// The same for a run that lists what its links do to single messages.
    pub(crate) fn noting(mut self) -> Looks {
        self.notes_messages = true;
        self
    }

    /// The same for a run that others follow.
    pub(crate) fn with_pulse(mut self, pulse: Option<Arc<Pulse>>) -> Looks {
        self.pulse = pulse;
        self
    }

    /// Runs a world until an instant, and looks at it on the way.
    pub(crate) fn drive<N: Machine>(
        &mut self,
        world: &mut World<N>,
        end: Time,
        go_on: &mut dyn FnMut(&mut World<N>, Time) -> ControlFlow<Violation>,
        see: &dyn Fn(&World<N>) -> Holdings,
    ) {
        if self.often {
            let every = EVERY.max(Span(end.0 / LOOKS_MAX));
            let mut next = Time::ZERO + every;
            while next < end {
                if go_on(world, next) != ControlFlow::Continue(()) {
                    return;
                }
                self.look(world.now(), is_whole(world), see(world));
                next += every;
            }
        }
        if go_on(world, end) == ControlFlow::Continue(()) {
            self.look(world.now(), is_whole(world), see(world));
        }
    }

    /// Keeps what the nodes held at an instant, and whether all were up.
    fn look(&mut self, at: Time, is_whole: bool, holdings: Holdings) {
        match holdings {
            Holdings::Unknown => {}
            Holdings::Held(held) => {
                self.complete = Some(at);
                let agreed = |(key, values)| (key, Agreed { key, values, from: at, until: at });
                self.open = held.into_iter().map(agreed).collect();
            }
            Holdings::Replicas(found) => self.compare(at, is_whole, found),
        }
    }

    fn compare(&mut self, at: Time, is_whole: bool, found: Replicas) {
        let number = |value: u64| i64::try_from(value).unwrap_or(i64::MAX);
        self.unsettled.push(Measure { at, node: Peer::node(0), value: number(found.unsettled) });
        for (node, state) in found.states {
            self.behind.push(Measure { at, node, value: number(state.behind) });
            self.versions.push(Measure { at, node, value: number(state.versions) });
        }
        let mut before = std::mem::take(&mut self.open);
        // Where all nodes are up and all they hold is alike, what is not there is held by none.
        self.complete = (found.unsettled == 0 && is_whole).then_some(at);
        let mut agreed = found.agreed;
        if self.complete.is_some() && agreed.len() < before.len() {
            let there: SortedSet<Option<Key>> = agreed.iter().map(|(key, _)| *key).collect();
            agreed.extend(before.keys().filter(|key| !there.contains(key)).map(|key| (*key, Vec::new())));
        }
        for (key, values) in agreed {
            match before.remove(&key) {
                Some(mut same) if same.values == values => {
                    same.until = at;
                    self.open.insert(key, same);
                }
                other => {
                    self.over.extend(other);
                    self.open.insert(key, Agreed { key, values, from: at, until: at });
                }
            }
        }
        self.over.extend(before.into_values());
    }

    /// Objects that clients wrote and that no replica held when somebody looked last: a look does not see what is not there.
    fn missing(&mut self, record: &Record) {
        let Some(at) = self.complete else { return };
        let written = record.history.entries.iter().filter(|e| e.is_ok() && !e.operation.call.is_read_only());
        for key in written.map(|entry| entry.operation.key) {
            self.open.entry(key).or_insert_with(|| Agreed { key, values: Vec::new(), from: at, until: at });
        }
    }

    /// Puts what was seen into the record.
    pub(crate) fn keep(mut self, record: &mut Record) {
        self.missing(record);
        if self.often {
            let lists = [
                ("replica_behind", self.behind),
                ("replica_versions", self.versions),
                ("replicas_unsettled", self.unsettled),
            ];
            for (name, list) in lists.into_iter().filter(|(_, list)| !list.is_empty()) {
                record.measures.insert(name.to_string(), list);
            }
        }
        self.over.extend(self.open.into_values());
        self.over.order_by_key(|agreed| (agreed.from, agreed.key));
        record.agreed = self.over;
    }
}

/// What the nodes of a model hold together.
pub(crate) fn holdings<M: Model>(states: States<'_, M::Node>, at: Time) -> Holdings {
    if !M::REPLICATED {
        return M::held(states.live()).map_or(Holdings::Unknown, Holdings::Held);
    }
    let nodes: Vec<(Peer, &M::Node)> = states.live().collect_vec();
    M::replicas(&nodes, at).map_or(Holdings::Unknown, Holdings::Replicas)
}

/// Whether all nodes are up.
fn is_whole<N: Machine>(world: &World<N>) -> bool {
    world.states().live().count() == world.states().len()
}
