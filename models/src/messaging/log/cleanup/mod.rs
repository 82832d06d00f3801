//! Removal of old records: retention by age and by count, and compaction, which keeps the latest record of each key.
//!
//! | module | contents |
//! |---|---|
//! | `config` | settings |
//! | `segments` | selection of the records to remove |
//! | `cleaner` | the broker's periodic cleanup, and followers that fall behind the leader's log start |
//!
//! Sources: Kafka's design documentation, section 4.9 on log compaction; the descriptions of its topic settings
//! (`TopicConfig`); KIP-534 on when tombstones are removed.

mod cleaner;
pub mod config;
mod segments;

pub(super) use segments::compact;
