//! Hunts of closure tests: faults that outlast a timeout, and connections that break.

use std::panic::catch_unwind;
use std::time::Duration;

use squall_tokio::net::{TcpListener, TcpStream};
use squall_tokio::sim::{self, Test};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::time::{sleep, timeout};

const TIMEOUT: Duration = Duration::from_secs(5);

async fn echo() -> sim::Result {
    let listener = TcpListener::bind("0.0.0.0:80").await?;
    loop {
        let (mut stream, _) = listener.accept().await?;
        tokio::spawn(async move {
            while let Ok(byte) = stream.read_u8().await {
                _ = stream.write_u8(byte).await;
            }
        });
    }
}

async fn call(stream: &mut TcpStream, byte: u8) -> std::io::Result<u8> {
    stream.write_u8(byte).await?;
    stream.read_u8().await
}

fn calls(goes_on_after_timeout: bool) -> Test {
    Test::new(move |sim| {
        sim.host("server", echo);
        sim.client("client", async move {
            let Ok(mut stream) = TcpStream::connect("server:80").await else { return Ok(()) };
            for id in 0..10 {
                match timeout(TIMEOUT, call(&mut stream, id)).await {
                    Ok(Ok(reply)) => assert_eq!(reply, id, "a late reply"),
                    Err(_) if goes_on_after_timeout => {}
                    _ => break,
                }
            }
            Ok(())
        });
    })
}

#[test]
fn a_fault_outlasts_a_timeout_that_is_longer_than_the_test() {
    calls(false).hunt();
    let failure = catch_unwind(|| calls(true).hunt()).expect_err("the hunt finds the bug");
    assert!(failure.downcast_ref::<String>().is_some_and(|text| text.contains("a late reply")));
}

#[test]
fn a_reset_breaks_one_connection_from_either_side() {
    for (target, from) in [("server", "client"), ("client", "server")] {
        let test = Test::new(|sim| {
            sim.host("server", echo);
            sim.client("client", async {
                let mut stream = TcpStream::connect("server:80").await?;
                assert_eq!(call(&mut stream, 1).await?, 1);
                sleep(TIMEOUT).await;
                let error =
                    timeout(Duration::from_millis(50), call(&mut stream, 2)).await?.expect_err("a reset");
                assert_eq!(error.kind(), std::io::ErrorKind::ConnectionReset);
                assert_eq!(call(&mut TcpStream::connect("server:80").await?, 3).await?, 3);
                Ok(())
            });
        });
        test.set(format!(
            r#"faults=[(when: At("1s"), target: Nodes(["{target}"]), fault: Reset(from: "{from}"))]"#
        ))
        .seeds(3)
        .run();
    }
}
