//! Tests that the `--out` folder survives kills, concurrent processes, foreign files and a full disk, and that its runs
//! can be reproduced.

use std::path::{Path, PathBuf};
use std::process::{Child, Command, Output, Stdio};
use std::time::Duration;

use crate::common::{code, err, out, squall};

fn folder(name: &str) -> PathBuf {
    crate::common::folder(&format!("folders/{name}"))
}

/// Runs `squall` with `--out dir`.
fn into(arguments: &[&str], dir: &Path) -> Output {
    let mut all = arguments.to_vec();
    let text = dir.to_string_lossy();
    all.extend(["--out", &text]);
    squall(&all)
}

fn lines(path: &Path) -> Vec<String> {
    std::fs::read_to_string(path).unwrap_or_default().lines().map(str::to_string).collect()
}

const SHORT: &str = "run.duration=300ms";
const EXPLORE: &[&str] = &["explore", "solo/restart", "--set", SHORT, "--seeds", "12"];
const COMPARE: &[&str] = &[
    "compare",
    "solo/restart",
    "--set",
    SHORT,
    "--vary",
    "clients[0].count=3,5",
    "--metric",
    "least:messages",
    "--seeds",
    "6",
];
const SWEEP: &[&str] = &[
    "sweep",
    "solo/restart",
    "--set",
    SHORT,
    "--vary",
    "clients[0].count=2,4,6",
    "--minimize",
    "messages",
    "--seeds",
    "4",
];
const METASTABLE: &[&str] = &[
    "metastable",
    "raft/retry-storm",
    "--load",
    "clients[0].load.Open.rate=4/s..16/s:2",
    "--duration",
    "faults[0].lasts.Fixed=50ms..3s",
    "--recovered",
    "availability_after>=0.9",
    "--seeds",
    "1",
    "--tolerance",
    "50%",
];
/// Each multi-run command with the name of its log file.
const ALL: [(&str, &[&str]); 4] = [
    ("runs.jsonl", EXPLORE),
    ("worlds.jsonl", COMPARE),
    ("worlds.jsonl", SWEEP),
    ("worlds.jsonl", METASTABLE),
];

fn start(arguments: &[&str], dir: &Path) -> Child {
    Command::new(env!("CARGO_BIN_EXE_squall"))
        .args(arguments)
        .arg("--out")
        .arg(dir)
        .stdout(Stdio::null())
        .stderr(Stdio::null())
        .spawn()
        .expect("squall runs")
}

