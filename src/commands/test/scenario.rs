//! Builds the scenario that a test's options describe, after Maelstrom's `core.clj`.

use checks::properties::custom::Check;
use models::interface::Model as _;
use programs::checks::{
    Answered, Echoes, FinalSum, Isolation, KafkaLogs, MajorityDecides, RECOVERY, SetFull, UniqueIds,
};
use programs::config::Program;
use programs::consent::Consent;
use programs::host::SETUP_TIMEOUT;
use programs::workload::MaelstromWorkload;
use scenarios::format::schema::{CheckSpec, ClusterSpec, CustomCheck, Scenario};
use sim_core::clients::ClientConfig;
use sim_core::clients::retry::RetryConfig;
use sim_core::clients::workload::OperationKind;
use sim_core::faults::{Fault, PlannedFault, Trigger};
use sim_core::{Distribution, Load, Routing, SimDuration, WorkloadConfig};

use super::nemesis;
use super::options::{Concurrency, LatencyDistribution, TestOptions};

/// Number of nodes if the options name none.
const NODES: u32 = 5;
/// Time for which Maelstrom's clients wait for a reply.
const TIMEOUT: SimDuration = SimDuration::secs(5);
/// Time for the final polls of `kafka`, and the mean time between two of a client.
const FINAL_POLLS: (SimDuration, SimDuration) = (SimDuration::secs(10), SimDuration::ms(200));
/// The least and the most final transactions of a node, and the time between two.
const FINAL_READS: (f64, f64) = (5.0, 100.0);
const FINAL_READ_GAP: SimDuration = SimDuration::ms(20);
const MOMENT: SimDuration = SimDuration::ms(1);

/// The parts of a test that only a suite can state.
#[derive(Default)]
pub struct Additions<'a> {
    pub description: Option<&'a str>,
    /// These replace the workload's clients, unless there are none. Its final reads stay.
    pub clients: &'a [ClientConfig],
    pub faults: &'a [PlannedFault],
    pub checks: &'a [CheckSpec],
}

/// Returns the scenario of a test, or why the options contradict each other.
pub fn build(options: &TestOptions, bin: &str, additions: &Additions<'_>) -> Result<Scenario, String> {
    check_program(bin, &options.args)?;
    let program = program(options, bin)?;
    let named = u32::try_from(program.node_ids.len()).ok().filter(|count| *count > 0);
    let nodes = options.node_count.or(named).unwrap_or(NODES);
    let about = match (additions.description, options.workload) {
        (Some(description), _) => description.trim_end().into(),
        (None, MaelstromWorkload::Election) => "Clients ask every node whether it leads".into(),
        (None, workload) => format!("Maelstrom's {} workload", workload.name()),
    };
    let mut scenario = Scenario::new(&about, program, nodes, latency(options), options.time_limit);
    // Latency between clients and nodes would hide anomalies.
    scenario.network.link.latency_by_kind =
        ["request", "reply"].map(|kind| (kind.into(), Distribution::ZERO)).into();
    scenario.faults = nemesis::faults(&options.nemesis, options.nemesis_interval, options.time_limit, nodes);
    if options.rate > 0.0 {
        scenario.clients = clients(options, nodes);
        scenario.checks = checks(options)?;
    }
    if !additions.clients.is_empty() {
        scenario.clients = additions.clients.to_vec();
    }
    scenario.faults.extend_from_slice(additions.faults);
    scenario.checks.extend_from_slice(additions.checks);
    if let Some(last) = options.workload.final_operations().filter(|_| options.rate > 0.0) {
        scenario.clients.iter_mut().for_each(|group| group.stop = group.stop.or(Some(options.time_limit)));
        let (load, length) = match options.workload {
            MaelstromWorkload::Kafka => (closed_loop(FINAL_POLLS.1), FINAL_POLLS.0),
            MaelstromWorkload::TxnListAppend | MaelstromWorkload::TxnRwRegister => {
                let count = (options.rate * options.time_limit.as_secs_f64() / 10.0)
                    .clamp(FINAL_READS.0, FINAL_READS.1);
                (Load::Closed { think: Distribution::Fixed(FINAL_READ_GAP) }, FINAL_READ_GAP.times(count))
            }
            _ => (Load::Replay(vec![SimDuration::ZERO]), MOMENT),
        };
        let start = options.time_limit + RECOVERY;
        scenario.clients.push({
            let mut group = group(options, nodes, load, last);
            group.start = start;
            group
        });
        scenario.run.recovery = RECOVERY + length;
    }
    // The last requests get their time, and so does `init` in a very short test.
    let setup = SimDuration((SETUP_TIMEOUT + MOMENT).0.saturating_sub(scenario.run.schedule().stop_at.0));
    // A node that was killed gets the time in which it must be ready again.
    let kills = scenario.faults.iter().any(|planned| matches!(planned.fault, Fault::Crash(_)));
    let restart = if kills {
        SimDuration((SETUP_TIMEOUT + MOMENT).0.saturating_sub(scenario.run.recovery.0))
    } else {
        SimDuration::ZERO
    };
    scenario.run.drain = (timeout(options) + MOMENT).max(setup).max(restart);
    Ok(scenario)
}

/// Returns a test whose clients and faults begin later by `delay`.
pub fn postponed(mut scenario: Scenario, delay: SimDuration) -> Scenario {
    scenario.run.duration = scenario.run.duration + delay;
    for group in &mut scenario.clients {
        (group.start, group.stop) = (group.start + delay, group.stop.map(|stop| stop + delay));
    }
    for planned in &mut scenario.faults {
        match &mut planned.when {
            Trigger::At(time) => *time = *time + delay,
            Trigger::Every { from, until, .. } => {
                (*from, *until) = (*from + delay, until.map(|until| until + delay))
            }
            Trigger::On { from, .. } => *from = *from + delay,
            _ => {}
        }
    }
    scenario
}

