//! A pub/sub topic: stores each published message, acknowledges it at once, and later delivers it to every
//! subscription.
//!
//! Delivery is at least once: a message is removed only after a successful delivery or as a dead letter. A message
//! awaiting redelivery still counts as in flight. Durability is not modelled: a broker that crashes loses its messages.

use std::collections::VecDeque;

use sim_core::lists::CollectVec as _;
use sim_core::time::{Span, Time};

use super::caller::{Caller, Ctx};
use super::config::{Subscription, TopicSpec};
use super::message::Baggage;
use super::paid::DAY;
use super::timers::{Timers, Wake};
use crate::policy::Outcome;

impl Subscription {
    /// Returns whether `now` is within the subscription's daily delivery window.
    fn is_open(&self, now: Time) -> bool {
        let within = Span(now.0 % DAY.0);
        self.hours.is_none_or(|(from, until)| match from <= until {
            true => from <= within && within < until,
            false => from <= within || within < until,
        })
    }
}

/// The runtime state of a topic: one queue per subscription.
pub(super) struct Topic {
    lines: Vec<Line>,
}

#[derive(Default)]
struct Line {
    waiting: VecDeque<u32>,
    under_way: u32,
    messages: Vec<Letter>,
    free: Vec<u32>,
}

#[derive(Clone, Copy)]
struct Letter {
    baggage: Baggage,
    deliveries: u32,
}

impl Topic {
    pub(super) fn new(spec: &TopicSpec) -> Topic {
        Topic { lines: spec.subscriptions.iter().map(|_| Line::default()).collect_vec() }
    }

    /// Schedules the next opening of each subscription that has a delivery window.
    pub(super) fn start(&self, spec: &TopicSpec, timers: &mut Timers, now: Time) {
        for (number, subscription) in (0..).zip(&spec.subscriptions) {
            if let Some((from, _)) = subscription.hours {
                let today = Time(now.0 / DAY.0 * DAY.0) + from;
                timers.at(if today > now { today } else { today + DAY }, Wake::Open { subscription: number });
            }
        }
    }

    /// Opens a subscription's daily delivery window, and schedules the next day's.
    pub(super) fn open(
        &mut self,
        spec: &TopicSpec,
        number: u16,
        caller: &mut Caller,
        timers: &mut Timers,
        ctx: &mut Ctx<'_>,
    ) {
        timers.at(ctx.now() + DAY, Wake::Open { subscription: number });
        self.deliver(spec, number, caller, ctx);
    }

    /// Queues a message for every subscription. Returns `false` if the topic is full.
    pub(super) fn publish(
        &mut self,
        spec: &TopicSpec,
        baggage: Baggage,
        caller: &mut Caller,
        ctx: &mut Ctx<'_>,
    ) -> bool {
        let full = |line: &Line| spec.room.is_some_and(|room| line.waiting.len() >= room as usize);
        if self.lines.iter().any(full) {
            ctx.mark("topic full");
            return false;
        }
        for number in 0..self.lines.len() {
            let line = &mut self.lines[number];
            let letter = Letter { baggage, deliveries: 0 };
            let slot = match line.free.pop() {
                Some(slot) => {
                    line.messages[slot as usize] = letter;
                    slot
                }
                None => {
                    line.messages.push(letter);
                    (line.messages.len() - 1) as u32
                }
            };
            line.waiting.push_back(slot);
            self.deliver(spec, number as u16, caller, ctx);
        }
        true
    }

    fn deliver(&mut self, spec: &TopicSpec, number: u16, caller: &mut Caller, ctx: &mut Ctx<'_>) {
        let line = &mut self.lines[usize::from(number)];
        if !spec.subscriptions[usize::from(number)].is_open(ctx.now()) {
            return;
        }
        while line.under_way < spec.subscriptions[usize::from(number)].at_once {
            let Some(slot) = line.waiting.pop_front() else { return };
            line.under_way += 1;
            let key = line.messages[slot as usize].baggage.key;
            caller.begin(number, u64::from(slot), key, Time::NEVER, ctx);
        }
    }

    pub(super) fn baggage(&self, subscription: u16, tag: u64) -> Option<Baggage> {
        let line = self.lines.get(usize::from(subscription))?;
        line.messages.get(tag as usize).map(|letter| letter.baggage)
    }

    /// Handles the outcome of a delivery: removes the message, schedules a redelivery, or dead-letters it.
    #[expect(clippy::too_many_arguments, reason = "the parts of one act and its surroundings")]
    pub(super) fn done(
        &mut self,
        spec: &TopicSpec,
        subscription: u16,
        tag: u64,
        outcome: Outcome,
        caller: &mut Caller,
        timers: &mut Timers,
        ctx: &mut Ctx<'_>,
    ) {
        let settings = &spec.subscriptions[usize::from(subscription)];
        let line = &mut self.lines[usize::from(subscription)];
        let letter = &mut line.messages[tag as usize];
        letter.deliveries += 1;
        let gives_up = settings.attempts.is_some_and(|attempts| letter.deliveries >= attempts);
        if !outcome.is_ok() && !gives_up && outcome != Outcome::Fatal {
            ctx.mark("redelivered");
            let at = ctx.now() + settings.again_after.max(Span(1));
            return timers.at(at, Wake::Redeliver { subscription, message: tag as u32 });
        }
        ctx.mark(if outcome.is_ok() { "delivered" } else { "dead letter" });
        line.under_way -= 1;
        line.free.push(tag as u32);
        self.deliver(spec, subscription, caller, ctx);
    }

    pub(super) fn again(&mut self, subscription: u16, message: u32, caller: &mut Caller, ctx: &mut Ctx<'_>) {
        let key = self.lines[usize::from(subscription)].messages[message as usize].baggage.key;
        caller.begin(subscription, u64::from(message), key, Time::NEVER, ctx);
    }

    /// Returns the number of undelivered messages across all subscriptions.
    pub(super) fn lag(&self) -> u64 {
        self.lines.iter().map(|line| line.waiting.len() as u64 + u64::from(line.under_way)).sum()
    }
}
