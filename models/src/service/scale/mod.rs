//! Autoscaling of services.
//!
//! `config` has the scenario settings. `formula` computes the desired number of instances, and `pace` limits how fast
//! that number changes. `scaler` is the autoscaler node, and `fleet` is the instance state that all nodes share.
//!
//! The server module starts and stops the instances.

pub mod config;
pub mod fleet;
pub mod formula;
pub mod pace;
pub(super) mod scaler;
