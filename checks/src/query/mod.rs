//! Checks an external history against a named model and consistency level, as `squall check` does.
//!
//! This module maps command-line names to checkers, and supplies the assumptions that a file format leaves open.

mod applicability;
mod catalogue;
mod dispatch;
mod doubts;
pub mod each_model;
mod evidence;
pub mod infer;
mod isolation;
pub mod keys;
mod maelstrom;
pub mod sketch;
mod suggest;
#[cfg(test)]
mod tests;
mod workload;

use sim_core::{Call, History, Value};

use crate::consistency::linearizability::{self, Decision};
use crate::consistency::transactions::{self, version_search};
use crate::consistency::vacuity::unless_vacuous;
use crate::consistency::weak::isolation::Level::Causal;
use crate::consistency::weak::{self, sequential, sessions};
use crate::consistency::workloads::set_full;
use crate::histories::key_names::NamedHistory;
use crate::histories::{Clock, FileDetails, ParsedHistory};
use crate::verdict::{Verdict, nothing_to_check};
use dispatch::{CheckTarget, Level};
use maelstrom::Checker;
use workload::Workload;

pub use sim_core::SimDuration;

pub use crate::consistency::result::QueryResult;
pub use applicability::UnsupportedOperation;
pub use catalogue::CATALOGUE;
pub use infer::{Inference, infer};
pub use maelstrom::MAELSTROM_WORKLOADS;
pub use workload::Bounds;

/// A validated request to check histories against a model.
#[derive(Clone, Debug)]
pub struct Query {
    subject: CheckTarget,
    /// The names of the consistency models that the user asked for, in the order of `subject`.
    asked: Vec<String>,
    /// The initial value of objects; `None` uses the file format's default.
    initial: Option<Value>,
    configurations_max: u64,
    /// Whether the query has a time bound that cannot be checked, because the history has no timestamps.
    lacks_times: bool,
    /// The indexes of the reads that the file marks as final.
    final_reads: Vec<usize>,
    /// Whether a read of a set may repeat an element.
    allows_repeats: bool,
}

/// The command-line arguments from which a `Query` is built.
#[derive(Clone, Debug, Default)]
pub struct QueryArgs<'a> {
    /// The model's name.
    pub model: &'a str,
    /// The initial value of objects.
    pub initial: Option<Value>,
    /// The expected consistency levels. If empty, the strongest for the model.
    pub consistency: &'a [String],
    /// Additional transaction anomalies that must be absent.
    pub anomalies: &'a [String],
    /// Assumptions about the version order of register transactions: `sequential-keys`, `linearizable-keys`,
    /// `writes-follow-reads-keys`.
    pub assume: &'a [String],
    /// Extra parameters that some workloads need.
    pub bounds: Bounds,
}

/// The verdict on a history, before the possibly slow search for a witness.
#[derive(Debug)]
pub struct PendingResult<'a> {
    inner: Inner<'a>,
    options: linearizability::Options,
}

#[derive(Debug)]
enum Inner<'a> {
    Decision(Decision<'a>, &'a History, linearizability::Model),
    /// The history is not sequentially consistent, and no witness has been searched for yet.
    NotSequential(&'a History, linearizability::Model),
    Done(Box<QueryResult>),
}

