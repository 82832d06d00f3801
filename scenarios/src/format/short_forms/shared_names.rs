//! The names under which the calls of an edge share the policies that one override has written.

use sim_core::policy::Layer;

use crate::syntax::{Kind, Node, read_node};

/// A call after an override of an edge.
pub(super) struct Written<'a> {
    pub(super) call: &'a Node,
    /// The override's number among the document's sources.
    pub(super) source: u32,
    /// Whether the override addresses several calls between this call's ends.
    pub(super) has_several_places: bool,
}

impl Written<'_> {
    /// Returns the overrides of the call's `shared` that give `name` to the written policies.
    pub(super) fn overrides(&self, name: &str) -> Vec<String> {
        let has_budget =
            self.call.field("failures").is_some_and(|rules| self.has_field(rules, "concurrent_retries"));
        let has_balancer = self.has_field(self.call, "balance_by")
            || self.call.field("balancer").is_some_and(|balancer| {
                let health = ["breaker", "outliers", "outlier_detection", "health"];
                self.has(balancer) || health.iter().any(|field| self.has_field(balancer, field))
            });
        let mut lines = Vec::new();
        for (kind, is_written) in [("budget", has_budget), ("balancer", has_balancer)] {
            if is_written && self.needs_name(kind) {
                lines.push(format!("shared.{kind}={name:?}"));
            }
        }
        let known = self.name("policies").map_or(&[][..], Node::items);
        let known = |position: usize| known.get(position).and_then(Node::as_text).unwrap_or_default();
        let layers = self.call.field("policies").map_or(&[][..], Node::items).iter().enumerate();
        let names: Vec<&str> =
            layers.map(|(position, layer)| self.new_name(layer, name).unwrap_or(known(position))).collect();
        if names.iter().enumerate().any(|(position, name)| *name != known(position)) {
            lines.push(format!("shared.policies={names:?}"));
        }
        lines
    }

    /// Returns a layer's item in `shared.policies`, if the override decides it.
    fn new_name<'n>(&self, layer: &Node, name: &'n str) -> Option<&'n str> {
        let kind = read_node::<Layer>(layer)?.shared_part()?.0.word();
        if self.has(layer) || self.has_field(layer, "budget") {
            return Some(if self.needs_name(kind) { name } else { "" });
        }
        self.name(kind).is_some_and(|stated| self.has(stated)).then_some("")
    }

    /// A policy of a single call needs a name only to leave those that it has shared.
    fn needs_name(&self, kind: &str) -> bool {
        self.has_several_places || self.name(kind).is_some()
    }

    fn name(&self, field: &str) -> Option<&Node> {
        self.call.field("shared")?.stated(field)
    }

    fn has(&self, node: &Node) -> bool {
        node.span.source == self.source
    }

    /// Also looks within `Name((…))`.
    fn has_field(&self, node: &Node, field: &str) -> bool {
        let record = match &node.kind {
            Kind::Tuple(Some(_), items) if items.len() == 1 => &items[0],
            _ => node,
        };
        record.stated(field).is_some_and(|value| self.has(value))
    }
}
