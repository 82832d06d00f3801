//! Property tests for fault injection. On every model, each fault must change the run, be marked as having no effect,
//! or be rejected at load time. The exception is a clock fault: it stays unmarked if a node reads the clock, even if
//! nothing changes. A marked fault must change nothing, and no fault may cause a panic.
//!
//! The faults are generated from the description of [`Fault`], so new variants are covered automatically. Run the long
//! versions with `cargo test --profile checked -p squall-scenarios --lib laws -- --ignored`.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::ControlFlow;
use std::panic::{AssertUnwindSafe, catch_unwind};

use sim_core::engine::nodes::any_node::AnyNode;
use sim_core::engine::nodes::dispatch::{EngineNode, NodeInput};
use sim_core::engine::observer::{SimEvent, Step};
use sim_core::env::fingerprint::content_hash;
use sim_core::faults::{ByzantineMode, Fault, FaultKind, PlannedFault, Trigger};
use sim_core::nodes::Effect;
use sim_core::records::Record;
use sim_core::types::describe::Shape;
use sim_core::{Crash, Describe, Fingerprint, Observer, Ratio, SimDuration, Target, Time, Violation};

use super::{scenarios, shortened, valid};
use crate::format::schema::Scenario;
use crate::format::validated::ValidScenario;
use crate::runner::{RunOptions, RunRequest, run};

/// An observer that hashes all inputs and effects of nodes and clients, with their times, and the disks that nodes boot
/// from. Ignores the fault events themselves and the order of simultaneous events.
#[derive(Default)]
struct BehaviourHash {
    hash: u64,
    is_booting: bool,
}

impl BehaviourHash {
    fn add(&mut self, at: Time, what: impl std::hash::Hash) {
        self.hash = self.hash.wrapping_add(content_hash(&(at.0, what)));
    }
}

impl Observer<AnyNode> for BehaviourHash {
    fn before(&mut self, at: Time, _: Fingerprint, what: &SimEvent<'_, AnyNode>) -> ControlFlow<Violation> {
        match what {
            SimEvent::Work { node, work } => match work {
                NodeInput::Boot => self.is_booting = true,
                NodeInput::Message { from, message } => self.add(at, (node, from, AnyNode::content(message))),
                NodeInput::Timer(timer) => self.add(at, (node, timer)),
                NodeInput::Request(request) => self.add(at, (node, request.id, &request.operation)),
                NodeInput::Synced(sync, result) => self.add(at, (node, sync, result)),
                NodeInput::Faster | NodeInput::Slower { .. } => {}
                other => self.add(at, (node, format!("{other:?}"))),
            },
            SimEvent::Dropped { from, to, kind, why: reason } => self.add(at, (from, to, kind, reason)),
            SimEvent::Invoked(entry) => self.add(at, &entry.operation),
            SimEvent::Completed(entry) => self.add(at, format!("{:?}", entry.outcome)),
            _ => {}
        }
        ControlFlow::Continue(())
    }

    fn after(&mut self, step: &Step<'_, AnyNode>) -> ControlFlow<Violation> {
        if std::mem::take(&mut self.is_booting) {
            let disk = step.states.disk(step.node);
            let files = disk.iter().flat_map(|disk| disk.files().map(|file| disk.read_durable(file)));
            self.add(step.at, (step.node, files.filter(|bytes| !bytes.is_empty()).collect::<Vec<_>>()));
        }
        for effect in step.effects {
            match effect {
                Effect::Send { to, message } => self.add(step.at, (to, AnyNode::content(message), "sent")),
                Effect::Mark(mark) => self.add(step.at, (step.node, mark)),
                Effect::Status(status) => self.add(step.at, (step.node, status)),
                Effect::Measure(name, value) => self.add(step.at, (step.node, name, value)),
                _ => {}
            }
        }
        ControlFlow::Continue(())
    }
}

fn behaviour(loaded: &ValidScenario, seed: u64) -> (u64, Record) {
    let mut seen = BehaviourHash::default();
    let record = RunRequest::new(loaded, seed).observer(&mut seen).attempt().record;
    (content_hash(&(seen.hash, record.network.lost, record.network.blocked)), record)
}

fn is_clock_fault(fault: &Fault) -> bool {
    matches!(fault, Fault::ClockForward(_) | Fault::ClockBack(_) | Fault::ClockDrift { .. })
}

