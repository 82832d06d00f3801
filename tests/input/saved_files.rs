//! Tests of input files as saved by Windows, spreadsheets, editors and scripts. Each file must give the same result as
//! its plain version, or an error message that names the cause.

use std::path::Path;

use crate::common::{code, err, folder, squall};

/// Returns `text` in various encodings and line-ending styles, each with a name.
pub(super) fn variants(text: &str) -> Vec<(&'static str, Vec<u8>)> {
    let windows = text.replace('\n', "\r\n");
    let wide =
        |bytes: fn(u16) -> [u8; 2]| format!("\u{feff}{windows}").encode_utf16().flat_map(bytes).collect();
    vec![
        ("plain", text.into()),
        ("a byte-order mark", format!("\u{feff}{text}").into()),
        ("CRLF", windows.clone().into()),
        ("UTF-16 of PowerShell", wide(u16::to_le_bytes)),
        ("UTF-16, big end first", wide(u16::to_be_bytes)),
        ("empty lines", format!("\n\n{text}\n\n").into()),
    ]
}

fn path(path: &Path) -> &str {
    path.to_str().expect("a path")
}

#[test]
fn our_own_history_passes_whoever_saved_it_last() {
    let dir = folder("brought-history");
    let run = squall(&["run", "solo/restart", "--set", "run.duration=100ms", "--out", path(&dir)]);
    assert_eq!(code(&run), 0, "{}", err(&run));
    let read = |name: &str| std::fs::read_to_string(dir.join(name)).expect("a history");
    let dumped = read("history.jsonl").replace("\":", "\": ").replace(",\"", ", \"");
    for text in [read("history.edn"), dumped] {
        for (name, bytes) in variants(&text) {
            let file = dir.join("saved");
            std::fs::write(&file, bytes).expect("a file");
            let judged = squall(&["check", path(&file), "--model", "key-value"]);
            assert_eq!(
                code(&judged),
                0,
                "{name}: {}{}",
                String::from_utf8_lossy(&judged.stdout),
                err(&judged)
            );
            assert!(err(&judged).contains("starting at nil"), "{}", err(&judged));
        }
    }
}

#[test]
fn histories_of_other_hands_are_understood_or_refused() {
    let dir = folder("brought-others");
    let judge = |name: &str, text: &str, model: &str| {
        let file = dir.join(name);
        std::fs::write(&file, text).expect("a file");
        let judged = squall(&["check", path(&file), "--model", model]);
        (code(&judged), err(&judged))
    };
    let file = dir.join("mixed-up.edn");
    std::fs::write(&file, "{:process 0, :type :invoke, :f :read}\n").expect("a file");
    let message = err(&squall(&["run", path(&file)]));
    assert!(message.contains("is a history, not a scenario: squall check"), "{message}");
    // The first line of a Squall history is a header comment, which other tools may drop.
    let run =
        squall(&["run", "solo/restart", "--set", "run.duration=100ms", "--out", path(&dir.join("run"))]);
    assert_eq!(code(&run), 0, "{}", err(&run));
    for name in ["history.edn", "history.jsonl"] {
        let text = std::fs::read_to_string(dir.join("run").join(name)).expect("a history");
        let (_, unmarked) = text.split_once('\n').expect("a first line");
        assert_eq!(judge(name, unmarked, "key-value").0, 0, "{name}");
    }
    // Lines are grouped by client, with times in fractional seconds (as from Python) or whole milliseconds.
    let event = |process: u8, kind: &str, f: &str, value: &str, time: f64, unit: f64| {
        format!(
            "{{\"process\":{process},\"type\":\"{kind}\",\"f\":\"{f}\",\"value\":{value},\"time\":{}}}\n",
            time * unit
        )
    };
    for unit in [1.0, 1_000.0] {
        let text = [
            event(0, "invoke", "write", "1", 0.125, unit),
            event(0, "ok", "write", "1", 0.25, unit),
            event(0, "invoke", "write", "2", 1.0, unit),
            event(0, "ok", "write", "2", 1.5, unit),
            event(1, "invoke", "read", "null", 0.5, unit),
            event(1, "ok", "read", "1", 0.75, unit),
        ];
        let (code, message) = judge("times.jsonl", &text.concat(), "register");
        assert!(code == 0 && message.contains("ordered by their time"), "{unit}: {message}");
    }
    let (_, message) = judge(
        "days.jsonl",
        "{\"process\":0,\"type\":\"invoke\",\"f\":\"write\",\"value\":1,\"time\":\"10:00\"}\n",
        "register",
    );
    assert!(message.contains("non-numeric times are not used"), "{message}");
    // Two clients share one process number.
    let shared = "0 :invoke :write 2\n0 :invoke :read nil\n0 :ok :read 1\n0 :ok :write 2\n";
    let (code, message) = judge("shared.txt", shared, "register");
    assert!(code == 2 && message.contains("two clients with the same process number"), "{message}");
}

