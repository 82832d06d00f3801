//! The packets that hosts exchange.

use std::fmt;
use std::net::SocketAddrV4;
use std::sync::Arc;

/// The IP header and the TCP header with timestamps. UDP's headers have 28 bytes.
const HEADER_BYTES: usize = 52;
const UDP_HEADER_BYTES: usize = 28;

/// An IP packet.
#[derive(Clone, PartialEq, Eq, Hash)]
pub struct Packet {
    pub(crate) from: SocketAddrV4,
    pub(crate) to: SocketAddrV4,
    pub(crate) body: Body,
}

#[derive(Clone, PartialEq, Eq, Hash)]
pub(crate) enum Body {
    /// The number identifies the connection. It does the work of TCP's initial sequence numbers and of `TIME_WAIT`.
    Tcp(u64, Segment),
    Datagram(Arc<[u8]>),
    /// ICMP's "port unreachable".
    Unreachable,
}

#[derive(Clone, PartialEq, Eq, Hash)]
pub(crate) enum Segment {
    Syn,
    SynAck { window: u64 },
    Stream(Stream),
    Reset,
}

/// A segment of an established connection. Each direction numbers its bytes from 0, and FIN takes one number.
#[derive(Clone, PartialEq, Eq, Hash)]
pub(crate) struct Stream {
    pub(crate) sequence: u64,
    pub(crate) data: Arc<[u8]>,
    pub(crate) is_fin: bool,
    /// Whether this is a keep-alive or a window probe, which the receiver acknowledges.
    pub(crate) is_probe: bool,
    pub(crate) ack: u64,
    /// The first sequence number for which the sender of this segment has no room.
    pub(crate) window: u64,
}

impl Packet {
    /// All results of [`Packet::kind`].
    pub const KINDS: &[&str] = &["syn", "syn-ack", "data", "ack", "fin", "reset", "datagram", "unreachable"];

    /// Returns the destination.
    #[must_use]
    pub fn to(&self) -> SocketAddrV4 {
        self.to
    }

    /// Returns the sender's address.
    #[must_use]
    pub fn from(&self) -> SocketAddrV4 {
        self.from
    }

    /// Returns one of [`Packet::KINDS`].
    #[must_use]
    pub fn kind(&self) -> &'static str {
        match &self.body {
            Body::Tcp(_, Segment::Syn) => "syn",
            Body::Tcp(_, Segment::SynAck { .. }) => "syn-ack",
            Body::Tcp(_, Segment::Stream(stream)) if !stream.data.is_empty() => "data",
            Body::Tcp(_, Segment::Stream(stream)) if stream.is_fin => "fin",
            Body::Tcp(_, Segment::Stream(_)) => "ack",
            Body::Tcp(_, Segment::Reset) => "reset",
            Body::Datagram(_) => "datagram",
            Body::Unreachable => "unreachable",
        }
    }

    /// Returns the size on the wire.
    #[must_use]
    pub fn wire_bytes(&self) -> usize {
        self.payload().len()
            + if matches!(self.body, Body::Tcp(..)) { HEADER_BYTES } else { UDP_HEADER_BYTES }
    }

    /// Returns whether this is a segment without data, which a closed socket still accepts.
    #[must_use]
    pub fn is_acknowledgement(&self) -> bool {
        matches!(&self.body, Body::Tcp(_, Segment::Stream(stream)) if stream.data.is_empty())
    }

    /// Returns the reply of a host that has no socket for this packet.
    #[must_use]
    pub fn refusal(&self) -> Option<Packet> {
        let body = match self.body {
            Body::Tcp(_, Segment::Reset) | Body::Unreachable => return None,
            Body::Tcp(connection, _) => Body::Tcp(connection, Segment::Reset),
            Body::Datagram(_) => Body::Unreachable,
        };
        Some(Packet { from: self.to, to: self.from, body })
    }

    /// Returns a reset from this packet's sender, if it brings data on a connection.
    #[must_use]
    pub fn as_reset(&self) -> Option<Packet> {
        let Body::Tcp(connection, _) = self.body else { return None };
        let reset = Packet { from: self.from, to: self.to, body: Body::Tcp(connection, Segment::Reset) };
        (!self.payload().is_empty()).then_some(reset)
    }

    /// Returns the bytes of the application.
    #[must_use]
    pub fn payload(&self) -> &[u8] {
        match &self.body {
            Body::Tcp(_, Segment::Stream(Stream { data, .. })) | Body::Datagram(data) => data,
            _ => &[],
        }
    }
}

impl fmt::Debug for Packet {
    /// Shows the kind, the ports and the start of the payload: `data :32768 > :6379, 14 bytes "*1\r\n…"`.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        const SHOWN_BYTES: usize = 48;
        write!(f, "{} :{} > :{}", self.kind(), self.from.port(), self.to.port())?;
        let payload = self.payload();
        if payload.is_empty() {
            return Ok(());
        }
        let shown = |byte: &u8| {
            if byte.is_ascii_graphic() && !b"\"\\".contains(byte) { char::from(*byte) } else { '.' }
        };
        write!(
            f,
            ", {} bytes \"{}\"",
            payload.len(),
            payload.iter().take(SHOWN_BYTES).map(shown).collect::<String>()
        )
    }
}
