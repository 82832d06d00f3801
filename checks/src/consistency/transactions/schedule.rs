//! Searches for an order of register transactions that respects real time. Only concurrent transactions can swap, so
//! the search takes about linear time on a history of few clients, however long it is.
//!
//! A step may overwrite a version only after all its readers have run. The set of finished steps thus determines the
//! state. Under snapshot isolation a transaction has two steps: the first reads and locks the keys that the second
//! writes.

use std::collections::BTreeSet;

use sim_core::Rng;

use crate::consistency::weak::reads_from::{INITIAL, ReadsFrom};
use crate::intern::Table;

/// The search gives up after `MOVES_MIN` moves, plus `MOVES_PER_STEP` for each step.
const MOVES_MIN: usize = 20_000;
const MOVES_PER_STEP: usize = 20;

/// The result of the search.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Schedule {
    Found,
    /// No order exists. None gets past the completion of this transaction.
    StuckAt(u32),
    GaveUp,
}

/// Searches for a serial order, or with `is_snapshot` for an order of snapshots and commits.
pub(super) fn search(seen: &ReadsFrom<'_>, is_snapshot: bool, keeps_sessions: bool) -> Schedule {
    let (steps, versions) = steps(seen, is_snapshot, keeps_sessions);
    Search::new(&steps, versions, 2 * seen.log.keys.len()).run()
}

#[derive(Clone)]
struct Step {
    txn: u32,
    invoked: u64,
    completed: u64,
    /// A step that must come earlier.
    after: Option<usize>,
    /// IDs of versions, without duplicates.
    reads: Vec<usize>,
    writes: Vec<usize>,
}

/// A version of a key or of its lock. The ID of an initial version is its key.
#[derive(Clone)]
struct Version {
    key: usize,
    /// Number of readers that have not run.
    readers: usize,
    /// The latest invocation among its writer and its readers.
    needed_until: u64,
    /// The earliest completion among its writer and its readers.
    needed_by: u64,
}

fn steps(seen: &ReadsFrom<'_>, is_snapshot: bool, keeps_sessions: bool) -> (Vec<Step>, Vec<Version>) {
    let keys = seen.log.keys.len();
    let blank = |key| Version { key, readers: 0, needed_until: 0, needed_by: u64::MAX };
    let mut versions: Vec<Version> = (0..2 * keys).map(blank).collect();
    versions.extend((1..seen.len() as u32).flat_map(|txn| seen.writes(txn)).map(|key| blank(*key as usize)));
    let id = |txn: u32, key: u32| match txn {
        INITIAL => key as usize,
        _ => 2 * keys + seen.version(txn, key) as usize,
    };
    let (mut steps, mut last_step) = (Vec::new(), vec![0; seen.len()]);
    for txn in 1..seen.len() as u32 {
        let mut reads: Vec<usize> = seen.reads(txn).iter().map(|read| id(read.from, read.key)).collect();
        reads.sort_unstable();
        reads.dedup();
        let mut step = Step {
            txn,
            invoked: seen.log.txns[seen.txns[txn as usize] as usize].invoked,
            completed: seen.ended(txn),
            after: seen.predecessor(txn).filter(|_| keeps_sessions).map(|txn| last_step[txn as usize]),
            reads,
            writes: seen.writes(txn).iter().map(|key| id(txn, *key)).collect(),
        };
        if is_snapshot && !step.writes.is_empty() {
            let locks: Vec<usize> = (versions.len()..).take(step.writes.len()).collect();
            versions.extend(seen.writes(txn).iter().map(|key| blank(keys + *key as usize)));
            steps.push(Step { writes: locks.clone(), ..step.clone() });
            step.reads = locks;
        }
        last_step[txn as usize] = steps.len();
        steps.push(step);
    }
    for step in &steps {
        step.reads.iter().for_each(|id| versions[*id].readers += 1);
        for id in step.reads.iter().chain(&step.writes) {
            let version = &mut versions[*id];
            version.needed_until = version.needed_until.max(step.invoked);
            version.needed_by = version.needed_by.min(step.completed);
        }
    }
    (steps, versions)
}

struct Search<'a> {
    steps: &'a [Step],
    versions: Vec<Version>,
    /// The current version of each key.
    current: Vec<usize>,
    /// The versions that the finished steps replaced, in order.
    replaced: Vec<usize>,
    /// The steps that have not run, by invocation and by completion.
    waiting: BTreeSet<usize>,
    due: BTreeSet<(u64, usize)>,
    /// The versions that are not yet written, as `(key, needed_by, ID)`.
    unwritten: BTreeSet<(usize, u64, usize)>,
}