#[test]
fn a_scenario_and_a_comparison_mean_the_same_in_every_encoding() {
    let dir = folder("brought-scenario");
    let file = dir.join("mine.ron");
    let shown = squall(&["show", "solo/restart"]);
    let text = String::from_utf8(shown.stdout).expect("text");
    let mut expected = None;
    for (name, bytes) in variants(&text) {
        std::fs::write(&file, bytes).expect("a file");
        let run = squall(&["run", path(&file), "--set", "run.duration=100ms", "--json"]);
        assert_eq!(code(&run), 0, "{name}: {}", err(&run));
        assert_eq!(expected.get_or_insert_with(|| run.stdout.clone()), &run.stdout, "{name}");
    }
    let comparison = "(candidates: [(label: \"é\", scenario: \"solo/restart\")])\n";
    for (name, bytes) in variants(comparison) {
        std::fs::write(&file, bytes).expect("a file");
        let message = err(&squall(&["run", path(&file)]));
        assert!(message.contains("is a comparison, not a scenario"), "{name}: {message}");
    }
    std::fs::write(&file, b"(\n  about: \"caf\xe9\",\n)").expect("a file");
    let message = err(&squall(&["run", path(&file)]));
    assert!(message.contains("line 2, column 14: byte 0xE9 is not UTF-8"), "{message}");
}

/// A scenario that replays arrival times from a CSV file.
const SCENARIO: &str = r#"(about: "a", model: Service(users: (calls: [(to: "f")]),
    services: {"f": (workers: 1, steps: [Work(Fixed("1ms"))])}), cluster: (nodes: 2), network: (),
    clients: [(count: 1, load: ReplayCsv("a.csv"), mix: (operations: [(Invoke(0), 1.0)], keys: 0), routing: Node(0),
        retry: (timeout: "9s", attempts: 1))], run: (duration: "30s"), checks: [])"#;

#[test]
fn arrivals_are_read_whole_or_refused_with_their_place() {
    let dir = folder("brought-arrivals");
    let (scenario, table) = (dir.join("a.ron"), dir.join("a.csv"));
    std::fs::write(&scenario, SCENARIO).expect("a file");
    let run = |bytes: &[u8]| {
        std::fs::write(&table, bytes).expect("a file");
        let run = squall(&["run", path(&scenario), "--json"]);
        (code(&run), run.stdout.clone(), err(&run))
    };
    let (_, expected, message) = run(b"0.25\n0.5\n2.75\n");
    assert!(message.contains("a.csv: 3 arrivals, 0.25 s to 2.75 s"), "{message}");
    for text in ["time;url\n0,25;/a\n0,5;/b\n2,75;/c\n", "Arrivals\n\ntime,url\n0.25,/a\n0.50,/b\n2.75,/c\n"]
    {
        for (name, bytes) in variants(text) {
            let (code, found, message) = run(&bytes);
            assert!(code == 0 && found == expected, "{name}: {message}");
        }
    }
    for (text, location) in [
        ("1734500000.5,/a\n0.75,/b\n", "line 2, column 1: expected a Unix time"),
        ("1,200.5\n", "line 1, column 1: \"1,200.5\" is one number or two columns"),
        ("0.25\nnoon\n", "line 2, column 1: expected seconds"),
    ] {
        let (code, _, message) = run(text.as_bytes());
        assert!(code == 2 && message.contains(location) && message.contains("a.ron:3:"), "{message}");
    }
}

#[test]
fn arrivals_with_dates_count_from_the_earliest() {
    let dir = folder("brought-dates");
    let (scenario, table) = (dir.join("a.ron"), dir.join("a.csv"));
    std::fs::write(&scenario, SCENARIO).expect("a file");
    let run = |text: &str| {
        std::fs::write(&table, text).expect("a file");
        let run = squall(&["run", path(&scenario), "--json"]);
        assert_eq!(code(&run), 0, "{}", err(&run));
        (run.stdout.clone(), err(&run))
    };
    let (expected, _) = run("0\n0.25\n2.75\n");
    let (found, message) = run(
        "time,url\n2026-03-01T12:00:00Z,/a\n2026-03-01T12:00:00.250Z,/b\n2026-03-01T13:00:02.75+01:00,/c\n",
    );
    assert!(found == expected && message.contains("0 s to 2.75 s after 2026-03-01T12:00:00Z"), "{message}");
}

