//! Checks the four session guarantees of Terry et al., "Session Guarantees for Weakly Consistent Replicated Data"
//! (PDIS'94), on registers. Each guarantee constrains the order of a key's versions, and is violated
//! if the constraints form a cycle.
//!
//! The check assumes that once a session has read a write, every later state that the session reads includes that
//! write. This makes write order observable to clients. The cost is linear in reads and writes, times the logarithm of
//! the accesses per key. Monotonic writes and writes-follow-reads cost reads × sessions.

use std::collections::BTreeSet;
use std::ops::Range;

use sim_core::Value;

use super::ambiguity;
use super::reads_from::{INITIAL, Read, ReadsFrom};
use super::version_order::{Constraints, Link, NONE, VersionCycle, find_cycle};
use crate::histories::key_names::NamedHistory;
use crate::intern::Table;
use crate::verdict::{Verdict, Witness, WitnessEdge};

/// A session guarantee.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Guarantee {
    /// A read is no older than the session's own earlier writes.
    ReadYourWrites,
    /// A read is no older than what the session read before.
    MonotonicReads,
    /// A session that saw a write also sees all earlier writes of the writer's session.
    MonotonicWrites,
    /// A session that saw a write also sees everything that the writer's session had read before.
    WritesFollowReads,
}

pub const ALL: [Guarantee; 4] = [
    Guarantee::ReadYourWrites,
    Guarantee::MonotonicReads,
    Guarantee::MonotonicWrites,
    Guarantee::WritesFollowReads,
];

impl Guarantee {
    /// Returns the guarantee's name in lower case.
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            Guarantee::ReadYourWrites => "read your writes",
            Guarantee::MonotonicReads => "monotonic reads",
            Guarantee::MonotonicWrites => "monotonic writes",
            Guarantee::WritesFollowReads => "writes follow reads",
        }
    }

    /// Returns the anomaly name for a violation of this guarantee.
    #[must_use]
    pub fn anomaly(self) -> String {
        match self {
            Guarantee::MonotonicReads => "non-monotonic read".to_string(),
            other => format!("{} violation", other.name()),
        }
    }
}

/// Checks one session guarantee. A read of `initial` counts as reading the initial state unless some transaction wrote
/// that value.
#[must_use]
pub fn check<'h>(history: impl Into<NamedHistory<'h>>, guarantee: Guarantee, initial: &Value) -> Verdict {
    judge(history.into(), guarantee, initial)
}

fn judge(named: NamedHistory<'_>, guarantee: Guarantee, initial: &Value) -> Verdict {
    ambiguity::judge_reads(named, initial, &|seen| match find_cycle(&SessionConstraints::new(
        &seen, guarantee,
    )) {
        None => Verdict::Pass,
        Some(cycle) => explain_cycle(&seen, &cycle, guarantee),
    })
}

/// A session's read or write of a version, with its position in the session.
#[derive(Clone, Copy, Debug)]
struct Access {
    session: u32,
    place: u32,
    version: u32,
}

/// All relevant accesses, sorted by key, session, and position in the session.
struct Accesses {
    starts: Vec<u32>,
    items: Vec<Access>,
    /// For each access, the highest version ID that its session accessed on this key so far.
    ranks: Vec<u32>,
}

/// The version-order constraints that one guarantee imposes on a history.
struct SessionConstraints<'s, 'h> {
    seen: &'s ReadsFrom<'h>,
    guarantee: Guarantee,
    touches: Accesses,
}

impl Accesses {
    /// Groups `(key, access)` pairs by key. The pairs must already be sorted by session and position.
    fn new(keys: usize, accesses: &[(u32, Access)]) -> Accesses {
        let mut starts = vec![0u32; keys + 1];
        accesses.iter().for_each(|(key, _)| starts[*key as usize + 1] += 1);
        for key in 0..keys {
            starts[key + 1] += starts[key];
        }
        let mut fill = starts.clone();
        let mut items = vec![Access { session: 0, place: 0, version: 0 }; accesses.len()];
        for (key, touch) in accesses {
            items[fill[*key as usize] as usize] = *touch;
            fill[*key as usize] += 1;
        }
        let mut ranks: Vec<u32> = items.iter().map(|touch| touch.version).collect();
        for key in 0..keys {
            for at in starts[key] as usize + 1..starts[key + 1] as usize {
                if items[at].session == items[at - 1].session {
                    ranks[at] = ranks[at].max(ranks[at - 1]);
                }
            }
        }
        Accesses { starts, items, ranks }
    }

