//! The workloads that check a single invariant, such as `bank` or `staleness`, with their command-line names and
//! parameters.

use sim_core::{Answer, Call, MicroOp, Outcome, SimDuration, Value};

use crate::consistency::weak::{convergence, durability, lost_update, staleness};
use crate::consistency::workloads::bank::{self, Bank};
use crate::consistency::workloads::{counter, delivery, effects, long_fork, write_skew};
use crate::histories::key_names::NamedHistory;
use crate::verdict::Verdict;

/// Extra parameters that some workloads need.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Bounds {
    /// `bank`: the total of all accounts. Default: the total in the first read of all accounts.
    pub total: Option<i64>,
    /// `bank`: accounts may be overdrawn.
    pub negative: bool,
    /// `convergence`, `durability`, `updates`, `delivery`, `effects`: reads of a key must agree once this much time has
    /// passed since the key's last write. Default: 0.
    pub settle: Option<SimDuration>,
    /// `staleness`: maximum number of newer versions that a read may miss.
    pub versions: Option<u64>,
    /// `staleness`: maximum time by which a read may be out of date.
    pub age: Option<SimDuration>,
}

/// A workload that checks a single invariant.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Workload {
    Bank,
    CounterBounds,
    LongFork,
    WriteSkew,
    Convergence,
    Staleness,
    Durability,
    Updates,
    Delivery,
    Effects,
}

impl Workload {
    /// The command-line names. The first entry for a workload is its canonical name, and later ones are aliases.
    pub(super) const NAMES: [(&'static str, Workload); 16] = [
        ("bank", Workload::Bank),
        ("counter-bounds", Workload::CounterBounds),
        ("long-fork", Workload::LongFork),
        ("write-skew", Workload::WriteSkew),
        ("convergence", Workload::Convergence),
        ("staleness", Workload::Staleness),
        ("durability", Workload::Durability),
        ("updates", Workload::Updates),
        ("delivery", Workload::Delivery),
        ("effects", Workload::Effects),
        ("eventual-convergence", Workload::Convergence),
        ("k-staleness", Workload::Staleness),
        ("t-staleness", Workload::Staleness),
        ("lost-writes", Workload::Durability),
        ("resurrected-writes", Workload::Durability),
        ("lost-updates", Workload::Updates),
    ];

    pub(super) fn named(name: &str) -> Option<Workload> {
        Workload::NAMES.iter().find(|(other, _)| *other == name).map(|(_, workload)| *workload)
    }

    /// Rejects parameters that the workload does not use, so that none is silently ignored. Also requires a bound for
    /// `staleness`.
    pub(super) fn validate_bounds(workload: Option<Workload>, bounds: &Bounds) -> Result<(), String> {
        let is = |all: &[Workload]| workload.is_some_and(|workload| all.contains(&workload));
        let given = [
            (
                bounds.total.is_some() || bounds.negative,
                is(&[Workload::Bank]),
                "a total or overdrafts are for the model bank",
            ),
            (
                bounds.settle.is_some(),
                is(&[
                    Workload::Convergence,
                    Workload::Durability,
                    Workload::Updates,
                    Workload::Delivery,
                    Workload::Effects,
                ]),
                "a time to settle is for the models convergence, durability, updates, delivery and effects",
            ),
            (
                bounds.versions.is_some() || bounds.age.is_some(),
                is(&[Workload::Staleness]),
                "bounds on versions and age are for the model staleness",
            ),
        ];
        match given.iter().find(|(given, fits, _)| *given && !fits) {
            Some((_, _, reason)) => Err((*reason).to_owned()),
            None if is(&[Workload::Staleness]) && bounds.versions.is_none() && bounds.age.is_none() => {
                Err("staleness needs a bound, `versions` or `age`: how many versions, or how long, an answer may be behind"
                    .to_owned())
            }
            None => Ok(()),
        }
    }

    /// Returns the workload's canonical name.
    pub(super) fn name(self) -> &'static str {
        Workload::NAMES.iter().find(|(_, workload)| *workload == self).map_or("", |(name, _)| name)
    }