impl Query {
    /// Builds a query from command-line arguments.
    ///
    /// # Errors
    /// A message if a name is unknown or does not apply to the model.
    pub fn new(args: &QueryArgs<'_>) -> Result<Query, String> {
        let subject = CheckTarget::of(args)?;
        let begins = match &subject {
            CheckTarget::Objects(..) => true,
            CheckTarget::Invariant(invariant, _) => invariant.has_initial(),
            CheckTarget::Maelstrom(checker) => {
                *checker == Checker::FinalSum && matches!(args.initial, Some(Value::Int(_)))
            }
            CheckTarget::Transactions(options) => options.workload == transactions::Workload::RwRegister,
            CheckTarget::SetFull(_) => false,
        };
        if let Some(initial) = args.initial.as_ref().filter(|initial| !begins && **initial != Value::Nil) {
            return Err(format!(
                "the model {} always starts empty and cannot start with {initial}",
                args.model
            ));
        }
        let configurations_max = linearizability::Options::default().configurations_max;
        let starts_empty = args.model == "lin-kv" || matches!(subject, CheckTarget::Transactions(_));
        let initial = args.initial.clone().or(starts_empty.then_some(Value::Nil));
        let allows_repeats = matches!(args.model, "broadcast" | "g-set");
        Ok(Query {
            subject,
            asked: dispatch::asked(args),
            initial,
            configurations_max,
            lacks_times: false,
            final_reads: Vec::new(),
            allows_repeats,
        })
    }

    /// Tells the query which reads the file marks as final. Calls `spelling` to get those marks only if the model needs
    /// them.
    #[must_use]
    pub fn spelled(self, spelling: impl FnOnce() -> FileDetails) -> Query {
        match self.subject {
            CheckTarget::Maelstrom(Checker::FinalSum) => {
                Query { final_reads: spelling().final_reads, ..self }
            }
            _ => self,
        }
    }

    /// Sets the maximum number of configurations to search for each object.
    #[must_use]
    pub fn giving_up_after(self, configurations_max: u64) -> Query {
        Query { configurations_max, ..self }
    }

    /// Adapts the time bounds to the history's clock by adding one clock tick to each. If the history has no
    /// timestamps, marks the bounds as impossible to check.
    #[must_use]
    pub fn timed_by(&self, clock: Clock) -> Query {
        let mut question = self.clone();
        let CheckTarget::Invariant(_, bounds) = &mut question.subject else { return question };
        let settle = bounds.settle.filter(|settle| *settle > SimDuration::ZERO);
        if clock == Clock::Absent {
            question.lacks_times = bounds.age.take().is_some() || settle.is_some();
            bounds.settle = settle.map(|_| SimDuration::FOREVER);
        } else {
            bounds.age = bounds.age.map(|age| age + clock.tick());
            bounds.settle = settle.map(|settle| settle + clock.tick()).or(bounds.settle);
        }
        question
    }

    /// Returns whether the query has a time bound.
    #[must_use]
    pub fn is_of_times(&self) -> bool {
        matches!(&self.subject, CheckTarget::Invariant(_, bounds)
            if bounds.age.is_some() || bounds.settle.is_some_and(|settle| settle > SimDuration::ZERO))
    }

    /// Returns the objects' initial value, and whether that value is assumed rather than given. Returns `None` if the
    /// model uses no initial value.
    #[must_use]
    pub fn start(&self, foreign: &ParsedHistory) -> Option<(Value, bool)> {
        use linearizability::Model;
        let matters = match &self.subject {
            CheckTarget::Objects(model, _) => {
                matches!(model, Model::Register | Model::KeyValue | Model::MultiRegister)
            }
            CheckTarget::Invariant(invariant, _) => invariant.has_initial(),
            CheckTarget::Transactions(..) | CheckTarget::SetFull(_) | CheckTarget::Maelstrom(_) => false,
        };
        match &self.initial {
            Some(initial) => (matters || *initial != Value::Nil).then(|| (initial.clone(), false)),
            None => matters.then(|| (foreign.initial(), true)),
        }
    }

    fn options(&self, foreign: &ParsedHistory) -> linearizability::Options {
        linearizability::Options {
            initial: self.initial.clone().unwrap_or_else(|| foreign.initial()),
            names: foreign.keys.clone(),
            configurations_max: self.configurations_max,
            ..linearizability::Options::default()
        }
    }

