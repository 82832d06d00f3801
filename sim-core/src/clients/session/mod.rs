//! State of all clients in a run: their processes and pending operations. A process is a logical thread of a client
//! that runs one operation at a time.

pub(crate) mod refine;
mod routing;
mod rules;

use std::collections::BTreeMap;
use std::hint::cold_path;
use std::ops::Range;

use crate::clients::ClientConfig;
use crate::clients::hot_key::HotKey;
use crate::clients::load::Load;
use crate::clients::middleware::{Layers, OperationTokens};
use crate::clients::operation::Op;
use crate::clients::route::Router;
use crate::clients::script::{self, Scripted};
use crate::clients::timeouts::{Attempt, PendingTimeout, TimeoutList, TimeoutSlot};
use crate::clients::unique_values::UniqueValues;
use crate::clients::workload::Generator;
use crate::collections::int_index::IntIndex;
use crate::env::random::{Purpose, Rng, Streams};
use crate::nodes::consistency_level::ConsistencyLevel;
use crate::nodes::{Reply, RequestId, Token};
use crate::policy::failures::FailureRules;
use crate::policy::{Guards, PolicyAction, Token as Layered};
use crate::records::history::{Answer, Entry, Outcome};
use crate::types::peer::Peer;
use crate::types::time::{SimDuration, Time};
use crate::types::value::{Call, Key, Operation, Value};

/// The state of all clients in a run.
pub(crate) struct Clients {
    groups: Vec<Group>,
    list: Vec<Client>,
    streams: Streams,
    pub(super) skews: Vec<HotKey>,
    /// See [`crate::Node::ONE_TOKEN`].
    pub(crate) one_token: bool,
    pub(crate) refiner: Option<Box<dyn refine::Refiner>>,
    /// False if no group has rules. Each failed attempt asks for them several times.
    has_rules: bool,
}

struct Group {
    config: ClientConfig,
    /// `None` if no rule is set.
    rules: Option<FailureRules>,
    generator: Generator,
    start: Time,
    stop: Time,
    /// Timeouts of the group's clients.
    timeouts: TimeoutList,
    /// Index of the group's first client.
    first: usize,
    /// Generator of the unique values that the group's clients write.
    unique: UniqueValues,
    /// The scripted operations of each client in the group, if the load is a script.
    script: Option<Vec<Vec<Scripted>>>,
}

/// The state of one client.
pub(crate) struct Client {
    group: usize,
    /// Number of operations invoked so far.
    issued: u64,
    router: Router,
    pub(crate) seq: u32,
    processes: Vec<Process>,
    /// Indexes of idle processes in `processes`.
    idle: Vec<u32>,
    /// For each key, the history index of the operation in which the client last saw that key's value. Tracked only if
    /// the workload needs it.
    last_seen: IntIndex,
    /// Like `last_seen`, for a model with a single object and no keys.
    last_seen_keyless: Option<u32>,
    /// Policies that each attempt must pass.
    pub(crate) guards: Guards,
    /// Policy layers, if the client has any.
    pub(crate) layers: Option<Box<Layers>>,
    /// Number of pending operations.
    pub(crate) in_flight: u32,
    /// Number of pending operations for which `is_retrying` is true.
    retries: u32,
}

#[derive(Default)]
struct Process {
    serial: u32,
    op: Option<Op>,
    /// For each key, the token from the latest reply, which the process sends back with its next request for that key.
    tokens: BTreeMap<Option<Key>, Token>,
}

