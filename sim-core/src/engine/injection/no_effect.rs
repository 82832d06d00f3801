//! Detection of injected faults that had no effect. It works by observing the run, for any model.
//!
//! An injection starts as unnoticed. It becomes noticed when it changes a message or an operation, delays work, or
//! changes something that a handler reads. At the end of the run, the injections that are still unnoticed are marked as
//! having had no effect. Removing all of them leaves the run's behaviour unchanged. A noticed injection may be
//! irrelevant too: a node may read a wrong clock and ignore the value, and overlapping faults all count as noticed.

use std::collections::BTreeMap;

use crate::engine::erased::Injector;
use crate::engine::slots::Hardware;
use crate::env::disk::DiskConfig;
use crate::env::usage::Activity;
use crate::faults::Fault;
use crate::types::peer::Peer;
use crate::types::time::SimDuration;

/// The fault injections that have had no effect so far, by ID.
#[derive(Default)]
pub(in crate::engine) struct Unnoticed(BTreeMap<u32, UsageBaseline>);

struct UsageBaseline {
    /// Index in the record's faults.
    injection: usize,
    /// How often the targets had performed the activities that [`uses_during`] lists, just before the injection.
    during: u64,
    /// How often the targets had performed the activities that [`uses_afterwards`] lists, just before the injection.
    afterwards: u64,
}

impl Unnoticed {
    /// Records that these injections had an effect.
    pub(in crate::engine) fn notice(&mut self, ids: impl IntoIterator<Item = u32>) {
        for id in ids {
            self.0.remove(&id);
        }
    }
}

impl Injector<'_> {
    /// Starts tracking whether an injection has an effect. Call this before applying the fault to nodes. An injection
    /// that cannot have an effect is marked as such immediately.
    pub(in crate::engine) fn watch_fault(
        &mut self,
        id: u32,
        injection: usize,
        fault: &Fault,
        duration: Option<SimDuration>,
    ) {
        if let Some(reason) = self.cannot_have_effect(id, injection, fault, duration) {
            return self.core.record.faults[injection].mark_no_effect(reason);
        }
        if !uses_during(fault).is_empty() {
            for node in self.core.record.faults[injection].targets.clone() {
                self.hardware(node).processor.usage.get_or_insert_default();
            }
        }
        let during = self.total_usage(injection, uses_during(fault));
        let afterwards = self.total_usage(injection, uses_afterwards(fault));
        self.core.plan.unnoticed.0.insert(id, UsageBaseline { injection, during, afterwards });
    }

    fn cannot_have_effect(
        &self,
        id: u32,
        injection: usize,
        fault: &Fault,
        duration: Option<SimDuration>,
    ) -> Option<&'static str> {
        let mut rests =
            self.core.record.faults[injection].targets.iter().map(|node| &self.core.cold_slots[node.index()]);
        match fault {
            Fault::Crash(_) => None,
            _ if duration == Some(SimDuration::ZERO) && !fault.is_momentary() => Some("it lasts no time"),
            Fault::Partition { .. }
                if fault.no_op_reason().is_none()
                    && !self.core.network.cuts.blocks_any_link(id, self.core.plan.names.clients) =>
            {
                Some("nobody is on the other side")
            }
            Fault::SlowDisk { .. } if fault.no_op_reason().is_none() => rests
                .all(|rest| self.core.groups[usize::from(rest.group)].disk == DiskConfig::INSTANT)
                .then_some("these disks sync in no time"),
            Fault::BitFlips(_) | Fault::Truncate(_) | Fault::Misdirect(_) if !self.core.delegates(fault) => {
                rests
                    .all(|rest| rest.disk.as_ref().is_none_or(|disk| disk.is_blank()))
                    .then_some("the disk holds nothing")
            }
            _ => fault.no_op_reason(),
        }
    }

    /// Checks whether an ending injection had an effect. Call this while the network and the clients still hold the
    /// fault's state.
    pub(in crate::engine) fn check_fault_effect(&mut self, id: u32, fault: &Fault) {
        let Some(watch) = self.core.plan.unnoticed.0.get(&id) else { return };
        if self.total_usage(watch.injection, uses_during(fault)) != watch.during
            || self.core.network.was_affected_by(id)
            || self.core.clients.were_skewed_by(id)
            || self.has_reached_handlers(id, watch.injection)
        {
            self.core.plan.unnoticed.notice([id]);
        }
    }

    /// Returns whether a fault that handlers apply has had an effect.
    fn has_reached_handlers(&self, id: u32, injection: usize) -> bool {
        let nodes = self.core.record.faults[injection].targets.iter().filter(|peer| !peer.is_client());
        nodes.filter_map(|node| self.slots.hardware(*node)).any(|Hardware { chances, .. }| {
            chances.errors.iter().any(|fault| fault.id == id && fault.has_failed())
                || chances.delegated.iter().any(|fault| fault.id == id && fault.has_effect())
        })
    }

    /// Marks every injection that is still unnoticed at the end of the run as having had no effect.
    pub(in crate::engine) fn mark_unnoticed_faults(&mut self) {
        for index in 0..self.core.plan.active.len() {
            let active = &self.core.plan.active[index];
            let (id, fault) = (active.id, self.core.plan.lines[active.line].spec.fault.clone());
            self.check_fault_effect(id, &fault);
        }
        for (id, watch) in std::mem::take(&mut self.core.plan.unnoticed.0) {
            let injection = &self.core.record.faults[watch.injection];
            let fault = &self.core.plan.lines[injection.line].spec.fault;
            if self.total_usage(watch.injection, uses_afterwards(fault)) == watch.afterwards
                && !self.has_reached_handlers(id, watch.injection)
                && let Some(reason) = self.no_effect_reason(fault, &injection.targets)
            {
                self.core.record.faults[watch.injection].mark_no_effect(reason);
            }
        }
    }

    fn total_usage(&self, injection: usize, kinds: &[Activity]) -> u64 {
        if kinds.is_empty() {
            return 0;
        }
        let nodes = self.core.record.faults[injection].targets.iter();
        nodes
            .filter_map(|node| self.slots.hardware(*node)?.processor.usage.as_ref())
            .map(|usage| usage.total(kinds))
            .sum()
    }

    /// Returns the explanation for why a fault had no effect, or `None` for faults that always have an effect. A fault
    /// counts as having none until [`uses_during`] or `check_fault_effect` finds one.
    fn no_effect_reason(&self, fault: &Fault, targets: &[Peer]) -> Option<&'static str> {
        let never_sync = || targets.iter().all(|node| self.core.cold_slots[node.index()].syncs_ever == 0);
        Some(match fault {
            Fault::Crash(_) | Fault::Restart => return None,
            Fault::Errors(_) => "it failed no request",
            Fault::DiskFull => "no call needed space",
            Fault::Stall(_) => "no thread had to wait",
            Fault::Hold { .. } | Fault::Reset { .. } => "no such connection brought data",
            Fault::Run(_) => "these nodes did not run the command",
            Fault::Stale(_) if self.core.delegates(fault) => "it reverted no sector",
            _ if self.core.delegates(fault) => "the disk holds nothing",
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
            Fault::Buggify(_) => "these nodes reached no place that allows the unusual",
            Fault::Lie { .. } => "it changed no message",
        })
    }
}

