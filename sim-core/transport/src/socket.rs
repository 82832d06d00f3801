//! The state of a socket, its options and its errors.

use std::collections::VecDeque;
use std::io::ErrorKind;
use std::net::{Ipv4Addr, SocketAddrV4};
use std::sync::Arc;
use std::time::Duration;

use crate::connection::Connection;

/// The number of a socket in its stack. No later socket has the same.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct SocketId(pub u64);

/// A transport protocol.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Protocol {
    /// Byte streams.
    Tcp,
    /// Datagrams.
    Udp,
}

/// The reason why a call on a socket failed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Error {
    /// `EAGAIN`, and `EINPROGRESS` for a connect.
    WouldBlock,
    /// `ECONNREFUSED`.
    Refused,
    /// `ECONNRESET`.
    Reset,
    /// `ETIMEDOUT`.
    TimedOut,
    /// `EPIPE`.
    BrokenPipe,
    /// `ENOTCONN`.
    NotConnected,
    /// `EISCONN`.
    Connected,
    /// `EADDRINUSE`.
    AddressInUse,
    /// `EADDRNOTAVAIL`.
    AddressNotAvailable,
    /// `ENETUNREACH`.
    Unreachable,
    /// `EMSGSIZE`.
    TooLong,
    /// `EINVAL`.
    Invalid,
}

/// The options of a socket, with Linux's defaults. An accepted socket inherits those of its listener.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Options {
    /// `SO_SNDBUF`: bytes that the program has written and the peer has not acknowledged.
    pub send_buffer: usize,
    /// `SO_RCVBUF`: bytes that have arrived and that the program has not read.
    pub receive_buffer: usize,
    /// `SO_KEEPALIVE`.
    pub keeps_alive: bool,
    /// `TCP_KEEPIDLE`.
    pub keep_idle: Duration,
    /// `TCP_KEEPINTVL`.
    pub keep_interval: Duration,
    /// `TCP_KEEPCNT`.
    pub keep_count: u32,
    /// `TCP_USER_TIMEOUT`, or zero.
    pub user_timeout: Duration,
    /// `SO_LINGER` with a time of 0: closing resets the connection.
    pub aborts: bool,
    /// `SO_REUSEPORT`.
    pub reuses_port: bool,
}

/// The calls on a socket that would not block.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Readiness {
    /// Data, a connection or an error is waiting.
    pub is_readable: bool,
    /// The send buffer has room.
    pub is_writable: bool,
    /// The peer sends no more.
    pub has_end: bool,
    /// The connection has failed.
    pub is_broken: bool,
}

pub(crate) struct Socket {
    /// The port is 0 until the socket is bound.
    pub(crate) local: SocketAddrV4,
    pub(crate) options: Options,
    pub(crate) state: State,
}

pub(crate) enum State {
    Unconnected,
    Listening(VecDeque<SocketId>),
    Connected(Box<Connection>),
    Udp(Inbox),
}

#[derive(Default)]
pub(crate) struct Inbox {
    pub(crate) peer: Option<SocketAddrV4>,
    pub(crate) datagrams: VecDeque<(SocketAddrV4, Arc<[u8]>)>,
    pub(crate) error: Option<Error>,
}

impl Default for Options {
    fn default() -> Options {
        Options {
            send_buffer: 1 << 20,
            receive_buffer: 1 << 20,
            keeps_alive: false,
            keep_idle: Duration::from_secs(7200),
            keep_interval: Duration::from_secs(75),
            keep_count: 9,
            user_timeout: Duration::ZERO,
            aborts: false,
            reuses_port: false,
        }
    }
}

impl From<Error> for std::io::Error {
    fn from(error: Error) -> std::io::Error {
        std::io::Error::from(match error {
            Error::WouldBlock => ErrorKind::WouldBlock,
            Error::Refused => ErrorKind::ConnectionRefused,
            Error::Reset => ErrorKind::ConnectionReset,
            Error::TimedOut => ErrorKind::TimedOut,
            Error::BrokenPipe => ErrorKind::BrokenPipe,
            Error::NotConnected => ErrorKind::NotConnected,
            Error::AddressInUse => ErrorKind::AddrInUse,
            Error::AddressNotAvailable => ErrorKind::AddrNotAvailable,
            Error::Unreachable => ErrorKind::NetworkUnreachable,
            Error::Connected | Error::TooLong | Error::Invalid => ErrorKind::InvalidInput,
        })
    }
}

impl Socket {
    pub(crate) fn new(protocol: Protocol) -> Socket {
        let state = if protocol == Protocol::Tcp { State::Unconnected } else { State::Udp(Inbox::default()) };
        Socket { local: SocketAddrV4::new(Ipv4Addr::UNSPECIFIED, 0), options: Options::default(), state }
    }

    pub(crate) fn protocol(&self) -> Protocol {
        if matches!(self.state, State::Udp(_)) { Protocol::Udp } else { Protocol::Tcp }
    }

    /// Returns whether this socket's binding covers `address`.
    pub(crate) fn is_bound_to(&self, address: SocketAddrV4) -> bool {
        let (own, other) = (self.local.ip(), address.ip());
        self.local.port() == address.port()
            && (own == other || own.is_unspecified() || other.is_unspecified())
    }

    pub(crate) fn readiness(&self) -> Readiness {
        let (is_readable, is_writable) = match &self.state {
            State::Connected(connection) => return connection.readiness(&self.options),
            State::Unconnected => (false, true),
            State::Listening(queue) => (!queue.is_empty(), false),
            State::Udp(inbox) => (!inbox.datagrams.is_empty() || inbox.error.is_some(), true),
        };
        Readiness { is_readable, is_writable, ..Readiness::default() }
    }
}
