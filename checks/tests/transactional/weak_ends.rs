//! Tests of weak consistency with failed transactions, unknown outcomes, compare-and-sets and non-unique values. The
//! reference tries every subset of the transactions that may have committed.

use checks::consistency::weak::isolation::{Level, check};
use checks::histories::{ReadOptions, read_bytes};
use checks::query::{Query, QueryArgs};
use proptest::collection::vec;
use proptest::prelude::{ProptestConfig, proptest};
use sim_core::{Answer, Call, Entry, History, Key, MicroOp, Operation, Outcome, Reason, Time, Value};

use super::weak_twins::{LEVELS, by_hand, history, plans};

/// Copies `history` with changed outcomes: an `ends` entry of 0 means failed, and 1 or 2 means unknown.
fn with_ends(history: &History, ends: &[u8]) -> History {
    let mut changed = history.clone();
    for (entry, end) in changed.entries.iter_mut().zip(ends) {
        let forget = |step: &MicroOp| match step {
            MicroOp::Read(key, _) => MicroOp::Read(*key, None),
            step => step.clone(),
        };
        if let Call::Txn(steps) = &mut entry.operation.call {
            *steps = steps.iter().map(forget).collect();
        }
        match end {
            0 => entry.outcome = Outcome::Failed(Reason::Aborted),
            1 | 2 => {
                entry.outcome = Outcome::Unknown(Reason::Timeout);
                (entry.completed, entry.completed_index) = (Time::NEVER, u64::MAX);
            }
            _ => {}
        }
    }
    changed
}

/// Returns whether `level` holds for some choice of which transactions with unknown outcomes committed. Only the writes
/// of those transactions count, because their reads are unknown.
fn holds(history: &History, level: Level) -> bool {
    let unknown: Vec<usize> = (0..history.entries.len())
        .filter(|&at| matches!(history.entries[at].outcome, Outcome::Unknown(_)))
        .collect();
    (0..1u32 << unknown.len()).any(|chosen| {
        let mut entries: Vec<Entry> = Vec::new();
        for (at, entry) in history.entries.iter().enumerate() {
            let happened = match unknown.iter().position(|&other| other == at) {
                Some(bit) => chosen >> bit & 1 == 1,
                None => entry.is_ok(),
            };
            let mut entry = entry.clone();
            if let (Outcome::Unknown(_), Call::Txn(steps)) = (&entry.outcome, &entry.operation.call) {
                let writes =
                    steps.iter().filter(|step| matches!(step, MicroOp::Write(..))).cloned().collect();
                entry.outcome = Outcome::Ok(Answer::Txn(writes));
            }
            if happened {
                entries.push(entry);
            }
        }
        by_hand(&History { entries }, level)
    })
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 2000, failure_persistence: None, ..ProptestConfig::default() })]
    #[test]
    fn failed_and_unknown_ends_are_judged_as_by_trying_them(plan in plans(), ends in vec(0u8..8, 6)) {
        let history = with_ends(&history(&plan), &ends);
        for level in LEVELS {
            let verdict = check(&history, level, &Value::Nil);
            let expected = if holds(&history, level) { "pass" } else { "fail" };
            assert_eq!(verdict.word(), expected, "{level:?} {verdict:?} {history:#?}");
        }
    }
}

/// Builds a sequential operation on a single register.
fn single(at: u64, process: u32, call: Call, answer: Option<Value>) -> Entry {
    Entry {
        process,
        operation: Operation { key: Some(Key(0)), call },
        invoked: Time(2 * at),
        invoked_index: 2 * at,
        completed: if answer.is_some() { Time(2 * at + 1) } else { Time::NEVER },
        completed_index: if answer.is_some() { 2 * at + 1 } else { u64::MAX },
        outcome: answer.map_or(Outcome::Unknown(Reason::Timeout), |value| Outcome::Ok(Answer::Value(value))),
        attempts: 1,
        answered_by: None,
    }
}

