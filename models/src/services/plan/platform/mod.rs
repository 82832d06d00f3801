//! The platform's record of a service's instances.
//!
//! A service with a kubelet is a Deployment, and `endpoints` is its state, with the progress of its `rollout`. An
//! autoscaled service without a kubelet has plain instances or functions, whose state is `fleet`.

pub(crate) mod endpoints;
pub(crate) mod fleet;
pub(crate) mod propagation;
pub(crate) mod rollout;
pub(crate) mod rollout_limits;
pub(crate) mod silence;
