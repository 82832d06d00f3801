//! The handle of a socket, and the methods that all kinds of socket share.

use std::future::poll_fn;
use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU32};
use std::task::{Context, Poll};
use std::{fmt, io};

use tokio::io::{Interest, Ready};
use transport::{Error, Options, Protocol, SocketId, Stack};

use super::address::to_v4;
use crate::runtime::ambient;
use crate::runtime::process::Process;
use crate::shared::cooperate;

/// Linux's default of `ip_default_ttl`.
const TTL: u32 = 64;

pub(super) struct Socket {
    id: SocketId,
    process: Arc<Process>,
    /// These options have no effect.
    pub(super) ttl: AtomicU32,
    pub(super) nodelay: AtomicBool,
}

/// Defines the methods that a type with the field `0: Socket` has in tokio.
macro_rules! socket_methods {
    () => {
        /// Returns the address of this socket.
        pub fn local_addr(&self) -> std::io::Result<std::net::SocketAddr> {
            self.0.with(transport::Stack::local).map(Into::into)
        }

        /// Returns and clears the pending error.
        pub fn take_error(&self) -> std::io::Result<Option<std::io::Error>> {
            self.0.with(|stack, id| Ok(stack.take_error(id).map(Into::into)))
        }

        /// Returns the value of `set_ttl`.
        pub fn ttl(&self) -> std::io::Result<u32> {
            Ok(self.0.ttl.load(std::sync::atomic::Ordering::Relaxed))
        }

        /// Has no effect, because the network counts no hops.
        pub fn set_ttl(&self, ttl: u32) -> std::io::Result<()> {
            self.0.ttl.store(ttl, std::sync::atomic::Ordering::Relaxed);
            Ok(())
        }
    };
}
pub(super) use socket_methods;

impl Socket {
    pub(super) fn new(protocol: Protocol) -> Socket {
        let process = Process::current();
        let id = process.kernel.lock().sockets.stack.socket(protocol);
        Socket { id, process, ttl: TTL.into(), nodelay: false.into() }
    }

    pub(super) fn sibling(&self, id: SocketId) -> Socket {
        Socket { id, process: self.process.clone(), ttl: TTL.into(), nodelay: false.into() }
    }

    pub(super) fn bind(&self, address: SocketAddr) -> io::Result<()> {
        let address = to_v4(address)?;
        self.with(|stack, id| stack.bind(id, address))
    }

    pub(super) async fn connect(&self, address: SocketAddr) -> io::Result<()> {
        let address = to_v4(address)?;
        let connect = poll_fn(|context| {
            self.process.kernel.lock().sockets.advance(ambient::now());
            self.poll(context, |stack, id| stack.connect(id, address))
        });
        connect.await
    }

    pub(super) fn with<T>(
        &self,
        call: impl FnOnce(&mut Stack, SocketId) -> Result<T, Error>,
    ) -> io::Result<T> {
        Ok(call(&mut self.process.kernel.lock().sockets.stack, self.id)?)
    }

    pub(super) fn options<T>(&self, call: impl FnOnce(&mut Options) -> T) -> io::Result<T> {
        self.with(|stack, id| stack.options(id).map(call))
    }

    pub(super) fn poll<T>(
        &self,
        context: &mut Context<'_>,
        call: impl FnOnce(&mut Stack, SocketId) -> Result<T, Error>,
    ) -> Poll<io::Result<T>> {
        cooperate(context, |context| self.process.kernel.lock().sockets.poll(self.id, context, call))
    }

    pub(super) async fn wait<T>(
        &self,
        mut call: impl FnMut(&mut Stack, SocketId) -> Result<T, Error>,
    ) -> io::Result<T> {
        poll_fn(|context| self.poll(context, &mut call)).await
    }
}

/// Returns a call that waits until a socket is ready for `interest`.
pub(super) fn ready_for(interest: Interest) -> impl Fn(&mut Stack, SocketId) -> Result<Ready, Error> {
    move |stack, id| {
        let state = stack.readiness(id);
        let flags = [
            (interest.is_readable() && state.is_readable, Ready::READABLE),
            (
                interest.is_readable() && (state.has_end || state.is_broken),
                Ready::READABLE | Ready::READ_CLOSED,
            ),
            (interest.is_writable() && state.is_writable, Ready::WRITABLE),
            (interest.is_writable() && state.is_broken, Ready::WRITABLE | Ready::WRITE_CLOSED),
            (interest.is_error() && state.is_broken, Ready::ERROR),
        ];
        let set = flags.into_iter().filter_map(|(is_set, flag)| is_set.then_some(flag));
        set.reduce(|all, flag| all | flag).ok_or(Error::WouldBlock)
    }
}

impl Drop for Socket {
    fn drop(&mut self) {
        // A waker may own another socket, so it must outlive the lock.
        let _waiters = self.process.kernel.lock().sockets.close(self.id);
    }
}

impl fmt::Debug for Socket {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.id.fmt(f)
    }
}
