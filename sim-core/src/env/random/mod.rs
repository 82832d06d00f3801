//! Keyed random streams. Each `(seed, purpose, entity)` has an independent stream, where an entity is a node, link,
//! client or fault. Adding a node, client, fault or observer therefore does not change anyone else's draws.
//!
//! Keys are derived from the seed with ChaCha8. A stream is divided into numbered blocks, such as one per message, and
//! a draw's position in its block is its lane. A draw is a keyed hash of (block, lane), so it takes a few nanoseconds
//! and needs no state but a counter. Unused draws cost nothing and do not shift later ones.
//!
//! We avoid the samplers of `rand` and `rand_distr`, whose values may change between versions and build features. See
//! `distribution` for ours.

pub mod distribution;
pub(crate) mod fast;
mod normal;
pub mod zipf;

use rand_chacha::ChaCha8Rng;
use rand_chacha::rand_core::{Infallible, Rng as _, SeedableRng, TryRng, utils};

use crate::types::peer::Peer;

/// The purpose of a random stream. The discriminant selects the stream's key, so never renumber a variant.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(u8)]
pub enum Purpose {
    /// Draws by a node's protocol, such as election timeouts and gossip targets.
    Node = 0,
    /// Latency and loss of messages on a directed link.
    Link = 1,
    /// A client's operations and their arrival times.
    Workload = 2,
    /// A client's retry jitter and choice of node.
    Policy = 3,
    /// A node's disk: sync latencies and torn writes.
    Disk = 4,
    /// A node's clock offset and drift.
    Clock = 5,
    /// Times, targets and durations of one entry of the fault plan.
    Fault = 6,
    /// A node's service times.
    Processor = 7,
    /// The order of simultaneous events, if the run randomizes it.
    TieBreak = 8,
    /// Choices made before the run starts: which faults the run includes (swarm testing), and randomized settings.
    Scenario = 9,
}

const PURPOSES: usize = 10;

/// The keys of all random streams of a run: two words per purpose, derived from the seed with ChaCha8.
#[derive(Clone, Debug)]
pub struct Streams {
    keys: [[u64; 2]; PURPOSES],
    /// Key overrides for entities that have been reseeded.
    replaced: Option<Box<KeyOverrides>>,
}

/// Per-entity key overrides: (purpose, entity, key).
type KeyOverrides = Vec<(Purpose, u64, [u64; 2])>;

impl Streams {
    /// Derives the stream keys from a seed.
    #[must_use]
    pub fn new(seed: u64) -> Streams {
        let mut root = ChaCha8Rng::seed_from_u64(seed);
        let mut keys = [[0; 2]; PURPOSES];
        for key in &mut keys {
            *key = [root.next_u64(), root.next_u64()];
        }
        Streams { keys, replaced: None }
    }

    /// Reseeds all entities with the keys of `other`.
    pub(crate) fn replace_all(&mut self, other: &Streams) {
        *self = other.clone();
    }

    /// Reseeds one entity with the keys of `other`, for the given purposes.
    pub(crate) fn replace(&mut self, purposes: &[Purpose], entity: u64, other: &Streams) {
        let replaced = self.replaced.get_or_insert_default();
        for &purpose in purposes {
            replaced.retain(|(existing, of, _)| (*existing, *of) != (purpose, entity));
            replaced.push((purpose, entity, other.keys[purpose as usize]));
        }
    }

    #[cold]
    fn replaced_block_key(&self, purpose: Purpose, entity: u64, block: u64) -> u64 {
        let entries = self.replaced.iter().flat_map(|replaced| replaced.iter());
        let mut other =
            entries.filter(|(other, of, _)| (*other, *of) == (purpose, entity)).map(|(.., key)| *key);
        block_key(other.next().unwrap_or(self.keys[purpose as usize]), entity, block)
    }

    /// Returns a generator for block 0 of a peer's stream for `purpose`. See `block`.
    #[must_use]
    pub fn of(&self, purpose: Purpose, peer: Peer) -> Rng {
        self.block(purpose, u64::from(peer.raw()), 0)
    }

    /// Returns the draws for message number `count` on a directed link.
    #[inline]
    #[must_use]
    pub fn link(&self, from: Peer, to: Peer, count: u64) -> Rng {
        self.block(Purpose::Link, (u64::from(from.raw()) << 32) | u64::from(to.raw()), count)
    }

