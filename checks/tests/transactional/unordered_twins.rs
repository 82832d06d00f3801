//! Compares the serializability, snapshot isolation and sequential consistency checks with brute force, on histories
//! without a known version order.

use checks::consistency::transactions::version_search::{Isolation, LENGTH_MAX, OrderConstraint, check};
use checks::consistency::weak::sequential;
use checks::verdict::Verdict;
use sim_core::{Answer, History, Key, MicroOp, Outcome, Value};

use super::support::{Draws, ask, script, transaction};

/// Random transactions over two keys; reads see some written value or none.
fn random(draws: &mut Draws, single: bool) -> History {
    let txns = 2 + draws.below(4) + u64::from(single);
    let mut shapes: Vec<Vec<(bool, u64)>> = Vec::new();
    let mut written: [Vec<i64>; 2] = Default::default();
    let mut fresh = 0;
    for _ in 0..txns {
        let count = if single { 1 } else { 1 + draws.below(3) };
        let shape: Vec<(bool, u64)> = (0..count).map(|_| (draws.below(2) == 0, draws.below(2))).collect();
        for (_, key) in shape.iter().filter(|(write, _)| *write) {
            fresh += 1;
            written[*key as usize].push(fresh);
        }
        shapes.push(shape);
    }
    let mut fresh = 0;
    let mut history = History::default();
    for (i, shape) in shapes.iter().enumerate() {
        let mut own_writes: [Option<i64>; 2] = [None; 2];
        let steps = shape.iter().map(|(write, key)| {
            let k = *key as usize;
            if *write {
                fresh += 1;
                own_writes[k] = Some(fresh);
                return MicroOp::Write(Key(*key), Value::Int(fresh));
            }
            let pick = draws.below(written[k].len() as u64 + 1) as usize;
            let value = own_writes[k].or(written[k].get(pick).copied());
            MicroOp::Read(Key(*key), Some(value.map_or(Value::Nil, Value::Int)))
        });
        let steps = steps.collect();
        let begin = 3 * i as u64;
        let end = begin + 1 + 3 * draws.below(2);
        history.entries.push(transaction(
            draws.below(3) as u32 + 10 * u32::from(!single) * i as u32,
            begin,
            end,
            steps,
        ));
    }
    history
}

fn steps(history: &History, txn: usize) -> &[MicroOp] {
    match &history.entries[txn].outcome {
        Outcome::Ok(Answer::Txn(steps)) => steps,
        _ => panic!("only ok transactions are generated"),
    }
}

/// Applies `steps` to `state` and returns the new state, or `None` if a read does not match.
fn run(steps: &[MicroOp], state: &[Value; 2]) -> Option<[Value; 2]> {
    let mut state = state.clone();
    for step in steps {
        match step {
            MicroOp::Write(key, value) => state[key.0 as usize] = value.clone(),
            MicroOp::Read(key, saw) => {
                if saw.as_ref() != Some(&state[key.0 as usize]) {
                    return None;
                }
            }
            MicroOp::Append(..) => unreachable!("registers only"),
        }
    }
    Some(state)
}

fn must_precede(history: &History, respect: OrderConstraint, a: usize, b: usize) -> bool {
    let (x, y) = (&history.entries[a], &history.entries[b]);
    match respect {
        OrderConstraint::Nothing => false,
        OrderConstraint::Sessions => x.process == y.process && a < b,
        OrderConstraint::RealTime => x.completed_index < y.invoked_index,
    }
}

fn orders(n: usize) -> Vec<Vec<usize>> {
    (0..n).fold(vec![Vec::new()], |all, next| {
        let spread = |order: Vec<usize>| {
            (0..=order.len()).map(move |at| {
                let mut order = order.clone();
                order.insert(at, next);
                order
            })
        };
        all.into_iter().flat_map(spread).collect()
    })
}