/// Returns why a program cannot start, if it cannot.
pub fn check_program(bin: &str, args: &[String]) -> Result<(), String> {
    let mut program = Program::new(bin.into(), MaelstromWorkload::Echo);
    (program.args, program.pass_env) = (args.to_vec(), Consent::granted().env.into_keys().collect());
    program.check_settings(&ClusterSpec::new(1).machines()).map_err(|error| error.message)
}

fn program(options: &TestOptions, bin: &str) -> Result<Program, String> {
    let is_mistyped = |arg: &&String| arg.starts_with(['–', '—', '−']);
    if let Some(arg) = options.args.iter().find(is_mistyped) {
        say!(
            "squall: the program gets the argument {arg}; an option of squall begins with two plain hyphens"
        );
    }
    let mut program = Program::new(bin.into(), options.workload);
    (program.args, program.topology) = (options.args.clone(), options.topology.unwrap_or_default());
    program.pass_env = Consent::granted().env.into_keys().collect();
    program.key_count = options.key_count.unwrap_or(program.key_count);
    program.max_txn_length = options.max_txn_length.unwrap_or(program.max_txn_length);
    program.max_writes_per_key = options.max_writes_per_key.unwrap_or(program.max_writes_per_key);
    if options.node_count.is_none() {
        let read = |path: &std::path::PathBuf| {
            files::read(path).map_err(|error| format!("{}: {error}", path.display()))
        };
        let listed = options.nodes_file.as_ref().map(read).transpose()?.unwrap_or_default();
        let names = listed.lines().chain(options.nodes.iter().map(String::as_str)).map(str::trim);
        program.node_ids = names.filter(|name| !name.is_empty()).map(String::from).collect();
    }
    Ok(program)
}

fn latency(options: &TestOptions) -> Distribution {
    let mean = SimDuration::from_secs_f64(options.latency / 1000.0);
    match options.latency_dist {
        LatencyDistribution::Uniform if mean > SimDuration::ZERO => {
            Distribution::Uniform { min: SimDuration::ZERO, max: mean + mean }
        }
        LatencyDistribution::Exponential if mean > SimDuration::ZERO => Distribution::Exponential { mean },
        _ => Distribution::Fixed(mean),
    }
}

fn timeout(options: &TestOptions) -> SimDuration {
    match options.workload {
        MaelstromWorkload::LinKv | MaelstromWorkload::Election => {
            SimDuration::from_secs_f64(options.latency / 100.0).max(SimDuration::secs(1))
        }
        _ => TIMEOUT,
    }
}

fn closed_loop(mean: SimDuration) -> Load {
    Load::Closed { think: Distribution::Exponential { mean } }
}

/// Returns clients that each stay with one node and never retry.
fn group(options: &TestOptions, count: u32, load: Load, mix: WorkloadConfig) -> ClientConfig {
    let retry = RetryConfig::new(timeout(options), 1);
    let mut group = ClientConfig::new(count, load, mix);
    group.routing = Routing::Local;
    group.retry = retry;
    group
}

fn clients(options: &TestOptions, nodes: u32) -> Vec<ClientConfig> {
    let count = match options.concurrency {
        Concurrency::Total(count) => count,
        Concurrency::PerNode(count) => count.saturating_mul(nodes),
    };
    // The longest time keeps the arithmetic of a run far from overflow.
    let load = closed_loop(SimDuration::from_secs_f64((f64::from(count) / options.rate).min(1e8)));
    let mut mix = options.workload.operations();
    if options.workload != MaelstromWorkload::LinKv || count < 2 * nodes {
        return vec![group(options, count, load, mix)];
    }
    // Half of the clients only read, so reads go on while writes wait for their timeouts.
    mix.keys = mix.keys.max(u64::from(count / (2 * nodes)));
    let (reads, writes) = mix.operations.iter().partition(|(kind, _)| *kind == OperationKind::Read);
    let half =
        |count, operations| group(options, count, load.clone(), WorkloadConfig { operations, ..mix.clone() });
    vec![half(count / 2, reads), half(count - count / 2, writes)]
}

fn checks(options: &TestOptions) -> Result<Vec<CheckSpec>, String> {
    fn own(check: impl Check) -> CheckSpec {
        CheckSpec::Own(CustomCheck::new(check))
    }
    let isolation =
        Isolation { models: options.consistency_models.iter().map(|name| name.trim().into()).collect() };
    isolation.validate().map_err(|reason| format!("--consistency-models: {reason}"))?;
    let safety = match options.workload {
        MaelstromWorkload::Echo => own(Echoes {}),
        MaelstromWorkload::UniqueIds => own(UniqueIds {}),
        MaelstromWorkload::Broadcast | MaelstromWorkload::GSet => own(SetFull { after: RECOVERY }),
        MaelstromWorkload::GCounter | MaelstromWorkload::PnCounter => own(FinalSum { after: RECOVERY }),
        MaelstromWorkload::LinKv => CheckSpec::Linearizable,
        MaelstromWorkload::TxnListAppend | MaelstromWorkload::TxnRwRegister => own(isolation),
        MaelstromWorkload::Kafka => own(KafkaLogs {}),
        MaelstromWorkload::Election => own(MajorityDecides {}),
    };
    // All nodes but one refuse the request of an election.
    let answered = (options.workload != MaelstromWorkload::Election).then(|| own(Answered {}));
    Ok([safety].into_iter().chain(answered).chain(options.availability.map(CheckSpec::Available)).collect())
}
