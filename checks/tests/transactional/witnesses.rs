//! Tests that a witness has every read that its violation needs: the history still fails without all other reads.

use checks::consistency::weak::sessions::{self, ALL};
use checks::consistency::workloads::set_full;
use checks::verdict::Verdict;
use sim_core::{Answer, Call, History, Key, MicroOp, Operation, Outcome, Value};

use super::support::{Draws, ask, entry, transaction};

/// The limits of a random history.
#[derive(Clone, Copy)]
struct Shape {
    transactions_max: u64,
    steps_max: u64,
    /// The number of writes that a read may miss.
    lag_max: u64,
    has_lists: bool,
}

/// Generates transactions by three processes on two keys.
fn transactions(draws: &mut Draws, shape: Shape) -> History {
    let Shape { transactions_max, steps_max, lag_max, has_lists } = shape;
    let mut written: [Vec<Value>; 2] = Default::default();
    let mut history = History::default();
    for index in 0..4 + draws.below(transactions_max - 3) {
        let first_key = draws.below(2);
        let mut steps = Vec::new();
        for key in (0..=draws.below(steps_max)).map(|step| (first_key + step) % 2) {
            let values = &mut written[key as usize];
            let seen = &values[..values.len().saturating_sub(draws.below(2 * lag_max + 2) as usize / 2)];
            let value = Value::Int(index as i64);
            let step = match (draws.below(2) == 0, has_lists) {
                (true, true) => MicroOp::Read(Key(key), Some(Value::List(seen.to_vec()))),
                (true, false) => MicroOp::Read(Key(key), Some(seen.last().cloned().unwrap_or_default())),
                (false, true) => MicroOp::Append(Key(key), value.clone()),
                (false, false) => MicroOp::Write(Key(key), value.clone()),
            };
            if !matches!(step, MicroOp::Read(..)) {
                // Some writes take effect before the previous one.
                values.insert(values.len().saturating_sub(draws.below(4) as usize / 3), value);
            }
            steps.push(step);
        }
        history.entries.push(transaction(draws.below(3) as u32, 2 * index, 2 * index + 1, steps));
    }
    history
}

/// Removes the reads of all operations but `kept`.
fn without_other_reads(history: &History, kept: &[usize]) -> History {
    let mut rest = History::default();
    for (index, entry) in history.entries.iter().enumerate() {
        match &entry.operation.call {
            _ if kept.contains(&index) => rest.entries.push(entry.clone()),
            Call::Read => {}
            Call::Txn(steps) => {
                let writes =
                    steps.iter().filter(|step| !matches!(step, MicroOp::Read(..))).cloned().collect();
                rest.entries.push(transaction(
                    entry.process,
                    entry.invoked_index,
                    entry.completed_index,
                    writes,
                ));
            }
            _ => rest.entries.push(entry.clone()),
        }
    }
    rest
}

fn assert_complete(
    name: &str,
    seeds: u64,
    generate: impl Fn(&mut Draws) -> History,
    check: impl Fn(&History) -> Verdict,
) {
    let mut violations = 0;
    for seed in 0..seeds {
        let history = generate(&mut Draws(seed));
        let Verdict::Fail(witness) = check(&history) else { continue };
        violations += 1;
        let verdict = check(&without_other_reads(&history, &witness.entries));
        assert!(verdict.is_fail(), "{name}, seed {seed}: a read is missing from {witness:#?}");
    }
    assert!(violations >= 5, "{name}: only {violations} violations");
}

fn assert_complete_for(model: &str, consistency: &str) {
    let shape = Shape { transactions_max: 9, steps_max: 2, lag_max: 1, has_lists: model == "list-append" };
    let generate = |draws: &mut Draws| transactions(draws, shape);
    assert_complete(&format!("{model} {consistency}"), 400, generate, |history| {
        ask(history, model, consistency).verdict
    });
}

#[test]
fn session_guarantees() {
    for guarantee in ALL {
        let check = |history: &History| sessions::check(history, guarantee, &Value::Nil);
        for steps_max in [1, 2] {
            let shape = Shape { transactions_max: 30, steps_max, lag_max: 2, has_lists: false };
            assert_complete(guarantee.name(), 400, |draws| transactions(draws, shape), check);
        }
    }
}

#[test]
fn read_atomic() {
    assert_complete_for("read-atomic", "");
}

#[test]
fn causal_consistency() {
    assert_complete_for("causal", "");
}

#[test]
fn causal_memory() {
    assert_complete_for("causal-memory", "");
}

#[test]
fn searches_for_a_serial_order() {
    for model in ["serializable", "strong-session-serializable", "strict-serializable", "snapshot-isolation"]
    {
        assert_complete_for(model, "");
    }
}

#[test]
fn serializable_lists() {
    assert_complete_for("list-append", "serializable");
}

#[test]
fn strictly_serializable_lists() {
    assert_complete_for("list-append", "strict-serializable");
}

#[test]
fn serializable_registers() {
    assert_complete_for("rw-register", "serializable");
}

#[test]
fn strictly_serializable_registers() {
    assert_complete_for("rw-register", "strict-serializable");
}

/// Generates overlapping insertions and reads. A read may miss an element, or return it twice.
fn set(draws: &mut Draws) -> History {
    let mut elements = Vec::new();
    let mut history = History::default();
    for index in 0..3 + draws.below(6) {
        let (call, answer) = if draws.below(3) == 0 {
            elements.push(Value::Int(index as i64));
            (Call::Insert(Value::Int(index as i64)), Value::Nil)
        } else {
            let copies = |element: &Value| match draws.below(12) {
                0 | 1 => Vec::new(),
                2 => vec![element.clone(); 2],
                _ => vec![element.clone()],
            };
            (Call::Read, Value::List(elements.iter().flat_map(copies).collect()))
        };
        let end = 2 * (index + draws.below(3) * draws.below(4)) + 1;
        let outcome = Outcome::Ok(Answer::Value(answer));
        history.entries.push(entry(index as u32, 2 * index, end, Operation { key: None, call }, outcome));
    }
    history
}

#[test]
fn grow_only_sets() {
    for is_linearizable in [false, true] {
        assert_complete("set", 1_000, set, |history| set_full::check(history, is_linearizable).1);
    }
}
