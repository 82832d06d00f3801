//! Tests `squall cluster` against a fake Slurm that runs array tasks sequentially on this machine.
//! `cargo xtask cluster` uses a real scheduler.

#![cfg(unix)]

use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use std::process::{Command, Output};

use crate::common::{code, err, folder, json, squall};

/// A fake `sbatch` that runs every task of the array, and runs the second task twice.
const SBATCH: &str = r#"#!/bin/sh
last=$(sed -n 's/^#SBATCH --array=0-//p' slurm.sh)
(for task in $(seq 0 "$last") 1; do
  [ -e ../cancelled ] || SLURM_ARRAY_TASK_ID=$task sh slurm.sh > "logs/$task.txt" 2>&1
done; rm ../running) > /dev/null 2>&1 &
touch ../running
echo "7;cluster"
"#;

/// Installs the fake Slurm commands in `home` and runs `squall` there with `words`.
fn typed(home: &Path, words: &[&str]) -> Output {
    for (name, text) in [
        ("sbatch", SBATCH),
        ("squeue", "#!/bin/sh\n[ ! -e running ] || echo 7\n"),
        ("scancel", "#!/bin/sh\n[ \"$1\" = 7 ] && touch cancelled\n"),
    ] {
        let path = home.join("bin").join(name);
        std::fs::create_dir_all(home.join("bin")).expect("a folder");
        std::fs::write(&path, text).expect("written");
        std::fs::set_permissions(&path, PermissionsExt::from_mode(0o755)).expect("permitted");
    }
    let path = format!(
        "{}:{}",
        home.join("bin").display(),
        std::env::var_os("PATH").unwrap_or_default().to_string_lossy()
    );
    let squall = env!("CARGO_BIN_EXE_squall");
    Command::new(squall).args(words).current_dir(home).env("PATH", path).output().expect("squall runs")
}

const SHORT: [&str; 4] = ["--set", "run.duration=300ms", "--set", "clients[0].count=2"];

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn the_result_is_that_of_one_machine() {
    for (name, words) in [
        ("explore", vec!["explore", "solo/restart", "--seeds", "7"]),
        ("compare", vec!["compare", "solo/restart", "--vary", "cluster.nodes=1,2", "--seeds", "4"]),
    ] {
        let (home, words) = (folder(&format!("cluster-{name}")), [words, SHORT.to_vec()].concat());
        let cluster = typed(&home, &[&["cluster", "--on", "slurm", "--shards", "3"][..], &words].concat());
        let alone = typed(&home, &[&words[..], &["--out", "alone"]].concat());
        assert_eq!(code(&cluster), code(&alone), "{}", err(&cluster));
        let lines = |output: &Output| -> Vec<String> {
            let text = String::from_utf8_lossy(&output.stdout).into_owned();
            text.lines().filter(|line| !line.starts_with("Written")).map(str::to_string).collect()
        };
        assert_eq!(lines(&cluster), lines(&alone));
        for file in std::fs::read_dir(home.join("alone")).expect("a folder").flatten() {
            let merged = std::fs::read(home.join("squall-cluster/result").join(file.file_name()));
            assert_eq!(merged.ok(), std::fs::read(file.path()).ok(), "{name}: {:?}", file.file_name());
        }
        let again = typed(&home, &[&["cluster", "--on", "slurm", "--shards", "3"][..], &words].concat());
        assert!(err(&again).contains("all shards in squall-cluster have ended"), "{}", err(&again));
        let report = typed(&home, &["cluster", "report", "squall-cluster", "--out", "fleet"]);
        assert_eq!(code(&report), 0, "{}", err(&report));
        let page = std::fs::read_to_string(home.join("fleet/report.html")).expect("a page");
        assert!(page.contains("no failure") && page.contains("on 1 day"), "{page}");
    }
}

