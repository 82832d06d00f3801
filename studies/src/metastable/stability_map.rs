//! Results of a metastability search: trigger thresholds by load and size, the classification of each load, and summary
//! sentences.

use serde::Serialize;

use super::setup::Setup;
use super::size::SizeThreshold;
use super::{Bracket, MAJORITY, Value};

/// Classification of a load level by how the system responds to triggers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Region {
    /// Every run recovers from every trigger tried.
    Stable,
    /// Healthy without a trigger, but a large enough trigger causes a metastable failure in at least some runs.
    Vulnerable,
    /// Unhealthy even without a trigger, in at least some runs.
    Overloaded,
    /// No trigger had an effect, so the load is in no region.
    Unknown,
}

/// How long a trigger must last to cause a metastable failure, at one load and trigger size.
#[derive(Clone, Copy, Debug, PartialEq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Threshold {
    /// The system is unhealthy even without a trigger.
    Overloaded,
    /// The system recovers even from the longest trigger.
    Never,
    /// The trigger had no effect in most runs.
    Unknown,
    /// The system does not recover even from the shortest trigger.
    Shortest {
        /// Shortest duration tried, in nanoseconds.
        stuck_ns: f64,
        /// Fraction of runs that did not recover.
        stuck_share: f64,
    },
    /// The threshold lies between two durations.
    Between {
        /// Longest duration from which the system recovers, in nanoseconds.
        recovers_ns: f64,
        /// Fraction of runs that did not recover at `recovers_ns`.
        recovers_share: f64,
        /// Shortest duration from which the system does not recover, in nanoseconds.
        stuck_ns: f64,
        /// Fraction of runs that did not recover at `stuck_ns`.
        stuck_share: f64,
    },
}

/// The search result for one combination of load and trigger size.
#[derive(Clone, Debug, PartialEq)]
pub struct Column {
    /// The load, or `None` if the scenario's load was not varied.
    pub load: Option<Value>,
    /// The trigger's size, or `None` if it was not varied.
    pub size: Option<Value>,
    /// Trigger duration needed to cause a metastable failure.
    pub threshold: Threshold,
    /// Fraction of runs that are unhealthy without any trigger.
    pub unwell_share: f64,
}

/// The results of a metastability search.
#[derive(Clone, Debug)]
pub struct StabilityMap {
    /// Duration thresholds, ordered by load and then by trigger size.
    pub columns: Vec<Column>,
    /// Each load with its classification: stable, vulnerable, overloaded or unknown.
    pub regions: Vec<(Option<Value>, Region)>,
    /// Smallest trigger size that prevents recovery, by load.
    pub least_sizes: Vec<SizeThreshold>,
    /// Summary sentences.
    pub conclusions: Vec<String>,
    /// True if the search was interrupted.
    pub stopped: bool,
}

impl Threshold {
    /// Returns the shortest trigger duration from which the system did not recover, if any.
    #[must_use]
    pub fn stuck_ns(&self) -> Option<f64> {
        match self {
            Threshold::Shortest { stuck_ns, .. } | Threshold::Between { stuck_ns, .. } => Some(*stuck_ns),
            _ => None,
        }
    }
}

/// Returns the empty result of a search that was interrupted before every load had run with all seeds.
pub(super) fn stopped() -> StabilityMap {
    let reason =
        "stopped before every load was tried: no result. With --out DIR, rerun the same command to resume";
    StabilityMap {
        columns: Vec::new(),
        regions: Vec::new(),
        least_sizes: Vec::new(),
        conclusions: vec![reason.to_string()],
        stopped: true,
    }
}

