//! Registry of models and checks, both built-in and from other crates. Scenario files name them in the same way:
//! `model: Raft(…)`, `checks: [Linearizable]`.
//!
//! [`register`] accepts a model, a check or a metric set, and dispatches through [`Extension`]. Metrics are stored in
//! [`checks::metric`].

use std::any::type_name;
use std::collections::BTreeMap;
use std::sync::{LazyLock, PoisonError, RwLock};

use checks::metric;
use checks::metric::custom::MetricSet;
use checks::properties::custom::Check;
use models::interface::{CommonSetting, Model, NodeCount};
use sim_core::policy::custom::registry::{self, NamedPolicy};
use sim_core::types::describe::{Description, Member, Shape};
use sim_core::{Describe as _, Terminology, Vocabulary, World};

use super::CheckSpec;
use super::check::CustomCheck;
use super::model::{ENUM, ModelSpec};
use crate::syntax::{Node, ParseError, read_variant, variant_name};

/// Declares the built-in models in the order in which they are listed to users, each with the Cargo feature that
/// enables it.
macro_rules! built_in_models {
    ($($model:ident in $($home:ident)::+: $feature:literal,)*) => {
        static MODELS: GlobalRegistry<ModelSpec> = GlobalRegistry::new(|| {
            Registry::of(vec![$(#[cfg(feature = $feature)] built_in::<$($home)::+::$model>($feature)),*])
        });

        const FEATURES: &[(&str, &str)] = &[$((stringify!($model), $feature)),*];
    };
}

built_in_models! {
    Contention in models::coordination::contention: "coordination",
    Crdt in models::epidemic::crdt: "epidemic",
    Service in models::services: "services",
    Quorum in models::stores::quorum: "stores",
    Raft in models::consensus::raft: "consensus",
    Etcd in models::consensus::raft: "consensus",
    AntiEntropy in models::epidemic::gossip::anti_entropy: "epidemic",
    Detectors in models::epidemic::detector_benchmark: "epidemic",
    Plumtree in models::epidemic::gossip::plumtree: "epidemic",
    PushSum in models::epidemic::gossip::push_sum: "epidemic",
    Rumor in models::epidemic::gossip::rumor: "epidemic",
    Swim in models::epidemic::swim: "epidemic",
    Memberlist in models::epidemic::swim: "epidemic",
    Solo in models::stores::solo: "stores",
    Replication in models::stores::primary_backup: "stores",
    Patroni in models::stores::primary_backup::patroni: "stores",
    Sentinel in models::stores::redis: "stores",
    LockService in models::coordination::lock: "coordination",
    Chain in models::stores::chain: "stores",
    Paxos in models::consensus::paxos: "consensus",
    Synod in models::consensus::paxos: "consensus",
    PartitionedLog in models::messaging::log: "messaging",
    Kafka in models::messaging::log::kafka: "messaging",
    Pbft in models::consensus::pbft: "consensus",
    Zab in models::consensus::zab: "consensus",
    ZooKeeper in models::consensus::zab: "consensus",
    TaskQueue in models::messaging::queue: "messaging",
    RabbitMq in models::messaging::queue::rabbitmq: "messaging",
    Transactions in models::coordination::transaction: "coordination",
    Program in programs::config: "programs",
    Servers in servers::config: "programs",
}

/// Built-in names that a release left free. Another crate's model or check with such a name replaces the built-in one,
/// as it does those of `programs` and `servers`.
const LATER_NAMES: [&str; 7] =
    ["Synod", "Sequential", "Causal", "CausalMemory", "Commits", "CatchesUp", "Learns"];

/// The checks of programs, and those that other crates register. All others are variants of [`CheckSpec`].
static CHECKS: GlobalRegistry<CustomCheck> = GlobalRegistry::new(|| {
    #[cfg(not(feature = "programs"))]
    let built_in = Vec::new();
    #[cfg(feature = "programs")]
    let built_in = [
        check::<programs::checks::Answered>(),
        check::<programs::checks::Echoes>(),
        check::<programs::checks::UniqueIds>(),
        check::<programs::checks::SetFull>(),
        check::<programs::checks::FinalSum>(),
        check::<programs::checks::Isolation>(),
        check::<programs::checks::KafkaLogs>(),
        check::<programs::checks::Challenge>(),
        check::<programs::checks::MajorityDecides>(),
        check::<programs::checks::MajorityServes>(),
        check::<servers::bank::Bank>(),
        check::<servers::antithesis::Assertions>(),
        check::<servers::antithesis::Commands>(),
    ]
    .map(|(entry, reader)| (Entry { is_of_programs: true, ..entry }, reader))
    .into();
    Registry::of(built_in)
});

/// An immutable list of registered models or checks, in listing order.
pub(crate) struct Registry<T> {
    pub(crate) entries: Vec<Entry>,
    /// The entries' names, stored separately for callers that need a slice.
    names: Vec<&'static str>,
    readers: Vec<Reader<T>>,
}

/// A function that parses a model's or check's settings from a syntax node.
type Reader<T> = fn(&Node) -> Result<T, ParseError>;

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
    pub(crate) words: Option<Vocabulary>,
    /// See `ModelHooks::node_count`.
    pub(crate) node_count: Option<NodeCount>,
    /// See [`Model::SETTINGS`].
    pub(crate) common_settings: &'static [CommonSetting],
    /// See [`Model::terminology`].
    pub(crate) terminology: fn() -> Terminology,
    /// Whether this is a built-in entry for the user's own programs and servers.
    pub(crate) is_of_programs: bool,
}

impl Entry {
    /// Describes the entry as an enum variant that contains its settings, as scenario files write it.
    pub(crate) fn variant(&self) -> Member {
        Member::new(self.name, self.summary, self.shape)
    }
}

impl<T> Registry<T> {
    fn of(all: Vec<(Entry, Reader<T>)>) -> Registry<T> {
        let names: Vec<_> = all.iter().map(|(entry, _)| entry.name).collect();
        let (entries, readers) = all.into_iter().unzip();
        Registry { entries, names, readers }
    }

    fn with(&self, entry: Entry, reader: Reader<T>) -> Registry<T> {
        let known = self.entries.iter().copied().zip(self.readers.iter().copied());
        let others = known.filter(|(other, _)| other.name != entry.name);
        Registry::of(others.chain([(entry, reader)]).collect::<Vec<_>>())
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
    fn read(&self, name: &str, node: &Node) -> Option<Result<T, ParseError>> {
        self.names.iter().position(|other| *other == name).map(|index| self.readers[index](node))
    }
}

/// A process-wide, extensible registry. Each addition leaks a new copy, so that existing `'static` references stay
/// valid.
struct GlobalRegistry<T: 'static> {
    built_in: LazyLock<Registry<T>>,
    extended: RwLock<Option<&'static Registry<T>>>,
}

impl<T> GlobalRegistry<T> {
    const fn new(built_in: fn() -> Registry<T>) -> GlobalRegistry<T> {
        GlobalRegistry { built_in: LazyLock::new(built_in), extended: RwLock::new(None) }
    }

    fn all(&'static self) -> &'static Registry<T> {
        self.extended.read().unwrap_or_else(PoisonError::into_inner).unwrap_or(&self.built_in)
    }

    fn is_extended(&self) -> bool {
        self.extended.read().unwrap_or_else(PoisonError::into_inner).is_some()
    }

    fn is_built_in(&self, entry: &Entry) -> bool {
        self.built_in.find(entry.name).is_some_and(|own| own.settings == entry.settings)
    }

    /// Adds an entry unless it is already present. Panics if another type has the same name. `kind` is the plural noun
    /// used in the panic message.
    fn add(&'static self, kind: &str, (entry, reader): (Entry, Reader<T>)) {
        let mut extended = self.extended.write().unwrap_or_else(PoisonError::into_inner);
        let known = extended.unwrap_or(&self.built_in);
        let gives_way = |existing: &Entry| {
            existing.is_of_programs || LATER_NAMES.contains(&existing.name) && self.is_built_in(existing)
        };
        let stays = |existing: &&Entry| existing.settings == entry.settings || !gives_way(existing);
        if let Some(existing) = known.find(entry.name).filter(stays) {
            let (name, theirs, ours) = (entry.name, existing.settings, entry.settings);
            assert!(theirs == ours, "two {kind} are called {name}: {theirs} and {ours}");
            return;
        }
        *extended = Some(Box::leak(Box::new(known.with(entry, reader))));
    }
}

/// Returns the entry of a built-in model. The `Send` bound asserts that the model's `World` can move between threads.
#[cfg_attr(
    not(any(feature = "consensus", feature = "stores", feature = "epidemic", feature = "programs")),
    expect(dead_code, reason = "this build has no built-in model")
)]
fn built_in<M: Model>(feature: &str) -> (Entry, Reader<ModelSpec>)
where
    World<M::Node>: Send,
{
    let (entry, reader) = model::<M>();
    (Entry { is_of_programs: feature == "programs", ..entry }, reader)
}

fn model<M: Model>() -> (Entry, Reader<ModelSpec>) {
    let (settings, words) = (type_name::<M>(), M::WORDS);
    let entry = Entry {
        name: M::NAME,
        summary: M::SUMMARY,
        shape: if M::HOOKS.node_count.is_some() { Shape::Named(with_node_count::<M>) } else { M::SHAPE },
        node_count: M::HOOKS.node_count,
        common_settings: M::SETTINGS,
        settings,
        words,
        terminology: M::terminology,
        is_of_programs: false,
    };
    (entry, |text| read_variant::<M>(&text.with_brackets(), M::NAME).map(ModelSpec::new))
}

/// Describes a model's settings, with its `ModelHooks::node_count` as the first field.
fn with_node_count<M: Model>() -> Description {
    let mut description = M::SHAPE.description().expect("a model with a node count is a struct");
    let field =
        |count: NodeCount| Member { has_default: true, ..Member::new(count.name, count.text, u32::SHAPE) };
    description.members =
        M::HOOKS.node_count.map(field).into_iter().chain(description.members.iter().copied()).collect();
    description
}

fn check<C: Check>() -> (Entry, Reader<CustomCheck>) {
    let (settings, words) = (type_name::<C>(), None);
    let entry = Entry {
        name: C::NAME,
        summary: C::SUMMARY,
        shape: C::SHAPE,
        node_count: None,
        common_settings: &[],
        settings,
        words,
        terminology: Terminology::new,
        is_of_programs: false,
    };
    (entry, |text| read_variant::<C>(&text.with_brackets(), C::NAME).map(CustomCheck::new))
}

/// Returns all registered models.
pub(crate) fn models() -> &'static Registry<ModelSpec> {
    MODELS.all()
}

