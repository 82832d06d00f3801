//! Prints a run event by event, as text or JSON Lines.

use std::io::{self, Write};
use std::panic::{AssertUnwindSafe, catch_unwind};

use sim_core::Time;
use sim_core::observers::trace::TraceLine;
use sim_core::records::Record;

use crate::format::build_id::program;
use crate::format::escape::{as_options, escaped_json, file_argument, panic_message, visible};
use crate::format::validated::ValidScenario;
use crate::runner::driver::named_trace;
use crate::runner::{Outcome, Panics, RunOptions, RunRequest};

/// Output format of a replay.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TraceFormat {
    /// Human-readable text, one line per event.
    Text,
    /// One JSON object per line. The first line identifies the run.
    JsonLines,
}

/// Output format and time window of a replay.
#[derive(Clone, Copy, Debug)]
pub struct ReplayOptions {
    pub form: TraceFormat,
    /// Events before this time are not printed.
    pub from: Time,
    /// Time at which to stop the run. [`Time::NEVER`] runs it to the end.
    pub until: Time,
}

impl ReplayOptions {
    /// Returns options that print the entire run.
    #[must_use]
    pub fn whole(form: TraceFormat) -> ReplayOptions {
        ReplayOptions { form, from: Time::ZERO, until: Time::NEVER }
    }
}

/// Returns all events of a run as text, up to a panic.
#[must_use]
pub fn whole_trace(loaded: &ValidScenario, seed: u64) -> String {
    let (options, mut text) =
        (ReplayOptions { form: TraceFormat::Text, from: Time::ZERO, until: Time::NEVER }, Vec::new());
    // With a seed of its own, a scenario's panic is a result.
    let _ = write_trace(&ValidScenario { seed: Some(seed), ..loaded.clone() }, seed, &options, &mut text);
    String::from_utf8_lossy(&text).into()
}

/// Runs a scenario and writes its trace to `out`. The returned outcome covers the run up to `until`.
///
/// # Errors
/// The first I/O error from `out`, returned after the run has finished.
pub fn write_trace(
    loaded: &ValidScenario,
    seed: u64,
    options: &ReplayOptions,
    out: &mut dyn Write,
) -> io::Result<Outcome> {
    let mut result = match options.form {
        TraceFormat::Text => Ok(()),
        TraceFormat::JsonLines => writeln!(out, "{}", heading(loaded, seed)),
    };
    // A process or a runtime has timers of its own and of its host. Text shows only those that have a visible effect.
    let model = &loaded.scenario.model;
    let has_runtime = model.external().is_some() || model.runtime().is_some();
    let is_terse = options.form == TraceFormat::Text && has_runtime;
    let mut timer: Option<TraceLine> = None;
    let record = for_each_line(loaded, seed, (options.from, options.until), |line| {
        match line.what {
            "arm" | "disarm" if is_terse => return,
            "timer" if is_terse => {
                timer = Some(line);
                return;
            }
            _ => {}
        }
        if let Some(timer) = timer.take().filter(|timer| result.is_ok() && line.cause == Some(timer.id)) {
            result = writeln!(out, "{}", visible(&text(&timer)));
        }
        if result.is_ok() {
            result = match options.form {
                TraceFormat::Text => writeln!(out, "{}", visible(&text(&line))),
                TraceFormat::JsonLines => writeln!(out, "{}", json(&line)),
            };
        }
    });
    result?;
    Ok(Outcome::of(loaded, record, &RunOptions::default()))
}

/// Runs a scenario, and calls `visit` with each line of its trace.
pub fn follow(loaded: &ValidScenario, seed: u64, visit: &mut dyn FnMut(&TraceLine)) -> Outcome {
    let record = for_each_line(loaded, seed, (Time::ZERO, Time::NEVER), |line| visit(&line));
    Outcome::of(loaded, record, &RunOptions::default())
}

/// Returns a run's trace up to `until`, or up to a panic.
pub fn lines(loaded: &ValidScenario, seed: u64, until: Time) -> Vec<TraceLine> {
    let mut lines = Vec::new();
    let mut trace = named_trace(&loaded.scenario, Time::ZERO, |line| lines.push(line));
    RunRequest::new(loaded, seed).until(until).panics(Panics::Record).observer(&mut trace).record();
    lines
}

/// Runs a scenario and returns its panic message and the last event before the panic, or `None` if it does not panic.
#[must_use]
pub fn panic(loaded: &ValidScenario, seed: u64) -> Option<(String, Option<TraceLine>)> {
    let mut last = None;
    // A run owns all its state, so nothing inconsistent survives the panic.
    let ended = catch_unwind(AssertUnwindSafe(|| {
        let mut trace = named_trace(&loaded.scenario, Time::ZERO, |line| last = Some(line));
        RunRequest::new(loaded, seed).panics(Panics::Propagate).observer(&mut trace).record();
    }));
    ended.err().map(|panic| (panic_message(&*panic), last))
}

