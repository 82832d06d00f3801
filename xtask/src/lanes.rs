//! Runs steps of the gate side by side. Each is a process of its own, whose output is printed whole when it ends.

use std::io::{self, Seek, Write};
use std::process::{Command, Stdio};
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Instant;
use std::{env, thread};

use anyhow::{Context, Result, ensure};
use clap::builder::PossibleValue;

/// The names and titles of steps that run in order.
pub type Lane = Vec<PossibleValue>;

/// Runs the stages in order. After a failure, the running steps end and no others start.
pub fn run(stages: &[[Lane; 2]]) -> Result<()> {
    let (start, failed, passed) = (Instant::now(), AtomicBool::new(false), Mutex::new(Vec::new()));
    let run_lane = |lane: &Lane| -> Result<()> {
        for step in lane.iter().take_while(|_| !failed.load(Ordering::Relaxed)) {
            let seconds = run_step(step, start).inspect_err(|_| failed.store(true, Ordering::Relaxed))?;
            passed.lock().expect("no lane panics").push((step.get_name().to_string(), seconds));
        }
        Ok(())
    };
    let result = stages.iter().try_for_each(|[first, second]| {
        thread::scope(|scope| {
            let second = scope.spawn(|| run_lane(second));
            run_lane(first).and(second.join().expect("no lane panics"))
        })
    });
    let passed = passed.into_inner().expect("no lane panics");
    println!("\n== steps that passed");
    for (name, seconds) in &passed {
        println!("{name:<10}{seconds:>5} s");
    }
    println!("{:<10}{:>5} s", "elapsed", start.elapsed().as_secs());
    result.with_context(|| {
        let names = stages.as_flattened().iter().flatten().map(PossibleValue::get_name);
        let left: Vec<_> = names.filter(|name| passed.iter().all(|(other, _)| other != name)).collect();
        format!("the gate failed; resume with: cargo xtask ci --only {}", left.join(","))
    })
}

/// Returns how many seconds the step took.
fn run_step(step: &PossibleValue, gate_start: Instant) -> Result<u64> {
    let (name, title) = (step.get_name(), step.get_help().cloned().unwrap_or_default());
    println!("== {name} starts after {} s", gate_start.elapsed().as_secs());
    let (start, mut log) = (Instant::now(), tempfile::tempfile()?);
    let status = Command::new(env::current_exe()?)
        .args(["ci", "--only", name])
        .stdin(Stdio::null())
        .stdout(log.try_clone()?)
        .stderr(log.try_clone()?)
        .status()?;
    let seconds = start.elapsed().as_secs();
    let mut out = io::stdout().lock();
    writeln!(out, "\n== {name}: {title}")?;
    log.rewind()?;
    io::copy(&mut log, &mut out)?;
    writeln!(out, "== {name} {} after {seconds} s", if status.success() { "passed" } else { "FAILED" })?;
    ensure!(status.success(), "{name} failed ({status})");
    Ok(seconds)
}
