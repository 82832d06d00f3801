//! The release check: the steps that do not fit the gate, in parts that run alone.

use std::collections::BTreeSet;

use anyhow::{Result, ensure};
use clap::{Args, ValueEnum};
use xshell::Shell;

use super::budget::cell;
use super::lanes::{self, Ended};
use super::parts::Part;
use super::passes::{Contents, RECORDS};
use super::{name, names, tools};

#[derive(Args)]
pub struct Options {
    /// The parts to run [default: all]
    #[arg(value_name = "PART")]
    parts: Vec<Part>,
    /// Only name the parts whose folders have changed since they last passed
    #[arg(long, conflicts_with = "parts")]
    status: bool,
}

pub fn run(sh: &Shell, options: &Options) -> Result<()> {
    if options.status {
        print_due(sh);
        return Ok(());
    }
    let parts = if options.parts.is_empty() { Part::value_variants() } else { &options.parts };
    let steps = BTreeSet::from_iter(parts.iter().flat_map(|part| part.steps()).copied());
    tools::provide(sh, steps.iter().flat_map(|step| step.tools()).copied().collect())?;
    // An edit during the run must not count as checked.
    let before = contents(sh, parts)?;
    let ended = lanes::run(sh, &steps)?;

    println!("\n== parts, each with the builds that it shares\n{:<10}{:>9}  steps", "part", "CPU");
    let mut failed = Vec::new();
    for contents in before {
        let part = contents.part;
        println!("{}", row(part, &ended));
        if part.steps().iter().all(|step| lanes::has_passed(&ended, *step)) {
            contents.record_pass(sh)?;
        } else {
            contents.forget_pass(sh)?;
            failed.push(part);
        }
    }
    println!("{RECORDS} records the parts that passed; commit it.");
    ensure!(failed.is_empty(), "the release check failed; resume with: {}", command(&failed));
    Ok(())
}

/// Names the parts whose folders have changed since they last passed.
pub fn print_due(sh: &Shell) {
    println!("\n== release check");
    let all = match contents(sh, Part::value_variants()) {
        Ok(all) => all,
        Err(error) => return println!("cannot tell which parts are due: {error}"),
    };
    let mut due = Vec::new();
    for contents in all {
        let reason = match contents.changed(sh).as_deref() {
            Some([]) => continue,
            Some(folders) => format!("changed since it passed: {}", folders.join(", ")),
            None => "no pass is recorded".into(),
        };
        println!("{:<10} {reason}", name(&contents.part));
        due.push(contents.part);
    }
    if due.is_empty() {
        println!("No part's folders have changed since it passed.");
    } else {
        println!("Run: {}", command(&due));
    }
}

fn contents(sh: &Shell, parts: &[Part]) -> Result<Vec<Contents>> {
    parts.iter().map(|part| Contents::read(sh, *part)).collect()
}

fn command(parts: &[Part]) -> String {
    format!("cargo xtask release-check {}", names(parts, " "))
}

fn row(part: Part, ended: &[Ended]) -> String {
    let own = || ended.iter().filter(|one| part.steps().contains(&one.step));
    let steps = part.steps().iter().map(|step| match own().find(|one| one.step == *step) {
        Some(one) if one.has_passed => format!("{} {}", name(step), cell(one.cpu, 0).trim_start()),
        Some(_) => format!("{} FAILED", name(step)),
        None => format!("{} did not run", name(step)),
    });
    let cpu = cell(own().map(|one| one.cpu).sum(), 0);
    format!("{:<10}{cpu}  {}", name(&part), Vec::from_iter(steps).join(", "))
}
