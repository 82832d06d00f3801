//! Adapter that embeds a database node in a service graph. It turns each `Call` message into a client request to the
//! database, and the database's reply into a `Return` message.
//!
//! On a redirect, the node forwards the call, as a cluster-aware driver would. The target then replies directly to the
//! caller.

pub(crate) mod embedded;
pub(crate) mod lost_writes;
mod queries;

use std::sync::Arc;

use sim_core::policy::Outcome;
use sim_core::{Key, Peer, Reply, Request, RequestId, SimDuration, Time, Value};

use super::listener::{Listener, ListenerLimits};
use super::timers::Wake;
use crate::interface::surviving_writes::Acknowledged;
use crate::services::messages::{DbCall, HEADER_BYTES, Message};
use crate::services::plan::database::extensions::{Extensions, Next, Submission};
use crate::services::plan::database::start_up::StartUp;
use crate::services::plan::database::{EmbeddedDb, HOPS_MAX};
use crate::services::plan::{Part, Plan};
use embedded::{DbContext, DbNode};
use queries::Queries;

/// Maximum number of concurrent calls per node; further calls are rejected.
const MAX_OPEN_CALLS: usize = 1 << 14;
/// Number of request sequence numbers reserved for each session between two restarts of its node.
const SERIALS_PER_BOOT: u32 = 1 << 20;
/// Maximum number of nodes for which session IDs are unique.
const NODES_MAX: u32 = 1 << 16;
/// Time without the model's answer after which a call no longer keeps others from a full node.
const STUCK_AFTER: SimDuration = SimDuration::secs(30);

/// A database node in a service graph.
pub(crate) struct Database {
    pub(in crate::services) node: DbNode,
    /// Configuration and state shared by all nodes of the database.
    pub(in crate::services) db: Arc<EmbeddedDb>,
    /// Client sessions, each serving one call at a time.
    sessions: Vec<Session>,
    free: Vec<u32>,
    /// `None` if connections are neither kept nor limited.
    pub(in crate::services) listener: Option<Listener>,
    queries: Queries,
    /// The node to which this one has last passed a read on.
    last_forward: Option<Peer>,
    /// Calls that wait for the store's first leader.
    early_calls: Vec<DbCall>,
    /// Calls that this node failed to forward and must still reset.
    pub(in crate::services) lost_forwards: Vec<DbCall>,
    /// Whether this node has given a reply other than that it knows no leader.
    has_joined: bool,
}

#[derive(Default)]
struct Session {
    serial: u32,
    open: Option<OpenCall>,
}

/// A call that this node has admitted.
#[derive(Clone, Copy)]
struct OpenCall {
    asked: DbCall,
    since: Time,
    /// Whether the caller has cancelled this read while the model had it.
    is_cancelled: bool,
}

impl Database {
    /// Boots a node of the database `part`. Returns `None` if the database has no such node.
    pub(in crate::services) fn boot(
        plan: &Plan,
        part: &Part,
        db: &Arc<EmbeddedDb>,
        host: &mut DbContext<'_, '_>,
    ) -> Option<Database> {
        let index = host.ctx.me().raw() - part.first;
        db.start_up.begin(db.spec.nodes, host.ctx.rng());
        let node = DbNode::boot(db.settings(index)?, host);
        let limits = ListenerLimits { max_connections: db.spec.max_connections, ..ListenerLimits::default() };
        let listens = part.has_pooled_callers || limits.max_connections.is_some();
        let (listener, mut queries) = (listens.then(|| Listener::new(limits, false)), Queries::default());
        queries.red.silent = plan.window.is_none() || db.spec.query_time.is_empty() || index >= db.spec.nodes;
        Some(Database {
            node,
            db: Arc::clone(db),
            sessions: Vec::new(),
            free: Vec::new(),
            listener,
            queries,
            last_forward: None,
            early_calls: Vec::new(),
            lost_forwards: Vec::new(),
            has_joined: false,
        })
    }

    /// Submits a call to the database as a client request. The call comes from a service or another database node.
    pub(in crate::services) fn on_call(&mut self, asked: DbCall, host: &mut DbContext<'_, '_>) {
        if self.listener.as_ref().is_some_and(Listener::is_full) {
            self.reset_stuck_calls(host);
        }
        if let Err(outcome) = self.admit(&asked, host.ctx) {
            return host.ctx.send(asked.caller, asked.reply(outcome));
        }
        let open = OpenCall { asked, since: host.ctx.now(), is_cancelled: false };
        let first = match self.extensions(&asked) {
            Some(extensions) => extensions.begin(&asked, host.ctx),
            None if asked.is_login => Next::Submit(Submission::login()),
            None => Next::Submit(Submission::plain(&asked)),
        };
        match first {
            Next::Submit(submission) => self.submit(open, submission, host),
            Next::Reply(outcome) => self.reply(&open, outcome, host),
        }
    }

