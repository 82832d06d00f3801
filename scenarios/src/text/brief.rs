//! Writing a value as a person would: without the fields that have their default.

use indexmap::IndexSet;
use serde::de::DeserializeOwned;
use sim_core::lists::CollectVec as _;

use crate::text::de;
use crate::text::tree::{Kind, Name, Node};
use crate::text::write::{self, children, children_mut, on_one_line, written};

/// The text of a value without the fields that may be left out because they have their default. `write` writes all of it, as `ron`
/// does.
pub(crate) fn brief<T: DeserializeOwned + PartialEq>(value: &T, write: impl Fn(&T) -> String) -> String {
    let whole = write(value);
    let is_same = |tree: &Node| de::read::<T>(tree).is_ok_and(|read| read == *value);
    let Some(mut root) = tree(&whole).filter(is_same) else { return whole };
    for field in kinds(&root) {
        let members = members(&root, &field);
        let Some((first, text)) = members.first() else { continue };
        let mut without = root.clone();
        remove(&mut without, &field, first);
        // Alike fields have one default: a look at the first tells it for all.
        let Ok(read) = de::read::<T>(&without) else { continue };
        let default = match (read == *value, members.len()) {
            (true, _) => Some(text.clone()),
            (false, 1) => None,
            (false, _) => tree(&write(&read)).and_then(|tree| text_at(&tree, &field, first)),
        };
        let Some(default) = default else { continue };
        let mut without = root.clone();
        for (items, _) in members.iter().filter(|(_, text)| *text == default) {
            remove(&mut without, &field, items);
        }
        if is_same(&without) {
            root = without;
        }
    }
    format!("{}\n", written(&root, 0, 0))
}

/// The tree of what a serializer wrote.
fn tree(text: &str) -> Option<Node> {
    let mut root = write::tree(text)?;
    plain(&mut root, text);
    Some(root)
}

/// Takes away what only a serializer writes: `Some(…)`. A variant of that name is `r#Some` there.
fn plain(node: &mut Node, text: &str) {
    if let Kind::Tuple(Some(name), items) = &mut node.kind
        && name.text == "Some"
        && text[name.place.start..].starts_with("Some")
        && items.len() == 1
    {
        *node = items.remove(0);
        return plain(node, text);
    }
    children_mut(node).for_each(|child| plain(child, text));
}

/// A step from a value to one inside it.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
enum Step {
    /// Any item of a list, a tuple or a map.
    Item,
    /// The field of a record, with the record's own name.
    Field(Option<String>, String),
}

/// Which items a field is in, one for each [`Step::Item`].
type Items = Vec<usize>;

fn own(name: Option<&Name>) -> Option<String> {
    name.map(|name| name.text.clone())
}

/// The fields in a tree; those of all items of a list are one. A field comes before those inside it.
fn kinds(root: &Node) -> IndexSet<Vec<Step>> {
    fn walk(node: &Node, path: &mut Vec<Step>, found: &mut IndexSet<Vec<Step>>) {
        let fields = match &node.kind {
            Kind::Record(name, fields) => {
                fields.iter().map(|(field, _)| (name.as_ref(), field)).collect_vec()
            }
            _ => Vec::new(),
        };
        for (place, child) in children(node).collect_vec().into_iter().enumerate().rev() {
            let step = fields.get(place).map(|(name, field)| Step::Field(own(*name), field.text.clone()));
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

/// Where a field stands in a tree, each time with its text.
fn members(root: &Node, field: &[Step]) -> Vec<(Items, String)> {
    fn walk(node: &Node, steps: &[Step], items: &mut Items, found: &mut Vec<(Items, String)>) {
        let Some((step, rest)) = steps.split_first() else {
            return found.push((items.clone(), on_one_line(node)));
        };
        match (step, &node.kind) {
            (Step::Field(of, name), Kind::Record(record, fields)) if own(record.as_ref()) == *of => {
                let named = fields.iter().find(|(field, _)| field.text == *name);
                named.into_iter().for_each(|(_, value)| walk(value, rest, items, found));
            }
            (Step::Item, Kind::List(_) | Kind::Tuple(..) | Kind::Map(_)) => {
                for (place, child) in children(node).enumerate() {
                    items.push(place);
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

/// The text of a field in these items.
fn text_at(root: &Node, field: &[Step], items: &Items) -> Option<String> {
    members(root, field).into_iter().find(|(own, _)| own == items).map(|(_, text)| text)
}

/// Takes a field away from these items.
fn remove(node: &mut Node, field: &[Step], items: &[usize]) {
    match (field, &mut node.kind) {
        ([Step::Field(_, name)], Kind::Record(_, fields)) => fields.retain(|(own, _)| own.text != *name),
        ([Step::Field(_, name), rest @ ..], Kind::Record(_, fields)) => {
            let named = fields.iter_mut().find(|(own, _)| own.text == *name);
            named.into_iter().for_each(|(_, value)| remove(value, rest, items));
        }
        ([Step::Item, rest @ ..], _) => {
            let Some((place, items)) = items.split_first() else { return };
            children_mut(node).nth(*place).into_iter().for_each(|child| remove(child, rest, items));
        }
        _ => {}
    }
}
