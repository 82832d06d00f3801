//! Message brokers: a partitioned log like Kafka's, and a task queue like RabbitMQ's or SQS's.

pub(crate) mod hosted;
mod knobs;
pub mod log;
pub mod queue;
pub(crate) mod redelivery;
