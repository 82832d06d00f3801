//! Tests of the write-ahead log under random sequences of writes, checkpoints, durability markers, syncs, torn writes
//! and corruption.

use std::collections::VecDeque;

use sim_core::nodes::test_harness::NodeHarness;
use sim_core::{Peer, Rng, SyncId, SyncResult};

use super::{Script, Text, sync_of};
use crate::kit::wal::{Lsn, Recovery, Wal, frame};

/// A log under random operations, with the contents that the next recovery is allowed to return.
struct Driven {
    node: Script,
    syncs: VecDeque<SyncId>,
    /// Records written since the last checkpoint.
    written: Vec<String>,
    /// The log's contents at successive log positions, starting with the latest durable contents. Recovery must return
    /// one of them.
    held: VecDeque<(Lsn, Vec<String>)>,
}

impl Driven {
    fn new(key: u64) -> Driven {
        let mut node: Script = NodeHarness::new(Peer::node(0), key);
        let syncs = sync_of(&node.boot(&true)).into_iter().collect();
        Driven { node, syncs, written: Vec::new(), held: [(0, Vec::new())].into() }
    }

    fn wal(&self) -> &Wal<Text> {
        &self.node.node().expect("up").wal
    }

    fn write(&mut self, rng: &mut Rng) {
        const LONG: &str = include_str!("mod.rs");
        let from = rng.below(1_000) as usize * 2;
        let max = if rng.chance(0.5) { 700 } else { 80 };
        let text = LONG.get(from..from + rng.below(max) as usize).unwrap_or("plain");
        let text = text.trim_start_matches(['!', '=']);
        let (anew, later) = (rng.chance(0.2), rng.chance(0.5));
        let sign = if anew {
            "!"
        } else if later {
            "="
        } else {
            ""
        };
        let asked: &'static str = Box::leak(format!("{sign}{text}").into());
        self.syncs.extend(sync_of(&self.node.message(Peer::node(0), asked)));
        if anew {
            self.written.clear();
        }
        self.written.push(if anew { asked } else { text }.to_string());
        self.held.push_back((self.wal().written_lsn(), self.written.clone()));
    }

    fn sync(&mut self) -> bool {
        let Some(sync) = self.syncs.pop_front() else { return false };
        self.syncs.extend(sync_of(&self.node.synced(sync, SyncResult::Durable)));
        let durable = self.wal().durable();
        while self.held.get(1).is_some_and(|(ticket, _)| *ticket <= durable) {
            self.held.pop_front();
        }
        true
    }

    fn mark(&mut self) {
        self.syncs.extend(sync_of(&self.node.timer(())));
    }

    /// Boots after a crash and returns the recovery result and the recovered records.
    fn boot(&mut self) -> (Recovery, Vec<String>) {
        self.syncs = sync_of(&self.node.boot(&true)).into_iter().collect();
        let keeper = self.node.node().expect("up");
        let found = (keeper.recovery, keeper.texts.clone());
        self.written.clone_from(&found.1);
        self.held = [(0, found.1.clone())].into();
        found
    }
}

/// After random operations and torn writes, recovery never fails. It returns every durable record, possibly some later
/// ones, and nothing else.
#[test]
fn torn_crashes_at_random_lose_nothing_that_was_promised() {
    let (mut repaired, mut fresh, mut clean) = (0, 0, 0);
    for key in 0..20_000 {
        let mut rng = Rng::from_key(key);
        let mut log = Driven::new(key);
        for _ in 0..40 {
            match rng.below(10) {
                0..=3 => log.write(&mut rng),
                4..=6 => drop(log.sync()),
                7..=8 => log.mark(),
                _ => {
                    let held = log.held.clone();
                    log.node.crash_torn(rng.bits());
                    let (recovery, texts) = log.boot();
                    assert_ne!(recovery, Recovery::Refused, "{key}: {:?}", held[0]);
                    assert!(held.iter().any(|(_, held)| *held == texts), "{key}: {texts:?} of {held:?}");
                    match recovery {
                        Recovery::Fresh => fresh += 1,
                        Recovery::Clean => clean += 1,
                        _ => repaired += 1,
                    }
                }
            }
        }
    }
    assert!(repaired > 10_000 && fresh > 1_000 && clean > 10_000, "{repaired} {fresh} {clean}");
}

/// Makes a random log fully durable, then flips bits or loses a sector. Recovery must either fail or return every
/// record.
#[test]
fn damage_at_random_is_never_silently_wrong() {
    let (mut refused, mut whole) = (0, 0);
    for key in 0..10_000 {
        let mut rng = Rng::from_key(key);
        let mut log = Driven::new(key);
        for _ in 0..20 {
            match rng.below(10) {
                0..=3 => log.write(&mut rng),
                4..=6 => drop(log.sync()),
                7..=8 => log.mark(),
                _ => {
                    log.node.crash_torn(rng.bits());
                    log.boot();
                }
            }
        }
        while log.sync() {}
        log.mark();
        while log.sync() {}
        let held = log.written.clone();
        // Losing the sector with the durability marker is undetectable, because only the marker shows that this sector
        // was durable.
        let marked = (log.wal().len() as usize - frame::HEADER_LEN) / 512 * 512;
        log.node.crash_torn(rng.bits());
        let file = 3 + rng.below(2) as u32;
        let (lost, bit) = (rng.chance(0.3), rng.below(8));
        log.node.damage(file, |bytes| {
            if bytes.is_empty() {
                return;
            }
            let at = rng.below(bytes.len() as u64) as usize;
            let sector = at / 512 * 512;
            if lost && sector < marked {
                let end = bytes.len().min(sector + 512);
                bytes[sector..end].fill(0);
            } else {
                bytes[at] ^= 1 << bit;
            }
        });
        match log.boot() {
            (Recovery::Refused, _) => refused += 1,
            (recovery, texts) => {
                assert_eq!(texts, held, "{key}: {recovery:?}");
                whole += 1;
            }
        }
    }
    assert!(refused > 1_000 && whole > 1_000, "{refused} {whole}");
}
