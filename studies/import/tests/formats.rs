//! Tests that every dialect and encoding of one trace gives the same scenario, and that bad input gets its position.

use std::io::Write as _;

use import::Input;
use proptest::prelude::{ProptestConfig, prop, proptest};
use proptest::test_runner::RngSeed;
use serde_json::{Value, json};

use crate::common::{Traces, import, scenario, service};

fn otlp(ids: [&str; 4], kinds: [Value; 2]) -> [Value; 2] {
    let span = |index: usize, kind: usize, start: u64, end: u64| {
        json!({ "traceId": ids[0], "spanId": ids[index], "parentSpanId": if index > 1 { ids[index - 1] } else { "" },
            "name": "get", "kind": kinds[kind], "startTimeUnixNano": (start * 1_000_000).to_string(), "endTimeUnixNano": end * 1_000_000 })
    };
    let resource = |name: &str, spans: Value| {
        json!({ "scopeSpans": [{ "spans": spans }],
            "resource": { "attributes": [{ "value": { "stringValue": name }, "key": "service.name" }] } })
    };
    [
        resource("front", json!([span(1, 0, 10, 20), span(2, 1, 12, 19)])),
        resource("db", json!([span(3, 0, 13, 18)])),
    ]
}

fn dialects() -> Vec<String> {
    let hex = otlp(["0af7651916cd43dd8448eb211c80319c", "0a", "0B", "0c"], [json!(2), json!(3)]);
    let base64 = otlp(
        ["HbsI5l8t+R19CSvMReI2Tw==", "AAAAAAAAAAE=", "AAAAAAAAAAI=", "AAAAAAAAAAM="],
        ["SPAN_KIND_SERVER", "SPAN_KIND_CLIENT"].map(Value::from),
    );
    let jaeger = |id: u8, process: &str, kind: &str, start: u64, length: u64| {
        let parents = Vec::from_iter(
            (id > 1)
                .then(|| json!({ "refType": "CHILD_OF", "traceID": "7", "spanID": (id - 1).to_string() })),
        );
        json!({ "traceID": "7", "spanID": id.to_string(), "operationName": "get", "references": parents, "processID": process,
            "startTime": start, "duration": length, "tags": [{ "key": "span.kind", "type": "string", "value": kind }] })
    };
    let spans = [
        jaeger(1, "p1", "server", 10_000, 10_000),
        jaeger(2, "p1", "client", 12_000, 7000),
        jaeger(3, "p2", "server", 13_000, 5000),
    ];
    let zipkin = |id: &str, parent: Option<&str>, service: &str, kind: &str, start: u64, length: u64| {
        json!({ "traceId": "7", "id": id, "parentId": parent, "name": "get", "kind": kind, "timestamp": start,
            "duration": length, "localEndpoint": { "serviceName": service } })
    };
    let at = |value: &str, service: &str, ms: u64| json!({ "value": value, "timestamp": ms * 1000, "endpoint": { "serviceName": service } });
    let documents = [
        json!({ "resourceSpans": hex }),
        json!({ "batches": base64 }),
        json!({ "data": [{ "traceID": "7", "spans": spans, "processes": { "p1": { "serviceName": "front" }, "p2": { "serviceName": "db" } } }], "errors": null }),
        json!([[
            zipkin("2", Some("1"), "db", "SERVER", 13_000, 5000),
            zipkin("1", None, "front", "SERVER", 10_000, 10_000),
            zipkin("2", Some("1"), "front", "CLIENT", 12_000, 7000)
        ]]),
        json!([
            { "traceId": "7", "id": "1", "name": "get", "annotations": [at("sr", "front", 10), at("ss", "front", 20)] },
            { "traceId": "7", "id": "2", "parentId": "1", "name": "get",
                "annotations": [at("cs", "front", 12), at("sr", "db", 13), at("ss", "db", 18), at("cr", "front", 19)] },
        ]),
    ];
    let console = |id: u8, service: &str, kind: &str, start: u8, end: u8| {
        let time = |ms: u8| format!("2026-03-01T12:00:00.0{ms}000Z");
        json!({ "name": "get", "context": { "trace_id": "0x7", "span_id": format!("0x{id}") }, "parent_id": format!("0x{}", id - 1),
            "kind": format!("SpanKind.{kind}"), "start_time": time(start), "end_time": time(end), "status": { "status_code": "UNSET" },
            "resource": { "attributes": { "service.name": service } } })
    };
    let console = [
        console(1, "front", "SERVER", 10, 20),
        console(2, "front", "CLIENT", 12, 19),
        console(3, "db", "SERVER", 13, 18),
    ];
    let lines = hex.map(|resource| format!("{}\r\n", json!({ "resourceSpans": [resource] }))).concat();
    documents
        .iter()
        .map(|document| format!("{document:#}"))
        .chain([lines, console.map(|span| format!("{span:#}\n")).concat()])
        .collect()
}

#[test]
fn all_dialects_give_the_same_scenario() {
    let expected = json!([{ "Work": "2ms" }, { "Call": { "to": "db", "delay": "2ms" } }, { "Work": "1ms" }]);
    for text in dialects() {
        let imported = import(&[&text]).unwrap();
        assert_eq!(service(&imported, "front")["steps"], expected, "{text}");
        assert_eq!(service(&imported, "db")["steps"], json!([{ "Work": "5ms" }]), "{text}");
        assert_eq!(imported.traces.unwrap().spans, 3);
        let twice = import(&[&text, &text]).unwrap();
        assert_eq!(
            (service(&twice, "front")["steps"].clone(), twice.traces.unwrap().duplicates),
            (expected.clone(), 3)
        );
    }
}

