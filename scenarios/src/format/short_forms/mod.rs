//! The short forms of a scenario file: keys at the top, the common settings, short services, faults as lines, bounds, `load`
//! by entry point, and a model's count of nodes such as `brokers: 3`.
//!
//! They expand in the syntax tree. A [`Scenario`] therefore has only the long form, and both forms of a file have the same
//! hash. Overrides may address either form, and a call by its ends.
//!
//! [`Scenario`]: crate::format::schema::Scenario

pub(crate) mod bounds;
pub(crate) mod call_words;
mod client_groups;
pub(crate) mod common;
mod contract;
mod defaults;
mod edges;
mod entry_points;
mod fault_lines;
mod listing;
mod node_count;
pub(crate) mod other_names;
mod outer_forms;
mod ranges;
mod reading;
mod services;
mod shared_names;
mod shorten;
pub mod surge;
mod top_level;
mod traffic;

pub use common::Word;
pub(crate) use contract::contracted;
pub(crate) use edges::calls;
pub use fault_lines::{FaultLines, VERBS, Verb};
pub(crate) use fault_lines::{Part, duration_for, is_line, is_surge, with_factor, with_time};
pub(crate) use listing::{ShortField, fields};
pub use reading::Reading;
pub(crate) use shorten::{shape_of_key, shortened, without_lines};
pub use top_level::homes;
pub(crate) use top_level::keys;

use sim_core::types::describe::Shape;

use crate::format::schema::{DEFAULT_NETWORK, FILE_SHAPE};
use crate::syntax::{Diagnostic, Document};
use entry_points::EntryPoints;

/// Parses a scenario file, and moves the keys at its top to their places. The result has no part that only YAML can state.
pub(crate) fn parse(text: &str, name: &str) -> Result<Document, Box<Diagnostic>> {
    let mut document = Document::parse(text, name, FILE_SHAPE, &[])?;
    top_level::lift(&mut document).map_err(|wrong| document.report(wrong))?;
    Ok(document)
}

/// Applies the overrides to a scenario's document, and expands its short forms. Overrides of `clients` apply late, because
/// they may address the groups that `load` expands to. Faults come last, because their words depend on all the rest.
pub(crate) fn expand(document: &mut Document, overrides: &[String]) -> Result<(), Box<Diagnostic>> {
    let entry_points = add_implied(document)?;
    let written_count = node_count::stated(document.root());
    let written_users = client_groups::user_nodes(document.root());
    let of = |field: &'static str| overrides.iter().filter(move |line| sets(line, field));
    let replaces_clients = of("clients").any(|line| path_of(line) == "clients");
    for line in overrides.iter().filter(|line| !sets(line, "clients") && !sets(line, "faults")) {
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
    let users = if of("clients").next().is_none() { users } else { users.min(written_users) };
    client_groups::expand(document, &entry_points, users)?;
    of("clients").try_for_each(|line| document.apply(line))?;
    // The file's own lines may name nodes that the overrides have removed together with those lines.
    if of("faults").next().is_none_or(|line| path_of(line) != "faults") {
        fault_lines::expand(document)?;
    }
    of("faults").try_for_each(|line| fault_lines::apply(document, line))?;
    fault_lines::expand_surges(document)?;
    bounds::expand(document)
}

/// Applies one override, whose path may have a short form.
pub(crate) fn apply(document: &mut Document, line: &str) -> Result<(), Box<Diagnostic>> {
    match call_words::addressed(document, line) {
        Some((call, word)) => call_words::apply(document, line, &call, word),
        None => edges::apply(document, line),
    }
}

/// Sets the file's common settings, and adds the values that a text implies, so that overrides can address them.
pub(crate) fn add_implied(document: &mut Document) -> Result<EntryPoints, Box<Diagnostic>> {
    let settings = top_level::Settings::take(document.root_mut()).map_err(|wrong| document.report(wrong))?;
    // With the default in the tree, an override of one field keeps the others.
    document.root_mut().field_or("network", DEFAULT_NETWORK);
    traffic::normalize(document.root_mut(), None);
    let mut entry_points = EntryPoints::default();
    entry_points.add_plain_calls(document.root_mut());
    settings.apply(document.root_mut()).map_err(|wrong| document.report(wrong))?;
    Ok(entry_points)
}

/// Applies an override to a document whose `load` and counts are not expanded yet. Skips one that needs the expansion.
pub(crate) fn apply_early(document: &mut Document, line: &str) {
    let _ = match line {
        _ if sets(line, "load") => traffic::apply(document, line, true),
        _ if sets(line, "faults") => fault_lines::apply(document, &crate::format::presets::expanded(line)),
        _ => apply(document, line),
    };
}

/// Returns whether a scenario's text or its overrides may use a short form.
pub(crate) fn are_in(text: &str, overrides: &[String]) -> bool {
    let is_short = |document: Document| {
        let root = document.root();
        root.field("model").is_none()
            || root.field("load").is_some()
            || root.field("cluster").and_then(|all| all.field("nodes")).is_none()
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
