//! Finds the calls of `power_off` that a failure needs. They are in the test's code, where `shrink` does not reach.

use std::sync::atomic::Ordering::Relaxed;

use scenarios::format::capsule::Capsule;
use scenarios::format::schema::ModelSpec;
use scenarios::format::validated::ValidScenario;
use scenarios::runner::{Outcome, attempt};

use super::Test;
use super::script::TestHosts;

const LATER_CALLS_MAX: usize = 1000;

/// A run in which some calls of `power_off` act as `crash`.
pub(super) struct Trial {
    pub(super) loaded: ValidScenario,
    pub(super) outcome: Outcome,
    model: TestHosts,
}

/// Returns the failing run without needless power losses, and whether it passes without the others.
pub(super) fn reduce(test: &Test, capsule: &Capsule) -> Result<(Trial, bool), String> {
    let sparing = |spared: Vec<usize>| {
        let (mut loaded, model) =
            (capsule.loaded.clone(), TestHosts::register(Test { spared, ..test.clone() })?);
        loaded.scenario.model = ModelSpec::new(model.clone());
        loaded.needs_evidence = false;
        Ok::<_, String>(Trial { outcome: attempt(&loaded, capsule.seed), loaded, model })
    };
    let failure =
        |trial: &Trial| trial.outcome.record.violation.clone().map(|panic| (panic.node, panic.detail));
    let mut least = sparing(Vec::new())?;
    let calls = least.model.script().power_offs.load(Relaxed);
    for call in 1..=calls {
        let trial = sparing([&least.model.script().test.spared[..], &[call]].concat())?;
        if failure(&trial) == failure(&least) {
            least = trial;
        }
    }
    // A run that passes may come to further calls.
    let passes =
        calls > 0 && sparing(Vec::from_iter(1..=calls + LATER_CALLS_MAX))?.outcome.verdict() == "pass";
    Ok((least, passes))
}
