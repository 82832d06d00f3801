//! Runs the service under simulation. Node n0 is the server. Every node turns its clients' operations into HTTP.

mod service;

use std::time::Duration;

use axum::body::{Body, to_bytes};
use axum::http::{Request, StatusCode};
use hyper_util::client::legacy::Client;
use hyper_util::rt::TokioExecutor;
use serde::{Deserialize, Serialize};
use squall::prelude::{Call, Operation, Reply, Value};
use squall_tokio::net::{Connector, TcpListener};
use squall_tokio::{Node, Service};

/// The settings in a scenario file.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Notes {
    /// Deliberate bug: readers see a note before it is durable.
    #[serde(default)]
    pub publishes_early: bool,
}

impl Service for Notes {
    const NAME: &'static str = "Notes";
    type Message = ();
    type Response = ();

    async fn run(self, node: Node<Notes>) -> squall_tokio::Result {
        let client = Client::builder(TokioExecutor::new()).build(Connector);
        node.serve_clients(move |request| {
            let reply =
                tokio::time::timeout(Duration::from_secs(1), execute(client.clone(), request.operation));
            // After a timeout or a broken connection, the operation may or may not have taken effect.
            async move { reply.await.ok().flatten().unwrap_or(Reply::Reset) }
        });
        if node.me().index() == 0 {
            let router = service::router(self.publishes_early).await?;
            axum::serve(TcpListener::bind("0.0.0.0:8080").await?, router).await?;
        }
        Ok(())
    }
}

async fn execute(client: Client<Connector, Body>, Operation { key, call }: Operation) -> Option<Reply> {
    let uri = format!("http://n0:8080/notes/{}", key.unwrap_or_default());
    let request = match &call {
        Call::Read => Request::get(uri).body(Body::empty()),
        Call::Write(value) => Request::put(uri).body(value.to_string().into()),
        _ => return Some(Reply::Rejected),
    };
    let response = match client.request(request.ok()?).await {
        Err(error) if error.is_connect() => return Some(Reply::Rejected),
        response => response.ok()?,
    };
    match (response.status(), call) {
        (StatusCode::NOT_FOUND, Call::Read) => Some(Reply::value(Value::Nil)),
        (StatusCode::OK, Call::Read) => {
            let body = to_bytes(Body::new(response.into_body()), 100).await.ok()?;
            Some(Reply::value(Value::Int(String::from_utf8_lossy(&body).parse().ok()?)))
        }
        (StatusCode::OK, _) => Some(Reply::done()),
        _ => None,
    }
}