/// Returns the node activities that a fault affects while it is active.
fn uses_during(fault: &Fault) -> &'static [Activity] {
    match fault {
        Fault::Pause => &[Activity::Waiting],
        Fault::Slow { factor, .. } if *factor > 1.0 => &[Activity::OwnWork],
        Fault::ClockForward(_) | Fault::ClockBack(_) => &[Activity::WallClock],
        Fault::ClockDrift { .. } => &[Activity::WallClock, Activity::Timer],
        Fault::Buggify(_) => &[Activity::Buggify],
        // These report their effects where they happen. A wildcard would call every new fault ineffective.
        Fault::Crash(_) | Fault::Restart | Fault::Slow { .. } | Fault::Errors(_) | Fault::HotKey(_) => &[],
        Fault::Partition { .. }
        | Fault::Loss(_)
        | Fault::BurstLoss(_)
        | Fault::Corrupt(_)
        | Fault::Mtu(_) => &[],
        Fault::Delay(_)
        | Fault::Duplicate(_)
        | Fault::Reorder { .. }
        | Fault::Bandwidth(_)
        | Fault::Lie { .. } => &[],
        Fault::SlowDisk { .. } | Fault::SyncFails(_) | Fault::SyncLies(_) => &[],
        Fault::DiskFull | Fault::Stall(_) | Fault::Hold { .. } | Fault::Reset { .. } | Fault::Run(_) => &[],
        Fault::BitFlips(_) | Fault::Truncate(_) | Fault::Misdirect(_) | Fault::Stale(_) => &[],
    }
}

/// Returns the node activities that a fault still affects after it has ended. Only drift has any, because the monotonic
/// clock is never corrected.
fn uses_afterwards(fault: &Fault) -> &'static [Activity] {
    if matches!(fault, Fault::ClockDrift { .. }) { &[Activity::MonotonicClock] } else { &[] }
}
