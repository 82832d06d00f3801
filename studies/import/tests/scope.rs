//! Tests that a call gets the rules that Istio gives to its caller.

use std::fmt::Write as _;

use serde_json::Value;

use crate::common::{import, service};
use crate::manifests::traces;

const API: &str = "api.shop.svc.cluster.local";

/// Returns the sidecar of the call from `front` in the namespace `edge` to `api` in `shop`.
fn sidecar(rules: &str, pod: &str) -> Value {
    let mut text = String::from(rules);
    for (name, namespace) in [("front", "edge"), ("api", "shop"), ("jobs", "batch")] {
        _ = writeln!(
            text,
            "---\n{{kind: Deployment, metadata: {{name: {name}, namespace: {namespace}}}, \
             spec: {{template: {{metadata: {{labels: {{app: {name}}}}}, spec: {{{pod}}}}}}}}}"
        );
    }
    service(&import(&[&traces(), &text]).unwrap(), "front")["steps"][0]["Call"]["sidecar"].take()
}

fn rule(kind: &str, name: usize, namespace: &str, spec: &str) -> String {
    format!(
        "---\napiVersion: networking.istio.io/v1\nkind: {kind}\nmetadata: {{name: r{name}, namespace: {namespace}}}\nspec: {{{spec}}}\n"
    )
}

/// Checks which DestinationRule applies, counted from 1, in both orders. Each is a namespace, a host and more fields.
#[track_caller]
fn check(rules: &[(&str, &str, &str)], expected: Option<u32>) {
    let mut texts = Vec::from_iter((1..).zip(rules).map(|(number, (namespace, host, more))| {
        let pool = format!("connectionPool: {{tcp: {{maxConnections: {number}}}}}");
        rule(
            "DestinationRule",
            number,
            namespace,
            &format!("host: '{host}', trafficPolicy: {{{pool}}}, {more}"),
        )
    }));
    for _ in 0..2 {
        assert_eq!(sidecar(&texts.concat(), "")["max_connections"], expected.unwrap_or(u32::MAX));
        texts.reverse();
    }
}

#[test]
fn the_callers_namespace_comes_first_then_the_callees_then_the_root() {
    check(&[("shop", API, ""), ("edge", "*.local", "")], Some(2));
    check(&[("istio-system", API, ""), ("shop", "*.local", "")], Some(2));
    check(&[("batch", API, ""), ("istio-system", "*.local", "")], Some(2));
    check(&[("batch", API, "")], None);
}

#[test]
fn the_most_specific_host_of_a_namespace_applies() {
    check(&[("shop", "*.local", ""), ("shop", "*.shop.svc.cluster.local", "")], Some(2));
    check(&[("shop", "*.local", ""), ("shop", "api", ""), ("shop", API, "")], Some(2));
    for host in ["api", "api.shop", "*.edge.svc.cluster.local", "*.com"] {
        check(&[("edge", host, "")], None);
    }
}

#[test]
fn a_rule_reaches_only_the_callers_that_it_selects() {
    check(&[("shop", API, "exportTo: ['.']")], None);
    check(&[("shop", API, "exportTo: [edge]")], Some(1));
    let [front, other] =
        ["front", "other"].map(|app| format!("workloadSelector: {{matchLabels: {{app: {app}}}}}"));
    check(&[("edge", API, ""), ("edge", API, &front)], Some(2));
    check(&[("edge", API, &other), ("edge", API, "")], Some(2));
    check(&[("shop", API, &front)], None);
}

#[test]
fn a_route_needs_an_export_and_a_sidecar() {
    let route = |target: &str| {
        let http = "[{route: [{destination: {host: api}}], timeout: 2s}]";
        rule("VirtualService", 1, "shop", &format!("hosts: [api], exportTo: ['{target}'], http: {http}"))
    };
    assert_eq!(sidecar(&route("*"), "")["timeout"], "2s");
    assert_eq!(sidecar(&route("."), "")["timeout"], "0s");
    assert!(sidecar(&route("*"), "hostNetwork: true").is_null());
}