/// Kills the commands at pseudo-random times, about `count` times in total. No finished run may be lost, and the final
/// files must match an undisturbed run.
fn kills(count: u64) {
    let mut moment = 0x9e37_79b9_u64;
    for (number, (log, arguments)) in ALL.iter().enumerate() {
        let (whole, killed) = (folder(&format!("whole-{number}")), folder(&format!("killed-{number}")));
        assert!(code(&into(arguments, &whole)) < 2);
        let mut before = Vec::new();
        for kill in 0..count.div_ceil(ALL.len() as u64) {
            moment = moment.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
            let mut child = start(arguments, &killed);
            std::thread::sleep(Duration::from_micros((moment >> 33) & 0x3_ffff));
            child.kill().expect("killed, or over already");
            child.wait().expect("it ends");
            let mut after = lines(&killed.join(log));
            // The last line may be incomplete.
            after.retain(|line| line.ends_with('}'));
            assert!(before.iter().all(|line| after.contains(line)), "{log}, kill {kill}: a run is lost");
            before = after;
        }
        assert!(code(&into(arguments, &killed)) < 2);
        for name in [*log, "campaign.json"] {
            let read = |dir: &Path| std::fs::read(dir.join(name)).expect("there");
            assert!(read(&whole) == read(&killed), "{name} differs");
        }
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn kills_at_random_moments_lose_nothing() {
    kills(12);
}

#[test]
#[ignore = "minutes long"]
fn two_hundred_kills_lose_nothing() {
    kills(200);
}

#[test]
fn one_process_at_a_time_writes_into_a_folder() {
    let dir = folder("locked");
    assert_eq!(code(&into(EXPLORE, &dir)), 0);
    let before = lines(&dir.join("runs.jsonl"));
    let lock = std::fs::File::options().append(true).open(dir.join("squall.lock")).expect("the lock's file");
    lock.lock().expect("free, since squall has ended");
    for arguments in [EXPLORE, &["run", "solo/restart"], COMPARE] {
        let output = into(arguments, &dir);
        assert_eq!(code(&output), 2);
        assert!(err(&output).contains("another squall is writing into this folder"), "{}", err(&output));
    }
    assert_eq!(lines(&dir.join("runs.jsonl")), before);
    drop(lock);
    assert_eq!(code(&into(EXPLORE, &dir)), 0);
}

#[test]
fn merging_keeps_what_was_there() {
    let (dir, parts) = (folder("merged"), [folder("part-0"), folder("part-1")]);
    assert_eq!(code(&into(EXPLORE, &dir)), 0);
    let before = lines(&dir.join("runs.jsonl"));
    for (i, part) in parts.iter().enumerate() {
        let shard = format!("{i}/2");
        assert_eq!(code(&into(&["explore", "solo/restart", "--seeds", "3", "--shard", &shard], part)), 0);
    }
    let [one, two] = parts.each_ref().map(|part| part.to_string_lossy());
    assert_eq!(code(&into(&["merge", &one, &two], &dir)), 0);
    let after = lines(&dir.join("runs.jsonl"));
    assert_eq!(after.len(), before.len() + 3);
    assert!(before.iter().all(|line| after.contains(line)));
}

/// A file that Squall did not write, or cannot read, must not be treated as an empty log.
#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn other_peoples_files_stay() {
    for (number, (log, arguments)) in ALL.iter().enumerate() {
        let dir = folder(&format!("stranger-{number}"));
        std::fs::write(dir.join(log), "my notes\n").expect("written");
        let output = into(arguments, &dir);
        assert_eq!(code(&output), 2, "{}", err(&output));
        assert!(err(&output).contains("choose another --out"), "{}", err(&output));
        assert_eq!(lines(&dir.join(log)), ["my notes"]);
        let dir = folder(&format!("unreadable-{number}"));
        std::fs::create_dir(dir.join(log)).expect("a folder in its place");
        let output = into(arguments, &dir);
        assert_eq!(code(&output), 2, "{}", err(&output));
        assert!(err(&output).contains(log) && dir.join(log).is_dir(), "{}", err(&output));
    }
    let dir = folder("stranger-history");
    std::fs::write(dir.join("history.edn"), "my notes\n").expect("written");
    let output = into(&["run", "solo/restart", "--set", SHORT], &dir);
    assert!(code(&output) == 2 && err(&output).contains("did not write this file"), "{}", err(&output));
    assert_eq!(lines(&dir.join("history.edn")), ["my notes"]);
    // A file that Squall did not write is also protected when the folder's other files are Squall's own.
    let dir = folder("stranger-beside");
    for foreign in
        ["latency.svg", "history.jsonl", "hops.svg", "report.html", "services.csv", "objective-2.csv"]
    {
        assert_eq!(code(&into(&["run", "solo/restart", "--set", SHORT], &dir)), 0, "{foreign}");
        let original = std::fs::read(dir.join(foreign)).ok();
        std::fs::write(dir.join(foreign), "my notes\n").expect("written");
        let output = into(&["run", "solo/restart", "--set", SHORT], &dir);
        assert!(code(&output) == 2 && err(&output).contains(foreign), "{foreign}: {}", err(&output));
        assert_eq!(lines(&dir.join(foreign)), ["my notes"]);
        match original {
            Some(original) => std::fs::write(dir.join(foreign), original).expect("written"),
            None => std::fs::remove_file(dir.join(foreign)).expect("removed"),
        }
    }
    let dir = folder("stranger-result");
    let explore = ["explore", "solo/restart", "--set", SHORT, "--seeds", "2"];
    assert_eq!(code(&into(&explore, &dir)), 0);
    assert_eq!(code(&into(&explore, &dir)), 0, "its own result");
    std::fs::write(dir.join("explore.json"), "{\"mine\": 1}\n").expect("written");
    let output = into(&explore, &dir);
    assert!(code(&output) == 2 && err(&output).contains("explore.json"), "{}", err(&output));
}

/// Stops a command with a huge seed range. Finished runs are kept, and the exit code signals that the result is
/// incomplete.
#[cfg(unix)]
#[test]
fn a_stopped_command_ends_at_once_with_one() {
    for (number, (log, arguments)) in ALL.iter().enumerate() {
        let dir = folder(&format!("stopped-{number}"));
        let mut all = arguments.to_vec();
        let seeds = all.iter().position(|word| *word == "--seeds").expect("it has seeds") + 1;
        all[seeds] = "10000000000000000";
        let mut child = start(&all, &dir);
        let finished = || lines(&dir.join(log)).len();
        while finished() == 0 {
            assert!(child.try_wait().expect("it lives").is_none(), "it ended by itself");
            std::thread::sleep(Duration::from_millis(5));
        }
        let killed = Command::new("kill").args(["-INT", &child.id().to_string()]).status();
        assert!(killed.expect("kill runs").success());
        assert_eq!(child.wait().expect("it ends").code(), Some(1), "{log}");
        assert!(finished() > 0);
    }
}

/// If the reader of standard output exits early, as in `squall run … | true`, the files and the exit code do not
/// change.
#[cfg(unix)]
#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn a_reader_that_has_gone_changes_neither_files_nor_exit_code() {
    let dir = folder("no-reader");
    let violated = "raft/local-reads --set expect=Holds";
    for (name, command, exit) in [
        ("run", format!("run {violated}"), 1),
        ("explore", format!("explore {violated} --seeds 4"), 1),
        ("compare", format!("compare {violated} --vary clients[0].count=2,3 --seeds 4"), 1),
        ("replay", format!("replay {violated}"), 1),
    ] {
        let out =
            if name == "replay" { String::new() } else { format!("--out {}", dir.join(name).display()) };
        let script =
            format!("{} {command} {out} | true; exit ${{PIPESTATUS[0]}}", env!("CARGO_BIN_EXE_squall"));
        let output = Command::new("bash").args(["-c", &script]).output().expect("bash runs");
        assert_eq!(code(&output), exit, "{name}: {}", err(&output));
        assert!(name == "replay" || dir.join(name).join("report.html").exists(), "{name}");
    }
}

