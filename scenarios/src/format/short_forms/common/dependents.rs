//! Makes the settings that depend on a changed one follow it, by the rows that the model declares.

use models::interface::CommonSetting;
use sim_core::SimDuration;

use super::super::node_count;
use super::{Change, field_path, model_of, nodes_field, nodes_path};
use crate::format::schema::ModelSpec;
use crate::format::schema::registry::Entry;
use crate::syntax::{Node, Step, read_node, steps_of};

/// The values of a scenario's model, with its defaults.
struct Values {
    entry: &'static Entry,
    model: Node,
    /// The number of nodes, without those that the model's other settings add.
    count: u32,
}

/// A scenario before and after some changes.
struct Edit<'a> {
    before: Values,
    after: Values,
    is_set: &'a dyn Fn(&[Step]) -> bool,
}

impl Values {
    fn of(root: &Node) -> Option<Values> {
        let (entry, mut root) = (model_of(root)?, root.clone());
        node_count::derive(&mut root, None).ok()?;
        let model: ModelSpec = read_node(root.field("model")?)?;
        let stated = root.field("cluster").and_then(|cluster| read_node(cluster.field("nodes")?));
        let others = entry.node_count.map_or(0, |_| model.get().capabilities().other_nodes());
        let count = stated.unwrap_or(0_u32).saturating_sub(others);
        Some(Values { entry, model: Node::of(&model, root.span), count })
    }

    fn path(&self, field: &str) -> Vec<Step> {
        steps_of(&if field == CommonSetting::NODES {
            nodes_path(self.entry)
        } else {
            field_path(self.entry, field)
        })
    }

    fn get<T: serde::de::DeserializeOwned>(&self, field: &str) -> Option<T> {
        let field = if field == CommonSetting::NODES { nodes_field(self.entry) } else { Some(field) };
        let Some(field) = field else { return read_node(&Node::of(&self.count, self.model.span)) };
        read_node::<Option<T>>(self.model.at(&steps_of(field))?)?
    }

    fn change(&self, field: &str, value: &dyn erased_serde::Serialize) -> Change {
        Change { path: self.path(field), value: Node::of(value, self.model.span) }
    }
}

/// Returns the changes that the step from `before` to `after` entails. A path for which `is_set` holds stays as it is.
pub(crate) fn followers(before: &Node, after: &Node, is_set: &dyn Fn(&[Step]) -> bool) -> Vec<Change> {
    let (mut root, mut found) = (after.clone(), Vec::<Change>::new());
    loop {
        let is_set = |path: &[Step]| is_set(path) || found.iter().any(|change| change.path == path);
        let Some(after) = Values::of(&root) else { break };
        let before = Values::of(before).filter(|before| before.entry.name == after.entry.name);
        let Some(before) = before.or_else(|| Values::of(&root)) else { break };
        let edit = Edit { before, after, is_set: &is_set };
        let next = edit
            .kept_count()
            .or_else(|| edit.after.entry.common_settings.iter().find_map(|row| edit.follower(row)));
        let Some(change) = next else {
            let running = edit.min_running(&root);
            found.extend(running);
            break;
        };
        // The count wins over `cluster.nodes` only as a later override.
        if edit.is_count(&change.path) {
            root.field_mut("cluster").map(|cluster| cluster.take("nodes"));
        }
        Change { path: change.path.clone(), value: change.value.clone() }.apply(&mut root);
        found.push(change);
    }
    found
}

impl Edit<'_> {
    fn is_free(&self, field: &str) -> bool {
        !(self.is_set)(&self.after.path(field)) && (field != CommonSetting::NODES || !self.has_total())
    }

    fn has_total(&self) -> bool {
        (self.is_set)(&steps_of("cluster.nodes"))
    }

    fn is_count(&self, path: &[Step]) -> bool {
        self.after.entry.node_count.is_some_and(|count| self.after.path(count.name) == path)
    }

    /// In a file with `cluster.nodes`, more nodes of one kind must not come at the cost of another.
    fn kept_count(&self) -> Option<Change> {
        let name = self.after.entry.node_count?.name;
        let is_lost = self.after.count != self.before.count && self.is_free(name) && !self.has_total();
        is_lost.then(|| self.after.change(name, &self.before.count))
    }

    fn follower(&self, row: &CommonSetting) -> Option<Change> {
        let Edit { before, after, .. } = self;
        let time = |ns: f64| SimDuration::from_ns_f64((ns / 1e3).round() * 1e3);
        match *row {
            CommonSetting::AtMost(small, large) => {
                let (low, high) = (after.get::<u32>(small)?, after.get::<u32>(large)?);
                match (self.is_free(small), self.is_free(large)) {
                    _ if low <= high => None,
                    (true, false) => Some(after.change(small, &high)),
                    (false, true) => Some(after.change(large, &low)),
                    _ => None,
                }
            }
            CommonSetting::Below(short, long) => {
                let times = |of: &Values| {
                    Some((of.get::<SimDuration>(short)?.0 as f64, of.get::<SimDuration>(long)?.0 as f64))
                };
                let ((old_low, old_high), (low, high)) = (times(before)?, times(after)?);
                match (self.is_free(short), self.is_free(long)) {
                    _ if low < high || old_low <= 0.0 || old_low >= old_high => None,
                    (true, false) => Some(after.change(short, &time(high * old_low / old_high))),
                    (false, true) => Some(after.change(long, &time(low * old_high / old_low))),
                    _ => None,
                }
            }
            CommonSetting::PartOf(part, whole) if self.is_free(part) => {
                let ns = |of: &Values, field| Some(of.get::<SimDuration>(field)?.0 as f64);
                let (old, new) = (ns(before, whole)?, ns(after, whole)?);
                let share = SimDuration::from_ns_f64((ns(before, part)? * new / old / 1e3).floor() * 1e3);
                (new < old).then(|| after.change(part, &share))
            }
            CommonSetting::FollowsNodes(field, value)
                if self.is_free(field) && !self.is_free(CommonSetting::NODES) =>
            {
                let new = after.get(CommonSetting::NODES)?;
                let old = before.get(CommonSetting::NODES);
                let wanted = value(before.get(field)?, [old.unwrap_or(new), new]);
                (old != Some(new) && Some(wanted) != after.get(field)).then(|| after.change(field, &wanted))
            }
            _ => None,
        }
    }

    /// A `min_running` that keeps a majority goes on doing so. Any other still lets one node stop.
    fn min_running(&self, root: &Node) -> Vec<Change> {
        let (old, new) = (self.before.count, self.after.count);
        let faults = root.field("faults").map_or(&[][..], Node::items).iter().enumerate();
        let change = |(index, fault): (usize, &Node)| {
            let (path, kept) =
                (steps_of(&format!("faults[{index}].min_running")), fault.field("min_running")?);
            let count: u32 = read_node(kept)?;
            let wanted = if count == old / 2 + 1 { new / 2 + 1 } else { count }.min(new.saturating_sub(1));
            (old != new && wanted != count && !(self.is_set)(&path))
                .then(|| Change { path, value: Node::of(&wanted, kept.span) })
        };
        faults.filter_map(change).collect()
    }
}
