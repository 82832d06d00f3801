//! The application side of queries to a projection.
//!
//! Each client has a preferred projection node. If that node times out or is replaying events, the application tries
//! the next node.

use std::sync::Arc;

use sim_core::history::Answer;
use sim_core::node::{Reply, Request, RequestId, Token};
use sim_core::peer::Peer;
use sim_core::time::Time;
use sim_core::value::{Key, Value};

use super::super::application::{Application, Ctx};
use super::super::message::{Message, Timer};
use super::config::Reads;
use super::message::ProjectionMessage;

/// A query that awaits its reply.
#[derive(Debug)]
pub(in crate::log) struct Query {
    id: RequestId,
    key: Option<Key>,
    at_least: u64,
    since: Time,
    /// Index of the projection node to query, modulo the number of nodes.
    node: u32,
}

/// Encodes the offset after an event as a client's session token.
pub(in crate::log) fn token(next: u64) -> Token {
    Arc::from(next.to_le_bytes())
}

fn offset(token: &Token) -> u64 {
    token.first_chunk().map_or(0, |bytes| u64::from_le_bytes(*bytes))
}

impl Application {
    /// Starts a client's read from the projection.
    pub(in crate::log) fn query(&mut self, request: &Request, ctx: &mut Ctx<'_>) {
        let Request { id, operation, token, .. } = request;
        self.requests += 1;
        let at_least = token.as_ref().map_or(0, offset);
        let node = id.client.index() as u32;
        self.queries
            .insert(self.requests, Query { id: *id, key: operation.key, at_least, since: ctx.now(), node });
        self.ask(self.requests, ctx);
    }

    fn ask(&mut self, number: u64, ctx: &mut Ctx<'_>) {
        let (settings, shared) = (&self.shared.settings, &self.shared);
        let Some(Query { id, key, at_least, since, node }) = self.queries.get(&number) else { return };
        if *since + settings.delivery_timeout <= ctx.now() {
            ctx.reply(*id, Reply::Rejected);
            self.queries.remove(&number);
            return;
        }
        let replicas = settings.projection.as_ref().map_or(1, |projection| projection.replicas);
        let to = Peer::node(shared.first_view() + node % replicas);
        let partition = self.partition_of(*key).unwrap_or(0);
        let query = ProjectionMessage::Query { number, key: *key, partition, at_least: *at_least };
        ctx.send(to, Message::Projection(query));
        ctx.arm(Timer::Query(number), settings.request_timeout);
    }

    /// Retries a query at the next projection node.
    pub(in crate::log) fn ask_next(&mut self, number: u64, ctx: &mut Ctx<'_>) {
        if let Some(query) = self.queries.get_mut(&number) {
            query.node += 1;
            self.ask(number, ctx);
        }
    }

    /// Handles a projection node's reply: completes the client's read, or schedules a retry if the node was not ready.
    pub(in crate::log) fn on_answer(&mut self, number: u64, state: Option<(Value, u64)>, ctx: &mut Ctx<'_>) {
        let Some((value, next)) = state else {
            return ctx.arm(Timer::Query(number), self.shared.settings.retry_backoff);
        };
        let Some(Query { id, .. }) = self.queries.remove(&number) else { return };
        ctx.disarm(Timer::Query(number));
        let is_for_session =
            self.shared.settings.projection.as_ref().is_some_and(|own| own.reads == Reads::Session);
        let reply =
            if is_for_session { Reply::Told(Answer::Value(value), token(next)) } else { Reply::value(value) };
        ctx.reply(id, reply);
    }
}
