//! TCP over the simulated network, in place of `tokio::net`.
//!
//! Connections are those of Squall's real servers: packets with handshakes, retransmission, windows, half-close and
//! resets. An address is `host:port`, where the host is a node's name, its IPv4 address or `localhost`.

mod adapters;
pub(crate) mod sockets;

use std::fmt::{self, Display};
use std::future::poll_fn;
use std::io;
use std::net::{Ipv4Addr, SocketAddr, SocketAddrV4};
use std::pin::Pin;
use std::task::{Context, Poll, ready};

use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use transport::{Error, Protocol, SocketId, Stack};

use crate::kernel::{Directory, Kernel, Shared};
#[cfg(feature = "hyper")]
pub use adapters::Connector;
use sockets::Interest;

/// A socket that accepts connections.
#[derive(Debug)]
pub struct TcpListener(Socket);

/// A connection. Writing waits while the peer does not read. Dropping it closes it.
#[derive(Debug)]
pub struct TcpStream(Socket);

struct Socket {
    id: SocketId,
    kernel: Shared<Kernel>,
}

impl TcpListener {
    /// Listens on an address such as `0.0.0.0:8080`. Port 0 stands for a free one.
    ///
    /// # Errors
    /// If the address is another node's, or its port is in use.
    pub async fn bind(address: impl Display) -> io::Result<TcpListener> {
        let (socket, address) = Socket::new(&address.to_string())?;
        socket.with(|stack| stack.bind(socket.id, address).and_then(|()| stack.listen(socket.id)))?;
        Ok(TcpListener(socket))
    }

    /// Waits for a connection, and returns it with the peer's address.
    ///
    /// # Errors
    /// Never; the result matches tokio's.
    pub async fn accept(&self) -> io::Result<(TcpStream, SocketAddr)> {
        poll_fn(|context| self.poll_accept(context)).await
    }

    /// Like [`TcpListener::accept`], for a hand-written future.
    pub fn poll_accept(&self, context: &mut Context<'_>) -> Poll<io::Result<(TcpStream, SocketAddr)>> {
        loop {
            let id = ready!(self.0.poll(Interest::Read, context, |stack| stack.accept(self.0.id)))?;
            let stream = TcpStream(Socket { id, kernel: self.0.kernel.clone() });
            // A connection may have been reset while it waited.
            if let Ok(peer) = stream.peer_addr() {
                return Poll::Ready(Ok((stream, peer)));
            }
        }
    }

    /// Returns the address on which it listens.
    ///
    /// # Errors
    /// Never; the result matches tokio's.
    pub fn local_addr(&self) -> io::Result<SocketAddr> {
        self.0.with(|stack| stack.local(self.0.id)).map(SocketAddr::V4)
    }
}

impl TcpStream {
    /// Connects to an address such as `n0:8080`.
    ///
    /// # Errors
    /// If the host is unknown, nothing listens, or the host stays silent for two minutes.
    pub async fn connect(address: impl Display) -> io::Result<TcpStream> {
        let (socket, address) = Socket::new(&address.to_string())?;
        poll_fn(|context| socket.poll(Interest::Write, context, |stack| stack.connect(socket.id, address)))
            .await?;
        Ok(TcpStream(socket))
    }

    /// Returns this end's address.
    ///
    /// # Errors
    /// Never; the result matches tokio's.
    pub fn local_addr(&self) -> io::Result<SocketAddr> {
        self.0.with(|stack| stack.local(self.0.id)).map(SocketAddr::V4)
    }

    /// Returns the other end's address.
    ///
    /// # Errors
    /// If the connection has failed.
    pub fn peer_addr(&self) -> io::Result<SocketAddr> {
        self.0.with(|stack| stack.peer(self.0.id)).map(SocketAddr::V4)
    }

    /// Does nothing, because every write is sent at once.
    ///
    /// # Errors
    /// Never; the result matches tokio's.
    pub fn set_nodelay(&self, _: bool) -> io::Result<()> {
        Ok(())
    }
}

impl AsyncRead for TcpStream {
    fn poll_read(
        self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        let (id, limit) = (self.0.id, buffer.remaining());
        self.0.poll(Interest::Read, context, |stack| {
            stack.read_stream(id, limit, |bytes| buffer.put_slice(bytes))
        })
    }
}

impl AsyncWrite for TcpStream {
    fn poll_write(self: Pin<&mut Self>, context: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        self.0.poll(Interest::Write, context, |stack| stack.send(self.0.id, bytes, None))
    }

    fn poll_flush(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        Poll::Ready(Ok(()))
    }

    fn poll_shutdown(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        Poll::Ready(self.0.with(|stack| stack.shut_down(self.0.id)))
    }
}

impl Socket {
    /// Creates a socket on the current node, and resolves `address` there.
    fn new(address: &str) -> io::Result<(Socket, SocketAddrV4)> {
        let kernel = Shared::<Kernel>::current();
        let address = resolve(address, &kernel.lock().directory)?;
        let id = kernel.lock().sockets.stack.socket(Protocol::Tcp);
        Ok((Socket { id, kernel }, address))
    }

    fn with<T>(&self, call: impl FnOnce(&mut Stack) -> Result<T, Error>) -> io::Result<T> {
        Ok(call(&mut self.kernel.lock().sockets.stack)?)
    }

    fn poll<T>(
        &self,
        interest: Interest,
        context: &Context<'_>,
        call: impl FnOnce(&mut Stack) -> Result<T, Error>,
    ) -> Poll<io::Result<T>> {
        self.kernel.lock().sockets.poll((self.id, interest), context, call)
    }
}

impl Drop for Socket {
    fn drop(&mut self) {
        self.kernel.lock().sockets.close(self.id);
    }
}

impl fmt::Debug for Socket {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.id.fmt(f)
    }
}

fn resolve(address: &str, directory: &Directory) -> io::Result<SocketAddrV4> {
    let parts = address.rsplit_once(':').and_then(|(host, port)| Some((host, port.parse().ok()?)));
    let (host, port) = parts.ok_or_else(|| {
        io::Error::new(io::ErrorKind::InvalidInput, format!("{address:?} is not `host:port`"))
    })?;
    let ip = match host {
        "localhost" | "[::1]" => Some(Ipv4Addr::LOCALHOST),
        "[::]" => Some(Ipv4Addr::UNSPECIFIED),
        _ => directory
            .names
            .iter()
            .position(|name| name == host)
            .map(Directory::address)
            .or_else(|| host.parse().ok()),
    };
    let unknown = || {
        io::Error::other(format!("there is no host {host:?}; the nodes are {}", directory.names.join(", ")))
    };
    Ok(SocketAddrV4::new(ip.ok_or_else(unknown)?, port))
}
