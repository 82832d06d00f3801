//! The transaction coordinator's disk records. It logs a transaction's partitions before the producer writes to them,
//! and later the decision together with the committed offsets.

use sim_core::Peer;

use crate::kit::wal::codec::{Reader, Writer};

/// A disk record with the state of one producer's transaction.
#[derive(Clone, Debug, PartialEq)]
pub(in crate::messaging::log) struct Step {
    pub(super) producer: Peer,
    /// The producer's latest boot count.
    pub(super) life: u32,
    /// Epoch of the transaction, or of the next transaction if this record has a decision.
    pub(super) epoch: u64,
    /// Partitions of the transaction.
    pub(super) partitions: Vec<u32>,
    /// The outcome; `None` while the transaction is undecided.
    pub(super) decision: Option<Decision>,
}

/// The decision to commit or abort a transaction.
#[derive(Clone, Debug, PartialEq)]
pub(in crate::messaging::log) struct Decision {
    pub(super) is_committed: bool,
    /// Offsets to commit for the producer's consumer group, as (partition, offset).
    pub(super) offsets: Vec<(u32, u64)>,
}

impl Step {
    pub(in crate::messaging::log) fn producer(&self) -> Peer {
        self.producer
    }

    /// Iterates over the offsets that this record commits for the producer's consumer group.
    pub(in crate::messaging::log) fn offsets(&self) -> impl Iterator<Item = (u32, u64)> {
        self.decision.iter().flat_map(|decision| &decision.offsets).copied()
    }

    pub(super) fn write(&self, out: &mut Vec<u8>) {
        let mut writer = Writer(out);
        // A group record also starts with two zeros, followed by a small group index. `u64::MAX` in that position marks
        // a transaction record.
        [0, 0, u64::MAX, self.producer.index() as u64].into_iter().for_each(|number| writer.number(number));
        writer.number(u64::from(self.life));
        writer.number(self.epoch);
        writer.number(self.partitions.len() as u64);
        self.partitions.iter().for_each(|partition| writer.number(u64::from(*partition)));
        writer.byte(self.decision.as_ref().map_or(0, |decision| 1 + u8::from(decision.is_committed)));
        for (partition, offset) in self.decision.iter().flat_map(|decision| &decision.offsets) {
            writer.number(u64::from(*partition));
            writer.number(*offset);
        }
    }

    /// Decodes a disk record, or returns `None` if it is not a transaction record.
    pub(in crate::messaging::log) fn read(record: &[u8]) -> Option<Step> {
        let mut reader = Reader(record);
        let head = (reader.number()?, reader.number()?, reader.number()?);
        let small = |reader: &mut Reader<'_>| u32::try_from(reader.number()?).ok();
        let producer = small(&mut reader).filter(|index| *index < 1 << 31 && head == (0, 0, u64::MAX))?;
        let (life, epoch, count) = (small(&mut reader)?, reader.number()?, reader.count()?);
        let partitions = (0..count).map(|_| small(&mut reader)).collect::<Option<_>>()?;
        let decided = reader.byte()?;
        let mut offsets = Vec::new();
        while !reader.is_empty() {
            offsets.push((small(&mut reader)?, reader.number()?));
        }
        let decision = (decided > 0).then_some(Decision { is_committed: decided == 2, offsets });
        Some(Step { producer: Peer::node(producer), life, epoch, partitions, decision })
    }
}

#[cfg(test)]
mod tests {
    use sim_core::Peer;

    use super::{Decision, Step};

    #[test]
    fn a_step_returns_as_it_was_written() {
        let decisions = [
            None,
            Some(Decision { is_committed: false, offsets: Vec::new() }),
            Some(Decision { is_committed: true, offsets: vec![(3, 1 << 40)] }),
        ];
        for decision in decisions {
            let step =
                Step { producer: Peer::node(9), life: 2, epoch: 7, partitions: vec![4, 300], decision };
            let mut bytes = Vec::new();
            step.write(&mut bytes);
            assert_eq!(Step::read(&bytes), Some(step));
        }
    }
}
