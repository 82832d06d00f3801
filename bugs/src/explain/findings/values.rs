//! The findings on the value of one operation.

use sim_core::observers::recording::Field;

use crate::explain::index::{Line, Lines, Parties};

/// Where an acknowledged value is lost.
pub enum Lost<'a> {
    /// A consumer confirms the position of a record that it has never received.
    Skipped {
        operation: usize,
        confirmation: &'a Line,
    },
    /// A node acknowledges a retry without any work.
    EmptyAcknowledgement {
        operation: usize,
        request: &'a Line,
        reply: &'a Line,
    },
    /// The reply to the attempt before, with the marks up to then by name.
    EarlierAnswer {
        reply: &'a Line,
        marks: Vec<Lines<'a>>,
    },
    /// The value is acknowledged when it has reached only one node of a group that replicates values.
    EarlyAcknowledgement {
        operation: usize,
        reply: &'a Line,
        only: &'a Line,
        down: Parties<'a>,
    },
    /// A node takes over from the value's leader, with these marks, and lacks the value.
    Successor {
        operation: usize,
        election: &'a Line,
        marks: Lines<'a>,
        succession: Succession<'a>,
    },
    HolderDown(HolderDown<'a>),
    LastMessage {
        operation: usize,
        sent: &'a Line,
    },
    LastHolder {
        operation: usize,
        arrival: &'a Line,
    },
    /// The value never takes the hop of these messages.
    MissingHop {
        operation: usize,
        last: &'a Line,
        others: Lines<'a>,
    },
}

pub enum Succession<'a> {
    NeverReceived,
    /// The node has reported a mark since it got the value, and that leaves this state.
    Discarded {
        received: &'a Line,
        mark: &'a Line,
        state: Vec<Field>,
    },
}

/// A node goes down with the value, and does not receive it again.
pub struct HolderDown<'a> {
    pub operation: usize,
    pub arrival: &'a Line,
    pub is_repeat: bool,
    pub down: &'a Line,
    pub harm: Harm<'a>,
    /// The ends of the value's other holders.
    pub others: Lines<'a>,
    pub is_sent_again: bool,
}

/// The state of a value at the end of a process, the most telling first.
pub enum Harm<'a> {
    /// It is confirmed in this message, but not handled.
    Confirmed(&'a Line),
    /// It waits for the timer that this line sets.
    Pending(&'a Line),
    AllLost(Lines<'a>),
    Unsynced,
    NotPassed,
    Passed,
}

/// Why a value takes effect twice, or after a later one.
pub enum Repeat<'a> {
    /// On one link, the message `second` of the operation `new` arrives before that of `old`.
    Overtaken {
        old: usize,
        new: usize,
        first: &'a Line,
        second: &'a Line,
    },
    /// The message `again` brings the older value `late`, after the newer one has come `early`.
    LateCopy {
        old: usize,
        new: usize,
        again: &'a Line,
        is_repeat: bool,
        late: &'a Line,
        early: &'a Line,
    },
    /// The message that brings a value to the node that handles it.
    Way {
        operation: usize,
        begin: &'a Line,
        arrival: &'a Line,
        done: Lines<'a>,
    },
    /// A node sends a value a second time, perhaps after it has been down.
    SentAgain {
        operation: usize,
        first: &'a Line,
        again: &'a Line,
        down: Option<&'a Line>,
    },
    FirstCopy {
        operation: usize,
        arrival: &'a Line,
        state: FirstCopy<'a>,
    },
    HandledTwice {
        operation: usize,
        done: Lines<'a>,
    },
}

/// What has become of the first copy when the second leaves.
#[derive(Clone, Copy)]
pub enum FirstCopy<'a> {
    /// This message is still on its way.
    InFlight(&'a Line),
    /// Its receiver has gone down.
    Down(&'a Line),
    /// Its receiver works on it until this timer.
    InProgress(&'a Line),
    Answered(&'a Line),
    /// Its receiver is up at this line, and nothing more is known.
    Held(&'a Line),
}
