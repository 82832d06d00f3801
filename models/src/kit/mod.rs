//! Parts that several protocols use: the key-value store and its commands, a replicated log with epochs, and the queue
//! of messages that wait for a sync. Each protocol picks the parts that it needs.

mod command;
mod kv_store;
pub mod replicated_log;
mod sync_queue;

pub use self::command::Command;
pub use self::kv_store::KvStore;
pub(crate) use self::sync_queue::SyncQueue;
