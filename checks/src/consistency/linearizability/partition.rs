//! Splits a history into independent objects. Linearizability is local (Herlihy & Wing, "Linearizability", 1990, §3.2),
//! so each object is checked separately.
//!
//! Registers, maps and other keyed objects are split by key. Transactions are split into groups of keys that some
//! transaction connects. A set that is never read as a whole is split by element. Queues and stacks are not split
//! further, because their elements depend on each other.

use indexmap::IndexMap;
use sim_core::{Call, Entry, History, Key, MicroOp, Value};

use super::Model;
use super::hash::BuildQuickHasher;
use super::spec::Op;
use crate::intern::Keys;

/// The operations of a history on one object.
#[derive(Clone, Debug)]
pub(crate) struct Part<'a> {
    /// The object's key. `None` for a history with one unkeyed object, and for a group of keys.
    pub key: Option<Key>,
    /// The operations, in invocation order.
    pub deeds: Vec<Op<'a>>,
}

/// Returns the number of objects (distinct keys) in a history.
#[must_use]
pub fn objects(history: &History) -> usize {
    let mut keys = Keys::default();
    for entry in &history.entries {
        keys.number(entry.operation.key);
    }
    keys.len()
}

/// Splits a history into independent objects, ordered by their first operation.
pub(crate) fn parts(history: &History, model: Model) -> Vec<Part<'_>> {
    match model {
        Model::MultiRegister => split_by_key_group(history),
        Model::Set => group_by(history, |entry| entry.operation.key)
            .into_iter()
            .flat_map(split_by_element)
            .collect::<Vec<_>>(),
        _ => group_by(history, |entry| entry.operation.key),
    }
}

fn deeds(history: &History) -> impl Iterator<Item = (Op<'_>, &Entry)> {
    let entries = history.entries.iter().enumerate();
    entries.filter_map(|(index, entry)| Some((Op::of(index, entry)?, entry)))
}

fn group_by<'a>(history: &'a History, key: impl Fn(&Entry) -> Option<Key>) -> Vec<Part<'a>> {
    let mut keys = Keys::default();
    let mut counted: Vec<(Option<Key>, usize)> = Vec::new();
    // Scan the history only once, because it does not fit in the CPU caches.
    let mut all: Vec<(u32, Op<'a>)> = Vec::with_capacity(history.entries.len());
    for (deed, entry) in deeds(history) {
        let key = key(entry);
        let part_index = keys.number(key);
        if part_index == counted.len() {
            counted.push((key, 0));
        }
        counted[part_index].1 += 1;
        all.push((part_index as u32, deed));
    }
    let part = |(key, count)| Part { key, deeds: Vec::with_capacity(count) };
    let mut parts: Vec<Part<'a>> = counted.into_iter().map(part).collect();
    for (part_index, deed) in all {
        parts[part_index as usize].deeds.push(deed);
    }
    parts
}

/// Splits a history into groups of keys that transactions connect (union-find).
fn split_by_key_group(history: &History) -> Vec<Part<'_>> {
    let mut leaders: IndexMap<Key, usize, BuildQuickHasher> = IndexMap::default();
    let mut parents: Vec<usize> = Vec::new();
    fn leader(parents: &mut [usize], mut index: usize) -> usize {
        while parents[index] != index {
            parents[index] = parents[parents[index]];
            index = parents[index];
        }
        index
    }
    for (_, entry) in deeds(history) {
        let mut first = None;
        for key in keys(entry) {
            let fresh = parents.len();
            let index = *leaders.entry(key).or_insert(fresh);
            if index == fresh {
                parents.push(fresh);
            }
            let index = leader(&mut parents, index);
            let joined = *first.get_or_insert(index);
            parents[index] = joined;
        }
    }
    let mut names: IndexMap<Key, Key, BuildQuickHasher> = IndexMap::default();
    for (&key, &index) in &leaders {
        let top = leader(&mut parents, index);
        names.insert(key, leaders.get_index(top).map_or(key, |(&name, _)| name));
    }
    let mut sizes: IndexMap<Key, usize, BuildQuickHasher> = IndexMap::default();
    for name in names.values() {
        *sizes.entry(*name).or_default() += 1;
    }
    let mut parts = group_by(history, |entry| keys(entry).first().and_then(|key| names.get(key)).copied());
    for part in &mut parts {
        part.key = part.key.filter(|key| sizes.get(key) == Some(&1));
    }
    parts
}

fn keys(entry: &Entry) -> Vec<Key> {
    let mut keys: Vec<Key> = entry.operation.key.into_iter().collect();
    if let Call::Txn(steps) = &entry.operation.call {
        keys.extend(steps.iter().map(|step| match step {
            MicroOp::Append(key, _) | MicroOp::Write(key, _) | MicroOp::Read(key, _) => *key,
        }));
    }
    keys
}

/// Splits a set's operations by element, unless some operation reads the whole set.
fn split_by_element(part: Part<'_>) -> Vec<Part<'_>> {
    let element = |deed: &Op<'_>| match deed.call {
        Call::Insert(element) | Call::Remove(element) | Call::Contains(element) => Some(element.clone()),
        Call::Add(element) => Some(Value::Int(*element)),
        _ => None,
    };
    if !part.deeds.iter().all(|deed| element(deed).is_some()) {
        return vec![part];
    }
    let mut by_element: IndexMap<Value, Part<'_>, BuildQuickHasher> = IndexMap::default();
    for deed in part.deeds {
        let name = element(&deed).unwrap_or_default();
        by_element.entry(name).or_insert_with(|| Part { key: part.key, deeds: Vec::new() }).deeds.push(deed);
    }
    by_element.into_values().collect()
}
