//! Metric descriptors (name, description, preferred direction) and the map of metric values.

use indexmap::IndexMap;

use super::declaration::{Quantity, Scope};

/// Metric values by name.
pub type Metrics = IndexMap<String, f64>;

/// The preferred direction of a metric.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Better {
    /// Less is better: latencies, outages, messages.
    Less,
    /// More is better: availability, throughput.
    More,
    /// Neither direction is better in general, so reports make no recommendation.
    Unknown,
}

/// Describes a metric, or a family of metrics whose names differ in one part.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct MetricDescriptor {
    /// The metric's name. Its unit comes last or just before a final qualifier, as in `outage_ms_longest`. `<…>` is a
    /// placeholder for a variable part.
    pub name: &'static str,
    /// A short description.
    pub text: &'static str,
    pub better: Better,
    /// `None` for a custom metric.
    pub(crate) quantity: Option<Quantity>,
}

/// The descriptor of a built-in metric. Only a [`Quantity`] makes one, so no such metric lacks its kind or its unit.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Declared(MetricDescriptor);

impl Quantity {
    /// Declares a metric where higher is better.
    pub(crate) const fn more(self, name: &'static str, text: &'static str) -> Declared {
        Declared(MetricDescriptor { name, text, better: Better::More, quantity: Some(self) })
    }

    /// Declares a metric where lower is better.
    pub(crate) const fn less(self, name: &'static str, text: &'static str) -> Declared {
        Declared(MetricDescriptor { name, text, better: Better::Less, quantity: Some(self) })
    }

    /// Declares a metric with no preferred direction.
    pub(crate) const fn neutral(self, name: &'static str, text: &'static str) -> Declared {
        Declared(MetricDescriptor { name, text, better: Better::Unknown, quantity: Some(self) })
    }
}

impl MetricDescriptor {
    /// Describes a metric where higher is better.
    #[must_use]
    pub const fn more(name: &'static str, text: &'static str) -> MetricDescriptor {
        MetricDescriptor { name, text, better: Better::More, quantity: None }
    }

    /// Describes a metric where lower is better.
    #[must_use]
    pub const fn less(name: &'static str, text: &'static str) -> MetricDescriptor {
        MetricDescriptor { name, text, better: Better::Less, quantity: None }
    }

    /// Describes a metric with no preferred direction.
    #[must_use]
    pub const fn neutral(name: &'static str, text: &'static str) -> MetricDescriptor {
        MetricDescriptor { name, text, better: Better::Unknown, quantity: None }
    }

    /// Returns true if `name` matches this descriptor, treating `<…>` as a wildcard.
    #[must_use]
    pub fn matches(&self, name: &str) -> bool {
        self.variable_part(name).is_some()
    }

    /// Returns the part of `name` that stands for `<…>`, which is empty if there is none. Returns `None` if `name` does
    /// not match.
    pub(super) fn variable_part<'n>(&self, name: &'n str) -> Option<&'n str> {
        // A lookup tries every descriptor, and the first letter rules out most.
        if self.name.bytes().next().is_some_and(|first| first != b'<' && name.bytes().next() != Some(first)) {
            return None;
        }
        let Some((before, rest)) = self.name.split_once('<') else {
            return (self.name == name).then_some("");
        };
        let after = rest.split_once('>').map_or("", |(_, after)| after);
        name.strip_prefix(before)?.strip_suffix(after).filter(|part| !part.is_empty())
    }

    /// Returns whether this describes a metric of each client, and `name` is that of one client, such as `c3`.
    pub(super) fn matches_client(&self, name: &str) -> bool {
        let number = || self.variable_part(name)?.strip_prefix('c')?.parse::<u32>().ok();
        self.quantity.is_some_and(|quantity| quantity.scope == Scope::Client) && number().is_some()
    }
}

/// Returns the total number of metrics in the per-module lists.
pub(super) const fn count(declared: &[&[Declared]]) -> usize {
    let (mut module, mut all) = (0, 0);
    while module < declared.len() {
        all += declared[module].len();
        module += 1;
    }
    all
}

/// Concatenates the per-module lists of metrics.
pub(super) const fn flat<const N: usize>(declared: &[&[Declared]]) -> [MetricDescriptor; N] {
    let mut all = [MetricDescriptor::neutral("", ""); N];
    let (mut module, mut index) = (0, 0);
    while module < declared.len() {
        let mut offset = 0;
        while offset < declared[module].len() {
            all[index] = declared[module][offset].0;
            (offset, index) = (offset + 1, index + 1);
        }
        module += 1;
    }
    all
}
