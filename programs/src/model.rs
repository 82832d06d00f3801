//! Connects `Program` to the rest of Squall.

use std::ops::ControlFlow;
use std::sync::Arc;

use checks::metric::maelstrom::SERVER_MESSAGES;
use models::interface::capabilities::{
    Capabilities, ClientRules, LiveNodes, Probes, ReadinessProbe, TotalsProbe,
};
use models::interface::exchanges::{Exchanges, Logged, Turn};
use models::interface::external::External;
use models::interface::hooks::ModelHooks;
use models::interface::ignored::Ignores;
use models::interface::{Cluster, Delays, Knob, Model, NodeState, StateView};
use sim_core::clients::{ClientConfig, Refiner};
use sim_core::engine::nodes::any_node::{AnyMessage, AnyTimer};
use sim_core::engine::observer::Step;
use sim_core::faults::{Fault, PlannedFault};
use sim_core::records::terminology::MethodNames;
use sim_core::records::{Record, Unready};
use sim_core::{
    Call, ConfigError, Crash, Involved, NodeGroup, Observer, Routing, SimDuration, Time, Violation,
};

use crate::config::Program;
use crate::diagnosis::BUGS;
use crate::host::{NOTE, Timer};
use crate::message::{Envelope, Message, type_of};
use crate::node::ProgramNode;
use crate::session::Session;
use crate::state::{Breach, MARKER, NO_COMMIT, RULE_LINES, Reports};
use crate::workload::MaelstromWorkload;
use crate::workload::generator::Generator;
use crate::{consent, fault_names, sources};

/// Ends a run as soon as a program is broken.
#[derive(Debug, Default)]
pub struct Watchdog(Option<Involved>);

impl Observer<ProgramNode> for Watchdog {
    const NODES_ONLY: bool = true;

    fn involved(&self) -> Option<Involved> {
        self.0.clone()
    }

    fn after(&mut self, step: &Step<'_, ProgramNode>) -> ControlFlow<Violation> {
        let Some(ProgramNode::Host(host)) = step.states.get(step.node) else {
            return ControlFlow::Continue(());
        };
        self.0 = host.violated_entry().map(|entry| Involved::new([step.node], [entry]));
        host.violation(step.at).map_or(ControlFlow::Continue(()), ControlFlow::Break)
    }
}

impl Model for Program {
    type Node = ProgramNode;
    type Invariants = Watchdog;

    const NAME: &'static str = "Program";
    const SUMMARY: &'static str = "your own program, in any language, that speaks Maelstrom's protocol";
    const HOOKS: ModelHooks<Self> = ModelHooks {
        has_typed_loop: false,
        capabilities: Self::capabilities,
        probes: Self::probes,
        ..ModelHooks::NONE
    };

    fn groups(&self, cluster: &Cluster) -> Vec<NodeGroup<Arc<Session>>> {
        let session = Arc::new(Session::new(self, cluster.nodes));
        vec![cluster.group("n", cluster.nodes, session.clone()), cluster.group("services", 1, session)]
    }

    fn inspect(state: NodeState<'_, Program>, view: &mut StateView<'_>) {
        let NodeState::Up(ProgramNode::Host(host)) = state else { return };
        host.state.show(view);
        if let Some(line) = host.last_error() {
            view.put("stderr", line);
        }
    }

    fn doubtful(&self) -> Option<(&'static str, String)> {
        supervisor::leak().map(|warning| ("bin", warning.into()))
    }

    fn check_settings(&self, cluster: &Cluster) -> Result<(), ConfigError> {
        self.check(cluster.nodes)?;
        consent::admit(self).map(drop).map_err(|message| ConfigError { path: "bin".into(), message })
    }

    fn validate_versions(&self) -> Result<(), ConfigError> {
        Err(ConfigError::new("bin", "all nodes run the same program; remove `cluster.versions`"))
    }

    fn time_passes(&self, delays: &Delays) -> bool {
        delays.waits || self.input_delay > SimDuration::ZERO
    }

    fn knobs(&self, _: &Cluster) -> Vec<Knob> {
        vec![Knob::new("input_delay", ["5ms", "20ms"]), Knob::switch("switch_at_prints")]
    }

    fn offers(&self, call: &Call) -> bool {
        self.workload.offers(call)
    }
}

impl Program {
    fn capabilities(&self) -> Capabilities<'_> {
        Capabilities {
            clients: Some(self),
            ignores: Some(self),
            is_diskless: true,
            external: Some(self),
            exchanges: Some(self),
            ..Capabilities::default()
        }
    }

    fn probes(&self) -> Probes<'_, ProgramNode> {
        Probes { totals: Some(self), readiness: Some(self), ..Probes::default() }
    }
}

