//! What the stability map and its page are made from.

use crate::number::duration;
use crate::table::Table;

/// A search for the smallest trigger, ready to be shown.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Stability {
    /// What was searched.
    pub title: String,
    /// The trigger in words.
    pub trigger: String,
    /// What holds where it has recovered.
    pub recovered: String,
    /// The path of the load.
    pub load: String,
    /// The shortest duration tried.
    pub shortest_ns: f64,
    /// The longest.
    pub longest_ns: f64,
    /// The trigger's sizes; empty if it has one.
    pub sizes: Vec<String>,
    /// By load.
    pub loads: Vec<LoadPoint>,
    /// What follows, in sentences.
    pub conclusions: Vec<String>,
}

/// A load.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct LoadPoint {
    /// As a file has it.
    pub label: String,
    /// `stable`, `vulnerable` or `overloaded`.
    pub region: String,
    /// The thresholds, by size.
    pub sizes: Vec<Tipping>,
}

/// How long a trigger must last, in nanoseconds.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Tipping {
    /// It is not well without any.
    Overloaded,
    /// Even the longest is recovered from.
    Never,
    /// Even the shortest is not.
    Shortest {
        /// The shortest.
        stuck: f64,
    },
    /// Between two.
    Between {
        /// The longest that is recovered from.
        recovers: f64,
        /// The shortest that is not.
        stuck: f64,
    },
}

impl Tipping {
    /// The shortest duration that is not recovered from.
    #[must_use]
    pub fn stuck(&self) -> Option<f64> {
        match self {
            Tipping::Shortest { stuck } | Tipping::Between { stuck, .. } => Some(*stuck),
            _ => None,
        }
    }

    fn words(&self) -> [String; 2] {
        match self {
            Tipping::Overloaded => ["–".into(), "–".into()],
            Tipping::Never => ["every one tried".into(), "none tried".into()],
            Tipping::Shortest { stuck } => ["none tried".into(), duration(*stuck)],
            Tipping::Between { recovers, stuck } => [duration(*recovers), duration(*stuck)],
        }
    }
}

impl Stability {
    /// The thresholds, a row each.
    pub(crate) fn table(&self) -> Table {
        let mut rows = Vec::new();
        for load in &self.loads {
            for (i, tipping) in load.sizes.iter().enumerate() {
                let size = self.sizes.get(i).cloned().unwrap_or_else(|| "as it is".into());
                let [recovers, stuck] = tipping.words();
                rows.push(vec![load.label.clone(), load.region.clone(), size, recovers, stuck]);
            }
        }
        let head = ["load", "region", "size", "recovers from", "stuck after"];
        Table { title: "Thresholds".into(), head: head.map(str::to_string).into(), rows, numbers: vec![3, 4] }
    }
}
