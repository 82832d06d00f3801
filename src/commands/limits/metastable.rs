//! `squall metastable`: finds the smallest trigger (a temporary disturbance, such as a fault) from which a scenario
//! does not recover, and the loads at which such a trigger exists.

use std::path::PathBuf;
use std::process::ExitCode;

use checks::stats::proportion::Proportion;
use clap::{Args, ValueHint};
use scenarios::campaigns::folder::Folder;
use scenarios::campaigns::log::WORLDS;
use sim_core::Ratio;
use sim_core::types::number::counted;
use studies::document::to_json;
use studies::metastable::setup::{SearchOptions, Setup};
use studies::metastable::{Findings, Region, Threshold};
use studies::options::goal::Requirement;
use studies::options::parameter::Parameter;

use crate::cli::arguments::{ScenarioArgs, Seeds, seeds};
use crate::cli::error::CliError;
use crate::cli::signals::{self, on_ctrl_c};
use crate::cli::{campaign, determinism_guard};
use crate::out_dir::folder::{self, Contents};
use crate::out_dir::{charts, tables};
use crate::terminal;
use crate::terminal::progress::ProgressMeter;
use crate::terminal::screen::Screen;
use crate::terminal::table::Column::Left;
use crate::terminal::table::Table;

/// Options of `metastable`.
#[derive(Debug, Args)]
pub struct MetastableArgs {
    /// The scenario to run.
    #[command(flatten)]
    pub scenario: ScenarioArgs,
    /// Range of the trigger's duration, as in `faults[0].duration.Fixed=1s..30s` [default: around the duration of the
    /// only fault that lasts a fixed time]
    #[arg(long, value_name = "PATH=LOW..HIGH", add = crate::cli::complete::fields())]
    pub duration: Option<Parameter>,
    /// Range of the trigger's size, as in `faults[0].fault.Slow.factor=2..10:5` [default: the scenario's size]
    #[arg(long, value_name = "PATH=LOW..HIGH", add = crate::cli::complete::fields())]
    pub size: Option<Parameter>,
    /// Range of the load, as in `clients[0].load.Open.rate=50/s..400/s:8` [default: around the rate of the first client
    /// group]
    #[arg(long, value_name = "PATH=LOW..HIGH", add = crate::cli::complete::fields())]
    pub load: Option<Parameter>,
    /// Condition under which a run counts as recovered [default: availability_calm>=0.95, or availability_after>=0.95
    /// without a quiet period]
    #[arg(long, value_name = "METRIC>=BOUND", add = crate::cli::complete::metrics())]
    pub recovered: Option<Requirement>,
    /// Relative precision of each threshold
    #[arg(long, value_name = "SHARE", default_value = "5%")]
    pub tolerance: Ratio,
    /// Number of seeds per point, starting at 1, or a range A..B that excludes B. The scenario counts as stuck after a
    /// trigger if half of the runs do not recover. If no trigger reaches half, one such run is enough
    #[arg(long, value_name = "N|A..B", default_value = "3", value_parser = seeds)]
    pub seeds: Seeds,
    /// Number of parallel runs [default: number of processors]
    #[arg(long, value_name = "N", default_value_t = 0, hide_default_value = true)]
    pub jobs: usize,
    /// Store finished runs, their table (runs.csv), the result and the chart in DIR; an interrupted search resumes from there
    #[arg(long, value_name = "DIR", value_hint = ValueHint::DirPath)]
    pub out: Option<PathBuf>,
    /// Print one JSON document
    #[arg(long)]
    pub json: bool,
}

