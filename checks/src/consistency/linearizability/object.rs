//! Linearizability checking for custom data types, which other crates specify with the `Object` trait.

use std::fmt::Debug;
use std::hash::Hash;

use indexmap::IndexSet;
use sim_core::{Answer, Call, Entry, History};

use super::hash::BuildQuickHasher;
use super::partition::parts;
use super::spec::{Op, SearchResult, Spec};
use super::work::Work;
use super::{Model, Options, search};
use crate::verdict::{Verdict, Witness, nothing_to_check};

/// The sequential specification of a custom data type. Clients call its custom operations with `Invoke(n)`.
///
/// ```
/// use checks::consistency::linearizability::Object;
/// use sim_core::Answer;
/// use sim_core::{Call, Value};
///
/// /// A machine that issues the tickets 1, 2, 3 …
/// struct Tickets;
///
/// impl Object for Tickets {
///     type State = i64;
///     fn initial(&self) -> i64 { 0 }
///     fn apply(&self, last: &i64, _: &Call, answer: Option<&Answer>) -> Option<i64> {
///         let next = last + 1;
///         let fits = answer.is_none_or(|answer| *answer == Answer::Value(Value::Int(next)));
///         fits.then_some(next)
///     }
/// }
/// ```
pub trait Object {
    /// The object's state.
    type State: Clone + Debug + Eq + Hash;

    /// Returns the initial state.
    fn initial(&self) -> Self::State;

    /// Returns the state after an operation, or `None` if `answer` is impossible in this state. `answer` is `None` if
    /// the client received no reply.
    fn apply(&self, state: &Self::State, call: &Call, answer: Option<&Answer>) -> Option<Self::State>;
}

/// Maximum number of operations listed in a witness. The last ones are shown.
const MAX_WITNESS_OPS: usize = 12;

/// Checks a history for linearizability against a custom specification. Each key is a separate object.
/// `options.initial` has no effect.
#[must_use]
pub fn check_object<O: Object>(history: &History, object: &O, options: &Options) -> Verdict {
    if !history.entries.iter().any(Entry::is_ok) {
        return Verdict::Unknown(nothing_to_check("no operation succeeded"));
    }
    let mut open = None;
    for part in parts(history, Model::Register) {
        let (states, actions) = (IndexSet::default(), IndexSet::default());
        match search::solve(
            &mut ObjectSpec { object, states, actions },
            &part.deeds,
            options.configurations_max,
            &Work::unlimited(),
        ) {
            SearchResult::Yes => {}
            SearchResult::No(position) => {
                return Verdict::Fail(Box::new(witness(history, &part.deeds, position)));
            }
            SearchResult::Exhausted => {
                let limit = options.configurations_max;
                open = Some(format!("gave up after {limit} configurations of one object"));
            }
            SearchResult::Unsupported(reason) => open = Some(reason),
        }
    }
    open.map_or(Verdict::Pass, Verdict::Unknown)
}

/// Builds a witness from the operation whose result fits no order, and the operations before it.
fn witness(history: &History, deeds: &[Op<'_>], position: u64) -> Witness {
    let before: Vec<usize> = deeds.iter().filter(|op| op.invoked < position).map(|op| op.entry).collect();
    let last = deeds.iter().find(|op| op.returned == position).map(|op| op.entry);
    let others = before.into_iter().filter(|entry| Some(*entry) != last);
    let entries: Vec<usize> = others.chain(last).collect();
    let skipped = entries.len().saturating_sub(MAX_WITNESS_OPS);
    let entries = entries[skipped..].to_vec();
    let note = (skipped > 0).then(|| {
        let all = skipped + entries.len();
        format!(
            "(the first {skipped} of {all} operations are left out here; the wrong result may be among them)"
        )
    });
    let describe = |entry: &Entry| {
        let answer = match entry.value() {
            Some(value) => format!(" and received {value}"),
            None => ", without a known answer".into(),
        };
        let asked = match &entry.operation.call {
            Call::Invoke { method, payload } => format!("called method {method} with {payload}"),
            _ => format!("asked for {}", entry.operation),
        };
        format!("process {} {asked}{answer}", entry.process)
    };
    let story = entries.iter().map(|entry| {
        let entry = &history.entries[*entry];
        let until = if entry.value().is_some() { format!(" to {}", entry.completed) } else { String::new() };
        format!("From {}{until}: {}", entry.invoked, describe(entry))
    });
    let headline = last.map_or_else(String::new, |last| {
        format!("{}, which fits no order of the operations", describe(&history.entries[last]))
    });
    Witness {
        anomaly: "not linearizable".into(),
        headline,
        story: note.into_iter().chain(story).collect(),
        entries,
        ..Witness::default()
    }
}

/// Adapts an `Object` to the search by interning its states and operations.
struct ObjectSpec<'o, O: Object> {
    object: &'o O,
    states: IndexSet<O::State, BuildQuickHasher>,
    actions: IndexSet<(Call, Option<Answer>), BuildQuickHasher>,
}