pub(super) fn map(
    setup: &Setup,
    brackets: &[Bracket],
    least_sizes: Vec<SizeThreshold>,
    stopped: bool,
) -> StabilityMap {
    let columns: Vec<Column> = brackets
        .iter()
        .map(|bracket| Column {
            load: bracket.site.load.clone(),
            size: bracket.site.size.clone(),
            threshold: threshold(bracket),
            unwell_share: bracket.base_failure_rate,
        })
        .collect();
    let mut regions: Vec<(Option<Value>, Region)> = Vec::new();
    for column in &columns {
        let region = match column.threshold {
            Threshold::Overloaded => Region::Overloaded,
            Threshold::Never | Threshold::Unknown if column.unwell_share > 0.0 => Region::Overloaded,
            Threshold::Unknown => Region::Unknown,
            Threshold::Never => Region::Stable,
            _ => Region::Vulnerable,
        };
        match regions.last_mut() {
            Some((load, worst)) if *load == column.load => {
                // A size without an effect, such as a factor of 1, says nothing beside the others.
                if *worst == Region::Unknown || !matches!(region, Region::Stable | Region::Unknown) {
                    *worst = region;
                }
            }
            _ => regions.push((column.load.clone(), region)),
        }
    }
    let mut conclusions = conclude(setup, &columns, &regions);
    conclusions.extend(overload_notes(setup, &columns));
    conclusions.extend(least_sizes.iter().map(|own| size_summary(setup, own)));
    StabilityMap { columns, regions, least_sizes, conclusions, stopped }
}

fn threshold(bracket: &Bracket) -> Threshold {
    match (bracket.base_failure_rate >= MAJORITY, bracket.recovers, bracket.stuck) {
        (true, _, _) => Threshold::Overloaded,
        (false, _, None) if bracket.is_idle => Threshold::Unknown,
        (false, _, None) => Threshold::Never,
        (false, None, Some((stuck_ns, stuck_share))) => Threshold::Shortest { stuck_ns, stuck_share },
        (false, Some((recovers_ns, recovers_share)), Some((stuck_ns, stuck_share))) => {
            Threshold::Between { recovers_ns, recovers_share, stuck_ns, stuck_share }
        }
    }
}

/// Formats a fraction of the seeds as "n of m runs".
pub(super) fn format_runs(setup: &Setup, share: f64) -> String {
    let all = setup.seeds.end - setup.seeds.start;
    format!("{} of {all} runs", libm::round(share * all as f64))
}

/// Returns a sentence for each load at which a minority of runs is unhealthy without any trigger.
fn overload_notes(setup: &Setup, columns: &[Column]) -> Vec<String> {
    let mut sentences: Vec<String> = Vec::new();
    for column in columns.iter().filter(|item| item.unwell_share > 0.0 && item.unwell_share < MAJORITY) {
        let load = column.load.as_ref().map_or("the scenario's own load", |(_, text)| text);
        let words = format!(
            "at {load}: {} are overloaded without a trigger",
            format_runs(setup, column.unwell_share)
        );
        if !sentences.contains(&words) {
            sentences.push(words);
        }
    }
    sentences
}

/// Formats the smallest trigger size for one load as a sentence.
fn size_summary(setup: &Setup, threshold: &SizeThreshold) -> String {
    let load = threshold.load.as_ref().map_or("the scenario's own load", |(_, text)| text);
    let longest = setup.duration.text(setup.duration.high);
    format!(
        "at {load}: a trigger of size {} is enough if it lasts {longest}; one of size {} is not",
        threshold.stuck.1, threshold.recovers.1
    )
}

