//! End-to-end tests of the wording of faults and of the platform's actions.

use checks::findings;
use scenarios::resolve::load;
use scenarios::runner::{RunOptions, run};
use serde_json::json;
use sim_core::faults::{Fault, FaultKind};
use sim_core::records::Record;

use crate::common::{err, folder, out, squall};

/// Runs a command on a scenario, and returns its output.
fn output(name: &str, command: &str, scenario: &str, options: &[&str]) -> String {
    let path = folder(name).join("scenario.ron");
    std::fs::write(&path, scenario).unwrap();
    let output = squall(&[&[command, path.to_str().unwrap()], options].concat());
    out(&output) + &err(&output)
}

fn raft(settings: &str) -> String {
    format!(
        r#"(model: Raft(initial_leader: 0), cluster: (nodes: 3), run: (duration: "1s"), checks: [], {settings},
        clients: [(count: 2, load: Open(rate: "50/s", arrivals: Poisson), workload: (operations: [(Write, 1)], keys: 4))])"#
    )
}

const PHRASES: &str = r#"Crash(KeepAll) => the leader n0 is killed
Crash(LoseUnsynced) => the leader n0 loses power
Crash(Torn) => the leader n0 loses power (torn writes)
Crash(Wipe) => a crash wipes the disk of the leader n0
Restart => n0 restarts
Pause => the leader n0 is paused
Slow(factor: 3, extra: "2ms") => slows down: work takes 3 times as long, and each handler takes 2 ms more
Partition(shape: Isolate) => the leader n0 is cut off
Partition(shape: Isolate, clients: true) => the leader n0 is cut off, for clients too
Partition(shape: Isolate, share: "50%") => the network splits for 50% of the messages: n0 | n1 n2
Partition(shape: Isolate, only: "append") => the network splits for "append" messages: n0 | n1 n2
Partition(shape: Outbound) => the network splits one way: n0 cannot reach n1 n2
Partition(shape: Groups([["n0"], ["n1"]])) => the link between n0 and n1 is cut
Loss("50%") => the links of the leader n0 lose 50% of the messages
Delay(Fixed("5ms")) => n0 delay messages by 5 ms on average
Duplicate("50%") => n0 duplicate 50% of the messages
Reorder(share: "50%", by: "5ms") => n0 hold back 50% of the messages for up to 5 ms
Bandwidth("100B/s") => n0 carry at most 100B/s
BurstLoss(to_bad: "50%", to_good: "10%", loss_bad: "90%") => n0 lose 90% of the messages during bursts
Corrupt("50%") => n0 corrupt and drop 50% of the messages
Mtu("2B") => n0 drop messages larger than 2B
ClockForward("2s") => the clock of the leader n0 jumps 2 s forward
ClockBack("2s") => n0 jumps 2 s back
ClockDrift(ppm: 500) => n0 drifts by 500 ppm
SlowDisk(factor: 3) => the disk of the leader n0 takes 3 times as long to sync
SyncFails("50%") => n0 fails 50% of syncs
SyncLies("50%") => n0 confirms 50% of syncs without doing them
BitFlips(2) => n0 is corrupted, with 2 bits flipped
Truncate("2B") => n0 loses up to 2B from its end
Misdirect(2) => n0 has 2 sectors overwritten
Stale("50%") => n0 begins to lose the writes to 50% of sectors
HotKey("50%") => a hot key takes 50% of the clients' operations
Buggify("50%") => n0 takes rare code paths with a probability of 50%
Lie(kind: Replay) => n0 replaces 100% of its messages with earlier ones
Lie(kind: Forge) => n0 forges the sender of 100% of its messages
Lie(kind: Equivocate) => n0 equivocates in 100% of its messages
Errors("50%") => n0 returns errors for 50% of requests
DiskFull => the disk of the leader n0 is full
Stall(Server) => the server on the leader n0 stalls
Stall(Thread) => one thread of the leader n0 stalls
Hold(from: "n1", port: 80) => one connection from n1 to the leader n0 on port 80 is held
Reset(from: "n1") => one connection from n1 to the leader n0 is reset
Run("remove") => n0 runs the command "remove""#;

