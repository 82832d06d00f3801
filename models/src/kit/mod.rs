//! Parts that several protocols use: the key-value store and its commands, a replicated log with epochs, and the queue
//! of messages that wait for a sync. Each protocol picks the parts that it needs.

pub(crate) mod agreement;
mod command;
pub(crate) mod detector;
pub(crate) mod hash;
pub(crate) mod incarnation;
pub(crate) mod kv_store;
pub(crate) mod lease;
pub(crate) mod replicated_log;
mod sync_queue;
pub(crate) mod wal;

pub use command::Command;
pub use kv_store::KvStore;
pub(crate) use sync_queue::SyncQueue;