    /// Returns a generator for one block of an entity's stream. A block is a numbered sequence of draws, such as those
    /// for one message. Blocks are independent of each other.
    #[inline]
    #[must_use]
    pub fn block(&self, purpose: Purpose, entity: u64, block: u64) -> Rng {
        let key = if self.replaced.is_none() {
            block_key(self.keys[purpose as usize], entity, block)
        } else {
            self.replaced_block_key(purpose, entity, block)
        };
        Rng { key, lane: 0 }
    }
}

#[inline(always)]
fn block_key([k0, k1]: [u64; 2], entity: u64, block: u64) -> u64 {
    folded_multiply(entity ^ k0, block ^ k1) ^ k1
}

/// A counter-based random number generator: a key and the number of draws so far, 16 bytes in all. It
/// implements `Rng` of `rand` 0.10.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Rng {
    key: u64,
    lane: u64,
}

impl TryRng for Rng {
    type Error = Infallible;

    fn try_next_u32(&mut self) -> Result<u32, Infallible> {
        Ok((self.bits() >> 32) as u32)
    }

    fn try_next_u64(&mut self) -> Result<u64, Infallible> {
        Ok(self.bits())
    }

    fn try_fill_bytes(&mut self, bytes: &mut [u8]) -> Result<(), Infallible> {
        utils::fill_bytes_via_next_word(bytes, || self.try_next_u64())
    }
}

/// Multiplies to 128 bits and XORs the two halves of the product.
#[inline]
pub(crate) fn folded_multiply(a: u64, b: u64) -> u64 {
    let product = u128::from(a).wrapping_mul(u128::from(b));
    (product as u64) ^ ((product >> 64) as u64)
}

