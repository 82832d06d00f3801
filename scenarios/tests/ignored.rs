//! A setting without effect is an error in new input, and a note in stored data, whose run stays the same.

use scenarios::campaigns::manifest::RunManifest;
use scenarios::format::capsule::Capsule;
use scenarios::format::error::ScenarioError;
use scenarios::format::validated::ValidScenario;
use scenarios::runner::{RunOptions, run};
use scenarios::teaching::{Link, World};

const RAFT: &str = r#"(
    model: Raft(), cluster: (nodes: 3),
    network: (topology: (regions: {"eu": ["a", "b"]}, within_zone: (latency: "1ms"))),
    clients: [(count: 1, load: Open(rate: "20/s"), workload: (operations: [(Read, 1), (Write, 1)], keys: 2), start: "500ms")],
    faults: [(when: Every(gap: "400ms", from: "500ms"), fault: Restart, min_running: 2)],
    run: (duration: "1s"), checks: [Linearizable],
)"#;

const GRAPH: &str = r#"(
    model: Service(
        services: {"web": (workers: 1, steps: [Maybe("50%", [All(calls: [(to: "api")])]), Publish((to: "jobs"))]),
            "api": (workers: 1, instances: 2, steps: [Work("1ms")])},
        topics: {"jobs": (subscriptions: [(deliver: (to: "api"))])},
    ),
    load: {"web": "20/s"}, run: (duration: "1s"),
)"#;

