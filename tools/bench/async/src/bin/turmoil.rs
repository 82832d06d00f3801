//! The workloads on turmoil, with its default tick of 1 ms. Messages are UDP datagrams.

use async_bench::{HEAD_START, LATENCY, PORT, Payload, Workload, echo, exchange, measure};
use tokio::time::sleep;
use turmoil::net::{TcpListener, TcpStream, UdpSocket};

async fn server(workload: Workload) -> turmoil::Result {
    if workload.is_stream {
        let listener = TcpListener::bind(("0.0.0.0", PORT)).await?;
        loop {
            tokio::spawn(echo(listener.accept().await?.0));
        }
    }
    let (socket, mut payload) = (UdpSocket::bind(("0.0.0.0", PORT)).await?, [0; 64]);
    loop {
        let (_, from) = socket.recv_from(&mut payload).await?;
        socket.send_to(&payload, from).await?;
    }
}

async fn client(workload: Workload) -> turmoil::Result {
    sleep(HEAD_START).await;
    let server = (turmoil::lookup("server"), PORT);
    if workload.is_stream {
        return Ok(workload.ask(TcpStream::connect(server).await?, exchange, sleep).await?);
    }
    let call = |socket: UdpSocket, mut payload: Payload| async move {
        socket.send_to(&payload, server).await?;
        socket.recv_from(&mut payload).await?;
        Ok((socket, payload))
    };
    Ok(workload.ask(UdpSocket::bind(("0.0.0.0", PORT)).await?, call, sleep).await?)
}

fn main() {
    let workload = Workload::chosen();
    measure(|seed| {
        let mut builder = turmoil::Builder::new();
        builder.min_message_latency(LATENCY).max_message_latency(LATENCY).rng_seed(seed);
        let mut sim = builder.simulation_duration(2 * workload.duration).build();
        sim.host("server", move || server(workload));
        (0..workload.clients).for_each(|number| sim.client(format!("client{number}"), client(workload)));
        while sim.elapsed() < workload.duration {
            sim.step().expect("no host fails");
        }
    });
}