impl Clients {
    pub(crate) fn new(
        configs: Vec<ClientConfig>,
        stop_at: SimDuration,
        contacts: &Range<u32>,
        streams: &Streams,
    ) -> Clients {
        let mut list = Vec::new();
        let mut groups = Vec::new();
        let unique = UniqueValues::for_groups(&configs);
        for ((group, config), unique) in configs.into_iter().enumerate().zip(unique) {
            let first = list.len();
            for _ in 0..config.count {
                let index = list.len() as u32;
                let mut rng = streams.block(Purpose::Policy, u64::from(Peer::client(index).raw()), u64::MAX);
                list.push(Client {
                    group,
                    issued: 0,
                    router: Router::new(config.routing, index, contacts, &mut rng),
                    seq: 0,
                    processes: Vec::new(),
                    idle: Vec::new(),
                    last_seen: IntIndex::default(),
                    last_seen_keyless: None,
                    guards: Guards::new(&config.retry.guards),
                    layers: Layers::new(&config.policies),
                    in_flight: 0,
                    retries: 0,
                });
            }
            let stop = config.stop.unwrap_or(stop_at).min(stop_at);
            let generator = Generator::new(config.workload.clone());
            let start = Time::ZERO + config.start;
            let timeouts = TimeoutList::default();
            let script = match &config.load {
                Load::Script(steps) => Some(script::by_client(steps, config.count)),
                _ => None,
            };
            let stop = Time::ZERO + stop;
            groups.push(Group {
                config,
                rules: None,
                generator,
                start,
                stop,
                timeouts,
                first,
                unique,
                script,
            });
        }
        Clients {
            groups,
            list,
            streams: streams.clone(),
            skews: Vec::new(),
            one_token: false,
            refiner: None,
            has_rules: false,
        }
    }

    pub(crate) fn len(&self) -> usize {
        self.list.len()
    }

    pub(super) fn generators(&self) -> impl Iterator<Item = &Generator> {
        self.groups.iter().map(|group| &group.generator)
    }

    #[inline]
    pub(crate) fn client(&mut self, client: usize) -> &mut Client {
        &mut self.list[client]
    }

    #[inline]
    fn group(&self, client: usize) -> &Group {
        &self.groups[self.list[client].group]
    }

    #[inline]
    pub(crate) fn config(&self, client: usize) -> &ClientConfig {
        &self.group(client).config
    }

    #[inline]
    fn workload_rng(&self, client: usize, block: u64) -> Rng {
        self.streams.block(Purpose::Workload, u64::from(Peer::client(client as u32).raw()), block)
    }

    /// Returns the random stream that policies use for one attempt of operation `number`.
    #[inline]
    pub(crate) fn policy_rng(&self, client: usize, number: u64, attempt: u32) -> Rng {
        let block = (number << 10) | u64::from(attempt.min(1023));
        self.streams.block(Purpose::Policy, u64::from(Peer::client(client as u32).raw()), block)
    }

    /// Returns the next operation of a scripted client.
    #[inline]
    fn scripted(&self, client: usize) -> Option<&Scripted> {
        let group = self.group(client);
        let script = group.script.as_ref()?;
        cold_path();
        script.get(client - group.first)?.get(self.list[client].issued as usize)
    }

    /// Returns the time of a client's first operation, if any.
    pub(crate) fn first_arrival(&self, client: usize) -> Option<Time> {
        let group = self.group(client);
        if group.script.is_some() {
            return self.next_arrival(client, group.start);
        }
        let at = group.start + group.config.load.first_gap(&mut self.workload_rng(client, 0));
        (at < group.stop).then_some(at)
    }

    /// Returns the time of a client's next operation, or `None` if the client stops before then.
    #[inline(always)]
    pub(crate) fn next_arrival(&self, client: usize, now: Time) -> Option<Time> {
        let group = self.group(client);
        if group.script.is_some() {
            cold_path();
            let at = group.start + self.scripted(client)?.at;
            return (at < group.stop).then_some(at.max(now));
        }
        let issued = self.list[client].issued;
        let gap =
            group.config.load.gap(&mut self.workload_rng(client, 2 * issued), issued, now.since(group.start));
        let at = now + gap;
        (at < group.stop).then_some(at)
    }

    #[inline]
    pub(crate) fn is_open_loop(&self, client: usize) -> bool {
        !matches!(self.config(client).load, Load::Closed { .. })
    }