/// An invertible mixing of 64 bits (the finaliser of SplitMix64, Steele et al. 2014).
#[inline]
pub(crate) fn mix(mut x: u64) -> u64 {
    x = (x ^ (x >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    x = (x ^ (x >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
    x ^ (x >> 31)
}

/// The inverse of [`mix`].
pub(crate) fn unmix(mut x: u64) -> u64 {
    x = (x ^ (x >> 31) ^ (x >> 62)).wrapping_mul(0x3196_42b2_d24d_8ec3);
    x = (x ^ (x >> 27) ^ (x >> 54)).wrapping_mul(0x96de_1b17_3f11_9089);
    x ^ (x >> 30) ^ (x >> 60)
}

impl Rng {
    /// Creates a generator from a raw key, for tests and for code outside a run.
    #[must_use]
    pub fn from_key(key: u64) -> Rng {
        Rng { key: mix(key), lane: 0 }
    }

    /// Returns the next 64 random bits.
    #[inline]
    pub fn bits(&mut self) -> u64 {
        // SplitMix64, starting from the key: add a multiple of a constant for the counter (a Weyl sequence), then mix
        // the bits.
        self.lane = self.lane.wrapping_add(1);
        mix(self.key.wrapping_add(self.lane.wrapping_mul(0x9e37_79b9_7f4a_7c15)))
    }

    /// Returns the bits of a future draw without consuming it. `n` = 0 is the next draw.
    #[inline]
    #[must_use]
    pub fn peek(&self, n: u64) -> u64 {
        let lane = self.lane.wrapping_add(n + 1);
        mix(self.key.wrapping_add(lane.wrapping_mul(0x9e37_79b9_7f4a_7c15)))
    }

    /// Like `peek`, but returns a uniform number in 0..1.
    #[inline]
    #[must_use]
    pub fn peek_unit(&self, n: u64) -> f64 {
        (self.peek(n) >> 11) as f64 * (1.0 / 9_007_199_254_740_992.0)
    }

    /// Skips `n` draws.
    #[inline]
    pub fn skip(&mut self, n: u64) {
        self.lane = self.lane.wrapping_add(n);
    }

    /// Returns a uniform integer in 0..n, or 0 if `n` is 0. Consumes one draw. The bias is below n / 2⁶⁴.
    #[inline]
    pub fn below(&mut self, n: u64) -> u64 {
        ((u128::from(self.bits()) * u128::from(n)) >> 64) as u64
    }

    /// Returns a uniform number in 0..1 with 53 random bits. Consumes one draw.
    #[inline]
    pub fn unit(&mut self) -> f64 {
        (self.bits() >> 11) as f64 * (1.0 / 9_007_199_254_740_992.0)
    }

    /// Returns a uniform number strictly between 0 and 1, for inverse transform sampling. Consumes one draw.
    #[inline]
    pub fn open_unit(&mut self) -> f64 {
        ((self.bits() >> 11) as f64 + 0.5) * (1.0 / 9_007_199_254_740_992.0)
    }

    /// Returns true with probability `p`. Consumes one draw.
    #[inline]
    pub fn chance(&mut self, p: f64) -> bool {
        self.unit() < p
    }

    /// Shuffles a slice (Fisher–Yates). Consumes `len − 1` draws.
    pub fn shuffle<T>(&mut self, items: &mut [T]) {
        for i in (1..items.len()).rev() {
            let j = self.below(i as u64 + 1) as usize;
            items.swap(i, j);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::{Purpose, Rng, Streams, mix, unmix};
    use crate::types::peer::Peer;

    /// Compares draws with recorded values. If they change, every run of every user changes.
    #[test]
    fn streams_are_what_they_always_were() {
        let streams = Streams::new(1);
        let mut node = streams.of(Purpose::Node, Peer::node(3));
        let mut link = streams.link(Peer::node(3), Peer::node(5), 7);
        insta::assert_debug_snapshot!(
            [node.bits(), node.bits(), link.bits(), link.below(1000), Rng::from_key(9).bits()],
            @"
        [
            16199065292608794688,
            17142914394369796428,
            3189307371025176031,
            285,
            3798942431507431666,
        ]
        "
        );
    }

    #[test]
    fn streams_differ_by_seed_purpose_entity_and_block() {
        let mut seen = indexmap::IndexSet::new();
        for seed in 0..4 {
            let streams = Streams::new(seed);
            for entity in 0..8 {
                for block in 0..8 {
                    assert!(seen.insert(streams.block(Purpose::Node, entity, block).bits()));
                    assert!(seen.insert(streams.block(Purpose::Link, entity, block).bits()));
                }
            }
        }
    }

    #[test]
    fn bounded_numbers_are_uniform() {
        // Chi-square test over 10 cells of the first draws of 100,000 streams; the network likewise uses a new
        // generator per message. With 9 degrees of freedom, the 99.9th percentile is 27.9.
        let streams = Streams::new(42);
        let mut cells = [0u32; 10];
        for i in 0..100_000 {
            cells[streams.link(Peer::node(1), Peer::node(2), i).below(10) as usize] += 1;
        }
        let chi: f64 =
            cells.iter().map(|&c| (f64::from(c) - 10_000.0) * (f64::from(c) - 10_000.0) / 10_000.0).sum();
        assert!(chi < 27.9, "{cells:?}");
    }

    #[test]
    fn neighbouring_blocks_are_uncorrelated() {
        let streams = Streams::new(7);
        let n = 100_000;
        let mut sum = 0.0;
        for i in 0..n {
            let a = streams.link(Peer::node(0), Peer::node(1), i).unit() - 0.5;
            let b = streams.link(Peer::node(0), Peer::node(1), i + 1).unit() - 0.5;
            let c = streams.link(Peer::node(1), Peer::node(0), i).unit() - 0.5;
            sum += a * b + a * c;
        }
        // Each product has variance 1/144; the sum of 2n of them is within 4 standard deviations of zero.
        assert!((sum / (2.0 * n as f64 / 144.0).sqrt()).abs() < 4.0, "{sum}");
    }

    #[test]
    fn a_peek_shows_the_draw_that_comes() {
        let mut rng = Rng::from_key(5);
        let (second, third) = (rng.peek(1), rng.peek_unit(2));
        rng.bits();
        assert_eq!(rng.bits(), second);
        assert_eq!(rng.clone().unit(), third);
        rng.skip(1);
        assert_ne!(rng.unit(), third);
        for x in [0, 1, u64::MAX, second] {
            assert_eq!(unmix(mix(x)), x);
        }
    }

    #[test]
    fn below_nothing_is_nothing_and_a_shuffle_keeps_all() {
        let mut rng = Rng::from_key(1);
        assert_eq!(rng.below(0), 0);
        let mut items: Vec<u32> = (0..100).collect();
        rng.shuffle(&mut items);
        assert_ne!(items, (0..100).collect::<Vec<_>>());
        items.sort_unstable();
        assert_eq!(items, (0..100).collect::<Vec<_>>());
    }
}
