//! A TCP connection. It shares its methods for reading and writing with its halves.

use std::io::{self, IoSlice, IoSliceMut, Read as _};
use std::net::SocketAddr;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;
use std::task::{Context, Poll};
use std::time::Duration;

use bytes::BufMut;
use tokio::io::{AsyncRead, AsyncWrite, Interest, ReadBuf, Ready};
use transport::{Error, SocketId, Stack};

use super::TcpSocket;
use super::address::{Address, try_each};
use super::socket::{Socket, ready_for, socket_methods};
use super::tcp::{OwnedReadHalf, OwnedWriteHalf, ReadHalf, WriteHalf};

/// A connection. Writing waits while the peer does not read. Dropping it closes it.
#[derive(Debug)]
pub struct TcpStream(pub(super) Socket);

impl TcpStream {
    /// Connects to an address such as `n0:8080` or `("n0", 8080)`.
    ///
    /// # Errors
    /// If the host is unknown, nothing listens, or the host stays silent for two minutes.
    pub async fn connect<Form>(address: impl Address<Form>) -> io::Result<TcpStream> {
        try_each(address.resolve()?, async |address| TcpSocket::new_v4()?.connect(address).await).await
    }

    /// Borrows the two directions separately.
    pub fn split(&mut self) -> (ReadHalf<'_>, WriteHalf<'_>) {
        (ReadHalf(self), WriteHalf(self))
    }

    /// Gives the two directions separate owners.
    #[must_use]
    pub fn into_split(self) -> (OwnedReadHalf, OwnedWriteHalf) {
        let stream = Arc::new(self);
        (OwnedReadHalf(stream.clone()), OwnedWriteHalf(stream, true))
    }

    /// Like [`TcpStream::readable`], for a hand-written future.
    pub fn poll_read_ready(&self, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.0.poll(context, ready_for(Interest::READABLE)).map_ok(drop)
    }

    /// Like [`TcpStream::writable`], for a hand-written future.
    pub fn poll_write_ready(&self, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.0.poll(context, ready_for(Interest::WRITABLE)).map_ok(drop)
    }

    /// Returns the value of [`TcpStream::set_nodelay`].
    pub fn nodelay(&self) -> io::Result<bool> {
        Ok(self.0.nodelay.load(Relaxed))
    }

    /// Has no effect, because every write is sent at once.
    pub fn set_nodelay(&self, nodelay: bool) -> io::Result<()> {
        self.0.nodelay.store(nodelay, Relaxed);
        Ok(())
    }

    /// Returns zero if closing resets the connection.
    pub fn linger(&self) -> io::Result<Option<Duration>> {
        self.0.options(|options| options.aborts.then_some(Duration::ZERO))
    }

    /// With zero, closing resets the connection. Any other time is like `None`.
    pub fn set_linger(&self, time: Option<Duration>) -> io::Result<()> {
        self.0.options(|options| options.aborts = time == Some(Duration::ZERO))
    }

    /// Makes closing reset the connection.
    pub fn set_zero_linger(&self) -> io::Result<()> {
        self.set_linger(Some(Duration::ZERO))
    }

    socket_methods!();
}

impl AsRef<TcpStream> for TcpStream {
    fn as_ref(&self) -> &TcpStream {
        self
    }
}

fn socket(stream: &impl AsRef<TcpStream>) -> &Socket {
    &stream.as_ref().0
}

fn read_into(stack: &mut Stack, id: SocketId, buffer: &mut impl BufMut) -> Result<usize, Error> {
    let mut length = 0;
    stack.read_stream(id, buffer.remaining_mut(), |bytes| {
        buffer.put_slice(bytes);
        length += bytes.len();
    })?;
    Ok(length)
}

fn peek_into(stack: &mut Stack, id: SocketId, buffer: &mut ReadBuf<'_>) -> Result<usize, Error> {
    let (bytes, _) = stack.read(id, buffer.remaining(), true)?;
    buffer.put_slice(&bytes);
    Ok(bytes.len())
}

