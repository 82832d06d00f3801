//! The JSON Lines format of the run log. Each line has a finished run's scenario hash, build, seed and result.
//!
//! A log may contain runs of several scenarios and builds. Only runs of the current build are reused. All other lines
//! are preserved unchanged.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, BufRead, BufReader, Read, SeekFrom, Write};
use std::ops::Range;
use std::sync::{Mutex, PoisonError};

use output::disk::Source;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use super::folder::Folder;
use super::seeds::Seeds;
use crate::format::build_id::build;
use crate::format::error::ScenarioError;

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

/// An open run log, indexed by scenario and seed. Its text stays in the file.
#[derive(Default)]
pub struct Lines {
    source: Option<Mutex<Box<dyn Source>>>,
    index: Index,
}

#[derive(Default)]
pub(super) struct Index {
    /// The lines of each scenario hash, sorted by seed.
    runs: BTreeMap<String, Vec<Position>>,
    /// The number of all other lines, and their bytes. Adjacent lines share a range.
    others: (u64, Vec<Range<u64>>),
    length: u64,
}

/// The line of a run.
#[derive(Clone, Copy)]
struct Position {
    seed: u64,
    start: u64,
    length: u32,
    is_of_this_build: bool,
}

impl Lines {
    /// Indexes the log `name`. Returns `None` if the folder has none.
    ///
    /// # Errors
    /// If the file cannot be read.
    pub fn read(folder: &Folder, name: &str, builds: Builds) -> Result<Option<Lines>, ScenarioError> {
        folder.read_with(name, |source| Lines::of(source, builds))
    }

    /// Indexes a log.
    ///
    /// # Errors
    /// If `source` cannot be read.
    pub fn of(mut source: Box<dyn Source>, builds: Builds) -> io::Result<Lines> {
        let index = Index::of(&mut *source, builds)?;
        Ok(Lines { source: Some(Mutex::new(source)), index })
    }

    /// Deserializes a run. Returns `None` if its line is missing or invalid.
    #[must_use]
    pub fn get<T: DeserializeOwned>(&self, hash: &str, seed: u64) -> Option<T> {
        serde_json::from_slice(&self.line(hash, seed)?).ok()
    }

    /// Returns the byte offset of a run's line.
    #[must_use]
    pub fn offset_of(&self, hash: &str, seed: u64) -> Option<u64> {
        Some(self.position(hash, seed)?.start)
    }

    /// Returns the raw line of a run.
    #[must_use]
    pub fn line(&self, hash: &str, seed: u64) -> Option<Vec<u8>> {
        let Position { start, length, .. } = self.position(hash, seed)?;
        let mut source = self.source.as_ref()?.lock().unwrap_or_else(PoisonError::into_inner);
        let mut line = vec![0; length as usize];
        source.seek(SeekFrom::Start(start)).and_then(|_| source.read_exact(&mut line)).ok()?;
        Some(line)
    }

    /// Returns the seeds in `seeds` for which the log has a run of the scenario.
    pub fn seeds(&self, hash: &str, seeds: &Seeds) -> impl Iterator<Item = u64> {
        let (all, range) = (self.index.runs.get(hash).map_or(&[][..], Vec::as_slice), seeds.range());
        let later = all[all.partition_point(|line| line.seed < range.start)..].iter().map(|line| line.seed);
        later.take_while(move |seed| *seed < range.end).filter(|seed| seeds.contains(*seed))
    }

    /// Returns the number of runs whose scenario hash satisfies `wanted`, and the number of other lines.
    #[must_use]
    pub fn sizes(&self, wanted: impl Fn(&str) -> bool) -> (u64, u64) {
        let (mut mine, mut others) = (0, self.index.others.0);
        for (hash, lines) in &self.index.runs {
            *(if wanted(hash) { &mut mine } else { &mut others }) += lines.len() as u64;
        }
        (mine, others)
    }

