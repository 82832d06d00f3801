//! `squall hunt`: a search for rare failures.

use std::fmt::Write as _;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

use clap::builder::PossibleValue;
use clap::{Args, ValueEnum, ValueHint};
use scenarios::Loaded;
use scenarios::campaign::log::Log;
use scenarios::campaign::part::Part;
use scenarios::campaign::recipe::{RECIPE, Recipe};
use scenarios::hunt::exhaustive::{self, Search};
use scenarios::hunt::part::{HUNTS, seeds_of};
use scenarios::hunt::{Bug, Hunt, Strategy, hunt};
use scenarios::plain::file_argument;
use scenarios::program;
use scenarios::regressions::{Failing, Regressions, Repeated};
use scenarios::schema::Expect;
use scenarios::shard::{MANIFEST, Manifest};
use scenarios::sim_core::lists::CollectVec as _;
use scenarios::time::Span;

use crate::arguments::ScenarioArgs;
use crate::campaign;
use crate::finds::Finds;
use crate::output::{self, Trouble, cannot, counted, number};
use crate::stop::{on_ctrl_c, quietly, stopped_code};

/// Reads a number of runs; a range of seeds, as other commands take it, gets its own message.
fn runs(text: &str) -> Result<u64, String> {
    let why = if text.contains("..") {
        "this is a number of runs; --seed sets the first seed"
    } else {
        "not a whole number"
    };
    text.parse().map_err(|_| why.into())
}

/// Options of `hunt`.
#[derive(Debug, Args)]
pub struct HuntArgs {
    /// The scenario.
    #[command(flatten)]
    pub scenario: ScenarioArgs,
    /// Number of runs, rounded up to whole rounds
    #[arg(long, visible_alias = "seeds", value_name = "N", value_parser = runs, default_value = "10000")]
    pub runs: u64,
    /// Stop after this much wall-clock time, as in 60s, at the end of a round
    #[arg(long = "for", value_name = "TIME")]
    pub time: Option<Span>,
    /// First seed; the same seed and number of runs give the same result [default: that of a capsule, else 1]
    #[arg(long, value_name = "N")]
    pub seed: Option<u64>,
    /// Make all runs in one way, instead of in all ways in turn
    #[arg(long, value_name = "STRATEGY")]
    pub by: Option<By>,
    /// Try every run that differs from that of --seed in at most N messages (lost, late or doubled) and restarts. For a few nodes and
    /// operations: each further change multiplies the runs by some hundreds
    #[arg(long, value_name = "N", conflicts_with_all = ["by", "runs", "shard"])]
    pub exhaustive: Option<u32>,
    /// Stop at the first failure
    #[arg(long)]
    pub first: bool,
    /// Write the shortest run of each failure to DIR, as capsules that every command accepts as scenarios
    #[arg(long, value_name = "DIR", value_hint = ValueHint::DirPath)]
    pub out: Option<PathBuf>,
    /// Run shard I of N, counted from 0, as a hunt with seeds of its own; `squall merge` combines the shards. Exits 0 even if it finds
    /// a failure
    #[arg(long, value_name = "I/N", requires = "out", conflicts_with = "first")]
    pub shard: Option<Part>,
    /// Print one JSON document
    #[arg(long)]
    pub json: bool,
    /// Number of parallel runs [default: number of processors]
    #[arg(long, value_name = "N", default_value_t = 0, hide_default_value = true)]
    pub jobs: usize,
}

/// A strategy, as an argument.
#[derive(Clone, Copy, Debug)]
pub struct By(Strategy);

impl ValueEnum for By {
    fn value_variants<'a>() -> &'a [By] {
        const ALL: [By; Strategy::ALL.len()] = {
            let [a, b, c, d] = Strategy::ALL;
            [By(a), By(b), By(c), By(d)]
        };
        &ALL
    }

    fn to_possible_value(&self) -> Option<PossibleValue> {
        let (name, about) = self.0.told();
        Some(PossibleValue::new(name).help(about))
    }
}

