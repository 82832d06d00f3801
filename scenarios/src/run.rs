//! One run: scenario and seed in, outcome out.

use std::sync::Arc;

use checks::metrics::{self, Metrics};
use checks::steady::{Course, course};
use checks::verdict::Verdict;
use serde_json::{Value, json};
use sim_core::any::AnyNode;
use sim_core::change::Change;
use sim_core::lists::CollectVec as _;
use sim_core::observer::Watcher;
use sim_core::peer::Peer;
use sim_core::terminology::Roles;
use sim_core::time::Time;

use crate::cut;
use crate::drive;
use crate::judge;
use crate::limits::{self, Pulse};
use crate::load::{Loaded, stretch};
use crate::panics::{Panic, catch};
use crate::replicas::Looks;
use crate::schema::{CheckSpec, Expect, Scenario};

pub use crate::judge::CheckResult;
pub use sim_core::fault::WITHOUT_TARGET;
pub use sim_core::history::History;
pub use sim_core::record::{Injection, Record};

/// What to do besides running.
#[derive(Clone, Copy, Debug, Default)]
pub struct RunOptions {
    /// Leave the checks out; for timing the engine alone.
    pub unchecked: bool,
}

/// What a run came to.
#[derive(Clone, Debug)]
pub struct Outcome {
    /// What the run left.
    pub record: Record,
    /// What each check said, in the scenario's order.
    pub checks: Vec<CheckResult>,
    /// The metrics, by name.
    pub metrics: Metrics,
    /// Whether the checks said what the scenario expects of a single run.
    pub as_expected: bool,
}

impl Outcome {
    /// That this run passes the check with which most seeds are expected to fail, in words.
    #[must_use]
    pub fn seldom_passed(&self, loaded: &Loaded) -> Option<String> {
        let Expect::Violates { check, share: (least, most) } = &loaded.scenario.expect else { return None };
        let passed = |own: &CheckResult| own.name == *check && own.verdict == Verdict::Pass;
        let is_rare = least.get() > 0.5 && !loaded.changed && self.checks.iter().any(passed);
        is_rare.then(|| format!("but \"{check}\" is expected to fail on {} of seeds", stretch(*least, *most)))
    }

    pub(crate) fn of(loaded: &Loaded, mut record: Record, options: &RunOptions) -> Outcome {
        let scenario = &loaded.scenario;
        Roles::store(&scenario.model.get().terminology(), &mut record);
        if let Some(panic) = Panic::of(&record) {
            return Outcome::of_panic(loaded, record, &panic);
        }
        if let Some(limit) = limits::reached(scenario, &record) {
            // Half a run proves nothing, and its metrics are those of another length.
            record = limits::ended(record);
            let mut checks = judge::undecided(scenario, "the run ended early, at a limit");
            checks.push(limit);
            return Outcome { record, checks, metrics: Metrics::default(), as_expected: false };
        }
        let metrics = metrics::compute_for_load(&record, &judge::phases(scenario), judge::load(scenario));
        let checks = if options.unchecked { Vec::new() } else { judge::judge(scenario, &record, &metrics) };
        let as_expected = judge::as_expected(scenario.judged(), &loaded.expects(), &checks);
        Outcome { record, checks, metrics, as_expected }
    }

    fn of_panic(loaded: &Loaded, record: Record, panic: &Panic) -> Outcome {
        let mut checks = judge::undecided(&loaded.scenario, "the run ended early, in a panic");
        checks.push(panic.result(&record));
        Outcome { record, checks, metrics: Metrics::default(), as_expected: false }
    }

