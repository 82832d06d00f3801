//! Detects nondeterministic models by repeating a run.
//!
//! `events` compares the events delivered to the nodes, and `handlers` compares the effects that they produce. The
//! first run records a small summary of each event. A repetition stops at the first event that differs.

mod events;
mod handlers;

use std::fmt;
use std::ops::Range;

use sim_core::records::Record;

use crate::format::capsule::Capsule;
use crate::format::limits;
use crate::format::schema::{Scenario, registry};
use crate::format::validated::ValidScenario;
use crate::runner::panics::catch;
use crate::runner::runtime::warmed;
use crate::runner::{Panics, RunRequest, attempt};
pub use events::Difference;
use events::{Comparer, Recorder};
use handlers::{DivergentCall, HandlerLog};

/// Maximum number of events that [`sample`] compares. Bounds the time and memory that the check adds to a campaign.
const SAMPLE_EVENTS: u64 = 1_000_000;
/// The same for a model of processes, whose runs are repeated once.
const EXTERNAL_SAMPLE_EVENTS: u64 = 400;
/// Short runs are repeated until they total this many events. One repetition is not enough: a two-key `HashMap`
/// iterates in the same order half the time.
const REPEAT_EVENTS: u64 = 100_000;
/// Minimum and maximum number of repetitions.
const REPEATS: (u64, u64) = (2, 12);
/// Number of handler calls that a run logs as text.
const WINDOW: usize = 2_000;
/// Stack size of the repetition thread, equal to that of a main thread on Linux.
const STACK_BYTES: usize = 8 << 20;

const CAUSES: &str = "\
usual causes, in a handler or in state that an earlier handler stored:
  the iteration order of a HashMap or HashSet: use BTreeMap, BTreeSet or IndexMap
  the wall clock (Instant::now, SystemTime::now): use ctx.now()
  system randomness (thread_rng, rand::rng, random UUIDs): use ctx.rng()
  statics, thread-locals and global counters: keep the state in the node
  addresses, thread IDs and process IDs, also as sort keys: use ctx.me() or a counter";

const RUNTIME_CAUSES: &str = "\
usual causes in async code:
  a static that changes, such as a counter or a cache: keep the state in the node's tasks
  a real thread, file or socket: use spawn_blocking, squall_tokio::fs and squall_tokio::net
  addresses, thread IDs, task IDs, and generators seeded from them, as in ahash and fastrand: use node.rng()
  outside Linux, also std's clocks, rand::rng and HashMap: use tokio::time, node.rng() and BTreeMap";

const EXTERNAL_CAUSES: &str = "\
the program is not deterministic. Squall controls its clocks, threads and the system's random numbers, but not:
  files outside its own folder that change, or that it writes: use the current folder
  the processor's own random numbers (rdrand, rdseed, rndr): ask the operating system";

/// Evidence that runs of one scenario and seed differ. It prints as a report with the usual causes.
#[derive(Clone, Debug)]
pub struct Nondeterminism {
    scenario: String,
    seed: u64,
    evidence: Box<Evidence>,
    causes: &'static str,
}

#[derive(Clone, Debug)]
enum Evidence {
    /// A handler produced different effects from the same input.
    Handler(DivergentCall),
    /// An event differs, although all handlers before it agreed.
    Event(Difference),
    /// A failure did not reproduce, but further repetitions agree with each other.
    Finding(String),
}

impl fmt::Display for Nondeterminism {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "nondeterminism: two runs of {} with seed {} differ", self.scenario, self.seed)?;
        match &*self.evidence {
            Evidence::Handler(culprit) => write!(f, "{culprit}")?,
            Evidence::Event(difference) => writeln!(
                f,
                "{difference}\nall handlers had equal effects until then: check `Model::groups`, `Node::message_bytes` and \
                 `Node::resets`"
            )?,
            Evidence::Finding(difference) => writeln!(
                f,
                "{difference}\nfurther runs agree in every handler: look for state that outlives a run, a value that differs \
                 between processes, or a check that is not deterministic"
            )?,
        }
        f.write_str(self.causes)
    }
}

impl std::error::Error for Nondeterminism {}

/// Runs a scenario twice with the same seed and compares the events.
///
/// # Errors
/// Returns the first event that differs.
pub fn check(loaded: &ValidScenario, seed: u64) -> Result<(), Difference> {
    Baseline::new(loaded, seed, 0..0).repeat().1.map_or(Ok(()), Err)
}

/// Repeats a run, on this thread and on another, and compares every event and the effects of every handler.
///
/// # Errors
/// The runs differ.
pub fn verify(loaded: &ValidScenario, seed: u64) -> Result<(), Nondeterminism> {
    conclude(loaded, seed, evidence(loaded, seed))
}

/// Like [`verify`], but checks only the first million events. Skips built-in models, which Squall's tests cover.
///
/// # Errors
/// The runs differ.
pub fn sample(loaded: &ValidScenario, seed: u64) -> Result<(), Nondeterminism> {
    if registry::is_built_in(&loaded.scenario.model) || !is_repeatable(&loaded.scenario) {
        return Ok(());
    }
    let mut limited = ValidScenario::bare(loaded.scenario.clone());
    let events = &mut limited.scenario.run.limits.events;
    let sampled =
        if loaded.scenario.model.external().is_some() { EXTERNAL_SAMPLE_EVENTS } else { SAMPLE_EVENTS };
    *events = Some(events.map_or(sampled, |limit| limit.min(sampled)));
    conclude(loaded, seed, evidence(&limited, seed))
}

