//! The calls to a database that are more than a plain read or write: outboxes, locks, fenced accesses, reads by log
//! position, and every call of an audited run. Other databases have no [`Extensions`], and pay nothing for them.

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::{Mutex, MutexGuard, PoisonError};

use sim_core::policy::Outcome;
use sim_core::records::audit::{Fact, FactKind, Subject};
use sim_core::{Answer, Call, Key, Operation, Peer, Reply, RequestId, Token, Value};

use super::HOPS_MAX;
use crate::interface::surviving_writes::WriteId;
use crate::services::messages::{Ctx, DbCall};
use crate::services::plan::Part;
use crate::services::plan::audit::Audit;
use crate::services::plan::transactions::leases::{Access, Lock, Verb};
use crate::services::plan::transactions::{External, outbox};

/// The meaning of the calls over one edge to a database.
#[derive(Clone, Debug)]
pub(in crate::services) enum StoreCall {
    /// A read or a write of the request's key, under the leases of `guards`.
    Data {
        adds_row: bool,
        guards: Vec<Lock>,
    },
    /// The read of an outbox.
    Poll,
    /// The deletion of rows from an outbox.
    Delete,
    Lease(Verb, Lock),
}

/// A request that a node is to submit to its database.
pub(in crate::services) struct Submission {
    pub(in crate::services) operation: Operation,
    pub(in crate::services) token: Option<Token>,
}

/// The next step of a call.
pub(in crate::services) enum Next {
    Submit(Submission),
    Reply(Outcome),
}

/// The state that the nodes of one database share.
pub(crate) struct Extensions {
    name: Subject,
    /// The effect that a row of the outbox is.
    row: Subject,
    audit: Audit,
    /// The edges with a meaning of their own, as (calling nodes, edge, meaning).
    calls: Vec<(Range<u32>, u16, StoreCall)>,
    external: External,
    /// Whether a read carries the log position of its session's last write.
    has_positions: bool,
    state: Mutex<State>,
}

#[derive(Default)]
struct State {
    open: BTreeMap<WriteId, OpenRequest>,
    /// The compare-and-sets on their way to another node, because the node that has served a lock's read does not
    /// accept writes.
    redirected: BTreeMap<Hop, Call>,
    /// The log position of each client process's last write of each key. It stands for a cookie.
    positions: BTreeMap<(u32, u64), Token>,
    /// Every submitted write, as (ID, request, key). Only an audited run has them.
    writes: Vec<(WriteId, u64, u64)>,
}

/// A call at one node on its way, as (caller, edge, attempt, request, number of redirects).
type Hop = (Peer, u16, u64, u64, u8);

/// A submitted request, with those parts of its reply that the graph's messages do not carry.
#[derive(Default)]
struct OpenRequest {
    /// The request, if it is the compare-and-set of a lock.
    swap: Option<Operation>,
    value: Option<Value>,
    position: Option<Token>,
}

/// The two highest bits of the keys of locks and outboxes.
const RESERVED: u64 = 0b01;

/// Returns a key that no request has.
pub(in crate::services) fn reserved_key(number: u64) -> Key {
    Key(RESERVED << 62 | number & (u64::MAX >> 2))
}

impl Submission {
    /// Returns the plain read or write of a call. A write stores the ID of its request.
    pub(in crate::services) fn plain(asked: &DbCall) -> Submission {
        let call = if asked.writes { Call::Write(Value::Int(asked.request as i64)) } else { Call::Read };
        Submission::of(Key(asked.key), call)
    }

    /// Returns the read with which a new connection finds the node that serves.
    pub(in crate::services) fn login() -> Submission {
        Submission::of(reserved_key(0), Call::Read)
    }

    fn of(key: Key, call: Call) -> Submission {
        Submission { operation: Operation { key: Some(key), call }, token: None }
    }
}

