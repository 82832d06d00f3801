//! `squall cluster`: splits a command into shards and runs them through a job scheduler.
//!
//! All coordination goes through one shared folder, which holds the job's files (see the `job` module), each shard's
//! output and the result. The scheduler starts shards, and restarts them if a machine dies. The `watch` module reads
//! progress from the folder alone.

pub(crate) mod arguments;
mod engine;
#[cfg(feature = "reports")]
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
use scenarios::campaigns::seeds::SeedShard;
use scenarios::format::escape::quoted;
use sim_core::types::number::counted;

use crate::cli::error::{CliError, cli_error};
use crate::cli::signals::on_ctrl_c_with;
use crate::cli::{Cli, Command};
use crate::commands::{compare, merge, sweep};
use crate::out_dir::deferred_errors;
use crate::shards::Manifest;
use arguments::{ClusterArgs, ClusterCommand, RawArgs};
use engine::{Queue, Scheduler};
use job::{Job, State};

/// Runs a command on a cluster, or reports on earlier jobs.
pub fn cluster(args: &ClusterArgs) -> Result<ExitCode, CliError> {
    let (name, RawArgs { words }) = match &args.what {
        ClusterCommand::Explore(words) => ("explore", words),
        ClusterCommand::Compare(words) => ("compare", words),
        ClusterCommand::Sweep(words) => ("sweep", words),
        ClusterCommand::Hunt(words) => ("hunt", words),
        #[cfg(feature = "reports")]
        ClusterCommand::Report(report) => return fleet::report(report),
        #[cfg(not(feature = "reports"))]
        ClusterCommand::Report(_) => return crate::out_dir::charts::unavailable(),
    };
    // Remove `--json` from the shards' arguments, because this process prints the result.
    let end = words.iter().position(|word| word == "--").unwrap_or(words.len());
    let (options, rest) = words.split_at(end);
    let [json, all] = ["--json", "--all"].map(|flag| options.iter().any(|word| word == flag));
    let words: Vec<String> = options.iter().filter(|word| *word != "--json").chain(rest).cloned().collect();
    #[cfg(feature = "programs")]
    let words = with_consent(words);
    let planned = plan_command(name, &words)?;
    #[cfg(feature = "programs")]
    let words = crate::cli::variables::without_secrets(&words);
    if args.stop_after.is_some() && name != "explore" {
        return Err(cli_error(format!(
            "--stop-after requires explore: the shards of {name} are judged together"
        )));
    }
    let engine = Scheduler::named(args)?.or_else(Scheduler::installed).ok_or_else(|| {
        cli_error(
            "neither sbatch, hq nor kubectl is installed here; name the engine with --on to write its files",
        )
    })?;
    let job = Job::new(args, engine, name, &words, &planned)?;
    let known = job.write()?;
    if engine == Scheduler::Kubernetes && Path::new(&job.paths().1).is_absolute() {
        say!("squall: --out is outside the current directory, so the pods will not find it on the volume");
    }
    #[cfg(feature = "programs")]
    for name in crate::cli::variables::secret_names() {
        say!("squall: the job's files have only the name of {name}; set it in the workers' environment");
    }
    if job.missing().is_empty() {
        say!("squall: all shards in {} have ended", job.dir.display());
        deferred_errors::defer(job.save_state(&known.ended()));
        return merge::merge(&job.merge_args(json, all));
    }
    if args.write || !engine.is_installed() {
        say!("squall: wrote {}", job.dir.join(engine.file()).display());
        if !args.write {
            say!("squall: {} is not installed here", engine.program());
        }
        let (there, submit) = (quoted(&job.dir.display().to_string()), engine.submit_command(args));
        say!("squall: submit the job with: cd {there} && {submit}");
        say!("squall: then merge its shards with: {}", job.merge_command());
        return Ok(ExitCode::SUCCESS);
    }
    let (queue, state) = submit_or_attach(&job, known)?;
    let stop = on_ctrl_c_with("no longer watching; the job goes on, and the same command returns to it")?;
    let end = watch::watch(&job, &queue, &state.id, args.stop_after, stop)?;
    if let watch::WatchResult::Left = end {
        return Ok(ExitCode::from(1));
    }
    deferred_errors::defer(job.save_state(&state.ended()));
    match (end, &planned.manifest) {
        (watch::WatchResult::Enough, Some(whole)) => merge::merge_partial(whole, &job.merge_args(json, all)),
        _ => merge::merge(&job.merge_args(json, all)),
    }
}

