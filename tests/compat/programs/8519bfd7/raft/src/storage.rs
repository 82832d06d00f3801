//! The Raft log and hard state on disk, as records of Squall's write-ahead log. A record has the hard state, then
//! entries. Recovery discards a torn record whole, so it never finds entries without their term.

use protobuf::{CodedInputStream, Message as _};
use raft::eraftpb::{Entry, HardState};
use raft::storage::MemStorage;
use squall::sim_core::FileId;

pub const FILES: [FileId; 2] = [0, 1];

pub fn write_record(hard_state: &HardState, entries: &[Entry], record: &mut Vec<u8>) {
    hard_state.write_length_delimited_to_vec(record).expect("a vector has room");
    for entry in entries {
        entry.write_length_delimited_to_vec(record).expect("a vector has room");
    }
}

/// Replays the records, oldest first, into the copy in memory that the raft crate reads.
pub fn recover<'a>(records: impl Iterator<Item = &'a [u8]>) -> MemStorage {
    let storage = MemStorage::new();
    for record in records {
        replay(record, &storage).expect("a record with a valid checksum is intact");
    }
    storage
}

fn replay(record: &[u8], storage: &MemStorage) -> raft::Result<()> {
    let (mut input, mut storage) = (CodedInputStream::from_bytes(record), storage.wl());
    storage.set_hardstate(input.read_message()?);
    while !input.eof()? {
        // An entry replaces those at its index and after it.
        storage.append(&[input.read_message()?])?;
    }
    Ok(())
}
