//! A pub/sub topic: stores each published message, acknowledges it at once, and later delivers it to every
//! subscription.
//!
//! Delivery is at least once: a message is removed only after a successful delivery or as a dead letter. A message
//! awaiting redelivery still counts as in flight. Durability is not modelled: a broker that crashes loses its messages.

use std::collections::VecDeque;

use sim_core::{SimDuration, Time};

use super::caller::{Caller, Ctx};
use super::config::{Subscription, TopicSpec};
use super::cost::usage::DAY;
use super::message::Baggage;
use super::timers::{Timers, Wake};
use crate::services::policy::Outcome;

impl Subscription {
    /// Returns whether `now` is within the subscription's daily delivery window.
    fn is_open(&self, now: Time) -> bool {
        let within = SimDuration(now.0 % DAY.0);
        self.hours.is_none_or(|(from, until)| match from <= until {
            true => from <= within && within < until,
            false => from <= within || within < until,
        })
    }
}

/// The runtime state of a topic: one queue per subscription.
pub(super) struct Topic {
    queues: Vec<SubscriptionQueue>,
}

#[derive(Default)]
struct SubscriptionQueue {
    waiting: VecDeque<u32>,
    in_flight: u32,
    messages: Vec<QueuedMessage>,
    free: Vec<u32>,
}

#[derive(Clone, Copy)]
struct QueuedMessage {
    baggage: Baggage,
    deliveries: u32,
}

impl Topic {
    pub(super) fn new(spec: &TopicSpec) -> Topic {
        Topic { queues: spec.subscriptions.iter().map(|_| SubscriptionQueue::default()).collect() }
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
        let full = |queue: &SubscriptionQueue| {
            spec.room.is_some_and(|capacity| queue.waiting.len() >= capacity as usize)
        };
        if self.queues.iter().any(full) {
            ctx.mark("topic full");
            return false;
        }
        for number in 0..self.queues.len() {
            let queue = &mut self.queues[number];
            let queued = QueuedMessage { baggage, deliveries: 0 };
            let slot = match queue.free.pop() {
                Some(slot) => {
                    queue.messages[slot as usize] = queued;
                    slot
                }
                None => {
                    queue.messages.push(queued);
                    (queue.messages.len() - 1) as u32
                }
            };
            queue.waiting.push_back(slot);
            self.deliver(spec, number as u16, caller, ctx);
        }
        true
    }

    fn deliver(&mut self, spec: &TopicSpec, number: u16, caller: &mut Caller, ctx: &mut Ctx<'_>) {
        let queue = &mut self.queues[usize::from(number)];
        if !spec.subscriptions[usize::from(number)].is_open(ctx.now()) {
            return;
        }
        while queue.in_flight < spec.subscriptions[usize::from(number)].at_once {
            let Some(slot) = queue.waiting.pop_front() else { return };
            queue.in_flight += 1;
            let key = queue.messages[slot as usize].baggage.key;
            caller.begin(number, u64::from(slot), key, Time::NEVER, ctx);
        }
    }

    pub(super) fn baggage(&self, subscription: u16, tag: u64) -> Option<Baggage> {
        let queue = self.queues.get(usize::from(subscription))?;
        queue.messages.get(tag as usize).map(|queued| queued.baggage)
    }

    /// Handles the outcome of a delivery: removes the message, schedules a redelivery, or dead-letters it.
    #[expect(clippy::too_many_arguments, reason = "the parts of one act and its surroundings")]
    pub(super) fn on_delivery_result(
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
        let queue = &mut self.queues[usize::from(subscription)];
        let queued = &mut queue.messages[tag as usize];
        queued.deliveries += 1;
        let gives_up = settings.attempts.is_some_and(|attempts| queued.deliveries >= attempts);
        if !outcome.is_ok() && !gives_up && outcome != Outcome::Fatal {
            ctx.mark("redelivered");
            let at = ctx.now() + settings.again_after.max(SimDuration(1));
            return timers.at(at, Wake::Redeliver { subscription, message: tag as u32 });
        }
        ctx.mark(if outcome.is_ok() { "delivered" } else { "dead letter" });
        queue.in_flight -= 1;
        queue.free.push(tag as u32);
        self.deliver(spec, subscription, caller, ctx);
    }

    pub(super) fn redeliver(
        &mut self,
        subscription: u16,
        message: u32,
        caller: &mut Caller,
        ctx: &mut Ctx<'_>,
    ) {
        let key = self.queues[usize::from(subscription)].messages[message as usize].baggage.key;
        caller.begin(subscription, u64::from(message), key, Time::NEVER, ctx);
    }

    /// Returns the number of undelivered messages across all subscriptions.
    pub(super) fn lag(&self) -> u64 {
        self.queues.iter().map(|queue| queue.waiting.len() as u64 + u64::from(queue.in_flight)).sum()
    }
}
