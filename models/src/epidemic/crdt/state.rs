//! An enum over all CRDT types, and the map of all objects, which is itself a lattice.
//!
//! Not modelled: objects of different types in one system.

use std::collections::BTreeMap;

use sim_core::{Call, Key, Value};

use super::codec::{Codec, stored};
use super::config::Kind;
use super::lattice::{Author, Lattice, Replicated};
use super::types::g_counter::GCounter;
use super::types::g_set::GSet;
use super::types::lww_register::LwwRegister;
use super::types::mv_register::MvRegister;
use super::types::or_set::OrSet;
use super::types::pn_counter::PnCounter;
use super::types::rga::Rga;
use super::types::two_phase_set::TwoPhaseSet;
use crate::kit::wal::codec::{Reader, Writer};

macro_rules! states {
    ($($kind:ident = $number:literal),* $(,)?) => {
        /// An object's state, or a delta of it.
        #[derive(Clone, Debug, PartialEq, Eq, Hash)]
        pub enum State {
            $(
                #[doc = concat!("Of a [`", stringify!($kind), "`].")]
                $kind($kind),
            )*
        }

        impl State {
            /// Returns the empty (bottom) state of the given type.
            #[must_use]
            pub fn new(kind: Kind) -> State {
                match kind {
                    $(Kind::$kind => State::$kind($kind::default()),)*
                }
            }

            /// Returns the delta that applies `call`, or `None` if this type does not support the call.
            #[must_use]
            pub fn delta(&self, call: &Call, author: Author) -> Option<State> {
                match self {
                    $(State::$kind(inner) => inner.delta(call, author).map(State::$kind),)*
                }
            }

            /// Joins `other` into `self`, and returns whether `self` changed. A state of another type is ignored.
            pub fn join(&mut self, other: &State) -> bool {
                match (self, other) {
                    $((State::$kind(inner), State::$kind(other)) => inner.join(other),)*
                    _ => false,
                }
            }

            /// Returns the value that a read sees.
            #[must_use]
            pub fn value(&self) -> Value {
                match self {
                    $(State::$kind(inner) => inner.value(),)*
                }
            }
        }

        impl Codec for State {
            fn put(&self, out: &mut Writer<'_>) {
                match self {
                    $(State::$kind(inner) => {
                        out.byte($number);
                        inner.put(out);
                    })*
                }
            }
            fn take(from: &mut Reader<'_>) -> Option<State> {
                match from.byte()? {
                    $($number => Codec::take(from).map(State::$kind),)*
                    _ => None,
                }
            }
        }
    };
}

states! {
    GCounter = 0,
    PnCounter = 1,
    GSet = 2,
    TwoPhaseSet = 3,
    OrSet = 4,
    LwwRegister = 5,
    MvRegister = 6,
    Rga = 7,
}

/// A map from keys to CRDT states: either all objects that were ever updated, or a delta for some of them.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Objects {
    /// States by key. The key is `None` in a workload with a single object.
    pub states: BTreeMap<Option<Key>, State>,
}

stored!(Objects { states });

impl Lattice for Objects {
    fn join(&mut self, other: &Objects) -> bool {
        let mut changed = false;
        for (key, state) in &other.states {
            match self.states.get_mut(key) {
                Some(existing) => changed |= existing.join(state),
                None => {
                    self.states.insert(*key, state.clone());
                    changed = true;
                }
            }
        }
        changed
    }
}

impl Objects {
    /// Returns the encoded size in bytes.
    #[must_use]
    pub fn bytes(&self) -> u32 {
        let mut bytes = Vec::new();
        self.put(&mut Writer(&mut bytes));
        u32::try_from(bytes.len()).unwrap_or(u32::MAX)
    }
}
