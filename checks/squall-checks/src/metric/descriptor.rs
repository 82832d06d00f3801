//! Metric descriptors (name, description, preferred direction) and the map of metric values.

use indexmap::IndexMap;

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
    pub(crate) is_share: bool,
}

impl MetricDescriptor {
    /// Describes a metric where higher is better.
    #[must_use]
    pub const fn more(name: &'static str, text: &'static str) -> MetricDescriptor {
        MetricDescriptor { name, text, better: Better::More, is_share: false }
    }

    /// Describes a metric where lower is better.
    #[must_use]
    pub const fn less(name: &'static str, text: &'static str) -> MetricDescriptor {
        MetricDescriptor { name, text, better: Better::Less, is_share: false }
    }

    /// Describes a metric with no preferred direction.
    #[must_use]
    pub const fn neutral(name: &'static str, text: &'static str) -> MetricDescriptor {
        MetricDescriptor { name, text, better: Better::Unknown, is_share: false }
    }

    /// Declares the metric to be a fraction from 0 to 1, which charts show in percent.
    pub(crate) const fn share(self) -> MetricDescriptor {
        MetricDescriptor { is_share: true, ..self }
    }

    /// Returns true if `name` matches this descriptor, treating `<…>` as a wildcard.
    #[must_use]
    pub fn matches(&self, name: &str) -> bool {
        match self.name.split_once('<') {
            Some((before, rest)) => {
                let after = rest.split_once('>').map_or("", |(_, after)| after);
                name.len() > before.len() + after.len() && name.starts_with(before) && name.ends_with(after)
            }
            None => self.name == name,
        }
    }
}

/// Returns the total number of metrics in the per-module lists.
pub(super) const fn count(declared: &[&[MetricDescriptor]]) -> usize {
    let (mut module, mut all) = (0, 0);
    while module < declared.len() {
        all += declared[module].len();
        module += 1;
    }
    all
}

/// Concatenates the per-module lists of metrics.
pub(super) const fn flat<const N: usize>(declared: &[&[MetricDescriptor]]) -> [MetricDescriptor; N] {
    let mut all = [MetricDescriptor::neutral("", ""); N];
    let (mut module, mut index) = (0, 0);
    while module < declared.len() {
        let mut offset = 0;
        while offset < declared[module].len() {
            all[index] = declared[module][offset];
            (offset, index) = (offset + 1, index + 1);
        }
        module += 1;
    }
    all
}

/// Returns the name and description of each metric.
pub(super) const fn pairs<const N: usize>(metrics: &[MetricDescriptor]) -> [(&'static str, &'static str); N] {
    let mut all = [("", ""); N];
    let mut index = 0;
    while index < N {
        all[index] = (metrics[index].name, metrics[index].text);
        index += 1;
    }
    all
}
