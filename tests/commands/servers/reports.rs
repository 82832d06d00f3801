//! What a power loss takes from a real server, and how stories and `--out` report that.

use std::fs;

use super::assert_says;
use super::faults::Case;

/// The client keeps a set in a file of its node. `MISTAKE` selects how it fails to make that durable.
const SCENARIO: &str = r##"(
    model: Servers(
        groups: [(command: "sh -c 'echo up; exec sleep 99'", ready: Log("up"), env: {"MISTAKE": "none"},
            setup: ["touch set"], files: {"client.py": r#"
            import json, os, sys
            mistake = os.environ["MISTAKE"]
            def sync(name):
                os.fsync(os.open(name, os.O_RDONLY))
            for line in sys.stdin:
                op, elements = json.loads(line), open("set").read().split()
                if op["f"] == "add":
                    with open("next", "w") as file:
                        file.write(" ".join(elements + [str(op["value"])]))
                    if mistake != "file": sync("next")
                    os.rename("next", "set")
                    if mistake != "folder": sync(".")
                print(json.dumps({"type": "ok", "value": elements}), flush=True)
        "#})],
        workload: Set,
        client: Program("python3 -S client.py"),
    ),
    cluster: (nodes: 1, disk: (sync: "2ms")),
    clients: [
        (count: 1, load: Closed(think: "100ms"), workload: (operations: [(Insert, 1)], keys: 0), start: "500ms", stop: "900ms"),
        (count: 1, load: Closed(think: "500ms"), workload: (operations: [(Read, 1)], keys: 0), start: "1400ms"),
    ],
    faults: [(when: At("1s"), target: All, fault: Crash(LoseUnsynced), duration: "100ms")],
    run: (duration: "1200ms", recovery: "1s", drain: "100ms"),
    checks: [SetFull(after: "500ms")],
)"##;

fn mistake(name: &str) -> String {
    format!(r#"model.Servers.groups[0].env={{"MISTAKE":"{name}"}}"#)
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn a_story_names_the_missing_sync_and_the_file_systems_that_need_it() {
    let Some(case) = Case::new("story", SCENARIO) else { return };
    let (xfs, posix) = ("model.Servers.file_system=Xfs", "model.Servers.file_system=Posix");
    assert_says(&case.squall("run file.ron", &[posix]), 0, "verdict PASS");
    let story = case.squall("diagnose file.ron", &[&mistake("folder")]);
    assert_says(
        &story,
        0,
        "took the rename of next to set, because no sync of the folder /squall-node followed",
    );
    assert_says(&story, 0, "The disk follows ext4. If the disk follows XFS, the failure remains");
    assert_says(&case.squall("run file.ron", &[&mistake("file")]), 0, "verdict PASS");
    let story = case.squall("diagnose file.ron", &[&mistake("file"), xfs]);
    assert_says(&story, 0, "of set, because no sync of that file followed");
    assert_says(&story, 0, "The disk follows XFS. If the disk follows ext4, the failure disappears");
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn out_has_the_versions_commands_logs_disks_and_losses() {
    let Some(case) = Case::new("out", SCENARIO) else { return };
    let read = |name: &str| fs::read_to_string(case.0.join("out/servers").join(name)).expect(name);
    for _ in 0..2 {
        assert_says(&case.squall("run file.ron --out out", &[&mistake("folder")]), 1, "lost element");
    }
    let readme = read("README.txt");
    for part in [
        "Python 3.",
        "server: sh -c 'echo up; exec sleep 99'",
        "MISTAKE=folder",
        "n0 loses power",
        "Why it fails",
    ] {
        assert!(readme.contains(part), "{part}: {readme}");
    }
    let report: serde_json::Value = serde_json::from_str(&read("report.json")).expect("JSON");
    let lost = &report["power_losses"][0]["lost"][0];
    assert!(lost["kind"] == "rename" && lost["path"] == "/squall-node/set", "{report}");
    assert_eq!(read("n0/log").matches(" up\n").count(), 2);
    let count = |name: &str| read(name).split_whitespace().count();
    assert_eq!(count("n0/disk-after-power-loss/node/next"), count("n0/disk/node/set") + 1);
    fs::write(case.0.join("out/servers/README.txt"), "mine").expect("a file");
    assert_says(&case.squall("run file.ron --out out", &[]), 2, "has been edited");
    assert_eq!(read("README.txt"), "mine");
}

#[test]
fn a_write_to_a_mapping_that_mprotect_has_made_writable_needs_a_sync() {
    let Some(case) = Case::new("mprotect", SCENARIO) else { return };
    let client = |sync: &str| {
        format!(
            r##"model.Servers.groups[0].files={{"client.py": r#"
            import ctypes, json, mmap, os, sys
            libc, file = ctypes.CDLL(None), os.open("set", os.O_RDWR)
            libc.mmap.restype = ctypes.c_void_p
            page = libc.mmap(None, 4096, mmap.PROT_READ, mmap.MAP_SHARED, file, ctypes.c_long(0))
            for line in sys.stdin:
                op = json.loads(line)
                if op["f"] == "add":
                    libc.mprotect(ctypes.c_void_p(page), 4096, mmap.PROT_READ | mmap.PROT_WRITE)
                    ctypes.memset(page + op["value"], 1, 1)
                    {sync}
                elements = [index for index, byte in enumerate(os.pread(file, 4096, 0)) if byte]
                print(json.dumps(dict(type="ok", value=elements)), flush=True)
            "#}}"##
        )
    };
    let setup = r#"model.Servers.groups[0].setup=["truncate -s 4096 set"]"#;
    assert_says(&case.squall("run file.ron", &[setup, &client("pass")]), 1, "lost element");
    assert_says(&case.squall("run file.ron", &[setup, &client("os.fsync(file)")]), 0, "verdict PASS");
}

#[test]
fn a_crash_shows_its_reason_before_a_long_stack() {
    let Some(case) = Case::new("crash", SCENARIO) else { return };
    let script =
        "echo up; sleep 0.6; echo the index is damaged; seq 100; echo panic: no page; seq 100; exit 2";
    let output =
        case.squall("run file.ron", &[&format!("model.Servers.groups[0].command=\"sh -c '{script}'\"")]);
    assert_says(&output, 1, "sh exited with status 2 (panic: no page)");
    assert_says(&output, 1, "the index is damaged … 100 more panic: no page … 88 more 89 90");
}

#[test]
fn a_refused_call_that_an_earlier_start_did_without_excuses_no_crash() {
    let Some(case) = Case::new("refused", SCENARIO) else { return };
    let script = "import os, socket, time\ntry: socket.socket(socket.AF_INET6)\nexcept OSError: pass\n\
                  os.mkdir('lock'); os.sync(); print('up', flush=True); time.sleep(99)";
    fs::write(case.0.join("locks.py"), script).expect("a file");
    let output = case.squall("run file.ron", &["model.Servers.groups[0].command=python3 -S locks.py"]);
    assert_says(&output, 1, "program FAIL");
}
