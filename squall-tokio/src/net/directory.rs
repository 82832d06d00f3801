//! The names and addresses of a run's nodes.

use std::net::{IpAddr, Ipv4Addr};

use sim_core::Peer;

/// The first node's address. The others follow it.
const FIRST_ADDRESS: u32 = Ipv4Addr::new(10, 0, 0, 1).to_bits();

/// The nodes of one run, by index.
pub(crate) struct Directory {
    pub(crate) names: Vec<String>,
    pub(crate) addresses: Vec<Ipv4Addr>,
}

impl Directory {
    /// A node whose name is an address gets that address. Any other gets the address of its index. If a name has taken
    /// that, it gets a free one after those of all indexes.
    pub(crate) fn new(names: Vec<String>) -> Directory {
        let chosen: Vec<Option<Ipv4Addr>> = names.iter().map(|name| address_in(name).ok()?).collect();
        let taken: Vec<Ipv4Addr> = chosen.iter().flatten().copied().collect();
        let numbered = |index: usize| Ipv4Addr::from_bits(FIRST_ADDRESS + index as u32);
        let is_free = |address: &Ipv4Addr| !taken.contains(address);
        let mut spare = (names.len()..).map(numbered).filter(is_free);
        let assign = |(index, chosen): (usize, Option<Ipv4Addr>)| {
            let address = chosen.or(Some(numbered(index)).filter(is_free));
            address.or_else(|| spare.next()).expect("the spare addresses do not end")
        };
        Directory { addresses: chosen.into_iter().enumerate().map(assign).collect(), names }
    }

    /// Checks that the names are distinct, and that those which are addresses are usable and distinct.
    pub(crate) fn validate(names: &[String]) -> Result<(), String> {
        for (index, name) in names.iter().enumerate() {
            let address = address_in(name)?;
            for other in &names[..index] {
                if other == name {
                    return Err(format!("two nodes are called {name:?}"));
                } else if address.is_some() && address_in(other)? == address {
                    return Err(format!("the names {other:?} and {name:?} are the same address"));
                }
            }
        }
        Ok(())
    }

    pub(crate) fn find(&self, name: &str) -> Result<Peer, String> {
        let index = self.names.iter().position(|other| other == name);
        let unknown = || format!("there is no host {name:?}; the nodes are {}", self.names.join(", "));
        index.map(|index| Peer::node(index as u32)).ok_or_else(unknown)
    }

    pub(crate) fn address(&self, node: Peer) -> Ipv4Addr {
        self.addresses[node.index()]
    }

    #[inline]
    pub(crate) fn node_at(&self, address: Ipv4Addr) -> Peer {
        let index = address.to_bits().wrapping_sub(FIRST_ADDRESS);
        if self.addresses.get(index as usize) == Some(&address) {
            Peer::node(index)
        } else {
            self.search(address)
        }
    }

    #[cold]
    fn search(&self, address: Ipv4Addr) -> Peer {
        let index = self.addresses.iter().position(|other| *other == address);
        Peer::node(index.expect("only the addresses of nodes have a route") as u32)
    }
}

/// Returns the address that a name spells, if any. Fails if no node can have that address.
fn address_in(name: &str) -> Result<Option<Ipv4Addr>, String> {
    let Ok(address) = name.parse::<IpAddr>() else { return Ok(None) };
    let kind = match address.to_canonical() {
        IpAddr::V6(_) => "an IPv6 address",
        IpAddr::V4(address) if address.is_loopback() => "a loopback address",
        IpAddr::V4(address) if address.is_unspecified() => "the unspecified address",
        IpAddr::V4(address) if address.is_multicast() => "a multicast address",
        IpAddr::V4(address) if address.is_broadcast() => "the broadcast address",
        IpAddr::V4(address) => return Ok(Some(address)),
    };
    Err(format!(
        "the name {name:?} is {kind}, which no node can have; use a word, or an address such as 10.0.0.1"
    ))
}
