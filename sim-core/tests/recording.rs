//! Tests that a recording contains the same events as the trace, plus node state, and reports which part of the run it
//! covers.

use std::ops::ControlFlow;

use sim_core::faults::{Fault, PlannedFault, Trigger};
use sim_core::observers::recording::{Annotations, Recorder, Recording, RecordingRange, StateSnapshot};
use sim_core::observers::trace::{Trace, TraceLine};
use sim_core::{Crash, Involved, Ratio, SimDuration, Target, Terminology, Time, World};

use crate::common::{Beater, at, clients, config};

fn world() -> World<Beater> {
    let mut config = config(3, SimDuration::ms(20));
    config.network.link.loss = Ratio::new(0.1).expect("a ratio");
    config.clients = vec![clients(3, 30.0, SimDuration::ms(100), 3)];
    let crash =
        PlannedFault::new(Trigger::At(SimDuration::secs(1)), Target::One, Fault::Crash(Crash::LoseUnsynced));
    config.faults = vec![crash.lasting(SimDuration::ms(300))];
    let mut world = World::create(config).expect("sound");
    world.enable_causal_links();
    world
}

fn recording(part: RecordingRange) -> Recording {
    let show = |node: &Beater, snapshot: &mut StateSnapshot| {
        snapshot.headline("beats", node.number);
        snapshot.item("seen", "last", node.seen.len());
    };
    let (mut world, mut recorder) = (world(), Recorder::new(part, StateSnapshot::default(), show));
    let _: ControlFlow<_> = world.run(at(2), &mut recorder);
    recorder.finish(world.now())
}

fn lines() -> Vec<TraceLine> {
    let mut lines = Vec::new();
    let mut trace = Trace::new(Vec::new(), Time::ZERO, |line| lines.push(line));
    assert!(world().run(at(2), &mut trace).is_continue());
    drop(trace);
    lines
}

const WHOLE: RecordingRange = RecordingRange { from: Time::ZERO, until: Time::NEVER, events: usize::MAX };

/// Asserts that each recorded event's time, kind and cause match its line in the trace.
fn compare(recording: &Recording, lines: &[TraceLine]) -> Vec<usize> {
    let (events, mut line, mut now) = (&recording.events, 0_usize, 0_u64);
    let mut matched: Vec<usize> = Vec::new();
    for event in 0..events.len() {
        line += events.line[event] as usize;
        now += events.at[event];
        let traced = &lines[line - 1];
        assert_eq!((traced.at.0, traced.what), (now, recording.texts[events.what[event] as usize].as_str()));
        if traced.what == "message" {
            let sent = &lines[matched[event - events.cause[event] as usize] - 1];
            assert_eq!(Some(sent.id), traced.cause);
            assert!(events.arrived[event - events.cause[event] as usize] > 0, "its arrival is known");
        }
        matched.push(line);
    }
    matched
}

#[test]
fn a_recording_has_the_events_of_the_trace() {
    let (recording, lines) = (recording(WHOLE), lines());
    let matched = compare(&recording, &lines);
    let left_out = ["arm", "disarm", "sync", "measure", "span"];
    let expected = lines.iter().filter(|line| !left_out.contains(&line.what)).count();
    assert_eq!(matched.len(), expected);
    assert!(!recording.is_cut && recording.until == at(2));
    for what in ["drop", "crash", "complete", "fault", "heal"] {
        assert!(recording.texts.contains(what), "{what}");
    }
}

#[test]
fn nodes_are_recorded_when_they_change() {
    let recording = recording(WHOLE);
    assert!(recording.headlines.contains("beats") && recording.nodes.len() == 3);
    for tracks in &recording.nodes {
        assert!(tracks.iter().all(|track| track.value.windows(2).all(|pair| pair[0] != pair[1])));
        let beats = tracks.iter().find(|track| recording.fields[track.field as usize].0 == "beats");
        assert!(beats.expect("the field").value.len() >= 85, "a hundred beats in two seconds");
    }
}

