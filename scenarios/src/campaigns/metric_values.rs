//! The metrics of one run in a study. Most runs have the same names, so they share one list of those.

use std::cell::RefCell;
use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use serde::{Deserialize, Deserializer, Serialize, Serializer};

/// The number of lists of names that a thread remembers. Runs differ in the marks that have occurred.
const RECENT_MAX: usize = 64;

thread_local! {
    /// The latest list comes first.
    static RECENT: RefCell<VecDeque<Arc<[String]>>> = RefCell::default();
}

/// A map from names to values, sorted by name.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct MetricValues {
    names: Arc<[String]>,
    values: Box<[f64]>,
}

impl MetricValues {
    #[must_use]
    pub fn get(&self, name: &str) -> Option<f64> {
        Some(self.values[self.names.binary_search_by(|own| own.as_str().cmp(name)).ok()?])
    }

    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.values.is_empty()
    }

    pub fn keys(&self) -> impl Iterator<Item = &String> + Clone {
        self.names.iter()
    }

    pub fn iter(&self) -> impl Iterator<Item = (&String, f64)> {
        self.names.iter().zip(self.values.iter().copied())
    }

    /// Lets `change` edit the metrics as an ordinary map.
    pub fn edit(&mut self, change: impl FnOnce(&mut BTreeMap<String, f64>)) {
        let mut map = self.iter().map(|(name, value)| (name.clone(), value)).collect();
        change(&mut map);
        *self = map.into();
    }
}

impl From<BTreeMap<String, f64>> for MetricValues {
    fn from(map: BTreeMap<String, f64>) -> MetricValues {
        let values = map.values().copied().collect();
        let names = RECENT.with_borrow_mut(|recent| {
            let known =
                recent.iter().position(|names| names.len() == map.len() && names.iter().eq(map.keys()));
            let names =
                known.and_then(|index| recent.remove(index)).unwrap_or_else(|| map.into_keys().collect());
            recent.truncate(RECENT_MAX - 1);
            recent.push_front(Arc::clone(&names));
            names
        });
        MetricValues { names, values }
    }
}

impl Serialize for MetricValues {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_map(self.iter())
    }
}

impl<'de> Deserialize<'de> for MetricValues {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<MetricValues, D::Error> {
        BTreeMap::deserialize(deserializer).map(MetricValues::from)
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use super::MetricValues;

    #[test]
    fn runs_share_their_names_and_not_their_values() {
        let texts = [r#"{"b":1.0,"a":2.0}"#, r#"{"a":5.0,"c":6.0}"#, r#"{"a":3.0,"b":4.0}"#];
        let [first, other, mut last] =
            texts.map(|text| serde_json::from_str::<MetricValues>(text).expect("a map"));
        assert!(Arc::ptr_eq(&first.names, &last.names));
        assert_eq!([first.get("b"), other.get("b"), last.get("b")], [Some(1.0), None, Some(4.0)]);
        last.edit(|map| assert_eq!(map.remove("a"), Some(3.0)));
        let written = serde_json::to_string(&[first, last]).expect("JSON");
        assert_eq!(written, r#"[{"a":2.0,"b":1.0},{"b":4.0}]"#);
    }
}
