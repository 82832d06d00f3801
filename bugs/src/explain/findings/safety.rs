//! The findings on contradictory replies, violated invariants and panics.

use sim_core::Value;

use crate::explain::index::{Belief, Index, Line, Lines, Parties, StateChange};
use crate::explain::trail::Trail;

/// What a crash or a pause does to a node.
pub enum Crash<'a> {
    /// `others` are the nodes that lose writes in the same injection, and `later` the node's next crashes that lose one.
    Unsynced {
        early: EarlyAnswer<'a>,
        others: Lines<'a>,
        later: Lines<'a>,
    },
    Forgotten {
        down: &'a Line,
        boot: &'a Line,
        sign: Sign<'a>,
    },
    DamagedDisk {
        injection: usize,
        line: u64,
        boot: &'a Line,
    },
    /// A node acts on what it knew before a pause. `rival` is a message of that kind that has arrived first.
    ActAfterPause {
        injection: usize,
        line: u64,
        act: &'a Line,
        served: Option<usize>,
        rival: Option<&'a Line>,
    },
    /// The changes that a power loss takes from the files of a server or an async node.
    LostChanges {
        down: &'a Line,
        changes: Lines<'a>,
    },
    /// The experiment tries the other file systems.
    FileSystem {
        name: &'static str,
        down: &'a Line,
    },
}

/// An answer that depends on a write that a crash then loses.
#[derive(Clone, Copy)]
pub struct EarlyAnswer<'a> {
    pub down: &'a Line,
    /// The handler that wrote.
    pub write: &'a Line,
    pub answer: &'a Line,
    pub pending_sync: Option<&'a Line>,
}

/// A sign that a node comes back from a crash with less than it had.
#[derive(Clone)]
pub enum Sign<'a> {
    /// It gives one exclusive answer to two nodes, one in each life.
    SameAnswer { first: &'a Line, again: &'a Line },
    /// It gives the same reply to two operations. `last` is its last reply before the crash.
    SameReply { first: &'a Line, again: &'a Line, last: Option<&'a Line> },
    /// It reports a lower epoch than the one in which it had sent a message.
    OlderEpoch { sent: &'a Line, shown: &'a Line, back: &'a Line },
    /// The missed write is acknowledged, and the node is not seen to store it.
    Unwritten { write: &'a Trail<'a> },
    /// It has received the missed write, and may answer the read after its restart.
    Holder { write: &'a Trail<'a>, arrival: &'a Line, read: Option<&'a Trail<'a>> },
}

/// Something takes effect twice, or in the wrong order.
pub enum Order<'a> {
    /// A node acts on this duplicate.
    Duplicate {
        first: &'a Line,
        again: &'a Line,
    },
    /// The failure needs some of these duplicates, but no single one.
    Duplicates {
        first: &'a Line,
        again: &'a Line,
        all: Lines<'a>,
    },
    LateMessage {
        late: &'a Line,
        overtaker: &'a Line,
    },
    /// A message of an old write, or its repetition `last`, arrives after a newer write has ended.
    LateWrite {
        old: &'a Trail<'a>,
        new: &'a Trail<'a>,
        first: &'a Line,
        last: &'a Line,
        arrival: &'a Line,
    },
    /// Nodes accept two attempts of a write. The flags say whether each is acknowledged.
    Retry {
        write: &'a Trail<'a>,
        first: &'a Line,
        again: &'a Line,
        acknowledged: [bool; 2],
    },
    /// The clock at `theirs` is ahead of that at `own` by enough to reverse the two requests.
    Clocks {
        own: &'a Line,
        theirs: &'a Line,
        ahead_ns: i64,
        apart_ns: i64,
    },
    ConcurrentWrites {
        lost: usize,
        kept: usize,
        lines: Lines<'a>,
    },
}

/// Why a read lacks the missed write. `reply` answers the read.
pub enum Miss<'a> {
    /// The message `first` is lost, as are those in `row` around it.
    Lost {
        request: &'a Line,
        first: &'a Line,
        loss: &'a Line,
        row: Lines<'a>,
        reply: Option<&'a Line>,
    },
    /// The reader receives nothing from the senders of these lost messages.
    CutOff {
        request: &'a Line,
        reply: &'a Line,
        losses: Lines<'a>,
    },
    Late {
        reply: &'a Line,
        sent: &'a Line,
    },
    /// The write's server sends it only in these messages.
    Skipped {
        reply: &'a Line,
        onward: Lines<'a>,
    },
    /// A node that the read relies on has received the write.
    Ignored {
        reply: &'a Line,
        arrival: &'a Line,
    },
    OwnWrite {
        reply: &'a Line,
        acknowledgement: &'a Line,
    },
    /// Another read returns the write before that is acknowledged.
    EarlyRead {
        read: &'a Trail<'a>,
        reply: &'a Line,
    },
    /// Nodes reply without a response from any other, though one may have asked.
    Alone {
        trails: Vec<&'a Trail<'a>>,
        has_asked: bool,
    },
}

