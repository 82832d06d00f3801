//! Shrinks on other threads, so that `--max-time` and Ctrl-C end the command at once, however long a run takes.

use std::cell::Cell;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{RecvTimeoutError, channel};
use std::time::{Duration, Instant};

use bugs::shrink::{STEPS, ShrinkProgress, Shrunk, SmallestSoFar, shrink_into};
use scenarios::format::schema::Scenario;
use scenarios::format::validated::ValidScenario;
use scenarios::runner::parallel::with_jobs;
use sim_core::Load;
use sim_core::types::number::counted;

use super::ShrinkArgs;
use crate::cli::error::{CliError, cli_error};
use crate::cli::signals::on_ctrl_c_with;
use crate::terminal::progress_format::{Update, now};

/// Time between two looks at the clock and the signal.
const POLL: Duration = Duration::from_millis(50);
/// Minimum time between two saves, and between two lines about smaller runs.
const UPDATE: Duration = Duration::from_secs(1);

/// The way in which shrinking ended.
pub(super) enum Ended {
    /// There is a result. `is_interrupted` is true after a signal.
    Shrunk { shrunk: Box<Shrunk>, is_interrupted: bool },
    /// The run does not fail, for this reason.
    NoFailure(String),
    /// A signal came before the first run ended.
    TooEarly,
}

/// Shrinks until that finishes, the time of `--max-time` is over or a signal arrives. Meanwhile passes the smallest run so
/// far to `save`, so that even a killed process leaves a result. `--max-time` waits for the first run.
pub(super) fn shrink_in_background(
    args: &ShrinkArgs,
    loaded: ValidScenario,
    seed: u64,
    started: Instant,
    save: &dyn Fn(&Shrunk),
) -> Result<Ended, CliError> {
    let signal = on_ctrl_c_with("stopping with the smallest run so far")?;
    let shared = Arc::new((AtomicBool::new(false), SmallestSoFar::default()));
    let (sender, receiver) = channel();
    let (check, jobs, theirs) = (args.check.clone(), args.jobs, Arc::clone(&shared));
    let work = move || {
        let (stop, so_far) = &*theirs;
        let shrink = || shrink_into(&loaded, seed, check.as_deref(), &printer(started), stop, so_far);
        // After a stop, nobody may be listening.
        let _ = sender.send(with_jobs(jobs, shrink));
    };
    let worker = std::thread::Builder::new().spawn(work);
    let worker = worker.map_err(|error| cli_error(format!("cannot start a thread: {error}")))?;
    let ((stop, so_far), mut saved) = (&*shared, started);
    loop {
        let received = receiver.recv_timeout(POLL);
        let is_interrupted = signal.load(Ordering::Relaxed);
        let shrunk = match received {
            Ok(Ok(shrunk)) => Some(shrunk),
            Ok(Err(reason)) => return Ok(Ended::NoFailure(reason)),
            Err(RecvTimeoutError::Disconnected) => {
                std::panic::resume_unwind(worker.join().expect_err("only a panic sends nothing"))
            }
            // The runs in progress have had one interval to end.
            Err(RecvTimeoutError::Timeout) if stop.load(Ordering::Relaxed) => so_far.get(),
            Err(RecvTimeoutError::Timeout) => None,
        };
        match shrunk {
            Some(shrunk) => return Ok(Ended::Shrunk { shrunk: Box::new(shrunk), is_interrupted }),
            None if is_interrupted && stop.load(Ordering::Relaxed) => return Ok(Ended::TooEarly),
            None => {}
        }
        if is_interrupted || args.time.is_some_and(|time| started.elapsed() >= time.into()) {
            stop.store(true, Ordering::Relaxed);
        } else if args.out.is_some() && saved.elapsed() >= UPDATE {
            so_far.take_new().iter().for_each(save);
            saved = now();
        }
    }
}

/// Returns a function that prints the shrinker's progress.
fn printer(started: Instant) -> impl Fn(ShrinkProgress<'_>) {
    let printed: Cell<Option<Instant>> = Cell::new(None);
    let steps_done = Cell::new(0);
    let emit = |done: usize, text: &str| {
        Update { done: done as u64, total: Some(STEPS.len() as u64), unit: "steps", text }.emit_json();
    };
    move |progress| match progress {
        ShrinkProgress::Step(step) => {
            let took = started.elapsed().as_secs_f64();
            let text = format!("{took:.0} s, step {} of {}: {}", step + 1, STEPS.len(), STEPS[step]);
            say!("squall: {text}");
            emit(step, &text);
            steps_done.set(step);
            printed.set(None);
        }
        ShrinkProgress::Smaller(_) if printed.get().is_some_and(|at| at.elapsed() < UPDATE) => {}
        ShrinkProgress::Smaller(smaller) => {
            let text = describe_size(smaller);
            say!("squall:   {text}");
            emit(steps_done.get(), &text);
            printed.set(Some(now()));
        }
    }
}

/// Summarizes a scenario's size for progress messages: nodes, operations, faults and duration.
fn describe_size(scenario: &Scenario) -> String {
    let steps = scenario.clients.iter().map(|group| match &group.load {
        Load::Script(steps) => Some(steps.len()),
        _ => None,
    });
    let operations = match steps.sum::<Option<usize>>() {
        Some(count) => counted(count as u64, "operation"),
        None => "a workload".into(),
    };
    let (nodes, faults) = (scenario.cluster.nodes, scenario.faults.len());
    let (nodes, faults) = (counted(u64::from(nodes), "node"), counted(faults as u64, "fault line"));
    format!("{nodes}, {operations}, {faults}, {}", scenario.run.duration)
}
