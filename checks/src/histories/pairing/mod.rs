//! Builds a history from events by pairing each completion with its invocation.
//!
//! A completion without an invocation is treated as having begun before every other operation. Elle's tests and
//! excerpts of longer histories contain such completions. If a process invokes a new operation while an earlier one is
//! pending, the earlier one's outcome becomes unknown. Transactions are the exception: several can be pending, and
//! their completions are matched by their steps.
//!
//! It is an error if a completion's function or key differs from its invocation's, or if a process has more completions
//! than invocations.

mod completion;
mod fast_path;
pub(crate) mod finish;
mod missing_process;
pub(crate) mod order;
mod pending;

use indexmap::IndexMap;
use sim_core::{Call, Entry, Key, MicroOp, Operation, Outcome, Reason, Time};

use super::calls;
use super::calls::{Function, Payload};
use super::clock::Clock;
use super::dialect::Dialect;
use super::event::{Event, KeyField, Kind, NODE, Process};
use super::independent_keys::{Evidence, Tuples, evidence};
use super::keys::KeyTable;
use super::method::Method;
use super::repairs::Repairs;
use super::syntax::scan::ParseError;
use super::syntax::value::Datum;
use completion::{apply_completion, lacks_result};
use missing_process::MissingProcess;
use order::{OrderTracker, SortField};
use pending::Clients;

/// A history under construction.
pub(crate) struct HistoryBuilder {
    pub(crate) dialect: Dialect,
    pub(crate) keys: KeyTable,
    pub(crate) tuples: Tuples,
    pub(crate) entries: Vec<Entry>,
    /// Completions that have no invocation.
    pub(crate) orphans: Vec<Entry>,
    pub(crate) clients: Clients,
    pub(crate) position: u64,
    /// The names of clients that are identified by name. Their process numbers start at [`NAMED_FROM`].
    pub(crate) named: IndexMap<Box<str>, ()>,
    /// File offsets of `entries` and of `orphans`, if the caller requested them.
    pub(crate) offsets: Option<(Vec<usize>, Vec<usize>)>,
    /// File offsets of the operations with `:final? true`.
    pub(crate) finals: Vec<usize>,
    /// Tracks whether the file's lines are in event order.
    pub(crate) order_check: OrderTracker,
    /// Set if the file's events must be sorted: the field to sort by, and the events buffered so far.
    pub(crate) sorting: Option<(SortField, Vec<Event>)>,
    /// Tracks the events that name no process.
    pub(crate) nameless: MissingProcess,
    pub(crate) repairs: Repairs,
}

/// The error for an event without a process that cannot be paired unambiguously.
const NO_PROCESS: &str = "expected a field `process`, to pair completions with invocations";

/// The first process number for clients that are identified by name.
pub(crate) const NAMED_FROM: u32 = 1 << 31;

impl HistoryBuilder {
    /// Creates an empty builder with capacity for `expected` operations.
    pub(crate) fn new(dialect: Dialect, expected: usize, with_offsets: bool) -> HistoryBuilder {
        HistoryBuilder {
            dialect,
            keys: KeyTable::default(),
            tuples: if dialect.is_native { Tuples::No } else { Tuples::Undecided(Vec::new()) },
            entries: Vec::with_capacity(expected),
            orphans: Vec::new(),
            clients: Clients::default(),
            position: 0,
            named: IndexMap::new(),
            offsets: with_offsets.then(Default::default),
            finals: Vec::new(),
            order_check: OrderTracker::default(),
            sorting: None,
            nameless: MissingProcess::default(),
            repairs: Repairs::default(),
        }
    }

    /// Consumes the next event in file order, buffering it if the file needs sorting.
    #[inline]
    pub(crate) fn event(&mut self, event: &mut Event) -> Result<(), ParseError> {
        if self.dialect.seconds {
            let seconds = event.seconds.or(event.time.map(|time| time as f64));
            event.time = seconds.map(Clock::fraction_to_ns);
        }
        self.repairs.invalid_times |= event.has_invalid_time;
        self.order_check.observe(event);
        self.nameless.observe(event);
        match &mut self.sorting {
            Some((_, waiting)) => waiting.push(std::mem::take(event)),
            None => self.next(event)?,
        }
        Ok(())
    }

