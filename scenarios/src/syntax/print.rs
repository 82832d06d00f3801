//! Serializes a value as compact RON, omitting fields that have their default value.

use indexmap::IndexSet;
use serde::de::DeserializeOwned;

use crate::syntax::de;
use crate::syntax::tree::{Kind, Name, Node};
use crate::syntax::write::{self, children, children_mut, on_one_line, pretty_print};

/// The values that are nearly always a field's default.
const USUAL_DEFAULTS: [&str; 4] = ["None", "false", "[]", "{}"];

/// Serializes `value` without the fields that have their default value. `write` must serialize the full value as RON.
pub(crate) fn brief<T: DeserializeOwned + PartialEq>(value: &T, write: impl Fn(&T) -> String) -> String {
    let whole = write(value);
    let is_same = |tree: &Node| de::read::<T>(tree).is_ok_and(|read| read == *value);
    let Some(mut root) = tree(&whole).filter(is_same) else { return whole };
    // Each test reads the whole tree, so test many fields at once where they are likely to pass.
    let (likely, others): (Vec<_>, Vec<_>) = field_paths(&root).into_iter().partition(|field| {
        occurrences(&root, field).iter().all(|(_, text)| USUAL_DEFAULTS.contains(&text.as_str()))
    });
    let mut removed = Vec::new();
    let kept = remove_if_same(&mut root, &likely, &mut removed, &is_same);
    for field in others.iter().chain(kept) {
        let members = occurrences(&root, field);
        let Some((first, text)) = members.first() else { continue };
        let mut without = root.clone();
        remove(&mut without, field, first);
        // The same field has the same default in every list item, so test only the first.
        let Ok(read) = de::read::<T>(&without) else { continue };
        let default = match (read == *value, members.len()) {
            (true, 1) => {
                root = without;
                continue;
            }
            (true, _) => Some(text.clone()),
            (false, 1) => None,
            (false, _) => tree(&write(&read)).and_then(|mut tree| {
                let inner = removed.iter().filter(|inner| inner.starts_with(field));
                inner.for_each(|inner| remove_usual(&mut tree, inner));
                text_at(&tree, field, first)
            }),
        };
        let Some(default) = default else { continue };
        let mut without = root.clone();
        for (items, _) in members.iter().filter(|(_, text)| *text == default) {
            remove(&mut without, field, items);
        }
        if is_same(&without) {
            root = without;
        }
    }
    format!("{}\n", pretty_print(&root, 0, 0))
}

/// Removes as many of `fields` as leave the value the same, and adds them to `removed`. Returns the others.
fn remove_if_same<'f>(
    root: &mut Node,
    fields: &'f [Vec<Step>],
    removed: &mut Vec<&'f [Step]>,
    is_same: &dyn Fn(&Node) -> bool,
) -> Vec<&'f Vec<Step>> {
    let mut without = root.clone();
    fields.iter().for_each(|field| remove_usual(&mut without, field));
    if is_same(&without) {
        *root = without;
        removed.extend(fields.iter().map(Vec::as_slice));
        return Vec::new();
    }
    if fields.len() <= 1 {
        return fields.iter().collect();
    }
    let (first, second) = fields.split_at(fields.len() / 2);
    [first, second].into_iter().flat_map(|half| remove_if_same(root, half, removed, is_same)).collect()
}

/// Removes the occurrences of a field that have one of the [`USUAL_DEFAULTS`].
fn remove_usual(root: &mut Node, field: &[Step]) {
    for (items, text) in occurrences(root, field) {
        if USUAL_DEFAULTS.contains(&text.as_str()) {
            remove(root, field, &items);
        }
    }
}

/// Parses serializer output into a syntax tree, with `Some(…)` wrappers removed.
fn tree(text: &str) -> Option<Node> {
    let mut root = write::tree(text)?;
    strip_some(&mut root, text);
    Some(root)
}

