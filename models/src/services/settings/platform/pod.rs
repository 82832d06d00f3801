//! Settings for probes and for the startup and shutdown of instances, with the rules, names and defaults of Kubernetes.

use serde::{Deserialize, Serialize};
use sim_core::ConfigError;
use sim_core::{Describe, Distribution, SimDuration};

/// A Kubernetes probe: the kubelet on each instance's machine tests the instance periodically. A `Pause` fault also
/// stops the kubelet; the service's `pauses` do not.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub struct ContainerProbe {
    /// Test that the probe performs.
    pub check: Check,
    /// Time after the start of the process in which the kubelet skips this probe (`initialDelaySeconds`). The first
    /// probe is at the next multiple of `period` since the pod's creation. Default: 0.
    #[serde(default)]
    #[describe(seconds)]
    pub initial_delay: SimDuration,
    /// Interval between probes (`periodSeconds`), at least 1 ms. Default: 10 s.
    #[serde(default = "ten_seconds")]
    #[describe(seconds)]
    pub period: SimDuration,
    /// Time after which a probe without a reply fails (`timeoutSeconds`). Default: 1 s.
    #[serde(default = "one_second")]
    #[describe(seconds)]
    pub timeout: SimDuration,
    /// Number of consecutive failures after which the probe has failed. Default: 3.
    #[serde(default = "three")]
    pub failure_threshold: u32,
    /// Number of consecutive successes after which a failed probe passes again. Liveness and startup probes require 1.
    /// Default: 1.
    #[serde(default = "one")]
    pub success_threshold: u32,
    /// Grace period before the process is killed, when a failure of this probe stops an instance. Not allowed for
    /// readiness probes. Default: the value in `lifecycle`.
    #[serde(default)]
    #[describe(seconds)]
    pub termination_grace_period: Option<SimDuration>,
}

/// Test that a probe performs.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub enum Check {
    /// Checks that the port is open, like `tcpSocket`. A busy or paused process passes.
    TcpSocket,
    /// A request to a dedicated thread, like `httpGet` on a management port. A busy process passes; a paused process
    /// fails.
    OwnThread,
    /// A request that queues for a worker, like `httpGet` on the serving port. It fails if the process is too busy or
    /// its queue is full (`queue_capacity`).
    Worker,
    /// Like `Worker`, but also runs the steps of the named route, so it can test the service's dependencies.
    Route(String),
}

/// Startup and shutdown of an instance's process.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields, default)]
pub struct Lifecycle {
    /// Time from the start of the process until it accepts connections. At the start of the run, all instances are
    /// ready. Default: 0.
    pub start: Distribution,
    /// Duration of the `preStop` hook, which delays SIGTERM. The process still accepts calls during it. Default: 0.
    pub pre_stop: SimDuration,
    /// Time from the decision to stop a process until it is killed and its unfinished work is lost. This time includes
    /// the `preStop` hook; the process gets at least 2 s after SIGTERM. With 0, it is killed at once. Default:
    /// 30 s, as for `terminationGracePeriodSeconds`.
    #[describe(seconds)]
    pub termination_grace_period: SimDuration,
}

impl Default for Lifecycle {
    fn default() -> Lifecycle {
        Lifecycle {
            start: Distribution::ZERO,
            pre_stop: SimDuration::ZERO,
            termination_grace_period: SimDuration::secs(30),
        }
    }
}

fn ten_seconds() -> SimDuration {
    SimDuration::secs(10)
}
fn one_second() -> SimDuration {
    SimDuration::secs(1)
}
fn three() -> u32 {
    3
}
fn one() -> u32 {
    1
}

/// Lower bound on a probe's period.
const MIN_PERIOD: SimDuration = SimDuration::ms(1);

impl ContainerProbe {
    /// Creates a probe with the defaults of Kubernetes.
    #[must_use]
    pub fn new(check: Check) -> ContainerProbe {
        ContainerProbe {
            check,
            initial_delay: SimDuration::ZERO,
            period: ten_seconds(),
            timeout: one_second(),
            failure_threshold: three(),
            success_threshold: one(),
            termination_grace_period: None,
        }
    }

    /// Checks every field. `stops` is true for liveness and startup probes, which can stop an instance.
    ///
    /// # Errors
    /// Returns the first invalid field and the reason.
    pub fn validate(&self, stops: bool) -> Result<(), ConfigError> {
        if self.period < MIN_PERIOD {
            return Err(ConfigError::new("period", format!("at least {MIN_PERIOD}")));
        }
        if self.timeout == SimDuration::ZERO {
            return Err(ConfigError::new("timeout", "above 0"));
        }
        if self.failure_threshold == 0 {
            return Err(ConfigError::new("failure_threshold", "at least 1"));
        }
        if self.success_threshold == 0 || (stops && self.success_threshold != 1) {
            let reason = if stops { "1 for liveness and startup probes" } else { "at least 1" };
            return Err(ConfigError::new("success_threshold", reason));
        }
        if !stops && self.termination_grace_period.is_some() {
            return Err(ConfigError::new(
                "termination_grace_period",
                "not allowed for a readiness probe, which never stops an instance",
            ));
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use sim_core::SimDuration;

    use super::{Check, ContainerProbe, Lifecycle};

    #[test]
    fn the_defaults_are_those_of_kubernetes() {
        let probe: ContainerProbe = ron::from_str("(check: TcpSocket)").expect("a probe");
        assert_eq!(probe, ContainerProbe::new(Check::TcpSocket));
        let spans = [probe.initial_delay, probe.period, probe.timeout];
        assert_eq!(spans, [0, 10, 1].map(SimDuration::secs));
        assert_eq!((probe.failure_threshold, probe.success_threshold), (3, 1));
        let lifecycle: Lifecycle = ron::from_str("()").expect("a lifecycle");
        assert_eq!(
            (lifecycle.termination_grace_period, lifecycle.pre_stop),
            (SimDuration::secs(30), SimDuration::ZERO)
        );
    }

    #[test]
    fn nonsense_is_refused_with_its_field() {
        for (text, stops, field) in [
            ("period: \"0s\"", true, "period"),
            ("timeout: \"0s\"", false, "timeout"),
            ("failure_threshold: 0", true, "failure_threshold"),
            ("success_threshold: 0", false, "success_threshold"),
            ("success_threshold: 2", true, "success_threshold"),
            ("termination_grace_period: Some(\"5s\")", false, "termination_grace_period"),
        ] {
            let text = format!("(check: Worker, {text})");
            let probe: ContainerProbe =
                ron::from_str(&text).unwrap_or_else(|reason| panic!("{text}: {reason}"));
            assert_eq!(probe.validate(stops).map_err(|error| error.path), Err(field.to_string()), "{text}");
        }
        let twice: ContainerProbe =
            ron::from_str("(check: Worker, success_threshold: 2)").expect("a readiness probe");
        assert_eq!(twice.validate(false), Ok(()));
    }
}
