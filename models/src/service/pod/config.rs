//! Settings of probes, and of the start and the end of instances, with the rules, names and defaults of Kubernetes.

use serde::{Deserialize, Serialize};
use sim_core::describe::Describe;
use sim_core::random::distribution::Distribution;
use sim_core::time::Span;

/// A probe of Kubernetes: the kubelet tests each instance at intervals, on the instance's own machine. A `Pause` of the node stops
/// the kubelet too; `pauses` of the service do not.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub struct ContainerProbe {
    /// Test that the probe makes.
    pub check: Check,
    /// Time from the start of the process until the first probe; with a startup probe, from its success. Default: 0.
    #[serde(default)]
    pub initial_delay: Span,
    /// Interval between probes, at least 1 ms. Default: 10 s.
    #[serde(default = "ten_seconds")]
    pub period: Span,
    /// Time after which a probe without a reply has failed. Default: 1 s.
    #[serde(default = "one_second")]
    pub timeout: Span,
    /// Number of consecutive failures that counts. Default: 3.
    #[serde(default = "three")]
    pub failure_threshold: u32,
    /// Number of consecutive successes that counts after a failure. Liveness and startup probes require 1. Default: 1.
    #[serde(default = "one")]
    pub success_threshold: u32,
    /// Grace period of an instance that this probe stops. Not for readiness probes. Default: that of `lifecycle`.
    #[serde(default)]
    pub termination_grace_period: Option<Span>,
}

/// Test that a probe makes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub enum Check {
    /// An open port, as `tcpSocket` tests it. A busy or paused process passes.
    TcpSocket,
    /// A request to a thread that does nothing else, as `httpGet` on a management port. A busy process passes, a paused one does
    /// not.
    OwnThread,
    /// A request that waits in the queue for a worker, as `httpGet` on the port of the calls. A busy process fails, and so does one
    /// with a full queue (`queue_capacity`).
    Worker,
    /// The same, and the worker carries out the steps of this route. Its calls test what the service depends on.
    Route(String),
}

/// Start and end of an instance's process.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields, default)]
pub struct Lifecycle {
    /// Time from the start of the process until it accepts connections. At the start of the run, all instances are ready.
    /// Default: 0.
    pub start: Distribution,
    /// Length of the `preStop` hook: a pause before the process learns that it must stop. It still accepts calls. Default: 0.
    pub pre_stop: Span,
    /// Time from the decision to stop a process until it is killed, with all work that it has not completed. The `preStop` hook is
    /// a part of it; a longer hook extends it by 2 s. With 0, there is no hook. Default: 30 s.
    pub termination_grace_period: Span,
}

impl Default for Lifecycle {
    fn default() -> Lifecycle {
        Lifecycle {
            start: Distribution::ZERO,
            pre_stop: Span::ZERO,
            termination_grace_period: Span::secs(30),
        }
    }
}

fn ten_seconds() -> Span {
    Span::secs(10)
}
fn one_second() -> Span {
    Span::secs(1)
}
fn three() -> u32 {
    3
}
fn one() -> u32 {
    1
}

/// Probes are at least this far apart.
const OFTEN: Span = Span::ms(1);

impl ContainerProbe {
    /// A probe that makes this test, with the defaults of Kubernetes.
    #[must_use]
    pub fn new(check: Check) -> ContainerProbe {
        ContainerProbe {
            check,
            initial_delay: Span::ZERO,
            period: ten_seconds(),
            timeout: one_second(),
            failure_threshold: three(),
            success_threshold: one(),
            termination_grace_period: None,
        }
    }

    /// Checks every field of a probe that stops instances, or of one that does not.
    ///
    /// # Errors
    /// The first invalid field, and why it is invalid.
    pub fn validate(&self, stops: bool) -> Result<(), (&'static str, String)> {
        if self.period < OFTEN {
            return Err(("period", format!("at least {OFTEN}")));
        }
        if self.timeout == Span::ZERO {
            return Err(("timeout", "above 0".into()));
        }
        if self.failure_threshold == 0 {
            return Err(("failure_threshold", "at least 1".into()));
        }
        if self.success_threshold == 0 || (stops && self.success_threshold != 1) {
            let why = if stops { "1 for liveness and startup probes" } else { "at least 1" };
            return Err(("success_threshold", why.into()));
        }
        if !stops && self.termination_grace_period.is_some() {
            return Err(("termination_grace_period", "a readiness probe stops no instance".into()));
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::{Check, ContainerProbe, Lifecycle};
    use sim_core::time::Span;

    #[test]
    fn the_defaults_are_those_of_kubernetes() {
        let probe: ContainerProbe = ron::from_str("(check: TcpSocket)").expect("a probe");
        assert_eq!(probe, ContainerProbe::new(Check::TcpSocket));
        let spans = [probe.initial_delay, probe.period, probe.timeout];
        assert_eq!(spans, [0, 10, 1].map(Span::secs));
        assert_eq!((probe.failure_threshold, probe.success_threshold), (3, 1));
        let lifecycle: Lifecycle = ron::from_str("()").expect("a lifecycle");
        assert_eq!((lifecycle.termination_grace_period, lifecycle.pre_stop), (Span::secs(30), Span::ZERO));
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
            let probe: ContainerProbe = ron::from_str(&text).unwrap_or_else(|why| panic!("{text}: {why}"));
            assert_eq!(probe.validate(stops).map_err(|(field, _)| field), Err(field), "{text}");
        }
        let twice: ContainerProbe =
            ron::from_str("(check: Worker, success_threshold: 2)").expect("a readiness probe");
        assert_eq!(twice.validate(false), Ok(()));
    }
}
