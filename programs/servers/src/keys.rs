//! Replaces each key with a fresh one after some writes. Many anomalies need a row that does not exist yet.

use std::collections::BTreeMap;

use sim_core::clients::Refiner;
use sim_core::{Call, Entry, Key, MicroOp, Operation, Rng};

use crate::config::{ServerWorkload, Servers};

pub(crate) struct Rotation {
    writes_max: u32,
    /// For each drawn key: the key that stands for it, and its number of writes.
    active: BTreeMap<Key, (Key, u32)>,
    fresh: u64,
}

impl Servers {
    pub(crate) fn has_keys(&self) -> bool {
        matches!(self.workload, ServerWorkload::Register | ServerWorkload::ListAppend)
    }
}

impl Rotation {
    pub(crate) fn new(writes_max: u32) -> Rotation {
        Rotation { writes_max, active: BTreeMap::new(), fresh: 0 }
    }

    /// A key gives way at the write after its last, so reads still see that one.
    fn replace(&mut self, drawn: &mut Key, is_write: bool) {
        let known = self.active.get(drawn).filter(|(_, writes)| !is_write || *writes < self.writes_max);
        let (key, writes) = known.copied().unwrap_or_else(|| {
            self.fresh += 1;
            (Key(self.fresh - 1), 0)
        });
        self.active.insert(*drawn, (key, writes + u32::from(is_write)));
        *drawn = key;
    }
}

impl Refiner for Rotation {
    fn refine(&mut self, mut drawn: Operation, _: usize, _: &[Entry], _: &mut Rng) -> Operation {
        match (&mut drawn.call, &mut drawn.key) {
            (Call::Txn(steps), _) => steps.iter_mut().for_each(|step| match step {
                MicroOp::Read(key, _) => self.replace(key, false),
                MicroOp::Append(key, _) | MicroOp::Write(key, _) => self.replace(key, true),
            }),
            (call, Some(key)) => self.replace(key, !call.is_read_only()),
            (_, None) => {}
        }
        drawn
    }
}

#[cfg(test)]
mod tests {
    use sim_core::Key;

    use super::Rotation;

    #[test]
    fn a_key_gives_way_at_the_write_after_its_last() {
        let mut rotation = Rotation::new(2);
        let steps = [(7, true), (9, false), (7, true), (7, false), (7, true), (7, false), (9, true)];
        let keys = steps.map(|(drawn, is_write)| {
            let mut key = Key(drawn);
            rotation.replace(&mut key, is_write);
            key.0
        });
        assert_eq!(keys, [0, 1, 0, 0, 2, 2, 1]);
    }
}
