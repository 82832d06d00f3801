//! A quorum node's write-ahead log, and the encoding of session tokens.
//!
//! Every change to a key is logged, and acknowledgements wait for the sync. On recovery, the last record of a key wins.
//! Log compaction is not modelled.

use std::collections::BTreeMap;

use sim_core::{FileId, Key, Peer, SyncId, SyncResult, Token, Value};

use super::config::{Persistence, Quorum};
use super::dedup::{Attempt, DedupTable, LatestAttempt};
use super::message::{Epoch, Message, OpId};
use super::node::Ctx;
use super::replica::{Hint, StoredKey};
use super::versions::{CausalContext, Cell, Dot, Object, Stamp, Version};
use crate::kit::SyncQueue;
use crate::kit::wal::codec::{Reader, Writer};
use crate::kit::wal::{Recovery, Wal};

/// The files of the write-ahead log.
const FILES: [FileId; 2] = [0, 1];

/// A node's write-ahead log, and the messages waiting for it to sync.
#[derive(Debug)]
pub(super) struct Storage {
    /// `None` under `Persistence::Memory`.
    wal: Option<Wal>,
    /// Whether messages are sent without waiting for a sync.
    skip_sync_wait: bool,
    deferred: SyncQueue<(Peer, Message)>,
}

/// State recovered from disk at boot.
pub(super) struct Restored {
    pub(super) storage: Storage,
    pub(super) held: BTreeMap<Object, StoredKey>,
    pub(super) hints: BTreeMap<(Peer, Object), Hint>,
    pub(super) attempts: DedupTable,
    pub(super) epoch: Epoch,
    /// Whether synced data is corrupt, in which case the node must halt.
    pub(super) refused: bool,
}

/// Value of a log record's first field that marks the record as a ring epoch. In a hint's record, that field names the
/// intended replica.
const EPOCH_RECORD_TAG: u64 = u64::MAX;

impl Storage {
    /// Opens the log and recovers its state. Hints get the fresh ID `number`, because they may have changed since they
    /// were last sent.
    pub(super) fn open(quorum: &Quorum, number: OpId, ctx: &mut Ctx<'_>) -> Restored {
        let (mut held, mut hints, mut epoch) = (BTreeMap::new(), BTreeMap::new(), Epoch(0));
        let mut attempts = DedupTable::default();
        let hasty = quorum.persistence != Persistence::Synced;
        if quorum.persistence == Persistence::Memory {
            let storage = Storage { wal: None, skip_sync_wait: hasty, deferred: SyncQueue::new() };
            return Restored { storage, held, hints, attempts, epoch, refused: false };
        }
        let opened = Wal::open(FILES, true, ctx);
        let (now, refused) = (ctx.now(), opened.recovery == Recovery::Refused);
        let mut wal = opened.wal;
        // Opening the log may write to it, and replies wait until all writes are synced.
        wal.sync(ctx);
        let bytes = ctx.read(wal.file());
        for range in opened.records {
            if let Some(latest) = decode_epoch(&bytes[range.clone()]) {
                epoch = epoch.max(latest);
                continue;
            }
            let Some((home, object, cell, latest)) = decode(&bytes[range]) else { continue };
            if let Some(latest) = latest {
                attempts.restore(object, latest);
            }
            match home {
                None if cell.0.is_empty() => drop(held.remove(&object)),
                None => drop(held.insert(object, StoredKey { cell, since: now })),
                Some(home) if cell.0.is_empty() => drop(hints.remove(&(home, object))),
                Some(home) => drop(hints.insert((home, object), Hint { cell, number })),
            }
        }
        let storage = Storage { wal: Some(wal), skip_sync_wait: hasty, deferred: SyncQueue::new() };
        Restored { storage, held, hints, attempts, epoch, refused }
    }

    /// Logs the current versions of a key. If `home` is set, logs them as a hint for that replica. An empty cell
    /// deletes the entry.
    pub(super) fn persist(&mut self, home: Option<Peer>, object: Object, cell: &Cell, ctx: &mut Ctx<'_>) {
        self.persist_with_attempt(home, object, cell, None, ctx);
    }

    /// Logs a key's versions and the write attempt `latest` in one record, so that a crash preserves both or neither.
    pub(super) fn persist_with_attempt(
        &mut self,
        home: Option<Peer>,
        object: Object,
        cell: &Cell,
        latest: Option<LatestAttempt>,
        ctx: &mut Ctx<'_>,
    ) {
        if let Some(wal) = &mut self.wal {
            wal.append(ctx, |out| {
                encode(out, home, object, cell);
                if let Some(LatestAttempt { attempt, arrived }) = latest {
                    let mut writer = Writer(out);
                    [attempt.process, attempt.serial, attempt.number]
                        .iter()
                        .for_each(|n| writer.number(u64::from(*n)));
                    writer.byte(u8::from(arrived));
                }
            });
            wal.sync(ctx);
        }
    }

