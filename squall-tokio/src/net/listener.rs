//! TCP sockets that are not connections.

use std::future::poll_fn;
use std::io;
use std::net::SocketAddr;
use std::sync::atomic::Ordering::Relaxed;
use std::task::{Context, Poll, ready};

use transport::{Protocol, Stack};

use super::TcpStream;
use super::address::{Address, try_each};
use super::socket::{Socket, socket_methods};

/// A socket that accepts connections.
#[derive(Debug)]
pub struct TcpListener(Socket);

/// A socket whose options are set before it listens or connects.
#[derive(Debug)]
pub struct TcpSocket(Socket);

impl TcpListener {
    /// Listens on an address such as `0.0.0.0:8080`. Port 0 stands for a free one.
    ///
    /// # Errors
    /// If the address is another node's, or its port is in use.
    pub async fn bind<Form>(address: impl Address<Form>) -> io::Result<TcpListener> {
        let listen = async |address| {
            let socket = TcpSocket::new_v4()?;
            socket.bind(address)?;
            socket.listen(0)
        };
        try_each(address.resolve()?, listen).await
    }

    /// Waits for a connection, and returns it with the peer's address. Any number of tasks can wait.
    pub async fn accept(&self) -> io::Result<(TcpStream, SocketAddr)> {
        poll_fn(|context| self.poll_accept(context)).await
    }

    /// Like [`TcpListener::accept`], for a hand-written future.
    pub fn poll_accept(&self, context: &mut Context<'_>) -> Poll<io::Result<(TcpStream, SocketAddr)>> {
        loop {
            let stream = TcpStream(self.0.sibling(ready!(self.0.poll(context, Stack::accept))?));
            // A connection may have been reset while it waited.
            if let Ok(peer) = stream.peer_addr() {
                return Poll::Ready(Ok((stream, peer)));
            }
        }
    }

    socket_methods!();
}

impl TcpSocket {
    /// Creates a socket.
    pub fn new_v4() -> io::Result<TcpSocket> {
        Ok(TcpSocket(Socket::new(Protocol::Tcp)))
    }

    /// Does the same as [`TcpSocket::new_v4`].
    pub fn new_v6() -> io::Result<TcpSocket> {
        TcpSocket::new_v4()
    }

    /// Sets the local address.
    pub fn bind(&self, address: SocketAddr) -> io::Result<()> {
        self.0.bind(address)
    }

    /// Accepts connections. The backlog is always Linux's maximum.
    pub fn listen(self, _backlog: u32) -> io::Result<TcpListener> {
        self.0.with(Stack::listen).map(|()| TcpListener(self.0))
    }

    /// Connects to an address.
    pub async fn connect(self, address: SocketAddr) -> io::Result<TcpStream> {
        self.0.connect(address).await.map(|()| TcpStream(self.0))
    }

    /// Has no effect, because every socket may reuse an address.
    pub fn set_reuseaddr(&self, _: bool) -> io::Result<()> {
        Ok(())
    }

    /// Lets several listeners share a port.
    pub fn set_reuseport(&self, reuses: bool) -> io::Result<()> {
        self.0.options(|options| options.reuses_port = reuses)
    }

    /// Probes an idle connection, with Linux's times.
    pub fn set_keepalive(&self, keeps_alive: bool) -> io::Result<()> {
        self.0.options(|options| options.keeps_alive = keeps_alive)
    }

    /// Limits the bytes that the peer has not acknowledged.
    pub fn set_send_buffer_size(&self, bytes: u32) -> io::Result<()> {
        self.0.options(|options| options.send_buffer = bytes.max(1) as usize)
    }

    /// Limits the bytes that have arrived and are not read.
    pub fn set_recv_buffer_size(&self, bytes: u32) -> io::Result<()> {
        self.0.options(|options| options.receive_buffer = bytes.max(1) as usize)
    }

    /// See [`TcpStream::set_nodelay`].
    pub fn set_nodelay(&self, nodelay: bool) -> io::Result<()> {
        self.0.nodelay.store(nodelay, Relaxed);
        Ok(())
    }

    /// Returns the value of [`TcpSocket::set_nodelay`].
    pub fn nodelay(&self) -> io::Result<bool> {
        Ok(self.0.nodelay.load(Relaxed))
    }

    /// Returns the value of [`TcpSocket::set_keepalive`].
    pub fn keepalive(&self) -> io::Result<bool> {
        self.0.options(|options| options.keeps_alive)
    }

    /// Returns the value of [`TcpSocket::set_send_buffer_size`].
    pub fn send_buffer_size(&self) -> io::Result<u32> {
        self.0.options(|options| options.send_buffer as u32)
    }

    /// Returns the value of [`TcpSocket::set_recv_buffer_size`].
    pub fn recv_buffer_size(&self) -> io::Result<u32> {
        self.0.options(|options| options.receive_buffer as u32)
    }

    socket_methods!();
}
