//! The JSON document of an exploration. Its lists of runs can be too long for memory, so they are made as they are written.

use serde::ser::SerializeMap;
use serde::{Serialize, Serializer};
use serde_json::{Value, json};

use super::{Exploration, SeedRun};

const FAILURES: &str = "failures";
const UNKNOWN: &str = "unknown";

/// Serializes as the document that `explore --json` prints.
pub struct Document<'a>(pub(super) &'a Exploration);

struct Failures<'a>(&'a Exploration);

struct UnknownSeeds<'a>(&'a Exploration);

impl Serialize for Document<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let mut map = serializer.serialize_map(None)?;
        for (key, value) in without_lists(self.0).as_object().into_iter().flatten() {
            match key.as_str() {
                FAILURES => map.serialize_entry(key, &Failures(self.0))?,
                UNKNOWN => map.serialize_entry(key, &UnknownSeeds(self.0))?,
                _ => map.serialize_entry(key, value)?,
            }
        }
        map.end()
    }
}

impl Serialize for Failures<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let of_runs = self.0.runs.notable().flat_map(|run| failures(self.0, &run));
        serializer.collect_seq(of_runs.chain(self.0.hidden.iter().map(|failure| json!(failure))))
    }
}

impl Serialize for UnknownSeeds<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_seq(self.0.runs.notable().filter(|run| run.is_unknown()).map(|run| run.seed))
    }
}

fn without_lists(found: &Exploration) -> Value {
    let (behaviours, chance_of_new) = found.behaviours();
    let mut document = json!({
        "schema": 1,
        "scenario": found.scenario,
        "scenario_hash": found.scenario_hash,
        "version": crate::format::build_id::VERSION,
        "verdict": found.verdict(),
        "runs": found.runs.count(),
        "failed": found.failed(),
        FAILURES: null,
        UNKNOWN: null,
        "shares": found.shares,
        "as_expected": found.as_expected,
        "unexpected": found.unexpected,
        "stopped": found.stopped,
        "marks": found.marks,
        "behaviours": behaviours,
        "chance_of_new": chance_of_new,
        "metrics": found.metrics,
        "fingerprint": found.fingerprint.to_string(),
        "caveats": found.caveats.to_json(),
    });
    if !found.unbounded.is_empty() {
        document["unbounded"] = json!(found.unbounded);
    }
    found.properties.add_to(&mut document);
    document
}

/// Returns an entry for each failure of a run, with the command that replays it.
fn failures(found: &Exploration, run: &SeedRun) -> Vec<Value> {
    let entry = |(check, detail)| {
        let replay = found.replay_command(run.seed);
        json!({ "seed": run.seed, "check": check, "detail": detail, "replay": replay })
    };
    run.failures().into_iter().map(entry).collect()
}
