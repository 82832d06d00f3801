//! Selects the checker for the model and consistency names on the command line, and rejects invalid combinations.

use sim_core::Value;

use super::maelstrom::{Checker, MAELSTROM_WORKLOADS};
use super::suggest::hint;
use super::workload::Workload as Invariant;
use super::{Bounds, CATALOGUE, QueryArgs, maelstrom};
use crate::consistency::linearizability;
use crate::consistency::transactions::version_search::{Isolation, OrderConstraint};
use crate::consistency::transactions::{self, Anomaly, Model, Workload};
use crate::consistency::weak::{isolation, sessions};

/// The names of the consistency levels for operations on objects.
const LEVELS: [&str; 16] = [
    "linearizable",
    "sequential",
    "causal",
    "causal-memory",
    "read-atomic",
    "read-committed",
    "read-your-writes",
    "monotonic-reads",
    "monotonic-writes",
    "writes-follow-reads",
    "serializable",
    "strong-session-serializable",
    "strict-serializable",
    "snapshot-isolation",
    "strong-session-snapshot-isolation",
    "strong-snapshot-isolation",
];

/// The checker to run, with its options.
#[derive(Clone, Debug)]
pub(super) enum CheckTarget {
    /// An object model, checked at each of these consistency levels.
    Objects(linearizability::Model, Vec<Level>),
    /// A transactional workload.
    Transactions(transactions::Options),
    /// The set-full checker, which tracks each element added to a set. If the flag is set, the set must also be
    /// linearizable.
    SetFull(bool),
    /// One invariant of a workload.
    Invariant(Invariant, Bounds),
    /// A workload of Maelstrom that no other model covers.
    Maelstrom(Checker),
}

/// A consistency level for operations on objects.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Level {
    Linearizable,
    Sequential,
    CausalMemory,
    Isolation(isolation::Level),
    Session(sessions::Guarantee),
    /// A transactional isolation level, checked without a known version order.
    Unordered(Isolation, OrderConstraint),
}

impl Level {
    /// Returns whether this level applies only to read-write registers.
    pub(super) fn needs_registers(self) -> bool {
        !matches!(self, Level::Linearizable | Level::Sequential)
    }
}

impl CheckTarget {
    /// Selects the checker for these arguments. Returns an error message if a name is unknown or does not apply to the
    /// model.
    pub(super) fn of(args: &QueryArgs<'_>) -> Result<CheckTarget, String> {
        let invariant = Invariant::named(args.model);
        Invariant::validate_bounds(invariant, &args.bounds)?;
        let single = invariant.map(|invariant| CheckTarget::Invariant(invariant, args.bounds));
        let single = single.or_else(|| Checker::named(args.model).map(CheckTarget::Maelstrom));
        Ok(match maelstrom::model_of(args.model) {
            name if let Some(subject) = single => {
                let mut others = args.consistency.iter().chain(args.anomalies).chain(args.assume);
                if let Some(other) = others.next() {
                    return Err(format!(
                        "\"{other}\" is not for the model {name}, which checks a single fixed property"
                    ));
                }
                subject
            }
            "list-append" => CheckTarget::Transactions(transactional(Workload::ListAppend, args)?),
            "rw-register" => CheckTarget::Transactions(transactional(Workload::RwRegister, args)?),
            "set-full" => {
                let mut others = args.consistency.iter().filter(|name| !name.starts_with("linearizab"));
                if let Some(other) = others.next().or(args.anomalies.first()).or(args.assume.first()) {
                    return Err(format!(
                        "\"{other}\" is not for the model set-full, which supports only linearizable"
                    ));
                }
                let linearizable = args.consistency.iter().any(|name| name.starts_with("linearizab"));
                CheckTarget::SetFull(linearizable)
            }
            name => objects(name, args)?,
        })
    }
}

