//! The JSON Lines format of the run log. Each line has a finished run's scenario hash, build, seed and result.
//!
//! A log may contain runs of several scenarios and builds. Only runs of the current build are reused. All other lines
//! are preserved unchanged.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use super::seeds::Seeds;
use crate::format::build_id::build;

/// The fields that identify the run on a log line.
#[derive(Deserialize)]
struct LineHeader {
    scenario: String,
    version: String,
    seed: u64,
}

/// A complete log line, for serialization.
#[derive(Serialize)]
struct Line<'a, T> {
    scenario: &'a str,
    version: &'a str,
    seed: u64,
    #[serde(flatten)]
    run: &'a T,
}

/// Serializes a run as a log line, including the newline. `hash` is the scenario's hash.
pub(super) fn line<T: Serialize>(hash: &str, seed: u64, run: &T) -> String {
    // Serializing strings and finite numbers cannot fail.
    let text =
        serde_json::to_string(&Line { scenario: hash, version: build(), seed, run }).unwrap_or_default();
    text + "\n"
}

/// Selects which builds' runs to read from a log.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Builds {
    /// Only the current build.
    This,
    /// All builds. If several have the same run, the current build wins.
    All,
}

/// The contents of a run log, indexed by scenario and seed.
#[derive(Debug, Default)]
pub struct Lines {
    text: Vec<u8>,
    /// Byte range of each run's line, by scenario hash and seed.
    ranges: BTreeMap<String, BTreeMap<u64, Range<usize>>>,
    others: u64,
}

impl Lines {
    /// Indexes the contents of a log.
    #[must_use]
    pub fn parse(text: Vec<u8>, builds: Builds) -> Lines {
        let mut lines = Lines { text, ..Lines::default() };
        let mut current: Vec<(LineHeader, Range<usize>)> = Vec::new();
        for (range, head) in heads(&lines.text) {
            match head {
                Some(head) if head.version == build() => current.push((head, range)),
                Some(head) if builds == Builds::All => {
                    lines.ranges.entry(head.scenario).or_default().insert(head.seed, range);
                }
                _ => lines.others += 1,
            }
        }
        for (head, range) in current {
            lines.ranges.entry(head.scenario).or_default().insert(head.seed, range);
        }
        lines
    }

    pub(super) fn text(&self) -> &[u8] {
        &self.text
    }

    /// Deserializes a run. Returns `None` if its line is missing or invalid.
    #[must_use]
    pub fn get<T: DeserializeOwned>(&self, hash: &str, seed: u64) -> Option<T> {
        serde_json::from_slice(self.line(hash, seed)?).ok()
    }

    /// Returns the byte offset of a run's line.
    #[must_use]
    pub fn offset_of(&self, hash: &str, seed: u64) -> Option<usize> {
        Some(self.ranges.get(hash)?.get(&seed)?.start)
    }

    /// Returns the raw line of a run.
    #[must_use]
    pub fn line(&self, hash: &str, seed: u64) -> Option<&[u8]> {
        self.text.get(self.ranges.get(hash)?.get(&seed)?.clone())
    }

    /// Returns the seeds in `seeds` for which the log has a run of the scenario.
    pub fn seeds(&self, hash: &str, seeds: &Seeds) -> impl Iterator<Item = u64> {
        let entries = self.ranges.get(hash).map(|entries| entries.range(seeds.range()));
        entries.into_iter().flatten().map(|(seed, _)| *seed).filter(|seed| seeds.contains(*seed))
    }

    /// Returns the number of runs whose scenario hash satisfies `wanted`, and the number of other lines.
    #[must_use]
    pub fn sizes(&self, wanted: impl Fn(&str) -> bool) -> (u64, u64) {
        let (mut mine, mut others) = (0, self.others);
        for (hash, seeds) in &self.ranges {
            *(if wanted(hash) { &mut mine } else { &mut others }) += seeds.len() as u64;
        }
        (mine, others)
    }

    /// Iterates over the scenario hashes, each with its logged seeds.
    pub fn runs(&self) -> impl Iterator<Item = (&str, impl Iterator<Item = u64>)> {
        self.ranges.iter().map(|(hash, seeds)| (hash.as_str(), seeds.keys().copied()))
    }
}

/// Iterates over a log's lines, yielding each byte range with its header, or `None` if the line is not a run.
fn heads(text: &[u8]) -> impl Iterator<Item = (Range<usize>, Option<LineHeader>)> {
    let mut start = 0;
    text.split_inclusive(|byte| *byte == b'\n').map(move |line| {
        let range = start..start + line.len();
        start = range.end;
        (range, serde_json::from_slice(line).ok())
    })
}

/// Repairs a log after a kill or power loss: drops a torn last line and ensures a final newline. Returns `None` if the
/// text is not a run log.
pub(super) fn repair(text: &[u8]) -> Option<Vec<u8>> {
    // Some file systems fill lost data with zeros.
    let full = text.iter().rposition(|byte| *byte != 0).map_or(0, |last| last + 1);
    let (lines, rest) =
        text[..full].split_at(text[..full].iter().rposition(|b| *b == b'\n').map_or(0, |i| i + 1));
    let mut mended = lines.to_vec();
    let is_torn = serde_json::from_slice::<LineHeader>(rest).is_err() && begins_a_line(rest);
    if !rest.is_empty() && !is_torn {
        mended.extend_from_slice(rest);
        mended.push(b'\n');
    }
    let is_log = mended.is_empty() || heads(&mended).any(|(_, head)| head.is_some());
    is_log.then_some(mended)
}

