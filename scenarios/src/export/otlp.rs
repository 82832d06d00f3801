//! OTLP/JSON: the traces of services where there are some, else each operation of a client as a trace of one span. Time counts
//! from the start of the run, which is 1970 to other tools.

use serde_json::{Value, json};
use sim_core::fingerprint::content;
use sim_core::history::Outcome;
use sim_core::lists::CollectVec as _;
use sim_core::peer::Peer;
use sim_core::sorted::SortedMap;
use sim_core::time::Time;

use super::Run;

/// `SPAN_KIND_SERVER` and `SPAN_KIND_CLIENT`.
const SERVER: u8 = 2;
const CLIENT: u8 = 3;
/// `STATUS_CODE_UNSET`, `_OK` and `_ERROR`.
const UNSET: u8 = 0;
const OK: u8 = 1;
const ERROR: u8 = 2;

pub(super) fn write(run: &Run<'_>) -> String {
    let mut by_resource: SortedMap<String, Vec<Value>> = SortedMap::new();
    let record = run.record();
    // Traces of other scenarios and seeds have other names.
    let of_run = content(&(&run.loaded.hash, run.seed)).max(1);
    let span =
        |trace: u64, span: u64, parent: u64, name: &str, kind: u8, (begin, end): (Time, Time), status: u8| {
            let mut span = json!({
                "traceId": format!("{of_run:016x}{trace:016x}"),
                "spanId": format!("{span:016x}"),
                "name": name,
                "kind": kind,
                "startTimeUnixNano": begin.0.to_string(),
                "endTimeUnixNano": end.0.to_string(),
                "status": { "code": status },
            });
            if parent != 0 {
                span["parentSpanId"] = format!("{parent:016x}").into();
            }
            span
        };
    for own in record.spans.iter().filter(|own| own.begin <= run.until) {
        let status = if own.ok { OK } else { ERROR };
        let told = span(own.trace, own.span, own.parent, &own.name, SERVER, (own.begin, own.end), status);
        by_resource.entry(run.name(own.node)).or_default().push(told);
    }
    if record.spans.is_empty() {
        for (place, entry) in record.history.entries.iter().enumerate() {
            if entry.invoked > run.until {
                break;
            }
            let status = match entry.outcome {
                Outcome::Ok(_) => OK,
                Outcome::Failed(_) => ERROR,
                Outcome::Unknown(_) => UNSET,
            };
            let end = if entry.completed == Time::NEVER { record.ended } else { entry.completed };
            let (id, name) = (place as u64 + 1, entry.operation.to_string());
            let told = span(id, id, 0, &name, CLIENT, (entry.invoked, end), status);
            let client = Peer::client(entry.process).to_string();
            by_resource.entry(client).or_default().push(told);
        }
    }
    let attribute = |key: &str, value: &str| json!({ "key": key, "value": { "stringValue": value } });
    let resources = by_resource.into_iter().map(|(name, spans)| {
        json!({
            "resource": { "attributes": [
                attribute("service.name", &name),
                attribute("squall.scenario", &run.loaded.name),
                attribute("squall.seed", &run.seed.to_string()),
            ] },
            "scopeSpans": [{ "scope": { "name": "squall" }, "spans": spans }],
        })
    });
    format!("{:#}\n", json!({ "resourceSpans": resources.collect_vec() }))
}