    /// Checks a history. The verdict is unknown if a gap in its file could reverse it.
    #[must_use]
    pub fn ask<'a>(&self, foreign: &'a ParsedHistory) -> PendingResult<'a> {
        let mut pending = self.judge(foreign);
        let lacking = || {
            evidence::of_changes(&self.subject, &foreign.history, &pending.options.initial)
                .or_else(|| evidence::of_real_time(&self.subject, foreign))
        };
        let missing = (pending.word() == "pass").then(lacking).flatten().map(nothing_to_check);
        if let Some(reason) = missing.or_else(|| doubts::objection(self, foreign, pending.word())) {
            pending.inner = Inner::Done(Box::new(QueryResult::from(Verdict::Unknown(reason))));
        }
        pending
    }

    fn judge<'a>(&self, foreign: &'a ParsedHistory) -> PendingResult<'a> {
        let options = self.options(foreign);
        let (history, initial) = (&foreign.history, options.initial.clone());
        let named = NamedHistory::new(history, &foreign.keys);
        let inner = match &self.subject {
            subject if let Some(reason) = evidence::without_results(subject, history) => {
                Inner::Done(Box::new(QueryResult::from(Verdict::Unknown(format!("not judged: {reason}")))))
            }
            CheckTarget::Objects(linearizability::Model::PriorityQueue, _)
                if let Some(reason) = linearizability::priority::ambiguous_order(history) =>
            {
                Inner::Done(Box::new(QueryResult::from(Verdict::Unknown(format!("not judged: {reason}")))))
            }
            CheckTarget::Objects(_, levels)
                if levels.iter().any(|level| level.needs_registers())
                    && let Some(reason) = non_register_error(history) =>
            {
                Inner::Done(Box::new(QueryResult::from(Verdict::Unknown(reason))))
            }
            CheckTarget::Objects(model, levels) => check_levels(history, *model, levels, &options),
            CheckTarget::Transactions(expected) => {
                Inner::Done(Box::new(isolation::check(named, expected, &options)))
            }
            CheckTarget::SetFull(false) if self.allows_repeats => {
                Inner::Done(Box::new(maelstrom::grow_only_set(history)))
            }
            CheckTarget::SetFull(linearizable) => {
                Inner::Done(Box::new(QueryResult::from(set_full::check(history, *linearizable).1)))
            }
            CheckTarget::Maelstrom(checker) => {
                let mut answer = checker.check(history, &self.final_reads, &initial);
                answer.verdict = unless_vacuous(answer.verdict, || evidence::of_maelstrom(*checker, named));
                Inner::Done(Box::new(answer))
            }
            CheckTarget::Invariant(invariant, bounds) => {
                Inner::Done(Box::new(self.check_workload(*invariant, bounds, foreign, &initial)))
            }
        };
        PendingResult { inner, options }
    }

    /// Checks a workload's invariant, and lists the violating keys.
    fn check_workload(
        &self,
        invariant: Workload,
        bounds: &Bounds,
        foreign: &ParsedHistory,
        initial: &Value,
    ) -> QueryResult {
        let named = NamedHistory::new(&foreign.history, &foreign.keys);
        let mut answer = QueryResult::from(invariant.judge(named, initial, bounds));
        if self.lacks_times {
            // A read that misses no newer version has age zero, so it passes without timestamps.
            let fresh = Bounds { versions: Some(0), ..*bounds };
            let is_open = match &answer.verdict {
                Verdict::Pass => invariant.judge(named, initial, &fresh).is_fail(),
                // The times are not the cause if the reason stays the same without a time to settle.
                Verdict::Unknown(_) => {
                    invariant.judge(named, initial, &Bounds { settle: None, ..*bounds }) != answer.verdict
                }
                Verdict::Fail(_) => false,
            };
            if is_open {
                let option = if bounds.settle.is_some() { "--settle" } else { "--age" };
                answer.verdict = Verdict::Unknown(nothing_to_check(&format!(
                    "{option} requires times, and the events have none"
                )));
            }
        }
        answer.verdict = unless_vacuous(answer.verdict, || evidence::of_workload(invariant, bounds, named));
        if answer.verdict.is_fail() && invariant.is_by_key() {
            answer.notes.extend(keys::violated(named.history, &foreign.keys, |part| {
                invariant.judge(NamedHistory::new(part, &foreign.keys), initial, bounds).is_fail()
            }));
        }
        answer
    }
}

