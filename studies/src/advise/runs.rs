//! Executes a study's runs: load tests, failure tests, and the audit of the recommended candidate.
//!
//! The results for one candidate and seed are merged into one [`RunSummary`]. Latencies, availability and cost come
//! from the load test. The verdict, outage and data loss come from the failure test.

use std::collections::BTreeSet;
use std::sync::Arc;

use checks::metric::Metrics;
use checks::metric::replicas::anomalies;
use checks::metric::services::cost;
use scenarios::campaigns::seeds::Seeds;
use scenarios::campaigns::{Campaign, RunKey, RunSummary, RunTable};
use scenarios::format::error::ScenarioError;
use scenarios::format::limits::{self, ProgressHandle};
use scenarios::format::schema::{CheckSpec, Scenario};
use scenarios::format::validated::ValidScenario;
use scenarios::runner::caveats::Caveat;
use scenarios::runner::{Outcome, RunOptions, RunRequest};
use sim_core::clients::script::Scripted;
use sim_core::clients::workload::OperationKind;
use sim_core::faults::FaultKind;
use sim_core::records::Record;
use sim_core::{Entry, Load, SimDuration, Time, WorkloadConfig};

use super::candidates::{Design, START, loaded};
use super::requirements::{LOST, MetricNames, OUTAGE, SERVED, audited};
use super::requirements_file::Requirements;
use super::traffic::{LoadTest, Traffic};
use super::{Study, audit};

/// Delay between the clients' last operation and the first final read, long enough for all retries to end.
const QUIET: SimDuration = SimDuration::secs(10);

/// Runs the candidates of a study.
pub(super) struct Runner<'a, 'c> {
    pub(super) study: &'a Study,
    pub(super) requirements: &'a Requirements,
    pub(super) campaign: &'a mut Campaign<'c>,
}

/// Builds and validates the load test of a design.
pub(super) fn load_test(design: &Design) -> Result<ValidScenario, ScenarioError> {
    let checks = vec![CheckSpec::Metric(MetricNames::WHOLE_RUN.served.into(), SERVED, 1.0)];
    loaded(&design.label(), &Scenario { checks, ..design.load_test()? })
}

impl Runner<'_, '_> {
    /// Runs the load test and the failure test of the given candidates. A candidate without a valid load test gets no
    /// results.
    pub(super) fn test(&mut self, candidates: &[usize]) -> Vec<(RunKey, RunSummary)> {
        let (seeds, test) = (self.study.plan.seeds.clone(), LoadTest::of(self.requirements));
        let load_seeds = test.seeds_max().min(seeds.end - seeds.start);
        let load_test = |index: &usize| Some((*index, load_test(&self.design(*index)).ok()?));
        let load_tests: Vec<(usize, ValidScenario)> = candidates.iter().filter_map(load_test).collect();
        let scenarios: Vec<(usize, &ValidScenario)> =
            load_tests.iter().map(|(index, own)| (*index, own)).collect();
        let mut loads = RunTable::default();
        loads.add(self.campaign.run_by(
            &scenarios,
            &Seeds::all(seeds.start..seeds.start + load_seeds),
            &|loaded, seed, pulse| run_load_test(loaded, seed, pulse, test),
        ));
        let failure_test = |index: &usize| (*index, &self.study.plan.candidates[*index].loaded);
        let scenarios: Vec<(usize, &ValidScenario)> = candidates.iter().map(failure_test).collect();
        let failures: Vec<(RunKey, RunSummary)> =
            self.campaign.run_by(&scenarios, &Seeds::all(seeds.clone()), &run_failure_test);
        let combine = |(key, run): (RunKey, RunSummary)| {
            let seed = seeds.start + (key.seed - seeds.start) % load_seeds;
            let (_, load_test) = load_tests.iter().find(|(index, _)| *index == key.candidate)?;
            let load = loads.get(RunKey { seed, ..key })?;
            let mut run = self.combine(key.candidate, run, (&load_test.scenario, load));
            let is_new = |caveat: &&Caveat| !run.caveats.iter().any(|known| known.is_like(caveat));
            run.caveats.extend(load.caveats.iter().filter(is_new).cloned().collect::<Vec<_>>());
            Some((key, run))
        };
        failures.into_iter().filter_map(combine).collect()
    }

