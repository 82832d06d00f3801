//! A UDP socket.

use std::io;
use std::net::SocketAddr;
use std::task::{Context, Poll};

use bytes::BufMut;
use tokio::io::{Interest, ReadBuf, Ready};
use transport::{Error, Protocol, SocketId, Stack};

use super::address::{Address, to_v4, try_each};
use super::socket::{Socket, ready_for, socket_methods};

/// A socket for datagrams, which the network may delay, reorder, lose and duplicate. There is no broadcast or multicast.
#[derive(Debug)]
pub struct UdpSocket(Socket);

type Received = (usize, SocketAddr);

/// Defines the three forms of a call that takes or peeks at a datagram, with and without its sender.
macro_rules! receivers {
    ($peeks:literal, $text:literal, $plain:ident $try:ident $poll:ident, $from:ident $try_from:ident $poll_from:ident) => {
        #[doc = concat!($text, " It returns the length that fits into `buffer`, and the sender.")]
        pub async fn $from(&self, buffer: &mut [u8]) -> io::Result<(usize, SocketAddr)> {
            self.0.wait(|stack, id| receive(stack, id, &mut ReadBuf::new(buffer), $peeks)).await
        }

        #[doc = concat!("Like `", stringify!($from), "`, but fails with `WouldBlock` instead of waiting.")]
        pub fn $try_from(&self, buffer: &mut [u8]) -> io::Result<(usize, SocketAddr)> {
            self.0.with(|stack, id| receive(stack, id, &mut ReadBuf::new(buffer), $peeks))
        }

        #[doc = concat!("Like `", stringify!($from), "`, for a hand-written future.")]
        pub fn $poll_from(
            &self,
            context: &mut Context<'_>,
            buffer: &mut ReadBuf<'_>,
        ) -> Poll<io::Result<SocketAddr>> {
            self.0.poll(context, |stack, id| Ok(receive(stack, id, buffer, $peeks)?.1))
        }

        #[doc = $text]
        pub async fn $plain(&self, buffer: &mut [u8]) -> io::Result<usize> {
            Ok(self.$from(buffer).await?.0)
        }

        #[doc = concat!("Like `", stringify!($plain), "`, but fails with `WouldBlock` instead of waiting.")]
        pub fn $try(&self, buffer: &mut [u8]) -> io::Result<usize> {
            Ok(self.$try_from(buffer)?.0)
        }

        #[doc = concat!("Like `", stringify!($plain), "`, for a hand-written future.")]
        pub fn $poll(&self, context: &mut Context<'_>, buffer: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
            self.$poll_from(context, buffer).map_ok(drop)
        }
    };
}

impl UdpSocket {
    /// Creates a socket with an address such as `0.0.0.0:53`. Port 0 stands for a free one.
    pub async fn bind<Form>(address: impl Address<Form>) -> io::Result<UdpSocket> {
        let socket = Socket::new(Protocol::Udp);
        try_each(address.resolve()?, |address| std::future::ready(socket.bind(address))).await?;
        Ok(UdpSocket(socket))
    }

    /// Sets the only peer to send to and to receive from.
    pub async fn connect<Form>(&self, address: impl Address<Form>) -> io::Result<()> {
        try_each(address.resolve()?, |address| self.0.connect(address)).await
    }

    /// Returns the address of [`UdpSocket::connect`].
    pub fn peer_addr(&self) -> io::Result<SocketAddr> {
        self.0.with(Stack::peer).map(SocketAddr::V4)
    }

    /// Sends a datagram to the first address of `target`.
    pub async fn send_to<Form>(&self, bytes: &[u8], target: impl Address<Form>) -> io::Result<usize> {
        let to = to_v4(*target.resolve()?.first().ok_or(io::ErrorKind::InvalidInput)?)?;
        self.0.wait(|stack, id| stack.send(id, bytes, Some(to))).await
    }

    /// Like [`UdpSocket::send_to`], which never has to wait.
    pub fn try_send_to(&self, bytes: &[u8], target: SocketAddr) -> io::Result<usize> {
        let to = to_v4(target)?;
        self.0.with(|stack, id| stack.send(id, bytes, Some(to)))
    }

    /// Like [`UdpSocket::send_to`], for a hand-written future.
    pub fn poll_send_to(
        &self,
        context: &mut Context<'_>,
        bytes: &[u8],
        target: SocketAddr,
    ) -> Poll<io::Result<usize>> {
        let to = to_v4(target)?;
        self.0.poll(context, |stack, id| stack.send(id, bytes, Some(to)))
    }

