//! Two published libraries, unmodified. Only their sockets are Squall's.

use std::time::Duration;

use futures_util::{SinkExt as _, StreamExt as _};
use remoc::rch;
use squall_tokio::net::{TcpListener, TcpStream};
use squall_tokio::sim::{self, Sim, Test};
use tokio::task::spawn_local;
use tokio::time::{sleep, timeout};
use tokio_tungstenite::{accept_async, client_async};

const SECOND: Duration = Duration::from_secs(1);

#[test]
fn a_websocket_echo_waits_for_its_release() {
    sim::test(|sim| {
        sim.host("server", || async {
            let (stream, _) = TcpListener::bind("0.0.0.0:80").await?.accept().await?;
            let mut socket = accept_async(stream).await?;
            let message = socket.next().await.ok_or("closed")??;
            Ok(socket.send(message).await?)
        });
        sim.client("client", async {
            let (mut socket, _) =
                client_async("ws://server/", TcpStream::connect("server:80").await?).await?;
            sim::hold("client", "server");
            socket.send("hello".into()).await?;
            assert!(timeout(SECOND, socket.next()).await.is_err());
            sim::release("client", "server");
            assert_eq!(socket.next().await.ok_or("closed")??, "hello".into());
            Ok(())
        });
    });
}

/// A number, and the remote channel for its square.
type Request = (u64, rch::oneshot::Sender<u64>);

async fn channels(
    stream: TcpStream,
) -> sim::Result<(rch::base::Sender<Request>, rch::base::Receiver<Request>)> {
    let (reader, writer) = stream.into_split();
    let (connection, sender, receiver) = remoc::Connect::io(remoc::Cfg::default(), reader, writer).await?;
    tokio::spawn(connection);
    Ok((sender, receiver))
}

async fn serve(stream: TcpStream) -> sim::Result {
    let (_sender, mut requests) = channels(stream).await?;
    while let Some((number, reply)) = requests.recv().await? {
        reply.send(number * number)?;
    }
    Ok(())
}

async fn square(number: u64) -> sim::Result<u64> {
    let (mut requests, _receiver) = channels(TcpStream::connect(("server", 80)).await?).await?;
    let (reply, result) = rch::oneshot::channel();
    requests.send((number, reply)).await?;
    Ok(result.await?)
}

#[test]
fn remote_channels_give_right_answers_under_any_faults() {
    let setup = |sim: &mut Sim| {
        sim.host("server", || async {
            let listener = TcpListener::bind(("0.0.0.0", 80)).await?;
            loop {
                spawn_local(serve(listener.accept().await?.0));
            }
        });
        sim.client("client", async {
            let mut squares = Vec::new();
            while squares.len() < 3 {
                match timeout(10 * SECOND, square(squares.len() as u64)).await {
                    Ok(Ok(square)) => squares.push(square),
                    _ => sleep(SECOND).await,
                }
            }
            assert_eq!(squares, [0, 1, 4]);
            Ok(())
        });
    };
    Test::new(setup).seeds(96).hunt();
}
