//! Messages between brokers, workers and the store; timers.

use std::fmt;
use std::sync::Arc;

use sim_core::carried::Carried;
use sim_core::lists::CollectVec as _;
use sim_core::peer::Peer;
use sim_core::sorted::SortedMap;
use sim_core::value::Value;

use super::task::{Change, Tasks};
use crate::raft;

/// Leader and mirrors of a queue.
#[derive(Clone, PartialEq, Hash)]
pub struct View {
    /// Number of the leader's term, from 1 up.
    pub epoch: u64,
    /// The leader.
    pub leader: Peer,
    /// The mirrors, each with its life.
    pub mirrors: SortedMap<Peer, u32>,
    /// Number of the oldest task.
    pub oldest: u64,
}

/// How fit a broker is to lead, the fittest last.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Standing {
    /// It must not lead.
    Unfit,
    /// It restarted as a mirror.
    Restarted,
    /// It led, and restarted.
    Returned,
    /// A mirror that lacks tasks.
    Partial,
    /// A mirror with all tasks.
    Whole,
    /// It leads.
    Leads,
}

/// A delivery: number of the task, and number of the delivery, which no other has.
pub type Delivery = (u64, u64);

/// Messages of a task queue.
#[derive(Clone, PartialEq, Hash)]
pub enum Message {
    /// Between the brokers of a quorum queue.
    Raft(raft::message::Message),
    /// A worker consumes, and says what it has. It repeats this at intervals.
    Consume {
        /// Life of the worker, from 1 up.
        life: u32,
        /// Deliveries without an end.
        held: Vec<Delivery>,
        /// Deliveries with an end that the broker has not confirmed, and whether they ended well.
        ended: Vec<(Delivery, bool)>,
    },
    /// A broker has heard of the end of these deliveries.
    Heard(Vec<Delivery>),
    /// A broker does not lead the queue. It names the leader, if it knows one.
    Elsewhere(Option<Peer>),
    /// A task for a worker.
    Deliver {
        /// The delivery.
        delivery: Delivery,
        /// Content of the task.
        value: Value,
    },
    /// A process has ended, and its machine closes its connections.
    Closed {
        /// Life of the process.
        life: u32,
    },
    /// A worker writes a result to the store.
    Write {
        /// Life of the worker.
        life: u32,
        /// The delivery.
        delivery: Delivery,
        /// Content of the task.
        value: Value,
    },
    /// The answer of the store: whether the result is there.
    Written {
        /// The delivery.
        delivery: Delivery,
        /// False if the store rejected it.
        taken: bool,
    },
    /// A broker of a classic queue is up.
    Tick {
        /// Its life.
        life: u32,
        /// Leader and mirrors, as it knows them.
        view: Arc<View>,
        /// Whether it leads, or how fit it is to lead.
        standing: Standing,
    },
    /// A broker wants to be a mirror.
    Join {
        /// Its life.
        life: u32,
        /// Whether it is to have all tasks, because it was a mirror of the leader before.
        whole: bool,
    },
    /// The leader takes in a mirror.
    Welcome {
        /// Epoch of the leader.
        epoch: u64,
        /// Number of the latest change that the mirror needs no more.
        number: u64,
        /// The tasks that it begins with.
        tasks: Arc<Tasks>,
    },
    /// Changes for a mirror.
    Copy {
        /// Epoch of the leader.
        epoch: u64,
        /// Number of the first change.
        number: u64,
        /// The changes.
        changes: Vec<Change>,
    },
    /// A mirror has all changes up to this number.
    Copied {
        /// Epoch of the leader.
        epoch: u64,
        /// The number.
        number: u64,
    },
}

/// Timers of a task queue.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Timer {
    /// Of the server of a quorum queue.
    Raft(raft::message::Timer),
    /// A broker shows hidden tasks again.
    Due,
    /// A broker looks after its queue.
    Tick,
    /// A worker reports to its broker.
    Report,
    /// A worker has carried out the task of this delivery.
    Work(Delivery),
    /// The store has not answered a worker about this delivery.
    Silence(Delivery),
    /// The store has written the result of this number.
    Store(u64),
}

impl From<raft::message::Message> for Message {
    fn from(message: raft::message::Message) -> Message {
        Message::Raft(message)
    }
}

impl From<raft::message::Timer> for Timer {
    fn from(timer: raft::message::Timer) -> Timer {
        Timer::Raft(timer)
    }
}

