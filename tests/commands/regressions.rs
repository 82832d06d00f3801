//! Tests of regression capsules saved next to a scenario, and of the Rust tests generated for them.

use std::collections::BTreeMap;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::{Path, PathBuf};

use models::interface::Model;
use models::stores::solo::Solo;
use squall::testing::{check, check_capsule};

use crate::common::{code, err, folder, squall};

/// A scenario with one server that acknowledges writes before syncing them and then loses power.
const FORGETFUL: &str = r#"(
    about: "A server that forgets",
    model: Solo(durable: false),
    cluster: (nodes: 1, disk: (sync: "50ms")),
    network: (link: (latency: "1ms")),
    clients: [(count: 2, load: Open(rate: "50/s"), mix: (operations: [(Read, 1), (Write, 1)], keys: 1),
        retry: (timeout: "100ms", attempts: 5))],
    faults: [(when: At("1s"), target: All, fault: Crash(LoseUnsynced), lasts: Fixed("10ms"))],
    run: (duration: "2s"),
    checks: [Linearizable],
)"#;

/// Writes the scenario file. Returns its path and the path of its `.capsules` file.
fn files(name: &str) -> (PathBuf, PathBuf) {
    let path = folder(name).join("mine.ron");
    std::fs::write(&path, FORGETFUL).expect("a file");
    let beside = path.with_extension("capsules");
    (path, beside)
}

/// Runs `test`, which must panic, and returns the panic message.
fn fails(test: impl FnOnce()) -> String {
    let cause = catch_unwind(AssertUnwindSafe(test)).expect_err("the test fails");
    cause.downcast_ref::<String>().expect("a message").clone()
}

fn text(path: &Path) -> String {
    path.display().to_string()
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn a_test_keeps_its_failure_and_runs_it_first() {
    let (path, beside) = files("kept-by-a-test");
    let found = fails(|| drop(check::<Solo>(&text(&path), &[], 20)));
    let first = format!("{}:1", text(&beside));
    assert!(found.contains(&format!("kept:             {first}")), "{found}");
    let kept = std::fs::read_to_string(&beside).expect("the file");
    // Even when no seeds are run, the saved run reproduces the failure. The failure is not saved a second time.
    let again = fails(|| drop(check::<Solo>(&text(&path), &[], 0)));
    assert!(again.contains(&format!("a kept run still fails: {first}")), "{again}");
    assert_eq!(std::fs::read_to_string(&beside).expect("the file"), kept);
    // Saved runs are skipped when overrides are given.
    check::<Solo>(&text(&path), &["model.Solo.durable=true"], 20);
    std::fs::write(&path, FORGETFUL.replace("durable: false", "durable: true")).expect("a file");
    check::<Solo>(&text(&path), &[], 20);
}

#[test]
fn a_hunt_keeps_its_failures_and_explore_does_not_know_them() {
    let (path, beside) = files("kept-by-a-hunt");
    let path = text(&path);
    let before = squall(&["explore", &path, "--seeds", "5", "--json"]);
    assert!(!beside.exists(), "explore writes nothing");
    let hunt = ["hunt", &path, "--first", "--json"];
    let first = squall(&hunt);
    assert!(code(&first) == 1 && beside.exists(), "{}", err(&first));
    let again = squall(&hunt);
    let document: serde_json::Value = serde_json::from_slice(&again.stdout).expect("a document");
    assert_eq!((code(&again), &document["runs"]), (1, &0.into()), "{document}");
    assert_eq!(document["kept"][0]["file"], format!("{}:1", text(&beside)), "{document}");
    let after = squall(&["explore", &path, "--seeds", "5", "--json"]);
    assert_eq!(before.stdout, after.stdout, "explore reads nothing");
    // Commands accept a saved run in place of a scenario.
    let replayed = squall(&["run", &format!("{}:1", text(&beside))]);
    assert!(code(&replayed) < 2, "{}", err(&replayed));
    let missing = squall(&["run", &format!("{}:9", text(&beside))]);
    assert!(code(&missing) == 2 && err(&missing).contains("has no run 9"), "{}", err(&missing));
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn a_printed_test_fails_until_the_mistake_is_gone() {
    let printed = squall(&["shrink", "raft/local-reads", "--test"]);
    assert_eq!(code(&printed), 0, "{}", err(&printed));
    let printed = String::from_utf8(printed.stdout).expect("text");
    let (head, rest) = printed.split_once("r#\"\n").expect("a capsule");
    assert!(head.contains("\n#[test]\nfn linearizable_with_seed_"), "{printed}");
    assert!(head.contains("squall::testing::check_capsule::<squall::models::Raft>("), "{printed}");
    let (capsule, end) = rest.split_once("\"#").expect("its end");
    assert_eq!(end, ",\n    );\n}\n");
    let raft = check_capsule::<models::consensus::raft::Raft>;
    let found = fails(|| raft(capsule));
    assert!(found.contains("linearizable"), "{found}");
    raft(&capsule.replace("LeaderLocal", "ReadIndex"));
}

/// The model paths in generated tests must name real Rust types.
#[test]
fn a_printed_test_names_models_as_rust_does() {
    macro_rules! paths {
        ($($model:ty),+ $(,)?) => {
            BTreeMap::from([$((<$model as Model>::NAME, stringify!($model).to_string())),+])
        };
    }
    let paths = paths![
        squall::models::Chain,
        squall::models::Contention,
        squall::models::Crdt,
        squall::models::Detectors,
        squall::models::AntiEntropy,
        squall::models::Plumtree,
        squall::models::PushSum,
        squall::models::Rumor,
        squall::models::Etcd,
        squall::models::Kafka,
        squall::models::Memberlist,
        squall::models::Patroni,
        squall::models::RabbitMq,
        squall::models::Sentinel,
        squall::models::ZooKeeper,
        squall::models::LockService,
        squall::models::PartitionedLog,
        squall::models::Paxos,
        squall::models::Pbft,
        squall::models::TaskQueue,
        squall::models::Quorum,
        squall::models::Raft,
        squall::models::Replication,
        squall::models::Service,
        squall::models::Solo,
        squall::models::Swim,
        squall::models::Synod,
        squall::models::Transactions,
        squall::models::Zab,
    ];
    let mut found = BTreeMap::new();
    for name in scenarios::format::library::names() {
        let model =
            scenarios::resolve::load(name, &[]).unwrap_or_else(|reason| panic!("{reason}")).scenario.model;
        found.insert(model.name(), model.type_path());
    }
    assert_eq!(found, paths, "a new model has its path in `paths!`");
}

#[test]
fn scenarios_are_listed_by_tag() {
    let listed = squall(&["list", "scenarios", "--tag", "bug", "--json"]);
    let document: serde_json::Value = serde_json::from_slice(&listed.stdout).expect("a document");
    let items = document["items"].as_array().expect("a list");
    assert!(items.iter().any(|item| item["name"] == "raft/forgotten-vote"), "{document}");
    for item in items {
        let source = item["source"].as_str().expect("a source");
        let tags = item["tags"].as_array().expect("a list");
        assert!(tags.iter().any(|tag| tag == "bug") && source.contains("https://"), "{item}");
    }
    for (wrong, expected) in [
        (["scenarios", "--tag", "bgu"], "no scenario has the tag \"bgu\"; did you mean \"bug\"?"),
        (["models", "--tag", "bug"], "--tag requires `squall list scenarios`"),
    ] {
        let output = squall(&[&["list"], &wrong[..]].concat());
        assert!(code(&output) == 2 && err(&output).contains(expected), "{}", err(&output));
    }
}
