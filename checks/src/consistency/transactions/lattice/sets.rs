//! Bitsets of anomalies and of consistency models, with their closures in the lattice.

use std::sync::LazyLock;

use super::tables::{ANOMALIES, MODELS};
use super::{Anomaly, Model, anomaly};

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct AnomalySet(u128);

/// A set of consistency models.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ModelSet(u128);

/// For each anomaly, all that it implies. The tables hold names, which are slow to resolve.
static IMPLIED: LazyLock<Vec<u128>> = LazyLock::new(|| {
    let direct = |i: usize| ANOMALIES[i].2.iter().map(|name| anomaly(name)).collect::<AnomalySet>().0;
    (0..ANOMALIES.len()).map(|i| closure(1 << i, ANOMALIES.len(), direct)).collect()
});

/// For each model, all that it implies.
static WEAKER: LazyLock<Vec<u128>> = LazyLock::new(|| {
    (0..MODELS.len()).map(|i| closure(1 << i, MODELS.len(), |i| Model(i as u8).weaker().0)).collect()
});

/// For each model, the anomalies of its own row.
static FORBIDS: LazyLock<Vec<AnomalySet>> = LazyLock::new(|| Model::all().map(Model::forbids).collect());

impl AnomalySet {
    #[must_use]
    pub fn contains(self, anomaly: Anomaly) -> bool {
        self.0 >> anomaly.0 & 1 == 1
    }
    pub fn insert(&mut self, anomaly: Anomaly) {
        self.0 |= 1 << anomaly.0;
    }
    #[must_use]
    pub fn union(self, other: AnomalySet) -> AnomalySet {
        AnomalySet(self.0 | other.0)
    }
    /// Returns true if the sets have a member in common.
    #[must_use]
    pub fn intersects(self, other: AnomalySet) -> bool {
        self.0 & other.0 != 0
    }
    /// Iterates over the members, in the order of the anomaly table in `tables.rs`.
    pub fn iter(self) -> impl Iterator<Item = Anomaly> {
        (0..ANOMALIES.len() as u8).map(Anomaly).filter(move |a| self.contains(*a))
    }
    /// Returns this set plus all anomalies that its members imply.
    #[must_use]
    pub fn with_implied(self) -> AnomalySet {
        AnomalySet(self.iter().fold(0, |set, anomaly| set | IMPLIED[usize::from(anomaly.0)]))
    }
    /// Returns this set plus all anomalies that imply one of its members.
    #[must_use]
    pub fn with_implying(self) -> AnomalySet {
        let implying =
            (0..ANOMALIES.len() as u8).map(Anomaly).filter(|a| IMPLIED[usize::from(a.0)] & self.0 != 0);
        implying.collect::<AnomalySet>().union(self)
    }
    /// Returns the models that these anomalies rule out.
    #[must_use]
    pub fn impossible_models(self) -> ModelSet {
        let implied = self.with_implied();
        Model::all()
            .filter(|model| FORBIDS[usize::from(model.0)].intersects(implied))
            .collect::<ModelSet>()
            .with_stronger()
    }
}

impl ModelSet {
    #[must_use]
    pub fn contains(self, model: Model) -> bool {
        self.0 >> model.0 & 1 == 1
    }
    #[must_use]
    pub fn union(self, other: ModelSet) -> ModelSet {
        ModelSet(self.0 | other.0)
    }
    /// Iterates over the members, in the order of the model table in `tables.rs`.
    pub fn iter(self) -> impl Iterator<Item = Model> {
        Model::all().filter(move |m| self.contains(*m))
    }
    /// Returns this set plus all weaker models.
    #[must_use]
    pub fn with_weaker(self) -> ModelSet {
        ModelSet(self.iter().fold(0, |set, model| set | WEAKER[usize::from(model.0)]))
    }
    /// Returns this set plus all stronger models. Ruling out a model also rules out the stronger ones.
    #[must_use]
    pub fn with_stronger(self) -> ModelSet {
        let stronger = Model::all().filter(|m| WEAKER[usize::from(m.0)] & self.0 != 0);
        stronger.collect::<ModelSet>().union(self)
    }
    /// The members that imply no other member.
    #[must_use]
    pub fn weakest(self) -> ModelSet {
        self.iter().filter(|m| ModelSet(1 << m.0).with_weaker().0 & self.0 == 1 << m.0).collect()
    }
    /// The members that no other member implies.
    #[must_use]
    pub fn strongest(self) -> ModelSet {
        self.iter().filter(|m| ModelSet(1 << m.0).with_stronger().0 & self.0 == 1 << m.0).collect()
    }
    /// Returns the models not in this set. Omits models that forbid no transactional anomaly, because the checker can
    /// never rule them out.
    #[must_use]
    pub fn complement(self) -> ModelSet {
        let judged = |m: &Model| ModelSet(1 << m.0).forbidden() != AnomalySet::default();
        Model::all().filter(|m| !self.contains(*m)).filter(judged).collect()
    }
    /// The anomalies that must be absent if all these models hold.
    #[must_use]
    pub fn forbidden(self) -> AnomalySet {
        let direct = self
            .with_weaker()
            .iter()
            .map(|model| FORBIDS[usize::from(model.0)])
            .fold(AnomalySet::default(), AnomalySet::union);
        direct.with_implying()
    }
}

/// Returns the transitive closure of the bitset `start` under `next`.
fn closure(start: u128, len: usize, next: impl Fn(usize) -> u128) -> u128 {
    let (mut done, mut open) = (0u128, start);
    while open != 0 {
        let i = open.trailing_zeros() as usize;
        assert!(i < len, "a set of the lattice has only its members");
        done |= 1 << i;
        open = (open | next(i)) & !done;
    }
    done
}

impl FromIterator<Anomaly> for AnomalySet {
    fn from_iter<I: IntoIterator<Item = Anomaly>>(items: I) -> AnomalySet {
        AnomalySet(items.into_iter().fold(0, |set, a| set | 1 << a.0))
    }
}

impl FromIterator<Model> for ModelSet {
    fn from_iter<I: IntoIterator<Item = Model>>(items: I) -> ModelSet {
        ModelSet(items.into_iter().fold(0, |set, m| set | 1 << m.0))
    }
}
