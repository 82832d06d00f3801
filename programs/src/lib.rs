//! Runs programs that speak Maelstrom's protocol as the nodes of a simulation.
//!
//! Each node hosts one process under the supervisor. The engine's clients invoke operations as for any model, and the
//! host translates them to requests in JSON. Scenario files and `squall test` are the interface; this crate has no API.

#[doc(hidden)]
pub mod __private;
mod checks;
mod config;
#[doc(hidden)]
mod consent;
mod diagnosis;
mod exception;
mod fault_names;
mod host;
mod inputs;
mod inspection;
mod message;
mod model;
mod node;
mod secrets;
mod services;
mod session;
mod signs;
mod sources;
mod starter;
mod state;
mod topology;
mod workload;

#[doc(hidden)]
pub use crate::{
    checks::{
        Answered, Challenge, Echoes, FinalSum, Isolation, KafkaLogs, MajorityDecides, MajorityServes,
        RECOVERY, SetFull, UniqueIds, ask,
    },
    config::Program,
    host::SETUP_TIMEOUT,
    message::intern,
    topology::BroadcastTopology,
    workload::MaelstromWorkload,
};
