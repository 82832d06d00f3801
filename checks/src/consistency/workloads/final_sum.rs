//! Checks an eventually consistent counter, as in Maelstrom's g-counter and pn-counter. Only the final reads, made
//! after the system had time to converge, are checked.
//!
//! A final read must return the sum of all acknowledged additions and any subset of those with an unknown outcome.

use std::collections::BTreeMap;

use sim_core::{Call, Entry, History, Key, Value};

use crate::verdict::{Verdict, Witness, nothing_to_check};

/// Maximum number of ranges of possible sums to track. Each addition with an unknown outcome can double the number.
const RANGES_MAX: usize = 1 << 16;

/// Closed ranges in ascending order, with a gap between any two.
type Ranges = Vec<(i128, i128)>;

/// Checks the final reads, whose history indexes are in `marked`. If `marked` is empty, as for Jepsen's history.txt, a
/// read counts as final if it is its process's last operation and began after every addition.
pub(crate) fn check(history: &History, marked: &[usize], initial: i64) -> Verdict {
    let mut reads: BTreeMap<Option<Key>, Vec<usize>> = BTreeMap::new();
    for index in if marked.is_empty() { last_reads(history) } else { marked.to_vec() } {
        if let Some(entry) = history.entries.get(index).filter(|entry| is_ok_read(entry)) {
            reads.entry(entry.operation.key).or_default().push(index);
        }
    }
    if reads.is_empty() {
        return Verdict::Unknown(nothing_to_check("no final read succeeded"));
    }
    for (key, reads) in reads {
        let Some(sums) = possible_sums(history, key, initial) else {
            return Verdict::Unknown(format!("gave up after {RANGES_MAX} ranges of possible sums"));
        };
        let is_possible = |index: &usize| {
            matches!(history.entries[*index].value(), Some(Value::Int(read))
                if sums.iter().any(|(min, max)| (*min..=*max).contains(&i128::from(*read))))
        };
        let wrong: Vec<usize> = reads.iter().copied().filter(|index| !is_possible(index)).collect();
        if !wrong.is_empty() {
            return Verdict::Fail(Box::new(witness(history, &wrong, reads.len(), &sums)));
        }
    }
    Verdict::Pass
}

fn is_ok_read(entry: &Entry) -> bool {
    entry.operation.call == Call::Read && entry.is_ok()
}

fn last_reads(history: &History) -> Vec<usize> {
    let entries = &history.entries;
    let additions = entries.iter().filter(|entry| entry.operation.call != Call::Read);
    let quiet =
        additions.map(|entry| if entry.is_ok() { entry.completed_index } else { entry.invoked_index }).max();
    let last: BTreeMap<_, usize> = entries
        .iter()
        .enumerate()
        .map(|(index, entry)| ((entry.process, entry.operation.key), index))
        .collect();
    last.into_values().filter(|&index| Some(entries[index].invoked_index) > quiet).collect()
}

fn possible_sums(history: &History, key: Option<Key>, initial: i64) -> Option<Ranges> {
    let mut certain = i128::from(initial);
    let mut ranges: Ranges = vec![(0, 0)];
    for entry in history.entries.iter().filter(|entry| entry.operation.key == key && !entry.is_failed()) {
        let Call::Add(delta) = entry.operation.call else { continue };
        let delta = i128::from(delta);
        if entry.is_ok() {
            certain += delta;
            continue;
        }
        let shifted: Ranges = ranges.iter().map(|(min, max)| (min + delta, max + delta)).collect();
        ranges.extend(shifted);
        ranges.sort();
        ranges.dedup_by(|next, kept| {
            let touches = next.0 <= kept.1 + 1;
            if touches {
                kept.1 = kept.1.max(next.1);
            }
            touches
        });
        if ranges.len() > RANGES_MAX {
            return None;
        }
    }
    Some(ranges.into_iter().map(|(min, max)| (min + certain, max + certain)).collect())
}

fn witness(history: &History, wrong: &[usize], reads: usize, sums: &Ranges) -> Witness {
    const SHOWN_MAX: usize = 5;
    let range =
        |(min, max): &(i128, i128)| if min == max { min.to_string() } else { format!("{min} to {max}") };
    let mut shown: Vec<String> = sums.iter().take(SHOWN_MAX).map(range).collect();
    shown.extend((sums.len() > SHOWN_MAX).then(|| "…".to_owned()));
    let entries: Vec<usize> = wrong.iter().copied().take(SHOWN_MAX).collect();
    let line = |&index: &usize| {
        let entry = &history.entries[index];
        let value = entry.value().unwrap_or(&Value::Nil);
        format!("Operation {index} (process {}) read {value}.", entry.process)
    };
    Witness {
        anomaly: "wrong final count".to_owned(),
        headline: format!(
            "{} of {reads} final reads differ from the sum, {}",
            wrong.len(),
            shown.join(" or ")
        ),
        story: entries.iter().map(line).collect(),
        entries,
        edges: Vec::new(),
    }
}