#[test]
fn a_result_that_cannot_be_written_is_refused_before_the_first_run() {
    for (document, arguments) in [("explore.json", EXPLORE), ("compare.json", COMPARE), ("sweep.json", SWEEP)]
    {
        let dir = folder(&format!("unwritable-{document}"));
        std::fs::create_dir(dir.join(document)).expect("a folder in its place");
        let output = into(arguments, &dir);
        assert_eq!(code(&output), 2, "{document}");
        assert!(err(&output).contains(document), "{}", err(&output));
        assert_eq!((out(&output).as_str(), std::fs::read_dir(&dir).expect("a folder").count()), ("", 1));
    }
}

/// A panic is an internal error with exit code 3. A candidate that panicked is never ranked best, however good its
/// other runs are.
#[test]
fn a_world_that_panicked_is_an_internal_error() {
    let not_best = ["1 of 12 runs panicked", "count=3: 1 of 6 runs", "least messages: count=4"];
    for ((log, arguments), not_best) in ALL.iter().zip(not_best) {
        let dir = folder(&format!("panicked-{}", arguments[0]));
        assert!(!out(&into(arguments, &dir)).contains(not_best), "{}", arguments[0]);
        // The first candidate has the fewest clients, and so the fewest messages.
        let campaign: serde_json::Value =
            serde_json::from_slice(&std::fs::read(dir.join("campaign.json")).expect("there"))
                .expect("a document");
        let is_first = |set: &serde_json::Value| {
            arguments[0] == "explore"
                || set.to_string().contains(if arguments[0] == "compare" { "count=3" } else { "count=2" })
        };
        let all = campaign["scenarios"].as_object().expect("scenarios");
        let (hash, _) = all.iter().find(|(_, entry)| is_first(&entry["set"])).expect("the first candidate");
        let mut text = String::new();
        for line in lines(&dir.join(log)) {
            let mut run: serde_json::Value = serde_json::from_str(&line).expect("a line");
            if run["scenario"] == hash.as_str() && run["seed"] == 2 {
                let fields = run.as_object_mut().expect("fields");
                fields.remove("run");
                fields.remove("untested");
                fields.insert("panic".into(), "an index out of bounds".into());
                if *log == "worlds.jsonl" {
                    fields.insert("verdict".into(), "panic".into());
                    fields.insert("metrics".into(), serde_json::json!({}));
                    fields.insert("as_expected".into(), false.into());
                }
            }
            text.push_str(&format!("{run}\n"));
        }
        assert!(text.contains("an index out of bounds"));
        std::fs::write(dir.join(log), text).expect("written");
        let output = into(arguments, &dir);
        assert_eq!(code(&output), 3, "{}: {}", arguments[0], err(&output));
        let printed = err(&output) + &out(&output);
        assert!(printed.contains("an index out of bounds") && printed.contains("--seed 2"), "{printed}");
        assert!(printed.contains(not_best), "{printed}");
    }
}