    /// Reruns a candidate's failure tests, reading every written key at the end, and adds the audit's metrics to the
    /// candidate's results.
    pub(super) fn verify(&mut self, candidate: usize, worlds: &mut RunTable) {
        let tested = &self.study.plan.candidates[candidate];
        // Change the description so that these runs get separate entries in the run log.
        let description = format!("{}, with final reads", tested.loaded.scenario.description);
        let scenario =
            ValidScenario::of(&tested.label, Scenario { description, ..tested.loaded.scenario.clone() });
        let seeds = Seeds::all(self.study.plan.seeds.clone());
        let spacing = SimDuration::ms(20).max(self.requirements.service_time.times(10.0));
        let readings: Vec<(RunKey, RunSummary)> =
            self.campaign.run_by(&[(candidate, &scenario)], &seeds, &|loaded, seed, pulse| {
                run_with_final_reads(loaded, seed, pulse, spacing)
            });
        for (key, mut reading) in readings {
            let Some(mut summary) = worlds.get(key).cloned() else { continue };
            self.extend_outage(candidate, &mut reading, audited::OUTAGE);
            let of_reads =
                reading.metrics.iter().filter(|(name, _)| audited::OF_FINAL_READS.contains(&name.as_str()));
            summary
                .metrics
                .edit(|metrics| metrics.extend(of_reads.map(|(name, value)| (name.clone(), value))));
            (summary.panic, summary.limit) =
                (summary.panic.take().or(reading.panic), summary.limit.take().or(reading.limit));
            worlds.add(vec![(key, summary)]);
        }
    }

    fn design(&self, candidate: usize) -> Design<'_> {
        let (architecture, nodes) = &self.study.designs[candidate];
        Design::new(architecture, *nodes, self.requirements)
    }

    fn extend_outage(&self, candidate: usize, summary: &mut RunSummary, metric: &str) {
        if let Some(ms) = summary.value(metric) {
            let real = self.design(candidate).real_outage(SimDuration::from_secs_f64(ms / 1e3));
            summary.metrics.edit(|metrics| metrics.extend([(metric.into(), real.as_ms_f64())]));
        }
    }

    fn combine(
        &self,
        candidate: usize,
        mut summary: RunSummary,
        (load_test, load): (&Scenario, &RunSummary),
    ) -> RunSummary {
        self.extend_outage(candidate, &mut summary, OUTAGE);
        let names = MetricNames::of(&self.study.needs).all().into_iter().zip(MetricNames::WHOLE_RUN.all());
        let audited = [audited::SERVED, audited::READS, audited::WRITES].map(|name| (name, name));
        let failure_hours =
            hours(self.study.plan.candidates[candidate].loaded.scenario.run.schedule().end_at);
        let cost = self.cost_per_hour(load_test, load).map(|cost| cost * failure_hours);
        let values = names.chain(audited).map(|(name, in_load_test)| (name, load.value(in_load_test)));
        summary.metrics.edit(|metrics| {
            for (name, value) in values.chain([(cost::NAME, cost)]) {
                match value {
                    Some(value) => metrics.insert(name.into(), value),
                    None => metrics.remove(name),
                };
            }
        });
        RunSummary {
            panic: summary.panic.or(load.panic.clone()),
            limit: summary.limit.or(load.limit.clone()),
            ..summary
        }
    }

    /// Returns the hourly cost at the required request rates. Nodes are charged for the whole load test, but traffic
    /// only while clients are active.
    fn cost_per_hour(&self, load_test: &Scenario, load: &RunSummary) -> Option<f64> {
        let test = LoadTest::of(self.requirements);
        let nodes = f64::from(load_test.cluster.nodes) * load_test.cluster.prices?.node_hour;
        let traffic = (load.value(cost::NAME)? - nodes * hours(load_test.run.schedule().end_at)).max(0.0);
        let share = Traffic::stated(self.requirements).weight() / test.traffic.weight();
        Some(nodes + share * traffic / hours(test.warm_up + test.window))
    }
}

fn hours(span: SimDuration) -> f64 {
    span.as_secs_f64() / 3_600.0
}

/// Runs a load test and computes its metrics, excluding the warm-up.
fn run_load_test(loaded: &ValidScenario, seed: u64, pulse: &Arc<ProgressHandle>, test: LoadTest) -> Outcome {
    let mut record = RunRequest::new(loaded, seed).pulse(pulse).record();
    let from = Time::ZERO + START + test.warm_up;
    let entries = &mut record.history.entries;
    let completed = entries
        .iter()
        .filter(|own| own.is_ok() && (from..from + test.window).contains(&own.completed))
        .count();
    entries.retain(|entry| entry.invoked >= from);
    // In a short run, an overload shows as a growing backlog before any operation times out.
    let throughput = completed as f64 / entries.len().max(1) as f64;
    let readings = [
        (audited::SERVED, Some(audit::succeeded(entries))),
        (audited::READS, audit::p99(entries, true).map(SimDuration::as_ms_f64)),
        (audited::WRITES, audit::p99(entries, false).map(SimDuration::as_ms_f64)),
    ];
    let mut outcome = Outcome::of(loaded, record, &RunOptions { unchecked: true });
    if let Some(served) = outcome.metrics.get_mut(MetricNames::WHOLE_RUN.served) {
        *served = served.min(throughput);
    }
    outcome.metrics.extend(readings.into_iter().filter_map(|(name, value)| Some((name.into(), value?))));
    outcome
}

