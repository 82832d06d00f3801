//! Evaluates a scenario's checks on a run's record and compares the verdicts with the scenario's expectations.

use std::ops::Range;

use checks::Named;
use checks::bounds::{self, Goal};
use checks::check::Finished;
use checks::evidence;
use checks::foreign::keys;
use checks::format::KeyNames;
use checks::linearizability;
use checks::metrics::{Metrics, Phases};
use checks::property::{self, Judged};
use checks::verdict::{self, Verdict, Witness, unknown};
use checks::weak::sessions::{self, Guarantee};
use checks::weak::{agreement, convergence, durability, staleness, updates};
use checks::workloads::consumed::{self, Promise};
use checks::workloads::retained::{self, Keeps};
use checks::workloads::{delivery, effects};
use serde::Serialize;
use sim_core::client::ClientConfig;
use sim_core::client::workload::Ask;
use sim_core::history::Entry;
use sim_core::lists::CollectVec as _;
use sim_core::record::Record;
use sim_core::time::{Span, Time};
use sim_core::value::Value;

use crate::schema::{CheckSpec, Expect, Scenario};
use crate::text::nearest;
use crate::workload;

/// Number of configurations after which the linearizability search gives up. Amounts to a few seconds.
const CONFIGURATIONS_MAX: u64 = 5_000_000;

/// The result of one check on one run.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct CheckResult {
    /// Name of the check, such as `linearizable`.
    pub name: String,
    /// The verdict. A failure includes a witness.
    pub verdict: Verdict,
    /// One-line explanation of the verdict.
    pub detail: String,
}

/// Returns the times at which the run's faults heal, its quiet period begins and its clients stop.
pub(crate) fn phases(scenario: &Scenario) -> Phases {
    let run = &scenario.run;
    let schedule = run.schedule();
    Phases {
        heal_at: Time::ZERO + schedule.heal_at,
        calm_from: Time::ZERO + (run.duration + run.settle),
        stop_at: Time::ZERO + schedule.stop_at,
    }
}

/// Returns the interval during which the scenario's clients generate load.
pub(crate) fn load(scenario: &Scenario) -> Range<Time> {
    let stop_at = scenario.run.schedule().stop_at;
    let start = scenario.clients.iter().map(|group| group.start).min().unwrap_or_default();
    let stop = scenario.clients.iter().map(|group| group.stop.unwrap_or(stop_at)).max().unwrap_or(stop_at);
    Time::ZERO + start..Time::ZERO + stop.min(stop_at)
}

/// Evaluates all of a scenario's checks on a finished run.
pub(crate) fn judge(scenario: &Scenario, record: &Record, metrics: &Metrics) -> Vec<CheckResult> {
    let phases = phases(scenario);
    let result = |check: &CheckSpec| {
        let (verdict, detail) = if judges_values(check) && !scenario.model.get().facts().values {
            unknown(format!("nothing to check: {} returns no values to clients", scenario.model.name()))
        } else {
            one(scenario, check, record, &phases, metrics)
        };
        CheckResult { name: check.name(), verdict, detail }
    };
    let unsupported = workload::objection(scenario, &record.history).map(|why| {
        let (verdict, detail) = unknown(why);
        CheckResult { name: workload::CHECK.into(), verdict, detail }
    });
    scenario.judged().map(result).chain(unsupported).collect()
}

/// Returns an `Unknown` result for every check, for a run that ended too early to evaluate.
pub(crate) fn undecided(scenario: &Scenario, why: &str) -> Vec<CheckResult> {
    let result = |check: &CheckSpec| CheckResult {
        name: check.name(),
        verdict: Verdict::Unknown(why.to_string()),
        detail: why.to_string(),
    };
    scenario.judged().map(result).collect_vec()
}

