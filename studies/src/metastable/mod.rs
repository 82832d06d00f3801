//! Searches for metastable failures: at each load, the smallest trigger (a temporary fault) after which the system
//! stays down even though the trigger has ended.
//!
//! The terms follow Bronson et al., *Metastable failures in distributed systems* (HotOS 2021), and Huang et al.,
//! *Metastable failures in the wild* (OSDI 2022). At a stable load, the system recovers from every trigger. At a
//! vulnerable load, it is healthy until a large enough trigger causes a metastable failure, which outlasts its cause. A
//! load that fails without any trigger is plain overload and is not searched.
//!
//! [`setup`] resolves the search parameters. This module bisects the trigger's duration for each load and trigger size,
//! such as a slowdown factor. `size` then bisects the trigger's size for each load, using the longest duration. A
//! longer trigger can be easier to recover from, for example if it opens a circuit breaker. If the system recovers from
//! the longest trigger, the search therefore tries shorter ones too.

pub mod document;
mod findings;
pub mod setup;
pub(crate) mod size;
mod stability_map;

use std::collections::BTreeMap;

use indexmap::IndexMap;
use scenarios::campaigns::seeds::Seeds;
use scenarios::campaigns::{Campaign, RunKey, RunSummary, RunTable};
use scenarios::format::error::ScenarioError;
use scenarios::format::validated::{ValidScenario, erased};
use scenarios::resolve::load;
use scenarios::runner::caveats::Caveat;
use scenarios::runner::replay::command;

use crate::bisection;
use crate::options::parameter::{Range, three_digits};
pub use findings::{Findings, Trials};
use setup::Setup;
pub use stability_map::{Column, Region, StabilityMap, Threshold};

/// A parameter value, as a number and as text in scenario syntax.
pub type Value = (f64, String);

/// A combination of load and trigger size to search. `None` keeps the scenario's value.
#[derive(Clone, Debug, PartialEq)]
struct GridPoint {
    load: Option<Value>,
    size: Option<Value>,
}

/// The state of the bisection over trigger duration for one load and trigger size.
#[derive(Clone, Debug)]
struct Bracket {
    site: GridPoint,
    /// Longest trigger duration after which the system is known to recover, with the fraction of runs that still did
    /// not.
    recovers: Option<(f64, f64)>,
    /// Shortest trigger duration after which the system is known not to recover, with the fraction of runs that did
    /// not.
    stuck: Option<(f64, f64)>,
    /// Fraction of runs that are unhealthy even without the trigger.
    base_failure_rate: f64,
    /// Fraction of runs that must stay unrecovered for a trigger to count as causing a metastable failure. Normally one
    /// half. If even the longest trigger leaves fewer unrecovered, any fraction above `base_failure_rate` counts.
    threshold: f64,
    /// Whether the longest trigger had no effect in most runs, so that their recovery shows nothing.
    is_idle: bool,
}

/// The settings of a scenario that a search ran.
#[derive(Clone, Debug)]
pub struct Probe {
    /// The load, the trigger's size and its duration, as `path=value`. Without the trigger, the duration is 0.
    pub settings: Vec<String>,
}

/// A search for the smallest triggers that cause a metastable failure.
struct Search<'a, 'b> {
    setup: &'a Setup,
    campaign: &'a mut Campaign<'b>,
    /// Cached run results, by scenario hash and seed.
    cache: BTreeMap<(String, u64), RunSummary>,
    /// The settings of each scenario in `cache`, by its hash, in the order of the search.
    probes: IndexMap<String, Probe>,
    /// Scenario, seed and message of each run that panicked.
    panics: Vec<(ValidScenario, u64, String)>,
}

/// Fraction of runs that must stay unrecovered for a trigger to count as causing a metastable failure. If even the
/// longest trigger leaves fewer unrecovered, any unrecovered run counts: a permanent outage in one run of twenty still
/// matters.
const MAJORITY: f64 = 0.5;

impl<'a, 'b> Search<'a, 'b> {
    /// Creates a search that executes its runs through `campaign`.
    fn new(setup: &'a Setup, campaign: &'a mut Campaign<'b>) -> Search<'a, 'b> {
        Search { setup, campaign, cache: BTreeMap::new(), probes: IndexMap::new(), panics: Vec::new() }
    }

    fn into_trials(self) -> Trials {
        let keyed = |((hash, seed), run): ((String, u64), RunSummary)| {
            Some((RunKey { seed, candidate: self.probes.get_index_of(&hash)? }, run))
        };
        let mut runs = RunTable::default();
        runs.add(self.cache.into_iter().filter_map(keyed).collect());
        Trials { probes: self.probes.into_values().collect(), runs, panics: self.panics }
    }

