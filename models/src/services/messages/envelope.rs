//! Messages between the guests of a broker model, as they cross the links of the graph.

use std::any::Any;
use std::fmt::{self, Debug, Formatter};
use std::hash::{Hash, Hasher};

use sim_core::records::debug_format::humanize;
use sim_core::{Node, PayloadItem, Reply, Value};

use super::{HEADER_BYTES, Message};

/// A message from one node of a broker model to another.
#[derive(Clone, PartialEq, Hash)]
pub struct Envelope {
    /// The topic's index in `Plan::parts`.
    pub(in crate::services) topic: u16,
    /// The IDs of sender and receiver in the model's cluster.
    pub(in crate::services) from: u32,
    pub(in crate::services) to: u32,
    pub(in crate::services) content: Content,
}

#[derive(Clone, PartialEq, Hash)]
pub(in crate::services) enum Content {
    Protocol(Protocol),
    /// A broker's reply to the publication of the message with this number.
    Reply(u32, Reply),
    /// The reset of a connection by a process that has ended on a running machine.
    Reset,
}

/// A message of any model.
pub(in crate::services) struct Protocol(Box<dyn AnyMessage>);

impl Protocol {
    pub(in crate::services) fn new<N: Node<Message: PartialEq + Send + Sync> + 'static>(
        message: N::Message,
    ) -> Protocol {
        Protocol(Box::new(MessageOf::<N>(message)))
    }

    /// Returns the message if it belongs to the node type `N`.
    pub(in crate::services) fn into_message<N: Node + 'static>(self) -> Option<N::Message> {
        let any: Box<dyn Any> = self.0;
        any.downcast::<MessageOf<N>>().ok().map(|message| message.0)
    }
}

struct MessageOf<N: Node>(N::Message);

trait AnyMessage: Any + Send + Sync {
    fn copy(&self) -> Protocol;
    fn equals(&self, other: &dyn Any) -> bool;
    fn add_to(&self, hasher: &mut dyn Hasher);
    fn debug(&self) -> &dyn Debug;
    fn kind(&self) -> &'static str;
    fn bytes(&self) -> u32;
    fn refusal(&self) -> Option<Protocol>;
    fn carries(&self, emit: &mut dyn FnMut(PayloadItem<'_>));
}

impl<N: Node<Message: PartialEq + Send + Sync> + 'static> AnyMessage for MessageOf<N> {
    fn copy(&self) -> Protocol {
        Protocol::new::<N>(self.0.clone())
    }

    fn equals(&self, other: &dyn Any) -> bool {
        other.downcast_ref::<Self>().is_some_and(|other| self.0 == other.0)
    }

    fn add_to(&self, mut hasher: &mut dyn Hasher) {
        self.0.hash(&mut hasher);
    }

    fn debug(&self) -> &dyn Debug {
        &self.0
    }

    fn kind(&self) -> &'static str {
        N::message_kind(&self.0)
    }

    fn bytes(&self) -> u32 {
        N::message_bytes(&self.0)
    }

    fn refusal(&self) -> Option<Protocol> {
        N::refusal(&self.0).map(Protocol::new::<N>)
    }

    fn carries(&self, emit: &mut dyn FnMut(PayloadItem<'_>)) {
        N::carries(&self.0, emit);
    }
}

impl Clone for Protocol {
    fn clone(&self) -> Protocol {
        self.0.copy()
    }
}

impl PartialEq for Protocol {
    fn eq(&self, other: &Protocol) -> bool {
        self.0.equals(&*other.0)
    }
}

impl Hash for Protocol {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.0.add_to(state);
    }
}

impl Envelope {
    pub(in crate::services) fn into_message(self) -> Message {
        Message::Broker(Box::new(self))
    }

    /// Returns the reply that the sender receives if the receiver's process is down.
    pub(in crate::services) fn refused(&self) -> Option<Message> {
        let Content::Protocol(message) = &self.content else { return None };
        let content = Content::Protocol(message.0.refusal()?);
        Some(Envelope { topic: self.topic, from: self.to, to: self.from, content }.into_message())
    }

    /// Returns the numbers of the topic's messages that this one carries. A delivery is a list that begins with its number.
    pub(in crate::services) fn numbers(&self) -> Vec<i64> {
        let mut numbers = Vec::new();
        if let Content::Protocol(message) = &self.content {
            message.0.carries(&mut |item| match item {
                PayloadItem::Value(Value::List(items)) => {
                    numbers.extend(items.first().and_then(Value::as_int))
                }
                PayloadItem::Value(value) => numbers.extend(value.as_int()),
                _ => {}
            });
        }
        numbers
    }

    /// Emits the log positions in the message. Its values are the topic's own numbers, not the IDs of requests.
    pub(in crate::services) fn carries(&self, emit: &mut dyn FnMut(PayloadItem<'_>)) {
        if let Content::Protocol(message) = &self.content {
            message.0.carries(&mut |item| {
                if !matches!(item, PayloadItem::Value(_)) {
                    emit(item);
                }
            });
        }
    }

    pub(in crate::services) fn bytes(&self) -> u32 {
        if let Content::Protocol(message) = &self.content { message.0.bytes() } else { HEADER_BYTES }
    }

    pub(in crate::services) fn kind(&self) -> &'static str {
        match &self.content {
            Content::Protocol(message) => message.0.kind(),
            Content::Reply(..) => "return",
            Content::Reset => "closed",
        }
    }
}

impl Debug for Envelope {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        match &self.content {
            Content::Protocol(message) => message.0.debug().fmt(f),
            Content::Reply(number, reply) => write!(f, "message {number}: {}", humanize(reply)),
            Content::Reset => f.write_str("connection reset"),
        }
    }
}
