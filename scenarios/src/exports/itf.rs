//! Exports a run in the Informal Trace Format (ITF) of Apalache and Quint. Emits a state whenever a node's role, epoch
//! or process state changes.

use std::collections::BTreeSet;
use std::io::{self, Write};

use serde::Serialize;
use serde_json::{Value, json};
use sim_core::Time;
use sim_core::records::{ProcessEvent, Record};

use super::{Run, Streamed};

#[derive(Serialize)]
struct Document<S> {
    #[serde(rename = "#meta")]
    meta: Value,
    states: S,
    vars: [&'static str; 4],
}

pub(super) fn write(run: &Run<'_>, out: &mut dyn Write) -> io::Result<Record> {
    let record = run.record();
    let document = Document {
        meta: json!({
            "format": "ITF",
            "description": run.title(),
            "varTypes": {
                "time_ns": "Int", "role": "Str -> Str", "epoch": "Str -> Int", "running": "Set(Str)",
            },
        }),
        states: Streamed(|| states(&record, run.from)),
        vars: ["time_ns", "role", "epoch", "running"],
    };
    serde_json::to_writer_pretty(&mut *out, &document)?;
    writeln!(out)?;
    Ok(record)
}

/// Returns the state at `from`, followed by the state after each later change.
fn states(record: &Record, from: Time) -> impl Iterator<Item = Value> {
    let count = record.nodes.len();
    let (mut roles, mut epochs) = (vec![""; count], vec![0_u64; count]);
    let mut running = BTreeSet::new();
    let changes = record.lives.iter().map(|change| change.at);
    let changes = changes.chain(record.statuses.iter().map(|change| change.at));
    let instants: BTreeSet<Time> = changes.map(|at| at.max(from)).filter(|at| *at <= record.ended).collect();
    // The nodes of a very large cluster have no names, and are left out.
    let mut lives = record.lives.iter().filter(move |change| change.node.index() < count).peekable();
    let mut statuses = record.statuses.iter().filter(move |change| change.node.index() < count).peekable();
    instants.into_iter().enumerate().map(move |(index, at)| {
        while let Some(change) = lives.next_if(|change| change.at <= at) {
            let node = change.node.index();
            match change.life {
                ProcessEvent::Up | ProcessEvent::Resumed => running.insert(node),
                ProcessEvent::Crashed | ProcessEvent::Halted | ProcessEvent::Paused => running.remove(&node),
            };
        }
        while let Some(change) = statuses.next_if(|change| change.at <= at) {
            let node = change.node.index();
            (roles[node], epochs[node]) = (&change.role, change.epoch);
        }
        let map = |value: &dyn Fn(usize) -> Value| {
            let pairs = record.nodes.iter().enumerate().map(|(node, info)| json!([info.name, value(node)]));
            json!({ "#map": pairs.collect::<Value>() })
        };
        json!({
            "#meta": { "index": index },
            "time_ns": number(at.0),
            "role": map(&|node| roles[node].into()),
            "epoch": map(&|node| number(epochs[node])),
            "running": { "#set": running.iter().map(|node| &record.nodes[*node].name).collect::<Vec<_>>() },
        })
    })
}

fn number(value: u64) -> Value {
    json!({ "#bigint": value.to_string() })
}
