//! The engine's own observers: the trace of a run as lines of text, and the recording that the player shows.

pub mod recording;
pub mod trace;
