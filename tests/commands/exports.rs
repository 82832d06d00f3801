//! Tests that each export format follows its specification. `cargo xtask readers` also loads the exports with the real
//! tools.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use crate::common::{code, err, folder, json, out, squall};

fn exported(scenario: &str, format: &str, more: &[&str]) -> String {
    let mut arguments = vec!["export", scenario, "--format", format, "--until", "2s"];
    arguments.extend(more);
    let output = squall(&arguments);
    assert_eq!(code(&output), 0, "{format}: {}", err(&output));
    out(&output)
}

/// Slices on one track must not overlap, and each flow arrow must have both ends.
#[test]
fn perfetto_has_tracks_without_overlaps_and_whole_arrows() {
    let document: Value =
        serde_json::from_str(&exported("raft/leader-crash", "perfetto", &[])).expect("JSON");
    let events = document["traceEvents"].as_array().expect("events");
    let mut tracks: BTreeMap<(u64, u64), Vec<(f64, f64)>> = BTreeMap::new();
    let (mut begun, mut ended) = (Vec::new(), Vec::new());
    for event in events {
        let track = (event["pid"].as_u64().expect("pid"), event["tid"].as_u64().expect("tid"));
        match event["ph"].as_str().expect("ph") {
            "X" => {
                let (from, length) = (event["ts"].as_f64().expect("ts"), event["dur"].as_f64().expect("dur"));
                tracks.entry(track).or_default().push((from, from + length));
            }
            "s" => begun.push(event["id"].as_u64()),
            "f" => ended.push(event["id"].as_u64()),
            _ => {}
        }
    }
    assert!(tracks.len() > 5 && begun.len() > 100 && begun == ended, "{} tracks", tracks.len());
    for (track, mut slices) in tracks {
        slices.sort_by(|a, b| a.0.total_cmp(&b.0));
        // Allow for rounding, because times are fractional microseconds.
        assert!(slices.windows(2).all(|pair| pair[0].1 <= pair[1].0 + 1e-4), "{track:?} overlaps");
    }
}

#[test]
fn otlp_has_ids_of_the_right_length_and_parents_that_are_there() {
    for scenario in ["raft/healthy", "service/m-m-1", "service/hot-partition"] {
        let document: Value = serde_json::from_str(&exported(scenario, "otlp", &[])).expect("JSON");
        let resources = document["resourceSpans"].as_array().expect("resources");
        let spans =
            || resources.iter().flat_map(|one| one["scopeSpans"][0]["spans"].as_array().expect("spans"));
        let is_hex = |id: &Value, digits: usize| {
            id.as_str().is_some_and(|id| id.len() == digits && id.bytes().all(|c| c.is_ascii_hexdigit()))
        };
        assert!(spans().count() > 0, "{scenario}");
        for span in spans() {
            assert!(is_hex(&span["traceId"], 32) && is_hex(&span["spanId"], 16), "{span}");
            let time =
                |name: &str| span[name].as_str().and_then(|ns| ns.parse::<u64>().ok()).expect("a string");
            assert!(time("startTimeUnixNano") <= time("endTimeUnixNano"), "{span}");
        }
    }
}

/// A span of an OTLP export, with the `service.name` and `service.instance.id` of its resource.
struct Span {
    service: String,
    instance: String,
    fields: Value,
}

fn spans(text: &str) -> Vec<Span> {
    let document: Value = serde_json::from_str(text).expect("JSON");
    let mut spans = Vec::new();
    for resource in document["resourceSpans"].as_array().expect("resources") {
        let attribute = |key: &str| {
            let mut all = resource["resource"]["attributes"].as_array().expect("attributes").iter();
            all.find(|one| one["key"] == key).expect(key)["value"]["stringValue"]
                .as_str()
                .expect("text")
                .to_string()
        };
        spans.extend(resource["scopeSpans"][0]["spans"].as_array().expect("spans").iter().map(|fields| {
            Span {
                service: attribute("service.name"),
                instance: attribute("service.instance.id"),
                fields: fields.clone(),
            }
        }));
    }
    spans
}