/// Removes the `Some(…)` wrappers that the serializer adds. An enum variant named `Some` is written `r#Some` and is
/// kept.
fn strip_some(node: &mut Node, text: &str) {
    if let Kind::Tuple(Some(name), items) = &mut node.kind
        && name.text == "Some"
        && text[name.span.start..].starts_with("Some")
        && items.len() == 1
    {
        *node = items.remove(0);
        return strip_some(node, text);
    }
    children_mut(node).for_each(|child| strip_some(child, text));
}

/// One segment of a path into a syntax tree.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
enum Step {
    /// Any item of a list, a tuple or a map.
    Item,
    /// A field of a record: the record's name, if any, and the field's name.
    Field(Option<String>, String),
}

/// Item indexes that locate one occurrence of a field, one for each [`Step::Item`] in its path.
type Items = Vec<usize>;

fn name_text(name: Option<&Name>) -> Option<String> {
    name.map(|name| name.text.clone())
}

/// Returns the distinct field paths in a tree, treating all items of a list alike. Parents come before their children.
fn field_paths(root: &Node) -> IndexSet<Vec<Step>> {
    fn walk(node: &Node, path: &mut Vec<Step>, found: &mut IndexSet<Vec<Step>>) {
        let fields = match &node.kind {
            Kind::Record(name, fields) => {
                fields.iter().map(|(field, _)| (name.as_ref(), field)).collect::<Vec<_>>()
            }
            _ => Vec::new(),
        };
        for (index, child) in children(node).collect::<Vec<_>>().into_iter().enumerate().rev() {
            let step =
                fields.get(index).map(|(name, field)| Step::Field(name_text(*name), field.text.clone()));
            let is_field = step.is_some();
            path.push(step.unwrap_or(Step::Item));
            if is_field && !found.contains(path) {
                found.insert(path.clone());
            }
            walk(child, path, found);
            path.pop();
        }
    }
    let mut found = IndexSet::new();
    walk(root, &mut Vec::new(), &mut found);
    found
}

/// Returns every occurrence of a field path in the tree, with its item indexes and text.
fn occurrences(root: &Node, field: &[Step]) -> Vec<(Items, String)> {
    fn walk(node: &Node, steps: &[Step], items: &mut Items, found: &mut Vec<(Items, String)>) {
        let Some((step, rest)) = steps.split_first() else {
            return found.push((items.clone(), on_one_line(node)));
        };
        match (step, &node.kind) {
            (Step::Field(of, name), Kind::Record(record, fields)) if name_text(record.as_ref()) == *of => {
                let named = fields.iter().find(|(field, _)| field.text == *name);
                named.into_iter().for_each(|(_, value)| walk(value, rest, items, found));
            }
            (Step::Item, Kind::List(_) | Kind::Tuple(..) | Kind::Map(_)) => {
                for (index, child) in children(node).enumerate() {
                    items.push(index);
                    walk(child, rest, items, found);
                    items.pop();
                }
            }
            _ => {}
        }
    }
    let mut found = Vec::new();
    walk(root, field, &mut Vec::new(), &mut found);
    found
}

/// Returns the text of the field occurrence at the given item indexes.
fn text_at(root: &Node, field: &[Step], items: &Items) -> Option<String> {
    occurrences(root, field).into_iter().find(|(other, _)| other == items).map(|(_, text)| text)
}

/// Removes the field occurrence at the given item indexes.
fn remove(node: &mut Node, field: &[Step], items: &[usize]) {
    match (field, &mut node.kind) {
        ([Step::Field(_, name)], Kind::Record(_, fields)) => fields.retain(|(key, _)| key.text != *name),
        ([Step::Field(_, name), rest @ ..], Kind::Record(_, fields)) => {
            let named = fields.iter_mut().find(|(key, _)| key.text == *name);
            named.into_iter().for_each(|(_, value)| remove(value, rest, items));
        }
        ([Step::Item, rest @ ..], _) => {
            let Some((index, items)) = items.split_first() else { return };
            children_mut(node).nth(*index).into_iter().for_each(|child| remove(child, rest, items));
        }
        _ => {}
    }
}