/// Hunts for failures.
pub fn run(args: &HuntArgs) -> Result<ExitCode, Trouble> {
    let loaded = scenarios::load(&args.scenario.scenario, &args.scenario.set)?;
    let seed = args.seed.or(loaded.seed).unwrap_or(1);
    if let (Some(part), Some(dir)) = (args.shard, &args.out) {
        return shard(args, seed, part, dir, &loaded);
    }
    say!("squall: {} from seed {}", loaded.name, seed);
    let stop = on_ctrl_c()?;
    #[expect(clippy::disallowed_methods, reason = "the user asks for an end by the clock")]
    let started = Instant::now();
    let longest = args.time.map(|time| Duration::from_nanos(time.0));
    let mut kept = Regressions::beside(&loaded)?;
    let failing = kept.as_ref().map(|kept| repeat(kept, &loaded)).unwrap_or_default();
    let mut told = 0;
    let mut finds = args.out.as_deref().map(Finds::open).transpose()?;
    let mut keep_found = |found: &Hunt| finds.as_mut().map_or(Ok(()), |finds| finds.keep(&found.bugs));
    let mut trouble = None;
    let mut goes_on = |found: &Hunt| {
        if found.bugs.len() > told {
            // What has been told is in a file, whatever happens to this process.
            trouble = trouble.take().or(keep_found(found).err());
            for bug in &found.bugs[told..] {
                let (run, seed) = (bug.first, bug.capsule.seed);
                say!(
                    "squall: {}, {}: first in run {run}; with seed {seed}: {}",
                    bug.check,
                    bug.anomaly,
                    bug.detail
                );
            }
            told = found.bugs.len();
        }
        let is_late = longest.is_some_and(|longest| started.elapsed() >= longest);
        let is_whole = args.exhaustive.is_none() && found.runs >= args.runs;
        let is_enough = args.first && told + failing.len() > 0;
        trouble.is_none() && !(is_whole || is_late || is_enough)
    };
    let by = args.by.map(|By(strategy)| strategy);
    let (found, extent) = quietly(|| match args.exhaustive {
        None => hunt(&loaded, by, seed, stop, &mut goes_on).map(|found| (found, Extent::Sample)),
        Some(changes) => exhaustive::search(&loaded, seed, changes, stop, &mut goes_on).map(
            |Search { found, orders, is_complete }| (found, Extent::Near { changes, orders, is_complete }),
        ),
    })
    .map_err(cannot)?;
    trouble.map_or_else(|| keep_found(&found), Err)?;
    let files = finds.map(|finds| finds.names()).unwrap_or_default();
    let beside = kept.as_mut().map(|kept| {
        let names = keep(kept, &loaded, &found, &failing);
        Beside { path: kept.path().display().to_string(), names, failing: failing.len() }
    });
    let told = Told { scenario: &args.scenario.scenario, found: &found, files: &files, extent };
    if args.json {
        output::print_json(&told.document(&failing))?;
    } else {
        let again = args
            .time
            .filter(|_| args.exhaustive.is_none())
            .map(|_| format!("again: --seed {} --runs {}\n", seed, found.runs));
        output::print(&told.summary(beside, &again.unwrap_or_default()))?;
    }
    if stop.load(Ordering::Relaxed) {
        say!("squall: stopped early");
        return Ok(ExitCode::FAILURE);
    }
    Ok(ExitCode::from(u8::from(!found.bugs.is_empty() || !failing.is_empty())))
}

/// Runs what is kept beside a scenario, tells what became of it, and answers what still fails.
fn repeat(kept: &Regressions, loaded: &Loaded) -> Vec<Failing> {
    let Repeated { failing, stale } = quietly(|| kept.repeat());
    let passing = kept.len() - failing.len() - stale.len();
    if passing > 0 {
        let changed = kept.changed_settings(loaded);
        let under =
            if changed.is_empty() { String::new() } else { format!(", with other settings ({changed})") };
        say!("squall: {}: kept runs that pass{under}: {passing}", kept.path().display());
    }
    stale.iter().for_each(|(name, why)| say!("squall: {}", outdated(name, why)));
    failing.iter().for_each(|run| say!("squall: {}: {}", run.name, words(run)));
    failing
}

