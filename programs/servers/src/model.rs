//! Connects `Servers` to the rest of Squall.

use std::ops::ControlFlow;
use std::sync::Arc;

use models::interface::capabilities::{
    Capabilities, ClientRules, FaultWarnings, LiveNodes, Probes, ReadinessProbe, TotalsProbe,
};
use models::interface::external::{External, Unfinished};
use models::interface::hooks::ModelHooks;
use models::interface::{Cluster, Delays, Knob, Model, NodeState, StateView};
use programs::config::Program;
use programs::consent;
use programs::diagnosis::CRASH;
use programs::state::{Breach, Reports};
use programs::workload::MaelstromWorkload;
use sim_core::clients::{ClientConfig, Refiner};
use sim_core::engine::nodes::any_node::AnyConfig;
use sim_core::engine::observer::Step;
use sim_core::faults::Fault;
use sim_core::records::terminology::MethodNames;
use sim_core::records::{Record, Unready};
use sim_core::{Call, ConfigError, Involved, NodeGroup, Observer, SimDuration, Time, Value, Violation};

use crate::antithesis::{self, template::Template};
use crate::bank::Transfers;
use crate::config::{FileSystem, ServerClient, ServerWorkload, Servers, invalid};
use crate::keys::Rotation;
use crate::operation::Function;
use crate::plan::Plan;
use crate::run::{Host, Session};
use crate::template;

/// Ends a run as soon as a node cannot go on.
#[derive(Debug, Default)]
pub struct Watchdog(Option<Involved>);

impl Observer<Host> for Watchdog {
    const NODES_ONLY: bool = true;

    fn involved(&self) -> Option<Involved> {
        self.0.clone()
    }

    fn after(&mut self, step: &Step<'_, Host>) -> ControlFlow<Violation> {
        let Some(host) = step.states.get(step.node) else { return ControlFlow::Continue(()) };
        self.0 = host.violated_entry().map(|entry| Involved::new([step.node], [entry]));
        host.violation(step.at).map_or(ControlFlow::Continue(()), ControlFlow::Break)
    }
}

impl Model for Servers {
    type Node = Host;
    type Invariants = Watchdog;

    const NAME: &'static str = "Servers";
    const SUMMARY: &'static str =
        "real servers, such as etcd, Redis or PostgreSQL, on a simulated network and disk";
    const HOOKS: ModelHooks<Self> = ModelHooks {
        has_typed_loop: false,
        capabilities: Self::capabilities,
        probes: Self::probes,
        ..ModelHooks::NONE
    };

    fn groups(&self, cluster: &Cluster) -> Vec<NodeGroup<Arc<Session>>> {
        self.node_groups(cluster, SimDuration::FOREVER)
    }

    fn inspect(state: NodeState<'_, Servers>, view: &mut StateView<'_>) {
        if let NodeState::Up(host) = state {
            host.show(view);
        }
    }

    fn check_settings(&self, cluster: &Cluster) -> Result<(), ConfigError> {
        let full = self.expanded();
        let plan = Plan::new(&full, cluster.nodes)?;
        if self.has_client() {
            self.client.check(&plan.nodes[0].variables)?;
        }
        if cluster.disk.bandwidth.is_some() {
            return Err(invalid(
                "cluster.disk.bandwidth",
                "a server's sync takes the time `sync`, whatever its size",
            ));
        }
        if consent::is_only_reading() { Ok(()) } else { Plan::admitted(&full, cluster.nodes).map(drop) }
    }

    fn validate_versions(&self) -> Result<(), ConfigError> {
        Err(ConfigError::new(
            "groups",
            "sets the versions, with `upgrades` or several groups; remove `cluster.versions`",
        ))
    }

    fn knobs(&self, _: &Cluster) -> Vec<Knob> {
        // Requests of the user's own may expect the keys that their `init` has created.
        let rotates = self.workload == ServerWorkload::ListAppend && self.client.is_built_in();
        Vec::from_iter(rotates.then(|| Knob::new("max_writes_per_key", ["Some(2)", "Some(8)", "Some(32)"])))
    }

