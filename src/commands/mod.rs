//! The subcommands of `squall`, one module each with its arguments.
//!
//! Results go to standard output; progress and wall-clock times go to standard error. Exit codes: 0 expected result,
//! 1 unexpected result, 2 cannot run, 3 internal error or nondeterminism.

pub(crate) mod advise;
pub(crate) mod check;
pub(crate) mod cluster;
pub(crate) mod compare;
pub(crate) mod diagnose;
pub(crate) mod explain;
pub(crate) mod explore;
pub(crate) mod export;
pub(crate) mod hunt;
#[cfg(feature = "services")]
pub(crate) mod import;
pub(crate) mod limits;
pub(crate) mod lint;
pub(crate) mod list;
pub(crate) mod merge;
pub(crate) mod new;
pub(crate) mod play;
pub(crate) mod replay;
pub(crate) mod run;
pub(crate) mod shell;
pub(crate) mod show;
pub(crate) mod shrink;
pub(crate) mod sweep;
#[cfg(feature = "programs")]
pub(crate) mod test;

use std::panic::AssertUnwindSafe;
use std::process::ExitCode;

use scenarios::format::build_id::program;
use scenarios::format::escape::panic_message;
use scenarios::runner::parallel::with_jobs;

use crate::cli::error::{self, CliError};
use crate::cli::error_document::{self, ErrorDetails};
use crate::cli::{Command, usage_errors};
use crate::out_dir::{deferred_errors, target};
use crate::terminal::dev_build;

/// Parses this process's arguments and runs the command. Add custom models with [`add!`](crate::add) first.
pub fn command_line() -> ExitCode {
    if !cfg!(windows) {
        return run_command();
    }
    // The main thread of Windows has a stack of 1 or 2 MB, and that of Linux and macOS 8 MB.
    match std::thread::Builder::new().name("main".into()).stack_size(8 << 20).spawn(run_command) {
        Ok(thread) => thread.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic)),
        Err(_) => run_command(),
    }
}

fn run_command() -> ExitCode {
    // If a shell is requesting completions, this prints them and exits.
    clap_complete::CompleteEnv::with_factory(crate::cli::grammar).complete();
    let cli = usage_errors::parse(shell::mistakes::after_usage);
    #[cfg(feature = "programs")]
    cli.consent.grant();
    #[cfg(feature = "programs")]
    if matches!(
        cli.command,
        Command::List(_) | Command::Show(_) | Command::Explain(_) | Command::New(_) | Command::Lint(_)
    ) {
        programs::consent::only_read();
    }
    let mut command = cli.command;
    let result = std::panic::catch_unwind(move || {
        command.complete_overrides()?;
        if command.is_campaign() { dev_build::with_hint(|| dispatch(command)) } else { dispatch(command) }
    });
    target::report_copies();
    let lacks_files = deferred_errors::report();
    let code = match result {
        Ok(Ok(_)) if lacks_files => ExitCode::from(2),
        Ok(Ok(code)) => code,
        Ok(Err(error)) => error.report_with(
            &std::panic::catch_unwind(AssertUnwindSafe(|| shell::mistakes::after(&error)))
                .unwrap_or_default(),
        ),
        Err(panic) => report_panic(&panic_message(&*panic)),
    };
    error_document::print();
    code
}

/// Says whose fault a panic is, and returns the exit code. The panic hook has already printed the message and location.
fn report_panic(message: &str) -> ExitCode {
    let advice = match error::panic_blame() {
        ours if program() == "squall" => format!("this is {ours}; please report it with the command you ran"),
        either => format!("the run panicked, which is {either}; the message above says where"),
    };
    say!("squall: {advice}");
    ErrorDetails::plain(&format!("panic: {message}\n{advice}")).record();
    ExitCode::from(3)
}

fn dispatch(command: Command) -> Result<ExitCode, CliError> {
    match command {
        Command::Run(args) => run::run(&args),
        Command::Play(args) => play::play(&args),
        Command::Grade(args) => run::grade::grade(&args),
        Command::Explore(args) => explore::explore(&args),
        #[cfg(feature = "programs")]
        Command::Test(args) => test::test(&args),
        Command::Compare(args) => compare::compare(&args),
        Command::Advise(args) => advise::advise(&args),
        Command::Sweep(args) => sweep::sweep(&args),
        Command::Metastable(args) => limits::metastable::metastable(&args),
        Command::Capacity(args) => limits::capacity::capacity(&args),
        Command::Check(args) => check::run(&args),
        #[cfg(feature = "services")]
        Command::Import(args) => import::import(&args),
        #[cfg(feature = "services")]
        Command::Validate(args) => import::validate::validate(&args),
        Command::Merge(args) => merge::merge(&args),
        Command::Replay(args) => replay::replay(&args),
        Command::Export(args) => export::export(&args),
        Command::Hunt(args) => with_jobs(args.jobs, || hunt::run(&args)),
        Command::Cluster(args) => cluster::cluster(&args),
        Command::Shrink(args) => shrink::run(&args),
        Command::Diagnose(args) => with_jobs(args.jobs, || diagnose::run(&args)),
        #[cfg(feature = "programs")]
        Command::Debug(args) => replay::debug::debug(&args),
        Command::Lint(args) => lint::lint(&args),
        Command::List(args) => list::list(&args),
        Command::Schema(args) => shell::schema::schema(&args),
        Command::Show(args) => show::show(&args),
        Command::Explain(args) => explain::explain(&args),
        Command::New(args) => new::new(&args),
        Command::Report(args) => run::report::report(&args),
        Command::Completions(args) => shell::completions::completions(&args),
        Command::Man => shell::man::man(),
    }
}
