//! YAML and JSON give the same scenarios as RON, and the same errors.

use scenarios::format::error::ScenarioError;
use scenarios::format::library;
use scenarios::format::rewrite::Notation;
use scenarios::format::validated::ValidScenario;
use serde_json::json;
use studies::advise::{Requirements, STARTER};

use crate::conversion::{FileKind, convert};

const RON: &str = r#"(
    model: Raft(heartbeat: "40ms"),
    cluster: (nodes: 3),
    clients: [
        (count: 2, load: Open(rate: "10/s"), workload: (operations: [(Read, 3), (Write, 1)], keys: 1000)),
        (count: 1, load: Open(rate: "10/s"), workload: (operations: [(Read, 3), (Write, 1)], keys: 1000)),
    ],
    faults: [(when: At("1s"), fault: Pause, duration: Fixed("150ms")), CrashLoop],
    run: (duration: "2s"),
    checks: [Linearizable, StableLeader(1)],
)"#;

const YAML: &str = "\
model:
  Raft:
    heartbeat: 40ms
cluster: {nodes: 3}
clients:
  - &users
    count: 2
    load: {Open: {rate: 10/s}}
    workload: {operations: {Read: 3, Write: 1}, keys: 1000}
  - <<: *users
    count: 1
faults:
  - when: {At: 1s}
    fault: Pause
    duration: 150ms
  - CrashLoop
run:
  duration: 2s
checks: [Linearizable, StableLeader: 1]
";

fn parse(text: &str, overrides: &[&str]) -> Result<ValidScenario, ScenarioError> {
    ValidScenario::parse("-", text, &Vec::from_iter(overrides.iter().map(ToString::to_string)))
}

fn hash(text: &str, overrides: &[&str]) -> String {
    parse(text, overrides).unwrap_or_else(|reason| panic!("{reason}\n{text}")).hash
}

fn converted(text: &str, notation: Notation) -> String {
    convert(text, "-", notation, Some("schema.json")).unwrap_or_else(|reason| panic!("{reason}\n{text}"))
}

#[test]
fn comparisons_and_requirements_convert_too() {
    for text in library::comparisons().into_iter().filter_map(library::comparison).chain([STARTER]) {
        let yaml = converted(text, Notation::Yaml);
        assert_eq!(FileKind::of(&yaml, "-"), FileKind::of(text, "-"));
        assert_eq!(
            converted(&converted(&converted(&yaml, Notation::Json), Notation::Ron), Notation::Yaml),
            yaml
        );
    }
    let read = |text: &str| Requirements::parse(text, "-", &[]).expect("requirements");
    assert_eq!(read(&converted(STARTER, Notation::Yaml)), read(STARTER));
}

#[test]
fn other_spellings_mean_the_same() {
    for (usual, other) in [
        ("", ""),
        ("keys: 1000", "keys: 1e3"),
        ("keys: 1000", "keys: 1000.0"),
        ("keys: 1000", "keys: 0x3e8"),
        ("{Read: 3, Write: 1}", "[[Read, 3], Write: 1]"),
        ("duration: 150ms", "duration: {Fixed: '0.15 s'}"),
        ("fault: Pause", "fault:\n      Pause:"),
        ("model:", "%YAML 1.2\n---\nx-mine: &a [1]\nseed: ~\ninterventions:\nmodel:"),
        ("StableLeader: 1]\n", "StableLeader: 1]\n---\n"),
    ] {
        assert_eq!(hash(&YAML.replacen(usual, other, 1), &[]), hash(RON, &[]), "{other}");
    }
}

#[test]
fn the_examples_in_the_book_are_valid() {
    let blocks = include_str!("../../../book/src/yaml.md").split("```yaml\n").skip(1);
    let examples = Vec::from_iter(blocks.filter_map(|block| block.split("```").next()));
    let loaded = parse(examples[0], &[]).unwrap_or_else(|reason| panic!("{reason}"));
    assert_eq!(loaded.scenario.clients[1].count, 3);
    assert!(converted(examples[1], Notation::Ron).contains("candidates: ["));
}

#[test]
fn text_stays_text() {
    for text in ["no", "1e3", "1:30", "010", "1.10", "150ms", "2026-01-01", "None", "a#b (c)"] {
        let loaded = parse(&format!("description: {text}\n{YAML}"), &[]).expect(text);
        assert_eq!(loaded.scenario.description, text);
    }
    for text in ["null", "~", "", "yes", "a: b # c", " \"\\\n\t", "[x]", "*a", "<<", "é𝄞\u{85}\u{2028}"] {
        let ron = RON.replacen('(', &format!("(description: {text:?}, tags: [{text:?}],"), 1);
        for notation in [Notation::Yaml, Notation::Json] {
            let loaded = parse(&converted(&ron, notation), &[]).expect(text);
            assert_eq!(
                (loaded.scenario.description.as_str(), loaded.scenario.tags[0].as_str()),
                (text, text)
            );
            assert_eq!(hash(&loaded.text, &[]), loaded.hash);
        }
    }
}

