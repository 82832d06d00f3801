//! The smallest trigger after which a system does not recover once the trigger is gone, and at which loads there is one.
//!
//! The words are those of Bronson et al., *Metastable failures in distributed systems* (HotOS 2021), and Huang et al.,
//! *Metastable failures in the wild* (OSDI 2022): at a stable load it comes back from every trigger; at a vulnerable one it
//! is well until a trigger large enough; what it is in then is a metastable failure, which outlasts its cause. A load
//! that it cannot bear without any trigger is overload, and no case for this. [`setup`] reads what is to be searched;
//! here is the search: per load and size a bisection of the trigger's duration, then per load a bisection of the size of
//! the longest ([`size`]). A longer trigger may be the easier one to recover from, as it opens a breaker; where the system comes
//! back from the longest, shorter ones are tried too.

pub mod setup;
pub mod size;
pub mod verdict;

use sim_core::lists::CollectVec as _;
use sim_core::sorted::SortedMap;

use self::setup::Setup;
use crate::campaign::part::Seeds;
use crate::campaign::{Campaign, World};
use crate::error::ScenarioError;
use crate::load::{Loaded, erased};
use crate::open::load;
use crate::options::parameter::three_digits;
use crate::replay::command;

pub use self::verdict::{Column, Map, Region, Threshold};

/// A value of a parameter, as a number and as a file has it.
pub type Value = (f64, String);

/// A place on the map: load and size, none where the scenario's own is kept.
#[derive(Clone, Debug, PartialEq)]
struct Site {
    load: Option<Value>,
    size: Option<Value>,
}

/// A bisection under way.
#[derive(Clone, Debug)]
struct Bracket {
    site: Site,
    /// The longest duration from which it recovered, with the share of worlds that did not.
    recovers: Option<(f64, f64)>,
    /// The shortest from which it did not.
    stuck: Option<(f64, f64)>,
    /// The share of worlds that are not well without the trigger.
    unwell: f64,
    /// From which share on a trigger tips the system here: half of the worlds; where none does so much, any world that is well
    /// without the trigger.
    tips: f64,
}

/// The search.
pub struct Search<'a, 'b> {
    setup: &'a Setup,
    campaign: &'a mut Campaign<'b>,
    /// The worlds by scenario hash and seed.
    known: SortedMap<(String, u64), World>,
    /// The worlds that panicked.
    panics: Vec<(Loaded, u64, String)>,
}

/// A share of worlds from which on a trigger counts as one that tips the system. Where even the longest tips fewer, it is asked
/// which tips any: an outage without end in one world of twenty is none the smaller.
const MAJORITY: f64 = 0.5;

impl<'a, 'b> Search<'a, 'b> {
    /// A search whose worlds are those of a campaign.
    #[must_use]
    pub fn new(setup: &'a Setup, campaign: &'a mut Campaign<'b>) -> Search<'a, 'b> {
        Search { setup, campaign, known: SortedMap::new(), panics: Vec::new() }
    }

    /// The worlds that panicked, each with its message.
    pub fn panics(&self) -> impl Iterator<Item = (&Loaded, u64, &str)> {
        self.panics.iter().map(|(loaded, seed, why)| (loaded, *seed, why.as_str()))
    }

    /// Searches. A campaign that is stopped ends early with what is finished.
    ///
    /// # Errors
    /// A point of the map that is no valid scenario; a metric that is not there; a world that a limit ended, of which nobody knows
    /// whether it recovers.
    pub fn run(&mut self) -> Result<Map, ScenarioError> {
        let mut brackets: Vec<Bracket> = self.sites().into_iter().map(Bracket::at).collect_vec();
        let range = &self.setup.duration;
        // First without the trigger, then its extremes, then ever closer.
        let all: Vec<(usize, Option<f64>)> = (0..brackets.len()).map(|i| (i, None)).collect_vec();
        for (i, share) in self.probe(&brackets, &all)? {
            brackets[i].unwell = share;
        }
        for extreme in [range.high, range.low] {
            let wanted = (0..brackets.len())
                .filter(|i| {
                    brackets[*i].unwell < MAJORITY && (extreme == range.high || brackets[*i].stuck.is_some())
                })
                .map(|i| (i, Some(extreme)))
                .collect_vec();
            for (i, share) in self.probe(&brackets, &wanted)? {
                if extreme == range.high && share < MAJORITY {
                    brackets[i].tips = brackets[i].any();
                }
                brackets[i].learn(extreme, share);
            }
        }
        self.try_shorter(&mut brackets)?;
        if self.campaign.is_stopped() {
            return Ok(verdict::stopped());
        }
        while !self.campaign.is_stopped() {
            let wanted: Vec<(usize, Option<f64>)> = (0..brackets.len())
                .filter_map(|i| Some((i, Some(brackets[i].middle(self.setup)?))))
                .collect_vec();
            if wanted.is_empty() {
                break;
            }
            let shares = self.probe(&brackets, &wanted)?;
            if shares.len() < wanted.len() {
                break;
            }
            for ((i, share), (_, duration)) in shares.into_iter().zip(&wanted) {
                brackets[i].learn(duration.unwrap_or_default(), share);
            }
        }
        let least = if self.campaign.is_stopped() { Vec::new() } else { self.least_sizes(&brackets)? };
        Ok(verdict::map(self.setup, &brackets, least, self.campaign.is_stopped()))
    }

