//! Expands `load` into client groups, which follow those that the file lists in `clients`.

use sim_core::{Load, SimDuration, Topology};

use super::entry_points::{EntryPoints, calls_mut};
use super::traffic;
use crate::format::schema::load::{Traffic, has_entry_points};
use crate::format::schema::{RunSpec, registry};
use crate::syntax::{Diagnostic, Document, Kind, Node, ParseError, keyed, read_node};

/// Timeout of the clients in a run that is shorter. Files without `load` state this value, so both forms hash alike.
const TIMEOUT_MIN: SimDuration = SimDuration::secs(1000);

/// Maximum number of user nodes for `load`, which needs a client group for each.
const USER_NODES_MAX: u32 = 10_000;

/// Paths in a client group, and their names in [`Traffic`].
pub(super) const RENAMED: [(&str, &str); 3] =
    [("workload", "keys"), ("workload", "key_distribution"), ("retry", "timeout")];

/// Fields that a client group and [`Traffic`] have in common.
pub(super) const SHARED: [&str; 5] = ["count", "start", "stop", "failures", "zone"];

/// The parts of a scenario that all generated groups depend on.
struct Surroundings {
    user_nodes: u32,
    /// Zones of the user nodes, assigned round-robin. Empty if the users are in no zone.
    zones: Vec<String>,
    /// Zone of a scenario's first client if it names none.
    first_zone: Option<String>,
    timeout: SimDuration,
}

/// Returns a timeout that cannot expire in a run that ends at `end`.
pub(super) fn timeout_for(end: SimDuration) -> SimDuration {
    end.max(TIMEOUT_MIN)
}

/// Returns `users.nodes`.
pub(super) fn user_nodes(root: &Node) -> u32 {
    users(root).and_then(|users| read_node(users.field("nodes")?)).unwrap_or(1).max(1)
}

fn users(root: &Node) -> Option<&Node> {
    root.field("model")?.unwrapped().field("users")
}

/// Replaces the document's `load` by client groups that send to `user_nodes` nodes.
pub(super) fn expand(
    document: &mut Document,
    entry_points: &EntryPoints,
    user_nodes: u32,
) -> Result<(), Box<Diagnostic>> {
    let Some(load) = document.root_mut().take("load") else { return Ok(()) };
    let model = document.root().field("model").and_then(Node::name).unwrap_or_default().to_string();
    let entries =
        entries(&load, &model, user_nodes).map_err(|wrong| document.report(wrong.within("load")))?;
    let around = Surroundings::of(document.root(), user_nodes);
    let listed = document.root().field("clients").map_or(0, |clients| clients.items().len());
    let mut groups = Vec::new();
    for (name, key, entry) in entries {
        // The deserializer reports a malformed model.
        let Some(calls) = calls_mut(document.root_mut()) else { return Ok(()) };
        let call = entry_points.call_of(calls, name, key);
        let path = keyed("load", name);
        for field in ["to", "route"] {
            document.rename_in_errors(format!("model.{model}.users.calls[{call}].{field}"), &path, key.span);
        }
        for (item, node) in traffic::of_entry(entry) {
            let path = format!("{path}{item}");
            let traffic = traffic::read(node).map_err(|wrong| document.report(wrong.within(&path)))?;
            for user in 0..around.senders(&traffic) {
                let index = listed + groups.len();
                groups.push(around.group(node, &traffic, call, user, index == 0));
                rename_in_errors(document, &format!("clients[{index}]"), &path, node);
            }
        }
    }
    if let Some(Node { kind: Kind::List(clients), .. }) = document.root_mut().field_or("clients", "[]") {
        clients.extend(groups);
    }
    Ok(())
}

/// Returns the name, the key and the value of each entry of `load`.
fn entries<'l>(
    load: &'l Node,
    model: &str,
    user_nodes: u32,
) -> Result<Vec<(&'l str, &'l Node, &'l Node)>, ParseError> {
    let refuse =
        |node: &Node, message: String, help: &str| ParseError::new(message).at(node.head()).help(help);
    let example = "as in `load: {\"api\": \"100/s\"}`";
    let Kind::Map(entries) = &load.kind else {
        return Err(refuse(
            load,
            format!("expected traffic by entry point, found {}", load.describe()),
            example,
        ));
    };
    if !entries.is_empty() && registry::models().find(model).is_some() && !has_entry_points(model) {
        return Err(refuse(load, format!("the model {model} has no entry points"), "use `clients`"));
    }
    if user_nodes > USER_NODES_MAX {
        let message = format!("`load` supports at most {USER_NODES_MAX} user nodes, found {user_nodes}");
        return Err(refuse(load, message, "use `clients` with `routing: Local`"));
    }
    let named = |(key, entry): &'l (Node, Node)| match key.as_text() {
        Some(name) => Ok((name, key, entry)),
        None => Err(refuse(key, format!("expected a service's name, found {}", key.describe()), example)),
    };
    entries.iter().map(named).collect()
}

