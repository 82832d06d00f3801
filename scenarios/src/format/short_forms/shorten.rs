//! Rewrites a user's file with all short forms, or without lines, for `show` and `new`.

use std::collections::BTreeMap;

use sim_core::types::describe::Shape;

use super::common::{self, Word};
use super::contract::shorten_values;
use super::fault_lines;
use super::services::STEPS;
use super::top_level::home_of;
use crate::format::presets;
use crate::format::schema::load::has_entry_points;
use crate::format::schema::{FILE_SHAPE, Scenario};
use crate::format::teaching::scenario_document;
use crate::syntax::write::{children_mut, on_one_line, pretty_print};
use crate::syntax::{Kind, Name, Node, letters, lowercase_words, read_node, steps_of};

/// Returns the shape of a key at the top of a file.
pub(crate) fn shape_of_key(model: &str, key: &str) -> Shape {
    let word = || Word::of(key).filter(|(_, word)| word.is_common()).map(|(_, word)| word.shape());
    let field = FILE_SHAPE.member(key).map(|field| field.shape);
    field.or_else(word).or_else(|| Some(home_of(model, key)?.1)).unwrap_or(Shape::NOTHING)
}

/// Returns the tree of a scenario file with the short forms. A step that would change the scenario is left out.
pub(crate) fn shortened(mut root: Node) -> Node {
    let read = |root: &Node| {
        let document = scenario_document("", &pretty_print(root, 0, 0), &[]).ok()?;
        document.expand("faults", presets::lines).ok()?.read::<Scenario>().ok()
    };
    let Some(scenario) = read(&root) else { return root };
    let lift_without_clients = |root: &mut Node| {
        if root.field("run").is_some() && root.field("clients").or(root.field("load")).is_none() {
            root.field_or("clients", "[]");
            lift(root);
        }
    };
    let steps: [&dyn Fn(&mut Node); 5] = [
        &|root| shorten_values(&scenario, root),
        &shorten_services,
        &shorten_users,
        &lift,
        &lift_without_clients,
    ];
    for step in steps {
        let mut shorter = root.clone();
        step(&mut shorter);
        if read(&shorter).as_ref() == Some(&scenario) {
            root = shorter;
        }
    }
    sort_keys(&mut root, scenario.model.name());
    root
}

/// Puts each key where the long form has the field that it stands for, so that the order does not depend on the input's.
fn sort_keys(root: &mut Node, model: &str) {
    let sort = |node: &mut Node, rank: &dyn Fn(&str) -> Vec<Option<usize>>| {
        if let Kind::Record(_, fields) = &mut node.kind {
            fields.sort_by_cached_key(|(name, _)| rank(&name.text));
        }
    };
    let ranks = |mut shape: Shape, path: &str| {
        let step = |name: &str| {
            let index = shape.members().iter().position(|member| member.name == name);
            shape = shape.member(name).map_or(Shape::NOTHING, |member| member.shape);
            index
        };
        path.split('.').map(step).collect()
    };
    sort(root, &|key| match (key, home_of(model, key)) {
        ("latency" | "loss", _) => ranks(FILE_SHAPE, &format!("network.link.{key}")),
        (_, Some((path, _))) if FILE_SHAPE.member(key).is_none() => ranks(FILE_SHAPE, &path),
        _ => ranks(FILE_SHAPE, key),
    });
    if let (Some(services), Some((_, Shape::Map([_, shape])))) =
        (root.field_mut("services"), home_of(model, "services"))
    {
        let is_step = |key: &str| STEPS.iter().any(|(field, _)| *field == key);
        let long = |key: &str| {
            ranks(
                *shape,
                if key == "replicas" {
                    "instances"
                } else if is_step(key) {
                    "steps"
                } else {
                    key
                },
            )
        };
        children_mut(services).for_each(|service| sort(service, &long));
    }
}

/// Returns the tree of a scenario file with fields in place of its faults' lines and its bounds. A surge stays a line.
pub(crate) fn without_lines(mut root: Node) -> Node {
    let Ok(long) = scenario_document("", &pretty_print(&root, 0, 0), &[]) else { return root };
    for list in ["faults", "checks", "demonstrates"] {
        let items = root.field_mut(list).into_iter().flat_map(children_mut);
        let items = items.filter(|item| !item.as_text().is_some_and(fault_lines::is_surge));
        for (item, long) in items.zip(long.root().field(list).map_or(&[][..], Node::items)) {
            if item.as_text().is_some() {
                let fault = read_node(long).filter(|_| list == "faults");
                *item = fault
                    .map_or(long.clone(), |fault| Node::built(&fault_lines::long_text(&fault), item.span));
            }
        }
    }
    root
}

fn shorten_services(root: &mut Node) {
    let Some(model) = root.field_mut("model").filter(|model| model.name().is_some_and(has_entry_points))
    else {
        return;
    };
    shorten_calls(model);
    let Some(services) = model.field_mut("services") else { return };
    for service in children_mut(services) {
        let Kind::Record(_, fields) = &mut service.kind else { continue };
        for (name, value) in std::mem::take(fields) {
            match name.text.as_str() {
                "instances" => fields.push((Name { text: "replicas".into(), ..name }, value)),
                "steps" if let Some(short) = short_steps(&value) => fields.extend(short),
                _ => fields.push((name, value)),
            }
        }
    }
}

