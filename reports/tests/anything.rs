//! Property tests that no record or verdict makes a chart panic, produce malformed SVG or contain a non-finite number.

use checks::verdict::{Verdict, Witness, WitnessEdge};
use proptest::collection::vec;
use proptest::prelude::{Just, Strategy, any, prop_oneof, proptest};
use reports::charts::run_charts::run_pictures;
use reports::charts::studies::distributions;
use reports::data::distributions::{Distributions, Histogram};
use reports::data::{Finding, Run};
use reports::draw::style::Layout;
use reports::pages::run::run_page;
use sim_core::faults::FaultKind;
use sim_core::records::{Injection, NodeInfo, ProcessChange, ProcessEvent, Record};
use sim_core::{
    Answer, Call, Entry, Key, MicroOp, Operation, Outcome, Peer, Reason, StatusChange, Time, Value, Violation,
};

fn time() -> impl Strategy<Value = Time> {
    prop_oneof![
        (0..5_000_000u64).prop_map(Time),
        (0..60_000_000_000u64).prop_map(Time),
        any::<u64>().prop_map(Time),
        Just(Time::NEVER),
        Just(Time::ZERO),
    ]
}

fn name() -> impl Strategy<Value = String> {
    prop_oneof![
        Just("leader".to_string()),
        Just("candidate".to_string()),
        Just("n0 | n1".to_string()),
        Just(String::new()),
        "\\PC{0,60}",
        any::<String>(),
    ]
}

fn node() -> impl Strategy<Value = Peer> {
    prop_oneof![9 => (0..40u32).prop_map(Peer::node), 1 => (0..5u32).prop_map(Peer::client)]
}

fn life() -> impl Strategy<Value = ProcessChange> {
    let all = [
        ProcessEvent::Up,
        ProcessEvent::Crashed,
        ProcessEvent::Halted,
        ProcessEvent::Paused,
        ProcessEvent::Resumed,
    ];
    (time(), node(), 0..all.len()).prop_map(move |(at, node, i)| ProcessChange { at, node, life: all[i] })
}

fn status() -> impl Strategy<Value = StatusChange> {
    (time(), node(), name(), any::<u64>()).prop_map(|(at, node, role, epoch)| StatusChange {
        at,
        node,
        role,
        epoch,
    })
}

fn fault() -> impl Strategy<Value = Injection> {
    let kind = prop_oneof![Just("Partition".to_string()), Just("Crash".to_string()), name()];
    (time(), proptest::option::of(time()), kind, vec(node(), 0..4), name()).prop_map(
        |(at, until, fault, targets, detail)| {
            let mut injection = Injection::new(FaultKind::named(&fault), at, until, targets);
            injection.detail = detail;
            injection
        },
    )
}

fn value() -> impl Strategy<Value = Value> {
    prop_oneof![
        Just(Value::Nil),
        any::<i64>().prop_map(Value::Int),
        name().prop_map(|text| Value::Text(text.into())),
    ]
}

fn entry() -> impl Strategy<Value = Entry> {
    let call = prop_oneof![
        Just(Call::Read),
        value().prop_map(Call::Write),
        (any::<u64>(), value()).prop_map(|(k, v)| Call::Txn(vec![MicroOp::Append(Key(k), v)])),
    ];
    let outcome = prop_oneof![
        value().prop_map(|v| Outcome::Ok(Answer::Value(v))),
        Just(Outcome::Ok(Answer::Txn(Vec::new()))),
        Just(Outcome::Failed(Reason::Aborted)),
        Just(Outcome::Unknown(Reason::Timeout)),
    ];
    (0..6u32, call, time(), time(), any::<u64>(), outcome).prop_map(
        |(process, call, invoked, completed, index, outcome)| Entry {
            process,
            operation: Operation { key: None, call },
            invoked,
            invoked_index: index,
            completed,
            completed_index: index.wrapping_add(1),
            outcome,
            attempts: 1,
            answered_by: Some(Peer::node(process)),
        },
    )
}

fn record() -> impl Strategy<Value = Record> {
    let nodes = vec((name(), name()).prop_map(|(name, zone)| NodeInfo { name, place: zone }), 0..40);
    let parts = (vec(life(), 0..40), vec(status(), 0..40), vec(fault(), 0..30), vec(entry(), 0..40));
    let violation = (time(), node(), name()).prop_map(|(at, node, property)| Violation {
        at,
        node,
        detail: property.clone(),
        property,
    });
    let ends = (time(), proptest::option::of(time()), proptest::option::of(violation), any::<bool>());
    (name(), nodes, parts, ends).prop_map(|(scenario, nodes, (lives, statuses, faults, entries), ends)| {
        let (ended, healed, violation, sorted) = ends;
        let mut record = Record::default();
        record.scenario = scenario;
        record.nodes = nodes;
        record.lives = lives;
        record.statuses = statuses;
        record.faults = faults;
        record.history.entries = entries;
        (record.ended, record.healed, record.violation) = (ended, healed, violation);
        if sorted {
            record.lives.sort_by_key(|change| change.at);
            record.statuses.sort_by_key(|change| change.at);
            record.faults.sort_by_key(|fault| fault.at);
        }
        record
    })
}

fn finding() -> impl Strategy<Value = Finding> {
    let edge =
        (0..45usize, 0..45usize, name()).prop_map(|(from, to, reason)| WitnessEdge { from, to, why: reason });
    let witness = (name(), name(), vec(name(), 0..4), vec(0..45usize, 0..20), vec(edge, 0..12));
    let verdict = prop_oneof![
        Just(Verdict::Pass),
        name().prop_map(Verdict::Unknown),
        witness.prop_map(|(anomaly, headline, story, entries, edges)| {
            Verdict::Fail(Box::new(Witness { anomaly, headline, story, entries, edges }))
        }),
    ];
    (name(), verdict).prop_map(|(check, verdict)| Finding { detail: check.clone(), check, verdict })
}

/// Returns the defects of an SVG, ignoring overlapping and clipped labels, which very long names can cause.
fn broken(svg: &str) -> Vec<String> {
    let sound = |text: &String| text.contains(" lies on ") || text.starts_with("over the edge");
    crate::sheet::complaints(svg).into_iter().filter(|text| !sound(text)).collect()
}

proptest! {
    #![proptest_config(proptest::test_runner::Config {
        cases: 300,
        failure_persistence: None,
        ..Default::default()
    })]

    #[test]
    fn any_record_can_be_drawn(record in record(), findings in vec(finding(), 0..3)) {
        let run = Run { findings: &findings, ..Run::of(&record) };
        let pictures = run_pictures(&run);
        for (name, svg) in &pictures {
            assert_eq!(broken(svg), Vec::<String>::new(), "{name}");
        }
        assert!(run_page(&run, &pictures).ends_with("</html>\n"));
    }

    #[test]
    fn any_exploration_can_be_drawn(
        seeds in vec(any::<u64>(), 0..30),
        values in vec(vec(any::<f64>(), 0..35), 0..5),
        runs in vec(0..40usize, 0..6),
        name in name(),
    ) {
        let failed = Vec::from_iter((0..seeds.len()).filter(|run| runs.contains(run)));
        let metrics = values.into_iter().filter_map(|values| Histogram::of(&name, values, &failed)).collect();
        let input = Distributions { seeds, failed, metrics, ..Distributions::default() };
        for layout in [Layout::Page, Layout::Phone] {
            for svg in distributions::sheets(&input, layout) {
                assert_eq!(broken(&svg), Vec::<String>::new());
            }
        }
    }
}
