//! The index of a run's trace: its lines, their causes and fates, and the values that its messages carry.

mod answers;
mod capture;
mod faults;
mod line;
mod mentions;
mod relays;
mod states;

use std::cell::OnceCell;
use std::collections::BTreeMap;
use std::ops::Range;
use std::rc::Rc;

use checks::stats::summary::select_percentile;
use models::interface::exchanges::Logged;
use scenarios::format::schema::Scenario;
use sim_core::collections::FxIndexMap;
use sim_core::nodes::Status;
use sim_core::nodes::tasks::{TaskEvent, TaskName};
use sim_core::observers::trace::TraceLine;
use sim_core::records::{ProcessEvent, Record};
use sim_core::{SimDuration, Terminology, Time, Value};

use answers::Habits;
pub use faults::is_crash;
pub use line::{
    Event, Hop, Line, Lines, Parties, Party, actors_of, first_and_last, first_to_each, group_by,
    keep_largest, largest_group, largest_groups, peers_of,
};
use relays::Relays;
pub use relays::Service;
pub use states::{Belief, Probe, StateChange, States, is_nothing, view};

/// The trace of a run, or of the part of a long run around its failure. Numbers of type `u64` are ids of lines.
pub struct Index<'a> {
    pub scenario: &'a Scenario,
    pub record: &'a Record,
    pub terminology: Terminology,
    pub nodes: Vec<Rc<Party>>,
    /// Consecutive lines.
    pub lines: Vec<Line>,
    /// Whether the run goes on after the last line.
    pub is_cut: bool,
    pub states: States,
    /// The line of each injection by its fault and time, even outside `lines`.
    pub injections: BTreeMap<(usize, Time), u64>,
    /// The sends that carry each value.
    pub values: FxIndexMap<Value, Vec<u64>>,
    /// The sends that report a record's log and position.
    pub stored: BTreeMap<u64, (u32, u64)>,
    /// The sends that pass on a range of a log.
    pub ranges: Vec<(u64, u32, Range<u64>)>,
    /// The lines about async tasks.
    pub tasks: Vec<(u64, TaskName, TaskEvent)>,
    /// The sends that carry any value, in order.
    loaded: Vec<u64>,
    /// The lines of each operation, by its index in the history.
    operations: Vec<Vec<u64>>,
    /// The reply to each call.
    replies: BTreeMap<u64, u64>,
    /// For each [`Event::Input`] that acts on a single line, that line.
    inputs: BTreeMap<u64, u64>,
    relays: OnceCell<Relays>,
    habits: OnceCell<Habits>,
}

/// A line about an async task.
#[derive(Clone, Copy)]
pub struct TaskLine<'a> {
    pub line: &'a Line,
    pub task: TaskName,
    pub event: &'a TaskEvent,
}

pub fn median(mut numbers: Vec<u64>) -> u64 {
    select_percentile(&mut numbers, 0.5).unwrap_or(0)
}

