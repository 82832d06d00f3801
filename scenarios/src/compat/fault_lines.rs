//! A scenario's faults as `FaultLine`s.

use sim_core::faults::FaultLine;

use crate::format::schema::Scenario;

impl Scenario {
    /// The fault plan without the settings that `FaultLine` lacks. [`Scenario::fault_specs`] has all of them.
    #[must_use]
    pub fn fault_lines(&self) -> Vec<FaultLine> {
        self.faults.iter().cloned().map(FaultLine::from).collect()
    }
}
