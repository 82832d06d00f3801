//! The keys that captions, changes and a puzzle add to the player's document. The page's types are generated from these.

use serde::Serialize;

use crate::format::schema::teaching::Move;
use crate::teaching::header::PageHeader;
use crate::teaching::judge::Judgement;
use crate::teaching::outline::Outline;

/// The part of the player's document that comes from the scenario.
#[derive(Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub(super) struct Extras<'a> {
    pub header: PageHeader,
    /// The author's captions that still apply to this run.
    pub captions: Vec<TimedCaption>,
    /// The overrides in words, in the order of each list.
    pub added: Vec<Added>,
    pub sandbox: Sandbox<'a>,
    /// Whether the nodes are processes outside Squall. Their timer events are turns on the CPU, not timeouts.
    pub is_external: bool,
    pub puzzle: Option<JudgedPuzzle<'a>>,
    /// A link to any other scenario must hold its text.
    pub in_library: bool,
    pub outline: Option<Outline>,
}

#[derive(Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub(super) struct TimedCaption {
    pub at: u64,
    pub text: String,
}

/// An override in words.
#[derive(Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub(super) struct Added {
    /// The list of a link that it belongs to.
    pub list: &'static str,
    pub text: String,
    /// The time at which it takes effect, if it states one.
    pub at: Option<u64>,
    /// The ID of the fault that it adds or ends.
    pub fault: Option<u32>,
}

/// The facts with which the page extends a run, and tells safety from service.
#[derive(Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub(super) struct Sandbox<'a> {
    pub is_endless: bool,
    pub written_duration: u64,
    pub has_stop: bool,
    pub model: &'a str,
    /// The names of the checks that must hold under any faults.
    pub safety_checks: Vec<String>,
}

/// The judgement with the puzzle's hint, moves and settings. The solution stays out.
#[derive(Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub(super) struct JudgedPuzzle<'a> {
    #[serde(flatten)]
    pub judgement: Judgement,
    /// Empty if there is none.
    pub hint: &'a str,
    /// The kinds of moves that are allowed.
    pub moves: Vec<Move>,
    pub settings: Vec<OfferedSetting<'a>>,
}

/// A setting that a puzzle lets the solver change.
#[derive(Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub(super) struct OfferedSetting<'a> {
    pub label: &'a str,
    /// The path for `--set`.
    pub path: &'a str,
    pub choices: Vec<Choice<'a>>,
    /// The choice in force; `None` if the run has none of the choices.
    pub value: Option<&'a str>,
    /// The choice that the scenario's file has; `None` if it has none of the choices.
    pub written: Option<&'a str>,
}

#[derive(Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub(super) struct Choice<'a> {
    pub label: String,
    pub value: &'a str,
}

#[cfg(test)]
mod tests {
    use super::Extras;
    use crate::teaching::Refusal;

    #[test]
    fn typescript_is_current() {
        typescript::Module::default().with::<Extras>().with::<Refusal>().check("teaching.ts");
    }
}
