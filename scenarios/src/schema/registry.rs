//! Registry of models and checks, both built-in and from other crates. Scenario files name them in the same way:
//! `model: Raft(…)`, `checks: [Linearizable]`.
//!
//! [`register`] accepts a model, a check or a metric set, and dispatches through [`Part`]. Metrics are stored in
//! [`checks::metrics`].

use std::any::type_name;
use std::sync::{LazyLock, PoisonError, RwLock};

use checks::check::Check;
use checks::metrics::{self, MetricSet};
use models::chain::Chain;
use models::contention::Contention;
use models::crdt::Crdt;
use models::detector::measured::Detectors;
use models::gossip::anti_entropy::AntiEntropy;
use models::gossip::plumtree::Plumtree;
use models::gossip::push_sum::PushSum;
use models::gossip::rumor::Rumor;
use models::lock::LockService;
use models::log::PartitionedLog;
use models::model::{Model, Words};
use models::paxos::Paxos;
use models::pbft::Pbft;
use models::queue::TaskQueue;
use models::quorum::Quorum;
use models::raft::Raft;
use models::replication::Replication;
use models::service::Service;
use models::solo::Solo;
use models::swim::{Memberlist, Swim};
use models::transaction::Transactions;
use models::zab::Zab;
use sim_core::describe::{Member, Shape};
use sim_core::lists::CollectVec as _;
use sim_core::terminology::Terminology;
use sim_core::world::World;

use super::CheckSpec;
use super::check::OwnCheck;
use super::model::{ENUM, ModelSpec};
use crate::text::{Node, Problem, read_variant, variant_name};

/// All registered models, starting with the built-in models.
static MODELS: Register<ModelSpec> = Register::new(|| {
    Registry::of(vec![
        built_in::<Contention>(),
        built_in::<Crdt>(),
        built_in::<Service>(),
        built_in::<Quorum>(),
        built_in::<Raft>(),
        built_in::<AntiEntropy>(),
        built_in::<Detectors>(),
        built_in::<Plumtree>(),
        built_in::<PushSum>(),
        built_in::<Rumor>(),
        built_in::<Swim>(),
        built_in::<Memberlist>(),
        built_in::<Solo>(),
        built_in::<Replication>(),
        built_in::<LockService>(),
        built_in::<Chain>(),
        built_in::<Paxos>(),
        built_in::<PartitionedLog>(),
        built_in::<Pbft>(),
        built_in::<Zab>(),
        built_in::<TaskQueue>(),
        built_in::<Transactions>(),
    ])
});

/// Checks registered by other crates. Built-in checks are variants of [`CheckSpec`].
static CHECKS: Register<OwnCheck> = Register::new(|| Registry::of(Vec::new()));

/// An immutable list of registered models or checks, in listing order.
pub(crate) struct Registry<T> {
    pub(crate) entries: Vec<Entry>,
    /// The entries' names, stored separately for callers that need a slice.
    names: Vec<&'static str>,
    readers: Vec<Reader<T>>,
}

/// A function that parses a model's or check's settings from a syntax node.
type Reader<T> = fn(&Node) -> Result<T, Problem>;

/// Metadata of a registered model or check.
#[derive(Clone, Copy)]
pub(crate) struct Entry {
    /// Name used in scenario files.
    pub(crate) name: &'static str,
    pub(crate) summary: &'static str,
    /// Schema of the settings.
    pub(crate) shape: Shape,
    /// Fully qualified name of the settings type.
    pub(crate) settings: &'static str,
    /// The model's vocabulary of roles, marks and message kinds, if it declares any.
    pub(crate) words: Option<Words>,
    /// See [`Model::terminology`].
    pub(crate) terminology: fn() -> Terminology,
}

impl Entry {
    /// Describes the entry as an enum variant that contains its settings, as scenario files write it.
    pub(crate) fn variant(&self) -> Member {
        Member { name: self.name, text: self.summary, shape: self.shape, has_default: false }
    }
}

impl<T> Registry<T> {
    fn of(all: Vec<(Entry, Reader<T>)>) -> Registry<T> {
        let names = all.iter().map(|(entry, _)| entry.name).collect_vec();
        let (entries, readers) = all.into_iter().unzip();
        Registry { entries, names, readers }
    }

    fn with(&self, entry: Entry, reader: Reader<T>) -> Registry<T> {
        let known = self.entries.iter().copied().zip(self.readers.iter().copied());
        Registry::of(known.chain([(entry, reader)]).collect_vec())
    }

    /// Returns the entries' names, as used in scenario files.
    pub(super) fn names(&self) -> &[&'static str] {
        &self.names
    }

    /// Looks up an entry by name.
    pub(crate) fn find(&self, name: &str) -> Option<&Entry> {
        self.entries.iter().find(|entry| entry.name == name)
    }

    /// Parses `node` as the settings of the entry `name`. Returns `None` if there is no such entry.
    fn read(&self, name: &str, node: &Node) -> Option<Result<T, Problem>> {
        self.names.iter().position(|own| *own == name).map(|place| self.readers[place](node))
    }
}

/// A process-wide, extensible registry. Each addition leaks a new copy, so that existing `'static` references stay
/// valid.
struct Register<T: 'static> {
    built_in: LazyLock<Registry<T>>,
    extended: RwLock<Option<&'static Registry<T>>>,
}

impl<T> Register<T> {
    const fn new(built_in: fn() -> Registry<T>) -> Register<T> {
        Register { built_in: LazyLock::new(built_in), extended: RwLock::new(None) }
    }

