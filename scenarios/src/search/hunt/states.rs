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
use std::ops::{ControlFlow, Range};

use sim_core::__private::{
    AnyNode, Effect, EngineNode, MachineEvent, NodeInput, ProcessEvent, SimEvent, Step, TaskEvent, TaskName,
    content_hash,
};
use sim_core::{Fingerprint, Observer, Peer, Reply, SimDuration, Time, Violation};

use super::coverage::Feature;
use super::survey::Survey;
use super::system::{System, faults_from};
use super::templates::{is_continuation, template};
use crate::format::schema::Scenario;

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
    pub(super) features: BTreeMap<Feature, Moment>,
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
}

impl Watcher {
    /// `groups` has a hash of the group of each node, or is empty.
    pub(super) fn new(scenario: &Scenario, from: SimDuration, groups: &[u64]) -> Watcher {
        Watcher {
            features: BTreeMap::new(),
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

    fn node(&mut self, node: Peer) -> &mut NodeState {
        if self.nodes.len() <= node.index() {
            self.nodes.resize(node.index() + 1, NodeState::default());
        }
        &mut self.nodes[node.index()]
    }

    /// Counts an event once per step, and returns its tally if this step had no such event before.
    fn count(&mut self, event: Event) -> Option<&Tally> {
        let index = self.events.iter().position(|tally| tally.event == event).unwrap_or_else(|| {
            self.events.push(Tally {
                event,
                count: 0,
                in_phase: 0,
                first: self.now,
                hash: content_hash(&event),
                step: u64::MAX,
            });
            self.events.len() - 1
        });
        let tally = &mut self.events[index];
        if tally.step == self.steps {
            return None;
        }
        (tally.count, tally.step) = (tally.count + 1, self.steps);
        tally.in_phase += u64::from(self.phase.contains(&self.now));
        Some(tally)
    }

    /// Counts an event, and returns its share of the step's hash.
    fn hash_of(&mut self, event: Event) -> u64 {
        self.count(event).map_or(0, |tally| tally.hash)
    }

    fn add(&mut self, parts: (u8, u64, u64), moment: Moment) {
        let feature = content_hash(&parts);
        let slot = &mut self.recent[(feature % RECENT as u64) as usize];
        if *slot != feature && moment.at >= self.from && self.features.len() < FEATURES_MAX {
            *slot = feature;
            self.features.entry(feature).or_insert(moment);
        }
    }

    /// Applies a step's effects to `state`. Returns a hash of their kinds, and whether one is a role or a mark.
    fn apply(&mut self, step: &Step<'_, AnyNode>, state: &mut NodeState, moment: Moment) -> (u64, bool) {
        let (mut kinds, mut is_notable) = (0, false);
        let is_of_server = self.system == System::Servers && self.phase.start <= moment.at;
        for effect in step.effects {
            match effect {
                Effect::Send { message, .. } if self.system.is_bare(AnyNode::kind(message)) => {}
                Effect::Send { to, message } => {
                    let receiver = self.nodes.get(to.index()).map_or(0, |node| node.group);
                    kinds ^= self.hash_of(Event::Sends(AnyNode::kind(message))).wrapping_mul(receiver | 1);
                }
                Effect::Reply { reply: Reply::Done(_) | Reply::Told(..), .. } => {
                    kinds ^= self.hash_of(Event::Answers);
                }
                Effect::Arm { after, .. } => self.timers |= 1 << after.0.max(1).ilog2(),
                Effect::Sync(_) => {
                    state.is_syncing = true;
                    kinds ^= if is_of_server { self.hash_of(Event::Syncs) } else { 0 };
                }
                Effect::Log(line) if is_of_server && !is_continuation(line) => {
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
                Effect::Mark(name) => {
                    let Some(&Tally { hash, count, .. }) = self.count(Event::Mark(name)) else { continue };
                    (kinds, is_notable) = (kinds ^ hash, true);
                    self.add((0, hash, count.ilog2().into()), moment);
                }
                Effect::Machine(event) => {
                    if let MachineEvent::Task(task, TaskEvent::Overtakes(delayed)) = &**event {
                        let [first, second] = [task, delayed]
                            .map(|task| content_hash(&TaskName { number: 0, ..*task }.to_string()));
                        self.add((5, first, second), moment);
                    }
                }
                Effect::Status(status) => {
                    let role = content_hash(status.role);
                    if role != state.role {
                        (kinds, is_notable) = (kinds ^ self.hash_of(Event::Becomes(status.role)), true);
                    }
                    (state.role_name, state.role, state.epoch) = (Some(status.role), role, status.epoch);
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

impl Observer<AnyNode> for Watcher {
    fn on_engine_event(
        &mut self,
        at: Time,
        fingerprint: Fingerprint,
        event: &SimEvent<'_, AnyNode>,
    ) -> ControlFlow<Violation> {
        if let Some(survey) = &mut self.survey {
            survey.on_engine_event(at, fingerprint, event)?;
        }
        self.now = SimDuration(at.0);
        match event {
            SimEvent::Work { node, work } => {
                self.steps += 1;
                self.input = match work {
                    NodeInput::Boot => self.hash_of(Event::Boots),
                    NodeInput::Message { message, .. } if self.system.is_bare(AnyNode::kind(message)) => 5,
                    NodeInput::Message { message, .. } => {
                        self.hash_of(Event::Receives(AnyNode::kind(message)))
                    }
                    NodeInput::Timer(_) => 1,
                    NodeInput::Request(_) => 2,
                    NodeInput::Synced(..) => {
                        self.node(*node).is_syncing = false;
                        3
                    }
                    _ => 4,
                };
            }
            SimEvent::Life { node, life } => {
                let state = self.node(*node);
                state.is_running = matches!(life, ProcessEvent::Up | ProcessEvent::Resumed);
                if matches!(life, ProcessEvent::Crashed | ProcessEvent::Halted) {
                    state.is_syncing = false;
                    self.count(Event::Crashes);
                }
            }
            _ => {}
        }
        ControlFlow::Continue(())
    }

    fn on_engine_step(&mut self, step: &Step<'_, AnyNode>) -> ControlFlow<Violation> {
        if let Some(survey) = &mut self.survey {
            survey.on_engine_step(step)?;
        }
        let moment = Moment { at: SimDuration(step.at.0), node: step.node };
        let before = *self.node(step.node);
        let progress = step.states.get(step.node).map_or(before.progress, EngineNode::progress);
        let mut state = NodeState { progress, is_running: true, ..before };
        let (effects, is_notable) = self.apply(step, &mut state, moment);
        let changes = (order(state.epoch, before.epoch), order(progress, before.progress));
        if self.system.has_sockets() && effects == 0 && changes == (1, 1) {
            *self.node(step.node) = state;
            return ControlFlow::Continue(());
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
        ControlFlow::Continue(())
    }
}

/// Returns 0, 1 or 2 if `a` is less than, equal to or greater than `b`.
fn order(a: u64, b: u64) -> u64 {
    u64::from(a >= b) + u64::from(a > b)
}
