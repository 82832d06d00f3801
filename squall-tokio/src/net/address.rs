//! The forms of an address, and the names of hosts.
//!
//! An address is any value that displays as `host:port`, or one of tokio's tuples. One trait cannot cover both, because the
//! standard library might implement `Display` for tuples. So [`Address`] has a parameter, which the compiler infers.

use std::fmt::Display;
use std::io::{self, ErrorKind};
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr, SocketAddrV4, SocketAddrV6};

use crate::runtime::process::Process;

/// The types of tokio's trait of this name, for generic code. Functions also take any value that displays as `host:port`.
pub trait ToSocketAddrs: Address<Self::Form> + for<'a> Implies<&'a Self, Same: Address<Self::Form>> {
    #[doc(hidden)]
    type Form;
}

/// A value that displays as `host:port`, or one of tokio's tuples. The compiler infers `Form`.
pub trait Address<Form> {
    #[doc(hidden)]
    fn resolve(&self) -> io::Result<Vec<SocketAddr>>;
}

pub struct Text;
pub struct Parts;

/// Lets a trait state a bound on another type than `Self`.
pub trait Implies<T>: Names<T, Same = T> {}
impl<S: ?Sized, T> Implies<T> for S {}

pub trait Names<T> {
    type Same;
}
impl<S: ?Sized, T> Names<T> for S {
    type Same = T;
}

/// Returns the addresses of a host such as `n0:80`.
pub async fn lookup_host<Form>(host: impl Address<Form>) -> io::Result<impl Iterator<Item = SocketAddr>> {
    host.resolve().map(Vec::into_iter)
}

/// Returns the first success of `attempt` on the addresses, or the last error.
pub(super) async fn try_each<T, F: Future<Output = io::Result<T>>>(
    addresses: Vec<SocketAddr>,
    attempt: impl Fn(SocketAddr) -> F,
) -> io::Result<T> {
    let mut error = None;
    for address in addresses {
        match attempt(address).await {
            Ok(result) => return Ok(result),
            Err(last) => error = Some(last),
        }
    }
    Err(error.unwrap_or_else(|| io::Error::new(ErrorKind::InvalidInput, "could not resolve to any address")))
}

pub(super) fn to_v4(address: SocketAddr) -> io::Result<SocketAddrV4> {
    let ip = match address.ip().to_canonical() {
        IpAddr::V4(ip) => ip,
        IpAddr::V6(Ipv6Addr::LOCALHOST) => Ipv4Addr::LOCALHOST,
        IpAddr::V6(Ipv6Addr::UNSPECIFIED) => Ipv4Addr::UNSPECIFIED,
        IpAddr::V6(ip) => {
            return Err(io::Error::other(format!("{ip} is an IPv6 address, and nodes have only IPv4")));
        }
    };
    Ok(SocketAddrV4::new(ip, address.port()))
}

fn resolve(host: &str, port: u16) -> io::Result<Vec<SocketAddr>> {
    let ip = match host.parse() {
        Ok(ip) => ip,
        Err(_) if host == "localhost" => Ipv4Addr::LOCALHOST.into(),
        Err(_) => {
            let directory = &Process::current().directory;
            directory.address(directory.find(host).map_err(io::Error::other)?).into()
        }
    };
    Ok(vec![SocketAddr::new(ip, port)])
}

impl<T: Display + ?Sized> Address<Text> for T {
    fn resolve(&self) -> io::Result<Vec<SocketAddr>> {
        let text = self.to_string();
        if let Ok(address) = text.parse() {
            return Ok(vec![address]);
        }
        let parts = text.rsplit_once(':').and_then(|(host, port)| Some((host, port.parse().ok()?)));
        let (host, port) = parts
            .ok_or_else(|| io::Error::new(ErrorKind::InvalidInput, format!("{text:?} is not `host:port`")))?;
        resolve(host, port)
    }
}

impl<Host: Display> Address<Parts> for (Host, u16) {
    fn resolve(&self) -> io::Result<Vec<SocketAddr>> {
        resolve(&self.0.to_string(), self.1)
    }
}

impl Address<Parts> for [SocketAddr] {
    fn resolve(&self) -> io::Result<Vec<SocketAddr>> {
        Ok(self.to_vec())
    }
}

impl<T: Address<Parts> + ?Sized> Address<Parts> for &T {
    fn resolve(&self) -> io::Result<Vec<SocketAddr>> {
        T::resolve(self)
    }
}

macro_rules! forms {
    ($form:ty: $($type:ty),+) => {$(
        impl ToSocketAddrs for $type {
            type Form = $form;
        }
        impl ToSocketAddrs for &$type {
            type Form = $form;
        }
    )+};
}

forms!(Text: &str, String, SocketAddr, SocketAddrV4, SocketAddrV6);
forms!(Parts: (&str, u16), (String, u16), (IpAddr, u16), (Ipv4Addr, u16), (Ipv6Addr, u16), &[SocketAddr]);
