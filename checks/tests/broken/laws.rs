//! The laws that every model of `squall check` obeys, besides failing its broken system.

use checks::histories::{ReadOptions, read_bytes};
use checks::query::{MAELSTROM_WORKLOADS, Query, QueryArgs};
use checks::verdict::Verdict;
use sim_core::{Answer, Call, Entry, History, Key, MicroOp, Outcome, Value};

use super::objects::begun;
use super::{TABLE, answer};

/// Returns each model with a history of its sound system.
fn sound() -> impl Iterator<Item = (&'static str, History)> {
    TABLE.iter().flat_map(|(names, .., system)| names.iter().map(|name| (*name, system(false, 1))))
}

/// Returns the history as it stood before the event `end`.
fn cut(history: &History, end: u64) -> History {
    let at_end = |entry: &Entry| match entry.completed_index < end {
        true => entry.clone(),
        false => Entry {
            operation: entry.operation.clone(),
            ..begun(entry.process, entry.invoked_index, Call::Read)
        },
    };
    History {
        entries: history.entries.iter().filter(|entry| entry.invoked_index < end).map(at_end).collect(),
    }
}

/// Keeps only the operations and steps that read, or only the others. The reads find an unused key empty.
fn only(history: &History, reads: bool) -> History {
    let keep = |entry: &Entry| {
        let mut entry = entry.clone();
        if let Call::Txn(steps) = &mut entry.operation.call {
            steps.retain(|step| matches!(step, MicroOp::Read(..)) == reads);
            for step in steps.iter_mut() {
                if let MicroOp::Read(key, _) = step {
                    *step = MicroOp::Read(Key(key.0 + 1_000), Some(Value::Nil));
                }
            }
            entry.outcome = Outcome::Ok(Answer::Txn(steps.clone()));
            return (!steps.is_empty()).then_some(entry);
        }
        let call = &entry.operation.call;
        let is_read = call.is_read_only() || matches!(call, Call::Dequeue | Call::Pop | Call::Acquire);
        let is_wanted = is_read == reads && !matches!(call, Call::Cas { .. });
        entry.outcome = Outcome::Ok(Answer::Value(Value::Nil));
        entry.operation.key = if reads { Some(Key(1_000)) } else { entry.operation.key };
        is_wanted.then_some(entry)
    };
    History { entries: history.entries.iter().filter_map(keep).collect() }
}

#[test]
fn a_history_with_nothing_to_judge_does_not_pass_in_silence() {
    for (name, history) in sound() {
        for (what, idle) in
            [("empty", cut(&history, 0)), ("no reply", cut(&history, 1)), ("no read", only(&history, false))]
        {
            assert_ne!(answer(name, idle).verdict, Verdict::Pass, "{name}: {what}");
        }
        let result = answer(name, only(&history, true));
        let is_noted = result.notes.iter().any(|note| note.starts_with("no writes"));
        // An acquisition is both a read and a write.
        assert!(result.verdict != Verdict::Pass || is_noted || name == "mutex", "{name}: no write");
    }
}

#[test]
fn a_valid_history_passes_wherever_it_is_cut_off() {
    for (name, history) in sound() {
        let last = history.entries.iter().map(|entry| entry.completed_index).max().expect("operations");
        for end in (0..8).chain((8..=last).step_by(29)) {
            match answer(name, cut(&history, end)).verdict {
                Verdict::Pass => {}
                Verdict::Unknown(reason) if reason.starts_with("no") => {}
                other => panic!("{name}, cut off at {end}: {other:?}"),
            }
        }
    }
}

/// An operation: its function, and its value at the invocation, in a sound system and in a broken one.
type Step = (&'static str, [&'static str; 3]);

const ADD: Step = ("add", ["1"; 3]);

/// Each workload of Maelstrom, with two operations. The first alone leaves nothing to judge, except for an echo.
const WORKLOADS: &[(&str, [Step; 2])] = &[
    ("echo", [("echo", ["1"; 3]), ("echo", ["2", "2", "3"])]),
    ("unique-ids", [("generate", ["nil", "1", "1"]), ("generate", ["nil", "2", "1"])]),
    ("broadcast", [("broadcast", ["1"; 3]), ("read", ["nil", "[1]", "[1 7]"])]),
    ("g-set", [ADD, ("read", ["nil", "[1]", "[1 7]"])]),
    ("g-counter", [ADD, ("read", ["nil", "1", "2"])]),
    ("pn-counter", [ADD, ("read", ["nil", "1", "0"])]),
    ("lin-kv", [("write", ["[0 1]"; 3]), ("read", ["[0 nil]", "[0 1]", "[0 2]"])]),
    (
        "kafka",
        [
            ("send", ["[[:send 1 5]]", "[[:send 1 [0 5]]]", "[[:send 1 [0 5]]]"]),
            ("poll", ["[[:poll]]", "[[:poll {1 [[0 5]]}]]", "[[:poll {1 [[0 6]]}]]"]),
        ],
    ),
    (
        "txn-list-append",
        [("txn", ["[[:append 0 1]]"; 3]), ("txn", ["[[:r 0 nil]]", "[[:r 0 [1]]]", "[[:r 0 []]]"])],
    ),
    ("txn-rw-register", [("txn", ["[[:w 0 1]]"; 3]), ("txn", ["[[:r 0 nil]]", "[[:r 0 1]]", "[[:r 0 2]]"])]),
];

#[test]
fn every_workload_of_maelstrom_obeys_the_laws() {
    for (model, _) in MAELSTROM_WORKLOADS {
        let (_, steps) = WORKLOADS.iter().find(|(name, _)| name == model).expect(model);
        let verdict = |reply: usize, count: usize| {
            let events = steps.iter().flat_map(|(function, values)| {
                [("invoke", values[0]), ("ok", values[reply])].map(|(kind, value)| {
                    format!("{{:process 0 :type :{kind} :f :{function} :value {value}}}\n")
                })
            });
            let text: String = events.take(count).collect();
            let parsed = read_bytes("test", text.as_bytes(), &ReadOptions::default()).expect(model);
            Query::new(&QueryArgs { model, ..QueryArgs::default() }).expect(model).ask(&parsed).word()
        };
        let alone = if *model == "echo" { "pass" } else { "unknown" };
        assert_eq!([1, 2, 3, 4].map(|count| verdict(1, count)), ["unknown", alone, alone, "pass"], "{model}");
        assert_eq!(verdict(2, 4), "fail", "{model}");
    }
}
