//! Tests that a witness is complete: it fails by itself, it has the reads that the violation needs, and a state that it
//! assumes follows from the history.

use std::collections::BTreeSet;

use proptest::prelude::{ProptestConfig, Strategy};
use proptest::strategy::ValueTree;
use proptest::test_runner::{TestCaseError, TestRunner};
use proptest::{prop_assert, proptest};
use sim_core::{Answer, Call, Entry, History, Operation, Outcome, Reason, Time, Value};

use super::brute::{Sketch, State, act, agree, brute, initial, options, realize, sketches};
use super::tables::parse;
use crate::consistency::linearizability::partition::parts;
use crate::consistency::linearizability::shrink::shrink;
use crate::consistency::linearizability::solve::solve;
use crate::consistency::linearizability::spec::SearchResult;
use crate::consistency::linearizability::work::Work;
use crate::consistency::linearizability::{Model, Options, check};
use crate::verdict::{Verdict, Witness};

/// Generates up to `count` correct operations in sequence, and then a few that overlap, time out or lie.
fn late_faults(model: Model, count: usize) -> impl Strategy<Value = Vec<Sketch>> {
    let parts = (sketches(model, 16), sketches(model, 9), sketches(model, 16));
    parts.prop_map(move |(round, mut late, more)| {
        let mut early: Vec<Sketch> = round.into_iter().cycle().take(count).collect();
        late.extend(more.into_iter().filter(|sketch| sketch.call.is_read_only()));
        // An impossible call would stay open for the whole history.
        let mut state = initial(model, &options(start(model)));
        early.retain(|sketch| act(model, &mut state, &sketch.call).is_some());
        for (start, sketch) in (0..).step_by(2).zip(&mut early) {
            sketch.start = start;
            sketch.length = 1;
            sketch.effect = 0;
            sketch.end = 2;
            sketch.lie = None;
        }
        for sketch in &mut late {
            sketch.start = 2 * (sketch.start + count as u64);
            sketch.length = sketch.length.div_ceil(3);
            sketch.effect %= sketch.length;
            if sketch.end == 7 {
                sketch.end = 0;
            }
        }
        [early, late].concat()
    })
}

fn start(model: Model) -> Value {
    match model {
        Model::Register | Model::MultiRegister | Model::Counter => Value::Int(0),
        Model::KeyValue => "".into(),
        _ => Value::Nil,
    }
}

fn restricted(history: &History, is_kept: impl Fn(usize, &Entry) -> bool) -> History {
    let kept = history.entries.iter().enumerate().filter(|(index, entry)| is_kept(*index, entry));
    History { entries: kept.map(|(_, entry)| entry.clone()).collect() }
}

fn is_open(entry: &Entry) -> bool {
    matches!(entry.outcome, Outcome::Unknown(_))
}

fn is_observation(entry: &Entry) -> bool {
    let is_cas = matches!(entry.operation.call, Call::Cas { .. });
    entry.operation.call.is_read_only() || is_cas && entry.value() == Some(&Value::Bool(false))
}

/// Collects the states that follow an order of all completed operations in `left`, and of any of the open ones.
fn final_states(model: Model, left: &[&Entry], state: &State, found: &mut BTreeSet<State>) {
    let bound = left.iter().map(|entry| entry.completed_index).min().unwrap_or(u64::MAX);
    if bound == u64::MAX {
        found.insert(state.clone());
    }
    for (slot, entry) in left.iter().enumerate().filter(|(_, entry)| entry.invoked_index < bound) {
        let mut after = state.clone();
        let Some(answer) = act(model, &mut after, &entry.operation.call) else { continue };
        if let Outcome::Ok(reported) = &entry.outcome
            && !agree(&entry.operation.call, &answer, reported)
        {
            continue;
        }
        final_states(model, &[&left[..slot], &left[slot + 1..]].concat(), &after, found);
    }
}