const INTERNAL: u64 = 1;
const SERVER: u64 = 2;
const CLIENT: u64 = 3;
const PRODUCER: u64 = 4;
const CONSUMER: u64 = 5;

#[test]
fn otlp_has_span_kinds_and_services_with_instances() {
    let kinds = |scenario: &str, more: &[&str]| -> BTreeSet<String> {
        let all = spans(&exported(scenario, "otlp", more));
        let id = |span: &Span, key: &str| (span.fields["traceId"].to_string(), span.fields[key].to_string());
        let kind = |span: &Span| span.fields["kind"].as_u64().expect("a kind");
        let by_id: BTreeMap<_, _> = all.iter().map(|span| (id(span, "spanId"), span)).collect();
        for span in &all {
            assert!(
                span.instance.strip_prefix(&span.service).is_some_and(|rest| rest.parse::<u32>().is_ok())
            );
            let Some(parent) = by_id.get(&id(span, "parentSpanId")) else { continue };
            let is_remote =
                matches!((kind(parent), kind(span)), (CLIENT, SERVER) | (PRODUCER, CONSUMER | PRODUCER));
            assert_eq!(is_remote, parent.instance != span.instance, "{scenario}: {}", span.fields);
        }
        let line = |span: &Span| {
            format!("{}: {} {}", span.service, span.fields["name"].as_str().expect("a name"), kind(span))
        };
        all.iter().map(line).collect()
    };
    let traced = ["--set", "model.Service.trace_every=Some(1)"];
    for (scenario, expected) in [
        (
            "service/n-plus-one",
            &[
                ("shop: shop→db", CLIENT),
                ("db: db", SERVER),
                ("db: queue", INTERNAL),
                ("users: users", INTERNAL),
            ][..],
        ),
        (
            "service/slow-consumer",
            &[("front: front→events", PRODUCER), ("events: events→slow", PRODUCER), ("slow: slow", CONSUMER)],
        ),
        // The database records no span, but the call to it is still a client span.
        ("service/checkout-during-failover", &[("shop: shop→orders", CLIENT)]),
    ] {
        let found = kinds(scenario, &[&traced[..], &["--set", "clients[0].start=0s"]].concat());
        for (span, kind) in expected {
            assert!(found.contains(&format!("{span} {kind}")), "{scenario}: {span}: {found:?}");
        }
    }
    let operations = spans(&exported("solo/restart", "otlp", &[]));
    assert!(operations.iter().all(|span| span.service == "clients" && span.fields["kind"] == CLIENT));
    assert!(operations.iter().any(|span| span.instance != operations[0].instance));
}

/// Extracts the timestamps of an exported document, in seconds.
fn times(format: &str, text: &str) -> Vec<f64> {
    let number = |text: &str| text.parse::<f64>().unwrap_or_else(|_| panic!("{format}: {text}"));
    let items =
        |key: &str| serde_json::from_str::<Value>(text).expect("JSON")[key].as_array().expect(key).clone();
    let nanos = |value: &Value| number(value.as_str().expect("a string")) / 1e9;
    let after = |mark: &str, end: char| -> Vec<f64> {
        let rests = text.lines().filter_map(|line| Some(line.split_once(mark)?.1));
        rests.map(|rest| number(rest.split(end).next().expect("a number"))).collect()
    };
    match format {
        "perfetto" => {
            let ends = |event: &Value| {
                let begin = event["ts"].as_f64()?;
                Some([begin / 1e6, (begin + event["dur"].as_f64().unwrap_or(0.0)) / 1e6])
            };
            items("traceEvents").iter().filter_map(ends).flatten().collect()
        }
        "otlp" => {
            let ends =
                |span: &Span| ["startTimeUnixNano", "endTimeUnixNano"].map(|key| nanos(&span.fields[key]));
            spans(text).iter().flat_map(ends).collect()
        }
        "itf" => items("states").iter().map(|state| nanos(&state["time_ns"]["#bigint"])).collect(),
        "shiviz" => {
            text.lines().step_by(2).map(|line| number(line.split(' ').next().expect("a time"))).collect()
        }
        "mermaid" => {
            let notes = text.lines().filter(|line| line.starts_with("  Note"));
            notes.map(|line| number(line.split(' ').nth(5).expect("a time"))).collect()
        }
        "csv" => text.lines().skip(1).map(|line| number(line.split(',').nth(2).expect("a time"))).collect(),
        "jepsen" => after(":time ", ',').into_iter().map(|ns| ns / 1e9).collect(),
        _ => panic!("{format} has no test of --from"),
    }
}

