//! Tests that no model passes a run while silently ignoring an operation. Either the operation succeeds, loading
//! rejects the scenario, or the `workload` check is inconclusive.

use sim_core::client::workload::Ask;
use sim_core::client::{ClientConfig, Routing};
use sim_core::describe::Describe;
use sim_core::history::Entry;

use super::{scenarios, valid};
use crate::run::{RunOptions, run};
use crate::{load, workload};

#[test]
fn a_model_carries_out_an_operation_or_the_run_does_not_pass() {
    let others = [Ask::TxnAppend { steps: 2 }, Ask::TxnWrite { steps: 2 }, Ask::Invoke(0)];
    let asks = [&Ask::PLAIN[..], &others].concat();
    assert_eq!(asks.len(), Ask::SHAPE.members().len(), "every kind of operation is tried");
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
                let first = (*ask == Ask::Release).then_some((Ask::Acquire, 1.0));
                group.mix.operations = first.into_iter().chain([(*ask, 1.0)]).collect();
                group.mix.keys = group.mix.keys.max(u64::from(others[..2].contains(ask)));
            }
            // A fixed target node may not serve other operations, so prefer routing that follows redirects.
            let mut following = scenario.clone();
            following.clients.iter_mut().for_each(|group| group.routing = Routing::Sticky);
            let Some(loaded) = valid(following).or_else(|| valid(scenario)) else { continue };
            let outcome = run(&loaded, 1, &RunOptions::default());
            let entries = &outcome.record.history.entries;
            let is_reported = outcome.checks.iter().any(|check| check.name == workload::CHECK);
            if is_reported {
                assert!(outcome.verdict() != "pass" && !outcome.as_expected, "{name}, {ask:?}");
            } else if !entries.iter().any(Entry::is_ok) {
                breaches.push(format!("{name}: none of {} {ask:?} succeeded", entries.len()));
            }
        }
    }
    assert!(breaches.is_empty(), "{}", breaches.join("\n"));
}
