//! Tests of exported histories. Events must have the fields that other tools require, and files re-saved by those tools
//! must read back unchanged.

use std::io::Write as _;
use std::process::{Command, Stdio};

use checks::histories::{KeyNames, ReadOptions, read_bytes, write_jepsen_edn, write_json_lines};
use sim_core::{Answer, Call, Entry, History, Operation, Outcome, Reason, Time, Value};

use crate::skip;

/// Builds a history with a write, a write with an unknown outcome, and a read of the second value.
fn history() -> History {
    let entry = |process: u32, call: Call, outcome: Outcome| {
        let begin = 2 * u64::from(process);
        let ended = !matches!(outcome, Outcome::Unknown(_));
        Entry {
            process,
            operation: Operation { key: None, call },
            invoked: Time(begin * 1000),
            invoked_index: begin,
            completed: if ended { Time(begin * 1000 + 500) } else { Time::NEVER },
            completed_index: if ended { begin + 1 } else { u64::MAX },
            outcome,
            attempts: 1,
            answered_by: None,
        }
    };
    let entries = vec![
        entry(0, Call::Write(Value::Int(1)), Outcome::Ok(Answer::Value(Value::Nil))),
        entry(1, Call::Write("é\"\\".into()), Outcome::Unknown(Reason::Timeout)),
        entry(2, Call::Read, Outcome::Ok(Answer::Value("é\"\\".into()))),
    ];
    History { entries }
}

fn written() -> [String; 2] {
    let (mut edn, mut json) = (Vec::new(), Vec::new());
    write_jepsen_edn(&history(), &KeyNames::default(), None, &mut edn).expect("memory takes all");
    write_json_lines(&history(), &KeyNames::default(), None, &mut json).expect("memory takes all");
    [edn, json].map(|bytes| String::from_utf8(bytes).expect("text"))
}

/// If the first event has an index, `jepsen.history/history` assumes that all events do and looks them up by index.
#[test]
fn every_event_has_an_index_and_a_time_of_its_own() {
    for text in written() {
        let field = |line: &str, name: &str| -> u64 {
            let (_, rest) = line
                .split_once(&format!("{name} "))
                .or(line.split_once(&format!("\"{name}\":")))
                .expect(line);
            rest.split(|c: char| !c.is_ascii_digit())
                .next()
                .and_then(|digits| digits.parse().ok())
                .expect(line)
        };
        let events: Vec<&str> = text.lines().skip(1).collect();
        let indices: Vec<u64> = events.iter().map(|line| field(line, "index")).collect();
        assert!(indices.len() == 6 && indices.is_sorted_by(|a, b| a < b), "{text}");
        assert!(events.iter().map(|line| field(line, "time")).is_sorted(), "{text}");
    }
}

#[test]
fn the_mark_of_our_own_files_is_known_however_others_save_them() {
    let [edn, json] = written();
    let spaced = json.replace("\":", "\": ").replace(",\"", ", \"");
    let array = format!("[{}]", spaced.trim_end().replace('\n', ",\n "));
    // The older format, in which unknown completions have no index.
    let old = edn.replace(":index 6, :time 4500, ", "");
    assert_ne!(old, edn);
    for text in
        [edn.replace('\n', "\r\n"), edn.replacen(";; squall", "  ; squall", 1), spaced, array, old, edn, json]
    {
        let read = read_bytes("test", text.as_bytes(), &ReadOptions::default()).expect(&text);
        assert!(read.ours && read.history == history(), "{text}");
    }
}

/// Uses an independent EDN parser from PyPI, because the JVM history libraries are in no registry available to the
/// build.
#[test]
fn another_reader_of_edn_agrees() {
    const SCRIPT: &str = "import sys, edn_format\n\
        for line in sys.stdin:\n\
        \x20   if not line.startswith(';'):\n\
        \x20       event = {str(k): v for k, v in edn_format.loads(line).items()}\n\
        \x20       print(event[':index'], event[':time'], event[':process'], event[':type'], event[':f'], event[':value'])\n";
    let python = || {
        let mut python = Command::new("python3");
        // `.ci/run` installs the parser here.
        python.env("PYTHONPATH", concat!(env!("CARGO_MANIFEST_DIR"), "/../target/edn_format"));
        python
    };
    let has = python().args(["-c", "import edn_format"]).stderr(Stdio::null()).status();
    if !has.is_ok_and(|status| status.success()) {
        return skip::without("edn_format", "python3 has no module edn_format");
    }
    let mut reader = python();
    reader.args(["-c", SCRIPT]).env("PYTHONIOENCODING", "utf-8").stdin(Stdio::piped()).stdout(Stdio::piped());
    let mut child = reader.spawn().expect("python3");
    child.stdin.take().expect("a pipe").write_all(written()[0].as_bytes()).expect("a reader");
    let output = child.wait_with_output().expect("an end");
    let printed = String::from_utf8(output.stdout).expect("text");
    let expected = "0 0 0 :invoke :write 1\n1 500 0 :ok :write 1\n2 2000 1 :invoke :write é\"\\\n\
                    4 4000 2 :invoke :read None\n5 4500 2 :ok :read é\"\\\n6 4500 1 :info :write é\"\\\n";
    assert_eq!(printed, expected);
}
