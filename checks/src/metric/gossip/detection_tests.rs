//! Tests of the metrics of failure detectors on hand-written records.

use sim_core::records::{ProcessChange, ProcessEvent, Record};
use sim_core::{Measure, Peer, SimDuration, Time};

use super::detection::measure;
use crate::metric::unfinished::Measured;

fn at(s: u64) -> Time {
    Time::ZERO + SimDuration::secs(s)
}

/// Checks the metrics of a 100 s run with three nodes. `measured` lists (measure, second, observer, subject); `lives`
/// lists (second, node, is up).
fn check(measured: &[(&str, u64, u32, i64)], lives: &[(u64, u32, bool)], expected: &[(&str, Option<f64>)]) {
    let mut record = Record::default();
    record.ended = at(100);
    record.node_count = 3;
    for &(name, s, who, value) in measured {
        let measured = Measure { at: at(s), node: Peer::node(who), value };
        record.measures.entry(name.into()).or_default().push(measured);
    }
    for &(s, who, up) in lives {
        let life = if up { ProcessEvent::Up } else { ProcessEvent::Crashed };
        record.lives.push(ProcessChange { at: at(s), node: Peer::node(who), life });
    }
    let mut measured = Measured::default();
    measure(&record, &mut measured);
    for (name, value) in expected {
        let found = measured.metrics.get(*name).copied();
        let equal = match (found, value) {
            (Some(found), Some(value)) => (found - value).abs() < 1e-9,
            (found, value) => found == *value,
        };
        assert!(equal, "{name}: expected {value:?}, found {found:?}");
    }
}

#[test]
fn one_mistake_has_a_recurrence_and_none_is_an_accuracy_of_one() {
    let quiet = [("watches", 0, 0, 1)];
    check(&quiet, &[], &[("accuracy", Some(1.0)), ("mistakes", Some(0.0)), ("mistake_recurrence_ms", None)]);
    // One of two pairs has a 4 s false suspicion, in 200 s of monitoring in total.
    let measures =
        [("watches", 0, 0, 1), ("watches", 0, 1, 2), ("suspected", 10, 0, 1), ("trusted", 14, 0, 1)];
    check(
        &measures,
        &[],
        &[
            ("mistake_recurrence_ms", Some(200_000.0)),
            ("mistake_duration_ms", Some(4_000.0)),
            ("accuracy", Some(0.98)),
        ],
    );
}

#[test]
fn what_the_end_cuts_counts_with_what_was_seen_of_it() {
    let measures = [("watches", 0, 0, 1), ("suspected", 90, 0, 1)];
    check(&measures, &[], &[("mistake_duration_ms", Some(10_000.0)), ("accuracy", Some(0.9))]);
    // A crash of the observer ends its monitoring and its false suspicions. A crash of the subject makes the
    // suspicion correct.
    let measures = [("watches", 0, 0, 1), ("suspected", 20, 0, 1)];
    check(&measures, &[(40, 0, false)], &[("watched_ms", Some(40_000.0)), ("accuracy", Some(0.5))]);
    check(&measures, &[(30, 1, false)], &[("watched_ms", Some(30_000.0)), ("mistakes", Some(1.0))]);
}

#[test]
fn a_suspicion_of_the_dead_is_no_mistake_but_keeping_it_is_wrong() {
    let measures = [("watches", 0, 0, -1), ("suspected", 25, 0, 1), ("trusted", 60, 0, 1)];
    let lives = [(20, 1, false), (50, 1, true)];
    // Node 1 was up for 70 s, node 2 for 100; from 50 to 60 s a live node was suspected.
    let expected =
        [("watched_ms", Some(170_000.0)), ("mistakes", Some(0.0)), ("accuracy", Some(1.0 - 10.0 / 170.0))];
    check(&measures, &lives, &expected);
}

#[test]
fn a_late_accusation_of_a_restarted_node_is_right_once() {
    let accused = |times: &[u64], back: u64, expected: f64| {
        let accusations = times.iter().flat_map(|s| [("suspected", *s, 0, 1), ("declared_dead", *s, 0, 1)]);
        let measures: Vec<_> = [("watches", 0, 0, -1)].into_iter().chain(accusations).collect();
        let expected = [("false_positives", Some(expected)), ("mistakes", Some(expected))];
        check(&measures, &[(80, 1, false), (back, 1, true)], &expected);
    };
    accused(&[100], 100, 0.0);
    accused(&[100], 99, 0.0);
    accused(&[95], 85, 1.0);
    accused(&[88, 92], 90, 1.0);
    accused(&[70], 90, 1.0);
}

#[test]
fn a_probe_measured_by_a_fast_clock_began_no_earlier_than_the_run() {
    let measures =
        [("watches", 0, 0, -1), ("unanswered", 2, 0, 1), ("unanswered_for_ns", 2, 0, 3_000_000_000)];
    check(&measures, &[(0, 1, false)], &[("first_probe_ms", Some(0.0))]);
}