    /// Handles a message from another node of the database.
    pub(in crate::services) fn on_peer_message(
        &mut self,
        from: Peer,
        message: Message,
        host: &mut DbContext<'_, '_>,
    ) {
        match message {
            Message::Ask(call) => self.on_call(call, host),
            Message::Unask { caller, edge, attempt } => self.cancel((caller, edge, attempt), false, host),
            Message::Told { process, serial, outcome } => self.complete(process, serial, outcome, host),
            Message::Mail(mail) => {
                self.db.start_up.note_message(host.ctx.now());
                self.node.on_message(Peer::node(from.raw().saturating_sub(host.first)), *mail, host);
            }
            _ => {}
        }
    }

    /// Frees the connections of calls that the model has dropped, as their callers' closes would have.
    fn reset_stuck_calls(&mut self, host: &mut DbContext<'_, '_>) {
        for slot in 0..self.sessions.len() {
            let Session { serial, open } = self.sessions[slot];
            if open.is_some_and(|open| host.ctx.now().since(open.since) > STUCK_AFTER) {
                self.complete(slot as u32 * NODES_MAX + host.ctx.me().raw(), serial, Outcome::Reset, host);
            }
        }
    }

    /// Returns the extensions that apply to a call.
    fn extensions(&self, asked: &DbCall) -> Option<&Extensions> {
        self.db.extensions.get().filter(|_| !asked.is_login)
    }

    /// Returns whether a call writes data, as opposed to reading it or taking a lock.
    fn writes_data(&self, asked: &DbCall) -> bool {
        asked.writes && self.extensions(asked).is_none_or(|extensions| extensions.is_data(asked))
    }

    fn submit(&mut self, open: OpenCall, submission: Submission, host: &mut DbContext<'_, '_>) {
        let slot = match self.free.pop() {
            Some(slot) => slot,
            None if self.sessions.len() < MAX_OPEN_CALLS => {
                // The database remembers the sessions of this node's earlier incarnations, so start in a fresh range.
                let serial = host.ctx.life().wrapping_sub(1).wrapping_mul(SERIALS_PER_BOOT);
                self.sessions.push(Session { serial, ..Session::default() });
                self.sessions.len() as u32 - 1
            }
            None => return self.reply(&open, Outcome::Rejected, host),
        };
        let session = &mut self.sessions[slot as usize];
        (session.serial, session.open) = (session.serial + 1, Some(open));
        let asked = open.asked;
        let id = RequestId {
            client: Peer::client(asked.caller.index() as u32),
            process: slot * NODES_MAX + host.ctx.me().index() as u32,
            serial: session.serial,
            attempt: 1,
        };
        let Submission { operation, token } = submission;
        if let Some(extensions) = self.extensions(&asked) {
            extensions.on_submit((id.process, id.serial), &asked, &operation, host.ctx);
        }
        if self.writes_data(&asked) {
            self.db.writes().submit(asked.request);
        }
        let request = Request { id, operation, level: None, token, deadline: None };
        self.node.on_request(request, host);
    }

    /// Routes the database's replies to their callers, through the node that accepted each request.
    pub(in crate::services) fn route_replies(&mut self, host: &mut DbContext<'_, '_>) {
        // A reply can lead to another request, and that to another reply.
        while !host.replies.is_empty() {
            self.route_batch(host);
        }
    }

    fn route_batch(&mut self, host: &mut DbContext<'_, '_>) {
        for (id, reply) in std::mem::take(&mut host.replies) {
            if let Some(extensions) = self.db.extensions.get() {
                extensions.on_reply(id, &reply);
            }
            let acceptor = Peer::node(id.process % NODES_MAX);
            self.has_joined |= !matches!(reply, Reply::Redirect(None));
            let outcome = match reply {
                Reply::Done(_) | Reply::Told(..) => Outcome::Ok,
                Reply::Redirect(Some(to)) if acceptor == host.ctx.me() => {
                    self.forward(id, Some(Peer::node(host.first + to.index() as u32)), host);
                    continue;
                }
                Reply::Redirect(_) | Reply::Rejected
                    if acceptor == host.ctx.me() && self.is_starting(host) =>
                {
                    self.forward(id, None, host);
                    continue;
                }
                Reply::Redirect(_) | Reply::Rejected => Outcome::Rejected,
                Reply::Failed(_) => Outcome::Failed,
                Reply::Reset => Outcome::Reset,
            };
            if acceptor == host.ctx.me() {
                self.complete(id.process, id.serial, outcome, host);
            } else {
                host.ctx.send(acceptor, Message::Told { process: id.process, serial: id.serial, outcome });
            }
        }
    }