#[test]
fn every_fault_has_a_phrase_with_its_parameters_after_storage() {
    for (name, _) in FaultKind::CATALOGUE {
        assert!(PHRASES.lines().any(|line| line.starts_with(name)), "{name} has no phrase");
    }
    let path = folder("fault-phrases").join("scenario.ron");
    for line in PHRASES.lines() {
        let (fault, phrase) = line.split_once(" => ").unwrap();
        let target = if fault.starts_with("HotKey") { "Clients" } else { r#"Nodes(["n0"])"# };
        let duration = if fault.starts_with("Stale") { r#"duration: "200ms""# } else { "" };
        // Raft rejects the faults of real servers, so those replace a pause after validation.
        let own: Fault = serde_json::from_value(match fault {
            "DiskFull" => json!(fault),
            "Stall(Server)" => json!({ "Stall": "Server" }),
            "Stall(Thread)" => json!({ "Stall": "Thread" }),
            _ if fault.starts_with("Hold") => json!({ "Hold": { "from": "n1", "port": 80 } }),
            _ if fault.starts_with("Reset") => json!({ "Reset": { "from": "n1" } }),
            _ if fault.starts_with("Run") => json!({ "Run": "remove" }),
            _ => json!("Pause"),
        })
        .unwrap();
        let fault = if own.needs_machine() { "Pause" } else { fault };
        let plan = format!(r#"faults: [(when: At("500ms"), target: {target}, fault: {fault}, {duration})]"#);
        std::fs::write(&path, raft(&plan)).unwrap();
        let mut loaded = load(path.to_str().unwrap(), &[]).expect(line);
        if own.needs_machine() {
            loaded.scenario.faults[0].fault = own;
        }
        let record = run(&loaded, 1, &RunOptions::default()).record;
        let mut stored: Record = serde_json::from_str(&serde_json::to_string(&record).unwrap()).unwrap();
        assert_eq!(stored.faults, record.faults);
        // Raft is immune to some faults, such as a jump of the wall clock.
        stored.faults[0].no_effect = None;
        let text = findings::fault(&stored, 0).text;
        assert!(text.ends_with(phrase), "{line}: {text}");
    }
}

#[test]
fn every_intervention_has_a_phrase() {
    for (change, phrase) in [
        ("Drop(MESSAGE)", "append 3 from n0 to n1 is lost"),
        (r#"Delay(MESSAGE, by: "5ms")"#, "n1 is delayed by 5 ms"),
        (r#"Deliver(MESSAGE, after: "5ms")"#, "n1 is sent with a latency of 5 ms"),
        (r#"Duplicate(MESSAGE, after: "5ms")"#, "n1 is duplicated, with a delay of 5 ms"),
        (r#"Timeout(node: "n1", at: "500ms")"#, "of n1 fires early"),
        (r#"Reseed(entity: Node("n1"), from: "500ms", seed: 7)"#, "n1 draws from seed 7"),
    ] {
        let change = change.replace("MESSAGE", r#"from: "n0", to: "n1", kind: "append", number: 3"#);
        let text = output("change-phrases", "run", &raft(&format!("changes: [{change}]")), &[]);
        assert!(text.contains(phrase), "{phrase}: {text}");
    }
}

#[test]
fn a_kill_and_a_power_loss_read_differently() {
    let scenario = raft(
        r#"faults: [(when: At("300ms"), target: Nodes(["n1"]), fault: Crash(KeepAll), duration: "50ms"),
        (when: At("600ms"), target: Nodes(["n1"]), fault: Crash(LoseUnsynced), duration: "50ms")]"#,
    );
    let dir = folder("two-crashes-out");
    let run = output("two-crashes", "run", &scenario, &["--out", dir.to_str().unwrap()]);
    // Without the capsule, the report has only the stored record.
    std::fs::remove_file(dir.join("run.capsule")).unwrap();
    squall(&["report", dir.to_str().unwrap()]);
    let report = std::fs::read_to_string(dir.join("report.html")).unwrap();
    for part in ["n1 is killed", "n1 loses power", "kill n1 at 300ms for 50ms", "crash n1 at 600ms for 50ms"]
    {
        assert!(run.contains(part), "{part}: {run}");
    }
    for part in ["n1 is killed", "n1 loses power", "n1 (kill)", "n1 (power loss)"] {
        assert!(report.contains(part), "{part}");
    }
    let replay = output("two-crashes", "replay", &scenario, &[]);
    assert!(replay.contains("n1 (kill)") && replay.contains("n1 (power loss)"), "{replay:.900}");
}

#[test]
fn out_of_memory_kills_are_above_the_verdict() {
    let scenario = r#"(model: Service(services: {"web": (instances: 1, workers: 8, steps: [Work("1ms")],
        memory: (base: "200MiB", leak: "1MiB"), limits: (memory: "300MiB"))}),
        load: {"web": "40/s"}, run: (duration: "20s"))"#;
    let text = output("out-of-memory", "run", scenario, &[]);
    let story = text.split("\nverdict").next().unwrap();
    for part in ["web0 runs out of memory and is killed (first of 3 in the run; last: web0 at", "crash-loop"]
    {
        assert!(story.contains(part), "{part}: {text}");
    }
}

#[test]
fn explore_ends_with_its_failures() {
    let scenario = raft(r#"faults: [(when: At("300ms"), target: All, fault: Crash(KeepAll))]"#);
    let options = ["--seeds", "2", "--set", r#"checks=[Available("99%")]"#];
    let text = output("explore-order", "explore", &scenario, &options);
    let (metrics, failures) = text.split_once(": 2 runs, 2 failed").expect(&text);
    assert!(metrics.contains("p99") && !failures.contains("p99") && failures.contains("seed 2: "), "{text}");
}