    /// `pass`, `fail` or `unknown`: the worst of the checks.
    #[must_use]
    pub fn verdict(&self) -> &'static str {
        judge::worst(&self.checks)
    }

    /// The operation that a failed check's story ends with, by its `invoked_index`.
    #[must_use]
    pub fn blamed(&self) -> Option<u64> {
        self.told().last()
    }

    /// The operations of the first failed check whose story has any, by their `invoked_index`; it ends with the last.
    pub(crate) fn told(&self) -> impl Iterator<Item = u64> {
        let mut stories = self.checks.iter().filter_map(|check| match &check.verdict {
            checks::verdict::Verdict::Fail(witness) => Some(witness.entries.as_slice()),
            _ => None,
        });
        let entries = &self.record.history.entries;
        let story = stories.find(|story| !story.is_empty()).unwrap_or_default();
        story.iter().filter_map(|place| Some(entries.get(*place)?.invoked_index))
    }

    /// All keys of which a check by keys is violated, where there are several and its witness shows one.
    #[must_use]
    pub fn violated_keys(&self, loaded: &Loaded) -> Option<String> {
        let failed =
            |check: &&CheckResult| check.name == CheckSpec::Linearizable.name() && check.verdict.is_fail();
        self.checks.iter().find(failed)?;
        judge::violated_keys(&loaded.scenario.clients, &self.record)
    }

    /// The changes that did not apply, each with the reason: the scenario has become another one since.
    #[must_use]
    pub fn unapplied(&self, loaded: &Loaded) -> Vec<String> {
        let Scenario { faults, changes, .. } = &loaded.scenario;
        let has = |is: &dyn Fn(&Injection) -> bool| self.record.faults.iter().any(is);
        let ids = loaded.scenario.fault_ids();
        let applied = |(place, change): &(usize, &Change)| match change {
            Change::End { fault, at } => {
                has(&|own| ids.get(own.line) == Some(fault) && own.until == Some(Time::ZERO + *at))
            }
            _ => has(&|own| own.line == faults.len() + place),
        };
        let missing = changes.iter().enumerate().filter(|change| !applied(change));
        let line = |(place, change): (usize, &Change)| match change {
            Change::Reseed { from, .. } => {
                format!("changes[{place}] did not apply: the run ended before {from}")
            }
            Change::End { fault, at } => {
                format!("changes[{place}] did not apply: no fault of line {fault} was in force at {at}")
            }
            Change::Timeout { node, at } => {
                format!("changes[{place}] did not apply: {node} had no timer at {at}")
            }
            Change::Drop { from, to, kind, number }
            | Change::Deliver { from, to, kind, number, .. }
            | Change::Delay { from, to, kind, number, .. }
            | Change::Duplicate { from, to, kind, number, .. } => {
                format!(
                    "changes[{place}] did not apply: {from} sent {to} fewer than {number} \"{kind}\" messages"
                )
            }
        };
        missing.map(line).collect_vec()
    }

    /// The fault lines that never struck, in words.
    #[must_use]
    pub fn idle_faults(&self, loaded: &Loaded) -> Vec<String> {
        let struck = |place: usize| self.record.faults.iter().any(|fault| fault.line == place);
        let idle = (0..loaded.scenario.faults.len()).filter(|place| !struck(*place));
        idle.map(|place| format!("faults[{place}] never struck")).collect_vec()
    }

    /// The marks that a scenario's `Sometimes` wants and that this run never made.
    #[must_use]
    pub fn never_fired(&self) -> Vec<&str> {
        let unseen = self.checks.iter().filter(|check| check.verdict.word() == "unknown");
        unseen.filter_map(|check| check.name.strip_prefix("sometimes ")).collect_vec()
    }

    /// The document that `run --json` prints.
    #[must_use]
    pub fn to_json(&self) -> Value {
        let record = &self.record;
        let name = |peer: &Peer| record.name_of(*peer);
        let faults: Vec<Value> = record
            .faults
            .iter()
            .map(|fault| {
                json!({
                    "fault": fault.fault,
                    "at_ns": fault.at.0,
                    "until_ns": fault.until.map(|until| until.0),
                    "targets": fault.targets.iter().map(name).collect_vec(),
                    "detail": fault.detail,
                    "line": fault.line,
                    "no_effect": fault.no_effect(),
                })
            })
            .collect_vec();
        json!({
            "schema": 1,
            "scenario": record.scenario,
            "scenario_hash": record.scenario_hash,
            "seed": record.seed,
            "version": crate::version::VERSION,
            "fingerprint": record.fingerprint.to_string(),
            "events": record.events,
            "simulated_ns": record.ended.0,
            "verdict": self.verdict(),
            "as_expected": self.as_expected,
            "checks": self.checks.iter().map(check_json).collect_vec(),
            "metrics": self.metrics,
            "marks": sorted(&record.marks),
            "faults": faults,
            "steady": course(record).map(|course| match course {
                Course::Steady { from, mean_ms, half_width_ms } => {
                    json!({ "from_ns": from.0, "latency_ms_mean": mean_ms, "half_width_ms": half_width_ms })
                }
                Course::Drifting => Value::Bool(false),
            }),
        })
    }
}

/// A check's result in JSON; a violation with its witness.
pub(crate) fn check_json(check: &CheckResult) -> Value {
    let mut value = json!({ "name": check.name, "verdict": check.verdict.word(), "detail": check.detail });
    if let checks::verdict::Verdict::Fail(witness) = &check.verdict {
        value["witness"] = json!({
            "anomaly": witness.anomaly,
            "headline": witness.headline,
            "story": witness.story,
            "entries": witness.entries,
            "edges": witness.edges.iter().map(|e| json!({"from": e.from, "to": e.to, "why": e.why})).collect_vec(),
        });
    }
    value
}

/// By name, so that the order in which marks were first made does not show.
pub(crate) fn sorted(marks: &indexmap::IndexMap<String, u64>) -> indexmap::IndexMap<String, u64> {
    let mut marks = marks.clone();
    marks.sort_unstable_keys();
    marks
}

/// Runs a scenario once. A panic in the model unwinds, unless the scenario is that of a capsule: see [`attempt`].
#[must_use]
pub fn run(loaded: &Loaded, seed: u64, options: &RunOptions) -> Outcome {
    Outcome::of(loaded, record(loaded, seed, None), options)
}

