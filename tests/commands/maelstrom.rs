//! Tests of model inference in `squall check`, and of Maelstrom's workloads.

use std::fs;
use std::path::{Path, PathBuf};

use crate::common::{code, err, folder, json, out, squall};

/// An operation of a sequential history: process, outcome, `:f`, invocation value and completion value.
type Operation<'a> = (u32, &'a str, &'a str, &'a str, &'a str);

fn write(folder: &Path, operations: &[Operation<'_>]) -> PathBuf {
    let lines = |(process, outcome, f, argument, result): &Operation<'_>| {
        let line = |kind, value| format!("{{:type :{kind}, :process {process}, :f :{f}, :value {value}}}\n");
        line("invoke", argument) + &line(outcome, result)
    };
    let file = folder.join("history.edn");
    fs::write(&file, operations.iter().map(lines).collect::<String>()).expect("a file");
    file
}

/// Runs `squall check` on `path`. Returns the inferred model, and the anomaly's name or the verdict.
fn judge(path: &Path) -> (String, String) {
    let output = squall(&["check", path.to_str().expect("a path"), "--json"]);
    let file = &json(&output)["files"][0];
    let model = file["model"].as_str().unwrap_or_else(|| panic!("{}", err(&output)));
    assert!(err(&output).contains(&format!("inferred --model {model} from")), "{}", err(&output));
    let result = file["witness"]["anomaly"].as_str().or(file["verdict"].as_str()).expect("a verdict");
    assert_eq!(code(&output), i32::from(result != "pass"));
    (model.to_owned(), result.to_owned())
}