    fn all(&'static self) -> &'static Registry<T> {
        self.extended.read().unwrap_or_else(PoisonError::into_inner).unwrap_or(&self.built_in)
    }

    fn is_extended(&self) -> bool {
        self.extended.read().unwrap_or_else(PoisonError::into_inner).is_some()
    }

    /// Adds an entry unless it is already present. Panics if another type has its name. `kind` is the plural noun for
    /// that message.
    fn add(&'static self, kind: &str, (entry, reader): (Entry, Reader<T>)) {
        let mut extended = self.extended.write().unwrap_or_else(PoisonError::into_inner);
        let known = extended.unwrap_or(&self.built_in);
        if let Some(own) = known.find(entry.name) {
            let (name, theirs, ours) = (entry.name, own.settings, entry.settings);
            assert!(theirs == ours, "two {kind} are called {name}: {theirs} and {ours}");
            return;
        }
        *extended = Some(Box::leak(Box::new(known.with(entry, reader))));
    }
}

/// Returns the entry of a built-in model. The bound asserts that its running `World` can move between threads.
fn built_in<M: Model>() -> (Entry, Reader<ModelSpec>)
where
    World<M::Node>: Send,
{
    model::<M>()
}

fn model<M: Model>() -> (Entry, Reader<ModelSpec>) {
    let (settings, words) = (type_name::<M>(), M::WORDS);
    let entry = Entry {
        name: M::NAME,
        summary: M::SUMMARY,
        shape: M::SHAPE,
        settings,
        words,
        terminology: M::terminology,
    };
    (entry, |text| read_variant::<M>(&text.with_brackets(), M::NAME).map(ModelSpec::new))
}

fn check<C: Check>() -> (Entry, Reader<OwnCheck>) {
    let (settings, words) = (type_name::<C>(), None);
    let entry = Entry {
        name: C::NAME,
        summary: C::SUMMARY,
        shape: C::SHAPE,
        settings,
        words,
        terminology: Terminology::new,
    };
    (entry, |text| read_variant::<C>(&text.with_brackets(), C::NAME).map(OwnCheck::new))
}

/// Returns all registered models.
pub(crate) fn models() -> &'static Registry<ModelSpec> {
    MODELS.all()
}

/// Returns the checks registered by other crates.
pub(crate) fn own_checks() -> &'static Registry<OwnCheck> {
    CHECKS.all()
}

/// Returns whether any custom models, checks or metrics are registered.
#[must_use]
pub fn is_extended() -> bool {
    MODELS.is_extended() || CHECKS.is_extended() || metrics::is_extended()
}

/// Returns whether the model is built into Squall.
#[must_use]
pub fn is_built_in(model: &ModelSpec) -> bool {
    MODELS.built_in.find(model.name()).is_some()
}

/// An extension that a crate can register: a [`Model`], a [`Check`] or a [`MetricSet`]. `Kind` is inferred from the
/// type.
pub trait Part<Kind> {
    /// Adds the type to the registry for its kind.
    fn register();
}

/// Marker type for registering a [`Model`].
#[derive(Debug)]
pub struct OfModels;
/// Marker type for registering a [`Check`].
#[derive(Debug)]
pub struct OfChecks;
/// Marker type for registering a [`MetricSet`].
#[derive(Debug)]
pub struct OfMetrics;

impl<M: Model> Part<OfModels> for M {
    fn register() {
        MODELS.add("models", model::<M>());
        M::extend();
    }
}

impl<C: Check> Part<OfChecks> for C {
    fn register() {
        let is_built_in = CheckSpec::variants().contains(&C::NAME);
        assert!(!is_built_in, "two checks are called {}: a built-in one and {}", C::NAME, type_name::<C>());
        CHECKS.add("checks", check::<C>());
    }
}

impl<S: MetricSet> Part<OfMetrics> for S {
    fn register() {
        metrics::add::<S>();
    }
}

/// Registers a custom model, check or metric set, so that it works like a built-in: `register::<MyModel, _>()`.
/// Idempotent.
///
/// # Panics
/// A different type of the same kind already has its name.
pub fn register<P: Part<Kind>, Kind>() {
    P::register();
}

/// Registers a custom model.
///
/// # Panics
/// A different model already has its name.
pub fn add<M: Model>() {
    register::<M, OfModels>();
}

/// Parses a model and its settings from a syntax node.
pub(crate) fn read_model(model: &Node) -> Result<ModelSpec, Problem> {
    let all = models();
    let own = "a model of your own crate is known to `cargo run --` in that crate";
    let name = named(model, ENUM, all.names(), own)?;
    all.read(name, model).unwrap_or_else(|| Err(Problem::unknown("model", name, all.names())))
}

/// Returns the variant name at `node`, which must be in `known`. For an unknown name with no close match, the error
/// uses `own` as a hint on registering custom types.
pub(super) fn named<'a>(node: &'a Node, kind: &str, known: &[&str], own: &str) -> Result<&'a str, Problem> {
    let is_other = node.name().is_some_and(|name| !known.contains(&name));
    variant_name(node, kind, known).map_err(|problem| if is_other { problem.or_help(own) } else { problem })
}

/// Parses a custom check from a syntax node. Returns `None` if the node does not name a registered custom check.
pub(super) fn read_own_check(check: &Node) -> Option<Result<OwnCheck, Problem>> {
    own_checks().read(check.name()?, check)
}
