//! Judges a hunt that has found no failure, by the rule for campaigns.

use scenarios::format::schema::Scenario;
use scenarios::runner::caveats::Caveat;
use scenarios::runner::verdicts::doubts::about_faults;
use scenarios::runner::verdicts::rule::{is_optional, shortage, too_many_cut_short};

use super::{Cause, Hunt};

impl Hunt {
    /// Returns whether there are runs, but none has a verdict.
    #[must_use]
    pub fn has_judged_nothing(&self) -> bool {
        self.runs > 0 && self.unjudged.values().map(|unjudged| unjudged.runs).sum::<u64>() == self.runs
    }

    /// Returns the checks that had no verdict in any run.
    pub fn undecided_checks(&self) -> impl Iterator<Item = &str> {
        self.undecided.iter().filter(|(_, runs)| **runs == self.valid_runs()).map(|(name, _)| name.as_str())
    }

    /// Returns `fail` if the hunt has found a failure, `pass` if it has the evidence for that, and otherwise `unknown`.
    #[must_use]
    pub fn verdict(&self, scenario: &Scenario) -> &'static str {
        let has_gap = self.runs == 0
            || self.has_judged_nothing()
            || self.caveats.has_policy_error()
            || self.properties.unsatisfied().next().is_some();
        match self.bugs.len() {
            0 if has_gap || !self.doubts(scenario).is_empty() => "unknown",
            0 => "pass",
            _ => "fail",
        }
    }

    /// Returns a sentence for each check and each of the scenario's faults that too few runs have tested.
    #[must_use]
    pub fn doubts(&self, scenario: &Scenario) -> Vec<String> {
        if !self.bugs.is_empty() || self.runs == 0 || self.has_judged_nothing() {
            return Vec::new();
        }
        let runs = self.valid_runs();
        let required = self.undecided.iter().filter(|(name, _)| !is_optional(scenario, name));
        let of_checks = required.filter_map(|(name, open)| shortage(name, runs.saturating_sub(*open), runs));
        let of_faults = self
            .caveats
            .untested_faults(scenario)
            .into_iter()
            .map(|doubt| format!("in every run, {}", about_faults(&doubt)));
        let is_lasting = |doubt: &&Caveat| {
            matches!(
                doubt,
                Caveat::Untested { .. } | Caveat::NotReady { .. } | Caveat::NoReadAfterFault { .. }
            )
        };
        let lasting =
            self.caveats.of_too_many_runs().filter(is_lasting).map(|doubt| format!("in most runs, {doubt}"));
        let cut_short = self.unjudged.get(&Cause::Limit).map_or(0, |limit| limit.runs);
        too_many_cut_short(cut_short, runs)
            .into_iter()
            .chain(of_checks)
            .chain(of_faults)
            .chain(lasting)
            .collect()
    }

    fn valid_runs(&self) -> u64 {
        self.runs - self.unjudged.get(&Cause::Invalid).map_or(0, |invalid| invalid.runs)
    }
}
