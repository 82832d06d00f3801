//! The calls of the sockets API. None blocks. A socket that was closed is `Invalid`.

use std::collections::VecDeque;
use std::net::{Ipv4Addr, SocketAddrV4};
use std::ops::RangeInclusive;

use super::Stack;
use crate::connection::Phase;
use crate::packet::{Body, Packet};
use crate::socket::{Error, Options, Protocol, Readiness, Socket, SocketId, State};

/// Linux's default of `ip_local_port_range`.
const EPHEMERAL_PORTS: RangeInclusive<u16> = 32768..=60999;
const DATAGRAM_BYTES_MAX: usize = 65_507;

impl Stack {
    /// Creates a socket.
    pub fn socket(&mut self, protocol: Protocol) -> SocketId {
        self.add(Socket::new(protocol))
    }

    /// Gives a socket its local address. Port 0 stands for a free one.
    pub fn bind(&mut self, id: SocketId, mut address: SocketAddrV4) -> Result<(), Error> {
        let socket = self.sockets.get(&id).filter(|socket| socket.local.port() == 0).ok_or(Error::Invalid)?;
        if !address.ip().is_unspecified() && !self.is_local(*address.ip()) {
            return Err(Error::AddressNotAvailable);
        }
        let others = || self.sockets.values().filter(|other| other.protocol() == socket.protocol());
        if address.port() == 0 {
            // The search begins at another port for each socket, and in each start of the host.
            let first = (id.0 % EPHEMERAL_PORTS.len() as u64) as usize;
            let mut ports = EPHEMERAL_PORTS.skip(first).chain(EPHEMERAL_PORTS);
            let free = ports.find(|port| others().all(|other| other.local.port() != *port));
            address.set_port(free.ok_or(Error::AddressNotAvailable)?);
        }
        // Every socket behaves as with `SO_REUSEADDR`.
        let conflicts = |other: &Socket| {
            let shares = socket.options.reuses_port && other.options.reuses_port;
            other.is_bound_to(address) && !shares && !matches!(other.state, State::Connected(_))
        };
        if others().any(conflicts) {
            return Err(Error::AddressInUse);
        }
        self.get(id)?.local = address;
        Ok(())
    }

    /// Makes a TCP socket accept connections.
    pub fn listen(&mut self, id: SocketId) -> Result<(), Error> {
        let socket = self.bound(id)?;
        match socket.state {
            State::Unconnected => socket.state = State::Listening(VecDeque::new()),
            State::Listening(_) => {}
            State::Connected(_) | State::Udp(_) => return Err(Error::Invalid),
        }
        Ok(())
    }

    /// Returns the oldest connection of a listener.
    pub fn accept(&mut self, id: SocketId) -> Result<SocketId, Error> {
        let State::Listening(queue) = &mut self.get(id)?.state else { return Err(Error::Invalid) };
        queue.pop_front().ok_or(Error::WouldBlock)
    }

    /// Begins to connect, or reports how an earlier call has gone: `WouldBlock` while the handshake lasts.
    pub fn connect(&mut self, id: SocketId, peer: SocketAddrV4) -> Result<(), Error> {
        let (source, peer) = self.route(peer)?;
        self.check_reach(id, peer)?;
        let socket = self.bound(id)?;
        if socket.local.ip().is_unspecified() {
            socket.local.set_ip(source);
        }
        match &mut socket.state {
            State::Udp(inbox) => inbox.peer = Some(peer),
            State::Listening(_) => return Err(Error::Connected),
            State::Unconnected => {
                self.open(id, id.0, peer, Phase::Connecting);
                return Err(Error::WouldBlock);
            }
            State::Connected(connection) => match connection.phase {
                Phase::Failed => return Err(connection.error.take().unwrap_or(Error::Refused)),
                Phase::Connecting | Phase::Accepting(_) => return Err(Error::WouldBlock),
                Phase::Open => {}
            },
        }
        Ok(())
    }

    /// Sends as many bytes as fit, or one datagram. Only UDP uses `to`.
    pub fn send(&mut self, id: SocketId, bytes: &[u8], to: Option<SocketAddrV4>) -> Result<usize, Error> {
        self.unsent.insert(id);
        let Socket { state, options, .. } = self.get(id)?;
        let inbox = match state {
            State::Connected(connection) => return connection.write(bytes, options),
            State::Udp(inbox) => inbox,
            State::Unconnected | State::Listening(_) => return Err(Error::BrokenPipe),
        };
        inbox.error.take().map_or(Ok(()), Err)?;
        let to = to.or(inbox.peer).ok_or(Error::NotConnected)?;
        if bytes.len() > DATAGRAM_BYTES_MAX {
            return Err(Error::TooLong);
        }
        let (source, to) = self.route(to)?;
        self.check_reach(id, to)?;
        let from = SocketAddrV4::new(source, self.bound(id)?.local.port());
        self.outgoing.push_back(Packet { from, to, body: Body::Datagram(bytes.into()) });
        Ok(bytes.len())
    }

