//! The player: a page on which a person steps through a run. Its scripts and styles are in the folder `player/`; here the run
//! becomes the document that they show, and all of it one file.

mod document;
mod pack;
mod page;
mod scripts;
mod source;

use sim_core::recording::Recording;
use sim_core::time::Span;

use self::document::Document;
use crate::input::Run;

pub use page::{head, live_section, section};
pub use source::Source;

/// What the player shows besides the run's record.
#[derive(Clone, Copy, Debug)]
pub struct Played<'a> {
    /// What happened, event by event.
    pub recording: &'a Recording,
    /// What the scenario's author says of it, a line each: what to look for, what to change next.
    pub notes: &'a [String],
    /// The identities of the scenario's fault lines, by which a change names them.
    pub fault_lines: &'a [u32],
    /// Length of the phase in which faults may strike.
    pub duration: Span,
}

/// The document that the player shows, as JSON.
#[must_use]
pub fn document(run: &Run<'_>, played: &Played<'_>) -> String {
    // All keys are strings, and writing to memory does not fail.
    serde_json::to_string(&Document::of(run, played)).unwrap_or_default()
}
