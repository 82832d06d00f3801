//! Compares the check of causal memory with its definition: each process has a legal order of its own.

use checks::verdict::Verdict;
use sim_core::{Call, History, MicroOp, Value};

use super::support::{Draws, ask, script};

/// Histories, and whether each is causal memory and causally convergent.
const TABLE: &[(&str, &str, [&str; 2])] = &[
    ("readers disagree", "0 wx1\n1 wx2\n2 rx1\n3 rx2\n2 rx2\n3 rx1", ["pass", "fail"]),
    ("writers read each other", "0 wx1\n1 wx2\n0 rx2\n1 rx1", ["pass", "fail"]),
    ("two flags", "0 wx1\n1 wy1\n0 ry.\n1 rx.", ["pass", "pass"]),
    (
        "a write that arrives late and loses",
        "0 wz1\n0 wx1\n0 wy1\n1 wx2\n1 rz.\n1 ry1\n1 rx2",
        ["fail", "pass"],
    ),
    ("a reader changes its mind", "0 wx1\n1 wx2\n1 rx1\n1 rx2", ["fail", "fail"]),
    ("one writer's order reversed", "0 wx1\n0 wx2\n1 rx2\n1 rx1", ["fail", "fail"]),
    ("an effect without its cause", "0 wx1\n1 rx1\n1 wy2\n2 ry2\n2 rx.", ["fail", "fail"]),
    ("a cycle of causes", "0 rx1\n0 wy1\n1 ry1\n1 wx1", ["fail", "fail"]),
    ("a value from nowhere", "0 wx1\n1 rx7", ["fail", "fail"]),
    ("a failed write", "!0 wx1\n1 rx1", ["fail", "fail"]),
    ("an unknown write", "?0 wx1\n1 rx.\n1 rx1", ["pass", "pass"]),
    ("a value written twice", "0 wx1\n0 wx2\n0 wx1\n1 rx2\n1 rx1", ["pass", "pass"]),
    ("no write of it is new enough", "0 wx1\n0 wx1\n0 wx2\n1 rx2\n1 rx1", ["fail", "fail"]),
    ("different keys", "0 wx1\n1 ry.", ["unknown", "unknown"]),
    ("reads before all writes", "0 rx.\n1 wx1", ["unknown", "unknown"]),
];

#[test]
fn the_two_causal_models_differ_in_both_directions() {
    for (name, text, expected) in TABLE {
        let verdicts = ["causal-memory", "causal"].map(|model| ask(&script(text), model, "").verdict);
        assert_eq!([verdicts[0].word(), verdicts[1].word()], *expected, "{name}");
        if let Verdict::Fail(witness) = &verdicts[0] {
            assert!(!witness.entries.is_empty() && !witness.story.is_empty(), "{name}");
        }
        if let Verdict::Fail(witness) = &verdicts[1] {
            assert_eq!(witness.headline.contains("causal memory holds"), expected[0] == "pass", "{name}");
        }
    }
}

/// Returns single reads and writes of unique values. Most reads are legal at a replica that gets writes in any order.
fn random(draws: &mut Draws) -> History {
    let (mut lines, mut written) = (Vec::new(), [vec![], vec![]]);
    let mut held = [[0; 2]; 3];
    for value in 1..=9 {
        let (process, key) = (draws.below(3) as usize, draws.below(3) as usize / 2);
        let (name, held, written) = (['x', 'y'][key], &mut held[process][key], &mut written[key]);
        if value == 1 || draws.below(5) < 2 {
            *held = value;
            written.push(value);
            lines.push(format!("{process} w{name}{value}"));
        } else {
            *held = written.get(draws.below(written.len() as u64 + 1) as usize).copied().unwrap_or(*held);
            lines.push(format!("{process} r{name}{held}").replace("x0", "x.").replace("y0", "y."));
        }
    }
    script(&lines.join("\n"))
}

/// The operations of a history, each with a bit for every operation that happened before it.
fn with_causes(history: &History) -> Vec<(&MicroOp, u32)> {
    let mut all: Vec<(&MicroOp, u32)> = Vec::new();
    for entry in &history.entries {
        let Call::Txn(steps) = &entry.operation.call else { unreachable!("scripts have transactions") };
        let mut causes = 0;
        for (index, (step, earlier)) in all.iter().enumerate() {
            let is_source =
                matches!((step, &steps[0]), (MicroOp::Write(_, a), MicroOp::Read(_, Some(b))) if a == b);
            if is_source || history.entries[index].process == entry.process {
                causes |= earlier | (1 << index);
            }
        }
        all.push((&steps[0], causes));
    }
    all
}

/// Returns whether the operations in `left` have a legal order that respects their causes.
fn has_order(all: &[(&MicroOp, u32)], left: u32, state: &[Value; 26]) -> bool {
    let can_be_next = |index: &usize| left & (1 << index) != 0 && all[*index].1 & left == 0;
    left == 0
        || (0..all.len()).filter(can_be_next).any(|index| {
            let mut state = state.clone();
            match all[index].0 {
                MicroOp::Write(key, value) => state[key.0 as usize] = value.clone(),
                MicroOp::Read(key, value) if value.as_ref() == Some(&state[key.0 as usize]) => {}
                _ => return false,
            }
            has_order(all, left & !(1 << index), &state)
        })
}

#[test]
fn causal_memory_is_decided_as_by_all_orders() {
    let (mut draws, mut counts) = (Draws(5), [0; 3]);
    for _ in 0..2_000 {
        let history = random(&mut draws);
        let all = with_causes(&history);
        let holds = (0..3).all(|process| {
            let is_visible = |index: &usize| {
                history.entries[*index].process == process || matches!(all[*index].0, MicroOp::Write(..))
            };
            has_order(
                &all,
                (0..all.len()).filter(is_visible).map(|index| 1 << index).sum(),
                &Default::default(),
            )
        });
        let verdict = ask(&history, "causal-memory", "").verdict;
        assert_eq!(!verdict.is_fail(), holds, "{all:?} {verdict:?}");
        counts[usize::from(holds)] += 1;
        counts[2] += usize::from(holds && ask(&history, "causal", "").verdict.is_fail());
    }
    assert!(counts.iter().all(|count| *count > 20), "{counts:?}");
}
