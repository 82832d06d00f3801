//! A client gets its answer although the server has crashed.

use squall_tokio::net::{TcpListener, TcpStream};
use squall_tokio::sim;
use tokio::io::{AsyncReadExt, AsyncWriteExt};

#[test]
fn the_server_comes_back() {
    sim::test(|sim| {
        sim.host("server", || async {
            Ok(TcpListener::bind("0.0.0.0:80").await?.accept().await?.0.write_u8(7).await?)
        });
        sim.client("client", async {
            sim::bounce("server");
            assert_eq!(TcpStream::connect("server:80").await?.read_u8().await?, 7);
            Ok(())
        });
    });
}
