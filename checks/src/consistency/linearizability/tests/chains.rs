//! Tests of registers whose unique values are chained by compare-and-sets, many of which fail or never complete.
//! Verdicts are compared with brute force for small histories, and with the general search for longer ones. For highly
//! concurrent histories, the fast algorithm must rarely fall back to the search.

use proptest::prelude::any;
use proptest::strategy::{Strategy, ValueTree};
use proptest::test_runner::TestRunner;
use proptest::{prop_assert, proptest};
use sim_core::{Call, Value};

use super::brute::{Sketch, compare, options, realize, sketches};
use crate::consistency::linearizability::{Model, Options, decide};

/// Returns the value that operation `index` writes. Values are unique and differ from the initial -1.
fn brought(index: i64) -> Value {
    Value::Int((index * 17 + 1) % 127)
}

/// Rewrites `sketches` so that written values are unique. Each compare-and-set expects a recent operation's value or
/// the initial value.
fn chained(mut sketches: Vec<Sketch>, lossy: bool) -> Vec<Sketch> {
    for (index, sketch) in sketches.iter_mut().enumerate() {
        let index = index as i64;
        match &mut sketch.call {
            Call::Write(value) => *value = brought(index),
            Call::Cas { from, to } => {
                let Value::Int(back) = *from else { continue };
                *from = if index > back { brought(index - 1 - back) } else { Value::Int(-1) };
                *to = brought(index);
                if sketch.effect == 0 && sketch.length == 7 {
                    *from = to.clone();
                }
            }
            _ => {}
        }
        if let Some(Value::Int(lie)) = &mut sketch.lie {
            *lie = (*lie * 17 + 1) % 127;
        }
        if lossy && sketch.end > 4 {
            sketch.end = 0;
        }
    }
    sketches
}

/// Turns about three quarters of the writes into compare-and-sets.
fn swapping(mut sketches: Vec<Sketch>) -> Vec<Sketch> {
    for (index, sketch) in sketches.iter_mut().enumerate() {
        if let (Call::Write(value), true) = (&sketch.call, index % 4 > 0) {
            sketch.call = Call::Cas { from: value.clone(), to: Value::Int(0) };
        }
    }
    sketches
}

proptest! {
    #[test]
    fn all_orders(sketches in sketches(Model::Register, 10), lossy in any::<bool>()) {
        compare(Model::Register, &chained(sketches, lossy), false, &options(Value::Int(-1)))?;
    }

    #[test]
    fn all_orders_of_swaps(sketches in sketches(Model::Register, 10), lossy in any::<bool>()) {
        compare(Model::Register, &chained(swapping(sketches), lossy), false, &options(Value::Int(-1)))?;
    }

    #[test]
    fn as_the_search(sketches in sketches(Model::Register, 40), swaps in any::<bool>(), spread in 1..6u64) {
        let sketches = if swaps { swapping(sketches) } else { sketches };
        let mut sketches = chained(sketches, true);
        for (index, sketch) in sketches.iter_mut().enumerate() {
            sketch.lie = sketch.lie.take().filter(|_| index % 13 == 5);
            sketch.start *= spread;
        }
        let options = options(Value::Int(-1));
        let history = realize(Model::Register, &sketches, false, &options);
        let ours = decide(&history, Model::Register, &options).word();
        let slow = Options { fast_paths: false, configurations_max: 100_000, ..options };
        let slow = decide(&history, Model::Register, &slow).word();
        prop_assert!(slow == "unknown" || ours == slow, "{ours} against {slow}: {:#?}", history);
    }
}

/// The histories have about thirty concurrent operations. A third of the operations never complete, and all reported
/// results are correct.
#[test]
fn wide_ones_hardly_need_a_search() {
    let mut runner = TestRunner::deterministic();
    let plan = (sketches(Model::Register, 120), any::<bool>(), 1..4u64);
    let (mut searched, count) = (0, 2_000);
    for _ in 0..count {
        let (sketches, swaps, spread) = plan.new_tree(&mut runner).expect("nothing is filtered").current();
        let mut sketches = chained(if swaps { swapping(sketches) } else { sketches }, true);
        for sketch in &mut sketches {
            sketch.lie = None;
            sketch.start *= spread;
        }
        let options = Options { configurations_max: 1, ..options(Value::Int(-1)) };
        let history = realize(Model::Register, &sketches, false, &options);
        match decide(&history, Model::Register, &options).word() {
            "pass" => {}
            "unknown" => searched += 1,
            word => panic!("{word}: {history:#?}"),
        }
    }
    println!("{searched} of {count} need a search");
    assert!(searched * 200 <= count, "{searched} of {count}");
}
