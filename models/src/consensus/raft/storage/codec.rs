//! Encoding of Raft's on-disk records: term and vote, entries, and snapshots.
//!
//! Decoding returns `None` for malformed bytes, which can occur only in a log without checksums.

use std::sync::Arc;

use sim_core::Peer;

use crate::consensus::raft::log::entry::{Entry, Index, Payload, Position, Term};
use crate::consensus::raft::membership::Membership;
use crate::consensus::raft::snapshot::Snapshot;
use crate::kit::wal::codec::{ByteCounter, Reader, Sink, Writer};
use crate::kit::{Command, wal};

/// A record of the log on disk.
#[derive(Debug, PartialEq)]
pub(crate) enum Record {
    /// The current term and the vote cast in it (etcd's `HardState`).
    Promise(Term, Option<Peer>),
    /// A log entry. When the log is replayed, it replaces all previously written entries with the same or a higher
    /// index.
    Entry(Entry),
    /// A snapshot. It replaces all entries up to its last index.
    Snapshot(Snapshot),
}

/// Encodes the current term and vote.
pub(crate) fn write_hard_state(out: &mut Vec<u8>, term: Term, vote: Option<Peer>) {
    let mut writer = Writer(out);
    writer.byte(1);
    writer.number(term);
    writer.number(vote.map_or(0, |peer| u64::from(peer.raw()) + 1));
}

impl wal::Record for Entry {
    #[inline(always)]
    fn size(&self) -> usize {
        self.bytes_on_disk(encoded_len) as usize
    }
    fn write(&self, out: &mut Vec<u8>) {
        write_entry(out, self);
    }
}

/// Returns the size of an entry's on-disk record in bytes.
#[inline(never)]
fn encoded_len(entry: &Entry) -> u32 {
    let mut count = ByteCounter::default();
    write_entry(&mut count, entry);
    count.0 as u32
}

fn write_entry<S: Sink>(out: &mut S, entry: &Entry) {
    let mut writer = Writer(out);
    writer.byte(2);
    writer.number(entry.index);
    writer.number(entry.term);
    match &entry.payload {
        Payload::Noop => writer.byte(0),
        Payload::Command(command) => {
            writer.byte(1);
            command.write(&mut writer);
        }
        Payload::Membership(membership) => {
            writer.byte(2);
            write_membership(&mut writer, membership);
        }
    }
}

pub(crate) fn write_snapshot(out: &mut Vec<u8>, snapshot: &Snapshot) {
    let mut writer = Writer(out);
    writer.byte(3);
    writer.number(snapshot.position.index);
    writer.number(snapshot.position.term);
    writer.number(snapshot.position.chain);
    write_membership(&mut writer, &snapshot.membership);
    writer.bytes(&snapshot.state);
}

fn write_membership<S: Sink>(writer: &mut Writer<'_, S>, membership: &Membership) {
    for list in [&membership.voters, &membership.outgoing, &membership.learners] {
        writer.number(list.len() as u64);
        list.iter().for_each(|peer| writer.number(u64::from(peer.raw())));
    }
    writer.number(u64::from(membership.lines_done));
}

/// Decodes a record. Returns `None` if it is malformed.
pub(crate) fn read(bytes: &[u8]) -> Option<Record> {
    let mut reader = Reader(bytes);
    let record = match reader.byte()? {
        1 => {
            let term = reader.number()?;
            let vote = match reader.number()? {
                0 => None,
                raw => Some(peer(raw - 1)?),
            };
            Record::Promise(term, vote)
        }
        2 => Record::Entry(read_entry(&mut reader)?),
        3 => Record::Snapshot(Snapshot {
            position: Position { index: reader.number()?, term: reader.number()?, chain: reader.number()? },
            membership: Arc::new(read_membership(&mut reader)?),
            state: reader.bytes()?.into(),
        }),
        _ => return None,
    };
    reader.is_empty().then_some(record)
}

fn read_entry(reader: &mut Reader<'_>) -> Option<Entry> {
    let (index, term): (Index, Term) = (reader.number()?, reader.number()?);
    let payload = match reader.byte()? {
        0 => Payload::Noop,
        1 => Payload::Command(Command::read(reader)?),
        2 => Payload::Membership(Arc::new(read_membership(reader)?)),
        _ => return None,
    };
    Some(Entry::new(index, term, payload))
}

fn read_membership(reader: &mut Reader<'_>) -> Option<Membership> {
    let mut list = || {
        let count = reader.count()?;
        (0..count).map(|_| peer(reader.number()?)).collect::<Option<Vec<Peer>>>()
    };
    let (voters, outgoing, learners) = (list()?, list()?, list()?);
    let lines_done = u32::try_from(reader.number()?).ok()?;
    (!voters.is_empty()).then_some(Membership { voters, outgoing, learners, lines_done })
}

fn peer(raw: u64) -> Option<Peer> {
    u32::try_from(raw).ok().filter(|raw| *raw < 1 << 31).map(Peer::node)
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use sim_core::{Call, Key, Operation, Peer};

    use super::{Record, peer, read, write_entry, write_hard_state, write_snapshot};
    use crate::consensus::raft::log::entry::{Entry, Payload, Position};
    use crate::consensus::raft::membership::Membership;
    use crate::consensus::raft::snapshot::Snapshot;
    use crate::kit::{Command, wal};

    #[test]
    fn records_read_back_as_written() {
        let membership =
            Arc::new(Membership { learners: vec![Peer::node(4)], ..Membership::of(vec![Peer::node(0)]) });
        let operation = Operation { key: Some(Key(3)), call: Call::Write(5.into()) };
        let entries = [
            Payload::Noop,
            Payload::Command(Command { process: 300, serial: 2, operation }),
            Payload::Membership(membership.clone()),
        ];
        let mut records: Vec<Record> =
            entries.into_iter().map(|payload| Record::Entry(Entry::new(700, 3, payload))).collect();
        let position = Position { index: 9, term: 2, chain: u64::MAX };
        records.push(Record::Snapshot(Snapshot { position, membership, state: vec![1, 2, 3].into() }));
        records.push(Record::Promise(7, None));
        records.push(Record::Promise(8, Some(Peer::node(2))));
        for record in records {
            let mut bytes = Vec::new();
            match &record {
                Record::Promise(term, vote) => write_hard_state(&mut bytes, *term, *vote),
                Record::Entry(entry) => write_entry(&mut bytes, entry),
                Record::Snapshot(snapshot) => write_snapshot(&mut bytes, snapshot),
            }
            if let Record::Entry(entry) = &record {
                assert_eq!(wal::Record::size(entry), bytes.len());
            }
            assert_eq!(read(&bytes), Some(record));
            for len in 0..bytes.len() {
                assert_eq!(read(&bytes[..len]), None);
            }
        }
        // IDs from 2³¹ upwards belong to clients.
        assert_eq!((peer((1 << 31) - 1).is_some(), peer(1 << 31)), (true, None));
    }
}
