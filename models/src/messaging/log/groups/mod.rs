//! Consumer groups: members, generations, assignments, committed offsets, and the consumers themselves.
//!
//! | module | contents |
//! |---|---|
//! | `config` | settings |
//! | `assignor` | assignment of partitions to members |
//! | `coordinator`, `storage` | generations and offsets, in the controller and on its disk |
//! | `consumer`, `fetcher` | polling, processing and commits; fetching |
//! | `fetch` | the leader's handling of consumer fetches |
//!
//! The model follows Kafka's classic group protocol (`group.protocol=classic`). Sources: Kafka's documentation of
//! consumers (`ConsumerConfig`, `CommonClientConfigs`) and of the coordinator (`GroupCoordinatorConfig`); its design
//! documentation on delivery semantics and static membership; KIP-134 on the first rebalance.
//!
//! A starting consumer may get stale metadata from a former leader that is cut off from the controller. The consumer
//! then finds its offset out of range, and resets the offset according to `offset_reset`.

mod assignor;
pub(crate) mod backlog;
pub(crate) mod config;
pub(crate) mod consumer;
pub(crate) mod coordinator;
pub(crate) mod fetch;
pub(crate) mod fetcher;
pub(crate) mod message;
pub(crate) mod storage;
