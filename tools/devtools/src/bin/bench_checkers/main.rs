//! Single-threaded benchmarks of the checkers. `claims` compares their times with the speed goals and with other tools.
//! `growth` times every checker on longer and longer histories, to confirm its expected complexity. `draw` charts the
//! output of `growth`.
//!
//! ```sh
//! cargo devtool bench_checkers -- claims [WORD…]
//! cargo devtool bench_checkers -- growth book/src/measured/checkers.csv
//! cargo devtool bench_checkers -- draw book/src/measured/checkers.csv checkers.svg
//! ```
//!
//! Given words, `claims` runs only the benchmarks whose names contain one. Times depend on the machine; verdicts do
//! not.

mod claims;
mod growth;
mod objects;
mod picture;
mod transactions;

use std::path::Path;
use std::process::ExitCode;
use std::time::Instant;

/// Duration below which wall time is used, because the CPU clock is too coarse.
const SHORT_MS: f64 = 20.0;

/// Runs `work` `runs` times and returns the best time in milliseconds and the last result. Dropping results is not
/// timed. Uses the thread's CPU time where available, to reduce noise from other processes, and wall time otherwise.
#[expect(clippy::disallowed_methods, reason = "a benchmark reads the clock; nothing else depends on it")]
fn millis<T>(runs: usize, mut work: impl FnMut() -> T) -> (f64, T) {
    let mut best = f64::INFINITY;
    let mut result = None;
    for _ in 0..runs {
        drop(result.take());
        let (start, on_processor) = (Instant::now(), processor_ms());
        result = Some(work());
        let mut took = start.elapsed().as_secs_f64() * 1e3;
        if let (true, Some(before), Some(after)) = (took > SHORT_MS, on_processor, processor_ms()) {
            took = took.min(after - before);
        }
        best = best.min(took);
    }
    (best, result.expect("at least one run"))
}

/// Returns this thread's CPU time in milliseconds, on Linux.
fn processor_ms() -> Option<f64> {
    let text = std::fs::read_to_string("/proc/thread-self/schedstat").ok()?;
    text.split_whitespace().next()?.parse().ok().map(|ns: f64| ns / 1e6)
}

fn main() -> ExitCode {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let words: Vec<&str> = arguments.iter().map(String::as_str).collect();
    let done = match words.as_slice() {
        ["claims", only @ ..] => {
            claims::print(only);
            Ok(())
        }
        ["growth", csv, only @ ..] => growth::measure(Path::new(csv), only),
        ["draw", csv, svg] => picture::draw(Path::new(csv), Path::new(svg)),
        _ => Err("claims [WORD…] | growth FILE.csv [WORD…] | draw FILE.csv FILE.svg".into()),
    };
    match done {
        Ok(()) => ExitCode::SUCCESS,
        Err(reason) => {
            eprintln!("bench_checkers: {reason}");
            ExitCode::FAILURE
        }
    }
}
