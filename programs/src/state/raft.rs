//! Checks the five safety properties of Raft (Ongaro & Ousterhout 2014, Figure 3) on what the nodes report.

use std::collections::BTreeMap;

use super::Breach;
use super::line::{Entry, quoted};
use super::log::{Change, Log};

const ELECTION_SAFETY: &str = "election safety";
const LEADER_APPEND_ONLY: &str = "leader append-only";
const LOG_MATCHING: &str = "log matching";
const LEADER_COMPLETENESS: &str = "leader completeness";
const STATE_MACHINE_SAFETY: &str = "state machine safety";
pub(super) const PROPERTIES: [&str; 5] =
    [ELECTION_SAFETY, LEADER_APPEND_ONLY, LOG_MATCHING, LEADER_COMPLETENESS, STATE_MACHINE_SAFETY];

/// The history of a cluster. It outlasts the crashes of its nodes.
#[derive(Debug, Default)]
pub(super) struct History {
    /// By term.
    pub(super) leaders: BTreeMap<u64, String>,
    /// By index and term, with the term of the preceding entry if a node has shown it.
    entries: BTreeMap<(u64, u64), (Sighting, Option<u64>)>,
    /// By index, with the lowest term in which a node has known it to be committed.
    pub(super) committed: BTreeMap<u64, (Sighting, u64)>,
}

/// An entry, and the first node that had it.
#[derive(Debug)]
pub(super) struct Sighting {
    entry: Entry,
    node: String,
}

impl History {
    pub(super) fn elect(&mut self, node: &str, term: u64) -> Result<(), Breach> {
        let first = self.leaders.entry(term).or_insert_with(|| node.into());
        Breach::unless(first == node, ELECTION_SAFETY, || {
            format!("is the second leader of term {term}, after {first}")
        })
    }

    /// `leads` is the term in which the node was leader both before and after the change.
    pub(super) fn append(
        &mut self,
        node: &str,
        log: &Log,
        change: &Change,
        leads: Option<u64>,
    ) -> Result<(), Breach> {
        if let (Some(term), Some(entry)) = (leads, &change.replaced) {
            let what = format!(
                "leads term {term}, and removes {} at index {} of its own log",
                shown(entry),
                change.from
            );
            return Err(Breach { property: LEADER_APPEND_ONLY, what, entry: Some(change.from) });
        }
        for (index, entry) in log.since(change.from) {
            let previous = log.get(index - 1).map(|previous| previous.term);
            let (first, known) = self
                .entries
                .entry((index, entry.term))
                .or_insert_with(|| (Sighting::new(entry, node), previous));
            check_entry(index, first.entry == *entry, LOG_MATCHING, || {
                format!(
                    "has {} at index {index}, where {} has had {}",
                    shown(entry),
                    first.node,
                    shown(&first.entry)
                )
            })?;
            if let Some((own, other)) = previous.zip(*known) {
                check_entry(index, own == other, LOG_MATCHING, || {
                    format!(
                        "has an entry of term {own} before that of term {} at index {index}, where {} has had one of term {other}",
                        entry.term, first.node
                    )
                })?;
            }
        }
        Ok(())
    }

    /// Notes that a node in `term` knows an entry to be committed.
    pub(super) fn commit(&mut self, node: &str, term: u64, index: u64, entry: &Entry) -> Result<(), Breach> {
        let (first, since) =
            self.committed.entry(index).or_insert_with(|| (Sighting::new(entry, node), term));
        *since = term.min(*since);
        check_entry(index, first.entry == *entry, STATE_MACHINE_SAFETY, || {
            let (new, old) = (shown(entry), shown(&first.entry));
            if *first.node == *node {
                format!("reports {new} as committed at index {index}, where it has committed {old} before")
            } else {
                format!("commits {new} at index {index}, where {} has committed {old}", first.node)
            }
        })
    }

    /// Checks the log of a leader. By log matching, the last entry that earlier terms have committed stands for all.
    pub(super) fn lead(&self, log: &Log, term: u64) -> Result<(), Breach> {
        let mut known = self.committed.range(log.snapshot + 1..);
        let Some((index, (first, since))) = known.rfind(|(_, (_, since))| *since < term) else {
            return Ok(());
        };
        check_entry(*index, log.get(*index) == Some(&first.entry), LEADER_COMPLETENESS, || {
            format!(
                "leads term {term} without {} at index {index}, which was committed by term {since}",
                shown(&first.entry)
            )
        })
    }
}

impl Sighting {
    fn new(entry: &Entry, node: &str) -> Sighting {
        Sighting { entry: entry.clone(), node: node.into() }
    }
}

fn check_entry(
    index: u64,
    holds: bool,
    property: &'static str,
    what: impl FnOnce() -> String,
) -> Result<(), Breach> {
    Breach::unless(holds, property, what).map_err(|breach| Breach { entry: Some(index), ..breach })
}

fn shown(entry: &Entry) -> String {
    format!("{} of term {}", quoted(&entry.command), entry.term)
}
