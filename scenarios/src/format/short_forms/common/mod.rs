//! The common settings, such as `nodes` and `load`: words that mean the same in every model, in a file and after `--set`.

mod calls;
mod dependents;
mod senders;

use models::interface::CommonSetting;
use sim_core::policy::backoff::Backoff;
use sim_core::types::describe::Shape;
use sim_core::{Describe as _, Distribution, Rate, Ratio, SimDuration};

use crate::format::schema::load::has_entry_points;
use crate::format::schema::registry::{self, Entry};
use crate::syntax::write::on_one_line;
use crate::syntax::{Kind, Node, ParseError, Step, letters, path_text, read_at, steps_of};
pub(super) use calls::of_call;
pub(crate) use calls::text_of;
pub(crate) use dependents::followers;
pub(super) use senders::add_default_clients;

/// A common setting.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Word {
    Nodes,
    Replicas,
    Clients,
    Load,
    Latency,
    Loss,
    ClockSkew,
    Duration,
    Timeout,
    Retries,
    ReadShare,
    Backoff,
    CircuitBreaker,
}

/// A value for a full path.
#[derive(Debug)]
pub(crate) struct Change {
    pub(crate) path: Vec<Step>,
    pub(crate) value: Node,
}

impl Word {
    /// All words with their names and meanings. A later one may depend on an earlier one, as `load` does on `clients`.
    pub const ALL: [(Word, &'static str, &'static str); 10] = [
        (
            Word::Nodes,
            "nodes",
            "Number of the protocol's own servers. Libraries, masters and lock services are extra.",
        ),
        (
            Word::Replicas,
            "replicas",
            "Number of copies: the nodes in consensus, `n` in quorums, `instances` in services.",
        ),
        (Word::Clients, "clients", "Number of clients."),
        (Word::Load, "load", "Operations a second, of all clients together."),
        (Word::Latency, "latency", "Latency of all links, one way."),
        (Word::Loss, "loss", "Share of the packets that all links lose."),
        (Word::ClockSkew, "clock_skew", "Largest offset of any node's clock."),
        (Word::Duration, "duration", "Length of the run."),
        (Word::Timeout, "timeout", "Time after which a caller gives up one attempt."),
        (Word::Retries, "retries", "Number of attempts after the first."),
    ];

    /// Words that only some scenarios have. A field with the same name wins.
    pub const MORE: [(Word, &'static str, &'static str); 3] = [
        (Word::ReadShare, "read_share", "Share of the clients' operations that are reads."),
        (Word::Backoff, "backoff", "Wait before a retry of a call."),
        (
            Word::CircuitBreaker,
            "circuit_breaker",
            "Whether five failures in a row stop a call's attempts for 5 s.",
        ),
    ];

    /// The words that a call, a service or the users may have as a field.
    pub const OF_CALLS: [Word; 4] = [Word::Retries, Word::Timeout, Word::Backoff, Word::CircuitBreaker];

    fn entry(self) -> (Word, &'static str, &'static str) {
        Word::ALL.into_iter().chain(Word::MORE).nth(self as usize).expect("each word has an entry")
    }

    #[must_use]
    pub fn about(self) -> &'static str {
        self.entry().2
    }

    /// Returns whether the word is one of [`Word::ALL`].
    pub(crate) fn is_common(self) -> bool {
        (self as usize) < Word::ALL.len()
    }

    /// Splits a name such as `cart.retries` into the part that it is narrowed to, which may be empty, and the word.
    #[must_use]
    pub fn of(name: &str) -> Option<(&str, Word)> {
        let (scope, last) = name.rsplit_once('.').unwrap_or(("", name));
        let (word, ..) =
            Word::ALL.iter().chain(&Word::MORE).find(|(_, own, _)| letters(own) == letters(last))?;
        Some((scope, *word))
    }

    #[must_use]
    pub fn name(self) -> &'static str {
        self.entry().1
    }

    /// Returns the shape of the word's value.
    #[must_use]
    pub fn shape(self) -> Shape {
        match self {
            Word::Nodes | Word::Replicas | Word::Clients | Word::Retries => u32::SHAPE,
            Word::Load => Rate::SHAPE,
            Word::Latency => Distribution::SHAPE,
            Word::Loss | Word::ReadShare => Ratio::SHAPE,
            Word::Backoff => Backoff::SHAPE,
            Word::CircuitBreaker => bool::SHAPE,
            Word::ClockSkew | Word::Duration | Word::Timeout => SimDuration::SHAPE,
        }
    }
}

impl Change {
    fn new(path: &str, value: &Node) -> Change {
        Change { path: steps_of(path), value: value.clone() }
    }

    /// Returns the change as an override.
    pub(crate) fn line(&self) -> String {
        let value = self.value.scalar().filter(|text| !text.contains([',', '(', '[', '{', '"', '\'']));
        format!("{}={}", path_text(&self.path), value.map_or_else(|| on_one_line(&self.value), String::from))
    }

    /// Leaves a malformed tree for the deserializer to reject.
    pub(super) fn apply(self, root: &mut Node) {
        if let Some(place) = root.entry(&self.path) {
            *place = self.value;
        }
    }
}

fn model_of(root: &Node) -> Option<&'static Entry> {
    registry::models().find(root.field("model")?.name()?)
}