fn check(name: &str, model: &str, cases: &[(&str, &[Operation<'_>])]) {
    let folder = folder(name);
    for (expected, operations) in cases {
        let found = judge(&write(&folder, operations));
        assert_eq!(found, (model.to_owned(), (*expected).to_owned()), "{operations:?}");
    }
}

#[test]
fn broadcast_fails_only_for_lost_and_invented_messages() {
    let (sent, read) = ((0, "ok", "broadcast", "1", "1"), |value| (1, "ok", "read", "nil", value));
    let cases: &[(&str, &[Operation<'_>])] = &[
        ("pass", &[sent, read("[]"), read("[1]")]),
        ("pass", &[sent, read("[1 1]")]),
        ("lost element", &[sent, read("[1]"), read("[]")]),
        ("phantom element", &[sent, read("[1 2]")]),
    ];
    check("maelstrom/a", "broadcast", cases);
    let file = write(&folder("maelstrom/a"), cases[2].1);
    let named = squall(&["check", file.to_str().expect("a path"), "--model", "set-full"]);
    assert!(code(&named) == 1 && out(&named).contains("lost element: 1"), "{}", out(&named));
}

#[test]
fn ids_are_unique_and_echoes_equal() {
    let id = |outcome, id| (0, outcome, "generate", "nil", id);
    let cases: &[(&str, &[Operation<'_>])] = &[
        (
            "pass",
            &[id("ok", "1"), id("ok", "\"1\""), id("ok", "[1 2]"), id("fail", "nil"), id("info", "nil")],
        ),
        ("duplicate ID", &[id("ok", "[1 2]"), id("ok", "3"), id("ok", "[1 2]")]),
    ];
    check("maelstrom/b", "unique-ids", cases);
    let echo = |reply| (0, "ok", "echo", "\"a\"", reply);
    let (right, wrong) = (echo("{:echo \"a\", :type \"echo_ok\"}"), echo("{:echo \"b\", :type \"a\"}"));
    check("maelstrom/b", "echo", &[("pass", &[right]), ("wrong echo", &[right, wrong])]);
}

#[test]
fn a_final_read_is_a_possible_sum() {
    let (add, maybe) = ((0, "ok", "add", "5", "5"), (1, "info", "add", "-3", "-3"));
    let (stale, last) =
        ((2, "ok", "read", "nil", "0"), |value| (0, "ok", "read", "nil, :final? true", value));
    let cases: &[(&str, &[Operation<'_>])] = &[
        ("pass", &[add, maybe, stale, last("5"), last("2")]),
        ("wrong final count", &[add, maybe, last("3")]),
        ("wrong final count", &[add, (1, "fail", "add", "-3", "-3"), last("2")]),
    ];
    check("maelstrom/c", "pn-counter", cases);
}

#[test]
fn kafka_anomalies_have_jepsens_names() {
    let a = (0, "ok", "send", "[[:send 1 7]]", "[[:send 1 [0 7]]]");
    let b = (0, "ok", "send", "[[:send 1 8]]", "[[:send 1 [2 8]]]");
    let c = (0, "ok", "send", "[[:send 1 9]]", "[[:send 1 [3 9]]]");
    let poll = |value| (1, "ok", "poll", "[[:poll]]", value);
    let (first, third) = (poll("[[:poll {1 [[0 7]]}]]"), poll("[[:poll {1 [[3 9]]}]]"));
    let all = (2, "ok", "poll", "[[:poll]]", "[[:poll {1 [[0 7] [2 8] [3 9]]}]]");
    let (assign, crash) = (|keys| (1, "ok", "assign", keys, keys), (3, "info", "crash", "nil", "nil"));
    let unsure = |outcome| (3, outcome, "send", "[[:send 1 7]]", "[[:send 1 7]]");
    let cases: &[(&str, &[Operation<'_>])] = &[
        ("pass", &[assign("[1 2]"), a, b, c, crash, first, poll("[[:poll {}]]"), all]),
        ("pass", &[a, first, b]),
        ("pass", &[unsure("info"), first]),
        ("pass", &[a, first, assign("[2]"), assign("[1]"), first]),
        ("pass", &[a, (1, "ok", "subscribe", "[1]", "[1]"), first, first]),
        ("unknown", &[a, poll("[[:poll {}]]")]),
        ("lost-write", &[a, b, c, third]),
        ("G1a", &[unsure("fail"), first]),
        ("phantom record", &[first]),
        ("inconsistent-offsets", &[a, (2, "ok", "send", "[[:send 1 8]]", "[[:send 1 [0 8]]]")]),
        ("duplicate", &[a, poll("[[:poll {1 [[0 7] [1 7]]}]]")]),
        ("poll-skip", &[a, b, c, all, first, assign("[1]"), third]),
        ("int-poll-skip", &[a, b, c, all, poll("[[:poll {1 [[0 7] [3 9]]}]]")]),
        ("nonmonotonic-poll", &[a, first, first]),
        ("int-nonmonotonic-poll", &[a, b, poll("[[:poll {1 [[2 8] [0 7]]}]]")]),
        ("nonmonotonic-send", &[b, a, c, all]),
        ("G1c-realtime", &[first, a]),
        (
            "precommitted-read",
            &[(0, "ok", "txn", "[[:send 1 7] [:poll]]", "[[:send 1 [0 7]] [:poll {1 [[0 7]]}]]")],
        ),
    ];
    check("maelstrom/d", "kafka", cases);
}

#[test]
fn operations_determine_the_model() {
    for (model, operation) in [
        ("register", (0, "ok", "write", "1", "1")),
        ("key-value", (0, "ok", "write", "[1 2]", "[1 2]")),
        ("queue", (0, "ok", "enqueue", "1", "1")),
        ("stack", (0, "ok", "push", "1", "1")),
        ("mutex", (0, "ok", "acquire", "nil", "nil")),
        ("list-append", (0, "ok", "txn", "[[:append 1 1]]", "[[:append 1 1]]")),
        ("rw-register", (0, "ok", "txn", "[[:w 1 1]]", "[[:w 1 1]]")),
        ("multi-register", (0, "ok", "txn", "[[:write 1 1]]", "[[:write 1 1]]")),
    ] {
        assert_eq!(judge(&write(&folder("maelstrom/e"), &[operation])).0, model);
    }
}

#[test]
fn a_store_decides_where_the_operations_do_not() {
    let counter = [(0, "ok", "add", "1", "1"), (0, "ok", "read", "nil", "0"), (0, "ok", "read", "nil", "1")];
    let plain = folder("maelstrom/f");
    let refused = squall(&["check", write(&plain, &counter).to_str().expect("a path")]);
    assert!(code(&refused) == 2 && err(&refused).contains("counter, counter-bounds, g-counter"));
    fs::write(plain.join("results.edn"), "{:valid? false, :reads [[1 0 1]]}").expect("a file");
    assert_eq!(judge(&plain), ("counter-bounds".into(), "lost increment".into()));
    let named = folder("maelstrom/g-counter/20260101T000000");
    assert_eq!(judge(&write(&named, &counter)), ("g-counter".into(), "pass".into()));
    // Maelstrom's registers start at nil, not at a 0 that no client wrote.
    let registers = folder("maelstrom/lin-kv/20260101T000000");
    write(&registers, &[(0, "ok", "read", "[1 nil]", "[1 0]")]);
    assert_eq!(judge(&registers), ("lin-kv".into(), "phantom value".into()));
    let both =
        json(&squall(&["check", named.to_str().expect("a path"), plain.to_str().expect("a path"), "--json"]));
    assert_eq!([&both["files"][0]["model"], &both["files"][1]["model"]], ["g-counter", "counter-bounds"]);
}

#[test]
fn a_store_supplies_the_consistency_model_of_its_test() {
    let store = folder("maelstrom/h");
    let (append, read) = ("[[:append 1 1]]", |result| (1, "ok", "txn", "[[:r 1 nil]]", result));
    write(&store, &[(0, "ok", "txn", append, append), read("[[:r 1 []]]"), read("[[:r 1 [1]]]")]);
    assert_ne!(judge(&store).1, "pass");
    let log = "INFO jepsen.core: Running test:\n{:args []\n :workload :txn-list-append\n :consistency-models\n (:serializable)}\n";
    fs::write(store.join("jepsen.log"), log).expect("a file");
    assert_eq!(judge(&store), ("txn-list-append".into(), "pass".into()));
}