    /// Returns the range of `items` for `key`.
    fn of(&self, key: u32) -> Range<usize> {
        self.starts[key as usize] as usize..self.starts[key as usize + 1] as usize
    }

    /// Returns the index of the session's last access to `key` before position `limit`.
    fn last(&self, key: u32, session: u32, limit: u32) -> Option<usize> {
        let range = self.of(key);
        let count = self.items[range.clone()].partition_point(|it| (it.session, it.place) < (session, limit));
        let at = range.start + count.checked_sub(1)?;
        (self.items[at].session == session).then_some(at)
    }
}

impl<'s, 'h> SessionConstraints<'s, 'h> {
    fn new(seen: &'s ReadsFrom<'h>, guarantee: Guarantee) -> SessionConstraints<'s, 'h> {
        let mut accesses: Vec<(u32, Access)> = Vec::new();
        for (session, members) in (0..).zip(&seen.sessions) {
            let mut touch = |txn: u32, key: u32, version: u32| {
                accesses.push((key, Access { session, place: seen.place[txn as usize], version }));
            };
            for &txn in members {
                match guarantee {
                    Guarantee::MonotonicReads => {}
                    Guarantee::WritesFollowReads => {
                        let reads = seen.reads(txn).iter().filter(|read| read.from != INITIAL);
                        reads.for_each(|read| touch(txn, read.key, seen.version(read.from, read.key)));
                    }
                    Guarantee::ReadYourWrites | Guarantee::MonotonicWrites => {
                        seen.writes(txn).iter().for_each(|key| touch(txn, *key, seen.version(txn, *key)));
                    }
                }
            }
        }
        SessionConstraints { seen, guarantee, touches: Accesses::new(seen.log.keys.len(), &accesses) }
    }

    /// Returns the node that represents a session's accesses to a key up to index `at`. Under monotonic writes this is
    /// the last written version, which is the newest. Otherwise it is an auxiliary node.
    fn up_to(&self, at: usize) -> u32 {
        match self.guarantee {
            Guarantee::MonotonicWrites => self.touches.items[at].version,
            _ => (self.seen.versions() + at) as u32,
        }
    }

    /// Emits links from each access to its `up_to` node, and between consecutive `up_to` nodes of a session.
    fn prefix_links(&self, sink: &mut impl FnMut(u32, Link)) {
        for key in 0..self.seen.log.keys.len() as u32 {
            for at in self.touches.of(key) {
                let touch = self.touches.items[at];
                let before = at.checked_sub(1).filter(|before| self.touches.of(key).contains(before));
                let before = before.filter(|before| self.touches.items[*before].session == touch.session);
                let to = self.up_to(at);
                if self.guarantee == Guarantee::MonotonicWrites {
                    let because = self.seen.writer(touch.version);
                    before
                        .into_iter()
                        .for_each(|from| sink(key, Link { from: self.up_to(from), to, because }));
                } else {
                    sink(key, Link { from: touch.version, to, because: NONE });
                    before.into_iter().for_each(|from| {
                        sink(key, Link { from: self.up_to(from), to, because: NONE });
                    });
                }
            }
        }
    }

    fn monotonic_reads(&self, sink: &mut impl FnMut(u32, Link)) {
        let seen = self.seen;
        // Per key: the session that read it last, and the writer that it saw.
        let mut last = vec![(NONE, INITIAL); seen.log.keys.len()];
        for (session, members) in (0..).zip(&seen.sessions) {
            for &txn in members {
                for read in seen.reads(txn) {
                    let (reader, before) =
                        std::mem::replace(&mut last[read.key as usize], (session, read.from));
                    if reader == session && before != read.from {
                        let [from, to] = [before, read.from].map(|writer| seen.version(writer, read.key));
                        sink(read.key, Link { from, to, because: txn });
                    }
                }
            }
        }
    }

    fn read_your_writes(&self, sink: &mut impl FnMut(u32, Link)) {
        let seen = self.seen;
        for (session, members) in (0..).zip(&seen.sessions) {
            for &because in members {
                for read in seen.reads(because) {
                    if let Some(at) = self.touches.last(read.key, session, seen.place[because as usize]) {
                        let to = seen.version(read.from, read.key);
                        sink(read.key, Link { from: self.up_to(at), to, because });
                    }
                }
            }
        }
    }