/// Replaces the users' calls by `timeout` and `retries`, if all calls have only those, with the same values.
fn shorten_users(root: &mut Node) {
    let Some(users) = root.field_mut("model").and_then(|model| model.field_mut("users")) else { return };
    let without_callee = |call: &Node| {
        let mut call = call.clone();
        call.take("to");
        (on_one_line(&call), call)
    };
    let calls: BTreeMap<String, Node> =
        users.field("calls").map_or(&[][..], Node::items).iter().map(without_callee).collect();
    let mut words =
        calls.into_values().map(|mut call| take_all(&mut call, |field| Word::of(field).is_some()));
    if let (Some(Some(words)), None) = (words.next(), words.next()) {
        users.take("calls");
        words.into_iter().for_each(|(name, value)| users.set(&name.text, value));
    }
}

/// Returns the fields for steps that are in the usual order: work, then calls, then errors.
fn short_steps(steps: &Node) -> Option<Vec<(Name, Node)>> {
    let (mut rest, mut fields) = (steps.items(), Vec::new());
    for (field, step) in STEPS {
        let most = if step == "Call" { rest.len() } else { 1 };
        let (own, later) =
            rest.split_at(rest.iter().take(most).take_while(|item| item.name() == Some(step)).count());
        let content = |item: &Node| match &item.kind {
            Kind::Record(_, fields) => Node { span: item.span, kind: Kind::Record(None, fields.clone()) },
            _ => item.unwrapped().clone(),
        };
        let mut values: Vec<Node> = own.iter().map(content).collect();
        let value = if step == "Call" && !own.is_empty() {
            Some(Node { span: steps.span, kind: Kind::List(values) })
        } else {
            values.pop()
        };
        fields.extend(value.map(|value| (Name { text: field.into(), span: steps.span }, value)));
        rest = later;
    }
    (rest.is_empty() && !fields.is_empty()).then_some(fields)
}

/// Replaces the policies of each call by `retries` and `timeout`, if they are no more than that.
fn shorten_calls(node: &mut Node) {
    children_mut(node).for_each(shorten_calls);
    if !matches!(node.kind, Kind::Record(..)) || node.field("to").is_none() || node.field("shared").is_some()
    {
        return;
    }
    let layers = node.field("policies").map_or(&[][..], Node::items);
    let (retry, timeout) = match layers.iter().map(Node::name).collect::<Vec<_>>()[..] {
        [Some("Retry"), Some("Timeout")] => (layers.first(), layers.last()),
        [Some("Retry")] => (layers.first(), None),
        [Some("Timeout")] => (None, layers.first()),
        _ => return,
    };
    let retries = retry.map(|retry| match &retry.unwrapped().kind {
        Kind::Record(_, fields) if fields.len() == 1 => {
            read_node::<u32>(retry.unwrapped().field("attempts")?)?.checked_sub(1)
        }
        _ => None,
    });
    if retries != Some(None) {
        let timeout = timeout.map(|timeout| timeout.unwrapped().clone());
        node.take("policies");
        timeout.into_iter().for_each(|timeout| node.set("timeout", timeout));
        retries.flatten().into_iter().for_each(|retries| node.set("retries", Node::of(&retries, node.span)));
    }
}

/// Moves each field to the top that means the same there.
fn lift(root: &mut Node) {
    let model = root.field("model").and_then(Node::name).unwrap_or_default().to_string();
    let counts_nodes =
        common::nodes_path_of(root) == Some(steps_of("cluster.nodes")) && !has_entry_points(&model);
    let key_of = |path: &str, field: &str| match path {
        "cluster.nodes" => counts_nodes,
        "run.duration" => true,
        _ => {
            let is_taken = FILE_SHAPE.member(field).is_some()
                || Word::of(field).is_some_and(|(_, word)| word.is_common());
            !is_taken && home_of(&model, field).is_some_and(|(home, _)| home == path)
        }
    };
    let Kind::Record(_, fields) = &mut root.kind else { return };
    for (name, mut value) in std::mem::take(fields) {
        let path = if name.text == "model" { format!("model.{model}") } else { name.text.clone() };
        let lifted = match name.text.as_str() {
            "model" | "cluster" | "run" => {
                take_all(&mut value, |field| key_of(&format!("{path}.{field}"), field))
            }
            "network" => of_network(&mut value),
            "checks" | "demonstrates" => {
                children_mut(&mut value).for_each(in_lower_case);
                None
            }
            _ => None,
        };
        match lifted {
            None => fields.push((name, value)),
            Some(lifted) => {
                if name.text == "model" && lifted.iter().all(|(field, _)| field.text != "services") {
                    fields.push((name, Node { kind: Kind::Word(letters(&model)), ..value }));
                }
                fields.extend(lifted);
            }
        }
    }
}

/// Returns the fields of a record, if `may_stand_alone` holds for all.
fn take_all(record: &mut Node, may_stand_alone: impl Fn(&str) -> bool) -> Option<Vec<(Name, Node)>> {
    match &record.unwrapped().kind {
        Kind::Record(_, fields) => {
            fields.iter().all(|(name, _)| may_stand_alone(&name.text)).then(|| fields.clone())
        }
        Kind::Tuple(_, items) if items.is_empty() => Some(Vec::new()),
        Kind::Word(_) => Some(Vec::new()),
        _ => None,
    }
}

fn of_network(network: &mut Node) -> Option<Vec<(Name, Node)>> {
    let (name, mut only) = take_all(network, |_| true).filter(|fields| fields.len() == 1)?.pop()?;
    match name.text.as_str() {
        "topology" => Some(vec![(name, only)]),
        "link" if only.field("latency").is_some() => {
            take_all(&mut only, |field| matches!(field, "latency" | "loss"))
        }
        _ => None,
    }
}

fn in_lower_case(check: &mut Node) {
    if let Kind::Word(word) = &mut check.kind {
        *word = lowercase_words(word).replace(' ', "_");
    }
}
