//! Serializes a value as compact RON, omitting fields that have their default value.

use indexmap::IndexSet;
use serde::de::DeserializeOwned;

use crate::syntax::de;
use crate::syntax::tree::{Kind, Name, Node};
use crate::syntax::write::{self, children, children_mut, on_one_line, pretty_print};

/// The values that are nearly always a field's default.
const USUAL_DEFAULTS: [&str; 4] = ["None", "false", "[]", "{}"];

/// A field with at most this many different values gets a test for each. Writing the value costs about ten tests.
const TEXTS_TESTED_MAX: usize = 8;

/// Serializes `value` without the fields that have their default value. `write` must serialize the full value as RON.
pub(crate) fn brief<T: DeserializeOwned + PartialEq>(value: &T, write: impl Fn(&T) -> String) -> String {
    let whole = write(value);
    let is_same = |tree: &Node| de::read_at::<T>(tree).is_ok_and(|read| read == *value);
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
        let mut texts = IndexSet::<String>::from_iter(members.iter().map(|(_, text)| text.clone()));
        // Writing the value once shows the first item's default, which the other items nearly always share.
        if texts.len() > TEXTS_TESTED_MAX {
            let taken = remove(&mut root, field, first);
            let read = de::read_at::<T>(&root);
            restore(&mut root, field, taken);
            let Ok(read) = read else { continue };
            let default = || {
                let mut tree = tree(&write(&read))?;
                let inner = removed.iter().filter(|inner| inner.starts_with(field));
                inner.for_each(|inner| remove_usual(&mut tree, inner));
                text_at(&tree, field, first)
            };
            texts = if read == *value { Some(text.clone()) } else { default() }.into_iter().collect();
        }
        for text in texts {
            let alike = members.iter().filter(|(_, own)| *own == text);
            let taken = Vec::from_iter(alike.filter_map(|(items, _)| remove(&mut root, field, items)));
            let read = de::read_at::<T>(&root);
            if read.as_ref().is_ok_and(|read| read == value) {
                break;
            }
            restore(&mut root, field, taken);
            if read.is_err() {
                break;
            }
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

/// An occurrence of a field that has left its record.
struct Taken<'i> {
    items: &'i [usize],
    position: usize,
    member: (Name, Node),
}

/// Removes the field occurrence at the given item indexes.
fn remove<'i>(root: &mut Node, field: &[Step], items: &'i [usize]) -> Option<Taken<'i>> {
    let (members, name) = record_of(root, field, items)?;
    let position = members.iter().position(|(key, _)| key.text == name)?;
    Some(Taken { items, position, member: members.remove(position) })
}

fn restore<'i>(root: &mut Node, field: &[Step], taken: impl IntoIterator<Item = Taken<'i>>) {
    for Taken { items, position, member } in taken {
        if let Some((members, _)) = record_of(root, field, items) {
            members.insert(position, member);
        }
    }
}

/// Returns the members of the record that has a field occurrence, and the field's name.
fn record_of<'n, 'f>(
    node: &'n mut Node,
    field: &'f [Step],
    items: &[usize],
) -> Option<(&'n mut Vec<(Name, Node)>, &'f str)> {
    let (step, rest) = field.split_first()?;
    let Step::Field(_, name) = step else {
        let (index, items) = items.split_first()?;
        return record_of(children_mut(node).nth(*index)?, rest, items);
    };
    let Kind::Record(_, members) = &mut node.kind else { return None };
    if rest.is_empty() {
        return Some((members, name));
    }
    record_of(&mut members.iter_mut().find(|(key, _)| key.text == *name)?.1, rest, items)
}

#[cfg(test)]
mod tests {
    use serde::{Deserialize, Serialize};

    use super::{TEXTS_TESTED_MAX, brief};

    #[derive(PartialEq, Serialize, Deserialize)]
    struct Item {
        name: usize,
        #[serde(default)]
        size: usize,
    }

    #[test]
    fn only_the_default_is_left_out_wherever_it_stands() {
        for count in [1, 3, TEXTS_TESTED_MAX + 2] {
            for shift in 0..count {
                let items =
                    Vec::from_iter((0..2 * count).map(|name| Item { name, size: (name + shift) % count }));
                let text = brief(&items, |items| ron::to_string(items).expect("plain values"));
                assert_eq!(text.matches("size").count(), 2 * (count - 1), "{text}");
                assert!(ron::from_str::<Vec<Item>>(&text).is_ok_and(|read| read == items), "{text}");
            }
        }
    }
}