/// Simulates a cluster's job schedule using measured startup times.
#[test]
fn eight_times_the_workers_finish_six_times_as_soon() {
    let until = |workers: u32| {
        let workers = format!("model.Service.services.workers.workers={workers}");
        let found = json(&squall(&["run", "service/seeds-on-workers", "--json", "--set", &workers]));
        assert_eq!(found["metrics"]["availability"], 1.0);
        found["metrics"]["latency_ms_max"].as_f64().expect("a number")
    };
    assert!(until(8) >= 6.0 * until(64));
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn a_hunt_has_its_failures_in_the_result_and_on_the_page() {
    let home = folder("cluster-hunt");
    let words = ["hunt", "quorum/r1w1-stale", "--runs", "96", "--set", "run.duration=1s"];
    let cluster = typed(&home, &[&["cluster", "--on", "slurm", "--shards", "2"][..], &words].concat());
    let text = String::from_utf8_lossy(&cluster.stdout).into_owned();
    assert!(code(&cluster) == 1 && text.contains("96 runs, 1 kind of failure"), "{text}{}", err(&cluster));
    assert!(home.join("squall-cluster/result/stale-read.capsule").exists());
    assert_eq!(code(&typed(&home, &["cluster", "report", ".", "--out", "fleet"])), 0);
    let page = std::fs::read_to_string(home.join("fleet/report.html")).expect("a page");
    assert!(page.contains("1 cause of failure") && page.contains("failures/1/report.html"), "{page}");
    assert!(home.join("fleet/failures/1/report.html").exists());
}

#[test]
fn a_changed_scenario_is_another_job() {
    let home = folder("cluster-changed");
    let file = home.join("mine.ron");
    let text = String::from_utf8(squall(&["show", "solo/restart"]).stdout).expect("text");
    std::fs::write(&file, &text).expect("written");
    let words =
        ["cluster", "--on", "slurm", "--shards", "2", "explore", "mine.ron", "--seeds", "4", "--json"];
    let first = typed(&home, &words);
    assert_eq!(json(&first)["runs"], 4, "{}", err(&first));
    std::fs::write(&file, text.replacen("nodes: 1", "nodes: 2", 1)).expect("written");
    let second = typed(&home, &words);
    assert!(code(&second) == 2 && err(&second).contains("has changed since"), "{}", err(&second));
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn enough_failures_end_a_job() {
    let home = folder("cluster-enough");
    let words = ["--stop-after", "1", "explore", "quorum/r1w1-stale", "--seeds", "400"];
    let cluster = typed(&home, &[&["cluster", "--on", "slurm", "--shards", "100"][..], &words].concat());
    let text = String::from_utf8_lossy(&cluster.stdout).into_owned();
    assert!(err(&cluster).contains("distinct failures are known; cancelling the rest"), "{}", err(&cluster));
    assert!(code(&cluster) == 1 && text.contains("stopped early"), "{text}");
}

/// The job file must match HyperQueue's `JobDef`, in which `array` is a single table and `array.request` is a list.
#[test]
fn hyperqueue_gets_one_array() {
    let home = folder("cluster-hyperqueue");
    let output = typed(
        &home,
        &["cluster", "--on", "hyperqueue", "--write", "--shards", "2", "explore", "solo/restart"],
    );
    assert_eq!(code(&output), 0, "{}", err(&output));
    let text = std::fs::read_to_string(home.join("squall-cluster/hyperqueue.toml")).expect("a job file");
    let tables: Vec<&str> = text.lines().filter(|line| line.starts_with('[')).collect();
    assert_eq!(tables, ["[array]", "[[array.request]]"]);
    assert!(text.contains("ids = \"0-1\""), "{text}");
}

#[test]
fn slurm_takes_partition_account_and_time() {
    let home = folder("cluster-slurm-options");
    for (time, written) in [("90min", "90"), ("10s", "1"), ("45", "45"), ("1-12:00:00", "1-12:00:00")] {
        let options = ["--partition", "short,long", "--account", "physics", "--time", time];
        let output =
            typed(&home, &[&["cluster", "--write"][..], &options, &["explore", "solo/restart"]].concat());
        assert_eq!(code(&output), 0, "{}", err(&output));
        let text = std::fs::read_to_string(home.join("squall-cluster/slurm.sh")).expect("a job file");
        let lines =
            format!("#SBATCH --partition=short,long\n#SBATCH --account=physics\n#SBATCH --time={written}\n");
        assert!(text.contains(&lines), "{text}");
    }
}

/// Each argument and each path reaches the shard unchanged, also under dash.
#[test]
fn a_shard_script_runs_under_sh() {
    let home = folder("cluster-quoting");
    let faults = "faults=[ // it's \"$HOME\" \\ `x`\r\n\t(when: At(\"100ms\"), fault: Restart)]";
    let words = [&["explore", "solo/restart", "--seeds", "2", "--set", faults][..], &SHORT].concat();
    let alone = json(&typed(&home, &[&words[..], &["--json"]].concat()));
    for dir in ["it's a\n$job", "-job", "."] {
        let option = format!("--out={dir}");
        let cluster =
            [&["cluster", "--on", "slurm", "--write", "--shards", "1", &option][..], &words].concat();
        assert_eq!(code(&typed(&home, &cluster)), 0);
        let script = home.join(dir).join("shard.sh");
        assert!(!std::fs::read_to_string(&script).expect("a script").contains("$'"), "dash has no $'…'");
        for index in ["0", "1"] {
            let shard = Command::new("sh").arg(&script).arg(index).output().expect("sh runs");
            assert_eq!(code(&shard), 0, "{dir}: {}", err(&shard));
        }
        let merged = json(&typed(&home, &[&cluster[..], &["--json"]].concat()));
        assert_eq!((&merged["runs"], &merged["fingerprint"]), (&2.into(), &alone["fingerprint"]), "{dir}");
    }
}

#[test]
fn what_is_wrong_is_told_before_anything_is_submitted() {
    let home = folder("cluster-wrong");
    for (words, says) in [
        (&["explore", "raft/helthy"][..], "did you mean"),
        (&["explore", "raft/healthy", "--shard", "0/2"], "cannot be used multiple times"),
        (&["explore", "raft/healthy", "--seed", "2"], "--seeds"),
        (&["explore", "raft/healthy", "--jobs", "2"], "--cpus sets the jobs"),
        (
            &["--stop-after", "2", "compare", "solo/restart", "--vary", "cluster.nodes=1,2"],
            "requires explore",
        ),
        (&["--time", "soon", "explore", "raft/healthy"], "such as 90min"),
        (&["--partition", "a\nb", "explore", "raft/healthy"], "without spaces"),
        (&["--namespace", "tests", "explore", "raft/healthy"], "--namespace requires --on kubernetes"),
        (&["report", ".", "--out", "fleet"], "no finished job"),
    ] {
        let output = typed(&home, &[&["cluster", "--on", "slurm"][..], words].concat());
        assert!(code(&output) == 2 && err(&output).contains(says), "{words:?}: {}", err(&output));
        assert!(!home.join("squall-cluster").exists(), "{words:?}");
    }
    let write = ["cluster", "--on", "kubernetes", "--write", "--out", "jobs/a b", "explore", "raft/healthy"];
    let output = typed(&home, &write);
    assert!(code(&output) == 0 && err(&output).contains("kubectl create"), "{}", err(&output));
    let script = std::fs::read_to_string(home.join("jobs/a b/shard.sh")).expect("a script");
    assert!(
        script.contains("cd ../.. ") && script.contains("--out 'jobs/a b'/shards/\"$shard\""),
        "{script}"
    );
    let other =
        typed(&home, &["cluster", "--write", "--on", "slurm", "--out", "jobs/a b", "explore", "cap/raft"]);
    assert!(code(&other) == 2 && err(&other).contains("holds another job"), "{}", err(&other));
}
