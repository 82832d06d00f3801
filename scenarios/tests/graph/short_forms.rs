//! Tests of the short forms of a scenario file: each must be the same scenario as its long form.

use scenarios::catalog::field_paths::of_scenario;
use scenarios::format::capsule::Capsule;
use scenarios::format::validated::ValidScenario;
use scenarios::runner::{RunOptions, run};
use sim_core::{Load, Routing, SimDuration};

const SHORT: &str = r#"(
    model: Service(services: {
        "api": (workers: 8, steps: [Work("1ms")], routes: {"buy": [Work("2ms")]}),
        "admin": (workers: 1, steps: [Work("1ms")]),
    }),
    load: {
        "api": "170/s",
        "api/buy": (rate: "5/s", keys: 10, start: "100ms"),
    },
    run: (duration: "1s"),
)"#;

const LONG: &str = r#"(
    description: "",
    model: Service(users: (calls: [(to: "api"), (to: "api", route: "buy")]), services: {
        "api": (workers: 8, steps: [Work("1ms")], routes: {"buy": [Work("2ms")]}),
        "admin": (workers: 1, steps: [Work("1ms")]),
    }),
    cluster: (nodes: 3),
    network: (link: (latency: LogNormal(median: "250us", sigma: 0.4))),
    clients: [
        (count: 1, load: Open(rate: "170/s"), workload: (operations: [(Invoke(0), 1)], keys: 0), routing: Node(0),
            retry: (timeout: "1000s", attempts: 1)),
        (count: 1, load: Open(rate: "5/s"), workload: (operations: [(Invoke(1), 1)], keys: 10), routing: Node(0),
            retry: (timeout: "1000s", attempts: 1), start: "100ms"),
    ],
    run: (duration: "1s"),
    checks: [],
)"#;

const LOG: &str = r#"(
    model: PartitionedLog(brokers: 4, groups: [(name: "billing", members: 2)]),
    clients: [(count: 1, load: Open(rate: "5/s"), workload: (operations: [(Append, 1)], keys: 1), routing: Local)],
    run: (duration: "1s"),
)"#;

fn parse(text: &str, set: &[&str]) -> Result<ValidScenario, String> {
    let set: Vec<String> = set.iter().map(ToString::to_string).collect();
    ValidScenario::parse("test.ron", text, &set).map_err(|error| error.to_string())
}

fn valid(text: &str, set: &[&str]) -> ValidScenario {
    parse(text, set).unwrap_or_else(|error| panic!("{set:?}: {error}"))
}

