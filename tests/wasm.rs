//! Tests that the player's wasm32 engine, run with Node.js, produces the golden fingerprints. The test is skipped with
//! a message if Node.js is missing, or if `cargo xtask engine` has not built the engine from the current sources.

use std::path::PathBuf;
use std::process::Command;

use crate::common::skip;

/// Scenarios whose golden run has more events than this are skipped, because they are too slow on WebAssembly.
const EVENTS_MAX: u64 = 100_000;

/// Prints the fingerprint of each scenario named, with seed 1: `node … ENGINE NAME…`.
const SCRIPT: &str = "
    import { execFileSync } from 'node:child_process';
    import { readFileSync } from 'node:fs';
    const [scripts, packed, ...names] = process.argv.slice(1);
    const { ask } = await import(`${scripts}/engine.js`);
    const input = Buffer.from(readFileSync(packed, 'utf8').split('\\n')[1], 'base64');
    const engine = execFileSync('xz', ['--decompress'], { input, maxBuffer: Infinity });
    const { exports } = new WebAssembly.Instance(new WebAssembly.Module(engine), {});
    const reply = (request) => JSON.parse(ask(exports, request));
    for (const name of names) {
      const { text } = reply({ show: name });
      console.log(name, reply({ judge: { name, text, seed: '1' } }).fingerprint);
    }";

fn root() -> PathBuf {
    PathBuf::from(env!("CARGO_MANIFEST_DIR"))
}

/// Returns the tool that is missing, and the reason to print.
fn missing() -> Option<(&'static str, &'static str)> {
    let engine = std::fs::read_to_string(root().join("reports/player/built/engine.txt")).unwrap_or_default();
    // The ID gains a suffix if another test of this process registers a model or admits a program.
    if !engine.lines().next().is_some_and(|build| scenarios::format::build_id::build().starts_with(build)) {
        return Some(("engine", "the player's engine is missing or stale; run: cargo xtask engine"));
    }
    let node = Command::new("node").arg("--version").output();
    node.map_or(true, |output| !output.status.success()).then_some(("node", "node is not installed"))
}

/// Returns one line per scenario with its golden fingerprint for seed 1.
fn golden() -> Vec<String> {
    let mut list = Vec::new();
    for name in scenarios::format::library::names() {
        let text =
            std::fs::read_to_string(root().join(format!("tests/golden/{name}.txt"))).unwrap_or_default();
        let mut words = text.lines().next().unwrap_or("").split(' ').skip(1);
        let (Some(fingerprint), Some(events)) = (words.next(), words.next()) else { continue };
        if events.parse::<u64>().is_ok_and(|events| events <= EVENTS_MAX) {
            list.push(format!("{name} {fingerprint}"));
        }
    }
    list
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn fingerprints_are_equal_on_wasm32() {
    if let Some((tool, reason)) = missing() {
        return skip::without(tool, reason);
    }
    let golden = golden();
    assert!(!golden.is_empty(), "there is something to compare");
    let run = Command::new("node")
        .args(["--input-type=module", "-e", SCRIPT])
        .args([root().join("reports/player/src"), root().join("reports/player/built/engine.txt")])
        .args(golden.iter().filter_map(|line| line.split(' ').next()))
        .output()
        .expect("node starts");
    assert!(run.status.success(), "node runs the engine:\n{}", String::from_utf8_lossy(&run.stderr));
    assert_eq!(String::from_utf8_lossy(&run.stdout).lines().collect::<Vec<_>>(), golden);
}
