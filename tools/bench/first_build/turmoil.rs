//! The book's first closure test, for turmoil.

use tokio::io::{AsyncReadExt, AsyncWriteExt};
use turmoil::net::{TcpListener, TcpStream};

#[test]
fn the_server_comes_back() -> turmoil::Result {
    let mut sim = turmoil::Builder::new().build();
    sim.host("server", || async {
        Ok(TcpListener::bind("0.0.0.0:80").await?.accept().await?.0.write_u8(7).await?)
    });
    sim.bounce("server");
    sim.client("client", async {
        assert_eq!(TcpStream::connect("server:80").await?.read_u8().await?, 7);
        Ok(())
    });
    sim.run()
}