    /// Consumes the next event in history order. Buffers the event if it is not yet known whether values are
    /// `[key value]` pairs.
    #[inline]
    pub(crate) fn next(&mut self, event: &mut Event) -> Result<(), ParseError> {
        if let Tuples::Undecided(waiting) = &mut self.tuples {
            match evidence(event) {
                Evidence::Keyed => self.decide(Tuples::Yes)?,
                Evidence::Keyless => self.decide(Tuples::No)?,
                _ => {
                    waiting.push(std::mem::take(event));
                    return Ok(());
                }
            }
        }
        self.add_event(event)
    }

    /// Sets whether values are `[key value]` pairs, and processes the events buffered until then.
    #[cold]
    pub(crate) fn decide(&mut self, tuples: Tuples) -> Result<(), ParseError> {
        match std::mem::replace(&mut self.tuples, tuples) {
            Tuples::Undecided(waiting) => {
                waiting.into_iter().try_for_each(|mut event| self.add_event(&mut event))
            }
            Tuples::No | Tuples::Yes => Ok(()),
        }
    }

    #[inline]
    fn add_event(&mut self, event: &mut Event) -> Result<(), ParseError> {
        let at = event.at;
        self.pair_event(event).map_err(|reason| ParseError::new(at, reason))
    }

    #[inline]
    fn pair_event(&mut self, event: &mut Event) -> Result<(), String> {
        let (stated, is_nameless) = match std::mem::take(&mut event.process) {
            Process::Unstated => self.fallback_process(event),
            process => (process, false),
        };
        let process = match stated {
            Process::Client(process) => process,
            Process::Nemesis => return Ok(()),
            Process::Unstated => 0,
            Process::Named(name) => NAMED_FROM + self.named.insert_full(name, ()).0 as u32,
        };
        let Some(kind) = event.kind else { return Err("this event has no :type".to_owned()) };
        self.repairs.key = event.key_from.or(self.repairs.key);
        let mut key = match event.key {
            KeyField::No => None,
            KeyField::By(key) => Some(key),
            KeyField::Invalid => return Err("expected a key: a number, a keyword or a string".to_owned()),
        };
        if matches!(self.tuples, Tuples::No) && !self.dialect.is_native && evidence(event) == Evidence::Keyed
        {
            return Err("this value is a pair [key value], but operations before it name no key".to_owned());
        }
        if matches!(self.tuples, Tuples::Yes) || self.dialect.is_native && key.is_some() {
            match self.split_key(&mut event.payload, key) {
                Ok(found) => key = found,
                Err(reason) if matches!(kind, Kind::Invoke | Kind::Ok) => return Err(reason),
                Err(_) => {}
            }
        }
        if event.is_final
            && let Some((offsets, _)) = &self.offsets
        {
            let invocation = self.clients.of(process).first().filter(|_| kind != Kind::Invoke);
            self.finals.push(invocation.map_or(event.at, |index| offsets[index]));
        }
        if kind == Kind::Invoke {
            let is_txn = event.function == Some(Function::Txn) || matches!(event.payload, Payload::Steps(_));
            if is_nameless && !is_txn && self.clients.of(process).first().is_some() {
                return Err(NO_PROCESS.to_owned());
            }
            return self.invoke(process, key, event);
        }
        let Some(index) = self.take_invocation(process, event) else {
            // When nodes stand in for processes, the invocation may be on a different node.
            let is_elsewhere = is_nameless && self.dialect.by_node;
            return if is_elsewhere {
                Err(NO_PROCESS.to_owned())
            } else {
                self.orphan(process, key, event, kind)
            };
        };
        self.check_completion(index, process, key, event)?;
        let position = self.next_position(event, kind != Kind::Info);
        if kind != Kind::Info && position <= self.entries[index].invoked_index {
            return Err(format!(
                "the :index {position} of this completion is not after that of its invocation"
            ));
        }
        let entry = &mut self.entries[index];
        self.repairs.missing_values += usize::from(lacks_result(&entry.operation.call, event));
        apply_completion(entry, event, kind, position, self.dialect)?;
        self.repairs.refused += usize::from(kind == Kind::Ok && entry.is_failed());
        Ok(())
    }