/// Returns an error message if the history has an operation that registers do not support.
fn non_register_error(history: &History) -> Option<String> {
    let other = history.entries.iter().map(|entry| &entry.operation.call).find(|call| {
        !matches!(
            call,
            Call::Read | Call::Write(_) | Call::Cas { .. } | Call::Delete | Call::Append(_) | Call::Txn(_)
        )
    })?;
    Some(format!("a register has no operation \"{}\"", other.name()))
}

/// Checks each consistency level. Returns the first violation, else the first unknown verdict, else a pass.
fn check_levels<'a>(
    history: &'a History,
    model: linearizability::Model,
    levels: &[Level],
    options: &linearizability::Options,
) -> Inner<'a> {
    let (named, initial) = (NamedHistory::new(history, &options.names), &options.initial);
    let mut worst = Verdict::Pass;
    for level in levels {
        let verdict = match *level {
            Level::Linearizable
                if model == linearizability::Model::MultiRegister
                    && let Some(verdict) = isolation::by_values(named, initial) =>
            {
                verdict
            }
            Level::Linearizable => match linearizability::decide(history, model, options) {
                decision if decision.word() == "fail" => return Inner::Decision(decision, history, model),
                decision => decision.explain(options),
            },
            Level::Sequential => match sequential::decide_model(history, model, options) {
                Some(verdict) => verdict,
                None => return Inner::NotSequential(history, model),
            },
            Level::CausalMemory => sequential::check_causal_memory(history, model, options),
            Level::Isolation(Causal) => sequential::check_causal(history, model, options),
            Level::Isolation(level) => weak::isolation::check(named, level, initial),
            Level::Session(guarantee) => sessions::check(named, guarantee, initial),
            Level::Unordered(isolation, respect) => version_search::check(named, isolation, respect, initial),
        };
        let verdict = unless_vacuous(verdict, || evidence::of_level(*level, named));
        if verdict.is_fail() || worst == Verdict::Pass {
            worst = verdict;
        }
        if worst.is_fail() {
            break;
        }
    }
    let mut answer = QueryResult::from(worst);
    if levels.contains(&Level::Isolation(Causal)) && !levels.contains(&Level::CausalMemory) {
        answer.notes.push(
            "causal tests causal convergence; causal-memory lets each process order concurrent writes itself"
                .to_owned(),
        );
    }
    Inner::Done(Box::new(answer))
}

impl PendingResult<'_> {
    /// Returns the verdict as `pass`, `fail` or `unknown`.
    #[must_use]
    pub fn word(&self) -> &'static str {
        match &self.inner {
            Inner::Decision(decision, ..) => decision.word(),
            Inner::NotSequential(..) => "fail",
            Inner::Done(answer) => answer.verdict.word(),
        }
    }

    /// Returns whether [`PendingResult::answer`] must still search for a witness, which can take much longer than the
    /// verdict did.
    #[must_use]
    pub fn needs_search(&self) -> bool {
        self.word() == "fail" && !matches!(self.inner, Inner::Done(_))
    }

    /// Returns the full result, searching for a witness if necessary.
    #[must_use]
    pub fn answer(self) -> QueryResult {
        match self.inner {
            Inner::Decision(decision, history, model) => {
                let mut answer = QueryResult::from(decision.explain(&self.options));
                if answer.verdict.is_fail() {
                    answer.notes.extend(keys::not_linearizable(history, model, &self.options));
                }
                answer
            }
            Inner::NotSequential(history, model) => {
                QueryResult::from(linearizability::sequential::explain(history, model, &self.options))
            }
            Inner::Done(answer) => *answer,
        }
    }
}
