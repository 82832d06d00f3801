//! Finds the first sample in which every replica has the writes up to the end of the last fault. Under load, replicas
//! that have caught up may never be identical.

use checks::metric::on_request::CAUGHT_UP;
use models::interface::runnable::{EarlierWrites, SampleKind, Simulation};
use sim_core::records::Record;
use sim_core::{Measure, Peer, Time};

/// The samples of a run so far.
#[derive(Default)]
pub(super) struct CatchUpWatch {
    /// Whether the model has the hook `writes`.
    has_hook: Option<bool>,
    /// The recovery for which `writes` was sampled.
    recovery: Option<Recovery>,
    writes: Option<EarlierWrites>,
    caught_up: Option<Time>,
}

/// The time after the last fault.
#[derive(Clone, Copy, Debug, PartialEq)]
struct Recovery {
    healed: Time,
    /// Whether all nodes have been up since then. A node that is still booting may bring more writes.
    has_booted: bool,
}

impl Recovery {
    fn after(earlier: Option<Recovery>, healed: Time, are_all_up: bool) -> Recovery {
        let had_booted = earlier == Some(Recovery { healed, has_booted: true });
        Recovery { healed, has_booted: had_booted || are_all_up }
    }
}

impl CatchUpWatch {
    /// Takes a sample. Identical replicas have caught up, even if they dropped some of the writes.
    pub(super) fn observe(&mut self, world: &dyn Simulation, are_identical: bool) {
        let sample_writes = || world.sample(SampleKind::Writes).writes;
        self.has_hook.get_or_insert_with(|| sample_writes().is_some());
        let ends = world.record().faults.iter().map(|fault| fault.end().unwrap_or(Time::NEVER));
        let healed = ends.max().filter(|healed| *healed <= world.now());
        let recovery = healed.map(|healed| Recovery::after(self.recovery, healed, world.all_nodes_up()));
        if self.recovery != recovery {
            self.recovery = recovery;
            self.writes = recovery.and_then(|_| sample_writes());
            self.caught_up = None;
        }
        let have_spread = |writes: &mut EarlierWrites| world.sample(SampleKind::Spread(writes)).have_spread;
        if self.writes.take_if(|writes| are_identical || have_spread(writes)).is_some() {
            self.caught_up = Some(world.now());
        }
    }

    pub(super) fn write_to(self, record: &mut Record) {
        if self.has_hook == Some(true) {
            let first = self.caught_up.map(|at| Measure { at, node: Peer::node(0), value: 1 });
            record.measures.insert(CAUGHT_UP.into(), first.into_iter().collect());
        }
    }
}

#[cfg(test)]
mod tests {
    use sim_core::Time;

    use super::Recovery;

    #[test]
    fn a_recovery_begins_again_after_a_boot_or_a_fault_but_not_after_an_exit() {
        let booting = Recovery::after(None, Time(5), false);
        let booted = Recovery::after(Some(booting), Time(5), true);
        assert_ne!(booting, booted);
        assert_eq!(Recovery::after(Some(booted), Time(5), false), booted);
        assert_eq!(
            Recovery::after(Some(booted), Time(9), false),
            Recovery { healed: Time(9), has_booted: false }
        );
    }
}
