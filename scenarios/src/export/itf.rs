//! The Informal Trace Format of Apalache and Quint: a state for each change of a node's role, epoch or process.

use serde_json::{Value, json};
use sim_core::lists::{CollectVec as _, Order as _};
use sim_core::record::Life;
use sim_core::sorted::SortedSet;
use sim_core::time::Time;

use super::Run;

fn number(value: u64) -> Value {
    json!({ "#bigint": value.to_string() })
}

pub(super) fn write(run: &Run<'_>) -> String {
    let record = run.record();
    let count = record.nodes.len();
    let (mut roles, mut epochs) = (vec![String::new(); count], vec![0_u64; count]);
    let mut running: SortedSet<usize> = SortedSet::new();
    let lives = record.lives.iter().map(|change| change.at);
    let mut instants: Vec<Time> = lives.chain(record.statuses.iter().map(|change| change.at)).collect_vec();
    instants.retain(|at| *at <= run.until);
    instants.order();
    instants.dedup();
    let mut states = Vec::new();
    let (mut lives, mut statuses) = (record.lives.iter().peekable(), record.statuses.iter().peekable());
    for (index, at) in instants.into_iter().enumerate() {
        while let Some(change) = lives.next_if(|change| change.at <= at) {
            let node = change.node.index();
            match change.life {
                Life::Up | Life::Resumed => running.insert(node),
                Life::Crashed | Life::Halted | Life::Paused => running.remove(&node),
            };
        }
        while let Some(change) = statuses.next_if(|change| change.at <= at) {
            let node = change.node.index();
            (roles[node], epochs[node]) = (change.role.clone(), change.epoch);
        }
        let map = |value: &dyn Fn(usize) -> Value| {
            let pairs = record.nodes.iter().enumerate().map(|(node, info)| json!([info.name, value(node)]));
            json!({ "#map": pairs.collect_vec() })
        };
        states.push(json!({
            "#meta": { "index": index },
            "time_ns": number(at.0),
            "role": map(&|node| roles[node].clone().into()),
            "epoch": map(&|node| number(epochs[node])),
            "running": { "#set": running.iter().map(|node| &record.nodes[*node].name).collect_vec() },
        }));
    }
    let document = json!({
        "#meta": {
            "format": "ITF",
            "description": run.title(),
            "varTypes": {
                "time_ns": "Int", "role": "Str -> Str", "epoch": "Str -> Int", "running": "Set(Str)",
            },
        },
        "vars": ["time_ns", "role", "epoch", "running"],
        "states": states,
    });
    format!("{document:#}\n")
}