/// Returns the history as it was at `position`, without the operations that failed.
fn truncated(history: &History, position: u64) -> History {
    let mut before = restricted(history, |_, entry| entry.invoked_index < position && !entry.is_failed());
    for entry in before.entries.iter_mut().filter(|entry| entry.completed_index > position) {
        entry.outcome = Outcome::Unknown(Reason::Timeout);
        entry.completed = Time::NEVER;
        entry.completed_index = u64::MAX;
    }
    before
}

/// Checks that the object holds `assumed` at `position`, unless an open operation has changed it since.
fn state_follows(
    model: Model,
    history: &History,
    position: u64,
    assumed: &State,
) -> Result<(), TestCaseError> {
    let before = truncated(history, position);
    let all: Vec<&Entry> = before.entries.iter().collect();
    let mut possible = BTreeSet::new();
    final_states(model, &all, &initial(model, &options(start(model))), &mut possible);
    let open: Vec<&Entry> = before.entries.iter().filter(|entry| is_open(entry)).collect();
    let mut allowed = BTreeSet::new();
    final_states(model, &open, assumed, &mut allowed);
    prop_assert!(possible.contains(assumed), "{assumed:?} is not among {possible:?}");
    prop_assert!(possible.is_subset(&allowed), "{assumed:?} does not follow: {possible:?}");
    Ok(())
}

/// Returns whether the witness assumes a state.
fn is_complete(model: Model, sketches: &[Sketch]) -> Result<bool, TestCaseError> {
    let options = options(start(model));
    let history = realize(model, sketches, false, &options);
    let Verdict::Fail(witness) = check(&history, model, &options) else { return Ok(false) };
    let has = |index: usize| witness.entries.contains(&index);
    let informed = restricted(&history, |index, entry| has(index) || !is_observation(entry));
    prop_assert!(!brute(&informed, model, &options), "a read is missing: {witness:#?}");

    let violation = parts(&history, model).into_iter().find_map(|part| {
        let SearchResult::No(position) = solve(model, &part.deeds, &options, &Work::unlimited()) else {
            return None;
        };
        Some(shrink(model, &part.deeds, position, &options))
    });
    let shrunk = violation.expect("the check failed");
    let is_listed = |index: usize| shrunk.deeds.iter().any(|op| op.entry == index);
    let alone = restricted(&history, |index, _| is_listed(index));
    prop_assert!(!brute(&alone, model, &shrunk.options), "it passes alone: {witness:#?}");
    let with_open = restricted(&history, |index, entry| is_listed(index) || is_open(entry));
    prop_assert!(!brute(&with_open, model, &shrunk.options), "an open operation explains it: {witness:#?}");

    let Some(position) = shrunk.assumed.as_ref().map(|state| state.position) else { return Ok(false) };
    let assumed = &shrunk.options.initial;
    state_follows(model, &informed, position, &vec![assumed.clone()])?;
    for index in witness.entries.iter().filter(|index| !is_listed(**index)) {
        if let Call::Write(value) | Call::Cas { to: value, .. } = &history.entries[*index].operation.call {
            prop_assert!(value == assumed, "another operation stored the state: {witness:#?}");
        }
    }
    Ok(true)
}

#[test]
fn the_properties_reach_witnesses_that_assume_a_state() {
    let mut runner = TestRunner::deterministic();
    let histories = late_faults(Model::Register, 60);
    let mut assumes = || {
        let sketches = histories.new_tree(&mut runner).expect("a history").current();
        is_complete(Model::Register, &sketches).expect("a complete witness")
    };
    let count = (0..256).filter(|_| assumes()).count();
    assert!(count >= 10, "{count}");
}

