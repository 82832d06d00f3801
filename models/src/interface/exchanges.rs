//! The capability by which a story follows a request from node to node, and says what it waits for.

use std::fmt;

use sim_core::engine::nodes::any_node::{AnyMessage, AnyNode, AnyTimer};

/// A model whose nodes call each other on behalf of clients.
pub trait Exchanges {
    /// Returns a message's part in an exchange, if it has one.
    fn turn(&self, message: &AnyMessage) -> Option<Turn>;

    /// Returns the IDs of the requests that a message refers to by a number of the model's own, as a broker's do.
    fn requests(&self, _sender: &AnyNode, _message: &AnyMessage) -> Vec<u64> {
        Vec::new()
    }

    /// Returns whether a timer only hands the node the messages and requests that it has gathered.
    fn is_input(&self, _timer: &AnyTimer) -> bool {
        false
    }

    /// Says what a line of a node's log is.
    fn logged<'t>(&self, _line: &'t str) -> Logged<'t> {
        Logged::Own
    }

    /// Returns the requests in progress at a node, the largest group first.
    fn waits(&self, _node: &AnyNode) -> Vec<Wait> {
        Vec::new()
    }
}

/// A call or its reply. Both have a number that no other open call of the caller has.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Turn {
    Call(u64),
    Reply { call: u64, is_error: bool },
}

/// A line of a node's log.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Logged<'t> {
    /// The node's own words.
    Own,
    /// A report of its state, which the trace also has as events.
    State,
    /// What Squall says about the node.
    Note(&'t str),
}

/// Requests at one node that hold the same resources and wait for the same thing.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Wait {
    pub count: u32,
    /// The kind of work, such as `request` or `liveness probe`.
    pub noun: &'static str,
    pub holds: Vec<String>,
    pub awaits: String,
}

impl fmt::Display for Wait {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (plural, verb) = if self.count == 1 { ("", "s") } else { ("s", "") };
        write!(f, "{} {}{plural} ", self.count, self.noun)?;
        if !self.holds.is_empty() {
            write!(f, "hold{verb} {} and ", self.holds.join(", "))?;
        }
        write!(f, "wait{verb} for {}", self.awaits)
    }
}
