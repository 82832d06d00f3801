//! Who can send and receive: nodes and clients.

use std::cell::Cell;
use std::fmt;

use serde::{Deserialize, Serialize};

/// A node or a client. Clients carry the high bit, so adding a node renumbers no client.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Peer(u32);

const CLIENT: u32 = 1 << 31;

impl Peer {
    /// The engine itself, as the source of faults and of measures that concern the whole run.
    pub const ENGINE: Peer = Peer(u32::MAX);

    /// The node with this index, counted from 0.
    ///
    /// # Panics
    /// If there are 2³¹ nodes or more.
    #[must_use]
    pub const fn node(index: u32) -> Peer {
        assert!(index < CLIENT, "a cluster has fewer than 2^31 nodes");
        Peer(index)
    }
    /// The client with this index, counted from 0.
    ///
    /// # Panics
    /// If there are 2³¹ − 1 clients or more.
    #[must_use]
    pub const fn client(index: u32) -> Peer {
        assert!(index < CLIENT - 1, "a run has fewer than 2^31 - 1 clients");
        Peer(index | CLIENT)
    }
    /// The peer of this number.
    #[inline]
    pub(crate) const fn from_raw(raw: u32) -> Peer {
        Peer(raw)
    }
    /// Whether this is a client.
    #[must_use]
    pub const fn is_client(self) -> bool {
        self.0 & CLIENT != 0
    }
    /// The index among the nodes or among the clients.
    #[must_use]
    pub const fn index(self) -> usize {
        (self.0 & !CLIENT) as usize
    }
    /// The number that names this peer in keys and files.
    #[must_use]
    pub const fn raw(self) -> u32 {
        self.0
    }
}

thread_local! {
    /// The group whose nodes texts are about, if it has a name.
    static GROUP: Cell<Option<&'static str>> = const { Cell::new(None) };
}

/// Makes texts in which nodes are called after their group: `orders2` instead of `n2`.
pub fn named<R>(group: &'static str, tell: impl FnOnce() -> R) -> R {
    struct Before(Option<&'static str>);
    impl Drop for Before {
        fn drop(&mut self) {
            GROUP.set(self.0);
        }
    }
    let _before = Before(GROUP.replace(Some(group)));
    tell()
}

impl fmt::Display for Peer {
    /// `n0` for a node, `c0` for a client.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if *self == Peer::ENGINE {
            return f.pad("engine");
        }
        let group = if self.is_client() { "c" } else { GROUP.get().unwrap_or("n") };
        f.pad(&format!("{group}{}", self.index()))
    }
}

impl fmt::Debug for Peer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

#[cfg(test)]
mod tests {
    use super::{Peer, named};

    #[test]
    fn a_group_names_its_nodes_while_it_is_told() {
        let told = || format!("{} {}", Peer::node(2), Peer::client(1));
        assert_eq!((named("orders", told), told()), ("orders2 c1".into(), "n2 c1".into()));
    }
}
