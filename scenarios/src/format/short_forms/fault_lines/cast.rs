//! The facts of a scenario that give the words of a fault's line their meaning.

use sim_core::faults::target::Names;
use sim_core::{ProcessorConfig, RoleClass, SimDuration};

use crate::format::schema::Scenario;
use crate::format::schema::registry::{self, Entry};
use crate::format::short_forms::common::nodes_field;
use crate::format::world_config::PEERS_MAX;
use crate::syntax::{Kind, Node, read_node};

#[derive(Default)]
pub(super) struct Cast {
    pub(super) names: Names,
    /// The number of nodes. A large cluster has no `names`.
    pub(super) size: u32,
    /// Each word for a role, with the role's class.
    pub(super) roles: Vec<(&'static str, RoleClass)>,
    /// The word for the nodes of the first group, such as `brokers`.
    pub(super) main_nodes: Option<&'static str>,
    /// Whether `roles` has all that the nodes can take.
    pub(super) knows_roles: bool,
    /// Whether users have named the groups, so that a name means all of a group's nodes.
    pub(super) has_parts: bool,
    pub(super) has_several_leaders: bool,
    /// Whether no node spends any time on its work.
    pub(super) works_for_free: bool,
    /// The time of a fault that states none.
    pub(super) start: SimDuration,
    /// False if the scenario has an error that hides its names. Validation reports that error.
    pub(super) is_complete: bool,
}

impl Cast {
    pub(super) fn of_tree(root: &Node) -> Cast {
        let Kind::Record(_, fields) = &root.kind else { return Cast::default() };
        let needed =
            fields.iter().filter(|(name, _)| ["model", "cluster", "network", "run"].contains(&&*name.text));
        let part = Node { span: root.span, kind: Kind::Record(None, needed.cloned().collect()) };
        read_node(&part).map_or_else(Cast::default, |scenario| Cast::of(&scenario))
    }

    pub(super) fn of(scenario: &Scenario) -> Cast {
        let model = scenario.model.get();
        let mut machines = scenario.cluster.machines();
        machines.nodes = model.size().unwrap_or(machines.nodes);
        let is_complete =
            (1..=PEERS_MAX).contains(&u64::from(machines.nodes)) && model.check_settings(&machines).is_ok();
        let world = is_complete.then(|| scenario.world_config(model.runnable().erased_groups(&machines), 0));
        // Only a valid topology gives the nodes their zones.
        let world = world.filter(|world| scenario.network.topology.is_none() || world.validate().is_ok());
        let is_complete = world.is_some();
        let (capabilities, terminology) = (model.capabilities(), model.terminology());
        let vocabulary = model.constants().words.into_iter().flatten().next();
        let words: Vec<(&str, &str)> = match (capabilities.roles, vocabulary) {
            (Some(roles), _) if is_complete => roles.role_words(None),
            (_, Some(words)) => words.roles.iter().map(|role| (*role, *role)).collect(),
            (_, None) => terminology.role_names().map(|role| (role, role)).collect(),
        };
        let third = super::read::default_start(scenario.run.duration);
        Cast {
            names: world.map(|world| world.names()).unwrap_or_default(),
            size: machines.nodes,
            roles: words.into_iter().map(|(word, role)| (word, terminology.class_of(role))).collect(),
            main_nodes: registry::models().find(scenario.model.name()).and_then(main_nodes),
            knows_roles: vocabulary.is_some() || capabilities.roles.is_some(),
            has_parts: capabilities.parts.is_some() || capabilities.external.is_some(),
            has_several_leaders: capabilities.has_several_leaders,
            works_for_free: capabilities.has_no_own_work
                && scenario.cluster.processor == ProcessorConfig::default(),
            start: third.max(scenario.model.faults_from().map(|(_, from)| from).unwrap_or_default()),
            is_complete,
        }
    }
}

fn main_nodes(model: &Entry) -> Option<&'static str> {
    nodes_field(model).or(model.node_count.map(|count| count.name))
}
