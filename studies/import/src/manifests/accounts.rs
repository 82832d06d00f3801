//! Names each object and each field of the manifests that the import has not applied.

use std::collections::{BTreeMap, BTreeSet};

use sim_core::types::number::counted;

use super::autoscalers;
use super::cluster::{App, Cluster, WORKLOADS};
use crate::document::Node;

/// Lists whose items a note calls by their names.
const NAMED_ITEMS: [&str; 4] = ["containers", "initContainers", "http", "subsets"];

impl<'a> Cluster<'a> {
    /// Adds the notes, except for the objects of `unused` applications, which have theirs. Returns the numbers of all
    /// fields, of those that are applied, and of those that the notes name.
    pub(super) fn account(&self, unused: &[&App<'a>], notes: &mut Vec<String>) -> [u64; 3] {
        let mut named = 0;
        for (object, reason) in &self.superseded {
            named += object.tally().0;
            notes.push(format!("ignored {}, {reason}", object.source()));
        }
        self.copies.iter().for_each(|copy| copy.apply());
        let (mut kinds, mut idle) = (BTreeSet::new(), Vec::new());
        let mut by_kind: BTreeMap<String, BTreeSet<String>> = BTreeMap::new();
        for object in self.objects.iter().copied() {
            let is_rule = matches!(object.kind(), "VirtualService" | "DestinationRule");
            let is_read = is_rule
                || WORKLOADS.contains(&object.kind())
                || autoscalers::KINDS.contains(&object.kind())
                || object.kind() == "Service";
            if let (all, 0) = object.tally() {
                named += all;
                if !is_read {
                    kinds.insert(object.kind());
                } else if !unused.iter().any(|app| app.objects().any(|own| own.is(object))) {
                    idle.push(object.source());
                }
                continue;
            }
            ["apiVersion", "kind", "metadata.name", "metadata.namespace"]
                .into_iter()
                .for_each(|field| object.get(field).apply());
            let subject = if is_rule {
                object.source()
            } else {
                format!("the manifests of the kind {}", object.kind())
            };
            named += ignored(object, "", by_kind.entry(subject).or_default());
        }
        let quoted = |fields: BTreeSet<String>| {
            Vec::from_iter(fields.iter().map(|field| format!("`{field}`"))).join(", ")
        };
        notes.extend(
            by_kind
                .into_iter()
                .filter(|(_, fields)| !fields.is_empty())
                .map(|(subject, fields)| format!("{subject}: ignored {}", quoted(fields))),
        );
        notes.extend((!idle.is_empty()).then(|| {
            format!(
                "ignored {} that apply to no service or call: {}",
                counted(idle.len() as u64, "object"),
                idle.join(", ")
            )
        }));
        if kinds.contains("Kustomization") {
            notes
                .push("Kustomize's patches are not applied; import the output of `kubectl kustomize`".into());
        }
        notes.extend(
            (!kinds.is_empty())
                .then(|| format!("ignored the manifests of the kinds {}", Vec::from_iter(kinds).join(", "))),
        );
        named += self.without_kind(notes);
        let all = self.files.iter().flat_map(|file| file.parts()).map(Node::tally);
        let (fields, applied) = all.fold((0, 0), |sum, own| (sum.0 + own.0, sum.1 + own.1));
        [fields, applied, named]
    }

    /// Notes the objects without a `kind`, and returns their number of fields.
    fn without_kind(&self, notes: &mut Vec<String>) -> u64 {
        let mut named = 0;
        for file in self.files {
            let kindless: Vec<u64> = file
                .parts()
                .filter(|part| part.kind().is_empty())
                .map(|part| part.tally().0)
                .filter(|fields| *fields > 0)
                .collect();
            named += kindless.iter().sum::<u64>();
            let objects = counted(kindless.len() as u64, "object");
            notes.extend((!kindless.is_empty()).then(|| {
                format!("{}: ignored {objects} without a `kind`; `kubectl get -o yaml` writes it", file.name)
            }));
        }
        named
    }
}

/// Adds the largest parts of `node` of which nothing is applied, each with the key of its parent. Returns their number
/// of fields.
fn ignored(node: Node<'_>, parent: &str, names: &mut BTreeSet<String>) -> u64 {
    let mut count = 0;
    let items = node.items().enumerate().map(|(index, item)| {
        let own = Some(item.get("name").text())
            .filter(|name| !name.is_empty())
            .map_or(index.to_string(), String::from);
        (
            item,
            if NAMED_ITEMS.contains(&node.key()) {
                format!("{}[{own}]", node.key())
            } else {
                format!("{parent}.{}", node.key())
            },
            parent,
        )
    });
    let path = |field: Node<'_>| {
        if node.key().is_empty() { field.key().into() } else { format!("{}.{}", node.key(), field.key()) }
    };
    for (child, name, parent) in node.fields().map(|field| (field, path(field), node.key())).chain(items) {
        match child.tally() {
            (0, _) => {}
            (all, 0) => {
                count += all;
                names.insert(name);
            }
            _ => count += ignored(child, parent, names),
        }
    }
    count
}
