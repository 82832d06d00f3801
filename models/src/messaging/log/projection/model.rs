//! The read model of a projection, and its snapshots on disk.

use std::collections::BTreeMap;

use sim_core::{Key, Value};

use crate::kit::wal::codec::{Reader, Writer};

/// The state of each key, and the applied offset of each partition.
#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct ReadModel {
    /// Number of rebuilds so far.
    pub(super) version: u64,
    pub(super) values: BTreeMap<Option<Key>, Value>,
    /// Offset of the next event, by partition.
    pub(super) positions: BTreeMap<u32, u64>,
}

impl ReadModel {
    /// Returns the offset of the next event to apply from a partition.
    pub(super) fn position(&self, partition: u32) -> u64 {
        self.positions.get(&partition).copied().unwrap_or(0)
    }

    pub(super) fn write(&self, out: &mut Vec<u8>) {
        let mut writer = Writer(out);
        writer.number(self.version);
        writer.number(self.positions.len() as u64);
        for (partition, position) in &self.positions {
            writer.number(u64::from(*partition));
            writer.number(*position);
        }
        for (key, value) in &self.values {
            writer.byte(u8::from(key.is_some()));
            writer.number(key.map_or(0, |key| key.0));
            writer.value(value);
        }
    }

    /// Decodes a snapshot, or returns `None` if the record is not one.
    pub(super) fn read(record: &[u8]) -> Option<ReadModel> {
        let mut reader = Reader(record);
        let mut model = ReadModel { version: reader.number()?, ..ReadModel::default() };
        for _ in 0..reader.count()? {
            model.positions.insert(u32::try_from(reader.number()?).ok()?, reader.number()?);
        }
        while !reader.is_empty() {
            let (has_key, key) = (reader.byte()? == 1, reader.number()?);
            model.values.insert(has_key.then_some(Key(key)), reader.value()?);
        }
        Some(model)
    }
}

#[cfg(test)]
mod tests {
    use sim_core::Key;

    use super::ReadModel;

    #[test]
    fn a_read_model_returns_from_its_snapshot() {
        let values = [(None, 1.into()), (Some(Key(0)), 2.into()), (Some(Key(900)), 3.into())];
        let positions = [(0, 5), (7, 1 << 40)];
        let model = ReadModel { version: 1, values: values.into(), positions: positions.into() };
        let mut bytes = Vec::new();
        model.write(&mut bytes);
        assert_eq!(ReadModel::read(&bytes), Some(model));
        assert_eq!(ReadModel::read(&bytes[..bytes.len() - 1]), None);
    }
}
