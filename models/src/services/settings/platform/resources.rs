//! Settings for the resources of a pod: requests and limits, memory use, warm-up, and the machines that run it.

use serde::{Deserialize, Serialize, Serializer};
use sim_core::{Bytes, Describe, SimDuration};

/// Interval at which a kubelet renews its node's lease.
pub(in crate::services) const HEARTBEAT_INTERVAL: SimDuration = SimDuration::secs(10);

/// Resources that Kubernetes reserves for each pod (`resources.requests`).
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub struct Requests {
    /// Cores, such as 0.5 or `500m`. The autoscaler's `Cpu` is a share of this, and `core_hour` is its price. A pod
    /// may use more. Default: `limits.cpu`, or else all `cores`.
    #[serde(default, skip_serializing_if = "Option::is_none", serialize_with = "without_some")]
    #[describe(size)]
    #[describe(cores)]
    pub cpu: Option<f64>,
    /// Memory, such as `"256Mi"`. The autoscaler's `Memory` is a share of this. Default: `limits.memory`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub memory: Option<Bytes>,
}

/// Writes a stated number as users write it, without `Some`.
fn without_some<S: Serializer>(cores: &Option<f64>, serializer: S) -> Result<S::Ok, S::Error> {
    serializer.serialize_f64(cores.unwrap_or_default())
}

/// Resources that a pod cannot exceed (`resources.limits`).
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields, default)]
pub struct Limits {
    /// Cores, such as 0.5 or `500m`. A pod that has used its quota for a period of 100 ms waits for the next period
    /// (the mark `throttled`). Default: none.
    #[describe(size)]
    #[describe(cores)]
    pub cpu: Option<f64>,
    /// Memory, such as `"512Mi"`. A process whose `memory` exceeds it is killed (the mark `out of memory`), and
    /// restarts with backoff. Default: none.
    pub memory: Option<Bytes>,
}

/// Memory that a process uses: the sum of these parts.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields, default)]
pub struct Memory {
    /// Memory of an idle process. Default: 0.
    pub base: Bytes,
    /// Memory for each request in the process, running or queued. Default: 0.
    pub per_request: Bytes,
    /// Memory that each finished request leaves behind, until the process ends. Default: 0.
    pub leak: Bytes,
}

/// Warm-up of a new process, as while a JIT compiler runs. Its work takes more CPU time at first, and the excess
/// declines linearly. The instances at the start of the run are warm.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub struct WarmUp {
    /// Time from accepting connections until the process runs at full speed.
    pub duration: SimDuration,
    /// Factor by which work takes longer at first, from 1 to 1,000.
    pub slowdown: f64,
}

/// The machines of a service (the nodes of Kubernetes), each of which runs one pod.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields, default)]
pub struct Machines {
    /// Number of machines beyond `instances` or `autoscale.max`, for rollouts and replacements. A pod without a free
    /// machine stays pending. Default: one for each instance.
    #[describe(size)]
    pub spare: Option<u32>,
    /// Time without a heartbeat after which a machine's pod becomes unready (`node-monitor-grace-period`), at least
    /// 10 s. Default: 50 s.
    pub grace_period: SimDuration,
    /// Further time after which the pod is evicted and replaced (`tolerationSeconds`). Default: 300 s.
    #[describe(seconds)]
    pub toleration: SimDuration,
}

impl Default for Machines {
    fn default() -> Machines {
        Machines { spare: None, grace_period: SimDuration::secs(50), toleration: SimDuration::secs(300) }
    }
}

impl Memory {
    /// Returns the memory of a process that holds `requests` requests and has finished `served`.
    pub(in crate::services) fn used(&self, requests: u32, served: u32) -> Bytes {
        let times = |each: Bytes, count: u32| each.0.saturating_mul(u64::from(count));
        Bytes(
            self.base
                .0
                .saturating_add(times(self.per_request, requests))
                .saturating_add(times(self.leak, served)),
        )
    }
}

impl WarmUp {
    /// Returns the factor by which work takes longer when the warm-up has `left` to go.
    pub(in crate::services) fn factor(&self, left: SimDuration) -> f64 {
        1.0 + (self.slowdown - 1.0) * left.0 as f64 / self.duration.0 as f64
    }
}
