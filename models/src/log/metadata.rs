//! What the controller knows of brokers and partitions, and tells all others.

use sim_core::lists::CollectVec as _;
use sim_core::peer::Peer;

use super::Shared;
use crate::wal::bytes::{Reader, Writer};

/// A partition.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Partition {
    /// Its leader, if a replica that may lead is up.
    pub leader: Option<Peer>,
    /// Number of the leader, from 1 up.
    pub epoch: u64,
    /// The in-sync replicas, the leader among them.
    pub isr: Vec<Peer>,
    /// Number of its state, Kafka's partition epoch. Every request to change the in-sync replicas leads to a new one,
    /// so that a repeated request has no effect.
    pub version: u64,
}

/// All brokers and partitions.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Metadata {
    /// Number of the state, from 1 up; 0 before any is known.
    pub version: u64,
    /// The life of each broker that has a session with the controller; 0 without a session.
    pub lives: Vec<u32>,
    /// The partitions.
    pub partitions: Vec<Partition>,
}

impl Metadata {
    /// The first state: all brokers are up for the first time, and every partition has its first replica as the leader.
    pub(super) fn first(shared: &Shared) -> Metadata {
        let partition = |number| {
            let isr: Vec<Peer> = shared.replicas(number).collect_vec();
            Partition { leader: isr.first().copied(), epoch: 1, isr, version: 1 }
        };
        Metadata {
            version: 1,
            lives: vec![1; shared.brokers as usize],
            partitions: (0..shared.settings.all_partitions()).map(partition).collect_vec(),
        }
    }

    /// Whether a broker has a session with the controller, in this life.
    #[must_use]
    pub fn is_up(&self, broker: Peer, life: u32) -> bool {
        life > 0 && self.lives.get(broker.index()) == Some(&life)
    }

    /// The leader of a partition.
    #[must_use]
    pub fn leader(&self, partition: u32) -> Option<Peer> {
        self.partitions.get(partition as usize)?.leader
    }

    pub(super) fn write(&self, out: &mut Vec<u8>) {
        let mut writer = Writer(out);
        // No record of a broker begins with 0.
        writer.number(0);
        writer.number(self.version);
        writer.number(self.lives.len() as u64);
        self.lives.iter().for_each(|life| writer.number(u64::from(*life)));
        writer.number(self.partitions.len() as u64);
        for Partition { leader, epoch, isr, version } in &self.partitions {
            writer.number(leader.map_or(0, |leader| leader.index() as u64 + 1));
            [*epoch, *version, isr.len() as u64].into_iter().for_each(|number| writer.number(number));
            isr.iter().for_each(|replica| writer.number(replica.index() as u64));
        }
    }

    /// The state of a record on disk; `None` if it is something else.
    pub(super) fn read(record: &[u8]) -> Option<Metadata> {
        let mut reader = Reader(record);
        reader.number().filter(|first| *first == 0)?;
        let node = |index: u64| u32::try_from(index).ok().filter(|index| *index < 1 << 31).map(Peer::node);
        // Records of consumer groups have another 0 here.
        let version = reader.number().filter(|version| *version > 0)?;
        let count = reader.count()?;
        let lives = (0..count).map(|_| u32::try_from(reader.number()?).ok()).collect::<Option<Vec<u32>>>()?;
        let count = reader.count()?;
        let mut partition = || {
            let leader = match reader.number()? {
                0 => None,
                next => Some(node(next - 1)?),
            };
            let (epoch, version) = (reader.number()?, reader.number()?);
            let count = reader.count()?;
            let isr = (0..count).map(|_| node(reader.number()?)).collect::<Option<Vec<Peer>>>()?;
            Some(Partition { leader, epoch, isr, version })
        };
        let partitions = (0..count).map(|_| partition()).collect::<Option<Vec<Partition>>>()?;
        reader.is_empty().then_some(Metadata { version, lives, partitions })
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use super::Metadata;
    use crate::log::{PartitionedLog, Shared};
    use sim_core::peer::Peer;

    #[test]
    fn leaders_are_spread_over_brokers_and_return_from_disk() {
        let settings = PartitionedLog { partitions: 4, replication_factor: 2, ..PartitionedLog::default() };
        let shared = Arc::new(Shared { brokers: 3, settings });
        let mut metadata = Metadata::first(&shared);
        let leaders: Vec<Option<Peer>> = (0..5).map(|partition| metadata.leader(partition)).collect();
        assert_eq!(
            leaders,
            [0, 1, 2, 0].map(|broker| Some(Peer::node(broker))).into_iter().chain([None]).collect::<Vec<_>>()
        );
        metadata.partitions[2].leader = None;
        metadata.lives[1] = 0;
        assert!(metadata.is_up(Peer::node(0), 1) && !metadata.is_up(Peer::node(1), 0));
        let mut bytes = Vec::new();
        metadata.write(&mut bytes);
        assert_eq!(Metadata::read(&bytes), Some(metadata));
        assert_eq!(Metadata::read(&bytes[..bytes.len() - 1]), None);
    }
}
