//! Evaluates a scenario's checks on a run's record. `doubts` withdraws the passes without grounds, and `rule` judges the run.

pub mod deadlock;
pub mod doubts;
mod evidence;
pub(crate) mod expectation;
pub mod faults;
mod initial;
mod order;
pub mod program;
pub(crate) mod ranges;
pub mod rule;

use std::ops::Range;

use checks::consistency::audit::Trail;
use checks::consistency::weak::sessions::{self, Guarantee};
use checks::consistency::weak::{agreement, convergence, durability, lost_update, staleness};
use checks::consistency::workloads::consumed::{self, DeliveryGuarantee};
use checks::consistency::workloads::retained::{self, Retention};
use checks::consistency::workloads::{delivery, effects};
use checks::consistency::{linearizability, vacuity};
use checks::histories::KeyNames;
use checks::histories::key_names::NamedHistory;
use checks::metric::{Metrics, Phases};
use checks::properties::bounds::{self, Goal};
use checks::properties::custom::Finished;
use checks::properties::{self, liveness};
use checks::query::keys;
use checks::verdict::{self, DetailedVerdict, Verdict, Witness, unknown};
use serde::Serialize;
use sim_core::clients::ClientConfig;
use sim_core::records::Record;
use sim_core::{Entry, SimDuration, Time, Value};

use crate::format::object_model::object_model;
use crate::format::schema::{CheckClass, CheckSpec, Scenario};
use crate::format::unsupported_calls;
use crate::syntax::nearest;

/// Number of search states after which the linearizability check gives up. Exploring that many takes a few seconds.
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

impl CheckResult {
    #[must_use]
    pub fn unknown(name: &str, reason: String) -> CheckResult {
        CheckResult { name: name.into(), verdict: Verdict::Unknown(reason.clone()), detail: reason }
    }

    /// Makes the verdict unknown.
    pub(crate) fn withdraw(&mut self, reason: String) {
        *self = CheckResult::unknown(&self.name, reason);
    }
}

/// Returns the times at which the run's faults heal, its quiet period begins and its clients stop.
pub fn phases(scenario: &Scenario) -> Phases {
    let run = &scenario.run;
    let schedule = run.schedule();
    Phases {
        heal_at: Time::ZERO + schedule.heal_at,
        calm_from: Time::ZERO + (run.duration + run.recovery),
        stop_at: Time::ZERO + schedule.stop_at,
    }
}

/// Returns the interval during which the scenario's clients generate load.
pub fn load_interval(scenario: &Scenario) -> Range<Time> {
    let stop_at = scenario.run.schedule().stop_at;
    let start = scenario.clients.iter().map(|group| group.start).min().unwrap_or_default();
    let stop = scenario.clients.iter().map(|group| group.stop.unwrap_or(stop_at)).max().unwrap_or(stop_at);
    Time::ZERO + start..Time::ZERO + stop.min(stop_at)
}

/// Evaluates all of a scenario's checks on a finished run.
pub fn run_checks(
    scenario: &Scenario,
    record: &Record,
    (metrics, upper_bounds): (&Metrics, &Metrics),
) -> Vec<CheckResult> {
    let phases = phases(scenario);
    let contract = scenario
        .all_checks()
        .any(CheckSpec::reads_audit_trail)
        .then(|| scenario.model.get().contract())
        .flatten();
    let trail = contract.as_ref().map(|contract| Trail::new(record, contract));
    let result = |check: &CheckSpec| {
        let (verdict, detail) = if let Some(judged) =
            trail.as_ref().and_then(|trail| audit(scenario, check, trail))
        {
            judged
        } else if check.class() == CheckClass::Values && !scenario.model.get().constants().values {
            unknown(format!("nothing to check: {} returns no values to clients", scenario.model.name()))
        } else if (matches!(check, CheckSpec::Live(_)) || check.is_liveness()) && record.violation.is_some() {
            unknown("the run stopped early because the model violated an invariant")
        } else {
            with_upper_bound(
                check,
                run_check(scenario, check, record, &phases, metrics),
                metrics,
                upper_bounds,
            )
        };
        CheckResult { name: check.name(), verdict, detail }
    };
    let unsupported = unsupported_calls::unsupported_in_run(scenario, &record.history)
        .map(|reason| CheckResult::unknown(unsupported_calls::CHECK, reason));
    let mut results = scenario.all_checks().map(result).chain(unsupported).collect();
    deadlock::report(scenario, record, &mut results);
    results
}

