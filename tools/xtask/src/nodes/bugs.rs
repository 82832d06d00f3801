//! Finds and shrinks the bugs of `programs/nodes/python/bugs.py`, and runs the correct programs with the same options.

use std::time::Instant;

use anyhow::{Context, Result, bail, ensure};

use crate::testbed::{Testbed, cpu};

const BUGS_PROGRAM: &str = "nodes/python/bugs.py";
const SEEDS_TO_FIND: u32 = 100;
const SEEDS_TO_PASS: u32 = 200;
/// With one job, CPU time equals the wall time of an idle machine, and does not depend on the load.
const SHRINK_CPU_SECONDS_MAX: f64 = 120.0;
const REQUESTS_MAX: u64 = 10;
/// The only bug of the quick sample. Its test has one node, so it is the cheapest to shrink.
const QUICK_BUG: &str = "clock-ids";

/// A correct program, its test, and the bugs that are planted in it.
pub struct Case {
    pub program: &'static str,
    workload: &'static str,
    options: &'static str,
    /// The name of each bug, and the check that it must fail.
    bugs: &'static [(&'static str, &'static str)],
}

const PARTITIONS: &str = "--node-count 3 --time-limit 2 --rate 10 --nemesis partition --nemesis-interval 0.5";
const CONTENTION: &str =
    "--node-count 2 --time-limit 0.5 --rate 60 --concurrency 2n --latency 5 --key-count 2";
const TOTAL: &str = "--node-count 1 --time-limit 1 --rate 10 --availability total";

pub const CASES: &[Case] = &[
    Case { program: "starter/python/echo.py", workload: "echo", options: TOTAL, bugs: &[] },
    Case { program: "starter/go/bin/echo", workload: "echo", options: TOTAL, bugs: &[] },
    Case {
        program: "starter/python/unique_ids.py",
        workload: "unique-ids",
        options: "--node-count 1 --time-limit 0.5 --rate 100 --concurrency 4n",
        bugs: &[(QUICK_BUG, "unique ids")],
    },
    Case {
        program: "starter/python/broadcast.py",
        workload: "broadcast",
        options: PARTITIONS,
        bugs: &[("no-retry", "set full"), ("thread-race", "set full")],
    },
    Case { program: "starter/go/bin/broadcast", workload: "broadcast", options: PARTITIONS, bugs: &[] },
    Case {
        program: "nodes/python/g_set.py",
        workload: "g-set",
        options: PARTITIONS,
        bugs: &[("high-water-mark", "set full")],
    },
    Case {
        program: "starter/python/counter.py",
        workload: "g-counter",
        options: CONTENTION,
        bugs: &[("stale-read", "final sum")],
    },
    Case {
        program: "nodes/python/pn_counter.py",
        workload: "pn-counter",
        options: PARTITIONS,
        bugs: &[("shrinking-total", "final sum")],
    },
    Case { program: "starter/python/proxy_store.py", workload: "lin-kv", options: CONTENTION, bugs: &[] },
    // In so short a test, faults can deny every write a majority. The next two do not require that one succeeds.
    Case {
        program: "starter/python/paxos_store.py",
        workload: "lin-kv",
        options: "--node-count 3 --time-limit 3 --rate 6 --latency 2 --nemesis kill --nemesis-interval 0.7 \
            --set checks=[Linearizable]",
        bugs: &[("amnesia", "linearizable")],
    },
    Case {
        program: "starter/python/paxos_store.py",
        workload: "lin-kv",
        options: "--node-count 3 --time-limit 1.5 --rate 20 --concurrency 2n --latency 2 --nemesis loss \
            --nemesis-interval 0.7 --set checks=[Linearizable]",
        bugs: &[("definite-error", "linearizable")],
    },
    Case {
        program: "nodes/python/transactions.py",
        workload: "txn-list-append",
        options: CONTENTION,
        bugs: &[("no-isolation", "isolation")],
    },
    Case {
        program: "nodes/python/transactions.py",
        workload: "txn-rw-register",
        options: CONTENTION,
        bugs: &[],
    },
    Case {
        program: "nodes/python/kafka.py",
        workload: "kafka",
        options: CONTENTION,
        bugs: &[("lost-update", "kafka logs")],
    },
];

