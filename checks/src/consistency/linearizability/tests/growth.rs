//! Tests that the search for a witness takes work in proportion to the history.

use sim_core::{Answer, Call, Value};

use crate::consistency::linearizability::shrink::{STAGE_WORK_PER_OPERATION, shrink_within};
use crate::consistency::linearizability::spec::{Op, PENDING};
use crate::consistency::linearizability::work::Work;
use crate::consistency::linearizability::{Model, Options};

/// Shrinks a history of `count` increments in sequence, of which the middle one is applied twice. Returns the entries
/// of the witness, and whether each stage reached its limit.
fn shrink_counter(count: usize) -> (Vec<usize>, [bool; 2]) {
    let call = Call::Add(1);
    let sum = |entry: usize| Answer::Value(Value::Int(entry as i64 + 1 + i64::from(entry >= count / 2)));
    let answers: Vec<Answer> = (0..count).map(sum).collect();
    let deeds: Vec<Op<'_>> = answers
        .iter()
        .enumerate()
        .map(|(entry, answer)| {
            let invoked = 2 * entry as u64;
            Op { entry, invoked, returned: invoked + 1, call: &call, answer: Some(answer) }
        })
        .collect();
    let stages = [(); 2].map(|()| Work::of(STAGE_WORK_PER_OPERATION * count as u64));
    // A near-linear algorithm does not say where the violation is.
    let shrunk = shrink_within(Model::Counter, &deeds, PENDING - 1, &Options::default(), &stages);
    (shrunk.deeds.iter().map(|deed| deed.entry).collect(), stages.each_ref().map(Work::is_spent))
}

#[test]
fn a_chain_of_any_length_gives_a_short_witness_in_linear_work() {
    for count in [5_000, 50_000] {
        assert_eq!(shrink_counter(count), (vec![count / 2], [true, false]), "{count} operations");
    }
}
