//! Compares a machine's disk with what real file systems keep of the programs in `sim-core/disk/cases`.
#![cfg(all(target_env = "gnu", any(target_arch = "x86_64", target_arch = "aarch64")))]

use std::collections::BTreeMap;
use std::fs;
use std::net::Ipv4Addr;
use std::path::PathBuf;

use supervisor::{Damage, FileSystem, Loss, Lost, Machine, PowerLoss, Process, SyncOutcome};
use tempfile::TempDir;

use crate::harness::{Node, at};

const CASES: &str = "../../sim-core/disk/cases";

/// `run.py` on a machine. It waits for its next command while the power fails, which spares a start for each program.
struct Runner {
    process: Process,
    machine: Machine,
    now: u64,
    _folder: TempDir,
}

impl Runner {
    fn new(file_system: FileSystem) -> Option<Runner> {
        let node = Node::script(&format!("../../{CASES}/run.py"), "")?;
        let folder = tempfile::tempdir().unwrap();
        let machine = Machine::new(folder.path(), vec![("a".into(), Ipv4Addr::new(10, 0, 0, 1))], 0).unwrap();
        machine.set_file_system(file_system);
        machine.boot(1, Some(64 << 20));
        let process = Process::spawn_on(&machine, &node.command, at(0), false).unwrap();
        Some(Runner { process, machine, now: 0, _folder: folder })
    }

    /// The machine's own clock stands still, so that none of its timers fires.
    fn ask(&mut self, command: &str) -> String {
        let (mut input, mut reply) = (format!("{command}\n"), Vec::new());
        while !reply.ends_with(b"\n") {
            let step = self.process.step(at(self.now), std::mem::take(&mut input).as_bytes());
            assert_eq!(step.end, None, "{}", String::from_utf8_lossy(&step.stderr));
            reply.extend(step.stdout);
            self.now = step.wake_at.unwrap_or(self.now);
            self.machine
                .take_syncs()
                .into_iter()
                .for_each(|ticket| self.machine.finish_sync(ticket, SyncOutcome::Durable));
        }
        String::from_utf8(reply).unwrap()
    }
}

/// Returns the lines of a file of cases, split at their colons.
fn lines(name: &str) -> Vec<(String, String)> {
    let text = fs::read_to_string(format!("{}/{CASES}/{name}", env!("CARGO_MANIFEST_DIR"))).unwrap();
    let lines = text.lines().filter(|line| !line.is_empty() && !line.starts_with('#'));
    lines
        .map(|line| line.split_once(": ").map(|(name, rest)| (name.into(), rest.into())).expect("a colon"))
        .collect()
}

fn compare(file_system: FileSystem, kind: &str) {
    let Some(mut runner) = Runner::new(file_system) else { return };
    let mut expected = BTreeMap::from_iter(lines("results.txt"));
    for (name, result) in lines("model.txt") {
        assert_ne!(expected.insert(name.clone(), result.clone()), Some(result), "{name} is no exception");
    }
    let mut wrong = Vec::new();
    for (name, steps) in lines("programs.txt") {
        let errors = runner.ask(&format!("run /squall-node/{name} {steps}"));
        assert_eq!(runner.machine.take_refusal(), steps.starts_with("fill"));
        runner.machine.lose_power(PowerLoss::Clean).unwrap();
        let words = errors + &runner.ask(&format!("show /squall-node/{name}"));
        let words: Vec<&str> = words.split_whitespace().collect();
        let result = if words.is_empty() { "unchanged".into() } else { words.join(" ") };
        let wanted = expected.get(&format!("{kind} {name}"));
        if wanted != Some(&result) {
            wrong.push(format!("{kind} {name}: {result}\n    expected: {wanted:?}"));
        }
    }
    assert!(wrong.is_empty(), "\n{}", wrong.join("\n"));
}

#[test]
fn ext4_keeps_what_the_real_one_keeps() {
    compare(FileSystem::Ext4, "ext4");
}

#[test]
fn xfs_keeps_what_the_real_one_keeps() {
    compare(FileSystem::Xfs, "xfs");
}

#[test]
fn posix_keeps_only_what_it_promises() {
    compare(FileSystem::Posix, "posix");
}

#[test]
fn losses_and_damage_have_the_names_that_programs_use() {
    let Some(mut runner) = Runner::new(FileSystem::Ext4) else { return };
    runner.ask("run /tmp/t write d/c 1 1; rename d f; write a 0 4; unlink a");
    let path = |name: &str| PathBuf::from("/tmp/t").join(name);
    let losses = runner.machine.lose_power(PowerLoss::Clean).unwrap();
    let expected = [
        (path("f"), Lost::Rename { from: path("d") }),
        (path("a"), Lost::Deletion),
        (path("f/c"), Lost::Data(Vec::from_iter(Some(1024..2048)))),
        (path("a"), Lost::Data(Vec::from_iter(Some(0..4096)))),
    ];
    assert_eq!(Vec::from_iter(losses.into_iter().map(|Loss { path, what, .. }| (path, what))), expected);
    let damaged = runner.machine.damage(Damage::Truncate(1024), 1, &[path("a"), path("b")]).unwrap();
    assert_eq!(
        Vec::from_iter(damaged.into_iter().map(|one| (one.path, one.range))),
        [(path("d/c"), 3072..4096)]
    );
    assert_eq!(runner.ask("show /tmp/t"), "d/c=o3\n");
}
