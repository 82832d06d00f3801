//! Counts instructions per event with valgrind.
//!
//! Each workload runs at two lengths. The difference in instructions is divided by the difference in events, which
//! cancels out startup and shutdown.

use std::path::Path;
use std::process::Command;

use rayon::iter::{IntoParallelIterator, ParallelIterator};
use sim_core::env::network::LinkRngScope;

use super::verdict::Figures;
use crate::binary::{Binary, Scenario};
use crate::child::{self, Finished};
use crate::squall;

/// The engine's workloads: name, workload, size and two lengths. Lengths are simulated milliseconds, or numbers of runs
/// for workload S.
const ENGINE_RUNS: [(&str, &str, &str, [&str; 2]); 8] = [
    ("H 100", "H", "100", ["20000", "80000"]),
    ("H 10000", "H", "10000", ["1000", "2500"]),
    ("P 10", "P", "10", ["2000", "12000"]),
    ("P 1000 by link", "P", "1000", ["40", "120"]),
    ("P 1000 by sender", "P-sender", "1000", ["40", "120"]),
    ("P 100000 by sender", "P-sender", "100000", ["11", "13"]),
    ("S, a delivery", "S", "5", ["1", "4"]),
    ("S, a world's start and end", "S-empty", "5", ["10", "40"]),
];

/// Library scenarios of every model family, each with the number of seeds that count.
const LIBRARY_RUNS: [(&str, u64); 10] = [
    ("paxos/stable-leader", 1),
    ("zab/leader-crash", 1),
    ("pbft/view-change", 1),
    ("quorum/strict", 1),
    ("replication/semi-sync", 1),
    ("swim/crash-detection", 4),
    ("log/idempotent-producer", 1),
    ("queue/prefetch", 1),
    ("tx/outbox", 2),
    ("service/sync-cascade", 1),
];

/// The workloads that are scenarios: name, workload and size. One seed of each counts.
const WORKLOAD_RUNS: [(&str, &str, u32); 4] =
    [("R 100 keys", "R", 100), ("R 1000 keys", "R", 1_000), ("Q 10", "Q", 10), ("storm 10", "storm", 10)];

/// glibc chooses `memcpy` and its relatives by the processor's features and cache sizes. These settings select the SSE2
/// versions, which every x86-64 processor has, and avoid `rep movsb`, which valgrind counts once for each byte.
const GLIBC_TUNABLES: [&str; 4] = [
    "glibc.cpu.hwcaps=-AVX512F,-AVX512VL,-AVX2,-AVX,-AVX_Fast_Unaligned_Load,-ERMS,-FSRM,-SSSE3,-SSE4_1,-SSE4_2",
    "glibc.cpu.x86_non_temporal_threshold=0x1000000",
    "glibc.cpu.x86_rep_movsb_threshold=0x40000000",
    "glibc.cpu.x86_rep_stosb_threshold=0x40000000",
];

/// Runs a workload of the engine for a fixed length and prints the number of events.
///
/// # Errors
/// Fails if the workload is not in `ENGINE_RUNS`.
pub fn fixed(workload: &str, size: u32, amount: u64) -> Result<(), String> {
    let span_ns = amount * 1_000_000;
    let events = match workload {
        "H" => squall::advance(&mut squall::hold_world(size), span_ns),
        "P" => squall::advance(&mut squall::ping_world(1, size, u32::MAX, LinkRngScope::PerLink), span_ns),
        "P-sender" => {
            squall::advance(&mut squall::ping_world(1, size, u32::MAX, LinkRngScope::PerSender), span_ns)
        }
        "S" => (0..amount).map(squall::seed).sum(),
        "S-empty" => (0..amount).map(squall::short_seed).count() as u64,
        _ => return Err(format!("no fixed run {workload}")),
    };
    println!("{events}");
    Ok(())
}

/// Measures the instructions per event of every workload and scenario, on all cores.
///
/// # Errors
/// Fails if valgrind is missing or a run fails.
pub fn measure(squall: &Binary) -> Result<Figures, String> {
    let program = std::env::current_exe().map_err(|error| error.to_string())?;
    let tree = crate::repository();
    let library = LIBRARY_RUNS.map(|(name, seeds)| (name, Scenario::library(tree, name), seeds));
    let workloads = WORKLOAD_RUNS.map(|(name, workload, size)| {
        (name, Scenario::of_workload(tree, workload, size).expect("the workload is a scenario"), 1)
    });
    let named = |name: &str, figure: Result<f64, String>| {
        let figure = figure.map_err(|why| format!("{name}: {why}"))?;
        eprintln!("counted {name}");
        Ok((name.to_string(), figure))
    };
    let engine = ENGINE_RUNS
        .into_par_iter()
        .map(|(name, workload, size, amounts)| named(name, of_engine(&program, workload, size, amounts)));
    let scenarios = library.into_par_iter().chain(workloads);
    engine
        .chain(scenarios.map(|(name, scenario, seeds)| named(name, of_scenario(squall, &scenario, seeds))))
        .collect()
}

fn of_engine(program: &Path, workload: &str, size: &str, amounts: [&str; 2]) -> Result<f64, String> {
    let [short, long] = amounts.map(|amount| {
        let (instructions, finished) = count(Command::new(program).args(["fixed", workload, size, amount]))?;
        let events: f64 = finished.stdout.trim().parse().map_err(|_| finished.stderr)?;
        Ok::<_, String>((instructions, events))
    });
    let (short, long) = (short?, long?);
    Ok((long.0 - short.0) / (long.1 - short.1))
}

/// Counts `explore` with the first seed, and with `seeds` more. The figure includes the checks and the metrics.
fn of_scenario(squall: &Binary, scenario: &Scenario, seeds: u64) -> Result<f64, String> {
    let events = (2..2 + seeds).map(|seed| Ok(squall.run(scenario, seed)?.0.events));
    let events = events.sum::<Result<u64, String>>()?;
    let (short, _) = count(&squall.explore_command(scenario, 1..2, 1))?;
    let (long, _) = count(&squall.explore_command(scenario, 1..2 + seeds, 1))?;
    Ok((long - short) / events as f64)
}

/// Runs `command` under valgrind, and returns its number of instructions.
fn count(command: &Command) -> Result<(f64, Finished), String> {
    let mut valgrind = Command::new("valgrind");
    valgrind.args(["--tool=cachegrind", "--cache-sim=no", "--cachegrind-out-file=/dev/null"]);
    valgrind
        .arg(command.get_program())
        .args(command.get_args())
        .env("GLIBC_TUNABLES", GLIBC_TUNABLES.join(":"));
    let finished = child::run(&mut valgrind)?;
    // `explore` exits with 1 if its few seeds do not show what the scenario expects.
    let counted = instructions_in(&finished.stderr).filter(|_| matches!(finished.status.code(), Some(0 | 1)));
    match counted {
        Some(instructions) => Ok((instructions, finished)),
        None => Err(format!("no count from valgrind ({}):\n{}", finished.status, finished.stderr)),
    }
}

fn instructions_in(log: &str) -> Option<f64> {
    log.lines().find_map(|line| line.split_once(" refs:")?.1.trim().replace(',', "").parse().ok())
}

#[cfg(test)]
mod tests {
    use super::instructions_in;

    #[test]
    fn the_count_is_read_from_the_log() {
        assert_eq!(instructions_in("==7== \n==7== I   refs:      2,550,442\n"), Some(2_550_442.0));
        assert_eq!(instructions_in("valgrind: squall: No such file or directory\n"), None);
    }
}
