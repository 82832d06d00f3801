//! The sockets of one host. `calls` has what programs do with them, and this file what the network and the clock do.

mod calls;
mod id_set;

use std::collections::{BTreeMap, VecDeque};
use std::net::{Ipv4Addr, SocketAddrV4};
use std::time::Duration;

use crate::connection::{Connection, Phase};
use crate::packet::{Body, Packet, Segment};
use crate::socket::{Error, Protocol, Socket, SocketId, State};
use id_set::IdSet;

/// The payload of a segment with an MTU of 1,500 bytes, and on the loopback interface.
const SEGMENT_BYTES: u64 = 1448;
const LOOPBACK_SEGMENT_BYTES: u64 = 65_483;
/// Linux's default of `somaxconn`.
const BACKLOG_MAX: usize = 4096;

/// A connection's two addresses and its number, as integers, which compare faster.
type Key = (u64, u64, u64);

/// The network stack of one host. Times count from any fixed moment.
pub struct Stack {
    address: Ipv4Addr,
    /// The addresses of all hosts. No other address has a route.
    hosts: Vec<Ipv4Addr>,
    now: Duration,
    /// No timeout is due before this time.
    quiet_until: Duration,
    /// The number of connections that have a deadline.
    timed: usize,
    sockets: BTreeMap<SocketId, Socket>,
    connections: BTreeMap<Key, SocketId>,
    last_id: u64,
    /// The sockets that may have a segment to send.
    unsent: IdSet,
    /// The sockets that have had an event that [`Stack::pop_changed`] has not reported.
    changed: IdSet,
    outgoing: VecDeque<Packet>,
}

impl Stack {
    /// Creates the stack of a host that has started `boots` times. No packet of an earlier start reaches its sockets.
    #[must_use]
    pub fn new(address: Ipv4Addr, hosts: Vec<Ipv4Addr>, boots: u32) -> Stack {
        Stack {
            address,
            hosts,
            now: Duration::ZERO,
            quiet_until: Duration::MAX,
            timed: 0,
            sockets: BTreeMap::new(),
            connections: BTreeMap::new(),
            last_id: u64::from(boots) << 32,
            unsent: IdSet::default(),
            changed: IdSet::default(),
            outgoing: VecDeque::new(),
        }
    }

    /// Returns the host's own address.
    #[must_use]
    pub fn address(&self) -> Ipv4Addr {
        self.address
    }

    /// Sets the time, and handles the timeouts that are due.
    #[inline]
    pub fn advance(&mut self, now: Duration) {
        self.now = now;
        if now >= self.quiet_until {
            self.time_out(now);
        }
    }

    fn time_out(&mut self, now: Duration) {
        for (id, Socket { state, options, .. }) in &mut self.sockets {
            let State::Connected(connection) = state else { continue };
            let Some(deadline) = connection.deadline(options) else { continue };
            // A changed option may have given it this deadline.
            self.timed += usize::from(!std::mem::replace(&mut connection.is_timed, true));
            if deadline <= now {
                connection.time_out(options, now);
                self.unsent.insert(*id);
                if connection.phase == Phase::Failed {
                    self.changed.insert(*id);
                }
            }
        }
        self.quiet_until = self.deadline().unwrap_or(Duration::MAX);
    }

    /// Like [`Stack::deadline`], but takes constant time and may be too early.
    #[must_use]
    pub fn quiet_until(&self) -> Duration {
        self.quiet_until
    }

    /// Returns the time of the next timeout. Call it after [`Stack::send_packets`].
    #[must_use]
    pub fn deadline(&self) -> Option<Duration> {
        self.all_connections().filter_map(|(socket, connection)| connection.deadline(&socket.options)).min()
    }

    /// Handles a packet from the network.
    pub fn receive(&mut self, packet: &Packet) {
        let is_taken = match &packet.body {
            Body::Tcp(number, segment) => self.receive_segment(packet, *number, segment),
            Body::Datagram(_) | Body::Unreachable => self.receive_datagram(packet),
        };
        if !is_taken {
            self.outgoing.extend(packet.refusal());
        }
    }

    /// Delivers the packets within the host, and appends those for other hosts to `remote`.
    pub fn send_packets(&mut self, remote: &mut Vec<Packet>) {
        loop {
            if let Some(packet) = self.outgoing.pop_front() {
                if self.is_local(*packet.to.ip()) { self.receive(&packet) } else { remote.push(packet) }
            } else if let Some(id) = self.unsent.pop_first() {
                self.send_segments(id, remote);
            } else {
                return;
            }
        }
    }

    /// Removes and returns one of the sockets that have become ready or have more to read.
    #[inline]
    pub fn pop_changed(&mut self) -> Option<SocketId> {
        self.changed.pop_first()
    }

    /// Returns the packets that close all connections to other hosts when the programs are killed.
    pub fn farewells(&self) -> impl Iterator<Item = Packet> {
        let remote = self.all_connections().filter(|(_, connection)| !self.is_local(*connection.peer.ip()));
        remote.filter_map(|(socket, connection)| {
            let body = Body::Tcp(connection.number, connection.farewell(&socket.options)?);
            Some(Packet { from: socket.local, to: connection.peer, body })
        })
    }

    /// Closes all sockets, as the exit of a program does. A host that is down cannot act on acknowledgements, so
    /// [`Stack::send_packets`] then returns all that was written. A later program on this stack repeats what is lost.
    pub fn close_all(&mut self) {
        for id in Vec::from_iter(self.sockets.keys().copied()) {
            if let Some(Socket { state: State::Connected(connection), .. }) = self.sockets.get_mut(&id) {
                connection.sender.lift_windows();
            }
            self.close(id);
        }
    }