proptest! {
    #![proptest_config(ProptestConfig { failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn registers(sketches in late_faults(Model::Register, 60)) {
        is_complete(Model::Register, &sketches)?;
    }

    #[test]
    fn maps_of_texts(sketches in late_faults(Model::KeyValue, 4)) {
        is_complete(Model::KeyValue, &sketches)?;
    }

    #[test]
    fn counters(sketches in late_faults(Model::Counter, 14)) {
        is_complete(Model::Counter, &sketches)?;
    }

    #[test]
    fn mutexes(sketches in late_faults(Model::Mutex, 40)) {
        is_complete(Model::Mutex, &sketches)?;
    }

    #[test]
    fn several_registers(sketches in late_faults(Model::MultiRegister, 4)) {
        is_complete(Model::MultiRegister, &sketches)?;
    }

    #[test]
    fn sets(sketches in late_faults(Model::Set, 4)) {
        is_complete(Model::Set, &sketches)?;
    }

    #[test]
    fn logs(sketches in late_faults(Model::Log, 4)) {
        is_complete(Model::Log, &sketches)?;
    }

    #[test]
    fn queues(sketches in late_faults(Model::Queue, 8)) {
        is_complete(Model::Queue, &sketches)?;
    }

    #[test]
    fn stacks(sketches in late_faults(Model::Stack, 8)) {
        is_complete(Model::Stack, &sketches)?;
    }

    #[test]
    fn priority_queues(sketches in late_faults(Model::PriorityQueue, 8)) {
        is_complete(Model::PriorityQueue, &sketches)?;
    }
}

/// Returns the witness of a history in the shorthand of the tables, and the processes of its entries.
fn witness(model: Model, initial: Value, text: &str) -> (Witness, Vec<u32>) {
    let history = parse(text).history;
    let Verdict::Fail(witness) = check(&history, model, &Options { initial, ..Options::default() }) else {
        panic!("no violation in {text}");
    };
    let processes = witness.entries.iter().map(|index| history.entries[*index].process).collect();
    (*witness, processes)
}

/// Returns the shorthand for an operation that succeeds at once.
fn done(process: u32, function: &str, argument: &str, result: &str) -> String {
    format!("{process} < {function} {argument}; {process} > {function} {result}; ")
}

fn write(process: u32, value: usize) -> String {
    done(process, "write", &value.to_string(), &value.to_string())
}

fn read(process: u32, value: &str) -> String {
    done(process, "read", "nil", value)
}

/// Returns 300 writes of the values 1 to 4, each with a correct read.
fn busy_register() -> String {
    (0..300).map(|step| write(0, step % 4 + 1) + &read(1, &(step % 4 + 1).to_string())).collect()
}

#[test]
fn the_stale_read_of_a_deposed_leader_is_named() {
    let timeout = "2 < cas [1 3]; 2 ? cas [1 3]; ";
    let text = busy_register() + timeout + &write(0, 1) + &read(7, "3") + &read(1, "1");
    let (witness, processes) = witness(Model::Register, Value::Nil, &text);
    assert_eq!(processes, [0, 2, 7, 1], "{witness:#?}");
    assert!(witness.headline.starts_with("process 7 read 3"), "{witness:#?}");
    assert!(witness.story[0].starts_with("At event 1202, it holds 1,"), "{witness:#?}");
    assert!(witness.story[1].starts_with("The last change before: process 0 wrote 1"), "{witness:#?}");
}

#[test]
fn a_read_that_orders_two_writes_is_in_the_witness() {
    let race = "2 < write 1; 3 < write 2; 2 > write 1; 3 > write 2; ";
    let text = busy_register() + race + &read(7, "1") + &read(8, "2");
    let (witness, processes) = witness(Model::Register, Value::Nil, &text);
    assert!(processes.ends_with(&[7, 8]) && processes.len() <= 5, "{witness:#?}");
}

