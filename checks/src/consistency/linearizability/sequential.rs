//! Checks sequential consistency (Lamport, IEEE Trans. Computers 1979): there must be a total order of all operations
//! that respects each process's order, but not necessarily real time. The property is not local, so all objects are
//! searched together.
//!
//! A configuration consists of each process's progress, each object's state, and the pending operations used. The
//! search visits each configuration once and applies read-only operations as early as possible. There is no fast path,
//! and the problem is NP-complete (Gibbons & Korach, 1997).

use indexmap::{IndexMap, IndexSet};
use sim_core::History;

use super::decide::decide;
use super::explain::describe_entry;
use super::hash::BuildQuickHasher;
use super::partition::{Part, parts};
use super::solve::{Task, with_spec};
use super::spec::{Op, SearchResult, Spec};
use super::{Model, Options};
use crate::verdict::{Verdict, Witness};

/// Violations with more operations than this are not shrunk.
const SHRINK_MAX: usize = 400;
/// Maximum number of configurations that one shrinking attempt may search.
const ATTEMPT_MAX: u64 = 20_000;

/// Returns a pass or unknown verdict, or `None` for a violation. In that case, call [`explain`] to get the witness.
pub(crate) fn verdict(history: &History, model: Model, options: &Options) -> Option<Verdict> {
    if decide(history, model, options).word() == "pass" {
        return Some(Verdict::Pass);
    }
    let entries: Vec<usize> = (0..history.entries.len()).collect();
    match solve(history, model, &parts(history, model), &entries, options) {
        SearchResult::Yes => Some(Verdict::Pass),
        SearchResult::No(_) => None,
        SearchResult::Exhausted => Some(Verdict::Unknown(format!(
            "gave up after {} configurations of all objects",
            options.configurations_max
        ))),
        SearchResult::Unsupported(reason) => Some(Verdict::Unknown(reason)),
    }
}

/// Searches for a small witness in a history that is not sequentially consistent.
pub(crate) fn explain(history: &History, model: Model, options: &Options) -> Verdict {
    Verdict::Fail(Box::new(witness(history, model, &parts(history, model), options)))
}

/// Searches for a sequentially consistent order of the given entries.
fn solve(
    history: &History,
    model: Model,
    parts: &[Part<'_>],
    entries: &[usize],
    options: &Options,
) -> SearchResult {
    let kept: IndexSet<usize, BuildQuickHasher> = entries.iter().copied().collect();
    let mut deeds: Vec<(u32, Op<'_>)> = Vec::new();
    for (part, it) in parts.iter().enumerate() {
        deeds.extend(
            it.deeds.iter().filter(|deed| kept.contains(&deed.entry)).map(|deed| (part as u32, *deed)),
        );
    }
    deeds.sort_by_key(|(_, deed)| (deed.invoked, deed.entry));
    let all: Vec<Op<'_>> = deeds.iter().map(|(_, deed)| *deed).collect();
    let search =
        OrderSearch { history, deeds: &deeds, parts: parts.len(), budget: options.configurations_max };
    with_spec(model, &all, options, search)
}

/// The search for a total order, as a `Task` that runs with any specification.
struct OrderSearch<'a, 'd> {
    history: &'a History,
    deeds: &'a [(u32, Op<'d>)],
    parts: usize,
    budget: u64,
}

/// One operation of a process.
#[derive(Clone, Copy)]
struct Step<A> {
    part: u32,
    action: A,
}

/// A pending operation. It may take effect once `process` has completed `after` steps.
struct Optional<A> {
    process: u32,
    after: u32,
    step: Step<A>,
}

/// All operations, by process.
struct Plan<A> {
    required: Vec<Vec<Step<A>>>,
    optional: Vec<Optional<A>>,
}

impl Task for OrderSearch<'_, '_> {
    type Outcome = SearchResult;

    fn with<S: Spec>(self, spec: &mut S) -> SearchResult {
        let mut plan: Plan<S::Action> = Plan { required: Vec::new(), optional: Vec::new() };
        let mut processes: IndexMap<u32, (), BuildQuickHasher> = IndexMap::default();
        for (part, deed) in self.deeds {
            let action = match spec.action(deed) {
                Ok(Some(action)) => action,
                Ok(None) => continue,
                Err(reason) => return SearchResult::Unsupported(reason),
            };
            let process = processes.insert_full(self.history.entries[deed.entry].process, ()).0;
            if process == plan.required.len() {
                plan.required.push(Vec::new());
            }
            let step = Step { part: *part, action };
            if deed.is_required() {
                plan.required[process].push(step);
            } else {
                let after = plan.required[process].len() as u32;
                plan.optional.push(Optional { process: process as u32, after, step });
            }
        }
        plan.optional.retain(|optional| !spec.is_irrelevant(optional.step.action));
        let initial = spec.initial();
        let mut configuration = vec![0; plan.required.len()];
        configuration.extend(std::iter::repeat_n(initial, self.parts));
        configuration.extend(std::iter::repeat_n(0, plan.optional.len()));
        Search { spec, plan, seen: IndexSet::default(), parts: self.parts }.run(configuration, self.budget)
    }
}

