//! Fuzzes the fields of library scenarios with unusual values. Each run must end with a result, an error message or a
//! reported limit, and never panic, exhaust memory or hang.
//!
//! The gate runs a few cases. Ten thousand take an hour or more: `SQUALL_ODD=10000 cargo test --profile checked
//! --test all odd_values -- --ignored --nocapture`.

use std::os::unix::process::ExitStatusExt;
use std::process::Command;
use std::sync::atomic::{AtomicUsize, Ordering};

use scenarios::catalog::field_paths::{FieldPath, of_scenario};
use scenarios::format::library;
use scenarios::resolve::load;

/// A test case: a scenario name and an override.
pub(crate) type Case = (&'static str, String);

/// A SplitMix64 generator, so that every machine tests the same cases.
struct Draws(u64);

impl Draws {
    fn below(&mut self, bound: usize) -> usize {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mixed = (self.0 ^ (self.0 >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        let mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        ((mixed ^ (mixed >> 31)) % bound as u64) as usize
    }

    fn of(&mut self, words: &[&str]) -> String {
        words[self.below(words.len())].to_string()
    }
}

/// Returns an unusual value that suits the field's type.
fn odd(field: &FieldPath, draws: &mut Draws) -> String {
    let of = field.of.as_str();
    let any = ["[]", "()", "None", "\"\"", "-1", "1e999", "{}"];
    if draws.below(12) == 0 {
        return draws.of(&any);
    }
    match of {
        _ if of.starts_with("length") => {
            draws.of(&["0", "1ns", "3ns", "1ms", "7s", "100000d", "106000d", "213503d"])
        }
        _ if of.starts_with("share") => draws.of(&["0", "1", "100%", "0.5", "1e-300", "1e-9", "101%"]),
        _ if of.starts_with("rate") => draws.of(&["0.000000001/s", "1/s", "99999999/s", "1e18/s", "0/s"]),
        _ if of.starts_with("size") => draws.of(&["0B", "1B", "1GB", "8000000000GB", "9e18B"]),
        _ if of.starts_with("number") => draws.of(&["0", "-1", "1", "1e-308", "1e18", "1.7e308", "NaN"]),
        _ if of.starts_with("whole") => draws.of(&[
            "0",
            "1",
            "2",
            "255",
            "65536",
            "1000000",
            "4294967295",
            "4294967296",
            "18446744073709551615",
        ]),
        _ if of.starts_with("true") => draws.of(&["true", "false"]),
        _ if of.starts_with("text") => draws.of(&["\"\"", "\"\\u{1b}[31m\"", "\"=1+1\"", "\"-x\"", "\"n0\""]),
        _ if of.contains(" | ") => {
            let names = of.rsplit_once(": ").map_or(of, |(_, names)| names);
            let names: Vec<&str> = names.split(" | ").collect();
            draws.of(&names)
        }
        _ => draws.of(&any),
    }
}

fn cases(count: usize) -> Vec<Case> {
    let names = library::names();
    let fields: Vec<Vec<FieldPath>> =
        names.iter().map(|name| of_scenario(&load(name, &[]).expect(name), "", false).expect(name)).collect();
    let mut draws = Draws(1);
    let case = |_| {
        let which = draws.below(names.len());
        let field = &fields[which][draws.below(fields[which].len())];
        (names[which], format!("{}={}", field.path, odd(field, &mut draws)))
    };
    (0..count).map(case).collect()
}

/// The signal sent when a process exceeds its CPU time limit.
const SIGXCPU: i32 = 24;

/// Runs a case with limits of 4 GB and 30 s of CPU time. Returns a description if it crashes or hangs.
fn fault((name, set): &Case, options: &str) -> Option<String> {
    let script = format!(
        "ulimit -v 4000000; ulimit -c 0; ulimit -S -t 30; exec \"$0\" run \"$1\" --set \"$2\" {options}"
    );
    let mut command = Command::new("bash");
    let output =
        command.args(["-c", &script, env!("CARGO_BIN_EXE_squall"), name, set]).output().expect("bash runs");
    let problem = match output.status.code() {
        Some(0..=2) => return None,
        None if output.status.signal() == Some(SIGXCPU) => "it goes on for ever".to_string(),
        _ => String::from_utf8_lossy(&output.stderr).into_owned(),
    };
    Some(format!("squall run {name} --set '{set}': {problem}"))
}

/// Runs the cases on two threads.
pub(crate) fn check(cases: &[Case], options: &str) {
    let (count, next) = (cases.len(), AtomicUsize::new(0));
    let work = || {
        let mine = std::iter::from_fn(|| cases.get(next.fetch_add(1, Ordering::Relaxed)));
        mine.filter_map(|case| fault(case, options)).collect::<Vec<_>>()
    };
    let faults: Vec<String> = std::thread::scope(|scope| {
        let workers: Vec<_> = (0..2).map(|_| scope.spawn(work)).collect();
        workers.into_iter().flat_map(|worker| worker.join().expect("a worker ends")).collect()
    });
    assert!(faults.is_empty(), "{} of {count}:\n{}", faults.len(), faults.join("\n"));
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn some_odd_values_end_in_a_result_or_a_message() {
    check(&cases(60), "--max-events 300000");
}

#[test]
#[ignore = "an hour or more"]
fn all_odd_values_end_in_a_result_or_a_message() {
    #[expect(clippy::disallowed_methods, reason = "how long a test takes is the caller's to say")]
    let count = std::env::var("SQUALL_ODD").ok().and_then(|count| count.parse().ok()).unwrap_or(10_000);
    check(&cases(count), "--max-events 1000000 --max-time 20s");
}
