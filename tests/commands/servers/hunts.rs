//! Hunts of applications: their permissions, their patience, and their account of the faults.

use super::antithesis::Project;
use crate::common::json;

const TWO_SERVERS: &str = r#"model.groups=[
    (name: "db", count: 1, command: "sh server.sh", ready: Log("up")),
    (name: "worker", count: 1, command: "sh worker.sh", ready: Log("up")),
    (name: "test", count: 1, template: "main", mounts: {"/worker": Node("worker0", "/squall-node")})]"#;
const KILLS_WORKER: &str =
    r#"faults=[(when: At("1100ms"), target: Group("worker"), fault: Crash(KeepAll), duration: "10ms")]"#;

/// Returns a project with a worker, and one short driver.
fn application(name: &str, worker: &str) -> Option<Project> {
    let project = Project::new(name)?;
    project.write("server.sh", "set_up; sleep 9999");
    project.write("worker.sh", worker);
    project.write("main/parallel_driver_a", "say always true true holds; sleep 0.2");
    project.write("main/eventually_done", "say always true true holds");
    Some(project)
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn a_permission_holds_for_one_group() {
    let Some(project) = application("permission", "echo up; sleep 9999") else { return };
    project.write(
        "server.sh",
        "[ -e started ] && say reachability false true again; : > started; set_up; sleep 9999",
    );
    let never = KILLS_WORKER.replace(r#"At("1100ms")"#, "On(event: Replies, skip: 1000000)");
    for permission in [KILLS_WORKER, &never, "model.groups[1].survives=[Crash(KeepAll)]"] {
        let hunt = json(
            &project.squall("hunt file.ron --runs 16 --keep-settings --json", &[TWO_SERVERS, permission]),
        );
        let [db, worker] = ["db", "worker"].map(|group| &hunt["tried"][group]);
        assert!(hunt["failures"][0].is_null() && worker["restart"]["judged"].as_u64() > Some(0), "{hunt}");
        assert!(db["kill"]["permitted"] == false && worker["power_loss"]["fired"] == 0, "{hunt}");
    }
    project.says(
        "hunt file.ron --runs 4",
        &[TWO_SERVERS, KILLS_WORKER],
        0,
        &["never tried", "restart, kill on db"],
    );
    project.says("run file.ron", &["model.groups[0].survives=[Crash(Wipe)]"], 2, &["expected Restart"]);
    project.says("hunt file.ron --runs 16 --first", &["model.groups[0].survives=[Restart]"], 1, &["again"]);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn a_worker_that_a_long_outage_stops_for_good_fails_and_a_slow_one_passes() {
    let worker = |rest: u32| {
        format!(
            "echo up; while :; do t=$(date +%s); echo $t > beat; sleep 1; [ $(date +%s) -gt $((t + 30)) ] && sleep {rest}; done"
        )
    };
    let Some(project) = application("stuck", &worker(100)) else { return };
    project.write(
        "main/eventually_done",
        "read a < /worker/beat; b=$a; while [ $a = $b ]; do sleep 20; read b < /worker/beat; done",
    );
    let sets = [TWO_SERVERS, "model.antithesis.gap=5s"];
    project.says("hunt file.ron --runs 12", &sets, 0, &["all judged"]);
    project.write("worker.sh", &worker(9999));
    project.says("hunt file.ron --runs 12 --first --out found", &sets, 1, &["eventually_done is stuck"]);
    project.says("run found/command--main-eventually-done-is-stuck.capsule", &[], 1, &["commands FAIL"]);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn a_second_fault_hits_the_recovery_from_a_long_outage() {
    let worker = "[ -e catching-up ] && say reachability false true interrupted
        [ -e beat ] && read last < beat && [ $(date +%s) -gt $((last + 2)) ] && { : > catching-up; sleep 0.02; rm catching-up; }
        echo up; while :; do date +%s > next; mv next beat; sleep 0.5; done";
    let Some(project) = application("recovery", worker) else { return };
    let sets = [TWO_SERVERS, "model.groups[1].survives=[Crash(KeepAll)]", "model.antithesis.gap=5s"];
    project.says("hunt file.ron --by checklist --runs 200 --first", &sets, 1, &["interrupted"]);
}

#[test]
fn a_fault_that_has_not_fired_permits_no_kill_of_another_group() {
    let Some(project) = application("unfired", "echo up; sleep 9999") else { return };
    let waits = r#"faults=[(when: On(event: Syncs, skip: 20), target: Cause, fault: Crash(KeepAll))]"#;
    let hunt = json(&project.squall("hunt file.ron --runs 4 --json", &[TWO_SERVERS, waits]));
    assert_eq!(hunt["tried"]["worker"]["kill"]["permitted"], false, "{hunt}");
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn the_checklist_cuts_off_no_group_that_talks_to_nobody() {
    let worker = "echo up; sleep 1; for turn in 1 2 3 4 5 6 7 8; do sleep 0.1; done; sleep 9999";
    let Some(project) = application("lone", worker) else { return };
    let hunt = json(&project.squall("hunt file.ron --by checklist --runs 12 --json", &[TWO_SERVERS]));
    let tried = &hunt["tried"]["worker"];
    assert!(tried["pause"]["fired"].as_u64() > Some(0), "{hunt}");
    assert!(tried["partition"].is_null() && tried["delay"].is_null(), "{hunt}");
}

#[test]
fn an_endless_driver_hides_no_stuck_one() {
    let Some(project) = Project::new("endless") else { return };
    project.write("server.sh", "set_up; sleep 9999");
    project.write("main/parallel_driver_a", "say always true true holds; sleep 9999");
    project.write("main/parallel_driver_b", "[ -e /tmp/again ] && sleep 9999; : > /tmp/again");
    let sets = ["run.recovery=301s", "model.antithesis=(start: 1s, gap: 50ms, parallel: 64)"];
    project.says("run file.ron", &sets, 1, &["parallel_driver_b is stuck"]);
    let ignores = r#"model.ignored=["Command: main/parallel_driver_b is stuck"]"#;
    project.says("run file.ron", &[sets[0], sets[1], ignores], 1, &["parallel_driver_a is stuck"]);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn the_time_that_a_hunt_gives_a_slow_driver_fails_no_endless_one() {
    let Some(project) = Project::new("endless-hunt") else { return };
    project.write("server.sh", "set_up; sleep 9999");
    project.write("main/parallel_driver_a", "say always true true holds; sleep 9999");
    let sets = ["model.antithesis=(start: 1s, gap: 50ms, parallel: 64)"];
    // The exit code is 1 in both cases, because no run finishes the endless driver.
    for (rest, text) in [(100, "0 kinds of failure"), (9999, "parallel_driver_b is stuck")] {
        project
            .write("main/parallel_driver_b", &format!("[ -e /tmp/again ] && sleep {rest}; : > /tmp/again"));
        project.says("hunt file.ron --by seeds --runs 4 --out found", &sets, 1, &[text]);
    }
}

#[test]
fn a_server_that_cannot_start_ends_the_hunt() {
    let Some(project) = Project::new("no-start") else { return };
    project.write("server.sh", "echo no library >&2; exit 127");
    project.says("hunt file.ron --runs 40", &[], 1, &[": 4 runs", "even without faults", "no library"]);
}

#[test]
fn a_failed_assertion_hides_no_later_one() {
    let Some(project) = Project::new("hidden") else { return };
    project.write(
        "main/parallel_driver_a",
        "say always true false first; sleep 0.1; say always true false second",
    );
    project.says(
        "run file.ron",
        &[r#"model.ignored=["Always: first", "Always: second"]"#],
        0,
        &["ignored failures"],
    );
    for command in ["explore file.ron --seeds 2", "hunt file.ron --runs 8 --keep-settings --out found"] {
        project.says(command, &[], 1, &[r#""first" fails"#, r#""second" fails"#]);
    }
    project.says("run found/always--second.capsule", &[], 1, &[r#""second" fails"#]);
    for part in 0..2 {
        project.says(&format!("explore file.ron --seeds 2 --shard {part}/2 --out part{part}"), &[], 0, &[]);
    }
    project.says("merge part0 part1", &[], 1, &["may hide others"]);
}

#[test]
fn a_failed_assertion_does_not_hide_the_exit_that_follows_it() {
    let Some(project) = Project::new("hidden-exit") else { return };
    project.write("main/parallel_driver_a", "say always true false first; exit 1");
    project.says("explore file.ron --seeds 1", &[], 1, &[r#""first" fails"#, "later: commands"]);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn a_driver_that_never_finishes_is_not_stuck() {
    let Some(project) = Project::new("endless") else { return };
    project.write("main/singleton_driver_b", "say always true true holds; sleep 99999");
    for seed in 1..=3 {
        let hunt =
            json(&project.squall(&format!("hunt file.ron --by seeds --runs 8 --seed {seed} --json"), &[]));
        assert!(hunt["runs"] == 8 && hunt["failures"][0].is_null(), "{hunt}");
    }
}
