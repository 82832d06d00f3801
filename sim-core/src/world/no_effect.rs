//! Detection of injected faults that had no effect. It works by observing the run, for any model.
//!
//! An injection starts as unnoticed. It becomes noticed when it changes a message or an operation, delays work, or
//! changes something that a handler reads. At the end of the run, the injections that are still unnoticed are marked.
//! Removing all of them leaves the run's behaviour unchanged. The converse is not exact: a node may read a wrong clock
//! and ignore the value, and overlapping faults share the credit.

use std::collections::BTreeMap;

use crate::disk::DiskConfig;
use crate::fault::Fault;
use crate::machine::Machine;
use crate::peer::Peer;
use crate::time::Span;
use crate::usage::Use;
use crate::world::World;

/// The fault injections that have had no effect so far, by ID.
#[derive(Default)]
pub(super) struct Unnoticed(BTreeMap<u32, Watch>);

struct Watch {
    /// Index in the record's faults.
    injection: usize,
    /// The target nodes' total count of the activities in [`uses_during`], taken before the injection.
    during: u64,
    /// The target nodes' total count of the activities in [`uses_afterwards`], taken before the injection.
    afterwards: u64,
}

impl Unnoticed {
    /// Records that these injections had an effect.
    pub(super) fn notice(&mut self, ids: impl IntoIterator<Item = u32>) {
        for id in ids {
            self.0.remove(&id);
        }
    }
}

impl<N: Machine> World<N> {
    /// Starts tracking whether an injection has an effect. Call this before applying the fault to nodes. An injection
    /// that cannot have an effect is marked immediately.
    pub(super) fn watch_fault(&mut self, id: u32, injection: usize, fault: &Fault, lasts: Option<Span>) {
        if let Some(reason) = self.cannot_have_effect(id, injection, fault, lasts) {
            return self.record.faults[injection].say_no_effect(reason);
        }
        if !uses_during(fault).is_empty() {
            for node in self.record.faults[injection].targets.clone() {
                self.body(node).processor.usage.get_or_insert_default();
            }
        }
        let during = self.total_usage(injection, uses_during(fault));
        let afterwards = self.total_usage(injection, uses_afterwards(fault));
        self.plan.unnoticed.0.insert(id, Watch { injection, during, afterwards });
    }

