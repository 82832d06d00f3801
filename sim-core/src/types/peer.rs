//! `Peer`, the address of a node or a client.

use std::cell::Cell;
use std::fmt;

use serde::{Deserialize, Serialize};

/// The id of a node or a client. Client ids have the high bit set, so adding a node does not renumber clients.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Peer(u32);

const CLIENT: u32 = 1 << 31;

impl Peer {
    /// The engine itself, as the source of faults and of measures that concern the whole run.
    pub const ENGINE: Peer = Peer(u32::MAX);

    /// Returns the id of the node with this 0-based index.
    ///
    /// # Panics
    /// Panics if `index` is 2³¹ or more.
    #[must_use]
    #[inline]
    pub const fn node(index: u32) -> Peer {
        assert!(index < CLIENT, "a cluster has fewer than 2^31 nodes");
        Peer(index)
    }
    /// Returns the id of the client with this 0-based index.
    ///
    /// # Panics
    /// Panics if `index` is 2³¹ − 1 or more.
    #[must_use]
    #[inline]
    pub const fn client(index: u32) -> Peer {
        assert!(index < CLIENT - 1, "a run has fewer than 2^31 - 1 clients");
        Peer(index | CLIENT)
    }
    /// Rebuilds a peer from the result of `raw`.
    #[inline]
    pub(crate) const fn from_raw(raw: u32) -> Peer {
        Peer(raw)
    }
    /// Returns true if this peer is a client.
    #[must_use]
    #[inline]
    pub const fn is_client(self) -> bool {
        self.0 & CLIENT != 0
    }
    /// Returns the peer's index among the nodes or among the clients.
    #[must_use]
    #[inline]
    pub const fn index(self) -> usize {
        (self.0 & !CLIENT) as usize
    }
    /// Returns the integer that represents this peer in keys and files.
    #[must_use]
    #[inline]
    pub const fn raw(self) -> u32 {
        self.0
    }
}

thread_local! {
    /// The prefix that `Display` uses for node names on this thread, instead of `n`.
    static GROUP: Cell<Option<&'static str>> = const { Cell::new(None) };
}

/// Runs a closure in which nodes are displayed with their group's name: `orders2` instead of `n2`.
pub fn with_group_name<R>(group: &'static str, format_text: impl FnOnce() -> R) -> R {
    struct Before(Option<&'static str>);
    impl Drop for Before {
        fn drop(&mut self) {
            GROUP.set(self.0);
        }
    }
    let _before = Before(GROUP.replace(Some(group)));
    format_text()
}

impl fmt::Display for Peer {
    /// Formats a node as `n0` and a client as `c0`.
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
    use super::{Peer, with_group_name};

    #[test]
    fn a_group_names_its_nodes_while_it_is_told() {
        let render = || format!("{} {}", Peer::node(2), Peer::client(1));
        assert_eq!((with_group_name("orders", render), render()), ("orders2 c1".into(), "n2 c1".into()));
    }
}
