//! Lists the short forms that a loaded scenario's overrides can address, for `squall explain`.

use sim_core::Describe as _;
use sim_core::types::describe::Shape;

use super::{sets, traffic};
use crate::format::schema::load::Traffic;
use crate::format::schema::registry;
use crate::format::validated::{ValidScenario, erased};
use crate::syntax::{Kind, Node, keyed, read_node};

/// A field of a short form.
pub(crate) struct ShortField {
    pub(crate) path: String,
    pub(crate) shape: Shape,
    /// The field's documentation.
    pub(crate) about: &'static str,
    /// The value, with all defaults written out.
    pub(crate) text: String,
    /// The default value, in the same form.
    pub(crate) default: String,
}

/// Returns the model's count of nodes, if it has one, and the traffic of `load`.
pub(crate) fn fields(loaded: &ValidScenario) -> Vec<ShortField> {
    node_count(loaded).into_iter().chain(load(loaded).unwrap_or_default()).collect()
}

fn node_count(loaded: &ValidScenario) -> Option<ShortField> {
    let model = &loaded.scenario.model;
    let count = registry::models().find(model.name())?.node_count?;
    Some(ShortField {
        path: format!("model.{}.{}", model.name(), count.name),
        shape: u32::SHAPE,
        about: count.text,
        text: loaded
            .scenario
            .cluster
            .nodes
            .saturating_sub(model.get().capabilities().other_nodes())
            .to_string(),
        default: count.default.to_string(),
    })
}

fn load(loaded: &ValidScenario) -> Option<Vec<ShortField>> {
    let mut document = super::parse(&loaded.text, &loaded.name).ok()?;
    super::add_implied(&mut document).ok()?;
    for line in loaded.overrides.iter().filter(|line| sets(line, "load")) {
        traffic::apply(&mut document, line, true).ok()?;
    }
    let load = document.root().field("load")?;
    let Kind::Map(entries) = &load.kind else { return None };
    let written_out = |node: &Node| ron::to_string(erased(&read_node::<Traffic>(node)?)).ok();
    let default = written_out(&Node::built("()", load.span))?;
    let mut found = Vec::new();
    for (key, entry) in entries {
        for (item, node) in traffic::of_entry(entry) {
            let path = keyed("load", key.as_text()?) + &item;
            let (text, default) = (written_out(node)?, default.clone());
            found.push(ShortField { path, shape: Traffic::SHAPE, about: "", text, default });
        }
    }
    Some(found)
}