    /// Iterates over the scenario hashes, each with its logged seeds.
    pub fn runs(&self) -> impl Iterator<Item = (&str, impl Iterator<Item = u64>)> {
        self.index.runs.iter().map(|(hash, lines)| (hash.as_str(), lines.iter().map(|line| line.seed)))
    }

    fn position(&self, hash: &str, seed: u64) -> Option<Position> {
        let lines = self.index.runs.get(hash)?;
        Some(lines[lines.binary_search_by_key(&seed, |line| line.seed).ok()?])
    }
}

impl Index {
    pub(super) fn of(source: &mut dyn Source, builds: Builds) -> io::Result<Index> {
        let mut index = Index::default();
        for line in lines(source)? {
            let (line, start) = (line?, index.length);
            index.length += line.len() as u64;
            match header(&line).filter(|head| builds == Builds::All || head.version == build()) {
                Some(LineHeader { scenario, version, seed }) => {
                    let length = u32::try_from(line.len()).map_err(io::Error::other)?;
                    let position = Position { seed, start, length, is_of_this_build: version == build() };
                    index.runs.entry(scenario).or_default().push(position);
                }
                None => index.add_other(start..index.length),
            }
        }
        for lines in index.runs.values_mut() {
            // Of the lines of one seed, the preferred one comes first.
            lines.sort_unstable_by_key(|line| (line.seed, !line.is_of_this_build, u64::MAX - line.start));
            lines.dedup_by_key(|line| line.seed);
        }
        Ok(index)
    }

    fn add_other(&mut self, line: Range<u64>) {
        let (count, ranges) = &mut self.others;
        *count += 1;
        match ranges.last_mut() {
            Some(last) if last.end == line.start => last.end = line.end,
            _ => ranges.push(line),
        }
    }

    /// Returns the canonical order. Lines that are not this build's runs come first, in their original order. This
    /// build's runs follow, sorted by scenario and seed, without duplicates. The bytes are then the same however often the
    /// campaign was interrupted.
    fn canonical(&self) -> impl Iterator<Item = Range<u64>> {
        let runs = self.runs.values().flatten().map(|line| line.start..line.start + u64::from(line.length));
        self.others.1.iter().cloned().chain(runs)
    }

    pub(super) fn is_canonical(&self) -> bool {
        self.canonical().try_fold(0, |end, next| (next.start == end).then_some(next.end)) == Some(self.length)
    }

    /// Copies the indexed log in canonical order.
    pub(super) fn canonicalize(&self, source: &mut dyn Source, out: &mut dyn Write) -> io::Result<()> {
        let mut position = source.seek(SeekFrom::Start(0))?;
        let mut source = BufReader::new(source);
        for Range { start, end } in self.canonical() {
            source.seek_relative(start.cast_signed() - position.cast_signed())?;
            if io::copy(&mut source.by_ref().take(end - start), out)? < end - start {
                return Err(io::ErrorKind::UnexpectedEof.into());
            }
            position = end;
        }
        Ok(())
    }
}

/// Iterates over all lines of a log, each with its newline.
///
/// # Errors
/// If `source` cannot be read.
pub fn lines(source: &mut dyn Source) -> io::Result<impl Iterator<Item = io::Result<Vec<u8>>>> {
    source.seek(SeekFrom::Start(0))?;
    let mut source = BufReader::new(source);
    Ok(std::iter::from_fn(move || {
        let mut line = Vec::new();
        source.read_until(b'\n', &mut line).map(|length| (length > 0).then_some(line)).transpose()
    }))
}

/// Returns `None` if the line is not a run.
fn header(line: &[u8]) -> Option<LineHeader> {
    serde_json::from_slice(line).ok()
}

/// The state in which a log is found.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Condition {
    Whole,
    /// Its last line has no end, as after a kill or a power loss.
    Torn,
    NoLog,
}

pub(super) fn condition(source: &mut dyn Source) -> io::Result<Condition> {
    let mut is_log = true;
    for line in lines(source)? {
        let line = line?;
        let line = repaired(&line);
        if header(&line).is_some() {
            is_log = true;
            break;
        }
        is_log &= line.is_empty();
    }
    let mut last = *b"\n";
    if source.seek(SeekFrom::End(0))? > 0 {
        source.seek(SeekFrom::End(-1))?;
        source.read_exact(&mut last)?;
    }
    Ok(match last {
        _ if !is_log => Condition::NoLog,
        [b'\n'] => Condition::Whole,
        _ => Condition::Torn,
    })
}

