//! Chooses when each chain (a write and the compare-and-sets that build on it) takes effect, such that every failed
//! compare-and-set sees a value other than the one it expected.
//!
//! The algorithm is greedy and places each chain as late as possible. A value stays in the register until the next
//! chain's deadline. It must leave sooner if a failed compare-and-set that expected it began after it was written: by
//! the end of that operation. Its replacement is the most urgent chain that can take effect at once, or a pending write
//! that nobody read.
//!
//! For a given order, late placement is best: a failed compare-and-set that began before its expected value was written
//! adds no constraint. If nothing can replace a value, the value's chain moves before the previous chain and placement
//! restarts.

use super::chain::{Chain, FailedCas, NONE, Zone};
use crate::consistency::linearizability::spec::PENDING;

/// Maximum number of chains to examine when looking for a replacement value.
const MAX_CANDIDATES: usize = 1_000;

/// Maximum number of placement attempts.
const ATTEMPTS_MAX: usize = 200;

/// The linearization point of a write: `value` takes effect between the event at position `at` and the next event.
#[derive(Clone, Copy, Debug)]
pub(super) struct Step {
    pub value: u32,
    pub at: u64,
}

/// The preferred kind of write for replacing a value that a failed compare-and-set must not see.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Prefer {
    /// A write that must take effect anyway.
    Required,
    /// A pending write whose value nobody read.
    Pending,
}

/// A chain with the deadline for its first write.
#[derive(Clone, Copy, Debug)]
struct DueChain {
    at: u64,
    /// Whether the chain was moved ahead of other chains with the same deadline.
    moved: bool,
    chain: Chain,
    placed: bool,
}

/// The result of one placement attempt.
enum Outcome {
    Placed(Vec<Step>),
    /// No write could replace the last chain's value. Holds the first value and start time of each chain placed so far.
    Stuck(Vec<Step>),
    Failed,
}

/// The state of one placement attempt.
struct Placement<'a> {
    zones: &'a [Zone],
    refusals: &'a [FailedCas],
    steps: Vec<Step>,
    /// All chains, placed or not, sorted by deadline.
    due: Vec<DueChain>,
    first: usize,
    /// The first value and start time of each chain placed so far.
    roots: Vec<Step>,
    /// Unread pending writes that can serve as replacements, latest first.
    spares: Vec<u32>,
    /// The earliest time at which the current value may be replaced.
    settled: u64,
}

/// Returns a linearization point for each value, in order, or `None` if the greedy placement fails.
///
/// `refusals` must be sorted by value and invocation, and `forward` by time.
pub(super) fn place_chains(
    zones: &[Zone],
    forward: &[Chain],
    backward: &[Chain],
    failed_cas: &[FailedCas],
    prefer: Prefer,
) -> Option<Vec<Step>> {
    let mut due = chain_deadlines(forward, backward);
    let spares = spares(zones, failed_cas);
    for _ in 0..ATTEMPTS_MAX {
        due.sort_by_key(|due| (due.at, due.chain.is_forward(), !due.moved, due.chain.first_end));
        let placement = Placement {
            zones,
            refusals: failed_cas,
            steps: Vec::with_capacity(zones.len()),
            due: due.clone(),
            first: 0,
            roots: Vec::new(),
            spares: spares.clone(),
            settled: 0,
        };
        match placement.run(prefer) {
            Outcome::Placed(steps) => return Some(steps),
            Outcome::Stuck(roots) => move_earlier(&mut due, &roots)?,
            Outcome::Failed => return None,
        }
    }
    None
}

/// Moves the last placed chain ahead of the latest earlier chain that it can precede. Returns `None` if it cannot move.
fn move_earlier(due: &mut [DueChain], roots: &[Step]) -> Option<()> {
    let (last, before) = roots.split_last()?;
    let last = due.iter_mut().find(|due| due.chain.root == last.value)?;
    let before = before.iter().rev().find(|step| step.at >= last.chain.last_start)?;
    if last.chain.is_forward() || last.moved && last.at <= before.at {
        return None;
    }
    (last.at, last.moved) = (before.at, true);
    Some(())
}

/// Returns each chain with its deadline. If a backward chain ends inside a forward chain, it must be placed before the
/// forward one. The `zones` module defines forward and backward.
fn chain_deadlines(forward: &[Chain], backward: &[Chain]) -> Vec<DueChain> {
    let forward_due = forward.iter().map(|chain| chain.first_end.saturating_sub(1));
    let backward_due = backward.iter().map(|chain| {
        let index = forward.partition_point(|other| other.first_end < chain.first_end);
        let around = index.checked_sub(1).map(|index| &forward[index]);
        let around = around.filter(|around| around.last_start > chain.first_end);
        around.map_or(chain.first_end, |around| around.first_end).saturating_sub(1)
    });
    let chains = backward.iter().zip(backward_due).chain(forward.iter().zip(forward_due));
    chains.map(|(chain, at)| DueChain { at, moved: false, chain: *chain, placed: false }).collect()
}

