//! The sockets of a machine: creating, naming and connecting them. IPv4 is simulated, and IPv6 is absent.

mod data;
mod options;
mod unix;

use std::net::{Ipv4Addr, SocketAddrV4};
use std::os::fd::OwnedFd;

use nix::errno::Errno;
use nix::libc;
use rustix::event::PollFlags;
use rustix::fs::{FileType, Stat};
use syscalls::Sysno;
use transport::{Error, Protocol, SocketId};

use super::Outcome;
use super::transfer::is_nonblocking;
use crate::traced::Program;
use crate::traced::arguments::{Address, Fd};
use crate::traced::descriptor::Descriptor;
use crate::traced::machine::interfaces;
use crate::traced::machine::network::{Connect, Kind, Network};
use crate::traced::tracee::{CallError, Result};
use crate::traced::vdso::SCRATCH;

const SOCKET_FLAGS: i32 = libc::SOCK_CLOEXEC | libc::SOCK_NONBLOCK;

/// A simulated socket, and a copy of the program's descriptor for it.
pub(super) struct Socket {
    pub(super) id: SocketId,
    pub(super) copy: Descriptor,
}

impl Program {
    pub(in crate::traced) fn create_socket(
        &mut self,
        family: i32,
        flags: i32,
        protocol: i32,
    ) -> Result<Outcome> {
        let (kind, transport) = match (family, flags & !SOCKET_FLAGS, protocol) {
            (libc::AF_UNIX, ..) => return Ok(Outcome::Pass),
            (libc::AF_INET, libc::SOCK_STREAM, 0 | libc::IPPROTO_TCP) => (Kind::Stream, Protocol::Tcp),
            (libc::AF_INET, libc::SOCK_DGRAM, 0 | libc::IPPROTO_UDP) => (Kind::Datagram, Protocol::Udp),
            (libc::AF_NETLINK, _, libc::NETLINK_ROUTE) => (Kind::Netlink, Protocol::Udp),
            (libc::AF_INET | libc::AF_NETLINK, ..) => return Err(Errno::EPROTONOSUPPORT.into()),
            (libc::AF_INET6, ..) => return self.refuse("socket(AF_INET6)", Errno::EAFNOSUPPORT),
            _ => return Err(Errno::EAFNOSUPPORT.into()),
        };
        let (number, pair) = self.create_pair(flags)?;
        let (owner, network) = (self.seat().number, &mut self.machine().lock().network);
        let id = network.stack.socket(transport);
        network.attach(id, kind, pair, owner);
        Ok(Outcome::Return(number.0.into()))
    }

    pub(in crate::traced) fn bind(&mut self, args: [u64; 6]) -> Result<Outcome> {
        let Some(socket) = self.socket_at(Fd::of(args[0]))? else { return self.bind_unix(args) };
        if self.kind_of(&socket) != Kind::Netlink {
            let address = self.read_address(Address(args[1]), args[2])?;
            self.machine().lock().sweep();
            self.with_socket(&socket, |network| network.stack.bind(socket.id, address))?;
        }
        Ok(Outcome::Return(0))
    }

    pub(in crate::traced) fn listen(&mut self, number: Fd) -> Result<Outcome> {
        let Some(socket) = self.socket_at(number)? else { return Ok(Outcome::Pass) };
        self.with_socket(&socket, |network| {
            network.stack.listen(socket.id).map(|()| network.endpoint(socket.id).kind = Kind::Listener)
        })?;
        Ok(Outcome::Return(0))
    }

    pub(in crate::traced) fn accept(
        &mut self,
        number: Fd,
        address: Address,
        length: Address,
        flags: i32,
    ) -> Result<Outcome> {
        let Some(listener) = self.socket_at(number)? else {
            return self.accept_unix(number, address, length);
        };
        let accepted = self.with_socket(&listener, |network| {
            if network.endpoint(listener.id).is_read_shut {
                Err(Error::Invalid)
            } else {
                network.stack.accept(listener.id)
            }
        });
        if accepted == Err(Error::WouldBlock) {
            return self.wait_on_socket(listener, PollFlags::IN, 0);
        }
        let id = accepted?;
        self.has_served = true;
        let (number, pair) =
            self.create_pair(flags).inspect_err(|_| self.machine().with_stack(|stack| stack.close(id)))?;
        let (socket, owner) = (Socket { id, copy: self.descriptor(number)? }, self.seat().number);
        let peer = self.with_socket(&socket, |network| {
            network.attach(id, Kind::Stream, pair, owner);
            network.endpoint(id).options = network.endpoint(listener.id).options.clone();
            network.stack.peer(id)
        });
        self.write_name(
            address,
            length,
            &encode(peer.unwrap_or(SocketAddrV4::new(Ipv4Addr::UNSPECIFIED, 0))),
        )?;
        self.thread().spin = None;
        Ok(Outcome::Return(number.0.into()))
    }

