//! Assertions and test templates of Antithesis, in shell scripts. `cargo xtask antithesis` tests the real SDKs.

use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::PathBuf;
use std::process::{Command, Output};

use crate::commands::programs::has_virtual_time;
use crate::common::{code, err, folder, json, out};

const SCENARIO: &str = r#"(
    model: Servers(
        groups: [
            (name: "db", count: 1, command: "sh server.sh", ready: Log("up")),
            (name: "test", count: 1, template: "main"),
        ],
        antithesis: (start: "1s"),
    ),
    run: (duration: "2s", recovery: "2s"),
    checks: [Assertions, Commands],
)"#;

/// Begins every script. `say TYPE MUST_HIT CONDITION MESSAGE` truncates the sink, as older SDKs do.
const PRELUDE: &str = r#"#!/bin/sh
say() {
  printf '{"antithesis_assert":{"assert_type":"%s","must_hit":%s,"hit":%s,"condition":%s,"message":"%s",%s}}\n' \
    $1 $2 ${HIT:-true} $3 "$4" '"location":{"file":"a.py","begin_line":7},"details":{"n":1}' > $ANTITHESIS_SDK_LOCAL_OUTPUT
}
set_up() { echo '{"antithesis_setup":{"status":"complete"}}' >> $ANTITHESIS_OUTPUT_DIR/sdk.jsonl; echo up; }
"#;

const DRIVER: &str = "main/parallel_driver_a";
const HOLDS: &str = "say always true true holds";
const POWER_LOSS: &str =
    r#"faults=[(when: At("1500ms"), target: All, fault: Crash(LoseUnsynced), duration: "100ms")]"#;

pub(super) struct Project(PathBuf);

impl Project {
    pub(super) fn new(name: &str) -> Option<Project> {
        let project = Project(folder(&format!("antithesis/{name}")));
        fs::create_dir_all(project.0.join("main")).expect("a folder");
        fs::write(project.0.join("file.ron"), SCENARIO).expect("a file");
        project.write("server.sh", "set_up; sleep 99");
        project.write(DRIVER, HOLDS);
        has_virtual_time().then_some(project)
    }

    pub(super) fn write(&self, name: &str, script: &str) {
        let path = self.0.join(name);
        fs::write(&path, format!("{PRELUDE}{script}\n")).expect("a file");
        fs::set_permissions(path, fs::Permissions::from_mode(0o755)).expect("a mode");
    }

    pub(super) fn squall(&self, arguments: &str, sets: &[&str]) -> Output {
        let mut command = Command::new(env!("CARGO_BIN_EXE_squall"));
        command.arg("--allow-programs").args(arguments.split(' '));
        command.args(sets.iter().flat_map(|set| ["--set", set]));
        command.current_dir(&self.0).env("NO_COLOR", "1").output().expect("squall runs")
    }

    #[track_caller]
    pub(super) fn says(&self, arguments: &str, sets: &[&str], status: i32, texts: &[&str]) {
        let output = self.squall(arguments, sets);
        let all = (out(&output) + &err(&output)).split_whitespace().collect::<Vec<_>>().join(" ");
        assert!(
            code(&output) == status && texts.iter().all(|text| all.contains(text)),
            "{}: {all}",
            output.status
        );
    }
}

#[test]
fn a_failed_assertion_outlives_later_processes_and_the_exit_of_its_own() {
    let Some(project) = Project::new("evidence") else { return };
    project.says("run file.ron", &[], 0, &["assertions PASS", "commands PASS"]);
    project.write(DRIVER, "(say always true false broken); (say always true true other); exit 1");
    let evidence =
        ["assertions FAIL", "on test0, Always \"broken\" fails", "location: a.py:7", "details: {\"n\":1}"];
    project.says("run file.ron", &[], 1, &evidence);
    project.says(
        "run file.ron",
        &["expect=Violates(check: \"assertions\", share: (1, 1))"],
        0,
        &["as expected"],
    );
    project.says("run file.ron", &["checks=[Commands]"], 1, &["program FAIL"]);
    // The catalog is larger than a pipe.
    project.write(DRIVER, HOLDS);
    let catalog = "(ANTITHESIS_SDK_LOCAL_OUTPUT=one; HIT=false say always false false x)
        yes \"$(cat one)\" | head -n 2000 > all; cat all > $ANTITHESIS_SDK_LOCAL_OUTPUT";
    project.write("server.sh", &format!("{catalog}; set_up; say reachability false true here; exit 1"));
    project.says("run file.ron", &[], 1, &["on db0, Unreachable \"here\" fails"]);
}

#[test]
fn a_run_that_has_tested_too_little_does_not_pass() {
    let Some(project) = Project::new("unknown") else { return };
    for (script, text) in [
        ("true", "assertions UNKNOWN no assertion was evaluated"),
        (
            "say alwys true true x",
            "assertions UNKNOWN malformed output of an SDK: on test0, unknown variant `alwys`",
        ),
        ("say always true true x; printf '{' > $ANTITHESIS_SDK_LOCAL_OUTPUT", "assertions UNKNOWN malformed"),
        (
            "say always true true x; sleep 99",
            "commands UNKNOWN the run ended before main/parallel_driver_a did",
        ),
    ] {
        project.write(DRIVER, script);
        project.says("run file.ron", &[], 1, &[text]);
    }
    project.write("main/first_slow", "sleep 2");
    project.says("run file.ron", &[], 1, &["program UNKNOWN", "the `first_` command has not ended"]);
    project.write("server.sh", "echo up; sleep 99");
    project.says("run file.ron", &[], 1, &["no program has called `setup_complete`"]);
}