#[test]
fn an_override_of_the_short_form_equals_that_of_the_long_form() {
    let timeout = r#"policies=[Timeout("1s")]"#;
    let [first, second] = [0, 1].map(|i| format!("model.users.calls[{i}].{timeout}"));
    let cases: [(&[&str], &[&str]); 9] = [
        (&[], &[]),
        (&["load.api=300/s"], &["clients[0].load.rate=300/s"]),
        (&["load.api/buy=1/s"], &["clients[1].load.rate=1/s"]),
        (
            &["load.api.keys=7", "load.api.timeout=1s"],
            &["clients[0].mix.keys=7", "clients[0].retry.timeout=1s"],
        ),
        (&[r#"load.api/buy=Closed(think: "1s")"#], &[r#"clients[1].load=Closed(think: "1s")"#]),
        (&[r#"load.api.pattern=Replay(["1ms"])"#, "load.api.rate=9/s"], &["clients[0].load.rate=9/s"]),
        (&["model.services.api.instances=3"], &["model.services.api.instances=3", "cluster.nodes=5"]),
        // The second override addresses a field of an omitted default.
        (
            &["load.api=9/s", "cluster.processor.message.Fixed=1ms"],
            &["clients[0].load.rate=9/s", "cluster.processor=(message: 1ms)"],
        ),
        // A route inherits the policies of the call to its service.
        (&[&first], &[&first, &second]),
    ];
    for (short, long) in cases {
        assert_eq!(valid(SHORT, short).scenario.to_text(), valid(LONG, long).scenario.to_text(), "{short:?}");
    }
}

#[test]
fn long_paths_apply_to_a_short_file() {
    for set in [
        "clients[0].load.Open.rate=300/s",
        "clients[1].mix.keys=3",
        "clients[0].retry.attempts=2",
        "clients=[]",
        "cluster.nodes=3",
        "network.link.loss=1%",
        "network.draws=PerLink",
        "checks+=Invariants",
    ] {
        assert_eq!(valid(SHORT, &[set]).hash, valid(LONG, &[set]).hash, "{set}");
    }
}

#[test]
fn the_load_follows_a_call_that_an_override_redirects() {
    let set = [r#"model.Service.users.calls[0].to="admin""#];
    assert_eq!(valid(SHORT, &set).scenario.to_text(), valid(LONG, &set).scenario.to_text());
}

#[test]
fn clients_wait_for_a_reply_until_the_run_ends() {
    let set =
        ["load={\"admin\": Replay([\"1s\"])}", "model.services.admin.steps=[Work(1h)]", "run.duration=2h"];
    let entries = run(&valid(SHORT, &set), 1, &RunOptions::default()).record.history.entries;
    assert_eq!(entries.iter().filter(|entry| entry.is_ok()).count(), 1);
}

#[test]
fn user_nodes_share_the_load_in_their_own_zones() {
    let topology = r#"network=(topology: (regions: {"eu": ["a", "b"]}, within_zone: (latency: "1ms"),
        between_regions: (latency: "9ms"), rtt: []))"#;
    let groups = |load| {
        let set = [load, topology, "model.users.nodes=2", r#"model.users.zones=["eu/b", "eu/a"]"#];
        valid(SHORT, &set).scenario.clients
    };
    let open = groups(r#"load={"api": "100/s"}"#);
    let seen: Vec<_> = open.iter().map(|group| (group.routing, group.zone.as_deref())).collect();
    assert_eq!(seen, [(Routing::Node(0), Some("eu/b")), (Routing::Node(1), Some("eu/a"))]);
    assert!(open.iter().all(|group| matches!(group.load, Load::Open { rate, .. } if rate.get() == 50.0)));
    let curve = groups(r#"load={"api": Curve(points: [("0s", 10)])}"#);
    assert!(matches!(&curve[1].load, Load::Curve { points, .. } if points == &[(SimDuration::ZERO, 5.0)]));
    let closed = groups(r#"load={"api": (pattern: Closed(think: "1s"), count: 5)}"#);
    assert_eq!(closed.iter().map(|group| group.count).collect::<Vec<_>>(), [3, 2]);
}

#[test]
fn an_error_points_at_the_short_form() {
    for (from, to, place, says) in [
        (r#""api": "170/s""#, r#""apj": "170/s""#, ":7:9", "field: load.apj"),
        ("api/buy", "api/by", ":8:9", "no route \"by\""),
        ("170/s", "170ms", ":7:16", "field: load.api.rate"),
        ("170/s", "1e10/s", ":7:16", "field: load.api.rate"),
        ("keys: 10", "kesy: 10", ":8:34", "did you mean `keys`?"),
        ("keys: 10", "stop: \"1ms\"", ":8:40", "field: load.api/buy.stop"),
        ("keys: 10", "pattern: Replay([])", ":8:43", "set only one"),
        ("rate: \"5/s\", ", "", ":8:20", "requires a `rate`"),
        ("load:", "laod:", ":6:5", "did you mean `load`?"),
    ] {
        let error = parse(&SHORT.replace(from, to), &[]).expect_err(to);
        assert!(error.contains(&format!("test.ron{place}\n")) && error.contains(says), "{to}: {error}");
    }
    for (text, set, says) in [
        (LONG, "load.api=1/s", "no `load` to change"),
        (
            SHORT,
            "model.users.calls=[(to: \"api\", policies: 3)]",
            "field: model.Service.users.calls[0].policies",
        ),
        (SHORT, "load=5/s", "expected traffic by entry point"),
        (LOG, r#"load={"n": "1/s"}"#, "has no entry points"),
        (LOG, "model.brokers=0", "field: model.PartitionedLog.brokers"),
        (LOG, "model.brokres=5", "did you mean `brokers`?"),
        (&LOG.replace("run:", "cluster: (nodes: 9), run:"), "seed=1", "this model has 8 nodes"),
    ] {
        let error = parse(text, &[set]).expect_err(set);
        assert!(error.contains(says), "{set}: {error}");
    }
}

#[test]
fn the_size_of_a_log_follows_its_settings() {
    let cases: [(&[&str], u32); 7] = [
        (&[], 8),
        (&["model.brokers=5"], 9),
        (&["model.groups[0].members=5"], 11),
        (&["model=PartitionedLog()"], 6),
        (&["model.brokers=5", "cluster.nodes=12"], 12),
        (&["cluster.nodes=12", "model.brokers=5"], 9),
        (&["cluster.disk.sync.Fixed=1ms", "model.groups[0].members=5"], 11),
    ];
    for (set, nodes) in cases {
        let scenario = valid(LOG, set).scenario;
        let application = Routing::LocalFrom(nodes - 1);
        assert_eq!((scenario.cluster.nodes, scenario.clients[0].routing), (nodes, application), "{set:?}");
    }
}

#[test]
fn a_count_is_the_size_of_the_models_group() {
    for (model, last, beyond) in [
        ("Kafka()", "n2", "n3"),
        ("TaskQueue(brokers: 5)", "n4", "n5"),
        ("Chain(servers: 4)", "n3", "n4"),
        ("Sentinel(servers: 2)", "n1", "n2"),
        ("Replication(databases: 4, sentinels: 3, fencing: None)", "n3", "n4"),
        ("Patroni", "n2", "n3"),
        ("LockService(workers: 4, servers: 3, fencing: false)", "worker3", "worker4"),
        ("Transactions()", "n0", "n1"),
        ("Pbft(f: 2, libraries: 2)", "library1", "library2"),
    ] {
        let pausing = |node| {
            let fault = format!(r#"(when: At("0s"), target: Nodes(["{node}"]), fault: Pause)"#);
            parse(&format!(r#"(model: {model}, faults: [{fault}], run: (duration: "1s"))"#), &[]).map(drop)
        };
        assert_eq!(pausing(last), Ok(()), "{model}");
        assert!(pausing(beyond).is_err(), "{model}");
    }
}

#[test]
fn a_capsule_has_the_short_form_only_if_that_is_the_same_scenario() {
    for (set, is_short) in [("load.api.count=2", true), ("clients[0].retry.attempts=2", false)] {
        let loaded = valid(SHORT, &[set]);
        let text = Capsule { loaded: loaded.clone(), seed: 1, fingerprint: None, check: None, build: None }
            .to_text();
        assert_eq!(text.contains("Invoke"), !is_short, "{text}");
        assert_eq!(Capsule::parse(&text, "capsule").expect("a capsule").loaded.hash, loaded.hash);
    }
}

#[test]
fn the_listed_paths_of_a_short_form_can_be_set() {
    for (text, prefix, expected) in
        [(SHORT, "load", "load.api/buy.keys=10"), (LOG, "model.PartitionedLog.br", "brokers=4")]
    {
        let loaded = valid(text, &[]);
        let fields = of_scenario(&loaded, prefix, true).expect("paths");
        let lines: Vec<String> =
            fields.iter().map(|field| format!("{}={}", field.path, field.value)).collect();
        assert!(lines.iter().any(|line| line.ends_with(expected)), "{lines:?}");
        lines.iter().for_each(|line| assert_eq!(valid(text, &[line]).hash, loaded.hash, "{line}"));
    }
}

#[test]
fn recorded_arrivals_stay_in_the_short_form() {
    let csv = std::env::temp_dir().join(format!("squall-short-{}.csv", std::process::id()));
    std::fs::write(&csv, "0.5\n0.25\n").expect("a file");
    let loaded = valid(
        &SHORT.replace("\"170/s\"", &format!("ReplayCsv(\"{}\")", csv.display())),
        &["load.api.keys=3"],
    );
    std::fs::remove_file(&csv).expect("a file");
    assert_eq!(loaded.scenario.clients[0].load, Load::Replay([250, 500].map(SimDuration::ms).into()));
    assert_eq!(valid(&loaded.text, &["load.api.keys=3"]).hash, loaded.hash);
}
