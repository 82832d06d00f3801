//! Tests of the check that an operation takes effect in every store: hand-written histories, and random ones compared
//! with the definition.

use checks::consistency::workloads::effects;
use checks::verdict::Verdict;
use sim_core::{Answer, Call, Entry, History, Key, Operation, Outcome, Reason, SimDuration, Value};

use super::support::{Draws, entry};

fn ints(digits: &str) -> Value {
    Value::List(digits.chars().map(|digit| Value::Int(i64::from(digit as u8 - b'0'))).collect())
}

/// Parses a history: `+1` is an acknowledged operation, `?1` has an unknown outcome, `!1` fails, and `a=12` is a read
/// of store a that returns 1 and 2.
fn history(text: &str) -> History {
    let one = |(at, word): (u64, &str)| {
        let (head, rest) = word.split_at(1);
        let outcome = match head {
            "?" => Outcome::Unknown(Reason::Timeout),
            "!" => Outcome::Failed(Reason::Aborted),
            _ => Outcome::Ok(Answer::Value(rest.strip_prefix('=').map_or(Value::Nil, ints))),
        };
        let operation = match rest.strip_prefix('=') {
            Some(_) => Operation { key: Some(Key(u64::from(head.as_bytes()[0] - b'a'))), call: Call::Read },
            None => Operation { key: None, call: Call::Append(Value::Int(rest.parse().expect("a number"))) },
        };
        entry(at as u32, 4 * at, 4 * at + 1, operation, outcome)
    };
    History { entries: (0..).zip(text.split(' ')).map(one).collect() }
}

fn anomaly(verdict: &Verdict) -> Option<String> {
    if let Verdict::Fail(witness) = verdict { Some(witness.anomaly.clone()) } else { None }
}

#[test]
fn effects_are_everywhere_once_or_nowhere() {
    for (text, found) in [
        ("+1 +2 a=12 b=21", None),
        ("+1 ?2 !3 a=1 b=1", None),
        ("+1 ?2 a=12 b=12", None),
        // Only the last read of each store counts.
        ("a= b=11 +1 a=1 b=1", None),
        ("+1 +2 a=12 b=1", Some("partial effect")),
        ("+1 ?2 a=12 b=1", Some("partial effect")),
        ("+1 +2 a=1 b=1", Some("lost effect")),
        ("+1 a=11 b=1", Some("repeated effect")),
        ("+1 !2 a=12 b=12", Some("undue effect")),
        ("+1 a=13 b=1", Some("phantom effect")),
    ] {
        let verdict = effects::check(&history(text), SimDuration::ZERO, false);
        assert_eq!(anomaly(&verdict).as_deref(), found, "{text}: {verdict:?}");
    }
    assert_eq!(effects::check(&history("+1 a=11"), SimDuration::ZERO, true), Verdict::Pass);
    for text in ["+1 a=1 +2 b=1", "?1 a=1", "+1", "+1 +1 a=1"] {
        assert_eq!(effects::check(&history(text), SimDuration::ZERO, false).word(), "unknown", "{text}");
    }
    assert_eq!(effects::check(&history("+1 a=1"), SimDuration(100), false).word(), "unknown");
}

/// Generates operations on two stores. Some miss a store or are applied to it twice.
fn random(seed: u64) -> History {
    let (mut draws, mut stores) = (Draws(seed), [Vec::new(), Vec::new()]);
    let count = 3 + draws.below(4);
    let mut entries: Vec<Entry> = (0..count)
        .map(|at| {
            let value = Value::Int(at as i64);
            let outcome = match draws.below(6) {
                0 => Outcome::Failed(Reason::Aborted),
                1 => Outcome::Unknown(Reason::Timeout),
                _ => Outcome::Ok(Answer::Value(Value::Nil)),
            };
            let happens = !matches!(outcome, Outcome::Failed(_)) || draws.below(6) == 0;
            for store in &mut stores {
                let times = match draws.below(20) {
                    0 => 0,
                    1 => 2,
                    _ => 1,
                };
                (0..if happens { times } else { 0 }).for_each(|_| store.push(value.clone()));
            }
            entry(at as u32, 4 * at, 4 * at + 1, Operation { key: None, call: Call::Enqueue(value) }, outcome)
        })
        .collect();
    for (at, store) in (count..).zip(stores) {
        let operation = Operation { key: Some(Key(at - count)), call: Call::Read };
        let outcome = Outcome::Ok(Answer::Value(Value::List(store)));
        entries.push(entry(at as u32, 4 * at, 4 * at + 1, operation, outcome));
    }
    History { entries }
}

#[test]
fn effects_are_judged_by_every_pair_of_operation_and_place() {
    let mut words = [0; 3];
    for seed in 0..4000 {
        let (history, repeats) = (random(seed), seed % 2 == 0);
        let lists: Vec<&Vec<Value>> = history
            .entries
            .iter()
            .filter_map(|entry| if let Some(Value::List(items)) = entry.value() { Some(items) } else { None })
            .collect();
        let orders = || history.entries.iter().filter(|entry| entry.operation.call != Call::Read);
        let is_wrong = |order: &Entry| {
            let Call::Enqueue(value) = &order.operation.call else { return false };
            let times = |list: &&Vec<Value>| list.iter().filter(|item| *item == value).count();
            let everywhere = lists.iter().all(|list| times(list) > 0);
            let nowhere = lists.iter().all(|list| times(list) == 0);
            let often = !repeats && lists.iter().any(|list| times(list) > 1);
            match &order.outcome {
                Outcome::Ok(_) => !everywhere || often,
                Outcome::Failed(_) => !nowhere,
                Outcome::Unknown(_) => !(everywhere || nowhere) || often,
            }
        };
        let expected = match () {
            () if !orders().any(Entry::is_ok) => "unknown",
            () if orders().any(is_wrong) => "fail",
            () => "pass",
        };
        let verdict = effects::check(&history, SimDuration::ZERO, repeats);
        assert_eq!(verdict.word(), expected, "{verdict:?} {history:?}");
        words[["pass", "fail", "unknown"].iter().position(|word| *word == expected).expect("a word")] += 1;
    }
    assert!(words[0] > 400 && words[1] > 400, "{words:?}");
}
