//! Builds the three programs, lets them take turns, and prints their round trips per second of CPU time.
//!
//! An argument is the path of the program `squall` from an earlier commit, which then takes turns too.

use std::error::Error;
use std::path::{Path, PathBuf};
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
    let (own, earlier) = (std::env::current_exe()?, std::env::args_os().nth(1).map(PathBuf::from));
    let built = SIMULATORS.map(|name| (name, own.with_file_name(format!("../release/{name}"))));
    let programs = Vec::from_iter(built.into_iter().chain(earlier.map(|path| ("earlier", path))));
    let peers = String::from_iter(programs[1..].iter().map(|(name, _)| format!(" {name} | ratio |")));
    println!("| workload | Squall |{peers}\n|{}", "---|---|".repeat(programs.len()));
    for (index, workload) in WORKLOADS.iter().enumerate() {
        let round =
            |_| programs.iter().map(|(_, path)| speed(path, index, workload)).collect::<Result<Vec<_>, _>>();
        let rounds = (0..ROUNDS).map(round).collect::<Result<Vec<_>, _>>()?;
        print!("| {} | {:.1} |", workload.name, median(rounds.iter().map(|round| round[0] / 1e3)));
        for peer in 1..programs.len() {
            let ratio = median(rounds.iter().map(|round| round[0] / round[peer]));
            print!(" {:.1} | {ratio:.2} |", median(rounds.iter().map(|round| round[peer] / 1e3)));
        }
        println!();
    }
    Ok(())
}

fn speed(program: &Path, index: usize, workload: &Workload) -> Result<f64, Box<dyn Error>> {
    let name = program.display();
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
