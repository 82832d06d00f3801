//! The messages that the consumers of an instance are handling, from the first delivery to the acknowledgement.
//!
//! Each delivery is a call on the subscription's edge. After a failure, the consumer either waits and retries in place,
//! or returns the message to its broker. It acknowledges a dead letter once the dead-letter topic has accepted it.

use std::collections::BTreeMap;

use sim_core::Time;
use sim_core::policy::{Outcome, Token};

use super::host::{Env, Host};
use crate::messaging::hosted::{Seat, Task};
use crate::messaging::redelivery::{AfterFailure, Failures};
use crate::services::messages::Baggage;
use crate::services::plan::broker::cluster::{ConsumerSite, Fate, Published};
use crate::services::plan::broker::guest::Input;
use crate::services::plan::{Part, PartKind};
use crate::services::runtime::timers::Wake;
use crate::services::runtime::topic::{DEAD_LETTER_DELAY, DEAD_LETTER_RETRY};
use crate::services::settings::topics::MIN_BACKOFF;

/// The tasks in progress, by the tags of their calls.
#[derive(Default)]
pub(in crate::services) struct Tasks {
    open: BTreeMap<u64, OpenTask>,
    started: u64,
}

#[derive(Clone, Copy)]
struct OpenTask {
    slot: usize,
    subscription: u16,
    task: Task,
    message: Published,
    failures: Failures,
    /// The edge of the task's calls: that of its deliveries, or that of its dead letter.
    edge: u16,
    /// The call in progress; `None` during a wait.
    call: Option<Token>,
}

impl Tasks {
    pub(in crate::services) fn baggage(&self, tag: u64) -> Option<Baggage> {
        self.open.get(&tag).map(|open| open.message.baggage)
    }

    pub(in crate::services) fn has_any(&self, slot: usize) -> bool {
        self.open.values().any(|open| open.slot == slot)
    }

    /// Drops the tasks of a consumer that has ended.
    pub(in crate::services) fn forget(&mut self, slot: usize, env: &mut Env<'_, '_>) {
        for (_, open) in self.open.extract_if(.., |_, open| open.slot == slot) {
            open.call.into_iter().for_each(|call| env.caller.abandon(open.edge, call, env.ctx));
        }
    }

    /// Begins the next call of a task.
    pub(in crate::services) fn call(&mut self, tag: u64, env: &mut Env<'_, '_>) {
        if let Some(open) = self.open.get_mut(&tag) {
            open.call =
                Some(env.caller.begin(open.edge, tag, open.message.baggage.key, Time::NEVER, env.ctx));
        }
    }
}

/// The subscription to which an edge of a consuming service belongs.
#[derive(Clone, Copy)]
pub(in crate::services) struct ConsumerEdge {
    /// The topic's index in `Plan::parts`.
    pub(in crate::services) topic: u16,
    pub(in crate::services) subscription: u16,
    /// Whether the edge leads to the handler, rather than to the dead-letter topic.
    pub(in crate::services) is_delivery: bool,
}

impl Host {
    /// Returns the subscription that calls over `edge`, or `None` if the edge belongs to the service's steps.
    pub(in crate::services) fn consumer_edge(&self, edge: u16) -> Option<ConsumerEdge> {
        self.slots.iter().find_map(|slot| {
            let Seat::Consumer { subscription, .. } = slot.seat else { return None };
            let (topic, site) = (slot.cluster().part, slot.cluster().consumers[usize::from(subscription)]);
            let is_delivery = site.delivery == edge;
            (is_delivery || site.dead_letters == Some(edge)).then_some(ConsumerEdge {
                topic,
                subscription,
                is_delivery,
            })
        })
    }

    pub(in crate::services) fn start_task(&mut self, slot: usize, task: Task, env: &mut Env<'_, '_>) {
        let cluster = self.slots[slot].cluster();
        let (Seat::Consumer { subscription, .. }, Some(message)) =
            (self.slots[slot].seat, cluster.message(task.value))
        else {
            // Only a damaged disk or a Byzantine broker yields a message that nobody published.
            return self.handle(slot, Input::Finish(task, true), env.ctx);
        };
        let (edge, failures) = (self.site(slot, subscription).delivery, task.failures);
        let failures = Failures { count: failures, ..Failures::default() };
        self.tasks.started += 1;
        let tag = self.tasks.started;
        self.tasks
            .open
            .insert(tag, OpenTask { slot, subscription, task, message, failures, edge, call: None });
        let PartKind::Topic(spec) = &self.topic(slot, env).kind else { return };
        if spec.subscriptions[usize::from(subscription)].redelivery().is_exhausted(failures.count) {
            // The message has outlived that many consumers.
            return self.give_up(tag, env);
        }
        self.tasks.call(tag, env);
    }