/// Copies a log without a torn last line, and with a final newline.
pub(super) fn repair(source: &mut dyn Source, out: &mut dyn Write) -> io::Result<()> {
    lines(source)?.try_for_each(|line| out.write_all(&repaired(&line?)))
}

fn repaired(line: &[u8]) -> Cow<'_, [u8]> {
    if line.ends_with(b"\n") {
        return line.into();
    }
    // Some file systems fill lost data with zeros.
    let line = &line[..line.iter().rposition(|byte| *byte != 0).map_or(0, |last| last + 1)];
    if header(line).is_none() && begins_a_line(line) { Cow::default() } else { [line, b"\n"].concat().into() }
}

/// Returns true if `text` could be the start of a line written by [`line()`].
fn begins_a_line(text: &[u8]) -> bool {
    const BEGIN: &[u8] = b"{\"scenario\":\"";
    let both = text.len().min(BEGIN.len());
    text[..both] == BEGIN[..both]
}

/// Copies a log with the runs of this build marked as stale. They stay, as those of another build do.
pub(super) fn retire(source: &mut dyn Source, out: &mut dyn Write) -> io::Result<()> {
    let [current, stale] = [build(), &format!("{}-stale", build())].map(|id| format!("\"version\":\"{id}\""));
    let mut retired = BTreeSet::new();
    for line in lines(source)? {
        let line = line?;
        let Some(head) = header(&line).filter(|head| head.version.starts_with(build())) else {
            out.write_all(&line)?;
            continue;
        };
        let mut line = String::from_utf8_lossy(&line).into_owned();
        if head.version == build() {
            line = line.replacen(&current, &stale, 1);
        }
        if retired.insert(line.clone()) {
            out.write_all(line.as_bytes())?;
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use std::io::Cursor;

    use super::{Builds, Condition, Index, Lines, Seeds, condition, line};

    fn repair(text: &[u8]) -> Option<Vec<u8>> {
        let (mut source, mut repaired) = (Cursor::new(text), Vec::new());
        match condition(&mut source).expect("readable") {
            Condition::Whole => Some(text.into()),
            Condition::Torn => super::repair(&mut source, &mut repaired).ok().map(|()| repaired),
            Condition::NoLog => None,
        }
    }

    fn canonicalize(text: &[u8]) -> Vec<u8> {
        let (mut source, mut ordered) = (Cursor::new(text), Vec::new());
        let index = Index::of(&mut source, Builds::This).expect("readable");
        index.canonicalize(&mut source, &mut ordered).expect("readable");
        assert_eq!(index.is_canonical(), ordered == text);
        ordered
    }

    #[test]
    fn the_last_run_of_this_build_wins() {
        let other = "{\"scenario\":\"a\",\"version\":\"0.0.1\",\"seed\":1}\n";
        let text = [&line("a", 1, &run(1.0)), &line("a", 1, &run(2.0)), other].concat();
        let lines = Lines::of(Box::new(Cursor::new(text)), Builds::All).expect("readable");
        assert_eq!(lines.line("a", 1), Some(line("a", 1, &run(2.0)).into_bytes()));
    }

    fn run(value: f64) -> BTreeMap<String, f64> {
        BTreeMap::from([("value".to_string(), value)])
    }

    #[test]
    fn a_line_reads_back_as_it_was_written() {
        let text =
            [line("a", 3, &run(0.1)), line("b", 1, &run(2.0)), "{\"scenario\":\"a\"\n".into()].concat();
        let lines = Lines::of(Box::new(Cursor::new(text)), Builds::This).expect("readable");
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
        assert_eq!(canonicalize((expected.clone() + &sorted[2]).as_bytes()), expected.as_bytes());
    }
}