/// Returns the checks registered by other crates.
pub(crate) fn custom_checks() -> &'static Registry<CustomCheck> {
    CHECKS.all()
}

/// Returns whether any custom models, checks, metrics or policies are registered.
#[must_use]
pub fn is_extended() -> bool {
    MODELS.is_extended() || CHECKS.is_extended() || metric::is_extended() || registry::is_extended()
}

/// Returns whether all the model's code is built into Squall. Any model may run a registered policy.
#[must_use]
pub fn is_built_in(model: &ModelSpec) -> bool {
    models().find(model.name()).is_some_and(|entry| MODELS.is_built_in(entry) && !entry.is_of_programs)
        && !registry::is_extended()
}

/// An extension that a crate can register: a [`Model`], a [`Check`], a [`MetricSet`] or a policy. `Kind` is inferred from the
/// type.
pub trait Extension<Kind> {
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
/// Marker type for registering a policy.
#[derive(Debug)]
pub struct OfPolicies;

impl<M: Model> Extension<OfModels> for M {
    fn register() {
        MODELS.add("models", model::<M>());
        M::extend();
    }
}

impl<C: Check> Extension<OfChecks> for C {
    fn register() {
        let is_built_in = CheckSpec::variants().contains(&C::NAME) && !LATER_NAMES.contains(&C::NAME);
        assert!(!is_built_in, "two checks are called {}: a built-in one and {}", C::NAME, type_name::<C>());
        CHECKS.add("checks", check::<C>());
    }
}

impl<S: MetricSet> Extension<OfMetrics> for S {
    fn register() {
        metric::add::<S>();
    }
}

impl<P: NamedPolicy> Extension<OfPolicies> for P {
    fn register() {
        registry::add::<P>();
    }
}

/// Registers a custom model, check, metric set or policy, so that it works like a built-in: `register::<MyModel, _>()`.
/// Idempotent.
///
/// # Panics
/// A different type of the same kind already has its name.
pub fn register<P: Extension<Kind>, Kind>() {
    P::register();
}

/// Registers a custom model.
///
/// # Panics
/// A different model already has its name.
pub fn add<M: Model>() {
    register::<M, OfModels>();
}

/// Registers a value that has no text. A scenario names it as `NAME(key)`. Its type may differ from key to key.
pub fn add_keyed<M: Model>(key: u64, value: M) {
    static KEYED: RwLock<BTreeMap<u64, ModelSpec>> = RwLock::new(BTreeMap::new());
    KEYED.write().unwrap_or_else(PoisonError::into_inner).insert(key, ModelSpec::new(value));
    let reader: Reader<ModelSpec> = |text| {
        let key: u64 = read_variant(text, M::NAME)?;
        let known = KEYED.read().unwrap_or_else(PoisonError::into_inner).get(&key).cloned();
        known.ok_or_else(|| ParseError::new("only the test that defines this model can run it").at(text.span))
    };
    MODELS.add("models", (Entry { settings: M::NAME, words: None, ..model::<M>().0 }, reader));
}

/// Parses a model and its settings from a syntax node.
pub(crate) fn read_model(model: &Node) -> Result<ModelSpec, ParseError> {
    let all = models();
    let is_missing = |name: &str| model.name() == Some(name) && all.find(name).is_none();
    if let Some((name, feature)) = FEATURES.iter().find(|(name, _)| is_missing(name)) {
        let help = format!("add the feature `{feature}` to `squall` in Cargo.toml");
        return Err(ParseError::new(format!("this build lacks the model `{name}`"))
            .help(help)
            .at(model.span));
    }
    let hint = "a model of your own crate is known to `cargo run --` in that crate";
    let name = known_name(model, ENUM, all.names(), hint)?;
    all.read(name, model).unwrap_or_else(|| Err(ParseError::unknown("model", name, all.names())))
}

/// Returns the variant name at `node`, which must be in `known`. If the name is unknown and has no close match, the
/// error includes `hint`, which explains how to register custom types.
pub(super) fn known_name<'a>(
    node: &'a Node,
    kind: &str,
    known: &[&str],
    hint: &str,
) -> Result<&'a str, ParseError> {
    let is_other = node.name().is_some_and(|name| !known.contains(&name));
    variant_name(node, kind, known).map_err(|problem| if is_other { problem.or_help(hint) } else { problem })
}

/// Parses a custom check from a syntax node. Returns `None` if the node does not name a registered custom check.
pub(super) fn read_custom_check(check: &Node) -> Option<Result<CustomCheck, ParseError>> {
    custom_checks().read(check.name()?, check)
}