    /// Generates a client's next operation. Returns its sequence number, the operation and its consistency level.
    #[inline(always)]
    pub(crate) fn next_operation(
        &mut self,
        client: usize,
        history: &[Entry],
    ) -> (u64, Operation, Option<ConsistencyLevel>) {
        let step = self.scripted(client).cloned();
        let number = step.as_ref().and_then(|step| step.rng_index).unwrap_or(self.list[client].issued);
        let mut rng = self.workload_rng(client, 2 * number + 1);
        let unique = self.group(client).unique.value(client, number);
        let Client { last_seen: seen, last_seen_keyless: seen_single, group, .. } = &self.list[client];
        let skewed =
            if self.skews.is_empty() || step.is_some() { None } else { self.skewed(*group, client, number) };
        let lookup = |key: Option<Key>| {
            let key = skewed.map_or(key, |(_, key)| key);
            let seen_at = key.map_or(*seen_single, |key| seen.get(key.0));
            seen_at
                .and_then(|seen_at| revealed_value(history.get(seen_at as usize)?))
                .cloned()
                .unwrap_or_default()
        };
        let group = self.group(client);
        let stated = step.as_ref().and_then(|step| step.operation).or(skewed.map(|(ask, _)| ask));
        let mut operation = group.generator.operation(&mut rng, unique, stated, lookup);
        if let Some((_, key)) = skewed
            && operation.key.is_some()
        {
            operation.key = key;
        }
        if step.is_some() || self.refiner.is_some() {
            operation = self.adjust(operation, (client, number), step, history);
        }
        let level = self.config(client).consistency.draw(&operation.call, &mut rng);
        self.list[client].issued += 1;
        (number, operation, level)
    }

    /// Takes an idle process, or adds one.
    #[inline(always)]
    pub(crate) fn take_process(&mut self, client: usize) -> u32 {
        let state = &mut self.list[client];
        state.idle.pop().unwrap_or_else(|| {
            cold_path();
            state.processes.push(Process::default());
            (state.processes.len() - 1) as u32
        })
    }

    /// Replaces the random streams of one client, or of all clients if `client` is `None`, with those of `other`.
    pub(crate) fn reseed(&mut self, client: Option<Peer>, other: &Streams) {
        match client {
            Some(client) => {
                let purposes = [Purpose::Workload, Purpose::Policy];
                self.streams.replace(&purposes, u64::from(client.raw()), other);
            }
            None => self.streams.replace_all(other),
        }
    }

    /// Returns the process id used in the history, which is unique across all clients.
    #[inline]
    pub(crate) fn process_id(&self, client: usize, process: u32) -> u32 {
        client as u32 + self.list.len() as u32 * process
    }

    /// Splits a process id into the client index and the process index. The inverse of `process_id`.
    #[inline]
    pub(crate) fn owner(&self, id: u32) -> (usize, u32) {
        let count = self.list.len() as u32;
        ((id % count) as usize, id / count)
    }

    #[inline(always)]
    pub(crate) fn begin(&mut self, client: usize, process: u32, op: impl FnOnce() -> Op) -> u32 {
        let state = &mut self.list[client];
        state.in_flight += 1;
        let inside = state.layers.is_some();
        let process = &mut state.processes[process as usize];
        process.serial += 1;
        assert!(process.op.is_none(), "a process does one thing after another");
        // The slot was `None`. Forgetting it avoids drop code and lets the compiler build the `Op` in place.
        std::mem::forget(process.op.replace(op()));
        if inside && let Some(op) = &mut process.op {
            cold_path();
            op.tokens = Some(Box::default());
        }
        process.serial
    }

    /// Returns the process's pending operation if its serial number is `serial`.
    #[inline]
    pub(crate) fn op(&mut self, client: usize, process: u32, serial: u32) -> Option<&mut Op> {
        let process = self.list[client].processes.get_mut(process as usize)?;
        if process.serial == serial { process.op.as_mut() } else { None }
    }

    /// Returns true if `attempt` is its operation's latest and the client is still waiting for it. Once false, the
    /// result stays false.
    #[inline]
    pub(crate) fn is_waited_for(&self, attempt: Attempt) -> bool {
        let (client, process) = self.owner(attempt.process);
        let op = self.op_of(client, process, attempt.serial);
        op.is_some_and(|op| op.attempt == attempt.number && !op.between_attempts)
    }

    /// Returns true if an earlier attempt may already have taken effect when the client sent request `id`.
    #[inline]
    pub(crate) fn may_be_duplicate(&self, id: &RequestId) -> bool {
        id.attempt > 1 && {
            cold_path();
            let (client, process) = self.owner(id.process);
            !self.op_of(client, process, id.serial).is_some_and(|op| op.is_clean_attempt(id.attempt))
        }
    }

