//! Gossip (epidemic) protocols, which spread updates through calls between random nodes.
//!
//! [`rumor`] spreads one rumor, in all variants of Demers et al. `anti_entropy` reconciles replicated databases.
//! [`plumtree`] broadcasts over a tree built on partial views. `push_sum` computes an average.

pub mod anti_entropy;
pub(crate) mod merkle;
pub mod plumtree;
pub mod push_sum;
pub mod rumor;
#[cfg(test)]
mod tests;

use sim_core::{Context, Peer};

/// Picks another node uniformly at random, with one random draw.
pub(crate) fn random_peer<M, T>(nodes: u32, ctx: &mut Context<'_, M, T>) -> Peer {
    let me = ctx.me().raw();
    let index = ctx.rng().below(u64::from(nodes) - 1) as u32;
    Peer::node(if index >= me { index + 1 } else { index })
}