#[test]
fn faults_come_after_first_and_before_finally() {
    let Some(project) = Project::new("phases") else { return };
    project.write("main/first_a", "sleep 0.5; echo first > state");
    project.write(DRIVER, "grep -q first state || exit 4; touch busy$$; sleep 0.7; rm busy$$");
    project.write("main/finally_a", "ls | grep -q busy && exit 5; say always true true clean");
    let pauses = r#"faults=[(when: Every(gap: "300ms"), target: All, fault: Pause, duration: "200ms")]"#;
    let document = json(&project.squall("run file.ron --json", &[pauses]));
    assert_eq!(
        (&document["checks"][0]["verdict"], &document["marks"]["Always: clean"]),
        (&"pass".into(), &1.into())
    );
    assert_eq!(document["faults"][0]["at_ns"], 1_300_000_000);
    assert_eq!(document["faults"][0]["targets"], serde_json::json!(["db0"]));
    project.write("main/finally_a", "echo why; exit 3");
    project.says("run file.ron", &[], 1, &["commands FAIL", "finally_a exited with status 3", "why"]);
}

#[test]
fn a_killed_command_is_no_failure_but_rules_out_finally() {
    let Some(project) = Project::new("killed") else { return };
    project.write(DRIVER, "say always true true holds; sleep 1");
    project.write("main/finally_a", "exit 3");
    let exposed = [POWER_LOSS, "model.Servers.groups[1].spared=false"];
    project.says(
        "run file.ron",
        &exposed,
        1,
        &["UNKNOWN", "no `finally_` command has checked the final state"],
    );
    project.write("main/eventually_a", "exit 4");
    project.says("run file.ron", &exposed, 1, &["eventually_a exited with status 4"]);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn a_campaign_must_satisfy_each_sometimes() {
    let Some(project) = Project::new("campaign") else { return };
    project.write(DRIVER, "say sometimes true false rare; say sometimes true true common");
    let missing = ["2 of 3 satisfied", "not satisfied: Sometimes: rare"];
    project.says("run file.ron", &[], 0, &missing);
    project.says("explore file.ron --seeds 2", &[], 1, &missing);
    project.says("hunt file.ron --runs 4", &[], 1, &missing);
    project.says("explore file.ron --seeds 2", &[r#"model.Servers.antithesis.optional=["rare"]"#], 0, &[]);
    for shard in 0..2 {
        project.says(&format!("explore file.ron --seeds 2 --shard {shard}/2 --out part{shard}"), &[], 0, &[]);
    }
    let merged = json(&project.squall("merge part0 part1 --json", &[]));
    assert_eq!(merged["properties"]["Sometimes: common"], 2);
    assert_eq!(merged["properties"]["Sometimes: rare"], 0);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn a_failure_is_hunted_shrunk_and_replayed() {
    let Some(project) = Project::new("hunt") else { return };
    project
        .write("server.sh", "[ -e seen ] && say always true false once; touch seen; sync; set_up; sleep 99");
    project.says("hunt file.ron --runs 4 --out found", &[POWER_LOSS], 1, &["assertions, Always: once"]);
    project.says("shrink found/always--once.capsule --out small", &[], 0, &[]);
    project.says("diagnose small", &[], 0, &["db0 loses power"]);
    project.write(DRIVER, "true");
    let replayed = err(&project.squall("replay small", &[]));
    assert!(replayed.contains("main/parallel_driver_a is not the binary"), "{replayed}");
}

#[test]
fn a_command_sees_its_mounts_and_host_names() {
    let Some(project) = Project::new("mounts") else { return };
    project.write("server.sh", "echo stored > /data/file; set_up; sleep 99");
    let script = "set -e; grep -q stored /shared/db0/file; grep -q Servers /opt/given/file.ron; getent hosts my-db0.local
        test -x /opt/antithesis/test/v1/main/parallel_driver_a; touch /shared/db0/new && exit 3";
    project.write(DRIVER, &format!("{script}; {HOLDS}"));
    let sets = [
        r#"model.Servers.groups[0].hosts=["my-db{{ index }}.local"]"#,
        r#"model.Servers.groups[0].mounts={"/data": Disk}"#,
        r#"model.Servers.groups[1].mounts={"/shared/db0": Node("db0", "/data"), "/opt/given": Real(".")}"#,
    ];
    project.says("run file.ron", &sets, 0, &["commands PASS"]);
    let wipe = r#"faults=[(when: At("1s"), target: All, fault: Crash(Wipe), duration: "1ms")]"#;
    project.write(DRIVER, &format!("sleep 0.2; {script}; {HOLDS}"));
    project.says("run file.ron", &[&sets[..], &[wipe]].concat(), 0, &["commands PASS"]);
}

#[test]
fn mistakes_in_the_settings_name_their_remedy() {
    let Some(project) = Project::new("mistakes") else { return };
    for (set, text) in [
        ("model.Servers.groups[1].template=\"absent\"", "cannot read absent"),
        ("model.Servers.groups[0].spared=true", "at least one group must be open"),
        (r#"model.Servers.groups[0].hosts=["test0"]"#, "two nodes have the name test0"),
        (r#"model.Servers.groups[0].mounts={"data": Disk}"#, "use an absolute path"),
        (r#"model.Servers.groups[1].mounts={"/a": Node("db1", "/tmp")}"#, "did you mean `db0`?"),
        (r#"faults=[(when: At("500ms"), fault: Pause)]"#, "is before model.Servers.antithesis.start"),
        ("run.duration=1s", "use a longer duration"),
    ] {
        project.says("run file.ron", &[set], 2, &[text]);
    }
    project.write("main/paralel_driver_b", "true");
    project.says("run file.ron", &[], 2, &["never run: paralel_driver_b"]);
    fs::rename(project.0.join(DRIVER), project.0.join("main/finally_a")).expect("a file");
    project.says("run file.ron", &[], 2, &["needs a driver"]);
}