    /// Returns the index of a client's group.
    #[inline]
    pub(crate) fn group_of(&self, client: usize) -> usize {
        self.list[client].group
    }

    /// Adds a timeout to a client group's list.
    #[inline(always)]
    pub(crate) fn add_timeout(&mut self, group: usize, timeout: PendingTimeout) -> TimeoutSlot {
        if self.groups[group].timeouts.is_full() {
            self.purge_timeouts(group);
        }
        self.groups[group].timeouts.add(timeout)
    }

    #[cold]
    #[inline(never)]
    fn purge_timeouts(&mut self, group: usize) {
        let mut timeouts = std::mem::take(&mut self.groups[group].timeouts);
        timeouts.purge(|attempt| self.is_waited_for(attempt));
        self.groups[group].timeouts = timeouts;
    }

    /// Removes a client group's expired timeout. Returns the attempt that timed out, and the next timeout whose attempt
    /// the client still waits for.
    pub(crate) fn pop_timeout(&mut self, group: usize) -> (Option<Attempt>, Option<PendingTimeout>) {
        let mut timeouts = std::mem::take(&mut self.groups[group].timeouts);
        let due = timeouts.pop_expired(|attempt| self.is_waited_for(attempt));
        self.groups[group].timeouts = timeouts;
        due
    }

    /// Returns an operation's tokens in its client's policy stack.
    pub(crate) fn op_tokens(
        &mut self,
        client: usize,
        process: u32,
        serial: u32,
    ) -> Option<&mut OperationTokens> {
        self.op(client, process, serial)?.tokens.as_deref_mut()
    }

    /// Returns true if the client's policy stack is waiting for an attempt of this operation.
    pub(crate) fn awaits(&self, client: usize, process: u32, serial: u32) -> bool {
        let inside = || Some((self.list[client].layers.as_ref()?, self.op_of(client, process, serial)?));
        inside()
            .is_some_and(|(layers, op)| op.tokens.as_ref().is_some_and(|tokens| tokens.awaits(&layers.stack)))
    }

    /// Returns the token of attempt `number` if the policy stack is still waiting for it.
    pub(crate) fn awaited_token(
        &self,
        client: usize,
        process: u32,
        serial: u32,
        number: u32,
    ) -> Option<Layered> {
        let token = self.op_of(client, process, serial)?.tokens.as_ref()?.attempt(number)?;
        self.list[client].layers.as_ref().filter(|layers| layers.stack.is_live(token)).map(|_| token)
    }

    /// Records that the client sent an attempt that its policy stack requested.
    pub(crate) fn record_layered_send(
        &mut self,
        client: usize,
        process: u32,
        serial: u32,
        number: u32,
        token: Layered,
    ) {
        let Client { layers, processes, .. } = &mut self.list[client];
        let state = processes.get_mut(process as usize).filter(|state| state.serial == serial);
        let inside = state.and_then(|state| state.op.as_mut()).and_then(|op| op.tokens.as_mut());
        if let (Some(inside), Some(layers)) = (inside, layers) {
            inside.sent(number, token, &layers.stack);
        }
    }

    /// Pops the next action that a client's policy stack requested.
    pub(crate) fn next_action(&mut self, client: usize) -> Option<PolicyAction> {
        self.list[client].layers.as_mut()?.acts.next_action().map(|(_, act)| act)
    }

    #[inline]
    fn op_of(&self, client: usize, process: u32, serial: u32) -> Option<&Op> {
        let process = self.list[client].processes.get(process as usize)?;
        if process.serial == serial { process.op.as_ref() } else { None }
    }

    /// Ends an operation. The process is reused only if `known` is true, meaning that the outcome is definite.
    #[inline(always)]
    pub(crate) fn end(&mut self, client: usize, process: u32, known: bool) {
        let state = &mut self.list[client];
        let op = &mut state.processes[process as usize].op;
        state.retries -= u32::from(op.as_ref().is_some_and(|op| op.is_retrying));
        *op = None;
        state.in_flight -= 1;
        if known {
            state.idle.push(process);
        }
    }