    pub(in crate::traced) fn connect(&mut self, args: [u64; 6]) -> Result<Outcome> {
        let Some(socket) = self.socket_at(Fd::of(args[0]))? else { return self.with_unix_address(args, 1) };
        let (id, peer) = (socket.id, self.read_address(Address(args[1]), args[2])?);
        let connect =
            |program: &mut Program| program.with_socket(&socket, |network| network.stack.connect(id, peer));
        let before = self.machine().lock().network.endpoint(id).connect;
        let mut result = connect(self);
        let blocks = !is_nonblocking(&socket.copy, 0)?;
        // Within the host, the handshake is already over.
        if blocks && result == Err(Error::WouldBlock) {
            result = connect(self);
        }
        let is_stream = self.kind_of(&socket) == Kind::Stream;
        self.machine().lock().network.endpoint(id).connect = match result {
            Ok(()) if is_stream => Connect::Done,
            Err(Error::WouldBlock) => Connect::InProgress,
            _ => Connect::Nothing,
        };
        match (result, before) {
            (Ok(()), Connect::Done) => Err(Errno::EISCONN.into()),
            (Err(Error::WouldBlock), _) if blocks => {
                Ok(match self.wait_on_socket(socket, PollFlags::OUT, 0)? {
                    Outcome::Return(timeout) if timeout == -(Errno::EAGAIN as i64) => {
                        Err(Errno::EINPROGRESS)?
                    }
                    outcome => outcome,
                })
            }
            (Err(Error::WouldBlock), Connect::Nothing) => Err(Errno::EINPROGRESS.into()),
            (Err(Error::WouldBlock), _) => Err(Errno::EALREADY.into()),
            (result, _) => Ok(result.map(|()| Outcome::Return(0))?),
        }
    }

    pub(in crate::traced) fn shut_socket(&mut self, number: Fd, how: i32) -> Result<Outcome> {
        self.has_transferred = true;
        let Some(socket) = self.socket_at(number)? else { return Ok(Outcome::Pass) };
        self.with_socket(&socket, |network| {
            let endpoint = network.endpoint(socket.id);
            endpoint.is_read_shut |= how != libc::SHUT_WR;
            match how {
                _ if endpoint.kind == Kind::Listener => Ok(()),
                libc::SHUT_RD => network.stack.peer(socket.id).map(drop),
                _ => network.stack.shut_down(socket.id),
            }
        })?;
        Ok(Outcome::Return(0))
    }

    /// Handles `getsockname` and `getpeername`. Unix sockets have no name, because the real one differs between runs.
    pub(in crate::traced) fn socket_name(
        &mut self,
        number: Fd,
        address: Address,
        length: Address,
        is_peer: bool,
    ) -> Result<Outcome> {
        let copy = self.descriptor(number)?;
        let name = match self.socket_of(copy.stat()).map(|id| Socket { id, copy }) {
            Some(socket) if self.kind_of(&socket) == Kind::Netlink => netlink_address(interfaces::PORT),
            Some(Socket { id, .. }) => encode(
                self.machine().with_stack(|stack| if is_peer { stack.peer(id) } else { stack.local(id) })?,
            ),
            None => return self.with_unix_name(address, length),
        };
        self.write_name(address, length, &name)?;
        Ok(Outcome::Return(0))
    }

    /// Precedes `close`.
    pub(in crate::traced) fn close_on_machine(&mut self, number: Fd) -> Result<Outcome> {
        if self.machine().lock().network.has_broken()
            && let Some(socket) = self.socket_at(number)?
        {
            self.machine().lock().network.close_if_broken(socket.id);
        }
        self.close(number..=number)
    }

    /// Returns the simulated socket behind a descriptor, if it is one.
    pub(super) fn socket_of(&self, stat: &Stat) -> Option<SocketId> {
        let seat =
            self.seat.as_ref().filter(|_| FileType::from_raw_mode(stat.st_mode) == FileType::Socket)?;
        seat.machine.lock().network.find(stat.st_ino)
    }

