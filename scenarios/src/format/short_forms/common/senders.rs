//! The common settings of clients, whether a scenario lists them in `clients` or by entry point in `load`.

use sim_core::clients::workload::OperationKind;
use sim_core::{Load, Rate, Ratio, SimDuration};

use super::super::{edges, traffic};
use super::{Change, Word, attempts_of, of_call};
use crate::format::library;
use crate::format::schema::load::has_entry_points;
use crate::format::schema::{FILE_SHAPE, ModelSpec};
use crate::syntax::{Document, Kind, Node, ParseError, Step, path_text, read_at, read_node, steps_of};

/// The clients of a model that has no healthy scenario with any.
const READERS_AND_WRITERS: &str = r#"[(count: 4, load: Open(rate: "25/s"),
    workload: (operations: [(Read, 0.5), (Write, 0.5)], keys: 20), retry: (timeout: "1s", attempts: 3))]"#;

/// A group of clients.
struct Sender<'a> {
    path: Vec<Step>,
    node: &'a Node,
    /// The field that has the group's [`Load`].
    load_field: &'static str,
}

impl Sender<'_> {
    fn change(&self, field: &str, value: Node) -> Change {
        Change { path: [&self.path[..], &steps_of(field)].concat(), value }
    }

    fn is_listed(&self) -> bool {
        self.load_field == "load"
    }

    fn count(&self) -> u32 {
        self.node.field("count").and_then(read_node).unwrap_or(1)
    }

    fn load(&self) -> Option<Load> {
        let plain =
            || Some(Load::Open { rate: read_node(self.node.stated("rate")?)?, arrivals: <_>::default() });
        self.node.stated(self.load_field).map_or_else(plain, read_node)
    }

    /// Returns when the group sends. One that stops comes after all others.
    fn period(&self) -> (bool, SimDuration) {
        (self.node.stated("stop").is_some(), self.node.field("start").and_then(read_node).unwrap_or_default())
    }

    fn with_rate(&self, rate: f64, like: &Node) -> Change {
        // Twelve digits hide the error of a division.
        let rate = format!("{rate:.11e}").parse().unwrap_or(rate);
        let (field, text): (String, _) = match (self.node.stated(self.load_field), self.load()) {
            (None, _) => ("rate".into(), format!("\"{rate}/s\"")),
            (_, Some(Load::Open { .. })) => {
                (format!("{}.Open.rate", self.load_field), format!("\"{rate}/s\""))
            }
            _ => (self.load_field.into(), format!("Open(rate: \"{rate}/s\")")),
        };
        self.change(&field, Node::built(&text, like.span))
    }
}

fn senders(root: &Node) -> Vec<Sender<'_>> {
    let listed = root.field("clients").map_or(&[][..], Node::items).iter().enumerate();
    let mut all: Vec<Sender<'_>> = listed
        .map(|(index, node)| Sender {
            path: steps_of(&format!("clients[{index}]")),
            node,
            load_field: "load",
        })
        .collect();
    if let Some(Node { kind: Kind::Map(entries), .. }) = root.field("load") {
        for (key, entry) in entries {
            for (item, node) in traffic::of_entry(entry) {
                let mut path =
                    vec![Step::Name("load".into()), Step::Name(key.as_text().unwrap_or_default().into())];
                path.extend(
                    Some(item).filter(|item| !item.is_empty()).iter().flat_map(|item| steps_of(item)),
                );
                all.push(Sender { path, node, load_field: "pattern" });
            }
        }
    }
    all
}

/// The error for a word about clients in a scenario that has none.
pub(super) fn none(root: &Node, word: Word, value: &Node) -> ParseError {
    let model = root.field("model").and_then(Node::name).unwrap_or_default();
    let problem =
        ParseError::new(format!("this scenario of {model} has no clients, so it has no `{}`", word.name()));
    let problem = problem.at(value.span);
    if word == Word::Clients { problem.correcting(word.name(), Word::Nodes.name()) } else { problem }
}

