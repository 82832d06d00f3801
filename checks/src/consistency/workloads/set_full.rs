//! Checks a grow-only set that clients read as a whole, classifying every added element.
//!
//! An element is known once its addition is acknowledged or a read sees it. A known element is lost if it is missing
//! from some later read and all reads after that. It is stale if it is missing but reappears. Takes time linear in the
//! data read. For sets that also support removal, see [`crate::consistency::weak::durability`].

use serde::Serialize;
use sim_core::{Call, Entry, History, Key, Value};

use crate::consistency::weak::elements::elements_of;
use crate::histories::key_names::format_instant;
use crate::intern::Table;
use crate::verdict::{Verdict, Witness, WitnessEdge};

/// Counts of set elements by outcome.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Elements {
    /// Number of elements that clients tried to add.
    pub attempts: usize,
    /// Number of elements present at the end.
    pub stable: usize,
    /// Number of elements that no read saw, but that are not provably lost.
    pub never_read: usize,
    /// Number of elements that were known to be present and then disappeared permanently.
    pub lost: usize,
    /// Number of elements that are present at the end, but were missing from a read that began after they were known to
    /// be present.
    pub stale: usize,
    /// Number of elements that some read returned more than once.
    pub duplicated: usize,
    /// Number of elements that were read but never added.
    pub phantom: usize,
}

/// The addition and the observations of one set element.
#[derive(Clone, Debug, Default)]
struct Element {
    added_by: Option<usize>,
    add_began: u64,
    /// The earliest history position at which the element was certainly present, and the history index of the operation
    /// that ended there.
    known: Option<(u64, usize)>,
    /// The first and last read that saw the element, by rank (index among the set's reads).
    seen: Option<(u32, u32)>,
    /// Index, among the set's reads, of the last read that missed the element although a later read saw it.
    missed: Option<u32>,
    /// The rank of a read that returned the element more than once.
    duplicated: Option<u32>,
}

impl Element {
    /// Records that the operation `by`, which ended at `position`, shows the element to be present.
    fn learn(&mut self, position: u64, by: usize) {
        if self.known.is_none_or(|(known, _)| position < known) {
            self.known = Some((position, by));
        }
    }

    /// Records that the read with this rank contains the element.
    fn see(&mut self, rank: u32) {
        match &mut self.seen {
            Some((_, last)) if *last == rank => self.duplicated = Some(rank),
            Some((_, last)) => {
                if *last + 1 < rank {
                    self.missed = Some(rank - 1);
                }
                *last = rank;
            }
            None => {
                self.missed = rank.checked_sub(1);
                self.seen = Some((rank, rank));
            }
        }
    }
}

/// Checks a history of `Insert` and `Read`. With `linearizable`, stale elements are violations too.
#[must_use]
pub fn check(history: &History, linearizable: bool) -> (Elements, Verdict) {
    let mut elements: Table<(Option<Key>, &Value), Element> = Table::default();
    let mut reads: Table<Option<Key>, Vec<usize>> = Table::default();
    collect(history, &mut elements, &mut reads);
    let mut totals = Elements { attempts: 0, ..Elements::default() };
    let mut worst: Option<(u8, Witness)> = None;
    for ((key, value), element) in &elements {
        let none = Vec::new();
        let reads = reads.get(key).unwrap_or(&none);
        let (severity, witness) = classify(history, value, element, reads, &mut totals);
        if (severity > 1 || linearizable && severity == 1)
            && worst.as_ref().is_none_or(|(w, _)| severity > *w)
        {
            worst = witness.map(|witness| (severity, witness));
        }
    }
    let verdict = match worst {
        Some((_, witness)) => Verdict::Fail(Box::new(witness)),
        None if totals.stable == 0 => Verdict::Unknown("no element was ever read".to_string()),
        None => Verdict::Pass,
    };
    (totals, verdict)
}

fn collect<'h>(
    history: &'h History,
    elements: &mut Table<(Option<Key>, &'h Value), Element>,
    reads: &mut Table<Option<Key>, Vec<usize>>,
) {
    for (i, entry) in history.entries.iter().enumerate() {
        let key = entry.operation.key;
        match (&entry.operation.call, entry.value()) {
            (Call::Insert(value), _) if !entry.is_failed() => {
                let element = elements.entry((key, value)).or_default();
                if element.added_by.is_none() {
                    (element.added_by, element.add_began) = (Some(i), entry.invoked_index);
                }
                if entry.is_ok() {
                    element.learn(entry.completed_index, i);
                }
            }
            (Call::Read, Some(read)) if let Some(items) = elements_of(read) => {
                let ranks = reads.entry(key).or_default();
                let rank = ranks.len() as u32;
                ranks.push(i);
                let at = entry.completed_index;
                let mut next = 0;
                for value in items {
                    // Fast path: reads usually list elements in insertion order, so try the next table entry first.
                    let element = match elements.get_index_mut(next) {
                        Some(((its, known), element)) if *its == key && *known == value => element,
                        _ => {
                            let found = elements.entry((key, value));
                            next = found.index();
                            found.or_default()
                        }
                    };
                    next += 1;
                    element.see(rank);
                    element.learn(at, i);
                }
            }
            _ => {}
        }
    }
}