/// Returns the names of the consistency models in the arguments. `--model` may be the first.
pub(super) fn asked(args: &QueryArgs<'_>) -> Vec<String> {
    let first = level(args.model).ok().map(|_| args.model.to_owned());
    [first.as_slice(), args.consistency].concat()
}

/// Selects an object model and its consistency levels. If `name` is a level such as `causal` instead of a model,
/// selects registers at that level.
fn objects(name: &str, args: &QueryArgs<'_>) -> Result<CheckTarget, String> {
    if let Some(name) = args.anomalies.first().or(args.assume.first()) {
        return Err(format!("\"{name}\" is for the models list-append and rw-register"));
    }
    let mut levels: Vec<Level> = Vec::new();
    let model = match (name.parse(), level(name)) {
        (Err(_), Ok(level)) => {
            levels.push(level);
            linearizability::Model::KeyValue
        }
        (model, _) => model.map_err(|reason| {
            format!("{reason}, {}{}", workload_names().join(", "), hint(name, model_names()))
        })?,
    };
    for name in args.consistency {
        levels.push(level(name)?);
    }
    if levels.is_empty() {
        levels.push(Level::Linearizable);
    }
    let registers = [
        linearizability::Model::Register,
        linearizability::Model::KeyValue,
        linearizability::Model::MultiRegister,
    ];
    if !registers.contains(&model)
        && let Some(at) = levels.iter().position(|level| level.needs_registers())
    {
        let asked = args.consistency.get(at).map_or(name, String::as_str);
        return Err(format!(
            "\"{asked}\" applies only to registers; for a {model}, use linearizable or sequential"
        ));
    }
    if let Some(initial) = &args.initial {
        validate_initial(model, initial)?;
    }
    Ok(CheckTarget::Objects(model, levels))
}

/// Rejects an initial value of the wrong type for the model, so that it is never silently ignored.
fn validate_initial(model: linearizability::Model, initial: &Value) -> Result<(), String> {
    use linearizability::Model;
    let wanted = match (model, initial) {
        (_, Value::Nil) => return Ok(()),
        (Model::Counter, Value::Int(_)) | (Model::Mutex, Value::Bool(_)) => return Ok(()),
        (Model::Set | Model::Queue | Model::Stack | Model::PriorityQueue | Model::Log, Value::List(_)) => {
            return Ok(());
        }
        (Model::Counter, _) => "a whole number",
        (Model::Mutex, _) => "true (held) or false",
        (Model::Register | Model::KeyValue | Model::MultiRegister, _) => return Ok(()),
        _ => "a list, such as [1 2]",
    };
    Err(format!("a {model} cannot have the initial value {initial}; expected {wanted}"))
}

/// Returns the names of all models and consistency levels.
fn model_names() -> impl Iterator<Item = &'static str> {
    let objects = linearizability::Model::NAMES.into_iter().map(|(name, _)| name);
    objects.chain(workload_names()).chain(CATALOGUE.into_iter().map(|(name, _)| name))
}

/// Returns the names of the models that are not object models.
fn workload_names() -> Vec<&'static str> {
    let transactional = ["list-append", "rw-register", "set-full"];
    let maelstrom = MAELSTROM_WORKLOADS.iter().map(|(name, _)| *name);
    transactional.into_iter().chain(Invariant::NAMES.map(|(name, _)| name)).chain(maelstrom).collect()
}

/// Returns a suffix for an error message: the closest known name, or else the list of all names.
fn hint_or_list(name: &str, known: &[&str]) -> String {
    match hint(name, known.iter().copied()) {
        near if near.is_empty() => format!("; there are {}", known.join(", ")),
        near => near,
    }
}

