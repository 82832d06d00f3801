//! Binary encoding of CRDT states, used for the on-disk log and to compute message sizes.
//!
//! The format has no versions, because a log never outlives its run.

use std::collections::{BTreeMap, BTreeSet};

use sim_core::{Key, Peer, Value};

use crate::kit::wal::codec::{Reader, Writer};

/// A type that can be encoded to bytes and decoded again.
pub trait Codec: Sized {
    /// Encodes this value.
    fn put(&self, out: &mut Writer<'_>);
    /// Decodes a value, or returns `None` if the input is malformed.
    fn take(from: &mut Reader<'_>) -> Option<Self>;
}

/// Implements the codec for a struct, field by field.
macro_rules! stored {
    ($name:ident { $($field:ident),* }) => {
        impl $crate::epidemic::crdt::codec::Codec for $name {
            fn put(&self, out: &mut $crate::kit::wal::codec::Writer<'_>) {
                $($crate::epidemic::crdt::codec::Codec::put(&self.$field, out);)*
            }
            fn take(from: &mut $crate::kit::wal::codec::Reader<'_>) -> Option<Self> {
                Some($name { $($field: $crate::epidemic::crdt::codec::Codec::take(from)?),* })
            }
        }
    };
}
pub(super) use stored;

impl Codec for u64 {
    fn put(&self, out: &mut Writer<'_>) {
        out.number(*self);
    }
    fn take(from: &mut Reader<'_>) -> Option<u64> {
        from.number()
    }
}

impl Codec for Peer {
    fn put(&self, out: &mut Writer<'_>) {
        out.number(self.index() as u64);
    }
    fn take(from: &mut Reader<'_>) -> Option<Peer> {
        from.number()?.try_into().ok().filter(|index| *index < 1 << 31).map(Peer::node)
    }
}

impl Codec for Key {
    fn put(&self, out: &mut Writer<'_>) {
        out.number(self.0);
    }
    fn take(from: &mut Reader<'_>) -> Option<Key> {
        from.number().map(Key)
    }
}

impl Codec for Value {
    fn put(&self, out: &mut Writer<'_>) {
        out.value(self);
    }
    fn take(from: &mut Reader<'_>) -> Option<Value> {
        from.value()
    }
}

impl<T: Codec> Codec for Option<T> {
    fn put(&self, out: &mut Writer<'_>) {
        out.byte(u8::from(self.is_some()));
        if let Some(it) = self {
            it.put(out);
        }
    }
    fn take(from: &mut Reader<'_>) -> Option<Option<T>> {
        match from.byte()? {
            0 => Some(None),
            _ => T::take(from).map(Some),
        }
    }
}

impl<A: Codec, B: Codec> Codec for (A, B) {
    fn put(&self, out: &mut Writer<'_>) {
        self.0.put(out);
        self.1.put(out);
    }
    fn take(from: &mut Reader<'_>) -> Option<(A, B)> {
        Some((A::take(from)?, B::take(from)?))
    }
}

impl<T: Codec + Ord> Codec for BTreeSet<T> {
    fn put(&self, out: &mut Writer<'_>) {
        out.number(self.len() as u64);
        self.iter().for_each(|it| it.put(out));
    }
    fn take(from: &mut Reader<'_>) -> Option<BTreeSet<T>> {
        (0..from.count()?).map(|_| T::take(from)).collect()
    }
}

impl<K: Codec + Ord, V: Codec> Codec for BTreeMap<K, V> {
    fn put(&self, out: &mut Writer<'_>) {
        out.number(self.len() as u64);
        for (key, value) in self {
            key.put(out);
            value.put(out);
        }
    }
    fn take(from: &mut Reader<'_>) -> Option<BTreeMap<K, V>> {
        (0..from.count()?).map(|_| Some((K::take(from)?, V::take(from)?))).collect()
    }
}
