//! Shows the protocol state of every node at one instant of a run, as text or JSON.
//!
//! Each model defines how its nodes are shown ([`models::interface::Model::inspect`]).

use std::fmt;

use models::interface::{ObservedAt, StateView};
use serde_json::{Value, json};
use sim_core::observers::recording::StateSnapshot;
use sim_core::records::{Injection, ProcessEvent};
use sim_core::types::number::trimmed;
use sim_core::{Peer, Time};

use crate::format::validated::ValidScenario;
use crate::runner::convergence_sampler::ReplicaSampler;
use crate::runner::driver::{drive_to, names};

/// The state of all nodes at one instant of a run.
#[derive(Clone, Debug)]
pub struct Inspection {
    /// The scenario's name.
    pub scenario: String,
    pub seed: u64,
    /// The requested instant, or the end of the run if that is earlier.
    pub at: Time,
    /// Number of events processed up to and including `at`.
    pub events: u64,
    /// Faults active at this instant.
    pub faults: Vec<Injection>,
    /// The nodes, and then the clients whose custom policies have a state.
    pub nodes: Vec<InspectedNode>,
}

/// The state of one node at the inspected instant.
#[derive(Clone, Debug)]
pub struct InspectedNode {
    pub name: String,
    /// True if the node's process is running.
    pub is_up: bool,
    /// Number of times the node has booted.
    pub boots: u32,
    /// If the node is down, when and how it went down.
    pub down: Option<(Time, ProcessEvent)>,
    /// Human-readable state: in-memory state while the node is up, disk contents while it is down. Empty if the model
    /// does not describe its nodes.
    pub view: String,
    /// In-memory state as JSON, while the node is up.
    pub json: Option<Value>,
    /// Disk contents as JSON, while the node is down.
    pub stored: Option<Value>,
}

/// Runs a scenario through all events at time `at` and returns the state of its nodes.
#[must_use]
pub fn inspect(loaded: &ValidScenario, seed: u64, at: Time) -> Inspection {
    let scenario = &loaded.scenario;
    let model = scenario.model.get();
    let world = drive_to(scenario, model, seed, at, (None, &mut ReplicaSampler::default()));
    let names = names(scenario, model);
    let (states, now, events) = (world.states(), world.now(), world.events());
    let nodes = (0..states.len() as u32).map(Peer::node).map(|node| {
        let state = states.get(node);
        let moment = ObservedAt { at: now.min(at), clock: states.clock(node) };
        let mut fields = StateSnapshot::default();
        let mut view = StateView::full(&mut fields, state.map(|_| &moment));
        match (state, states.disk(node)) {
            (Some(state), _) => model.runnable().inspect_node(state, &mut view),
            (None, Some(disk)) => model.runnable().inspect_disk(disk, &mut view),
            (None, None) => {}
        }
        let (mut view, json) = view.finish();
        for wait in model
            .capabilities()
            .exchanges
            .zip(state)
            .map_or_else(Vec::new, |(model, state)| model.waits(state))
        {
            view = format!("{}\n{wait}", view.trim_end());
        }
        let (json, stored) = if state.is_some() { (json, None) } else { (None, json) };
        InspectedNode {
            name: names.get(node.index()).cloned().unwrap_or_else(|| node.to_string()),
            is_up: state.is_some(),
            boots: states.boots(node),
            down: None,
            view,
            json,
            stored,
        }
    });
    let mut nodes: Vec<InspectedNode> = nodes.collect();
    let policies = world.client_policies();
    let record = world.into_record();
    for (index, node) in nodes.iter_mut().enumerate().filter(|(_, node)| !node.is_up) {
        let mut lives = record.lives.iter().rev().filter(|change| change.node.index() == index);
        node.down = lives.next().map(|change| (change.at, change.life));
    }
    nodes.extend(
        policies.into_iter().map(|(client, state)| client_with_policy(record.name_of(client), &state)),
    );
    let faults: Vec<_> = record.faults.into_iter().filter(|fault| fault.until.is_none()).collect();
    Inspection { scenario: loaded.name.clone(), seed, at: now.min(at), events, faults, nodes }
}

fn client_with_policy(name: String, state: &[(String, f64)]) -> InspectedNode {
    let values: Vec<String> =
        state.iter().map(|(name, value)| format!("{name} {}", trimmed(*value, 6))).collect();
    InspectedNode {
        view: format!("{name}: policy: {}", values.join(", ")),
        json: Some(json!({ "policy": state.iter().cloned().collect::<Value>() })),
        name,
        is_up: true,
        boots: 1,
        down: None,
        stored: None,
    }
}

impl Inspection {
    /// Encodes the inspection as JSON.
    #[must_use]
    pub fn json(&self) -> Value {
        let faults = self
            .faults
            .iter()
            .map(|fault| json!({ "fault": fault.fault.name(), "since_ns": fault.at.0, "detail": fault.description() }));
        let nodes = self.nodes.iter().map(|node| {
            let down = node.down.as_ref();
            json!({
                "node": node.name,
                "up": node.is_up,
                "boots": node.boots,
                "view": node.json,
                "down_since_ns": down.map(|(at, _)| at.0),
                "down_why": down.map(|(_, life)| down_reason(*life)),
                "disk": node.stored,
            })
        });
        json!({
            "schema": 1,
            "scenario": self.scenario,
            "seed": self.seed,
            "version": crate::format::build_id::VERSION,
            "at_ns": self.at.0,
            "events": self.events,
            "faults": faults.collect::<Value>(),
            "nodes": nodes.collect::<Value>(),
        })
    }
}

impl fmt::Display for Inspection {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(
            f,
            "{} · seed {} · at {:.6} s, after {} events",
            self.scenario,
            self.seed,
            self.at.as_secs_f64(),
            self.events
        )?;
        for fault in &self.faults {
            writeln!(f, "fault {} since {:.6} s: {}", fault.fault, fault.at.as_secs_f64(), fault.caption())?;
        }
        for node in &self.nodes {
            writeln!(f)?;
            if node.is_up { node.fmt_up(f)? } else { node.fmt_down(f)? }
        }
        Ok(())
    }
}

/// Describes why a node is down.
fn down_reason(life: ProcessEvent) -> &'static str {
    match life {
        ProcessEvent::Crashed => "crashed",
        ProcessEvent::Halted => "stopped itself",
        _ => "stopped",
    }
}

impl InspectedNode {
    /// Formats a running node. If the view does not start with the node's name, indents it under a header line.
    fn fmt_up(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let view = self.view.trim_end();
        if view.is_empty() {
            return writeln!(f, "{} is up, boot {}; its model shows no more", self.name, self.boots);
        }
        if view.strip_prefix(self.name.as_str()).is_some_and(|rest| rest.starts_with([' ', ':'])) {
            return writeln!(f, "{view}");
        }
        writeln!(f, "{} is up, boot {}", self.name, self.boots)?;
        view.lines().try_for_each(|line| writeln!(f, "  {line}"))
    }

    /// Formats a node that is down: when it went down, and the disk contents it would recover from.
    fn fmt_down(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} is down", self.name)?;
        match self.boots {
            0 => write!(f, ", never booted")?,
            1 => write!(f, ", after 1 boot")?,
            boots => write!(f, ", after {boots} boots")?,
        }
        if let Some((at, life)) = self.down {
            write!(f, ", {} at {:.6} s", down_reason(life), at.as_secs_f64())?;
        }
        writeln!(f)?;
        if self.view.is_empty() { Ok(()) } else { writeln!(f, "{}", self.view.trim_end()) }
    }
}
