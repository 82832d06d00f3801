//! Tests of `runs.csv`. `commands/studies.rs` tests that resuming and sharding give the same bytes.

use std::path::Path;
use std::process::Output;

use super::table::Table;
use crate::common::{code, err, folder, json, out, squall};

const SHORT: &str = "run.duration=300ms";

fn into(dir: &Path, arguments: &[&str]) -> Output {
    squall(&[arguments, &["--out", dir.to_str().expect("a path")]].concat())
}

fn table(name: &str, arguments: &[&str]) -> Table {
    let dir = folder(&format!("runs-table/{name}"));
    let output = into(&dir, arguments);
    assert!(code(&output) < 2, "{}", err(&output));
    Table::read(&dir.join("runs.csv"))
}

#[test]
fn a_row_of_a_comparison_is_the_run_of_its_settings_and_seed() {
    let vary = ["--vary", "clients[0].count=2,5", "--vary", "network.link.latency=500us,2ms"];
    let table =
        table("compare", &[&["compare", "solo/restart", "--set", SHORT, "--seeds", "2"][..], &vary].concat());
    assert_eq!(
        table.names[..5],
        ["candidate", "clients_0_count", "network_link_latency_ms", "seed", "verdict"]
    );
    assert_eq!(table.texts("network_link_latency_ms"), ["0.5", "2"].repeat(4));
    assert_eq!(table.texts("seed"), [["1"; 4], ["2"; 4]].concat());
    let set = ["--set", SHORT, "--set", "clients[0].count=5", "--set", "network.link.latency=500us"];
    let run = json(&squall(&[&["run", "solo/restart", "--seed", "2", "--json"][..], &set].concat()));
    assert_eq!(run["fingerprint"], table.texts("fingerprint")[6]);
    for name in ["latency_ms_p99", "availability", "messages"] {
        assert_eq!(run["metrics"][name].as_f64(), Some(table.numbers(name)[6]), "{name}");
    }
}

#[test]
fn every_campaign_names_the_checks_that_failed() {
    let failing =
        ["solo/restart", "--set", SHORT, "--set", "checks=[Metric(\"messages\",0,1)]", "--seeds", "2"];
    let run = json(&squall(&[&["run", "--json"], &failing[..5]].concat()));
    let name = run["checks"][0]["name"].as_str().expect("a name");
    for (command, more, rows) in [
        ("explore", &[][..], 2),
        ("compare", &["--vary", "clients[0].count=2,3"], 4),
        ("sweep", &["--vary", "clients[0].count=2..4", "--metric", "error_rate"], 6),
    ] {
        let table = table(&format!("failed-{command}"), &[&[command][..], &failing, more].concat());
        assert_eq!(table.texts("verdict"), vec!["fail"; rows], "{command}");
        assert_eq!(table.texts("failed_checks"), vec![name; rows], "{command}");
        assert_eq!(table.names.contains(&"error_rate".into()), command == "sweep");
    }
}

#[test]
fn a_baseline_has_the_setting_of_its_scenario() {
    let table = table("baseline", &["compare", "raft/local-reads", "--seeds", "1"]);
    assert_eq!(table.texts("model_raft_reads")[..2], ["LeaderLocal", "ReadIndex"]);
}

#[test]
fn labels_stay_text() {
    let dir = folder("runs-table/labels");
    let text = r#"(description: "Labels", candidates: [
        (label: "=1+1", scenario: "solo/restart", set: ["faults=[]"]),
        (label: "a, \"b\"", scenario: "solo/restart"),
    ])"#;
    let file = dir.join("labels.ron");
    std::fs::write(&file, text).expect("a file");
    let table =
        table("labelled", &["compare", file.to_str().expect("a path"), "--set", SHORT, "--seeds", "1"]);
    assert_eq!(table.texts("candidate"), ["'=1+1", "a, \"b\""]);
    assert_eq!((table.texts("faults_setting")[0], table.texts("faults")[0]), ("[]", "0"));
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn a_search_for_metastability_lists_its_triggers() {
    let ranges =
        ["--load", "clients[0].load.Open.rate=4/s,8/s", "--duration", "faults[0].lasts.Fixed=50ms..3s"];
    let search = ["metastable", "raft/retry-storm", "--seeds", "1", "--tolerance", "100%"];
    let table = table("metastable", &[&search[..], &ranges].concat());
    assert_eq!(table.numbers("clients_0_load_open_rate_per_s")[..3], [4.0, 8.0, 4.0]);
    assert_eq!(table.numbers("faults_0_duration_fixed_ms")[..3], [0.0, 0.0, 3000.0]);
    assert_eq!(table.numbers("faults")[..3], [0.0, 0.0, 1.0]);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn a_hunt_and_its_merged_shards_list_every_run() {
    let hunt = ["hunt", "quorum/r1w1-stale", "--set", "run.duration=1s", "--runs", "96", "--json"];
    let dir = folder("runs-table/hunt");
    let shards = ["0/2", "1/2"].map(|shard| {
        let part = dir.join(&shard[..1]);
        into(&part, &[&hunt[..], &["--shard", shard]].concat());
        part.display().to_string()
    });
    for (name, arguments) in [("whole", &hunt[..]), ("merged", &["merge", &shards[0], &shards[1], "--json"])]
    {
        let output = into(&dir.join(name), arguments);
        let table = Table::read(&dir.join(name).join("runs.csv"));
        assert_eq!(table.numbers("run"), (1..=96).map(f64::from).collect::<Vec<_>>());
        let verdicts = table.texts("verdict");
        let (found, first) =
            (json(&output), verdicts.iter().position(|verdict| *verdict == "fail").expect("a failure"));
        let failure = &found["failures"][0];
        assert_eq!(failure["first"], first + 1, "{}", out(&output));
        assert_eq!(failure["check"], table.texts("failed_checks")[first]);
        assert_eq!(table.texts("strategy")[..2], ["seeds", "chaos"]);
    }
}

#[test]
fn an_edited_table_stays_and_stops_the_command_before_its_first_run() {
    for (name, command, other) in [
        ("runs.csv", &["explore", "--seeds", "2"][..], "explore.json"),
        ("timeseries.csv", &["run"], "report.html"),
    ] {
        let (dir, arguments) =
            (folder(&format!("runs-table/{name}")), [command, &["solo/restart", "--set", SHORT]].concat());
        assert_eq!([code(&into(&dir, &arguments)), code(&into(&dir, &arguments))], [0, 0], "its own {name}");
        std::fs::write(dir.join(name), "time_s,seed,verdict\n").expect("written");
        std::fs::remove_file(dir.join(other)).expect("removed");
        let output = into(&dir, &arguments);
        assert!(
            code(&output) == 2 && err(&output).contains(&format!("{name}: this file has been edited")),
            "{}",
            err(&output)
        );
        assert_eq!(std::fs::read_to_string(dir.join(name)).expect("text"), "time_s,seed,verdict\n");
        assert!(!dir.join(other).exists());
    }
}