/// Puts the options that give consent before a command's words, unless those have them.
#[cfg(feature = "programs")]
fn with_consent(words: Vec<String>) -> Vec<String> {
    let mut consent = crate::cli::consent::arguments();
    let is_repeated = |own: &String| words.iter().any(|word| word.split('=').next() == own.split('=').next());
    consent.retain(|own| own.starts_with("--env") || !is_repeated(own));
    [consent, words].concat()
}

/// Submits the job, or reattaches to it if it is still active in the scheduler.
fn submit_or_attach(job: &Job<'_>, known: State) -> Result<(Queue, State), CliError> {
    if let Some(queue) = known.queue.clone().filter(|queue| known.ended == 0 && queue.matches(job))
        && queue.is_active(&known.id)?
    {
        say!("squall: returning to {}", queue.describe(&known.id));
        return Ok((queue, known));
    }
    let (queue, id) = job.engine.submit(job)?;
    say!("squall: {} in {} as {}", counted(job.shards, "shard"), job.dir.display(), queue.describe(&id));
    let state = known.submitted(queue.clone(), id);
    job.save_state(&state)?;
    Ok((queue, state))
}

/// Facts about a command that are known before it runs.
#[derive(Default)]
struct CommandPlan {
    /// Hashes of the command's scenarios.
    scenarios: Vec<String>,
    /// Total number of runs, if known.
    runs: Option<u64>,
    /// The manifest of the whole job; only for `explore`.
    manifest: Option<Manifest>,
}

/// Parses the command and plans its runs just as each shard will later, so that errors are reported before submission.
fn plan_command(name: &str, words: &[String]) -> Result<CommandPlan, CliError> {
    if words.iter().any(|word| word == scenarios::format::input::STDIN) {
        return Err(cli_error(
            "the workers cannot read standard input; save the scenario in a file that they share",
        ));
    }
    let jobs = if name == "hunt" { None } else { Some("--jobs=1") };
    let prefix = ["squall", name, "--shard=0/1", "--out=shard"].into_iter().chain(jobs);
    let mut command = match Cli::try_parse_from(prefix.chain(words.iter().map(String::as_str))) {
        Ok(cli) => {
            // The workers get the consent that is among the words.
            #[cfg(feature = "programs")]
            cli.consent.grant();
            cli.command
        }
        Err(error) => {
            // clap's error may name options that were added above, so explain where they come from.
            let _ = error.print();
            crate::cli::usage_errors::print_document(&error, error.to_string().trim_end());
            return Err(cli_error(format!(
                "each shard of `cluster {name}` has --shard, --out and --jobs of its own; --cpus sets the jobs"
            )));
        }
    };
    command.complete_overrides()?;
    let mut planned = CommandPlan::default();
    match &command {
        Command::Explore(args) => {
            let (scenario, seeds) = (&args.scenario.scenario, args.seeds.from..args.seeds.until);
            let loaded = scenarios::resolve::load(scenario, &args.scenario.overrides.set)?;
            planned.runs = Some(seeds.end - seeds.start);
            planned.scenarios.push(loaded.hash.clone());
            planned.manifest = Some(Manifest::of_exploration(scenario, &loaded, seeds, SeedShard::WHOLE));
        }
        Command::Compare(args) => (planned.runs, planned.scenarios) = compare::planned(args)?,
        Command::Sweep(args) => {
            let (runs, scenarios) = sweep::planned(args)?;
            (planned.runs, planned.scenarios) = (Some(runs), scenarios);
        }
        Command::Hunt(args) => {
            planned
                .scenarios
                .push(scenarios::resolve::load(&args.scenario.scenario, &args.scenario.overrides.set)?.hash);
        }
        _ => {}
    }
    Ok(planned)
}
