//! A log of numbers for state machines, which holds each output back until all earlier records are durable.

use std::collections::VecDeque;

use squall::models::{Opened, Recovery, Wal};
use squall::prelude::*;

enum Output<M> {
    Send(Peer, M),
    Reply(RequestId, Reply),
}

pub struct Journal<M> {
    wal: Wal,
    /// Each output with the position in the log for which it waits.
    held: VecDeque<(u64, Output<M>)>,
}

impl<M> Journal<M> {
    /// Returns the journal and its records, oldest first.
    pub fn open(ctx: &mut Context<'_, M, ()>) -> (Self, Vec<Vec<u64>>) {
        let Opened { wal, recovery, records } = Wal::open([0, 1], true, ctx);
        if recovery == Recovery::Refused {
            ctx.halt("log corrupt");
        }
        let file = ctx.read(wal.file());
        let decode = |bytes: &[u8]| bytes.as_chunks().0.iter().copied().map(u64::from_le_bytes).collect();
        let records = records.into_iter().map(|range| decode(&file[range])).collect();
        (Journal { wal, held: VecDeque::new() }, records)
    }

    pub fn write(&mut self, words: &[u64], ctx: &mut Context<'_, M, ()>) {
        self.wal.append(ctx, |record| record.extend(words.iter().flat_map(|word| word.to_le_bytes())));
        self.wal.sync(ctx);
    }

    pub fn send(&mut self, to: Peer, message: M, ctx: &mut Context<'_, M, ()>) {
        self.held.push_back((self.wal.written_lsn(), Output::Send(to, message)));
        self.release(ctx);
    }

    pub fn reply(&mut self, id: RequestId, reply: Reply, ctx: &mut Context<'_, M, ()>) {
        self.held.push_back((self.wal.written_lsn(), Output::Reply(id, reply)));
        self.release(ctx);
    }

    pub fn on_synced(&mut self, sync: SyncId, result: SyncResult, ctx: &mut Context<'_, M, ()>) {
        if self.wal.synced(sync, result, ctx) { self.release(ctx) } else { ctx.halt("disk failed") }
    }

    fn release(&mut self, ctx: &mut Context<'_, M, ()>) {
        let durable = self.wal.durable();
        while let Some((_, output)) = self.held.pop_front_if(|(position, _)| *position <= durable) {
            match output {
                Output::Send(to, message) => ctx.send(to, message),
                Output::Reply(id, reply) => ctx.reply(id, reply),
            }
        }
    }
}
