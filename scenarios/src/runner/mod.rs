//! Runs one scenario with one seed and evaluates its checks and metrics.
//!
//! Every run starts from a [`RunRequest`]. [`run`] and [`attempt`] abbreviate the commonest requests.
//!
//! Submodules also replay and record a run, check its determinism, and catch a model's panics.

pub mod caveats;
pub mod convergence_sampler;
pub mod deadlines;
pub(crate) mod deadlocks;
pub mod determinism;
pub mod driver;
mod dyn_model;
pub mod failure;
pub mod interrupt;
pub mod involved;
pub mod knobs;
#[cfg(test)]
mod laws;
pub mod links;
pub(crate) mod malloc_warmup;
pub mod objectives;
pub mod panics;
pub mod parallel;
pub(crate) mod probe;
pub mod recording;
pub mod replay;
pub mod runtime;
mod truncated_run;
pub mod verdicts;

use checks::metric::unfinished::Measured;
use checks::metric::{self, Metrics};
use checks::stats::warm_up::{SteadyState, steady_state};
use checks::verdict::Verdict;
use serde_json::{Value, json};
use sim_core::faults::intervention::Change;
use sim_core::records::Abort;
use sim_core::records::terminology::Roles;
use sim_core::{Peer, Time};

use crate::format::limits;
use crate::format::schema::{CheckSpec, Expect, Scenario};
use crate::format::validated::ValidScenario;
use caveats::Caveat;
use panics::Panic;
use verdicts::expectation::format_range;

pub use sim_core::records::{Injection, Record};

pub use driver::request::{Panics, RunRequest};
pub use driver::running::Run;
pub use truncated_run::PartialRun;
pub use verdicts::CheckResult;

/// Options for a single run.
#[derive(Clone, Copy, Debug, Default)]
pub struct RunOptions {
    /// Skips the checks, to benchmark the engine alone.
    pub unchecked: bool,
}

/// The result of a run: its record, check results and metrics.
#[derive(Clone, Debug)]
pub struct Outcome {
    /// Everything recorded during the run.
    pub record: Record,
    /// Result of each check, in scenario order.
    pub checks: Vec<CheckResult>,
    /// The metrics, by name.
    pub metrics: Metrics,
    /// True if the verdicts match what the scenario expects of a single run.
    pub as_expected: bool,
    /// The checks that lack evidence, if nothing else keeps the run from being as expected.
    pub untested: Vec<String>,
    /// The upper bound of each metric that unfinished work makes uncertain. The metric itself is the lower bound.
    pub upper_bounds: Metrics,
    /// The facts that limit the verdicts and the metrics.
    pub caveats: Vec<Caveat>,
}

impl Outcome {
    /// Returns a note if this run passed a check that the scenario expects most seeds to fail.
    #[must_use]
    pub fn rare_pass_note(&self, loaded: &ValidScenario) -> Option<String> {
        let Expect::Violates { check, share: (min, max) } = &loaded.scenario.expect else { return None };
        let passed = |result: &CheckResult| result.name == *check && result.verdict == Verdict::Pass;
        let is_rare = min.get() > 0.5 && !loaded.changed && self.checks.iter().any(passed);
        is_rare
            .then(|| format!("but \"{check}\" is expected to fail on {} of seeds", format_range(*min, *max)))
    }

    /// Judges a run. If the scenario has unknown numbers, that takes further runs at the ends of their ranges.
    pub fn of(loaded: &ValidScenario, record: Record, options: &RunOptions) -> Outcome {
        let mut outcome = Outcome::at_stated_values(loaded, record, options);
        let is_whole = !outcome.metrics.is_empty();
        if loaded.needs_evidence && is_whole && verdicts::ranges::weigh(loaded, &mut outcome) {
            (outcome.as_expected, outcome.untested) = (false, Vec::new());
        }
        outcome
    }

    /// Judges a run for a study, which tries the ranges of unknown numbers itself.
    pub(crate) fn at_stated_values(loaded: &ValidScenario, record: Record, options: &RunOptions) -> Outcome {
        let mut outcome = Outcome::judged(loaded, record, options);
        outcome.caveats.extend(loaded.warnings.iter().cloned().map(Caveat::Setting));
        outcome
    }

