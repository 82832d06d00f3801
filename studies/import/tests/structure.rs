//! Tests that the order, branching, repetition and failure of calls become the right steps.

use serde_json::{Value, json};

use crate::common::{Parent, Traces, exponential, scenario, service, summary};

/// Imports 200 requests to `front` that take 100 ms. `calls` gets the request's index, its span and its start.
fn steps(calls: impl Fn(&mut Traces, usize, &Parent, f64)) -> Value {
    let mut traces = Traces::default();
    for index in 0..200 {
        let start = 1000.0 * index as f64;
        let front = traces.root("front", (start, start + 100.0));
        calls(&mut traces, index, &front, start);
    }
    service(&traces.import(), "front")["steps"].clone()
}

fn call(to: &str) -> Value {
    json!({ "Call": { "to": to } })
}

#[test]
fn parallel_calls_take_their_union_from_the_own_time() {
    let found = steps(|traces, _, front, at| {
        traces.call(front, "a", (at + 10.0, at + 70.0));
        traces.call(front, "b", (at + 10.0, at + 30.0));
        traces.call(front, "c", (at + 30.0, at + 60.0));
        traces.call(front, "d", (at + 75.0, at + 100.0));
    });
    let parallel = json!({ "Parallel": [[call("b"), call("c")], [call("a")]] });
    assert_eq!(found, json!([{ "Work": "10ms" }, parallel, { "Work": "5ms" }, call("d")]));
}

#[test]
fn calls_that_exclude_each_other_are_one_choice() {
    let found = steps(|traces, index, front, at| {
        _ = traces.call(front, if index % 4 == 0 { "a" } else { "b" }, (at, at + 100.0))
    });
    assert_eq!(found, json!([{ "OneOf": [[25, [call("a")]], [75, [call("b")]]] }]));
}

#[test]
fn calls_that_occur_together_share_their_condition() {
    let found = steps(|traces, index, front, at| {
        let is_miss = index % 10 == 0;
        traces.call(front, "cache", (at, at + if is_miss { 10.0 } else { 100.0 }));
        if is_miss {
            traces.call(front, "db", (at + 10.0, at + 90.0));
            traces.call(front, "cache", (at + 90.0, at + 100.0));
        }
    });
    assert_eq!(found, json!([call("cache"), { "Maybe": ["10%", [call("db"), call("cache")]] }]));
}

#[test]
fn loops_and_fan_outs_keep_their_counts() {
    let looped = steps(|traces, _, front, at| {
        for round in 0..10 {
            let at = at + 10.0 * f64::from(round);
            traces.call(front, "a", (at, at + 5.0));
            traces.call(front, "b", (at + 5.0, at + 10.0));
        }
    });
    assert_eq!(looped, json!(["a", "b"].map(|to| json!({ "Repeat": { "times": 10, "steps": [call(to)] } }))));
    let spread =
        steps(|traces, _, front, at| (0..5).for_each(|_| _ = traces.call(front, "a", (at, at + 100.0))));
    assert_eq!(spread, json!([{ "Spread": { "copies": 5, "call": { "to": "a" } } }]));
}

#[test]
fn a_call_after_a_timeout_is_a_retry() {
    let found = steps(|traces, index, front, at| {
        if index % 5 == 0 {
            let client = traces.span(Some(front), "front", "CLIENT", (at, at + 60.0));
            traces.fail(1);
            traces.span(Some(&client), "a", "SERVER", (at, at + 500.0));
        }
        let start = if index % 5 == 0 { at + 70.0 } else { at };
        traces.call(front, "a", (start, start + 30.0));
    });
    let policies =
        json!([{ "Retry": { "attempts": 2, "backoff": { "Fixed": "10ms" } } }, { "Timeout": "60ms" }]);
    assert_eq!(found[0], json!({ "Call": { "to": "a", "policies": policies } }));
}

#[test]
fn an_error_counts_where_it_arises() {
    let mut traces = Traces::default();
    for index in 0..200 {
        let (at, fails) = (1000.0 * f64::from(index), index % 10 == 0);
        let front = traces.root("front", (at, at + if fails { 10.0 } else { 20.0 }));
        traces.call(&front, "a", (at, at + 10.0));
        if fails {
            traces.fail(3);
        } else {
            traces.call(&front, "b", (at + 10.0, at + 20.0));
            traces.fail(if index % 10 == 1 { 2 } else { 0 });
        }
    }
    let imported = traces.import();
    assert_eq!(
        service(&imported, "front")["steps"],
        json!([call("a"), { "Call": { "to": "b", "optional": true } }])
    );
    assert_eq!(service(&imported, "a")["steps"], json!([{ "Work": "10ms" }, { "Fail": "10%" }]));
}

#[test]
fn nobody_waits_for_a_call_that_outlives_its_request_or_for_a_message() {
    let found = steps(|traces, _, front, at| _ = traces.call(front, "a", (at + 90.0, at + 400.0)));
    assert_eq!(found, json!([{ "Work": "90ms" }, { "Async": [call("a")] }, { "Work": "10ms" }]));
    let mut traces = Traces::default();
    let front = traces.root("front", (0.0, 10.0));
    let producer = traces.span(Some(&front), "front", "PRODUCER", (10.0, 10.0));
    traces.spans[1]["tags"] = json!({ "messaging.destination.name": "orders" });
    traces.span(Some(&producer), "mail", "CONSUMER", (50.0, 90.0));
    let graph = &scenario(&traces.import())["model"]["Service"];
    assert_eq!(graph["services"]["front"]["steps"][1], json!({ "Publish": { "to": "orders" } }));
    assert_eq!(graph["topics"]["orders"]["subscriptions"][0]["deliver"]["to"], "mail");
}

