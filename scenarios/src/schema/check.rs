//! A check that another crate adds, whatever its type, and the names of the built-in checks.

use std::fmt;
use std::panic::{RefUnwindSafe, UnwindSafe};
use std::sync::Arc;

use checks::check::{Check, Finished};
use checks::verdict::Judged;

use super::CheckSpec;
use crate::text::variants;

/// A check of another crate, with its settings.
#[derive(Clone)]
pub struct OwnCheck {
    pub(super) name: &'static str,
    pub(super) check: Arc<dyn AnyCheck>,
}

// Settings are plain data that nothing changes, so a panic leaves none half-changed.
impl UnwindSafe for OwnCheck {}
impl RefUnwindSafe for OwnCheck {}

/// What can be done with a check whose type is not known.
pub(super) trait AnyCheck: fmt::Debug + Send + Sync + erased_serde::Serialize {
    fn validate(&self) -> Result<(), String>;
    fn is_safety(&self) -> bool;
    fn judge(&self, run: &Finished<'_>) -> Judged;
}

erased_serde::serialize_trait_object!(AnyCheck);

impl<C: Check> AnyCheck for C {
    fn validate(&self) -> Result<(), String> {
        Check::validate(self)
    }

    fn is_safety(&self) -> bool {
        C::SAFETY
    }

    fn judge(&self, run: &Finished<'_>) -> Judged {
        Check::judge(self, run)
    }
}

impl OwnCheck {
    /// A check with its settings. To read it from files too, a program adds it to the [`registry`](super::registry).
    pub fn new<C: Check>(check: C) -> OwnCheck {
        OwnCheck { name: C::NAME, check: Arc::new(check) }
    }

    /// The name in results, in words: `EveryVote` is "every vote".
    pub(super) fn words(&self) -> String {
        let mut words = String::new();
        for letter in self.name.chars() {
            if letter.is_uppercase() && !words.is_empty() {
                words.push(' ');
            }
            words.extend(letter.to_lowercase());
        }
        words
    }

    /// See [`Check::validate`].
    pub(crate) fn validate(&self) -> Result<(), String> {
        self.check.validate()
    }

    /// See [`Check::SAFETY`].
    pub(crate) fn is_safety(&self) -> bool {
        self.check.is_safety()
    }

    pub(crate) fn judge(&self, run: &Finished<'_>) -> Judged {
        self.check.judge(run)
    }

    /// Its settings as files write them; `()` without any.
    pub(super) fn settings(&self) -> Option<String> {
        ron::ser::to_string(&*self.check).ok()
    }
}

impl fmt::Debug for OwnCheck {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.check.fmt(f)
    }
}

/// Two checks are equal if files say the same of them.
impl PartialEq for OwnCheck {
    fn eq(&self, other: &OwnCheck) -> bool {
        self.name == other.name && self.settings() == other.settings()
    }
}

impl CheckSpec {
    /// The names of the built-in checks in scenario files.
    pub(super) fn variants() -> &'static [&'static str] {
        variants(|probe| CheckSpec::deserialize(probe))
    }
}
