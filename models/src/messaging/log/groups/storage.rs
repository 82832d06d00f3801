//! The group coordinator's disk records: generations with their members, and committed offsets.

use sim_core::Peer;

use super::coordinator::MemberId;
use crate::kit::wal::codec::{Reader, Writer};

/// A durable change to a consumer group.
#[derive(Clone, Debug, PartialEq)]
pub(in crate::messaging::log) enum Change {
    /// A new generation has begun.
    Generation {
        /// The new generation.
        generation: u64,
        /// The members and their assigned partitions.
        members: Vec<(MemberId, Vec<u32>)>,
    },
    /// Committed offsets, as (partition, offset).
    Offsets(Vec<(u32, u64)>),
}

impl Change {
    /// Encodes this change as a disk record for the group at index `group`.
    pub(super) fn write(&self, group: usize, out: &mut Vec<u8>) {
        let mut writer = Writer(out);
        // The first number of a disk record is 0 for all of the controller's records. The second is 0 here, and nonzero
        // in a metadata record.
        [0, 0, group as u64].into_iter().for_each(|number| writer.number(number));
        match self {
            Change::Offsets(offsets) => {
                writer.byte(0);
                writer.number(offsets.len() as u64);
                for (partition, offset) in offsets {
                    writer.number(u64::from(*partition));
                    writer.number(*offset);
                }
            }
            Change::Generation { generation, members } => {
                writer.byte(1);
                writer.number(*generation);
                writer.number(members.len() as u64);
                for ((node, life), partitions) in members {
                    writer.number(node.index() as u64);
                    writer.number(u64::from(*life));
                    writer.number(partitions.len() as u64);
                    partitions.iter().for_each(|partition| writer.number(u64::from(*partition)));
                }
            }
        }
    }

    /// Decodes a disk record into (group index, change), or returns `None` for any other record.
    pub(in crate::messaging::log) fn read(record: &[u8]) -> Option<(usize, Change)> {
        let mut reader = Reader(record);
        if (reader.number()?, reader.number()?) != (0, 0) {
            return None;
        }
        let group = usize::try_from(reader.number()?).ok()?;
        let small = |reader: &mut Reader<'_>| u32::try_from(reader.number()?).ok();
        let change = match reader.byte()? {
            0 => {
                let count = reader.count()?;
                let offset = |_| Some((small(&mut reader)?, reader.number()?));
                Change::Offsets((0..count).map(offset).collect::<Option<_>>()?)
            }
            1 => {
                let generation = reader.number()?;
                let count = reader.count()?;
                let member = |_| {
                    let node = small(&mut reader).filter(|index| *index < 1 << 31).map(Peer::node)?;
                    let (life, count) = (small(&mut reader)?, reader.count()?);
                    let partitions = (0..count).map(|_| small(&mut reader)).collect::<Option<_>>()?;
                    Some(((node, life), partitions))
                };
                Change::Generation { generation, members: (0..count).map(member).collect::<Option<_>>()? }
            }
            _ => return None,
        };
        reader.is_empty().then_some((group, change))
    }
}

#[cfg(test)]
mod tests {
    use sim_core::Peer;

    use super::Change;

    #[test]
    fn a_group_returns_as_it_was_written() {
        let members = vec![((Peer::node(7), 2), vec![0, 300]), ((Peer::node(8), 0), Vec::new())];
        let changes =
            [Change::Offsets(vec![(3, 1 << 40), (4, 0)]), Change::Generation { generation: 9, members }];
        for change in changes {
            let mut bytes = Vec::new();
            change.write(5, &mut bytes);
            assert_eq!(Change::read(&bytes[..bytes.len() - 1]), None);
            assert_eq!(Change::read(&bytes), Some((5, change)));
        }
    }
}
