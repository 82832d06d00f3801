//! The failure rates of checks as metrics. A run's value is 1 or 0, so the mean over many runs is the rate.

use crate::metric::declaration::{Kind, Quantity, Unit};
use crate::metric::descriptor::Declared;

const NAME: &str = "check_failure_rate";

const FAILURE_RATE: Quantity = Quantity::new(Kind::CheckFailures, Unit::Share);

pub(super) const METRICS: &[Declared] = &[
    FAILURE_RATE.less(NAME, "share of runs in which any check fails, in `compare` and `sweep`"),
    FAILURE_RATE.less(
        "check_failure_rate_<check>",
        "share of runs in which one check fails; `--metric` also takes the check's name alone",
    ),
];

/// The checks whose failures a metric counts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FailureRate<'a> {
    AnyCheck,
    Check(&'a str),
}

impl<'a> FailureRate<'a> {
    /// Returns `None` if the metric is no failure rate.
    #[must_use]
    pub fn of_metric(metric: &'a str) -> Option<FailureRate<'a>> {
        match metric.strip_prefix(NAME)? {
            "" => Some(FailureRate::AnyCheck),
            rest => rest.strip_prefix('_').map(FailureRate::Check),
        }
    }

    /// Returns the metric's name.
    #[must_use]
    pub fn metric(self) -> String {
        match self {
            FailureRate::AnyCheck => NAME.into(),
            FailureRate::Check(check) => format!("{NAME}_{check}"),
        }
    }

    #[must_use]
    pub fn counts(self, check: &str) -> bool {
        self == FailureRate::AnyCheck || self == FailureRate::Check(check)
    }

    /// Returns the subject of a sentence about the failures.
    #[must_use]
    pub fn subject(self) -> String {
        match self {
            FailureRate::AnyCheck => "a check".into(),
            FailureRate::Check(check) => format!("the check \"{check}\""),
        }
    }
}
