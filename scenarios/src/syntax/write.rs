//! Pretty-prints RON syntax trees on as few lines as fit, and addresses their values by path.

use crate::syntax::parse;
use crate::syntax::tree::{Kind, Node};

/// Maximum line width. Values that cannot be split may exceed it.
const MAX_LINE_WIDTH: usize = 100;

/// Location of a value in a syntax tree: the child index at each level.
pub(crate) type Path = Vec<usize>;

/// Parses `text` into a syntax tree. Returns `None` on a syntax error.
pub fn tree(text: &str) -> Option<Node> {
    parse::document(text, 0).ok()
}

/// Returns the direct children of a list, tuple, record or map.
pub(crate) fn children(node: &Node) -> Box<dyn Iterator<Item = &Node> + '_> {
    match &node.kind {
        Kind::List(items) | Kind::Tuple(_, items) => Box::new(items.iter()),
        Kind::Record(_, fields) => Box::new(fields.iter().map(|(_, value)| value)),
        Kind::Map(entries) => Box::new(entries.iter().map(|(_, value)| value)),
        Kind::Word(_) | Kind::Number(_) | Kind::Quantity(_) | Kind::Text(_) => Box::new(std::iter::empty()),
    }
}

pub(crate) fn children_mut(node: &mut Node) -> Box<dyn Iterator<Item = &mut Node> + '_> {
    match &mut node.kind {
        Kind::List(items) | Kind::Tuple(_, items) => Box::new(items.iter_mut()),
        Kind::Record(_, fields) => Box::new(fields.iter_mut().map(|(_, value)| value)),
        Kind::Map(entries) => Box::new(entries.iter_mut().map(|(_, value)| value)),
        Kind::Word(_) | Kind::Number(_) | Kind::Quantity(_) | Kind::Text(_) => Box::new(std::iter::empty()),
    }
}

/// Returns the paths of all record fields, last field first, so that removing them in order does not shift the
/// remaining paths. Each field is still listed before the fields nested in it.
pub fn fields(root: &Node) -> Vec<Path> {
    fn walk(node: &Node, path: &mut Path, found: &mut Vec<Path>) {
        let is_record = matches!(node.kind, Kind::Record(..));
        let inside: Vec<&Node> = children(node).collect();
        for (index, child) in inside.into_iter().enumerate().rev() {
            path.push(index);
            if is_record {
                found.push(path.clone());
            }
            walk(child, path, found);
            path.pop();
        }
    }
    let mut found = Vec::new();
    walk(root, &mut Vec::new(), &mut found);
    found
}

/// Returns the value at `path`.
pub fn at<'a>(root: &'a Node, path: &[usize]) -> Option<&'a Node> {
    path.iter().try_fold(root, |node, index| children(node).nth(*index))
}

/// Returns a mutable reference to the value at `path`.
pub fn at_mut<'a>(root: &'a mut Node, path: &[usize]) -> Option<&'a mut Node> {
    path.iter().try_fold(root, |node, index| children_mut(node).nth(*index))
}

/// Returns a copy of the tree without the field at `path`. The copy is unchanged if that field does not exist.
pub fn without(root: &Node, path: &[usize]) -> Node {
    let mut root = root.clone();
    if let Some((last, above)) = path.split_last()
        && let Some(Node { kind: Kind::Record(_, fields), .. }) = at_mut(&mut root, above)
        && *last < fields.len()
    {
        fields.remove(*last);
    }
    root
}

/// Puts quantities in quotes, as other readers of RON need them.
pub(super) fn quote_quantities(node: &mut Node) {
    if let Kind::Quantity(text) = &mut node.kind {
        node.kind = Kind::Text(std::mem::take(text));
    }
    children_mut(node).for_each(quote_quantities);
}

/// Pretty-prints a value. The first line starts at `column`; later lines are indented by `indent`.
pub(crate) fn pretty_print(node: &Node, indent: usize, column: usize) -> String {
    let line = on_one_line(node);
    let is_top = indent == 0 && column == 0;
    if !is_top && column + line.chars().count() < MAX_LINE_WIDTH || children(node).next().is_none() {
        return line;
    }
    let (name, open, close) = match &node.kind {
        Kind::Tuple(name, _) | Kind::Record(name, _) => (name.as_ref(), '(', ')'),
        Kind::Map(_) => (None, '{', '}'),
        _ => (None, '[', ']'),
    };
    let name = name.map_or("", |name| &name.text);
    let inner = indent + 4;
    let margin = " ".repeat(inner);
    let mut text = format!("{name}{open}\n");
    for (label, child) in labelled(node) {
        let value = pretty_print(child, inner, inner + label.chars().count());
        text.push_str(&format!("{margin}{label}{value},\n"));
    }
    text + &" ".repeat(indent) + &close.to_string()
}

/// Returns each child of `node` with its prefix, such as `name: ` for a record field.
fn labelled(node: &Node) -> Vec<(String, &Node)> {
    match &node.kind {
        Kind::Record(_, fields) => {
            fields.iter().map(|(name, value)| (format!("{}: ", name.text), value)).collect::<Vec<_>>()
        }
        Kind::Map(entries) => {
            entries.iter().map(|(key, value)| (format!("{}: ", on_one_line(key)), value)).collect::<Vec<_>>()
        }
        _ => children(node).map(|value| (String::new(), value)).collect::<Vec<_>>(),
    }
}

pub(crate) fn on_one_line(node: &Node) -> String {
    let inside = || {
        let parts = labelled(node).into_iter().map(|(label, value)| label + &on_one_line(value));
        parts.collect::<Vec<_>>().join(", ")
    };
    match &node.kind {
        Kind::Word(text) | Kind::Number(text) | Kind::Quantity(text) => text.clone(),
        // Use RON's quoting and escaping.
        Kind::Text(text) => ron::to_string(text).unwrap_or_default(),
        Kind::List(_) => format!("[{}]", inside()),
        Kind::Map(_) => format!("{{{}}}", inside()),
        Kind::Tuple(name, _) | Kind::Record(name, _) => {
            format!("{}({})", name.as_ref().map_or("", |name| &name.text), inside())
        }
    }
}
