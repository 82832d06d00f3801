//! Observes a run: the abstract states that it reaches, and the events and timers at which faults can be aimed.
//!
//! A *step* is one call of a handler, reduced to the node's role, the kind of its input and the kinds of its effects.
//! Each step gives these features, none of which contains a node's name or an absolute number:
//!
//! - The step, with the node's previous step. Such pairs need no help from a model.
//! - The step, with the node's standing: whether others are behind it, level or ahead, in epoch and in progress.
//! - For a step that changes a role or records a mark: the step, with the roles of the others and whether they are up.
//! - For a mark: its count so far, at each power of two.
//! - For async code: each pair of a delayed task and one that runs ahead of it, by the places that spawn them.
//!
//! A real server declares no marks, and its steps are all alike. The templates of its log's lines count as its marks. A step
//! with sockets also has the groups of its node and its receivers. Bare packets and the frames of a traceback count for nothing.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use scenarios::campaigns::coverage::Feature;
use scenarios::format::schema::Scenario;
use sim_core::collections::FxIndexMap;
use sim_core::engine::observer::outline::{EffectOutline, EventOutline, InputOutline, Outliner, StepOutline};
use sim_core::env::fingerprint::content_hash;
use sim_core::nodes::machine::MachineEvent;
use sim_core::nodes::tasks::{TaskEvent, TaskName};
use sim_core::records::ProcessEvent;
use sim_core::{Peer, SimDuration, Time};

use super::survey::Survey;
use super::system::{System, faults_from};
use super::templates::{is_continuation, template};

/// Larger clusters have no features that compare nodes, because a comparison takes time linear in the node count.
const NODES_MAX: usize = 15;
/// Maximum number of features of one run.
const FEATURES_MAX: usize = 4096;
/// Number of slots in the cache of features that the run already has.
const RECENT: usize = 1024;
/// Maximum number of templates of one run.
const TEMPLATES_MAX: usize = 512;