/// One fault is active at `--from`, and another at `--until`.
#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn every_format_keeps_to_from_and_until() {
    let faults = "faults=[(when: At(\"1s\"), target: One, fault: Pause, lasts: Fixed(\"810ms\")), \
                  (when: At(\"1.9s\"), target: One, fault: Pause, lasts: Fixed(\"1s\"))]";
    let window = ["--from", "1.8s", "--set", faults];
    for scenario in ["raft/healthy", "service/n-plus-one"] {
        for (format, _) in
            scenarios::exports::Format::ALL.into_iter().filter(|(name, _)| *name != "prometheus")
        {
            let more = ["--set", "model.Service.trace_every=Some(1)"];
            let more = if scenario.starts_with("service") { &more[..] } else { &[] };
            let times = times(format, &exported(scenario, format, &[&window[..], more].concat()));
            assert!(!times.is_empty(), "{scenario} {format}");
            let outside = times.iter().find(|at| !(1.8 - 1e-9..=2.0 + 1e-9).contains(*at));
            assert_eq!(outside, None, "{scenario} {format}");
        }
    }
    let text = exported("raft/healthy", "prometheus", &window);
    let counts = text.lines().filter(|line| line.starts_with("squall_operations_total"));
    let count: usize = counts.filter_map(|line| line.rsplit(' ').next()?.parse::<usize>().ok()).sum();
    assert_eq!(count, exported("raft/healthy", "jepsen", &window).matches(":type :invoke").count());
    assert!(count > 0 && !text.contains("squall_metric"), "{text}");
    let reversed = squall(&["export", "raft/healthy", "--format", "csv", "--from", "2s", "--until", "1s"]);
    assert!(code(&reversed) == 2 && err(&reversed).contains("is after --until"), "{}", err(&reversed));
}

