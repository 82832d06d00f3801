//! Repeats one test of each runtime under different loads, and requires a single fingerprint.

use std::collections::BTreeMap;

use anyhow::{Context, Result, ensure};

use crate::testbed::{Testbed, beside_busy_loop};

/// With two seeds, two jobs really run at once.
const TEST: &str = "test -w broadcast --node-count 3 --topology line --time-limit 2 --rate 20 --latency 5 \
    --nemesis partition,pause,clock --nemesis-interval 0.5 --seeds 2";

/// The number of jobs, and whether a busy loop runs. The quick sample has the first two, since the
/// release check is busy enough.
const CONDITIONS: [(u32, bool); 4] = [(1, false), (2, false), (1, true), (2, true)];

pub fn run(testbed: &Testbed, programs: &[&(&str, &str)], quick: bool) -> Result<()> {
    let runs = if quick { 2 } else { 20 };
    println!("\n| program | runs with the same fingerprint | fingerprint |\n|---|---:|---|");
    let mut differences = Vec::new();
    for (name, program) in programs {
        let mut conditions_by_fingerprint: BTreeMap<String, Vec<_>> = BTreeMap::new();
        for (jobs, is_busy) in CONDITIONS.into_iter().cycle().take(runs) {
            let test = || testbed.pass(&format!("{TEST} --bin {program} --jobs {jobs}"));
            let document = if is_busy { beside_busy_loop(test) } else { test() }?;
            let fingerprint = document["fingerprint"].as_str().context("the test has no fingerprint")?;
            let condition = format!("--jobs {jobs}, {}", if is_busy { "busy" } else { "idle" });
            conditions_by_fingerprint.entry(fingerprint.into()).or_default().push(condition);
        }
        let commonest = conditions_by_fingerprint.iter().max_by_key(|(_, conditions)| conditions.len());
        let (fingerprint, conditions) = commonest.context("no test ran")?;
        println!("| {name} | {} of {runs} | {fingerprint} |", conditions.len());
        if conditions.len() < runs {
            differences.push(format!("{program}: {conditions_by_fingerprint:#?}"));
        }
    }
    ensure!(differences.is_empty(), "`squall {TEST}` is not deterministic\n{}", differences.join("\n"));
    Ok(())
}
