//! Task queues as the brokers of a topic in a service graph.
//!
//! Each subscription has a queue of its own, as with a fanout exchange, or SNS in front of SQS. The queues share the
//! brokers (`fanout`). The host of the consumers counts attempts and handles dead letters, so a queue has no limit here.

mod fanout;
mod publisher;
mod task_queue;

use sim_core::observers::recording::StateSnapshot;
use sim_core::{ConfigError, Node, Value};

use super::HostedQueue;
use super::message::Delivery;
use crate::messaging::hosted::{GuestContext, Layout, Seat, Subscriber, Task};
pub(super) use fanout::Fanout;

/// A node of one queue: a broker, a consumer or a publisher.
pub(crate) trait QueueNode: Node {
    /// Removes and returns a delivery that a consumer wants to start.
    fn next_delivery(&mut self) -> Option<(Delivery, Value)>;

    /// Reports the end of a task to its consumer.
    fn finish(&mut self, task: Task, succeeded: bool, ctx: &mut GuestContext<'_, Self>);

    /// Returns the number of tasks in the queue, if this node is its leader.
    fn depth(&self) -> Option<usize>;

    /// See [`Hosted::held`](crate::messaging::hosted::Hosted::held).
    fn held(&self) -> usize;

    fn glance(&self, snapshot: &mut StateSnapshot);
}

/// The seat of a node, and its configuration for each queue that it serves.
type Guest<C> = Option<(Seat, Vec<(u16, C)>)>;

/// Returns the brokers, the consumers of each subscription and the publishers, in this order. `configure` returns the
/// configurations of one queue's brokers, consumers and publishers.
pub(super) fn guests<S: Clone, C>(
    layout: &Layout,
    configure: impl Fn(&Subscriber, HostedQueue) -> S,
    [broker, consumer, publisher]: [fn(S) -> C; 3],
) -> Vec<Guest<C>> {
    let mut first_worker = layout.brokers;
    let mut queues = Vec::new();
    for (index, subscriber) in (0..).zip(&layout.subscriptions) {
        let queue = HostedQueue { index, first_worker, backoff: subscriber.redelivery.backoff };
        queues.push((index, configure(subscriber, queue)));
        first_worker += subscriber.instances;
    }
    let all =
        |kind: fn(S) -> C| queues.iter().map(|(index, shared)| (*index, kind(shared.clone()))).collect();
    let mut guests: Vec<_> =
        (0..layout.brokers).map(|index| Some((Seat::Broker(index), all(broker)))).collect();
    for ((subscription, shared), subscriber) in queues.iter().zip(&layout.subscriptions) {
        guests.extend((0..subscriber.instances).map(|instance| {
            let seat = Seat::Consumer { subscription: *subscription, instance };
            Some((seat, vec![(*subscription, consumer(shared.clone()))]))
        }));
    }
    guests.extend((0..layout.publishers).map(|index| Some((Seat::Publisher(index), all(publisher)))));
    guests
}

/// Refuses the first setting that is set, of those that have no meaning in a graph. Each comes with its replacement.
pub(super) fn refuse_replaced(settings: &[(&str, bool, &str)]) -> Result<(), ConfigError> {
    match settings.iter().find(|(_, is_set, _)| *is_set) {
        Some((field, _, instead)) => {
            Err(ConfigError::new(*field, format!("does not apply to a topic; use {instead}")))
        }
        None => Ok(()),
    }
}
