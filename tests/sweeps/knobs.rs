//! Tests that the settings which the built-in models declare as safe to vary raise no false alarm in a hunt.

use std::sync::atomic::AtomicBool;

use bugs::hunt::{HuntOptions, ROUND, hunt};
use devtools::scoreboard::ordinary;
use scenarios::resolve::load;

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn sound_scenarios_stay_sound_while_a_hunt_varies_their_settings() {
    let of_models = ["LockService", "PartitionedLog", "Replication", "TaskQueue", "Transactions"];
    let of_library = ["product/etcd", "quorum/abd", "raft/lease-clock-drift-bounded"];
    let ordinary = of_models.into_iter().map(|model| ordinary::scenario(model, &[]));
    for loaded in ordinary.chain(of_library.map(|name| load(name, &[]).expect(name))) {
        let name = &loaded.name;
        let found =
            hunt(&loaded, HuntOptions::seeded(1), &AtomicBool::new(false), &mut |found| found.runs < ROUND)
                .expect(name);
        if let Some(bug) = found.bugs.first() {
            panic!("{name}: {}\n{:#?}", bug.detail, bug.changed(&loaded.scenario));
        }
        assert!(found.changed.keys().any(|path| path.starts_with("model.")), "{name}: {:?}", found.changed);
        let unjudged: u64 = found.unjudged.values().map(|group| group.runs).sum();
        assert!(unjudged < ROUND / 2, "{name}: {:?}", found.unjudged);
    }
}