/// Replays a capsule once to confirm that it has the same fingerprint and fails the same check.
///
/// # Errors
/// The failure did not reproduce. The error names the nondeterministic handler, if further runs can identify it.
pub fn confirm(capsule: &Capsule) -> Result<(), Nondeterminism> {
    let Capsule { loaded, seed, .. } = capsule;
    if !is_repeatable(&loaded.scenario) {
        return Ok(());
    }
    let outcome = attempt(loaded, *seed);
    // A run that this machine cannot finish says nothing about the model.
    if outcome.checks.iter().any(|check| check.name == limits::CHECK) {
        return Ok(());
    }
    let fails =
        |name: &String| outcome.checks.iter().any(|check| check.name == *name && check.verdict.is_fail());
    let again = outcome.record.fingerprint;
    let difference = match (&capsule.check, capsule.fingerprint) {
        (Some(check), _) if !fails(check) => {
            format!("\"{check}\" failed in the first run, but not in the second")
        }
        (_, Some(first)) if first != again => format!("the fingerprint was {first}, and then {again}"),
        _ => return Ok(()),
    };
    conclude(loaded, *seed, evidence(loaded, *seed).or(Some(Evidence::Finding(difference))))
}

fn conclude(loaded: &ValidScenario, seed: u64, evidence: Option<Evidence>) -> Result<(), Nondeterminism> {
    let Some(evidence) = evidence else { return Ok(()) };
    let causes = match &loaded.scenario.model {
        _ if !is_repeatable(&loaded.scenario) => "the programs run on the wall clock, where no run repeats",
        model if model.external().is_some() => EXTERNAL_CAUSES,
        model if model.runtime().is_some() => RUNTIME_CAUSES,
        _ => CAUSES,
    };
    Err(Nondeterminism { scenario: loaded.name.clone(), seed, evidence: Box::new(evidence), causes })
}

/// Returns false if the scenario's programs run on the wall clock, which promises no equal runs.
#[must_use]
pub fn is_repeatable(scenario: &Scenario) -> bool {
    scenario.model.external().is_none_or(|model| model.unrepeatable().is_none())
}

/// Returns the first difference between a run and its repetitions, with the effects as text if possible.
fn evidence(loaded: &ValidScenario, seed: u64) -> Option<Evidence> {
    let search = |window| {
        // Ignore a panic before the first event: the normal run reports it.
        catch(|| Baseline::new(loaded, seed, window).search()).ok().flatten()
    };
    let found = search(0..WINDOW)?;
    match &found {
        Evidence::Handler(culprit) if !culprit.has_text() => {
            search(culprit.position - WINDOW / 2..culprit.position + WINDOW / 2).or(Some(found))
        }
        _ => Some(found),
    }
}

/// The first run, against which repetitions are compared.
struct Baseline<'a> {
    loaded: &'a ValidScenario,
    seed: u64,
    window: Range<usize>,
    events: Recorder,
    handlers: HandlerLog,
    record: Record,
}

impl<'a> Baseline<'a> {
    fn new(loaded: &'a ValidScenario, seed: u64, window: Range<usize>) -> Baseline<'a> {
        let (record, (events, mut handlers)) = warmed(&loaded.scenario, &mut || {
            let mut both = (Recorder::default(), HandlerLog::new(window.clone()));
            (RunRequest::new(loaded, seed).panics(Panics::Record).observer(&mut both).record(), both)
        });
        handlers.finish(&record);
        Baseline { loaded, seed, window, events, handlers, record }
    }

    /// Runs once more, and returns the first handler and the first event that differ.
    fn repeat(&self) -> (Option<DivergentCall>, Option<Difference>) {
        let mut both = (Comparer::new(&self.events), HandlerLog::new(self.window.clone()));
        let record =
            RunRequest::new(self.loaded, self.seed).panics(Panics::Record).observer(&mut both).record();
        let (events, mut handlers) = both;
        handlers.finish(&record);
        (self.handlers.first_divergence(&handlers, &self.record), events.difference())
    }

    /// Repeats the run until it diverges or the repetitions are used up. Every second repetition uses a new thread, to
    /// vary stack addresses and thread-locals.
    fn search(&self) -> Option<Evidence> {
        let repeats = (REPEAT_EVENTS / self.record.events.max(1)).clamp(REPEATS.0, REPEATS.1);
        let repeats = if self.loaded.scenario.model.external().is_some() { 1 } else { repeats };
        (0..repeats).find_map(|number| {
            let elsewhere = if number % 2 == 1 { self.repeat_on_new_thread() } else { None };
            let (culprit, difference) = elsewhere.unwrap_or_else(|| self.repeat());
            culprit.map(Evidence::Handler).or(difference.map(Evidence::Event))
        })
    }

    fn repeat_on_new_thread(&self) -> Option<(Option<DivergentCall>, Option<Difference>)> {
        std::thread::scope(|scope| {
            let thread = std::thread::Builder::new().stack_size(STACK_BYTES);
            thread.spawn_scoped(scope, || self.repeat()).ok()?.join().ok()
        })
    }
}
