//! Detects client operations that the model does not support. A run with such operations does not test the workload as
//! written, so it gets an extra check with the verdict "unknown".

use sim_core::clients::ClientConfig;
use sim_core::clients::workload::OperationKind;
use sim_core::{History, Load, Value};

use crate::format::schema::Scenario;

/// Name of the check that reports unsupported operations.
pub(crate) const CHECK: &str = "workload";

/// Returns one example of each operation kind.
fn kinds() -> impl Iterator<Item = OperationKind> {
    OperationKind::PLAIN.into_iter().chain([
        OperationKind::TxnAppend { steps: 1 },
        OperationKind::TxnWrite { steps: 1 },
        OperationKind::Invoke(0),
    ])
}

fn name(ask: OperationKind) -> String {
    match ask {
        OperationKind::TxnAppend { .. } => "TxnAppend".into(),
        OperationKind::TxnWrite { .. } => "TxnWrite".into(),
        OperationKind::Invoke(_) => "Invoke".into(),
        plain => format!("{plain:?}"),
    }
}

/// Returns the operation kinds that a client group can issue.
pub(crate) fn issued(group: &ClientConfig) -> Vec<OperationKind> {
    let drawn = || group.workload.operations.iter().filter(|(_, weight)| *weight > 0.0).map(|(ask, _)| *ask);
    match &group.load {
        _ if group.count == 0 => Vec::new(),
        Load::Script(steps) => {
            let draws = steps.iter().any(|step| step.operation.is_none());
            steps.iter().filter_map(|step| step.operation).chain(drawn().filter(|_| draws)).collect()
        }
        _ => drawn().collect(),
    }
}

/// Returns an error message for each client group that can issue unsupported operations.
pub(crate) fn unsupported(scenario: &Scenario) -> Vec<String> {
    let offers = |ask: &OperationKind| scenario.model.get().offers(&ask.call(Value::Nil, 0));
    let message = |(index, group): (usize, &ClientConfig)| {
        let mut missing: Vec<String> =
            issued(group).into_iter().filter(|ask| !offers(ask)).map(name).collect();
        missing.sort();
        missing.dedup();
        if missing.is_empty() {
            return None;
        }
        let offered: Vec<String> = kinds().filter(offers).map(name).collect();
        let advice = if offered.is_empty() {
            "it serves no clients, so remove `clients`".to_string()
        } else {
            format!("use {}", offered.join(", "))
        };
        let (model, missing) = (scenario.model.name(), missing.join(", "));
        Some(format!(
            "clients[{index}].workload: {model} as configured here does not support {missing}; {advice}"
        ))
    };
    scenario.clients.iter().enumerate().filter_map(message).collect()
}

/// Returns an error message if a client actually issued an unsupported operation in this run.
pub(crate) fn unsupported_in_run(scenario: &Scenario, history: &History) -> Option<String> {
    let message = unsupported(scenario).into_iter().next()?;
    let was_issued = history.entries.iter().any(|entry| !scenario.model.get().offers(&entry.operation.call));
    was_issued.then_some(message)
}