/// Gives a file without clients those of its model's healthy scenario, or a graph the traffic of its only entry point.
pub(in super::super) fn add_default_clients(root: &mut Node, like: &Node) -> Result<(), ParseError> {
    let Some(model) = root.field("model").filter(|_| senders(root).is_empty()) else { return Ok(()) };
    let name = model.name().unwrap_or_default();
    if has_entry_points(name) {
        let entry = Node::text(&only_entry_point(root, like)?, like.span);
        let traffic = Node::built(r#"(rate: "10/s")"#, like.span);
        root.set("load", Node { span: like.span, kind: Kind::Map(vec![(entry, traffic)]) });
        return Ok(());
    }
    let clients = match library::healthy(name).and_then(library::text) {
        Some(text) => {
            let healthy = Document::parse(text, name, FILE_SHAPE, &[]).ok();
            healthy.and_then(|healthy| Some(Node::built(healthy.text_at("clients")?, like.span)))
        }
        None => {
            let offers_reads = |model: ModelSpec| model.get().offers(&sim_core::Call::Read);
            read_node(model).is_none_or(offers_reads).then(|| Node::built(READERS_AND_WRITERS, like.span))
        }
    };
    clients.into_iter().for_each(|clients| root.set("clients", clients));
    Ok(())
}

/// Returns the part that users call, or else the service that no other calls.
fn only_entry_point(root: &Node, like: &Node) -> Result<String, ParseError> {
    let calls = edges::calls(root);
    let mut found: Vec<&str> = calls
        .iter()
        .filter(|call| call.from[0] == "users")
        .filter_map(|call| Some(call.to.last()?.as_str()))
        .collect();
    if let (true, Some(Node { kind: Kind::Map(services), .. })) =
        (found.is_empty(), root.field("model").and_then(|model| model.unwrapped().field("services")))
    {
        let names = services.iter().filter_map(|(key, _)| key.as_text());
        found = names.filter(|name| calls.iter().all(|call| call.to[0] != *name)).collect();
    }
    match found[..] {
        [only] => Ok(only.into()),
        _ => {
            let first = found.first().unwrap_or(&"NAME");
            let problem = ParseError::new(format!(
                "this graph has {} entry points, so say which gets the load",
                found.len()
            ));
            Err(problem.at(like.span).help(format!("write `load: {{\"{first}\": \"100/s\"}}`")))
        }
    }
}

/// Divides the clients among the groups, in their present proportion.
pub(super) fn count(root: &Node, value: &Node) -> Result<Vec<Change>, ParseError> {
    let (all, wanted) = (senders(root), u64::from(read_at::<u32>(value)?));
    if all.is_empty() {
        return Err(none(root, Word::Clients, value));
    }
    if wanted < all.len() as u64 {
        let message = format!("expected at least {} clients, one for each group", all.len());
        return Err(ParseError::new(message).at(value.span));
    }
    let (mut left, mut old_left) = (wanted, all.iter().map(|sender| u64::from(sender.count())).sum::<u64>());
    let mut found = Vec::new();
    for (index, sender) in all.iter().enumerate() {
        let (old, later) = (u64::from(sender.count()), (all.len() - index - 1) as u64);
        let count = (left * old).div_ceil(old_left.max(1)).clamp(1, left - later);
        (left, old_left) = (left - count, old_left - old);
        found.push(sender.change("count", Node::of(&count, value.span)));
        // The load of an entry point stays.
        if let Some(Load::Open { rate, .. }) = sender.load().filter(|_| !sender.is_listed()) {
            found.push(sender.with_rate(rate.get() * old.max(1) as f64 / count as f64, value));
        }
    }
    Ok(found)
}

/// Scales all rates, so that the groups which send first and to the end have this rate together. Clients that wait for
/// their replies have no rate, and get an equal share.
pub(super) fn load(root: &Node, value: &Node) -> Result<Vec<Change>, ParseError> {
    let (all, wanted) = (senders(root), read_at::<Rate>(value)?.get());
    let Some(main) = all.iter().map(Sender::period).min() else { return Err(none(root, Word::Load, value)) };
    let mut rates = Vec::new();
    for sender in &all {
        rates.push(match sender.load() {
            Some(Load::Open { rate, .. }) => Some(rate.get()),
            Some(Load::Closed { .. }) | None => None,
            Some(_) => {
                let problem = ParseError::new(
                    "this scenario's load follows a curve, a recording or a script, so it has no one rate",
                );
                return Err(problem.at(value.span).help(format!(
                    "set `{}.{}`",
                    path_text(&sender.path),
                    sender.load_field
                )));
            }
        });
    }
    let rates: Vec<f64> = rates.into_iter().collect::<Option<_>>().unwrap_or_else(|| vec![1.0; all.len()]);
    // A group that starts later and stays is a step in the load, unless it starts with the first, within a second.
    let is_main =
        |sender: &Sender<'_>| sender.period() <= (main.0, main.1.saturating_add(SimDuration::secs(1)));
    let total: f64 = all
        .iter()
        .zip(&rates)
        .filter(|(own, _)| is_main(own))
        .map(|(own, rate)| rate * f64::from(own.count()))
        .sum();
    let scale = wanted / total.max(f64::MIN_POSITIVE);
    Ok(all
        .iter()
        .zip(rates)
        .map(|(sender, rate)| sender.with_rate((rate * scale).min(f64::MAX), value))
        .collect())
}

/// Gives the reads this share of each group's operations. The other kinds keep their proportion.
pub(super) fn read_share(root: &Node, value: &Node) -> Result<Vec<Change>, ParseError> {
    let share = read_at::<Ratio>(value)?.get();
    let change = |sender: Sender<'_>| {
        let mut kinds: Vec<(OperationKind, f64)> =
            read_node(sender.node.field("workload")?.field("operations")?)?;
        let reads = kinds.extract_if(.., |(kind, _)| *kind == OperationKind::Read).count();
        let others: f64 = kinds.iter().map(|(_, weight)| weight).sum();
        kinds
            .iter_mut()
            .for_each(|(_, weight)| *weight = ((1.0 - share) * *weight / others * 1e9).round() / 1e9);
        kinds.insert(0, (OperationKind::Read, share));
        kinds.retain(|(_, weight)| *weight > 0.0);
        (reads > 0 && others > 0.0)
            .then(|| sender.change("workload.operations", Node::of(&kinds, value.span)))
    };
    let found: Vec<Change> = senders(root).into_iter().filter_map(change).collect();
    let refuse = || {
        ParseError::new("no group of clients both reads and writes here; set its `operations`").at(value.span)
    };
    Some(found).filter(|found| !found.is_empty()).ok_or_else(refuse)
}

