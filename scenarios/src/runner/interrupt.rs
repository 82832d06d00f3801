//! Runs that Ctrl-C ends at once. A search drops their results.

use std::sync::{Arc, LazyLock};

use sim_core::engine::limits::ProgressHandle;
use sim_core::engine::observer::outline::Outliner;

use super::driver::{run_outlined, run_to_end};
use super::{Outcome, RunOptions, or_panic, with_scenario_id};
use crate::format::validated::ValidScenario;

static SHARED_PULSE: LazyLock<Arc<ProgressHandle>> = LazyLock::new(Arc::default);

/// Ends the present and future runs of `attempt` at their next check of the limits.
pub fn interrupt_runs() {
    SHARED_PULSE.stop();
}

/// Like [`super::attempt`], with an optional outliner.
pub fn attempt(loaded: &ValidScenario, seed: u64, outliner: Option<&mut dyn Outliner>) -> Outcome {
    or_panic(loaded, seed, || {
        let (scenario, pulse) = (&loaded.scenario, Some(&*SHARED_PULSE));
        let record = match outliner {
            Some(outliner) => run_outlined(scenario, seed, pulse, outliner),
            None => run_to_end(scenario, seed, pulse),
        };
        Outcome::of(loaded, with_scenario_id(loaded, record), &RunOptions::default())
    })
}
