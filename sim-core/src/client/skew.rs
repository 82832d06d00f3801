//! The hot-key fault: while it lasts, a share of all operations has the same kind and the same key.

use std::sync::atomic::{AtomicBool, Ordering};

use crate::client::session::Clients;
use crate::client::workload::{Generator, Wanted};
use crate::random::{Rng, fold};

/// An active hot-key fault.
pub(crate) struct Skew {
    fault: u32,
    share: f64,
    /// The hot operation kind and key of each client group.
    wanted: Vec<Wanted>,
    luck: u64,
    /// For each group, true if its workload can produce anything other than the hot operation.
    has_others: Vec<bool>,
    /// True once the fault has affected an operation in a group whose workload has other operations.
    has_applied: AtomicBool,
}

impl Clients {
    /// Starts a hot-key fault: a fraction `share` of each group's operations use one randomly drawn kind and key.
    pub(crate) fn skew(&mut self, fault: u32, share: f64, mut rng: Rng) {
        let luck = rng.bits();
        let wanted = self.generators().map(|generator| generator.wanted(&mut rng)).collect();
        let has_others = self.generators().map(Generator::has_choice).collect();
        self.skews.push(Skew { fault, share, wanted, luck, has_others, has_applied: AtomicBool::new(false) });
    }

    /// Returns true if the active fault `fault` has affected any operation.
    pub(crate) fn were_skewed_by(&self, fault: u32) -> bool {
        self.skews.iter().any(|skew| skew.fault == fault && skew.has_applied.load(Ordering::Relaxed))
    }

    pub(crate) fn end_skew(&mut self, fault: u32) {
        self.skews.retain(|skew| skew.fault != fault);
    }

    /// Returns the hot kind and key if the most recent hot-key fault selects this operation.
    #[cold]
    pub(crate) fn skewed(&self, group: usize, client: usize, number: u64) -> Option<Wanted> {
        let skew = self.skews.last()?;
        let mut rng = Rng::from_key(fold(skew.luck, fold(client as u64, number)));
        let applies = rng.chance(skew.share);
        // The most recent fault also suspends earlier ones, which counts as an effect.
        if skew.has_others[group] && (applies || self.skews.len() > 1) {
            skew.has_applied.store(true, Ordering::Relaxed);
        }
        applies.then(|| skew.wanted[group])
    }
}