    /// Returns up to `limit` bytes of a stream, none at its end, or one whole datagram. The address is the sender's.
    pub fn read(
        &mut self,
        id: SocketId,
        limit: usize,
        peeks: bool,
    ) -> Result<(Vec<u8>, SocketAddrV4), Error> {
        self.unsent.insert(id);
        match &mut self.get(id)?.state {
            State::Connected(connection) => {
                let mut bytes = Vec::new();
                connection.read(limit, peeks, |piece| bytes.extend(piece))?;
                Ok((bytes, connection.peer))
            }
            State::Udp(inbox) => {
                inbox.error.take().map_or(Ok(()), Err)?;
                let first =
                    if peeks { inbox.datagrams.front().cloned() } else { inbox.datagrams.pop_front() };
                first.map(|(from, data)| (data.to_vec(), from)).ok_or(Error::WouldBlock)
            }
            State::Unconnected | State::Listening(_) => Err(Error::NotConnected),
        }
    }

    /// Like [`Stack::read`] on a stream, but hands the bytes to `take` in pieces.
    pub fn read_stream(&mut self, id: SocketId, limit: usize, take: impl FnMut(&[u8])) -> Result<(), Error> {
        let State::Connected(connection) = &mut self.get(id)?.state else { return Err(Error::NotConnected) };
        connection.read(limit, false, take)?;
        self.unsent.insert(id);
        Ok(())
    }

    /// Ends the stream to the peer. The socket can still read.
    pub fn shut_down(&mut self, id: SocketId) -> Result<(), Error> {
        self.peer(id)?;
        if let State::Connected(connection) = &mut self.get(id)?.state {
            connection.sender.is_shut = true;
        }
        self.unsent.insert(id);
        Ok(())
    }

    /// Closes a socket. Its connection still delivers what was written, unless the socket has unread data.
    pub fn close(&mut self, id: SocketId) {
        if let Some(Socket { state: State::Connected(connection), options, .. }) = self.sockets.get_mut(&id) {
            connection.close(options);
            self.unsent.insert(id);
        } else if let Some(Socket { state: State::Listening(queue), .. }) = self.sockets.remove(&id) {
            queue.into_iter().for_each(|waiting| self.abort(waiting));
        }
    }

    /// Returns the calls that would not block.
    #[must_use]
    pub fn readiness(&self, id: SocketId) -> Readiness {
        self.sockets.get(&id).map(Socket::readiness).unwrap_or_default()
    }

    /// Returns the options, to read or change them.
    pub fn options(&mut self, id: SocketId) -> Result<&mut Options, Error> {
        self.quiet_until = self.now;
        Ok(&mut self.get(id)?.options)
    }

    /// Returns the local address.
    pub fn local(&mut self, id: SocketId) -> Result<SocketAddrV4, Error> {
        Ok(self.get(id)?.local)
    }

    /// Returns the address of the peer.
    pub fn peer(&mut self, id: SocketId) -> Result<SocketAddrV4, Error> {
        match &self.get(id)?.state {
            State::Connected(connection) if connection.phase == Phase::Open => Ok(connection.peer),
            State::Udp(inbox) => inbox.peer.ok_or(Error::NotConnected),
            _ => Err(Error::NotConnected),
        }
    }

    /// Returns and clears the pending error, as `SO_ERROR` does.
    pub fn take_error(&mut self, id: SocketId) -> Option<Error> {
        match &mut self.get(id).ok()?.state {
            State::Connected(connection) => connection.error.take(),
            State::Udp(inbox) => inbox.error.take(),
            State::Unconnected | State::Listening(_) => None,
        }
    }

    /// Returns the number of bytes that the next read can return, and of those that the peer has not acknowledged.
    #[must_use]
    pub fn queued(&self, id: SocketId) -> (usize, usize) {
        match self.sockets.get(&id).map(|socket| &socket.state) {
            Some(State::Connected(connection)) => {
                (connection.receiver.unread.len(), connection.sender.buffer.len())
            }
            Some(State::Udp(inbox)) => (inbox.datagrams.front().map_or(0, |(_, data)| data.len()), 0),
            _ => (0, 0),
        }
    }

    /// A socket on the loopback interface reaches no other host.
    fn check_reach(&mut self, id: SocketId, to: SocketAddrV4) -> Result<(), Error> {
        if self.get(id)?.local.ip().is_loopback() && !self.is_local(*to.ip()) {
            Err(Error::Invalid)
        } else {
            Ok(())
        }
    }

    #[inline]
    fn get(&mut self, id: SocketId) -> Result<&mut Socket, Error> {
        self.sockets.get_mut(&id).ok_or(Error::Invalid)
    }

    /// Returns a socket, after giving it a port if it has none.
    fn bound(&mut self, id: SocketId) -> Result<&mut Socket, Error> {
        if self.get(id)?.local.port() == 0 {
            self.bind(id, SocketAddrV4::new(Ipv4Addr::UNSPECIFIED, 0))?;
        }
        self.get(id)
    }

    /// Returns the source and the destination of packets to `peer`.
    fn route(&self, peer: SocketAddrV4) -> Result<(Ipv4Addr, SocketAddrV4), Error> {
        match *peer.ip() {
            Ipv4Addr::UNSPECIFIED => {
                Ok((Ipv4Addr::LOCALHOST, SocketAddrV4::new(Ipv4Addr::LOCALHOST, peer.port())))
            }
            address if address.is_loopback() => Ok((Ipv4Addr::LOCALHOST, peer)),
            address if self.hosts.contains(&address) => Ok((self.address, peer)),
            _ => Err(Error::Unreachable),
        }
    }
}
