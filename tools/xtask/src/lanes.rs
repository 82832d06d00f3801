//! Runs steps of the gate side by side. Each is a process of its own, whose output is printed whole when it ends.

use std::io::{self, Seek, Write};
use std::process::{Command, Stdio};
use std::sync::mpsc;
use std::time::Instant;
use std::{env, mem, thread};

use anyhow::{Context, Result, ensure};
use clap::builder::PossibleValue;

use crate::project;

/// A step, and the steps that must pass before it starts.
pub struct Job {
    pub step: PossibleValue,
    pub after: Vec<PossibleValue>,
}

/// A step that passed, with its times in seconds.
struct Passed<'a> {
    name: &'a str,
    elapsed: u64,
    /// `None` where the system does not report it.
    cpu: Option<f64>,
}

/// The number of steps that run at once. A large crate compiles on one core, so one step would leave the other idle.
const LANES: usize = 2;

/// Gives each free lane the first job that is ready. After a failure, the running steps end and no others start.
/// Each step gets `flags`.
pub fn run(jobs: &[Job], flags: &[&str]) -> Result<()> {
    let (start, (sender, ended)) = (Instant::now(), mpsc::channel());
    let (mut waiting, mut running, mut result) = (Vec::from_iter(jobs), 0, Ok(()));
    let (mut passed, mut cpu_total) = (Vec::new(), project::cpu_seconds_of_children().ok());
    let is_in =
        |passed: &[Passed], step: &PossibleValue| passed.iter().any(|done| done.name == step.get_name());
    thread::scope(|scope| {
        loop {
            let ready = waiting.iter().position(|job| job.after.iter().all(|step| is_in(&passed, step)));
            if let Some(position) = ready.filter(|_| running < LANES && result.is_ok()) {
                let (step, sender) = (&waiting.remove(position).step, sender.clone());
                scope.spawn(move || sender.send((step.get_name(), run_step(step, flags, start))));
                running += 1;
            } else if running == 0 {
                break;
            } else {
                running -= 1;
                let (name, outcome) = ended.recv().expect("the sender is alive");
                // A process counts once it has ended, so the difference belongs to this step.
                let before = mem::replace(&mut cpu_total, project::cpu_seconds_of_children().ok());
                let cpu = cpu_total.zip(before).map(|(after, before)| after - before);
                match outcome {
                    Ok(elapsed) => passed.push(Passed { name, elapsed, cpu }),
                    Err(error) if result.is_ok() => result = Err(error),
                    Err(_) => {}
                }
            }
        }
    });
    println!("\n== steps that passed\n{:<10}{:>9}{:>9}", "step", "seconds", "CPU");
    let total = Passed { name: "total", elapsed: start.elapsed().as_secs(), cpu: cpu_total };
    for Passed { name, elapsed, cpu } in passed.iter().chain([&total]) {
        println!("{name:<10}{elapsed:>9}{:>9}", cpu.map_or("-".into(), |cpu| format!("{cpu:.0}")));
    }
    let left = jobs.iter().filter(|job| !is_in(&passed, &job.step)).map(|job| job.step.get_name());
    let left = Vec::from_iter(left).join(",");
    let gate = if env::var_os("SQUALL_TEST_TOOLS").is_some() { ".ci/run" } else { "cargo xtask ci" };
    let resume = [&[gate], flags, &["--only", &left]].concat().join(" ");
    result.with_context(|| format!("the gate failed; resume with: {resume}"))?;
    ensure!(left.is_empty(), "these steps wait for each other: {left}");
    Ok(())
}

/// Returns how many seconds the step took.
fn run_step(step: &PossibleValue, flags: &[&str], gate_start: Instant) -> Result<u64> {
    let (name, title) = (step.get_name(), step.get_help().cloned().unwrap_or_default());
    println!("== {name} starts after {} s", gate_start.elapsed().as_secs());
    let (start, mut log) = (Instant::now(), tempfile::tempfile()?);
    let status = Command::new(env::current_exe()?)
        .args(["ci", "--only", name])
        .args(flags)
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