/// Runs a scenario until the end of a window, and calls `visit` with each trace line in the window.
pub(crate) fn for_each_line(
    loaded: &ValidScenario,
    seed: u64,
    (from, until): (Time, Time),
    visit: impl FnMut(TraceLine),
) -> Record {
    let mut trace = named_trace(&loaded.scenario, from, visit);
    RunRequest::new(loaded, seed).until(until).observer(&mut trace).record()
}

/// Number of lines to print from the start and from the end of a long causal chain. More are printed from the end,
/// because it shows the outcome.
const CHAIN_ENDS: (usize, usize) = (5, 45);

/// Formats a causal chain as numbered lines. Folds repeating cycles, such as a timer that rearms itself, into a repeat
/// count. Omits the middle if the chain is still long.
#[must_use]
pub fn chain(lines: &[TraceLine]) -> String {
    let text = fold_cycles(lines);
    let (first, last) = CHAIN_ENDS;
    let formatted: Vec<&str> = text.lines().collect();
    if formatted.len() <= first + last + 1 {
        return text;
    }
    let hidden = formatted.len() - first - last;
    let middle = format!("         … {hidden} more lines; --json has all of them");
    let shown = formatted[..first]
        .iter()
        .copied()
        .chain([middle.as_str()])
        .chain(formatted[formatted.len() - last..].iter().copied());
    shown.map(|line| format!("{line}\n")).collect()
}

fn fold_cycles(lines: &[TraceLine]) -> String {
    let same = |a: &TraceLine, b: &TraceLine| {
        (&a.who, a.what, &a.peer, &a.text) == (&b.who, b.what, &b.peer, &b.text)
    };
    let (mut text, mut at) = (String::new(), 0);
    while at < lines.len() {
        // Count how often the next `length` lines (up to four) repeat consecutively.
        let rounds = |length: usize| {
            let comes_again = |round: &usize| {
                let start = at + round * length;
                start + length <= lines.len() && (0..length).all(|i| same(&lines[at + i], &lines[start + i]))
            };
            (1..).take_while(comes_again).count()
        };
        let max =
            (1..=4).map(|length| (length, rounds(length))).max_by_key(|(length, rounds)| length * rounds);
        let (length, again) = max.filter(|(_, again)| *again > 1).unwrap_or((1, 0));
        lines[at..at + length].iter().for_each(|line| text.push_str(&format!("{}\n", numbered(line))));
        if again > 0 {
            let last = &lines[at + (again + 1) * length - 1];
            text.push_str(&format!("         … {again} more times, until {:.6}\n", last.at.as_secs_f64()));
        }
        at += length * (again + 1);
    }
    text
}

/// Formats a trace line as text, prefixed with its id.
#[must_use]
pub fn numbered(line: &TraceLine) -> String {
    format!("{:>8} {}", line.id, visible(&text(line)))
}

/// Returns the JSON Lines header, which identifies the run.
fn heading(loaded: &ValidScenario, seed: u64) -> serde_json::Value {
    serde_json::json!({
        "schema": 1,
        "scenario": loaded.name,
        "seed": seed,
        "version": crate::format::build_id::VERSION,
        "overrides": loaded.overrides,
    })
}

/// Formats a trace line as JSON.
#[must_use]
pub fn json(line: &TraceLine) -> String {
    // Serialization cannot fail: the line has only strings and numbers.
    escaped_json(&serde_json::to_string(line).unwrap_or_default()).into_owned()
}

/// Formats a trace line as text: time in seconds, node, and event.
#[must_use]
pub fn text(line: &TraceLine) -> String {
    let at = format!("{:>12.6}", line.at.as_secs_f64());
    let arrow = match line.what {
        "send" | "reply" | "attempt" => "→",
        "message" | "request" | "drop" | "complete" => "←",
        _ => "",
    };
    let peer = if line.peer.is_empty() { String::new() } else { format!("{arrow} {} ", line.peer) };
    // Indent a handler's effects under the event that invoked it.
    let indent = match line.what {
        "send" | "reply" | "arm" | "disarm" | "sync" | "mark" | "status" | "measure" | "halt" | "log" => "  ",
        _ => "",
    };
    let formatted = format!("{at}  {:<5} {indent}{:<8} {peer}{}", line.who, line.what, line.text);
    formatted.trim_end().to_string()
}

/// Builds a shell command line that applies the subcommand `verb` to a scenario, with overrides and an optional seed.
#[must_use]
pub fn command(verb: &str, scenario: &str, overrides: &[String], seed: impl Into<Option<u64>>) -> String {
    let seed = seed.into().map_or_else(String::new, |seed| format!(" --seed {seed}"));
    format!("{} {verb} {}{seed}{}", program(), file_argument(scenario), as_options(overrides))
}
