//! The findings on failures of a whole run: outages, slow operations, unstable leaders, replicas that differ, and metrics.

use sim_core::observers::recording::Field;
use sim_core::{Key, SimDuration, Time};

use crate::explain::index::{Line, Lines, Parties, Party, Probe};

/// Where operations fail.
pub enum Failing<'a> {
    /// No operation succeeds between two lines. The second is a success, or the end of the trace.
    Outage {
        from: &'a Line,
        until: &'a Line,
        is_over: bool,
    },
    /// The marks at which operations fail.
    AtMarks(Lines<'a>),
    AtLosses(Lines<'a>),
    /// The invocations of operations that reach no node.
    AtClients(Lines<'a>),
    /// The arrivals at the nodes that operations wait for, and how the first of those ends.
    AtNodes {
        arrivals: Lines<'a>,
        ending: Ending<'a>,
        mark: Option<&'a Line>,
    },
    /// A node answers without a call that most successful operations make.
    SkippedCall {
        operation: usize,
        answer: &'a Line,
        begin: &'a Line,
        usual: Lines<'a>,
    },
    /// A node's `notice` about a mark crosses a message to it. `last` is the message before that.
    Crossing {
        mark: &'a Line,
        notice: &'a Line,
        sent: &'a Line,
        last: Option<&'a Line>,
    },
    /// Messages go on to arrive after a mark, and the node reports `later` for them.
    Unheeded {
        mark: &'a Line,
        later: Lines<'a>,
    },
    /// `count` of the failed operations have a few of the `used` keys.
    HotKeys {
        keys: Vec<Key>,
        used: usize,
        count: usize,
        line: &'a Line,
    },
    /// A node goes down between two messages about an operation.
    Interrupted {
        operation: usize,
        begin: &'a Line,
        down: &'a Line,
        last: &'a Line,
        next: Option<&'a Line>,
    },
    KeyRecovers {
        key: Key,
        down: &'a Line,
        back: &'a Line,
        success: &'a Line,
    },
}

#[derive(Clone, Copy)]
pub enum Ending<'a> {
    Answer(&'a Line),
    /// The operation ends here without one.
    Silence(&'a Line),
}

/// Why no working leader is elected, or why leaders do not stay.
pub enum Leadership<'a> {
    /// A leader's write reaches only the nodes of `reached`. They may not all have it unless `is_exact`.
    Minority {
        operation: usize,
        lines: Lines<'a>,
        reached: Lines<'a>,
        followers: Parties<'a>,
        is_exact: bool,
    },
    /// A node leads throughout `span` and hears from no majority, though its messages are `reaching` others.
    CutOff {
        status: &'a Line,
        span: &'a [Line],
        followers: Parties<'a>,
        heard: Parties<'a>,
        reaching: Lines<'a>,
    },
    /// Nobody wins. Each group of `answers` has one text.
    NoWinner {
        candidacies: Lines<'a>,
        last: &'a Line,
        answers: Vec<Lines<'a>>,
        lost: Lines<'a>,
        requests: usize,
    },
    LeadersDown(Lines<'a>),
    /// Leaders step down, most often as in `example`.
    Depositions {
        all: Lines<'a>,
        example: &'a Line,
    },
    Wins(Lines<'a>),
    /// The candidacies of a few nodes lead to `count` of all depositions.
    Disruptors {
        candidacies: Lines<'a>,
        wins: usize,
        count: usize,
        depositions: usize,
    },
    /// Leaders send these messages to some nodes. Either that is few against the `usual` number, or few arrive.
    Silence {
        nodes: Parties<'a>,
        from: &'a Line,
        until: &'a Line,
        sends: Lines<'a>,
        usual: Option<usize>,
    },
    Status {
        line: &'a Line,
        steps_down: bool,
    },
}

/// Where operations spend their time.
pub enum Waiting<'a> {
    /// The lines at which the longest waits of slow operations begin, a typical one, and their median.
    Longest {
        starts: Lines<'a>,
        example: &'a Line,
        median: SimDuration,
    },
    /// An operation takes one hop many times.
    RoundTrips {
        operation: usize,
        begin: &'a Line,
        end: &'a Line,
        sends: Lines<'a>,
    },
    /// The work in progress at some nodes.
    Work {
        now: &'a Line,
        probes: Vec<Probe<'a>>,
    },
    Shows {
        now: &'a Line,
        node: &'a Party,
        fields: Vec<Field>,
    },
    /// A node gets `own` of the calls to its group.
    Imbalance {
        node: &'a Party,
        own: usize,
        calls: Lines<'a>,
    },
    /// The open calls at a node with a queue, by the group of their callers, the largest first.
    Callers {
        now: &'a Line,
        calls: Vec<Lines<'a>>,
    },
    /// A process replies to no client after this reply.
    LastReply {
        reply: &'a Line,
        end: &'a Line,
    },
    OpenCall {
        call: &'a Line,
        end: &'a Line,
    },
    /// A value waits at a node from its arrival until `next`, while that node finishes those `ahead`.
    Queued {
        operation: usize,
        arrival: &'a Line,
        next: &'a Line,
        ahead: Lines<'a>,
    },
    /// Other nodes of the group finish work meanwhile, and the node receives `piled` more.
    Idle {
        operation: usize,
        arrival: &'a Line,
        next: &'a Line,
        elsewhere: Lines<'a>,
        piled: usize,
    },
}

/// Why nodes hold wrong views.
pub enum Replica<'a> {
    /// Of `total` false accusations, these come from the nodes with most.
    Accusations {
        lines: Lines<'a>,
        total: usize,
        are_faulty: bool,
    },
    /// A message from an accused node to its accuser.
    SignOfLife(&'a Line),
    Accusation {
        line: &'a Line,
        accused: &'a Party,
    },
    /// A node differs from most others in the `items` of a field. `changed` is its last handler that changed one.
    Difference {
        node: &'a Party,
        now: &'a Line,
        own: Field,
        items: Vec<String>,
        usual: String,
        changed: Option<&'a Line>,
        behind: Parties<'a>,
    },
    /// What a replica exchanges with those that are up to date, once the faults have ended.
    Correspondence {
        node: &'a Party,
        span: &'a [Line],
        heard: Lines<'a>,
        sent: Lines<'a>,
    },
    /// A node's last message of a kind, long before the faults end.
    Ceased {
        last: &'a Line,
        healed: Time,
    },
    /// A key's last write is lost on its way to a replica.
    Unrepaired {
        operation: usize,
        sent: &'a Line,
        end: &'a Line,
    },
}

/// The fate of many messages.
pub enum Traffic<'a> {
    Losses {
        losses: Lines<'a>,
        note: LossNote<'a>,
    },
    /// A partition cuts links completely. It drops nothing to the nodes that it `spares`.
    Split {
        blocked: Lines<'a>,
        sides: Vec<Side<'a>>,
        spares: Parties<'a>,
    },
    /// Of the messages that some nodes have `handled`, those in `waiting` have waited long for a CPU.
    Queueing {
        waiting: Lines<'a>,
        handled: Lines<'a>,
        median: SimDuration,
        longest: SimDuration,
        timers_are_prompt: bool,
    },
}

pub enum LossNote<'a> {
    /// The smallest lost message has `bytes`, and the largest that arrives has `passing`.
    TooLarge {
        bytes: u64,
        mtu: Option<u64>,
        passing: Option<u64>,
    },
    /// Other nodes of the receivers' group are up, and the senders first reach them at `turns`.
    OthersAreUp {
        others: Parties<'a>,
        turns: Lines<'a>,
    },
    OthersArrive(usize),
}

/// Nodes that hear the same others, and those that hear them without being heard.
pub struct Side<'a> {
    pub nodes: Parties<'a>,
    pub hear: Parties<'a>,
    pub reach: Parties<'a>,
}

/// What repeats or grows while a run is unhealthy.
pub enum Trend<'a> {
    /// The first sample of a measure that exceeds its bound.
    Exceeds {
        line: &'a Line,
        value: i64,
    },
    Resend(Resend<'a>),
    /// The invocations now and at first, each with their rate.
    Load {
        now: (Lines<'a>, f64),
        before: (Lines<'a>, f64),
    },
    /// The marks that have become frequent, by name.
    NewMarks(Vec<Lines<'a>>),
    /// A measure grows from at most `usual` before `healthy` to its peak.
    Gauge {
        peak: &'a Line,
        value: i64,
        usual: i64,
        healthy: Time,
    },
}

/// A route sends the same values or records again and again.
pub struct Resend<'a> {
    /// The sends of each repeated value.
    pub repeated: Vec<Lines<'a>>,
    /// The number of messages in which the route normally sends a value.
    pub usual: usize,
    pub has_ranges: bool,
    /// The first send of the route's last new value, and whether that is long before its last repeat.
    pub fresh: &'a Line,
    pub is_stuck: bool,
}
