//! Decides a consistency model by its definition, after Elle's method has found no anomaly.
//!
//! That method is incomplete in two ways. Reads reveal the order of a register's versions only in part, and some models
//! forbid anomalies that it does not look for. A pass therefore needs a proof: an order of versions that leaves no
//! forbidden anomaly, or a stronger model that holds.

use sim_core::{Answer, Call, Entry, History, Key, MicroOp, Outcome, Value};

use super::lattice::anomaly;
use super::log::elements;
use super::version_search::{self, Isolation, OrderConstraint};
use super::{
    Anomaly, AnomalySet, Log, Model, ModelSet, Options, TxnOutcome, Workload, order, unread_appends,
};
use crate::consistency::graph::topological;
use crate::consistency::weak::ambiguity;
use crate::consistency::weak::isolation::{self, Level};
use crate::consistency::weak::reads_from::{INITIAL, ReadsFrom};
use crate::histories::key_names::NamedHistory;
use crate::intern::Table;
use crate::verdict::Verdict;

/// A checker that decides one model for registers.
#[derive(Clone, Copy)]
enum Decider {
    /// A weak level, without the order of sessions.
    Axioms(Level),
    Search(Isolation, OrderConstraint),
}

/// The models that have a checker of their own, weakest first.
const DECIDERS: [(&str, Decider); 10] = [
    ("monotonic-atomic-view", Decider::Axioms(Level::ReadCommitted)),
    ("read-atomic", Decider::Axioms(Level::ReadAtomic)),
    ("causal-cerone", Decider::Axioms(Level::Causal)),
    ("snapshot-isolation", Decider::Search(Isolation::Snapshot, OrderConstraint::Nothing)),
    // Without predicates, repeatable read forbids the same cycles as serializability.
    ("repeatable-read", Decider::Search(Isolation::Serializable, OrderConstraint::Nothing)),
    ("serializable", Decider::Search(Isolation::Serializable, OrderConstraint::Nothing)),
    ("strong-session-snapshot-isolation", Decider::Search(Isolation::Snapshot, OrderConstraint::Sessions)),
    ("strong-session-serializable", Decider::Search(Isolation::Serializable, OrderConstraint::Sessions)),
    ("strong-snapshot-isolation", Decider::Search(Isolation::Snapshot, OrderConstraint::RealTime)),
    ("strong-serializable", Decider::Search(Isolation::Serializable, OrderConstraint::RealTime)),
];

/// The models whose anomalies the cycle search finds only in part, each with models that together imply it.
const IMPLIED_BY: [(&str, &[&str]); 9] = [
    ("monotonic-atomic-view", &["read-atomic"]),
    ("monotonic-view", &["consistent-view"]),
    ("causal-cerone", &["consistent-view", "read-atomic"]),
    ("parallel-snapshot-isolation", &["consistent-view", "read-atomic"]),
    ("update-atomic", &["consistent-view", "read-atomic"]),
    ("prefix", &["snapshot-isolation"]),
    ("monotonic-snapshot-read", &["snapshot-isolation"]),
    ("forward-consistent-view", &["snapshot-isolation"]),
    ("update-serializable", &["serializable"]),
];

/// Without sessions, the check of causal consistency takes quadratic time.
const CAUSAL_LENGTH_MAX: usize = 20_000;

/// A claim about a history: a model holds, or anomalies are absent.
#[derive(Clone, Copy)]
pub(crate) enum Claim<'a> {
    Holds(Model),
    Lacks(&'a [Anomaly]),
}

impl Claim<'_> {
    /// Returns the options under which a complete dependency graph without anomalies proves the claim.
    fn sufficient(self, workload: Workload) -> Options {
        let (models, anomalies) = match self {
            Claim::Holds(wanted) => match IMPLIED_BY.iter().find(|(name, _)| *name == wanted.name()) {
                Some((_, names)) => (names.iter().map(|name| model(name)).collect(), Vec::new()),
                None => (vec![wanted], Vec::new()),
            },
            Claim::Lacks(anomalies) => (Vec::new(), anomalies.to_vec()),
        };
        Options { models, anomalies, ..Options::new(workload) }
    }

    /// Returns whether some order of versions satisfies the claim whenever the inference finds nothing.
    fn holds_for_any_order(self) -> bool {
        let weak: ModelSet = ["read-committed", "strong-read-uncommitted"].map(model).into_iter().collect();
        let direct: AnomalySet = ["internal", "lost-update"].map(anomaly).into_iter().collect();
        let found = weak.forbidden().union(direct);
        self.sufficient(Workload::RwRegister).prohibited().iter().all(|anomaly| found.contains(anomaly))
    }
}

pub(crate) fn model(name: &str) -> Model {
    Model::parse(name).expect("the models named in this crate are in its lattice")
}

