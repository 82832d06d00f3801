//! `squall cluster`: splits a command into shards and runs them through a job scheduler.
//!
//! All coordination goes through one shared folder, which holds the job's files (`job`), each shard's output and the
//! result. The scheduler starts shards, and restarts them if a machine dies. Progress is read from the folder alone
//! (`watch`).

pub mod arguments;
mod engine;
mod fleet;
mod hyperqueue;
mod job;
mod kubernetes;
mod shell;
mod slurm;
mod watch;

use std::path::Path;
use std::process::ExitCode;

use clap::Parser as _;
use scenarios::campaign::part::Part;
use scenarios::plain::quoted;
use scenarios::shard::Manifest;
use scenarios::sim_core::lists::CollectVec as _;
use scenarios::sim_core::number::counted;

use self::arguments::{ClusterArgs, What, Words};
use self::engine::{Engine, Queue};
use self::job::{Job, State};
use crate::cli::{Cli, Command};
use crate::stop::on_ctrl_c_saying;
use crate::trouble::{Trouble, cannot};
use crate::{compare, merge, sweep, unwritten};

/// Runs a command on a cluster, or reports on earlier jobs.
pub fn cluster(args: &ClusterArgs) -> Result<ExitCode, Trouble> {
    let (name, Words { words }) = match &args.what {
        What::Explore(words) => ("explore", words),
        What::Compare(words) => ("compare", words),
        What::Sweep(words) => ("sweep", words),
        What::Hunt(words) => ("hunt", words),
        What::Report(report) => return fleet::report(report),
    };
    // Remove `--json` from the shards' arguments, because this process prints the result.
    let end = words.iter().position(|word| word == "--").unwrap_or(words.len());
    let (options, rest) = words.split_at(end);
    let json = options.iter().any(|word| word == "--json");
    let words: Vec<String> =
        options.iter().filter(|word| *word != "--json").chain(rest).cloned().collect_vec();
    let planned = planned(name, &words)?;
    if args.stop_after.is_some() && name != "explore" {
        return Err(cannot(format!(
            "--stop-after requires explore: the shards of {name} are judged together"
        )));
    }
    let engine = Engine::named(args)?.or_else(Engine::installed).ok_or_else(|| {
        cannot(
            "neither sbatch, hq nor kubectl is installed here; name the engine with --on to write its files",
        )
    })?;
    let job = Job::new(args, engine, name, &words, &planned)?;
    let known = job.write()?;
    if engine == Engine::Kubernetes && Path::new(&job.paths().1).is_absolute() {
        say!("squall: --dir is outside the current directory, so the pods will not find it on the volume");
    }
    if job.missing().is_empty() {
        say!("squall: all shards in {} have ended", job.dir.display());
        unwritten::defer(job.keep(&known.ended()));
        return merge::merge(&job.merged(json));
    }
    if args.write || !engine.is_installed() {
        say!("squall: wrote {}", job.dir.join(engine.file()).display());
        if !args.write {
            say!("squall: {} is not installed here", engine.program());
        }
        let (there, submit) = (quoted(&job.dir.display().to_string()), engine.by_hand(args));
        say!("squall: submit the job with: cd {there} && {submit}");
        say!("squall: then merge its shards with: {}", job.collect_command());
        return Ok(ExitCode::SUCCESS);
    }
    let (queue, state) = submitted(&job, known)?;
    let stop = on_ctrl_c_saying("no longer watching; the job goes on, and the same command returns to it")?;
    let end = watch::watch(&job, &queue, &state.id, args.stop_after, stop)?;
    if let watch::End::Left = end {
        return Ok(ExitCode::from(1));
    }
    unwritten::defer(job.keep(&state.ended()));
    match (end, &planned.manifest) {
        (watch::End::Enough, Some(whole)) => merge::stopped(whole, &job.merged(json)),
        _ => merge::merge(&job.merged(json)),
    }
}

/// Submits the job, or reattaches to it if it is still active in the scheduler.
fn submitted(job: &Job<'_>, known: State) -> Result<(Queue, State), Trouble> {
    if let Some(queue) = known.queue.clone().filter(|queue| known.ended == 0 && queue.serves(job))
        && queue.is_active(&known.id)?
    {
        say!("squall: returning to {}", queue.describe(&known.id));
        return Ok((queue, known));
    }
    let (queue, id) = job.engine.submit(job)?;
    say!("squall: {} in {} as {}", counted(job.shards, "shard"), job.dir.display(), queue.describe(&id));
    let state = known.begun(queue.clone(), id);
    job.keep(&state)?;
    Ok((queue, state))
}

/// Facts about a command that are known before it runs.
#[derive(Default)]
struct Planned {
    /// Hashes of the command's scenarios.
    scenarios: Vec<String>,
    /// Total number of runs, if known.
    runs: Option<u64>,
    /// The manifest of the whole job; only for `explore`.
    manifest: Option<Manifest>,
}

/// Parses and plans the command as its shards will, so that errors are reported before submission.
fn planned(name: &str, words: &[String]) -> Result<Planned, Trouble> {
    let jobs = if name == "hunt" { None } else { Some("--jobs=1") };
    let own = ["squall", name, "--shard=0/1", "--out=shard"].into_iter().chain(jobs);
    let mut command = match Cli::try_parse_from(own.chain(words.iter().map(String::as_str))) {
        Ok(cli) => cli.command,
        Err(error) => {
            // clap's error may name options that were added above, so explain where they come from.
            let _ = error.print();
            return Err(cannot(format!(
                "each shard of `cluster {name}` has --shard, --out and --jobs of its own; --cpus sets the jobs"
            )));
        }
    };
    command.set_limits();
    let mut planned = Planned::default();
    match &command {
        Command::Explore(args) => {
            let (scenario, seeds) = (&args.scenario.scenario, args.seeds.from..args.seeds.until);
            let loaded = scenarios::load(scenario, &args.scenario.set)?;
            planned.runs = Some(seeds.end - seeds.start);
            planned.scenarios.push(loaded.hash.clone());
            planned.manifest = Some(Manifest::explore(scenario, &loaded, seeds, Part::WHOLE));
        }
        Command::Compare(args) => (planned.runs, planned.scenarios) = compare::planned(args)?,
        Command::Sweep(args) => {
            let (runs, scenarios) = sweep::planned(args)?;
            (planned.runs, planned.scenarios) = (Some(runs), scenarios);
        }
        Command::Hunt(args) => {
            planned.scenarios.push(scenarios::load(&args.scenario.scenario, &args.scenario.set)?.hash);
        }
        _ => {}
    }
    Ok(planned)
}
