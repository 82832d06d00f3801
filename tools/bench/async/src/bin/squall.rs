//! The workloads on Squall: whole runs of a scenario, with their fingerprint and metrics.

use std::io;
use std::sync::LazyLock;

use async_bench::{HEAD_START, LATENCY, PORT, Payload, Workload, echo, exchange, measure};
use scenarios::format::schema::registry;
use scenarios::format::validated::ValidScenario;
use scenarios::runner::RunOptions;
use serde::{Deserialize, Serialize};
use squall_tokio::net::{TcpListener, TcpStream};
use squall_tokio::{Node, Service, Tokio};
use tokio::time::sleep;

static WORKLOAD: LazyLock<Workload> = LazyLock::new(Workload::chosen);

#[derive(Clone, Debug, Serialize, Deserialize)]
struct Echo {}

impl Service for Echo {
    const NAME: &'static str = "Echo";
    type Message = Payload;
    type Response = Payload;

    async fn run(self, node: Node<Echo>) -> squall_tokio::Result {
        let server = node.peers()[0];
        if node.me() != server {
            sleep(HEAD_START).await;
        }
        match (node.me() == server, WORKLOAD.is_stream) {
            (true, true) => {
                let listener = TcpListener::bind(format!("0.0.0.0:{PORT}")).await?;
                loop {
                    tokio::spawn(echo(listener.accept().await?.0));
                }
            }
            (true, false) => loop {
                let (payload, responder) = node.recv().await;
                responder.respond(payload);
            },
            (false, true) => {
                Ok(WORKLOAD.ask(TcpStream::connect(format!("n0:{PORT}")).await?, exchange, sleep).await?)
            }
            (false, false) => {
                let call = |node: Node<Echo>, payload| async move {
                    let echo = node.call(server, payload).await.map_err(io::Error::other)?;
                    Ok((node, echo))
                };
                Ok(WORKLOAD.ask(node, call, sleep).await?)
            }
        }
    }
}

fn main() {
    registry::add::<Tokio<Echo>>();
    let text = format!(
        r#"(model: Echo(), cluster: (nodes: {}), network: (link: (latency: Fixed("{LATENCY:?}"))),
            run: (duration: "{:?}", drain: "0s"))"#,
        WORKLOAD.clients + 1,
        WORKLOAD.duration,
    );
    let scenario = ValidScenario::parse("echo", &text, &[]).unwrap_or_else(|error| panic!("{error}"));
    measure(|seed| drop(scenarios::runner::run(&scenario, seed, &RunOptions::default())));
}
