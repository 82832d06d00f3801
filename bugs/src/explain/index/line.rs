//! A line of the trace, with its typed content.

use std::collections::BTreeSet;
use std::fmt;
use std::hash::Hash;
use std::mem::{Discriminant, discriminant};
use std::rc::Rc;

use sim_core::collections::FxIndexMap;
use sim_core::env::network::DropReason;
use sim_core::nodes::Status;
use sim_core::records::ProcessEvent;
use sim_core::{Peer, RoleClass, SimDuration, SyncResult, Time};

/// A node, a client or the engine.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Party {
    pub id: Peer,
    /// The first node of its group. `None` for a client.
    pub group: Option<Peer>,
    pub name: String,
}

pub type Lines<'a> = Vec<&'a Line>;
pub type Parties<'a> = BTreeSet<&'a Party>;
/// The groups of a message's sender and receiver, and its kind.
pub type Hop = (Option<Peer>, Option<Peer>, &'static str);

#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Event {
    Invoke,
    Attempt,
    /// A node handles a request, while its wall clock is ahead by `clock_error_ns`.
    Request {
        attempt: u32,
        clock_error_ns: i64,
    },
    /// If not `is_done`, the node refuses or redirects the request.
    Reply {
        attempt: u32,
        is_done: bool,
    },
    Completed,
    /// A node sends its `number`-th message of this kind to the line's peer.
    Send {
        number: u64,
        bytes: u32,
        is_call: bool,
        is_error: bool,
    },
    /// A node handles a message that has waited for its CPU.
    Message {
        waited: SimDuration,
    },
    /// `None` means that the receiver is down.
    Lost(Option<DropReason>),
    /// A timer without a name may serve all requests of its node.
    Arm {
        after: SimDuration,
        is_named: bool,
    },
    Timer {
        waited: SimDuration,
    },
    /// A node acts on the messages and requests that it has gathered.
    Input,
    Sync,
    Synced(SyncResult),
    Status {
        epoch: u64,
        class: RoleClass,
    },
    Mark,
    Log,
    /// A power loss has taken back a change to a real server's files, whose latest part is from this time.
    LostChange(Time),
    Measure(i64),
    Boot,
    Life(ProcessEvent),
    Other,
}

/// Lines are ordered by their ids.
#[derive(Debug)]
pub struct Line {
    pub id: u64,
    pub at: Time,
    pub event: Event,
    /// The trace's word for the event.
    pub what: &'static str,
    /// The message's kind, the mark, the role or the measure.
    pub name: &'static str,
    pub who: Rc<Party>,
    pub peer: Rc<Party>,
    pub text: Rc<str>,
    /// The index in the history of the operation that this line begins, sends, answers or ends.
    pub operation: Option<u32>,
    /// Whether this line's handler changed the disk. Exact only for a safety failure, since reading a disk is slow.
    pub writes: bool,
    /// Ids count from 1, so no line has the id 0.
    pub(super) cause: u64,
    /// The line that ends a message, attempt, reply, timer or sync, or that acts on a gathered input.
    pub(super) fate: u64,
}

impl fmt::Display for Party {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.name)
    }
}

impl PartialEq for Line {
    fn eq(&self, other: &Line) -> bool {
        self.id == other.id
    }
}

impl PartialOrd for Line {
    fn partial_cmp(&self, other: &Line) -> Option<std::cmp::Ordering> {
        self.id.partial_cmp(&other.id)
    }
}

impl Line {
    /// Returns whether a node sends a message to another node here.
    pub fn is_send(&self) -> bool {
        matches!(self.event, Event::Send { .. }) && self.who != self.peer
    }

    /// Returns whether a node handles a message from another node here.
    pub fn is_arrival(&self) -> bool {
        matches!(self.event, Event::Message { .. }) && self.who != self.peer
    }

    /// Returns whether the model declares that this message expects a reply.
    pub fn is_call(&self) -> bool {
        matches!(self.event, Event::Send { is_call: true, .. })
    }

    pub fn is_request(&self) -> bool {
        matches!(self.event, Event::Request { .. })
    }