    /// Where the longest trigger is recovered from: whether a shorter one is not.
    fn try_shorter(&mut self, brackets: &mut [Bracket]) -> Result<(), ScenarioError> {
        let range = &self.setup.duration;
        let step = |i: i32| three_digits(range.low * libm::pow(range.high / range.low, f64::from(i) / 4.0));
        let is_open = |bracket: &Bracket| bracket.unwell < MAJORITY && bracket.stuck.is_none();
        let open = (0..brackets.len()).filter(|i| is_open(&brackets[*i]));
        let wanted: Vec<(usize, Option<f64>)> = open
            .flat_map(|i| (0..4).map(move |quarter| (i, quarter)))
            .map(|(i, q)| (i, Some(step(q))))
            .collect_vec();
        let shares = self.probe(brackets, &wanted)?;
        let mut recovers = None;
        for ((i, share), (_, duration)) in shares.into_iter().zip(&wanted) {
            let (bracket, tried) = (&mut brackets[i], (duration.unwrap_or_default(), share));
            if tried.0 == step(0) {
                recovers = None;
            }
            if bracket.stuck.is_none() && share >= bracket.tips {
                (bracket.recovers, bracket.stuck) = (recovers, Some(tried));
            }
            recovers = Some(tried);
        }
        Ok(())
    }

    fn sites(&self) -> Vec<Site> {
        let values = |of: &Option<(String, Vec<Value>)>| match of {
            None => vec![None],
            Some((_, values)) => values.iter().cloned().map(Some).collect_vec(),
        };
        let (loads, sizes) = (values(&self.setup.load), values(&self.setup.size));
        loads
            .iter()
            .flat_map(|load| sizes.iter().map(|size| Site { load: load.clone(), size: size.clone() }))
            .collect_vec()
    }

    /// The scenario at a site with a trigger this long, or without it.
    fn scenario(&self, site: &Site, duration: Option<f64>) -> Result<Loaded, ScenarioError> {
        let mut overrides = self.setup.overrides.clone();
        for (parameter, value) in [(&self.setup.load, &site.load), (&self.setup.size, &site.size)] {
            if let (Some((path, _)), Some((_, text))) = (parameter, value) {
                overrides.push(format!("{path}={text}"));
            }
        }
        if let Some(duration) = duration {
            overrides.push(format!(
                "{}={}",
                crate::paths::standard(&self.setup.duration_path),
                self.setup.duration.text(duration)
            ));
        }
        let loaded = load(&self.setup.scenario, &overrides)?;
        if duration.is_some() {
            return Ok(loaded);
        }
        let mut others = loaded.scenario.faults;
        others.remove(self.setup.fault);
        // Faults were read from such a text.
        overrides.push(format!("faults={}", ron::ser::to_string(erased(&others)).unwrap_or_default()));
        load(&self.setup.scenario, &overrides)
    }

    /// The share of worlds that are not well in the end, for each bracket asked about. Short if it was stopped.
    fn probe(
        &mut self,
        brackets: &[Bracket],
        wanted: &[(usize, Option<f64>)],
    ) -> Result<Vec<(usize, f64)>, ScenarioError> {
        let mut scenarios = Vec::new();
        for (i, duration) in wanted {
            scenarios.push(self.scenario(&brackets[*i].site, *duration)?);
        }
        let seeds = Seeds::all(self.setup.seeds.clone());
        let is_new =
            |loaded: &Loaded| !self.known.contains_key(&(loaded.hash.clone(), self.setup.seeds.start));
        let new: Vec<(usize, &Loaded)> =
            scenarios.iter().enumerate().filter(|(_, loaded)| is_new(loaded)).collect_vec();
        for (key, world) in self.campaign.run::<World>(&new, &seeds) {
            let loaded = &scenarios[key.candidate];
            if let Some(why) = &world.limit {
                let run = command("run", &loaded.name, &loaded.overrides, key.seed);
                return Err(ScenarioError::Comparison(format!("a run {why}\n  {run}")));
            }
            self.panics.extend(world.panic.iter().map(|why| (loaded.clone(), key.seed, why.clone())));
            self.known.insert((loaded.hash.clone(), key.seed), world);
        }
        let mut shares = Vec::new();
        for ((i, _), loaded) in wanted.iter().zip(&scenarios) {
            let (hash, seeds) = (&loaded.hash, self.setup.seeds.clone());
            let own = self.known.range((hash.clone(), seeds.start)..(hash.clone(), seeds.end));
            let worlds: Vec<&World> = own.map(|(_, world)| world).collect_vec();
            if (worlds.len() as u64) < seeds.end - seeds.start {
                break;
            }
            shares.push((*i, self.setup.stuck_share(loaded, &worlds)?));
        }
        Ok(shares)
    }
}

impl Bracket {
    fn at(site: Site) -> Bracket {
        Bracket { site, recovers: None, stuck: None, unwell: 1.0, tips: MAJORITY }
    }

    /// The share that is reached by one world more than those that are not well anyway.
    fn any(&self) -> f64 {
        self.unwell + 1e-9
    }

    fn learn(&mut self, duration: f64, share: f64) {
        if share >= self.tips {
            self.stuck = Some((duration, share));
        } else {
            self.recovers = Some((duration, share));
        }
    }

    /// Where to look next; `None` where the bracket is narrow enough, or there is none.
    fn middle(&self, setup: &Setup) -> Option<f64> {
        let ((recovers, _), (stuck, _)) = (self.recovers?, self.stuck?);
        if stuck / recovers <= 1.0 + setup.tolerance {
            return None;
        }
        let middle = three_digits(libm::sqrt(recovers * stuck));
        (middle > recovers && middle < stuck).then_some(middle)
    }
}
