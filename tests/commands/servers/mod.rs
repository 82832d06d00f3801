//! Scenarios of real servers. `cargo xtask servers` runs the library's with many seeds.

#![cfg(all(target_os = "linux", target_env = "gnu", any(target_arch = "x86_64", target_arch = "aarch64")))]

mod antithesis;
mod applications;
mod compose;
mod faults;
mod hunts;
mod reports;
mod secrets;

use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Output};

use scenarios::format::library;

use super::programs::has_virtual_time;
use crate::common::{code, err, folder, json, out, skip, squall};

const COMMAND: &str = "model.Servers.groups[0].command";

/// A server that only logs, and a client that keeps a register in a file of its node.
const SCENARIO: &str = r##"(
    description: "a register in a file",
    model: Servers(
        groups: [(
            command: "sh server.sh v1",
            files: {"client.sh": r#"
                while read -r line; do
                  value=${line##*:}
                  case $line in *write*) echo "${value%?}" > value && $SYNC;; esac
                  echo "{\"type\":\"ok\",\"value\":$(cat value || echo null)}"
                done
            "#},
            env: {"SYNC": "sync"},
            ready: Log("up"),
        )],
        workload: Register,
        client: Program("sh client.sh"),
    ),
    cluster: (nodes: 1, disk: (sync: "1ms")),
    network: (link: (latency: "1ms")),
    clients: [(count: 1, load: Closed(think: "100ms"), workload: (operations: [(Read, 3), (Write, 1)], keys: 1))],
    faults: [(when: At("1050ms"), target: All, fault: Crash(LoseUnsynced), duration: "100ms")],
    run: (duration: "2s", drain: "1s"),
    checks: [Linearizable, Answered],
)"##;

/// A folder with the scenario and the server's script.
struct Project(PathBuf);

impl Project {
    fn new(name: &str) -> Option<Project> {
        let project = Project(folder(&format!("servers/{name}")));
        fs::write(project.0.join("file.ron"), SCENARIO).expect("a file");
        project.write_server(
            "trap 'echo stopping; exit' TERM; echo $(hostname) $1 up; while :; do sleep 1 & wait; done",
        );
        has_virtual_time().then_some(project)
    }

    fn write_server(&self, script: &str) {
        fs::write(self.0.join("server.sh"), script).expect("a file");
    }

    fn squall(&self, arguments: &str, sets: &[&str]) -> Output {
        in_folder(&self.0, arguments, sets)
    }
}

fn in_folder(folder: &Path, arguments: &str, sets: &[&str]) -> Output {
    let mut command = Command::new(env!("CARGO_BIN_EXE_squall"));
    command
        .arg("--allow-programs")
        .args(arguments.split(' '))
        .args(sets.iter().flat_map(|set| ["--set", set]));
    command
        .current_dir(folder)
        .env("NO_COLOR", "1")
        .env("SQUALL_CACHE", "cache")
        .output()
        .expect("squall runs")
}