#[test]
fn a_read_fixes_the_order_of_many_concurrent_appends() {
    let mut text = String::new();
    let mut value = String::new();
    for _ in 0..40 {
        text += r#"2 < append "a"; 3 < append "b"; 2 > append "a"; 3 > append "b"; "#;
        value += "ab";
        text += &read(7, &format!("{value:?}"));
    }
    text += &read(8, r#""ab""#);
    let (witness, processes) = witness(Model::KeyValue, "".into(), &text);
    assert_eq!(processes, [7, 8], "{witness:#?}");
    assert!(witness.story[0].contains("that explains a read"), "{witness:#?}");
}

#[test]
fn the_holder_of_a_lock_is_in_the_witness() {
    let acquire = |process| done(process, "acquire", "nil", "nil");
    let text = (acquire(0) + &done(0, "release", "nil", "nil")).repeat(30) + &acquire(7) + &acquire(8);
    let (witness, processes) = witness(Model::Mutex, Value::Nil, &text);
    assert!(processes.ends_with(&[7, 8]), "{witness:#?}");
}

#[test]
fn a_dequeue_that_timed_out_still_explains_a_later_one() {
    let enqueue = |value| done(0, "enqueue", value, value);
    let dequeue = |process, value| done(process, "dequeue", "nil", value);
    let start = enqueue("1") + &enqueue("2") + "1 < dequeue; 1 ? dequeue; " + &dequeue(2, "2");
    let (witness, processes) = witness(Model::Queue, Value::Nil, &(start + &dequeue(7, "9")));
    assert_eq!(processes, [7], "{witness:#?}");
}

#[test]
fn the_dequeue_of_an_initial_element_is_not_left_out() {
    let dequeue = |process, value| done(process, "dequeue", "nil", value);
    let text = dequeue(1, "1") + &dequeue(2, "2") + &dequeue(7, "1");
    let (witness, processes) = witness(Model::Queue, Value::List(vec![Value::Int(1), Value::Int(2)]), &text);
    assert_eq!(processes, [1, 2, 7], "{witness:#?}");
    assert_ne!(witness.anomaly, "phantom value");
}

#[test]
fn a_write_that_only_an_append_builds_on_is_not_left_out() {
    let list = "0 < write [1]; 0 ? write [1]; ".to_owned() + &done(1, "append", "2", "2");
    let text = list + &read(2, "[1 2]") + &done(3, "append", "3", "3") + &read(7, "[1 2]");
    let (witness, processes) = witness(Model::Register, Value::Nil, &text);
    assert!(processes.ends_with(&[3, 7]), "{witness:#?}");
}

#[test]
fn a_witness_of_a_log_counts_positions_as_the_history_does() {
    let call = |process: u32, call: Call, result: Value| Entry {
        process,
        operation: Operation { key: None, call },
        invoked: Time(2 * u64::from(process)),
        invoked_index: 2 * u64::from(process),
        completed: Time(2 * u64::from(process) + 1),
        completed_index: 2 * u64::from(process) + 1,
        outcome: Outcome::Ok(Answer::Value(result)),
        attempts: 1,
        answered_by: None,
    };
    let append =
        |process, position| call(process, Call::Append(Value::Int(process.into())), Value::Int(position));
    let read = call(2, Call::Read, Value::List(vec![Value::Int(0)]));
    let history = History { entries: vec![append(0, 0), append(1, 1), read] };
    let Verdict::Fail(witness) = check(&history, Model::Log, &Options::default()) else {
        panic!("it passes")
    };
    let blames =
        |number: &str| witness.story.iter().any(|line| line.contains(&format!("so {number} cannot")));
    assert!(blames("(3)") && !blames("(2)"), "{witness:#?}");
}

#[test]
fn a_read_that_only_fixes_the_order_of_two_writes_is_not_called_stale() {
    let writes = done(0, "write", "2", "2") + "1 < write 4; 2 < write 3; 1 > write 4; 2 > write 3; ";
    let text = writes + &read(3, "3") + &done(7, "cas", "[4 0]", "[4 0]");
    let (witness, processes) = witness(Model::Register, Value::Nil, &text);
    assert!(processes.ends_with(&[3, 7]), "{witness:#?}");
    assert_ne!(witness.anomaly, "stale read", "{}", witness.headline);
}

#[test]
fn a_witness_says_that_it_omits_earlier_changes() {
    let says_so = |text: &str| {
        let (witness, processes) = witness(Model::Register, Value::Nil, text);
        assert_eq!(processes, [7], "{witness:#?}");
        witness.story.iter().any(|line| line.contains("The other changes cannot explain these results"))
    };
    assert!(says_so(&(done(0, "write", "2", "2") + &read(7, "9"))));
    assert!(!says_so(&read(7, "9")));
}
