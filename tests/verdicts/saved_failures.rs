//! A saved failure exits with 1 until it is fixed, and a saved run that tests nothing is no pass.

use std::fs;
use std::path::PathBuf;

use super::{command, said};
use crate::common::{code, folder};

/// A server loses power 10 ms after a write that it has not synced.
const SCENARIO: &str = r#"(
    model: Solo(durable: false),
    cluster: (nodes: 1, disk: (sync: "12ms")),
    network: (link: (latency: "250us")),
    clients: [(count: 1, workload: (operations: [(Write, 1), (Read, 1)], keys: 1),
        load: Script([(at: "490ms", operation: Write, value: 1), (at: "900ms", operation: Read)]))],
    faults: [(when: At("500ms"), target: All, fault: Crash(LoseUnsynced), duration: "1ms")],
    run: (duration: "1s"),
    checks: [Linearizable],
)"#;

struct Home(PathBuf);

impl Home {
    fn new(name: &str) -> Home {
        let home = Home(folder(&format!("saved-failures/{name}")));
        fs::create_dir_all(&home.0).expect("a folder");
        home.write("mine.ron", SCENARIO);
        home
    }

    fn write(&self, name: &str, text: &str) {
        fs::write(self.0.join(name), text).expect("a file");
    }

    /// Writes the capsule of the scenario's failure, as 0.1.4 did if `expect` has an expectation.
    fn save(&self, name: &str, scenario: &str, expect: &str) {
        let scenario =
            scenario.replace("    checks:", &format!("    {expect}checks:")).replace('\n', "\n    ");
        let head = r#"squall: "0.1.4", name: "mine", seed: 1, check: "linearizable""#;
        self.write(name, &format!("Capsule(\n    {head},\n    scenario: {scenario},\n)\n"));
    }

    #[track_caller]
    fn says(&self, arguments: &str, status: i32, text: &str) {
        let output = command(arguments).current_dir(&self.0).output().expect("squall runs");
        assert!(code(&output) == status && said(&output).contains(text), "{arguments}: {}", said(&output));
    }
}

#[test]
fn the_capsule_of_a_bug_exits_with_1_until_a_cure() {
    let home = Home::new("cure");
    home.says("shrink mine.ron -o shrunk.capsule", 0, "");
    home.save(
        "hunted.capsule",
        SCENARIO,
        r#"expect: Violates(check: "linearizable", share: ("0%", "100%")), "#,
    );
    for capsule in ["shrunk.capsule", "hunted.capsule"] {
        for command in ["run", "replay", "explore --seeds 1"] {
            home.says(&format!("{command} {capsule}"), 1, "linearizable");
        }
    }
    home.says("run hunted.capsule --set durable=true", 0, "the failure is also gone in");
}

#[test]
fn a_change_of_timing_is_no_cure() {
    let home = Home::new("timing");
    home.save("bug.capsule", SCENARIO, "");
    home.says("run bug.capsule --set faults[0].when=At(489ms)", 1, "a nearby one still fails");
    home.says("compare bug.capsule --change faults[0].when=At(489ms) --seeds 6", 1, "does not cure");
}

#[test]
fn a_demonstration_keeps_its_expectation_in_a_stored_run() {
    let home = Home::new("demonstration");
    home.says(
        r#"run mine.ron --set expect=Violates(check:"linearizable",share:(100%,100%)) --out out"#,
        0,
        "as expected",
    );
    home.says("replay out", 0, "matches the stored one");
}

#[test]
fn a_regression_test_of_nothing_fails() {
    let home = Home::new("nothing");
    home.says("hunt mine.ron --runs 0", 1, "there is no saved run");
    home.write("mine.ron", &SCENARIO.replace("durable: false", "durable: true"));
    home.save("mine.capsules", SCENARIO, "");
    home.says("hunt mine.ron --runs 0", 0, "kept runs that pass");
    home.save("mine.capsules", &SCENARIO.replace(r#"At("500ms")"#, "On(event: Crashes)"), "");
    home.says("hunt mine.ron --runs 0", 1, "tests nothing any more: none of its faults was injected");
}

#[test]
fn a_stored_run_without_evidence_stays_unknown() {
    let home = Home::new("unknown");
    home.says("run mine.ron --set faults[0].when=On(event:Crashes) --out out", 1, "never injected");
    home.says("replay out", 1, "matches the stored one");
}

#[test]
fn a_failing_exploration_fails_its_replay() {
    let home = Home::new("exploration");
    home.says("explore mine.ron --seeds 2 --out out", 1, "2 failed");
    home.says("replay out", 1, "2 of 2 runs had an unexpected result");
    home.says(
        "explore mine.ron --seeds 2 --set faults[0].when=On(event:Crashes) --out none",
        1,
        "never injected",
    );
    home.says("replay none", 1, "never injected");
    let page = fs::read_to_string(home.0.join("none/report.html")).expect("a report");
    assert!(page.contains("2 runs without a verdict") && !page.contains("every run passed"));
}

/// The power fails in half of the runs.
#[test]
fn another_seed_is_no_cure() {
    let home = Home::new("seeds");
    let delay = r#"(when: At("800ms"), target: All, fault: Delay("1ms"))"#;
    let scenario =
        SCENARIO.replace(r#"duration: "1ms")"#, &format!(r#"duration: "1ms", probability: "50%"), {delay}"#));
    home.write("mine.ron", &scenario);
    let fails = |seed: &u64| {
        let run = command(&format!("run mine.ron --seed {seed}")).current_dir(&home.0).output();
        said(&run.expect("squall runs")).contains("FAIL")
    };
    let (failing, other) = (
        (1..20).find(fails).expect("a seed"),
        (1..20).find(|seed| !fails(seed) && !fails(&(seed + 1))).expect("a seed"),
    );
    home.save("bug.capsule", &scenario, "");
    let capsule = fs::read_to_string(home.0.join("bug.capsule")).expect("a file");
    home.write("bug.capsule", &capsule.replace("seed: 1,", &format!("seed: {failing},")));
    home.says(&format!("run bug.capsule --seed {other}"), 1, "is not fixed");
    for shard in 0..2 {
        home.says(
            &format!(
                "explore bug.capsule --seeds {other}..{} --shard {shard}/2 --out shard{shard}",
                other + 2
            ),
            0,
            "",
        );
    }
    home.says("merge shard0 shard1", 1, "is not fixed");
    home.says("replay shard0", 1, "is not fixed");
    let study = format!("bug.capsule --vary network.link.latency=250us,251us --seeds {other}..{}", other + 1);
    home.says(&format!("compare {study}"), 1, "does not cure");
    home.says(&format!("sweep {study} --minimize latency_ms_mean"), 1, "fails in every case");
}
