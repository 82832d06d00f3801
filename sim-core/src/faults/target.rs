//! Fault targets, and their resolution to nodes or clients.

use std::ops::Range;

use serde::{Deserialize, Serialize};

use crate::env::random::Rng;
use crate::types::config_error::ConfigError;
use crate::types::describe::Describe;
use crate::types::peer::Peer;

/// Nodes or clients that a fault is injected into. Random targets are drawn again for each injection. The users of a
/// service graph are a target only by their name, their group, or the zones that `users` states.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub enum Target {
    /// One random node.
    #[default]
    One,
    /// This many random nodes.
    Some(u32),
    /// A random minority of the largest possible size.
    Minority,
    /// A random majority of the smallest possible size.
    Majority,
    /// All nodes.
    All,
    /// Nodes by name.
    Nodes(Vec<String>),
    /// All running nodes with this role, as in `Role("leader")`. `Role("orders/primary")` looks only in the group
    /// `orders`, such as one database or topic of a service graph.
    Role(String),
    /// One random node without this role. `NotRole("orders/primary")` looks only in the group `orders`.
    NotRole(String),
    /// Nodes of a zone or region.
    Zone(String),
    /// Nodes of a group of the cluster.
    Group(String),
    /// The node whose event triggered the fault. Requires the trigger `On` or `InOrder`.
    Cause,
    /// The running node with the most up-to-date data. Requires a model that reports its nodes' progress.
    Latest,
    /// One node per injection, taking the nodes in turn by index.
    InTurn,
    /// All clients.
    Clients,
    /// One random node from these groups of the cluster.
    OneOf(Vec<String>),
    /// This many random nodes of a role, a group or a zone, as in `Among(2, Role("follower"))`.
    Among(u32, Box<Target>),
}

/// The node, zone and group names of a cluster, used to validate and resolve fault targets.
#[derive(Clone, Debug, Default)]
pub struct Names {
    /// Node names by index.
    pub nodes: Vec<String>,
    /// Location of each node, as `region/zone`.
    pub places: Vec<String>,
    /// Group of each node.
    pub groups: Vec<String>,
    /// Number of clients.
    pub clients: u32,
}

impl Names {
    pub(crate) fn name(&self, peer: Peer) -> String {
        let named = if peer.is_client() { None } else { self.nodes.get(peer.index()) };
        named.cloned().unwrap_or_else(|| peer.to_string())
    }

    /// Formats the names of `peers`, sorted by index. Lists of more than 20 are truncated.
    pub(crate) fn list(&self, peers: &[Peer]) -> String {
        let mut sorted = peers.to_vec();
        sorted.sort_unstable();
        let shown = sorted.iter().take(20).map(|peer| self.name(*peer)).collect::<Vec<_>>().join(" ");
        if sorted.len() > 20 { format!("{shown} … ({} in all)", sorted.len()) } else { shown }
    }

    /// Splits `group/role` into the group's nodes and the role. Any other text is a role among all `nodes`.
    fn scope_of_role<'r>(&self, text: &'r str, nodes: Range<u32>) -> (impl Iterator<Item = Peer>, &'r str) {
        let scoped = text.rsplit_once('/').filter(|(group, _)| self.groups.iter().any(|own| own == group));
        let is_in_scope = move |node: &Peer| {
            scoped.is_none_or(|(group, _)| self.groups.get(node.index()).is_some_and(|own| own == group))
        };
        (nodes.map(Peer::node).filter(is_in_scope), scoped.map_or(text, |(_, role)| role))
    }

    /// Looks up a node by name.
    #[must_use]
    pub fn node(&self, name: &str) -> Option<Peer> {
        self.nodes.iter().position(|node| node == name).map(|index| Peer::node(index as u32))
    }

    /// Looks up a node or client by name. Clients are named `c0`, `c1` and so on.
    #[must_use]
    pub fn peer(&self, name: &str) -> Option<Peer> {
        let client = || {
            let index: u32 = name.strip_prefix('c')?.parse().ok()?;
            (index < self.clients).then(|| Peer::client(index))
        };
        self.node(name).or_else(client)
    }
}

fn in_zone(location: &str, zone: &str) -> bool {
    location == zone || location.split('/').next() == Some(zone)
}

impl Target {
    /// Returns the target from which `Among` chooses, or else this one.
    #[must_use]
    #[doc(hidden)]
    pub fn pool(&self) -> &Target {
        if let Target::Among(_, pool) = self { pool } else { self }
    }

    /// Like [`Target::pool`], for a change.
    #[doc(hidden)]
    pub fn pool_mut(&mut self) -> &mut Target {
        if let Target::Among(_, pool) = self { pool } else { self }
    }

