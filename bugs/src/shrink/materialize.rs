//! Materializes a run's random choices as explicit scenario entries: client operations, injected faults and lost
//! messages. The shrinker can then remove each entry separately.

use std::collections::{BTreeMap, BTreeSet};

use scenarios::format::schema::Scenario;
use scenarios::runner::links::with_links;
use sim_core::clients::ClientConfig;
use sim_core::clients::script::Scripted;
use sim_core::clients::workload::OperationKind;
use sim_core::faults::intervention::Change;
use sim_core::faults::{Fault, PlannedFault, Trigger};
use sim_core::records::{Injection, ProcessEvent, Record};
use sim_core::{Call, Distribution, Load, Operation, PartitionShape, Ratio, SimDuration, Target, Value};

/// Converts a run's operations to script steps, each with the index of its client group.
pub(super) fn operations(scenario: &Scenario, record: &Record) -> Vec<(usize, Scripted)> {
    let all: u32 = scenario.clients.iter().map(|group| group.count).sum();
    let mut issued = vec![0; all as usize];
    // A scripted operation may use the draws of another number than its own.
    let mut draws: BTreeMap<(usize, u32), Vec<Option<u64>>> = BTreeMap::new();
    for (group, clients) in scenario.clients.iter().enumerate() {
        let Load::Script(steps) = &clients.load else { continue };
        steps.iter().for_each(|step| draws.entry((group, step.client)).or_default().push(step.rng_index));
    }
    let entry = |entry: &sim_core::Entry| {
        // The client's index is the process id modulo the number of clients.
        let client = entry.process % all;
        let (mut group, mut index) = (0, client);
        while index >= scenario.clients[group].count {
            index -= scenario.clients[group].count;
            group += 1;
        }
        let number = issued[client as usize];
        issued[client as usize] += 1;
        let number = draws.get(&(group, index)).and_then(|of| *of.get(number)?).unwrap_or(number as u64);
        (group, scripted(&entry.operation, index, number, SimDuration(entry.invoked.0)))
    };
    record.history.entries.iter().map(entry).collect()
}

/// Converts an operation to a script step. Details that a step cannot express are regenerated from the random draws of
/// the original operation, which `number` identifies.
fn scripted(operation: &Operation, client: u32, number: u64, at: SimDuration) -> Scripted {
    let (ask, value) = match &operation.call {
        Call::Read => (Some(OperationKind::Read), None),
        Call::Write(value) => (Some(OperationKind::Write), Some(value)),
        Call::Cas { to, .. } => (Some(OperationKind::Cas), Some(to)),
        Call::Delete => (Some(OperationKind::Delete), None),
        Call::Append(value) => (Some(OperationKind::Append), Some(value)),
        Call::Insert(value) => (Some(OperationKind::Insert), Some(value)),
        Call::Remove(value) => (Some(OperationKind::Remove), Some(value)),
        Call::Enqueue(value) => (Some(OperationKind::Enqueue), Some(value)),
        Call::Dequeue => (Some(OperationKind::Dequeue), None),
        Call::Acquire => (Some(OperationKind::Acquire), None),
        Call::Release => (Some(OperationKind::Release), None),
        Call::Push(value) => (Some(OperationKind::Push), Some(value)),
        Call::Add(1) => (Some(OperationKind::Increment), None),
        Call::Add(-1) => (Some(OperationKind::Decrement), None),
        _ => (None, None),
    };
    let value = match value {
        Some(Value::Int(value)) => Some(*value),
        _ => None,
    };
    let (ask, value) = match operation.call {
        Call::Add(delta) if ask.is_none() => (Some(OperationKind::Increment), Some(delta)),
        _ => (ask, value),
    };
    let key = ask.and(operation.key).map(|key| key.0);
    Scripted { at, client, operation: ask, key, value, rng_index: Some(number) }
}

/// Returns the scenario with its clients scripted to issue exactly `operations`.
pub(super) fn with_script(scenario: &Scenario, operations: &[(usize, Scripted)]) -> Scenario {
    let mut scenario = scenario.clone();
    for (group, clients) in scenario.clients.iter_mut().enumerate() {
        let of_group = operations.iter().filter(|(of, _)| *of == group);
        clients.load = Load::Script(of_group.map(|(_, step)| step.clone()).collect());
        // Start at time zero, so that step times are absolute and easier to read.
        clients.start = Default::default();
    }
    scenario
}

/// Returns all scripted operations sorted by time, or `None` if any client group is not scripted.
pub(super) fn script(clients: &[ClientConfig]) -> Option<Vec<(usize, Scripted)>> {
    let mut all = Vec::new();
    for (group, clients) in clients.iter().enumerate() {
        let Load::Script(steps) = &clients.load else { return None };
        let at = |step: &Scripted| SimDuration(step.at.0 + clients.start.0);
        all.extend(steps.iter().map(|step| (group, Scripted { at: at(step), ..step.clone() })));
    }
    all.sort_by_key(|(_, step)| step.at);
    Some(all)
}

/// Converts each fault injection that had an effect in the run to a fault with a fixed time and named targets. The
/// first injection of a fault keeps the fault's id, and with it its random draws.
pub(super) fn injected_faults(scenario: &Scenario, record: &Record) -> Vec<PlannedFault> {
    let mut ids: Vec<Option<u32>> = scenario.fault_ids().into_iter().map(Some).collect();
    let taken: BTreeSet<u32> = ids.iter().flatten().copied().collect();
    let mut free = (0..).filter(|id| !taken.contains(id));
    let to_fault = |(index, injection): (usize, &Injection)| {
        let line = injected_fault(scenario, record, index)?;
        Some(PlannedFault { id: ids[injection.line].take().or_else(|| free.next()), ..line })
    };
    record.faults.iter().enumerate().filter_map(to_fault).collect()
}

