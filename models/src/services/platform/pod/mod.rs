//! Kubernetes pod management for service instances: settings in `config`, probe and restart rules in `kubelet`, and the
//! platform's record of instances in `endpoints`.
//!
//! An instance's side of startup, probes and shutdown is in `server/pod.rs`.

pub(crate) mod config;
pub(crate) mod endpoints;
pub(crate) mod kubelet;
