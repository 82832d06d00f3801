//! The platform that runs services, modelled on Kubernetes: pods, rollouts and autoscaling.

pub(crate) mod autoscaling;
pub(crate) mod pod;
pub(crate) mod rollout;
