//! Exports a run as a Mermaid sequence diagram of messages, with notes for roles and faults.
//!
//! Mermaid accepts at most 50,000 characters. A longer run is cut to the causal past of a failed check's violation, or
//! else to its beginning.

use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, Write};

use sim_core::observers::trace::TraceLine;
use sim_core::records::Record;

use super::Run;
use crate::runner::RunOptions;
use crate::traces::causal_history::past;
use crate::traces::message_labels::label_messages;

/// Mermaid's input limit, in characters.
const CHARS_MAX: usize = 50_000;
/// Upper bound on the number of lines that fit, since each takes more than ten characters.
const LINES_MAX: usize = CHARS_MAX / 10;

pub(super) fn write(run: &mut Run<'_>, out: &mut dyn Write) -> io::Result<Record> {
    let mut first = Vec::new();
    let record = run.lines(|line| {
        if first.len() < LINES_MAX && is_shown(&line) {
            first.push(line);
        }
    });
    label_messages(run.loaded, run.seed, &mut first);
    let fits = |lines: &[TraceLine]| diagram(&record, lines).chars().count() <= CHARS_MAX;
    if fits(&first) {
        out.write_all(diagram(&record, &first).as_bytes())?;
        return Ok(record);
    }
    let causes = violation_line(run).map(|id| causal_past(run, id));
    let part =
        |count: usize| causes.as_ref().map_or_else(|| &first[..count], |all| &all[all.len() - count..]);
    let counts: Vec<usize> = (1..=causes.as_ref().unwrap_or(&first).len()).collect();
    let shown = part(counts.partition_point(|count| fits(part(*count))));
    out.write_all(diagram(&record, shown).as_bytes())?;
    let [from, to] = [shown.first(), shown.last()].map(|line| line.map_or(0.0, |line| line.at.as_secs_f64()));
    let what = if causes.is_some() { "what led to the result of a failed check, " } else { "" };
    run.notes.push(format!(
        "Mermaid reads {CHARS_MAX} characters, so the diagram shows {what}{from:.6} s to {to:.6} s; choose another part with --from and \
         --until"
    ));
    Ok(record)
}

/// Returns the id of the trace line that a failed check reports, if it is in the export window.
fn violation_line(run: &Run<'_>) -> Option<u64> {
    let outcome = crate::runner::run(run.loaded, run.seed, &RunOptions::default());
    if outcome.blamed().is_none() && outcome.record.violation.is_none() {
        return None;
    }
    drop(outcome);
    let line = past(run.loaded, run.seed, None).ok()?.pop()?;
    (run.from..=run.until).contains(&line.at).then_some(line.id)
}

/// A trace line, reduced to the fields needed to compute a causal past.
struct Event {
    id: u64,
    cause: Option<u64>,
    /// Numeric id of the node or client.
    host: u32,
    is_fault: bool,
    is_shown: bool,
}

/// Returns the most recent displayable lines in the causal past of line `last`: its causes and the earlier lines of the
/// same node or client, transitively. Includes all faults.
fn causal_past(run: &Run<'_>, last: u64) -> Vec<TraceLine> {
    let (mut events, mut numbers) = (Vec::new(), BTreeMap::new());
    run.lines(|line| {
        if line.id <= last {
            let (is_fault, is_shown) = (matches!(line.what, "fault" | "heal"), is_shown(&line));
            let next = numbers.len() as u32;
            let host = *numbers.entry(line.who).or_insert(next);
            events.push(Event { id: line.id, cause: line.cause, host, is_fault, is_shown });
        }
    });
    let (mut causes, mut hosts, mut wanted) = (BTreeSet::from([last]), BTreeSet::new(), BTreeSet::new());
    for event in events.into_iter().rev() {
        let is_past = causes.remove(&event.id) || hosts.contains(&event.host);
        if is_past && !event.is_fault {
            causes.extend(event.cause);
            hosts.insert(event.host);
        }
        if (is_past || event.is_fault) && event.is_shown && wanted.len() < LINES_MAX {
            wanted.insert(event.id);
        }
    }
    let mut lines = Vec::new();
    run.lines(|line| lines.extend(wanted.contains(&line.id).then_some(line)));
    label_messages(run.loaded, run.seed, &mut lines);
    lines
}

fn diagram(record: &Record, lines: &[TraceLine]) -> String {
    let all: Vec<String> = record.nodes.iter().map(|node| node.name.clone()).collect();
    let alias = |name: &str| match all.iter().position(|other| other == name) {
        Some(index) => format!("n{index}"),
        None => name.to_string(),
    };
    let mut seen: Vec<&str> = Vec::new();
    for line in lines {
        seen.extend([line.who.as_str(), line.peer.as_str()].into_iter().filter(|name| !name.is_empty()));
    }
    let mut text = String::from("sequenceDiagram\n");
    let nodes = all.iter().map(String::as_str).filter(|name| seen.contains(name));
    let mut participants: Vec<&str> = nodes.collect();
    seen.retain(|name| !participants.contains(name));
    seen.sort_unstable();
    seen.dedup();
    participants.extend(seen);
    for name in &participants {
        text.push_str(&format!("  participant {} as {}\n", alias(name), sanitize(name)));
    }
    let (Some(first), Some(last)) = (participants.first(), participants.last()) else { return text };
    let over = if first == last { alias(first) } else { format!("{},{}", alias(first), alias(last)) };
    for line in lines {
        let (who, peer, label) = (alias(&line.who), alias(&line.peer), sanitize(&line.text));
        text.push_str(&match line.what {
            "message" | "request" => format!("  {peer}->>{who}: {label}\n"),
            "drop" => format!("  {peer}-x{who}: {label}\n"),
            "fault" | "heal" => {
                format!("  Note over {over}: {:.6} s {} {label}\n", line.at.as_secs_f64(), line.what)
            }
            what => {
                format!("  Note over {who}: {:.6} s {}\n", line.at.as_secs_f64(), note_text(what, &label))
            }
        });
    }
    text
}

fn note_text(what: &str, label: &str) -> String {
    if matches!(what, "status" | "mark") {
        label.to_string()
    } else {
        format!("{what} {label}").trim_end().into()
    }
}

fn is_shown(line: &TraceLine) -> bool {
    let is_note = matches!(line.what, "status" | "mark" | "crash" | "halted" | "pause" | "resume" | "up");
    matches!(line.what, "message" | "request" | "drop" | "fault" | "heal") || is_note
}

/// Replaces characters that are special in Mermaid syntax with spaces.
fn sanitize(text: &str) -> String {
    text.chars().map(|c| if matches!(c, ';' | '#' | '\n' | '\r' | '%') { ' ' } else { c }).collect()
}