    /// Emits the constraints of monotonic writes and writes-follow-reads. Once a session has seen a write, its reads
    /// must be no older than the versions that the writer's session accessed before that write. For
    /// writes-follow-reads, those versions include the ones that the writing transaction itself read.
    fn after_seen(&self, sink: &mut impl FnMut(u32, Link)) {
        let seen = self.seen;
        let reads = self.guarantee == Guarantee::WritesFollowReads;
        let limit = |txn: u32| seen.place[txn as usize] + u32::from(reads);
        // `clock` holds, per session, how many of its first transactions the reader must be up to date with. `known`
        // lists the sessions with a nonzero count.
        let mut clock = vec![0u32; seen.sessions.len()];
        let mut known: Vec<u32> = Vec::new();
        for (session, members) in (0..).zip(&seen.sessions) {
            for &txn in members {
                for read in seen.reads(txn) {
                    let to = seen.version(read.from, read.key);
                    self.visit(&clock, &known, read.key, &mut |at| {
                        sink(read.key, Link { from: self.up_to(at), to, because: txn });
                    });
                    if read.from != INITIAL && limit(read.from) > 0 {
                        let writer = seen.session[read.from as usize];
                        if clock[writer as usize] == 0 {
                            known.push(writer);
                        }
                        clock[writer as usize] = clock[writer as usize].max(limit(read.from));
                    }
                }
                if reads {
                    for &key in seen.writes(txn) {
                        let last_read = self.touches.last(key, session, limit(txn));
                        last_read.into_iter().for_each(|at| {
                            let to = seen.version(txn, key);
                            sink(key, Link { from: self.up_to(at), to, because: txn });
                        });
                    }
                }
            }
            known.drain(..).for_each(|writer| clock[writer as usize] = 0);
        }
    }

    /// Calls `found` with the last access to `key` of each session, among that session's first `clock[session]`
    /// transactions.
    fn visit(&self, clock: &[u32], known: &[u32], key: u32, found: &mut impl FnMut(usize)) {
        let range = self.touches.of(key);
        if known.len() * 4 < range.len() {
            let last = known.iter().filter_map(|it| self.touches.last(key, *it, clock[*it as usize]));
            return last.for_each(found);
        }
        let mut last: Option<usize> = None;
        for at in range {
            let touch = self.touches.items[at];
            if let Some(before) = last.filter(|before| self.touches.items[*before].session != touch.session) {
                found(before);
                last = None;
            }
            if touch.place < clock[touch.session as usize] {
                last = Some(at);
            }
        }
        last.into_iter().for_each(found);
    }
}

impl Constraints for SessionConstraints<'_, '_> {
    fn keys(&self) -> usize {
        self.seen.log.keys.len()
    }

    fn nodes(&self) -> usize {
        self.seen.versions() + self.touches.items.len()
    }

    fn is_version(&self, node: u32) -> bool {
        (node as usize) < self.seen.versions()
    }

    fn initial(&self, key: u32) -> u32 {
        self.seen.version(INITIAL, key)
    }

    fn rank(&self, node: u32) -> u32 {
        let version = match (node as usize).checked_sub(self.seen.versions()) {
            None => node,
            Some(between) => self.touches.ranks[between],
        };
        // Initial versions have the highest IDs but must rank lowest.
        if self.seen.is_initial(version) { 0 } else { version + 1 }
    }

    fn for_each_link(&self, sink: &mut impl FnMut(u32, Link)) {
        match self.guarantee {
            Guarantee::MonotonicReads => self.monotonic_reads(sink),
            Guarantee::ReadYourWrites => {
                self.prefix_links(sink);
                self.read_your_writes(sink);
            }
            Guarantee::MonotonicWrites | Guarantee::WritesFollowReads => {
                self.prefix_links(sink);
                self.after_seen(sink);
            }
        }
    }
}