    /// Runs the search. If the campaign is interrupted, returns the results so far.
    ///
    /// # Errors
    /// A parameter combination is not a valid scenario, the recovery metric does not exist, or a run hit a limit so
    /// that its recovery is unknown.
    fn run(&mut self) -> Result<StabilityMap, ScenarioError> {
        let mut brackets: Vec<Bracket> = self.sites().into_iter().map(Bracket::at).collect();
        let range = &self.setup.duration;
        // Probe without the trigger first, then with the longest and shortest durations, then bisect.
        let all: Vec<(usize, Option<f64>)> = (0..brackets.len()).map(|i| (i, None)).collect();
        for (i, share) in self.probe(&brackets, &all)? {
            brackets[i].base_failure_rate = share;
        }
        for extreme in [range.high, range.low] {
            let wanted: Vec<_> = (0..brackets.len())
                .filter(|i| {
                    brackets[*i].base_failure_rate < MAJORITY
                        && (extreme == range.high || brackets[*i].stuck.is_some())
                })
                .map(|i| (i, Some(extreme)))
                .collect();
            for (i, share) in self.probe(&brackets, &wanted)? {
                if extreme == range.high && share < MAJORITY {
                    brackets[i].threshold = brackets[i].above_base_rate();
                }
                if extreme == range.high {
                    brackets[i].is_idle = self.is_idle(&brackets[i].site)?;
                }
                brackets[i].narrow(extreme, share);
            }
        }
        self.try_shorter(&mut brackets)?;
        if self.campaign.is_stopped() {
            return Ok(stability_map::stopped());
        }
        self.bisect_durations(&mut brackets)?;
        let min_sizes =
            if self.campaign.is_stopped() { Vec::new() } else { self.size_thresholds(&brackets)? };
        Ok(stability_map::map(self.setup, &brackets, min_sizes, self.campaign.is_stopped()))
    }

    /// Returns whether the longest trigger was not injected, or had no effect, in most runs.
    fn is_idle(&self, site: &GridPoint) -> Result<bool, ScenarioError> {
        let hash = self.scenario(site, Some(self.setup.duration.high))?.hash;
        let seeds = &self.setup.seeds;
        let is_of_trigger = |caveat: &Caveat| {
            matches!(caveat, Caveat::FaultNeverInjected { faults, .. } | Caveat::FaultWithoutEffect { faults, .. }
                if faults.contains(&self.setup.fault))
        };
        let runs = self.cache.range((hash.clone(), seeds.start)..(hash, seeds.end));
        let idle = runs.filter(|(_, run)| run.caveats.iter().any(is_of_trigger)).count() as u64;
        Ok(2 * idle > seeds.end - seeds.start)
    }

    /// Narrows each bracket that has both ends.
    fn bisect_durations(&mut self, brackets: &mut [Bracket]) -> Result<(), ScenarioError> {
        let ends = |(index, own): (usize, &Bracket)| {
            Some((index, bisection::Bracket { good: own.recovers?.0, bad: own.stuck?.0 }))
        };
        let (indexes, mut ends): (Vec<usize>, Vec<_>) = brackets.iter().enumerate().filter_map(ends).unzip();
        let range = Range { log: true, whole: false, ..self.setup.duration.clone() };
        bisection::narrow(&mut ends, &range, self.setup.tolerance, |trials| {
            let wanted: Vec<_> =
                trials.iter().map(|(index, duration)| (indexes[*index], Some(*duration))).collect();
            let mut are_stuck = Vec::new();
            for ((index, share), (_, duration)) in self.probe(brackets, &wanted)?.into_iter().zip(trials) {
                brackets[index].narrow(*duration, share);
                are_stuck.push(Some(share >= brackets[index].threshold));
            }
            Ok(are_stuck)
        })
    }

    /// Tries shorter triggers wherever the system recovers from the longest, since recovery need not be monotonic in
    /// duration.
    fn try_shorter(&mut self, brackets: &mut [Bracket]) -> Result<(), ScenarioError> {
        let range = &self.setup.duration;
        let step = |i: i32| three_digits(range.low * libm::pow(range.high / range.low, f64::from(i) / 4.0));
        let is_open = |bracket: &Bracket| {
            bracket.base_failure_rate < MAJORITY && bracket.stuck.is_none() && !bracket.is_idle
        };
        let open = (0..brackets.len()).filter(|i| is_open(&brackets[*i]));
        let wanted: Vec<(usize, Option<f64>)> = open
            .flat_map(|i| (0..4).map(move |quarter| (i, quarter)))
            .map(|(i, q)| (i, Some(step(q))))
            .collect();
        let shares = self.probe(brackets, &wanted)?;
        let mut recovers = None;
        for ((i, share), (_, duration)) in shares.into_iter().zip(&wanted) {
            let (bracket, tried) = (&mut brackets[i], (duration.unwrap_or_default(), share));
            if tried.0 == step(0) {
                recovers = None;
            }
            if bracket.stuck.is_none() && share >= bracket.threshold {
                (bracket.recovers, bracket.stuck) = (recovers, Some(tried));
            }
            recovers = Some(tried);
        }
        Ok(())
    }

