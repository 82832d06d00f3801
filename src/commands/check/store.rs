//! Reads a test's settings from its store, the directory in which Jepsen or Maelstrom saved the history.
//!
//! A store's path is `store/NAME/TIME/`. Its jepsen.log begins with the test's options, one top-level key per line. The
//! keys in results.edn identify the checker. Squall does not read the binary test.jepsen.

use std::fs::File;
use std::io::Read as _;
use std::path::{Path, PathBuf};

use checks::query::MAELSTROM_WORKLOADS;

use crate::out_dir::{HISTORY_EDN, HISTORY_JSON};

/// History file names in a store, in order of preference. history.txt omits times and marks.
const HISTORIES: [&str; 4] = [HISTORY_EDN, "history.edn.gz", HISTORY_JSON, "history.txt"];

/// Maximum bytes read from jepsen.log and results.edn.
const HEAD_BYTES: u64 = 1 << 20;

/// Keys in results.edn that identify a Jepsen checker, each with the equivalent Squall model.
const RESULT_KEYS: [(&str, &str); 6] = [
    (":final-reads", "pn-counter"),
    (":stable-count", "set-full"),
    (":bad-error-types", "kafka"),
    (":reads [[", "counter-bounds"),
    (":early-read-count", "long-fork"),
    ("knossos.model.MultiRegister", "multi-register"),
];

/// Common Jepsen workload names, each with the equivalent Squall model.
const JEPSEN_WORKLOADS: [(&str, &str); 4] =
    [("bank", "bank"), ("counter", "counter-bounds"), ("long-fork", "long-fork"), ("set", "set-full")];

/// Test settings found in a Jepsen or Maelstrom store.
#[derive(Debug, Default)]
pub struct Store {
    /// Models that the store suggests, the most reliable first, each with its source.
    pub models: Vec<(&'static str, &'static str)>,
    /// The test's `:consistency-models` option, for transactions.
    pub consistency: Vec<String>,
    /// The bank workload's total balance.
    pub total: Option<i64>,
    /// Whether the bank workload allows negative balances.
    pub allows_negative: bool,
}

impl Store {
    /// Reads the store that contains a history file. Returns an empty `Store` unless the file has a standard name, such
    /// as history.edn.
    pub fn of(history: &Path) -> Store {
        let Ok(path) = history.canonicalize() else { return Store::default() };
        let is_stored =
            path.file_name().is_some_and(|name| HISTORIES.iter().any(|candidate| name == *candidate));
        let Some(folder) = path.parent().filter(|_| is_stored) else { return Store::default() };
        let (log, results) = (head(&folder.join("jepsen.log")), head(&folder.join("results.edn")));
        let options = test_options(&log);
        let option = |key: &str| {
            options.iter().find(|(candidate, _)| *candidate == key).map(|(_, value)| value.as_str())
        };
        let logged =
            [":workload", ":name"].into_iter().filter_map(|key| model_of(tokens(option(key)?).next()?));
        let names = folder.ancestors().take(2).filter_map(|folder| folder.file_name()?.to_str());
        let named = names.filter_map(maelstrom_workload);
        let checked = RESULT_KEYS.iter().filter(|(key, _)| results.contains(key));
        Store {
            models: logged
                .map(|model| (model, "jepsen.log"))
                .chain(named.map(|model| (model, "the folder's name")))
                .chain(checked.map(|(_, model)| (*model, "results.edn")))
                .collect(),
            consistency: option(":consistency-models").map_or_else(Vec::new, |models| {
                tokens(models).filter(|word| *word != "nil").map(str::to_owned).collect()
            }),
            total: option(":total-amount").and_then(|total| tokens(total).next()?.parse().ok()),
            allows_negative: option(":negative-balances?").is_some_and(|value| value.starts_with("true")),
        }
    }
}

/// Returns the history file in the folder `path` or its `latest` subfolder, and those beside it with names such as
/// `history-2.edn`. Returns `path` unchanged if there is none.
pub fn histories_of(path: &Path) -> Vec<PathBuf> {
    let folders = [path.to_path_buf(), path.join("latest")];
    let mut files = folders.iter().flat_map(|folder| HISTORIES.map(|name| folder.join(name)));
    let Some(main) = files.find(|file| file.is_file()) else { return vec![path.to_path_buf()] };
    let is_another = |file: &PathBuf| {
        let stem = file.file_stem().unwrap_or_default().to_string_lossy();
        stem.starts_with("history")
            && !stem.contains('.')
            && *file != main
            && file.extension() == main.extension()
    };
    let beside = main.parent().and_then(|folder| folder.read_dir().ok()).into_iter().flatten().flatten();
    let mut others: Vec<PathBuf> = beside.map(|entry| entry.path()).filter(is_another).collect();
    others.sort();
    [vec![main], others].concat()
}

fn maelstrom_workload(name: &str) -> Option<&'static str> {
    MAELSTROM_WORKLOADS.iter().map(|(workload, _)| *workload).find(|workload| *workload == name)
}

fn model_of(workload: &str) -> Option<&'static str> {
    let jepsen = JEPSEN_WORKLOADS.iter().find(|(name, _)| *name == workload).map(|(_, model)| *model);
    jepsen.or_else(|| maelstrom_workload(workload))
}

/// Returns the first `HEAD_BYTES` of a file, or an empty string if it cannot be read.
fn head(path: &Path) -> String {
    let mut bytes = Vec::new();
    let is_read = path.is_file()
        && File::open(path).and_then(|file| file.take(HEAD_BYTES).read_to_end(&mut bytes)).is_ok();
    if is_read { String::from_utf8_lossy(&bytes).into_owned() } else { String::new() }
}

/// Parses the map after "Running test:" in jepsen.log into its top-level keys and their raw values.
fn test_options(log: &str) -> Vec<(&str, String)> {
    let lines = log.lines().skip_while(|line| !line.ends_with("Running test:")).skip(1);
    let mut options: Vec<(&str, String)> = Vec::new();
    for line in lines.take_while(|line| line.starts_with(['{', ' '])) {
        // A value that is too long for its key's line continues on the next lines.
        match (line[1..].starts_with(':'), options.last_mut()) {
            (false, Some((_, value))) => value.push_str(line),
            _ => {
                let (key, value) = line[1..].split_once(' ').unwrap_or((&line[1..], ""));
                options.push((key, value.to_owned()));
            }
        }
    }
    options
}

/// Splits an EDN value into names and numbers.
fn tokens(value: &str) -> impl Iterator<Item = &str> {
    value.split(|c: char| !c.is_ascii_alphanumeric() && !"-+".contains(c)).filter(|word| !word.is_empty())
}
