//! The options that state the question of a study, and the requests that they make. The commands and `Sim` share them.

use clap::Args;
use sim_core::Ratio;
use studies::compare::Gate;
use studies::options::goal::Requirement;
use studies::options::parameter::{Parameter, listed};
use studies::options::vary::Vary;
use studies::sweep::study::ThresholdRequest;
use studies::{capacity, compare, sweep};

use crate::cli::arguments::{Seeds, seeds};
use crate::cli::error::{CliError, cli_error};
use crate::input::override_files;

/// The question of a comparison.
#[derive(Debug, Args)]
pub struct CompareOptions {
    /// Create a candidate for each value of a field, as in pre_vote=true,false or loss=0%..20%. Numbers give a curve;
    /// repeat for a grid over several fields
    #[arg(long, value_name = "PATH=V1,V2,…", value_parser = listed, add = crate::cli::complete::fields(), display_order = 1)]
    pub vary: Vec<Vary>,
    /// Compare the scenario before and after this override, or those in @FILE; repeatable. For a capsule,
    /// also says whether the change cures its run
    #[arg(long, value_name = "PATH=VALUE", conflicts_with = "vary", add = crate::cli::complete::fields())]
    pub change: Vec<String>,
    /// Search for a day on which the winner loses: crashes, hangs, slow nodes, errors, surges, rollouts, empty caches
    /// and packet loss. Gates apply there too
    #[arg(long)]
    pub bad_days: bool,
    /// Metrics to compare, as in write_p99,errors,messages; the name of a check gives its failure rate. least:NAME or
    /// most:NAME says which way is better [default: the comparison's, else those of --require, else a summary]
    #[arg(long, value_name = "NAME", value_delimiter = ',', add = crate::cli::complete::metrics(), display_order = 2)]
    pub metric: Vec<String>,
    /// Bound that the recommended candidate must meet, as in 'p99 < 500ms' or 'availability >= 99.9%'; repeatable. The
    /// first metric ranks the candidates that meet every bound
    #[arg(long = "require", value_name = "METRIC<BOUND", add = crate::cli::complete::metrics(), display_order = 3)]
    pub require: Vec<Requirement>,
    /// Largest regression allowed from the baseline, as in 'p99 <= +5%' or 'throughput >= -2%'; repeatable.
    /// Adds seeds until it is decided, and exits 0 only if it passes
    #[arg(long = "gate", value_name = "METRIC<=+BOUND", add = crate::cli::complete::metrics())]
    pub gate: Vec<Gate>,
    /// Baseline candidate, by its label or its position from 1 [default: the comparison's, else the first]
    #[arg(long, value_name = "LABEL|N")]
    pub baseline: Option<String>,
    /// Number of seeds, starting at 1, or a range A..B that excludes B. --gate, --require and --precision
    /// add more [default: the comparison's, else 100]
    #[arg(long, value_name = "N|A..B", value_parser = seeds, display_order = 3)]
    pub seeds: Option<Seeds>,
    /// Add seeds until every confidence interval is at most ±SHARE of the baseline's mean, as in 2%; 0% adds none
    /// [default: the comparison's, else 0%]
    #[arg(long, value_name = "SHARE")]
    pub precision: Option<Ratio>,
    /// Recommend a smaller or cheaper candidate if it is worse than the best by at most SHARE [default: the
    /// comparison's, else 2%]
    #[arg(long, value_name = "SHARE")]
    pub margin: Option<Ratio>,
    /// Maximum number of seeds [default: 1000 for --gate and --require, 100000 for --precision]
    #[arg(long, value_name = "N")]
    pub seeds_max: Option<u64>,
    /// Number of parallel runs [default: number of processors]
    #[arg(long, value_name = "N", default_value_t = 0, hide_default_value = true)]
    pub jobs: usize,
}

