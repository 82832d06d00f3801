//! Hosts whose names are addresses.

use std::io::ErrorKind;
use std::time::Duration;

use squall_tokio::net::{TcpListener, TcpStream};
use squall_tokio::sim::{self, Test};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::time::timeout;

use crate::sim::report;

/// Answers each connection with the name of its host and the address of its client.
async fn introduce(name: &str) -> sim::Result {
    let listener = TcpListener::bind((name, 80)).await?;
    loop {
        let (mut stream, from) = listener.accept().await?;
        stream.write_all(format!("{name} {}", from.ip()).as_bytes()).await?;
    }
}

async fn ask(host: &str) -> std::io::Result<String> {
    let mut reply = String::new();
    TcpStream::connect((host, 80)).await?.read_to_string(&mut reply).await?;
    Ok(reply)
}

#[test]
fn a_host_has_the_address_in_its_name_and_no_other_host_does() {
    const HOSTS: [(&str, &str); 6] = [
        ("10.0.0.2", "10.0.0.2"),
        ("10.0.0.1", "10.0.0.1"),
        ("kept", "10.0.0.3"),
        ("moved", "10.0.0.9"),
        ("10.0.0.4", "10.0.0.4"),
        ("10.0.0.8", "10.0.0.8"),
    ];
    let test = Test::new(|sim| {
        HOSTS.into_iter().for_each(|(name, _)| sim.host(name, move || introduce(name)));
        sim.client("9.9.9.9", async {
            for (name, address) in HOSTS {
                assert_eq!(sim::lookup(name).to_string(), address);
                assert_eq!(ask(address).await?, format!("{name} 9.9.9.9"));
            }
            Ok(())
        });
    });
    test.seeds(2).run();
}

#[test]
fn faults_reach_a_host_with_its_own_address() {
    const HOST: &str = "192.168.1.7";
    let test = Test::new(|sim| {
        sim.host(HOST, || introduce(HOST));
        sim.client("client", async {
            sim::partition("client", HOST);
            assert!(timeout(Duration::from_secs(1), ask(HOST)).await.is_err());
            sim::repair("client", HOST);
            sim::hold("client", HOST);
            assert!(timeout(Duration::from_secs(1), ask(HOST)).await.is_err());
            sim::release("client", HOST);
            sim::crash(HOST);
            assert_eq!(ask(HOST).await.unwrap_err().kind(), ErrorKind::ConnectionRefused);
            sim::bounce(HOST);
            assert_eq!(ask(HOST).await?, "192.168.1.7 10.0.0.2");
            Ok(())
        });
    });
    test.seeds(2).run();
}

#[test]
fn an_unusable_address_is_rejected_with_its_reason() {
    let cases = [
        ("127.0.0.1", "is a loopback address"),
        ("0.0.0.0", "is the unspecified address"),
        ("224.0.0.1", "is a multicast address"),
        ("255.255.255.255", "is the broadcast address"),
        ("fe80::1", "is an IPv6 address"),
        ("::ffff:10.0.0.5", "are the same address"),
        ("10.0.0.5", "two nodes are called"),
    ];
    for (name, reason) in cases {
        let test = Test::new(move |sim| {
            sim.host(name, || async { Ok(()) });
            sim.client("10.0.0.5", async { Ok(()) });
        });
        let report = report(|| test.run());
        assert!(report.contains(name) && report.contains(reason), "{report}");
    }
}
