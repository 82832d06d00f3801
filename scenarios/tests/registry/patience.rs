//! Tests that a hunt gives a check of another crate the time that delayed messages take from it.

use std::sync::atomic::AtomicBool;

use checks::__private::{Check, Finished};
use checks::verdict::{self, DetailedVerdict};
use scenarios::__private::{HuntOptions, Strategy, ValidScenario, hunt_with, registry};
use serde::{Deserialize, Serialize};
use sim_core::__private::FaultKind;
use sim_core::{Describe, SimDuration};

/// Fails a run with late messages, but only if it has seen the whole second after their fault.
#[derive(Clone, Debug, Serialize, Deserialize, Describe)]
struct Punctual;

impl Check for Punctual {
    const NAME: &'static str = "Punctual";
    const SUMMARY: &'static str = "no message is late";
    fn judge(&self, run: &Finished<'_>) -> DetailedVerdict {
        let delays = run.record.faults.iter();
        let delays = delays.filter(|fault| matches!(fault.fault, FaultKind::Delay | FaultKind::Reorder));
        match delays.filter_map(|fault| fault.end()).max() {
            None => verdict::pass("on time"),
            Some(end) if run.record.ended < end + SimDuration::secs(1) => verdict::unknown("too early"),
            Some(_) => verdict::fail("delay", "a message was late", Vec::new()),
        }
    }
}

#[test]
fn a_failure_that_a_delay_makes_undecided_gets_its_time_back() {
    registry::register::<Punctual, _>();
    let text = r#"(model: Raft(), cluster: (nodes: 3), checks: [Punctual],
        clients: [(count: 1, load: Open(rate: "10/s"))],
        run: (duration: "500ms", recovery: "1s", drain: "0s"))"#;
    let loaded = ValidScenario::parse("late", text, &[]).unwrap_or_else(|reason| panic!("{reason}"));
    let options = HuntOptions { by: Some(Strategy::Rough), seed: 1, keeps_settings: true, lists_runs: false };
    let found = hunt_with(&loaded, options, &AtomicBool::new(false), &mut |found| found.runs == 0);
    let found = found.expect("a hunt");
    assert_eq!(Vec::from_iter(found.bugs.iter().map(|bug| bug.anomaly.as_str())), ["delay"]);
    assert!(found.unjudged.is_empty(), "{:?}", found.unjudged);
}
