//! The laws of the checks of programs, on short histories. `tests/verdicts/check_laws.rs` has those of the other checks.

use checks::metric::{Metrics, Phases};
use checks::properties::custom::{Check, Finished};
use sim_core::records::Record;
use sim_core::{
    Answer, Call, Entry, Key, MicroOp, Operation, Outcome, Peer, Reason, SimDuration, Time, Value,
};

use super::{Challenge, Echoes, FinalSum, Isolation, KafkaLogs, RECOVERY, SetFull, UniqueIds};
use crate::workload::kafka::Method;

/// A call and its answer.
type Step = (Call, Answer);

fn value(call: Call, value: Value) -> Step {
    (call, Answer::Value(value))
}

fn invoke(method: u32, payload: i64, result: i64) -> Step {
    value(Call::Invoke { method, payload: Value::Int(payload) }, Value::Int(result))
}

fn write(number: i64) -> Step {
    let steps = vec![MicroOp::Write(Key(0), Value::Int(number))];
    (Call::Txn(steps.clone()), Answer::Txn(steps))
}

fn read(result: Value) -> Step {
    (Call::Txn(vec![MicroOp::Read(Key(0), None)]), Answer::Txn(vec![MicroOp::Read(Key(0), Some(result))]))
}

/// Judges steps that are a minute apart. The step at `lost` times out.
fn verdict(check: &impl Check, steps: &[Step], lost: Option<usize>) -> &'static str {
    let mut record = Record::default();
    for (index, (call, answer)) in steps.iter().cloned().enumerate() {
        let number = index as u64;
        let invoked = Time::ZERO + SimDuration::secs(60 * number);
        let is_ok = lost != Some(index);
        record.ended = invoked + SimDuration::secs(1);
        record.history.entries.push(Entry {
            process: index as u32,
            operation: Operation { key: None, call },
            invoked,
            invoked_index: 2 * number,
            completed: if is_ok { record.ended } else { Time::NEVER },
            completed_index: if is_ok { 2 * number + 1 } else { u64::MAX },
            outcome: if is_ok { Outcome::Ok(answer) } else { Outcome::Unknown(Reason::Timeout) },
            attempts: 1,
            answered_by: is_ok.then_some(Peer::node(0)),
        });
    }
    let phases = Phases { heal_at: Time::ZERO, calm_from: Time::ZERO, stop_at: record.ended };
    check.judge(&Finished::new(&record, &Metrics::new(), phases)).0.word()
}

/// `wrong` takes the place of the last step of the sound history.
#[track_caller]
fn obeys_the_laws(check: &impl Check, sound: &[Step], wrong: Step) {
    assert_eq!(verdict(check, sound, None), "pass");
    let mut broken = sound[..sound.len() - 1].to_vec();
    broken.push(wrong);
    assert_eq!(verdict(check, &broken, None), "fail");
    assert_eq!(verdict(check, &[], None), "unknown", "nothing to judge");
    assert_eq!(verdict(check, &sound[..1], Some(0)), "unknown", "no success");
    for end in 1..=sound.len() {
        for lost in (0..end).map(Some).chain([None]) {
            assert_ne!(verdict(check, &sound[..end], lost), "fail", "{end} steps, without {lost:?}");
        }
    }
}

#[test]
fn echoes_and_ids() {
    obeys_the_laws(&Echoes {}, &[invoke(0, 1, 1), invoke(0, 2, 2)], invoke(0, 2, 1));
    obeys_the_laws(&UniqueIds {}, &[invoke(0, 0, 1), invoke(0, 0, 2)], invoke(0, 0, 1));
}

#[test]
fn final_reads() {
    let add = value(Call::Add(2), Value::Nil);
    let sum = |sum| value(Call::Read, Value::Int(sum));
    obeys_the_laws(&FinalSum { after: RECOVERY }, &[add, sum(2)], sum(0));
    let insert = value(Call::Insert(Value::Int(1)), Value::Nil);
    let set = |items| value(Call::Read, Value::List(items));
    obeys_the_laws(&SetFull { after: RECOVERY }, &[insert, set(vec![Value::Int(1)])], set(Vec::new()));
}

#[test]
fn transactions() {
    let sound = [write(1), write(2), read(Value::Int(2))];
    obeys_the_laws(&Isolation { models: Vec::new() }, &sound, read(Value::Int(1)));
    obeys_the_laws(&Challenge {}, &sound, read(Value::Nil));
}

#[test]
fn logs() {
    let send = |record, offset| invoke(Method::Send as u32, record, offset);
    let poll = |second| {
        let pair = |left, right| Value::List(vec![left, right]);
        let records = pair(pair(Value::Int(0), Value::Int(7)), pair(Value::Int(1), Value::Int(second)));
        let call = Call::Invoke { method: Method::Poll as u32, payload: Value::Nil };
        value(call, Value::List(vec![pair("0".into(), records)]))
    };
    obeys_the_laws(&KafkaLogs {}, &[send(7, 0), send(8, 1), poll(8)], poll(9));
}