/// The way of a set's element that a read lacks.
pub enum Element<'a> {
    /// Only the nodes of these arrivals get it.
    Unreached {
        value: &'a Value,
        request: &'a Line,
        reply: &'a Line,
        arrivals: Lines<'a>,
    },
    /// These messages with it to one node are lost.
    Lost {
        value: &'a Value,
        sends: Lines<'a>,
        reply: &'a Line,
    },
    /// The first message on each link, of the kind that usually carries values.
    Links {
        firsts: Lines<'a>,
        until: &'a Line,
    },
    Omission(Omission<'a>),
    /// The reader receives it, last shows it in `shown`, and then lacks it.
    Dropped {
        value: &'a Value,
        arrival: &'a Line,
        shown: Option<&'a Line>,
        lacking: &'a Line,
        down: Option<&'a Line>,
    },
}

/// What a node that has an element sends to a node that lacks it.
pub struct Omission<'a> {
    pub value: &'a Value,
    pub arrival: &'a Line,
    /// Any message from the one to the other.
    pub link: &'a Line,
    /// A message in which the element arrives at some node.
    pub passed: Option<&'a Line>,
    /// The last message with values before those in `later`, which all lack the element.
    pub last: Option<&'a Line>,
    pub later: Lines<'a>,
    /// Whether the node sends no later message there at all.
    pub is_silent: bool,
    pub down: Option<&'a Line>,
}

/// Lines named `own`, `other`, `begin` and `takeover` are statuses.
pub enum Role<'a> {
    /// A node serves an operation while another has the same exclusive role.
    Rivals {
        operation: usize,
        reply: &'a Line,
        own: &'a Line,
        other: &'a Line,
        end: Option<&'a Line>,
    },
    /// A node goes on to serve clients after another has taken over its role.
    Outdated {
        begin: &'a Line,
        takeover: &'a Line,
        reply: &'a Line,
        served: Lines<'a>,
    },
    NewLeader {
        begin: &'a Line,
        request: &'a Line,
    },
    /// A node takes a role on these votes, which answer its candidacy.
    Elected {
        begin: &'a Line,
        votes: Lines<'a>,
    },
    Takeover(Takeover<'a>),
    /// A program replies to the read soon after the `start` of its takeover.
    NewServer {
        start: &'a Line,
        reply: &'a Line,
    },
    Handover(Handover<'a>),
}

/// A node takes a role, or a program begins to send the copies of writes.
#[derive(Clone)]
pub struct Takeover<'a> {
    /// The status, or else its first message as leader.
    pub begin: &'a Line,
    /// The messages of one kind on which it does so, the latest first.
    pub triggers: Lines<'a>,
    /// The message that they answer.
    pub asked: Option<&'a Line>,
    /// The status in which it has sent that, if it has stood for a later epoch since.
    pub earlier_candidacy: Option<&'a Line>,
    /// Whether it was a candidate, and all such messages since then say the same.
    pub is_tallied: bool,
    pub log: Option<&'a Line>,
    /// The first message in which it then copies writes, if it reports no role.
    pub copy: Option<&'a Line>,
}

