//! Makes a run whose files will be written, so that they need no further run of its processes.

use std::sync::Arc;

#[cfg(feature = "programs")]
use bugs::explain::server_report::ServerEvidence;
use scenarios::format::validated::ValidScenario;
use scenarios::runner::recording::{WholeRecording, run_for_player};
use scenarios::runner::{Outcome, PartialRun};
use sim_core::engine::limits::ProgressHandle;

/// The parts of a run's files that its record lacks. The default has none, so that each takes another run.
#[derive(Default)]
pub struct Observations {
    pub(super) recording: WholeRecording,
    #[cfg(feature = "programs")]
    pub(super) evidence: Option<ServerEvidence>,
}

impl Observations {
    /// Makes a run for all files.
    pub fn for_files(
        loaded: &ValidScenario,
        seed: u64,
        pulse: &Arc<ProgressHandle>,
    ) -> (Outcome, Option<PartialRun>, Observations) {
        #[cfg(feature = "programs")]
        {
            let ((outcome, part, recording), evidence) = ServerEvidence::run(loaded, seed, pulse);
            (outcome, part, Observations { recording, evidence })
        }
        #[cfg(not(feature = "programs"))]
        Observations::for_page(loaded, seed, pulse)
    }

    /// Repeats a run of servers that has left no evidence. The page then needs no further run.
    #[cfg(feature = "programs")]
    pub(super) fn with_evidence(self, loaded: &ValidScenario, seed: u64) -> Observations {
        if self.evidence.is_some()
            || !loaded.scenario.model.external().is_some_and(|model| model.has_servers())
        {
            return self;
        }
        Observations::for_files(loaded, seed, &Arc::default()).2
    }

    /// Makes a run for the page alone.
    pub fn for_page(
        loaded: &ValidScenario,
        seed: u64,
        pulse: &Arc<ProgressHandle>,
    ) -> (Outcome, Option<PartialRun>, Observations) {
        let (outcome, part, recording) = run_for_player(loaded, seed, pulse, None);
        let observations = Observations {
            recording,
            #[cfg(feature = "programs")]
            evidence: None,
        };
        (outcome, part, observations)
    }
}