    /// Has the program create a socket pair, and takes one end from it. Returns the number of the program's end,
    /// Squall's end, and the inode of the program's.
    pub(super) fn create_pair(&mut self, flags: i32) -> Result<(Fd, (OwnedFd, u64))> {
        let (tracee, kind) = (self.tracee(), libc::SOCK_STREAM | (flags & SOCKET_FLAGS));
        let args = [libc::AF_UNIX as u64, kind as u64, 0, SCRATCH[0].0, 0, 0];
        if let error @ ..0 = self.execute_as(Sysno::socketpair.id() as u64, args)? {
            return Err(Errno::from_raw(-error as i32).into());
        }
        let (kept, taken) =
            (Fd::of(tracee.read_u32(SCRATCH[0])?.into()), Fd::of(tracee.read_u32(SCRATCH[0] + 4)?.into()));
        let (ours, instruction) = (self.duplicate(taken)?, self.call().registers.call_instruction());
        self.events.inject(tracee, instruction, Sysno::close, &[taken.register()])?;
        Ok((kept, (ours, self.descriptor(kept)?.stat().st_ino)))
    }

    fn socket_at(&mut self, number: Fd) -> Result<Option<Socket>> {
        let copy = self.descriptor(number)?;
        Ok(self.socket_of(copy.stat()).map(|id| Socket { id, copy }))
    }

    fn kind_of(&self, socket: &Socket) -> Kind {
        self.machine().lock().network.endpoint(socket.id).kind
    }

    /// Runs `action`, delivers the packets within the host, and shows the socket's new readiness.
    fn with_socket<T>(&mut self, socket: &Socket, action: impl FnOnce(&mut Network) -> T) -> T {
        let (number, machine) = (self.seat().number, self.machine().clone());
        let mut kernel = machine.lock();
        let result = action(&mut kernel.network);
        kernel.pump();
        kernel.network.show(socket.id, &socket.copy);
        self.has_transferred |= kernel.woken.remove(&number);
        result
    }

    fn read_address(&self, address: Address, length: u64) -> Result<SocketAddrV4> {
        if (length as u32 as usize) < size_of::<libc::sockaddr_in>() {
            return Err(Errno::EINVAL.into());
        }
        match self.tracee().read(address, 8)?[..] {
            [family, 0, high, low, a, b, c, d] if i32::from(family) == libc::AF_INET => {
                Ok(SocketAddrV4::new(Ipv4Addr::new(a, b, c, d), u16::from_be_bytes([high, low])))
            }
            _ => Err(Errno::EAFNOSUPPORT.into()),
        }
    }

    /// Writes as much of a `sockaddr` as fits, and its whole length, unless `address` is null.
    fn write_name(&self, address: Address, length: Address, name: &[u8]) -> Result<()> {
        if address.is_null() {
            return Ok(());
        }
        let tracee = self.tracee();
        tracee.write(address, &name[..name.len().min(tracee.read_u32(length)? as usize)])?;
        tracee.write_i32(length, name.len() as i32)
    }
}

fn encode(address: SocketAddrV4) -> Vec<u8> {
    [
        &(libc::AF_INET as u16).to_ne_bytes()[..],
        &address.port().to_be_bytes(),
        &address.ip().octets(),
        &[0; 8],
    ]
    .concat()
}

fn netlink_address(port: u32) -> Vec<u8> {
    [libc::AF_NETLINK.to_ne_bytes(), port.to_ne_bytes(), [0; 4]].concat()
}

fn errno(error: Error) -> Errno {
    match error {
        Error::WouldBlock => Errno::EAGAIN,
        Error::Refused => Errno::ECONNREFUSED,
        Error::Reset => Errno::ECONNRESET,
        Error::TimedOut => Errno::ETIMEDOUT,
        Error::BrokenPipe => Errno::EPIPE,
        Error::NotConnected => Errno::ENOTCONN,
        Error::Connected => Errno::EISCONN,
        Error::AddressInUse => Errno::EADDRINUSE,
        Error::AddressNotAvailable => Errno::EADDRNOTAVAIL,
        Error::Unreachable => Errno::ENETUNREACH,
        Error::TooLong => Errno::EMSGSIZE,
        Error::Invalid => Errno::EINVAL,
    }
}

impl From<Error> for CallError {
    fn from(error: Error) -> CallError {
        errno(error).into()
    }
}
