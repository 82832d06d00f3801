//! End-to-end tests of comparisons, sweeps and searches: resuming, sharding and merging, rejecting mismatched shards,
//! and reports.

use std::path::{Path, PathBuf};
use std::process::{Command, Output};

use crate::common::{code, err, squall};

fn folder(name: &str) -> PathBuf {
    crate::common::folder(&format!("studies/{name}"))
}

/// Runs `squall` with `--out dir`. Returns the folder's path as a string, and the output.
fn into(arguments: &[&str], dir: &Path) -> (String, Output) {
    let text = dir.to_string_lossy().into_owned();
    let mut all = arguments.to_vec();
    all.extend(["--out", &text]);
    let output = squall(&all);
    (text, output)
}

/// Returns the name and contents of every file in `dir`, sorted by name.
fn contents(dir: &Path) -> Vec<(String, Vec<u8>)> {
    let mut all: Vec<(String, Vec<u8>)> = std::fs::read_dir(dir)
        .expect("the folder")
        .map(|entry| entry.expect("an entry").path())
        .map(|path| {
            let name = path.file_name().expect("a name").to_string_lossy().into_owned();
            (name, std::fs::read(&path).expect("a file"))
        })
        .collect();
    all.sort();
    all
}

fn same(a: &Path, b: &Path) {
    let (a, b) = (contents(a), contents(b));
    let names = |all: &[(String, Vec<u8>)]| all.iter().map(|(name, _)| name.clone()).collect::<Vec<_>>();
    assert_eq!(names(&a), names(&b));
    for ((name, left), (_, right)) in a.iter().zip(&b) {
        assert!(left == right, "{name} differs");
    }
}

const COMPARE: &[&str] = &[
    "compare",
    "solo/restart",
    "--vary",
    "clients[0].count=3,5",
    "--metric",
    "messages,latency_ms_p99",
    "--seeds",
    "6",
];
const EXPLORE: &[&str] = &["explore", "raft/figure-8-bug", "--seeds", "8"];
const PRECISE: &[&str] = &["compare", "compare/jitter", "--precision", "5%", "--seeds", "40"];
const SWEEP: &[&str] = &[
    "sweep",
    "solo/restart",
    "--vary",
    "clients[0].count=2..6:3",
    "--vary",
    "network.link.latency=100us,1ms",
    "--minimize",
    "latency_ms_p99",
    "--require",
    "messages<100000000",
    "--pareto",
    "latency_ms_p99,most:operations",
    "--seeds",
    "20",
];
const METASTABLE: &[&str] = &[
    "metastable",
    "service/metastable",
    "--load",
    "clients[0].load.Open.rate=100/s,200/s,320/s",
    "--seeds",
    "1",
    "--tolerance",
    "50%",
];

/// Resuming from a log that was cut off in its third line, as after a kill, gives the same files as an uninterrupted
/// command. So does running with `--jobs 1`.
#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn what_was_interrupted_gives_the_same_bytes() {
    for (name, log, arguments) in [
        ("explore", "runs.jsonl", EXPLORE),
        ("compare", "worlds.jsonl", COMPARE),
        ("precise", "worlds.jsonl", PRECISE),
        ("sweep", "worlds.jsonl", SWEEP),
        ("metastable", "worlds.jsonl", METASTABLE),
    ] {
        let (whole, cut) = (folder(&format!("{name}-whole")), folder(&format!("{name}-cut")));
        let (_, output) = into(arguments, &whole);
        assert_eq!(code(&output), 0, "{name}: {}", err(&output));
        let lines = std::fs::read(whole.join(log)).expect("the log");
        let ends: Vec<usize> = (0..lines.len()).filter(|i| lines[*i] == b'\n').collect();
        std::fs::write(cut.join(log), &lines[..ends[2] - 20]).expect("written");
        let mut again = arguments.to_vec();
        again.extend(["--jobs", "1"]);
        let (_, output) = into(&again, &cut);
        assert_eq!(code(&output), 0, "{name}: {}", err(&output));
        assert!(err(&output).contains("2 finished"), "{name}: {}", err(&output));
        same(&whole, &cut);
    }
}

