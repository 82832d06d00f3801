//! A check that did not pass, as the run log stores it.

use serde::{Deserialize, Serialize};

use crate::format::check_name;
use crate::runner::CheckResult;
use crate::runner::failure::FailureId;

/// The result of a check that failed or was inconclusive.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct FailedCheck {
    #[serde(deserialize_with = "check_name::read")]
    pub name: String,
    /// `fail` or `unknown`.
    pub verdict: String,
    /// The kind of violation. `None` unless the check failed, and in the log of an earlier release.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub anomaly: Option<String>,
    /// The check's explanation of its verdict.
    pub detail: String,
}

impl FailedCheck {
    pub(super) fn of(result: CheckResult) -> FailedCheck {
        FailedCheck {
            anomaly: FailureId::of(&result).map(|failure| failure.anomaly),
            verdict: result.verdict.word().into(),
            name: result.name,
            detail: result.detail,
        }
    }

    /// Returns whether the verdict is `fail`.
    #[must_use]
    pub fn is_fail(&self) -> bool {
        self.verdict == "fail"
    }

    /// Returns `None` if the check was inconclusive.
    #[must_use]
    pub fn failure(&self) -> Option<FailureId> {
        // In a log without the field, the anomaly is at most the start of the detail.
        let (in_detail, _) = self.detail.split_once(": ").unwrap_or_default();
        self.is_fail().then(|| FailureId::new(&self.name, self.anomaly.as_deref().unwrap_or(in_detail)))
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::FailedCheck;

    fn check(stored: Value, expected: Option<&str>) {
        let read: FailedCheck = serde_json::from_value(stored).expect("a stored check");
        assert_eq!(read.failure().map(|failure| failure.to_string()).as_deref(), expected);
    }

    #[test]
    fn the_detail_gives_the_anomaly_only_if_the_log_lacks_it() {
        check(json!({"name": "a", "verdict": "fail", "anomaly": "b", "detail": "n0: down"}), Some("a, b"));
        check(json!({"name": "a", "verdict": "fail", "detail": "stale read: of x"}), Some("a, stale read"));
        check(json!({"name": "a", "verdict": "fail", "detail": "too slow"}), Some("a"));
        check(json!({"name": "a", "verdict": "unknown", "detail": "nothing to check: no reads"}), None);
    }
}
