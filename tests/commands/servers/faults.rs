//! The faults and triggers of real servers, and hunts that use them.

use std::fs;
use std::path::PathBuf;
use std::process::{Command, Output};

use super::{assert_says, in_folder};
use crate::commands::programs::has_virtual_time;
use crate::common::{folder, json, out, skip, squall};

/// `n0` serves a register over HTTP, and the clients call it from `n1`. Two more threads log every 100 ms.
const SCENARIO: &str = r##"(
    model: Servers(
        groups: [(
            command: "python3 -S server.py {{ name }}",
            files: {"server.py": r#"
                import os, socket, sys, threading, time
                def tick(name):
                    while sys.argv[1] == "n0":
                        time.sleep(0.1)
                        os.write(1, b"%s tick\n" % name)
                for name in b"a", b"b":
                    threading.Thread(target=tick, args=[name], daemon=True).start()
                listener, log = socket.create_server(("", 80)), os.open("log", os.O_RDWR | os.O_CREAT | os.O_APPEND)
                print("starts with", os.read(log, 100), flush=True)
                while True:
                    with listener.accept()[0] as peer:
                        peer.recv(1000)
                        try:
                            os.write(log, b"x" * 5000), os.fsync(log)
                            print("served", flush=True)
                        except OSError as error:
                            print(error, flush=True)
                        peer.sendall(b"HTTP/1.1 200 OK\r\nContent-Length: 0\r\nConnection: close\r\n\r\n")
            "#},
            commands: {"greet": "echo hello from {{ name }}"},
            ready: Port(80),
        )],
        workload: Register,
        client: Http(port: 80, host: "n0", requests: (write: (send: "PUT /"))),
    ),
    cluster: (nodes: 2, disk: (sync: "2ms")),
    network: (link: (latency: "1ms")),
    clients: [(count: 1, load: Closed(think: "100ms"), workload: (operations: [(Write, 1)], keys: 1), routing: Node(1),
        retry: (timeout: "2s", attempts: 1), start: "500ms")],
    run: (duration: "2s", drain: "100ms"),
    checks: [Answered],
)"##;

/// A folder with one scenario, `file.ron`.
pub(super) struct Case(pub(super) PathBuf);

impl Case {
    pub(super) fn new(name: &str, scenario: &str) -> Option<Case> {
        if Command::new("python3").arg("-V").output().is_err() {
            skip::without("python3", "python3 is not installed");
            return None;
        }
        let case = Case(folder(&format!("server-faults/{name}")));
        fs::write(case.0.join("file.ron"), scenario).expect("a file");
        has_virtual_time().then_some(case)
    }

    pub(super) fn squall(&self, arguments: &str, sets: &[&str]) -> Output {
        in_folder(&self.0, arguments, sets)
    }

    /// Returns the milliseconds at which the nodes log a line with `text`, under these faults.
    fn times(&self, faults: &str, texts: &[&str]) -> Vec<Vec<u64>> {
        let trace = out(&self.squall("replay file.ron", &[&format!("faults=[{faults}]")]));
        let time = |line: &str| {
            let seconds = line.split_whitespace().find(|word| word.contains('.')).expect(line);
            (seconds.trim_end_matches('s').parse::<f64>().expect(line) * 1000.0) as u64
        };
        let of = |text: &&str| {
            trace.lines().filter(|line| line.contains(" log ") && line.contains(text)).map(time).collect()
        };
        texts.iter().map(of).collect()
    }

    fn first_fault(&self, fault: &str) -> serde_json::Value {
        json(&self.squall("run file.ron --json", &[&format!("faults=[{fault}]")]))["faults"][0].take()
    }
}

