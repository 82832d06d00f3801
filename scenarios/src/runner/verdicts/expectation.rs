//! The results that a loaded scenario expects, and the phrase that says whether they came.

use sim_core::Ratio;

use crate::format::schema::Expect;
use crate::format::validated::ValidScenario;

impl ValidScenario {
    /// Returns the expectation, adjusted for overrides. After an override, an expected violation may occur at any rate,
    /// including never.
    #[must_use]
    pub fn expects(&self) -> Expect {
        match &self.scenario.expect {
            Expect::Violates { check, .. } if self.changed => {
                Expect::Violates { check: check.clone(), share: (Ratio::ZERO, Ratio::ONE) }
            }
            written => written.clone(),
        }
    }

    /// Returns a short phrase, printed after the verdict, that says whether the results match the scenario's
    /// expectation.
    #[must_use]
    pub fn expectation(&self, as_expected: bool) -> String {
        match (&self.scenario.expect, as_expected) {
            (Expect::Holds, true) if self.saved_failure.is_some() => "the saved failure is gone".into(),
            (Expect::Holds, false) if self.saved_failure.is_some() => "not fixed".into(),
            // A capsule makes a claim only about its own seed.
            (Expect::Violates { check, .. }, true) if self.changed && self.is_capsule => {
                format!("as expected with the changes; without them, \"{check}\" fails")
            }
            (Expect::Violates { check, share: (min, max) }, true) if self.changed => {
                let share = format_range(*min, *max);
                format!("as expected with the changes; without them, \"{check}\" fails on {share} of seeds")
            }
            (Expect::Violates { check, .. }, false) if self.changed => {
                format!("as written, only \"{check}\" fails")
            }
            (Expect::Holds, false) if self.changed => "without the changes, every check should hold".into(),
            (_, true) => "as expected".into(),
            (_, false) => "not what the scenario expects".into(),
        }
    }
}

/// Formats a range of ratios as `99% to 100%`, or as `100%` if both ends are equal.
pub(crate) fn format_range(min: Ratio, max: Ratio) -> String {
    if min == max { min.to_string() } else { format!("{min} to {max}") }
}