    /// Returns whether a TCP socket listens on `port`.
    #[must_use]
    pub fn is_listening(&self, port: u16) -> bool {
        self.sockets
            .values()
            .any(|socket| socket.local.port() == port && matches!(socket.state, State::Listening(_)))
    }

    fn all_connections(&self) -> impl Iterator<Item = (&Socket, &Connection)> {
        self.sockets.values().filter_map(|socket| match &socket.state {
            State::Connected(connection) => Some((socket, &**connection)),
            _ => None,
        })
    }

    fn is_local(&self, address: Ipv4Addr) -> bool {
        is_local(self.address, address)
    }

    fn add(&mut self, socket: Socket) -> SocketId {
        self.last_id += 1;
        self.sockets.insert(SocketId(self.last_id), socket);
        SocketId(self.last_id)
    }

    /// Begins the handshake of a socket that has its local address.
    fn open(&mut self, id: SocketId, number: u64, peer: SocketAddrV4, phase: Phase) {
        let segment_bytes = if self.is_local(*peer.ip()) { LOOPBACK_SEGMENT_BYTES } else { SEGMENT_BYTES };
        let Some(socket) = self.sockets.get_mut(&id) else { return };
        socket.state =
            State::Connected(Box::new(Connection::new(number, peer, phase, segment_bytes, self.now)));
        self.connections.insert(key(number, socket.local, peer), id);
        self.unsent.insert(id);
    }

    fn send_segments(&mut self, id: SocketId, remote: &mut Vec<Packet>) {
        let Some(Socket { state: State::Connected(connection), options, local }) = self.sockets.get_mut(&id)
        else {
            return;
        };
        let is_local = is_local(self.address, *connection.peer.ip());
        while let Some(segment) = connection.take(options, self.now) {
            let packet =
                Packet { from: *local, to: connection.peer, body: Body::Tcp(connection.number, segment) };
            if is_local { self.outgoing.push_back(packet) } else { remote.push(packet) }
        }
        let deadline = connection.deadline(options).filter(|_| !connection.is_over());
        self.timed += usize::from(deadline.is_some());
        self.timed -= usize::from(std::mem::replace(&mut connection.is_timed, deadline.is_some()));
        match deadline {
            Some(deadline) => self.quiet_until = self.quiet_until.min(deadline),
            None if self.timed == 0 && self.quiet_until > self.now => self.quiet_until = Duration::MAX,
            None => {}
        }
        if connection.is_over() {
            self.connections.remove(&key(connection.number, *local, connection.peer));
            self.sockets.remove(&id);
        }
    }

    fn receive_segment(&mut self, packet: &Packet, number: u64, segment: &Segment) -> bool {
        let Some(&id) = self.connections.get(&key(number, packet.to, packet.from)) else {
            return *segment == Segment::Syn && self.receive_syn(packet, number);
        };
        let Some(Socket { state: State::Connected(connection), options, .. }) = self.sockets.get_mut(&id)
        else {
            return false;
        };
        let (phase, readiness) = (connection.phase, connection.readiness(options));
        if connection.receive(segment, self.now) || connection.readiness(options) != readiness {
            self.changed.insert(id);
        }
        self.unsent.insert(id);
        if let (Phase::Accepting(listener), Phase::Open) = (phase, connection.phase) {
            match self.sockets.get_mut(&listener) {
                Some(Socket { state: State::Listening(queue), .. }) => queue.push_back(id),
                _ => self.abort(id),
            }
            self.changed.insert(listener);
        }
        true
    }

    fn receive_syn(&mut self, packet: &Packet, number: u64) -> bool {
        let listens = |(_, socket): &(&SocketId, &Socket)| {
            matches!(socket.state, State::Listening(_)) && socket.is_bound_to(packet.to)
        };
        let listeners: Vec<_> = self.sockets.iter().filter(listens).collect();
        let chosen = usize::from(packet.from.port()).checked_rem(listeners.len());
        let Some((&listener, Socket { state: State::Listening(queue), options, .. })) =
            chosen.map(|index| listeners[index])
        else {
            return false;
        };
        if queue.len() < BACKLOG_MAX {
            let id = self.add(Socket { local: packet.to, options: *options, state: State::Unconnected });
            self.open(id, number, packet.from, Phase::Accepting(listener));
        }
        true
    }

    fn receive_datagram(&mut self, packet: &Packet) -> bool {
        let bound = self
            .sockets
            .iter_mut()
            .filter(|(_, socket)| socket.protocol() == Protocol::Udp && socket.is_bound_to(packet.to));
        for (id, Socket { state, options, .. }) in bound {
            let State::Udp(inbox) = state else { continue };
            match &packet.body {
                _ if inbox.peer.is_some_and(|peer| peer != packet.from) => continue,
                Body::Datagram(data) => {
                    let queued: usize = inbox.datagrams.iter().map(|(_, data)| data.len()).sum();
                    inbox
                        .datagrams
                        .extend((queued < options.receive_buffer).then(|| (packet.from, data.clone())));
                }
                // Only a connected socket learns of ICMP's errors.
                _ => inbox.error = inbox.peer.map(|_| Error::Refused),
            }
            self.changed.insert(*id);
            return true;
        }
        false
    }

    fn abort(&mut self, id: SocketId) {
        if let Ok(options) = self.options(id) {
            options.aborts = true;
        }
        self.close(id);
    }
}

fn is_local(host: Ipv4Addr, address: Ipv4Addr) -> bool {
    address == host || address.is_loopback()
}

fn key(number: u64, local: SocketAddrV4, peer: SocketAddrV4) -> Key {
    let bits = |address: SocketAddrV4| u64::from(address.ip().to_bits()) << 16 | u64::from(address.port());
    (bits(peer), bits(local), number)
}