fn on_n0(fault: &str) -> String {
    format!(r#"(when: At("850ms"), target: Nodes(["n0"]), fault: {fault}, duration: "600ms")"#)
}

/// Returns whether something stops while the fault of [`on_n0`] lasts, and goes on at its end.
fn is_interrupted(times: &[u64]) -> bool {
    assert!(times.iter().any(|time| *time > 1450), "{times:?}");
    !times.iter().any(|time| (1200..1450).contains(time))
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn a_stall_stops_one_thread_or_all_and_a_hold_one_connection() {
    let Some(case) = Case::new("stalls", SCENARIO) else { return };
    let stopped = |fault: &str| {
        let all = case.times(&on_n0(fault), &["a tick", "b tick", "served"]);
        Vec::from_iter(all.iter().map(|times| is_interrupted(times)))
    };
    assert_eq!(stopped("Stall(Server)"), [true; 3]);
    assert_eq!(stopped(r#"Hold(from: "n1", port: 80)"#), [false, false, true]);
    assert_eq!(stopped("Hold(port: 81)"), [false; 3]);
    assert!(stopped("Stall(Thread)").contains(&true));
    assert_eq!(case.first_fault(&on_n0("Hold(port: 81)"))["no_effect"], "no such connection brought data");
    assert!(case.first_fault(&on_n0("Stall(Process)"))["no_effect"].is_null());
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn a_full_disk_damage_and_a_command_reach_the_node() {
    let Some(case) = Case::new("disk", SCENARIO) else { return };
    let refusals = case.times(&on_n0("DiskFull"), &["No space left"]).concat();
    assert!(refusals.len() > 3 && refusals.iter().all(|time| (850..1450).contains(time)), "{refusals:?}");
    let at_once = |fault: &str| format!(r#"(when: At("850ms"), target: Nodes(["n0"]), fault: {fault})"#);
    assert_eq!(case.times(&at_once(r#"Run("greet")"#), &["hello from n0"]), [[850]]);
    let restart = r#"(when: At("860ms"), target: Nodes(["n0"]), fault: Crash(KeepAll), duration: "1ms")"#;
    let intact = format!("starts with b'{}'", "x".repeat(100));
    for (fault, expected) in [("Slow(factor: 2)", 1), ("BitFlips(2000)", 0), (r#"Truncate("1MB")"#, 0)] {
        let [starts, intact] =
            &case.times(&format!("{}, {restart}", at_once(fault)), &["starts with", &intact])[..]
        else {
            unreachable!()
        };
        assert_eq!((starts.len(), intact.len()), (3, expected), "{fault}");
    }
    assert_says(
        &case.squall("run file.ron", &[&format!("faults=[{}]", at_once(r#"Run("gret")"#))]),
        2,
        "did you mean `greet`?",
    );
    assert_says(
        &squall(&["run", "raft/healthy", "--set", &format!("faults=[{}]", on_n0("DiskFull"))]),
        2,
        "requires the model Servers",
    );
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn a_fault_at_a_reply_a_sync_or_a_line_hits_the_server() {
    let Some(case) = Case::new("triggers", SCENARIO) else { return };
    let served = case.times("", &["served"]).concat();
    for (event, offset) in [("Replies", 1), ("Syncs", -2), (r#"Logs("se*ed")"#, 0)] {
        let fault = case.first_fault(&format!(
            r#"(when: On(event: {event}, skip: 2), target: Cause, fault: Pause, duration: "1ms")"#
        ));
        let late = fault["at_ns"].as_i64().expect("a time") / 1_000_000 - served[2] as i64;
        assert!(fault["targets"][0] == "n0" && (late - offset).abs() <= 1, "{event}: {fault}");
    }
}

/// The server cannot recover from a kill in the 100 µs after a rare line, and nothing else marks that moment.
#[test]
fn a_hunt_aims_a_fault_at_a_line_of_the_log() {
    let scenario = r##"(
        model: Servers(
            groups: [(command: "sh server.sh", ready: Log("up"), files: {"server.sh": r#"
                [ -e half ] && { echo "fatal: half of a snapshot"; exit 1; }
                echo up; sleep 0.7371
                : > half; echo "writing snapshot $$"; sleep 0.0001; rm half; exec sleep 1000
            "#})],
            workload: Register, client: Redis(),
        ),
        cluster: (nodes: 1),
        clients: [],
        faults: [(when: At("100ms"), target: All, fault: Crash(KeepAll), duration: "10ms")],
        run: (duration: "2s"),
        checks: [Invariants],
    )"##;
    let Some(case) = Case::new("hunt", scenario) else { return };
    assert_says(&case.squall("hunt file.ron --first --runs 400 --out found", &[]), 1, "half of a snapshot");
    let capsule = fs::read_to_string(case.0.join("found/crash.capsule")).expect("a capsule");
    assert!(capsule.contains(r#"Logs("writing snapshot")"#), "{capsule}");
}