fn conclude(setup: &Setup, columns: &[Column], regions: &[(Option<Value>, Region)]) -> Vec<String> {
    let mut sentences = Vec::new();
    let name = |value: &Option<Value>| {
        value.as_ref().map_or("the scenario's own load", |(_, text)| text).to_string()
    };
    let of = |wanted: Region| regions.iter().filter(move |(_, region)| *region == wanted);
    let span = |list: Vec<String>| match list.as_slice() {
        [] => None,
        [only] => Some(only.clone()),
        [first, .., last] => Some(format!("{first} to {last}")),
    };
    for (region, words) in [
        (Region::Stable, "stable: every run recovers from the longest trigger"),
        (Region::Vulnerable, "vulnerable: healthy, but some triggers cause a lasting failure"),
        (Region::Overloaded, "overloaded: unhealthy without any trigger"),
        (Region::Unknown, "unknown: the trigger had no effect; choose another fault or target"),
    ] {
        if let Some(loads) = span(of(region).map(|(load, _)| name(load)).collect::<Vec<_>>()) {
            sentences.push(format!("{words} — {loads}"));
        }
    }
    for (load, _) in of(Region::Vulnerable) {
        let at_load = columns.iter().filter(|column| column.load == *load);
        let smallest = at_load.filter_map(|column| Some((column.threshold.stuck_ns()?, column)));
        for (stuck, column) in smallest {
            let size = column.size.as_ref().map_or(String::new(), |(_, text)| format!(" of size {text}"));
            let few = |share: f64| match share {
                share if share < 1.0 && share > 0.0 => {
                    format!(" ({} never recover)", format_runs(setup, share))
                }
                _ => String::new(),
            };
            sentences.push(match column.threshold {
                Threshold::Between { recovers_ns, recovers_share, stuck_share, .. } => format!(
                    "at {}: a trigger{size} lasting {} is enough{}, one lasting {} is not{}",
                    name(load),
                    setup.duration.text(stuck),
                    few(stuck_share),
                    setup.duration.text(recovers_ns),
                    few(recovers_share)
                ),
                Threshold::Shortest { stuck_share, .. } => format!(
                    "at {}: a trigger{size} lasting {}, the shortest tried, is enough{}",
                    name(load),
                    setup.duration.text(stuck),
                    few(stuck_share)
                ),
                Threshold::Never | Threshold::Overloaded | Threshold::Unknown => continue,
            });
        }
    }
    sentences
}

#[cfg(test)]
mod tests {
    use super::{Region, Threshold, map};
    use crate::metastable::setup::{SearchOptions, Setup};
    use crate::metastable::{Bracket, GridPoint, MAJORITY};

    fn wanted() -> SearchOptions {
        SearchOptions::default()
    }

    /// Builds the result of a 20-run search. `stuck` is the share of runs that never recover from the longest trigger,
    /// and `unwell` the share overloaded without a trigger.
    fn found(stuck: f64, unwell: f64) -> (Region, Threshold, String) {
        let setup = Setup::new("service/metastable", &[], wanted(), 1..21).expect("a search");
        let mut bracket = Bracket::at(GridPoint { load: None, size: None });
        bracket.base_failure_rate = unwell;
        if stuck < MAJORITY {
            bracket.threshold = bracket.above_base_rate();
        }
        bracket.narrow(20e9, stuck);
        if bracket.stuck.is_some() {
            bracket.narrow(10e9, unwell);
        }
        let map = map(&setup, &[bracket], Vec::new(), false);
        (map.regions[0].1, map.columns[0].threshold, map.conclusions.join("; "))
    }

    #[test]
    fn a_few_worlds_that_never_recover_are_not_stable() {
        let (region, threshold, words) = found(0.25, 0.0);
        assert_eq!(region, Region::Vulnerable);
        assert!(matches!(threshold, Threshold::Between { stuck_share, .. } if stuck_share == 0.25));
        assert!(
            words.contains("20s is enough (5 of 20 runs never recover), one lasting 10s is not"),
            "{words}"
        );
        assert_eq!(found(0.0, 0.0).0, Region::Stable);
        assert_eq!(found(1.0, 0.0).0, Region::Vulnerable);
        // Runs that are overloaded without a trigger count as neither metastable nor stable.
        let (region, threshold, words) = found(0.1, 0.1);
        assert_eq!((region, threshold), (Region::Overloaded, Threshold::Never));
        assert!(words.contains("2 of 20 runs are overloaded without a trigger"), "{words}");
    }

    #[test]
    fn an_empty_range_of_seeds_is_rejected() {
        let error = Setup::new("service/metastable", &[], Default::default(), 0..0).expect_err("no seeds");
        assert!(error.to_string().contains("at least one seed"), "{error}");
    }
}