pub fn find_all(testbed: &Testbed, cases: &[&Case], quick: bool) -> Result<()> {
    println!(
        "\n| bug | workload | first failing seed | requests | after shrinking | seconds | CPU seconds |"
    );
    println!("|---|---|---:|---:|---:|---:|---:|");
    let mut errors = Vec::new();
    for case in cases {
        for (bug, check) in case.bugs.iter().filter(|(bug, _)| !quick || *bug == QUICK_BUG) {
            errors.extend(find_and_shrink(testbed, case, bug, check).with_context(|| bug.to_string()).err());
        }
    }
    report(&errors)
}

pub fn pass_all(testbed: &Testbed, cases: &[&Case], quick: bool) -> Result<()> {
    let mut errors = Vec::new();
    let seeds = if quick { 1 } else { SEEDS_TO_PASS };
    println!("\n| correct program | workload | seeds that pass |\n|---|---|---:|");
    for Case { program, workload, options, .. } in cases {
        match testbed.pass(&format!("test -w {workload} --bin {program} {options} --seeds {seeds} --jobs 1"))
        {
            Ok(_) => println!("| {program} | {workload} | {seeds} of {seeds} |"),
            Err(error) => errors.push(error),
        }
    }
    report(&errors)
}

fn report(errors: &[anyhow::Error]) -> Result<()> {
    ensure!(
        errors.is_empty(),
        "{}",
        Vec::from_iter(errors.iter().map(|error| format!("{error:#}"))).join("\n")
    );
    Ok(())
}

fn find_and_shrink(testbed: &Testbed, case: &Case, bug: &str, check: &str) -> Result<()> {
    let Case { workload, options, .. } = case;
    let test = format!("test -w {workload} --bin {BUGS_PROGRAM} {options} {bug}");
    let seed = first_failing_seed(testbed, &test, check)?;
    let written = testbed.command(&format!("{test} --write-scenario {bug}.ron")).output()?;
    ensure!(written.status.success(), "{}", String::from_utf8_lossy(&written.stderr));

    let start = Instant::now();
    let shrink = format!("shrink {bug}.ron --seed {seed} --allow-programs --jobs 1");
    let (shrunk, cpu) = cpu::measure(testbed, &shrink)?;
    let requests = |stage: &str| shrunk[stage]["operations"].as_u64().context("shrink counts no operations");
    let (before, after, seconds) = (requests("before")?, requests("after")?, start.elapsed().as_secs());
    println!("| {bug} | {workload} | {seed} | {before} | {after} | {seconds} | {:.0} |", cpu.total());
    ensure!(after <= REQUESTS_MAX, "{after} requests remain after shrinking (limit: {REQUESTS_MAX})");
    ensure!(
        cpu.total() <= SHRINK_CPU_SECONDS_MAX,
        "shrinking took more than {SHRINK_CPU_SECONDS_MAX} CPU seconds"
    );
    Ok(())
}

/// Any other failure, such as a crash, is an error of the test.
fn first_failing_seed(testbed: &Testbed, test: &str, check: &str) -> Result<u32> {
    for seed in 1..=SEEDS_TO_FIND {
        let document = testbed.json(&format!("{test} --seed {seed}"))?;
        let checks = &document["checks"];
        if checks.as_array().into_iter().flatten().any(|one| one["name"] == check && one["verdict"] == "fail")
        {
            return Ok(seed);
        }
        ensure!(document["verdict"] == "pass", "seed {seed} neither passes nor fails {check}: {checks:#}");
    }
    bail!("`squall {test}` passes {SEEDS_TO_FIND} seeds")
}
