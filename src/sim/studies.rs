//! The studies of a scenario. They have the options of their commands.

use std::ops::Range;

use clap::{Args, CommandFactory as _, FromArgMatches as _, Parser};
use scenarios::campaigns::{Campaign, Candidate};
use studies::capacity::conclusions::caveats;
use studies::capacity::method::doubts;
use studies::document::to_json;
use studies::{capacity, compare, sweep};

use super::{Error, NEVER_STOPS, Sim};
use crate::cli::arguments::OverrideArgs;
use crate::cli::determinism_guard;
use crate::cli::error::CliError;
use crate::cli::study_options::{CapacityOptions, CompareOptions, SweepOptions};

/// These write files or give consent.
const ONLY_FOR_COMMANDS: [&str; 8] =
    ["--out", "--slides", "--shard", "--markdown", "--junit", "--allow-programs", "--bin", "--env"];
/// These select what a command prints. A result has everything.
const WITHOUT_EFFECT: [&str; 2] = ["--all", "--json"];

/// The text options of a study.
#[derive(Parser)]
#[command(no_binary_name = true)]
struct Options<T: Args> {
    #[command(flatten)]
    overrides: OverrideArgs,
    #[command(flatten)]
    study: T,
}

#[derive(Args)]
struct ComparisonWithOthers {
    /// More scenarios to compare
    #[arg(value_name = "SCENARIO")]
    others: Vec<String>,
    #[command(flatten)]
    options: CompareOptions,
}

macro_rules! results {
    ($($(#[$about:meta])* $name:ident($document:ty),)*) => {$(
        $(#[$about])*
        #[derive(Clone, Debug)]
        pub struct $name {
            document: $document,
            conclusions: Vec<String>,
            caveats: Vec<String>,
            is_as_expected: bool,
        }

        impl $name {
            /// Returns whether the command would exit with 0.
            #[must_use]
            pub fn as_expected(&self) -> bool {
                self.is_as_expected
            }

            /// Returns the findings, as sentences for people.
            #[must_use]
            pub fn conclusions(&self) -> Vec<&str> {
                self.conclusions.iter().map(String::as_str).collect()
            }

            /// Returns the reasons to doubt them.
            #[must_use]
            pub fn caveats(&self) -> &[String] {
                &self.caveats
            }

            /// Returns the document that the command prints with `--json`.
            #[must_use]
            pub fn to_json(&self) -> String {
                to_json(&self.document).to_string()
            }
        }
    )*};
}

results! {
    /// The result of [`Sim::compare`].
    Comparison(compare::study::document::Document),
    /// The result of [`Sim::sweep`].
    Sweep(sweep::document::Document),
    /// The result of [`Sim::capacity`].
    Capacity(capacity::document::Document),
}

impl Sim {
    /// Runs `squall compare` with these options, such as `["--vary=attempts=1,3", "--gate=availability>=-1%"]`.
    pub fn compare<'a>(&self, options: impl IntoIterator<Item = &'a str>) -> Result<Comparison, Error> {
        self.run_comparison(&Vec::from_iter(options))
    }

    /// Runs `squall sweep` with these options, such as `["--vary=loss=0%..20%", "--metric=availability"]`.
    pub fn sweep<'a>(&self, options: impl IntoIterator<Item = &'a str>) -> Result<Sweep, Error> {
        self.run_sweep(&Vec::from_iter(options))
    }

    /// Runs `squall capacity` with these options, such as `["--require=latency_ms_p99<=300ms"]`.
    pub fn capacity<'a>(&self, options: impl IntoIterator<Item = &'a str>) -> Result<Capacity, Error> {
        self.run_capacity(&Vec::from_iter(options))
    }

    fn run_comparison(&self, words: &[&str]) -> Result<Comparison, Error> {
        let (ComparisonWithOthers { others, options }, overrides) = self.parse("compare", words)?;
        let scenarios = [vec![self.scenario.clone()], others].concat();
        let mut request = options
            .request(scenarios, overrides)
            .map_err(|CliError::CannotRun(reason)| Error::of(format!("{reason:#}")))?;
        request.seeds = self.study_seeds(request.seeds)?;
        let study = compare::study::Study::new(request, &|_| {}).map_err(Error::of)?;
        check_determinism(&study.plan.candidates, study.plan.seeds.start)?;
        study.plan.check_metrics().map_err(Error::of)?;
        let mut findings =
            study.run(&mut Campaign::new(options.jobs, &(), &NEVER_STOPS)).map_err(Error::of)?;
        findings.settle(&|loaded, outcome| drop(bugs::regressions::settle(loaded, outcome)));
        Ok(Comparison {
            document: findings.document(),
            conclusions: findings.review.conclusions(),
            caveats: findings.caveats(),
            is_as_expected: findings.is_as_expected(),
        })
    }

    fn run_sweep(&self, words: &[&str]) -> Result<Sweep, Error> {
        let (options, overrides) = self.parse::<SweepOptions>("sweep", words)?;
        let mut request = options.request(self.scenario.clone(), overrides);
        request.seeds = self.study_seeds(request.seeds)?;
        let study = sweep::study::Study::new(request, &|_| {}).map_err(Error::of)?;
        check_determinism(&study.plan.candidates, study.plan.seeds.start)?;
        study.plan.check_metrics().map_err(Error::of)?;
        let mut findings =
            study.run(&mut Campaign::new(options.jobs, &(), &NEVER_STOPS)).map_err(Error::of)?;
        findings.settle(&|loaded, outcome| drop(bugs::regressions::settle(loaded, outcome)));
        Ok(Sweep {
            document: findings.document(),
            conclusions: findings.conclusions(),
            caveats: findings.caveats.sentences(),
            is_as_expected: findings.is_as_expected(),
        })
    }

    fn run_capacity(&self, words: &[&str]) -> Result<Capacity, Error> {
        let (options, overrides) = self.parse::<CapacityOptions>("capacity", words)?;
        let mut request = options.request(self.scenario.clone(), overrides);
        request.seeds = self.study_seeds(request.seeds)?;
        let study = capacity::Study::new(request, &|_| {}).map_err(Error::of)?;
        determinism_guard::sample(&[&study.loaded], study.seeds.start).map_err(Error::of)?;
        let control = capacity::Control {
            jobs: options.jobs,
            progress: &(),
            on_row: &|_| {},
            stop: &NEVER_STOPS,
            log: None,
        };
        let found = study.run(control).map_err(Error::of)?;
        let document = found.document();
        Ok(Capacity {
            conclusions: document.conclusions.clone(),
            document,
            caveats: caveats(&found).sentences().into_iter().chain(doubts(&found)).collect(),
            is_as_expected: found.is_as_expected(),
        })
    }

    /// Returns a study's own options, and all overrides.
    fn parse<T: Args>(&self, study: &'static str, words: &[&str]) -> Result<(T, Vec<String>), Error> {
        let mut names = words.iter().filter_map(|word| word.split('=').next());
        if let Some(name) = names.find(|name| ONLY_FOR_COMMANDS.contains(name)) {
            return Err(Error::of(format!("{name} requires the command line; see `squall::main!`")));
        }
        let words = words.iter().filter(|word| !WITHOUT_EFFECT.contains(word));
        let matches = Options::<T>::command().name(study).try_get_matches_from(words).map_err(Error::of)?;
        let Options { overrides: mut own, study } = Options::from_arg_matches(&matches).map_err(Error::of)?;
        own.set.splice(..0, self.overrides.iter().cloned());
        own.complete(std::slice::from_ref(&self.scenario)).map_err(Error::of)?;
        Ok((study, own.set))
    }

    /// Returns the seeds of [`Sim::seeds`], or else those of the option.
    fn study_seeds(&self, of_option: Option<Range<u64>>) -> Result<Option<Range<u64>>, Error> {
        match (self.seeds, of_option) {
            (None, of_option) => Ok(of_option),
            (Some(_), Some(_)) => {
                Err(Error::of("both `Sim::seeds` and --seeds select the seeds; remove one"))
            }
            (Some(0), None) => Err(Error::of("a study requires at least one seed")),
            (Some(count), None) => Ok(Some(1..count.saturating_add(1))),
        }
    }
}