impl ClientRules for Program {
    fn check_clients(&self, cluster: &Cluster, clients: &[ClientConfig]) -> Result<(), ConfigError> {
        for (index, group) in clients.iter().enumerate() {
            if let Routing::Node(node) | Routing::LocalFrom(node) | Routing::StickyFrom(node) = group.routing
                && node >= cluster.nodes
            {
                let reason =
                    format!("node {node} hosts the services; the programs are 0 to {}", cluster.nodes - 1);
                return Err(ConfigError::new(format!("clients[{index}].routing"), reason));
            }
        }
        Ok(())
    }
}

impl Exchanges for Program {
    fn turn(&self, message: &AnyMessage) -> Option<Turn> {
        let body = Envelope::parse(&message.get::<Message>()?.line).ok()?.body;
        let reply = |call| Turn::Reply { call, is_error: type_of(&body) == "error" };
        let number = |field| body.get(field)?.as_u64();
        number("in_reply_to").filter(|id| *id > 0).map(reply).or(number("msg_id").map(Turn::Call))
    }

    fn is_input(&self, timer: &AnyTimer) -> bool {
        timer.get() == Some(&Timer::Input)
    }

    fn logged<'t>(&self, line: &'t str) -> Logged<'t> {
        match line.strip_prefix(NOTE) {
            Some(note) => Logged::Note(note),
            None if line.contains(MARKER) => Logged::State,
            None => Logged::Own,
        }
    }
}

impl Ignores for Program {
    fn ignored_fault(&self, fault: &Fault) -> Option<(&'static str, &'static str)> {
        let is_of_disk = fault.destroys_data()
            || matches!(
                fault,
                Fault::Crash(Crash::Torn) | Fault::SlowDisk { .. } | Fault::SyncFails(_) | Fault::SyncLies(_)
            );
        is_of_disk.then_some((
            "a program's files are real, so faults of the disk do not change them",
            "use `Crash(KeepAll)`, or run the program with the model `Servers`",
        ))
    }
}

impl ReadinessProbe<ProgramNode> for Program {
    fn unready(&self, mut nodes: LiveNodes<'_, '_, ProgramNode>, _: Time) -> Option<Unready> {
        (&mut nodes).find_map(|(_, node)| match node {
            ProgramNode::Host(host) => host.unready(),
            ProgramNode::Services(_) => None,
        })
    }
}

impl TotalsProbe<ProgramNode> for Program {
    fn final_marks(&self, mut nodes: LiveNodes<'_, '_, ProgramNode>) -> Vec<(&'static str, u64)> {
        let shared = (&mut nodes).find_map(|(_, node)| match node {
            ProgramNode::Services(host) => Some(host.session.shared()),
            ProgramNode::Host(_) => None,
        });
        let Some(shared) = shared else { return Vec::new() };
        [(SERVER_MESSAGES, shared.server_messages)].into_iter().chain(shared.reports.marks()).collect()
    }
}

impl External for Program {
    fn refiner(&self) -> Box<dyn Refiner> {
        Box::new(Generator::new(self))
    }

    fn method_names(&self) -> MethodNames {
        self.workload.method_names()
    }

    fn is_bug(&self, violation: &Violation) -> bool {
        BUGS.contains(&violation.property.as_str()) || Breach::is_bug(&violation.property)
    }

    fn is_of_logs(&self, violation: &Violation) -> bool {
        Breach::is_of_raft(&violation.property)
    }

    fn untested(&self, record: &Record) -> Vec<(&'static str, String)> {
        let mut doubts = Reports::untested(record);
        doubts.retain(|(name, _)| *name != NO_COMMIT || self.workload != MaelstromWorkload::Election);
        if self.expects_rules && !record.marks.contains_key(RULE_LINES) {
            let reason =
                "no node reported a \"vote\" with the check \"raft-rules\", so those rules are untested";
            doubts.push(("no rules", reason.into()));
        }
        // One further node runs Maelstrom's services.
        let nodes = record.node_count as usize - 1;
        let mut asked = record.history.entries.iter().filter_map(|entry| entry.answered_by);
        let is_shared = !matches!(self.workload, MaelstromWorkload::Echo | MaelstromWorkload::Election);
        if let Some(only) = asked.next().filter(|_| is_shared && nodes > 1)
            && record.history.entries.iter().all(|entry| entry.answered_by.is_none_or(|node| node == only))
            && record.clients.len() < nodes
        {
            let node = record.name_of(only);
            let reason =
                format!("only {node} answered requests; give each node a client, as with --concurrency 1n");
            doubts.push(("one node", reason));
        }
        doubts
    }

    fn binaries(&self, _: u32, stored: &[&str]) -> Vec<(String, u64)> {
        let words = Vec::from_iter([&self.bin].into_iter().chain(&self.args).map(String::as_str));
        consent::admit(self).map(|command| sources::of(&command, &words, stored)).unwrap_or_default()
    }

    fn ignored(&self) -> (&'static str, &[String]) {
        ("model.Program.ignored", &self.ignored)
    }

    fn fault_name(&self, fault: &PlannedFault) -> Option<String> {
        fault_names::name(fault)
    }

    fn unrepeatable(&self) -> Option<String> {
        supervisor::virtual_time().err().map(|reason| reason.to_string())
    }
}
