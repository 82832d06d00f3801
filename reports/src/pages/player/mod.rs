//! The player: an interactive page for stepping through a run. This module converts a run to the player's JSON and
//! bundles it with the scripts and styles from `reports/player/` into one file.

pub mod course;
mod document;
mod pack;
mod page;
pub mod source;
mod traffic;

use serde_json::{Map, Value};
use sim_core::SimDuration;
use sim_core::observers::recording::{Annotations, Recording};

use crate::data::Run;
use document::Document;

pub use page::head;
pub use source::{EngineLocation, Source};

/// Data that the player needs in addition to the run's record.
#[derive(Clone, Copy, Debug)]
pub struct PlayerData<'a> {
    /// The event-by-event recording of the run.
    pub recording: &'a Recording,
    /// IDs of the scenario's fault entries. A user's changes in the player refer to faults by these IDs.
    pub fault_lines: &'a [u32],
    /// Length of the phase in which faults are injected.
    pub duration: SimDuration,
}

/// The player of a recorded run.
#[derive(Clone, Copy, Debug)]
pub struct Player<'a> {
    played: PlayerData<'a>,
    annotations: &'a Annotations,
    source: Option<&'a Source<'a>>,
    engine: EngineLocation<'a>,
    extra: Option<&'a Map<String, Value>>,
}

impl<'a> Player<'a> {
    /// A player that steps through a recording.
    #[must_use]
    pub fn new(played: PlayerData<'a>, annotations: &'a Annotations) -> Player<'a> {
        Player { played, annotations, source: None, engine: EngineLocation::Embedded, extra: None }
    }

    /// Adds the run's scenario, so that the page can modify and rerun it. This works only if `cargo xtask engine` has
    /// compiled the WebAssembly engine.
    #[must_use]
    pub fn live(self, source: &'a Source<'a>) -> Player<'a> {
        Player { source: Some(source), ..self }
    }

    /// Adds keys to the player's data, such as the scenario's captions and its puzzle.
    #[must_use]
    pub fn with(self, extra: &'a Map<String, Value>) -> Player<'a> {
        Player { extra: Some(extra), ..self }
    }

    /// Sets where the page finds the engine that reruns the scenario.
    #[must_use]
    pub fn with_engine(self, engine: EngineLocation<'a>) -> Player<'a> {
        Player { engine, ..self }
    }

    /// Returns the `<head>` content of this player's page: the security policy and the styles.
    #[must_use]
    pub fn head(&self) -> String {
        page::head_for(self.engine)
    }

    /// Returns the player's data as JSON.
    #[must_use]
    pub fn document(&self, run: &Run<'_>) -> String {
        // Serialization cannot fail: all keys are strings or numbers, and the output is in memory.
        serde_json::to_string(&Document::of(run, self)).unwrap_or_default()
    }

    /// The player as a section of a page.
    #[must_use]
    pub fn section(&self, run: &Run<'_>) -> String {
        page::section(run, self)
    }
}