impl Message {
    /// Names of the kinds beside those of Raft.
    pub(super) const KINDS: &'static [&'static str] = &[
        "consume",
        "heard",
        "elsewhere",
        "deliver",
        "closed",
        "write",
        "written",
        "tick",
        "join",
        "welcome",
        "copy",
        "copied",
    ];

    /// The name of its kind.
    #[must_use]
    pub fn kind(&self) -> &'static str {
        match self {
            Message::Raft(message) => message.kind(),
            Message::Consume { .. } => "consume",
            Message::Heard(_) => "heard",
            Message::Elsewhere(_) => "elsewhere",
            Message::Deliver { .. } => "deliver",
            Message::Closed { .. } => "closed",
            Message::Write { .. } => "write",
            Message::Written { .. } => "written",
            Message::Tick { .. } => "tick",
            Message::Join { .. } => "join",
            Message::Welcome { .. } => "welcome",
            Message::Copy { .. } => "copy",
            Message::Copied { .. } => "copied",
        }
    }

    /// The values of clients in it.
    pub fn carries(&self, tell: &mut dyn FnMut(Carried<'_>)) {
        match self {
            // Records of the log are changes of the queue.
            Message::Raft(message) => message.carries(&mut |carried| {
                if let Carried::Value(record) = carried
                    && let Some(Change::Enqueue(task)) = Change::decode(record)
                {
                    tell(Carried::Value(&task.value));
                }
            }),
            Message::Deliver { value, .. } | Message::Write { value, .. } => tell(Carried::Value(value)),
            Message::Copy { changes, .. } => {
                for change in changes {
                    if let Change::Enqueue(task) = change {
                        tell(Carried::Value(&task.value));
                    }
                }
            }
            Message::Welcome { tasks, .. } => {
                tasks.all.values().for_each(|task| tell(Carried::Value(&task.value)));
            }
            _ => {}
        }
    }

    /// Its size on the wire.
    #[must_use]
    pub fn bytes(&self) -> u32 {
        let list = |length: usize| u32::try_from(length).unwrap_or(u32::MAX).saturating_mul(32);
        match self {
            Message::Raft(message) => message.bytes(),
            Message::Consume { held, ended, .. } => list(1 + held.len() + ended.len()),
            Message::Heard(deliveries) => list(1 + deliveries.len()),
            Message::Welcome { tasks, .. } => list(1 + tasks.all.len()),
            Message::Copy { changes, .. } => list(1 + changes.len()),
            _ => 64,
        }
    }

    /// What the operating system of a machine answers whose process is down.
    pub(super) fn refusal(&self) -> Option<Message> {
        match self {
            Message::Consume { .. } => Some(Message::Elsewhere(None)),
            _ => None,
        }
    }
}

/// `t3#7`: task and delivery.
fn told((task, number): &Delivery) -> String {
    format!("t{task}#{number}")
}

fn list<'d>(deliveries: impl Iterator<Item = &'d Delivery>) -> String {
    deliveries.map(told).collect_vec().join(" ")
}

impl fmt::Debug for Message {
    /// One line: `deliver t3#7 235`.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Message::Raft(message) => write!(f, "{message:?}"),
            Message::Consume { life, held, ended } => {
                write!(f, "consume in life {life}, has [{}]", list(held.iter()))?;
                ended.iter().try_for_each(|(delivery, well)| {
                    write!(f, ", {} {}", told(delivery), if *well { "done" } else { "failed" })
                })
            }
            Message::Heard(deliveries) => write!(f, "heard of [{}]", list(deliveries.iter())),
            Message::Elsewhere(Some(leader)) => write!(f, "the queue is at {leader}"),
            Message::Elsewhere(None) => f.write_str("the queue is elsewhere"),
            Message::Deliver { delivery, value } => write!(f, "deliver {} {value}", told(delivery)),
            Message::Closed { life } => write!(f, "connection of life {life} closed"),
            Message::Write { delivery, value, .. } => write!(f, "write {} {value}", told(delivery)),
            Message::Written { delivery, taken } => {
                write!(f, "{} {}", if *taken { "written" } else { "rejected" }, told(delivery))
            }
            Message::Tick { view, standing, .. } => write!(f, "tick, {standing:?}, {view:?}"),
            Message::Join { life, .. } => write!(f, "join in life {life}"),
            Message::Welcome { epoch, number, tasks } => {
                write!(f, "welcome in epoch {epoch} after change {number}, with {} tasks", tasks.all.len())
            }
            Message::Copy { epoch, number, changes } => {
                write!(f, "copy {} changes from {number} on, epoch {epoch}", changes.len())
            }
            Message::Copied { epoch, number } => write!(f, "copied up to {number}, epoch {epoch}"),
        }
    }
}

impl fmt::Debug for View {
    /// `epoch 2, n1 leads, mirrors n2`.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mirrors: Vec<String> = self.mirrors.keys().map(Peer::to_string).collect_vec();
        write!(f, "epoch {}, {} leads, mirrors {}", self.epoch, self.leader, mirrors.join(" "))
    }
}
