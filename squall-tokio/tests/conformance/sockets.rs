//! The cases for `net`, on the loopback interface.

use std::io::ErrorKind::{
    AddrInUse, BrokenPipe, ConnectionRefused, ConnectionReset, InvalidInput, NotConnected, WouldBlock,
};
use std::io::{self, IoSlice};
use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::sync::Arc;

use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _, Interest};

use super::net::{TcpListener, TcpSocket, TcpStream, ToSocketAddrs, UdpSocket, lookup_host};
use crate::conformance::kind;

const ANY_PORT: &str = "127.0.0.1:0";

async fn pair() -> io::Result<(TcpStream, TcpStream)> {
    let listener = TcpListener::bind(ANY_PORT).await?;
    Ok((TcpStream::connect(listener.local_addr()?).await?, listener.accept().await?.0))
}

async fn reach<A: ToSocketAddrs>(address: A) -> io::Result<SocketAddr> {
    TcpStream::connect(&address).await?;
    TcpStream::connect(address).await?.peer_addr()
}

cases! {
    async fn addresses_have_many_forms(_) {
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await?;
        let closed = TcpSocket::new_v4()?;
        closed.bind(ANY_PORT.parse()?)?;
        let (address, port) = (listener.local_addr()?, listener.local_addr()?.port());
        assert_eq!(reach(("127.0.0.1", port)).await?, address);
        assert_eq!(reach((String::from("127.0.0.1"), port)).await?, address);
        assert_eq!(reach((IpAddr::from([127, 0, 0, 1]), port)).await?, address);
        assert_eq!(reach(&address.to_string()).await?, address);
        assert_eq!(reach(address.to_string().as_str()).await?, address);
        assert_eq!(reach(&[closed.local_addr()?, address][..]).await?, address);
        assert!(lookup_host(("localhost", port)).await?.any(|found| found == address));
        assert_eq!(kind(lookup_host("no port").await), Some(InvalidInput));
        assert_eq!(kind(reach(closed.local_addr()?).await), Some(ConnectionRefused));
        assert_eq!(kind(TcpListener::bind(address).await), Some(AddrInUse));
    }

    async fn several_tasks_accept(_) {
        let listener = Arc::new(TcpListener::bind(ANY_PORT).await?);
        for listener in [listener.clone(), listener.clone(), listener.clone()] {
            tokio::spawn(async move { listener.accept().await?.0.write_u8(7).await });
        }
        for _ in 0..3 {
            assert_eq!(TcpStream::connect(listener.local_addr()?).await?.read_u8().await?, 7);
        }
    }

    async fn readiness_and_peeking(_) {
        let ((near, mut far), mut buffer) = (pair().await?, [0; 8]);
        assert_eq!(kind(near.try_read(&mut buffer)), Some(WouldBlock));
        far.writable().await?;
        assert_eq!(far.try_write_vectored(&[IoSlice::new(b"ab"), IoSlice::new(b"c")])?, 3);
        assert_eq!((near.peek(&mut buffer[..2]).await?, near.peek(&mut buffer).await?), (2, 3));
        near.readable().await?;
        let mut all = Vec::new();
        assert_eq!((near.try_read_buf(&mut all)?, &all[..]), (3, &b"abc"[..]));
        far.shutdown().await?;
        assert_eq!(near.peek(&mut buffer).await?, 0);
        assert_eq!(kind(far.write_u8(1).await), Some(BrokenPipe));
        far.set_nodelay(true)?;
        assert!(far.nodelay()? && !near.nodelay()? && far.take_error()?.is_none());
    }

    async fn halves_close_their_own_direction(_) {
        let (near, mut far) = pair().await?;
        let (reader, writer) = near.into_split();
        let (mut reader, mut writer) = reader.reunite(writer)?.into_split();
        assert_eq!(reader.peer_addr()?, far.local_addr()?);
        tokio::spawn(async move { writer.write_all(b"echo").await });
        let (mut from, mut to) = far.split();
        assert_eq!(tokio::io::copy(&mut from, &mut to).await?, 4);
        drop(far);
        assert_eq!(reader.read_to_end(&mut Vec::new()).await?, 4);
        assert!(reader.reunite(pair().await?.0.into_split().1).is_err());
    }

    async fn a_close_with_unread_data_resets(_) {
        let (mut near, far) = pair().await?;
        near.write_u8(1).await?;
        far.peek(&mut [0]).await?;
        drop(far);
        assert!(near.ready(Interest::READABLE).await?.is_read_closed());
        assert_eq!(kind(near.read_u8().await), Some(ConnectionReset));
        assert_eq!(kind(near.write_u8(1).await), Some(BrokenPipe));
        assert_eq!((kind(near.peer_addr()), kind(near.shutdown().await)), (Some(NotConnected), None));
        let (mut near, far) = pair().await?;
        far.set_zero_linger()?;
        drop(far);
        assert_eq!(kind(near.read_u8().await), Some(ConnectionReset));
    }

    async fn datagrams_keep_their_bounds(_) {
        let (near, far) = (UdpSocket::bind(ANY_PORT).await?, UdpSocket::bind(ANY_PORT).await?);
        let (mut buffer, sender) = ([0; 3], near.local_addr()?);
        assert_eq!(kind(far.try_recv_from(&mut buffer)), Some(WouldBlock));
        for bytes in [&b"too long"[..], b"", b"ok"] {
            assert_eq!(near.send_to(bytes, far.local_addr()?).await?, bytes.len());
        }
        assert_eq!(far.peek_from(&mut buffer).await?, (3, sender));
        assert_eq!((far.recv_from(&mut buffer).await?, &buffer), ((3, sender), b"too"));
        assert_eq!((far.recv(&mut buffer).await?, far.recv_buf(&mut Vec::new()).await?), (0, 2));
        assert!(near.send_to(&[0; 65_508], far.local_addr()?).await.is_err() && near.send(b"").await.is_err());
        assert_eq!(kind(UdpSocket::bind(sender).await), Some(AddrInUse));
    }

    async fn a_connected_socket_has_one_peer(_) {
        let (near, far) = (UdpSocket::bind(ANY_PORT).await?, UdpSocket::bind(ANY_PORT).await?);
        let stranger = UdpSocket::bind(ANY_PORT).await?;
        near.connect(far.local_addr()?).await?;
        stranger.connect(near.local_addr()?).await?;
        stranger.send(b"no").await?;
        far.send_to(b"yes", near.local_addr()?).await?;
        assert_eq!((near.recv(&mut [0; 8]).await?, near.peer_addr()?), (3, far.local_addr()?));
        assert_eq!(kind(stranger.recv(&mut [0]).await), Some(ConnectionRefused));
    }
}