    fn judged(loaded: &ValidScenario, mut record: Record, options: &RunOptions) -> Outcome {
        let scenario = &loaded.scenario;
        Roles::store(&scenario.model.get().terminology(), &mut record);
        record.methods = scenario.model.get().methods();
        // An observer must not change the record, and only it learns of the seed's delays.
        record.task_delays = scenario.runtime.delays.as_ref().map_or(0, |_| record.task_delays);
        if let Some(panic) = Panic::of(&record) {
            return Outcome::of_panic(loaded, record, &panic);
        }
        if let Some(mut detail) = limits::reached(scenario, &record) {
            detail.extend(driver::long_lists::advice(scenario, &record));
            let mut caveats = caveats::of_escapes(&record);
            caveats.extend(record.limit().map(|_| Caveat::Limit { reason: detail.clone() }));
            let is_of_policy = record.abort == Some(Abort::Policy);
            caveats.extend(is_of_policy.then(|| Caveat::PolicyError { reason: detail.clone() }));
            let limit = CheckResult::unknown(limits::CHECK, detail);
            let reason = if is_of_policy { "the run ended early" } else { "the run ended early, at a limit" };
            // A partial run proves nothing, and its metrics are not comparable with those of full runs.
            record = limits::reproducible_record(record);
            let mut checks = verdicts::undecided(scenario, reason);
            checks.push(limit);
            return Outcome { caveats, ..Outcome::cut_short(record, checks) };
        }
        if let Some(broken) = verdicts::program::broken(scenario, &record) {
            let mut checks = verdicts::undecided(scenario, "the run ended early");
            // The check has the evidence. Stories and charts quote a violation as one sentence.
            record.violation.iter_mut().for_each(|violation| violation.detail.clone_from(&broken.detail));
            // The capsule of a crash allows any share, and its run exits with 1.
            let least = |share: (sim_core::Ratio, sim_core::Ratio)| {
                if broken.name == models::interface::external::CHECK { share.0 } else { share.1 }
            };
            let is_expected = matches!(loaded.expects(), Expect::Violates { check, share }
                if check == broken.name && broken.verdict.is_fail() && least(share).get() > 0.0);
            verdicts::program::put(broken, &mut checks);
            #[cfg(feature = "programs")]
            verdicts::program::excuse_refusals(&record, &mut checks);
            return Outcome { as_expected: is_expected, ..Outcome::cut_short(record, checks) };
        }
        Outcome::of_whole_run(loaded, record, options)
    }

    fn of_whole_run(loaded: &ValidScenario, mut record: Record, options: &RunOptions) -> Outcome {
        let scenario = &loaded.scenario;
        let mut measured =
            metric::measure(&record, &verdicts::phases(scenario), verdicts::load_interval(scenario));
        measured.metrics.retain(|name, _| scenario.has_metric(name));
        record.expand_last_reads();
        for name in scenario.requested_metrics() {
            measure_on_request(scenario, &record, name, &mut measured);
        }
        let Measured { metrics, upper_bounds, unfinished } = measured;
        let mut caveats = caveats::of_run(scenario, &record, unfinished);
        if options.unchecked {
            return Outcome {
                metrics,
                as_expected: true,
                upper_bounds,
                caveats,
                ..Outcome::cut_short(record, Vec::new())
            };
        }
        let mut checks = verdicts::run_checks(scenario, &record, (&metrics, &upper_bounds));
        let mut lacking = verdicts::doubts::vacuous(scenario, (&record, &metrics), &checks, &caveats);
        verdicts::program::judge_readiness(scenario, &record, &mut checks, &mut caveats);
        match verdicts::program::stuck(scenario, &record) {
            Some(stuck) => verdicts::program::put(stuck, &mut checks),
            None => caveats.extend(verdicts::program::caveats(scenario, &record)),
        }
        verdicts::doubts::weigh(scenario, (&record, &metrics), &mut checks, &mut caveats);
        if loaded.needs_evidence {
            lacking.extend(verdicts::doubts::withdraw(scenario, &mut checks, &caveats));
        }
        #[cfg(feature = "programs")]
        if scenario.model.external().is_some() {
            caveats.extend(verdicts::program::lapses(&record, &checks));
            verdicts::program::excuse_refusals(&record, &mut checks);
        }
        let (as_expected, untested) = verdicts::rule::judge(scenario, &loaded.expects(), &checks, lacking);
        Outcome { record, checks, metrics, as_expected, untested, upper_bounds, caveats }
    }