    fn doubtful(&self) -> Option<(&'static str, String)> {
        let folders = self.groups.iter().filter_map(|group| Template::all_in(group.template.as_ref()?).ok());
        let strays = folders.flatten().flat_map(|template| template.strays()).collect::<Vec<_>>().join(", ");
        let strays = (!strays.is_empty())
            .then(|| format!("these files of a template have no known prefix, so they never run: {strays}"));
        let warnings = Vec::from_iter(strays.as_deref().into_iter().chain(supervisor::leak()));
        (!warnings.is_empty()).then(|| ("groups", warnings.join("; ")))
    }

    fn has_planned_stops(&self) -> bool {
        true
    }

    fn size(&self) -> Option<u32> {
        let full = self.expanded();
        full.groups.iter().all(|group| group.count.is_some()).then(|| full.stated_nodes())
    }

    fn time_passes(&self, delays: &Delays) -> bool {
        delays.waits
    }

    fn offers(&self, call: &Call) -> bool {
        Function::of(call, self.workload).is_some_and(|function| self.has_request(function))
    }
}

impl Servers {
    fn capabilities(&self) -> Capabilities<'_> {
        Capabilities {
            clients: Some(self),
            faults: Some(self),
            external: Some(self),
            ..Capabilities::default()
        }
    }

    fn probes(&self) -> Probes<'_, Host> {
        Probes { totals: Some(self), readiness: Some(self), ..Probes::default() }
    }
}

impl ClientRules for Servers {
    fn check_clients(&self, _: &Cluster, clients: &[ClientConfig]) -> Result<(), ConfigError> {
        if !clients.is_empty() && !self.has_client() {
            return Err(ConfigError::new(
                "clients",
                "clients require the model's `client`; add it, or remove them",
            ));
        }
        for (index, group) in clients.iter().enumerate() {
            for (kind, _) in &group.workload.operations {
                let reason = match Function::of(&kind.call(Value::Nil, 0), self.workload) {
                    None => format!("the workload {:?} has no operation {kind:?}", self.workload),
                    Some(function) if !self.has_request(function) => {
                        format!("{kind:?} needs `{}` among the client's `requests`", function.name())
                    }
                    Some(_) => continue,
                };
                return Err(ConfigError::new(format!("clients[{index}].workload.operations"), reason));
            }
            if matches!(self.workload, ServerWorkload::Set | ServerWorkload::Bank) && group.workload.keys > 0
            {
                let reason = format!("the workload {:?} has one object; use `keys: 0`", self.workload);
                return Err(ConfigError::new(format!("clients[{index}].workload.keys"), reason));
            }
        }
        Ok(())
    }
}

impl FaultWarnings for Servers {
    fn warning(&self, _: &Cluster, fault: &Fault) -> Option<String> {
        matches!(fault, Fault::Stale(_)).then(|| "Stale does not change a server's files".into())
    }
}

impl TotalsProbe<Host> for Servers {
    fn final_marks(&self, mut nodes: LiveNodes<'_, '_, Host>) -> Vec<(&'static str, u64)> {
        let hosts: Vec<&Host> = (&mut nodes).map(|(_, host)| host).collect();
        let reason = hosts.iter().find_map(|host| host.total_failure());
        let has_ended = hosts.iter().all(|host| host.violation(Time::ZERO).is_none());
        let of_tests = hosts.first().map(|host| host.marks_of_tests(has_ended)).unwrap_or_default();
        let no_success = reason.map(|reason| programs::message::intern(&format!("no success: {reason}")));
        let of_states = hosts.first().map(|host| host.marks_of_states()).unwrap_or_default();
        no_success.into_iter().chain(of_tests).map(|mark| (mark, 1)).chain(of_states).collect()
    }
}

impl ReadinessProbe<Host> for Servers {
    fn unready(&self, mut nodes: LiveNodes<'_, '_, Host>, at: Time) -> Option<Unready> {
        // A full disk is a fault too.
        let mut full_disks = self.groups.iter().flat_map(|group| &group.disk_full);
        let is_excused =
            full_disks.any(|(_, _, end)| Time::ZERO + end.saturating_add(self.limits.ready) > at);
        (&mut nodes).find_map(|(_, host)| host.unready(at)).filter(|_| !is_excused)
    }
}

