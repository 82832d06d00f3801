//! The result of a check (pass, fail or unknown), and the witness that explains a failure.

use serde::{Deserialize, Serialize};

/// The result of a check.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Verdict {
    /// The property holds.
    Pass,
    /// The property is violated. The witness is boxed because passing is the common case.
    Fail(Box<Witness>),
    /// The checker gave up, or the history has too little information. Contains the reason.
    Unknown(String),
}

/// A small piece of evidence for a violation, as text and as a graph of operations.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Witness {
    /// The standard name of the anomaly, such as `stale read`, `G-single` or `lost update`.
    pub anomaly: String,
    /// A one-sentence summary of the violation.
    pub headline: String,
    /// The explanation, with one step of the argument per line.
    pub story: Vec<String>,
    /// The operations involved, as indexes into `History::entries`, in the order in which `story` mentions them.
    pub entries: Vec<usize>,
    /// Ordering constraints between the operations. For a cycle anomaly, they form the cycle.
    pub edges: Vec<WitnessEdge>,
}

/// A verdict with a one-line explanation, usually the measured value.
pub type DetailedVerdict = (Verdict, String);

/// Returns a passing verdict. `detail` states the measured value.
#[must_use]
pub fn pass(detail: impl Into<String>) -> DetailedVerdict {
    (Verdict::Pass, detail.into())
}

/// Returns a failing verdict. `anomaly` names the violation, `headline` summarizes it in one sentence, and `entries`
/// are the indexes of the involved operations in `History::entries`.
#[must_use]
pub fn fail(anomaly: &str, headline: impl Into<String>, entries: Vec<usize>) -> DetailedVerdict {
    let headline = headline.into();
    let witness =
        Witness { anomaly: anomaly.into(), headline: headline.clone(), entries, ..Witness::default() };
    (Verdict::Fail(Box::new(witness)), headline)
}

/// Returns an unknown verdict with the given reason.
#[must_use]
pub fn unknown(reason: impl Into<String>) -> DetailedVerdict {
    let reason = reason.into();
    (Verdict::Unknown(reason.clone()), reason)
}

/// Returns the reason for a verdict that is unknown because evidence is missing.
pub(crate) fn nothing_to_check(missing: &str) -> String {
    format!("nothing to check: {missing}")
}

/// Adds a one-line explanation to a verdict. `passed` is the line for a pass.
#[must_use]
pub fn told(verdict: Verdict, passed: &str) -> DetailedVerdict {
    let detail = match &verdict {
        Verdict::Pass => passed.to_string(),
        Verdict::Fail(witness) => format!("{}: {}", witness.anomaly, witness.headline),
        Verdict::Unknown(reason) => reason.clone(),
    };
    (verdict, detail)
}

/// Returns the word of the worst verdict: `fail`, then `unknown`, then `pass`. Without any verdict it is `unknown`.
pub fn worst<'v>(verdicts: impl Iterator<Item = &'v Verdict>) -> &'static str {
    let rank = |verdict: &&Verdict| match verdict {
        Verdict::Pass => 0,
        Verdict::Unknown(_) => 1,
        Verdict::Fail(_) => 2,
    };
    verdicts.max_by_key(rank).map_or("unknown", Verdict::word)
}

/// An ordering constraint between two operations of a witness.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct WitnessEdge {
    /// The operation that must come first, as an index into `History::entries`.
    pub from: usize,
    /// The operation that must come second.
    pub to: usize,
    /// The kind of dependency, such as `ww`, `wr`, `rw`, `realtime`, `process` or `saw`.
    pub why: String,
}

impl Verdict {
    /// Returns `pass`, `fail` or `unknown`.
    #[must_use]
    pub fn word(&self) -> &'static str {
        match self {
            Verdict::Pass => "pass",
            Verdict::Fail(_) => "fail",
            Verdict::Unknown(_) => "unknown",
        }
    }

    /// Returns whether the check failed.
    #[must_use]
    pub fn is_fail(&self) -> bool {
        matches!(self, Verdict::Fail(_))
    }

    /// Returns whether the check is undecided.
    #[must_use]
    pub fn is_unknown(&self) -> bool {
        matches!(self, Verdict::Unknown(_))
    }
}