/// Runs each of `of` shards into its own folder and returns the folders, for `merge`.
fn shards(name: &str, arguments: &[&str], of: usize) -> Vec<String> {
    (0..of)
        .map(|i| {
            let part = format!("{i}/{of}");
            let mut all = arguments.to_vec();
            all.extend(["--shard", &part]);
            let (dir, output) = into(&all, &folder(&format!("{name}-shard-{i}")));
            assert_eq!(code(&output), 0, "{name}: {}", err(&output));
            dir
        })
        .collect()
}

fn merge(dirs: &[String]) -> Output {
    let mut all = vec!["merge"];
    all.extend(dirs.iter().map(String::as_str));
    squall(&all)
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn parts_merged_are_the_bytes_of_one_machine() {
    for (name, arguments) in
        [("explore", EXPLORE), ("compare", COMPARE), ("precise", PRECISE), ("sweep", SWEEP)]
    {
        let whole = folder(&format!("{name}-one"));
        let (_, one) = into(arguments, &whole);
        let parts = shards(&format!("{name}-merge"), arguments, 3);
        let merged = folder(&format!("{name}-merged"));
        let mut all = vec!["merge"];
        all.extend(parts.iter().map(String::as_str));
        let (_, output) = into(&all, &merged);
        assert_eq!(code(&output), 0, "{}", err(&output));
        if name != "explore" {
            // The output of `explore` includes the folder's name, so it would differ.
            assert_eq!(output.stdout, one.stdout, "{name}");
        }
        same(&whole, &merged);
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn merge_refuses_what_does_not_fit() {
    let parts = shards("refused", COMPARE, 2);
    let refused = |dirs: &[String], reason: &str| {
        let output = merge(dirs);
        assert_eq!(code(&output), 2, "{reason}");
        assert!(err(&output).contains(reason), "{reason}: {}", err(&output));
    };
    refused(&parts[..1], "parts are missing: 1/2");
    refused(&[parts[0].clone(), parts[0].clone()], "are both part 0/2");
    let mut other: Vec<&str> = COMPARE.to_vec();
    other[3] = "clients[0].count=3,4";
    let others = shards("refused-other", &other, 2);
    refused(&[parts[0].clone(), others[1].clone()], "differ in scenario");
    let manifests = [0, 1].map(|i| Path::new(&parts[i]).join("shard.json"));
    let texts = manifests.each_ref().map(|path| std::fs::read_to_string(path).expect("the manifest"));
    // Simulate another build of the same version by changing the source hash after the `+`.
    let version = format!("\"version\": \"{}+", env!("CARGO_PKG_VERSION"));
    let elsewhere = texts.each_ref().map(|text| text.replace(&version, &format!("{version}0")));
    assert_ne!(texts, elsewhere);
    std::fs::write(&manifests[1], &elsewhere[1]).expect("written");
    refused(&parts, "differ in version");
    std::fs::write(&manifests[0], &elsewhere[0]).expect("written");
    refused(&parts, "merge it with the build that made it");
    for (path, text) in manifests.iter().zip(&texts) {
        std::fs::write(path, text).expect("written");
    }
    let log = Path::new(&parts[1]).join("worlds.jsonl");
    let lines = std::fs::read_to_string(&log).expect("the log");
    let short: String = lines.lines().skip(1).map(|line| format!("{line}\n")).collect();
    std::fs::write(&log, short).expect("written");
    refused(&parts, "is not finished");
}

/// A shard exits with 0 despite a violation, because a scheduler would otherwise retry it.
#[test]
fn a_shard_that_finds_a_violation_exits_0() {
    let found = ["explore", "solo/restart", "--set", "checks=[Metric(\"messages\",0,1)]", "--seeds", "2"];
    assert_eq!(code(&squall(&found)), 1);
    shards("finding-explore", &found, 2);
    let compared: Vec<&str> =
        COMPARE.iter().copied().chain(["--set", "checks=[Metric(\"messages\",0,1)]"]).collect();
    assert_eq!(code(&squall(&compared)), 1);
    shards("finding-compare", &compared, 2);
}

/// `squall compare NAME` runs a comparison file from the library or from disk. Command-line options override the file.
#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn a_comparison_that_is_written_down_runs_by_its_name() {
    let found = |arguments: &[&str]| -> serde_json::Value {
        let output = squall(arguments);
        assert_eq!(code(&output), 0, "{}", err(&output));
        serde_json::from_slice(&output.stdout).expect("a document")
    };
    let jitter = found(&["compare", "compare/jitter", "--json"]);
    assert_eq!(jitter["candidates"].as_array().map(Vec::len), Some(5));
    assert_eq!(jitter["baseline"], "exponential");
    assert_eq!(jitter["command"], "squall compare compare/jitter");
    let metric = &jitter["metrics"]["measure_done us_max"];
    let base = metric["candidates"]["exponential"]["mean"].as_f64().expect("a mean");
    for pair in metric["pairs"].as_array().expect("pairs") {
        assert!(pair["ci95"].as_f64().expect("an interval") < 0.021 * base, "{pair}");
        assert!(pair["difference"].as_f64().expect("a number") < -0.7 * base, "{pair}");
    }
    let own_file = folder("own").join("mine.ron");
    let text = "(about: \"x\", candidates: [(label: \"few\", scenario: \"solo/restart\"), (label: \"many\", \
                scenario: \"solo/restart\", set: [\"clients[0].count=6\"])], metrics: [\"messages\"], \
                require: [\"error_rate<50%\"], seeds: 8)";
    std::fs::write(&own_file, text).expect("written");
    let own_file = own_file.to_string_lossy();
    let mine = found(&["compare", &own_file, "--baseline", "many", "--json"]);
    assert_eq!((&mine["baseline"], &mine["worlds"]), (&"many".into(), &20.into()));
    assert_eq!(mine["bounds"][0]["kept"], serde_json::json!(["few", "many"]), "{mine:#}");
    let last = mine["conclusions"].as_array().and_then(|all| all.last()).expect("a sentence");
    assert!(
        last.as_str().is_some_and(|last| last.starts_with("Overall: choose few, which meets the bounds")),
        "{last}"
    );
    let output = squall(&["run", "compare/jitter"]);
    assert_eq!(code(&output), 2);
    assert!(err(&output).contains("squall compare compare/jitter"), "{}", err(&output));
}

/// Neither a comparison nor a sweep recommends a candidate that fails its checks, and the failing seed is reported.
#[test]
fn what_breaks_its_checks_is_not_chosen() {
    let set =
        ["--set", "checks=[Metric(\"operations\",0,2000)]", "--vary", "clients[0].count=2,4", "--seeds", "8"];
    let compared: Vec<&str> =
        ["compare", "solo/restart", "--metric", "most:operations"].into_iter().chain(set).collect();
    let output = squall(&compared);
    let text = String::from_utf8_lossy(&output.stdout).into_owned();
    assert_eq!(code(&output), 1, "{text}");
    assert!(text.contains("stay with count=2") && !text.contains("choose"), "{text}");
    assert!(
        text.contains("count=4: 8 of 8 runs had an unexpected result") && text.contains("--seed 1"),
        "{text}"
    );
    // The baseline is not recommended either if it fails the checks.
    let turned: Vec<&str> = compared.iter().copied().chain(["--baseline", "count=4"]).collect();
    let output = squall(&turned);
    let text = String::from_utf8_lossy(&output.stdout).into_owned();
    assert!(text.contains("choose count=2") && !text.contains("stay with count=4"), "{text}");
    assert!(text.contains("more than count=2; not recommended"), "{text}");
    let swept: Vec<&str> =
        ["sweep", "solo/restart", "--maximize", "operations"].into_iter().chain(set).collect();
    let output = squall(&swept);
    let text = String::from_utf8_lossy(&output.stdout).into_owned();
    assert!(text.contains("most operations: count=2") && text.contains("8 unexpected results"), "{text}");
}

/// A single run has no confidence interval, so no candidate is recommended.
#[test]
fn of_one_world_there_is_no_interval() {
    let one = ["compare", "solo/restart", "--vary", "clients[0].count=2,4", "--seeds", "1", "--json"];
    let asked: Vec<&str> = one.into_iter().chain(["--metric", "least:operations"]).collect();
    let output = squall(&asked);
    let text = String::from_utf8_lossy(&output.stdout).into_owned();
    let found: serde_json::Value = serde_json::from_str(&text).expect("a document");
    assert!(found["metrics"]["operations"]["pairs"][0]["ci95"].is_null(), "{text}");
    assert!(!text.contains("choose"), "{text}");
}

/// Finished runs stay in the log when a different command reuses the folder.
#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn what_was_finished_stays() {
    let other_runs = ["explore", "solo/restart", "--seeds", "2"];
    let mut other_worlds = COMPARE.to_vec();
    other_worlds[3] = "clients[0].count=3,4";
    for (name, log, arguments, other) in [
        ("runs", "runs.jsonl", EXPLORE, other_runs.as_slice()),
        ("worlds", "worlds.jsonl", COMPARE, other_worlds.as_slice()),
    ] {
        let dir = folder(&format!("stays-{name}"));
        let lines = |arguments: &[&str]| {
            let (_, output) = into(arguments, &dir);
            let text = std::fs::read_to_string(dir.join(log)).expect("the log");
            (text.lines().map(str::to_string).collect::<Vec<_>>(), err(&output))
        };
        let (all, _) = lines(arguments);
        let fewer: Vec<&str> =
            arguments.iter().map(|word| if *word == "6" || *word == "8" { "2" } else { word }).collect();
        assert_eq!(lines(&fewer).0, all, "{name}: fewer seeds");
        let (both, message) = lines(other);
        assert!(message.contains("keeping") && message.contains("of other scenarios"), "{name}: {message}");
        assert!(both.len() > all.len() && all.iter().all(|line| both.contains(line)), "{name}");
        let (again, message) = lines(arguments);
        assert!(message.contains(&format!("{} finished", all.len())), "{name}: {message}");
        assert_eq!(again, both, "{name}");
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn studies_leave_pictures_and_one_page() {
    for (name, arguments, pictures) in [
        ("compare", COMPARE, vec!["effect.svg", "candidates.svg"]),
        ("sweep", SWEEP, vec!["heatmap.svg", "pareto.svg", "sensitivity.svg"]),
        ("metastable", METASTABLE, vec!["stability.svg"]),
    ] {
        let dir = folder(&format!("{name}-pictures"));
        into(arguments, &dir);
        let page = std::fs::read_to_string(dir.join("report.html")).expect("the page");
        assert!(!page.contains("<script") && !page.contains("src="), "{name}: self-contained");
        for picture in pictures {
            let svg = std::fs::read_to_string(dir.join(picture)).expect(picture);
            assert!(page.contains(&svg), "{name}: {picture} is on the page");
        }
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn a_search_tells_the_regions_apart() {
    let mut arguments = METASTABLE.to_vec();
    arguments.push("--json");
    let output = squall(&arguments);
    let found: serde_json::Value = serde_json::from_slice(&output.stdout).expect("a document");
    let region = |i: usize| found["regions"][i]["region"].as_str().expect("a region").to_string();
    assert_eq!(region(1), "vulnerable", "{found:#}");
    assert_eq!(region(2), "overloaded", "{found:#}");
    let between = &found["thresholds"][1]["threshold"]["between"];
    let ns = |name: &str| between[name].as_f64().expect("a time");
    assert!(ns("recovers_ns") < ns("stuck_ns") && ns("stuck_ns") <= 1.5 * ns("recovers_ns"), "{between}");
}

#[test]
fn halving_ends_with_the_best_and_fresh_worlds_confirm_it() {
    let output = squall(&[
        "sweep",
        "solo/restart",
        "--vary",
        "network.link.latency=100us..8ms:4:log",
        "--minimize",
        "latency_ms_p50",
        "--halving",
        "--seeds",
        "2",
        "--confirm",
        "6",
        "--json",
    ]);
    let found: serde_json::Value = serde_json::from_slice(&output.stdout).expect("a document");
    assert_eq!(found["best"], "latency=100us", "{found:#}");
    assert!(found["confirmed"]["difference"].as_f64().expect("a number") < 0.0);
    let worlds: Vec<u64> = found["points"]
        .as_array()
        .expect("points")
        .iter()
        .map(|p| p["worlds"].as_u64().expect("a count"))
        .collect();
    assert_eq!(worlds, [4, 4, 2, 2]);
    let nothing = squall(&[
        "sweep",
        "solo/restart",
        "--vary",
        "clients[0].count=2,3",
        "--minimize",
        "messages",
        "--require",
        "latency_ms_p50<1us",
        "--seeds",
        "1",
    ]);
    assert_eq!(code(&nothing), 1, "no point keeps the bounds");
}

#[test]
fn what_cannot_be_studied_is_refused_with_the_nearest_name() {
    for (arguments, part) in [
        (vec!["compare", "solo/restart", "--vary", "clients[0].cuont=1,2"], "did you mean `count`"),
        (
            vec!["compare", "solo/restart", "--vary", "clients[0].count=1,2", "--metric", "mesages"],
            "did you mean \"messages\"",
        ),
        (
            vec!["sweep", "solo/restart", "--vary", "clients[0].count=1..x", "--metric", "messages"],
            "expected a number",
        ),
        (
            vec!["sweep", "solo/restart", "--vary", "clients[0].count=1..3", "--metric", "mesages"],
            "did you mean \"messages\"",
        ),
        (vec!["sweep", "solo/restart", "--vary", "clients[0].count=1..3"], "`sweep` requires --metric"),
        (vec!["compare", "solo/restart", "--vary", "seed=1,2"], "has no effect"),
        (vec!["compare", "compare/jitter", "--seeds", "10"], "--seeds 40 or more"),
        (
            vec!["compare", "compare/jitter", "--metric", "lest:messages"],
            "use least:messages or most:messages",
        ),
        (vec!["compare", "compare/jiter"], "did you mean \"compare/jitter\""),
        (vec!["compare", "compare/jitter", "--baseline", "fulll"], "no candidate is called \"fulll\""),
        (vec!["metastable", "solo/restart"], "select the trigger with --duration"),
        (
            vec!["metastable", "service/metastable", "--duration", "faults[0].lasts.Fixed=1s..90s"],
            "so it lasts at most 30s",
        ),
        (vec!["explain", "path", "model.Raft.hartbeat", "--of", "raft/healthy"], "model.Raft.heartbeat"),
    ] {
        let output = squall(&arguments);
        assert_eq!(code(&output), 2, "{arguments:?}: {}", err(&output));
        assert!(err(&output).contains(part), "{arguments:?}: {}", err(&output));
    }
}

/// Shell completion offers the fields of the scenario named on the command line.
#[test]
fn the_shell_completes_fields() {
    let output = Command::new(env!("CARGO_BIN_EXE_squall"))
        .args(["--", "squall", "run", "raft/healthy", "--set", "model.Raft.heart"])
        .env("COMPLETE", "bash")
        .env("_CLAP_COMPLETE_INDEX", "4")
        .env("_CLAP_COMPLETE_COMP_TYPE", "9")
        .env("_CLAP_IFS", "\n")
        .output()
        .expect("squall runs");
    let text = String::from_utf8_lossy(&output.stdout);
    assert!(text.contains("model.Raft.heartbeat="), "{text} {}", err(&output));
}