impl<O: Object> Spec for ObjectSpec<'_, O> {
    type Action = u32;

    fn action(&mut self, op: &Op<'_>) -> Result<Option<u32>, String> {
        let action = (op.call.clone(), op.answer.cloned());
        Ok(Some(self.actions.insert_full(action).0 as u32))
    }

    fn initial(&mut self) -> u32 {
        self.states.insert_full(self.object.initial()).0 as u32
    }

    fn step(&mut self, state: u32, action: u32) -> Option<u32> {
        let (call, answer) = &self.actions[action as usize];
        let next = self.object.apply(&self.states[state as usize], call, answer.as_ref())?;
        Some(self.states.insert_full(next).0 as u32)
    }

    fn is_observation(_: u32) -> bool {
        false
    }

    // A custom object may have infinitely many states, so always return false.
    fn is_finite(&self) -> bool {
        false
    }

    fn memory_words(&self) -> u64 {
        (self.states.len() * (2 + size_of::<O::State>() / 8)) as u64
    }

    fn show(&self, state: u32) -> String {
        format!("it is {:?}", self.states[state as usize])
    }
}

#[cfg(test)]
mod tests {
    use sim_core::{Answer, Call, Entry, History, Operation, Outcome, Reason, Time, Value};

    use super::{Object, check_object};
    use crate::consistency::linearizability::Options;

    /// An object that issues the tickets 1, 2, 3 …
    struct Tickets;

    impl Object for Tickets {
        type State = i64;
        fn initial(&self) -> i64 {
            0
        }
        fn apply(&self, last: &i64, _: &Call, answer: Option<&Answer>) -> Option<i64> {
            let next = last + 1;
            answer.is_none_or(|answer| *answer == Answer::Value(Value::Int(next))).then_some(next)
        }
    }

    /// Checks a history given as (invocation, completion, ticket). A completion of 0 means an unknown outcome.
    fn check(tickets: &[(u64, u64, i64)]) -> &'static str {
        let entry = |(process, &(begin, end, ticket)): (usize, &(u64, u64, i64))| Entry {
            process: process as u32,
            operation: Operation { key: None, call: Call::Invoke { method: 0, payload: Value::Nil } },
            invoked: Time(begin),
            invoked_index: begin,
            completed: if end == 0 { Time::NEVER } else { Time(end) },
            completed_index: if end == 0 { u64::MAX } else { end },
            outcome: match end {
                0 => Outcome::Unknown(Reason::Timeout),
                _ => Outcome::Ok(Answer::Value(Value::Int(ticket))),
            },
            attempts: 1,
            answered_by: None,
        };
        let history = History { entries: tickets.iter().enumerate().map(entry).collect() };
        check_object(&history, &Tickets, &Options::default()).word()
    }

    #[test]
    fn an_object_of_another_crate_is_judged_by_its_own_rules() {
        assert_eq!(check(&[(1, 2, 1), (3, 4, 2)]), "pass");
        assert_eq!(check(&[(1, 4, 2), (2, 3, 1)]), "pass", "they overlap");
        assert_eq!(check(&[(1, 2, 2), (3, 4, 1)]), "fail", "the second began after the first had ended");
        assert_eq!(check(&[(1, 2, 1), (3, 4, 1)]), "fail", "a ticket given out twice");
        assert_eq!(check(&[(1, 0, 0), (3, 4, 2)]), "pass", "the one without an answer took ticket 1");
        assert_eq!(check(&[(3, 4, 2), (5, 0, 0)]), "fail", "it began too late for that");
    }
}
