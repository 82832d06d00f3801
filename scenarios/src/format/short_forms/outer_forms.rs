//! Opens the keys that only group or rename others: `clients`, `settings`, `require` and the like.

use super::common::Word;
use super::top_level::{is_of_the_system, push, refuse_repeated, shape_at, take_fields};
use crate::format::library;
use crate::syntax::{Document, Kind, Name, Node, ParseError};

/// Replaces each such key by those that it stands for.
pub(super) fn open(document: &mut Document) -> Result<(), ParseError> {
    let root = document.root_mut();
    let mut opened = Vec::new();
    for (_, group) in take_fields(root, |name, value| name == "settings" && !fields_of(value).is_empty()) {
        opened.extend(fields_of(&group));
    }
    if let Some(network) = root.field_mut("network") {
        opened.extend(take_fields(network, |name, _| ["latency", "loss"].contains(&name)));
        if !opened.is_empty() && matches!(&network.kind, Kind::Record(_, fields) if fields.is_empty()) {
            root.take("network");
        }
    }
    for (name, value) in opened {
        refuse_repeated(root, &name)?;
        push(root, name, value);
    }
    add_name(root);
    // A model may have a field with this name.
    if root.field("model").is_none()
        && let Some(model) =
            root.field("protocol").and_then(Node::scalar).filter(|name| library::healthy(name).is_some())
    {
        let model = Kind::Word(model.into());
        let span = root.take("protocol").expect("it was there").span;
        let model = document.shaped(Node { span, kind: model }, shape_at("model"))?;
        document.root_mut().set("model", model);
    }
    add_required(document)?;
    open_clients(document)
}

fn fields_of(mapping: &Node) -> Vec<(Name, Node)> {
    let name = |key: &Node| Name { text: key.scalar().unwrap_or_default().into(), span: key.span };
    match &mapping.kind {
        Kind::Record(None, fields) => fields.clone(),
        Kind::Map(entries) => entries.iter().map(|(key, value)| (name(key), value.clone())).collect(),
        _ => Vec::new(),
    }
}

/// A `name` is the beginning of the description.
fn add_name(root: &mut Node) {
    let Some((_, name)) = take_fields(root, |name, value| name == "name" && value.scalar().is_some()).pop()
    else {
        return;
    };
    let parts = [Some(&name), root.field("description")].into_iter().flatten().filter_map(Node::scalar);
    let description = Node::text(&Vec::from_iter(parts).join(": "), name.span);
    root.set("description", description);
}

/// `require` has further checks.
fn add_required(document: &mut Document) -> Result<(), ParseError> {
    let Some(required) = document.root_mut().take("require") else { return Ok(()) };
    let required = document.shaped(required, shape_at("checks")).map_err(|wrong| wrong.within("require"))?;
    match (document.root_mut().field_mut("checks"), required) {
        (Some(Node { kind: Kind::List(checks), .. }), Node { kind: Kind::List(more), .. }) => {
            checks.extend(more)
        }
        (Some(_), required) => {
            return Err(ParseError::new("expected a list of checks").at(required.head()).within("require"));
        }
        (None, required) => document.root_mut().set("checks", required),
    }
    Ok(())
}

/// Reads `clients: {count: 4, timeout: 1s}`, whose keys mean what they mean at the top, or else are one whole group.
fn open_clients(document: &mut Document) -> Result<(), ParseError> {
    let is_one = |clients: &Node| matches!(clients.kind, Kind::Map(_) | Kind::Record(None, _));
    let Some((name, clients)) =
        take_fields(document.root_mut(), |name, value| name == "clients" && is_one(value)).pop()
    else {
        return Ok(());
    };
    let fields = match &clients.kind {
        _ if clients.field("workload").is_some() && clients.field("load").is_some() => {
            let list = Node { span: clients.span, kind: Kind::List(vec![clients]) };
            vec![(name, document.shaped(list, shape_at("clients")).map_err(|wrong| wrong.within("clients"))?)]
        }
        _ => fields_of(&clients),
    };
    for (name, value) in fields {
        let name = if name.text == "count" { Name { text: "clients".into(), ..name } } else { name };
        if Word::of(&name.text).is_some_and(|(_, word)| is_of_the_system(word)) {
            return Err(ParseError::new(format!(
                "`{}` is no setting of clients; move it to the top",
                name.text
            ))
            .at(name.span));
        }
        refuse_repeated(document.root(), &name)?;
        push(document.root_mut(), name, value);
    }
    Ok(())
}