fn one(
    scenario: &Scenario,
    check: &CheckSpec,
    record: &Record,
    phases: &Phases,
    metrics: &Metrics,
) -> Judged {
    if matches!(check, CheckSpec::Live(_) | CheckSpec::Recovers(_)) && record.violation.is_some() {
        return unknown("the run stopped early because the model violated an invariant");
    }
    let (history, names) = (&record.history, KeyNames::of_run(record.clients.len()));
    let named = Named::new(history, &names);
    let session = |guarantee| {
        let verdict = sessions::check(named, guarantee, &Value::Nil);
        let verdict = evidence::grounded(verdict, || evidence::of_sessions(history, guarantee));
        verdict::told(verdict, "no violation in any session")
    };
    match check {
        CheckSpec::ReadYourWrites => session(Guarantee::ReadYourWrites),
        CheckSpec::MonotonicReads => session(Guarantee::MonotonicReads),
        CheckSpec::MonotonicWrites => session(Guarantee::MonotonicWrites),
        CheckSpec::WritesFollowReads => session(Guarantee::WritesFollowReads),
        CheckSpec::Fresh => fresh(named),
        CheckSpec::Converges(after) => {
            verdict::told(convergence::check(named, *after), "reads agree once writes have settled")
        }
        CheckSpec::Agrees(within) => {
            verdict::told(agreement::check(record, *within), "all replicas converged")
        }
        CheckSpec::Durable(after) => {
            verdict::told(durability::check_run(record, *after), "no lost or resurrected writes")
        }
        CheckSpec::Updates(after) => {
            verdict::told(updates::check(named, *after, &Value::Nil), "no lost updates")
        }
        CheckSpec::Delivery { after, pipelined, retention, retention_records, compacted } => {
            let age = retention.map(Keeps::For);
            let keeps = age.into_iter().chain(retention_records.map(Keeps::Newest));
            delivered(record, *after, *pipelined, keeps.chain(compacted.then_some(Keeps::Latest)))
        }
        CheckSpec::Consumed { after, may_repeat, may_lose } => effect(record, *after, *may_repeat, *may_lose),
        CheckSpec::Effects { after, repeats } => in_places(record, *after, *repeats),
        CheckSpec::Linearizable => linearizable(&scenario.clients, record),
        CheckSpec::Invariants => invariants(scenario, record),
        CheckSpec::Available(least) => property::available(record, metrics, least.get()),
        CheckSpec::Live(least) => property::live(record, metrics, phases, least.get()),
        CheckSpec::Recovers(within) => property::recovers(record, phases, *within),
        CheckSpec::Latency { share, below } => property::latency(record, share.get(), *below),
        CheckSpec::Objective { share, within, full, period } => {
            let goal = Goal { share: share.get(), within: *within, full: *full };
            bounds::objective_over(record, &goal, *period)
        }
        CheckSpec::Share { from, until, least, most } => {
            bounds::share(record, *from, *until, (least.get(), most.get()))
        }
        CheckSpec::Metric(name, least, most) => {
            let judged = bounds::metric_of_run(record, phases, metrics, name, (*least, *most));
            if metrics.contains_key(name) { judged } else { with_nearest(judged, name, metrics) }
        }
        CheckSpec::Count(mark, least, most) => bounds::count(record, mark, (*least, *most)),
        CheckSpec::Steady(most) => property::steady(record, *most),
        CheckSpec::Reaches(mark) => property::reaches(record, mark),
        CheckSpec::Sometimes(mark) => property::sometimes(record, mark),
        CheckSpec::Own(own) => own.judge(&Finished::new(record, metrics, *phases)),
    }
}

fn fresh(named: Named<'_>) -> Judged {
    let none = staleness::Bound { versions: Some(0), time: None };
    let verdict = staleness::check(named, none, &Value::Nil);
    let verdict = evidence::grounded(verdict, || evidence::of_freshness(named.history));
    verdict::told(verdict, "no read missed a completed write")
}

/// Returns whether a check compares the values that clients wrote and read.
fn judges_values(check: &CheckSpec) -> bool {
    matches!(
        check,
        CheckSpec::Linearizable
            | CheckSpec::ReadYourWrites
            | CheckSpec::MonotonicReads
            | CheckSpec::MonotonicWrites
            | CheckSpec::WritesFollowReads
            | CheckSpec::Fresh
            | CheckSpec::Converges(_)
            | CheckSpec::Updates(_)
    )
}