fn by_hand(history: &History, isolation: Isolation, respect: OrderConstraint) -> bool {
    let n = history.entries.len();
    orders(n).iter().any(|order| {
        let respected = (0..n).all(|i| (0..i).all(|j| !must_precede(history, respect, order[i], order[j])));
        respected && fits(history, order, isolation, respect)
    })
}

/// Returns whether `order` is a valid commit order.
fn fits(history: &History, order: &[usize], isolation: Isolation, respect: OrderConstraint) -> bool {
    // `states[n]` is the state after the first n commits.
    let mut states: Vec<[Value; 2]> = vec![[Value::Nil, Value::Nil]];
    for txn in order {
        let mut state = states.last().expect("there is a first").clone();
        for step in steps(history, *txn) {
            if let MicroOp::Write(key, value) = step {
                state[key.0 as usize] = value.clone();
            }
        }
        states.push(state);
    }
    let wrote =
        |t: usize, key: &Key| steps(history, t).iter().any(|s| matches!(s, MicroOp::Write(k, _) if k == key));
    let conflict = |a: usize, b: usize| {
        steps(history, a).iter().any(|s| matches!(s, MicroOp::Write(key, _) if wrote(b, key)))
    };
    order.iter().enumerate().all(|(at, txn)| {
        let lowest = match isolation {
            Isolation::Serializable => at,
            Isolation::Snapshot => {
                let hidden =
                    |i: &usize| conflict(order[*i], *txn) || must_precede(history, respect, order[*i], *txn);
                (0..at).filter(hidden).max().map_or(0, |i| i + 1)
            }
        };
        (lowest..=at).any(|snapshot| run(steps(history, *txn), &states[snapshot]).is_some())
    })
}

#[test]
fn repeated_values_are_decided_as_by_all_orders() {
    let (mut draws, mut counts) = (Draws(12), [0; 2]);
    for _ in 0..300 {
        let mut history = random(&mut draws, false);
        for entry in &mut history.entries {
            let Outcome::Ok(Answer::Txn(steps)) = &mut entry.outcome else { continue };
            for step in steps {
                if let MicroOp::Write(_, value) | MicroOp::Read(_, Some(value)) = step
                    && let Value::Int(number) = *value
                {
                    *value = if number % 3 == 0 { Value::Nil } else { Value::Int(number % 3) };
                }
            }
        }
        for (isolation, respect, model) in [
            (Isolation::Serializable, OrderConstraint::RealTime, "strict-serializable"),
            (Isolation::Snapshot, OrderConstraint::Nothing, "snapshot-isolation"),
        ] {
            let holds = by_hand(&history, isolation, respect);
            let verdict = check(&history, isolation, respect, &Value::Nil);
            assert_eq!(verdict.word(), if holds { "pass" } else { "fail" }, "{model} {history:?}");
            assert_eq!(ask(&history, "rw-register", model).verdict.is_fail(), !holds, "{model} {history:?}");
            counts[usize::from(holds)] += 1;
        }
    }
    assert!(counts.iter().all(|count| *count > 100), "{counts:?}");
}

#[test]
fn filling_in_and_searching_decides_as_all_orders_do() {
    let mut draws = Draws(11);
    let mut held = [[0; 2]; 3];
    const ROUNDS: usize = 1500;
    for _ in 0..ROUNDS {
        let history = random(&mut draws, false);
        for (r, respect) in [OrderConstraint::Nothing, OrderConstraint::Sessions, OrderConstraint::RealTime]
            .into_iter()
            .enumerate()
        {
            for (i, isolation) in [Isolation::Serializable, Isolation::Snapshot].into_iter().enumerate() {
                let verdict = check(&history, isolation, respect, &Value::Nil);
                let expected = by_hand(&history, isolation, respect);
                assert_eq!(
                    verdict == Verdict::Pass,
                    expected,
                    "{isolation:?} {respect:?} {history:?} {verdict:?}"
                );
                held[r][i] += usize::from(expected);
            }
        }
    }
    assert!(held.iter().flatten().all(|count| (40..ROUNDS - 40).contains(count)), "{held:?}");
    assert!(held.iter().all(|[serial, snapshot]| serial < snapshot), "{held:?}");
}