    /// Logs the current ring epoch.
    pub(super) fn persist_epoch(&mut self, epoch: Epoch, ctx: &mut Ctx<'_>) {
        if let Some(wal) = &mut self.wal {
            wal.append(ctx, |out| {
                let mut writer = Writer(out);
                writer.number(EPOCH_RECORD_TAG);
                writer.number(u64::from(epoch.0));
            });
            wal.sync(ctx);
        }
    }

    /// Sends a message once all earlier log writes are durable.
    #[inline(always)]
    pub(super) fn send_after_sync(&mut self, to: Peer, message: Message, ctx: &mut Ctx<'_>) {
        match &self.wal {
            Some(wal) if !self.skip_sync_wait && wal.written_lsn() > wal.durable() => {
                self.deferred.push(wal.written_lsn(), (to, message));
            }
            _ => ctx.send(to, message),
        }
    }

    /// Handles a completed sync. Returns false if the disk failed.
    pub(super) fn synced(&mut self, sync: SyncId, result: SyncResult, ctx: &mut Ctx<'_>) -> bool {
        self.wal.as_mut().is_none_or(|wal| wal.synced(sync, result, ctx))
    }

    /// Pops the next deferred message whose log writes are durable.
    pub(super) fn released(&mut self) -> Option<(Peer, Message)> {
        self.deferred.pop_durable(self.wal.as_ref()?.durable())
    }
}

fn encode(out: &mut Vec<u8>, home: Option<Peer>, object: Object, cell: &Cell) {
    let mut writer = Writer(out);
    writer.number(home.map_or(0, |home| 1 + home.index() as u64));
    writer.byte(u8::from(object.is_some()));
    writer.number(object.map_or(0, |key| key.0));
    writer.number(cell.0.len() as u64);
    for version in &cell.0 {
        writer.number(version.stamp.at);
        put_dot(&mut writer, version.stamp.dot);
        put_past(&mut writer, &version.past);
        writer.byte(u8::from(version.value.is_some()));
        writer.value(version.value.as_ref().unwrap_or(&Value::Nil));
    }
}

fn decode_epoch(bytes: &[u8]) -> Option<Epoch> {
    let mut reader = Reader(bytes);
    (reader.number()? == EPOCH_RECORD_TAG)
        .then(|| reader.number())
        .flatten()
        .and_then(|n| u32::try_from(n).ok())
        .map(Epoch)
}

type Decoded = (Option<Peer>, Object, Cell, Option<LatestAttempt>);

fn decode(bytes: &[u8]) -> Option<Decoded> {
    let mut reader = Reader(bytes);
    let home = match reader.number()? {
        0 => None,
        n => Some(node(n - 1)?),
    };
    let has_key = reader.byte()? == 1;
    let key = Key(reader.number()?);
    let mut cell = Cell::default();
    for _ in 0..reader.count()? {
        let at = reader.number()?;
        let dot = take_dot(&mut reader)?;
        let past = take_past(&mut reader)?;
        let has_value = reader.byte()? == 1;
        let value = reader.value()?;
        cell.0.push(Version { stamp: Stamp { at, dot }, past, value: has_value.then_some(value) });
    }
    Some((home, has_key.then_some(key), cell, take_latest(&mut reader)))
}

/// Reads the optional write attempt at the end of a record.
fn take_latest(reader: &mut Reader<'_>) -> Option<LatestAttempt> {
    let mut number = || reader.number().and_then(|n| u32::try_from(n).ok());
    let attempt = Attempt { process: number()?, serial: number()?, number: number()? };
    Some(LatestAttempt { attempt, arrived: reader.byte()? == 1 })
}

fn node(n: u64) -> Option<Peer> {
    u32::try_from(n).ok().map(Peer::node)
}

fn put_dot(writer: &mut Writer<'_>, dot: Dot) {
    writer.number(dot.node.index() as u64);
    writer.number(dot.life);
    writer.number(dot.count);
}

fn take_dot(reader: &mut Reader<'_>) -> Option<Dot> {
    Some(Dot { node: node(reader.number()?)?, life: reader.number()?, count: reader.number()? })
}

fn put_past(writer: &mut Writer<'_>, past: &CausalContext) {
    writer.number(past.upto.len() as u64);
    for ((node, life), count) in &past.upto {
        put_dot(writer, Dot { node: *node, life: *life, count: *count });
    }
    writer.number(past.dots.len() as u64);
    for dot in &past.dots {
        put_dot(writer, *dot);
    }
}

fn take_past(reader: &mut Reader<'_>) -> Option<CausalContext> {
    let mut past = CausalContext::default();
    for _ in 0..reader.count()? {
        past.add(take_dot(reader)?);
    }
    for _ in 0..reader.count()? {
        past.add_single(take_dot(reader)?);
    }
    Some(past)
}

/// Encodes a causal context as the token that a session sends with its next request for the key.
pub(super) fn encode_token(past: &CausalContext) -> Token {
    let mut bytes = Vec::new();
    put_past(&mut Writer(&mut bytes), past);
    bytes.into()
}

/// Decodes the causal context in a session token. A missing or malformed token yields an empty context.
pub(super) fn decode_token(token: Option<&Token>) -> CausalContext {
    token.and_then(|bytes| take_past(&mut Reader(bytes))).unwrap_or_default()
}
