//! Generates the book's scoreboard: how many runs it takes to find each known bug in the library, from its own scenario
//! and from its model's ordinary one, and how far the failure shrinks.
//!
//! ```text
//! cargo devtool scoreboard > book/src/measured/scoreboard.txt
//! ```
//!
//! With the names of bugs, it prints only their rows. `--from BUG` continues an interrupted table with that bug's row.
//!
//! A failing run counts only if it passes with the documented fix (see `cure`). Other failing runs are listed on
//! standard error. The table counts runs, so it is the same on every machine. The exit code is 1 if any bug is not
//! found from its own scenario.

use std::process::ExitCode;
use std::sync::atomic::AtomicBool;

use bugs::shrink::{Size, shrink};
use devtools::scoreboard::cure::{Find, Search, cures, search, search_ordinary};
use scenarios::format::library;

/// Maximum number of runs per hunt from a bug's own scenario.
const RUNS_MAX: u64 = 1_200;

/// Maximum number of runs per hunt from an ordinary scenario.
const ORDINARY_RUNS_MAX: u64 = 5_000;

const HEADER: &str = "| bug | from the ordinary scenario | from its own: found by | run | other failures | \
                      operations, faults | shrunk | the fix cures it shrunk |\n|---|---:|---|---:|---:|---|---|---|";

fn main() -> ExitCode {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let (is_continued, named) = match arguments.as_slice() {
        [flag, _] if flag == "--from" => (true, &arguments[1..]),
        all => (false, all),
    };
    let mut bugs = library::names();
    bugs.retain(|name| library::tags(name).iter().any(|tag| tag == "bug"));
    if let Some(unknown) = named.iter().find(|name| !bugs.contains(&name.as_str())) {
        eprintln!("{unknown} is no bug of the museum: see `squall list scenarios --tag bug`");
        return ExitCode::from(2);
    }
    let is_named = |name: &&str| named.is_empty() || named.iter().any(|other| other == name);
    if is_continued {
        bugs = bugs.into_iter().skip_while(|name| !is_named(name)).collect();
    } else {
        bugs.retain(is_named);
        println!("{HEADER}");
    }
    let mut code = ExitCode::SUCCESS;
    for name in bugs {
        let ordinary = from_ordinary(name);
        let own = search(name, RUNS_MAX);
        let others = list_other_failures(name, &own);
        if let Some(find) = own.find {
            let way = find.strategy.map_or("its own faults", |strategy| strategy.name_and_help().0);
            println!("| {name} | {ordinary} | {way} | {} | {others} | {} |", find.run, shrunk(name, &find));
        } else {
            println!("| {name} | {ordinary} | not found | | {others} | | | |");
            code = ExitCode::FAILURE;
        }
    }
    code
}

/// Hunts a bug from its model's ordinary scenario, and returns the table cell.
fn from_ordinary(name: &str) -> String {
    let Some(search) = search_ordinary(name, ORDINARY_RUNS_MAX) else { return "no safety bug".into() };
    list_other_failures(&format!("{name} from the ordinary scenario"), &search);
    search.find.map_or_else(|| "not found".into(), |find| find.run.to_string())
}

/// Prints the failures that do not count as the bug, and returns their number.
fn list_other_failures(title: &str, search: &Search) -> usize {
    for (bug, reason) in &search.rejected {
        eprintln!("{title}, run {}: {}\n  {reason}", bug.first, bug.detail);
    }
    search.rejected.len()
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
