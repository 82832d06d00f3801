//! Tests that every mark (named event) that a model's source reports is declared in the model's vocabulary. Otherwise a
//! scenario that waits for the mark would be rejected.

use std::path::{Path, PathBuf};

use models::consensus::paxos::Paxos;
use models::consensus::pbft::Pbft;
use models::consensus::zab::{Zab, ZooKeeper};
use models::coordination::contention::Contention;
use models::coordination::lock::LockService;
use models::coordination::transaction::Transactions;
use models::epidemic::crdt::Crdt;
use models::interface::Model;
use models::messaging::log::PartitionedLog;
use models::messaging::queue::TaskQueue;
use models::stores::chain::Chain;
use models::stores::primary_backup::Replication;
use models::stores::quorum::Quorum;

/// Collects the source files under `folder`, excluding tests. `folder` may also be a single file.
fn sources(folder: &Path, found: &mut Vec<PathBuf>) {
    if folder.is_file() {
        return found.push(folder.into());
    }
    for entry in std::fs::read_dir(folder).expect("a folder") {
        let path = entry.expect("an entry").path();
        let name = path.file_name().unwrap_or_default().to_string_lossy().into_owned();
        if name.starts_with("tests") {
            continue;
        }
        if path.is_dir() { sources(&path, found) } else { found.push(path) }
    }
}

fn holds<M: Model>(folders: &[&str], min: usize) {
    let known = M::WORDS.expect("words").marks;
    let mut files = Vec::new();
    folders.iter().for_each(|folder| {
        sources(&Path::new(env!("CARGO_MANIFEST_DIR")).join("src").join(folder), &mut files);
    });
    let mut found = 0;
    for file in files {
        let text = std::fs::read_to_string(&file).expect("a source");
        let code = text.split("#[cfg(test)]").next().unwrap_or_default();
        for call in ["mark(\"", "halt(\""] {
            for after in code.split(call).skip(1) {
                let word = after.split('"').next().unwrap_or_default();
                assert!(known.contains(&word), "{}: \"{word}\" is made and not listed", file.display());
                found += 1;
            }
        }
    }
    assert!(found >= min, "{}: {found} marks in the sources", M::NAME);
}

#[test]
fn every_mark_of_the_sources_is_a_word() {
    holds::<Quorum>(&["stores/quorum"], 15);
    holds::<Crdt>(&["epidemic/crdt", "epidemic/gossip/plumtree"], 10);
    holds::<Contention>(&["coordination/contention.rs"], 2);
    let [database, failover, primary, replica, sentinel] =
        ["database", "failover", "primary", "replica", "sentinel"]
            .map(|file| format!("stores/primary_backup/{file}.rs"));
    holds::<Replication>(
        &[&database, &failover, &primary, &replica, &sentinel, "kit/lease", "kit/wal/journal.rs"],
        9,
    );
    holds::<models::stores::primary_backup::patroni::Patroni>(
        &["stores/primary_backup/patroni", &replica, "kit/wal/journal.rs"],
        8,
    );
    holds::<LockService>(&["coordination/lock", "kit/lease", "kit/wal/journal.rs"], 6);
    holds::<Chain>(&["stores/chain", "kit/wal/journal.rs"], 5);
    let paxos = ["acceptor", "learner", "proposer", "read", "server"]
        .map(|file| format!("consensus/paxos/{file}.rs"));
    holds::<Paxos>(&[&paxos[0], &paxos[1], &paxos[2], &paxos[3], &paxos[4], "kit/wal/journal.rs"], 6);
    holds::<models::consensus::paxos::Synod>(&["consensus/paxos/synod", "kit/wal/journal.rs"], 6);
    holds::<PartitionedLog>(&["messaging/log", "kit/wal/journal.rs"], 11);
    holds::<Pbft>(&["consensus/pbft", "kit/wal/journal.rs"], 5);
    let zab = ["broadcast", "election", "recovery", "server"].map(|file| format!("consensus/zab/{file}.rs"));
    holds::<Zab>(&[&zab[0], &zab[1], &zab[2], &zab[3], "kit/wal/journal.rs"], 7);
    holds::<ZooKeeper>(&["consensus/zab", "kit/wal/journal.rs"], 10);
    let [mirror, store, worker] =
        ["messaging/queue/mirror", "messaging/queue/store.rs", "messaging/queue/worker.rs"];
    holds::<TaskQueue>(&["messaging/queue/broker.rs", mirror, store, worker, "kit/wal/journal.rs"], 11);
    holds::<models::messaging::queue::rabbitmq::RabbitMq>(
        &["messaging/queue/rabbitmq", mirror, store, worker, "kit/wal/journal.rs"],
        15,
    );
    holds::<Transactions>(&["coordination/transaction", "kit/wal/journal.rs"], 10);
}
