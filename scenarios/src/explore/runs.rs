//! The finished runs of an exploration, in the order of their seeds. All but the latest are in a temporary file, so the
//! memory does not grow with their number.

use std::borrow::Cow;
use std::fs::File;
use std::io::{self, Read, Seek, SeekFrom, Write};
use std::ops::{Range, RangeInclusive};
use std::sync::{Mutex, PoisonError};

use indexmap::IndexSet;

use super::SeedRun;

/// A block is full when its runs have this many metrics together. A run without any counts as `VALUES_MIN`.
const BLOCK_VALUES: usize = 1 << 15;
const VALUES_MIN: usize = 32;
const VALUE_BYTES: usize = size_of::<f64>();

#[derive(Debug, Default)]
pub struct Runs {
    count: u64,
    seeds: Option<RangeInclusive<u64>>,
    /// The names of all metrics, in the order of their first occurrence.
    metrics: IndexSet<String>,
    file: Option<Mutex<File>>,
    full: Vec<Block>,
    latest: Vec<SeedRun>,
    latest_values: usize,
}

#[derive(Debug)]
enum Block {
    Stored(Stored),
    /// The disk had no room for it.
    InMemory(Vec<SeedRun>),
}

/// A block in the file: a line of JSON for each run without its metrics, and then a column for each metric.
#[derive(Debug)]
struct Stored {
    lines: Range<u64>,
    is_notable: Vec<bool>,
    /// The number of metrics that were known.
    columns: usize,
}

impl Runs {
    #[must_use]
    pub fn count(&self) -> u64 {
        self.count
    }

    /// Returns the first seed and the last.
    #[must_use]
    pub fn seeds(&self) -> Option<RangeInclusive<u64>> {
        self.seeds.clone()
    }

    pub fn metric_names(&self) -> impl Iterator<Item = &String> {
        self.metrics.iter()
    }

    pub fn iter(&self) -> impl Iterator<Item = Cow<'_, SeedRun>> {
        self.select(false)
    }

    /// Iterates over the runs that are [notable](SeedRun::is_notable). The others cost almost no time.
    pub fn notable(&self) -> impl Iterator<Item = Cow<'_, SeedRun>> {
        self.select(true)
    }

    /// Returns a metric's value in each run, or NaN if the run lacks it.
    #[must_use]
    pub fn column(&self, metric: &str) -> Vec<f64> {
        let mut values = Vec::with_capacity(self.count as usize);
        let index = self.metrics.get_index_of(metric);
        for block in &self.full {
            match block {
                Block::InMemory(runs) => values.extend(runs.iter().map(|run| value(run, metric))),
                Block::Stored(block) => match index.filter(|index| *index < block.columns) {
                    Some(index) => values.extend(self.values(block, index..index + 1)),
                    None => values.extend(block.is_notable.iter().map(|_| f64::NAN)),
                },
            }
        }
        values.extend(self.latest.iter().map(|run| value(run, metric)));
        values
    }

    /// Adds a run whose seed is the highest so far.
    pub(super) fn push(&mut self, run: SeedRun) {
        self.count += 1;
        self.seeds = Some(self.seeds.as_ref().map_or(run.seed, |seeds| *seeds.start())..=run.seed);
        let mut values = 0;
        for name in run.result.iter().flat_map(|summary| summary.metrics.keys()) {
            if self.metrics.get_index(values) != Some(name) && !self.metrics.contains(name) {
                self.metrics.insert(name.clone());
            }
            values += 1;
        }
        self.latest.push(run);
        self.latest_values += values.max(VALUES_MIN);
        if self.latest_values >= BLOCK_VALUES {
            let mut runs = std::mem::take(&mut self.latest);
            let block = self.store(&mut runs).map_or(Block::InMemory(runs), Block::Stored);
            self.full.push(block);
            self.latest_values = 0;
        }
    }

    /// Leaves `runs` as they were.
    fn store(&mut self, runs: &mut [SeedRun]) -> io::Result<Stored> {
        let mut bytes = Vec::new();
        for run in runs.iter_mut() {
            let metrics = run.result.as_mut().map(|summary| std::mem::take(&mut summary.metrics)).ok();
            let written = serde_json::to_writer(&mut bytes, run);
            if let (Ok(summary), Some(metrics)) = (&mut run.result, metrics) {
                summary.metrics = metrics;
            }
            written?;
            bytes.push(b'\n');
        }
        let length = bytes.len() as u64;
        for metric in &self.metrics {
            bytes.extend(runs.iter().flat_map(|run| value(run, metric).to_le_bytes()));
        }
        let file = match &mut self.file {
            Some(file) => file,
            none => none.insert(Mutex::new(tempfile::tempfile()?)),
        };
        let file = file.get_mut().unwrap_or_else(PoisonError::into_inner);
        let start = file.seek(SeekFrom::End(0))?;
        file.write_all(&bytes)?;
        let is_notable = runs.iter().map(SeedRun::is_notable).collect();
        Ok(Stored { lines: start..start + length, is_notable, columns: self.metrics.len() })
    }

    fn select(&self, only_notable: bool) -> impl Iterator<Item = Cow<'_, SeedRun>> {
        let blocks = self.full.iter().flat_map(move |block| match block {
            Block::InMemory(runs) => Vec::from_iter(runs.iter().map(Cow::Borrowed)),
            Block::Stored(block) => {
                Vec::from_iter(self.load(block, only_notable).into_iter().map(Cow::Owned))
            }
        });
        blocks
            .chain(self.latest.iter().map(Cow::Borrowed))
            .filter(move |run| !only_notable || run.is_notable())
    }

    fn load(&self, block: &Stored, only_notable: bool) -> Vec<SeedRun> {
        if only_notable && !block.is_notable.contains(&true) {
            return Vec::new();
        }
        let (lines, values) = (self.read(block.lines.clone()), self.values(block, 0..block.columns));
        let rows = block.is_notable.len();
        let mut runs = Vec::new();
        for (row, line) in lines.split_inclusive(|byte| *byte == b'\n').enumerate() {
            if only_notable && !block.is_notable[row] {
                continue;
            }
            let mut run: SeedRun = serde_json::from_slice(line).expect("a line that `store` has written");
            if let Ok(summary) = &mut run.result {
                let own = self.metrics.iter().zip(values.iter().skip(row).step_by(rows));
                let present = own.filter(|(_, value)| !value.is_nan());
                summary.metrics.reserve(block.columns);
                summary.metrics.extend(present.map(|(name, value)| (name.clone(), *value)));
            }
            runs.push(run);
        }
        runs
    }

    /// Returns the values of adjacent columns, one column after another.
    fn values(&self, block: &Stored, columns: Range<usize>) -> Vec<f64> {
        let offset = |column: usize| block.lines.end + (column * block.is_notable.len() * VALUE_BYTES) as u64;
        let bytes = self.read(offset(columns.start)..offset(columns.end));
        bytes.as_chunks::<VALUE_BYTES>().0.iter().map(|value| f64::from_le_bytes(*value)).collect()
    }

    fn read(&self, range: Range<u64>) -> Vec<u8> {
        let file = self.file.as_ref().expect("a stored block has a file");
        let mut file = file.lock().unwrap_or_else(PoisonError::into_inner);
        let mut bytes = vec![0; (range.end - range.start) as usize];
        let read = file.seek(SeekFrom::Start(range.start)).and_then(|_| file.read_exact(&mut bytes));
        read.expect("no other process can reach the temporary file");
        bytes
    }
}