/// Hunts as one part of several, and keeps what it found for the whole.
fn shard(args: &HuntArgs, seed: u64, part: Part, dir: &Path, loaded: &Loaded) -> Result<ExitCode, Trouble> {
    let whole = seed..seed.saturating_add(args.runs);
    let seeds = seeds_of(part, &whole);
    say!("squall: {} from seed {}", loaded.name, seeds.start);
    let stop = on_ctrl_c()?;
    let Some(folder) = campaign::folder_of(Some(dir), args.shard)? else { return Ok(ExitCode::SUCCESS) };
    let log = Log::open(&folder, HUNTS)?;
    let mut recipe = Recipe::read(&folder)?;
    recipe.add(loaded);
    folder.write(RECIPE, recipe.to_text().as_bytes())?;
    if log.found().get::<Hunt>(&loaded.hash, seeds.start).is_none() {
        #[expect(clippy::disallowed_methods, reason = "the user asks for an end by the clock")]
        let started = Instant::now();
        let is_late = || args.time.is_some_and(|time| started.elapsed() >= Duration::from_nanos(time.0));
        let mut goes_on = |found: &Hunt| found.runs < seeds.end - seeds.start && !is_late();
        let by = args.by.map(|By(strategy)| strategy);
        let found = quietly(|| hunt(loaded, by, seeds.start, stop, &mut goes_on)).map_err(cannot)?;
        if stop.load(Ordering::Relaxed) {
            return Ok(stopped_code());
        }
        log.add(&loaded.hash, seeds.start, &found);
    }
    log.close()?;
    folder
        .write(MANIFEST, Manifest::hunt(&args.scenario.scenario, loaded, whole, part).to_text().as_bytes())?;
    Ok(ExitCode::SUCCESS)
}

/// Prints a hunt that was done in parts, and writes its failures to a folder.
pub fn print_merged(loaded: &Loaded, found: &Hunt, out: Option<&Path>, json: bool) -> Result<(), Trouble> {
    let mut finds = out.map(Finds::open).transpose()?;
    finds.as_mut().map_or(Ok(()), |finds| finds.keep(&found.bugs))?;
    let files = finds.map(|finds| finds.names()).unwrap_or_default();
    let told = Told { scenario: &loaded.name, found, files: &files, extent: Extent::Sample };
    if json { output::print_json(&told.document(&[])) } else { output::print(&told.summary(None, "")) }
}

/// 1 where something failed.
pub fn code(found: &Hunt) -> ExitCode {
    ExitCode::from(u8::from(!found.bugs.is_empty()))
}

/// The file beside the scenario after a hunt.
struct Beside {
    path: String,
    /// The failures that were added, as every command takes them: for each of the hunt its name, or nothing.
    names: Vec<Option<String>>,
    /// Runs from before that still fail.
    failing: usize,
}

/// A kept run that passes because the scenario has changed, not because the failure is gone.
pub fn outdated(name: &str, why: &[String]) -> String {
    format!("{name} passes and proves nothing: {}; hunt for it again, or remove its capsule", why.join("; "))
}

/// How a kept run fails.
fn words(run: &Failing) -> String {
    run.check().map_or("the run panics".into(), |check| format!("{}: {}", check.name, check.detail))
}

/// Keeps the failures that are new and that the scenario does not expect.
fn keep(kept: &mut Regressions, loaded: &Loaded, found: &Hunt, failing: &[Failing]) -> Vec<Option<String>> {
    let expected = match &loaded.scenario.expect {
        Expect::Violates { check, .. } => Some(check),
        Expect::Holds => None,
    };
    let is_known = |bug: &Bug| failing.iter().any(|run| run.is_like(&bug.check, &bug.anomaly));
    let mut names = Vec::new();
    for bug in &found.bugs {
        if Some(&bug.check) == expected {
            say!(
                "squall: {}, {}: not kept, because the file expects \"{}\" to fail",
                bug.check,
                bug.anomaly,
                bug.check
            );
        }
        if is_known(bug) || Some(&bug.check) == expected {
            names.push(None);
            continue;
        }
        match kept.keep(bug.capsule.clone()) {
            Ok(name) => names.push(Some(name)),
            Err(why) => {
                say!("squall: {}: cannot keep the failures: {why}", kept.path().display());
                break;
            }
        }
    }
    names
}

