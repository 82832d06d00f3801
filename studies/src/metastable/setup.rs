//! Parameters of a metastability search: the trigger fault, its ranges of duration and size, the loads, and the
//! recovery criterion.

use std::ops::Range as Seeds;

use checks::metric::declaration::Kind;
use checks::metric::descriptor::Better;
use checks::metric::direction::better;
use checks::metric::kind;
use scenarios::campaigns::RunSummary;
use scenarios::format::error::ScenarioError;
use scenarios::format::schema::Scenario;
use scenarios::format::validated::ValidScenario;
use scenarios::resolve::load;
use scenarios::syntax::nearest;
use sim_core::faults::Trigger;
use sim_core::{Distribution, Load, SimDuration};

use super::Value;
use crate::options::goal::Requirement;
use crate::options::metric_names::Resolver;
use crate::options::parameter::{Parameter, Range, Unit, Values};
use crate::options::vacuous;
use crate::refuse;

/// User options for a metastability search. Omitted options are derived from the scenario.
#[derive(Clone, Debug, Default)]
pub struct SearchOptions {
    /// The trigger's duration: `faults[0].duration.Fixed=1s..30s`.
    pub duration: Option<Parameter>,
    /// The trigger's size: `faults[0].fault.Slow.factor=2..10`.
    pub size: Option<Parameter>,
    /// The load: `clients[0].load.Open.rate=50/s..400/s`.
    pub load: Option<Parameter>,
    /// Condition that a run must meet to count as recovered.
    pub recovered: Option<Requirement>,
    /// Relative precision of each threshold.
    pub tolerance: Option<f64>,
}

/// Fully resolved parameters of a metastability search.
#[derive(Clone, Debug)]
pub struct Setup {
    /// Name or path of the scenario.
    pub scenario: String,
    /// Overrides applied to every run.
    pub overrides: Vec<String>,
    /// Index of the trigger in the scenario's `faults`.
    pub fault: usize,
    /// Path of the setting for the trigger's duration.
    pub duration_path: String,
    /// Range of trigger durations to search.
    pub duration: Range,
    /// Path of the setting for the trigger's size, and the values to try.
    pub size: Option<(String, Vec<Value>)>,
    /// Range of trigger sizes, if given as a range and not as a list.
    pub size_range: Option<Range>,
    /// Path of the load setting, and the values to try.
    pub load: Option<(String, Vec<Value>)>,
    /// Condition that a run must meet to count as recovered.
    pub recovered: Requirement,
    /// Bisection stops when its two bounds differ by at most this fraction: 0.05 means 5%.
    pub tolerance: f64,
    /// Seeds to run for each parameter combination.
    pub seeds: Seeds<u64>,
}

/// Default number of load levels.
const DEFAULT_LOAD_LEVELS: usize = 8;
const DEFAULT_TOLERANCE: f64 = 0.05;
const TOLERANCE_MIN: f64 = 0.001;

/// Replaces short names. The search reports an invalid value, after the more specific errors of its setup.
fn with_full_paths(mut wanted: SearchOptions, scenario: &str, overrides: &[String]) -> SearchOptions {
    for parameter in [&mut wanted.duration, &mut wanted.size, &mut wanted.load].into_iter().flatten() {
        let (name, values) = values(parameter.clone());
        let first = values.iter().take(1).map(|(_, value)| format!("{name}={value}"));
        let set: Vec<String> = overrides.iter().cloned().chain(first).collect();
        if let Ok(loaded) = load(scenario, &set) {
            parameter.path = loaded.full_path(&name).into();
        }
    }
    wanted
}