#[test]
fn all_encodings_give_the_same_scenario() {
    let text = &dialects()[0];
    let mut packer = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::fast());
    packer.write_all(text.as_bytes()).unwrap();
    let marked = format!("\u{feff}{text}");
    let wide = marked.encode_utf16().flat_map(u16::to_le_bytes).collect();
    for bytes in [packer.finish().unwrap(), marked.into_bytes(), wide] {
        let mut input = Input::default();
        input.add("file", &bytes[..]).unwrap();
        assert_eq!(import::import(input, None).unwrap().text, import(&[text]).unwrap().text);
    }
}

#[test]
fn a_file_larger_than_the_window_keeps_its_spans_and_its_line_numbers() {
    let line =
        format!("{{\"pad\": \"{}\", {}", "x".repeat(1 << 20), &dialects()[5].replace("\r\n", " ")[1..]);
    let text = format!("{line}\n").repeat(40);
    assert_eq!(import(&[&text]).unwrap().traces.unwrap().spans, 120);
    let notes = import(&[&format!("{text}  [nul]")]).unwrap().notes;
    assert!(notes.iter().any(|note| note.contains("the first is at file:41")), "{notes:?}");
}

#[test]
fn the_sampling_follows_the_threshold_of_opentelemetry() {
    let text =
        dialects()[0].replace("\"name\": \"get\"", "\"name\": \"get\", \"traceState\": \"a=b,ot=rv:1;th:c\"");
    assert_eq!(import(&[&text]).unwrap().traces.unwrap().sampling, Some(0.25));
}

#[test]
fn bad_input_names_its_line_and_its_cause() {
    for (text, line, cause) in [
        ("[\n{\"traceId\": \"1\",\n", Some(3), "cut off"),
        ("[\n{\"traceId\": \"1\" \"id\": \"2\"}]", Some(2), "column 17: expected `,` or `}`"),
        ("[\n\n{\"timestamp\": \"noon\"}]", Some(3), "expected a time in microseconds, found \"noon\""),
        ("[{\"id\": \"1\", \"name\": \"a\", \"timestamp\": 1}]", Some(1), "has no trace id"),
        ("{\"resourceLogs\": []}", None, "has no spans"),
        ("[{\"traceId\": \"1\", \"id\": \"1\"}]", None, "1 have no duration"),
        (" \n", None, "empty"),
        ("<html>", None, "web page"),
        ("a_bucket{le=\"1\"} 2", None, "squall validate"),
        (
            "apiVersion: v1\nkind: Service\nmetadata:\n  name: {{ .Values.name }}: x\n",
            Some(4),
            "helm template",
        ),
    ] {
        let error = import(&[text]).err().unwrap();
        assert!(error.line == line && error.reason.contains(cause), "{text}: {error:?}");
    }
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 200, rng_seed: RngSeed::Fixed(1), failure_persistence: None, ..ProptestConfig::default() })]

    /// Each span is (trace, id, parent, service, kind, start, duration, failed).
    #[test]
    fn any_spans_give_a_scenario_or_an_error(
        spans in prop::collection::vec((0..4u8, 1..9u8, 0..9u8, 0..3usize, 0..6usize, 0..50u32, 0..50u32, prop::bool::weighted(0.2)), 1..40)
    ) {
        let mut traces = Traces::default();
        for (trace, id, parent, service, kind, start, length, failed) in spans {
            let kind = ["SERVER", "CLIENT", "PRODUCER", "CONSUMER", "INTERNAL", ""][kind];
            traces.span(None, ["a", "b", "users"][service], kind, (start.into(), (start + length).into()));
            traces.fail(failed.into());
            let span = traces.spans.last_mut().unwrap();
            (span["traceId"], span["id"], span["parentId"]) = (trace.into(), id.into(), parent.into());
        }
        match import(&[&traces.text()]) {
            Ok(imported) => assert!(scenario(&imported)["model"]["Service"]["services"].is_object()),
            Err(error) => assert!(error.reason.contains("no spans") || error.reason.contains("shows a request"), "{error}"),
        }
    }
}

#[test]
fn an_incomplete_last_line_and_a_span_without_a_start_are_dropped() {
    let lines = &dialects()[5];
    let unset = "{\"traceId\": \"9\", \"spanId\": \"1\", \"startTimeUnixNano\": 0, \"endTimeUnixNano\": 1800000000000000000}\n";
    let imported = import(&[&format!("{lines}{unset}{}", &lines[..300])]).unwrap();
    assert_eq!(scenario(&imported), scenario(&import(&[lines]).unwrap()));
    assert!(
        imported.notes[1].starts_with("1 span without a valid start")
            && imported.notes[2].starts_with("dropped 1 torn line")
    );
}

#[test]
fn the_unknown_fields_of_traces_are_named_unless_they_are_empty() {
    let mut traces = crate::common::Traces::default();
    traces.root("api", (0.0, 10.0));
    traces.spans[0]["links"] = serde_json::json!([{ "spanId": "7" }]);
    traces.spans[0]["baggage"] = serde_json::json!([]);
    traces.spans[0]["events"] = serde_json::json!([{ "name": "cache miss" }]);
    let notes = traces.import().notes;
    assert!(notes.contains(&"the traces: ignored `links`".into()), "{notes:?}");
}