/// Returns sample values of a type in RON syntax, covering every enum variant. Durations equal `span`.
fn samples(shape: Shape, span: SimDuration) -> Vec<String> {
    let joined = |parts: Vec<Vec<String>>| {
        let count = parts.iter().map(Vec::len).max().unwrap_or(1);
        let one = |n: usize| parts.iter().map(|part| &*part[n % part.len()]).collect::<Vec<_>>().join(", ");
        (0..count).map(one).collect()
    };
    let fields = |members: &[sim_core::types::describe::Member]| {
        let required =
            members.iter().filter(|field| !field.is_optional() || field.shape.to_string() == "f64");
        let field =
            |name, shape| samples(shape, span).iter().map(|value| format!("{name}: {value}")).collect();
        joined(required.map(|member| field(member.name, member.shape)).collect())
    };
    match shape {
        Shape::Plain("SimDuration", _) => vec![format!("\"{}ns\"", span.0)],
        _ if shape.to_string() == "Distribution" => vec![format!("Fixed(\"{}ns\")", span.0)],
        Shape::Plain("Ratio", _) => vec!["\"50%\"".into()],
        Shape::Plain("Bytes", _) => vec!["\"40B\"".into()],
        Shape::Plain("Bandwidth", _) => vec!["\"10kB/s\"".into()],
        Shape::Plain("f64", _) => vec!["3.0".into(), "200000.0".into()],
        Shape::Plain("u32", _) => vec!["3".into()],
        Shape::Plain("String", _) => vec!["\"name\"".into()],
        Shape::List(_) => vec!["[]".into()],
        Shape::Tuple(parts) => joined(parts.iter().map(|part| samples(*part, span)).collect()),
        Shape::Fields(members) => fields(members),
        Shape::Named(describe) if describe().is_enum => {
            let variant = |member: &sim_core::types::describe::Member| {
                let values = samples(member.shape, span).into_iter();
                let name = member.name;
                values
                    .map(move |value| if value.is_empty() { name.into() } else { format!("{name}({value})") })
            };
            describe().members.iter().flat_map(variant).collect()
        }
        Shape::Named(describe) => fields(&describe().members).iter().map(|all| format!("({all})")).collect(),
        other => panic!("add a sample of the type {other}"),
    }
}

/// Returns a sample of every fault, plus a few hand-written variations.
fn faults(span: SimDuration) -> Vec<Fault> {
    let more = [format!("Slow(extra: \"{}ns\")", span.0), "Buggify(0)".into(), "Loss(\"0.1%\")".into()];
    let texts = samples(Fault::SHAPE, span).into_iter().chain(more);
    // All their fields are optional.
    let texts = texts.map(|text| if text == "Hold" || text == "Reset" { text + "()" } else { text });
    let all = texts.map(|text| ron::from_str(&text).unwrap_or_else(|reason| panic!("{text}: {reason}")));
    // A drift this small shifts a short timer by less than a nanosecond.
    all.filter(|fault| !matches!(fault, Fault::ClockDrift { ppm } if *ppm < 1000.0)).collect()
}

fn with_faults(scenario: &Scenario, lines: &[PlannedFault]) -> Option<ValidScenario> {
    valid(Scenario { faults: lines.to_vec(), ..scenario.clone() })
}

/// Counts, by fault name, the injections that changed the run or were marked as ineffective, and collects property
/// violations.
#[derive(Default)]
struct Tally {
    effective: BTreeMap<&'static str, u32>,
    marked: BTreeMap<&'static str, u32>,
    violations: Vec<String>,
    /// Clock faults that changed nothing although a node read the faulty clock, as when a lease is renewed before its
    /// shifted expiry. The engine sees that a node reads its clock, but not how the node uses the value.
    ignored_clocks: Vec<String>,
}

