//! A node of a database behind services: calls become clients' requests, and answers become returns.
//!
//! A node that sends a client to another one passes the call on, as a driver that knows the cluster does; the other answers the
//! caller itself.

use std::sync::Arc;

use sim_core::node::{Reply, Request, RequestId};
use sim_core::peer::Peer;
use sim_core::time::Time;
use sim_core::value::{Call, Key, Operation, Value};

use super::message::{Asked, Message};
use super::store::{Guest, Host, Lodgings};
use crate::policy::Outcome;
use crate::survivors::Acknowledged;

/// How often a call is passed on.
const HOPS_MAX: u8 = 3;
/// Open calls of a node; it turns away any beyond them.
const OPEN_MAX: usize = 1 << 14;
/// Requests of a session in one life of the node.
const SERIALS: u32 = 1 << 20;
/// Names of clients' sessions are apart for each node of this number and below.
const NODES_MAX: u32 = 1 << 16;

/// The node.
pub(super) struct Database {
    pub(super) guest: Guest,
    /// What all nodes of the database share.
    pub(super) lodgings: Arc<Lodgings>,
    /// The calls that it has been asked, by session: each session has one at a time.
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
    /// Boots the node of this number. `None` for a number that the database does not have.
    pub(super) fn boot(lodgings: &Arc<Lodgings>, number: u32, host: &mut Host<'_, '_>) -> Option<Database> {
        let guest = Guest::boot(lodgings.settings(number)?, host);
        let lodgings = Arc::clone(lodgings);
        Some(Database { guest, lodgings, sessions: Vec::new(), free: Vec::new() })
    }

    /// A call comes, from a service or from another node of the database.
    pub(super) fn ask(&mut self, asked: Asked, host: &mut Host<'_, '_>) {
        let place = match self.free.pop() {
            Some(place) => place,
            None if self.sessions.len() < OPEN_MAX => {
                // The database remembers the sessions of the node's earlier lives.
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

    /// Hands the node's answers to those who asked. Where another node took the request, it hears how it ended.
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

    /// A request that this node took has ended.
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

    /// The call of a session's present request; the session is free again.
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
