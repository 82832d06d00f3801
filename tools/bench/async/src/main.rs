//! Builds the three programs, lets them take turns, and prints their round trips per second of CPU time.

use std::error::Error;
use std::process::Command;

use async_bench::{WORKLOADS, Workload};

const SIMULATORS: [&str; 3] = ["squall", "turmoil", "madsim"];
const ROUNDS: usize = 5;

fn main() -> Result<(), Box<dyn Error>> {
    for name in SIMULATORS {
        let mut build = Command::new(env!("CARGO"));
        build.args(["build", "--release", "--locked", "--bin", name, "--features", name]);
        if !build.current_dir(env!("CARGO_MANIFEST_DIR")).status()?.success() {
            return Err(format!("cannot build the program for {name}").into());
        }
    }
    println!(
        "thousand round trips per second, and Squall's ratio to each peer: medians of {ROUNDS} rounds\n"
    );
    println!("| workload | Squall | turmoil | ratio | madsim | ratio |\n|---|---|---|---|---|---|");
    for (index, workload) in WORKLOADS.iter().enumerate() {
        let round =
            |_| SIMULATORS.iter().map(|name| speed(name, index, workload)).collect::<Result<Vec<_>, _>>();
        let rounds = (0..ROUNDS).map(round).collect::<Result<Vec<_>, _>>()?;
        print!("| {} | {:.1} |", workload.name, median(rounds.iter().map(|round| round[0] / 1e3)));
        for peer in 1..SIMULATORS.len() {
            let ratio = median(rounds.iter().map(|round| round[0] / round[peer]));
            print!(" {:.1} | {ratio:.2} |", median(rounds.iter().map(|round| round[peer] / 1e3)));
        }
        println!();
    }
    Ok(())
}

fn speed(name: &str, index: usize, workload: &Workload) -> Result<f64, Box<dyn Error>> {
    let program = std::env::current_exe()?.with_file_name(format!("../release/{name}"));
    let output = Command::new(program).arg(index.to_string()).output()?;
    let numbers = String::from_utf8(output.stdout)?
        .split_whitespace()
        .map(str::parse)
        .collect::<Result<Vec<f64>, _>>()?;
    let [seeds, round_trips, seconds] = numbers[..] else {
        return Err(format!("{name}: {}", String::from_utf8_lossy(&output.stderr)).into());
    };
    // The start, the handshake and ticks take simulated time. madsim sleeps 1 ms in each call of an endpoint.
    let share = round_trips / seeds / workload.round_trips();
    if !(0.65..1.1).contains(&share) {
        return Err(format!("{name} makes {share:.2} of the round trips of \"{}\"", workload.name).into());
    }
    Ok(round_trips / seconds)
}

fn median(values: impl Iterator<Item = f64>) -> f64 {
    let mut values: Vec<f64> = values.collect();
    values.sort_by(f64::total_cmp);
    values[values.len() / 2]
}