    /// Returns the process to use for an event without a `process` field, taken from a field such as `client` or
    /// `node`. The flag is true if the event has no such field other than `node`.
    #[cold]
    fn fallback_process(&mut self, event: &mut Event) -> (Process, bool) {
        let (client, name) = std::mem::take(&mut event.client);
        let is_nameless = client == Process::Unstated || name == NODE;
        if client == Process::Unstated || is_nameless && !self.dialect.by_node {
            return (Process::Unstated, true);
        }
        self.repairs.client = Some(name);
        (client, is_nameless)
    }

    /// Rejects a completion whose function or key differs from its invocation's. An invocation without a key takes the
    /// completion's key.
    #[inline]
    fn check_completion(
        &mut self,
        index: usize,
        process: u32,
        key: Option<Key>,
        event: &Event,
    ) -> Result<(), String> {
        let operation = &mut self.entries[index].operation;
        if event.function.as_ref().is_some_and(|function| !calls::matches_call(function, &operation.call)) {
            let open = Method::of(&operation.call).map_or(operation.call.name(), |(method, _)| method.name());
            return Err(format!(
                "this completion has a different function than the {open} that process {process} has open"
            ));
        }
        match (operation.key, key) {
            (Some(asked), Some(answered)) if asked != answered => Err(format!(
                "this completion has a different key than the operation that process {process} has open"
            )),
            (None, Some(_)) if matches!(self.tuples, Tuples::Yes) => {
                operation.key = key;
                Ok(())
            }
            _ => Ok(()),
        }
    }

    /// Records a completion that has no invocation.
    #[cold]
    fn orphan(
        &mut self,
        process: u32,
        key: Option<Key>,
        event: &mut Event,
        kind: Kind,
    ) -> Result<(), String> {
        let at = event.at;
        let is_txn = matches!(event.payload, Payload::Steps(_));
        if kind == Kind::Ok && !is_txn && self.clients.of(process).has_begun() {
            return Err(format!(
                "process {process} has no such operation open: a duplicate completion, or two clients with the same process number"
            ));
        }
        let call = match &event.payload {
            Payload::Steps(steps) => Call::Txn(steps.iter().map(as_invoked).collect()),
            payload => {
                let kept = payload.clone();
                let call = call_of(event)?;
                event.payload = kept;
                call
            }
        };
        let mut entry = pending_entry(process, Operation { key, call });
        let position = self.next_position(event, kind != Kind::Info);
        self.repairs.missing_values += usize::from(lacks_result(&entry.operation.call, event));
        apply_completion(&mut entry, event, kind, position, self.dialect)?;
        self.orphans.push(entry);
        if let Some((_, orphans)) = &mut self.offsets {
            orphans.push(at);
        }
        Ok(())
    }

    /// Splits a `[key value]` payload: returns the key and leaves the value in `payload`.
    fn split_key(&mut self, payload: &mut Payload, key: Option<Key>) -> Result<Option<Key>, String> {
        let (first, inner) = match std::mem::take(payload) {
            Payload::Pair(first, inner) => (Datum::Int(first), Datum::Int(inner)),
            Payload::Plain(Datum::Nil) => {
                *payload = Payload::Plain(Datum::Nil);
                return Ok(key);
            }
            Payload::Plain(value) => {
                if value.pair().is_none() {
                    *payload = Payload::Plain(value);
                    return Err("expected a pair [key value]".to_owned());
                }
                value.into_pair().unwrap_or((Datum::Nil, Datum::Nil))
            }
            other => {
                *payload = other;
                return Ok(key);
            }
        };
        let found = match key {
            Some(key) => Some(key),
            None => first.key(&mut self.keys),
        };
        *payload = Payload::Plain(inner);
        found.map(Some).ok_or_else(|| "expected a key: a number, a keyword or a string".to_owned())
    }

