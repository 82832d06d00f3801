//! Hunts of closure tests: faults that outlast a timeout, connections that break, and crashes at syncs.

use std::panic::catch_unwind;
use std::time::Duration;

use squall_tokio::fs::{self, File, OpenOptions};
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

/// Appends records, and does not start with more than three torn ones.
async fn journal() -> sim::Result {
    const RECORD: [u8; 2048] = [1; 2048];
    let mut file = OpenOptions::new().create(true).append(true).open("/log").await?;
    File::open("/").await?.sync_all().await?;
    file.set_len(file.metadata().await?.len().next_multiple_of(RECORD.len() as u64)).await?;
    let torn = fs::read("/log").await?.chunks(RECORD.len()).filter(|record| **record != RECORD).count();
    assert!(torn <= 3, "many torn records");
    loop {
        file.write_all(&RECORD).await?;
        file.flush().await?;
        file.sync_data().await?;
        sleep(Duration::from_millis(40)).await;
    }
}

#[test]
fn a_hunt_tears_one_write_after_another_in_the_group_that_permits_it() {
    let test = |torn: &str| {
        let test = Test::new(|sim| {
            sim.host("journal", journal);
            sim.host("other", echo);
            sim.client("client", async {
                sleep(Duration::from_secs(1)).await;
                Ok(())
            });
        });
        test.set(format!(
            r#"faults=[(when: At("50ms"), target: Nodes(["{torn}"]), fault: Crash(Torn), duration: "1ms")]"#
        ))
        .seeds(144)
    };
    test("other").hunt();
    let failure = catch_unwind(|| test("journal").hunt()).expect_err("the hunt finds the bug");
    assert!(failure.downcast_ref::<String>().is_some_and(|text| text.contains("many torn records")));
}
