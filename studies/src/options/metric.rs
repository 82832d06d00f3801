//! A metric selected for a comparison, with the direction in which it improves.

use std::convert::Infallible;
use std::str::FromStr;

use checks::metric::descriptor::Better;
use checks::metric::direction::better;

use super::goal::Requirement;

/// A metric and the direction in which it improves. A `least:` or `most:` prefix overrides the built-in direction.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Metric {
    /// Name of the metric, without any prefix.
    pub name: String,
    /// Direction in which the metric improves.
    pub better: Better,
    /// The metric as the user wrote it.
    pub text: String,
}

impl Metric {
    /// Creates a metric with its built-in direction.
    #[must_use]
    pub fn known(name: &str) -> Metric {
        Metric { name: name.to_string(), better: better(name), text: name.to_string() }
    }

    /// Returns the metric of a bound, which improves towards the allowed side unless it has a direction of its own.
    #[must_use]
    pub fn bounded(bound: &Requirement) -> Metric {
        let known = Metric::known(&bound.metric);
        let (prefix, better) = if bound.below { ("least:", Better::Less) } else { ("most:", Better::More) };
        if known.better == Better::Unknown {
            Metric { better, text: format!("{prefix}{}", known.name), ..known }
        } else {
            known
        }
    }
}

impl FromStr for Metric {
    type Err = Infallible;

    /// Parses `name`, `least:name` or `most:name`.
    fn from_str(text: &str) -> Result<Metric, Infallible> {
        let text = text.trim();
        let of = |name: &str, better| Metric { name: name.to_string(), better, text: text.to_string() };
        Ok(match (text.strip_prefix("least:"), text.strip_prefix("most:")) {
            (Some(name), _) => of(name, Better::Less),
            (_, Some(name)) => of(name, Better::More),
            _ => Metric::known(text),
        })
    }
}

/// Returns the name of a direction, as used in JSON output.
#[must_use]
pub fn direction_name(better: Better) -> &'static str {
    match better {
        Better::Less => "less",
        Better::More => "more",
        Better::Unknown => "unknown",
    }
}

#[cfg(test)]
mod tests {
    use super::{Better, Metric};

    #[test]
    fn the_better_way_is_known_or_said() {
        for (text, name, better) in [
            ("latency_ms_p99", "latency_ms_p99", Better::Less),
            ("operations", "operations", Better::Unknown),
            ("most:operations", "operations", Better::More),
            (" least:mark_write", "mark_write", Better::Less),
        ] {
            let Ok(metric) = text.parse::<Metric>();
            assert_eq!((metric.name.as_str(), metric.better), (name, better), "{text}");
        }
    }
}