/// Decides a claim about register transactions. `has_all_reads` says whether the inference covered every read.
pub(crate) fn of_registers(
    named: NamedHistory<'_>,
    initial: &Value,
    claim: Claim<'_>,
    has_all_reads: bool,
) -> Verdict {
    let sufficient = claim.sufficient(Workload::RwRegister);
    let ignores_reads = matches!(claim, Claim::Holds(_)) && !sufficient.prohibited().contains(anomaly("G1a"));
    if claim.holds_for_any_order() && (has_all_reads || ignores_reads) {
        return Verdict::Pass;
    }
    let wanted: ModelSet = match claim {
        Claim::Holds(model) => [model].into_iter().collect(),
        Claim::Lacks(_) => ModelSet::default(),
    };
    let own = DECIDERS.iter().find(|(name, _)| wanted.contains(model(name)));
    let reason = match own.map(|(_, decider)| decider.judge(named, initial)) {
        Some(Verdict::Unknown(reason)) => reason,
        Some(verdict) => return verdict,
        None => "the reads leave the order of versions open, and no order that Squall tried satisfies it; \
                 use the list-append workload, whose reads show that order"
            .to_owned(),
    };
    let by_orders = ambiguity::judge(named, initial, &|seen| match has_valid_order(&seen, &sufficient) {
        true => Verdict::Pass,
        false => Verdict::Unknown(String::new()),
    });
    let is_forbidden =
        |name: &str| ["G1a", "G1b"].contains(&name) && sufficient.prohibited().contains(anomaly(name));
    match &by_orders {
        Verdict::Pass => return by_orders,
        Verdict::Fail(witness) if is_forbidden(&witness.anomaly) => return by_orders,
        Verdict::Fail(_) | Verdict::Unknown(_) => {}
    }
    let (weaker, stronger) = (wanted.with_weaker(), wanted.with_stronger());
    // The searches share their limits, so after one has given up the others would too.
    let is_search = |(_, decider): &&(&str, Decider)| matches!(decider, Decider::Search(..));
    let has_searched = own.as_ref().is_some_and(is_search);
    let others = DECIDERS
        .iter()
        .filter(|other| !(wanted.contains(model(other.0)) || has_searched && is_search(other)));
    for (name, decider) in others {
        let forbidden = [model(name)].into_iter().collect::<ModelSet>().forbidden();
        let is_stronger = match claim {
            Claim::Holds(_) => stronger.contains(model(name)),
            Claim::Lacks(anomalies) => anomalies.iter().all(|anomaly| forbidden.contains(*anomaly)),
        };
        if is_stronger || weaker.contains(model(name)) {
            match decider.judge(named, initial) {
                Verdict::Pass if is_stronger => return Verdict::Pass,
                Verdict::Fail(witness) if !is_stronger => return Verdict::Fail(witness),
                _ => {}
            }
        }
    }
    Verdict::Unknown(reason)
}

/// Decides a claim about list-append transactions.
pub(crate) fn of_lists(named: NamedHistory<'_>, claim: Claim<'_>) -> Verdict {
    let sufficient = claim.sufficient(Workload::ListAppend);
    let is_implied = matches!(claim, Claim::Holds(model) if sufficient.models != [model]);
    if is_implied && super::check(named, &sufficient).verdict.is_fail() {
        let names: Vec<&str> = sufficient.models.iter().map(|model| model.name()).collect();
        return Verdict::Unknown(format!(
            "Squall finds only some of its anomalies, and the history breaks what would imply it; \
             --consistency {} shows how",
            names.join(",")
        ));
    }
    let log = Log::new(named);
    match repeated_element(&log) {
        Some(reason) if !is_serial(&log) => Verdict::Unknown(reason),
        Some(_) => Verdict::Pass,
        None => of_unread_appends(&log, claim, &sufficient),
    }
}

/// Decides whether the appends that no read saw have an order that satisfies the claim.
fn of_unread_appends(log: &Log<'_>, claim: Claim<'_>, sufficient: &Options) -> Verdict {
    // Where all cycles are forbidden, or only those without an anti-dependency, a topological order serves.
    let prohibited = sufficient.prohibited();
    if !prohibited.contains(anomaly("G-single-item")) || prohibited.contains(anomaly("G2-item")) {
        return Verdict::Pass;
    }
    let serial = match order::Kind::needed(prohibited) {
        order::Kind::Data => "serializable",
        order::Kind::Process => "strong-session-serializable",
        order::Kind::Realtime => "strong-serializable",
    };
    let serial = Options { models: vec![model(serial)], ..Options::new(Workload::ListAppend) };
    let has_cycle = |_: &History| super::check(log.named, &serial).verdict.is_fail();
    let Some(registers) = unread_appends::as_registers(log).filter(has_cycle) else { return Verdict::Pass };
    match of_registers((&registers).into(), &Value::Nil, claim, true) {
        Verdict::Pass => Verdict::Pass,
        Verdict::Fail(witness) => Verdict::Fail(Box::new(unread_appends::retold(log, *witness))),
        Verdict::Unknown(_) => Verdict::Unknown(
            "no read shows the order of some appends, and no order that Squall tried satisfies it; \
             a last read of every key would show that order"
                .to_owned(),
        ),
    }
}