#[test]
fn skewed_clocks_without_kinds_change_no_step() {
    let skewed = |skew: f64| {
        steps(|traces, _, front, at| _ = traces.span(Some(front), "a", "", (at + skew, at + 100.0 + skew)))
    };
    for skew in [0.0, -40.0, -3.6e6, 3.6e6] {
        assert_eq!(skewed(skew), json!([call("a")]), "{skew}");
    }
}

#[test]
fn spans_whose_roots_are_all_missing_are_load() {
    let mut traces = Traces::default();
    for index in 0..100 {
        let gateway = traces.root("gateway", (0.0, 0.0));
        traces.call(&gateway, "api", (100.0 * f64::from(index), 100.0 * f64::from(index) + 5.0));
    }
    traces.spans.retain(|span| span["localEndpoint"]["serviceName"] == "api");
    let imported = traces.import();
    assert_eq!(imported.traces.as_ref().unwrap().orphans, 100);
    assert_eq!(scenario(&imported)["load"], json!({ "api": "10/s" }));
    assert_eq!(summary(&imported, "api").work_ms, Some(5.0));
}

#[test]
fn requests_that_are_slow_in_all_services_stay_so() {
    let steps_of_a = |other_half: usize| {
        let mut traces = Traces::default();
        for index in 0..400 {
            let (at, time) = (1000.0 * index as f64, |is_heavy: bool| if is_heavy { 40.0 } else { 2.0 });
            let (a, b) = (time(index % 2 == 0), time((index / other_half).is_multiple_of(2)));
            let front = traces.root("front", (at, at + a + b));
            traces.call(&front, "a", (at, at + a));
            traces.call(&front, "b", (at + a, at + a + b));
        }
        service(&traces.import(), "a")["steps"][0].clone()
    };
    let halves = json!({ "shares": [["0s", "50%"]], "on": [{ "Work": "40ms" }], "off": [{ "Work": "2ms" }] });
    assert_eq!(steps_of_a(1), json!({ "Flag": halves }));
    assert_eq!(steps_of_a(2), json!({ "Work": { "Mixture": [[50, "2ms"], [50, "40ms"]] } }));
}

#[test]
fn names_stay_text() {
    let names =
        ["no", "1e3", "a: b # c", "x\nworkers: 1", "\"q\" \\ \u{1b}[31m", "{[é]}", "&a *b", "\u{2028}\u{85}"];
    let mut traces = Traces::default();
    for name in names {
        let front = traces.root("front", (0.0, 1.0));
        traces.spans.last_mut().unwrap()["name"] = name.into();
        traces.call(&front, name, (0.0, 1.0));
    }
    let imported = traces.import();
    for name in names {
        assert_eq!(service(&imported, "front")["routes"][name], json!([call(name)]));
        assert_eq!(service(&imported, name)["steps"], json!([{ "Work": "1ms" }]));
    }
    assert!(!imported.text.contains(['\u{1b}', '\u{2028}', '\u{85}']));
}

#[test]
fn a_call_that_follows_only_failures_is_a_fallback() {
    let found = steps(|traces, index, front, at| {
        let fails = index % 5 == 0;
        traces.call(front, "primary", (at, at + if fails { 50.0 } else { 100.0 }));
        if fails {
            traces.fail(2);
            traces.call(front, "backup", (at + 50.0, at + 100.0));
        }
    });
    assert_eq!(found, json!([{ "Try": { "steps": [call("primary")], "otherwise": [call("backup")] } }]));
}

#[test]
fn each_caller_of_a_database_keeps_its_own_time() {
    let mut traces = Traces::default();
    for (service, time) in [("item", 2.0), ("report", 100.0)] {
        let root = traces.root(service, (0.0, time));
        traces.span(Some(&root), service, "CLIENT", (0.0, time));
        traces.spans.last_mut().unwrap()["tags"] = json!({ "db.system": "postgresql" });
    }
    let routes =
        json!({ "get from item/get": [{ "Work": "2ms" }], "get from report/get": [{ "Work": "100ms" }] });
    assert_eq!(service(&traces.import(), "postgresql")["routes"], routes);
}

#[test]
fn a_consumer_in_a_trace_of_its_own_subscribes_to_its_topic() {
    let mut traces = Traces::default();
    let front = traces.root("front", (0.0, 10.0));
    traces.span(Some(&front), "front", "PRODUCER", (5.0, 6.0));
    traces.root("mail", (50.0, 90.0));
    traces.spans[2]["kind"] = "CONSUMER".into();
    traces.spans[1..]
        .iter_mut()
        .for_each(|span| span["tags"] = json!({ "messaging.destination.name": "orders" }));
    let found = scenario(&traces.import());
    assert_eq!(found["model"]["Service"]["topics"]["orders"]["subscriptions"][0]["deliver"]["to"], "mail");
    assert_eq!(found["load"], json!({ "front": "1/s" }));
}

#[test]
fn instances_count_while_they_live_and_show_their_balancer() {
    let import = |instance: fn(usize) -> usize| {
        let mut traces = Traces::default();
        for index in 0..600 {
            let at = 10.0 * index as f64;
            let front = traces.root("front", (at, at + 5.0));
            traces.call(&front, "api", (at, at + 5.0));
            traces.spans.last_mut().unwrap()["localEndpoint"]["ipv4"] =
                format!("10.0.0.{}", instance(index)).into();
        }
        let imported = traces.import();
        (
            summary(&imported, "api").instances,
            service(&imported, "front")["steps"][0]["Call"]["balancer"].clone(),
        )
    };
    assert_eq!(import(|index| index % 3), (3, Value::Null));
    assert_eq!(
        import(|index| exponential(100.0, index, 1) as usize % 3),
        (3, json!({ "algorithm": "Random" }))
    );
    assert_eq!(import(|index| index / 200), (1, Value::Null));
}
