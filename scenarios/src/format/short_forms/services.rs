//! The short form of a service: `work`, `calls`, `errors` and `replicas`, and `timeout` and `retries` in a call.

use sim_core::types::describe::Shape;
use sim_core::{Describe as _, Distribution, Ratio};

use super::common::{self, Word};
use super::edges;
use super::other_names::of_service;
use crate::format::schema::FILE_SHAPE;
use crate::format::schema::load::has_entry_points;
use crate::syntax::{Document, Kind, Name, Node, ParseError, path_text};

/// The fields that stand for steps, in the order of those steps, each with its step.
pub(super) const STEPS: [(&str, &str); 3] = [("work", "Work"), ("calls", "Call"), ("errors", "Fail")];

/// The workers of a short service that states none: so many that no request waits.
const UNSTATED_WORKERS: &str = "10000";

/// Replaces the short forms in a model's tree, but for the words of a whole service or the users.
pub(super) fn expand(document: &mut Document) -> Result<(), ParseError> {
    let Some(mut model) = document.root().field("model").filter(|model| is_short(model)).cloned() else {
        return Ok(());
    };
    let name = model.name().unwrap_or_default().to_string();
    let path = ["model", &name, "users", "calls"];
    let Some(calls) = path.into_iter().try_fold(FILE_SHAPE, |shape, name| Some(shape.member(name)?.shape))
    else {
        return Ok(());
    };
    let services = ["model", &name, "services"]
        .into_iter()
        .try_fold(FILE_SHAPE, |shape, name| Some(shape.member(name)?.shape));
    if let (Some(Node { kind: Kind::Map(services), .. }), Some(Shape::Map(&[_, shape]))) =
        (model.field_mut("services"), services)
    {
        for (key, service) in services {
            let key = key.as_text().unwrap_or_default();
            expand_service(document, service, shape, calls)
                .map_err(|wrong| wrong.within(key).within("services"))?;
        }
    }
    document.root_mut().set("model", model);
    for mut call in edges::calls(document.root()) {
        for word in Word::OF_CALLS {
            let Some(value) = document.root_mut().entry(&call.path).and_then(|node| node.take(word.name()))
            else {
                continue;
            };
            let locate = |wrong: ParseError| wrong.within(word.name()).within(path_text(&call.path));
            let value = document.shaped(value, word.shape()).map_err(locate)?;
            let root = document.root_mut();
            common::of_call(&call, word, &value)
                .map_err(locate)?
                .into_iter()
                .for_each(|change| change.apply(root));
            call.node = root.entry(&call.path).map_or(call.node, |node| node.clone());
        }
    }
    Ok(())
}

/// Removes the words of whole services and of the users, and returns them with names such as `web.timeout`.
pub(super) fn take_words(root: &mut Node) -> Vec<(Name, Node)> {
    let mut words = Vec::new();
    let mut take = |owner: &str, node: &mut Node| {
        for word in Word::OF_CALLS {
            let name = |value: &Node| Name { text: format!("{owner}.{}", word.name()), span: value.span };
            words.extend(node.take(word.name()).map(|value| (name(&value), value)));
        }
    };
    let Some(model) = root.field_mut("model").filter(|model| model.name().is_some_and(has_entry_points))
    else {
        return Vec::new();
    };
    model.field_mut("users").into_iter().for_each(|users| take("users", users));
    if let Some(Node { kind: Kind::Map(services), .. }) = model.field_mut("services") {
        services.iter_mut().for_each(|(key, service)| take(key.as_text().unwrap_or_default(), service));
    }
    words
}

/// Returns whether a model's tree may have a short form, so that a long one need not be copied.
fn is_short(node: &Node) -> bool {
    let is_own = |name: &str| {
        ["calls", "queue"].contains(&name)
            || Word::of(name).is_some()
            || ["work", "errors"].contains(&name)
            || name != "workers" && of_service(name).is_some()
    };
    matches!(&node.kind, Kind::Record(_, fields) if fields.iter().any(|(name, _)| is_own(&name.text)))
        || crate::syntax::write::children(node).any(is_short)
}

fn expand_service(
    document: &Document,
    service: &mut Node,
    shape: Shape,
    calls: Shape,
) -> Result<(), ParseError> {
    let is_default = |value: &Node| value.span == document.root().head();
    rename_fields(service, shape)?;
    if service.field("steps").or(service.field("routes")).or(service.field("workers")).is_none() {
        service.field_or("workers", UNSTATED_WORKERS);
        service.field_or("capacity", "Unknown()");
    }
    if let Some(replicas) = service.take("replicas") {
        if service.field("instances").is_some_and(|own| !is_default(own)) {
            return Err(
                ParseError::new("`replicas` and `instances` are one setting; keep one").at(replicas.span)
            );
        }
        service.set("instances", replicas);
    }
    if matches!(service.field("queue"), Some(Node { kind: Kind::Number(_), .. }))
        && service.field("queue_capacity").is_none()
    {
        let capacity = service.take("queue").expect("it was there");
        service.set("queue_capacity", capacity);
    }
    let mut steps = Vec::new();
    for ((field, step), shape) in STEPS.into_iter().zip([Distribution::SHAPE, calls, Ratio::SHAPE]) {
        let Some(value) = service.take(field) else { continue };
        // A key such as `stock.work` changes a service of the healthy scenario.
        if let Some(Node { kind: Kind::List(own), .. }) =
            service.field_mut("steps").filter(|own| is_default(own) && !shape.is_list())
        {
            let new =
                Node::variant(step, document.shaped(value, shape).map_err(|wrong| wrong.within(field))?);
            match own.iter_mut().find(|own| own.name() == Some(step)) {
                Some(old) => *old = new,
                None => own.push(new),
            }
            continue;
        }
        if service.field("steps").is_some() {
            let problem = ParseError::new(format!("a service has `steps` or `{field}`, not both"));
            return Err(problem.at(value.head()).help(format!("add `{step}` to the steps")).within(field));
        }
        match document.shaped(value, shape).map_err(|wrong| wrong.within(field))? {
            Node { kind: Kind::List(items), .. } if shape.is_list() => {
                steps.extend(items.into_iter().map(|call| Node::variant(step, with_callee(call))));
            }
            value => {
                steps.push(Node::variant(step, if shape.is_list() { with_callee(value) } else { value }))
            }
        }
    }
    if let Some(span) = steps.first().map(|step| step.span) {
        service.set("steps", Node { span, kind: Kind::List(steps) });
    }
    Ok(())
}

/// Replaces the glossary's other names for a service's fields.
fn rename_fields(service: &mut Node, shape: Shape) -> Result<(), ParseError> {
    let Kind::Record(_, fields) = &mut service.kind else { return Ok(()) };
    for index in 0..fields.len() {
        let name = &fields[index].0;
        let Some(field) =
            of_service(&name.text).filter(|field| *field != name.text && shape.member(&name.text).is_none())
        else {
            continue;
        };
        if fields.iter().any(|(other, _)| other.text == field) {
            return Err(ParseError::new(format!("`{}` and `{field}` are one setting; keep one", name.text))
                .at(name.span));
        }
        fields[index].0.text = field.into();
    }
    Ok(())
}

/// A name alone stands for a call to it.
fn with_callee(call: Node) -> Node {
    let Some(name) = call.as_text() else { return call };
    let mut record = Node::built("()", call.span);
    record.set("to", Node::text(name, call.span));
    record
}
