//! The committed offsets and the final polls of the kafka workload.

use std::collections::BTreeMap;

use checks::verdict::Witness;
use sim_core::faults::FaultKind;
use sim_core::records::Record;
use sim_core::{Entry, SimDuration, Value};

use super::final_reads::{RECOVERY, recovered_from, server};
use super::witness;
use crate::workload::kafka::{Method, keys};

/// The time that a node gets to apply a commit that it has acknowledged.
const APPLY_TIME: SimDuration = SimDuration::secs(1);

/// One key of a reply to `list_committed_offsets`. Operations are indexes into the history.
struct Listed {
    index: usize,
    key: String,
    /// A consumer starts at 0 if the reply has no offset.
    offset: i64,
    /// The polls that may have committed before, with their offsets.
    commits: Vec<(usize, i64)>,
}

pub(super) fn has_final_polls(record: &Record) -> bool {
    let start = operations(record, Method::Rewind).next().map_or(usize::MAX, |(index, _)| index);
    operations(record, Method::Poll).any(|(index, poll)| index > start && poll.is_ok())
}

fn operations(record: &Record, wanted: Method) -> impl Iterator<Item = (usize, &Entry)> {
    let is_wanted =
        move |entry: &Entry| Method::of(&entry.operation.call).is_some_and(|(method, _)| method == wanted);
    record.history.entries.iter().enumerate().filter(move |(_, entry)| is_wanted(entry))
}

/// Returns the pairs of a list, which may stand for an object.
fn pairs(value: Option<&Value>) -> impl Iterator<Item = (&Value, &Value)> {
    let items = if let Some(Value::List(items)) = value { &items[..] } else { &[] };
    items
        .iter()
        .filter_map(|item| if let Value::List(pair) = item { pair.first().zip(pair.get(1)) } else { None })
}

fn number(value: &Value) -> Option<i64> {
    if let Value::Int(number) = value { Some(*number) } else { None }
}

/// Returns the highest offset of each key that a poll has got, and so committed.
fn polled(poll: &Entry) -> impl Iterator<Item = (&Value, i64)> {
    pairs(poll.value()).filter_map(|(key, records)| {
        Some((key, pairs(Some(records)).filter_map(|(offset, _)| number(offset)).max()?))
    })
}

fn key_of(send: &Entry) -> String {
    send.operation.key.unwrap_or_default().0.to_string()
}

/// Leaves out a key once a poll with an unknown outcome may have committed one of its offsets.
fn listings(record: &Record) -> Vec<Listed> {
    let (mut commits, mut assigned, mut doubted) =
        (BTreeMap::<Value, Vec<_>>::new(), BTreeMap::new(), BTreeMap::new());
    let entries = &record.history.entries;
    for (index, entry) in entries.iter().enumerate() {
        match Method::of(&entry.operation.call) {
            Some((Method::Assign | Method::Rewind, payload)) if entry.is_ok() => {
                assigned.insert(entry.process, payload);
            }
            Some((Method::Poll, _)) if entry.is_ok() => {
                polled(entry)
                    .for_each(|(key, offset)| commits.entry(key.clone()).or_default().push((index, offset)));
            }
            Some((Method::Poll, _)) if !entry.is_failed() => {
                for key in assigned.get(&entry.process).into_iter().flat_map(|payload| keys(payload)) {
                    doubted.entry(key).or_insert(index);
                }
            }
            _ => {}
        }
    }
    let mut listings = Vec::new();
    for (index, entry) in operations(record, Method::Assign).filter(|(_, entry)| entry.is_ok()) {
        let is_earlier = |poll: &usize| entries[*poll].invoked_index < entry.completed_index;
        let asked = Method::of(&entry.operation.call).into_iter().flat_map(|(_, payload)| keys(payload));
        for key in asked.filter(|key| !doubted.get(key).is_some_and(is_earlier)) {
            let name = Value::from(key.as_str());
            let offset =
                pairs(entry.value()).find(|(key, _)| **key == name).and_then(|(_, offset)| number(offset));
            let commits =
                commits.get(&name).into_iter().flatten().copied().filter(|(poll, _)| is_earlier(poll));
            listings.push(Listed {
                index,
                key,
                offset: offset.unwrap_or(0).max(0),
                commits: commits.collect(),
            });
        }
    }
    listings
}

