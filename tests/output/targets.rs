//! Every option that writes: it replaces only its own unedited output, and checks that before the first run.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Output};

use crate::common::{code, err, folder, out, squall};

const SCENARIO: &str = "\
model: {Raft: {}}
cluster: {nodes: 1}
clients: [{count: 1, load: {Open: {rate: 100/s}}, workload: {operations: [[Read, 1], [Write, 1]], keys: 1}, start: 500ms}]
run: {duration: 1s}
checks: [Linearizable]
";
const NODE: &str = r#"#!/bin/sh
while read -r line; do
  case $line in *init*) body='"type":"init_ok"';; *) body='"type":"generate_ok","id":'$((n = n + 1));; esac
  to=${line#*\"src\":}; id=${line#*\"msg_id\":}
  echo "{\"src\":\"n0\",\"dest\":${to%%,*},\"body\":{\"in_reply_to\":${id%%[,\}]*},$body}}"
done
"#;
const SUITE: &str = "tests: [{name: ids, points: 1, options: -w unique-ids --node-count 1 --time-limit 1}]";
const COMPARE: &str = "compare mine.yaml --change nodes=2 --seeds 2 --gate availability>=-50%";
const TEST: &str = "test -w unique-ids --bin ./node --node-count 1 --time-limit 1";

/// Each command without its last word, which is `target`; and the file that it writes, within that if it is a folder.
fn writers() -> Vec<(String, &'static str)> {
    let mut all = vec![
        ("run mine.yaml --trace".into(), ""),
        ("run mine.yaml --out".into(), "timeseries.csv"),
        ("run mine.yaml --slides --out".into(), "slides/timeline-dark.svg"),
        ("play mine.yaml --no-open --out".into(), "run.capsule"),
        ("export mine.yaml --format mermaid --out".into(), ""),
        ("explore mine.yaml --seeds 2 --out".into(), "runs.csv"),
        ("explore mine.yaml --seeds 2 --shard 0/2 --out".into(), "shard.json"),
        ("sweep mine.yaml --vary nodes=1,2 --seeds 2 --metric availability --out".into(), "curve.svg"),
        ("hunt mine.yaml --runs 1 --keep-settings --by seeds --out".into(), "runs.csv"),
        ("cluster --on slurm --write explore mine.yaml --out".into(), "slurm.sh"),
        (format!("{COMPARE} --out"), "report.html"),
        (format!("{COMPARE} --markdown"), ""),
        (format!("{COMPARE} --junit"), ""),
        (format!("{TEST} --write-scenario"), ""),
        (format!("{TEST} --out"), "node-logs/n0.log"),
        ("test --suite suite.yaml --bin ./node --junit".into(), ""),
    ];
    if !cfg!(debug_assertions) {
        all.extend(LONG.map(|(command, file)| (command.into(), file)));
    }
    all
}

const LONG: [(&str, &str); 7] = [
    ("shrink raft/local-reads --out", ""),
    ("check inversion.edn --model register --out", "inversion-witness.svg"),
    ("merge part-0 part-1 --out", "explore.json"),
    ("capacity service/m-m-1 --healthy --seeds 1 --require latency_ms_p99<=2s --out", "capacity.json"),
    ("validate shop.yaml --against traces.jsonl.gz --seeds 1 --out", "validate.json"),
    ("advise needs.ron --seeds 1 --out", "advise.json"),
    (
        "metastable raft/retry-storm --load clients[0].load.Open.rate=4/s..8/s:2 --duration \
         faults[0].lasts.Fixed=50ms..100ms --seeds 1 --out",
        "metastable.json",
    ),
];

struct Home(PathBuf);

impl Home {
    fn new(name: &str) -> Home {
        let home = Home(folder(&format!("targets/{name}")));
        for (file, text) in [("mine.yaml", SCENARIO), ("node", NODE), ("suite.yaml", SUITE)] {
            fs::write(home.0.join(file), text).expect("a file");
        }
        let mode = std::os::unix::fs::PermissionsExt::from_mode(0o755);
        fs::set_permissions(home.0.join("node"), mode).expect("a mode");
        home
    }

    fn command(&self, line: &str) -> Command {
        let mut command = Command::new(env!("CARGO_BIN_EXE_squall"));
        command.args(line.split(' ')).current_dir(&self.0).env("NO_COLOR", "1");
        command
    }

    fn squall(&self, line: &str) -> Output {
        self.command(line).output().expect("squall runs")
    }

    fn read(&self, name: impl AsRef<Path>) -> String {
        fs::read_to_string(self.0.join(name)).expect("a file")
    }

    /// Asserts that a command is refused, and that the file stays.
    #[track_caller]
    fn refuses(&self, line: &str, file: impl AsRef<Path>, reason: &str) -> Output {
        let (before, output) = (self.read(&file), self.squall(line));
        assert!(code(&output) == 2 && err(&output).contains(reason), "{line}: {}", err(&output));
        assert_eq!(self.read(file), before, "{line}");
        output
    }
}

/// Returns whether the files of the tests have extended attributes.
fn has_attributes(home: &Home) -> bool {
    let probe = home.0.join("probe");
    let target = || output::Target::check(&probe, output::Kind::Trace);
    target().and_then(|target| target.write("no trace")).is_ok() && target().is_ok()
}

#[test]
fn an_option_replaces_its_own_output_and_nothing_that_a_person_wrote() {
    let home = Home::new("all");
    if !cfg!(debug_assertions) {
        fs::write(home.0.join("inversion.edn"), include_str!("../../book/src/histories/inversion.edn"))
            .expect("a file");
        fs::write(home.0.join("needs.ron"), squall(&["advise"]).stdout).expect("a file");
        let traces = concat!(env!("CARGO_MANIFEST_DIR"), "/tools/validation/traces/quote.jsonl.gz");
        fs::copy(traces, home.0.join("traces.jsonl.gz")).expect("a file");
        home.squall("import traces.jsonl.gz --out shop.yaml");
        (0..2).for_each(|part| {
            drop(home.squall(&format!("explore mine.yaml --seeds 2 --shard {part}/2 --out part-{part}")))
        });
    }
    for (number, (command, name)) in writers().into_iter().enumerate() {
        let line = match command.split_once(" explore ") {
            Some((cluster, rest)) => {
                format!("{cluster} --out {number} explore {}", rest.trim_end_matches(" --out"))
            }
            None => format!("{command} {number}"),
        };
        let file = PathBuf::from(format!("{number}/{name}").trim_end_matches('/'));
        let path = home.0.join(&file);
        fs::create_dir_all(path.parent().expect("a folder")).expect("a folder");
        fs::write(&path, "my notes\n").expect("a file");
        let refused = home.refuses(&line, &file, "did not write this file");
        // The names of `check` depend on its verdicts.
        assert!(out(&refused).is_empty() || line.starts_with("check"), "{line} has run");
        fs::write(&path, "").expect("a file");
        for _ in 0..2 {
            let output = home.squall(&line);
            assert!(code(&output) < 2, "{line}: {}", err(&output));
        }
        assert!(!home.read(&file).is_empty() || name.ends_with(".log"), "{line}");
        fs::write(&path, home.read(&file) + "my notes\n").expect("a file");
        if !name.is_empty() || has_attributes(&home) {
            home.refuses(&line, &file, "has been edited");
        }
    }
}

/// `import`, `new` and `play --site` have tests of their own.
#[test]
fn the_table_has_every_option_that_names_an_output() {
    let mut missing = BTreeSet::new();
    let lines =
        Vec::from_iter(writers().into_iter().map(|(line, _)| line).chain(LONG.map(|(line, _)| line.into())));
    let help = out(&squall(&["--help"]));
    let commands =
        help.lines().filter_map(|line| line.strip_prefix("  ")?.split_once("  ")).map(|(name, _)| name);
    for command in
        commands.filter(|name| name.chars().all(char::is_lowercase) && !["", "help"].contains(name))
    {
        for line in out(&squall(&[command, "-h"])).lines().filter(|line| line.trim_start().starts_with('-')) {
            let option = line.split_whitespace().find(|word| word.starts_with("--")).unwrap_or_default();
            let writes = line.contains(" <DIR>") || line.contains(" <FILE>") && line.contains("Write ");
            if writes && !lines.iter().any(|own| own.starts_with(command) && own.ends_with(option)) {
                missing.insert(format!("{command} {option}"));
            }
        }
    }
    assert_eq!(Vec::from_iter(missing), ["import --out", "play --site"]);
}

#[test]
fn no_output_replaces_an_input() {
    let home = Home::new("inputs");
    for command in
        ["run mine.yaml --trace", "export mine.yaml --format csv -o", &format!("{COMPARE} --markdown")]
    {
        home.refuses(&format!("{command} ./mine.yaml"), "mine.yaml", "is an input");
    }
    home.refuses(&format!("{TEST} --write-scenario node"), "node", "is an input");
    assert_eq!(code(&home.squall("run mine.yaml --out out")), 0);
    home.refuses("run out/run.capsule --seed 2 --out out", "out/run.capsule", "is an input");
    home.refuses("shrink out/run.capsule -o out/run.capsule", "out/run.capsule", "is an input");
    fs::remove_file(home.0.join("out/report.html")).expect("a page");
    assert!(
        code(&home.squall("run out/run.capsule --out out")) == 0 && home.0.join("out/report.html").exists()
    );
}

#[test]
fn a_sweep_keeps_a_copy_of_its_chart() {
    let home = Home::new("copies");
    let sweep = "sweep mine.yaml --vary nodes=1,2 --seeds 2 --metric availability --out out";
    home.squall(sweep);
    let copies = ["out/curve-1.svg", "out/curve-2.svg"].map(|name| home.0.join(name));
    copies
        .iter()
        .try_for_each(|copy| fs::copy(home.0.join("out/curve.svg"), copy).map(drop))
        .expect("copies");
    assert!(code(&home.squall(sweep)) == 0 && copies.iter().all(|copy| copy.exists()));
}

#[test]
fn a_summary_of_ci_and_a_redirected_stream_keep_their_text() {
    let home = Home::new("appended");
    fs::write(home.0.join("summary"), "# My step\n").expect("a file");
    let output =
        home.command(&format!("{COMPARE} --markdown summary")).env("GITHUB_STEP_SUMMARY", "summary").output();
    assert!(code(&output.expect("squall runs")) < 2 && home.read("summary").starts_with("# My step\n## "));
    let log = fs::File::create(home.0.join("log")).expect("a file");
    home.command("run mine.yaml --trace /dev/stdout").stdout(log).output().expect("squall runs");
    assert!(home.read("log").starts_with("{\"overrides\"") && home.read("log").contains("PASS"));
}

#[test]
fn an_edited_scenario_in_the_store_stays() {
    let home = Home::new("store");
    let name = |output: Output| {
        err(&output).split_whitespace().find(|word| word.starts_with("store/")).map(String::from)
    };
    let first = name(home.squall(TEST)).expect("a scenario");
    fs::write(home.0.join(&first), "// mine").expect("a file");
    assert_eq!(name(home.squall(TEST)), Some(first.replace(".ron", "-2.ron")));
    assert_eq!(home.read(first), "// mine");
}