/// Checks that a log neither lost, duplicated nor reordered records, allowing for the retention rules in `keeps`.
fn delivered(record: &Record, after: Span, pipelined: bool, keeps: impl Iterator<Item = Keeps>) -> Judged {
    let clients = pipelined.then_some(record.clients.len() as u32);
    let keeps: Vec<Keeps> = keeps.collect_vec();
    let verdict = if keeps.is_empty() {
        delivery::check_run(record, after, clients)
    } else {
        retained::check_run(record, after, clients, &keeps)
    };
    verdict::told(verdict, "no record lost, duplicated or out of order")
}

/// Checks that consumers applied each record's effect as the delivery guarantee requires.
fn effect(record: &Record, after: Span, may_repeat: bool, may_lose: bool) -> Judged {
    let promise = Promise { after, may_repeat, may_lose };
    verdict::told(consumed::check_run(record, &promise), "no effect lost, repeated or out of order")
}

fn in_places(record: &Record, after: Span, repeats: bool) -> Judged {
    let verdict = effects::check_run(record, after, repeats);
    verdict::told(verdict, "every effect is in all places or in none")
}

/// Adds a "did you mean" suggestion to the result for a metric that the run lacks.
fn with_nearest(judged: Judged, name: &str, metrics: &Metrics) -> Judged {
    match nearest(name, metrics.keys().map(String::as_str)) {
        Some(near) => unknown(format!("{}; did you mean \"{near}\"?", judged.1)),
        None => judged,
    }
}

fn invariants(scenario: &Scenario, record: &Record) -> Judged {
    let Some(violation) = &record.violation else {
        if scenario.model.get().facts().has_invariants {
            return (Verdict::Pass, "all invariants held at every step".into());
        }
        return unknown(format!("nothing to check: {} states no invariants", scenario.model.name()));
    };
    let node = record
        .nodes
        .get(violation.node.index())
        .map_or_else(|| violation.node.to_string(), |n| n.name.clone());
    let headline = format!("{} (at {}, {node})", violation.detail, violation.at);
    let line = format!("{}: {headline}", violation.property);
    let witness = Witness { anomaly: violation.property.clone(), headline, ..Witness::default() };
    (Verdict::Fail(Box::new(witness)), line)
}

fn search(record: &Record) -> linearizability::Options {
    let names = KeyNames::of_run(record.clients.len());
    linearizability::Options { configurations_max: CONFIGURATIONS_MAX, names, ..Default::default() }
}

/// Lists the keys whose operations are not linearizable, if there are several. The witness shows only one key.
pub(crate) fn violated_keys(clients: &[ClientConfig], record: &Record) -> Option<String> {
    let (object, options) = (object(clients).ok()?, search(record));
    keys::violated(&record.history, &options.names, |part| {
        linearizability::decide(part, object, &options).word() == "fail"
    })
}

fn linearizable(clients: &[ClientConfig], record: &Record) -> Judged {
    let object = match object(clients) {
        Ok(object) => object,
        Err(why) => return unknown(why),
    };
    let options = search(record);
    let history = &record.history;
    let verdict = linearizability::check(history, object, &options);
    let verdict = evidence::grounded(verdict, || evidence::of_answers(history));
    let detail = match &verdict {
        Verdict::Pass => {
            let (operations, keys) = (history.entries.len(), linearizability::objects(history));
            let objects = if keys == 1 { "object" } else { "objects" };
            let idle = |entry: &Entry| entry.operation.call.is_read_only() || entry.is_failed();
            let weak = history.entries.iter().all(idle);
            let reads =
                history.entries.iter().any(|entry| entry.is_ok() && entry.operation.call.is_read_only());
            let weak = match (weak, reads) {
                (true, _) => "; no writes, so all reads show the initial state",
                (_, false) => "; no reads, so only the replies to writes were checked",
                _ => "",
            };
            format!("{operations} operations on {keys} {objects}{weak}")
        }
        Verdict::Fail(witness) => witness.headline.clone(),
        Verdict::Unknown(why) => why.clone(),
    };
    (verdict, detail)
}

