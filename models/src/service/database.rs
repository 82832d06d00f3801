//! Adapter that embeds a database node in a service graph: it turns service calls into client requests, and replies
//! into returns.
//!
//! On a redirect, the node forwards the call, as a cluster-aware driver would. The target then replies directly to the
//! caller.

use std::sync::Arc;

use sim_core::node::{Reply, Request, RequestId};
use sim_core::peer::Peer;
use sim_core::time::Time;
use sim_core::value::{Call, Key, Operation, Value};

use super::message::{Asked, Message};
use super::store::{Guest, Host, Lodgings};
use crate::policy::Outcome;
use crate::survivors::Acknowledged;

/// Maximum number of times that a call is forwarded.
const HOPS_MAX: u8 = 3;
/// Maximum number of concurrent calls per node; further calls are rejected.
const OPEN_MAX: usize = 1 << 14;
/// Size of the sequence number range that each session gets per node incarnation.
const SERIALS: u32 = 1 << 20;
/// Maximum number of nodes for which session IDs are unique.
const NODES_MAX: u32 = 1 << 16;

/// A database node in a service graph.
pub(super) struct Database {
    pub(super) guest: Guest,
    /// Configuration and state shared by all nodes of the database.
    pub(super) lodgings: Arc<Lodgings>,
    /// Client sessions, each serving one call at a time.
    sessions: Vec<Session>,
    free: Vec<u32>,
}

#[derive(Default)]
struct Session {
    serial: u32,
    asked: Option<Asked>,
    since: Time,
}

impl Database {
    /// Boots database node `number`. Returns `None` if the database has no such node.
    pub(super) fn boot(lodgings: &Arc<Lodgings>, number: u32, host: &mut Host<'_, '_>) -> Option<Database> {
        let guest = Guest::boot(lodgings.settings(number)?, host);
        let lodgings = Arc::clone(lodgings);
        Some(Database { guest, lodgings, sessions: Vec::new(), free: Vec::new() })
    }

    /// Submits a call to the database as a client request. The call comes from a service or another database node.
    pub(super) fn ask(&mut self, asked: Asked, host: &mut Host<'_, '_>) {
        let place = match self.free.pop() {
            Some(place) => place,
            None if self.sessions.len() < OPEN_MAX => {
                // The database remembers the sessions of this node's earlier incarnations, so start in a fresh range.
                let serial = host.ctx.life().wrapping_sub(1).wrapping_mul(SERIALS);
                self.sessions.push(Session { serial, ..Session::default() });
                self.sessions.len() as u32 - 1
            }
            None => return end(&asked, Outcome::Rejected, host),
        };
        let session = &mut self.sessions[place as usize];
        session.serial += 1;
        let id = RequestId {
            client: Peer::client(asked.caller.index() as u32),
            process: place * NODES_MAX + host.ctx.me().index() as u32,
            serial: session.serial,
            attempt: 1,
        };
        let call = if asked.writes { Call::Write(Value::Int(asked.request as i64)) } else { Call::Read };
        let operation = Operation { key: Some(Key(asked.key)), call };
        (session.asked, session.since) = (Some(asked), host.ctx.now());
        let request = Request { id, operation, level: None, token: None, deadline: None };
        self.guest.on_request(request, host);
    }

    /// Routes the database's replies to their callers, through the node that accepted each request.
    pub(super) fn answer(&mut self, host: &mut Host<'_, '_>) {
        for (id, reply) in std::mem::take(&mut host.replies) {
            let taker = Peer::node(id.process % NODES_MAX);
            let outcome = match reply {
                Reply::Done(_) | Reply::Told(..) => Outcome::Ok,
                Reply::Redirect(Some(to)) if taker == host.ctx.me() => {
                    self.pass_on(id, Peer::node(host.first + to.index() as u32), host);
                    continue;
                }
                Reply::Redirect(_) | Reply::Rejected => Outcome::Rejected,
                Reply::Failed(_) => Outcome::Failed,
                Reply::Reset => Outcome::Refused,
            };
            if taker == host.ctx.me() {
                self.told(id.process, id.serial, outcome, host);
            } else {
                host.ctx.send(taker, Message::Told { process: id.process, serial: id.serial, outcome });
            }
        }
    }

    /// Completes a request that this node accepted, and replies to its caller.
    pub(super) fn told(&mut self, process: u32, serial: u32, outcome: Outcome, host: &mut Host<'_, '_>) {
        let Some(asked) = self.take(process, serial) else { return };
        if asked.writes && outcome == Outcome::Ok {
            let since = self.sessions[(process / NODES_MAX) as usize].since;
            let done = Acknowledged {
                write: (process, serial),
                key: Some(Key(asked.key)),
                value: Value::Int(asked.request as i64),
                asked: since,
                at: host.ctx.now(),
            };
            self.lodgings.acknowledged().push(done);
        }
        end(&asked, outcome, host);
    }

    fn pass_on(&mut self, id: RequestId, to: Peer, host: &mut Host<'_, '_>) {
        match self.take(id.process, id.serial) {
            Some(asked) if asked.hops < HOPS_MAX => {
                host.ctx.send(to, Message::Ask(Asked { hops: asked.hops + 1, ..asked }));
            }
            Some(asked) => end(&asked, Outcome::Rejected, host),
            None => {}
        }
    }

    /// Removes and returns a session's current call, freeing the session.
    fn take(&mut self, process: u32, serial: u32) -> Option<Asked> {
        let place = process / NODES_MAX;
        let session = self.sessions.get_mut(place as usize).filter(|session| session.serial == serial)?;
        let asked = session.asked.take()?;
        self.free.push(place);
        Some(asked)
    }
}

fn end(asked: &Asked, outcome: Outcome, host: &mut Host<'_, '_>) {
    let Asked { caller, attempt, edge, reply_bytes: bytes, .. } = *asked;
    host.ctx.send(caller, Message::Return { attempt, edge, outcome, bytes });
}