/// Makes errors in a generated group name the field that the user wrote.
fn rename_in_errors(document: &mut Document, group: &str, path: &str, traffic: &Node) {
    let load = match traffic.stated("rate") {
        Some(_) => [("load.Open", ""), ("load.rate", ".rate"), ("load", ".rate")].as_slice(),
        None => &[("load", ".pattern")],
    };
    for (long, short) in load.iter().chain(&[("workload", ""), ("retry", "")]) {
        document.rename_in_errors(format!("{group}.{long}"), &format!("{path}{short}"), traffic.span);
    }
    document.rename_in_errors(group.to_string(), path, traffic.span);
}

impl Surroundings {
    /// Reads what it can. The deserializer reports the errors later.
    fn of(root: &Node, user_nodes: u32) -> Surroundings {
        let topology = root.field("network").and_then(|network| read_node(network.stated("topology")?));
        let all = topology.as_ref().map(Topology::zone_names).unwrap_or_default();
        let stated = |owner: Option<&Node>| {
            read_node::<Vec<String>>(owner?.field("zones")?)
                .filter(|zones| !zones.is_empty() && !all.is_empty())
        };
        let of_cluster = stated(root.field("cluster")).filter(|zones| zones.len() <= user_nodes as usize);
        let run = root.field("run").and_then(read_node::<RunSpec>);
        Surroundings {
            user_nodes,
            first_zone: all.first().cloned(),
            zones: stated(users(root)).or(of_cluster).unwrap_or_default(),
            timeout: timeout_for(run.map_or(SimDuration::ZERO, |run| run.schedule().end_at)),
        }
    }

    /// Returns the number of user nodes that share the traffic. They divide its clients, or the rate of a single client.
    fn senders(&self, traffic: &Traffic) -> u32 {
        match (&traffic.pattern, traffic.count) {
            (Some(Load::Script(_)), _) => 1,
            (None | Some(Load::Open { .. } | Load::Curve { .. }), 1) => self.user_nodes,
            (_, count) => count.clamp(1, self.user_nodes),
        }
    }

    /// Returns the client group that makes the call with index `call` through the user node `user`.
    fn group(&self, node: &Node, traffic: &Traffic, call: usize, user: u32, is_first: bool) -> Node {
        let (span, senders) = (node.span, self.senders(traffic));
        let text = format!(
            "(count: 1, load: Open(), workload: (operations: [(Invoke({call}), 1.0)], keys: 0), \
             routing: Node({user}), retry: (timeout: \"{}\", attempts: 1))",
            self.timeout
        );
        let mut group = Node::built(&text, span);
        let zone = self.zones.get(user as usize % self.zones.len().max(1));
        if let Some(zone) = zone.filter(|zone| !is_first || self.first_zone.as_ref() != Some(zone)) {
            group.set("zone", Node::text(zone, span));
        }
        for field in SHARED {
            node.stated(field).into_iter().for_each(|value| group.set(field, value.clone()));
        }
        for (part, field) in RENAMED.into_iter().chain([("load", "rate"), ("load", "arrivals")]) {
            if let (Some(part), Some(value)) = (group.field_mut(part), node.stated(field)) {
                part.set(field, value.clone());
            }
        }
        if let Some(pattern) = node.stated("pattern") {
            group.set("load", pattern.clone());
        }
        if senders > 1 && traffic.count > 1 {
            let count = traffic.count / senders + u32::from(user < traffic.count % senders);
            group.set("count", Node::built(&count.to_string(), span));
        } else if let Some(load) = group.field_mut("load").filter(|_| senders > 1) {
            divide(load, traffic, f64::from(senders));
        }
        group
    }
}

/// Divides the rates of an open loop by `parts`.
fn divide(load: &mut Node, traffic: &Traffic, parts: f64) {
    match (traffic.rate, &traffic.pattern) {
        (Some(rate), _) | (_, &Some(Load::Open { rate, .. })) => {
            let span = load.field("rate").map_or(load.span, |rate| rate.span);
            load.set("rate", Node::text(&format!("{}/s", rate.get() / parts), span));
        }
        (_, Some(Load::Curve { points, .. })) => {
            let Some(Node { kind: Kind::List(nodes), .. }) = load.field_mut("points") else { return };
            for (node, (_, rate)) in nodes.iter_mut().zip(points) {
                if let Kind::Tuple(_, point) | Kind::List(point) = &mut node.kind
                    && let Some(number) = point.last_mut()
                {
                    number.kind = Kind::Number(format!("{:?}", rate / parts));
                }
            }
        }
        _ => {}
    }
}