#[test]
fn a_compare_and_set_reads_and_writes() {
    let cas = |from, to| Call::Cas { from: Value::Int(from), to: Value::Int(to) };
    let read = |value| Some(Value::Int(value));
    let done = Some(Value::Nil);
    let began =
        [single(0, 0, Call::Write(Value::Int(1)), done), single(1, 0, cas(1, 2), Some(Value::Bool(true)))];
    let rows: [(&[Entry], &str); 4] = [
        (&[single(2, 1, Call::Read, read(2))], "pass"),
        (&[single(2, 1, Call::Read, read(2)), single(3, 1, Call::Read, read(1))], "fail"),
        // If a read sees the value of a compare-and-set with an unknown outcome, that compare-and-set took effect. So
        // did the write whose value it replaced.
        (
            &[
                single(2, 1, cas(2, 3), None),
                single(3, 2, Call::Read, read(3)),
                single(4, 2, Call::Read, read(2)),
            ],
            "fail",
        ),
        (&[single(2, 1, cas(2, 3), None), single(3, 2, Call::Read, read(2))], "pass"),
    ];
    for (rest, expected) in rows {
        let history = History { entries: began.iter().chain(rest).cloned().collect() };
        assert_eq!(check(&history, Level::Causal, &Value::Nil).word(), expected, "{rest:?}");
    }
}

/// Checks a Jepsen EDN history as `squall check` would. Returns the verdict, or the error for invalid options.
fn asked(model: &str, consistency: &str, initial: Option<Value>, edn: &str) -> String {
    let consistency: Vec<String> =
        consistency.split(',').filter(|c| !c.is_empty()).map(str::to_owned).collect();
    let words = QueryArgs { model, consistency: &consistency, initial, ..QueryArgs::default() };
    let question = match Query::new(&words) {
        Ok(question) => question,
        Err(reason) => return reason,
    };
    let foreign = read_bytes("edn", edn.as_bytes(), &ReadOptions::default()).expect("a history");
    question.ask(&foreign).answer().verdict.word().to_owned()
}

#[test]
fn only_operations_of_registers_are_judged() {
    let event =
        |kind: &str, f: &str, value: &str| format!("{{:process 0 :type :{kind} :f :{f} :value {value}}}\n");
    let both = |f: &str, value: &str| event("invoke", f, value) + &event("ok", f, value);
    // The initial value is also written, so the source of the read is ambiguous.
    let again = both("read", "0") + &both("write", "1") + &both("write", "0");
    assert_eq!(asked("register", "read-atomic", None, &(again.clone() + &both("read", "0"))), "pass");
    assert_eq!(asked("register", "causal", None, &(again.clone() + &both("read", "1"))), "fail");
    assert_eq!(
        asked("register", "causal", Some(Value::Int(7)), &again),
        "fail",
        "read before it was written"
    );
    // Causal consistency cannot be checked on appends or on other operations that registers do not support.
    assert_eq!(asked("key-value", "causal", None, &both("append", "1")), "unknown");
    assert_eq!(asked("key-value", "causal", None, &both("enqueue", "1")), "unknown");
    assert!(asked("queue", "causal", None, &both("enqueue", "1")).contains("applies only to registers"));
    assert!(
        asked("queue", "", Some(Value::Int(1)), &both("enqueue", "1"))
            .contains("cannot have the initial value 1")
    );
    let after_initial = both("enqueue", "1") + &both("dequeue", "4");
    assert_eq!(asked("queue", "", Some(Value::List(vec![Value::Int(4)])), &after_initial), "pass");
    // A consistency level given as the model implies registers.
    assert_eq!(asked("causal", "", None, &(both("write", "1") + &both("read", "1"))), "pass");
    // A transactional read of nil observed the initial state.
    let txn = both("txn", "[[:r 1 nil] [:w 1 5]]") + &both("txn", "[[:r 1 5]]");
    assert_eq!(asked("causal", "", None, &txn), "pass");
    assert_eq!(asked("multi-register", "", None, &txn), "pass");
    assert_eq!(asked("multi-register", "serializable", None, &txn), "pass");
}