fn transactional(workload: Workload, args: &QueryArgs<'_>) -> Result<transactions::Options, String> {
    let mut options = transactions::Options::new(workload);
    let names: Vec<&str> = args.consistency.iter().map(String::as_str).collect();
    if let (Workload::ListAppend, Some(name)) = (workload, args.assume.first()) {
        return Err(format!(
            "\"{name}\" is for the model rw-register; lists show the order of their versions"
        ));
    }
    if let Some(name) = names
        .iter()
        .find(|name| Model::parse(name).map_or(level(name).is_ok(), |model| !model.is_checkable()))
    {
        return Err(format!(
            "transactions are not searched for what {name} forbids; of registers, --model register (or multi-register) \
             --consistency {name} may be asked"
        ));
    }
    if let Some(name) =
        args.anomalies.iter().find(|name| Anomaly::parse(name).is_ok_and(|anomaly| !anomaly.is_detectable()))
    {
        return Err(format!("transactions are not searched for {name}"));
    }
    if !names.is_empty() || !args.anomalies.is_empty() {
        let known = || Model::names().filter(|name| Model::parse(name).is_ok_and(Model::is_checkable));
        for name in &names {
            Model::parse(name)
                .map_err(|error| format!("{error}{}", hint_or_list(name, &known().collect::<Vec<_>>())))?;
        }
        options = options.expecting(&names).map_err(|error| error.to_string())?;
    }
    for name in args.anomalies {
        let known: Vec<&str> =
            Anomaly::all().filter(|anomaly| anomaly.is_detectable()).map(Anomaly::name).collect();
        let anomaly =
            Anomaly::parse(name).map_err(|error| format!("{error}{}", hint_or_list(name, &known)))?;
        options.anomalies.push(anomaly);
    }
    for name in args.assume {
        match name.as_str() {
            "sequential-keys" => options.sequential_keys = true,
            "linearizable-keys" => options.linearizable_keys = true,
            "writes-follow-reads-keys" | "wfr-keys" => options.writes_follow_reads_keys = true,
            other => {
                return Err(format!(
                    "nothing called \"{other}\" can be assumed; there are sequential-keys, linearizable-keys, writes-follow-reads-keys"
                ));
            }
        }
    }
    Ok(options)
}

fn level(name: &str) -> Result<Level, String> {
    let plain = name.strip_prefix(':').unwrap_or(name).replace('-', " ");
    let guarantee = sessions::ALL.into_iter().find(|guarantee| guarantee.name() == plain);
    Ok(match plain.as_str() {
        "linearizable" | "linearizability" => Level::Linearizable,
        "sequential" => Level::Sequential,
        "causal" | "causal convergence" => Level::Isolation(isolation::Level::Causal),
        "causal memory" => Level::CausalMemory,
        "read committed" => Level::Isolation(isolation::Level::ReadCommitted),
        "read atomic" => Level::Isolation(isolation::Level::ReadAtomic),
        "serializable" => Level::Unordered(Isolation::Serializable, OrderConstraint::Nothing),
        "strong session serializable" => Level::Unordered(Isolation::Serializable, OrderConstraint::Sessions),
        "strict serializable" | "strong serializable" => {
            Level::Unordered(Isolation::Serializable, OrderConstraint::RealTime)
        }
        "snapshot isolation" => Level::Unordered(Isolation::Snapshot, OrderConstraint::Nothing),
        "strong session snapshot isolation" => {
            Level::Unordered(Isolation::Snapshot, OrderConstraint::Sessions)
        }
        "strong snapshot isolation" => Level::Unordered(Isolation::Snapshot, OrderConstraint::RealTime),
        _ => match guarantee {
            Some(guarantee) => Level::Session(guarantee),
            None => {
                return Err(format!(
                    "no consistency of single operations is called \"{name}\"; there are linearizable, sequential, causal, \
                     causal-memory, read-atomic, read-committed, read-your-writes, monotonic-reads, monotonic-writes, writes-follow-reads, \
                     and of transactions without a known order of versions serializable, snapshot-isolation, both also \
                     strong-session- and strong- (strict-serializable){}",
                    hint(name, LEVELS)
                ));
            }
        },
    })
}
