//! The sequential specification of an integer counter.
//!
//! Sums saturate on overflow, which test histories do not reach.

use sim_core::{Call, Value};

use crate::consistency::linearizability::hash::Interner;
use crate::consistency::linearizability::spec::{Op, Spec};

/// The sequential specification of a counter. A state is the interned id of the sum.
#[derive(Debug)]
pub(crate) struct Counter {
    sums: Interner<i64>,
    initial: i64,
}

/// An operation on a counter.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Action {
    /// A read that returned this sum.
    Read(i64),
    /// An addition of this amount.
    Add(i64),
    /// An addition of the first number that returned the second as the new sum.
    AddAndGet(i64, i64),
}

impl Counter {
    /// Creates a counter with the given initial value. A non-integer counts as 0.
    pub(crate) fn new(initial: &Value) -> Counter {
        let initial = if let Value::Int(n) = initial { *n } else { 0 };
        Counter { sums: Interner::new(), initial }
    }
}

impl Spec for Counter {
    type Action = Action;

    fn action(&mut self, op: &Op<'_>) -> Result<Option<Action>, String> {
        match (op.call, op.value()) {
            (Call::Read, Some(Value::Int(sum))) => Ok(Some(Action::Read(*sum))),
            (Call::Read, None) => Ok(None),
            (Call::Read, Some(Value::Nil)) => Ok(Some(Action::Read(0))),
            (Call::Read, Some(other)) => Err(format!("a counter cannot read {other}")),
            (Call::Add(n), Some(Value::Int(sum))) => Ok(Some(Action::AddAndGet(*n, *sum))),
            (Call::Add(n), _) => Ok(Some(Action::Add(*n))),
            (other, _) => Err(format!("a counter has no operation \"{}\"", other.name())),
        }
    }

    fn initial(&mut self) -> u32 {
        self.sums.intern(self.initial)
    }

    fn step(&mut self, state: u32, action: Action) -> Option<u32> {
        let sum = *self.sums.get(state);
        match action {
            Action::Read(seen) => (seen == sum).then_some(state),
            Action::Add(n) => Some(self.sums.intern(sum.saturating_add(n))),
            Action::AddAndGet(n, observed) => {
                let after = sum.saturating_add(n);
                (after == observed).then(|| self.sums.intern(after))
            }
        }
    }

    fn is_observation(action: Action) -> bool {
        matches!(action, Action::Read(_))
    }

    fn is_finite(&self) -> bool {
        false
    }

    /// Finds a violation without a search: a returned sum lies outside the bounds that completed and concurrent
    /// additions allow.
    fn refute(&mut self, deeds: &[Op<'_>]) -> Option<u64> {
        // Prefix sums of negative and positive additions, ordered by completion and by invocation.
        let mut ended: Vec<(u64, i128, i128)> = Vec::new();
        let mut begun: Vec<(u64, i128, i128)> = Vec::new();
        for op in deeds {
            if let Call::Add(n) = op.call {
                let (down, up) = (i128::from(*n).min(0), i128::from(*n).max(0));
                begun.push((op.invoked, down, up));
                if op.is_required() {
                    ended.push((op.returned, down, up));
                }
            }
        }
        let sums = |all: &mut Vec<(u64, i128, i128)>| {
            all.sort_unstable();
            for index in 1..all.len() {
                (all[index].1, all[index].2) =
                    (all[index].1 + all[index - 1].1, all[index].2 + all[index - 1].2);
            }
        };
        sums(&mut ended);
        sums(&mut begun);
        let upto =
            |all: &[(u64, i128, i128)], position: u64| match all.partition_point(|&(at, ..)| at < position) {
                0 => (0, 0),
                count => (all[count - 1].1, all[count - 1].2),
            };
        let observed = deeds.iter().filter_map(|op| match (op.call, op.value()) {
            (Call::Read | Call::Add(_), Some(Value::Int(sum))) => Some((op, i128::from(*sum))),
            _ => None,
        });
        let wrong = observed.filter(|&(op, sum)| {
            let (certain, possible) = (upto(&ended, op.invoked), upto(&begun, op.returned));
            let initial = i128::from(self.initial);
            sum < initial + possible.0 + certain.1 || sum > initial + certain.0 + possible.1
        });
        wrong.map(|(op, _)| op.returned).min()
    }

    fn as_initial(&self, state: u32) -> Option<Value> {
        Some(Value::Int(*self.sums.get(state)))
    }

    fn show(&self, state: u32) -> String {
        format!("it stands at {}", self.sums.get(state))
    }
}