/// Returns an `Unknown` result for every check, for a run that ended too early to evaluate.
pub(crate) fn undecided(scenario: &Scenario, reason: &str) -> Vec<CheckResult> {
    scenario.all_checks().map(|check| CheckResult::unknown(&check.name(), reason.into())).collect()
}

fn run_check(
    scenario: &Scenario,
    check: &CheckSpec,
    record: &Record,
    phases: &Phases,
    metrics: &Metrics,
) -> DetailedVerdict {
    let (history, names) = (&record.history, KeyNames::of_run(record.clients.len()));
    let named = NamedHistory::new(history, &names);
    let clients = &scenario.clients;
    let session = |guarantee| {
        let verdict = sessions::check(named, guarantee, &Value::Nil);
        let verdict = vacuity::unless_vacuous(verdict, || vacuity::session_vacuity(history, guarantee));
        verdict::told(verdict, "no violation in any session")
    };
    match check {
        CheckSpec::ReadYourWrites => session(Guarantee::ReadYourWrites),
        CheckSpec::MonotonicReads => session(Guarantee::MonotonicReads),
        CheckSpec::MonotonicWrites => session(Guarantee::MonotonicWrites),
        CheckSpec::WritesFollowReads => session(Guarantee::WritesFollowReads),
        CheckSpec::NoStaleReads => fresh(named),
        CheckSpec::Converges(after) => {
            verdict::told(convergence::check(named, *after), "reads agree once writes have settled")
        }
        CheckSpec::ReplicasConverge(within) => {
            verdict::told(agreement::check(record, *within), "all replicas converged")
        }
        CheckSpec::Durable(after) => {
            verdict::told(durability::check_run(record, *after), "no lost or resurrected writes")
        }
        CheckSpec::NoLostUpdates(after) => {
            verdict::told(lost_update::check(named, *after, &Value::Nil), "no write was lost")
        }
        CheckSpec::Delivery { after, pipelined, retention, retention_records, compacted } => {
            let age = retention.map(Retention::For);
            let keeps = age.into_iter().chain(retention_records.map(Retention::Newest));
            delivered(record, *after, *pipelined, keeps.chain(compacted.then_some(Retention::Latest)))
        }
        CheckSpec::Consumed { after, may_repeat, may_lose } => effect(record, *after, *may_repeat, *may_lose),
        CheckSpec::Effects { after, may_repeat } => atomic_effects(record, *after, *may_repeat),
        CheckSpec::Linearizable => linearizable(clients, record),
        CheckSpec::Sequential => order::check_sequential(clients, history, search_options(record)),
        CheckSpec::Causal => order::check_causal(clients, history, &search_options(record)),
        CheckSpec::CausalMemory => order::check_causal_memory(clients, history, &search_options(record)),
        CheckSpec::Invariants => invariants(scenario, record),
        CheckSpec::Available(min) => properties::available(record, metrics, min.get()),
        CheckSpec::Live(min) => properties::live(record, metrics, phases, min.get()),
        CheckSpec::Recovers(within) => properties::recovers(record, phases, *within),
        CheckSpec::Commits(within) => liveness::commits(record, *within),
        CheckSpec::CatchesUp(within) => liveness::catches_up(record, *within),
        CheckSpec::Learns(within) => liveness::learns(record, *within),
        CheckSpec::Latency { share, below } => properties::latency(record, share.get(), *below),
        CheckSpec::Objective { share, within, degraded_counts_as_failure, period } => {
            let goal = Goal { share: share.get(), within: *within, full: *degraded_counts_as_failure };
            bounds::objective_over(record, &goal, *period)
        }
        CheckSpec::Share { from, until, min, max } => {
            bounds::share(record, *from, *until, (min.get(), max.get()))
        }
        CheckSpec::Metric(name, min, max) => {
            let judged = bounds::metric_of_run(record, phases, metrics, name, (*min, *max));
            if metrics.contains_key(name) { judged } else { with_nearest(judged, name, metrics) }
        }
        CheckSpec::Count(mark, min, max) => bounds::count(record, mark, (*min, *max)),
        CheckSpec::StableLeader(max) => properties::steady(record, *max),
        CheckSpec::Reaches(mark) => properties::reaches(record, mark),
        CheckSpec::Sometimes(mark) => properties::sometimes(record, mark),
        CheckSpec::Own(custom) => custom.judge(&Finished::new(record, metrics, *phases)),
    }
}

