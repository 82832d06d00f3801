//! A server's state for the player, `diagnose` and `replay --at`. The simulation does not need it.

use raft::eraftpb::HardState;
use raft::storage::MemStorage;
use raft::{GetEntriesContext, Storage};
use squall::models::Wal;
use squall::prelude::*;
use squall::sim_core::Disk;

use crate::server::{self, Server};
use crate::{storage, wire};

/// Number of entries shown at the end of the log.
const RECENT_ENTRIES: u64 = 8;

pub fn running(server: &Server, view: &mut StateView<'_>) {
    let raft = &server.node.raft;
    view.put("role", server::role(raft.state));
    show(&raft.hard_state(), raft.store(), view);
    for key in view.keys().to_vec() {
        if let Answer::Value(value) = server.store.read(&Operation { key, call: Call::Read }) {
            view.object(key, value);
        }
    }
}

pub fn stored(disk: &Disk, view: &mut StateView<'_>) {
    let (_, file, records) = Wal::peek(storage::FILES, true, disk);
    let log = storage::recover(records.into_iter().map(|range| &disk.read(file)[range]));
    let hard_state = log.rl().hard_state().clone();
    show(&hard_state, &log, view);
}

fn show(hard_state: &HardState, log: &MemStorage, view: &mut StateView<'_>) {
    view.put("term", hard_state.term);
    view.headline("voted for", wire::peer(hard_state.vote).map_or("nobody".into(), |peer| peer.to_string()));
    view.put("committed", hard_state.commit);
    let last = log.last_index().unwrap_or(0);
    let first = last.saturating_sub(RECENT_ENTRIES) + 1;
    let older: Vec<u64> = view.entries().iter().copied().filter(|index| (1..first).contains(index)).collect();
    for index in older.into_iter().chain(first..=last) {
        for entry in log.entries(index, index + 1, None, GetEntriesContext::empty(false)).unwrap_or_default()
        {
            let command =
                wire::decode(&entry).map_or("empty".into(), |command| command.operation.to_string());
            let shown = LogEntry::new(index, index <= hard_state.commit).term(entry.term);
            view.log_entry("log", shown, format_args!("t{} {command}", entry.term));
        }
    }
}