    /// Returns the supported operations, for error messages.
    pub(super) fn operations(self) -> &'static str {
        match self {
            Workload::Bank => "transactions on accounts, read, transfer",
            Workload::CounterBounds => "add, read",
            Workload::Delivery => "append, read",
            Workload::Effects => "any operation that carries a value, read",
            Workload::Durability => "read, write, cas, delete, append, txn, insert, remove, contains, add",
            _ => "read, write, cas, delete, append, txn",
        }
    }

    /// Returns whether the workload checks each key independently.
    pub(super) fn is_by_key(self) -> bool {
        matches!(
            self,
            Workload::Convergence
                | Workload::Staleness
                | Workload::Durability
                | Workload::Updates
                | Workload::Delivery
        )
    }

    /// Returns whether the workload accepts an initial value.
    pub(super) fn has_initial(self) -> bool {
        matches!(
            self,
            Workload::CounterBounds | Workload::Staleness | Workload::Durability | Workload::Updates
        )
    }

    /// Returns whether the workload supports an operation.
    pub(super) fn supports(self, call: &Call) -> bool {
        match self {
            Workload::Bank => {
                matches!(call, Call::Read | Call::Txn(_) | Call::Invoke { .. } | Call::Write(_))
            }
            Workload::CounterBounds => matches!(call, Call::Read | Call::Add(_)),
            Workload::Delivery => matches!(call, Call::Read | Call::Append(_)),
            Workload::Effects => *call == Call::Read || effects::call_value(call).is_some(),
            Workload::Durability => !matches!(
                call,
                Call::Enqueue(_)
                    | Call::Dequeue
                    | Call::Push(_)
                    | Call::Pop
                    | Call::Acquire
                    | Call::Release
                    | Call::Invoke { .. }
            ),
            _ => matches!(
                call,
                Call::Read
                    | Call::Write(_)
                    | Call::Cas { .. }
                    | Call::Delete
                    | Call::Append(_)
                    | Call::Txn(_)
            ),
        }
    }

    pub(super) fn judge(self, named: NamedHistory<'_>, initial: &Value, bounds: &Bounds) -> Verdict {
        let history = named.history;
        // Skipping unsupported operations could pass a history that was never checked.
        let strange = history.entries.iter().find(|entry| !self.supports(&entry.operation.call));
        if let Some(entry) = strange {
            let name = self.name();
            return Verdict::Unknown(format!("{name} has no operation \"{}\"", entry.operation.call.name()));
        }
        let settle = bounds.settle.unwrap_or(SimDuration::ZERO);
        match self {
            Workload::Bank => match Bank::of(history, bounds.total, bounds.negative) {
                Some(bank) => bank::check(named, &bank),
                None => Verdict::Unknown("no operation read all accounts".to_owned()),
            },
            Workload::CounterBounds => {
                counter::check(history, if let Value::Int(n) = initial { *n } else { 0 })
            }
            Workload::LongFork => long_fork::check(named),
            Workload::WriteSkew => write_skew::check(named),
            Workload::Convergence => convergence::check(named, settle),
            Workload::Staleness => {
                let bound = staleness::Bound { versions: bounds.versions, time: bounds.age };
                staleness::check(named, bound, initial)
            }
            Workload::Durability => durability::check(named, settle, initial),
            Workload::Updates => match lost_update::check(named, settle, initial) {
                Verdict::Pass => vanished(named, settle, initial).unwrap_or(Verdict::Pass),
                other => other,
            },
            Workload::Delivery => delivery::check(named, settle, None),
            Workload::Effects => effects::check(named, settle, false),
        }
    }
}

/// Returns the failure of a history in which a settled key is empty again. The search for lost updates is content once any
/// settled read has seen a write.
fn vanished(named: NamedHistory<'_>, settle: SimDuration, initial: &Value) -> Option<Verdict> {
    let finds_nothing = |index: &usize| {
        let entry = &named.history.entries[*index];
        match &entry.outcome {
            Outcome::Ok(Answer::Txn(steps)) => {
                steps.iter().any(|step| matches!(step, MicroOp::Read(_, Some(Value::Nil))))
            }
            _ => entry.operation.call == Call::Read && entry.value() == Some(&Value::Nil),
        }
    };
    let verdict = durability::check(named, settle, initial);
    matches!(&verdict, Verdict::Fail(witness) if witness.entries.iter().any(finds_nothing)).then_some(verdict)
}