    /// Completes a request that this node accepted, and replies to its caller.
    fn complete(&mut self, process: u32, serial: u32, mut outcome: Outcome, host: &mut DbContext<'_, '_>) {
        let Some(open @ OpenCall { asked, since, .. }) = self.take_call(process, serial) else { return };
        let is_write = self.writes_data(&asked);
        if is_write && matches!(outcome, Outcome::Rejected | Outcome::Failed) {
            self.db.writes().refuse(asked.request);
        }
        if let Some(extensions) = self.extensions(&asked) {
            match extensions.end((process, serial), &asked, outcome, host.ctx) {
                Next::Submit(submission) => return self.submit(open, submission, host),
                Next::Reply(reply) => outcome = reply,
            }
        }
        if outcome != Outcome::Ok {
            return self.reply(&open, outcome, host);
        }
        self.db.start_up.note_success(host.ctx.now());
        let write = is_write.then(|| Acknowledged {
            write: (process, serial),
            key: Some(Key(asked.key)),
            value: Value::Int(asked.request as i64),
            asked: since,
            at: host.ctx.now(),
        });
        self.charge(open, write, host);
    }

    fn is_starting(&self, host: &DbContext<'_, '_>) -> bool {
        let is_joining =
            !self.has_joined && host.ctx.life() == 1 && self.db.start_up.is_early(host.ctx.now());
        is_joining || self.db.start_up.is_in_progress(host.ctx.now())
    }

    pub(in crate::services) fn submit_early_calls(&mut self, host: &mut DbContext<'_, '_>) {
        for asked in std::mem::take(&mut self.early_calls) {
            self.on_call(asked, host);
        }
    }

    /// Passes a call on to another node. Without one, the call waits if the store is starting, and otherwise fails.
    fn forward(&mut self, id: RequestId, to: Option<Peer>, host: &mut DbContext<'_, '_>) {
        let Some(open @ OpenCall { asked, .. }) = self.take_call(id.process, id.serial) else { return };
        if self.writes_data(&asked) {
            self.db.writes().refuse(asked.request);
        }
        if let Some(extensions) = self.extensions(&asked) {
            extensions.on_redirect((id.process, id.serial), &asked, host.ctx);
        }
        if let Some(to) = to.filter(|_| asked.hops < HOPS_MAX && !open.is_cancelled) {
            self.dismiss(&asked, host);
            self.last_forward = if asked.writes { self.last_forward } else { Some(to) };
            host.ctx.send(to, Message::Ask(DbCall { hops: asked.hops + 1, ..asked }));
        } else if self.is_starting(host) && !open.is_cancelled {
            self.dismiss(&asked, host);
            if self.early_calls.is_empty() {
                host.timers.at(StartUp::next_try(host.ctx.now()), Wake::EarlyCalls);
            }
            self.early_calls.push(DbCall { hops: asked.hops.min(1), ..asked });
        } else {
            self.reply(&open, Outcome::Rejected, host);
        }
    }

    /// Ends an admitted call.
    fn reply(
        &mut self,
        OpenCall { asked, since, .. }: &OpenCall,
        outcome: Outcome,
        host: &mut DbContext<'_, '_>,
    ) {
        self.dismiss(asked, host);
        if !asked.is_login {
            self.queries.red.ended(outcome.is_ok(), host.ctx.now().since(*since));
        }
        host.ctx.send(asked.caller, asked.reply(outcome));
    }

    /// Resets the connections of the calls in progress, and the kept ones, because the process ends.
    pub(in crate::services) fn resets(&self, send: &mut dyn FnMut(Peer, Message)) {
        let in_model = self.calls_in_model().filter(|open| self.db.is_preset || open.asked.port.is_some());
        for asked in in_model.chain(self.queries.calls()).map(|open| &open.asked).chain(&self.early_calls) {
            send(asked.caller, DbCall { reply_bytes: HEADER_BYTES, ..*asked }.reply(Outcome::Reset));
        }
        self.listener.iter().for_each(|listener| listener.send_away(send));
    }

    pub(in crate::services) fn assert_conserved(&self) {
        assert_eq!(
            self.calls_in_model().count() + self.free.len(),
            self.sessions.len(),
            "sessions of a database"
        );
        if let Some(listener) = &self.listener {
            let calls = self.calls_in_model().chain(self.queries.calls()).filter(|open| !open.asked.is_login);
            assert_eq!(listener.calls() as usize, calls.count(), "calls on a database's connections");
        }
    }

    fn calls_in_model(&self) -> impl Iterator<Item = &OpenCall> {
        self.sessions.iter().filter_map(|session| session.open.as_ref())
    }

    /// Removes and returns a session's current call, freeing the session.
    fn take_call(&mut self, process: u32, serial: u32) -> Option<OpenCall> {
        let slot = process / NODES_MAX;
        let session = self.sessions.get_mut(slot as usize).filter(|session| session.serial == serial)?;
        let open = session.open.take()?;
        self.free.push(slot);
        Some(open)
    }
}