/// An output folder reproduces its runs on any machine, even after the scenario file is edited.
#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn a_folder_repeats_itself() {
    let dir = folder("repeated");
    let file = dir.join("mine.ron");
    let text = out(&squall(&["show", "solo/restart"]));
    std::fs::write(&file, &text).expect("written");
    let file = file.to_string_lossy().into_owned();
    let to_owned = |arguments: &[&str]| -> Vec<String> {
        arguments
            .iter()
            .map(|word| if *word == "solo/restart" { file.clone() } else { word.to_string() })
            .collect()
    };
    let run = ["run", "solo/restart", "--set", SHORT, "--seed", "5"];
    let commands: Vec<&[&str]> = vec![&run, EXPLORE, COMPARE, SWEEP, METASTABLE];
    let mut codes = Vec::new();
    for arguments in &commands {
        let arguments = to_owned(arguments);
        let all: Vec<&str> = arguments.iter().map(String::as_str).collect();
        codes.push(code(&into(&all, &dir.join(all[0]))));
    }
    std::fs::write(&file, text.replace("nodes:", "nodse:")).expect("changed");
    assert!(codes.iter().all(|code| *code < 2), "{codes:?}");
    for arguments in commands {
        let out_dir = dir.join(arguments[0]).to_string_lossy().into_owned();
        let output = squall(&["replay", &out_dir]);
        let printed = out(&output) + &err(&output);
        let expected = if arguments[0] == "run" { codes[0] } else { 0 };
        assert_eq!(code(&output), expected, "{}: {printed}", arguments[0]);
        assert!(
            printed.contains("all match the stored ones") || printed.contains("matches the stored one"),
            "{printed}"
        );
    }
    let explored = dir.join("explore").to_string_lossy().into_owned();
    let one = squall(&["replay", &explored, "--seed", "7"]);
    assert_eq!(code(&one), 1, "{}", err(&one));
    assert!(out(&one).contains("invoke") && err(&one).contains("matches the stored one"), "{}", err(&one));
    let compared = dir.join("compare").to_string_lossy().into_owned();
    let which = squall(&["replay", &compared, "--seed", "2"]);
    assert!(code(&which) == 2 && err(&which).contains("--set 'clients[0].count=3'"), "{}", err(&which));
    let one = squall(&["replay", &compared, "--seed", "2", "--set", "clients[0].count=3"]);
    assert_eq!(code(&one), 1, "{}", err(&one));
}

/// The folder contains one run, and explorations of a scenario before and after an edit.
#[test]
fn each_run_of_a_folder_can_be_chosen() {
    let dir = folder("chosen");
    let (file, kept) = (dir.join("mine.ron").display().to_string(), dir.join("kept"));
    let text = out(&squall(&["show", "solo/restart"]));
    for clients in ["count: 1", "count: 3"] {
        std::fs::write(&file, text.replace("count: 5", clients)).expect("written");
        assert!(code(&into(&["explore", &file, "--set", SHORT, "--seeds", "1..4"], &kept)) < 2);
    }
    assert!(code(&into(&["run", &file, "--set", SHORT, "--seed", "9"], &kept)) < 2);
    let kept = kept.to_string_lossy().into_owned();
    let whole = squall(&["replay", &kept]);
    assert!(
        out(&whole).contains("6 runs replayed") && err(&whole).contains("matches the stored one"),
        "{}",
        err(&whole)
    );
    let one = squall(&["replay", &kept, "--seed", "2"]);
    assert!(err(&one).contains("matches the stored one"), "{}", err(&one));
    assert!(out(&one).contains("c2"), "the scenario as edited has three clients");
}

#[test]
fn a_folder_says_what_differs() {
    let dir = folder("differs");
    for (arguments, name) in
        [(&["run", "solo/restart", "--set", SHORT][..], "run.capsule"), (EXPLORE, "runs.jsonl")]
    {
        assert_eq!(code(&into(arguments, &dir.join(name))), 0);
        let path = dir.join(name).join(name);
        let text = std::fs::read_to_string(&path).expect("the file");
        let (before, after) = text.split_once("fingerprint").expect("a fingerprint");
        // Corrupt the first two hex digits of the fingerprint.
        let start = after.find(|c: char| c.is_ascii_hexdigit()).expect("digits");
        let other = if &after[start..start + 2] == "00" { "11" } else { "00" };
        let text = format!("{before}fingerprint{}{other}{}", &after[..start], &after[start + 2..]);
        std::fs::write(&path, text).expect("written");
        let output = squall(&["replay", &dir.join(name).to_string_lossy()]);
        let printed = out(&output) + &err(&output);
        assert_eq!(code(&output), 3, "{name}: {printed}");
        assert!(printed.contains("fingerprint was"), "{printed}");
    }
}
