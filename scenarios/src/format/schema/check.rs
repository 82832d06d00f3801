//! Type-erased wrapper for checks defined in other crates, and the list of built-in check names.

use std::fmt;
use std::panic::{RefUnwindSafe, UnwindSafe};
use std::sync::Arc;

use checks::properties::custom::{Check, Finished};
use checks::verdict::DetailedVerdict;

use super::CheckSpec;
use crate::syntax::variants;

use crate::syntax::lowercase_words;

/// A custom check defined in another crate, with its settings.
#[derive(Clone)]
pub struct CustomCheck {
    pub(super) name: &'static str,
    pub(super) check: Arc<dyn AnyCheck>,
}

// Settings are immutable data, so a panic cannot leave them inconsistent.
impl UnwindSafe for CustomCheck {}
impl RefUnwindSafe for CustomCheck {}

/// Object-safe version of `Check`.
pub(super) trait AnyCheck: fmt::Debug + Send + Sync + erased_serde::Serialize {
    fn validate(&self) -> Result<(), String>;
    fn is_safety(&self) -> bool;
    fn judge(&self, run: &Finished<'_>) -> DetailedVerdict;
}

erased_serde::serialize_trait_object!(AnyCheck);

impl<C: Check> AnyCheck for C {
    fn validate(&self) -> Result<(), String> {
        Check::validate(self)
    }

    fn is_safety(&self) -> bool {
        C::SAFETY
    }

    fn judge(&self, run: &Finished<'_>) -> DetailedVerdict {
        Check::judge(self, run)
    }
}

impl CustomCheck {
    /// Wraps a check. To use it in scenario files, also add it to the [`registry`](super::registry).
    pub fn new<C: Check>(check: C) -> CustomCheck {
        CustomCheck { name: C::NAME, check: Arc::new(check) }
    }

    /// Returns the check's name as shown in results: `EveryVote` becomes "every vote".
    pub(super) fn display_name(&self) -> String {
        lowercase_words(self.name)
    }

    /// See [`Check::validate`].
    pub(crate) fn validate(&self) -> Result<(), String> {
        self.check.validate()
    }

    /// See [`Check::SAFETY`].
    pub(crate) fn is_safety(&self) -> bool {
        self.check.is_safety()
    }

    pub(crate) fn judge(&self, run: &Finished<'_>) -> DetailedVerdict {
        self.check.judge(run)
    }

    /// Serializes the check's settings as RON, which gives `()` if there are none.
    pub(super) fn settings(&self) -> Option<String> {
        ron::ser::to_string(&*self.check).ok()
    }
}

impl fmt::Debug for CustomCheck {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.check.fmt(f)
    }
}

/// Two checks are equal if their names and serialized settings are equal.
impl PartialEq for CustomCheck {
    fn eq(&self, other: &CustomCheck) -> bool {
        self.name == other.name && self.settings() == other.settings()
    }
}

impl CheckSpec {
    /// Returns the names of the built-in checks, as written in scenario files.
    pub(super) fn variants() -> &'static [&'static str] {
        variants(|probe| CheckSpec::deserialize(probe))
    }
}