    /// Returns a metric by its full name, and measures it now if the scenario did not ask for it.
    #[must_use]
    pub fn metric(&self, scenario: &Scenario, name: &str) -> Option<f64> {
        let mut measured = Measured { metrics: self.metrics.clone(), ..Measured::default() };
        if !self.metrics.is_empty() {
            measure_on_request(scenario, &self.record, name, &mut measured);
        }
        measured.metrics.get(name).copied()
    }

    fn of_panic(loaded: &ValidScenario, record: Record, panic: &Panic) -> Outcome {
        let mut checks = verdicts::undecided(&loaded.scenario, "the run ended early, in a panic");
        checks.push(panic.result(&record));
        Outcome { caveats: caveats::of_escapes(&record), ..Outcome::cut_short(record, checks) }
    }

    /// Returns the outcome of a run that has no metrics, because it did not reach its end.
    pub fn cut_short(record: Record, checks: Vec<CheckResult>) -> Outcome {
        let (metrics, untested, upper_bounds, caveats) = Default::default();
        Outcome { record, checks, metrics, as_expected: false, untested, upper_bounds, caveats }
    }

    /// Returns the worst verdict of any check: `pass`, `fail` or `unknown`. Without checks it is `unknown`, unless the
    /// code has its own assertions.
    #[must_use]
    pub fn verdict(&self) -> &'static str {
        if self.checks.is_empty() && self.caveats.contains(&Caveat::OnlyAssertions) {
            return Verdict::Pass.word();
        }
        checks::verdict::worst(self.checks.iter().map(|check| &check.verdict))
    }

    /// Returns whether the run differs from its expectation by more than a lack of evidence.
    #[must_use]
    pub fn is_unexpected(&self) -> bool {
        !self.as_expected && self.untested.is_empty()
    }

    /// Returns the sentence of each caveat that the checks do not state already.
    #[must_use]
    pub fn caveat_sentences(&self, scenario: &Scenario) -> Vec<String> {
        caveats::beside(scenario, &self.caveats, &self.checks)
    }

    /// Returns the `invoked_index` of the offending operation, which is the last of the operations that demonstrate a
    /// failed check.
    #[must_use]
    pub fn blamed(&self) -> Option<u64> {
        self.witness_operations().last()
    }

    /// Returns the `invoked_index` of each operation in the first non-empty witness of a failed check. The offending
    /// operation is last.
    pub(crate) fn witness_operations(&self) -> impl Iterator<Item = u64> {
        let mut stories = self.checks.iter().filter_map(|check| match &check.verdict {
            checks::verdict::Verdict::Fail(witness) => Some(witness.entries.as_slice()),
            _ => None,
        });
        let entries = &self.record.history.entries;
        let story = stories.find(|story| !story.is_empty()).unwrap_or_default();
        story.iter().filter_map(|index| Some(entries.get(*index)?.invoked_index))
    }

    /// Lists all keys that violate linearizability, if there are several. The witness shows only one key.
    #[must_use]
    pub fn violated_keys(&self, loaded: &ValidScenario) -> Option<String> {
        let failed =
            |check: &&CheckResult| check.name == CheckSpec::Linearizable.name() && check.verdict.is_fail();
        self.checks.iter().find(failed)?;
        verdicts::violated_keys(&loaded.scenario.clients, &self.record)
    }

    /// Returns a message for each of the scenario's `interventions` that never took effect, usually because the scenario was
    /// edited after the change was recorded.
    #[must_use]
    pub fn unapplied(&self, loaded: &ValidScenario) -> Vec<String> {
        let Scenario { faults, interventions, .. } = &loaded.scenario;
        let has = |is: &dyn Fn(&Injection) -> bool| self.record.faults.iter().any(is);
        let ids = loaded.scenario.fault_ids();
        let applied = |(index, change): &(usize, &Change)| match change {
            Change::End { fault, at } => has(&|injection| {
                ids.get(injection.line) == Some(fault) && injection.until == Some(Time::ZERO + *at)
            }),
            _ => has(&|injection| injection.line == faults.len() + index),
        };
        let missing = interventions.iter().enumerate().filter(|change| !applied(change));
        let line = |(index, change): (usize, &Change)| match change {
            Change::Reseed { from, .. } => {
                format!("interventions[{index}] did not apply: the run ended before {from}")
            }
            Change::End { fault, at } => {
                format!("interventions[{index}] did not apply: no fault of line {fault} was in force at {at}")
            }
            Change::Timeout { node, at } => {
                format!("interventions[{index}] did not apply: {node} had no timer at {at}")
            }
            Change::Drop { from, to, kind, number }
            | Change::Deliver { from, to, kind, number, .. }
            | Change::Delay { from, to, kind, number, .. }
            | Change::Duplicate { from, to, kind, number, .. } => {
                format!(
                    "interventions[{index}] did not apply: {from} sent {to} fewer than {number} \"{kind}\" messages"
                )
            }
        };
        missing.map(line).collect()
    }

    /// Returns the JSON document that `run --json` prints.
    #[must_use]
    pub fn to_json(&self) -> Value {
        let record = &self.record;
        let name = |peer: &Peer| record.name_of(*peer);
        let faults: Vec<Value> = record
            .faults
            .iter()
            .map(|fault| {
                json!({
                    "fault": fault.fault.name(),
                    "at_ns": fault.at.0,
                    "until_ns": fault.until.map(|until| until.0),
                    "targets": fault.targets.iter().map(name).collect::<Vec<_>>(),
                    "detail": fault.description(),
                    "line": fault.line,
                    "no_effect": fault.no_effect.as_deref(),
                })
            })
            .collect();
        // JSON writes an infinite bound as null.
        let bounds = |(name, max): (&String, &f64)| {
            (name.clone(), json!({ "min": self.metrics.get(name), "max": max }))
        };
        json!({
            "schema": 1,
            "scenario": record.scenario,
            "scenario_hash": record.scenario_hash,
            "seed": record.seed,
            "version": crate::format::build_id::VERSION,
            "fingerprint": record.fingerprint.to_string(),
            "events": record.events,
            "simulated_ns": record.ended.0,
            "verdict": self.verdict(),
            "as_expected": self.as_expected,
            "checks": self.checks.iter().map(check_json).collect::<Vec<_>>(),
            "caveats": self.caveats.iter().map(Caveat::to_json).collect::<Vec<_>>(),
            "metrics": self.metrics,
            "bounds": self.upper_bounds.iter().map(bounds).collect::<serde_json::Map<_, _>>(),
            "marks": sorted(&record.marks),
            "faults": faults,
            "steady": steady_state(record).map(|course| match course {
                SteadyState::Steady { from, mean_ms, half_width_ms } => {
                    json!({ "from_ns": from.0, "latency_ms_mean": mean_ms, "half_width_ms": half_width_ms })
                }
                SteadyState::Drifting => Value::Bool(false),
            }),
        })
    }
}

