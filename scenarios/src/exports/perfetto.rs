//! Exports a run as Chrome JSON trace events, for Perfetto.
//!
//! Each node appears as a Perfetto process, with its roles as slices (time intervals), its events as instants and its
//! messages as arrows. Two more processes show client operations and faults.

use std::collections::BTreeMap;
use std::io::{self, Write};

use serde_json::{Value, json};
use sim_core::Time;
use sim_core::records::{ProcessEvent, Record};

use super::Run;
use super::in_flight::InFlight;

pub(super) fn write(run: &Run<'_>, out: &mut dyn Write) -> io::Result<Record> {
    let (in_flight, record) = InFlight::new(run);
    let other = json!({ "run": run.title() });
    write!(out, r#"{{"displayTimeUnit":"ns","otherData":{other},"traceEvents":["#)?;
    let mut events = Events { out, from: run.from, is_empty: true };
    let nodes = record.nodes.len();
    let names = record.nodes.iter().map(|node| node.name.as_str()).chain(["clients", "faults"]);
    for (name, pid) in names.zip(1_usize..) {
        events.push(
            &json!({ "ph": "M", "name": "process_name", "pid": pid, "tid": 0, "args": { "name": name } }),
        )?;
    }
    states(&record, &mut events)?;
    messages(run, &record, in_flight, &mut events)?;
    operations(run, &record, nodes + 1, &mut events)?;
    faults(&record, nodes + 2, &mut events)?;
    writeln!(events.out, "]}}")?;
    Ok(record)
}

/// Streaming writer for the `traceEvents` array.
struct Events<'a> {
    out: &'a mut dyn Write,
    from: Time,
    is_empty: bool,
}

impl Events<'_> {
    fn push(&mut self, event: &Value) -> io::Result<()> {
        if !std::mem::take(&mut self.is_empty) {
            self.out.write_all(b",")?;
        }
        Ok(serde_json::to_writer(&mut *self.out, event)?)
    }

    /// Writes the part of a slice that is in the window.
    fn slice(
        &mut self,
        name: &str,
        (pid, tid): (usize, usize),
        (begin, end): (Time, Time),
    ) -> io::Result<()> {
        if begin < self.from && end <= self.from {
            return Ok(());
        }
        let begin = micros(begin.max(self.from));
        let length = (micros(end) - begin).max(0.0);
        self.push(&json!({ "ph": "X", "name": name, "pid": pid, "tid": tid, "ts": begin, "dur": length }))
    }
}

/// Converts a time to microseconds, the unit of Chrome traces.
fn micros(at: Time) -> f64 {
    at.0 as f64 / 1e3
}

/// Writes a slice for each period of a node's state. The slices cover the whole window, because a message arrow must
/// start and end in a slice.
fn states(record: &Record, events: &mut Events<'_>) -> io::Result<()> {
    let lives = record.lives.iter().map(|change| {
        let word = match change.life {
            ProcessEvent::Up | ProcessEvent::Resumed => "running",
            ProcessEvent::Crashed => "crashed",
            ProcessEvent::Halted => "halted",
            ProcessEvent::Paused => "paused",
        };
        (change.node.index(), change.at, word, None)
    });
    let statuses = record.statuses.iter();
    let statuses = statuses.map(|change| (change.node.index(), change.at, &*change.role, Some(change.epoch)));
    let starts = (0..record.nodes.len()).map(|node| (node, Time::ZERO, "starting", None));
    let mut changes: Vec<_> = starts.chain(lives).chain(statuses).collect();
    changes.retain(|(node, ..)| *node < record.nodes.len());
    changes.sort_by_key(|(node, at, ..)| (*node, *at));
    for (index, &(node, begin, state, epoch)) in changes.iter().enumerate() {
        let next = changes.get(index + 1).filter(|next| next.0 == node);
        let end = next.map_or(record.ended, |next| next.1);
        if begin < end {
            let name = epoch.map_or_else(|| state.to_string(), |epoch| format!("{state} {epoch}"));
            events.slice(&name, (node + 1, 1), (begin, end))?;
        }
    }
    Ok(())
}

/// Writes an instant for each event at a node and an arrow for each message between nodes.
fn messages(
    run: &Run<'_>,
    record: &Record,
    mut in_flight: InFlight<(usize, Time)>,
    events: &mut Events<'_>,
) -> io::Result<()> {
    let pids: BTreeMap<&str, usize> = record.nodes.iter().map(|node| node.name.as_str()).zip(1..).collect();
    let written = run.write_lines(|line| {
        let sent = in_flight.receive(&line);
        let Some(&pid) = pids.get(line.who.as_str()) else { return Ok(()) };
        let name = format!("{} {}", line.what, line.text);
        events.push(&json!({
            "ph": "i", "s": "t", "name": name.trim_end(), "cat": line.what, "pid": pid, "tid": 1, "ts": micros(line.at),
            "args": { "id": line.id, "peer": line.peer },
        }))?;
        match (line.what, sent) {
            ("send", _) => in_flight.send(&line, || (pid, line.at)),
            ("message", Some(sent)) => {
                for (phase, (pid, at)) in [("s", sent), ("f", (pid, line.at))] {
                    events.push(&json!({
                        "ph": phase, "bp": "e", "id": line.id, "name": "message", "cat": "message", "pid": pid, "tid": 1,
                        "ts": micros(at),
                    }))?;
                }
            }
            _ => {}
        }
        Ok(())
    });
    written.map(drop)
}

fn operations(run: &Run<'_>, record: &Record, pid: usize, events: &mut Events<'_>) -> io::Result<()> {
    let methods = &record.methods;
    for entry in run.operations(record) {
        let word = if entry.is_ok() {
            ""
        } else if entry.is_failed() {
            " (failed)"
        } else {
            " (unknown)"
        };
        let (name, end) =
            (format!("{}{word}", methods.describe(&entry.operation)), entry.completed.min(record.ended));
        events.slice(&name, (pid, entry.process as usize + 1), (entry.invoked, end))?;
    }
    Ok(())
}

/// Writes a slice for each fault. Overlapping faults get separate tracks.
fn faults(record: &Record, pid: usize, events: &mut Events<'_>) -> io::Result<()> {
    let mut tracks: Vec<Time> = Vec::new();
    for fault in &record.faults {
        let end = fault.until.unwrap_or(record.ended).min(record.ended);
        let free = tracks.iter().position(|until| *until <= fault.at);
        let track = free.unwrap_or_else(|| {
            tracks.push(Time::ZERO);
            tracks.len() - 1
        });
        tracks[track] = end;
        let targets: Vec<String> = fault.targets.iter().map(|target| record.name_of(*target)).collect();
        let name = format!("{} {} {}", fault.fault, targets.join(" "), fault.caption());
        events.slice(name.trim(), (pid, track + 1), (fault.at, end))?;
    }
    Ok(())
}