/// A message that arrives twice has two arrows, and one that is lost has none.
#[test]
fn perfetto_has_an_arrow_for_each_delivery() {
    let link = ["--set", "network.link.duplicate=0.3", "--set", "network.link.loss=0.1"];
    let text = exported("raft/healthy", "perfetto", &link);
    let deliveries = exported("raft/healthy", "csv", &link).matches(",message,").count();
    assert!(deliveries > 100);
    assert_eq!(text.matches(r#""ph":"f""#).count(), deliveries);
}

/// When the first bytes of a large export arrive, the process must hold neither the whole document nor the trace in
/// memory.
#[cfg(target_os = "linux")]
#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn exports_stream() {
    use std::io::Read;
    use std::process::{Command, Stdio};

    // The process blocks on the full pipe, so it stays alive while its peak memory is read.
    let peak_kb = |format: &str| {
        let mut child = Command::new(env!("CARGO_BIN_EXE_squall"))
            .args([
                "export",
                "service/checkout-during-failover",
                "--set",
                "run.duration=120s",
                "--format",
                format,
            ])
            .stdout(Stdio::piped())
            .spawn()
            .expect("squall runs");
        child.stdout.as_mut().expect("a pipe").read_exact(&mut [0; 1 << 20]).expect("a long document");
        let status = std::fs::read_to_string(format!("/proc/{}/status", child.id())).expect("a status");
        child.kill().and_then(|()| child.wait()).expect("it ends");
        let peak = status.lines().find_map(|line| line.strip_prefix("VmHWM:")).expect("a peak");
        peak.trim_end_matches("kB").trim().parse::<u64>().expect("a number")
    };
    // The `jepsen` export is the baseline for memory use, because it needs only the record. The other formats produce
    // documents of 2 to 35 MB.
    let record = peak_kb("jepsen");
    for format in ["perfetto", "otlp", "shiviz", "csv"] {
        let peak = peak_kb(format);
        assert!(peak < record + 8_000, "{format}: {peak} kB, and the record alone {record} kB");
    }
}

/// Each event increments its host's vector clock entry by one, and no entry decreases.
#[test]
fn shiviz_has_vector_clocks() {
    let text = exported("raft/minority-partition", "shiviz", &[]);
    let lines: Vec<&str> = text.lines().collect();
    let mut clocks: BTreeMap<&str, BTreeMap<String, u64>> = BTreeMap::new();
    let mut has_learned = false;
    for event in lines.chunks(2) {
        let (host, clock) = event[1].split_once(' ').expect("a host and its clock");
        let clock: BTreeMap<String, u64> = serde_json::from_str(clock).expect("a clock");
        let before = clocks.entry(host).or_default();
        assert_eq!(clock[host], before.get(host).copied().unwrap_or(0) + 1, "{event:?}");
        assert!(before.iter().all(|(other, count)| clock[other] >= *count), "{event:?}");
        has_learned |= clock.len() > 1;
        *before = clock;
    }
    assert!(has_learned && lines.len() > 1_000);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn mermaid_fits_and_says_what_it_left_out() {
    let arguments = ["export", "raft/leader-crash", "--format", "mermaid"];
    let output = squall(&arguments);
    let text = out(&output);
    assert!(text.starts_with("sequenceDiagram\n") && text.chars().count() <= 50_000);
    assert!(err(&output).contains("the diagram shows 0.000000 s to "), "{}", err(&output));
    let reason = squall(&["export", "raft/local-reads", "--format", "mermaid"]);
    assert!(err(&reason).contains("what led to the result of a failed check"), "{}", err(&reason));
    assert!((100..2_000).contains(&out(&reason).lines().count()), "{}", out(&reason));
    assert!(!text.contains([';', '#']), "these end a statement");
}

#[test]
fn itf_has_a_state_for_each_change() {
    let document: Value = serde_json::from_str(&exported("raft/leader-crash", "itf", &[])).expect("JSON");
    let states = document["states"].as_array().expect("states");
    let last = states.last().expect("a state");
    assert_eq!(last["#meta"]["index"].as_u64(), Some(states.len() as u64 - 1));
    let leads = |pair: &Value| pair[1] == "leader";
    assert!(last["role"]["#map"].as_array().expect("a map").iter().any(leads), "{last}");
}

#[test]
fn prometheus_has_seconds_and_a_histogram_that_grows() {
    let text = exported("raft/healthy", "prometheus", &[]);
    let value =
        |line: &str| line.rsplit_once(' ').and_then(|(_, value)| value.parse::<f64>().ok()).expect("a value");
    let buckets: Vec<f64> = text.lines().filter(|line| line.contains("_bucket{")).map(value).collect();
    assert!(buckets.len() > 10 && buckets.windows(2).all(|pair| pair[0] <= pair[1]), "{buckets:?}");
    let count =
        text.lines().find(|line| line.starts_with("squall_operation_duration_seconds_count")).map(value);
    assert_eq!(count.as_ref(), buckets.last());
}

#[test]
fn a_table_and_a_history_are_of_the_same_run() {
    let table = exported("solo/restart", "csv", &[]);
    assert!(table.starts_with("id,cause,time_s,who,what,peer,text\n1,,"), "{}", &table[..80]);
    let file = folder("exported").join("history.edn");
    let path = file.to_str().expect("a path");
    exported("solo/restart", "jepsen", &["--out", path]);
    let judged = json(&squall(&["check", path, "--model", "key-value", "--json"]));
    assert_eq!(judged["verdict"], "pass", "{judged}");
    let odd = squall(&["export", "solo/restart", "--format", "perfeto"]);
    assert!(code(&odd) == 2 && err(&odd).contains("perfetto"), "{}", err(&odd));
}