impl Decider {
    fn judge(self, named: NamedHistory<'_>, initial: &Value) -> Verdict {
        match self {
            Decider::Axioms(Level::Causal) if named.history.entries.len() > CAUSAL_LENGTH_MAX => {
                Verdict::Unknown(format!(
                    "it has over {CAUSAL_LENGTH_MAX} transactions; check a shorter history"
                ))
            }
            Decider::Axioms(level) => {
                ambiguity::judge(named, initial, &|seen| isolation::judge(&seen.without_sessions(), level))
            }
            Decider::Search(isolation, respect) => version_search::check(named, isolation, respect, initial),
        }
    }
}

/// Tries a few likely orders of versions. Each makes the dependency graph complete, so no anomaly can hide.
fn has_valid_order(seen: &ReadsFrom<'_>, options: &Options) -> bool {
    let txns = || 1..seen.len() as u32;
    let history = History { entries: txns().map(|txn| committed(seen, txn)).collect() };
    let passes = |ranks: Vec<u64>| {
        let rank = |rank: &u64| i64::try_from(*rank).unwrap_or(i64::MAX);
        let transaction_order = ranks[1..].iter().map(rank).enumerate().collect();
        !super::check(&history, &Options { transaction_order, ..options.clone() }).verdict.is_fail()
    };
    // A transaction commits before it ends, and before its readers do.
    let mut by_end: Vec<u64> = (0..seen.len() as u32).map(|txn| seen.ended(txn)).collect();
    for txn in txns() {
        for read in seen.reads(txn) {
            by_end[read.from as usize] = by_end[read.from as usize].min(seen.ended(txn).saturating_sub(1));
        }
    }
    let respect = match order::Kind::needed(options.prohibited()) {
        order::Kind::Data => OrderConstraint::Nothing,
        order::Kind::Process => OrderConstraint::Sessions,
        order::Kind::Realtime => OrderConstraint::RealTime,
    };
    let by_reads = |sorted: Vec<u32>| {
        let mut ranks = vec![0; seen.len()];
        (0..).zip(sorted).for_each(|(rank, txn)| ranks[txn as usize] = rank);
        ranks
    };
    passes(by_end)
        || passes((0..seen.len() as u64).collect())
        || topological(seen.len(), &version_search::flow(seen, respect)).map(by_reads).is_some_and(passes)
}

/// Returns a committed transaction with the same reads and writes, in which each value names its writer.
fn committed(seen: &ReadsFrom<'_>, txn: u32) -> Entry {
    let value = |writer: u32| if writer == INITIAL { Value::Nil } else { Value::Int(writer.into()) };
    let reads =
        seen.reads(txn).iter().map(|read| MicroOp::Read(Key(read.key.into()), Some(value(read.from))));
    let writes = seen.writes(txn).iter().map(|key| MicroOp::Write(Key((*key).into()), value(txn)));
    let mut entry = seen.log.history.entries[seen.log.entry(seen.txns[txn as usize])].clone();
    entry.operation.call = Call::Txn(Vec::new());
    entry.outcome = Outcome::Ok(Answer::Txn(reads.chain(writes).collect()));
    entry
}

/// Describes an element that several transactions may have appended, if a read of its list returned it.
fn repeated_element(log: &Log<'_>) -> Option<String> {
    let mut appends: Table<(u32, &Value), u32> = Table::default();
    for (txn, _) in log.numbered().filter(|(_, txn)| txn.end != TxnOutcome::Failed) {
        for (key, step) in log.steps(txn) {
            if let MicroOp::Append(_, value) = step {
                *appends.entry((key, value)).or_default() += 1;
            }
        }
    }
    appends.retain(|_, count| *count > 1);
    let readers = log.numbered().filter(|(_, txn)| !appends.is_empty() && txn.end == TxnOutcome::Ok);
    readers.flat_map(|(txn, _)| log.steps(txn)).find_map(|(key, step)| {
        let MicroOp::Read(_, read) = step else { return None };
        let value = elements(read).iter().find(|value| appends.contains_key(&(key, *value)))?;
        let key = log.key_label(key);
        Some(format!(
            "{value} was appended to key {key} twice, so its writer is unknown; append unique values"
        ))
    })
}

/// Returns whether the committed list transactions explain every read if they run in the order of their completions.
fn is_serial(log: &Log<'_>) -> bool {
    let ok = log.numbered().filter(|(_, txn)| txn.end == TxnOutcome::Ok);
    let mut order: Vec<(u64, u32)> = ok.map(|(index, txn)| (txn.completed, index)).collect();
    order.sort_unstable();
    let mut lists = vec![Vec::new(); log.keys.len()];
    for (key, step) in order.into_iter().flat_map(|(_, txn)| log.steps(txn)) {
        match step {
            MicroOp::Read(_, read) if elements(read) != lists[key as usize] => return false,
            MicroOp::Append(_, value) => lists[key as usize].push(value.clone()),
            MicroOp::Read(..) | MicroOp::Write(..) => {}
        }
    }
    true
}