impl<'a> Search<'a> {
    fn new(steps: &'a [Step], versions: Vec<Version>, keys: usize) -> Search<'a> {
        let mut search = Search {
            steps,
            versions,
            current: (0..keys).collect(),
            replaced: Vec::new(),
            waiting: BTreeSet::new(),
            due: BTreeSet::new(),
            unwritten: BTreeSet::new(),
        };
        (0..steps.len()).for_each(|step| search.enqueue(step));
        search
    }

    fn run(mut self) -> Schedule {
        // The XOR of its steps' tags identifies a set of finished steps.
        let mut rng = Rng::from_key(0);
        let mut half = || u128::from(rng.below(u64::MAX));
        let tags: Vec<u128> = self.steps.iter().map(|_| (half() << 64) | half()).collect();
        let (mut state, mut dead_ends) = (0, Table::<u128, ()>::default());
        // Each finished step, with the alternatives that remain.
        let mut path: Vec<(usize, Vec<usize>)> = Vec::new();
        let (mut moves, mut furthest) = (self.moves(), (0, 0));
        for _ in 0..MOVES_MIN + MOVES_PER_STEP * self.steps.len() {
            let Some(&next_due) = self.due.first() else { return Schedule::Found };
            furthest = furthest.max(next_due);
            moves.retain(|step| !dead_ends.contains_key(&(state ^ tags[*step])));
            if let Some(step) = moves.pop() {
                self.apply(step);
                state ^= tags[step];
                path.push((step, std::mem::replace(&mut moves, self.moves())));
                continue;
            }
            dead_ends.insert(state, ());
            let Some((step, others)) = path.pop() else {
                return Schedule::StuckAt(self.steps[furthest.1].txn);
            };
            self.undo(step);
            state ^= tags[step];
            moves = others;
        }
        Schedule::GaveUp
    }

    /// Returns the steps that can run next, the most urgent last.
    fn moves(&self) -> Vec<usize> {
        let now = self.due.first().map_or(0, |(completed, _)| *completed);
        let mut moves = Vec::new();
        for &index in self.waiting.iter().take_while(|index| self.steps[**index].invoked <= now) {
            let step = &self.steps[index];
            if !self.can_run(step) {
                continue;
            }
            // A step whose writes nobody reads never gains from waiting.
            if step.writes.iter().all(|id| self.versions[*id].readers == 0) {
                return vec![index];
            }
            let needed_by = step.writes.iter().map(|id| self.versions[*id].needed_by).min();
            moves.push((needed_by, index));
        }
        moves.sort_unstable();
        moves.into_iter().rev().map(|(_, index)| index).collect()
    }

    fn can_run(&self, step: &Step) -> bool {
        let can_write = |id: &usize| {
            let Version { key, needed_until, .. } = self.versions[*id];
            let old = self.current[key];
            // Every other version of the key must be able to wait for the readers of this one.
            let mut others = self.unwritten.range((key, 0, 0)..(key + 1, 0, 0));
            self.versions[old].readers == usize::from(step.reads.contains(&old))
                && others.find(|other| other.2 != *id).is_none_or(|other| other.1 >= needed_until)
        };
        step.after.is_none_or(|before| !self.waiting.contains(&before))
            && step.reads.iter().all(|id| self.current[self.versions[*id].key] == *id)
            && step.writes.iter().all(can_write)
    }

    fn apply(&mut self, index: usize) {
        let step = &self.steps[index];
        self.waiting.remove(&index);
        self.due.remove(&(step.completed, index));
        step.reads.iter().for_each(|id| self.versions[*id].readers -= 1);
        for &id in &step.writes {
            let Version { key, needed_by, .. } = self.versions[id];
            self.unwritten.remove(&(key, needed_by, id));
            self.replaced.push(std::mem::replace(&mut self.current[key], id));
        }
    }

    fn undo(&mut self, index: usize) {
        let step = &self.steps[index];
        step.reads.iter().for_each(|id| self.versions[*id].readers += 1);
        for id in self.replaced.drain(self.replaced.len() - step.writes.len()..) {
            self.current[self.versions[id].key] = id;
        }
        self.enqueue(index);
    }

    fn enqueue(&mut self, index: usize) {
        let step = &self.steps[index];
        self.waiting.insert(index);
        self.due.insert((step.completed, index));
        for &id in &step.writes {
            self.unwritten.insert((self.versions[id].key, self.versions[id].needed_by, id));
        }
    }
}