/// Returns true if `text` could be the start of a line written by [`line()`].
fn begins_a_line(text: &[u8]) -> bool {
    const BEGIN: &[u8] = b"{\"scenario\":\"";
    let both = text.len().min(BEGIN.len());
    text[..both] == BEGIN[..both]
}

/// Returns the log with the runs of this build marked as stale. They stay, as those of another build do.
pub(super) fn retire(text: &[u8]) -> Vec<u8> {
    let [current, stale] = [build(), &format!("{}-stale", build())].map(|id| format!("\"version\":\"{id}\""));
    let mut retired = BTreeSet::new();
    let mut all = Vec::with_capacity(text.len());
    for (range, head) in heads(text) {
        let Some(head) = head.filter(|head| head.version.starts_with(build())) else {
            all.extend_from_slice(&text[range]);
            continue;
        };
        let mut line = String::from_utf8_lossy(&text[range]).into_owned();
        if head.version == build() {
            line = line.replacen(&current, &stale, 1);
        }
        if retired.insert(line.clone()) {
            all.extend(line.into_bytes());
        }
    }
    all
}

/// Returns the log in canonical order. Lines that are not this build's runs come first, in their original order. This
/// build's runs follow, sorted by scenario and seed, without duplicates. The bytes are then the same however often the
/// campaign was interrupted.
pub(super) fn canonicalize(text: &[u8]) -> Vec<u8> {
    let (mut all, mut current) = (Vec::with_capacity(text.len()), BTreeMap::new());
    for (range, head) in heads(text) {
        match head {
            Some(head) if head.version == build() => {
                current.insert((head.scenario, head.seed), range);
            }
            _ => all.extend_from_slice(&text[range]),
        }
    }
    current.into_values().for_each(|range| all.extend_from_slice(&text[range]));
    all
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::{Builds, Lines, Seeds, canonicalize, line, repair};

    fn run(value: f64) -> BTreeMap<String, f64> {
        BTreeMap::from([("value".to_string(), value)])
    }

    #[test]
    fn a_line_reads_back_as_it_was_written() {
        let text =
            [line("a", 3, &run(0.1)), line("b", 1, &run(2.0)), "{\"scenario\":\"a\"\n".into()].concat();
        let lines = Lines::parse(text.into_bytes(), Builds::This);
        assert_eq!(
            lines.get::<BTreeMap<String, serde_json::Value>>("a", 3).expect("it is there")["value"],
            0.1
        );
        assert!(lines.line("a", 1).is_none() && lines.line("c", 3).is_none());
        let seeds = |range| lines.seeds("a", &Seeds::all(range)).collect::<Vec<_>>();
        assert_eq!((seeds(0..9), seeds(0..3)), (vec![3], vec![]));
        assert_eq!(lines.sizes(|hash| hash == "a"), (1, 2));
    }

    #[test]
    fn a_torn_end_is_cut_and_all_else_stays() {
        let (one, two) = (line("a", 1, &run(1.0)), line("a", 2, &run(2.0)));
        let other = "{\"scenario\":\"a\",\"version\":\"0.0.1\",\"seed\":1}\nmy notes\n\n";
        let whole = format!("{other}{one}{two}");
        for length in whole.len() - two.len()..=whole.len() {
            for zeros in [0, 1, 4096] {
                let mut torn = whole.as_bytes()[..length].to_vec();
                torn.extend(vec![0; zeros]);
                let kept = repair(&torn).expect("a log");
                // The last run is complete even without its trailing newline.
                let runs = if length + 1 >= whole.len() { whole.len() } else { whole.len() - two.len() };
                assert_eq!(kept, whole.as_bytes()[..runs], "{length} bytes and {zeros} zeros");
            }
        }
        assert_eq!(repair(b"").as_deref(), Some(b"".as_slice()));
        assert_eq!(repair(&[0; 100]).as_deref(), Some(b"".as_slice()));
        for stranger in ["my notes", "my notes\n", "{\"a\":1}\n", "{\"scenario\":1}\n"] {
            assert_eq!(repair(stranger.as_bytes()), None, "{stranger}");
        }
    }

    #[test]
    fn the_lasting_order_does_not_depend_on_the_order_of_ends() {
        let sorted = [line("a", 2, &run(1.0)), line("a", 10, &run(1.0)), line("b", 1, &run(1.0))];
        let shuffled = [&sorted[2], "x\n", &sorted[1], &sorted[0], "y\n", &sorted[1]].concat();
        let expected = ["x\n", "y\n", &sorted[0], &sorted[1], &sorted[2]].concat();
        assert_eq!(canonicalize(shuffled.as_bytes()), expected.as_bytes());
        assert_eq!(canonicalize(expected.as_bytes()), expected.as_bytes());
    }
}