/// The question of a sweep.
#[derive(Debug, Args)]
pub struct SweepOptions {
    /// Setting to vary, by its path or an unambiguous name, as in loss=0%..20% or r=1,2,3. A range has five values;
    /// append :7 for seven, or :log for a logarithmic scale. A second --vary draws a line for each of its values
    #[arg(long, value_name = "PATH=LOW..HIGH|V1,V2,…", required = true, add = crate::cli::complete::fields(), display_order = 1)]
    pub vary: Vec<Parameter>,
    /// Number of points in a Latin hypercube [default: the full grid]
    #[arg(long, value_name = "POINTS", value_parser = clap::value_parser!(u32).range(2..=1000))]
    pub latin: Option<u32>,
    /// Random seed for sampling the Latin hypercube
    #[arg(long, value_name = "N", default_value_t = 1)]
    pub design_seed: u64,
    /// Metrics to draw, as in write_p99,downtime,messages; the name of a check gives its failure rate. least:NAME also
    /// minimizes that metric, and most:NAME maximizes it
    #[arg(long, value_name = "NAME", value_delimiter = ',', display_order = 2)]
    pub metric: Vec<String>,
    /// Search for the value of the first --vary at which a check or a bound such as 'p99 < 80ms' begins to fail
    /// [default: the check in --metric, else any]
    #[arg(long, value_name = "CHECK", conflicts_with_all = ["latin", "halving", "confirm"])]
    pub threshold: Option<Option<String>>,
    /// Relative precision of --threshold
    #[arg(long, value_name = "SHARE", default_value = "5%", requires = "threshold")]
    pub tolerance: Ratio,
    /// Metric to minimize
    #[arg(long, value_name = "NAME", conflicts_with = "maximize")]
    pub minimize: Option<String>,
    /// Metric to maximize
    #[arg(long, value_name = "NAME")]
    pub maximize: Option<String>,
    /// Bound that the mean of a metric must meet, as in 'p99 < 200ms' or 'availability >= 99.9%'; repeatable
    #[arg(long = "require", value_name = "METRIC<BOUND", add = crate::cli::complete::metrics(), display_order = 3)]
    pub require: Vec<Requirement>,
    /// Two metrics for a Pareto front; write least:NAME (lower is better) or most:NAME (higher is better) if squall
    /// does not know which is better
    #[arg(long, value_name = "NAME,NAME", value_delimiter = ',', num_args = 1)]
    pub pareto: Vec<String>,
    /// After each round, drop the worse half of the points and double the seeds, until one point is left
    #[arg(long)]
    pub halving: bool,
    /// Compare the best point with the runner-up on N new seeds, at least 6
    #[arg(long, value_name = "N", default_value_t = 0, hide_default_value = true)]
    pub confirm: u64,
    /// Number of seeds per point, starting at 1, or a range A..B that excludes B. With --halving: the seeds of the
    /// first round [default: 20, or 100 with --threshold]
    #[arg(long, value_name = "N|A..B", value_parser = seeds, display_order = 3)]
    pub seeds: Option<Seeds>,
    /// Number of parallel runs [default: number of processors]
    #[arg(long, value_name = "N", default_value_t = 0, hide_default_value = true)]
    pub jobs: usize,
}

/// The question of a study of capacity.
#[derive(Debug, Args)]
pub struct CapacityOptions {
    /// The objective, as in 'p99 <= 300ms' or 'availability >= 99.9%'; repeatable [default: the scenario's checks
    /// Objective, Available and Latency]
    #[arg(long, value_name = "METRIC<BOUND", add = crate::cli::complete::metrics(), display_order = 3)]
    pub require: Vec<Requirement>,
    /// Try no failures
    #[arg(long)]
    pub healthy: bool,
    /// Most seeds for a row, starting at 1, or a range A..B that excludes B. A 95% interval requires 6 [default: 6]
    #[arg(long, value_name = "N|A..B", value_parser = seeds, display_order = 3)]
    pub seeds: Option<Seeds>,
    /// Number of parallel runs [default: number of processors]
    #[arg(long, value_name = "N", default_value_t = 0, hide_default_value = true)]
    pub jobs: usize,
}

impl CompareOptions {
    /// Reads each `@FILE` of `--change`.
    pub fn request(
        &self,
        scenarios: Vec<String>,
        overrides: Vec<String>,
    ) -> Result<compare::study::Request, CliError> {
        let mut change = self.change.clone();
        override_files::expand(&mut change, &scenarios)?;
        if change.is_empty() && !self.change.is_empty() {
            return Err(cli_error("the file of --change has no override, so there is nothing to compare"));
        }
        Ok(compare::study::Request {
            scenarios,
            overrides,
            vary: self.vary.clone(),
            change,
            metrics: self.metric.clone(),
            bounds: self.require.clone(),
            gates: self.gate.clone(),
            baseline: self.baseline.clone(),
            seeds: self.seeds.map(Seeds::range),
            precision: self.precision.map(Ratio::get),
            margin: self.margin.map(Ratio::get),
            seeds_max: self.seeds_max,
            bad_days: self.bad_days,
            is_for_review: false,
            shard: None,
        })
    }
}

impl SweepOptions {
    pub fn request(&self, scenario: String, overrides: Vec<String>) -> sweep::study::Request {
        let tolerance = self.tolerance.get();
        sweep::study::Request {
            scenario,
            overrides,
            vary: self.vary.clone(),
            latin: self.latin.map(|count| count as usize),
            design_seed: self.design_seed,
            metrics: self.metric.clone(),
            threshold: self.threshold.clone().map(|check| ThresholdRequest { check, tolerance }),
            minimize: self.minimize.clone(),
            maximize: self.maximize.clone(),
            bounds: self.require.clone(),
            pareto: self.pareto.clone(),
            halving: self.halving,
            confirm: self.confirm,
            seeds: self.seeds.map(Seeds::range),
            shard: None,
        }
    }
}

impl CapacityOptions {
    pub fn request(&self, scenario: String, overrides: Vec<String>) -> capacity::Request {
        capacity::Request {
            scenario,
            overrides,
            bounds: self.require.clone(),
            seeds: self.seeds.map(Seeds::range),
            only_healthy: self.healthy,
        }
    }
}