fn send_slices(stack: &mut Stack, id: SocketId, slices: &[IoSlice<'_>]) -> Result<usize, Error> {
    let mut sent = 0;
    for slice in slices {
        match stack.send(id, slice, None) {
            Err(Error::WouldBlock) if sent > 0 => break,
            result => sent += result?,
        }
    }
    Ok(sent)
}

macro_rules! ends {
    ($($type:ty),+) => {$(
        impl $type {
            /// Returns the other end's address, unless the connection has failed.
            pub fn peer_addr(&self) -> io::Result<SocketAddr> {
                socket(self).with(Stack::peer).map(SocketAddr::V4)
            }

            /// Waits until the connection is ready for any of `interest`.
            pub async fn ready(&self, interest: Interest) -> io::Result<Ready> {
                socket(self).wait(ready_for(interest)).await
            }
        }
    )+};
}

macro_rules! readers {
    ($($type:ty: $($mut:ident)?),+) => {$(
        impl $type {
            /// Waits for bytes, and leaves them for the next read.
            pub async fn peek(&$($mut)? self, buffer: &mut [u8]) -> io::Result<usize> {
                socket(self).wait(|stack, id| peek_into(stack, id, &mut ReadBuf::new(buffer))).await
            }

            /// Like `peek`, for a hand-written future.
            pub fn poll_peek(&$($mut)? self, context: &mut Context<'_>, buffer: &mut ReadBuf<'_>) -> Poll<io::Result<usize>> {
                socket(self).poll(context, |stack, id| peek_into(stack, id, buffer))
            }

            /// Waits until a read would not wait.
            pub async fn readable(&self) -> io::Result<()> {
                self.ready(Interest::READABLE).await.map(drop)
            }

            /// Reads without waiting, or fails with `WouldBlock`.
            pub fn try_read(&self, mut buffer: &mut [u8]) -> io::Result<usize> {
                self.try_read_buf(&mut buffer)
            }

            /// Like `try_read`, and advances the buffer.
            pub fn try_read_buf<B: BufMut>(&self, buffer: &mut B) -> io::Result<usize> {
                socket(self).with(|stack, id| read_into(stack, id, buffer))
            }

            /// Like `try_read`, with several buffers.
            pub fn try_read_vectored(&self, buffers: &mut [IoSliceMut<'_>]) -> io::Result<usize> {
                let limit = buffers.iter().map(|buffer| buffer.len()).sum();
                socket(self).with(|stack, id| stack.read(id, limit, false))?.0.as_slice().read_vectored(buffers)
            }
        }

        impl AsyncRead for $type {
            fn poll_read(self: Pin<&mut Self>, context: &mut Context<'_>, buffer: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
                let limit = buffer.remaining();
                socket(&*self).poll(context, |stack, id| stack.read_stream(id, limit, |bytes| buffer.put_slice(bytes)))
            }
        }
    )+};
}

macro_rules! writers {
    ($($type:ty),+) => {$(
        impl $type {
            /// Waits until a write would not wait.
            pub async fn writable(&self) -> io::Result<()> {
                self.ready(Interest::WRITABLE).await.map(drop)
            }

            /// Writes without waiting, or fails with `WouldBlock`.
            pub fn try_write(&self, bytes: &[u8]) -> io::Result<usize> {
                socket(self).with(|stack, id| stack.send(id, bytes, None))
            }

            /// Like `try_write`, with several slices.
            pub fn try_write_vectored(&self, slices: &[IoSlice<'_>]) -> io::Result<usize> {
                socket(self).with(|stack, id| send_slices(stack, id, slices))
            }
        }

        impl AsyncWrite for $type {
            fn poll_write(self: Pin<&mut Self>, context: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
                socket(&*self).poll(context, |stack, id| stack.send(id, bytes, None))
            }

            fn poll_write_vectored(self: Pin<&mut Self>, context: &mut Context<'_>, slices: &[IoSlice<'_>]) -> Poll<io::Result<usize>> {
                socket(&*self).poll(context, |stack, id| send_slices(stack, id, slices))
            }

            fn is_write_vectored(&self) -> bool {
                true
            }

            fn poll_flush(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
                Poll::Ready(Ok(()))
            }

            /// As in tokio, it succeeds even if the connection has failed.
            fn poll_shutdown(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
                Poll::Ready(socket(&*self).with(Stack::shut_down).or(Ok(())))
            }
        }
    )+};
}

ends!(TcpStream, ReadHalf<'_>, WriteHalf<'_>, OwnedReadHalf, OwnedWriteHalf);
readers!(TcpStream:, ReadHalf<'_>: mut, OwnedReadHalf: mut);
writers!(TcpStream, WriteHalf<'_>, OwnedWriteHalf);
