//! Coverage report for a model family's random scenarios: which faults and pairs of faults were active, and which marks
//! (named events that the model reports) never occurred.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write;

use scenarios::catalog;
use sim_core::records::{Injection, Record};

/// Coverage counts for one model family.
#[derive(Default)]
pub struct Coverage {
    worlds: u64,
    /// Number of runs in which each fault was active, by name.
    faults: BTreeMap<String, u64>,
    /// Number of runs in which two faults overlapped, by sorted pair of names.
    pairs: BTreeMap<(String, String), u64>,
    marks: BTreeMap<String, u64>,
}

impl Coverage {
    /// Adds a run to the counts.
    pub fn add(&mut self, record: &Record) {
        self.worlds += 1;
        let live: Vec<&Injection> = record.effective_faults().collect();
        let names: BTreeSet<&str> = live.iter().map(|fault| fault.fault.name()).collect();
        names.into_iter().for_each(|name| *self.faults.entry(name.into()).or_default() += 1);
        let mut pairs = BTreeSet::new();
        for (index, one) in live.iter().enumerate() {
            let until = one.until.unwrap_or(record.ended);
            // Faults are sorted by start time.
            for other in live[index + 1..].iter().take_while(|other| other.at <= until) {
                let (a, b) = (one.fault.name(), other.fault.name());
                pairs.insert(if a <= b { (a, b) } else { (b, a) });
            }
        }
        for (a, b) in pairs {
            *self.pairs.entry((a.into(), b.into())).or_default() += 1;
        }
        for name in record.marks.keys() {
            *self.marks.entry(name.clone()).or_default() += 1;
        }
    }

    /// Formats how often each fault was active, and what never occurred.
    pub fn told(&self, model: &str) -> String {
        let mut text = String::new();
        let share = |count: u64| 100.0 * count as f64 / self.worlds.max(1) as f64;
        let faults = self.faults.iter().map(|(name, count)| format!("{name} {:.0}%", share(*count)));
        // Writing to a string does not fail.
        let _ = writeln!(text, "  in force, by worlds: {}", faults.collect::<Vec<_>>().join(", "));
        let names: Vec<&String> = self.faults.keys().collect();
        let all =
            names.iter().enumerate().flat_map(|(index, a)| names[index..].iter().map(move |b| (*a, *b)));
        let count = |(a, b): (&String, &String)| self.pairs.get(&(a.into(), b.into())).copied().unwrap_or(0);
        let mut pairs: Vec<(u64, (&String, &String))> = all.map(|pair| (count(pair), pair)).collect();
        pairs.sort();
        let rare = pairs.iter().take(5).map(|(count, (a, b))| format!("{a} with {b} {count}"));
        let never = pairs.iter().filter(|(count, _)| *count == 0).count();
        let _ = writeln!(
            text,
            "  {} pairs at the same time, {never} of them in no world; the rarest: {}",
            pairs.len(),
            rare.collect::<Vec<_>>().join(", ")
        );
        let words = catalog::words().find(|(name, _)| *name == model);
        let marks = words.iter().flat_map(|(_, words)| words.marks.iter());
        let unseen: Vec<&str> = marks.copied().filter(|mark| !self.marks.contains_key(*mark)).collect();
        if !unseen.is_empty() {
            let _ = writeln!(text, "  marks that no world made: {}", unseen.join(", "));
        }
        text
    }
}
