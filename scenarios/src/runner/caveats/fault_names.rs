//! The names by which results refer to a scenario's faults.

use serde::{Deserialize, Serialize};

use crate::format::schema::Scenario;

/// The name of each fault for which the model has one. Any other goes by its path.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct FaultNames(Vec<Option<String>>);

impl FaultNames {
    pub fn of(scenario: &Scenario) -> FaultNames {
        let Some(model) = scenario.model.external() else { return FaultNames::default() };
        let names = FaultNames(scenario.faults.iter().map(|fault| model.fault_name(fault)).collect());
        if names.0.iter().any(Option::is_some) { names } else { FaultNames::default() }
    }

    pub(crate) fn are_paths(&self) -> bool {
        self.0.is_empty()
    }

    pub fn own(&self, index: usize) -> Option<String> {
        self.0.get(index)?.clone()
    }

    pub(crate) fn get(&self, index: usize) -> String {
        self.own(index).unwrap_or_else(|| format!("faults[{index}]"))
    }
}