    fn cannot_have_effect(
        &self,
        id: u32,
        injection: usize,
        fault: &Fault,
        lasts: Option<Span>,
    ) -> Option<&'static str> {
        let mut rests = self.record.faults[injection].targets.iter().map(|node| &self.rests[node.index()]);
        match fault {
            Fault::Crash(_) => None,
            _ if lasts == Some(Span::ZERO) && !fault.is_momentary() => Some("it lasts no time"),
            Fault::Partition { .. }
                if fault.is_void().is_none()
                    && !self.network.cuts.parts_anyone(id, self.plan.names.clients) =>
            {
                Some("nobody is on the other side")
            }
            Fault::SlowDisk { .. } if fault.is_void().is_none() => rests
                .all(|rest| self.groups[usize::from(rest.group)].disk == DiskConfig::INSTANT)
                .then_some("these disks sync in no time"),
            Fault::BitFlips(_) | Fault::Truncate(_) | Fault::Misdirect(_) => rests
                .all(|rest| rest.disk.as_ref().is_none_or(|disk| disk.is_blank()))
                .then_some("the disk holds nothing"),
            _ => fault.is_void(),
        }
    }

    /// Checks whether an ending injection had an effect. Call this while the network and the clients still hold the
    /// fault's state.
    pub(super) fn review_fault(&mut self, id: u32, fault: &Fault) {
        let Some(watch) = self.plan.unnoticed.0.get(&id) else { return };
        if self.total_usage(watch.injection, uses_during(fault)) != watch.during
            || self.network.was_affected_by(id)
            || self.clients.were_skewed_by(id)
        {
            self.plan.unnoticed.notice([id]);
        }
    }

    /// Marks every injection that is still unnoticed at the end of the run as having had no effect.
    pub(super) fn mark_unnoticed_faults(&mut self) {
        for index in 0..self.plan.active.len() {
            let active = &self.plan.active[index];
            let (id, fault) = (active.id, self.plan.lines[active.line].spec.fault.clone());
            self.review_fault(id, &fault);
        }
        for watch in std::mem::take(&mut self.plan.unnoticed.0).into_values() {
            let injection = &self.record.faults[watch.injection];
            let fault = &self.plan.lines[injection.line].spec.fault;
            if self.total_usage(watch.injection, uses_afterwards(fault)) == watch.afterwards
                && let Some(reason) = self.reason(fault, &injection.targets)
            {
                self.record.faults[watch.injection].say_no_effect(reason);
            }
        }
    }

    fn total_usage(&self, injection: usize, kinds: &[Use]) -> u64 {
        if kinds.is_empty() {
            return 0;
        }
        let bodies = self.record.faults[injection].targets.iter().map(|node| &self.slots[node.index()].body);
        bodies
            .filter_map(|body| body.as_ref()?.processor.usage.as_ref())
            .map(|usage| usage.total(kinds))
            .sum()
    }

    /// Returns the explanation for why a fault had no effect, or `None` for faults that always have an effect.
    fn reason(&self, fault: &Fault, targets: &[Peer]) -> Option<&'static str> {
        let never_sync = || targets.iter().all(|node| self.rests[node.index()].syncs_ever == 0);
        Some(match fault {
            Fault::Crash(_) | Fault::Restart => return None,
            Fault::Pause => "no work had to wait",
            Fault::Slow { .. } => "these nodes did no work that takes time",
            Fault::Partition { .. } => "it blocked no message",
            Fault::Loss(_) | Fault::BurstLoss(_) => "it lost no message",
            Fault::Delay(_) | Fault::Reorder { .. } | Fault::Bandwidth(_) => "it delayed no message",
            Fault::Duplicate(_) => "no node received a second copy",
            Fault::Corrupt(_) => "it damaged no message",
            Fault::Mtu(_) => "no message was too large",
            Fault::ClockForward(_) | Fault::ClockBack(_) => "these nodes did not read the wall clock",
            Fault::ClockDrift { .. } => "these nodes used no clock or timer",
            Fault::SlowDisk { .. } | Fault::SyncFails(_) | Fault::SyncLies(_) if never_sync() => {
                "these nodes never sync"
            }
            Fault::SlowDisk { .. } => "it delayed no sync",
            Fault::SyncFails(_) => "no sync failed",
            Fault::SyncLies(_) => "no power loss hit data that stayed in the cache",
            Fault::BitFlips(_) | Fault::Truncate(_) | Fault::Misdirect(_) | Fault::Stale(_) => {
                "no node booted from damaged data"
            }
            Fault::HotKey(_) => "it changed no operation",
            Fault::Unusual(_) => "these nodes reached no place that allows the unusual",
            Fault::Lie { .. } => "it changed no message",
        })
    }
}

/// Returns the node activities that a fault affects while it is active.
fn uses_during(fault: &Fault) -> &'static [Use] {
    match fault {
        Fault::Pause => &[Use::Waiting],
        Fault::Slow { factor, .. } if *factor > 1.0 => &[Use::OwnWork],
        Fault::ClockForward(_) | Fault::ClockBack(_) => &[Use::WallClock],
        Fault::ClockDrift { .. } => &[Use::WallClock, Use::Timer],
        Fault::Unusual(_) => &[Use::Unusual],
        _ => &[],
    }
}

/// Returns the node activities that a fault affects until the end of the run. A monotonic clock is never corrected
/// after it drifts.
fn uses_afterwards(fault: &Fault) -> &'static [Use] {
    if matches!(fault, Fault::ClockDrift { .. }) { &[Use::MonotonicClock] } else { &[] }
}
