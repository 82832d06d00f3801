//! The hot-key fault: while it lasts, a share of all operations has the same kind and the same key.

use std::sync::atomic::{AtomicBool, Ordering};

use crate::clients::session::Clients;
use crate::clients::workload::{Generator, KindAndKey};
use crate::env::random::{Rng, folded_multiply};

/// An active hot-key fault.
pub(crate) struct HotKey {
    fault: u32,
    share: f64,
    /// The hot operation kind and key of each client group.
    targets: Vec<KindAndKey>,
    rng_key: u64,
    /// For each client group, true if its workload can generate an operation that differs from the hot kind and key.
    has_others: Vec<bool>,
    /// True once the fault has affected an operation in a group for which `has_others` is true.
    has_applied: AtomicBool,
}

impl Clients {
    /// Starts a hot-key fault: a fraction `share` of each group's operations use one randomly drawn kind and key.
    pub(crate) fn start_skew(&mut self, fault: u32, share: f64, mut rng: Rng) {
        let rng_key = rng.bits();
        let wanted = self.generators().map(|generator| generator.draw_kind_and_key(&mut rng)).collect();
        let has_others = self.generators().map(Generator::has_choice).collect();
        self.skews.push(HotKey {
            fault,
            share,
            targets: wanted,
            rng_key,
            has_others,
            has_applied: AtomicBool::new(false),
        });
    }

    /// Returns true if the active fault `fault` has affected any operation.
    pub(crate) fn were_skewed_by(&self, fault: u32) -> bool {
        self.skews.iter().any(|skew| skew.fault == fault && skew.has_applied.load(Ordering::Relaxed))
    }

    pub(crate) fn end_skew(&mut self, fault: u32) {
        self.skews.retain(|skew| skew.fault != fault);
    }

    /// Returns the hot kind and key to use for this operation, or `None` if the most recent hot-key fault leaves it
    /// alone.
    #[cold]
    pub(crate) fn skewed(&self, group: usize, client: usize, number: u64) -> Option<KindAndKey> {
        let skew = self.skews.last()?;
        let mut rng = Rng::from_key(folded_multiply(skew.rng_key, folded_multiply(client as u64, number)));
        let applies = rng.chance(skew.share);
        // The most recent fault hides earlier hot-key faults, so it has an effect even on operations that it does not
        // select.
        if skew.has_others[group] && (applies || self.skews.len() > 1) {
            skew.has_applied.store(true, Ordering::Relaxed);
        }
        applies.then(|| skew.targets[group])
    }
}