/// Returns the changes for which `scope.word=value` stands, or `None` if the word is not meant: its scope is no part of the
/// scenario, or its value is the list or the map that the field of that name has.
pub(crate) fn changes(
    root: &Node,
    scope: &str,
    word: Word,
    value: &Node,
) -> Result<Option<Vec<Change>>, ParseError> {
    let Some(model) = model_of(root) else { return Ok(None) };
    let is_graph = has_entry_points(model.name);
    let is_amount = matches!(value.kind, Kind::Number(_) | Kind::Quantity(_) | Kind::Text(_));
    let found = match word {
        _ if is_graph && Word::OF_CALLS.contains(&word) => calls::changes(root, scope, word, value)?,
        Word::Nodes | Word::Replicas if is_graph => instances(root, scope, value),
        Word::Timeout | Word::Retries if scope.starts_with("clients") => {
            senders::attempts(root, scope, word, value)?
        }
        _ if !scope.is_empty() => None,
        Word::Clients | Word::Load if !is_amount => None,
        Word::Backoff | Word::CircuitBreaker => None,
        Word::ReadShare => Some(senders::read_share(root, value)?),
        Word::Clients => Some(senders::count(root, value)?),
        Word::Load => Some(senders::load(root, value)?),
        Word::Nodes => Some(vec![Change::new(&nodes_path(model), value)]),
        Word::Replicas => {
            Some(vec![Change::new(&replicas_path(model).map_err(|wrong| wrong.at(value.span))?, value)])
        }
        Word::Latency | Word::Loss => Some(of_links(root, word, value)),
        Word::ClockSkew => Some(vec![Change::new("cluster.clock.offset", value)]),
        Word::Duration => Some(vec![Change::new("run.duration", value)]),
        Word::Timeout | Word::Retries => Some(of_attempts(root, model, word, value)?),
    };
    Ok(found)
}

fn field_path(model: &Entry, field: &str) -> String {
    format!("model.{}.{field}", model.name)
}

/// Returns the model's own field for `nodes`, if it declares one.
pub(super) fn nodes_field(model: &Entry) -> Option<&'static str> {
    model
        .common_settings
        .iter()
        .find_map(|row| if let CommonSetting::Nodes(field) = row { Some(*field) } else { None })
}

pub(super) fn nodes_path_of(root: &Node) -> Option<Vec<Step>> {
    model_of(root).map(|model| steps_of(&nodes_path(model)))
}

fn nodes_path(model: &Entry) -> String {
    let field = nodes_field(model).or(model.node_count.map(|count| count.name));
    field.map_or("cluster.nodes".into(), |field| field_path(model, field))
}

fn replicas_path(model: &Entry) -> Result<String, ParseError> {
    for row in model.common_settings {
        match row {
            CommonSetting::Replicas(field) => return Ok(field_path(model, field)),
            CommonSetting::NoReplicas => {
                return Err(ParseError::new(format!(
                    "{} keeps no copies, so it has no `replicas`",
                    model.name
                )));
            }
            _ => {}
        }
    }
    Ok(nodes_path(model))
}

/// Sets the instances of one service or store, or those of all services.
fn instances(root: &Node, scope: &str, value: &Node) -> Option<Vec<Change>> {
    let model = root.field("model")?;
    let mut found = Vec::new();
    for (parts, field) in [("services", "instances"), ("stores", "nodes")] {
        let Some(Node { kind: Kind::Map(entries), .. }) = model.unwrapped().field(parts) else { continue };
        let names = entries.iter().filter_map(|(key, _)| key.as_text());
        for name in names.filter(|name| *name == scope || scope.is_empty() && parts == "services") {
            let path = ["model", model.name()?, parts, name, field].map(|step| Step::Name(step.into()));
            found.push(Change { path: path.into(), value: value.clone() });
        }
    }
    Some(found).filter(|found| !found.is_empty())
}

fn of_links(root: &Node, word: Word, value: &Node) -> Vec<Change> {
    let set = |link: &str| Change::new(&format!("network.{link}.{}", word.name()), value);
    let Some(topology) = root.field("network").and_then(|network| network.stated("topology")) else {
        return vec![set("link")];
    };
    let links = ["within_zone", "within_region", "between_regions"].into_iter();
    let links = links.filter(|link| *link != "within_region" || topology.stated(link).is_some());
    // These tables would replace the new latency.
    let tables = ["rtt", "one_way"]
        .into_iter()
        .filter(|table| word == Word::Latency && topology.field(table).is_some());
    let clear =
        |table: &str| Change::new(&format!("network.topology.{table}"), &Node::built("[]", value.span));
    links.map(|link| set(&format!("topology.{link}"))).chain(tables.map(clear)).collect()
}

/// Sets `timeout` or `retries` in the model's own field, or else in all clients.
fn of_attempts(root: &Node, model: &Entry, word: Word, value: &Node) -> Result<Vec<Change>, ParseError> {
    let mut inner = Vec::new();
    for row in model.common_settings {
        match (row, word) {
            (CommonSetting::Timeout(field), Word::Timeout)
            | (CommonSetting::Retries(field), Word::Retries) => {
                return Ok(vec![Change::new(&field_path(model, field), value)]);
            }
            (CommonSetting::Attempts(field), Word::Retries) => {
                return Ok(vec![Change::new(&field_path(model, field), &attempts_of(value)?)]);
            }
            (CommonSetting::InnerTimeout(field), Word::Timeout) => {
                inner.push(Change::new(&field_path(model, field), value))
            }
            _ => {}
        }
    }
    let found =
        senders::attempts(root, "clients", word, value)?.ok_or_else(|| senders::none(root, word, value))?;
    Ok(found.into_iter().chain(inner).collect())
}

/// Converts a number of retries to one of attempts.
fn attempts_of(retries: &Node) -> Result<Node, ParseError> {
    Ok(Node::of(&read_at::<u32>(retries)?.saturating_add(1), retries.span))
}