fn value(run: &SeedRun, metric: &str) -> f64 {
    run.result.as_ref().ok().and_then(|summary| summary.metrics.get(metric)).copied().unwrap_or(f64::NAN)
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::{Block, Runs, SeedRun};

    /// Every 7th run fails, every 500th panics, and the metric `late` begins after the first block.
    fn run(seed: u64) -> SeedRun {
        let mut metrics = json!({ "third": seed as f64 / 3.0 });
        if seed > 1_500 && seed.is_multiple_of(2) {
            metrics["late"] = json!(-(seed as f64));
        }
        let check = json!({ "name": "a", "verdict": "fail", "detail": format!("line\n{seed}") });
        let failed = Vec::from_iter(seed.is_multiple_of(7).then_some(check));
        let summary = json!({
            "fingerprint": format!("{seed:032x}"), "events": seed, "simulated_ns": u64::MAX - seed,
            "verdict": if failed.is_empty() { "pass" } else { "fail" }, "as_expected": true,
            "not_passed": failed, "metrics": metrics, "marks": { "mark": seed },
        });
        let summary = serde_json::from_value(summary).expect("a summary");
        SeedRun { seed, result: if seed.is_multiple_of(500) { Err("trips".into()) } else { Ok(summary) } }
    }

    #[test]
    fn stored_runs_equal_those_in_a_list() {
        let list = Vec::from_iter((1..=2_500).map(run));
        let mut runs = Runs::default();
        list.iter().for_each(|run| runs.push(run.clone()));
        assert!(matches!(runs.full[..], [Block::Stored(_), Block::Stored(_)]));
        assert_eq!((runs.count(), runs.seeds()), (2_500, Some(1..=2_500)));
        let all: Vec<Value> = runs.iter().map(|run| json!(run)).collect();
        assert!(json!(all) == json!(list));
        let notable = Vec::from_iter(list.iter().filter(|run| run.seed % 7 == 0 || run.seed % 500 == 0));
        assert!(json!(Vec::from_iter(runs.notable())) == json!(notable));
        for metric in ["third", "late", "absent"] {
            let expected = list.iter().map(|run| super::value(run, metric).to_bits());
            assert!(runs.column(metric).iter().map(|value| value.to_bits()).eq(expected), "{metric}");
        }
    }
}