/// Withdraws the verdict of a check on a metric if unfinished work could change it.
fn with_upper_bound(
    check: &CheckSpec,
    judged: DetailedVerdict,
    metrics: &Metrics,
    upper_bounds: &Metrics,
) -> DetailedVerdict {
    let (name, required) = match check {
        CheckSpec::Metric(name, min, max) => (name.as_str(), (*min, *max)),
        CheckSpec::Available(min) => ("availability", (min.get(), 1.0)),
        CheckSpec::Live(min) => ("availability_calm", (min.get(), 1.0)),
        _ => return judged,
    };
    match metrics.get(name).zip(upper_bounds.get(name)) {
        Some((min, max)) => bounds::throughout(judged, (*min, *max), required),
        None => judged,
    }
}

/// Evaluates a check on the audit trail. Returns `None` for a check that does not read it.
fn audit(scenario: &Scenario, check: &CheckSpec, trail: &Trail<'_>) -> Option<DetailedVerdict> {
    Some(match *check {
        _ if check.reads_audit_trail() && !scenario.is_audited() => unknown(
            "nothing to check: this model records no facts in a cluster with `versions`; remove `cluster.versions`",
        ),
        CheckSpec::Durable(after) => trail.check_durable(after),
        CheckSpec::Effects { after, may_repeat } => trail.check_effects(after, may_repeat),
        CheckSpec::Consumed { after, may_repeat, may_lose } => {
            trail.check_consumed(&DeliveryGuarantee { after, may_repeat, may_lose })
        }
        CheckSpec::ReadYourWrites => trail.check_own_writes(),
        _ => return None,
    })
}

fn fresh(named: NamedHistory<'_>) -> DetailedVerdict {
    let none = staleness::Bound { versions: Some(0), time: None };
    let verdict = staleness::check(named, none, &Value::Nil);
    let verdict = vacuity::unless_vacuous(verdict, || vacuity::freshness_vacuity(named.history));
    verdict::told(verdict, "no read missed a completed write")
}

/// Checks that a log neither lost, duplicated nor reordered records, allowing for the retention rules in `keeps`.
fn delivered(
    record: &Record,
    after: SimDuration,
    pipelined: bool,
    keeps: impl Iterator<Item = Retention>,
) -> DetailedVerdict {
    let clients = pipelined.then_some(record.clients.len() as u32);
    let keeps: Vec<Retention> = keeps.collect();
    let verdict = if keeps.is_empty() {
        delivery::check_run(record, after, clients)
    } else {
        retained::check_run(record, after, clients, &keeps)
    };
    verdict::told(verdict, "no record lost, duplicated or out of order")
}

/// Checks that consumers applied each record's effect as the delivery guarantee requires.
fn effect(record: &Record, after: SimDuration, may_repeat: bool, may_lose: bool) -> DetailedVerdict {
    let promise = DeliveryGuarantee { after, may_repeat, may_lose };
    verdict::told(consumed::check_run(record, &promise), "no effect lost, repeated or out of order")
}

fn atomic_effects(record: &Record, after: SimDuration, may_repeat: bool) -> DetailedVerdict {
    let verdict = effects::check_run(record, after, may_repeat);
    verdict::told(verdict, "every effect is in all places or in none")
}

/// Adds a "did you mean" suggestion to the result for a metric that the run lacks.
fn with_nearest(judged: DetailedVerdict, name: &str, metrics: &Metrics) -> DetailedVerdict {
    match nearest(name, metrics.keys().map(String::as_str)) {
        Some(near) => unknown(format!("{}; did you mean \"{near}\"?", judged.1)),
        None => judged,
    }
}

fn invariants(scenario: &Scenario, record: &Record) -> DetailedVerdict {
    let Some(violation) = &record.violation else {
        if scenario.model.get().constants().has_invariants {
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

fn search_options(record: &Record) -> linearizability::Options {
    let names = KeyNames::of_run(record.clients.len());
    let initial = initial::value(&record.history);
    linearizability::Options { configurations_max: CONFIGURATIONS_MAX, names, initial, ..Default::default() }
}

/// Lists the keys whose operations are not linearizable, if there are several. The check's own result shows only one
/// key.
pub(crate) fn violated_keys(clients: &[ClientConfig], record: &Record) -> Option<String> {
    let (object, options) = (object_model(clients).ok()?, search_options(record));
    keys::not_linearizable(&record.history, object, &options)
}

fn linearizable(clients: &[ClientConfig], record: &Record) -> DetailedVerdict {
    let object = match object_model(clients) {
        Ok(object) => object,
        Err(reason) => return unknown(reason),
    };
    let options = search_options(record);
    let history = &record.history;
    let verdict = linearizability::check(history, object, &options);
    let verdict = vacuity::unless_vacuous(verdict, || vacuity::linearizability_vacuity(history));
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
        Verdict::Unknown(reason) => reason.clone(),
    };
    (verdict, detail)
}
