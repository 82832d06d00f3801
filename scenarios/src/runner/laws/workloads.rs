//! Tests that no model passes a run while silently ignoring an operation. Either the operation succeeds, loading
//! rejects the scenario, or the `workload` check is inconclusive.

use sim_core::clients::ClientConfig;
use sim_core::clients::workload::OperationKind;
use sim_core::{Describe, Entry, Routing};

use super::{scenarios, valid};
use crate::format::unsupported_calls;
use crate::resolve::load;
use crate::runner::{RunOptions, run};

#[test]
fn a_model_carries_out_an_operation_or_the_run_does_not_pass() {
    let others = [
        OperationKind::TxnAppend { steps: 2 },
        OperationKind::TxnWrite { steps: 2 },
        OperationKind::Invoke(0),
    ];
    let asks = [&OperationKind::PLAIN[..], &others].concat();
    assert_eq!(asks.len(), OperationKind::SHAPE.members().len(), "every kind of operation is tried");
    let usual: ClientConfig = load("solo/restart", &[]).expect("loads").scenario.clients[0].clone();
    let mut breaches = Vec::new();
    for (name, base) in scenarios(1) {
        for ask in &asks {
            let mut scenario = base.clone();
            if scenario.clients.is_empty() {
                scenario.clients.push(usual.clone());
            }
            for group in &mut scenario.clients {
                // A lock can only be released after it was acquired.
                let first = (*ask == OperationKind::Release).then_some((OperationKind::Acquire, 1.0));
                group.workload.operations = first.into_iter().chain([(*ask, 1.0)]).collect();
                group.workload.keys = group.workload.keys.max(u64::from(others[..2].contains(ask)));
            }
            // A fixed target node may not serve other operations, so prefer routing that follows redirects.
            let mut following = scenario.clone();
            following.clients.iter_mut().for_each(|group| group.routing = Routing::Sticky);
            let Some(loaded) = valid(following).or_else(|| valid(scenario)) else { continue };
            let outcome = run(&loaded, 1, &RunOptions::default());
            let entries = &outcome.record.history.entries;
            let is_reported = outcome.checks.iter().any(|check| check.name == unsupported_calls::CHECK);
            if is_reported {
                assert!(outcome.verdict() != "pass" && !outcome.as_expected, "{name}, {ask:?}");
            } else if !entries.iter().any(Entry::is_ok) {
                breaches.push(format!("{name}: none of {} {ask:?} succeeded", entries.len()));
            }
        }
    }
    assert!(breaches.is_empty(), "{}", breaches.join("\n"));
}