/// A write is acknowledged after these `answers`, and a node that gave none of them takes over.
pub struct Handover<'a> {
    pub operation: usize,
    pub acknowledgement: &'a Line,
    pub answers: Lines<'a>,
    /// A message with the text of an answer, which its node has sent before the write began.
    pub premature: Option<&'a Line>,
    pub takeover: Takeover<'a>,
    /// A trigger of the takeover whose sender has served or answered the write, and that node's crash between the two.
    pub shared: Option<&'a Line>,
    pub down: Option<&'a Line>,
    /// The kind of the copies, if none that was sent since the write has reached the new leader by then.
    pub unreached_by: Option<&'static str>,
}

impl Sign<'_> {
    /// Returns whether the trace shows that the node has lost something.
    pub fn is_seen(&self, run: &Index<'_>) -> bool {
        match self {
            Sign::SameAnswer { .. } | Sign::SameReply { .. } | Sign::OlderEpoch { .. } => true,
            Sign::Unwritten { .. } => run.shows_writes(),
            Sign::Holder { .. } => false,
        }
    }
}

impl<'a> Takeover<'a> {
    /// Returns the line at which the node knows that it leads.
    pub fn start(&self) -> &'a Line {
        self.triggers.first().filter(|_| self.begin.status().is_none()).unwrap_or(&self.begin)
    }
}

/// What a model shows of its nodes' state.
pub enum State<'a> {
    /// The same change on several nodes. With `has_trigger`, the finding names the input of their handlers.
    Changes {
        group: Vec<&'a StateChange>,
        has_trigger: bool,
    },
    /// A value is missing after a restart only for a while.
    Recovery {
        loss: &'a StateChange,
        boot: &'a Line,
        back: &'a Line,
    },
    /// The reader applies the missed write after its reply.
    AppliedLate {
        key: String,
        value: &'a Value,
        reply: &'a Line,
        gain: &'a Line,
        is_again: bool,
    },
    /// At most one node ever shows the missed write.
    Unshown {
        key: String,
        value: &'a Value,
        request: &'a Line,
        gains: Lines<'a>,
    },
    /// A node replaces a committed entry for a client or on a timer.
    OwnReplacement {
        change: &'a StateChange,
        line: &'a Line,
    },
    Commit {
        change: &'a StateChange,
        line: &'a Line,
        holders: Parties<'a>,
        nodes: usize,
        is_older: bool,
    },
    /// The node on whose answer an entry is committed lacks it, and has reported a mark on the `copies` of a message.
    FalseAnswer {
        answer: &'a Line,
        question: &'a Line,
        mark: &'a Line,
        copies: Lines<'a>,
    },
    /// A node loses a field in a restart, and then gives it another content without reaching a later epoch.
    ChangedMind {
        loss: &'a StateChange,
        next: &'a StateChange,
        boot: &'a Line,
        line: &'a Line,
        then: &'a Line,
        now: &'a Line,
    },
    /// A node votes for one that lacks its entry.
    UnearnedVote {
        vote: &'a StateChange,
        entry: &'a StateChange,
        line: &'a Line,
    },
    /// The same, where only the message `answer` shows the vote.
    UnearnedAnswer {
        entry: &'a StateChange,
        question: &'a Line,
        answer: &'a Line,
    },
    /// Each view of the state on which all nodes should agree, with the nodes that have it.
    Disagreement {
        line: &'a Line,
        views: Vec<(String, Parties<'a>)>,
    },
    /// A node comes to its view of that state, perhaps before it has committed an entry of its epoch.
    Belief {
        belief: &'a Belief,
        line: &'a Line,
        uncommitted_epoch: Option<u64>,
    },
}