impl Extensions {
    pub(in crate::services) fn new(
        part: &Part,
        calls: Vec<(Range<u32>, u16, StoreCall)>,
        external: External,
        has_positions: bool,
    ) -> Extensions {
        let (name, row) = (Subject::named(part.name), Subject::named(&outbox::effect_name(part.name)));
        Extensions {
            name,
            row,
            audit: part.audit.clone(),
            calls,
            external,
            has_positions,
            state: Mutex::default(),
        }
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn meaning(&self, asked: &DbCall) -> Option<&StoreCall> {
        let caller = asked.caller.index() as u32;
        let found = self.calls.iter().find(|(nodes, edge, _)| *edge == asked.edge && nodes.contains(&caller));
        found.map(|(.., meaning)| meaning)
    }

    /// Returns whether a call reads or writes the key of its request.
    pub(in crate::services) fn is_data(&self, asked: &DbCall) -> bool {
        matches!(self.meaning(asked), None | Some(StoreCall::Data { .. }))
    }

    /// Returns the first step of a call.
    pub(in crate::services) fn begin(&self, asked: &DbCall, ctx: &mut Ctx<'_>) -> Next {
        let guards = match self.meaning(asked) {
            Some(StoreCall::Poll) => return Next::Submit(Submission::of(reserved_key(0), Call::Read)),
            Some(StoreCall::Delete) => {
                return Next::Submit(Submission::of(
                    reserved_key(0),
                    Call::Write(Value::Int(asked.request as i64)),
                ));
            }
            Some(StoreCall::Lease(_, lock)) => {
                let swap = self.state().redirected.remove(&hop(asked, asked.hops));
                return Next::Submit(Submission::of(lock.key(asked.key), swap.unwrap_or(Call::Read)));
            }
            Some(StoreCall::Data { guards, .. }) => guards.as_slice(),
            None => &[],
        };
        match self.external.lock().leases.access(
            guards.iter().copied(),
            (asked.caller, asked.request),
            self.name,
        ) {
            Access::Fenced => {
                ctx.mark("fenced off");
                return Next::Reply(Outcome::Fatal);
            }
            Access::Stale if asked.writes && asked.hops == 0 => ctx.mark("stale write"),
            Access::Stale | Access::Current => {}
        }
        let token = self.state().positions.get(&session(asked)).filter(|_| !asked.writes).cloned();
        Next::Submit(Submission { token, ..Submission::plain(asked) })
    }

    /// Notes that a request goes to the database.
    pub(in crate::services) fn on_submit(
        &self,
        id: WriteId,
        asked: &DbCall,
        operation: &Operation,
        ctx: &mut Ctx<'_>,
    ) {
        let swap = matches!(operation.call, Call::Cas { .. }).then(|| operation.clone());
        let mut state = self.state();
        state.open.insert(id, OpenRequest { swap, ..OpenRequest::default() });
        if self.audit.is_on() && asked.writes && self.is_data(asked) {
            state.writes.push((id, asked.request, asked.key));
            self.audit.record(FactKind::WriteBegan, asked.request, asked.key, ctx);
        }
    }

    /// Keeps the contents of a reply for the node that accepted the request.
    pub(in crate::services) fn on_reply(&self, id: RequestId, reply: &Reply) {
        let mut state = self.state();
        let Some(open) = state.open.get_mut(&(id.process, id.serial)) else { return };
        if let Reply::Done(Answer::Value(value)) | Reply::Told(Answer::Value(value), _) = reply {
            open.value = Some(value.clone());
        }
        if let Reply::Told(_, position) = reply {
            open.position = Some(position.clone());
        }
    }

    /// Ends a request that its node has redirected.
    pub(in crate::services) fn on_redirect(&self, id: WriteId, asked: &DbCall, ctx: &mut Ctx<'_>) {
        let swap = self.state().open.get_mut(&id).and_then(|open| open.swap.take());
        if let Some(swap) = swap.filter(|_| asked.hops < HOPS_MAX) {
            self.state().redirected.insert(hop(asked, asked.hops + 1), swap.call);
        }
        self.end(id, asked, Outcome::Rejected, ctx);
    }

    /// Returns the step of a call that follows the end of one of its requests.
    pub(in crate::services) fn end(
        &self,
        id: WriteId,
        asked: &DbCall,
        outcome: Outcome,
        ctx: &mut Ctx<'_>,
    ) -> Next {
        let open = self.state().open.remove(&id).unwrap_or_default();
        match self.meaning(asked) {
            Some(StoreCall::Lease(verb, lock)) if outcome == Outcome::Ok => {
                return self.continue_lease(*verb, lock, asked, &open, ctx);
            }
            Some(StoreCall::Lease(..) | StoreCall::Poll | StoreCall::Delete) => {}
            meaning if outcome == Outcome::Ok && asked.writes => {
                self.audit.record(FactKind::WriteStored, asked.request, asked.key, ctx);
                if let Some(position) = open.position.filter(|_| self.has_positions) {
                    self.state().positions.insert(session(asked), position);
                }
                if matches!(meaning, Some(StoreCall::Data { adds_row: true, .. }))
                    && self.external.lock().outboxes.entry(self.name).or_default().insert(
                        asked.request,
                        asked.key,
                        ctx.now(),
                    )
                {
                    self.audit.record_effect(FactKind::Applied, self.row, asked.request, ctx);
                }
            }
            _ if outcome == Outcome::Ok => {
                open.value
                    .iter()
                    .flat_map(versions)
                    .for_each(|version| self.audit.read(asked.request, version, ctx));
            }
            _ if asked.writes && outcome != Outcome::Reset => {
                self.audit.record(FactKind::WriteRefused, asked.request, asked.key, ctx)
            }
            _ => {}
        }
        Next::Reply(outcome)
    }

    /// Follows the read of a lock with a compare-and-set, and that with the reply.
    fn continue_lease(
        &self,
        verb: Verb,
        lock: &Lock,
        asked: &DbCall,
        open: &OpenRequest,
        ctx: &mut Ctx<'_>,
    ) -> Next {
        let (leases, owner) = (&mut self.external.lock().leases, (asked.caller, asked.request));
        if let Some(Operation { call: Call::Cas { to, .. }, .. }) = &open.swap
            && let Some(written) = number(to)
        {
            let has_won = open.value == Some(Value::Bool(true));
            if has_won {
                leases.confirm(lock, owner, written);
            }
            if verb == Verb::Acquire {
                ctx.mark(if has_won { "lock acquired" } else { "lock busy" });
            }
            return Next::Reply(if has_won { Outcome::Ok } else { Outcome::Rejected });
        }
        if verb != Verb::Acquire && leases.has_released(lock, owner) {
            return Next::Reply(Outcome::Ok);
        }
        let (key, read) = (lock.key(asked.key), open.value.as_ref().and_then(number).unwrap_or(0));
        let Some((from, to)) = leases.propose(verb, lock, key, owner, read, ctx.wall()) else {
            ctx.mark(if verb == Verb::Acquire { "lock busy" } else { "lock lost" });
            return Next::Reply(if verb == Verb::Acquire { Outcome::Rejected } else { Outcome::Fatal });
        };
        let value = |number: u64| if number == 0 { Value::Nil } else { Value::Int(number as i64) };
        Next::Submit(Submission::of(key, Call::Cas { from: value(from), to: value(to) }))
    }

    /// Reports the submitted writes that survive in the database's log.
    pub(in crate::services) fn list_log(&self, survives: impl Fn(&WriteId) -> bool, facts: &mut Vec<Fact>) {
        let state = self.state();
        let kept = state.writes.iter().filter(|(id, ..)| survives(id));
        facts.extend(kept.map(|(_, request, key)| Fact::new(FactKind::Kept, self.name, *request, *key)));
        facts.push(Fact::new(FactKind::LogListed, self.name, Fact::NONE, 0));
    }

    /// Reports the versions in the database's final contents.
    pub(in crate::services) fn list_values(
        &self,
        contents: &[(Option<Key>, Vec<Value>)],
        facts: &mut Vec<Fact>,
    ) {
        for (key, values) in contents {
            let Some(Key(key)) = key.filter(|key| key.0 >> 62 != RESERVED) else { continue };
            let kept = values.iter().flat_map(versions).filter(|version| *version != Fact::NONE);
            facts.extend(kept.map(|request| Fact::new(FactKind::Kept, self.name, request, key)));
        }
        facts.push(Fact::new(FactKind::ValuesListed, self.name, Fact::NONE, 0));
    }
}

fn hop(asked: &DbCall, redirects: u8) -> Hop {
    (asked.caller, asked.edge, asked.attempt, asked.request, redirects)
}

/// Returns the client process and the key of a call.
fn session(asked: &DbCall) -> (u32, u64) {
    ((asked.request >> 32) as u32, asked.key)
}

fn number(value: &Value) -> Option<u64> {
    value.as_int().map(i64::cast_unsigned)
}

/// Returns the requests that wrote a value: several if it has concurrent versions.
fn versions(value: &Value) -> Vec<u64> {
    match value {
        Value::List(siblings) if !siblings.is_empty() => siblings.iter().flat_map(versions).collect(),
        // A probe has no request, so its write is a version of unknown age.
        Value::Int(0) => vec![u64::MAX],
        value => vec![number(value).unwrap_or(Fact::NONE)],
    }
}