/// The events are grouped by client, so only their dates give the order.
#[test]
fn histories_with_dates_are_ordered_by_them() {
    let file = folder("brought-dated").join("l.jsonl");
    let event = |process: u8, kind: &str, f: &str, value: &str, second: &str| {
        format!(
            "{{\"process\":{process},\"type\":\"{kind}\",\"f\":\"{f}\",\"value\":{value},\"time\":\"2026-03-01 12:00:{second}\"}}\n"
        )
    };
    let text = [
        event(0, "invoke", "write", "1", "00.125"),
        event(0, "ok", "write", "1", "00.250"),
        event(0, "invoke", "write", "2", "01"),
        event(0, "ok", "write", "2", "01.500"),
        event(1, "invoke", "read", "null", "00.500"),
        event(1, "ok", "read", "1", "00.750"),
    ];
    std::fs::write(&file, text.concat()).expect("a file");
    let judged = squall(&["check", path(&file), "--model", "register"]);
    assert!(code(&judged) == 0 && err(&judged).contains("ordered by their time"), "{}", err(&judged));
}

/// Passes a workbook, an archive or a PDF in place of a history, a scenario or a CSV file.
#[test]
fn files_without_text_are_named_with_what_to_do() {
    let dir = folder("brought-binary");
    let (file, scenario) = (dir.join("a.csv"), dir.join("a.ron"));
    std::fs::write(&scenario, SCENARIO).expect("a file");
    for (bytes, expected) in [
        (
            &b"PK\x03\x04\x14\0\x06\0\x08\0[Content_Types].xml\xb5PK\x01\x02xl/workbook.xml"[..],
            "save the sheet as CSV",
        ),
        (b"PK\x03\x04\x14\0\0\0\x08\0history.edn\xb5", "zip archive; unpack it"),
        (b"%PDF-1.7\n%\xe2\xe3\xcf\xd3\n", "this is a PDF"),
        (b"{\\rtf1\\ansi 0.25}", "save it as plain text"),
        (b"0\0.\x005\0\n\0", "UTF-16 without a byte-order mark"),
        (b"\x1f\x8b\x08\0\0\0\0\0\0\x03\x4b", "gzip file is cut off or damaged"),
    ] {
        std::fs::write(&file, bytes).expect("a file");
        for arguments in [
            &["check", path(&file), "--model", "register"][..],
            &["run", path(&file)],
            &["run", path(&scenario)],
        ] {
            let output = squall(arguments);
            assert!(code(&output) == 2 && err(&output).contains(expected), "{arguments:?}: {}", err(&output));
        }
    }
}

#[test]
fn values_that_differ_in_a_byte_are_not_equal() {
    let file = folder("brought-bytes").join("l.jsonl");
    let event = |process: u8, kind: &str, function: &str, last: u8| {
        let mut line =
            format!(r#"{{"process":{process},"type":"{kind}","f":"{function}","value":"caf"#).into_bytes();
        line.extend([last, b'"', b'}', b'\n']);
        line
    };
    let lines =
        [event(0, "invoke", "write", 0xe9), event(0, "ok", "write", 0xe9), event(1, "ok", "read", 0xe8)];
    std::fs::write(&file, lines.concat()).expect("a file");
    let judged = squall(&["check", path(&file), "--model", "register"]);
    assert!(code(&judged) == 2 && err(&judged).contains("is not UTF-8"), "{}", err(&judged));
}

#[test]
fn porcupines_formats_say_what_is_judged() {
    let file = folder("porcupine").join("history.txt");
    let line = |kind, call| format!("{{:process 0, :type :{kind}, :f :{call}, :key \"0\", :value \"x\"}}\n");
    let operation = |call| line("invoke", call) + &line("ok", call);
    std::fs::write(&file, operation("put") + &operation("get")).expect("a file");
    for format in ["porcupine-kv", "Porcupine-KV"] {
        let judged = squall(&["check", path(&file), "--format", format]);
        assert_eq!(code(&judged), 0, "{}", err(&judged));
        assert!(err(&judged).contains("checked as key-value"), "{}", err(&judged));
    }
    let asked = squall(&["check", path(&file), "--format", "json-lines"]);
    assert!(
        code(&asked) == 2 && err(&asked).contains("expected a member's name in quotes"),
        "{}",
        err(&asked)
    );
}