/// Infers the object type for the linearizability check from the clients' operations.
pub(crate) fn object(clients: &[ClientConfig]) -> Result<linearizability::Model, String> {
    use linearizability::Model;
    let asks = || {
        let lines = clients.iter().flat_map(|group| &group.mix.operations);
        lines.filter(|(_, weight)| *weight > 0.0).map(|(ask, _)| *ask)
    };
    type Fits = fn(Ask) -> bool;
    let kinds: [(Model, Fits); 6] = [
        (Model::KeyValue, |ask| matches!(ask, Ask::Read | Ask::Write | Ask::Cas | Ask::Delete | Ask::Append)),
        (Model::Set, |ask| matches!(ask, Ask::Read | Ask::Insert | Ask::Remove)),
        (Model::Counter, |ask| matches!(ask, Ask::Read | Ask::Increment | Ask::Decrement)),
        (Model::Queue, |ask| matches!(ask, Ask::Enqueue | Ask::Dequeue)),
        (Model::Mutex, |ask| matches!(ask, Ask::Acquire | Ask::Release | Ask::Lock)),
        (Model::MultiRegister, |ask| matches!(ask, Ask::TxnWrite { .. })),
    ];
    kinds.iter().find(|(_, fits)| asks().all(fits)).map(|(model, _)| *model).ok_or_else(|| {
        "linearizability applies to one kind of object; these clients mix operations of several kinds, or append in \
         transactions. Remove the check or change the workload"
            .to_string()
    })
}

/// Returns the worst verdict of the checks: `fail`, then `unknown`, then `pass`.
pub(crate) fn worst(checks: &[CheckResult]) -> &'static str {
    let words = || checks.iter().map(|check| check.verdict.word());
    ["fail", "unknown"].into_iter().find(|word| words().any(|own| own == *word)).unwrap_or("pass")
}

/// Returns whether a run's verdicts match the scenario's expectation.
///
/// A check that is expected to fail on only some seeds may pass or fail. If it is allowed to always pass and does pass,
/// `Reaches` checks may fail, since the run need not reach the bug.
pub(crate) fn as_expected<'s>(
    specs: impl Iterator<Item = &'s CheckSpec>,
    expect: &Expect,
    checks: &[CheckResult],
) -> bool {
    if checks.last().is_some_and(|check| check.name == workload::CHECK && check.verdict.word() == "unknown") {
        return false;
    }
    let is_cured = matches!(expect, Expect::Violates { check, share } if share.0.get() == 0.0
        && checks.iter().any(|own| own.name == *check && own.verdict == Verdict::Pass));
    checks.iter().zip(specs).all(|(result, spec)| match (expect, &result.verdict) {
        (Expect::Violates { check, share }, verdict) if *check == result.name => match verdict {
            Verdict::Pass => share.0.get() < 1.0,
            Verdict::Fail(_) => share.1.get() > 0.0,
            Verdict::Unknown(_) => false,
        },
        (_, Verdict::Pass) => true,
        (_, Verdict::Unknown(_)) => {
            // A model without invariants does not make the run unexpected.
            matches!(spec, CheckSpec::Sometimes(_) | CheckSpec::Invariants)
                || stopped_by_expectation(expect, checks)
        }
        (_, Verdict::Fail(_)) => is_cured && matches!(spec, CheckSpec::Reaches(_)),
    })
}

/// Returns whether an expected invariant violation ended the run, which leaves the other checks inconclusive.
fn stopped_by_expectation(expect: &Expect, checks: &[CheckResult]) -> bool {
    let expected = |name: &str| matches!(expect, Expect::Violates { check, .. } if check == name);
    checks.iter().any(|check| check.name == "invariants" && check.verdict.is_fail() && expected(&check.name))
}
