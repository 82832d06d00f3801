//! Squall's models: protocols and services, written as state machines that run on the engine. They are grouped by
//! family, and `kit` has the parts that they share.
//! This crate is internal, and has no stable API.
//!
//! A model depends only on the engine, never on scenarios, checkers or files. To write one, implement [`interface::Model`].
//!
//! Each family of models is a feature. All are on by default.
//!
//! | feature | models |
//! |---|---|
//! | `consensus` | Raft, Multi-Paxos, Zab, PBFT |
//! | `stores` | Dynamo-style quorums, primary-backup, chain replication, a single server |
//! | `epidemic` | rumors, anti-entropy, push-sum, Plumtree, SWIM, failure detectors, CRDTs |
//! | `messaging` | a partitioned log, a task queue |
//! | `coordination` | a lock service, atomic commit, optimistic concurrency |
//! | `services` | a graph of services under load |

#![cfg_attr(
    not(all(feature = "epidemic", feature = "messaging", feature = "coordination", feature = "services")),
    allow(
        dead_code,
        unused_imports,
        unused_macros,
        reason = "each family uses only a part of the shared code"
    )
)]

#[cfg(feature = "consensus")]
pub mod consensus;
#[cfg(feature = "coordination")]
pub mod coordination;
#[cfg(feature = "epidemic")]
pub mod epidemic;
pub mod interface;
pub mod kit;
#[cfg(feature = "messaging")]
pub mod messaging;
#[cfg(feature = "services")]
pub mod services;
#[cfg(feature = "stores")]
pub mod stores;
