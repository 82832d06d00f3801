//! A model that brings its own event loop, through `fast_loop`.

use std::cell::Cell;

use models::interface::hooks::ModelHooks;
use models::interface::{Cluster, Model};
use scenarios::format::schema::registry;
use scenarios::format::validated::ValidScenario;
use scenarios::runner::{RunOptions, run};
use serde::{Deserialize, Serialize};
use sim_core::{Describe, NodeGroup};

use super::{NoDozen, Oracle, OracleNode, scenario};

thread_local! {
    static HAS_LOOPED: Cell<bool> = const { Cell::new(false) };
}

/// An oracle with an event loop.
#[derive(Clone, Debug, Serialize, Deserialize, Describe)]
struct Quick {
    /// Number that every reply holds.
    answer: i64,
}

impl Model for Quick {
    type Node = OracleNode;
    type Invariants = NoDozen;
    const NAME: &'static str = "Quick";
    const SUMMARY: &'static str = "nodes that know the answer";
    const HOOKS: ModelHooks<Self> = ModelHooks {
        fast_loop: Some(|world, until, mut invariants| {
            HAS_LOOPED.set(true);
            world.run(until, &mut invariants)
        }),
        ..ModelHooks::NONE
    };

    fn groups(&self, cluster: &Cluster) -> Vec<NodeGroup<i64>> {
        cluster.alike(self.answer)
    }
}

#[test]
fn a_models_own_loop_runs_unless_the_scenario_has_a_stop_condition() {
    registry::add::<Oracle>();
    registry::add::<Quick>();
    for (set, uses_loop) in [("checks=[Invariants]", true), ("run.stop=Mark(\"asked\")", false)] {
        for answer in [42, 12] {
            let [usual, own] = ["Oracle", "Quick"].map(|name| {
                let text = scenario(&format!("{name}(answer: {answer})"));
                let loaded = ValidScenario::parse("mine.ron", &text, &[set.into()]).expect("a scenario");
                let record = run(&loaded, 1, &RunOptions::default()).record;
                (record.fingerprint, record.violation)
            });
            assert_eq!((own, HAS_LOOPED.take()), (usual, uses_loop), "{set}, {answer}");
        }
    }
}
