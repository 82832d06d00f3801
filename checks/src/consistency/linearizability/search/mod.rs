//! The general linearizability search: Wing & Gong's algorithm with Lowe's cache of visited configurations ("Testing
//! for linearizability", 2017, §2–3), driven by completions in history order (ibid. §4).
//!
//! A configuration consists of the next completion to satisfy, the concurrent operations already linearized, the
//! object's state, and the pending (unknown-outcome) operations used. These rules prune the search:
//!
//! - A read-only operation is linearized as early as possible, because it blocks nothing.
//! - A pending operation is used only if the next operation sees its effect.
//! - Equal pending operations are used in invocation order, and equal open operations in completion order.
//! - A configuration is skipped if the same one was visited with fewer pending operations used.
//! - The specification decides when a pending operation is useful: for example, a pending push goes just before the pop
//!   that needs it.
//!
//! The budget counts configurations, not time, so the verdict depends only on the history.

mod cache;
mod plan;

use super::spec::{Op, SearchResult, Spec};
use super::work::Work;
use cache::VisitedCache;
use plan::{NONE, Plan, Required, plan};

/// Returns the number of configurations that the first, short search may visit.
pub(crate) fn short_budget(operations: usize) -> u64 {
    20_000 + 4 * operations as u64
}

/// Memory limit for one object's states and configurations, in 8-byte words (1 GiB).
const MEMORY_WORDS_MAX: u64 = 1 << 27;

/// One choice point on the backtracking stack.
struct Frame {
    /// Length of the undo log, `Search::trail`, before this choice.
    trail: usize,
    end: u32,
    state: u32,
    /// The state before the pending operation in `used` was applied, or `NONE`.
    prior_state: u32,
    /// The next candidate operation to try.
    cursor: Cursor,
    /// The pending operation that led to this frame, or `NONE`.
    used: u32,
}

/// A position among the candidate operations. The search tries the operation that completes next, then the other open
/// operations, then the pending ones.
#[derive(Clone, Copy)]
enum Cursor {
    Target,
    Open(u32),
    Pending(u32),
}

/// The state of one backtracking search.
struct Search<'s, S: Spec> {
    spec: &'s mut S,
    plan: Plan<S::Action>,
    /// The forward links of a doubly linked list of the required operations not yet linearized, in invocation order.
    /// The last index is the list head.
    next: Vec<u32>,
    previous: Vec<u32>,
    done: Vec<bool>,
    used: Vec<bool>,
    /// If true, a pending operation may take effect any number of times.
    reuse_pending: bool,
    /// If `Some`, the search collects all final states instead of stopping at the first linearization.
    finals: Option<Vec<u32>>,
    /// Undo log of the required operations linearized so far. A `NONE` entry means that the search advanced to the next
    /// completion.
    trail: Vec<u32>,
    memory: VisitedCache,
    end: u32,
    furthest: u32,
    steps: u64,
    memory_words_max: u64,
    /// Number of operations tried as the next step since `Work` was last charged.
    tried: u64,
}

