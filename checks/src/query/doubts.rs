//! Withdraws a verdict that a gap in the history's file could reverse.

use sim_core::History;

use super::Query;
use super::dispatch::CheckTarget;
use crate::histories::key_names::NamedHistory;
use crate::histories::{Doubt, ParsedHistory};

/// Returns why the verdict `word` on a file does not hold, and the change that would settle it.
pub(super) fn objection(query: &Query, foreign: &ParsedHistory, word: &str) -> Option<String> {
    let verdict_of = |history: &History| {
        let ParsedHistory { format, ours, blank, .. } = *foreign;
        let (history, keys) = (history.clone(), foreign.keys.clone());
        query.ask(&ParsedHistory { history, format, keys, ours, blank, doubts: Vec::new() }).word()
    };
    // A transaction may be serialized before one that ended earlier, so a read that comes first still tests something.
    let is_only_early = |history: &History| {
        matches!(query.subject, CheckTarget::Transactions(_))
            && NamedHistory::new(history, &foreign.keys).order_vacuity().is_some()
            && verdict_of(history) == "unknown"
    };
    let have = |count: usize, noun: &str| match count {
        1 => format!("1 {noun} has"),
        _ => format!("{count} {noun}s have"),
    };
    foreign.doubts.iter().find_map(|doubt| match doubt {
        Doubt::MissingValues { count, otherwise } if word != "unknown" && verdict_of(otherwise) != word => Some(format!(
            "{} no field `value`, and the verdict depends on that; write each result there, or pass --nil-reads absent \
             (nothing was found) or --nil-reads anything (the result is unknown)",
            have(*count, "successful read")
        )),
        // An operation that begins later has fewer explanations, so a failure holds.
        Doubt::MissingInvocations { count, otherwise } if word == "pass" && verdict_of(otherwise) != word && !is_only_early(otherwise) => Some(format!(
            "{} no invocation, and the verdict depends on when the operation began; write an `invoke` event for each",
            have(*count, "completion")
        )),
        Doubt::CutShort(reason) if word == "pass" => {
            Some(format!("the run was cut short ({reason}); check the history of a whole run"))
        }
        _ => None,
    })
}
