//! The client groups that a new request imitates. The facts about them are updated group by group, so the cost of a
//! request does not depend on the number of earlier ones.

use sim_core::clients::ClientConfig;
use sim_core::clients::script::Scripted;
use sim_core::clients::workload::{OperationKind, Values};
use sim_core::{Load, Routing};

use crate::format::unsupported_calls::issued;

/// A list of client groups.
#[derive(Default)]
pub(super) struct Groups {
    all: Vec<ClientConfig>,
    /// The first group for each kind of operation and fixed node, in order.
    issuers: Vec<Issuer>,
    /// The first key that a script names.
    scripted_key: Option<u64>,
    has_keys: bool,
    written: WrittenValues,
}

struct Issuer {
    kind: OperationKind,
    /// The node, if the group sends all its requests there.
    node: Option<u32>,
    /// An index into `Groups::all`.
    group: usize,
}

/// Bounds on the values that the groups write.
#[derive(Default)]
struct WrittenValues {
    is_unbounded: bool,
    /// The highest value that a script states or that a client draws from a range.
    value_max: i64,
    /// The most operations that one client with unique values issues.
    operations_max: u64,
    /// The number of clients that write positive values.
    clients: i64,
}

impl Groups {
    pub(super) fn push(&mut self, group: ClientConfig) {
        let node = if let Routing::Node(node) = group.routing { Some(node) } else { None };
        let kinds = issued(&group);
        for &kind in &kinds {
            if !self.issuers.iter().any(|issuer| issuer.kind == kind && issuer.node == node) {
                self.issuers.push(Issuer { kind, node, group: self.all.len() });
            }
        }
        self.scripted_key = self.scripted_key.or_else(|| script(&group)?.iter().find_map(|step| step.key));
        self.has_keys |= group.workload.keys > 0;
        if group.workload.values != Values::UniqueNegative {
            self.written.clients += i64::from(group.count);
        }
        if kinds.into_iter().any(has_value) {
            self.written.add_group(&group);
        }
        self.all.push(group);
    }

    pub(super) fn len(&self) -> usize {
        self.all.len()
    }

    pub(super) fn first(&self) -> Option<&ClientConfig> {
        self.all.first()
    }

    /// Returns the kinds of operations that the groups issue, in order. A kind may repeat.
    pub(super) fn kinds(&self) -> impl Iterator<Item = OperationKind> {
        self.issuers.iter().map(|issuer| issuer.kind)
    }

    /// Returns the first group that sends operations of this kind to `node`, or else to any node.
    pub(super) fn issuing(&self, kind: OperationKind, node: u32) -> Option<&ClientConfig> {
        let mut alike = self.issuers.iter().filter(|issuer| issuer.kind == kind);
        let at_node = alike.clone().find(|issuer| issuer.node == Some(node));
        at_node.or_else(|| alike.next()).map(|issuer| &self.all[issuer.group])
    }

    pub(super) fn has_scripted_key(&self) -> bool {
        self.scripted_key.is_some()
    }

    /// Returns the first key that a script names, else key 0. Returns `None` if the workloads have no keys.
    pub(super) fn first_key(&self) -> Option<u64> {
        self.scripted_key.or(self.has_keys.then_some(0))
    }

    /// Returns a value above all that the groups write. Returns `None` if their values have no bound; the probe then
    /// writes a negative value.
    pub(super) fn unused_value(&self) -> Option<i64> {
        let WrittenValues { is_unbounded, value_max, operations_max, clients } = self.written;
        if is_unbounded {
            return None;
        }
        // The clients take turns, so the values of each one's first n operations are at most n times their number.
        let unique_max = i64::try_from(operations_max).ok()?.checked_mul(clients)?;
        value_max.max(unique_max).checked_add(1)
    }
}

impl WrittenValues {
    fn add_group(&mut self, group: &ClientConfig) {
        let Some(steps) = script(group) else {
            return self.add_drawn(group.workload.values, None);
        };
        let mut counts = vec![0_u64; group.count as usize];
        for step in steps {
            let Some(count) = counts.get_mut(step.client as usize) else {
                self.is_unbounded = true;
                return;
            };
            *count += 1;
            if !step.operation.is_none_or(has_value) {
                continue;
            }
            let operations = (*count).max(step.rng_index.unwrap_or(0).saturating_add(1));
            match step.value {
                Some(value) => self.value_max = self.value_max.max(value),
                None => self.add_drawn(group.workload.values, Some(operations)),
            }
        }
    }

    /// Adds the values that a client draws in this number of operations, or without a limit.
    fn add_drawn(&mut self, values: Values, operations: Option<u64>) {
        match (values, operations) {
            (Values::Below(n), _) => self.value_max = self.value_max.max(i64::from(n) - 1),
            (Values::UniqueNegative, _) => {}
            (Values::Unique, Some(operations)) => self.operations_max = self.operations_max.max(operations),
            (Values::Unique, None) => self.is_unbounded = true,
        }
    }
}

/// Returns true if a script's `value` is the data that this kind of operation stores.
pub(super) fn has_value(kind: OperationKind) -> bool {
    use OperationKind::{Append, Cas, Enqueue, Insert, InsertAt, Push, Write};
    matches!(kind, Write | Cas | Append | Insert | Push | InsertAt | Enqueue)
}

fn script(group: &ClientConfig) -> Option<&[Scripted]> {
    if let Load::Script(steps) = &group.load { Some(steps) } else { None }
}
