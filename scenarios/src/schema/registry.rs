//! The models, checks and metrics of other crates. `model: Raft(…)` and `checks: [Linearizable]` find built-in things and
//! those of other crates alike.
//!
//! [`register`] takes a thing of any kind; [`Part`] finds out which. Metrics have their register in [`checks::metrics`].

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

/// All models.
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

/// The checks of other crates; the built-in ones are variants of [`CheckSpec`].
static CHECKS: Register<OwnCheck> = Register::new(|| Registry::of(Vec::new()));

/// Things of one kind, in the order of listings.
pub(crate) struct Registry<T> {
    pub(crate) entries: Vec<Entry>,
    /// Their names, for readers that want a list.
    names: Vec<&'static str>,
    readers: Vec<Reader<T>>,
}

/// Reads the settings that stand here.
type Reader<T> = fn(&Node) -> Result<T, Problem>;

/// Something that scenario files can name.
#[derive(Clone, Copy)]
pub(crate) struct Entry {
    /// Its name in scenario files.
    pub(crate) name: &'static str,
    pub(crate) summary: &'static str,
    /// How files write its settings.
    pub(crate) shape: Shape,
    /// Name of the settings' type, with its path.
    pub(crate) settings: &'static str,
    /// The words of a model's nodes, if they are known beforehand.
    pub(crate) words: Option<Words>,
    /// See [`Model::terminology`].
    pub(crate) terminology: fn() -> Terminology,
}

impl Entry {
    /// The entry as files write it: a variant that holds the settings.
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

    /// The names in scenario files.
    pub(super) fn names(&self) -> &[&'static str] {
        &self.names
    }

    /// The entry of this name.
    pub(crate) fn find(&self, name: &str) -> Option<&Entry> {
        self.entries.iter().find(|entry| entry.name == name)
    }

    /// Reads the settings that stand here for the entry of this name.
    fn read(&self, name: &str, node: &Node) -> Option<Result<T, Problem>> {
        self.names.iter().position(|own| *own == name).map(|place| self.readers[place](node))
    }
}

/// The things of one kind in this program. Each addition leaves one registry behind, for those who read it.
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

    /// Adds a thing, unless it is there. `kind` is the word for several of them.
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

/// Worlds of every built-in model can move to another thread, while they run.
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

/// All models that this program knows.
pub(crate) fn models() -> &'static Registry<ModelSpec> {
    MODELS.all()
}

/// The checks of other crates.
pub(crate) fn own_checks() -> &'static Registry<OwnCheck> {
    CHECKS.all()
}

/// Whether the program has models, checks or metrics besides the built-in ones.
#[must_use]
pub fn is_extended() -> bool {
    MODELS.is_extended() || CHECKS.is_extended() || metrics::is_extended()
}

/// Whether a model is one of Squall's own.
#[must_use]
pub fn is_built_in(model: &ModelSpec) -> bool {
    MODELS.built_in.find(model.name()).is_some()
}

/// Something that a crate adds to Squall: a [`Model`], a [`Check`] or a [`MetricSet`]. `Kind` follows from the type.
pub trait Part<Kind> {
    /// Makes it known.
    fn register();
}

/// The kind of a [`Model`].
#[derive(Debug)]
pub struct OfModels;
/// The kind of a [`Check`].
#[derive(Debug)]
pub struct OfChecks;
/// The kind of a [`MetricSet`].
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

/// Makes a model, a check or metrics of another crate known, as the built-in ones are: `register::<MyModel, _>()`. Repeating it
/// changes nothing.
///
/// # Panics
/// Another thing of its kind has its name.
pub fn register<P: Part<Kind>, Kind>() {
    P::register();
}

/// The same for a model.
///
/// # Panics
/// Another model has this name.
pub fn add<M: Model>() {
    register::<M, OfModels>();
}

/// Reads the model that stands here, with its settings.
pub(crate) fn read_model(model: &Node) -> Result<ModelSpec, Problem> {
    let all = models();
    let own = "a model of your own crate is known to `cargo run --` in that crate";
    let name = named(model, ENUM, all.names(), own)?;
    all.read(name, model).unwrap_or_else(|| Err(Problem::unknown("model", name, all.names())))
}

/// The name that stands here, one of those known. Where another one stands and none is near, `own` says how to add one's own.
pub(super) fn named<'a>(node: &'a Node, kind: &str, known: &[&str], own: &str) -> Result<&'a str, Problem> {
    let is_other = node.name().is_some_and(|name| !known.contains(&name));
    variant_name(node, kind, known).map_err(|problem| if is_other { problem.or_help(own) } else { problem })
}

/// Reads the check of another crate that stands here, if it is one.
pub(super) fn read_own_check(check: &Node) -> Option<Result<OwnCheck, Problem>> {
    own_checks().read(check.name()?, check)
}
