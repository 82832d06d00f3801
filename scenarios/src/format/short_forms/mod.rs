//! The short forms of a scenario file: `load` by entry point, and a model's count of nodes such as `brokers: 3`.
//!
//! They expand in the syntax tree, into `clients`, `users.calls` and `cluster.nodes`. A [`Scenario`] therefore has only
//! the long form, and both forms of a file have the same hash. Overrides may address either form,
//! and a call by its ends.
//!
//! [`Scenario`]: crate::format::schema::Scenario

pub(crate) mod bounds;
mod client_groups;
mod contract;
mod edges;
mod entry_points;
mod listing;
mod node_count;
mod ranges;
mod shared_names;
mod traffic;

pub(crate) use contract::contracted;
pub(crate) use edges::apply;
pub(crate) use listing::{ShortField, fields};

use sim_core::types::describe::Shape;

use crate::format::schema::DEFAULT_NETWORK;
use crate::syntax::{Diagnostic, Document};
use entry_points::EntryPoints;

/// Applies the overrides to a scenario's document, and expands its short forms. Overrides of `clients` apply last,
/// because they may address the groups that `load` expands to.
pub(crate) fn expand(document: &mut Document, overrides: &[String]) -> Result<(), Box<Diagnostic>> {
    let entry_points = add_implied(document);
    let written_count = node_count::stated(document.root());
    let written_users = client_groups::user_nodes(document.root());
    let (of_clients, others): (Vec<&String>, _) = overrides.iter().partition(|line| sets(line, "clients"));
    let replaces_clients = of_clients.iter().any(|line| path_of(line) == "clients");
    for line in others {
        if sets(line, "load") {
            traffic::apply(document, line, replaces_clients)?;
        } else {
            apply(document, line)?;
        }
    }
    ranges::remove_settled(document.root_mut());
    node_count::expand(document, written_count)?;
    // An index in `clients` must mean the same group whatever another override does to `users.nodes`.
    let users = client_groups::user_nodes(document.root());
    let users = if of_clients.is_empty() { users } else { users.min(written_users) };
    client_groups::expand(document, &entry_points, users)?;
    of_clients.into_iter().try_for_each(|line| document.apply(line))?;
    bounds::expand(document)
}

/// Adds the values that a text implies, so that overrides can address them.
pub(crate) fn add_implied(document: &mut Document) -> EntryPoints {
    // With the default in the tree, an override of one field keeps the others.
    document.root_mut().field_or("network", DEFAULT_NETWORK);
    traffic::normalize(document.root_mut(), None);
    let mut entry_points = EntryPoints::default();
    entry_points.add_plain_calls(document.root_mut());
    entry_points
}

/// Returns whether a scenario's text or its overrides may use a short form.
pub(crate) fn are_in(text: &str, overrides: &[String]) -> bool {
    let is_short = |document: Document| {
        let root = document.root();
        root.field("load").is_some() || root.field("cluster").and_then(|all| all.field("nodes")).is_none()
    };
    overrides.iter().any(|line| sets(line, "load"))
        || Document::parse(text, "", Shape::NOTHING, &[]).is_ok_and(is_short)
}

/// Returns whether an override sets the top-level `field`, or a part of it.
pub(crate) fn sets(line: &str, field: &str) -> bool {
    line.split(['.', '[', '+', '=']).next().is_some_and(|first| first.trim() == field)
}

fn path_of(line: &str) -> &str {
    line.split('=').next().unwrap_or(line).trim()
}