    #[inline]
    fn invoke(&mut self, process: u32, key: Option<Key>, event: &mut Event) -> Result<(), String> {
        let mut call = call_of(event)?;
        clear_read_results(&mut call);
        let open = self.clients.of(process);
        if !matches!(call, Call::Txn(_)) {
            // The previous operation never completed. Its outcome stays unknown, and no later completion may pair with
            // it.
            open.clear();
        }
        open.push(self.entries.len());
        let position = self.next_position(event, true);
        self.entries.push(Entry {
            invoked: Time(event.time.unwrap_or(position)),
            invoked_index: position,
            ..pending_entry(process, Operation { key, call })
        });
        if let Some((offsets, _)) = &mut self.offsets {
            offsets.push(event.at);
        }
        Ok(())
    }

    /// Returns the event's position in the history. If `counts` is true, also increments the position counter for the
    /// next event.
    #[inline]
    fn next_position(&mut self, event: &Event, counts: bool) -> u64 {
        let position = self.position;
        self.position += u64::from(counts);
        if self.dialect.is_native { event.index.unwrap_or(position) } else { position }
    }

    /// Returns the index of the pending operation that this event completes, and removes it from the pending set.
    #[inline]
    fn take_invocation(&mut self, process: u32, event: &Event) -> Option<usize> {
        let open = self.clients.of(process);
        let mut index = open.first()?;
        if let (Payload::Steps(answered), true) = (&event.payload, open.is_several()) {
            let fits = |index: &usize| match &self.entries[*index].operation.call {
                Call::Txn(asked) => same_steps(asked, answered),
                _ => false,
            };
            index = open.all().find(fits).unwrap_or(index);
        }
        open.remove(index);
        Some(index)
    }
}

/// Returns the entry for an operation that has not completed.
#[inline(always)]
pub(crate) fn pending_entry(process: u32, operation: Operation) -> Entry {
    Entry {
        process,
        operation,
        invoked: Time::ZERO,
        invoked_index: 0,
        completed: Time::NEVER,
        completed_index: u64::MAX,
        outcome: Outcome::Unknown(Reason::EndOfRun),
        attempts: 0,
        answered_by: None,
    }
}

/// Builds the call of an event, consuming the event's payload.
#[inline]
fn call_of(event: &mut Event) -> Result<Call, String> {
    match (std::mem::take(&mut event.payload), &event.function) {
        (Payload::Steps(steps), _) => Ok(Call::Txn(steps)),
        (Payload::Absent, Some(Function::Write)) => {
            Err("expected a field `value` with what is written; null or nil for nothing".to_owned())
        }
        (payload, Some(Function::Method(Method::Assign))) if event.rewinds => {
            calls::call(&Function::Method(Method::Rewind), payload)
        }
        (payload, Some(function)) => calls::call(function, payload),
        (_, None) => Err("this event has no :f".to_owned()),
    }
}

/// Clears the read results of a transaction, which are unknown at invocation.
#[inline]
fn clear_read_results(call: &mut Call) {
    if let Call::Txn(steps) = call {
        for step in steps {
            if let MicroOp::Read(_, value) = step {
                *value = None;
            }
        }
    }
}

/// Returns a micro-operation as it was invoked, without a read result.
fn as_invoked(step: &MicroOp) -> MicroOp {
    match step {
        MicroOp::Read(key, _) => MicroOp::Read(*key, None),
        step => step.clone(),
    }
}

/// Returns whether a completion's steps match an invocation's: the same keys and the same written values.
fn same_steps(asked: &[MicroOp], answered: &[MicroOp]) -> bool {
    asked.len() == answered.len()
        && asked.iter().zip(answered).all(|(asked, answered)| match (asked, answered) {
            (MicroOp::Read(key, _), MicroOp::Read(other, _)) => key == other,
            (asked, answered) => asked == answered,
        })
}
