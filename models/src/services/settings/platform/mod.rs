//! Settings for the platform, and what they ask of it: nodes, managers and resources.

pub(crate) mod autoscaling;
pub(crate) mod int_or_percent;
pub(crate) mod pod;
pub(crate) mod resources;
pub(crate) mod rollout;
pub(crate) mod utilization;

use sim_core::Bytes;

use super::steps::Routes;
use super::{Cores, ServiceSpec, Step};
use pod::Lifecycle;

impl ServiceSpec {
    /// Returns the number of nodes reserved for instances, including spares for autoscaling, rollouts and replacements.
    #[must_use]
    pub fn nodes(&self) -> u32 {
        let pods = self.autoscale.as_ref().map_or(self.instances, |autoscale| autoscale.max);
        let spare = match self.machines {
            Some(machines) => machines.spare.unwrap_or(pods),
            None if self.has_controller() => pods,
            None => 0,
        };
        pods.saturating_add(spare)
    }

    /// Returns whether the service needs a controller that replaces instances for rollouts and drains.
    #[must_use]
    pub fn has_controller(&self) -> bool {
        self.rollout.is_some() || !self.drains.is_empty()
    }

    /// Returns whether the instances are pods, which a simulated kubelet manages.
    #[must_use]
    pub fn has_kubelet(&self) -> bool {
        self.kubelet_setting().is_some()
    }

    /// Returns whether the service has an autoscaler node.
    #[must_use]
    pub fn has_scaler(&self) -> bool {
        self.autoscale.as_ref().is_some_and(|autoscale| !autoscale.is_on_demand())
    }

    /// Returns the name of the first setting that makes the instances pods.
    pub(in crate::services) fn kubelet_setting(&self) -> Option<&'static str> {
        let settings = [
            ("liveness", self.liveness.is_some()),
            ("readiness", self.readiness.is_some()),
            ("startup", self.startup.is_some()),
            ("lifecycle", self.lifecycle.is_some()),
            ("endpoint_delay", self.endpoint_delay.is_some()),
            ("init", self.init.is_some()),
            ("requests", self.requests.is_some()),
            ("limits", self.limits.is_some()),
            ("memory", self.memory.is_some()),
            ("machines", self.machines.is_some()),
            ("rollout", self.rollout.is_some()),
            ("drains", !self.drains.is_empty()),
        ];
        settings.into_iter().find(|(_, is_set)| *is_set).map(|(name, _)| name)
    }

    /// Returns the steps and routes of the version that `rollout` deploys, if it defines a new version.
    pub(in crate::services) fn rollout_version(&self) -> Option<(Vec<Step>, Routes)> {
        let version = self.rollout.as_ref()?.version.as_ref()?;
        let mut routes = self.routes.clone();
        routes.extend(version.routes.clone());
        Some((version.steps.clone().unwrap_or_else(|| self.steps.clone()), routes))
    }

    /// Returns the number of instances at the start of the run.
    pub(in crate::services) fn initial_instances(&self) -> u32 {
        self.autoscale.as_ref().map_or(self.instances, |range| self.instances.clamp(range.min, range.max))
    }

    /// Returns the number of cores of an instance's machine.
    pub(in crate::services) fn core_count(&self) -> u32 {
        self.cores.map_or(self.workers, |cores| cores.count)
    }

    /// Returns the CPU limit in cores, from either of its settings.
    pub(in crate::services) fn cpu_limit(&self) -> Option<f64> {
        self.limits.and_then(|limits| limits.cpu).or(self.cores.and_then(|cores| cores.quota))
    }

    /// Returns the cores that are an instance's 100%. As in Kubernetes, a limit without a request is the request.
    pub(in crate::services) fn cpu_request(&self) -> f64 {
        let stated = self.requests.and_then(|requests| requests.cpu).or(self.cpu_limit());
        stated.unwrap_or(f64::from(self.core_count()))
    }

    /// Returns the memory that is an instance's 100%.
    pub(in crate::services) fn memory_request(&self) -> Option<Bytes> {
        self.requests.and_then(|requests| requests.memory).or(self.limits.and_then(|limits| limits.memory))
    }

    /// Returns the settings for a run: the CPU limit is the cores' quota, and autoscaled pods have a lifecycle.
    pub(in crate::services) fn resolved(&self) -> ServiceSpec {
        let mut spec = self.clone();
        if let Some(limit) = self.cpu_limit() {
            let context_switch_cost = self.cores.map(|cores| cores.context_switch_cost).unwrap_or_default();
            spec.cores = Some(Cores { count: self.core_count(), context_switch_cost, quota: Some(limit) });
        }
        if let Some(autoscale) = self.autoscale.as_ref().filter(|_| self.has_kubelet()) {
            spec.lifecycle.get_or_insert_with(|| Lifecycle {
                pre_stop: autoscale.linger,
                termination_grace_period: autoscale.linger.saturating_add(autoscale.grace),
                ..Lifecycle::default()
            });
        }
        spec
    }
}

/// Returns the name of a service's autoscaler or controller node, if it has one.
pub(crate) fn manager_name(service: &str, spec: &ServiceSpec) -> Option<String> {
    let kind = if spec.has_scaler() {
        "autoscaler"
    } else if spec.has_controller() {
        "controller"
    } else {
        return None;
    };
    Some(format!("{service}-{kind}"))
}
