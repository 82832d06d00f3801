//! Finds or adds the item of `users.calls` that a name in `load` stands for: `api`, or `api/checkout` for a route.

use std::collections::BTreeMap;

use crate::format::schema::load::has_entry_points;
use crate::syntax::{Kind, Node};

/// The calls that the names of `load` had in the file, before any override.
#[derive(Default)]
pub(crate) struct EntryPoints {
    /// Index in `users.calls`, by name. An override may point that call at another service, and the load follows it.
    written: BTreeMap<String, usize>,
}

impl EntryPoints {
    /// Adds the calls that inherit nothing to a file, so that overrides can address them.
    pub(super) fn add_plain_calls(&mut self, root: &mut Node) {
        let Some(Node { kind: Kind::Map(entries), .. }) = root.field("load") else { return };
        let keys: Vec<Node> = entries.iter().map(|(key, _)| key.clone()).collect();
        let Some(calls) = calls_mut(root) else { return };
        for key in &keys {
            let Some(name) = key.as_text() else { continue };
            if position(calls, name).is_some() || parent(calls, name).is_none() {
                let index = self.call_of(calls, name, key);
                self.written.insert(name.to_string(), index);
            }
        }
    }

    /// Returns the index of the call for `name`, the text of `key`. Adds the call if there is none.
    pub(super) fn call_of(&self, calls: &mut Vec<Node>, name: &str, key: &Node) -> usize {
        let written = self.written.get(name).copied().filter(|index| *index < calls.len());
        let is_unchanged = |index: &usize| name_of(&calls[*index]).is_some_and(|own| own == name);
        if let Some(index) = written.filter(is_unchanged).or_else(|| position(calls, name)).or(written) {
            return index;
        }
        let mut call = parent(calls, name).cloned().unwrap_or_else(|| Node::built("()", key.span));
        let (to, route) = name.split_once('/').map_or((name, None), |(to, route)| (to, Some(route)));
        call.set("to", Node::text(to, key.span));
        if let Some(route) = route {
            call.set("route", Node::text(route, key.span));
        }
        calls.push(call);
        calls.len() - 1
    }
}

/// Returns `users.calls`, and adds it if the text omits it. Returns `None` if the model has no entry points, or if the
/// text is malformed.
pub(super) fn calls_mut(root: &mut Node) -> Option<&mut Vec<Node>> {
    let model = root.field_mut("model").filter(|model| model.name().is_some_and(has_entry_points))?;
    match &mut model.field_or("users", "()")?.field_or("calls", "[]")?.kind {
        Kind::List(calls) => Some(calls),
        _ => None,
    }
}

/// Returns the name by which `load` refers to a call.
pub(super) fn name_of(call: &Node) -> Option<String> {
    let to = call.field("to")?.as_text()?;
    Some(match call.stated("route") {
        Some(route) => format!("{to}/{}", route.as_text()?),
        None => to.to_string(),
    })
}

fn position(calls: &[Node], name: &str) -> Option<usize> {
    calls.iter().position(|call| name_of(call).is_some_and(|own| own == name))
}

/// Returns the call to the service itself, whose policies a route inherits.
fn parent<'c>(calls: &'c [Node], name: &str) -> Option<&'c Node> {
    calls.get(position(calls, name.split_once('/')?.0)?)
}
