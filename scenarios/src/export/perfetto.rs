//! Chrome's JSON trace events, which Perfetto reads: a process for each node with its roles as slices, its events as instants
//! and its messages as arrows; one for clients, whose operations follow each other, and one for faults.

use serde_json::{Value, json};
use sim_core::lists::{CollectVec as _, Order as _};
use sim_core::record::Life;
use sim_core::time::Time;

use super::Run;

/// Chrome counts microseconds.
fn micros(at: Time) -> f64 {
    at.0 as f64 / 1e3
}

pub(super) fn write(run: &Run<'_>) -> String {
    let nodes = run.record().nodes.len();
    let (clients, faults) = (nodes + 1, nodes + 2);
    let mut events: Vec<Value> = Vec::new();
    let name = |pid: usize, name: &str| json!({ "ph": "M", "name": "process_name", "pid": pid, "tid": 0, "args": { "name": name } });
    events.extend(run.record().nodes.iter().enumerate().map(|(node, info)| name(node + 1, &info.name)));
    events.extend([name(clients, "clients"), name(faults, "faults")]);
    (0..nodes).for_each(|node| states(run, node, &mut events));
    messages(run, &mut events);
    operations(run, clients, &mut events);
    injected(run, faults, &mut events);
    format!(
        "{}\n",
        json!({ "traceEvents": events, "displayTimeUnit": "ns", "otherData": { "run": run.title() } })
    )
}

fn slice(name: &str, (pid, tid): (usize, usize), (from, to): (Time, Time)) -> Value {
    let length = micros(to) - micros(from);
    json!({ "ph": "X", "name": name, "pid": pid, "tid": tid, "ts": micros(from), "dur": length.max(0.0) })
}

/// What a node was, from one change to the next: they cover the whole run, so that arrows find a slice.
fn states(run: &Run<'_>, node: usize, events: &mut Vec<Value>) {
    let record = run.record();
    let statuses = record.statuses.iter().filter(|change| change.node.index() == node);
    let statuses = statuses.map(|change| (change.at, format!("{} {}", change.role, change.epoch)));
    let lives = record.lives.iter().filter(|change| change.node.index() == node);
    let lives = lives.map(|change| {
        let word = match change.life {
            Life::Up | Life::Resumed => "running",
            Life::Crashed => "crashed",
            Life::Halted => "halted",
            Life::Paused => "paused",
        };
        (change.at, word.to_string())
    });
    let mut changes: Vec<(Time, String)> = lives.chain(statuses).collect_vec();
    changes.order_by_key(|(at, _)| *at);
    changes.insert(0, (Time::ZERO, "starting".to_string()));
    let ends = changes.iter().skip(1).map(|(at, _)| *at).chain([record.ended]).collect_vec();
    let of_length = changes.iter().zip(ends).filter(|((from, _), to)| from < to);
    events.extend(of_length.map(|((from, what), to)| slice(what, (node + 1, 1), (*from, to))));
}

fn messages(run: &Run<'_>, events: &mut Vec<Value>) {
    let place =
        |name: &str| run.record().nodes.iter().position(|info| info.name == name).map(|node| node + 1);
    for line in &run.lines {
        let Some(pid) = place(&line.who) else { continue };
        let told = format!("{} {}", line.what, line.text);
        events.push(json!({
            "ph": "i", "s": "t", "name": told.trim_end(), "cat": line.what, "pid": pid, "tid": 1, "ts": micros(line.at),
            "args": { "id": line.id, "peer": line.peer },
        }));
        let sent = line.cause.and_then(|cause| run.line(cause)).filter(|sent| sent.what == "send");
        if let Some((sent, from)) = sent.and_then(|sent| Some((sent, place(&sent.who)?)))
            && line.what == "message"
        {
            let end = |ph: &str, pid: usize, at: Time| {
                json!({
                    "ph": ph, "bp": "e", "id": line.id, "name": "message", "cat": "message", "pid": pid, "tid": 1,
                    "ts": micros(at),
                })
            };
            events.extend([end("s", from, sent.at), end("f", pid, line.at)]);
        }
    }
}

fn operations(run: &Run<'_>, pid: usize, events: &mut Vec<Value>) {
    let record = run.record();
    for entry in record.history.entries.iter().filter(|entry| entry.invoked <= run.until) {
        let end = if entry.completed == Time::NEVER { record.ended } else { entry.completed };
        let word = if entry.is_ok() {
            ""
        } else if entry.is_failed() {
            " (failed)"
        } else {
            " (unknown)"
        };
        let name = format!("{}{word}", entry.operation);
        events.push(slice(&name, (pid, entry.process as usize + 1), (entry.invoked, end)));
    }
}

/// Faults that overlap stand on tracks of their own.
fn injected(run: &Run<'_>, pid: usize, events: &mut Vec<Value>) {
    let record = run.record();
    let mut tracks: Vec<Time> = Vec::new();
    for fault in record.faults.iter().filter(|fault| fault.at <= run.until) {
        let end = fault.until.unwrap_or(record.ended);
        let free = tracks.iter().position(|until| *until <= fault.at);
        let track = free.unwrap_or_else(|| {
            tracks.push(Time::ZERO);
            tracks.len() - 1
        });
        tracks[track] = end;
        let targets: Vec<String> = fault.targets.iter().map(|target| run.name(*target)).collect_vec();
        let name = format!("{} {} {}", fault.fault, targets.join(" "), fault.detail);
        events.push(slice(name.trim(), (pid, track + 1), (fault.at, end)));
    }
}