/// Returns the rank of the last read that missed the element, if that read began after the addition began.
fn last_absent(history: &History, element: &Element, reads: &[usize]) -> Option<u32> {
    let last = (reads.len() as u32).checked_sub(1)?;
    let absent = match element.seen {
        Some((_, seen)) if seen == last => element.missed?,
        _ => last,
    };
    (history.entries[reads[absent as usize]].invoked_index >= element.add_began).then_some(absent)
}

/// Classifies one element and updates `totals`. Returns its severity (0 fine, 1 stale, 2 or more a violation), with a
/// witness if nonzero.
fn classify(
    history: &History,
    value: &Value,
    element: &Element,
    reads: &[usize],
    totals: &mut Elements,
) -> (u8, Option<Witness>) {
    let at = |rank: u32| reads[rank as usize];
    let Some(added_by) = element.added_by else {
        totals.phantom += 1;
        let headline = format!("{value} was read, and nobody added it");
        return (
            3,
            element
                .seen
                .map(|(rank, _)| witness_of("phantom element", headline, &[(at(rank), "saw it")], history)),
        );
    };
    totals.attempts += 1;
    let absent = last_absent(history, element, reads);
    let present = element.seen.map(|(_, last)| last);
    let missed = absent.filter(|rank| {
        element.known.is_some_and(|(known, _)| known < history.entries[at(*rank)].invoked_index)
    });
    totals.duplicated += usize::from(element.duplicated.is_some());
    if let Some(missed) = missed.filter(|rank| present.is_none_or(|p| p < *rank)) {
        totals.lost += 1;
        let mut story = known_steps(history, element, added_by);
        if let Some(last) = present.map(at) {
            story.retain(|(entry, _)| *entry != last);
            story.push((last, "saw it last"));
        }
        story.push((
            at(missed),
            "began after it was known to be there, and did not see it; nor did any read after",
        ));
        return (
            4,
            Some(witness_of("lost element", format!("{value} was in the set and is gone"), &story, history)),
        );
    }
    match present {
        None => totals.never_read += 1,
        Some(_) => totals.stable += 1,
    }
    if let Some(rank) = element.duplicated {
        let story = [(added_by, "added it"), (at(rank), "saw it twice")];
        return (
            2,
            Some(witness_of("duplicated element", format!("{value} is in the set twice"), &story, history)),
        );
    }
    let Some(missed) = missed else { return (0, None) };
    totals.stale += 1;
    let mut story = known_steps(history, element, added_by);
    story.push((at(missed), "began after it was known to be there, and did not see it yet"));
    (
        1,
        Some(witness_of(
            "stale element",
            format!("{value} was missing from a read after it was known"),
            &story,
            history,
        )),
    )
}

/// Returns the first steps of a story: the element's addition, and the operation that first showed it to be present.
fn known_steps(history: &History, element: &Element, added_by: usize) -> Vec<(usize, &'static str)> {
    let mut steps = vec![(added_by, "added it")];
    if let Some((_, known_by)) = element.known.filter(|(_, known_by)| *known_by != added_by) {
        let is_read = history.entries[known_by].operation.call == Call::Read;
        steps.push((known_by, if is_read { "saw it" } else { "added it again" }));
    }
    steps
}

fn witness_of(anomaly: &str, headline: String, steps: &[(usize, &str)], history: &History) -> Witness {
    let line = |(i, what): &(usize, &str)| {
        let Entry { process, invoked, invoked_index, .. } = history.entries[*i];
        let invoked = format_instant(invoked, invoked_index);
        format!("Operation {i} (process {process}, begun at {invoked}) {what}.")
    };
    let edge =
        |pair: &[(usize, &str)]| WitnessEdge { from: pair[0].0, to: pair[1].0, why: "realtime".to_string() };
    Witness {
        anomaly: anomaly.to_string(),
        headline,
        story: steps.iter().map(line).collect(),
        entries: steps.iter().map(|(i, _)| *i).collect(),
        edges: steps.windows(2).map(edge).collect(),
    }
}
