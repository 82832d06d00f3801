//! The workloads on madsim, which replaces tokio's runtime. Messages are those of its `Endpoint`.

use std::io;
use std::net::SocketAddr;
use std::time::Duration;

use async_bench::{HEAD_START, LATENCY, PORT, Payload, Workload, echo, exchange, measure};
use madsim::net::{Endpoint, TcpListener, TcpStream};
use madsim::runtime::Runtime;
use madsim::time::sleep;

fn address(node: u32) -> SocketAddr {
    SocketAddr::from(([10, 0, 0, node as u8 + 1], PORT))
}

async fn server(workload: Workload) -> io::Result<()> {
    if workload.is_stream {
        let listener = TcpListener::bind(address(0)).await?;
        loop {
            madsim::task::spawn(echo(listener.accept().await?.0));
        }
    }
    let (endpoint, mut payload) = (Endpoint::bind(address(0)).await?, [0; 64]);
    loop {
        let (_, from) = endpoint.recv_from(1, &mut payload).await?;
        endpoint.send_to(from, 1, &payload).await?;
    }
}

async fn client(workload: Workload, node: u32) -> io::Result<()> {
    sleep(HEAD_START).await;
    if workload.is_stream {
        return workload.ask(TcpStream::connect(address(0)).await?, exchange, sleep).await;
    }
    let call = |endpoint: Endpoint, mut payload: Payload| async move {
        endpoint.send_to(address(0), 1, &payload).await?;
        endpoint.recv_from(1, &mut payload).await?;
        Ok((endpoint, payload))
    };
    workload.ask(Endpoint::bind(address(node)).await?, call, sleep).await
}

fn main() {
    let workload = Workload::chosen();
    measure(|seed| {
        let mut config = madsim::Config::default();
        config.net.send_latency = LATENCY..LATENCY + Duration::from_nanos(1);
        let runtime = Runtime::with_seed_and_config(seed, config);
        let node = |number| runtime.create_node().ip(address(number).ip()).build();
        node(0).spawn(server(workload));
        (1..=workload.clients).for_each(|number| drop(node(number).spawn(client(workload, number))));
        runtime.block_on(async { sleep(workload.duration).await });
    });
}
