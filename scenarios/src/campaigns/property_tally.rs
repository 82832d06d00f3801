//! The properties that at least one run of a campaign must satisfy, such as a program's `Sometimes` assertions.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::format::schema::ModelSpec;

/// Maximum number of unsatisfied properties that the summary names.
const NAMES_MAX: usize = 20;

/// For each property that a run has declared, the number of runs that satisfied it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct PropertyTally(BTreeMap<String, u64>);

impl PropertyTally {
    /// Counts one run, by the names of its marks.
    pub fn add<'m>(&mut self, model: &ModelSpec, marks: impl Iterator<Item = &'m String>) {
        for (name, is_satisfied) in marks.filter_map(|mark| model.property(mark)) {
            *self.0.entry(name.into()).or_default() += u64::from(is_satisfied);
        }
    }

    pub fn merge(&mut self, other: PropertyTally) {
        other.0.into_iter().for_each(|(name, runs)| *self.0.entry(name).or_default() += runs);
    }

    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub fn unsatisfied(&self) -> impl Iterator<Item = &str> {
        self.0.iter().filter(|(_, runs)| **runs == 0).map(|(name, _)| name.as_str())
    }

    /// Returns the lines that count the properties and name the unsatisfied ones. Without properties there are none.
    #[must_use]
    pub fn summary(&self) -> String {
        if self.is_empty() {
            return String::new();
        }
        let (all, missing) = (self.0.len(), self.unsatisfied().count());
        let mut lines = vec![format!("properties   {} of {all} satisfied\n", all - missing)];
        lines.extend(self.unsatisfied().take(NAMES_MAX).map(|name| format!("  not satisfied: {name}\n")));
        lines.extend(
            (missing > NAMES_MAX).then(|| format!("  … and {} more; --json has all\n", missing - NAMES_MAX)),
        );
        lines.concat()
    }

    /// Adds the key `properties` to a campaign's JSON document, if there are any.
    pub fn add_to(&self, document: &mut Value) {
        if !self.is_empty() {
            document["properties"] = json!(self.0);
        }
    }
}