#[test]
fn a_part_says_where_it_ends_and_counts_what_was_before() {
    let part = RecordingRange { from: at(1), until: Time::NEVER, events: 100 };
    let recording = recording(part);
    assert!(recording.is_cut && recording.until < at(2) && recording.events.len() >= 100);
    assert!(recording.events.at[0] >= at(1).0);
    assert!(recording.sent_before.iter().all(|(.., count)| (40..60).contains(count)), "some 50 beats a link");
    assert!(recording.nodes.iter().all(|tracks| !tracks.is_empty()), "all nodes are seen at its start");
}

/// Records `range` with annotations, and lets the run go on after it.
fn annotated(
    range: RecordingRange,
    show: impl FnMut(&Beater, &mut StateSnapshot),
) -> (Recording, Annotations) {
    let (mut world, mut recorder) = (world(), Recorder::new(range, StateSnapshot::default(), show));
    recorder.let_run_continue();
    assert!(world.run(at(2), &mut recorder).is_continue());
    recorder.finish_annotated(world.now(), &Terminology::default(), &Involved::default())
}

/// Returns a recording's events and changes, with texts instead of indexes into its tables.
fn spelled(recording: &Recording) -> Vec<String> {
    let (events, text) = (&recording.events, |index: u32| recording.texts[index as usize].as_str());
    let event = |n: usize| {
        let words = [events.what[n], events.word[n], events.text[n]].map(text);
        // A run that is cut may have seen the first arrival after its end.
        let arrives = events.at[..=n].iter().sum::<u64>() + events.arrived[n].saturating_sub(1);
        let arrived = if arrives <= recording.until.0 { events.arrived[n] } else { 0 };
        let numbers = (events.line[n], events.at[n], events.cause[n], events.number[n], arrived);
        format!("{words:?} {} {} {numbers:?}", events.who[n], events.peer[n])
    };
    let mut others = Vec::from_iter(
        recording
            .sent_before
            .iter()
            .map(|(from, to, kind, count)| format!("{from} {to} {} {count}", text(*kind))),
    );
    for (node, tracks) in recording.nodes.iter().enumerate() {
        others.extend(tracks.iter().map(|track| {
            // A window also knows the value that its first event has changed.
            let first = track.at.iter().take_while(|gap| **gap == 0).count().saturating_sub(1);
            let values = Vec::from_iter(track.value[first..].iter().copied().map(text));
            format!("{node} {:?} {:?} {values:?}", recording.fields[track.field as usize], &track.at[first..])
        }));
    }
    others.sort();
    let range = format!("{:?}", (recording.from, recording.until, recording.is_cut));
    (0..events.len()).map(event).chain(others).chain([range]).collect()
}

#[test]
fn a_window_of_the_whole_is_the_recording_of_its_range() {
    let show = |node: &Beater, snapshot: &mut StateSnapshot| snapshot.put("beats", node.number / 7);
    let (whole, annotations) = annotated(WHOLE, show);
    for (from_ms, events) in [(0, 200), (500, 300), (777, 1), (1_400, usize::MAX)] {
        let range = RecordingRange { from: Time::ZERO + SimDuration::ms(from_ms), until: at(2), events };
        let (window, _) = whole.window(&annotations, range).expect("the whole has it");
        assert_eq!(spelled(&window), spelled(&annotated(range, show).0), "from {from_ms} ms");
    }
    let (start, annotations) = annotated(RecordingRange { events: 100, ..WHOLE }, show);
    assert!(start.window(&annotations, RecordingRange { from: at(1), ..WHOLE }).is_none());
    assert!(start.is_cut && start.has_window(RecordingRange { events: 50, ..WHOLE }));
}

#[test]
fn of_two_parts_with_the_same_field_the_last_counts() {
    let last_values = |has_parts: bool| {
        let show = |node: &Beater, snapshot: &mut StateSnapshot| {
            let mut put = |name: &str, value: u64| match has_parts {
                true => snapshot.part((name, value), |snapshot| snapshot.put("field", value)),
                false => snapshot.put("field", value),
            };
            if node.number > 10 {
                put("first", node.number + 1_000);
            }
            put("last", 7);
        };
        let (recording, _) = annotated(WHOLE, show);
        let last = |node: usize| {
            recording.texts[*recording.nodes[node][0].value.last().expect("a value") as usize].clone()
        };
        Vec::from_iter((0..3).map(last))
    };
    assert_eq!([last_values(true), last_values(false)], [["7"; 3]; 2]);
}