/// Returns the values of pending writes that nobody read and no failed compare-and-set expected, latest first.
fn spares(zones: &[Zone], failed_cas: &[FailedCas]) -> Vec<u32> {
    let is_refused = |value: u32| failed_cas.binary_search_by_key(&value, |refusal| refusal.value).is_ok();
    let unseen = (0..zones.len() as u32).filter(|&value| {
        let zone = &zones[value as usize];
        !zone.certain && zone.written != PENDING && !is_refused(value)
    });
    let mut spares: Vec<u32> = unseen.collect();
    spares.sort_by_key(|&value| std::cmp::Reverse(zones[value as usize].written));
    spares
}

impl Placement<'_> {
    fn run(mut self, prefer: Prefer) -> Outcome {
        loop {
            while self.due.get(self.first).is_some_and(|due| due.placed) {
                self.first += 1;
            }
            let gone = self.steps.last().map_or(PENDING, |last| self.replace_by(*last));
            match self.due.get(self.first) {
                None if gone == PENDING => return Outcome::Placed(self.steps),
                Some(due) if gone >= due.at => {
                    let at = due.at;
                    if self.place_chain(self.first, at).is_none() {
                        return Outcome::Failed;
                    }
                }
                _ if gone < self.settled => return Outcome::Failed,
                _ => {
                    let laid = self.roots.len();
                    if self.replace(gone, prefer).is_none() {
                        return if self.roots.len() == laid {
                            Outcome::Stuck(self.roots)
                        } else {
                            Outcome::Failed
                        };
                    }
                }
            }
        }
    }

    /// Returns the deadline for replacing the value of `step`, imposed by later failed compare-and-sets that expected
    /// it.
    fn replace_by(&self, step: Step) -> u64 {
        let from = self
            .refusals
            .partition_point(|refusal| (refusal.value, refusal.invoked) <= (step.value, step.at));
        let later = self.refusals[from..].iter().take_while(|refusal| refusal.value == step.value);
        later.map(|refusal| refusal.returned - 1).min().unwrap_or(PENDING)
    }

    /// Replaces the current value at time `at` with another chain or a pending write.
    fn replace(&mut self, at: u64, prefer: Prefer) -> Option<()> {
        let open = self.first..self.due.len().min(self.first.saturating_add(MAX_CANDIDATES));
        let whole = open.clone().find(|&index| {
            let DueChain { chain, placed: laid, .. } = &self.due[index];
            !laid && !chain.is_forward() && chain.last_start <= at
        });
        let last = self.steps.last().map_or(NONE, |last| last.value);
        let spare = self.spares.iter().position(|&value| {
            let zone = &self.zones[value as usize];
            zone.written <= at && (zone.from == NONE || zone.from == last)
        });
        if let (Some(spare), true) = (spare, prefer == Prefer::Pending || whole.is_none()) {
            let value = self.spares.remove(spare);
            self.steps.push(Step { value, at });
            self.settled = at;
            return Some(());
        }
        // A chain can also be used once its first write has been invoked, if no other chain is due before the chain's
        // last invocation.
        let mut waiting = open.clone().filter(|&index| !self.due[index].placed);
        let (one, other) = (waiting.next(), waiting.next());
        let begun = |&index: &usize| {
            let DueChain { chain, placed: laid, .. } = &self.due[index];
            let next = if Some(index) == one { other } else { one };
            let free = next.is_none_or(|next| chain.last_start <= self.due[next].at);
            !laid && free && self.zones[chain.root as usize].written <= at
        };
        let index = whole.or_else(|| open.clone().find(begun))?;
        self.place_chain(index, at)
    }

    /// Places a chain starting at time `at`, with each later value as late as possible.
    fn place_chain(&mut self, index: usize, at: u64) -> Option<()> {
        if at < self.settled {
            return None;
        }
        self.due[index].placed = true;
        self.roots.push(Step { value: self.due[index].chain.root, at });
        let next = self.due[self.first..].iter().find(|due| !due.placed);
        let mut latest = next.map_or(PENDING, |next| next.at.saturating_add(1));
        let chain = self.due[index].chain;
        let mut values: Vec<(u32, u64)> = Vec::new();
        let mut value = chain.root;
        while value != NONE {
            values.push((value, PENDING));
            value = self.zones[value as usize].next;
        }
        for (value, bound) in values.iter_mut().rev() {
            let zone = &self.zones[*value as usize];
            latest = latest.min(zone.read_end).min(zone.write_end);
            *bound = latest.saturating_sub(1);
        }
        let mut settled = 0;
        let mut comes = at;
        for (position, &(value, bound)) in values.iter().enumerate() {
            let zone = &self.zones[value as usize];
            settled = settled.max(zone.written);
            if position > 0 {
                let gone = self.steps.last().map_or(PENDING, |last| self.replace_by(*last));
                comes = comes.max(bound.min(gone));
                if gone < comes || comes < settled {
                    return None;
                }
            }
            self.steps.push(Step { value, at: comes });
            settled = settled.max(zone.read_start);
        }
        self.settled = settled.max(chain.last_start);
        Some(())
    }
}
