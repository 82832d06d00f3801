//! Finds whether only the operations on a few keys fail, and which interrupted operation used such a key before.

use std::collections::BTreeMap;

use sim_core::{Entry, Key};

use crate::explain::candidate::{Candidate, Rank};
use crate::explain::case::Case;
use crate::explain::findings::Failing;
use crate::explain::index::{Event, Index, Line, Lines, group_by};
use crate::explain::trail::Trail;

/// Maximum number of operations before a crash among which an interrupted one is sought.
const CANDIDATES_MAX: usize = 30;

#[derive(Default)]
struct Uses {
    all: usize,
    failed: usize,
}

pub fn hot_keys<'a>(case: &Case<'a>, example: &Trail<'a>) -> Option<Vec<Candidate<'a>>> {
    let run = case.run;
    let entries = &case.record.history.entries;
    let failed = &case.subject.operations;
    let mut keys: BTreeMap<Key, Uses> = BTreeMap::new();
    for (index, entry) in entries.iter().enumerate().take(failed.last()? + 1).skip(failed[0]) {
        let uses = keys.entry(entry.operation.key?).or_default();
        uses.all += 1;
        uses.failed += usize::from(failed.binary_search(&index).is_ok());
    }
    let used = keys.len();
    keys.retain(|_, uses| uses.failed >= 3 && uses.failed * 10 >= uses.all * 8);
    let count: usize = keys.values().map(|uses| uses.failed).sum();
    if count * 2 <= failed.len() || keys.len() * 3 > used {
        return None;
    }
    let line = example.lines[0];
    let mut found =
        vec![Candidate::cause(Failing::HotKeys { keys: keys.keys().copied().collect(), used, count, line })];
    if let Some(down) = run.before(line).iter().rfind(|line| line.is_down()) {
        let is_hot = |entry: &Entry| {
            entry.invoked <= down.at && entry.operation.key.is_some_and(|key| keys.contains_key(&key))
        };
        let earlier = (0..example.operation).rev().filter(|index| is_hot(&entries[*index]));
        let mut trails = earlier.take(CANDIDATES_MAX).filter_map(|operation| Trail::of(run, operation));
        found.extend(trails.find_map(|trail| interrupted(run, &trail, down)).into_iter().flatten());
    }
    Some(found)
}

/// A node goes down after it has sent an operation's value, and sends it again only later or never.
fn interrupted<'a>(run: &'a Index<'a>, trail: &Trail<'a>, down: &'a Line) -> Option<Vec<Candidate<'a>>> {
    let key = trail.entry.operation.key?;
    let own = trail.carriers.iter().filter(|sent| sent.who == down.who);
    let (before, after): (Lines<'a>, Lines<'a>) = own.partition(|sent| **sent < down);
    let next = after.first().copied();
    let is_interrupted = trail.end > down || next.is_some();
    if !is_interrupted {
        return None;
    }
    let last_kind = group_by(&before, &|sent| sent.name).pop()?;
    let last = last_kind[0];
    let finding =
        Failing::Interrupted { operation: trail.operation, begin: trail.lines[0], down, last, next };
    Some([Candidate::cause(finding)].into_iter().chain(recovery(run, key, down)).collect())
}

fn recovery<'a>(run: &'a Index<'a>, key: Key, down: &'a Line) -> Option<Candidate<'a>> {
    let is_new = |entry: &Entry| entry.operation.key == Some(key) && entry.invoked > down.at && entry.is_ok();
    let mut completions = run.after(down).iter().filter(|line| line.event == Event::Completed);
    let success = completions.find(|line| {
        line.operation.is_some_and(|index| is_new(&run.record.history.entries[index as usize]))
    })?;
    let back = run.restart_after(down)?;
    Some(Candidate::new(
        Rank::Detail.or_cause(success > back),
        Failing::KeyRecovers { key, down, back, success },
    ))
}