    pub fn is_reply(&self) -> bool {
        matches!(self.event, Event::Reply { .. })
    }

    pub fn is_timer(&self) -> bool {
        matches!(self.event, Event::Timer { .. })
    }

    pub fn is_lost(&self) -> bool {
        matches!(self.event, Event::Lost(_))
    }

    /// Returns why a message is lost, or `None` if its receiver is down. A drop by an intervention is a loss like any other.
    pub fn loss_reason(&self) -> Option<Discriminant<DropReason>> {
        let Event::Lost(Some(reason)) = self.event else { return None };
        Some(discriminant(&if reason == DropReason::ByChange { DropReason::Lost } else { reason }))
    }

    /// Returns whether a node begins to act on an input here.
    pub fn is_handler(&self) -> bool {
        matches!(
            self.event,
            Event::Message { .. } | Event::Timer { .. } | Event::Request { .. } | Event::Boot
        )
    }

    pub fn is_mark(&self) -> bool {
        self.event == Event::Mark
    }

    /// Returns whether a process ends here.
    pub fn is_down(&self) -> bool {
        matches!(self.event, Event::Life(ProcessEvent::Crashed | ProcessEvent::Halted))
    }

    pub fn leads(&self) -> bool {
        matches!(self.event, Event::Status { class, .. } if class.leads())
    }

    pub fn campaigns(&self) -> bool {
        matches!(self.event, Event::Status { class, .. } if class.is_in_election())
    }

    pub fn status(&self) -> Option<Status> {
        let Event::Status { epoch, .. } = self.event else { return None };
        Some(Status { role: self.name, epoch })
    }

    pub fn hop(&self) -> Hop {
        (self.who.group, self.peer.group, self.name)
    }

    pub fn link(&self) -> (Peer, Peer) {
        (self.who.id, self.peer.id)
    }
}

/// Returns the parties at which the lines happen.
pub fn actors_of<'a>(lines: &[&'a Line]) -> Parties<'a> {
    lines.iter().map(|line| &*line.who).collect()
}

/// Returns the other parties of the lines: the receiver of a send, and the sender of an arrival or a loss.
pub fn peers_of<'a>(lines: &[&'a Line]) -> Parties<'a> {
    lines.iter().map(|line| &*line.peer).collect()
}

/// Groups lines by a key, in the order in which the keys first occur.
pub fn group_by<'a, K: Hash + Eq>(lines: &[&'a Line], key: &dyn Fn(&'a Line) -> K) -> Vec<Vec<&'a Line>> {
    let mut groups: FxIndexMap<K, Vec<&Line>> = FxIndexMap::default();
    lines.iter().for_each(|line| groups.entry(key(line)).or_default().push(line));
    groups.into_values().collect()
}

/// Returns the `count` largest groups, largest first. Of equal ones, the earlier comes first.
pub fn keep_largest(mut groups: Vec<Vec<&Line>>, count: usize) -> Vec<Vec<&Line>> {
    groups.sort_by_key(|group| usize::MAX - group.len());
    groups.truncate(count);
    groups
}

/// Groups lines by a key, and returns the `count` largest groups in the order of [`keep_largest`].
pub fn largest_groups<'a, K: Hash + Eq>(
    lines: &[&'a Line],
    key: &dyn Fn(&'a Line) -> K,
    count: usize,
) -> Vec<Lines<'a>> {
    keep_largest(group_by(lines, key), count)
}

/// Returns the lines with the most common key.
pub fn largest_group<'a, K: Hash + Eq>(lines: &[&'a Line], key: &dyn Fn(&'a Line) -> K) -> Option<Lines<'a>> {
    largest_groups(lines, key, 1).pop()
}

/// Returns the first of `sends` to each receiver.
pub fn first_to_each<'a>(sends: impl Iterator<Item = &'a Line>) -> Vec<&'a Line> {
    let mut seen = BTreeSet::new();
    sends.filter(|line| seen.insert(line.peer.id)).collect()
}

/// Returns the first and the last line of a group.
pub fn first_and_last<'a>(group: &[&'a Line]) -> (&'a Line, &'a Line) {
    (group[0], group[group.len() - 1])
}