    /// Returns the requests to `node` that clients are still waiting for. For a hedged request, only the latest copy
    /// counts.
    pub(crate) fn waiting_for(&self, node: Peer) -> Vec<RequestId> {
        let clients = self.list.iter().enumerate();
        clients
            .flat_map(|(client, state)| {
                let processes = state.processes.iter().enumerate();
                processes.filter_map(move |(index, process)| {
                    let op = process.op.as_ref().filter(|op| op.target == node && !op.between_attempts)?;
                    let name = self.process_id(client, index as u32);
                    let (client, serial) = (Peer::client(client as u32), process.serial);
                    Some(RequestId { client, process: name, serial, attempt: op.attempt })
                })
            })
            .collect()
    }

    /// Returns the token that the process must send with its next request for `key`.
    #[inline]
    pub(crate) fn token(&self, client: usize, process: u32, key: Option<Key>) -> Option<Token> {
        self.list[client]
            .processes
            .get(process as usize)?
            .tokens
            .get(&key.filter(|_| !self.one_token))
            .cloned()
    }

    /// Stores a token from a reply, to be sent with the process's next request for `key`.
    #[inline]
    pub(crate) fn store_token(&mut self, client: usize, process: u32, key: Option<Key>, token: Token) {
        let key = key.filter(|_| !self.one_token);
        self.list[client].processes[process as usize].tokens.insert(key, token);
    }

    /// Iterates over all pending operations, ordered by client and process.
    pub(crate) fn pending(&self) -> impl Iterator<Item = &Op> {
        self.list.iter().flat_map(|client| client.processes.iter().filter_map(|process| process.op.as_ref()))
    }

    /// Records which history entry last revealed the value of the operation's key, if the workload needs it.
    #[inline(always)]
    pub(crate) fn record_seen(&mut self, client: usize, (index, entry): (usize, &Entry), answer: &Answer) {
        if !self.group(client).generator.needs_last_seen
            || value_revealed_by(&entry.operation.call, answer).is_none()
        {
            return;
        }
        let (key, index) = (entry.operation.key, index as u32);
        let client = &mut self.list[client];
        match key {
            Some(key) => client.last_seen.set(key.0, index),
            None => client.last_seen_keyless = Some(index),
        }
    }

    /// Returns the size of a request in bytes.
    #[inline]
    pub(crate) fn request_bytes(&self, client: usize, is_read_only: bool) -> u32 {
        let values = if is_read_only { 0 } else { self.group(client).generator.value_bytes() };
        values.saturating_add(64)
    }

    /// Returns the size of a reply in bytes.
    #[inline(always)]
    pub(crate) fn reply_bytes(&self, client: usize, reply: &Reply) -> u32 {
        let (answer, token) = match reply {
            Reply::Done(answer) => (Some(answer), 0),
            Reply::Told(answer, token) => (Some(answer), token.len() as u32),
            _ => (None, 0),
        };
        let carries = matches!(answer, Some(Answer::Value(Value::Int(_) | Value::Text(_) | Value::List(_))));
        let value = if carries { self.group(client).generator.value_bytes() } else { 0 };
        value.saturating_add(32 + token)
    }
}

/// Returns the object's value as revealed by a history entry, if the operation succeeded.
fn revealed_value(entry: &Entry) -> Option<&Value> {
    match &entry.outcome {
        Outcome::Ok(answer) => value_revealed_by(&entry.operation.call, answer),
        Outcome::Failed(_) | Outcome::Unknown(_) => None,
    }
}

/// Returns the object's value as revealed by a call and its reply. For a lock, the value says whether this client holds
/// it.
#[inline]
fn value_revealed_by<'a>(call: &'a Call, answer: &'a Answer) -> Option<&'a Value> {
    match (call, answer) {
        (Call::Read, Answer::Value(value)) | (Call::Write(value), _) => Some(value),
        (Call::Cas { to, .. }, Answer::Value(Value::Bool(true))) => Some(to),
        (Call::Release, _) | (Call::Acquire, Answer::Value(Value::Bool(false))) => Some(&Value::Bool(false)),
        (Call::Acquire, _) => Some(&Value::Bool(true)),
        _ => None,
    }
}