/// Converts the injection at `index` in the record's faults. Returns `None` if it had no effect, or is an intervention.
pub(crate) fn injected_fault(scenario: &Scenario, record: &Record, index: usize) -> Option<PlannedFault> {
    let injection = record.faults.get(index).filter(|injection| injection.no_effect.is_none())?;
    let line = scenario.faults.get(injection.line)?;
    let (mut fault, mut targets) = (line.fault.clone(), &injection.targets);
    if let Fault::Partition { shape: shape @ (PartitionShape::Halves | PartitionShape::Minority), .. } =
        &mut fault
        && let Some(parted) = record.parted.iter().find(|parted| parted.fault == index)
        && let Some(smaller) = parted.groups.iter().min_by_key(|group| group.len())
    {
        (*shape, targets) = (PartitionShape::Isolate, smaller);
    }
    let nodes = targets.iter().filter(|peer| !peer.is_client());
    let names: Vec<String> =
        nodes.filter_map(|node| Some(record.nodes.get(node.index())?.name.clone())).collect();
    let names_its_nodes = matches!(fault, Fault::Partition { shape: PartitionShape::Groups(_), .. });
    let target = match line.target {
        Target::Clients if names.is_empty() => Target::Clients,
        _ if names.is_empty() || names_its_nodes => Target::default(),
        _ => Target::Nodes(names),
    };
    let is_momentary = fault.is_momentary() && injection.until == Some(injection.at);
    let line = PlannedFault::new(Trigger::At(SimDuration(injection.at.0)), target, fault);
    if line.fault == Fault::Restart && !is_momentary {
        return Some(line.lasting(downtime(record, injection)));
    }
    Some(match injection.until.filter(|until| Some(*until) != record.healed && !is_momentary) {
        Some(until) => line.lasting(until.since(injection.at)),
        None => line,
    })
}

/// Gives each fault its id, so that removing one fault does not change the random streams of the others.
pub(crate) fn pin_ids(faults: &mut [PlannedFault]) {
    for (index, line) in faults.iter_mut().enumerate() {
        line.id.get_or_insert(index as u32);
    }
}

/// Removes the faults that are due after `run.duration`, which a valid scenario cannot have.
pub(super) fn remove_late_faults(scenario: &mut Scenario) {
    let end = scenario.run.duration;
    let is_late = |line: &PlannedFault| matches!(line.when, Trigger::At(at) if at > end);
    if scenario.faults.iter().any(is_late) {
        pin_ids(&mut scenario.faults);
        scenario.faults.retain(|line| !is_late(line));
        let ids = scenario.fault_ids();
        scenario
            .interventions
            .retain(|change| !matches!(change, Change::End { fault, .. } if !ids.contains(fault)));
    }
}

/// Returns the duration of a planned stop, which counts from the exit of its last target.
fn downtime(record: &Record, injection: &Injection) -> SimDuration {
    let until = injection.until.unwrap_or(record.ended);
    let exits = record.lives.iter().filter(|change| {
        matches!(change.life, ProcessEvent::Crashed | ProcessEvent::Halted)
            && injection.targets.contains(&change.node)
            && (injection.at..=until).contains(&change.at)
    });
    until.since(exits.map(|change| change.at).max().unwrap_or(until))
}

/// Simplifications to try on a group of scripted clients.
pub(super) const SIMPLIFICATIONS: [fn(&mut ClientConfig); 2] = [only_active, only_needed_mix];

/// Removes clients that issue no operations and renumbers the rest.
pub(super) fn only_active(group: &mut ClientConfig) {
    let Load::Script(steps) = &mut group.load else { return };
    let mut active: Vec<u32> = steps.iter().map(|step| step.client).collect();
    active.sort_unstable();
    active.dedup();
    for step in steps.iter_mut() {
        step.client = active.partition_point(|client| *client < step.client) as u32;
    }
    group.count = active.len() as u32;
}

/// Reduces the workload to the operation kinds and the key range that the script uses.
fn only_needed_mix(group: &mut ClientConfig) {
    let Load::Script(steps) = &group.load else { return };
    let mut asks: Vec<(OperationKind, f64)> = Vec::new();
    for ask in steps.iter().filter_map(|step| step.operation) {
        if !asks.iter().any(|(other, _)| *other == ask) {
            asks.push((ask, 1.0));
        }
    }
    if !asks.is_empty() && steps.iter().all(|step| step.operation.is_some()) {
        group.workload.operations = asks;
    }
    if group.workload.keys > 0 {
        group.workload.keys =
            steps.iter().filter_map(|step| step.key).max().map_or(group.workload.keys, |key| key + 1);
    }
}

/// Returns the scenario with links that never drop, duplicate or corrupt messages.
pub(super) fn reliable(scenario: &Scenario) -> Scenario {
    with_links(scenario, |link| {
        (link.loss, link.duplicate, link.corrupt, link.burst) = (Ratio::ZERO, Ratio::ZERO, Ratio::ZERO, None);
    })
}

/// Returns the scenario with each network latency and the disks' sync time fixed at its mean. Fewer random draws then
/// decide the run.
pub(super) fn with_steady_timing(scenario: &Scenario) -> Scenario {
    let fix = |time: &mut Distribution| *time = time.mean().map_or_else(|| time.clone(), Distribution::Fixed);
    let mut scenario = with_links(scenario, |link| fix(&mut link.latency));
    fix(&mut scenario.cluster.disk.sync);
    scenario
}
