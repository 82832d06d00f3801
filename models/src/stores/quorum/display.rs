//! Formatting of quorum messages and timers for traces and diagrams, such as `write x1 = 235 #7158`.
//!
//! The trailing number matches a reply to its request. It is the coordinator's operation ID modulo 10,000.

use std::fmt::{self, Debug, Formatter};

use sim_core::Peer;

use super::message::{Message, OpId, Timer};
use super::versions::{Cell, Object};

fn name(object: &Object) -> String {
    object.map_or_else(|| "object".to_string(), |key| format!("x{key}"))
}

fn number(number: OpId) -> String {
    format!("#{}", number % 10_000)
}

fn hint_suffix(home: &Option<Peer>) -> String {
    home.map_or_else(String::new, |home| format!(", kept for {home}"))
}

/// Formats the stored versions of a key as the value that a client would see.
fn value(cell: &Cell) -> String {
    match cell.0.as_slice() {
        [] => "nothing".into(),
        [one] => one.value.as_ref().map_or_else(|| "deleted".into(), ToString::to_string),
        _ => cell.answer().to_string(),
    }
}

impl Debug for Message {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        let kind = self.kind();
        match self {
            Message::Write { number: n, object, cell, home, .. } => {
                write!(f, "{kind} {} = {} {}{}", name(object), value(cell), number(*n), hint_suffix(home))
            }
            Message::Ack { number: n, object, home, .. } => {
                write!(f, "ack {} {}{}", name(object), number(*n), hint_suffix(home))
            }
            Message::Read { number: n, object, again, .. } => {
                let again = if again.is_some() { ", after an earlier attempt" } else { "" };
                write!(f, "read {} {}{again}", name(object), number(*n))
            }
            Message::Response { number: n, cell, arrived } => {
                let arrived = if *arrived { ", the earlier attempt arrived" } else { "" };
                write!(f, "response {} {}{arrived}", value(cell), number(*n))
            }
            Message::Probe { number: n, object, .. } => {
                write!(f, "read {} {}, to measure", name(object), number(*n))
            }
            Message::Probed { number: n, late: None } => write!(f, "response {}, not here yet", number(*n)),
            Message::Probed { number: n, late: Some(late) } => {
                write!(f, "response {}, {late} ns late", number(*n))
            }
            Message::Late { number: n, by } => write!(f, "late {}, by {by} ns", number(*n)),
            Message::Tree { depth, nodes, .. } => {
                write!(f, "tree at depth {depth}, hashes: {}", nodes.len())
            }
            Message::Leaves { leaves, cells, .. } => {
                write!(f, "leaves: {}, keys: {}", leaves.len(), cells.len())
            }
            Message::Measure { object, .. } => write!(f, "measure {}", name(object)),
            Message::Heartbeat { number } => write!(f, "heartbeat {number}"),
            Message::Ring { epoch } => write!(f, "ring at step {}", epoch.0),
            Message::Followed { epoch } => write!(f, "ring followed to step {}", epoch.0),
        }
    }
}

impl Debug for Timer {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        match self {
            Timer::Fallback(n) => write!(f, "fallback {}", number(*n)),
            Timer::Deadline(n) => write!(f, "deadline {}", number(*n)),
            Timer::Handoff => f.write_str("handoff"),
            Timer::AntiEntropy => f.write_str("anti-entropy"),
            Timer::Purge => f.write_str("purge"),
            Timer::Lead => f.write_str("lead"),
            Timer::Move => f.write_str("move"),
            Timer::Unseen(n) => write!(f, "unseen {}", number(*n)),
            Timer::Heartbeat => f.write_str("heartbeat"),
            Timer::Committed(_) => f.write_str("commit"),
            Timer::Suspect(peer) => write!(f, "suspect {peer}"),
        }
    }
}

#[cfg(test)]
mod tests {
    use sim_core::{Key, Peer, Value};

    use crate::stores::quorum::message::{Cause, Epoch, Message, Timer};
    use crate::stores::quorum::versions::{CausalContext, Cell, Dot, Stamp, Version};

    #[test]
    fn messages_are_said_in_a_line() {
        let version = |at, value: Option<i64>| Version {
            stamp: Stamp { at, dot: Dot { node: Peer::node(0), life: 7, count: at } },
            past: CausalContext::default(),
            value: value.map(Value::Int),
        };
        let write = |cell: Cell, cause, home| Message::Write {
            number: 39_982_287_807_317_158,
            object: Some(Key(1)),
            cell,
            home,
            cause,
            epoch: Epoch(0),
            of: None,
        };
        for (message, expected) in [
            (write(Cell(vec![version(1, Some(235))]), Cause::Write, None), "write x1 = 235 #7158"),
            (
                write(Cell(vec![version(1, None)]), Cause::Repair, Some(Peer::node(2))),
                "repair x1 = deleted #7158, kept for n2",
            ),
            (
                Message::Response {
                    number: 12,
                    cell: Cell(vec![version(1, Some(2)), version(2, Some(1))]),
                    arrived: true,
                },
                "response [1 2] #12, the earlier attempt arrived",
            ),
            (Message::Response { number: 12, cell: Cell::default(), arrived: false }, "response nothing #12"),
        ] {
            assert_eq!(format!("{message:?}"), expected);
        }
        assert_eq!(format!("{:?}", Timer::Deadline(20_003)), "deadline #3");
    }
}
