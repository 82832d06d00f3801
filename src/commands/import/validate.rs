//! `squall validate`: simulates a recorded period, and shows the prediction beside the observation.

use std::path::PathBuf;
use std::process::ExitCode;

use clap::{Args, ValueHint};
use import::validation::{HistogramChoice, Observation, Tolerance};
use reports::data::answer::Answer;
use scenarios::campaigns::folder::Folder;
use sim_core::Ratio;

use super::reading::{self, SamplingArgs};
use super::simulation::simulate;
use super::verdict::Validation;
use crate::cli::arguments::ScenarioArgs;
use crate::cli::campaign;
use crate::cli::error::{CliError, cli_error};
use crate::input::notes::print_dropped;
use crate::out_dir::folder::{self, Contents};
use crate::out_dir::{charts, deferred_errors};
use crate::terminal;

/// Options of `validate`.
#[derive(Debug, Args)]
pub struct ValidateArgs {
    /// The scenario.
    #[command(flatten)]
    pub scenario: ScenarioArgs,
    /// Traces in any format of `import`, or Prometheus histograms in the text format
    #[arg(long, value_name = "FILE|DIR", required = true, num_args = 1.., value_hint = ValueHint::AnyPath)]
    pub against: Vec<PathBuf>,
    /// Largest relative error of any value, as in 10% [default: 15%, and 20% for p99, or any value within the
    /// observation's interval]
    #[arg(long, value_name = "SHARE")]
    pub tolerance: Option<Ratio>,
    /// Largest relative error of p99 [default: --tolerance]
    #[arg(long, value_name = "SHARE", requires = "tolerance")]
    pub p99_tolerance: Option<Ratio>,
    /// Compare only the routes whose name contains TEXT; repeatable
    #[arg(long, value_name = "TEXT")]
    pub route: Vec<String>,
    /// Use the scenario's own load and duration, and not the recorded ones
    #[arg(long)]
    pub keep_load: bool,
    /// The share of traces that were kept.
    #[command(flatten)]
    pub sampling: SamplingArgs,
    /// Histogram to read [default: the one that looks most like the duration of requests]
    #[arg(long, value_name = "NAME")]
    pub metric: Option<String>,
    /// Service of a histogram whose labels name none [default: the only service that users call]
    #[arg(long, value_name = "NAME")]
    pub service: Option<String>,
    /// Number of runs [default: enough for 40,000 requests, at most 50]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u64).range(1..))]
    pub seeds: Option<u64>,
    /// Write report.html, the chart validation.svg and validate.json to DIR
    #[arg(long, value_name = "DIR", value_hint = ValueHint::DirPath)]
    pub out: Option<PathBuf>,
    /// Print the result as JSON
    #[arg(long)]
    pub json: bool,
}

impl ValidateArgs {
    fn tolerance(&self) -> Tolerance {
        match self.tolerance.map(Ratio::get) {
            Some(usual) => Tolerance {
                usual,
                p99: self.p99_tolerance.map_or(usual, Ratio::get),
                accepts_interval: false,
            },
            None => Tolerance { usual: 0.15, p99: 0.2, accepts_interval: true },
        }
    }
}

/// Runs `squall validate`. Exits with 1 if a prediction is beyond the tolerance.
pub fn validate(args: &ValidateArgs) -> Result<ExitCode, CliError> {
    let (name, overrides) = (&args.scenario.scenario, &args.scenario.overrides.set);
    let loaded = scenarios::resolve::load(name, overrides).inspect(|loaded| print_dropped([loaded]))?;
    let Some(graph) = loaded.scenario.model.settings::<models::services::Service>() else {
        let model = loaded.scenario.model.name();
        return Err(cli_error(format!(
            "{name} has the model {model}; `validate` requires a graph of services"
        )));
    };
    let services: Vec<String> = graph.services.keys().cloned().collect();
    if let Some(service) = args.service.as_ref().filter(|service| !services.contains(service)) {
        return Err(cli_error(format!(
            "the scenario has no service {service:?}; it has {}",
            services.join(", ")
        )));
    }
    let calls = &graph.users.calls;
    let only_entry =
        calls.first().filter(|first| calls.iter().all(|call| call.to == first.to)).map(|call| &call.to);
    let service = args.service.as_ref().or(only_entry).map(String::as_str);
    let choice = HistogramChoice { metric: args.metric.as_deref(), service, services: &services };
    let input = reading::read(&args.against)?;
    let observation = Observation::of(input, args.sampling.share(), &choice)?;
    let folder = folder::open(args.out.as_deref(), Contents::Study("validate.json"))?;
    crate::cli::notes::readings([&loaded]);
    let recorded = observation.load.as_ref().filter(|_| !args.keep_load);
    let is_replaced = |line: &&String| {
        ["load", "clients", "run.duration"].iter().any(|field| line.trim_start().starts_with(field))
    };
    if let Some(line) = loaded.overrides.iter().find(is_replaced).filter(|_| recorded.is_some()) {
        return Err(cli_error(format!(
            "--set {line} requires --keep-load, because the recorded load replaces the scenario's"
        )));
    }
    let simulated = simulate((name, overrides), recorded, args.seeds)?;
    let tolerance = args.tolerance();
    let wanted = |route: &str| args.route.is_empty() || args.route.iter().any(|text| route.contains(text));
    let (rows, missing) = observation.compare(&simulated.prediction, tolerance, &wanted);
    if rows.is_empty() {
        let all: Vec<String> =
            observation.routes().iter().take(10).map(|route| format!("{route:?}")).collect();
        return Err(cli_error(format!(
            "no observed route contains the text of --route; there are {}",
            all.join(", ")
        )));
    }
    let caveats = simulated.caveats.sentences().iter().map(|caveat| format!("caveat: {caveat}")).collect();
    let notes = [observation.notes, simulated.notes, caveats, missing].concat();
    let result = Validation {
        scenario: loaded.name.clone(),
        runs: simulated.runs,
        seconds: simulated.seconds,
        tolerance,
        rows,
        notes,
        caveats: simulated.caveats,
    };
    let document = result.document();
    let mut screen = result.screen();
    let verdict = Some(if result.agrees() { "pass" } else { "fail" });
    let write = |folder: &Folder| {
        folder.write("validate.json", format!("{document:#}\n").as_bytes())?;
        let answer = Answer { verdict, ..screen.for_page(campaign::canonical_command()) };
        charts::write_validation(&result.report(), &answer, folder.path())
    };
    let written = folder.as_ref().filter(|folder| deferred_errors::defer(write(folder)).is_some());
    screen.suggest_report(written.map(Folder::path));
    if args.json { terminal::print_json(&document) } else { terminal::print(&screen.to_string()) }?;
    Ok(ExitCode::from(u8::from(!result.agrees())))
}
