//! Derives `cluster.nodes` from the count that a model declares in `ModelHooks::node_count`, such as `brokers: 3`.

use models::interface::{CommonSetting, NodeCount};

use crate::format::schema::{ModelSpec, registry};
use crate::syntax::{Diagnostic, Document, Kind, Node, ParseError, read_at, read_node};

fn declared(root: &Node) -> Option<NodeCount> {
    registry::models().find(root.field("model")?.name()?)?.node_count
}

/// Returns the name and the value of the count, if the text states it.
pub(super) fn stated(root: &Node) -> Option<(&'static str, Node)> {
    let name = declared(root)?.name;
    Some((name, root.field("model")?.unwrapped().field(name)?.clone()))
}

/// Replaces the count by `cluster.nodes`. If both are set, the later override wins. `written` is the count in the file,
/// which outlasts an override that replaces the whole model.
pub(super) fn expand(
    document: &mut Document,
    written: Option<(&'static str, Node)>,
) -> Result<(), Box<Diagnostic>> {
    derive(document.root_mut(), written).map_err(|wrong| document.report(wrong))
}

pub(super) fn derive(root: &mut Node, written: Option<(&'static str, Node)>) -> Result<(), ParseError> {
    write_out_items(root)?;
    let Some(NodeCount { name, default, .. }) = declared(root) else { return Ok(()) };
    let total = root.field("cluster").and_then(|cluster| cluster.field("nodes")).cloned();
    let Some(model) = root.field_mut("model") else { return Ok(()) };
    let count = model.take(name).or(written.filter(|(own, _)| *own == name).map(|(_, count)| count));
    let path = format!("model.{}.{name}", model.name().unwrap_or_default());
    let span = count.as_ref().map_or(model.head(), |count| count.span);
    let number = count.as_ref().map_or(Ok(default), read_at::<u32>).map_err(|wrong| wrong.within(&path))?;
    if number == 0 {
        return Err(ParseError::new("at least 1").at(span).within(path));
    }
    if total.as_ref().is_some_and(|total| count.is_none() || total.span.source > span.source) {
        return Ok(());
    }
    // The deserializer reports a malformed model.
    let Some(model) = read_node::<ModelSpec>(model) else { return Ok(()) };
    let nodes = number.saturating_add(model.get().capabilities().other_nodes());
    if let Some(total) = total.filter(|total| total.span.source == span.source)
        && read_node(&total) != Some(nodes)
    {
        let message = format!("with `{name}: {number}` this model has {nodes} nodes; remove `nodes`");
        return Err(ParseError::new(message).at(total.span).within("cluster.nodes"));
    }
    if let Some(cluster) = root.field_or("cluster", "()") {
        cluster.set("nodes", Node::built(&nodes.to_string(), span));
    }
    Ok(())
}

/// Replaces a number in place of a list, as in `proposers: 3`, by that many items.
fn write_out_items(root: &mut Node) -> Result<(), ParseError> {
    const ITEMS_MAX: u32 = 1000;
    let Some(model) = root.field_mut("model") else { return Ok(()) };
    let entry = model.name().and_then(|name| registry::models().find(name));
    for row in entry.map_or(&[][..], |entry| entry.common_settings) {
        if let CommonSetting::Items(field, item) = row
            && let Some(list @ Node { kind: Kind::Number(_), .. }) = model.field_mut(field)
        {
            let count = read_node::<u32>(list).filter(|count| *count <= ITEMS_MAX);
            let count = count.ok_or_else(|| {
                ParseError::new(format!("expected at most {ITEMS_MAX} {field}")).at(list.span)
            })?;
            list.kind = Kind::List((0..count).map(|index| Node::built(&item(index), list.span)).collect());
        }
    }
    Ok(())
}