impl Listed {
    /// Reports an offset below the last commit that `counts`, and below all that may be later. The last commit may win,
    /// so an earlier, higher one proves nothing.
    fn forgets(
        &self,
        record: &Record,
        anomaly: &str,
        counts: impl Fn(&Entry, &Entry) -> bool,
    ) -> Option<Witness> {
        let entries = &record.history.entries;
        let (poll, offset) =
            self.commits.iter().rfind(|(poll, _)| counts(&entries[*poll], &entries[self.index]))?;
        let is_replaced = |other: &Entry| {
            let delay =
                if other.answered_by == entries[*poll].answered_by { SimDuration::ZERO } else { APPLY_TIME };
            record.faults.is_empty() && other.completed + delay < entries[*poll].invoked
        };
        self.commits
            .iter()
            .all(|(other, offset)| self.offset < *offset || is_replaced(&entries[*other]))
            .then_some(())?;
        let (here, there, key) = (server(record, self.index), server(record, *poll), &self.key);
        let headline = format!(
            "{here} has nothing above {} for key {key} in `list_committed_offsets`, although {there} has acknowledged \
             {offset} in the `commit_offsets` of a poll",
            self.offset
        );
        Some(witness(record, anomaly, headline, vec![*poll, self.index]))
    }
}

/// Finds a listed offset from which a consumer would skip records, or a commit that its own node has forgotten.
pub(super) fn wrong_commit(record: &Record) -> Option<Witness> {
    let mut sent: BTreeMap<String, Vec<i64>> = BTreeMap::new();
    for (_, send) in operations(record, Method::Send) {
        sent.entry(key_of(send)).or_default().extend(send.value().and_then(number));
    }
    let is_calm =
        record.effective_faults().all(|fault| fault.fault == FaultKind::Crash) && record.network.lost == 0;
    listings(record).iter().find_map(|listed| {
        // `workload/kafka.clj`: after a commit of 2, a consumer "starts at offset 3 (or lower)".
        let highest = listed.commits.iter().map(|(_, offset)| *offset).max();
        let skipped = sent
            .get(&listed.key)
            .into_iter()
            .flatten()
            .find(|offset| Some(**offset) > highest && **offset < listed.offset);
        let Some(skipped) = skipped else {
            let is_own = |poll: &Entry, list: &Entry| {
                is_calm && poll.answered_by == list.answered_by && poll.completed + APPLY_TIME < list.invoked
            };
            return listed.forgets(record, "lost commit", is_own);
        };
        let (Listed { index, key, offset, .. }, node) = (listed, server(record, listed.index));
        let headline = format!(
            "{node} lists {offset} as committed for key {key}, but nobody has committed {skipped} or more"
        );
        Some(witness(record, "uncommitted offset", headline, vec![*index]))
    })
}

/// Finds a commit that another node does not list, long after it and the last fault.
pub(super) fn unshared_commit(record: &Record) -> Option<Witness> {
    let counts = |poll: &Entry, list: &Entry| {
        let mut faults = record.effective_faults().filter(|fault| fault.at < list.completed);
        poll.completed + APPLY_TIME.times(3.0) < list.invoked
            && faults.all(|fault| fault.end().is_some_and(|end| end + RECOVERY < list.invoked))
    };
    listings(record).iter().find_map(|listed| listed.forgets(record, "unreplicated commit", counts))
}

/// Finds an acknowledged record beyond the end that a client's final polls have reached. With `by_all`, no other poll has
/// reached it either, which is Jepsen's `:unseen`.
pub(super) fn unseen_record(record: &Record, by_all: bool) -> Option<Witness> {
    let from = recovered_from(record, operations(record, Method::Send).map(|(_, send)| send), RECOVERY);
    let mut highest: BTreeMap<&Value, i64> = BTreeMap::new();
    for (key, offset) in operations(record, Method::Poll).flat_map(|(_, poll)| polled(poll)) {
        highest.entry(key).and_modify(|known| *known = offset.max(*known)).or_insert(offset);
    }
    operations(record, Method::Rewind).filter(|(_, rewind)| rewind.is_ok()).find_map(|(start, rewind)| {
        let polls: Vec<_> = operations(record, Method::Poll).filter(|(index, poll)| *index > start && poll.process == rewind.process).collect();
        let (last, _) = polls.last().filter(|(_, poll)| poll.is_ok() && poll.invoked >= from && polled(poll).next().is_none())?;
        let reached: BTreeMap<&Value, i64> = polls.iter().flat_map(|(_, poll)| polled(poll)).collect();
        operations(record, Method::Send).take_while(|(index, _)| *index < start).find_map(|(index, send)| {
            let (key, offset) = (key_of(send), number(send.value()?)?);
            (if by_all { &highest } else { &reached }.get(&Value::from(key.as_str())) < Some(&offset)).then_some(())?;
            let (here, there) = (server(record, *last), server(record, index));
            let headline = format!("the final polls of {here} end before offset {offset} of key {key}, which {there} has acknowledged");
            Some(witness(record, "unseen record", headline, vec![index, *last]))
        })
    })
}