impl Tally {
    /// Runs the scenario once for each fault, added to the faults in `others`, and records the results.
    fn try_all(&mut self, (name, scenario): &(&str, Scenario), seed: u64, others: &[PlannedFault]) {
        let duration = scenario.run.duration.0;
        let without = with_faults(scenario, others).expect(name);
        let (before, _) = behaviour(&without, seed);
        for (index, fault) in faults(SimDuration(duration / 20)).into_iter().enumerate() {
            // `others` crashes nodes. Combine that only with disk faults, whose damage shows at the next boot.
            let concerns_disk = fault.destroys_data() || matches!(fault, Fault::SyncLies(_));
            if !others.is_empty() && (!concerns_disk || matches!(fault, Fault::Crash(_))) {
                continue;
            }
            let target = match fault {
                Fault::HotKey(_) => Target::Clients,
                _ if (index as u64 + seed).is_multiple_of(2) => Target::All,
                _ => Target::One,
            };
            let line = PlannedFault::new(Trigger::At(SimDuration(duration / 3 + 1)), target, fault.clone());
            let lines = [others, &[line.lasting(SimDuration(duration / 2))]].concat();
            let Some(loaded) = with_faults(scenario, &lines) else { continue };
            let case = format!("{name}, seed {seed}, {} other lines, {fault:?}", others.len());
            let Ok((after, record)) = catch_unwind(AssertUnwindSafe(|| behaviour(&loaded, seed))) else {
                self.violations.push(format!("{case}: panics"));
                continue;
            };
            let Some(injection) = record.faults.iter().find(|injected| injected.line == others.len()) else {
                continue;
            };
            match (injection.no_effect.as_deref(), after != before) {
                (None, true) => *self.effective.entry(fault.name()).or_default() += 1,
                (Some(_), false) => *self.marked.entry(fault.name()).or_default() += 1,
                (None, false) if is_clock_fault(&fault) => self.ignored_clocks.push(case),
                (None, false) => self.violations.push(format!("{case}: changes nothing, but is not marked")),
                (Some(reason), true) => {
                    self.violations.push(format!("{case}: changes the run, but \"{reason}\""))
                }
            }
        }
    }
}

fn check_law(per_model: usize, seeds: u64) {
    let mut tally = Tally::default();
    // Few scenarios depend on wall clocks, so one that does is always included.
    let name = "crdt/registers";
    let timestamps = shortened(crate::resolve::load(name, &[]).expect(name).scenario).expect(name);
    for base in scenarios(per_model).into_iter().chain([(name, timestamps)]) {
        let duration = base.1.run.duration.0;
        let power_loss = Fault::Crash(Crash::LoseUnsynced);
        let crash =
            |at, lasts| PlannedFault::new(Trigger::At(at), Target::All, power_loss.clone()).lasting(lasts);
        for seed in 1..=seeds {
            tally.try_all(&base, seed, &[]);
            tally.try_all(&base, seed, &[crash(SimDuration(duration / 10 * 7), SimDuration(duration / 4))]);
            // The nodes are down when the fault begins.
            tally.try_all(&base, seed, &[crash(SimDuration(duration / 4), SimDuration(duration / 4))]);
        }
    }
    assert!(tally.violations.is_empty(), "{}", tally.violations.join("\n"));
    let clocks = ["ClockForward", "ClockBack", "ClockDrift"];
    let count =
        |of: &BTreeMap<&str, u32>| clocks.iter().filter_map(|name| of.get(name)).sum::<u32>() as usize;
    let exact = count(&tally.effective) + count(&tally.marked);
    assert!(tally.ignored_clocks.len() * 5 < exact, "such cases are rare: {:#?}", tally.ignored_clocks);
    // Models reject the faults of real servers.
    let of_servers =
        faults(SimDuration(1)).into_iter().filter(Fault::needs_machine).map(|fault| fault.name());
    let of_servers = BTreeSet::from_iter(of_servers);
    for (name, _) in FaultKind::CATALOGUE.iter().filter(|(name, _)| !of_servers.contains(name)) {
        assert!(tally.effective.contains_key(name), "{name} changed no run, so the law says little about it");
    }
    for name in ["Slow", "ClockBack", "Buggify", "SyncLies", "BitFlips", "Duplicate", "Loss", "Mtu", "Lie"] {
        assert!(tally.marked.contains_key(name), "{name} was never marked, so the law says little about it");
    }
}

#[test]
fn a_fault_changes_the_run_or_is_marked() {
    check_law(1, 1);
}

#[test]
#[ignore = "several minutes"]
fn a_fault_changes_the_run_or_is_marked_in_all_small_scenarios() {
    check_law(usize::MAX, 2);
}

