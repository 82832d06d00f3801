//! Tests that capsules and links keep their seeds in other commands, and the manual's recipe for shards.

use std::fs;
use std::path::Path;

use super::{read, run_in, text_in};
use crate::common::{code, err, folder, json};

#[test]
fn a_converted_capsule_or_link_gives_the_same_run() {
    let dir = folder("experiments/converted");
    let original = json(&run_in(&dir, "run raft/first-election --seed 17 --out o --json"));
    for input in ["o/run.capsule", "#scenario=raft/first-election&seed=17"] {
        for format in ["yaml", "json", "ron"] {
            fs::write(
                dir.join(format!("s.{format}")),
                text_in(&dir, &format!("show {input} --format {format}")),
            )
            .unwrap();
            let again = json(&run_in(&dir, &format!("run s.{format} --json")));
            assert_eq!(again["fingerprint"], original["fingerprint"], "{input} as {format}");
        }
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn compare_says_whether_a_change_cures_a_capsule() {
    let dir = folder("experiments/cure");
    text_in(&dir, "run raft/lease-clock-drift --set ppm=-800000 --seed 17 --out o");
    for (change, verb, is_cured) in [("ppm=-10", "cures", true), ("ppm=-810000", "does not cure", false)] {
        let line = format!("compare o/run.capsule --change {change} --seeds 2");
        let printed = text_in(&dir, &line);
        assert!(printed.starts_with(&format!("the change {verb} the saved run (seed 17)")), "{printed}");
        assert_eq!(printed.contains("can hide a rare failure"), is_cured, "{printed}");
        assert_eq!(
            json(&run_in(&dir, &format!("{line} --json")))["saved_run"]["candidates"][1]["cured"],
            is_cured
        );
    }
}

#[test]
#[cfg(target_os = "linux")]
fn cluster_passes_its_consent_to_the_shards() {
    let dir = folder("experiments/consent");
    let scenario = r#"(model: Servers(groups: [(name: "idle", count: 1, command: "sleep 9", ready: Port(8000))]), run: (duration: "1s"))"#;
    fs::write(dir.join("s.ron"), scenario).unwrap();
    let job = "--on slurm --write --out job --shards 2 explore s.ron --seeds 2";
    assert!(err(&run_in(&dir, &format!("cluster {job}"))).contains("--allow-programs"));
    text_in(&dir, &format!("cluster --allow-programs {job}"));
    assert!(read(&dir, "job/shard.sh").contains("--allow-programs"));
}

#[test]
fn the_workflow_of_the_manual_fails_only_in_its_merge() {
    let page = read(Path::new(env!("CARGO_MANIFEST_DIR")), "book/src/clusters.md");
    let commands: Vec<&str> =
        page.lines().filter_map(|line| line.trim().strip_prefix("- run: bin/squall ")).collect();
    let [shard, merge] = commands[..] else { panic!("{commands:?}") };
    let dir = folder("experiments/workflow");
    fs::write(
        dir.join("my.ron"),
        r#"(model: Raft(), cluster: (nodes: 3), run: (duration: "1s"), checks: [Metric("messages", 0, 1)])"#,
    )
    .unwrap();
    for index in ["0", "1", "2", "3"] {
        let output = run_in(&dir, &shard.replace("${{ matrix.shard }}", index).replace("100000", "8"));
        assert_eq!(code(&output), 0, "{}", err(&output));
        fs::rename(dir.join("part"), dir.join(index)).unwrap();
    }
    assert_eq!(code(&run_in(&dir, &merge.replace("parts/*", "0 1 2 3"))), 1);
    assert_eq!(read(&dir, "result/runs.csv").matches(",fail,").count(), 8);
}

#[test]
fn a_fix_that_is_saved_from_a_link_keeps_its_story_and_expects_no_failure() {
    let dir = folder("experiments/saved-fix");
    let link = "#version=2&scenario=lesson/quorum-stale-read&set=model.Quorum.r%3DAll";
    let saved = text_in(&dir, &format!("show {link} --format yaml"));
    assert!(saved.starts_with("# ") && !saved.contains("Look for"), "{saved}");
    fs::write(dir.join("fix.yaml"), saved).unwrap();
    assert!(run_in(&dir, "run fix.yaml").status.success());
}