/// Which runs were tried.
enum Extent {
    /// A sample of all.
    Sample,
    /// Those near one run.
    Near { changes: u32, orders: usize, is_complete: bool },
}

/// A hunt as it is told.
struct Told<'a> {
    scenario: &'a str,
    found: &'a Hunt,
    files: &'a [String],
    extent: Extent,
}

impl Told<'_> {
    fn summary(&self, beside: Option<Beside>, again: &str) -> String {
        let Told { scenario, found, files, extent } = self;
        let mut text = String::new();
        if found.runs == 0 && beside.as_ref().is_some_and(|beside| beside.failing > 0) {
            return format!("{scenario}: no new runs, because an earlier failure is still there\n");
        }
        // Writing to a string does not fail.
        let _ = writeln!(
            text,
            "{scenario}: {}, {}",
            counted(found.runs, "run"),
            counted(found.bugs.len() as u64, "kind") + " of failure"
        );
        for (place, bug) in found.bugs.iter().enumerate() {
            let _ = writeln!(
                text,
                "  {}, {}: in {}, first in run {}",
                bug.check,
                bug.anomaly,
                counted(bug.count, "run"),
                bug.first
            );
            let _ = writeln!(text, "    shortest run, with seed {}: {}", bug.capsule.seed, bug.detail);
            let name = beside.as_ref().and_then(|beside| beside.names.get(place)?.as_ref());
            if let Some(file) = files.get(place).or(name) {
                let _ = writeln!(text, "    {} shrink {}", program(), file_argument(file));
            }
        }
        if !found.bugs.is_empty() && files.is_empty() && beside.is_none() {
            text.push_str("  --out DIR writes these runs, faults included\n");
        }
        let new = beside.as_ref().map_or(0, |beside| beside.names.iter().flatten().count());
        if let Some(Beside { path, failing, .. }) = beside.filter(|beside| new + beside.failing > 0) {
            let _ = writeln!(
                text,
                "{path}: {} kept, {failing} earlier ones still fail",
                counted(new as u64, "new failure")
            );
        }
        let _ = match extent {
            Extent::Sample => writeln!(
                text,
                "{}",
                output::behaviours(found.behaviours, found.chance_of_new, found.runs, "run")
            ),
            Extent::Near { changes, orders, is_complete } => {
                let whole = if *is_complete { "every run was tried" } else { "not every run was tried" };
                let orders = number(*orders as f64);
                writeln!(
                    text,
                    "{whole} that differs from seed {} in at most {changes} messages or restarts, around {orders} orders of events",
                    found.seed
                )
            }
        };
        text + again
    }

    fn document(&self, failing: &[Failing]) -> serde_json::Value {
        let Told { scenario, found, files, extent } = self;
        let bug = |(place, bug): (usize, &Bug)| {
            serde_json::json!({
                "check": bug.check,
                "anomaly": bug.anomaly,
                "detail": bug.detail,
                "runs": bug.count,
                "first": bug.first,
                "seed": bug.capsule.seed,
                "file": files.get(place),
            })
        };
        let kept = |run: &Failing| {
            let check = run.check();
            serde_json::json!({
                "file": run.name,
                "check": check.map(|check| &check.name),
                "detail": check.map(|check| &check.detail),
            })
        };
        let mut document = serde_json::json!({
            "schema": 1,
            "scenario": scenario,
            "seed": found.seed,
            "runs": found.runs,
            "failures": found.bugs.iter().enumerate().map(bug).collect_vec(),
            "kept": failing.iter().map(kept).collect_vec(),
            "behaviours": found.behaviours,
            "chance_of_new": found.chance_of_new,
        });
        if let Extent::Near { changes, orders, is_complete } = extent {
            document["exhaustive"] =
                serde_json::json!({ "changes": changes, "orders": orders, "complete": is_complete });
        }
        document
    }
}
