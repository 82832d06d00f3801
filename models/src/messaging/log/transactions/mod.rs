//! Transactions, which make records in several partitions and committed offsets visible atomically.
//!
//! | module | contents |
//! |---|---|
//! | `message` | messages between producers and the coordinator |
//! | `coordinator`, `storage` | epochs, decisions and markers, in the controller and on its disk |
//! | `transactional_producer` | the producer with which a consumer writes to another topic |
//!
//! A producer adds partitions to its transaction, writes to them, and ends the transaction. The coordinator makes its
//! decision durable before it writes a marker to each partition. Each transaction has a new epoch, so the leader
//! rejects a record that arrives after the marker.
//!
//! Sources: Kafka's design documentation (delivery semantics), `ProducerConfig`, and KIP-890 on epochs.

pub(crate) mod coordinator;
pub(crate) mod message;
pub(crate) mod storage;
pub(crate) mod transactional_producer;