impl Comparison {
    /// Returns the labels of the candidates, such as `attempts=3`.
    #[must_use]
    pub fn candidates(&self) -> Vec<&str> {
        self.document.usual.candidates.iter().map(|candidate| candidate.label.as_str()).collect()
    }

    /// Returns a candidate's mean of a metric that was compared.
    #[must_use]
    pub fn mean(&self, candidate: &str, metric: &str) -> Option<f64> {
        finite(self.document.usual.metrics.get(metric)?.candidates.get(candidate)?.mean)
    }

    /// Returns the 95% interval of a candidate's difference from the baseline.
    #[must_use]
    pub fn difference(&self, candidate: &str, metric: &str) -> Option<(f64, f64)> {
        let pair =
            self.document.usual.metrics.get(metric)?.pairs.iter().find(|pair| pair.candidate == candidate)?;
        let half = pair.ci95?;
        finite(pair.difference - half).zip(finite(pair.difference + half))
    }

    /// Returns the best candidate in a metric, without bad days. That is the baseline unless another is proven better.
    #[must_use]
    pub fn best(&self, metric: &str) -> Option<&str> {
        self.document.usual.metrics.get(metric)?.best.as_deref()
    }

    /// Returns the candidates that `--bad-days` recommends. Without that option, there are none.
    #[must_use]
    pub fn recommended(&self) -> Vec<&str> {
        self.document.all_days.iter().flat_map(|days| &days.advice.choose).map(String::as_str).collect()
    }
}

impl Sweep {
    /// Returns the labels of the points, such as `loss=5%`.
    #[must_use]
    pub fn points(&self) -> Vec<&str> {
        self.document.points.iter().map(|point| point.label.as_str()).collect()
    }

    /// Returns a point's mean of a metric that was measured.
    #[must_use]
    pub fn mean(&self, point: &str, metric: &str) -> Option<f64> {
        finite(self.document.points.iter().find(|own| own.label == point)?.metrics.get(metric)?.mean)
    }

    /// Returns the best point by `--minimize` or `--maximize`, if one meets the bounds.
    #[must_use]
    pub fn best(&self) -> Option<&str> {
        self.document.best.as_deref()
    }
}

impl Capacity {
    /// Returns `healthy`, and then the name of each failure.
    #[must_use]
    pub fn days(&self) -> Vec<&str> {
        self.document.days.iter().map(|day| day.name.as_str()).collect()
    }

    /// Returns the operations per second on one of those days, if any load meets the objective.
    #[must_use]
    pub fn per_second(&self, day: &str) -> Option<f64> {
        self.document.days.iter().find(|own| own.name == day)?.capacity
    }
}

fn check_determinism(candidates: &[Candidate], seed: u64) -> Result<(), Error> {
    let scenarios: Vec<_> = candidates.iter().map(|candidate| &candidate.loaded).collect();
    determinism_guard::sample(&scenarios, seed).map_err(Error::of)
}

fn finite(value: f64) -> Option<f64> {
    value.is_finite().then_some(value)
}
