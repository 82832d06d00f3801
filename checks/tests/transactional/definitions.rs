//! Tests that the models of transactions follow their definitions where Elle's method infers too little.

use checks::consistency::transactions::Model;
use checks::query::{Query, QueryArgs};
use sim_core::{History, Key, MicroOp, Value};

use super::support::{Draws, ask, parsed, script, transaction};

/// A history, a model that it breaks, and a weaker model that it keeps.
const REGISTERS: &[(&str, &str, &str)] = &[
    ("0 wx1\n0 wx2\n1 rx1", "strict-serializable", "strong-session-serializable"),
    ("0 wx1\n0 wx2\n1 rx1", "strong-snapshot-isolation", "strong-read-committed"),
    ("0 wx1\n0 wx2\n0 rx1", "strong-session-snapshot-isolation", "serializable"),
    ("0 wx1 wy1\n1 wx2 wy2\n2 rx1 ry2", "read-atomic", "monotonic-atomic-view"),
    ("0 wx1 wy1\n1 wx2 wy2\n2 rx1 ry2", "parallel-snapshot-isolation", "read-committed"),
    ("0 wx1 wy1\n1 rx1 ry.", "monotonic-atomic-view", "read-committed"),
    ("0 wx1\n1 rx1 wy1\n2 ry1 wz1\n3 rz1 rx.", "causal-cerone", "read-atomic"),
    ("0 wx1 wy1\n1 rx1 ry1 wx2\n2 rx1 ry1 wy2", "repeatable-read", "snapshot-isolation"),
    ("0 wx1\n0 wx2\n0 wx.\n1 rx.\n1 rx2", "strict-serializable", "strong-session-serializable"),
    ("0 wx1\n0 wx1\n0 wx2\n1 rx1", "strict-serializable", "prefix"),
];

fn models() -> impl Iterator<Item = &'static str> {
    Model::all().filter(|model| model.is_checkable()).map(Model::name)
}

#[test]
fn a_violation_that_no_inference_shows_fails() {
    for (text, broken, kept) in REGISTERS {
        let verdicts = [broken, kept].map(|model| ask(&script(text), "rw-register", model).verdict.word());
        assert_eq!(verdicts, ["fail", "pass"], "{text}: {broken}, {kept}");
    }
    let stale = ask(&script(REGISTERS[0].0), "rw-register", "");
    assert!(stale.verdict.is_fail() && stale.notes[0].contains("follows the definition"), "{stale}");
}

#[test]
fn a_model_that_is_not_decided_does_not_pass() {
    let fork = "0 wx1\n1 wy1\n2 rx1 ry.\n3 rx. ry1";
    for (workload, text, model, expected) in [
        ("rw-register", fork.to_owned(), "prefix", "unknown"),
        ("rw-register", fork.to_owned(), "parallel-snapshot-isolation", "pass"),
        ("list-append", fork.replace('w', "a"), "prefix", "unknown"),
        ("list-append", fork.replace('w', "a"), "parallel-snapshot-isolation", "pass"),
        ("list-append", "0 ax1\n1 rx1 ay1\n2 ry1 az1\n3 rz1 rx.".to_owned(), "causal-cerone", "unknown"),
        ("list-append", "0 ax1\n0 ax1\n1 rx11\n1 rx1".to_owned(), "strict-serializable", "unknown"),
    ] {
        assert_eq!(ask(&script(&text), workload, model).verdict.word(), expected, "{text}: {model}");
    }
}

#[test]
fn appends_that_no_read_saw_need_an_order() {
    for (text, expected) in [
        // Write skew, in which both transactions also append to z. Neither can come first.
        ("0 rx. ay1 az1\n1 ry. ax2 az2\n2 rx2 ry1", "fail"),
        ("3 az3\n2 rz3\n0 rx. ay1 az1\n1 ry. ax2 az2\n2 rx2 ry1", "fail"),
        // A third transaction appends to z instead.
        ("0 rx. ay1 az1\n1 ry. ax2\n3 az2\n2 rx2 ry1", "pass"),
        ("0 rx. ay1 az1\n!1 ry. ax2 az2\n3 az3\n2 rx. ry1", "pass"),
    ] {
        let answer = ask(&script(text), "list-append", "snapshot-isolation");
        assert_eq!(answer.verdict.word(), expected, "{text}: {answer}");
        assert_eq!(ask(&script(text), "list-append", "read-atomic").verdict.word(), "pass", "{text}");
    }
}

