//! Adapter that embeds a database node in a service graph. It turns each `Call` message into a client request to the
//! database, and the database's reply into a `Return` message.
//!
//! On a redirect, the node forwards the call, as a cluster-aware driver would. The target then replies directly to the
//! caller.

pub(crate) mod embedded;
pub(crate) mod lost_writes;

use std::sync::Arc;

use sim_core::{Key, Peer, Reply, Request, RequestId, Time, Value};

use crate::interface::surviving_writes::Acknowledged;
use crate::services::messages::{DbCall, HEADER_BYTES, Message};
use crate::services::plan::database::extensions::{Next, Submission};
use crate::services::plan::database::{EmbeddedDb, HOPS_MAX};
use crate::services::policy::Outcome;
use embedded::{DbContext, DbNode};

/// Maximum number of concurrent calls per node; further calls are rejected.
const MAX_OPEN_CALLS: usize = 1 << 14;
/// Number of request sequence numbers reserved for each session between two restarts of its node.
const SERIALS_PER_BOOT: u32 = 1 << 20;
/// Maximum number of nodes for which session IDs are unique.
const NODES_MAX: u32 = 1 << 16;

/// A database node in a service graph.
pub(crate) struct Database {
    pub(in crate::services) node: DbNode,
    /// Configuration and state shared by all nodes of the database.
    pub(in crate::services) db: Arc<EmbeddedDb>,
    /// Client sessions, each serving one call at a time.
    sessions: Vec<Session>,
    free: Vec<u32>,
}

#[derive(Default)]
struct Session {
    serial: u32,
    asked: Option<DbCall>,
    since: Time,
}

impl Database {
    /// Boots database node `number`. Returns `None` if the database has no such node.
    pub(in crate::services) fn boot(
        db: &Arc<EmbeddedDb>,
        number: u32,
        host: &mut DbContext<'_, '_>,
    ) -> Option<Database> {
        let guest = DbNode::boot(db.settings(number)?, host);
        let db = Arc::clone(db);
        Some(Database { node: guest, db, sessions: Vec::new(), free: Vec::new() })
    }

    /// Submits a call to the database as a client request. The call comes from a service or another database node.
    pub(in crate::services) fn on_call(&mut self, asked: DbCall, host: &mut DbContext<'_, '_>) {
        let first = match self.db.extensions.get() {
            Some(extensions) => extensions.begin(&asked, host.ctx),
            None => Next::Submit(Submission::plain(&asked)),
        };
        match first {
            Next::Submit(submission) => self.submit(asked, submission, host),
            Next::Reply(outcome) => send_return(&asked, outcome, host),
        }
    }

    fn submit(&mut self, asked: DbCall, submission: Submission, host: &mut DbContext<'_, '_>) {
        let slot = match self.free.pop() {
            Some(slot) => slot,
            None if self.sessions.len() < MAX_OPEN_CALLS => {
                // The database remembers the sessions of this node's earlier incarnations, so start in a fresh range.
                let serial = host.ctx.life().wrapping_sub(1).wrapping_mul(SERIALS_PER_BOOT);
                self.sessions.push(Session { serial, ..Session::default() });
                self.sessions.len() as u32 - 1
            }
            None => return send_return(&asked, Outcome::Rejected, host),
        };
        let session = &mut self.sessions[slot as usize];
        session.serial += 1;
        let id = RequestId {
            client: Peer::client(asked.caller.index() as u32),
            process: slot * NODES_MAX + host.ctx.me().index() as u32,
            serial: session.serial,
            attempt: 1,
        };
        let Submission { operation, token } = submission;
        if let Some(extensions) = self.db.extensions.get() {
            extensions.on_submit((id.process, id.serial), &asked, &operation, host.ctx);
        }
        (session.asked, session.since) = (Some(asked), host.ctx.now());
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
            let outcome = match reply {
                Reply::Done(_) | Reply::Told(..) => Outcome::Ok,
                Reply::Redirect(Some(to)) if acceptor == host.ctx.me() => {
                    self.forward(id, Peer::node(host.first + to.index() as u32), host);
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
    pub(in crate::services) fn complete(
        &mut self,
        process: u32,
        serial: u32,
        mut outcome: Outcome,
        host: &mut DbContext<'_, '_>,
    ) {
        let Some(asked) = self.take_call(process, serial) else { return };
        let mut is_write = asked.writes;
        if let Some(extensions) = self.db.extensions.get() {
            is_write &= extensions.is_data(&asked);
            match extensions.end((process, serial), &asked, outcome, host.ctx) {
                Next::Submit(submission) => return self.submit(asked, submission, host),
                Next::Reply(reply) => outcome = reply,
            }
        }
        if is_write && outcome == Outcome::Ok {
            let since = self.sessions[(process / NODES_MAX) as usize].since;
            let done = Acknowledged {
                write: (process, serial),
                key: Some(Key(asked.key)),
                value: Value::Int(asked.request as i64),
                asked: since,
                at: host.ctx.now(),
            };
            self.db.acknowledged().push(done);
        }
        send_return(&asked, outcome, host);
    }

    fn forward(&mut self, id: RequestId, to: Peer, host: &mut DbContext<'_, '_>) {
        let Some(asked) = self.take_call(id.process, id.serial) else { return };
        if let Some(extensions) = self.db.extensions.get() {
            extensions.on_redirect((id.process, id.serial), &asked, host.ctx);
        }
        if asked.hops < HOPS_MAX {
            host.ctx.send(to, Message::Ask(DbCall { hops: asked.hops + 1, ..asked }));
        } else {
            send_return(&asked, Outcome::Rejected, host);
        }
    }

    /// Resets the connections of the calls in progress, because the process ends.
    pub(in crate::services) fn resets(&self, send: &mut dyn FnMut(Peer, Message)) {
        let calls = self.sessions.iter().filter_map(|session| session.asked).filter(|_| self.db.is_preset);
        for DbCall { caller, attempt, edge, .. } in calls {
            send(caller, Message::Return { attempt, edge, outcome: Outcome::Reset, bytes: HEADER_BYTES });
        }
    }

    /// Removes and returns a session's current call, freeing the session.
    fn take_call(&mut self, process: u32, serial: u32) -> Option<DbCall> {
        let slot = process / NODES_MAX;
        let session = self.sessions.get_mut(slot as usize).filter(|session| session.serial == serial)?;
        let asked = session.asked.take()?;
        self.free.push(slot);
        Some(asked)
    }
}

fn send_return(asked: &DbCall, outcome: Outcome, host: &mut DbContext<'_, '_>) {
    let DbCall { caller, attempt, edge, reply_bytes: bytes, .. } = *asked;
    host.ctx.send(caller, Message::Return { attempt, edge, outcome, bytes });
}
