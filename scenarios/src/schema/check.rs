//! Checks in scenario files: the built-in ones, and those that other crates add to the registry, which stand beside them.

use std::fmt;
use std::panic::{RefUnwindSafe, UnwindSafe};
use std::sync::Arc;

use checks::check::{Check, Finished};
use checks::verdict::Judged;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use sim_core::describe::{Describe, Shape};

use super::registry::Entry;
use super::{CheckSpec, registry};
use crate::text::{Node, Problem, raise, read_by, tree_of, variants};

/// A check of another crate, with its settings.
#[derive(Clone)]
pub struct OwnCheck {
    name: &'static str,
    check: Arc<dyn AnyCheck>,
}

// Settings are plain data that nothing changes, so a panic leaves none half-changed.
impl UnwindSafe for OwnCheck {}
impl RefUnwindSafe for OwnCheck {}

/// What can be done with a check whose type is not known.
trait AnyCheck: fmt::Debug + Send + Sync + erased_serde::Serialize {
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
    /// A check with its settings. To read it from files too, a program adds it to the [`registry`].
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
    fn settings(&self) -> Option<String> {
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

/// As enums with a variant for each check.
const ENUM: &str = "CheckSpec";

impl CheckSpec {
    /// The names of the built-in checks in scenario files.
    pub(super) fn variants() -> &'static [&'static str] {
        variants(|probe| CheckSpec::deserialize(probe))
    }

    fn read(node: &Node) -> Result<CheckSpec, Problem> {
        if let Some(own) = registry::read_own_check(node) {
            return own.map(CheckSpec::Own);
        }
        let known = [CheckSpec::variants(), registry::own_checks().names()].concat();
        let own = "a check of your own is known once its model's `extend` has `squall::add!(MyCheck)`";
        registry::named(node, ENUM, &known, own)?;
        read_by(node, |text| CheckSpec::deserialize(text))
    }
}

// serde derives functions of the same names for the built-in checks (`remote = "Self"`), and these call them.
impl Serialize for CheckSpec {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match self {
            CheckSpec::Own(own) if own.settings().as_deref() == Some("()") => {
                serializer.serialize_unit_variant(ENUM, 0, own.name)
            }
            CheckSpec::Own(own) => serializer.serialize_newtype_variant(ENUM, 0, own.name, &*own.check),
            built_in => CheckSpec::serialize(built_in, serializer),
        }
    }
}

impl Describe for CheckSpec {
    const SHAPE: Shape = Shape::Named(|| {
        let mut all = CheckSpec::DERIVED.description().expect("an enum");
        all.members.to_mut().extend(registry::own_checks().entries.iter().map(Entry::variant));
        all
    });
}

impl<'de> Deserialize<'de> for CheckSpec {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<CheckSpec, D::Error> {
        CheckSpec::read(&tree_of(deserializer)?).map_err(raise)
    }
}