#[test]
fn every_model_of_transactions_obeys_the_laws() {
    for model in models() {
        for (workload, text, expected) in [
            ("rw-register", "0 wx1\n1 rx1 wx2\n0 rx2", "pass"),
            ("rw-register", "0 wx1\n1 rx1\n0 wx.\n1 rx. wx2\n0 rx2", "pass"),
            ("rw-register", "!0 wx1\n0 wx1\n1 rx1", "pass"),
            ("rw-register", "0 wx1\n1 rx1\n1 rx7", "fail"),
            ("rw-register", "0 wx1\n1 rx2 wx2", "fail"),
            ("rw-register", "0 wx1\n0 wx2\n1 ry.", "unknown"),
            ("list-append", "0 ax1\n1 rx1 ax2\n0 rx12", "pass"),
            ("list-append", "0 ax1\n1 rx17", "fail"),
            ("list-append", "0 ax1\n0 ax2\n1 ry.", "unknown"),
        ] {
            let answer = ask(&script(text), workload, model);
            assert_eq!(answer.verdict.word(), expected, "{text}: {model}: {answer}");
        }
    }
}

#[test]
fn registers_may_have_an_initial_value() {
    let args = QueryArgs { model: "rw-register", initial: Some(Value::Int(0)), ..QueryArgs::default() };
    let query = Query::new(&args).expect("a query");
    for (text, expected) in
        [("0 rx0 wx1\n1 rx1", "pass"), ("0 wx1\n1 rx0", "fail"), ("0 rx. wx1\n1 rx1", "fail")]
    {
        assert_eq!(query.ask(&parsed(script(text))).word(), expected, "{text}");
    }
}

#[test]
fn deletes_and_initial_values_hide_no_anomaly() {
    for (text, initial, anomaly) in [
        ("0 rx0 wx1\n1 rx0 wx2\n2 rx2", Some(Value::Int(0)), "lost-update"),
        ("0 rx. wx1\n1 rx. wx2\n2 rx2\n2 wy.", None, "lost-update"),
        ("0 wx1\n1 wx2 rx.\n2 rx2\n2 wx.", None, "internal"),
        ("0 wx1 wx.\n1 rx1", None, "G1b"),
    ] {
        let (consistency, anomalies) = (["read-uncommitted".to_owned()], [anomaly.to_owned()]);
        let args = QueryArgs {
            model: "rw-register",
            initial,
            consistency: &consistency,
            anomalies: &anomalies,
            ..QueryArgs::default()
        };
        let query = Query::new(&args).expect("a query");
        assert_ne!(query.ask(&parsed(script(text))).word(), "pass", "{text}");
    }
    for text in ["0 wx1 wx.\n1 rx1", "!0 wx1\n!0 wx1\n0 wx2\n1 rx1"] {
        assert_eq!(ask(&script(text), "rw-register", "read-committed").verdict.word(), "fail", "{text}");
    }
}

#[test]
fn the_first_writer_may_read_a_later_one() {
    assert_eq!(ask(&script("@0-5 0 rx2 wx1\n@1-2 1 wx2"), "rw-register", "").verdict.word(), "pass");
}

/// Returns 2,100 transactions of ten clients on five keys. Each takes effect at a random point of its interval. One
/// of them reads the state of `lag` transactions ago.
fn long(lag: usize) -> History {
    let (mut draws, mut entries) = (Draws(1), Vec::new());
    let mut states = vec![vec![Value::Nil; 5]];
    for at in 0..2_100 {
        let mut state = states[at].clone();
        let (read, written) = (draws.below(5), draws.below(5));
        let seen = &states[if at == 1_500 { at - lag } else { at }][read as usize];
        let mut steps = vec![MicroOp::Read(Key(read), Some(seen.clone()))];
        if at != 1_500 {
            state[written as usize] = Value::Int(at as i64);
            steps.push(MicroOp::Write(Key(written), Value::Int(at as i64)));
        }
        states.push(state);
        let point = 10 * at as u64 + 50;
        entries.push(transaction(
            at as u32 % 10,
            point - draws.below(49),
            point + 1 + draws.below(49),
            steps,
        ));
    }
    entries.sort_by_key(|entry| entry.invoked_index);
    History { entries }
}

#[test]
fn a_long_concurrent_history_is_decided() {
    assert_eq!(ask(&long(0), "rw-register", "").verdict.word(), "pass");
}

#[test]
fn one_stale_read_fails_a_long_history() {
    assert_eq!(ask(&long(100), "rw-register", "").verdict.word(), "fail");
}
