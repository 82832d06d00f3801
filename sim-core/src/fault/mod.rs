//! Fault plans: each line states when a fault strikes, its targets, its effect and its duration. Each line draws from
//! its own random stream, so adding or removing a line leaves the others unchanged.
//!
//! [`trigger`] defines the times, [`target`] the targets and [`kind`] the effects. `world::inject` applies them to a
//! running world. A new fault takes a variant in [`kind`], its arm in `world::inject` and a scripted test.

pub mod kind;
pub mod planned;
mod shape;
pub mod target;
pub mod trigger;
pub mod words;

use serde::{Deserialize, Serialize};

pub use self::kind::{Crash, Fault, Lie, Shape};
pub use self::planned::PlannedFault;
pub use self::target::Target;
pub use self::trigger::{Event, Trigger};

use crate::peer::Peer;
use crate::random::distribution::Distribution;
use crate::units::Ratio;

/// The mark of a strike that found nobody to fall on: its targets were down already, `keep_up` spared them, or nobody has the
/// role.
pub const WITHOUT_TARGET: &str = "fault without a target";

/// One line of a fault plan. [`PlannedFault`] has an identity besides.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct FaultLine {
    /// Time or event at which the fault strikes.
    pub when: Trigger,
    /// Nodes or clients that the fault strikes. Default: one random node.
    #[serde(default)]
    pub target: Target,
    /// Fault to inject.
    pub fault: Fault,
    /// Duration of the fault. Default: until all faults heal, at the end of `run.duration`.
    #[serde(default, alias = "duration")]
    pub lasts: Option<Distribution>,
    /// Probability that a run includes this line. With several such lines, each seed tests a different subset (swarm
    /// testing). Default: 100%.
    #[serde(default = "always", alias = "probability")]
    pub swarm: Ratio,
    /// Minimum number of nodes left running. Crashes, restarts and pauses spare targets to keep it. Faults that destroy data
    /// on disks leave as many nodes with a whole copy: one that was not struck, or that has caught up since. Default: 0.
    #[serde(default, rename = "min_running", alias = "keep_up")]
    pub keep_up: u32,
}

fn always() -> Ratio {
    Ratio::ONE
}

impl FaultLine {
    /// A line that strikes these targets once and lasts until all faults heal.
    #[must_use]
    pub fn new(when: Trigger, target: Target, fault: Fault) -> FaultLine {
        FaultLine { when, target, fault, lasts: None, swarm: Ratio::ONE, keep_up: 0 }
    }

    /// The same line with this duration.
    #[must_use]
    pub fn lasting(self, span: crate::time::Span) -> FaultLine {
        FaultLine { lasts: Some(Distribution::Fixed(span)), ..self }
    }

    /// Checks every field against the names of a cluster.
    ///
    /// # Errors
    /// The first invalid field, and why it is invalid.
    pub fn validate(&self, names: &target::Names) -> Result<(), (&'static str, String)> {
        self.when.validate().map_err(|why| ("when", why))?;
        let asks = self.when.events().iter().find_map(|event| match event {
            Event::Asks(name) => Some(name),
            _ => None,
        });
        if let Some(name) = asks
            && !names.peer(name).is_some_and(Peer::is_client)
        {
            let why = match names.clients.checked_sub(1) {
                Some(last) => format!("client \"{name}\" does not exist; use c0 to c{last}"),
                None => format!("client \"{name}\" does not exist; this run has no clients"),
            };
            return Err(("when", why));
        }
        self.target.validate(names).map_err(|why| ("target", why))?;
        self.fault.validate(names).map_err(|why| ("fault", why))?;
        if let Some(lasts) = &self.lasts {
            lasts.validate().map_err(|why| ("lasts", why))?;
        }
        if matches!(self.fault, Fault::Stale(_)) && self.lasts.is_none() {
            return Err(("lasts", "Stale brings data back when it ends; give it a `duration`".into()));
        }
        if matches!(self.fault, Fault::HotKey(_)) && self.target != Target::Clients {
            return Err(("target", "HotKey changes what clients ask for; its target is Clients".into()));
        }
        if self.target == Target::Clients && !self.fault.is_of_clients() {
            return Err((
                "target",
                format!(
                    "Clients: clients have no process, clock or disk for {} to fall on",
                    self.fault.name()
                ),
            ));
        }
        if self.target == Target::Cause && !self.when.has_cause() {
            return Err((
                "target",
                "Cause is the node whose event struck; it needs a trigger On(...) or InOrder(...)".into(),
            ));
        }
        Ok(())
    }
}
