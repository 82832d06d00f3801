//! Tests of anomalies that reads of lists and registers reveal without a dependency cycle. On small random histories
//! with arbitrary reads, the checkers must report the same anomalies as the definitions.

use checks::consistency::transactions::{Options, Validity, Workload, check};
use proptest::prelude::{ProptestConfig, Strategy, prop, proptest};
use sim_core::{Answer, Call, History, Key, MicroOp, Outcome, Reason, Value};

use super::support::transaction;

/// Per transaction: whether it failed, and its steps. Per step: whether it appends, its key, and the elements that a
/// read returns.
type Plan = Vec<(bool, Vec<(bool, u64, Vec<i64>)>)>;

fn plans() -> impl Strategy<Value = Plan> {
    let seen = prop::collection::vec(1i64..5, 0..4);
    let step = (proptest::bool::ANY, 0u64..2, seen);
    let failed = prop::sample::select(vec![false, false, false, true]);
    prop::collection::vec((failed, prop::collection::vec(step, 1..4)), 2..5)
}

/// Builds a sequential list-append history. The nth append to a key adds n, and reads return what the plan specifies.
fn lists(plan: &Plan) -> History {
    let mut count = [0i64; 2];
    let mut entries = Vec::new();
    for (at, (failed, steps)) in (0u64..).zip(plan) {
        let mut done = Vec::new();
        for (append, key, seen) in steps {
            if *append {
                count[*key as usize] += 1;
                done.push(MicroOp::Append(Key(*key), Value::Int(count[*key as usize])));
            } else {
                let mut seen = seen.clone();
                let all = seen.clone();
                let mut at = 0;
                seen.retain(|one| {
                    at += 1;
                    !all[..at - 1].contains(one)
                });
                let items = seen.into_iter().map(Value::Int).collect();
                done.push(MicroOp::Read(Key(*key), Some(Value::List(items))));
            }
        }
        let mut made = transaction(at as u32, 2 * at, 2 * at + 1, done);
        if *failed {
            made.outcome = Outcome::Failed(Reason::Aborted);
        }
        entries.push(made);
    }
    History { entries }
}

/// Like `lists`, but for registers. The nth write to a key writes n, and a read returns its first planned element or
/// nil.
fn registers(plan: &Plan) -> History {
    let mut history = lists(plan);
    let step = |step: &mut MicroOp| {
        *step = match std::mem::replace(step, MicroOp::Read(Key(0), None)) {
            MicroOp::Append(key, value) => MicroOp::Write(key, value),
            MicroOp::Read(key, Some(Value::List(seen))) => {
                MicroOp::Read(key, Some(seen.into_iter().next().unwrap_or(Value::Nil)))
            }
            other => other,
        }
    };
    for entry in &mut history.entries {
        if let Call::Txn(steps) = &mut entry.operation.call {
            steps.iter_mut().for_each(step);
        }
        if let Outcome::Ok(Answer::Txn(steps)) = &mut entry.outcome {
            steps.iter_mut().for_each(step);
        }
    }
    history
}

/// Returns the transaction that wrote `value` to `key`, and whether it committed.
fn writer(history: &History, key: Key, value: &Value) -> Option<(usize, bool)> {
    (0..history.entries.len()).find_map(|txn| {
        let (steps, committed) = steps(history, txn);
        steps.contains(&MicroOp::Write(key, value.clone())).then_some((txn, committed))
    })
}

/// Returns a transaction's steps and whether it committed.
fn steps(history: &History, txn: usize) -> (&[MicroOp], bool) {
    let entry = &history.entries[txn];
    match (&entry.outcome, &entry.operation.call) {
        (Outcome::Ok(Answer::Txn(steps)), _) => (steps, true),
        (_, Call::Txn(steps)) => (steps, false),
        _ => (&[], false),
    }
}

/// Returns every read of a committed transaction as (transaction, key, elements).
fn reads(history: &History) -> Vec<(usize, Key, &[Value])> {
    let mut all = Vec::new();
    for txn in 0..history.entries.len() {
        let (steps, true) = steps(history, txn) else { continue };
        all.extend(steps.iter().filter_map(|step| match step {
            MicroOp::Read(key, Some(Value::List(items))) => Some((txn, *key, items.as_slice())),
            _ => None,
        }));
    }
    all
}

/// Returns the transaction that appended `value`, whether it committed, and whether it appended to `key` again
/// afterwards.
fn appender(history: &History, key: Key, value: &Value) -> Option<(usize, bool, bool)> {
    (0..history.entries.len()).find_map(|txn| {
        let (steps, committed) = steps(history, txn);
        let at = steps.iter().position(|step| *step == MicroOp::Append(key, value.clone()))?;
        let again =
            steps[at + 1..].iter().any(|step| matches!(step, MicroOp::Append(other, _) if *other == key));
        Some((txn, committed, again))
    })
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 2_000, failure_persistence: None, ..ProptestConfig::default() })]
    #[test]
    fn reads_of_lists_are_named_as_by_every_pair(plan in plans()) {
        let history = lists(&plan);
        let analysis = check(&history, &Options::new(Workload::ListAppend));
        let named = |name: &str| analysis.anomaly_names().contains(&name);
        let all = reads(&history);
        let aborted = all.iter().any(|(_, key, items)| {
            items.iter().any(|item| matches!(appender(&history, *key, item), Some((_, false, _))))
        });
        assert_eq!(named("G1a"), aborted, "{:?} {history:?}", analysis.anomaly_names());
        let intermediate = all.iter().any(|(reader, key, items)| {
            let last = items.last().and_then(|last| appender(&history, *key, last));
            matches!(last, Some((writer, true, true)) if writer != *reader)
        });
        assert!(named("G1b") || !intermediate, "{:?} {history:?}", analysis.anomaly_names());
        let apart = all.iter().any(|(_, key, one)| {
            all.iter().any(|(_, other, two)| {
                key == other && !one.starts_with(two) && !two.starts_with(one)
            })
        });
        assert_eq!(named("incompatible-order"), apart, "{:?} {history:?}", analysis.anomaly_names());
    }

    #[test]
    fn reads_of_registers_are_named_as_by_every_pair(plan in plans()) {
        let history = registers(&plan);
        let all: Vec<(usize, Key, &Value, bool)> = (0..history.entries.len())
            .filter(|txn| steps(&history, *txn).1)
            .flat_map(|txn| {
                let its = steps(&history, txn).0;
                its.iter().enumerate().filter_map(move |(at, step)| match step {
                    MicroOp::Read(key, Some(value)) if *value != Value::Nil => {
                        let is_own = its[..at].iter().any(|step| matches!(step, MicroOp::Write(other, _) if other == key));
                        Some((txn, *key, value, is_own))
                    }
                    _ => None,
                })
            })
            .collect();
        let writers: Vec<_> = all.iter().map(|(_, key, value, _)| writer(&history, *key, value)).collect();
        if writers.iter().all(Option::is_some) {
            let analysis = check(&history, &Options::new(Workload::RwRegister));
            let context = format!("{:?} {history:?}", analysis.anomaly_names());
            let pairs = || all.iter().zip(writers.iter().flatten());
            let aborted = pairs().any(|((.., is_own), (_, committed))| !committed && !is_own);
            assert!(!aborted || analysis.anomaly_names().contains(&"G1a"), "{context}");
            // Transactions run sequentially, so reading a later write creates a cycle.
            let early = pairs().any(|((reader, ..), (writer, committed))| *committed && writer > reader);
            assert!(!early || analysis.validity == Validity::Invalid, "{context}");
        }
    }
}