/// Runs `squall metastable`.
pub fn metastable(args: &MetastableArgs) -> Result<ExitCode, CliError> {
    let wanted = SearchOptions {
        duration: args.duration.clone(),
        size: args.size.clone(),
        load: args.load.clone(),
        recovered: args.recovered.clone(),
        tolerance: Some(args.tolerance.get()),
    };
    let setup =
        Setup::new(&args.scenario.scenario, &args.scenario.overrides.set, wanted, args.seeds.range())?;
    if let Some(code) = determinism_guard::check_sample(
        [&scenarios::resolve::load(&setup.scenario, &setup.overrides)?],
        args.seeds.from,
    ) {
        return Ok(code);
    }
    for (typed, full) in [(&args.size, &setup.size), (&args.load, &setup.load)] {
        if let (Some(typed), Some((path, _))) = (typed, full)
            && typed.path != *path
        {
            say!("squall: {} is {path}", typed.path);
        }
    }
    say!(
        "squall: {}: {} from {} to {}; a run has recovered if {}",
        setup.scenario,
        scenarios::catalog::field_paths::standard(&setup.duration_path),
        setup.duration.text(setup.duration.low),
        setup.duration.text(setup.duration.high),
        setup.recovered.text
    );
    let stopping = on_ctrl_c()?;
    let folder = folder::open(args.out.as_deref(), Contents::Study("metastable.json"))?;
    let meter = ProgressMeter::new("runs");
    // Treat every stored run as part of this campaign, because the scenarios that the search needs are not known in
    // advance.
    let mut campaign = campaign::open(folder.as_ref(), WORLDS, (args.jobs, &meter, stopping), |_| true)?;
    let (findings, trials) = meter.follow(|| setup.run(&mut campaign));
    let panics = trials.panics.iter().map(|(loaded, seed, message)| (loaded, *seed, message.as_str()));
    let panicked = campaign::report_panics(panics);
    let write = |out_dir: &Folder| {
        tables::write_probes(out_dir.path(), &trials.probes, &setup.recovered.metric, &trials.runs);
        let Ok(findings) = &findings else { return Ok(()) };
        out_dir.write("metastable.json", format!("{:#}\n", to_json(&findings.document())).as_bytes())?;
        charts::write_metastable(
            findings,
            &summary(findings).for_page(campaign::canonical_command()),
            out_dir.path(),
        )
    };
    let written = campaign::finish(&mut campaign, folder.as_ref(), write);
    let findings = findings?;
    if args.json {
        terminal::print_json(&to_json(&findings.document()))?;
    } else {
        let mut screen = summary(&findings);
        screen.suggest_report(written);
        terminal::print(&screen.to_string())?;
    }
    let code = ExitCode::from(u8::from(!findings.is_as_expected()));
    let otherwise = || if findings.map.stopped { signals::stopped_code() } else { code };
    Ok(panicked.unwrap_or_else(otherwise))
}

/// Formats " (stuck in N of M runs)", or nothing if none or all of the runs got stuck.
fn stuck_note(setup: &Setup, share: f64) -> String {
    let all = (setup.seeds.end - setup.seeds.start) as f64;
    if share > 0.0 && share < 1.0 {
        format!(" (stuck in {} of {all} runs)", (share * all).round())
    } else {
        String::new()
    }
}

/// Describes a threshold in text.
pub fn describe_threshold(setup: &Setup, threshold: &Threshold) -> String {
    let text = |ns: f64| setup.duration.text(ns);
    match threshold {
        Threshold::Overloaded => "overloaded without a trigger".into(),
        Threshold::Unknown => "the trigger had no effect".into(),
        Threshold::Never => {
            format!("recovers from {}, the longest duration tried", text(setup.duration.high))
        }
        Threshold::Shortest { stuck_ns, stuck_share } => {
            format!(
                "stuck after {}, the shortest duration tried{}",
                text(*stuck_ns),
                stuck_note(setup, *stuck_share)
            )
        }
        Threshold::Between { recovers_ns, stuck_ns, recovers_share, stuck_share } => {
            format!(
                "recovers from {}{}, stuck after {}{}",
                text(*recovers_ns),
                stuck_note(setup, *recovers_share),
                text(*stuck_ns),
                stuck_note(setup, *stuck_share)
            )
        }
    }
}

fn summary(findings: &Findings) -> Screen {
    let Findings { setup, map: found, caveats, .. } = findings;
    let name = |value: &Option<(f64, String)>| {
        value.as_ref().map_or("unchanged".to_string(), |(_, text)| text.clone())
    };
    let mut table = Table::new(2, &[Left(0)]);
    for (load, region) in &found.regions {
        for column in found.columns.iter().filter(|column| column.load == *load) {
            let size = column.size.as_ref().map_or(String::new(), |(_, size)| format!("size {size}: "));
            table.row([
                format!("load {}: {}", name(load), region_name(*region)),
                size + &describe_threshold(setup, &column.threshold),
            ]);
        }
    }
    let mut caveats = caveats.sentences();
    if found.regions.iter().any(|(_, region)| *region == Region::Stable) {
        let stuck = Proportion { hits: 0, runs: setup.seeds.end - setup.seeds.start };
        caveats.push(format!(
            "stable rests on {} for each trigger, so the chance of a lasting failure is {}; more --seeds lower that bound",
            counted(stuck.runs, "run"),
            stuck.bounds()
        ));
    }
    let mut answer = found.conclusions.clone();
    if found.stopped && !found.regions.is_empty() {
        answer.insert(0, "stopped early: the thresholds are less precise than --tolerance".into());
    }
    Screen { answer, evidence: vec![table.into()], caveats, next: Vec::new() }
}

/// Returns the display name of a load region.
pub fn region_name(region: Region) -> &'static str {
    match region {
        Region::Stable => "stable",
        Region::Vulnerable => "vulnerable",
        Region::Overloaded => "overloaded",
        Region::Unknown => "unknown",
    }
}
