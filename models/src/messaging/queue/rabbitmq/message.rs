//! Messages and timers of the RabbitMQ preset.

use sim_core::{Context, PayloadItem, Value};

use super::fifo::{ChannelId, Command, Event, Operation};
use crate::consensus::raft;
use crate::kit::embedding::embed;
use crate::messaging::queue;

pub(super) type Ctx<'a> = Context<'a, Message, Timer>;

/// A message between two nodes.
#[derive(Clone, Debug, PartialEq, Hash)]
pub enum Message {
    /// A message of Raft, of mirrors or of the store.
    Queue(queue::Message),
    Segment(Segment),
    /// The connection with this number is closed.
    Reset(u64),
    /// A broker's planned stop ends its connection with this number to another broker.
    Stopping(u64),
}

/// A part of a connection's stream.
#[derive(Clone, Debug, PartialEq, Hash)]
pub struct Segment {
    /// Number of the connection.
    pub(super) connection: u64,
    /// Incarnation number of the sender.
    pub(super) life: u32,
    /// Number of frames that the sender has received.
    pub(super) received: u64,
    /// Position of the first of `frames` in the stream.
    pub(super) first: u64,
    pub(super) frames: Vec<Frame>,
}

/// An AMQP method, or a message between a channel and a queue on another broker.
#[derive(Clone, Debug, PartialEq, Hash)]
pub(super) enum Frame {
    /// The handshake, and the broker's reply.
    Open,
    Heartbeat,
    /// `basic.publish`, with the number by which the broker confirms it.
    Publish(u64, Value),
    Confirm(u64, Confirmation),
    Consume,
    /// `basic.deliver`, with the message's id.
    Deliver(u64, Value),
    /// `basic.ack` if true, and otherwise `basic.nack` with `requeue`.
    Settle(u64, bool),
    /// The broker has cancelled the consumer or closed its channel.
    Cancel,
    Command(Command),
    Event(ChannelId, Event),
}

/// A broker's reply to a published message.
#[derive(Clone, Copy, Debug, PartialEq, Hash)]
pub(super) enum Confirmation {
    Ack,
    /// The queue went down, with or without the message.
    Nack,
    /// `basic.return`: the message reached no queue.
    Returned,
}

/// A timer of a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Timer {
    /// A timer of Raft, of a worker or of the store.
    Queue(queue::Timer),
    /// The periodic check of connections.
    Tick,
    /// The failure detector of a quorum queue looks at the leader.
    Poll,
    Election,
    /// A client tries its next address.
    Connect,
    Resubscribe,
    /// A consumer returns a failed delivery after its backoff.
    Requeue(queue::message::Delivery),
}

impl From<raft::message::Message> for Message {
    fn from(message: raft::message::Message) -> Message {
        Message::Queue(message.into())
    }
}

impl From<raft::message::Timer> for Timer {
    fn from(timer: raft::message::Timer) -> Timer {
        Timer::Queue(timer.into())
    }
}

impl Message {
    /// Names of the message kinds, excluding Raft's.
    pub(super) const KINDS: &'static [&'static str] = &[
        "open",
        "keepalive",
        "publish",
        "confirm",
        "consume",
        "deliver",
        "settle",
        "cancel",
        "command",
        "applied",
        "closed",
        "stopping",
        "write",
        "written",
        "tick",
        "join",
        "welcome",
        "copy",
        "copied",
    ];

    pub(super) fn kind(&self) -> &'static str {
        match self {
            Message::Queue(message) => message.kind(),
            Message::Reset(_) => "closed",
            Message::Stopping(_) => "stopping",
            Message::Segment(segment) => match segment.frames.first() {
                None | Some(Frame::Heartbeat) => "keepalive",
                Some(Frame::Open) => "open",
                Some(Frame::Publish(..)) => "publish",
                Some(Frame::Confirm(..)) => "confirm",
                Some(Frame::Consume) => "consume",
                Some(Frame::Deliver(..) | Frame::Event(_, Event::Deliver(..))) => "deliver",
                Some(Frame::Settle(..)) => "settle",
                Some(Frame::Cancel | Frame::Event(_, Event::Dropped)) => "cancel",
                Some(Frame::Command(_)) => "command",
                Some(Frame::Event(_, Event::Applied(_))) => "applied",
            },
        }
    }

    /// Returns the message's size on the wire.
    pub(super) fn bytes(&self) -> u32 {
        match self {
            Message::Queue(message) => message.bytes(),
            Message::Segment(segment) => u32::try_from(40 + 64 * segment.frames.len()).unwrap_or(u32::MAX),
            Message::Reset(_) | Message::Stopping(_) => 40,
        }
    }

    /// Calls `emit` with each client value in this message.
    pub(super) fn carries(&self, emit: &mut dyn FnMut(PayloadItem<'_>)) {
        match self {
            Message::Queue(queue::Message::Raft(message)) => message.carries(&mut |carried| {
                if let PayloadItem::Value(record) = carried
                    && let Some(Command { operation: Operation::Enqueue(task), .. }) = Command::decode(record)
                {
                    emit(PayloadItem::Value(&task.value));
                }
            }),
            Message::Queue(message) => message.carries(emit),
            Message::Segment(segment) => segment.frames.iter().for_each(|frame| match frame {
                Frame::Publish(_, value)
                | Frame::Deliver(_, value)
                | Frame::Event(_, Event::Deliver(_, value)) => {
                    emit(PayloadItem::Value(value));
                }
                Frame::Command(Command { operation: Operation::Enqueue(task), .. }) => {
                    emit(PayloadItem::Value(&task.value));
                }
                _ => {}
            }),
            Message::Reset(_) | Message::Stopping(_) => {}
        }
    }
}

/// The context of a part of `TaskQueue` that a node embeds.
pub(super) type QueueCtx<'a> = Context<'a, queue::Message, queue::Timer>;

/// Runs a handler of an embedded part of `TaskQueue`, and passes on its effects.
pub(super) fn host<R>(ctx: &mut Ctx<'_>, handler: impl FnOnce(&mut QueueCtx<'_>) -> R) -> R {
    embed(ctx, (Message::Queue, Timer::Queue), handler)
}