fn measure_on_request(scenario: &Scenario, record: &Record, name: &str, measured: &mut Measured) {
    if scenario.may_measure(name) {
        let load = verdicts::load_interval(scenario);
        metric::on_request::measure(name, record, &verdicts::phases(scenario), &load, measured);
    }
}

/// Encodes a check result as JSON, including the witness of a failure.
pub(crate) fn check_json(check: &CheckResult) -> Value {
    let mut value = json!({ "name": check.name, "verdict": check.verdict.word(), "detail": check.detail });
    if let checks::verdict::Verdict::Fail(witness) = &check.verdict {
        value["witness"] = json!({
            "anomaly": witness.anomaly,
            "headline": witness.headline,
            "story": witness.story,
            "entries": witness.entries,
            "edges": witness.edges.iter().map(|e| json!({"from": e.from, "to": e.to, "why": e.why})).collect::<Vec<_>>(),
        });
    }
    value
}

/// Sorts marks by name, so that output does not depend on the order of their first occurrence.
pub(crate) fn sorted(marks: &indexmap::IndexMap<String, u64>) -> indexmap::IndexMap<String, u64> {
    let mut marks = marks.clone();
    marks.sort_unstable_keys();
    marks
}

/// Runs a scenario once. A panic in the model propagates, unless the scenario came from a capsule.
#[must_use]
pub fn run(loaded: &ValidScenario, seed: u64, options: &RunOptions) -> Outcome {
    Outcome::of(loaded, RunRequest::new(loaded, seed).record(), options)
}

/// Runs a scenario once. A panic ends the run and fails the check [`panics::CHECK`].
#[must_use]
pub fn attempt(loaded: &ValidScenario, seed: u64) -> Outcome {
    RunRequest::new(loaded, seed).attempt()
}

/// Sets the scenario's name and hash in a record.
pub fn with_scenario_id(loaded: &ValidScenario, mut record: Record) -> Record {
    (record.scenario, record.scenario_hash) = (loaded.name.clone(), loaded.hash.clone());
    record
}
