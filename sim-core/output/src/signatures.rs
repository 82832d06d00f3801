//! Recognises outputs that have no checksum, such as those of earlier releases, by text that every release has written.

use std::fs::File;
use std::io::{self, Read};
use std::path::Path;

use crate::seal;

/// Number of bytes that are searched. It is large because a long title can come first.
const HEAD_BYTES: u64 = 1 << 16;

/// The files of a folder, each with its signature.
const IN_FOLDER: [(&str, &str); 25] = [
    ("advise.json", "\"candidates\""),
    ("capacity.json", "\"days\""),
    ("compare.json", "\"baseline\""),
    ("edges.csv", "window_end_s,node,from,to"),
    ("engine.js", ENGINE),
    ("explore.json", "\"as_expected\""),
    ("goodput.csv", "from_s,offered_per_s"),
    ("history.edn", "squall-history"),
    ("history.jsonl", "squall-history"),
    ("hyperqueue.toml", JOB),
    ("kubernetes.yaml", JOB),
    ("metastable.json", "\"conclusions\""),
    ("record.json", "{\"schema\":1,\"record\":"),
    ("report.html", "· Squall</title>"),
    ("run.capsule", CAPSULE),
    ("runs.csv", "seed,verdict,failed_checks"),
    ("services.csv", "window_end_s,node,service"),
    ("shard.json", "\"part\""),
    ("shard.sh", "# Runs shard $1 of "),
    ("slurm.sh", JOB),
    ("squall-crash.core", "\x7fELF"),
    ("sweep.json", "\"best\""),
    ("timeseries.csv", TIMESERIES),
    ("traces.csv", "trace,span,parent"),
    ("validate.json", "{\n  \"agrees\": "),
];

/// The results that state their version, perhaps at their end.
const VERSIONED: [&str; 6] =
    ["advise.json", "capacity.json", "compare.json", "explore.json", "metastable.json", "sweep.json"];

const CAPSULE: &str = " replay THIS-FILE";
const CHART: &str = "<svg xmlns=\"http://www.w3.org/2000/svg\" width=\"";
const ENGINE: &str = "globalThis.squallEngine = ";
const JOB: &str = "# Submit it in this folder: ";
const TIMESERIES: &str = "time_s,offered_per_s,ok_per_s";

/// Returns the start of a file as text.
pub(crate) fn head(path: &Path) -> io::Result<String> {
    let mut bytes = Vec::new();
    // Opening a named pipe would wait.
    if path.is_file() {
        File::open(path)?.take(HEAD_BYTES).read_to_end(&mut bytes)?;
    }
    Ok(String::from_utf8_lossy(&bytes).replace("\r\n", "\n"))
}

pub(crate) fn is_trace(head: &str) -> bool {
    head.starts_with("{\"overrides\":")
        || head.starts_with('{') && head.contains("\"what\":\"boot\",\"peer\":")
}

pub(crate) fn is_export(head: &str) -> bool {
    let starts =
        ["# HELP squall_", "# TYPE squall_", ";; squall-history", "id,cause,time_s,who,what", TIMESERIES];
    let is_event = |line: &str| line.split_once(" s ").is_some_and(|(start, _)| ends_with_time(start));
    let is_perfetto = head.starts_with("{\"displayTimeUnit\":\"ns\",\"otherData\":{\"run\":");
    let is_otlp = head.contains("\"resourceSpans\"") && head.contains("\"squall.scenario\"");
    let is_itf = head.contains("\"format\": \"ITF\"") && head.contains(", seed ");
    let is_shiviz = head.lines().next().is_some_and(is_event)
        && head.lines().nth(1).is_some_and(|line| line.contains(" {\""));
    let is_mermaid = head.starts_with("sequenceDiagram\n  participant ")
        && head.lines().any(|line| is_event(line) || line.contains(", attempt 1)"));
    starts.iter().any(|start| head.starts_with(start))
        || [is_perfetto, is_otlp, is_itf, is_shiviz, is_mermaid].contains(&true)
}

/// Other tools give each test its time.
pub(crate) fn is_junit(head: &str) -> bool {
    head.starts_with("<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<testsuites tests=\"")
        && head.lines().all(|line| !line.split('>').next().is_some_and(|tag| tag.contains(" time=\"")))
}

pub(crate) fn is_markdown(text: &str) -> bool {
    text.starts_with("## ") && text.contains(". Each candidate runs the same seeds.")
}

/// A regression file has another first line.
pub(crate) fn is_capsule(text: &str) -> bool {
    let mut lines = text.lines();
    lines.next().is_some_and(|line| line.ends_with(CAPSULE))
        && lines.next() == Some("Capsule(")
        && lines.all(|line| line != "Capsule(" && !is_comment(line))
}

pub(crate) fn is_scenario_of_test(text: &str) -> bool {
    let is_description = |line: &str| {
        line.contains("Maelstrom") && line.contains("s ") && line.contains(" workload")
            || line.contains("Clients ask every node whether it leads")
    };
    text.lines().take(2).any(is_description) && !text.lines().any(is_comment)
}

pub(crate) fn is_schema(text: &str) -> bool {
    let schema: serde_json::Value = serde_json::from_str(text).unwrap_or_default();
    schema["title"].as_str().is_some_and(|title| title.starts_with("Squall "))
}

/// Returns whether the file `name` in a folder without a ledger is an output. Its subfolders are those of a run.
pub(crate) fn is_in_folder(dir: &Path, name: &str) -> bool {
    let text = || head(&dir.join(name)).unwrap_or_default();
    match Vec::from_iter(name.split('/'))[..] {
        ["node-logs", log] => {
            let is_logged = |line: &str| line.split_whitespace().next().is_some_and(ends_with_time);
            log.ends_with(".log") && text().lines().next().is_none_or(is_logged)
        }
        ["servers", "README.txt" | "report.json"]
        | ["servers", _, "log"]
        | ["servers", _, "disk" | "disk-after-power-loss", _, ..] => head(&dir.join("servers/README.txt"))
            .is_ok_and(|text| text.starts_with("A run of real servers under Squall")),
        [chart] if chart.ends_with(".svg") => {
            let text = text();
            text.starts_with(CHART) && text.lines().next().is_some_and(|tag| tag.contains("-desc\""))
        }
        [table] if table.starts_with("objective") && table.ends_with(".csv") => {
            text().contains("from_s,operations,missed")
        }
        [scenario] if scenario.ends_with(".ron") => seal::is_intact("advise", &text()) == Some(true),
        [result] if VERSIONED.contains(&result) && !has_schema(&dir.join(name)) => false,
        _ => IN_FOLDER.iter().any(|(file, signature)| *file == name && text().contains(signature)),
    }
}

fn has_schema(path: &Path) -> bool {
    let text = path.is_file().then(|| std::fs::read_to_string(path).ok()).flatten().unwrap_or_default();
    serde_json::from_str::<serde_json::Value>(&text).is_ok_and(|result| result["schema"] == 1)
}

fn is_comment(line: &str) -> bool {
    line.trim_start().starts_with(['#', '/'])
}

/// Squall writes seconds with six decimals.
fn ends_with_time(text: &str) -> bool {
    text.rsplit_once('.')
        .is_some_and(|(_, part)| part.len() == 6 && part.bytes().all(|byte| byte.is_ascii_digit()))
}
