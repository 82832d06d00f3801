//! A scenario's faults as `FaultLine`s.

use sim_core::__private::FaultLine;

use crate::format::schema::Scenario;

impl Scenario {
    /// Returns the scenario's faults as `FaultLine`s, dropping the settings that `FaultLine` cannot hold.
    /// [`Scenario::fault_specs`] keeps all settings.
    #[must_use]
    pub fn fault_lines(&self) -> Vec<FaultLine> {
        self.faults.iter().cloned().map(FaultLine::from).collect()
    }
}