impl Setup {
    /// Combines the user's options with defaults derived from the scenario.
    ///
    /// # Errors
    /// The scenario has no usable trigger or no time to recover, or a range is empty, invalid or does not fit the run.
    pub fn new(
        scenario: &str,
        overrides: &[String],
        wanted: SearchOptions,
        seeds: Seeds<u64>,
    ) -> Result<Setup, ScenarioError> {
        if seeds.is_empty() {
            return refuse("`metastable` requires at least one seed");
        }
        let base = load(scenario, overrides)?.scenario;
        let wanted = with_full_paths(wanted, scenario, overrides);
        let duration = match wanted.duration {
            Some(parameter) => parameter,
            None => default_duration(&base)?,
        };
        let Values::Range(range) = &duration.values else {
            return refuse(format!("{}: --duration requires a range, as in 1s..30s", duration.path));
        };
        if range.unit != Unit::Time || range.low <= 0.0 {
            return refuse(format!("{}: --duration requires times above 0, as in 1s..30s", duration.path));
        }
        let Some(fault) = fault_index(&duration.path).filter(|i| *i < base.faults.len()) else {
            return refuse(format!(
                "{}: --duration requires the path of a fault, as in faults[0].duration.Fixed; the scenario has {} faults",
                duration.path,
                base.faults.len()
            ));
        };
        if let Trigger::At(at) = &base.faults[fault].when {
            let max_duration = base.run.duration.0.saturating_sub(at.0) as f64;
            if range.high > max_duration {
                return refuse(format!(
                    "the trigger starts at {at} and all faults heal at {}, so it lasts at most {}; raise run.duration or shorten {}",
                    base.run.duration,
                    SimDuration::from_ns_f64(max_duration),
                    scenarios::catalog::field_paths::standard(&duration.path)
                ));
            }
        }
        if base.run.recovery + base.run.quiet_period == SimDuration::ZERO {
            return refuse(
                "run.recovery and run.quiet_period are 0, so there is no time to recover after the trigger; lengthen one of them",
            );
        }
        let mut overrides = overrides.to_vec();
        let recovered = recovery(wanted.recovered, (scenario, &base), &mut overrides)?;
        wanted.size.iter().chain(&wanted.load).try_for_each(require_numeric)?;
        let load = wanted.load.or_else(|| default_load(&base));
        let size_range = wanted.size.as_ref().and_then(|parameter| match &parameter.values {
            Values::Range(range) => Some(range.clone()),
            Values::List(_) => None,
        });
        Ok(Setup {
            size_range,
            scenario: scenario.to_string(),
            overrides,
            fault,
            duration_path: duration.path.clone(),
            duration: range.clone(),
            size: wanted.size.map(values),
            load: load.map(values),
            recovered,
            tolerance: wanted.tolerance.unwrap_or(DEFAULT_TOLERANCE).max(TOLERANCE_MIN),
            seeds,
        })
    }

    /// Returns the fraction of runs that did not recover. A run whose queue still grows has not.
    pub(super) fn unrecovered_share(
        &self,
        scenario: &ValidScenario,
        runs: &[&RunSummary],
    ) -> Result<f64, ScenarioError> {
        let metric = self.recovered.metric.as_str();
        let mut stuck = 0;
        for run in runs {
            let world = &run;
            // A run in which no fault took effect has no phases, so use the availability of the whole run.
            let phases = ["availability_before", "availability_during", "availability_after"];
            let whole =
                metric == "availability_after" && phases.iter().all(|phase| world.value(phase).is_none());
            let metric = if whole { "availability" } else { metric };
            match world.value(metric) {
                Some(value) => {
                    let is_unended = run.is_overloaded() || run.is_unended(&self.recovered.metric);
                    stuck += u32::from(is_unended || !self.recovered.holds(value));
                }
                // A run that panicked, or had no requests after the faults, has not shown that it recovered.
                None if world.metrics.is_empty() || kind(metric) == Some(Kind::Availability) => stuck += 1,
                None => {
                    let near = nearest(metric, world.metrics.keys().map(String::as_str))
                        .unwrap_or("availability_calm");
                    return refuse(format!(
                        "{} has no metric \"{metric}\"; did you mean \"{near}\"?",
                        scenario.name
                    ));
                }
            }
        }
        Ok(f64::from(stuck) / runs.len().max(1) as f64)
    }
}

/// Rejects a condition under which a collapse counts as a recovery.
fn check_direction(recovered: &Requirement) -> Result<(), ScenarioError> {
    let Requirement { metric, below, text, .. } = recovered;
    let (way, instead) = match better(metric) {
        Better::More if *below => ("more", text.replace('<', ">")),
        Better::Less if !*below => ("less", text.replace('>', "<")),
        _ => return Ok(()),
    };
    refuse(format!(
        "for {metric}, {way} is better, so {text} would count a collapse as a recovery; write --recovered '{instead}'"
    ))
}