impl Servers {
    fn node_groups(&self, cluster: &Cluster, heal_at: SimDuration) -> Vec<NodeGroup<Arc<Session>>> {
        let full = self.expanded();
        let session = Arc::new(Session::new(&full, cluster.nodes, heal_at));
        let groups = full.groups.iter().zip(full.counts(cluster.nodes));
        groups.map(|(group, count)| cluster.group(&group.name, count, session.clone())).collect()
    }

    fn has_request(&self, function: Function) -> bool {
        matches!(self.client, ServerClient::Program(_))
            || self.client.exchange(function, self.workload).is_some()
    }
}

impl External for Servers {
    fn refiner(&self) -> Box<dyn Refiner> {
        match self.workload {
            _ if let Some(writes_max) = self.max_writes_per_key => Box::new(Rotation::new(writes_max)),
            ServerWorkload::Register => Program::new(String::new(), MaelstromWorkload::LinKv).refiner(),
            _ => Box::new(Transfers),
        }
    }

    fn method_names(&self) -> MethodNames {
        match self.workload {
            ServerWorkload::Bank => MethodNames::new(vec![Function::Transfer.name().into()]),
            ServerWorkload::Set => MethodNames::default().with_insert(Function::Add.name()),
            ServerWorkload::Register | ServerWorkload::ListAppend => MethodNames::default(),
        }
    }

    fn is_bug(&self, violation: &Violation) -> bool {
        violation.property == CRASH
            || Breach::is_bug(&violation.property)
            || self.check_of(violation).is_some()
    }

    fn check_of(&self, violation: &Violation) -> Option<&'static str> {
        antithesis::check_of(&violation.property)
    }

    fn property<'m>(&self, mark: &'m str) -> Option<(&'m str, bool)> {
        antithesis::property(mark)
    }

    fn is_of_logs(&self, violation: &Violation) -> bool {
        Breach::is_of_raft(&violation.property)
    }

    fn untested(&self, record: &Record) -> Vec<(&'static str, String)> {
        [antithesis::untested(record), Reports::untested(record)].concat()
    }

    fn lapses(&self, record: &Record) -> Vec<(&'static str, String)> {
        antithesis::lapses(record)
    }

    fn ignored(&self) -> (&'static str, &[String]) {
        ("model.Servers.ignored", &self.ignored)
    }

    fn last_mark(&self) -> Option<&'static str> {
        self.has_test().then_some(antithesis::FINISHED)
    }

    fn unfinished(&self, record: &Record) -> Vec<Unfinished> {
        antithesis::stall(record)
    }

    fn survives(&self, group: &str) -> Option<&[Fault]> {
        self.groups.iter().find(|own| own.name == group)?.survives.as_deref()
    }

    fn faults_from(&self) -> Option<(&'static str, SimDuration)> {
        let settings = self.antithesis().filter(|_| self.has_test() || !self.has_client())?;
        Some((self.start_setting(), settings.start))
    }

    fn groups_until(&self, cluster: &Cluster, heal_at: SimDuration) -> Option<Vec<NodeGroup<AnyConfig>>> {
        Some(AnyConfig::groups::<Host>(self.node_groups(cluster, heal_at)))
    }

    fn unrepeatable(&self) -> Option<String> {
        None
    }

    fn has_servers(&self) -> bool {
        true
    }

    fn check_machine_fault(&self, fault: &Fault) -> Result<(), String> {
        let known =
            Vec::from_iter(self.groups.iter().flat_map(|group| group.commands.keys()).map(String::as_str));
        match fault {
            Fault::Run(name) if known.is_empty() => Err(format!("add {name:?} to the `commands` of a group")),
            Fault::Run(name) if !known.contains(&name.as_str()) => {
                Err(template::unknown("command", name, &known))
            }
            _ => Ok(()),
        }
    }

    fn file_systems(&self) -> Vec<(&'static str, String)> {
        self.file_system.alternatives("model.Servers.file_system")
    }

    fn binaries(&self, nodes: u32, _: &[&str]) -> Vec<(String, u64)> {
        Plan::admitted(&self.expanded(), nodes)
            .map(|plan| plan.hashes().into_iter().collect())
            .unwrap_or_default()
    }

    fn caveat(&self) -> Option<&'static str> {
        let harsher = "The disk is harsher than ext4; `squall diagnose` says whether a failure needs that.";
        (self.file_system != FileSystem::Ext4).then_some(harsher)
    }
}
