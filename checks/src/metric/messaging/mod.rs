//! Metrics of logs and queues: end-to-end delay, consumer lag and backlog.

pub(crate) mod backlog;
pub(crate) mod consumer_lag;
pub(crate) mod jobs;
pub mod progress;
pub(crate) mod projection;
pub(crate) mod subscriptions;
pub(crate) mod tasks;