/// Runs a failure test. Its lost writes are those of its worst failure.
fn run_failure_test(loaded: &ValidScenario, seed: u64, pulse: &Arc<ProgressHandle>) -> Outcome {
    // The audit of the advice has its own rules for evidence.
    let loaded = ValidScenario { needs_evidence: false, ..loaded.clone() };
    let mut outcome = RunRequest::new(&loaded, seed).pulse(pulse).outcome();
    if let Some((count, invoked)) = outcome.metrics.get_mut(LOST).zip(anomalies::invocations(&outcome.record))
    {
        let failures = failure_times(&outcome.record);
        let mut counts = vec![0.0; failures.len() + 1];
        invoked.into_iter().for_each(|at| counts[failures.partition_point(|failure| *failure < at)] += 1.0);
        *count = counts.into_iter().fold(0.0, f64::max);
    }
    outcome
}

/// Returns the time of each failure. It begins with a partition, which may end with a crash.
fn failure_times(record: &Record) -> Vec<Time> {
    let partitions = record.faults.iter().filter(|fault| fault.fault == FaultKind::Partition);
    partitions.filter_map(|fault| fault.until).collect()
}

/// Runs a failure test twice: once to learn which keys are written, then with an extra client that reads them all at
/// the end. The outcome contains the audit's metrics instead of the usual ones.
fn run_with_final_reads(
    loaded: &ValidScenario,
    seed: u64,
    pulse: &Arc<ProgressHandle>,
    spacing: SimDuration,
) -> Outcome {
    let keys = audit::written_keys(&RunRequest::new(loaded, seed).pulse(pulse).record().history.entries);
    let scenario = with_final_reads(&loaded.scenario, &keys, spacing);
    let with_reads = ValidScenario { scenario, ..loaded.clone() };
    let record = RunRequest::new(&with_reads, seed).pulse(pulse).record();
    if limits::reached(&with_reads.scenario, &record).is_some() {
        return Outcome::of(loaded, record, &RunOptions { unchecked: true });
    }
    let (all, end): (&[Entry], _) = (&record.history.entries, Time::ZERO + loaded.scenario.run.duration);
    let (entries, final_reads) = all.split_at(all.partition_point(|entry| entry.invoked < end + QUIET));
    let loss = audit::loss(entries, final_reads, &failure_times(&record), end);
    let injected: BTreeSet<usize> = record.faults.iter().map(|fault| fault.line).collect();
    let readings = [
        (audited::OPERATIONS, all.len() as f64),
        (audited::CONSISTENCY, f64::from(audit::consistency(all) as u8)),
        (audited::OUTAGE, audit::longest_wait(entries, record.clients.len() as u32, end).as_ms_f64()),
        (audited::MISSING_FAULTS, with_reads.scenario.faults.len().saturating_sub(injected.len()) as f64),
        (audited::LOST, loss.writes as f64),
        (audited::STRETCH, loss.age.as_ms_f64()),
        (audited::UNREAD_KEYS, loss.unread_keys as f64),
    ];
    let metrics: Metrics = readings.into_iter().map(|(name, value)| (name.into(), value)).collect();
    Outcome { metrics, as_expected: true, ..Outcome::cut_short(record, Vec::new()) }
}

/// Returns the scenario with an extra client that reads each key, one every `spacing`, after the other clients stop.
fn with_final_reads(scenario: &Scenario, keys: &BTreeSet<u64>, spacing: SimDuration) -> Scenario {
    let (mut scenario, end) = (scenario.clone(), scenario.run.duration);
    let read = |(index, key): (u64, &u64)| Scripted {
        key: Some(*key),
        ..Scripted::new(SimDuration(spacing.0 * index))
    };
    let reader = scenario.clients.first().map(|like| {
        let mut group = like.clone();
        group.count = 1;
        group.load = Load::Script((0..).zip(keys).map(read).collect());
        group.workload = WorkloadConfig::new(vec![(OperationKind::Read, 1.0)], like.workload.keys);
        group.start = end + QUIET;
        group
    });
    scenario.clients.iter_mut().for_each(|clients| clients.stop = Some(end));
    scenario.clients.extend(reader);
    scenario.run.duration = end + QUIET + spacing.times(keys.len() as f64);
    scenario
}
