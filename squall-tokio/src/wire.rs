//! The messages between hosts: TCP's packets, and the service's own types.

use std::collections::BTreeSet;
use std::fmt::{self, Debug, Write as _};
use std::hash::{Hash, Hasher};
use std::mem::{Discriminant, discriminant};
use std::sync::{Arc, Mutex, PoisonError};

use sim_core::Peer;
use transport::Packet;

use crate::service::Service;
use crate::shared::Shared;

/// The reason why a call has no response. A call that the network loses never ends, so give it a timeout.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, thiserror::Error)]
#[non_exhaustive]
pub enum CallError {
    /// The receiver's process is down. It has not seen the message.
    #[error("connection refused")]
    Refused,
    /// The receiver was killed, or dropped the [`Responder`](crate::Responder). It may have handled the message.
    #[error("connection reset")]
    Reset,
}

pub enum Wire<S: Service> {
    Packet(Packet),
    /// The receiver, and the number of a call.
    Message(Peer, Option<u64>, Parcel<S::Message>),
    Response(u64, Parcel<S::Response>),
    Failure(u64, CallError),
}

/// A value that need be neither `Clone` nor `Hash`. Its copies share it, and the first to arrive delivers it.
pub struct Parcel<T> {
    pub(crate) kind: &'static str,
    value: Arc<Shared<Option<T>>>,
}

/// Finds the names of values from their `Debug` text, once for each variant.
pub(crate) struct Kinds<T>(Vec<(Discriminant<T>, &'static str)>);

impl<T: Debug> Kinds<T> {
    pub(crate) fn new() -> Kinds<T> {
        Kinds(Vec::new())
    }

    /// `unnamed` is the kind of a value whose text begins with no name, such as a number.
    pub(crate) fn wrap(&mut self, value: T, unnamed: &'static str) -> Parcel<T> {
        let known =
            self.0.iter().find(|(variant, _)| *variant == discriminant(&value)).map(|(_, kind)| *kind);
        let kind = known.unwrap_or_else(|| {
            let mut word = FirstWord(String::new());
            let _ = write!(word, "{value:?}");
            let kind = if word.0.starts_with(char::is_uppercase) { intern(&word.0) } else { unnamed };
            self.0.push((discriminant(&value), kind));
            kind
        });
        Parcel { kind, value: Arc::new(Shared::new(Some(value))) }
    }
}

/// Keeps the identifier at the start of a text, and then stops the formatting.
struct FirstWord(String);

impl fmt::Write for FirstWord {
    fn write_str(&mut self, text: &str) -> fmt::Result {
        let end = text.find(|c: char| !c.is_alphanumeric() && c != '_');
        self.0.push_str(&text[..end.unwrap_or(text.len())]);
        end.map_or(Ok(()), |_| Err(fmt::Error))
    }
}

fn intern(name: &str) -> &'static str {
    static NAMES: Mutex<BTreeSet<&str>> = Mutex::new(BTreeSet::new());
    let mut names = NAMES.lock().unwrap_or_else(PoisonError::into_inner);
    names.get(name).copied().unwrap_or_else(|| {
        let name = &*String::leak(name.into());
        names.insert(name);
        name
    })
}

impl<T> Parcel<T> {
    pub(crate) fn take(self) -> Option<T> {
        Arc::try_unwrap(self.value).map_or_else(|shared| shared.lock().take(), Shared::into_inner)
    }
}

impl<T> Clone for Parcel<T> {
    fn clone(&self) -> Parcel<T> {
        Parcel { kind: self.kind, value: self.value.clone() }
    }
}

impl<T: Debug> Debug for Parcel<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.value.lock().as_ref().map_or_else(|| Ok(()), |value| value.fmt(f))
    }
}

impl<S: Service> Wire<S> {
    pub(crate) fn kind(&self) -> &'static str {
        match self {
            Wire::Packet(packet) => packet.kind(),
            Wire::Message(.., parcel) => parcel.kind,
            Wire::Response(_, parcel) => parcel.kind,
            Wire::Failure(_, CallError::Refused) => "refused",
            Wire::Failure(_, CallError::Reset) => "reset",
        }
    }

    pub(crate) fn bytes(&self) -> usize {
        match self {
            Wire::Packet(packet) => packet.wire_bytes(),
            Wire::Message(..) => size_of::<S::Message>(),
            Wire::Response(..) => size_of::<S::Response>(),
            Wire::Failure(..) => size_of::<u64>(),
        }
    }
}

impl<S: Service> Clone for Wire<S> {
    fn clone(&self) -> Wire<S> {
        match self {
            Wire::Packet(packet) => Wire::Packet(packet.clone()),
            Wire::Message(to, call, parcel) => Wire::Message(*to, *call, parcel.clone()),
            Wire::Response(call, parcel) => Wire::Response(*call, parcel.clone()),
            Wire::Failure(call, error) => Wire::Failure(*call, *error),
        }
    }
}

impl<S: Service> Hash for Wire<S> {
    fn hash<H: Hasher>(&self, state: &mut H) {
        match self {
            Wire::Packet(packet) => packet.hash(state),
            Wire::Message(_, call, _) => (call, self.kind()).hash(state),
            Wire::Response(call, _) | Wire::Failure(call, _) => (call, self.kind()).hash(state),
        }
    }
}

impl<S: Service> Debug for Wire<S> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Wire::Packet(packet) => packet.fmt(f),
            Wire::Message(.., parcel) => parcel.fmt(f),
            Wire::Response(_, parcel) => parcel.fmt(f),
            Wire::Failure(_, error) => error.fmt(f),
        }
    }
}
