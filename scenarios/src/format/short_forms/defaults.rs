//! Takes what a short file leaves out from its model's healthy scenario.

use sim_core::SimDuration;

use super::common::{self, Change};
use super::fault_lines;
use super::top_level::{model_name, shape_at};
use crate::format::library;
use crate::format::schema::ModelSpec;
use crate::format::schema::load::has_entry_points;
use crate::syntax::write::children;
use crate::syntax::{Node, ParseError, read_node, standardize_tree, steps_of};

const DURATION_MIN: SimDuration = SimDuration::secs(30);

/// A model that cannot do without settings has those of its healthy scenario, if the file states only its name.
pub(super) fn complete_model(root: &mut Node) {
    let (name, span) = (model_name(root), root.head());
    let is_bare = root.field("model").is_some_and(|model| children(model).next().is_none());
    if is_bare
        && root.field("services").is_none()
        && let Some(healthy) = library::healthy(&name)
        && (has_entry_points(&name)
            || read_node::<ModelSpec>(&Node::built(&format!("{name}()"), span)).is_none())
        && let Some(model) = library::model(healthy)
    {
        let mut model = Node::built(&model, span);
        standardize_tree(&mut model, shape_at("model")).expect("the library is valid");
        root.set("model", model);
    }
}

/// A model whose nodes are all alike has as many as in its healthy scenario.
pub(super) fn add_nodes(root: &mut Node, model: &str) {
    let path = steps_of("cluster.nodes");
    if root.at(&path).is_none()
        && common::nodes_path_of(root).as_ref() == Some(&path)
        && !has_entry_points(model)
        && let Some(nodes) = library::healthy(model).and_then(library::nodes)
    {
        let value = Node::of(&nodes, root.head());
        Change { path, value }.apply(root);
    }
}

/// Adds clients to a file that has none, if it has a setting of clients, or if its checks need operations. The run then
/// has the `recovery` and the `drain` in which those checks get their evidence.
pub(super) fn add_clients(root: &mut Node, model: &str, setting: Option<&Node>) -> Result<(), ParseError> {
    // A long file states its duration in `run`, and has only the clients that it lists.
    let is_short = root.at(&steps_of("run.duration")).is_none() && root.field("clients").is_none();
    let asked = root.field("checks").into_iter().flat_map(Node::items);
    let check = asked
        .filter(|_| is_short && root.field("load").is_none())
        .find(|item| item.name() != Some("Invariants"));
    let Some(cause) = setting.or(check).cloned() else { return Ok(()) };
    common::add_default_clients(root, &cause)?;
    if let Some(run) =
        library::healthy(model).filter(|_| is_short && !has_entry_points(model)).and_then(library::run)
    {
        for (field, time) in [("recovery", run.recovery), ("drain", run.drain)] {
            root.field_or("run", "()").and_then(|run| run.field_or(field, &format!("\"{time}\"")));
        }
    }
    Ok(())
}

/// Gives a run without a duration one that is long enough for the model's timeouts and for the faults.
pub(super) fn add_duration(root: &mut Node, model: &str) {
    if root.at(&steps_of("run.duration")).is_some() {
        return;
    }
    let usual = library::healthy(model)
        .and_then(library::run)
        .map_or(DURATION_MIN, |run| run.duration.max(DURATION_MIN));
    let lines = root.field("faults").map_or(&[][..], Node::items).iter().filter_map(Node::as_text);
    let duration = format!("\"{}\"", fault_lines::duration_for(lines, usual));
    root.field_or("run", "()").and_then(|run| run.field_or("duration", &duration));
}
