//! Tests of the spans of Istio's sidecars, and of their connections.

use serde_json::{Value, json};

use crate::common::{Parent, Traces, import, service, summary};
use crate::manifests::{deployment, traces};

/// The parts of a call from `web` to `api`, from the outside in. A name with a namespace is a sidecar's.
const CHAIN: [(&str, &str); 6] = [
    ("web.shop", "SERVER"),
    ("web", "SERVER"),
    ("web", "CLIENT"),
    ("web.shop", "CLIENT"),
    ("api.shop", "SERVER"),
    ("api", "SERVER"),
];

/// Adds a trace with these `parts` of the chain. Each lasts 2 ms less than the one before it.
fn add(traces: &mut Traces, at: f64, parts: &[usize]) {
    let mut parent: Option<Parent> = None;
    for &part in parts {
        let ((name, kind), times) = (CHAIN[part], (at + part as f64, at + 20.0 - part as f64));
        parent = Some(match &parent {
            Some(parent) => traces.span(Some(parent), name, kind, times),
            None => traces.root(name, times),
        });
        if let Some((application, _)) = name.split_once('.') {
            traces.spans.last_mut().unwrap()["tags"] = json!({ "istio.canonical_service": application });
        }
    }
}

#[test]
fn a_sidecar_belongs_to_its_application() {
    for (parts, names, delay) in [
        (&[0, 1, 2, 3, 4, 5][..], ["web", "api"], "6ms"),
        // The application has no client span.
        (&[0, 1, 3, 4, 5], ["web", "api"], "4ms"),
        (&[0, 1, 2, 3, 4], ["web", "api.shop"], "4ms"),
        (&[0, 3, 4], ["web.shop", "api.shop"], "2ms"),
    ] {
        let mut traces = Traces::default();
        (0..20).for_each(|index| add(&mut traces, 100.0 * f64::from(index), parts));
        let imported = traces.import();
        assert_eq!(
            Vec::from_iter(imported.services.iter().map(|service| service.name.as_str())),
            names,
            "{parts:?}"
        );
        let steps = service(&imported, names[0])["steps"].clone();
        let call = steps.as_array().unwrap().iter().find_map(|step| step.get("Call")).unwrap();
        assert_eq!([&call["to"], &call["delay"]], [names[1], delay], "{parts:?}");
        let counts = imported.traces.unwrap();
        assert_eq!([counts.spans, counts.used], [20 * parts.len() as u64; 2]);
    }
}

#[test]
fn a_call_that_ends_at_the_sidecar_is_a_call_to_its_application() {
    let mut traces = Traces::default();
    for index in 0..20 {
        add(
            &mut traces,
            100.0 * f64::from(index),
            if index < 3 { &[0, 1, 2, 3, 4] } else { &[0, 1, 2, 3, 4, 5] },
        );
    }
    assert_eq!(summary(&traces.import(), "web").calls, ["api"]);
}

#[test]
fn a_sidecar_supplies_what_the_spans_of_its_application_lack() {
    let mut traces = Traces::default();
    for at in (0..20).map(|index| 100.0 * f64::from(index)) {
        // The application has no server span, and its client span names no peer.
        add(&mut traces, at, &[0, 2, 3]);
        traces.spans.last_mut().unwrap()["remoteEndpoint"] = json!({ "serviceName": "pay" });
    }
    let imported = traces.import();
    let web = summary(&imported, "web");
    assert_eq!(
        (&web.calls[..], web.work_ms, imported.services.len()),
        (&["pay".to_owned()][..], Some(4.0), 2)
    );
}

#[test]
fn calls_by_http2_share_their_connections() {
    let mut grpc: Vec<Value> = serde_json::from_str(&traces()).unwrap();
    grpc.iter_mut().for_each(|span| span["tags"] = json!({ "rpc.system": "grpc" }));
    let unlimited = u32::MAX;
    for (traces, port, http, limits) in [
        (traces(), "http", "", [2, 1]),
        (traces(), "grpc-api", "", [unlimited, unlimited]),
        (json!(grpc).to_string(), "", "", [unlimited, unlimited]),
        (traces(), "http", "h2UpgradePolicy: UPGRADE", [unlimited, unlimited]),
        (traces(), "http2", "maxConcurrentStreams: 5", [10, 1]),
    ] {
        let ports = format!("spec: {{ports: [{{name: '{port}', port: 80}}], selector");
        let pods = deployment("api", "v1", "1", "").replace("spec: {selector", &ports);
        let rule = format!(
            "{{apiVersion: networking.istio.io/v1, kind: DestinationRule, spec: {{host: api, trafficPolicy: \
             {{connectionPool: {{tcp: {{maxConnections: 2}}, http: {{http1MaxPendingRequests: 1, {http}}}}}}}}}}}"
        );
        let front = service(&import(&[&traces, &pods, &rule]).unwrap(), "front");
        let sidecar = &front["steps"][0]["Call"]["sidecar"];
        assert_eq!([&sidecar["max_connections"], &sidecar["max_pending_requests"]], limits, "{port}, {http}");
    }
}