/// An event that can trigger a fault.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) enum Event {
    Becomes(&'static str),
    Mark(&'static str),
    Sends(&'static str),
    Receives(&'static str),
    Boots,
    Crashes,
    Answers,
    Syncs,
    /// The hash of a template.
    Logs(u64),
}

/// The variant of an event, with the address and the length of its name. It compares faster than the name.
type Address = (u8, u64, usize);

impl Event {
    #[inline(always)]
    fn address(self) -> Address {
        let named = |variant, name: &str| (variant, name.as_ptr().addr() as u64, name.len());
        match self {
            Event::Becomes(name) => named(0, name),
            Event::Mark(name) => named(1, name),
            Event::Sends(name) => named(2, name),
            Event::Receives(name) => named(3, name),
            Event::Boots => (4, 0, 0),
            Event::Crashes => (5, 0, 0),
            Event::Answers => (6, 0, 0),
            Event::Syncs => (7, 0, 0),
            Event::Logs(hash) => (8, hash, 0),
        }
    }
}

/// The step in which a run first showed a feature.
#[derive(Clone, Copy, Debug)]
pub(super) struct Moment {
    pub(super) at: SimDuration,
    pub(super) node: Peer,
}

/// How often an event occurred in a run.
#[derive(Debug)]
pub(super) struct Tally {
    pub(super) event: Event,
    pub(super) count: u64,
    /// The occurrences that a fault could follow.
    pub(super) in_phase: u64,
    /// Time of the first occurrence.
    pub(super) first: SimDuration,
    hash: u64,
    /// Number of the last step with the event.
    step: u64,
}

/// The last known state of a node, which outlasts a crash.
#[derive(Clone, Copy, Debug, Default)]
struct NodeState {
    role_name: Option<&'static str>,
    /// Hash of the role's name.
    role: u64,
    epoch: u64,
    progress: u64,
    is_running: bool,
    is_syncing: bool,
    last_step: u64,
    /// Hash of the name of its group.
    group: u64,
}

/// The observer of a hunt's runs.
#[derive(Debug)]
pub(super) struct Watcher {
    pub(super) features: FxIndexMap<Feature, Moment>,
    pub(super) events: Vec<Tally>,
    /// Bit n is set if a node armed a timer of at least 2ⁿ and less than 2ⁿ⁺¹ nanoseconds.
    pub(super) timers: u64,
    /// The templates of the servers' logs, by their hashes.
    pub(super) templates: BTreeMap<u64, String>,
    /// Also observes the run, if set.
    pub(super) survey: Option<Survey>,
    system: System,
    /// The time in which faults may begin.
    phase: Range<SimDuration>,
    /// Time before which the run repeats an earlier one, and so has no features of its own.
    from: SimDuration,
    nodes: Vec<NodeState>,
    /// Hash of the input that a node is about to handle.
    input: u64,
    steps: u64,
    now: SimDuration,
    recent: Vec<Feature>,
    /// A cache of positions in `events`, with a slot for each value of a byte.
    recent_events: Vec<Option<(Address, usize)>>,
}

impl Watcher {
    /// `groups` has a hash of the group of each node, or is empty.
    pub(super) fn new(scenario: &Scenario, from: SimDuration, groups: &[u64]) -> Watcher {
        Watcher {
            features: FxIndexMap::default(),
            events: Vec::new(),
            timers: 0,
            templates: BTreeMap::new(),
            survey: None,
            system: System::of(scenario),
            phase: faults_from(scenario)..scenario.run.duration,
            from,
            nodes: groups.iter().map(|&group| NodeState { group, ..NodeState::default() }).collect(),
            input: 0,
            steps: 0,
            now: SimDuration::ZERO,
            recent: vec![0; RECENT],
            recent_events: vec![None; 256],
        }
    }

    /// Returns the event of a server's line, unless its template is empty or one too many.
    fn event_of(&mut self, line: &str) -> Option<Event> {
        let template = template(line);
        let hash = content_hash(&template);
        if !template.is_empty() && self.templates.len() < TEMPLATES_MAX {
            self.templates.entry(hash).or_insert(template);
        }
        self.templates.contains_key(&hash).then_some(Event::Logs(hash))
    }

    /// Returns the roles that nodes have at the end of the run.
    pub(super) fn final_roles(&self) -> BTreeSet<&'static str> {
        self.nodes.iter().filter_map(|node| node.role_name).collect()
    }

    #[inline(always)]
    fn node(&mut self, node: Peer) -> &mut NodeState {
        if self.nodes.len() <= node.index() {
            self.nodes.resize(node.index() + 1, NodeState::default());
        }
        &mut self.nodes[node.index()]
    }

    /// Counts an event once per step, and returns its tally if this step had no such event before.
    fn count(&mut self, event: Event) -> Option<&Tally> {
        let address = event.address();
        let slot = (address.1.wrapping_mul(0x9e37_79b9_7f4a_7c15) >> 56) as usize ^ usize::from(address.0);
        let index = match self.recent_events[slot] {
            Some((known, index)) if known == address => index,
            _ => {
                let index = self.index_of(event);
                self.recent_events[slot] = Some((address, index));
                index
            }
        };
        let tally = &mut self.events[index];
        if tally.step == self.steps {
            return None;
        }
        (tally.count, tally.step) = (tally.count + 1, self.steps);
        tally.in_phase += u64::from(self.phase.contains(&self.now));
        Some(tally)
    }

    /// Returns the position of an event's tally, which it adds if the event is new.
    #[cold]
    fn index_of(&mut self, event: Event) -> usize {
        self.events.iter().position(|tally| tally.event == event).unwrap_or_else(|| {
            let (first, hash) = (self.now, content_hash(&event));
            self.events.push(Tally { event, count: 0, in_phase: 0, first, hash, step: u64::MAX });
            self.events.len() - 1
        })
    }

    /// Counts an event, and returns its share of the step's hash.
    fn hash_of(&mut self, event: Event) -> u64 {
        self.count(event).map_or(0, |tally| tally.hash)
    }

    #[inline(always)]
    fn add(&mut self, parts: (u8, u64, u64), moment: Moment) {
        let feature = content_hash(&parts);
        let slot = &mut self.recent[(feature % RECENT as u64) as usize];
        if *slot != feature && moment.at >= self.from && self.features.len() < FEATURES_MAX {
            *slot = feature;
            self.features.entry(feature).or_insert(moment);
        }
    }

    /// Applies a step's effects to `state`. Returns a hash of their kinds, and whether one is a role or a mark.
    fn apply(&mut self, step: &StepOutline<'_>, state: &mut NodeState, moment: Moment) -> (u64, bool) {
        let (mut kinds, mut is_notable) = (0, false);
        let is_of_server = self.system == System::Servers && self.phase.start <= moment.at;
        for effect in step.effects {
            match *effect {
                EffectOutline::Send { message, .. } if self.system.is_bare(message.kind) => {}
                EffectOutline::Send { to, message } => {
                    let receiver = self.nodes.get(to.index()).map_or(0, |node| node.group);
                    kinds ^= self.hash_of(Event::Sends(message.kind)).wrapping_mul(receiver | 1);
                }
                EffectOutline::Reply { is_done: true, .. } => kinds ^= self.hash_of(Event::Answers),
                EffectOutline::Arm { after } => self.timers |= 1 << after.0.max(1).ilog2(),
                EffectOutline::Sync => {
                    state.is_syncing = true;
                    kinds ^= if is_of_server { self.hash_of(Event::Syncs) } else { 0 };
                }
                EffectOutline::Log(line) if is_of_server && !is_continuation(line) => {
                    let Some(&Tally { hash, count, .. }) =
                        self.event_of(line).and_then(|event| self.count(event))
                    else {
                        continue;
                    };
                    self.add((0, hash, count.ilog2().into()), moment);
                    // The same line means something else on a leader than on a follower, or while a node is down.
                    let others = self.others(step.node, |other| other.role ^ u64::from(other.is_running));
                    self.add((4, hash ^ state.role, others), moment);
                }
                EffectOutline::Mark(name) => {
                    let Some(&Tally { hash, count, .. }) = self.count(Event::Mark(name)) else { continue };
                    (kinds, is_notable) = (kinds ^ hash, true);
                    self.add((0, hash, count.ilog2().into()), moment);
                }
                EffectOutline::Machine(MachineEvent::Task(task, TaskEvent::Overtakes(delayed))) => {
                    let [first, second] = [task, delayed]
                        .map(|task| content_hash(&TaskName { number: 0, ..*task }.to_string()));
                    self.add((5, first, second), moment);
                }
                EffectOutline::Status { role: name, epoch } => {
                    let role = content_hash(name);
                    if role != state.role {
                        (kinds, is_notable) = (kinds ^ self.hash_of(Event::Becomes(name)), true);
                    }
                    (state.role_name, state.role, state.epoch) = (Some(name), role, epoch);
                }
                _ => {}
            }
        }
        (kinds, is_notable)
    }

    /// Returns a set of bits: one for each distinct value of `bit` among the nodes other than `node`.
    fn others(&self, node: Peer, bit: impl Fn(&NodeState) -> u64) -> u64 {
        let others = self.nodes.iter().enumerate().filter(|(index, _)| *index != node.index());
        others.fold(0, |set, (_, other)| set | 1 << (bit(other) % 64))
    }
}

impl Outliner for Watcher {
    fn event(&mut self, at: Time, event: EventOutline) {
        if let Some(survey) = &mut self.survey {
            survey.event(at, event);
        }
        self.now = SimDuration(at.0);
        match event {
            EventOutline::Input { node, input } => {
                self.steps += 1;
                self.input = match input {
                    InputOutline::Boot => self.hash_of(Event::Boots),
                    InputOutline::Message(message) if self.system.is_bare(message.kind) => 5,
                    InputOutline::Message(message) => self.hash_of(Event::Receives(message.kind)),
                    InputOutline::Timer => 1,
                    InputOutline::Request => 2,
                    InputOutline::Synced => {
                        self.node(node).is_syncing = false;
                        3
                    }
                    InputOutline::Other => 4,
                };
            }
            EventOutline::Life { node, life } => {
                let state = self.node(node);
                state.is_running = matches!(life, ProcessEvent::Up | ProcessEvent::Resumed);
                if matches!(life, ProcessEvent::Crashed | ProcessEvent::Halted) {
                    state.is_syncing = false;
                    self.count(Event::Crashes);
                }
            }
            _ => {}
        }
    }

    fn step(&mut self, step: &StepOutline<'_>) {
        if let Some(survey) = &mut self.survey {
            survey.step(step);
        }
        let moment = Moment { at: SimDuration(step.at.0), node: step.node };
        let before = *self.node(step.node);
        let progress = step.progress.unwrap_or(before.progress);
        let mut state = NodeState { progress, is_running: true, ..before };
        let (effects, is_notable) = self.apply(step, &mut state, moment);
        let changes = (order(state.epoch, before.epoch), order(progress, before.progress));
        if self.system.has_sockets() && effects == 0 && changes == (1, 1) {
            *self.node(step.node) = state;
            return;
        }
        let hash = content_hash(&(before.role ^ before.group, self.input, effects, changes));
        state.last_step = hash;
        *self.node(step.node) = state;
        self.add((1, hash, before.last_step ^ u64::from(state.is_syncing)), moment);
        if self.nodes.len() <= NODES_MAX {
            let standing =
                |other: &NodeState| 3 * order(other.epoch, state.epoch) + order(other.progress, progress);
            self.add((2, hash, self.others(step.node, standing)), moment);
            if is_notable {
                let role = |other: &NodeState| other.role ^ u64::from(other.is_running);
                self.add((3, hash, self.others(step.node, role)), moment);
            }
        }
    }
}

/// Returns 0, 1 or 2 if `a` is less than, equal to or greater than `b`.
fn order(a: u64, b: u64) -> u64 {
    u64::from(a >= b) + u64::from(a > b)
}
