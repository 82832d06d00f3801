//! `RabbitMq` as the broker of a topic in a service graph.

use std::sync::Arc;

use sim_core::observers::recording::StateSnapshot;
use sim_core::{Call, ConfigError, Key, Operation, Value};

use super::message::Ctx;
use super::{Member, MemberConfig, NodeConfig, RabbitMq, view};
use crate::interface::StateView;
use crate::messaging::hosted::{GuestContext, Hosted, Layout, Position, Seat, Subscriber, Task};
use crate::messaging::queue::hosted::{Fanout, QueueNode, guests, refuse_replaced};
use crate::messaging::queue::message::Delivery;
use crate::messaging::queue::{self, HostedQueue};

impl QueueNode for Member {
    fn next_delivery(&mut self) -> Option<(Delivery, Value)> {
        if let Member::Consumer(consumer) = self { consumer.worker.handed_over.pop_front() } else { None }
    }

    fn finish(&mut self, task: Task, succeeded: bool, ctx: &mut Ctx<'_>) {
        if let Member::Consumer(consumer) = self {
            consumer.finish(task, succeeded, ctx);
        }
    }

    fn held(&self) -> usize {
        if let Member::Consumer(consumer) = self { consumer.worker.held() } else { 0 }
    }

    fn depth(&self) -> Option<usize> {
        let Member::Broker(broker) = self else { return None };
        broker.replica.is_leader.then_some(broker.replica.tasks.all.len())
    }

    fn glance(&self, snapshot: &mut StateSnapshot) {
        view::inspect(self, &mut StateView::brief(snapshot));
    }
}

impl Hosted for RabbitMq {
    type Node = Fanout<Member>;
    const COORDINATORS: u32 = 0;
    const RETRIES_IN_PLACE: bool = false;

    fn check_hosted(&self, layout: &Layout) -> Result<(), ConfigError> {
        let default = RabbitMq::default();
        let attempts = "the subscription's `attempts`, which also counts the first delivery";
        refuse_replaced(&[
            ("brokers", ![default.brokers, layout.brokers].contains(&self.brokers), "the topic's `nodes`"),
            ("publishers", self.publishers != default.publishers, "the publishing service's `instances`"),
            ("workers", self.workers != default.workers, "the consuming service's `instances`"),
            ("concurrency", self.concurrency != default.concurrency, "the subscription's `concurrency`"),
            ("delivery_limit", self.delivery_limit.is_some(), attempts),
            ("work", self.work != default.work, "`Work` in the consumer's steps"),
            ("failure_rate", self.failure_rate != default.failure_rate, "`Fail` in the consumer's steps"),
            ("poison", self.poison != default.poison, "the consuming service's `poison`"),
            ("idempotent", self.idempotent, "the consuming service's `dedup`"),
        ])?;
        let settings = RabbitMq { brokers: layout.brokers, ..self.clone() };
        settings.check(settings.nodes())
    }

    fn guests(&self, layout: &Layout) -> Vec<Option<(Seat, Vec<(u16, MemberConfig)>)>> {
        let brokers = layout.brokers;
        let configure = |subscriber: &Subscriber, queue: HostedQueue| {
            let (workers, concurrency) = (subscriber.instances, subscriber.concurrency);
            let settings = RabbitMq { brokers, workers, concurrency, ..self.clone() };
            let (raft, subscription) = (settings.raft(), Some(queue));
            let queue =
                Arc::new(queue::NodeConfig { settings: settings.task_queue(), brokers, raft, subscription });
            Arc::new(NodeConfig { settings, queue })
        };
        guests(layout, configure, [MemberConfig::Broker, MemberConfig::Consumer, MemberConfig::Publisher])
    }

    fn publish(key: Key, value: Value) -> Operation {
        Operation { key: Some(key), call: Call::Enqueue(value) }
    }

    fn next_task(node: &mut Self::Node) -> Option<Task> {
        node.next_task()
    }

    fn finish(node: &mut Self::Node, task: Task, succeeded: bool, ctx: &mut GuestContext<'_, Self::Node>) {
        node.finish(task, succeeded, ctx);
    }

    fn held(node: &Self::Node) -> usize {
        node.held()
    }

    fn positions(node: &Self::Node, report: &mut dyn FnMut(Position)) {
        node.positions(report);
    }

    fn glance(node: &Self::Node, snapshot: &mut StateSnapshot) {
        node.glance(snapshot);
    }
}
