//! Counts the runs in which each kind of fault has reached each group.

mod text;

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use sim_core::Crash;
use sim_core::faults::{Fault, FaultKind, PlannedFault};
use sim_core::records::{FaultParameters, Injection, Record};

use super::permissions::{Permissions, STOPS};
use super::survey::Survey;
use super::system::System;

/// The faults of a hunt, by group.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Tried(BTreeMap<String, BTreeMap<TriedFault, Tries>>);

/// A column of the table. Those that stop a node come first, and those that a hunt never adds by itself come last.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
enum TriedFault {
    Pause,
    Stall,
    Restart,
    Kill,
    PowerLoss,
    TornWrite,
    Partition,
    Delay,
    Loss,
    Duplicate,
    SlowDisk,
    Hold,
    Reset,
    FailedSync,
    FullDisk,
    Damage,
    Clock,
    Other,
}

/// The runs with one kind of fault on one group.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
struct Tries {
    /// Whether the hunt may add this fault.
    permitted: bool,
    /// The runs in which it had an effect, and those of them with a verdict.
    fired: u64,
    judged: u64,
    /// The length of its longest injection.
    longest_ns: u64,
    /// The runs that a failure has ended early.
    #[serde(skip)]
    fatal: u64,
}

impl TriedFault {
    fn of(fault: &Fault) -> TriedFault {
        match fault {
            Fault::Crash(Crash::KeepAll) => TriedFault::Kill,
            Fault::Crash(Crash::Torn) => TriedFault::TornWrite,
            _ if fault.destroys_data() => TriedFault::Damage,
            _ => TriedFault::of_kind(&fault.kind()),
        }
    }

    fn of_injection(injection: &Injection) -> Option<TriedFault> {
        match &injection.parameters {
            Some(FaultParameters::Planned(fault)) => Some(TriedFault::of(fault)),
            _ => Some(TriedFault::of_kind(&injection.fault)).filter(|kind| *kind != TriedFault::Other),
        }
    }

    fn of_kind(kind: &FaultKind) -> TriedFault {
        match kind {
            FaultKind::Pause => TriedFault::Pause,
            FaultKind::Stall => TriedFault::Stall,
            FaultKind::Restart => TriedFault::Restart,
            FaultKind::Crash => TriedFault::PowerLoss,
            FaultKind::Partition => TriedFault::Partition,
            FaultKind::Delay | FaultKind::Reorder => TriedFault::Delay,
            FaultKind::Loss | FaultKind::BurstLoss | FaultKind::Drop => TriedFault::Loss,
            FaultKind::Duplicate => TriedFault::Duplicate,
            FaultKind::SlowDisk => TriedFault::SlowDisk,
            FaultKind::Hold => TriedFault::Hold,
            FaultKind::Reset => TriedFault::Reset,
            FaultKind::SyncFails | FaultKind::SyncLies => TriedFault::FailedSync,
            FaultKind::DiskFull => TriedFault::FullDisk,
            FaultKind::ClockForward | FaultKind::ClockBack | FaultKind::ClockDrift => TriedFault::Clock,
            _ => TriedFault::Other,
        }
    }
}

/// Returns whether a hunt adds any number of such faults, where it may add one.
pub(super) fn is_routine(fault: &Fault) -> bool {
    TriedFault::of(fault) <= TriedFault::Reset
}

impl Tried {
    /// Lists the faults that could reach each group, without any runs.
    pub(super) fn new(system: System, permissions: &Permissions, survey: &Survey) -> Tried {
        use TriedFault as F;
        let links = survey.links();
        let mut tried = Tried::default();
        for group in &permissions.groups {
            let has_streams = links.iter().any(|link| link.is_stream && link.to == group.name);
            let has_links = survey.has_links(&group.name);
            let possible = [
                (F::Pause, true),
                (F::Stall, system == System::Servers),
                (F::Partition, survey.has_peers(&group.name)),
                (F::Delay, has_links),
                (F::Loss, has_links),
                (F::Duplicate, has_links),
                (F::SlowDisk, survey.syncs(&group.name)),
                (F::Hold, has_streams && system == System::Servers),
                (F::Reset, has_streams),
            ];
            let mut row = BTreeMap::from_iter(possible.into_iter().filter(|(_, is_possible)| *is_possible));
            // A program's files are real, and the client of an async test never stops.
            let stops = match system {
                System::Programs => &STOPS[..2],
                System::Async if !group.survives(&Fault::Restart) => &[],
                _ => &STOPS[..],
            };
            row.extend(stops.iter().map(|stop| (F::of(stop), group.survives(stop))));
            if stops == STOPS {
                row.extend([(F::FailedSync, false), (F::Damage, false)]);
                row.extend((system == System::Servers).then_some((F::FullDisk, false)));
            }
            row.insert(F::Clock, false);
            row.extend(group.others.iter().map(|line| (F::of(&line.fault), true)));
            let row =
                row.into_iter().map(|(fault, permitted)| (fault, Tries { permitted, ..Tries::default() }));
            tried.0.insert(group.name.clone(), row.collect());
        }
        tried
    }

    pub(super) fn add(&mut self, record: &Record, is_judged: bool) {
        let mut fired = BTreeMap::new();
        for injection in record.effective_faults() {
            let Some(fault) = TriedFault::of_injection(injection) else { continue };
            let length = injection.end().unwrap_or(record.ended).since(injection.at).0;
            let implied = (fault == TriedFault::TornWrite).then_some(TriedFault::PowerLoss);
            for group in injection.targets.iter().map(|node| record.group_of(*node)) {
                for fault in [fault].into_iter().chain(implied) {
                    let longest = fired.entry((group, fault)).or_insert(0);
                    *longest = length.max(*longest);
                }
            }
        }
        for ((group, fault), longest_ns) in fired {
            let Some(row) = self.0.get_mut(group) else { continue };
            let tries = row.entry(fault).or_insert(Tries { permitted: true, ..Tries::default() });
            tries.fired += 1;
            tries.longest_ns = tries.longest_ns.max(longest_ns);
            tries.judged += u64::from(is_judged);
            tries.fatal += u64::from(is_judged && record.violation.is_some());
        }
    }

    pub(super) fn merge(&mut self, other: Tried) {
        for (group, row) in other.0 {
            for (fault, added) in row {
                let tries = self.0.entry(group.clone()).or_default().entry(fault).or_default();
                tries.permitted |= added.permitted;
                tries.fired += added.fired;
                tries.judged += added.judged;
                tries.longest_ns = tries.longest_ns.max(added.longest_ns);
            }
        }
    }

    /// Returns whether most runs with such a fault have ended early in a failure, which would hide any later one.
    pub(super) fn is_fatal(&self, line: &PlannedFault, permissions: &Permissions) -> bool {
        let mut groups = permissions.groups.iter().filter(|group| group.may_be(&line.target));
        let fault = TriedFault::of(&line.fault);
        groups.any(|group| {
            let tries = self.0.get(&group.name).and_then(|row| row.get(&fault));
            tries.is_some_and(|tries| tries.fatal >= 3 && 3 * tries.fatal > 2 * tries.fired)
        })
    }
}