/// Runs a scenario once. A panic ends the run and fails the check [`panics::CHECK`](crate::panics::CHECK).
#[must_use]
pub fn attempt(loaded: &Loaded, seed: u64) -> Outcome {
    or_panic(loaded, seed, || run(loaded, seed, &RunOptions::default()))
}

/// The outcome of `run`, or else that of its panic. Only a second run finds the node and the time, so runs without a panic pay
/// nothing. The panic counts even if it was in a check, or if the second run does not repeat it.
fn or_panic(loaded: &Loaded, seed: u64, run: impl FnOnce() -> Outcome) -> Outcome {
    catch(run).unwrap_or_else(|panic| {
        let record = catch(|| until_panic(loaded, seed)).unwrap_or_default();
        Outcome::of_panic(loaded, named(loaded, record), &panic)
    })
}

fn until_panic(loaded: &Loaded, seed: u64) -> Record {
    drive::drive_until_panic(&loaded.scenario, loaded.scenario.model.get(), seed, Time::NEVER, None)
}

/// Whether a panic is a result of this scenario's runs. A capsule may have been stored for its panic.
pub(crate) fn reports_panics(loaded: &Loaded) -> bool {
    loaded.seed.is_some()
}

/// Runs a scenario once; `pulse` shows other threads how far it is.
#[must_use]
pub fn run_with_pulse(loaded: &Loaded, seed: u64, options: &RunOptions, pulse: &Arc<Pulse>) -> Outcome {
    Outcome::of(loaded, record(loaded, seed, Some(pulse)), options)
}

/// The part of a run that was there when a pulse's holder ended it.
#[derive(Clone, Debug)]
pub struct Part {
    /// The scenario with a limit of events: a run of it ends at the same event on any machine.
    pub loaded: Loaded,
    /// What such a run comes to.
    pub outcome: Outcome,
}

/// The same as [`run_with_pulse`], and the part of a run that the pulse's holder ended. The outcome has nothing of it, for it
/// would be another on each machine.
#[must_use]
pub fn run_in_part(
    loaded: &Loaded,
    seed: u64,
    options: &RunOptions,
    pulse: &Arc<Pulse>,
) -> (Outcome, Option<Part>) {
    let record = record(loaded, seed, Some(pulse));
    let (events, ..) = pulse.read();
    let Some(part) = cut::part(loaded, &record, events) else {
        return (Outcome::of(loaded, record, options), None);
    };
    let bare = Record { violation: record.violation.clone(), ..limits::named(&record) };
    let outcome = Outcome::of(loaded, bare, options);
    let why = limits::ended_part(&part.scenario, &record, events);
    let mut ended = Outcome::of(&part, named(&part, limits::at_events(record)), options);
    for check in ended.checks.iter_mut().filter(|check| check.name == limits::CHECK) {
        (check.verdict, check.detail) = (Verdict::Unknown(why.clone()), why.clone());
    }
    (outcome, Some(Part { loaded: part, outcome: ended }))
}

fn record(loaded: &Loaded, seed: u64, pulse: Option<&Arc<Pulse>>) -> Record {
    let whole = || drive::whole(&loaded.scenario, seed, pulse);
    if !reports_panics(loaded) {
        return named(loaded, whole());
    }
    let record = catch(whole).unwrap_or_else(|panic| {
        let record = until_panic(loaded, seed);
        // The panic counts even if the second run does not repeat it.
        let repeated = Panic::of(&record).and(record.violation.clone());
        let violation = repeated.unwrap_or_else(|| panic.violation(record.ended, Peer::node(0)));
        Record { violation: Some(violation), ..record }
    });
    named(loaded, record)
}

/// The record of a run with the scenario's name.
pub(crate) fn named(loaded: &Loaded, record: Record) -> Record {
    Record { scenario: loaded.name.clone(), scenario_hash: loaded.hash.clone(), ..record }
}

/// The same as [`attempt`], under an observer.
pub(crate) fn run_watched(loaded: &Loaded, seed: u64, observer: &mut dyn Watcher<AnyNode>) -> Outcome {
    let scenario = &loaded.scenario;
    or_panic(loaded, seed, || {
        let record = drive::drive(scenario, scenario.model.get(), seed, Time::NEVER, Some(observer));
        Outcome::of(loaded, named(loaded, record), &RunOptions::default())
    })
}

/// Runs a scenario once without judging it; answers the messages that its links lost or duplicated too.
pub(crate) fn run_noting(loaded: &Loaded, seed: u64) -> (Record, Vec<Change>) {
    let (scenario, mut looks) = (&loaded.scenario, Looks::of(&loaded.scenario).noting());
    let (world, _) =
        drive::drive_to_panic(scenario, scenario.model.get(), seed, Time::NEVER, (None, &mut looks));
    let noted = world.noted_messages();
    (world.finish(), noted)
}