/// Runs each scenario with every kind of Byzantine fault, at several rates and with or without message corruption.
/// Asserts that no model panics.
fn check_lies(per_model: usize, seeds: u64) {
    let mut panics = BTreeSet::new();
    for (name, scenario) in scenarios(per_model) {
        for how in samples(ByzantineMode::SHAPE, SimDuration::ZERO) {
            for (seed, share) in (1..=seeds).zip([1.0, 0.1, 0.4].into_iter().cycle()) {
                let (how, share) = (ron::from_str(&how).expect("a lie"), Ratio::new(share).expect("a share"));
                let at = Trigger::At(SimDuration(scenario.run.duration.0 / 5 * (seed % 2)));
                let line = |fault| PlannedFault::new(at.clone(), Target::All, fault);
                let mut lines = vec![line(Fault::Lie { kind: how, share })];
                if seed % 3 == 0 {
                    let restart = Trigger::At(SimDuration(scenario.run.duration.0 / 2));
                    lines.push(PlannedFault::new(restart, Target::One, Fault::Restart));
                    lines.push(line(Fault::Corrupt(Ratio::new(0.1).expect("a share"))));
                }
                let mut loaded = with_faults(&scenario, &lines).expect(name);
                // Remove the checks, because a violated invariant would end the run.
                loaded.scenario.checks.clear();
                loaded.scenario.run.limits.events = Some(20 * super::EVENTS_MAX);
                if catch_unwind(AssertUnwindSafe(|| run(&loaded, seed, &RunOptions::default()))).is_err() {
                    panics.insert(format!("{name}, seed {seed}, {how:?}"));
                }
            }
        }
    }
    assert!(panics.is_empty(), "{panics:#?}");
}

#[test]
fn no_model_panics_at_a_lie() {
    check_lies(3, 3);
}

#[test]
#[ignore = "several minutes"]
fn no_model_panics_at_a_lie_in_any_small_scenario() {
    check_lies(usize::MAX, 9);
}

/// Runs a scenario with one client that issues these operations for three seconds.
fn example(model: &str, operations: &str, rest: &str) -> crate::runner::Outcome {
    let text = format!(
        "(about: \"x\", model: {model}, network: (link: (latency: \"1ms\")), run: (duration: \"5s\"), {rest}, \
         clients: [(count: 1, load: Open(rate: \"15/s\"), workload: (operations: {operations}, keys: 1), routing: Node(0), \
         retry: (timeout: \"1s\", attempts: 3), start: \"1s\", stop: Some(\"4s\"))])"
    );
    run(
        &ValidScenario::parse("x", &text, &[]).unwrap_or_else(|reason| panic!("{reason}")),
        1,
        &RunOptions::default(),
    )
}

#[test]
fn examples_are_marked_only_if_no_node_can_notice_the_fault() {
    let marked = |model, operations, nodes: u32, fault: &str| {
        let line = format!("(when: At(\"2s\"), target: All, fault: {fault})");
        let rest = format!("cluster: (nodes: {nodes}), faults: [{line}], checks: []");
        example(model, operations, &rest).record.faults[0].no_effect.is_some()
    };
    let queue = "TaskQueue(workers: 3, prefetch: 10, work: Fixed(\"100ms\"))";
    assert!(!marked(queue, "[(Enqueue, 1)]", 5, "Slow(factor: 5)"));
    assert!(marked("Chain()", "[(Read, 1), (Write, 1)]", 4, "Buggify(\"100%\")"));
    assert!(marked("Chain()", "[(Read, 1), (Write, 1)]", 4, "ClockBack(\"1h\")"));
    let service = "Service(users: (calls: [(to: \"a\")]), services: {\"a\": (instances: 1, workers: 1, steps: [Work(\"1ms\")])})";
    assert!(!marked(service, "[(Invoke(0), 1)]", 2, "Lie(kind: Forge)"));
}

#[test]
fn writes_alone_do_not_pass_as_linearizable() {
    let verdict = |operations| {
        example("Solo(durable: true)", operations, "cluster: (nodes: 3), checks: [Linearizable]").verdict()
    };
    assert_eq!(verdict("[(Write, 1)]"), "unknown");
    assert_eq!(verdict("[(Write, 1), (Read, 1)]"), "pass");
}