/// A scenario, an override, and the path of the setting that it leaves without effect.
const CASES: &[(&str, &str, &str)] = &[
    (RAFT, "network.link=(latency: 500ms, loss: 60%)", "network.link"),
    (RAFT, "faults[0].duration=100ms", "faults[0].duration"),
    (RAFT, "faults+=(when: At(1s), fault: BitFlips(1), duration: 1s)", "faults[1].duration"),
    (
        RAFT,
        r#"faults+=(when: At(1s), target: Role("leader"), fault: Partition(shape: Halves))"#,
        "faults[1].target",
    ),
    (RAFT, "faults[0].min_running=3", "faults[0].min_running"),
    (RAFT, "cluster.nodes=2", "faults[0].min_running"),
    (RAFT, "faults[0].fault=Loss(5%)", "faults[0].min_running"),
    (RAFT, "faults[0].when.from=601ms", "faults[0].when"),
    (RAFT, "clients[0].start=2s", "clients[0].start"),
    (RAFT, "cluster.processor.overflow=Reject", "cluster.processor.overflow"),
    (
        RAFT,
        r#"clients[0]=(count: 1, load: Open(rate: "5/s"), workload: (operations: [(Read, 1)], keys: 1),
            policies: [RetryBy(params: {"k1": 2, "k2": 3}, decide: ["retry = attempt < k1"]), Timeout(1s)])"#,
        "clients[0].policies[0].params.k2",
    ),
    (RAFT, "model=Patroni(synchronous_mode_strict: true)", "model.Patroni.synchronous_mode_strict"),
    (RAFT, "checks+=Available(0%)", "checks[1]"),
    (RAFT, "checks+=Objective(share: 0%, within: 1ms)", "checks[1]"),
    (RAFT, "checks+=Latency(share: 99%, below: 2s)", "checks[1]"),
    (RAFT, "checks+=Commits(2s)", "checks[1]"),
    (RAFT, "checks+=Share(from: 0s, until: 500ms, min: 9%)", "checks[1]"),
    (RAFT, "checks+=Share(from: 0s, until: 1s, min: 0%)", "checks[1]"),
    (RAFT, r#"checks+=Metric("error_rate", 0, 5)"#, "checks[1]"),
    (RAFT, r#"checks+=Metric("availability", 99, 100)"#, "checks[1]"),
    (RAFT, r#"checks+=Metric("operations", 0.2, 0.8)"#, "checks[1]"),
    (RAFT, r#"checks+=Metric("latency_ms_p99", 0, 50000)"#, "checks[1]"),
    (RAFT, "faults[0].until=Boots", "faults[0].until"),
    (GRAPH, "cluster.disk=(sync: 50ms)", "cluster.disk"),
    (GRAPH, "model.services.web.steps[1].route=fast", r#"model.Service.services["web"].steps[1].route"#),
    (
        GRAPH,
        r#"web->api.balance_by=(params: {"k": 1}, decide: ["score = 1"])"#,
        r#"model.Service.services["web"].steps[0][1][0].calls[0].balance_by.params.k"#,
    ),
    (
        GRAPH,
        r#"api.admit_by=(params: {"k": 1}, decide: ["admit = 1"])"#,
        r#"model.Service.services["api"].admit_by.params.k"#,
    ),
];

fn lines(set: &[&str]) -> Vec<String> {
    set.iter().map(ToString::to_string).collect()
}

fn parse(text: &str, set: &[&str]) -> Result<ValidScenario, ScenarioError> {
    ValidScenario::parse("a.ron", text, &lines(set))
}

/// Returns the file and the field of an error.
#[track_caller]
fn refusal(result: Result<ValidScenario, ScenarioError>) -> (String, String) {
    match result {
        Err(ScenarioError::Invalid(error)) => (error.file, error.path),
        other => panic!("expected a diagnostic, found {:?}", other.map(|loaded| loaded.notes)),
    }
}

/// Returns a capsule as an earlier release wrote it, and the scenario with the setting in it.
fn saved(text: &str, line: &str) -> (String, ValidScenario) {
    let document =
        scenarios::format::teaching::scenario_document("a.ron", text, &lines(&[line])).expect(line);
    let mut scenario: scenarios::format::schema::Scenario = document.read().expect(line);
    scenario.cluster.nodes =
        ValidScenario::stored("a.ron", text, &lines(&[line])).expect(line).scenario.cluster.nodes;
    let loaded = ValidScenario::bare(scenario);
    (
        Capsule { loaded: loaded.clone(), seed: 1, fingerprint: None, check: None, build: None }.to_text(),
        loaded,
    )
}

#[test]
fn new_input_is_refused_at_the_setting() {
    for (text, line, path) in CASES {
        assert!(refusal(parse(text, &[line])).1.starts_with(path), "{line}");
        assert!(refusal(parse(text, &[]).expect(line).with(&lines(&[line]))).1.starts_with(path), "{line}");
        let file = saved(text, line).1.scenario.to_text();
        assert_eq!(refusal(parse(&file, &[])), ("a.ron".into(), path.to_string()), "{line}");
    }
}

#[test]
fn a_capsule_drops_the_setting_and_repeats_its_run() {
    let fingerprint = |loaded: &ValidScenario| run(loaded, 1, &RunOptions::default()).record.fingerprint;
    for (text, line, path) in CASES {
        let (capsule, original) = saved(text, line);
        let opened = Capsule::parse(&capsule, "a.capsule").expect(line).loaded;
        assert!(
            opened.notes.len() == 1 && opened.notes[0].starts_with(&format!("dropped {path}: ")),
            "{:?}",
            opened.notes
        );
        assert_eq!(opened.hash, original.scenario.hash(), "{line}");
        assert_eq!(fingerprint(&opened), fingerprint(&original), "{line}");
        assert_eq!(opened.with(&lines(&["seed=2"])).expect(line).notes, opened.notes);
    }
}

#[test]
fn a_dropped_setting_is_gone_and_cannot_be_changed() {
    let set = lines(&[
        "network.link.loss=60%",
        "checks+=Available(0%)",
        "checks+=Invariants",
        "checks+=Commits(2s)",
    ]);
    let stored = ValidScenario::stored("a.ron", RAFT, &set).expect("stored data");
    assert_eq!(stored.scenario, parse(RAFT, &["checks+=Invariants"]).expect("a scenario").scenario);
    assert_eq!(refusal(stored.with(&lines(&["network.link.loss=1%"]))).1, "network.link.loss");
    assert_eq!(refusal(stored.with(&lines(&["checks[3]=Commits(3s)"]))).1, "checks[3]");
    let mut manifest = RunManifest::default();
    manifest.insert(&stored);
    let again = manifest.scenario(&stored.hash).expect("stored data");
    assert_eq!((again.hash, again.notes), (stored.hash, stored.notes));
}

#[test]
fn a_value_that_equals_the_default_is_refused_too() {
    assert_eq!(
        refusal(parse(RAFT, &["network.link.latency=0s"])),
        ("--set".into(), "network.link.latency".into())
    );
    let usual = r#"network: (link: (latency: LogNormal(median: "250us", sigma: 0.4)), "#;
    assert_eq!(refusal(parse(&RAFT.replace("network: (", usual), &[])).1, "network.link");
}

#[test]
fn a_link_is_stored_data_but_an_edit_in_the_page_is_not() {
    let link = Link::parse("a.html#scenario=raft/healthy&set=checks%2B%3DObjective(share:0,within:1s)")
        .expect("a link");
    assert!(link.load(None, &[]).expect("stored data").notes.concat().contains("dropped checks["));
    assert!(link.load(None, &lines(&["cluster.processor.overflow=Reject"])).is_err());

    let world =
        |text: &str, opened| World { name: "a.ron".into(), text: text.into(), opened, ..World::default() };
    let edited = RAFT.replace("Restart", "Restart, duration: 1s");
    assert!(world(&edited, Some(world(RAFT, None).into())).load().is_err());
    let (loaded, _) = world(&edited, Some(world(&edited, None).into())).load().expect("stored data");
    assert!(loaded.notes[0].starts_with("dropped faults[0].duration"));
}

#[test]
fn sound_uses_are_accepted() {
    let topology = r#"network.topology=(regions: {"eu": []}, within_zone: (latency: 1ms))"#;
    assert!(parse(GRAPH, &[topology]).expect("no link was chosen").notes.is_empty());
    for line in ["faults=swarm", "checks+=Commits(1s)", r#"checks+=Metric("error_rate", 0, 0.05)"#] {
        assert!(parse(RAFT, &[line]).expect(line).notes.is_empty(), "{line}");
    }
    assert!(parse(RAFT, &["faults=rolling-restart", "cluster.nodes=1"]).is_ok());
    // A shorter run switches off what comes later.
    let notes = parse(RAFT, &["run.duration=400ms"]).expect("a short run").notes;
    assert!(
        notes[0].starts_with("dropped clients[0].start") && notes[1].starts_with("dropped faults[0].when")
    );
}

#[test]
fn a_generated_scenario_has_no_setting_without_effect() {
    let generated = ValidScenario::of("found", saved(RAFT, "faults[0].duration=100ms").1.scenario);
    assert_eq!(generated.hash, parse(RAFT, &[]).expect("a scenario").hash);
}

#[test]
fn a_generated_partition_loses_its_target_and_keeps_its_run() {
    let fingerprint =
        |loaded: &ValidScenario, seed| run(loaded, seed, &RunOptions::default()).record.fingerprint;
    for (seed, target) in (1..).zip([r#"Role("leader")"#, r#"Nodes(["n1"])"#, "Minority", "Majority"]) {
        let line = format!(
            "faults=[(when: Every(gap: 200ms), target: {target}, fault: Partition(shape: Halves), duration: 150ms)]"
        );
        let original = saved(RAFT, &line).1;
        let tidy = ValidScenario::of("a", original.scenario.clone());
        assert!(parse(&tidy.text, &[]).is_ok(), "{target}");
        assert_eq!(fingerprint(&tidy, seed), fingerprint(&original, seed), "{target}");
    }
}

#[test]
fn a_handout_is_stored_data() {
    let text = scenarios::format::library::text("puzzle/cap-old-value").expect("a puzzle");
    let text = text.replacen("checks: [", "checks: [Objective(share: 0%, within: 1s), ", 1);
    assert!(parse(&text, &[]).expect("a handout").notes[0].starts_with("dropped checks[0]"));
    assert_eq!(refusal(parse(&text, &["cluster.processor.overflow=Reject"])).1, "cluster.processor.overflow");
}