#[test]
fn sequential_consistency_is_some_interleaving() {
    let mut draws = Draws(12);
    let mut held = 0;
    for _ in 0..1000 {
        let history = random(&mut draws, true);
        let expected = by_hand(&history, Isolation::Serializable, OrderConstraint::Sessions);
        assert_eq!(sequential::check(&history, &Value::Nil) == Verdict::Pass, expected);
        held += usize::from(expected);
    }
    assert!((100..900).contains(&held), "{held}");
}

/// Generates `count` overlapping transactions. Each writes one of 40 keys and reads the current values of three others.
fn long(count: usize) -> History {
    let mut now = vec![Value::Nil; 40];
    let mut history = History::default();
    for i in 0..count {
        let read = |away: usize| ((i * 7 + away) % 40, now[(i * 7 + away) % 40].clone());
        let reads = [1, 5, 11].map(read).into_iter().filter(|(key, _)| *key != i % 40);
        let mut steps: Vec<MicroOp> =
            reads.map(|(key, value)| MicroOp::Read(Key(key as u64), Some(value))).collect();
        let written = Value::Int(i as i64 + 1);
        steps.push(MicroOp::Write(Key(i as u64 % 40), written.clone()));
        now[i % 40] = written;
        history.entries.push(transaction(i as u32 % 10, 4 * i as u64, 4 * i as u64 + 25, steps));
    }
    history
}

#[test]
fn as_many_transactions_as_the_limit_says_are_judged() {
    for isolation in [Isolation::Serializable, Isolation::Snapshot] {
        let verdict = |count: usize| check(&long(count), isolation, OrderConstraint::Nothing, &Value::Nil);
        assert_eq!(verdict(LENGTH_MAX), Verdict::Pass, "{isolation:?}");
        // Only an order that contradicts real time explains the last read.
        let mut longer = long(LENGTH_MAX);
        longer.entries.push(transaction(0, 90_000, 90_001, vec![MicroOp::Read(Key(0), Some(Value::Nil))]));
        let verdict = |respect| check(&longer, isolation, respect, &Value::Nil).word();
        assert_eq!([OrderConstraint::Nothing, OrderConstraint::RealTime].map(verdict), ["unknown", "fail"]);
    }
}

/// Histories, and whether each satisfies serializability and snapshot isolation with session order.
const TABLE: &[(&str, &str, bool, bool)] = &[
    ("one after another", "0 wx1\n1 rx1 wx2\n2 rx2", true, true),
    ("write skew", "0 rx. wy1\n1 ry. wx1", false, true),
    ("lost update", "0 wx1\n1 rx1 wx2\n2 rx1 wx3", false, false),
    ("long fork", "0 wx1\n1 wy1\n2 rx1 ry.\n3 rx. ry1", false, false),
    ("read-only anomaly", "0 rx. wx1\n1 rx. ry. wy2\n2 rx1 ry.", false, true),
    ("fractured read", "0 wx1 wy1\n1 rx1 ry.", false, false),
];

#[test]
fn hand_written_histories() {
    for (name, text, serializable, snapshot) in TABLE {
        let history = script(text);
        for (isolation, expected) in
            [(Isolation::Serializable, serializable), (Isolation::Snapshot, snapshot)]
        {
            let verdict = check(&history, isolation, OrderConstraint::Sessions, &Value::Nil);
            assert_eq!(verdict == Verdict::Pass, *expected, "{name}, {isolation:?}: {verdict:?}");
            if let Verdict::Fail(witness) = verdict {
                assert!(witness.story.len() > 1 && witness.entries.len() > 1, "{name}: {witness:?}");
            }
        }
    }
}