    /// Checks that the target's names and counts fit the cluster.
    ///
    /// # Errors
    /// The message gives the invalid name or count, and the valid choices.
    pub fn validate(&self, names: &Names) -> Result<(), ConfigError> {
        let count = names.nodes.len();
        match self {
            Target::Nodes(_) | Target::Zone(_) | Target::Group(_) | Target::OneOf(_) if count == 0 => {
                Err(ConfigError::new(
                    "",
                    "a cluster of more than 100,000 nodes has no names; use fewer nodes, or a target such as One or All",
                ))
            }
            Target::Some(n) if *n == 0 || *n as usize > count => Err(ConfigError::new(
                "",
                format!("Some({n}): the cluster has {count} nodes; use 1 to {count}"),
            )),
            Target::Nodes(list) if list.is_empty() => Err(ConfigError::new("Nodes", "no node is named")),
            Target::Nodes(list) => match list.iter().find(|name| names.node(name).is_none()) {
                Some(name) => Err(ConfigError::new("", unknown_name_error("node", name, &names.nodes))),
                None => Ok(()),
            },
            Target::Zone(zone) if !names.places.iter().any(|location| in_zone(location, zone)) => {
                Err(ConfigError::new("", unknown_name_error("zone", zone, &names.places)))
            }
            Target::OneOf(groups) if groups.is_empty() => Err(ConfigError::new("OneOf", "no group is named")),
            Target::OneOf(groups) => match groups.iter().find(|group| !names.groups.contains(group)) {
                Some(group) => Err(ConfigError::new("", unknown_name_error("group", group, &names.groups))),
                None => Ok(()),
            },
            Target::Group(group) if !names.groups.contains(group) => {
                Err(ConfigError::new("", unknown_name_error("group", group, &names.groups)))
            }
            Target::Among(wanted, pool) => {
                pool.validate(names)?;
                let most = match &**pool {
                    Target::Role(_) => count,
                    Target::Group(group) => names.groups.iter().filter(|own| *own == group).count(),
                    Target::Zone(zone) => names.places.iter().filter(|own| in_zone(own, zone)).count(),
                    _ => {
                        return Err(ConfigError::new(
                            "",
                            "`Among` chooses from a `Role`, a `Group` or a `Zone`",
                        ));
                    }
                };
                if (1..=most).contains(&(*wanted as usize)) {
                    return Ok(());
                }
                Err(ConfigError::new("", format!("expected 1 to {most} of these nodes, found {wanted}")))
            }
            _ => Ok(()),
        }
    }

    /// Resolves the target to concrete peers. `role` returns a running node's role. `turn` counts the earlier
    /// injections of this fault. Only a name selects a sidecar, or one of the users, which are the nodes before `system`.
    pub(crate) fn resolve<'a>(
        &self,
        names: &Names,
        (system, is_sidecar): (Range<u32>, &dyn Fn(Peer) -> bool),
        role: impl Fn(Peer) -> Option<&'a str>,
        progress: impl Fn(Peer) -> u64,
        (cause, turn): (Option<Peer>, u64),
        rng: &mut Rng,
    ) -> Vec<Peer> {
        let all_nodes = || system.clone().map(Peer::node).filter(|node| !is_sidecar(*node));
        let count = || all_nodes().count() as u32;
        let with_users = || (0..system.end).map(Peer::node);
        let at_random = |count: u32, rng: &mut Rng| some_of(all_nodes().collect(), count, rng);
        let found = match self.pool() {
            Target::One => at_random(1, rng),
            Target::Some(count) => at_random(*count, rng),
            Target::Minority => at_random(count().saturating_sub(1) / 2, rng),
            Target::Majority => at_random(count() / 2 + 1, rng),
            Target::All => all_nodes().collect(),
            Target::Nodes(list) => list.iter().filter_map(|name| names.node(name)).collect(),
            Target::Role(wanted) => {
                let (nodes, wanted) = names.scope_of_role(wanted, system);
                nodes.filter(|node| role(*node) == Some(wanted)).collect()
            }
            Target::NotRole(other) => {
                let (nodes, other) = names.scope_of_role(other, system);
                let mut rest: Vec<Peer> =
                    nodes.filter(|node| role(*node) != Some(other) && !is_sidecar(*node)).collect();
                rng.shuffle(&mut rest);
                rest.truncate(1);
                rest
            }
            Target::Zone(zone) => with_users()
                .filter(|n| names.places.get(n.index()).is_some_and(|p| in_zone(p, zone)))
                .collect(),
            Target::Group(group) => {
                with_users().filter(|n| names.groups.get(n.index()) == Some(group)).collect()
            }
            Target::OneOf(groups) => {
                let in_one =
                    |node: &Peer| names.groups.get(node.index()).is_some_and(|own| groups.contains(own));
                let mut all: Vec<Peer> = with_users().filter(in_one).collect();
                rng.shuffle(&mut all);
                all.truncate(1);
                all
            }
            Target::Cause => cause.into_iter().filter(|node| node.raw() >= system.start).collect(),
            Target::Latest => {
                // Ties go to the lowest index.
                let reporting = all_nodes().filter(|node| progress(*node) > 0);
                reporting.max_by_key(|node| (progress(*node), std::cmp::Reverse(*node))).into_iter().collect()
            }
            Target::InTurn => {
                all_nodes().nth((turn % u64::from(count().max(1))) as usize).into_iter().collect()
            }
            Target::Clients => (0..names.clients).map(Peer::client).collect(),
            Target::Among(..) => unreachable!("validation refuses a nested `Among`"),
        };
        if let Target::Among(count, _) = self { some_of(found, *count, rng) } else { found }
    }
}

/// Draws `count` of the peers, and returns them in order.
fn some_of(mut peers: Vec<Peer>, count: u32, rng: &mut Rng) -> Vec<Peer> {
    rng.shuffle(&mut peers);
    peers.truncate(count as usize);
    peers.sort_unstable();
    peers
}

/// Formats an error for an unknown name, listing the known names.
#[must_use]
pub fn unknown_name_error(what: &str, name: &str, known: &[String]) -> String {
    let mut known: Vec<&str> = known.iter().map(String::as_str).filter(|known| !known.is_empty()).collect();
    known.dedup();
    let list = if known.len() > 12 {
        format!("{} … {}", known[..6].join(", "), known[known.len() - 1])
    } else {
        known.join(", ")
    };
    if list.is_empty() {
        format!("there is no {what} \"{name}\"")
    } else {
        format!("there is no {what} \"{name}\"; there are {list}")
    }
}
