//! Rewrites the text of a generated scenario, as in a capsule, with short values, and `load` in place of its client groups.

use sim_core::Describe as _;
use sim_core::clients::workload::OperationKind;

use super::client_groups::{RENAMED, SHARED, timeout_for};
use super::entry_points::{calls_mut, name_of};
use super::{bounds, fault_lines};
use crate::format::schema::Scenario;
use crate::format::schema::load::has_entry_points;
use crate::format::validated::with_model_size;
use crate::syntax::write::{children_mut, pretty_print, tree};
use crate::syntax::{Document, Kind, Node, distributions, read_node};

/// Returns the short form of `text`, the brief text of `scenario`, if one exists that reads back as the same scenario.
pub(crate) fn contracted(scenario: &Scenario, text: &str) -> Option<String> {
    let mut root = tree(text)?;
    let mut with_load = root.clone();
    let has_load = use_load(scenario, &mut with_load).is_some();
    let written = |root: &mut Node| {
        shorten_values(scenario, root);
        let short = format!("{}\n", pretty_print(root, 0, 0));
        let mut document = Document::parse(&short, "", Scenario::SHAPE, &[]).ok()?;
        super::expand(&mut document, &[]).ok()?;
        (with_model_size(document.read().ok()?) == *scenario).then_some(short)
    };
    has_load.then(|| written(&mut with_load)).flatten().or_else(|| written(&mut root))
}

/// Writes the faults as lines, the checks as bounds, and random durations in words.
pub(super) fn shorten_values(scenario: &Scenario, root: &mut Node) {
    fn shorten_durations(node: &mut Node) {
        let is_duration = matches!(node.name(), Some("Uniform" | "Exponential" | "LogNormal" | "Fixed"));
        match is_duration.then(|| distributions::in_words(&read_node(node)?)).flatten() {
            Some(words) => node.kind = Kind::Text(words),
            None => children_mut(node).for_each(shorten_durations),
        }
    }
    fault_lines::contract(scenario, root);
    for list in ["checks", "demonstrates"] {
        for check in root.field_mut(list).into_iter().flat_map(children_mut) {
            if let Some(line) = read_node(check).and_then(|check| bounds::line(&check)) {
                check.kind = Kind::Text(line);
            }
        }
    }
    shorten_durations(root);
}

fn use_load(scenario: &Scenario, root: &mut Node) -> Option<()> {
    if !has_entry_points(scenario.model.name()) || scenario.clients.is_empty() {
        return None;
    }
    let load = load(scenario, root)?;
    let Kind::Record(_, fields) = &mut root.kind else { return None };
    let (name, clients) = fields.iter_mut().find(|(name, _)| name.text == "clients")?;
    (name.text, *clients) = ("load".into(), load);
    if let Some(cluster) = root.field_mut("cluster") {
        cluster.take("nodes");
        if matches!(&cluster.kind, Kind::Record(_, fields) if fields.is_empty()) {
            root.take("cluster");
        }
    }
    Some(())
}

/// Returns the `load` that comes closest to the client groups.
fn load(scenario: &Scenario, root: &mut Node) -> Option<Node> {
    let names: Vec<Option<String>> = calls_mut(root)?.iter().map(name_of).collect();
    let end = scenario.run.schedule().end_at;
    let mut entries: Vec<(&str, Vec<Node>)> = Vec::new();
    for (group, node) in scenario.clients.iter().zip(root.field("clients")?.items()) {
        let [(OperationKind::Invoke(call), _)] = group.workload.operations[..] else { return None };
        let name = names.get(call as usize)?.as_deref()?;
        let mut traffic = traffic(node)?;
        if group.retry.timeout == timeout_for(end) {
            traffic.take("timeout");
        }
        for (field, is_default) in [("count", group.count == 1), ("keys", group.workload.keys == 0)] {
            if is_default {
                traffic.take(field);
            }
        }
        if let Kind::Record(_, fields) = &mut traffic.kind
            && fields.len() == 1
        {
            traffic = fields.remove(0).1;
        }
        match entries.iter_mut().find(|(known, _)| *known == name) {
            Some((_, all)) => all.push(traffic),
            None => entries.push((name, vec![traffic])),
        }
    }
    let span = root.span;
    let entry = |(name, mut all): (&str, Vec<Node>)| {
        (
            Node::text(name, span),
            if all.len() == 1 { all.remove(0) } else { Node { span, kind: Kind::List(all) } },
        )
    };
    Some(Node { span, kind: Kind::Map(entries.into_iter().map(entry).collect()) })
}

/// Returns the fields of a client group under their names in `load`.
fn traffic(group: &Node) -> Option<Node> {
    let mut traffic = Node::built("()", group.span);
    let load = group.field("load")?;
    if load.field("rate").is_none() {
        traffic.set("pattern", load.clone());
    } else {
        traffic.set("rate", load.field("rate")?.clone());
        load.field("arrivals").into_iter().for_each(|value| traffic.set("arrivals", value.clone()));
    }
    let renamed = RENAMED.map(|(part, field)| (field, group.field(part).and_then(|part| part.field(field))));
    for (field, value) in renamed.into_iter().chain(SHARED.map(|field| (field, group.field(field)))) {
        value.into_iter().for_each(|value| traffic.set(field, value.clone()));
    }
    Some(traffic)
}
