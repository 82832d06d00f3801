//! TCP and UDP over the simulated network, in place of `tokio::net`.
//!
//! Connections are those of Squall's real servers: packets with handshakes, retransmission, windows, half-close and
//! resets. A host is a node's name, its IPv4 address or `localhost`. `[::]` and `[::1]` stand for their IPv4 forms.

mod adapters;
mod address;
pub(crate) mod directory;
pub(crate) mod links;
mod listener;
mod socket;
pub(crate) mod sockets;
mod stream;
pub mod tcp;
mod udp;

#[cfg(feature = "hyper")]
pub use adapters::Connector;
pub use address::{Address, ToSocketAddrs, lookup_host};
pub use listener::{TcpListener, TcpSocket};
pub use stream::TcpStream;
pub use udp::UdpSocket;