    fn sites(&self) -> Vec<GridPoint> {
        let values = |of: &Option<(String, Vec<Value>)>| match of {
            None => vec![None],
            Some((_, values)) => values.iter().cloned().map(Some).collect::<Vec<_>>(),
        };
        let (loads, sizes) = (values(&self.setup.load), values(&self.setup.size));
        loads
            .iter()
            .flat_map(|load| sizes.iter().map(|size| GridPoint { load: load.clone(), size: size.clone() }))
            .collect()
    }

    /// Returns the overrides for `site` and, if there is one, for the trigger's duration.
    fn settings(&self, site: &GridPoint, duration: Option<f64>) -> Vec<String> {
        let mut overrides = Vec::new();
        for (parameter, value) in [(&self.setup.load, &site.load), (&self.setup.size, &site.size)] {
            if let (Some((path, _)), Some((_, text))) = (parameter, value) {
                overrides.push(format!("{path}={text}"));
            }
        }
        if let Some(duration) = duration {
            overrides.push(format!(
                "{}={}",
                scenarios::catalog::field_paths::standard(&self.setup.duration_path),
                self.setup.duration.text(duration)
            ));
        }
        overrides
    }

    /// Loads the scenario for `site` with a trigger of the given duration, or without the trigger if `None`.
    fn scenario(&self, site: &GridPoint, duration: Option<f64>) -> Result<ValidScenario, ScenarioError> {
        let mut overrides = self.setup.overrides.clone();
        overrides.extend(self.settings(site, duration));
        let loaded = load(&self.setup.scenario, &overrides)?;
        if duration.is_some() {
            return Ok(loaded);
        }
        let mut others = loaded.scenario.faults;
        others.remove(self.setup.fault);
        // Serialization cannot fail: the faults were parsed from RON.
        overrides.push(format!("faults={}", ron::ser::to_string(erased(&others)).unwrap_or_default()));
        load(&self.setup.scenario, &overrides)
    }

    /// Runs each `(bracket index, duration)` in `wanted` and returns the fraction of runs that did not recover. Returns
    /// fewer results if interrupted.
    fn probe(
        &mut self,
        brackets: &[Bracket],
        wanted: &[(usize, Option<f64>)],
    ) -> Result<Vec<(usize, f64)>, ScenarioError> {
        let mut scenarios = Vec::new();
        for (i, duration) in wanted {
            let site = &brackets[*i].site;
            let loaded = self.scenario(site, *duration)?;
            // Without the trigger, its size has no effect.
            let site = GridPoint { size: duration.and(site.size.clone()), load: site.load.clone() };
            let settings = self.settings(&site, duration.or(Some(0.0)));
            self.probes.entry(loaded.hash.clone()).or_insert(Probe { settings });
            scenarios.push(loaded);
        }
        let seeds = Seeds::all(self.setup.seeds.clone());
        let is_new =
            |loaded: &ValidScenario| !self.cache.contains_key(&(loaded.hash.clone(), self.setup.seeds.start));
        let new: Vec<(usize, &ValidScenario)> =
            scenarios.iter().enumerate().filter(|(_, loaded)| is_new(loaded)).collect();
        for (key, world) in self.campaign.run_all::<RunSummary>(&new, &seeds) {
            let loaded = &scenarios[key.candidate];
            if let Some(reason) = &world.limit {
                let run = command("run", &loaded.name, &loaded.overrides, key.seed);
                return Err(ScenarioError::Comparison(format!("a run {reason}\n  {run}")));
            }
            self.panics.extend(world.panic.iter().map(|reason| (loaded.clone(), key.seed, reason.clone())));
            self.cache.insert((loaded.hash.clone(), key.seed), world);
        }
        let mut shares = Vec::new();
        for ((i, _), loaded) in wanted.iter().zip(&scenarios) {
            let (hash, seeds) = (&loaded.hash, self.setup.seeds.clone());
            let cached = self.cache.range((hash.clone(), seeds.start)..(hash.clone(), seeds.end));
            let worlds: Vec<&RunSummary> = cached.map(|(_, run)| run).collect();
            if (worlds.len() as u64) < seeds.end - seeds.start {
                break;
            }
            shares.push((*i, self.setup.unrecovered_share(loaded, &worlds)?));
        }
        Ok(shares)
    }
}

impl Bracket {
    fn at(site: GridPoint) -> Bracket {
        Bracket {
            site,
            recovers: None,
            stuck: None,
            base_failure_rate: 1.0,
            threshold: MAJORITY,
            is_idle: false,
        }
    }

    /// Returns a threshold just above the fraction of runs that are unhealthy without the trigger.
    fn above_base_rate(&self) -> f64 {
        self.base_failure_rate + 1e-9
    }

    fn narrow(&mut self, duration: f64, share: f64) {
        if share >= self.threshold {
            self.stuck = Some((duration, share));
        } else {
            self.recovers = Some((duration, share));
        }
    }
}
