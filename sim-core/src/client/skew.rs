//! Skewed workloads: while a fault lasts, many operations are of one kind and on one key.

use crate::client::session::Clients;
use crate::client::workload::Wanted;
use crate::random::{Rng, fold};

/// A skew in force.
pub(crate) struct Skew {
    fault: u32,
    share: f64,
    /// What the clients of each group ask for.
    wanted: Vec<Wanted>,
    luck: u64,
}

impl Clients {
    /// This share of the operations asks for one thing from now on, drawn for each group.
    pub(crate) fn skew(&mut self, fault: u32, share: f64, mut rng: Rng) {
        let luck = rng.bits();
        let wanted = self.generators().map(|generator| generator.wanted(&mut rng)).collect();
        self.skews.push(Skew { fault, share, wanted, luck });
    }

    pub(crate) fn end_skew(&mut self, fault: u32) {
        self.skews.retain(|skew| skew.fault != fault);
    }

    /// What a client's operation asks for because of the latest skew, if it is among that share.
    #[cold]
    pub(crate) fn skewed(&self, group: usize, client: usize, number: u64) -> Option<Wanted> {
        let skew = self.skews.last()?;
        let mut rng = Rng::from_key(fold(skew.luck, fold(client as u64, number)));
        rng.chance(skew.share).then(|| skew.wanted[group])
    }
}
