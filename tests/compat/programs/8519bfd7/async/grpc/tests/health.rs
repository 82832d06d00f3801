//! tonic runs under simulation with two changes: the server's listener, and the client's connector.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use squall_tokio::net::{Connector, TcpListener};
use squall_tokio::{Node, Service, Tokio};
use tonic::transport::{Endpoint, Server};
use tonic_health::pb::HealthCheckRequest;
use tonic_health::pb::health_client::HealthClient;

#[derive(Clone, Debug, Serialize, Deserialize)]
struct Health {}

impl Service for Health {
    const NAME: &'static str = "Health";
    type Message = ();
    type Response = ();

    async fn run(self, node: Node<Health>) -> squall_tokio::Result {
        if node.me().index() == 0 {
            let (_reporter, service) = tonic_health::server::health_reporter();
            let listener = TcpListener::bind("0.0.0.0:50051").await?;
            return Ok(Server::builder().add_service(service).serve_with_incoming(listener).await?);
        }
        let channel = Endpoint::from_static("http://n0:50051").connect_with_connector(Connector).await?;
        let (mut client, mut has_failed) = (HealthClient::new(channel), false);
        loop {
            let is_healthy = client.check(HealthCheckRequest::default()).await.is_ok();
            if is_healthy && has_failed {
                node.mark("reconnected");
            }
            has_failed = !is_healthy;
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
    }
}

#[test]
fn the_client_reconnects() {
    squall::testing::check::<Tokio<Health>>("health.ron", &[], 5);
}
