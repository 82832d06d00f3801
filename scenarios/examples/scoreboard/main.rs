//! Generates the book's scoreboard: how many runs it takes to find each known bug in the library, and how far the
//! failure shrinks.
//!
//! ```text
//! cargo run --release -p squall-scenarios --example scoreboard [BUG…] > book/src/measured/scoreboard.txt
//! ```
//!
//! A failing run counts only if it passes with the documented fix (see `cure`). Other failing runs are listed on
//! standard error. The table counts runs, so it is the same on every machine. The exit code is 1 if any bug is not
//! found.

mod cure;

use std::process::ExitCode;
use std::sync::atomic::AtomicBool;

use scenarios::debug::shrink::{Size, shrink};
use scenarios::format::library;

use self::cure::{Find, Search, cures, search};

/// Maximum number of runs per hunt.
const RUNS_MAX: u64 = 1_200;

fn main() -> ExitCode {
    let wanted: Vec<String> = std::env::args().skip(1).collect();
    let bugs = library::names().into_iter().filter(|name| library::tags(name).iter().any(|tag| tag == "bug"));
    let bugs: Vec<&str> = bugs.collect();
    if let Some(unknown) = wanted.iter().find(|name| !bugs.contains(&name.as_str())) {
        eprintln!("{unknown} is no bug of the museum: see `squall list scenarios --tag bug`");
        return ExitCode::from(2);
    }
    println!(
        "| bug | found by | run | other failures | operations, faults | shrunk | the fix cures it shrunk |\n\
         |---|---|---:|---:|---|---|---|"
    );
    let mut code = ExitCode::SUCCESS;
    for name in bugs.into_iter().filter(|name| wanted.is_empty() || wanted.iter().any(|other| other == name))
    {
        let Search { find, rejected } = search(name, RUNS_MAX);
        rejected
            .iter()
            .for_each(|(bug, reason)| eprintln!("{name}, run {}: {}\n  {reason}", bug.first, bug.detail));
        match find {
            Some(find) => {
                let way = find.strategy.map_or("its own faults", |strategy| strategy.name_and_help().0);
                println!("| {name} | {way} | {} | {} | {} |", find.run, rejected.len(), shrunk(name, &find));
            }
            None => {
                println!("| {name} | not found | | {} | | | |", rejected.len());
                code = ExitCode::FAILURE;
            }
        }
    }
    code
}

/// Shrinks a failing run and returns the last three table cells: size before, size after, and whether the fix still
/// works.
fn shrunk(name: &str, Find { capsule, .. }: &Find) -> String {
    let stop = AtomicBool::new(false);
    let small = shrink(&capsule.loaded, capsule.seed, capsule.check.as_deref(), &|_| {}, &stop)
        .expect("a find repeats");
    let is_cured =
        cures(name, &small.capsule).inspect_err(|reason| eprintln!("{name}, shrunk: {reason}")).is_ok();
    let size = |size: Size| format!("{}, {}", size.operations, size.faults);
    format!("{} | {} | {}", size(small.before), size(small.after), if is_cured { "yes" } else { "no" })
}
