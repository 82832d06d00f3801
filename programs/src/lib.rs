//! Runs programs that speak Maelstrom's protocol as the nodes of a simulation.
//! This crate is internal, and has no stable API.
//!
//! Each node hosts one process under the supervisor. The engine's clients invoke operations as for any model, and the
//! host translates them to requests in JSON.

pub mod checks;
pub mod config;
pub mod consent;
pub mod diagnosis;
pub mod exception;
mod fault_names;
pub mod host;
pub mod inputs;
pub mod inspection;
pub mod message;
mod model;
mod node;
pub mod secrets;
mod services;
mod session;
pub mod signs;
mod sources;
pub mod starter;
pub mod state;
pub mod topology;
pub mod workload;
