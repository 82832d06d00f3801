//! Measures simulated seconds per CPU second for five nodes that gossip every 100 ms, including their start.

use anyhow::{Context, Result};

use crate::testbed::{Testbed, cpu};

pub fn run(testbed: &Testbed, programs: &[&(&str, &str)], quick: bool) -> Result<()> {
    // The quick sample only shows that the benchmark works.
    let (seconds, first) = if quick { (5, programs.len().saturating_sub(1)) } else { (60, 0) };
    println!(
        "\n| program | simulated s per CPU s | µs per message | supervisor's share |\n|---|---:|---:|---:|"
    );
    for (name, program) in &programs[first..] {
        let test =
            format!("test -w broadcast --bin {program} --node-count 5 --time-limit {seconds} --rate 2");
        let (document, cpu) = cpu::measure(testbed, &test)?;
        let simulated = document["simulated_ns"].as_f64().context("the test has no simulated time")? / 1e9;
        let messages = document["metrics"]["messages"].as_f64().context("the test counts no messages")?;
        let total = cpu.total();
        let (speed, cost, share) = (simulated / total, 1e6 * total / messages, 100.0 * cpu.own / total);
        println!("| {name} | {speed:.0} | {cost:.0} | {share:.0}% |");
    }
    Ok(())
}
