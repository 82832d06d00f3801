//! Finds the first sample in which every replica has the writes up to the end of the last fault. Under load, replicas
//! that have caught up may never be identical.

use checks::metric::on_request::CAUGHT_UP;
use models::interface::runnable::{EarlierWrites, SampleKind, Simulation};
use sim_core::records::Record;
use sim_core::{Measure, Peer, Time};

/// The samples of a run so far.
#[derive(Default)]
pub(super) struct CatchUpWatch {
    /// The end of the last fault when `writes` was sampled, and whether all nodes were up. One that boots later may bring more.
    sampled_for: Option<(Time, bool)>,
    writes: Option<EarlierWrites>,
    caught_up: Option<Time>,
}

impl CatchUpWatch {
    /// Takes a sample. Identical replicas have caught up, even if they dropped some of the writes.
    pub(super) fn observe(&mut self, world: &dyn Simulation, are_identical: bool) {
        let ends = world.record().faults.iter().map(|fault| fault.end().unwrap_or(Time::NEVER));
        let Some(healed) = ends.max().filter(|healed| *healed <= world.now()) else {
            *self = CatchUpWatch::default();
            return;
        };
        let sampled_for = Some((healed, world.all_nodes_up()));
        if self.sampled_for != sampled_for {
            let writes = world.sample(SampleKind::Writes).writes;
            *self = CatchUpWatch { sampled_for, writes, caught_up: None };
        }
        let have_spread = |writes: &mut EarlierWrites| world.sample(SampleKind::Spread(writes)).have_spread;
        if self.writes.take_if(|writes| are_identical || have_spread(writes)).is_some() {
            self.caught_up = Some(world.now());
        }
    }

    pub(super) fn write_to(self, record: &mut Record) {
        if let Some(at) = self.caught_up {
            record.measures.insert(CAUGHT_UP.into(), vec![Measure { at, node: Peer::node(0), value: 1 }]);
        }
    }
}
