//! Settings that would have no effect. Squall refuses them in a new scenario, and drops them from a stored one.

use sim_core::faults::Fault;
use sim_core::policy::custom::decision::Decision;
use sim_core::policy::custom::settings::CustomPolicy;

/// A model that can tell which of its settings, or which faults, would have no effect. The settings must be valid.
pub trait Ignores {
    /// Returns such settings, with paths below the model.
    fn ignored_settings(&self) -> Vec<IgnoredSetting> {
        Vec::new()
    }

    /// Returns why a fault would not do what it says, and what to type instead.
    fn ignored_fault(&self, _fault: &Fault) -> Option<(&'static str, &'static str)> {
        None
    }
}

/// A setting that would have no effect, or a check whose verdict is the same in every run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct IgnoredSetting {
    pub path: String,
    pub problem: String,
    /// The change that makes the scenario valid.
    pub step: String,
    /// Whether the run stays the same without the value at `path`. If not, stored data keeps the value.
    pub is_removable: bool,
    /// Whether an override of another setting may switch this one off, as a shorter run does to a late fault. That is
    /// no error.
    pub may_lapse: bool,
}

impl IgnoredSetting {
    pub fn new(
        path: impl Into<String>,
        problem: impl Into<String>,
        step: impl Into<String>,
    ) -> IgnoredSetting {
        let (path, problem, step) = (path.into(), problem.into(), step.into());
        IgnoredSetting { path, problem, step, is_removable: true, may_lapse: false }
    }

    /// Returns the parameters that no line of a policy reads. An override with a typo adds one.
    #[must_use]
    pub fn unread_params(path: &str, (decision, policy): (Decision, &CustomPolicy)) -> Vec<IgnoredSetting> {
        let unread = |(name, meant): (&str, Option<&str>)| {
            let step = meant.map_or("use it in `decide`, or remove it".into(), |meant| {
                format!("did you mean `{meant}`?")
            });
            let problem = format!("no line of the policy reads the parameter `{name}`");
            IgnoredSetting::new(format!("{path}.params.{name}"), problem, step).lapsing()
        };
        policy.unread_params(decision).into_iter().map(unread).collect()
    }

    /// Clears `is_removable`.
    #[must_use]
    pub fn kept(self) -> IgnoredSetting {
        IgnoredSetting { is_removable: false, ..self }
    }

    /// Sets `may_lapse`.
    #[must_use]
    pub fn lapsing(self) -> IgnoredSetting {
        IgnoredSetting { may_lapse: true, ..self }
    }

    /// Puts the path below `parent`.
    #[must_use]
    pub fn within(self, parent: &str) -> IgnoredSetting {
        IgnoredSetting { path: format!("{parent}.{}", self.path), ..self }
    }
}
