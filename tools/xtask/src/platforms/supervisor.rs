//! Checks the supervisor on ARM Linux. It needs a whole machine, because qemu-user has no ptrace.

use std::path::Path;

use anyhow::{Context, Result, ensure};
use serde_json::Value;
use xshell::{Shell, cmd};

use super::guest::Guest;
use crate::project::{self, root};

pub const COMPILER: &str = "aarch64-linux-gnu-gcc";

const TEST: &str = "test -w broadcast --node-count 2 --time-limit 2 --rate 10 --latency 5 \
    --nemesis partition,pause,clock --nemesis-interval 0.5 --set model.Program.limits.cpu=60s --bin";
const SERVER: &str = "run --allow-programs --set model.Servers.limits.cpu=60s";
const CASES: [(&str, &str, &str); 4] = [
    ("C", TEST, "./c"),
    ("Go", TEST, "./go"),
    ("Python", TEST, "./python/broadcast.py"),
    ("Redis", SERVER, "server/redis-everysec"),
];

/// Boots a machine with Squall, the supervisor's tests and the nodes.
pub fn boot(sh: &Shell, kernel: &str, squall: &Path, tests: &Path) -> Result<Guest> {
    project::require("go", "golang-go")?;
    let temporary = tempfile::tempdir()?;
    let overlay = temporary.path();
    let folder = sh.create_dir(overlay.join("guest"))?;
    sh.copy_file(squall, folder.join("squall"))?;
    sh.copy_file(tests, folder.join("tests"))?;
    // The tests know these folders by their paths on this machine.
    let sources = ["programs/supervisor/tests/programs", "sim-core/disk/cases"].map(|name| root().join(name));
    cmd!(sh, "cp -r --parents {sources...} {overlay}").run()?;
    sh.create_dir(
        overlay.join(tests.ancestors().nth(3).context("no target folder")?.strip_prefix("/")?).join("tmp"),
    )?;
    cmd!(sh, "cp -r programs/starter/python {folder}").run()?;
    cmd!(sh, "{COMPILER} -O2 -pthread -o {folder}/c programs/nodes/c/gossip.c").run()?;
    let _folder = sh.push_dir("programs/starter/go");
    cmd!(sh, "go build -trimpath -buildvcs=false -o {folder}/go ./broadcast").env("GOARCH", "arm64").run()?;
    Guest::boot(sh, kernel, overlay)
}

pub fn check(guest: &mut Guest) -> Result<()> {
    guest.run("uname -srm")?;
    for (name, options, program) in CASES {
        let mut fingerprint = |seed: u64| -> Result<Value> {
            let output = guest.read(&format!("./squall {options} {program} --seed {seed} --json"))?;
            Ok(serde_json::from_str::<Value>(&output)?["fingerprint"].take())
        };
        let all @ [first, other, again] = &[fingerprint(1)?, fingerprint(2)?, fingerprint(1)?];
        ensure!(
            first == again && first != other,
            "{name} has the fingerprints {all:?} with the seeds 1, 2 and 1"
        );
        println!("{name} repeats the fingerprint {first}");
    }
    guest.run("SQUALL_TEST_TOOLS='cc python3 virtual-time' ./tests")
}