impl Index<'_> {
    /// Returns whether the nodes are processes: programs or servers.
    pub fn has_processes(&self) -> bool {
        self.scenario.model.external().is_some()
    }

    pub fn has_servers(&self) -> bool {
        self.scenario.model.external().is_some_and(|model| model.has_servers())
    }

    pub fn has_programs(&self) -> bool {
        self.has_processes() && !self.has_servers()
    }

    /// Returns whether the trace has each write to a disk. The files of a process or an async node are outside the engine.
    pub fn shows_writes(&self) -> bool {
        !self.has_processes() && self.scenario.model.runtime().is_none()
    }

    /// Returns whether the model declares its calls and their replies.
    pub fn has_calls(&self) -> bool {
        self.scenario.model.get().capabilities().exchanges.is_some()
    }

    /// Returns whether the clients' operations have values that the nodes store.
    pub fn has_values(&self) -> bool {
        self.scenario.model.get().constants().values
    }

    pub fn line(&self, id: u64) -> Option<&Line> {
        self.lines.get(usize::try_from(id.checked_sub(self.lines.first()?.id)?).ok()?)
    }

    fn position(&self, line: &Line) -> usize {
        (line.id - self.lines[0].id) as usize
    }

    pub fn last(&self) -> &Line {
        &self.lines[self.lines.len() - 1]
    }

    pub fn before(&self, line: &Line) -> &[Line] {
        &self.lines[..self.position(line)]
    }

    pub fn after(&self, line: &Line) -> &[Line] {
        &self.lines[self.position(line) + 1..]
    }

    /// Returns the lines from one to another, both inclusive.
    pub fn between(&self, from: &Line, until: &Line) -> &[Line] {
        self.lines.get(self.position(from)..=self.position(until)).unwrap_or_default()
    }

    /// Returns the lines from one time to another, both inclusive.
    pub fn during(&self, from: Time, until: Time) -> &[Line] {
        let rest = &self.lines[self.lines.partition_point(|line| line.at < from)..];
        &rest[..rest.partition_point(|line| line.at <= until)]
    }

    pub fn of_operation(&self, index: usize) -> Vec<&Line> {
        self.operations[index].iter().filter_map(|id| self.line(*id)).collect()
    }

    /// Returns the messages to other nodes that carry a value.
    pub fn carriers(&self, value: &Value) -> Vec<&Line> {
        let ids = self.values.get(value).into_iter().flatten();
        ids.filter_map(|id| self.line(*id)).filter(|line| line.is_send()).collect()
    }

    pub fn task_lines(&self) -> impl DoubleEndedIterator<Item = TaskLine<'_>> {
        self.tasks
            .iter()
            .filter_map(|(id, task, event)| Some(TaskLine { line: self.line(*id)?, task: *task, event }))
    }

    pub fn carries_a_value(&self, sent: &Line) -> bool {
        self.loaded.binary_search(&sent.id).is_ok()
    }

    pub fn cause(&self, line: &Line) -> Option<&Line> {
        self.line(*self.inputs.get(&line.cause).unwrap_or(&line.cause))
    }

    /// Returns the lines that the handler of an effect acts on. A program may handle several at once.
    pub fn inputs_of<'a>(&'a self, effect: &'a Line) -> Lines<'a> {
        /// No program gathers more lines than this for one handler.
        const GATHERED_MAX: usize = 1_000;
        match self.cause(effect) {
            Some(handler) if handler.event == Event::Input => {
                let recent = self.before(handler).iter().rev().take(GATHERED_MAX);
                let mut inputs = Vec::from_iter(recent.filter(|line| line.fate == handler.id));
                inputs.retain(|line| line.is_arrival() || line.is_request());
                inputs.reverse();
                inputs
            }
            handler => Vec::from_iter(handler),
        }
    }

    /// Iterates over a line and its chain of causes, latest first.
    pub fn causes<'a>(&'a self, line: &'a Line) -> impl Iterator<Item = &'a Line> {
        std::iter::successors(Some(line), |line| self.cause(line))
    }

    /// Like [`Index::causes`], as far as a timer, which may serve other requests than the one that set it.
    pub fn chain<'a>(&'a self, line: &'a Line) -> Vec<&'a Line> {
        /// Two nodes that always answer each other make a chain as long as the run.
        const LINKS_MAX: usize = 64;
        let earlier =
            |link: &&Line| self.cause(link).filter(|_| !link.is_timer() && link.event != Event::Input);
        std::iter::successors(Some(line), earlier).take(LINKS_MAX).collect()
    }

    pub fn fate(&self, line: &Line) -> Option<&Line> {
        self.line(line.fate)
    }

    /// Returns the line at which a message, request or reply first arrives.
    pub fn arrival(&self, sent: &Line) -> Option<&Line> {
        self.fate(sent).filter(|fate| !fate.is_lost())
    }

    pub fn loss(&self, sent: &Line) -> Option<&Line> {
        self.fate(sent).filter(|fate| fate.is_lost())
    }

    /// Iterates over the effects of a handler, with those that it defers to an [`Event::Input`].
    pub fn effects<'a>(&'a self, handler: &'a Line) -> impl Iterator<Item = &'a Line> {
        let deferred = self.fate(handler).filter(|fate| fate.event == Event::Input);
        let own = |step: &'a Line| self.after(step).iter().take_while(|line| line.cause == step.id);
        [handler].into_iter().chain(deferred).flat_map(own)
    }

    pub fn marks<'a>(&'a self, handler: &'a Line) -> Vec<&'a Line> {
        self.effects(handler).filter(|line| line.is_mark()).collect()
    }

    /// Returns the first delivery of a message, if `arrival` is a further one.
    pub fn original_of(&self, arrival: &Line) -> Option<&Line> {
        let sent = self.cause(arrival).filter(|sent| sent.is_send() && arrival.is_arrival())?;
        self.arrival(sent).filter(|first| *first < arrival && first.who == arrival.who)
    }

    /// Returns the latest arrival that has overtaken `arrival` on its link.
    pub fn overtaker_of(&self, arrival: &Line) -> Option<&Line> {
        let sent = self.cause(arrival).filter(|sent| sent.is_send() && arrival.is_arrival())?;
        let overtakes = |other: &&Line| other.link() == arrival.link() && other.cause > arrival.cause;
        self.between(sent, arrival).iter().filter(|line| line.is_arrival()).rfind(overtakes)
    }

    /// Returns the line with a node's status at the end of a handler, unless its process has ended since.
    pub fn status_line<'a>(&'a self, step: &'a Line) -> Option<&'a Line> {
        let own = self
            .before(step)
            .iter()
            .chain(Vec::from_iter(self.effects(step)))
            .filter(|line| line.who == step.who);
        own.rev().take_while(|line| !line.is_down()).find(|line| line.status().is_some())
    }

    pub fn status_at(&self, step: &Line) -> Option<Status> {
        self.status_line(step)?.status()
    }

    /// Returns the next end of the process in which a line happens.
    pub fn next_down(&self, line: &Line) -> Option<&Line> {
        self.after(line).iter().find(|other| other.is_down() && other.who == line.who)
    }

    pub fn restart_after(&self, down: &Line) -> Option<&Line> {
        self.after(down).iter().find(|line| line.event == Event::Boot && line.who == down.who)
    }

    /// Returns the nodes whose messages reach `node` among `lines`, of those that are also sent there.
    pub fn heard_by<'a>(&self, node: &Party, lines: &'a [Line]) -> Parties<'a> {
        let arrivals = lines.iter().filter(|line| line.who.id == node.id && line.is_arrival());
        arrivals.filter(|line| self.cause(line) >= lines.first()).map(|line| &*line.peer).collect()
    }

    /// Says what a line of a log is.
    pub fn logged<'a>(&self, log: &'a Line) -> Logged<'a> {
        let exchanges = self.scenario.model.get().capabilities().exchanges;
        exchanges.map_or(Logged::Own, |model| model.logged(&log.text))
    }

    /// Returns whether a node logs words of its own at a line.
    pub fn is_own_log(&self, line: &Line) -> bool {
        line.event == Event::Log && self.logged(line) == Logged::Own
    }

    /// Returns whether a line is a mark, and neither a step of an election nor an action of the platform.
    pub fn is_plain(&self, line: &Line) -> bool {
        line.is_mark() && !self.terminology.is_election_mark(line.name) && !self.is_action(line)
    }

    pub fn is_action(&self, line: &Line) -> bool {
        line.is_mark() && self.terminology.action_of(line.name).is_some()
    }

    /// Returns whether a plain mark occurs for fewer than a tenth of the operations.
    pub fn is_rare(&self, line: &Line) -> bool {
        let is_few = |count: &u64| *count <= (self.record.history.entries.len() as u64 / 10).max(5);
        self.is_plain(line) && self.record.marks.get(line.name).is_none_or(is_few)
    }

    /// Returns the median latency of the successful operations.
    pub fn usual_latency(&self) -> SimDuration {
        let served = self.record.history.entries.iter().filter(|entry| entry.is_ok());
        SimDuration(median(served.map(|entry| entry.completed.since(entry.invoked).0).collect()))
    }

    pub fn is_down(&self, node: &Party, at: Time) -> bool {
        let last = self.record.lives.iter().rfind(|change| change.node == node.id && change.at <= at);
        last.is_some_and(|change| matches!(change.life, ProcessEvent::Crashed | ProcessEvent::Halted))
    }

    /// Returns the other nodes of a node's group.
    pub fn siblings(&self, node: &Party) -> Parties<'_> {
        self.nodes
            .iter()
            .map(Rc::as_ref)
            .filter(|other| other.id != node.id && other.group == node.group)
            .collect()
    }

    pub fn trace_line(&self, line: &Line) -> TraceLine {
        let operation = line.operation.filter(|_| matches!(line.event, Event::Invoke | Event::Completed));
        TraceLine {
            id: line.id,
            cause: Some(line.cause).filter(|cause| *cause > 0),
            operation: operation.map(|index| self.record.history.entries[index as usize].invoked_index),
            at: line.at,
            who: line.who.name.clone(),
            what: line.what,
            peer: line.peer.name.clone(),
            text: line.text.to_string(),
        }
    }
}