/// Searches for a linearization of one object's operations.
///
/// A short search decides most histories. If it does not, `Spec::refute` is tried. Next comes a much faster relaxed
/// search, in which pending operations may repeat: if that finds no linearization, none exists. The full search runs
/// last.
pub(crate) fn solve<S: Spec>(spec: &mut S, deeds: &[Op<'_>], budget: u64, work: &Work) -> SearchResult {
    let plan = match plan(spec, deeds) {
        Ok(plan) => plan,
        Err(reason) => return SearchResult::Unsupported(reason),
    };
    spec.merge_unseen_states();
    let state = spec.initial();
    let short = budget.min(short_budget(deeds.len()));
    let solved = Search::new(spec, plan.clone(), false).run(state, short, work);
    if solved != SearchResult::Exhausted || short == budget {
        return solved;
    }
    if let Some(position) = spec.refute(deeds) {
        return SearchResult::No(position);
    }
    if !plan.optional.is_empty() && spec.is_finite() {
        let generous = Search::new(spec, plan.clone(), true).run(state, budget, work);
        if matches!(generous, SearchResult::No(_)) {
            return generous;
        }
    }
    Search::new(spec, plan, false).run(state, budget, work)
}

/// Returns the object's possible states after all required operations, assuming that pending operations may repeat.
/// Returns `None` if the budget is too small to find them all.
pub(crate) fn final_states<S: Spec>(
    spec: &mut S,
    deeds: &[Op<'_>],
    budget: u64,
    work: &Work,
) -> Option<Vec<u32>> {
    let plan = plan(spec, deeds).ok()?;
    let state = spec.initial();
    if plan.required.is_empty() {
        return plan.optional.is_empty().then(|| vec![state]);
    }
    let has_pending = !plan.optional.is_empty();
    let mut search = Search::new(spec, plan, true);
    // A pending append that repeats makes ever longer states.
    if has_pending {
        search.memory_words_max = MEMORY_WORDS_MAX >> 7;
    }
    search.finals = Some(Vec::new());
    matches!(search.run(state, budget, work), SearchResult::No(_)).then_some(search.finals?)
}

impl<'s, S: Spec> Search<'s, S> {
    fn new(spec: &'s mut S, mut plan: Plan<S::Action>, generous: bool) -> Search<'s, S> {
        if generous {
            plan.optional.retain(|operation| operation.twin == NONE);
        }
        let count = plan.required.len() as u32;
        let next: Vec<_> = (0..=count).map(|index| if index == count { 0 } else { index + 1 }).collect();
        let previous: Vec<_> = (0..=count).map(|index| if index == 0 { count } else { index - 1 }).collect();
        let memory = VisitedCache::new(plan.slots, plan.optional.len() as u32);
        let (done, used) = (vec![false; count as usize], vec![false; plan.optional.len()]);
        Search {
            spec,
            plan,
            next,
            previous,
            done,
            used,
            reuse_pending: generous,
            finals: None,
            trail: Vec::new(),
            memory,
            end: 0,
            furthest: 0,
            steps: 0,
            memory_words_max: MEMORY_WORDS_MAX,
            tried: 0,
        }
    }

    fn run(&mut self, initial: u32, budget: u64, work: &Work) -> SearchResult {
        let mut frames: Vec<Frame> = Vec::new();
        let mut arrival = Some((initial, NONE, NONE, 0));
        loop {
            if let Some((state, mut shadow, used, trail)) = arrival.take() {
                self.steps += 1;
                work.spend_on_configuration(std::mem::take(&mut self.tried));
                if self.steps > budget
                    || work.is_spent()
                    || self.steps.is_multiple_of(1024)
                        && self.spec.memory_words() + self.memory.size_in_words() > self.memory_words_max
                {
                    return SearchResult::Exhausted;
                }
                let open = self.linearize_reads(state, &mut shadow);
                if self.end as usize == self.plan.ends.len() {
                    let Some(finals) = &mut self.finals else { return SearchResult::Yes };
                    if !finals.contains(&state) {
                        finals.push(state);
                    }
                    self.backtrack(trail);
                    continue;
                }
                let cursor = if open && self.memory.visit(self.end, state) {
                    Cursor::Target
                } else {
                    Cursor::Pending(self.plan.optional.len() as u32)
                };
                frames.push(Frame { trail, end: self.end, state, prior_state: shadow, cursor, used });
            }
            let Some(frame) = frames.last_mut() else {
                return SearchResult::No(self.plan.positions[self.furthest as usize]);
            };
            let (state, mut cursor) = (frame.state, frame.cursor);
            let before = (frame.prior_state != NONE).then_some((frame.prior_state, frame.used));
            self.end = frame.end;
            let trail = self.trail.len();
            let found = self.candidate(state, before, &mut cursor);
            frame.cursor = cursor;
            match found {
                Some(Choice::Required(index, state)) => {
                    self.lift(index);
                    arrival = Some((state, NONE, NONE, trail));
                }
                Some(Choice::Optional(index, after)) => {
                    self.use_pending(index);
                    arrival = Some((after, state, index, trail));
                }
                None => {
                    let (trail, used) = (frame.trail, frame.used);
                    frames.pop();
                    self.backtrack(trail);
                    if used != NONE {
                        self.unuse(used);
                    }
                }
            }
        }
    }

    /// Linearizes every read-only operation that `state` allows, and advances past the completions of linearized
    /// operations. Returns false if the configuration is a dead end.
    ///
    /// `shadow` is the state before the pending operation that was just used, if any. It is set to `NONE` once a read
    /// observes that operation's effect.
    fn linearize_reads(&mut self, state: u32, shadow: &mut u32) -> bool {
        loop {
            while let Some(&index) = self.plan.ends.get(self.end as usize)
                && self.done[index as usize]
            {
                self.memory.flip(self.plan.required[index as usize].slot);
                self.trail.push(NONE);
                self.end += 1;
            }
            let Some(&position) = self.plan.positions.get(self.end as usize) else { return true };
            self.furthest = self.furthest.max(self.end);
            let mut index = self.next[self.head()];
            while (index as usize) < self.head() && self.plan.required[index as usize].invoked < position {
                let action = self.plan.required[index as usize].action;
                let mut following = self.next[index as usize];
                if S::is_observation(action) && self.spec.step(state, action).is_some() {
                    self.lift(index);
                    if *shadow != NONE {
                        *shadow = NONE;
                        following = self.next[self.head()];
                    }
                }
                index = following;
            }
            let target = self.plan.ends[self.end as usize];
            if !self.done[target as usize] {
                return !S::HAS_LOOKAHEAD || self.look_ahead(state);
            }
        }
    }

    /// Returns false if the next read of the whole state can no longer be satisfied from `state`. Ignores a read if an
    /// operation that overwrites the state may take effect before it.
    fn look_ahead(&self, state: u32) -> bool {
        let reset = self.plan.resets[self.end as usize];
        let mut observer = self.plan.observers[self.end as usize];
        while observer != NONE && self.plan.positions[observer as usize] < reset {
            let index = self.plan.ends[observer as usize] as usize;
            if !self.done[index] {
                return self.spec.leads_to(state, self.plan.required[index].action);
            }
            observer = self.plan.observers[observer as usize + 1];
        }
        true
    }

    /// Returns the next operation that can be linearized, with the resulting state. If the previous step used a pending
    /// operation, `before` is (the state before that operation, that operation's index).
    fn candidate(&mut self, state: u32, before: Option<(u32, u32)>, cursor: &mut Cursor) -> Option<Choice> {
        let position = self.plan.positions[self.end as usize];
        let target = self.plan.ends[self.end as usize];
        loop {
            self.tried += 1;
            match *cursor {
                Cursor::Target => {
                    *cursor = Cursor::Open(self.next[self.head()]);
                    let action = self.plan.required[target as usize].action;
                    if let Some(after) = self.effect(state, before, action, false) {
                        return Some(Choice::Required(target, after));
                    }
                }
                Cursor::Open(index) => {
                    if index as usize >= self.head() || self.plan.required[index as usize].invoked >= position
                    {
                        *cursor = Cursor::Pending(0);
                        continue;
                    }
                    *cursor = Cursor::Open(self.next[index as usize]);
                    let action = self.plan.required[index as usize].action;
                    if index != target
                        && !self.has_earlier_twin(index, position)
                        && let Some(after) = self.effect(state, before, action, false)
                    {
                        return Some(Choice::Required(index, after));
                    }
                }
                Cursor::Pending(index) => {
                    let operation = *self.plan.optional.get(index as usize)?;
                    if operation.invoked >= position {
                        return None;
                    }
                    *cursor = Cursor::Pending(index + 1);
                    let in_turn = operation.twin == NONE || self.used[operation.twin as usize];
                    if self.used[index as usize] || !in_turn {
                        continue;
                    }
                    if let Some(after) = self.effect(state, before, operation.action, true)
                        && after != state
                    {
                        return Some(Choice::Optional(index, after));
                    }
                }
            }
        }
    }

    /// Returns true if an open operation with an equal action completes earlier. The search can then linearize that
    /// operation instead.
    fn has_earlier_twin(&self, index: u32, position: u64) -> bool {
        let Required { end, action, .. } = self.plan.required[index as usize];
        let mut other = self.next[self.head()];
        while (other as usize) < self.head() {
            let it = &self.plan.required[other as usize];
            if it.invoked >= position {
                return false;
            }
            if it.end < end && it.action == action {
                return true;
            }
            other = self.next[other as usize];
        }
        false
    }

    /// Returns the state after `action`, or `None` if the action is impossible. Also returns `None` if the previous
    /// step used a pending operation that this action does not need.
    #[inline]
    fn effect(
        &mut self,
        state: u32,
        before: Option<(u32, u32)>,
        action: S::Action,
        is_pending: bool,
    ) -> Option<u32> {
        let after = self.spec.step(state, action)?;
        if let Some((shadow, used)) = before {
            let pending = self.plan.optional[used as usize].action;
            if self.spec.step(shadow, action) == Some(after)
                || self.spec.can_defer(shadow, pending, action, is_pending)
            {
                return None;
            }
        }
        Some(after)
    }

    fn head(&self) -> usize {
        self.plan.required.len()
    }

    /// Linearizes a required operation: unlinks it from the list and records it in the trail.
    fn lift(&mut self, index: u32) {
        let (before, after) = (self.previous[index as usize], self.next[index as usize]);
        self.next[before as usize] = after;
        self.previous[after as usize] = before;
        self.done[index as usize] = true;
        self.memory.flip(self.plan.required[index as usize].slot);
        self.trail.push(index);
    }

    /// Undoes steps until the trail has `length` entries.
    fn backtrack(&mut self, length: usize) {
        while self.trail.len() > length {
            match self.trail.pop() {
                Some(NONE) => {
                    self.end -= 1;
                    let index = self.plan.ends[self.end as usize];
                    self.memory.flip(self.plan.required[index as usize].slot);
                }
                Some(index) => {
                    let (before, after) = (self.previous[index as usize], self.next[index as usize]);
                    self.next[before as usize] = index;
                    self.previous[after as usize] = index;
                    self.done[index as usize] = false;
                    self.memory.flip(self.plan.required[index as usize].slot);
                }
                None => return,
            }
        }
    }

    fn use_pending(&mut self, index: u32) {
        if self.reuse_pending {
            return;
        }
        self.used[index as usize] = true;
        self.memory.flip_used(index);
    }

    fn unuse(&mut self, index: u32) {
        if self.reuse_pending {
            return;
        }
        self.used[index as usize] = false;
        self.memory.flip_used(index);
    }
}

/// The next operation to try: its index and the resulting state.
enum Choice {
    Required(u32, u32),
    Optional(u32, u32),
}