fn explain_cycle(seen: &ReadsFrom<'_>, cycle: &VersionCycle, guarantee: Guarantee) -> Verdict {
    let mut witness = Witness { anomaly: guarantee.anomaly(), ..Witness::default() };
    let key = seen.log.key_label(cycle.key);
    for step in cycle.steps.iter().filter(|step| step.because != NONE) {
        let (from, to, because) = (seen.writer(step.from), seen.writer(step.to), step.because);
        let reason = match guarantee {
            Guarantee::ReadYourWrites => "whose session had written the first version earlier",
            Guarantee::MonotonicReads => "whose session had read the first version earlier",
            _ if because == to => "which came later in the writer's session",
            Guarantee::MonotonicWrites => {
                "whose session had read a later write by the first version's session"
            }
            Guarantee::WritesFollowReads => {
                "whose session had read a write by a session that had read the first version"
            }
        };
        witness.story.push(format!(
            "The version of key {key} by {} is older than the one by {}: shown by {}, {reason}.",
            seen.describe(from),
            seen.describe(to),
            seen.describe(because)
        ));
        witness.headline = format!("no order of the versions of key {key} satisfies {}", guarantee.name());
        let mut earlier: BTreeSet<u32> = premises(seen, cycle.key, step, guarantee).into_iter().collect();
        earlier.retain(|txn| ![from, because, to].contains(txn));
        witness.story.extend(seen.list("This rests on", &earlier));
        let involved = [from].into_iter().chain(earlier).chain([because, to]);
        witness.entries.extend(involved.filter_map(|txn| seen.entry(txn)));
        if let (Some(from), Some(to)) = (seen.entry(from), seen.entry(to)) {
            witness.edges.push(WitnessEdge { from, to, why: "older".to_string() });
        }
    }
    witness
        .story
        .push("So a version is older than itself or than the initial state: a contradiction.".to_string());
    let mut known = Vec::new();
    witness.entries.retain(|entry| {
        !known.contains(entry) && {
            known.push(*entry);
            true
        }
    });
    if let Some(reader) = older_reader(seen, cycle, guarantee) {
        let reader_name = seen.describe(reader);
        witness.story.push(format!("By the order in which they ended, {reader_name} saw an older version."));
        // Move that read to the end, where the explanation mentions it.
        witness.entries.sort_by_key(|entry| Some(*entry) == seen.entry(reader));
    }
    Verdict::Fail(Box::new(witness))
}

/// Returns the earlier transactions through which the session of `step.because` depends on the first version of `step`.
fn premises(seen: &ReadsFrom<'_>, key: u32, step: &Link, guarantee: Guarantee) -> Vec<u32> {
    let first = seen.writer(step.from);
    let session = |txn: u32| seen.session[txn as usize];
    let place = |txn: u32| seen.place[txn as usize];
    let has_read_first = |txn: &u32| seen.reads(*txn).contains(&Read { key, from: first });
    let so_far = &seen.sessions[session(step.because) as usize][..=place(step.because) as usize];
    let is_own_write = step.because == seen.writer(step.to);
    let own_read = so_far.iter().copied().rfind(has_read_first);
    // For each session, its first transaction that a later write of that session brings along.
    let origins: Table<u32, u32> = match guarantee {
        Guarantee::ReadYourWrites => return Vec::new(),
        Guarantee::MonotonicReads => return own_read.into_iter().collect(),
        Guarantee::MonotonicWrites if is_own_write => return Vec::new(),
        Guarantee::WritesFollowReads if is_own_write => return own_read.into_iter().collect(),
        Guarantee::MonotonicWrites => [(session(first), first)].into_iter().collect(),
        Guarantee::WritesFollowReads => {
            (1..seen.len() as u32).rev().filter(has_read_first).map(|txn| (session(txn), txn)).collect()
        }
    };
    let mut reads = so_far.iter().flat_map(|txn| seen.reads(*txn).iter().map(|read| (*txn, read.from)));
    let chain = reads.find_map(|(reader, writer)| {
        let origin = *origins.get(&session(writer))?;
        let follows = match guarantee {
            Guarantee::MonotonicWrites => place(origin) < place(writer),
            _ => place(origin) <= place(writer),
        };
        follows.then(|| vec![origin, writer, reader])
    });
    chain.unwrap_or_default()
}

/// Returns the transaction that read the older version, if the completions of their writes order the versions.
fn older_reader(seen: &ReadsFrom<'_>, cycle: &VersionCycle, guarantee: Guarantee) -> Option<u32> {
    if !matches!(guarantee, Guarantee::ReadYourWrites | Guarantee::MonotonicReads) {
        return None;
    }
    let shown = cycle.steps.iter().filter(|step| step.because != NONE);
    let wrong = shown.filter(|step| {
        let (older, newer) = (seen.ended(seen.writer(step.from)), seen.ended(seen.writer(step.to)));
        newer < older
    });
    wrong.map(|step| step.because).next()
}
