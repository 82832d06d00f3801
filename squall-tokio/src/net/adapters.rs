//! Lets axum, hyper and tonic use the simulated sockets.

#[cfg(feature = "hyper")]
pub use for_hyper::Connector;

#[cfg(feature = "axum")]
mod for_axum {
    use std::io;
    use std::net::SocketAddr;

    use crate::net::{TcpListener, TcpStream};

    impl axum::serve::Listener for TcpListener {
        type Io = TcpStream;
        type Addr = SocketAddr;

        async fn accept(&mut self) -> (TcpStream, SocketAddr) {
            TcpListener::accept(self).await.expect("a simulated listener does not fail")
        }

        fn local_addr(&self) -> io::Result<SocketAddr> {
            TcpListener::local_addr(self)
        }
    }
}

#[cfg(feature = "hyper")]
mod for_hyper {
    use std::io;
    use std::pin::Pin;
    use std::task::{Context, Poll};

    use http::Uri;
    use hyper_util::client::legacy::connect::{Connected, Connection};
    use hyper_util::rt::TokioIo;

    use crate::net::TcpStream;

    /// Connects hyper's `Client` or tonic's `Endpoint` to the host and port of a URI.
    #[derive(Clone, Copy, Debug, Default)]
    pub struct Connector;

    impl tower_service::Service<Uri> for Connector {
        type Response = TokioIo<TcpStream>;
        type Error = io::Error;
        type Future = Pin<Box<dyn Future<Output = io::Result<TokioIo<TcpStream>>> + Send>>;

        fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<io::Result<()>> {
            Poll::Ready(Ok(()))
        }

        fn call(&mut self, uri: Uri) -> Self::Future {
            let port = uri.port_u16().unwrap_or(if uri.scheme_str() == Some("https") { 443 } else { 80 });
            let address = format!("{}:{port}", uri.host().unwrap_or_default());
            Box::pin(async move { TcpStream::connect(address).await.map(TokioIo::new) })
        }
    }

    impl Connection for TcpStream {
        fn connected(&self) -> Connected {
            Connected::new()
        }
    }
}

#[cfg(feature = "tonic")]
mod for_tonic {
    use std::io;
    use std::pin::Pin;
    use std::task::{Context, Poll};

    use tonic::transport::server::{Connected, TcpConnectInfo};

    use crate::net::{TcpListener, TcpStream};

    /// For tonic's `serve_with_incoming`.
    impl futures_core::Stream for TcpListener {
        type Item = io::Result<TcpStream>;

        fn poll_next(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Option<Self::Item>> {
            self.poll_accept(context).map(|accepted| Some(accepted.map(|(stream, _)| stream)))
        }
    }

    impl Connected for TcpStream {
        type ConnectInfo = TcpConnectInfo;

        fn connect_info(&self) -> TcpConnectInfo {
            TcpConnectInfo { local_addr: self.local_addr().ok(), remote_addr: self.peer_addr().ok() }
        }
    }
}