#[track_caller]
fn assert_says(output: &Output, status: i32, text: &str) {
    let all = (out(output) + &err(output)).split_whitespace().collect::<Vec<_>>().join(" ");
    assert!(code(output) == status && all.contains(text), "{}: {all}", output.status);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn the_library_s_servers_can_be_read_but_not_started_without_consent() {
    let names: Vec<_> =
        library::listed().into_iter().filter(|name| !library::names().contains(name)).collect();
    assert_eq!(names.len(), 25);
    let listing = out(&squall(&["list", "scenarios"]));
    let can_run = has_virtual_time();
    for name in names {
        assert!(listing.contains(name), "{name}");
        assert_says(&squall(&["show", name, "--format", "yaml"]), 0, "Servers");
        if can_run {
            assert_says(&squall(&["run", name]), 2, "add --allow-programs");
        }
    }
}

#[test]
fn a_missing_server_names_its_package() {
    let Some(project) = Project::new("package") else { return };
    assert_says(
        &project.squall("run server/etcd", &[&format!("{COMMAND}=no-etcd")]),
        2,
        "`apt install etcd-server`",
    );
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn a_power_loss_loses_only_what_was_not_synced() {
    let Some(project) = Project::new("power") else { return };
    let unsynced = r#"model.Servers.groups[0].env={"SYNC":"true"}"#;
    assert_says(&project.squall("run file.ron", &[]), 0, "PASS");
    assert_says(&project.squall("run file.ron", &[unsynced]), 1, "read nil");
    assert_says(&project.squall("run file.ron", &[unsynced, "faults[0].fault=Crash(KeepAll)"]), 0, "PASS");
    assert_says(&project.squall("run file.ron", &["faults[0].fault=Crash(Wipe)"]), 1, "read nil");
}

#[test]
fn a_restart_sends_sigterm_and_starts_the_next_version() {
    let Some(project) = Project::new("upgrade") else { return };
    let sets = ["faults[0].fault=Restart", r#"model.Servers.groups[0].upgrades=[("1s","sh server.sh v2")]"#];
    let trace = out(&project.squall("replay file.ron", &sets));
    let log: Vec<_> = trace.lines().filter_map(|line| Some(line.split_once(" log ")?.1.trim())).collect();
    assert_eq!(
        log.into_iter().filter(|line| !line.starts_with("client:")).collect::<Vec<_>>(),
        ["n0 v1 up", "stopping", "n0 v2 up"]
    );
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn a_server_that_ends_is_a_bug_only_once_it_has_been_ready() {
    let Some(project) = Project::new("ends") else { return };
    let verdict = |script: &str, sets: &[&str]| {
        project.write_server(script);
        let checks = json(&project.squall("run file.ron --json", sets))["checks"].take();
        checks
            .as_array()
            .expect("checks")
            .iter()
            .find(|check| check["name"] == "program")
            .map(ToString::to_string)
            .unwrap_or_default()
    };
    let says =
        |text: String, parts: [&str; 2]| assert!(parts.iter().all(|part| text.contains(part)), "{text}");
    says(verdict("echo up; sleep 0.5; exit 3", &[]), ["\"fail\"", "sh exited with status 3"]);
    says(verdict("exit 3", &[]), ["\"unknown\"", "before it was ready"]);
    says(
        verdict("sleep 9", &["model.Servers.limits.ready=1s"]),
        ["\"unknown\"", "no line of its output has"],
    );
    says(verdict("", &[r#"model.Servers.groups[0].setup=["false"]"#]), ["\"unknown\"", "in its setup"]);
    assert_eq!(verdict("echo up; sleep 0.5; exit 3", &["model.Servers.groups[0].restarts=true"]), "");
    project.write_server("echo up; sleep 0.5; exit 3");
    let expects = r#"expect=Violates(check: "program", share: ("100%", "100%"))"#;
    assert_eq!(code(&project.squall("run file.ron", &[expects])), 0);
    project.write_server("echo up; sleep 9");
    assert_says(&project.squall("explore file.ron --seeds 2", &[expects]), 1, "program failed in 0 of 2");
    let interrupted = "[ -e begun ] && exit 3; touch begun; sync; sleep 2; echo up; sleep 9";
    says(verdict(interrupted, &[]), ["\"fail\"", "sh exited with status 3"]);
    let full = r#"model.Servers.groups[0].disk_full=[("n0","495ms","503ms")]"#;
    assert_eq!(verdict("echo up; sleep 0.5; echo x > x || exit 3; sleep 9", &[full]), "");
    let again = "echo up; sleep 0.5; echo x > x || exit 3; exit 4";
    says(verdict(again, &[full, "faults=[]", "run.duration=3s"]), ["\"fail\"", "sh exited with status 4"]);
}

#[test]
fn a_server_reports_its_state() {
    let Some(project) = Project::new("state") else { return };
    project
        .write_server(r#"echo up; echo '@squall {"role": "primary", "agree": {"pid": '$$'}}' >&2; sleep 9"#);
    assert!(out(&project.squall("replay file.ron --at 1s", &[])).contains("role: primary"));
    let restarted = project.squall("run file.ron", &[]);
    assert!(code(&restarted) == 1 && out(&restarted).contains("disagrees"), "{}", out(&restarted));
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn a_capsule_says_when_a_binary_differs() {
    let Some(project) = Project::new("capsule") else { return };
    assert_eq!(code(&project.squall("run file.ron --out out", &[])), 0);
    let same = project.squall("replay out", &[]);
    assert!(
        err(&same).contains("matches the stored one") && !err(&same).contains("not the binary"),
        "{}",
        err(&same)
    );
    project.write_server("echo up; sleep 9");
    assert!(
        err(&project.squall("replay out", &[]))
            .contains("server.sh is not the binary that this run was saved with")
    );
}

#[test]
fn mistakes_in_the_settings_name_their_remedy() {
    let Some(project) = Project::new("mistakes") else { return };
    for (set, text) in [
        (format!("{COMMAND}=\"sh {{{{ adress }}}}\""), "did you mean `address`?"),
        (format!("{COMMAND}=\"true && true\""), "needs a shell"),
        (format!("{COMMAND}=\"./client.sh\""), "through its interpreter"),
        ("model.Servers.workload=Set".into(), "the workload Set has no operation Write"),
        ("model.Servers.client=Http(port: 1, requests: ())".into(), "needs `read`"),
        (r#"model.Servers.client=Redis(host: "m0")"#.into(), "did you mean `n0`?"),
        (r#"model.Servers.groups[0].files={"../x":""}"#.into(), "within the node's folder"),
    ] {
        assert_says(&project.squall("run file.ron", &[&set]), 2, text);
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn the_example_survives_one_power_loss_and_with_syncs_all() {
    if !has_virtual_time() {
        return;
    }
    if Command::new("python3").arg("-V").output().is_err() {
        return skip::without("python3", "python3 is not installed");
    }
    let run = |sets: &[&str]| {
        in_folder(
            &Path::new(env!("CARGO_MANIFEST_DIR")).join("programs/servers/example"),
            "run store.ron",
            sets,
        )
    };
    assert_says(&run(&[]), 0, "PASS");
    assert_says(&run(&["faults[0].target=All"]), 1, "read nil");
    let syncing = format!("{COMMAND}=\"python3 store.py --sync {{{{ name }}}} n0 n1 n2\"");
    assert_says(&run(&["faults[0].target=All", &syncing]), 0, "PASS");
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn the_built_in_clients_run_every_workload() {
    let Some(project) = Project::new("workloads") else { return };
    let always = r#"model.Servers.groups[0].files={"redis.conf":"appendfsync always"}"#;
    for (server, scenario, own) in [
        ("redis-server", "server/redis-everysec", always),
        ("postgres", "server/postgres", "faults=[]"),
        ("mariadbd", "server/mysql", "faults=[]"),
    ] {
        for (workload, operations, check) in [
            ("Register", "[(Read,1),(Write,1),(Cas,1)], keys: 2", "Linearizable"),
            ("ListAppend", "[(TxnAppend(steps: 3),1)], keys: 3", "Isolation()"),
            ("Bank", "[(Read,1),(Invoke(0),3)], keys: 0", "Bank"),
        ] {
            let clients = format!(
                r#"clients=[(count: 4, load: Closed(think: "40ms"), workload: (operations: {operations}), start: "1s")]"#
            );
            let (workload, checks) =
                (format!("model.Servers.workload={workload}"), format!("checks=[{check}, Answered]"));
            let sets = [
                own,
                &clients,
                &workload,
                &checks,
                "expect=Holds",
                "faults=[]",
                "run=(duration: \"2s\", drain: \"1s\")",
            ];
            let output = project.squall(&format!("run {scenario}"), &sets);
            if err(&output).contains("is not installed") {
                skip::without(server, &format!("{server} is not installed"));
                break;
            }
            assert_says(&output, 0, "verdict PASS");
        }
    }
}

#[test]
fn a_cluster_that_serves_nothing_says_why() {
    let Some(project) = Project::new("nothing") else { return };
    for (set, reason) in [
        (r#"model.Servers.groups[0].ready=Log("typo")"#, "no success: the server is not ready"),
        ("model.Servers.client=Redis()", "failed: connection refused"),
    ] {
        assert_says(&project.squall("run file.ron", &[set]), 1, reason);
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn shards_merge_and_the_capsule_of_a_crash_replays() {
    let Some(project) = Project::new("campaigns") else { return };
    for shard in 0..2 {
        assert_eq!(
            code(
                &project.squall(&format!("explore file.ron --seeds 2 --shard {shard}/2 --out {shard}"), &[])
            ),
            0
        );
    }
    assert_says(&project.squall("merge 0 1", &[]), 0, "2 runs");
    project.write_server("echo up; sleep 0.5; exit 3");
    assert_says(&project.squall("hunt file.ron --first --out found", &[]), 1, "crash");
    assert_says(&project.squall("replay found/crash.capsule", &[]), 1, "matches the stored one");
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn yaml_keeps_the_text_of_commands_and_files() {
    let Some(project) = Project::new("yaml") else { return };
    for name in ["server/etcd", "server/zookeeper"] {
        assert_says(&project.squall(&format!("new {name}.yaml --from {name}"), &[]), 0, "--allow-programs");
        let data =
            |file: &str| json(&project.squall(&format!("show {file} --format json"), &[]))["model"].take();
        assert_eq!(data(&format!("{name}.yaml")), data(name));
    }
}

/// The lock file of the first start keeps the server from starting again.
#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn a_server_that_is_not_ready_after_the_last_fault_fails_run_and_hunt() {
    let Some(project) = Project::new("never-ready") else { return };
    let locked = |then: &str| {
        project.write_server(&format!(
            "if [ -e lock ]; then {then}; fi; touch lock; sync; echo up; exec sleep 100000"
        ));
    };
    let long = ["model.Servers.limits.ready=5s", "run.recovery=6s"];
    locked("exec sleep 100000");
    assert_says(&project.squall("run file.ron", &long), 1, "n0 is still not ready");
    assert_says(&project.squall("hunt file.ron --runs 1 --by seeds", &long), 1, "no recovery");
    for command in ["run file.ron", "explore file.ron --seeds 2"] {
        let output = project.squall(command, &[]);
        assert_says(&output, 1, "n0 is not ready at the end");
    }
    locked("exit 1");
    assert_eq!(json(&project.squall("run file.ron --json", &long))["verdict"], "fail");
    locked("sleep 2");
    assert_eq!(json(&project.squall("run file.ron --json", &long))["verdict"], "pass");
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn a_kept_setup_gives_the_same_run_until_a_file_that_it_read_changes() {
    let Some(project) = Project::new("cache") else { return };
    project.write_server("echo has $(cat copy/*) up; while :; do sleep 1; done");
    let data = project.0.join("data");
    fs::create_dir(&data).expect("a folder");
    let setup = format!("model.Servers.groups[0].setup=[\"cp -r '{}' copy\"]", data.display());
    let replay = || out(&project.squall("replay file.ron", &[&setup]));
    let kept = || {
        fs::read_dir(project.0.join("cache/setup-images"))
            .expect("a cache")
            .flatten()
            .next()
            .expect("an image")
            .path()
    };
    for (file, text, expected) in
        [("a", "one", "has one up"), ("a", "two", "has two up"), ("b", "!", "has two! up")]
    {
        fs::write(data.join(file), text).expect("a file");
        // A file that is as new as the setup keeps its image out of the cache.
        std::thread::sleep(std::time::Duration::from_millis(20));
        let fresh = replay();
        assert!(fresh.contains(expected), "{fresh}");
        fs::write(kept().join("witness"), "").expect("a file");
        assert!(replay() == fresh && kept().join("witness").exists());
    }
    fs::write(kept().join("disk/node/copy/a"), "damaged").expect("a file");
    assert!(replay().contains("has two! up"));
}
