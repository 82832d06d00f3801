//! Runs steps side by side. Each is a process of its own, whose output is printed whole when it ends.

use std::collections::BTreeSet;
use std::io::{self, Seek, Write};
use std::process::{Command, Stdio};
use std::sync::mpsc;
use std::time::Instant;
use std::{env, mem, thread};

use anyhow::Result;
use clap::ValueEnum;
use xshell::Shell;

use super::name;
use super::steps::Step;
use crate::project;

/// A step that has run, with its times in seconds.
pub struct Ended {
    pub step: Step,
    pub has_passed: bool,
    pub elapsed: u64,
    /// `None` where the system does not report it.
    pub cpu: Option<f64>,
}

/// The number of steps that run at once. A large crate compiles on one core, so one step would leave the other idle.
const LANES: usize = 2;

/// Gives each free lane the first step that is ready. A failure stops only the steps that need its build.
pub fn run(sh: &Shell, steps: &BTreeSet<Step>) -> Result<Vec<Ended>> {
    let (sender, receiver) = mpsc::channel();
    let start = Instant::now();
    let mut running = BTreeSet::new();
    let mut ended = Vec::new();
    let mut cpu_total = project::cpu_seconds_of_children().ok();
    // A step may rebuild this program, after which the system no longer reports its path.
    let xtask = env::current_exe()?;
    thread::scope(|scope| {
        loop {
            if let Some(step) = next(steps, &running, &ended).filter(|_| running.len() < LANES) {
                println!("== {} starts after {} s", name(&step), start.elapsed().as_secs());
                let command = Command::from(sh.cmd(&xtask).arg("step").arg(name(&step)));
                let sender = sender.clone();
                scope.spawn(move || sender.send(run_step(step, command, steps.len() == 1)));
                running.insert(step);
            } else if running.is_empty() {
                return Ok(ended);
            } else {
                let mut last = receiver.recv().expect("the sender is alive")?;
                // A process counts once it has ended, so the difference belongs to this step.
                let before = mem::replace(&mut cpu_total, project::cpu_seconds_of_children().ok());
                last.cpu = cpu_total.zip(before).map(|(after, before)| after - before);
                running.remove(&last.step);
                ended.push(last);
            }
        }
    })
}

pub fn has_passed(ended: &[Ended], step: Step) -> bool {
    ended.iter().any(|one| one.step == step && one.has_passed)
}

/// Returns the first of `steps` that can start.
fn next(steps: &BTreeSet<Step>, running: &BTreeSet<Step>, ended: &[Ended]) -> Option<Step> {
    let has_ended = |step: Step| ended.iter().any(|one| one.step == step);
    let is_settled = |step: Step| if step.is_build() { has_passed(ended, step) } else { has_ended(step) };
    let mut waiting = steps.iter().copied().filter(|step| !running.contains(step) && !has_ended(*step));
    waiting.find(|step| steps.iter().all(|&other| !step.follows(other) || is_settled(other)))
}

/// A step that runs alone prints as it goes.
fn run_step(step: Step, mut command: Command, is_alone: bool) -> Result<Ended> {
    let start = Instant::now();
    let mut log = tempfile::tempfile()?;
    if !is_alone {
        command.stdout(log.try_clone()?).stderr(log.try_clone()?);
    }
    let has_passed = command.stdin(Stdio::null()).status()?.success();
    let elapsed = start.elapsed().as_secs();
    let title = step.to_possible_value().and_then(|value| value.get_help().cloned()).unwrap_or_default();
    let mut out = io::stdout().lock();
    writeln!(out, "\n== {}: {title}", name(&step))?;
    log.rewind()?;
    io::copy(&mut log, &mut out)?;
    writeln!(out, "== {} {} after {elapsed} s", name(&step), if has_passed { "passed" } else { "FAILED" })?;
    Ok(Ended { step, has_passed, elapsed, cpu: None })
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::Step::{Clippy, Install, Long, Readme, Speed, Test};
    use super::{Ended, Step, next};

    /// Returns the steps that run if one fails.
    fn run_with_failure(failing: Step) -> Vec<Step> {
        let steps = BTreeSet::from([Install, Readme, Test, Clippy, Long, Speed]);
        let mut ended = Vec::new();
        while let Some(step) = next(&steps, &BTreeSet::new(), &ended) {
            ended.push(Ended { step, has_passed: step != failing, elapsed: 0, cpu: None });
        }
        ended.iter().map(|one| one.step).collect()
    }

    #[test]
    fn only_a_failed_build_stops_other_steps() {
        assert_eq!(run_with_failure(Test), [Install, Readme, Test, Clippy, Long, Speed]);
        assert_eq!(run_with_failure(Install), [Install, Readme, Test, Clippy]);
        assert_eq!(run_with_failure(Readme), [Install, Readme, Speed]);
    }

    #[test]
    fn a_step_waits_for_a_running_one_that_it_follows() {
        assert_eq!(next(&[Install, Speed].into(), &[Install].into(), &[]), None);
        assert_eq!(next(&[Install, Test].into(), &[Install].into(), &[]), Some(Test));
    }
}