    /// Handles the outcome of a task's call.
    pub(in crate::services) fn on_task_result(&mut self, tag: u64, outcome: Outcome, env: &mut Env<'_, '_>) {
        let Some(open) = self.tasks.open.get_mut(&tag) else { return };
        open.call = None;
        let OpenTask { slot, subscription, task, message, edge, .. } = *open;
        if edge != self.site(slot, subscription).delivery {
            return match outcome.is_ok() {
                true => self.finish_task(tag, true, env),
                false => env.timers.at(env.ctx.now() + DEAD_LETTER_RETRY, Wake::Task { tag }),
            };
        }
        if !outcome.is_ok() {
            return self.on_delivery_failed(tag, outcome, env);
        }
        env.ctx.mark("delivered");
        self.topic(slot, env).audit.delivered(subscription, message.baggage.request, env.ctx);
        if self.slots[slot].cluster().advance(subscription, task.value as usize, Fate::Handled) {
            self.slots[slot].topic.record_done(subscription, message.at, env.ctx);
        }
        self.finish_task(tag, true, env);
    }

    fn on_delivery_failed(&mut self, tag: u64, outcome: Outcome, env: &mut Env<'_, '_>) {
        let Some(open) = self.tasks.open.get_mut(&tag) else { return };
        let cluster = self.slots[open.slot].cluster();
        let PartKind::Topic(spec) = &env.plan.parts[usize::from(cluster.part)].kind else { return };
        let settings = &spec.subscriptions[usize::from(open.subscription)];
        let next = match outcome {
            Outcome::Fatal => AfterFailure::DeadLetter,
            _ => settings.redelivery().after_failure(&mut open.failures, env.ctx.rng()),
        };
        match next {
            AfterFailure::DeadLetter => self.give_up(tag, env),
            AfterFailure::Redeliver(backoff)
                if cluster.retries_in_place || settings.blocking_retries == Some(true) =>
            {
                env.ctx.mark(next.mark());
                env.timers.at(env.ctx.now() + backoff.max(MIN_BACKOFF), Wake::Task { tag });
            }
            AfterFailure::Redeliver(_) => self.finish_task(tag, false, env),
        }
    }

    /// Makes a task's message a dead letter.
    fn give_up(&mut self, tag: u64, env: &mut Env<'_, '_>) {
        let Some(OpenTask { slot, subscription, task, message, .. }) = self.tasks.open.get(&tag).copied()
        else {
            return;
        };
        env.ctx.mark(AfterFailure::DeadLetter.mark());
        self.slots[slot].topic.count_dead_letter(subscription);
        self.slots[slot].cluster().advance(subscription, task.value as usize, Fate::DeadLetter);
        self.topic(slot, env).audit.dead_lettered(subscription, message.baggage.request, env.ctx);
        let Some(edge) = self.site(slot, subscription).dead_letters else {
            return self.finish_task(tag, true, env);
        };
        self.tasks.open.entry(tag).and_modify(|open| open.edge = edge);
        env.timers.at(env.ctx.now() + DEAD_LETTER_DELAY, Wake::Task { tag });
    }

    fn finish_task(&mut self, tag: u64, succeeded: bool, env: &mut Env<'_, '_>) {
        if let Some(open) = self.tasks.open.remove(&tag) {
            self.handle(open.slot, Input::Finish(open.task, succeeded), env.ctx);
        }
    }

    fn site(&self, slot: usize, subscription: u16) -> ConsumerSite {
        self.slots[slot].cluster().consumers[usize::from(subscription)]
    }

    fn topic<'a>(&self, slot: usize, env: &Env<'a, '_>) -> &'a Part {
        &env.plan.parts[usize::from(self.slots[slot].cluster().part)]
    }
}