    /// Sends a datagram to the connected peer.
    pub async fn send(&self, bytes: &[u8]) -> io::Result<usize> {
        self.0.wait(|stack, id| stack.send(id, bytes, None)).await
    }

    /// Like [`UdpSocket::send`], which never has to wait.
    pub fn try_send(&self, bytes: &[u8]) -> io::Result<usize> {
        self.0.with(|stack, id| stack.send(id, bytes, None))
    }

    /// Like [`UdpSocket::send`], for a hand-written future.
    pub fn poll_send(&self, context: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        self.0.poll(context, |stack, id| stack.send(id, bytes, None))
    }

    receivers!(false, "Waits for a datagram.", recv try_recv poll_recv, recv_from try_recv_from poll_recv_from);
    receivers!(true, "Waits for a datagram, and leaves it.", peek try_peek poll_peek, peek_from try_peek_from poll_peek_from);

    /// Waits for a datagram, leaves it, and returns its sender.
    pub async fn peek_sender(&self) -> io::Result<SocketAddr> {
        Ok(self.peek_from(&mut []).await?.1)
    }

    /// Like [`UdpSocket::peek_sender`], but fails with `WouldBlock` instead of waiting.
    pub fn try_peek_sender(&self) -> io::Result<SocketAddr> {
        Ok(self.try_peek_from(&mut [])?.1)
    }

    /// Like [`UdpSocket::peek_sender`], for a hand-written future.
    pub fn poll_peek_sender(&self, context: &mut Context<'_>) -> Poll<io::Result<SocketAddr>> {
        self.poll_peek_from(context, &mut ReadBuf::new(&mut []))
    }

    /// Like [`UdpSocket::recv_from`], and advances the buffer.
    pub async fn recv_buf_from<B: BufMut>(&self, buffer: &mut B) -> io::Result<(usize, SocketAddr)> {
        self.0.wait(|stack, id| receive_buf(stack, id, buffer)).await
    }

    /// Like [`UdpSocket::try_recv_from`], and advances the buffer.
    pub fn try_recv_buf_from<B: BufMut>(&self, buffer: &mut B) -> io::Result<(usize, SocketAddr)> {
        self.0.with(|stack, id| receive_buf(stack, id, buffer))
    }

    /// Like [`UdpSocket::recv`], and advances the buffer.
    pub async fn recv_buf<B: BufMut>(&self, buffer: &mut B) -> io::Result<usize> {
        Ok(self.recv_buf_from(buffer).await?.0)
    }

    /// Like [`UdpSocket::try_recv`], and advances the buffer.
    pub fn try_recv_buf<B: BufMut>(&self, buffer: &mut B) -> io::Result<usize> {
        Ok(self.try_recv_buf_from(buffer)?.0)
    }

    /// Waits until the socket is ready for any of `interest`.
    pub async fn ready(&self, interest: Interest) -> io::Result<Ready> {
        self.0.wait(ready_for(interest)).await
    }

    /// Waits for a datagram or an error.
    pub async fn readable(&self) -> io::Result<()> {
        self.ready(Interest::READABLE).await.map(drop)
    }

    /// Returns at once, because a socket can always send.
    pub async fn writable(&self) -> io::Result<()> {
        self.ready(Interest::WRITABLE).await.map(drop)
    }

    /// Like [`UdpSocket::readable`], for a hand-written future.
    pub fn poll_recv_ready(&self, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.0.poll(context, ready_for(Interest::READABLE)).map_ok(drop)
    }

    /// Like [`UdpSocket::writable`], for a hand-written future.
    pub fn poll_send_ready(&self, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.0.poll(context, ready_for(Interest::WRITABLE)).map_ok(drop)
    }

    socket_methods!();
}

fn receive(
    stack: &mut Stack,
    id: SocketId,
    buffer: &mut ReadBuf<'_>,
    peeks: bool,
) -> Result<Received, Error> {
    let (mut bytes, from) = stack.read(id, 0, peeks)?;
    bytes.truncate(buffer.remaining());
    buffer.put_slice(&bytes);
    Ok((bytes.len(), from.into()))
}

/// As in tokio, only the buffer's next chunk is filled.
fn receive_buf(stack: &mut Stack, id: SocketId, buffer: &mut impl BufMut) -> Result<Received, Error> {
    let (mut bytes, from) = stack.read(id, 0, false)?;
    bytes.truncate(buffer.chunk_mut().len());
    buffer.put_slice(&bytes);
    Ok((bytes.len(), from.into()))
}
