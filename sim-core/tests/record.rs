//! Facts that a record states about its run: node groups, cost, and whether it ended in a violation.

use std::ops::ControlFlow;

use serde_json::{Value, json};
use sim_core::engine::observer::{self, ErasedObserver, Step};
use sim_core::records::Record;
use sim_core::{Measure, NodeGroup, Observer, Peer, SimDuration, Time, Violation, World};

use crate::common::{Beater, at, config, record};

fn run(groups: &[(&str, u32)]) -> Record {
    let mut config = config(groups.iter().map(|(_, count)| count).sum(), SimDuration::ZERO);
    let template = config.groups.remove(0);
    for &(name, count) in groups {
        config.groups.push(NodeGroup { name: name.into(), count, ..template.clone() });
    }
    record(config)
}

fn groups(record: &Record) -> Vec<&str> {
    (0..record.node_count).map(|index| record.group_of(Peer::node(index))).collect()
}

#[test]
fn equal_node_names_can_belong_to_different_groups() {
    let (one, two) = (run(&[("db", 11)]), run(&[("db", 10), ("db1", 1)]));
    assert_eq!(one.nodes, two.nodes);
    assert_eq!(groups(&one), ["db"; 11]);
    assert_eq!(groups(&two), [["db"; 10].as_slice(), &["db1"]].concat());
}

#[test]
fn groups_may_interleave_and_clients_have_none() {
    let record = run(&[("web", 1), ("s3", 2), ("web", 1)]);
    assert_eq!(groups(&record), ["web", "s3", "s3", "web"]);
    assert_eq!([Peer::client(0), Peer::node(4)].map(|peer| record.group_of(peer)), ["", ""]);
}

/// Writes a record as `record.json` does, with other measures, and reads it again.
fn stored_with(record: &Record, measures: Value) -> Record {
    let mut stored = json!(record);
    stored["measures"] = measures;
    serde_json::from_value(stored).expect("a record")
}

#[test]
fn a_stored_record_without_groups_falls_back_on_names() {
    let record = stored_with(&run(&[("web", 2), ("db1", 2)]), json!({}));
    assert_eq!(groups(&record), ["web", "web", "db1", "db1"]);
}

#[test]
fn the_cost_belongs_to_no_node() {
    let mut record = Record::default();
    assert_eq!(record.cost, None);
    record.set_cost(12.345);
    let measures = json!(record)["measures"].take();
    assert_eq!(measures["cost_billionths"][0]["node"], json!(Peer::ENGINE));
    assert_eq!(stored_with(&Record::default(), measures).cost, Some(12.345));
}

#[test]
fn a_stored_record_with_the_cost_at_node_0_keeps_it() {
    let cost = Measure { at: Time::ZERO, node: Peer::node(0), value: 2_500_000_000 };
    assert_eq!(stored_with(&Record::default(), json!({ "cost_billionths": [cost] })).cost, Some(2.5));
}

/// Ends the run after one second, normally or with a violation.
struct EndsRun {
    is_normal: bool,
    has_stopped: bool,
}

impl Observer<Beater> for EndsRun {
    fn after(&mut self, step: &Step<'_, Beater>) -> ControlFlow<Violation> {
        if step.at < at(1) {
            return ControlFlow::Continue(());
        }
        self.has_stopped = self.is_normal;
        if self.is_normal {
            return observer::stop(step.at);
        }
        ControlFlow::Break(Violation {
            at: step.at,
            node: step.node,
            property: "stop".into(),
            detail: String::new(),
        })
    }

    fn has_stopped(&self) -> bool {
        self.has_stopped
    }
}

#[test]
fn a_normal_stop_ends_the_run_without_a_violation() {
    for is_normal in [true, false] {
        let mut world: World<Beater> =
            World::create(config(3, SimDuration::ms(100))).expect("a sound configuration");
        let mut ends_run = EndsRun { is_normal, has_stopped: false };
        assert!(world.run(at(5), &mut ((), Some(ErasedObserver(&mut ends_run)))).is_break());
        assert!(world.run(at(5), &mut ()).is_break(), "the run stays over");
        let record = world.into_record();
        assert_eq!((record.ended, record.violation.is_none()), (at(1), is_normal));
    }
}

/// Counts what an observer sees.
#[derive(Default)]
struct Sees<const NODES_ONLY: bool> {
    events: usize,
    effects: usize,
    steps: usize,
}

impl<const NODES_ONLY: bool> Observer<Beater> for Sees<NODES_ONLY> {
    const NODES_ONLY: bool = NODES_ONLY;

    fn before(
        &mut self,
        _: Time,
        _: sim_core::Fingerprint,
        _: &observer::SimEvent<'_, Beater>,
    ) -> ControlFlow<Violation> {
        self.events += 1;
        ControlFlow::Continue(())
    }

    fn after(&mut self, step: &Step<'_, Beater>) -> ControlFlow<Violation> {
        self.effects += step.effects.len();
        self.steps += 1;
        ControlFlow::Continue(())
    }
}

#[test]
fn an_observer_of_nodes_sees_no_events_or_effects_beside_one_that_does() {
    let (mut all, mut nodes) = (Sees::<false>::default(), Sees::<true>::default());
    let mut world: World<Beater> = World::create(config(3, SimDuration::ms(100))).expect("a configuration");
    assert!(world.run(at(1), &mut (&mut all, &mut nodes)).is_continue());
    assert!(all.events > 0 && all.effects > 0);
    assert_eq!((nodes.events, nodes.effects, nodes.steps), (0, 0, all.steps));
}
