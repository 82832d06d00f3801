//! The identity of a failure, which decides whether two runs fail in the same way. `oracle` tests modified scenarios
//! for one failure.

pub mod oracle;

use std::fmt;

use checks::verdict::Verdict;
use sim_core::{Key, Value};

use super::{CheckResult, Outcome};

/// The identity of a failure, without the details of its run. Prints as its check and its anomaly.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct FailureId {
    /// Name of the failed check.
    pub check: String,
    /// The kind of violation, such as an invariant's name or a panic's source line. Empty if it is unknown.
    pub anomaly: String,
    /// The only key that the failure concerns, if it is known.
    pub key: Option<Key>,
    /// The element of a collection that the failure concerns, if it is known.
    pub element: Option<Value>,
}

/// The parts that two failures must share to count as the same. Each level includes the ones before it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Strictness {
    /// The same check fails.
    Check,
    /// The check reports the same anomaly.
    Anomaly,
    /// The anomaly concerns the same key and element.
    Object,
}

impl FailureId {
    /// Returns an identity without a key or an element.
    #[must_use]
    pub fn new(check: &str, anomaly: &str) -> FailureId {
        FailureId { check: check.into(), anomaly: anomaly.into(), key: None, element: None }
    }

    /// Returns the check and the anomaly of a result, or `None` if the check did not fail.
    #[must_use]
    pub fn of(result: &CheckResult) -> Option<FailureId> {
        let Verdict::Fail(witness) = &result.verdict else { return None };
        Some(FailureId::new(&result.name, &witness.anomaly))
    }

    #[must_use]
    pub fn is_same(&self, other: &FailureId, strictness: Strictness) -> bool {
        match strictness {
            Strictness::Check => self.check == other.check,
            Strictness::Anomaly => self.check == other.check && self.anomaly == other.anomaly,
            Strictness::Object => self == other,
        }
    }

    /// Returns the first result in `outcome` whose [identity](FailureId::of) is the same as this one.
    #[must_use]
    pub fn find<'o>(&self, outcome: &'o Outcome, strictness: Strictness) -> Option<&'o CheckResult> {
        let is_same = |other: FailureId| self.is_same(&other, strictness);
        outcome.checks.iter().find(|result| FailureId::of(result).is_some_and(is_same))
    }
}

impl fmt::Display for FailureId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.anomaly.is_empty() {
            f.write_str(&self.check)
        } else {
            write!(f, "{}, {}", self.check, self.anomaly)
        }
    }
}

#[cfg(test)]
mod tests {
    use sim_core::Key;

    use super::{FailureId, Strictness};

    #[test]
    fn each_level_compares_one_more_part() {
        let stale = FailureId::new("linearizable", "stale read");
        let levels = [Strictness::Check, Strictness::Anomaly, Strictness::Object];
        let check = |other: FailureId, expected| {
            assert_eq!(levels.map(|level| stale.is_same(&other, level)), expected, "{other:?}");
        };
        check(FailureId::new("sequential", "stale read"), [false, false, false]);
        check(FailureId::new("linearizable", "lost update"), [true, false, false]);
        check(FailureId { key: Some(Key(1)), ..stale.clone() }, [true, true, false]);
        check(stale.clone(), [true, true, true]);
    }
}