struct Search<'s, S: Spec> {
    spec: &'s mut S,
    plan: Plan<S::Action>,
    seen: IndexSet<Vec<u32>, BuildQuickHasher>,
    parts: usize,
}

impl<S: Spec> Search<'_, S> {
    /// Runs a depth-first search. A configuration is a vector of each process's next step, each object's state, and a
    /// used flag per pending operation.
    fn run(&mut self, mut first: Vec<u32>, budget: u64) -> SearchResult {
        self.apply_reads(&mut first);
        let mut left = vec![first];
        while let Some(configuration) = left.pop() {
            if self.is_done(&configuration) {
                return SearchResult::Yes;
            }
            if self.seen.contains(&configuration) {
                continue;
            }
            let weight = self.seen.len() as u64 * configuration.len() as u64 + 2 * self.spec.memory_words();
            if self.seen.len() as u64 >= budget || weight > 1 << 28 {
                return SearchResult::Exhausted;
            }
            // Reverse the successors, so that the search tries the processes in order and the pending operations last.
            let from = left.len();
            self.successors(&configuration, &mut left);
            left[from..].reverse();
            self.seen.insert(configuration);
        }
        SearchResult::No(super::spec::PENDING - 1)
    }

    fn is_done(&self, configuration: &[u32]) -> bool {
        self.plan.required.iter().zip(configuration).all(|(steps, at)| *at as usize == steps.len())
    }

    fn successors(&mut self, configuration: &[u32], left: &mut Vec<Vec<u32>>) {
        let processes = self.plan.required.len();
        for process in 0..processes {
            let Some(step) = self.plan.required[process].get(configuration[process] as usize) else {
                continue;
            };
            let (part, action) = (processes + step.part as usize, step.action);
            if let Some(after) = self.spec.step(configuration[part], action) {
                let mut next = configuration.to_vec();
                next[process] += 1;
                next[part] = after;
                self.apply_reads(&mut next);
                left.push(next);
            }
        }
        for index in 0..self.plan.optional.len() {
            let Optional { process, after, step } = &self.plan.optional[index];
            let mark = processes + self.parts + index;
            if configuration[mark] > 0 || configuration[*process as usize] < *after {
                continue;
            }
            let (part, action) = (processes + step.part as usize, step.action);
            if let Some(after) = self.spec.step(configuration[part], action)
                && after != configuration[part]
            {
                let mut next = configuration.to_vec();
                (next[mark], next[part]) = (1, after);
                self.apply_reads(&mut next);
                left.push(next);
            }
        }
    }

    /// Advances each process past the read-only operations that the current state allows.
    fn apply_reads(&mut self, configuration: &mut [u32]) {
        let processes = self.plan.required.len();
        for process in 0..processes {
            while let Some(step) = self.plan.required[process].get(configuration[process] as usize)
                && S::is_observation(step.action)
                && self.spec.step(configuration[processes + step.part as usize], step.action).is_some()
            {
                configuration[process] += 1;
            }
        }
    }
}

/// Builds a small witness by removing reads as long as the remaining operations still have no valid order.
fn witness(history: &History, model: Model, parts: &[Part<'_>], options: &Options) -> Witness {
    let mut kept: Vec<usize> =
        parts.iter().flat_map(|part| part.deeds.iter().map(|deed| deed.entry)).collect();
    kept.sort_unstable();
    let quick = Options { configurations_max: ATTEMPT_MAX, ..options.clone() };
    let fails =
        |entries: &[usize]| matches!(solve(history, model, parts, entries, &quick), SearchResult::No(_));
    let mut size = if kept.len() <= SHRINK_MAX { kept.len().next_power_of_two() } else { 0 };
    while size > 0 {
        let mut end = kept.len();
        while end > 0 {
            let start = end.saturating_sub(size);
            let may_go = |&entry: &usize| history.entries[entry].operation.call.is_read_only();
            let rest =
                |(at, entry): (usize, &usize)| (at < start || at >= end || !may_go(entry)).then_some(*entry);
            let trial: Vec<usize> = kept.iter().enumerate().filter_map(rest).collect();
            if trial.len() < kept.len() && fails(&trial) {
                kept = trial;
            }
            end = start;
        }
        size /= 2;
    }
    let mut story = vec!["The operations, each process's in its own order:".to_owned()];
    let mut listed = kept.clone();
    listed.sort_by_key(|&entry| (history.entries[entry].process, history.entries[entry].invoked_index));
    const TOLD_MAX: usize = 30;
    story.extend(listed.iter().take(TOLD_MAX).map(|&entry| describe_entry(history, entry, model, options)));
    if listed.len() > TOLD_MAX {
        story.push(format!("… and {} more.", listed.len() - TOLD_MAX));
    }
    story.push(
        "No total order that respects each process's order produces these results. All orders were tried."
            .to_owned(),
    );
    Witness {
        anomaly: "sequential consistency violation".to_owned(),
        headline: format!(
            "no order of {} operations that respects each process's order explains the results",
            kept.len()
        ),
        story,
        entries: kept,
        edges: Vec::new(),
    }
}
