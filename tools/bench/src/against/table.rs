//! The results of `--against`, as a table and as JSON.

use serde::Serialize;

use super::rows::{Reading, Row};
use crate::report::median_and_range;

/// The document of `--json`.
#[derive(Debug, Serialize)]
pub struct Report {
    /// The version of this format.
    pub schema: u32,
    pub against: Vec<Comparison>,
}

/// Today's code beside one earlier commit.
#[derive(Debug, Serialize)]
pub struct Comparison {
    pub commit: String,
    hash: String,
    pub rows: Vec<Line>,
    /// The rows whose scenario file the commit lacks.
    pub left_out: Vec<String>,
    /// Measurements that failed.
    pub failed: Vec<Note>,
}

/// A row and the reason why it has no result.
#[derive(Debug, Serialize)]
pub struct Note {
    pub row: String,
    pub why: String,
}

/// The results of one row. Pairs have today's value first, and the earlier commit's second.
#[derive(Debug, Serialize)]
pub struct Line {
    pub row: String,
    unit: &'static str,
    /// Today's speed over the commit's in the same round: median, minimum and maximum.
    share: Option<[f64; 3]>,
    /// The speeds of each round.
    speeds: Vec<[f64; 2]>,
    /// The highest peak resident memory of any round.
    peak_kib: [u64; 2],
    /// The number of events with seed 1, for a scenario. If they differ, so does the work.
    events: Option<[u64; 2]>,
}

impl Line {
    /// Returns a line without measurements.
    #[must_use]
    pub fn new(row: Row, events: Option<[u64; 2]>) -> Line {
        Line { row: row.name(), unit: row.unit(), share: None, speeds: Vec::new(), peak_kib: [0, 0], events }
    }

    /// Adds the measurements of one round.
    pub fn add(&mut self, readings: [Reading; 2]) {
        self.speeds.push(readings.map(|reading| reading.speed));
        self.share = Some(median_and_range(self.speeds.iter().map(|[today, earlier]| today / earlier)));
        self.peak_kib = [0, 1].map(|side| self.peak_kib[side].max(readings[side].peak_kib));
    }

    fn text(&self) -> Option<String> {
        let [share, least, greatest] = self.share?;
        let [today, earlier] =
            [0, 1].map(|side| speed(median_and_range(self.speeds.iter().map(|pair| pair[side]))[0]));
        let [mib_today, mib_earlier] = self.peak_kib.map(|kib| kib as f64 / 1024.0);
        let events = match self.events {
            Some([today, earlier]) if today != earlier => {
                format!("  events differ: {today} today, {earlier} then")
            }
            _ => String::new(),
        };
        Some(format!(
            "  {:<30} {share:>5.2}  ({least:.2} to {greatest:.2}) {today:>9} {earlier:>9} {:<8} {mib_today:>9.1} \
             {mib_earlier:>9.1}{events}\n",
            self.row, self.unit
        ))
    }
}

impl Comparison {
    /// Returns a comparison without rows.
    #[must_use]
    pub fn new(commit: &str, hash: &str) -> Comparison {
        let (commit, hash) = (commit.into(), hash.into());
        Comparison { commit, hash, rows: Vec::new(), left_out: Vec::new(), failed: Vec::new() }
    }

    /// Renders the table, and then the rows that have no result.
    #[must_use]
    pub fn table(&self) -> String {
        let rounds = self.rows.iter().map(|line| line.speeds.len()).max().unwrap_or(0);
        let mut text = format!(
            "\nToday's share of the speed of {}, median of {rounds} (least to greatest)\n",
            self.commit
        );
        text += &format!(
            "  {:<30} {:<21} {:>9} {:>9} {:>18} {:>9}\n",
            "", "share", "today", "then", "MiB today", "MiB then"
        );
        text.extend(self.rows.iter().filter_map(Line::text));
        if !self.left_out.is_empty() {
            text += &format!(
                "\nleft out, because {} lacks the file: {}\n",
                self.commit,
                self.left_out.join(", ")
            );
        }
        for Note { row, why } in &self.failed {
            text += &format!("\nno result of {row}: {why}\n");
        }
        text
    }
}

/// Formats a speed with at least three significant digits.
fn speed(value: f64) -> String {
    match value {
        1e6.. => format!("{:.2} M", value / 1e6),
        100.0.. => format!("{value:.0}"),
        1.0.. => format!("{value:.2}"),
        _ => format!("{value:.4}"),
    }
}

#[cfg(test)]
mod tests {
    use super::{Line, Reading, Row};

    #[test]
    fn a_share_compares_the_sides_of_one_round() {
        let mut line = Line::new(Row::Explore("raft/healthy"), Some([7, 7]));
        assert_eq!(line.text(), None);
        for (today, earlier) in [(20.0, 10.0), (3.0, 2.0), (12.0, 3.0)] {
            line.add([
                Reading { speed: today, peak_kib: today as u64 },
                Reading { speed: earlier, peak_kib: 5 },
            ]);
        }
        assert_eq!((line.share, line.peak_kib), (Some([2.0, 1.5, 4.0]), [20, 5]));
        assert!(!line.text().expect("measured").contains("events differ"));
        line.events = Some([8, 7]);
        assert!(line.text().expect("measured").contains("events differ: 8 today, 7 then"));
    }
}