/// Sets the timeout or the retries of the listed clients in `scope`: `clients`, or one group such as `clients[0]`.
pub(super) fn attempts(
    root: &Node,
    scope: &str,
    word: Word,
    value: &Node,
) -> Result<Option<Vec<Change>>, ParseError> {
    let mut found = Vec::new();
    let listed =
        senders(root).into_iter().filter(Sender::is_listed).map(|own| (path_text(&own.path), own.node));
    for (path, node) in listed.filter(|(path, _)| scope == "clients" || scope == path) {
        if node.field("policies").is_some_and(|policies| !policies.items().is_empty()) {
            let (from, to) = (vec![path.clone()], vec!["the cluster".into()]);
            found.extend(of_call(
                &edges::Call { from, to, path: steps_of(&path), node: node.clone() },
                word,
                value,
            )?);
            continue;
        }
        let (field, value) = if word == Word::Retries {
            ("attempts", attempts_of(value)?)
        } else {
            ("timeout", value.clone())
        };
        found.push(if node.field("retry").is_some() {
            Change::new(&format!("{path}.retry.{field}"), &value)
        } else {
            let mut retry = Node::built(r#"(timeout: "1s", attempts: 1)"#, value.span);
            retry.set(field, value);
            Change::new(&format!("{path}.retry"), &retry)
        });
    }
    Ok(Some(found).filter(|found| !found.is_empty()))
}