#[test]
fn a_mistake_has_its_line_column_field_and_cause() {
    for (right, wrong, (line, column), field, cause) in [
        ("heartbeat", "hartbeat", (3, 5), "model.Raft.hartbeat", "did you mean `heartbeat`?"),
        ("Raft", "Rafft", (2, 3), "model", "did you mean `Raft`?"),
        ("40ms", "40", (3, 16), "model.Raft.heartbeat", "units: ns us ms"),
        ("40ms", "", (3, 5), "model.Raft.heartbeat", "found no value"),
        ("40ms", "40ms // fast", (3, 21), "model.Raft.heartbeat", "use `#`"),
        ("heartbeat: 40ms", "pre_vote: no", (3, 15), "model.Raft.pre_vote", "write `false`"),
        ("    heartbeat", "  heartbeat", (3, 3), "model", "indent `heartbeat` below `Raft:`"),
        ("    heartbeat", "\theartbeat", (3, 2), "model.Raft", "replace the tabs"),
        ("heartbeat: 40ms", "heartbeat:40ms", (3, 5), "model.Raft", "a space is missing"),
        ("rate: 10/s", "rate:10/s", (8, 19), "clients[0].load.Open", "write `rate: …`"),
        ("{At: 1s}", "{At:1s}", (13, 12), "faults[0].when", "write `At: …`"),
        ("40ms", "Some(40ms)", (3, 20), "model.Raft.heartbeat", "without `Some`"),
        ("count: 2", "count: 2,", (7, 12), "clients[0].count", "remove the comma"),
        ("count: 2", "count: '2'", (7, 12), "clients[0].count", "remove the quotes"),
        ("nodes: 3", "nodes: 010", (4, 18), "cluster.nodes", "octal"),
        ("nodes: 3", "nodes: 3, nodes: 5", (4, 21), "cluster", "given twice"),
        ("{nodes: 3}", "3", (4, 10), "cluster", "each as `name: value`"),
        ("count: 1", "count: 1.5", (11, 12), "clients[1].count", "a whole number"),
        ("*users", "*user", (10, 9), "clients[1].<<", "`&name`"),
        ("{At: 1s}", "At(1s)", (13, 13), "faults[0].when", "where RON has"),
        ("{At: 1s}", "!At 1s", (13, 11), "faults[0].when", "`At: …`"),
        ("Pause", "Pause\n    target: {Nodes: [n7]}", (15, 22), "faults[0].target", "n7"),
        ("2s", "1:30", (18, 13), "run.duration", "base 60"),
        ("1]\n", "1]\n---\nrun: {}", (21, 1), "", "second document"),
    ] {
        let Err(ScenarioError::Invalid(found)) = parse(&YAML.replacen(right, wrong, 1), &[]) else {
            panic!("{wrong} is accepted");
        };
        assert!(found.to_string().contains(cause), "{found}");
        assert_eq!(((found.line, found.column), found.path.as_str()), ((line, column), field), "{found}");
    }
}

#[test]
fn broken_json_is_refused_as_json() {
    for (text, place, cause) in [
        ("{\n\t\"seed\": 1\n\t\"run\": {}\n}", "-:3:2", "expected `,` or `}`"),
        ("{\n  // mine\n  \"seed\": 1\n}", "-:2:3", "comments"),
        ("{\"seed\": 1, \"seed\": 2}", "-:1:13", "given twice"),
    ] {
        let message = parse(text, &[]).expect_err(text).to_string();
        assert!(message.contains(place) && message.contains(cause), "{message}");
    }
}

#[test]
fn runaway_nesting_and_aliases_are_refused() {
    let levels = |value: &dyn Fn(usize) -> String| {
        String::from_iter((1..100).map(|level| format!("x-{level}: &a{level} {}\n", value(level - 1))))
    };
    for (text, cause) in [
        (format!("seed: {}", "[".repeat(100_000)), "nested too deeply"),
        (format!("seed:\n  {}1", "- ".repeat(100_000)), "nested too deeply"),
        (levels(&|last| format!("[*a{last}]")), "nested too deeply"),
        (levels(&|last| format!("[{}]", format!("*a{last},").repeat(9))), "expand to too much"),
        ("seed: &a [*a]".into(), "inside the value"),
    ] {
        let message = parse(&format!("x-0: &a0 text\n{text}"), &[]).expect_err(cause).to_string();
        assert!(message.contains(cause), "{message}");
    }
}

#[test]
fn overrides_apply_to_yaml_and_may_be_json() {
    let set = [
        "cluster.disk.sync=Uniform(min: 1ms, max: 2ms)",
        "faults[0].duration.Fixed=1s",
        "faults+=(when: At(0), fault: Restart)",
    ];
    assert_eq!(hash(YAML, &set), hash(RON, &set));
    let as_json = [
        r#"cluster.disk.sync={"Uniform": {"min": "1ms", "max": "2ms"}}"#,
        set[1],
        r#"faults+={"when": {"At": 0}, "fault": "Restart"}"#,
        r#"checks=["Linearizable", {"StableLeader": 1}]"#,
        "seed=null",
    ];
    assert_eq!(hash(RON, &as_json), hash(RON, &set));
}

#[test]
fn the_schema_has_descriptions_defaults_and_old_names() {
    let schema = FileKind::Scenario.json_schema();
    let heartbeat = &schema["definitions"]["Raft"]["properties"]["heartbeat"];
    assert_eq!(heartbeat["default"], "50ms");
    assert!(heartbeat["description"].as_str().is_some_and(|text| text.contains("heartbeats")));
    assert_eq!(schema["anyOf"], json!([{"required": ["model"]}, {"required": ["services"]}]));
    assert!(schema["properties"]["nodes"]["description"].is_string());
    assert_eq!(schema["properties"]["about"]["doNotSuggest"], true);
    assert_eq!(FileKind::Requirements.json_schema()["properties"]["zone_rtt"]["default"], "1ms");
}