/// Rejects a list of non-numeric sizes or loads, which cannot be ordered.
fn require_numeric(asked: &Parameter) -> Result<(), ScenarioError> {
    match &asked.values {
        Values::List(list) if crate::sweep::design::numbers(list).is_none() => {
            refuse(format!("{}: --size and --load require numbers, as in 50/s..400/s:8 or 2,4,8", asked.path))
        }
        _ => Ok(()),
    }
}

fn values(parameter: Parameter) -> (String, Vec<Value>) {
    let all = match &parameter.values {
        Values::Range(range) => range.grid(),
        Values::List(list) => {
            let numbers = crate::sweep::design::numbers(list);
            let number = |i: usize| numbers.as_ref().map_or(i as f64, |numbers| numbers[i]);
            list.iter().enumerate().map(|(i, value)| (number(i), value.clone())).collect::<Vec<_>>()
        }
    };
    (parameter.path, all)
}

/// Parses the fault index from a path such as `faults[0].duration.Fixed`.
fn fault_index(path: &str) -> Option<usize> {
    path.strip_prefix("faults[")?.split_once(']')?.0.parse().ok()
}

fn parameter(path: String, low: f64, high: f64, unit: Unit, levels: usize) -> Parameter {
    let range = Range { low, high, unit, whole: false, log: false, levels };
    Parameter {
        text: format!("{path}={}..{}", range.text(low), range.text(high)),
        path,
        values: Values::Range(range),
    }
}

/// Returns the default range of trigger durations: from 1/100 to 4 times the duration of the scenario's only
/// fixed-duration fault. The range is capped so that the trigger ends by the time all faults heal.
fn default_duration(base: &Scenario) -> Result<Parameter, ScenarioError> {
    let lasting: Vec<(usize, SimDuration)> = base
        .faults
        .iter()
        .enumerate()
        .filter_map(|(i, line)| match &line.duration {
            Some(Distribution::Fixed(span)) if *span > SimDuration::ZERO => Some((i, *span)),
            _ => None,
        })
        .collect();
    let [(i, span)] = lasting.as_slice() else {
        if base.faults.is_empty() {
            return refuse(
                "the scenario has no fault that could trigger a lasting failure; add one to `faults`",
            );
        }
        return refuse(format!(
            "{} faults last a fixed time; select the trigger with --duration faults[0].duration.Fixed=1s..30s",
            lasting.len()
        ));
    };
    let mut high = span.0 as f64 * 4.0;
    if let Trigger::At(at) = &base.faults[*i].when {
        high = high.min(base.run.duration.0.saturating_sub(at.0) as f64);
    }
    let low = (span.0 as f64 / 100.0).min(high / 2.0).max(1.0);
    Ok(parameter(format!("faults[{i}].duration.Fixed"), low, high, Unit::Time, 2))
}

/// Returns the default load range: 25% to 125% of the first client group's rate, if it is open-loop.
fn default_load(base: &Scenario) -> Option<Parameter> {
    let Load::Open { rate, .. } = &base.clients.first()?.load else { return None };
    let unit = Unit::Suffix("/s".into());
    let (low, high) = (rate.get() * 0.25, rate.get() * 1.25);
    Some(parameter("clients[0].load.Open.rate".into(), low, high, unit, DEFAULT_LOAD_LEVELS))
}

/// Returns the bound that a recovered run meets, with the full name of its metric.
fn recovery(
    wanted: Option<Requirement>,
    (name, base): (&str, &Scenario),
    overrides: &mut Vec<String>,
) -> Result<Requirement, ScenarioError> {
    let Some(mut recovered) = wanted else { return default_recovery(base) };
    Resolver::new([(name, &[][..])], overrides, &|_| {}).bound(&mut recovered)?;
    vacuous::check(std::slice::from_ref(&recovered))?;
    check_direction(&recovered)?;
    Ok(recovered)
}

/// Returns the default recovery condition: at least 95% availability in the quiet period, or after all faults if there
/// is no quiet period.
fn default_recovery(base: &Scenario) -> Result<Requirement, ScenarioError> {
    let metric =
        if base.run.quiet_period > SimDuration::ZERO { "availability_calm" } else { "availability_after" };
    format!("{metric}>=0.95").parse().or_else(refuse)
}
