//! Summarizes a run as one sentence, a few key moments, and the steps that the interactive player moves between.
//!
//! Pages, the terminal and the player all show this summary; none of them selects events itself. The causes of a
//! violation are not part of it: the player gets those from `squall diagnose`'s story.

mod moments;
mod sentence;
pub(crate) mod stalls;
mod steps;

use checks::findings::{Finding, Kind};
use serde::Serialize;
use sim_core::Time;
use sim_core::observers::recording::Recording;

use crate::data::Run;

pub(crate) use steps::{Step, outcome_words, peer_code, steps, violated_at};

/// A short summary of a run.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct Story {
    /// The whole run in a sentence or two.
    pub sentence: String,
    /// Key moments, in time order.
    pub moments: Vec<Moment>,
}

/// A notable event in a run.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct Moment {
    #[cfg_attr(test, ts(as = "u64"))]
    pub at: Time,
    /// Short description of the event.
    pub text: String,
    /// Category: `violation`, `operation`, `fault`, `heal`, `leader`, `answer` or `mark`.
    pub kind: &'static str,
}

/// Summarizes a run. `recording` supplies the times of marks (named events that the model reports).
#[must_use]
pub fn story(run: &Run<'_>, recording: Option<&Recording>) -> Story {
    let moment = |Finding { at, text, kind, .. }| Moment { at, text, kind: category(kind) };
    let moments = moments::moments(run, recording).into_iter().map(moment).collect();
    Story { sentence: sentence::sentence(run), moments }
}

fn category(kind: Kind) -> &'static str {
    match kind {
        Kind::Violation => "violation",
        Kind::Operation => "operation",
        Kind::Fault => "fault",
        Kind::Heal => "heal",
        Kind::Leader => "leader",
        Kind::Role => "role",
        Kind::Outage | Kind::Progress => "answer",
        Kind::End => "end",
        _ => "mark",
    }
}
