//! The findings that any story may have.

use sim_core::Value;
use sim_core::nodes::tasks::TaskName;

use crate::explain::index::{Line, Lines, Service};

/// One event, or a series of equal ones.
pub enum Report<'a> {
    /// With `counts_series`, the finding says how often the fault is injected.
    Fault {
        injection: usize,
        line: u64,
        counts_series: bool,
    },
    /// How an operation ends, after its server has got `answers`. Of a long list, it says only whether it has `sought`.
    Outcome {
        operation: usize,
        lines: Lines<'a>,
        sought: Option<&'a Value>,
        answers: Lines<'a>,
    },
    /// The attempts of a client.
    Attempts {
        operation: usize,
        attempts: Lines<'a>,
        begin: &'a Line,
    },
    Reply(&'a Line),
    Marks(Lines<'a>),
    /// The marks of the handler that reports this one, with its input.
    Remark(&'a Line),
    /// Messages of one hop and fate.
    Sends(Lines<'a>),
    /// A message, with the input on which it is sent.
    Reaction(&'a Line),
    /// A handler that sends nothing.
    Handler(&'a Line),
    Receipt(&'a Line),
    /// A line of a log, and the handler if that says something.
    Log {
        line: &'a Line,
        handler: Option<&'a Line>,
    },
    /// A mark of a process, and the last line that it logs with it.
    Traceback {
        mark: &'a Line,
        last: &'a Line,
    },
    /// The platform's actions of one kind.
    Actions(Lines<'a>),
    Restart(&'a Line),
    /// The last messages of a program before its crash, and the first after it.
    Lives {
        before: Lines<'a>,
        down: &'a Line,
        boot: &'a Line,
        after: Lines<'a>,
    },
    /// `is_alone` says that neither a fault nor another cause leads to it.
    Panic {
        is_alone: bool,
    },
    /// The experiment finds the settings.
    Settings,
}

/// The messages by which a node serves operations.
pub enum Exchange<'a> {
    Served(Served<'a>),
    /// What a node reports as it answers a call.
    Remark {
        mark: &'a Line,
        answer: &'a Line,
    },
    /// A call arrives again after its reply is lost.
    RepeatedCall {
        first: &'a Line,
        answer: &'a Line,
        again: &'a Line,
    },
    /// A node passes one request on twice, and both messages arrive.
    RepeatedRelay {
        operation: usize,
        passes: [Pass<'a>; 2],
    },
    /// The successive messages on a link, each with the last that their sender has received since the one before.
    Gossip {
        first: &'a Line,
        later: Vec<(Option<&'a Line>, &'a Line)>,
    },
}

pub struct Pass<'a> {
    pub sent: &'a Line,
    /// The message in which its receiver passes the request on, or answers.
    pub reaction: Option<&'a Line>,
}

pub struct Served<'a> {
    pub operation: usize,
    pub request: &'a Line,
    pub relay: Option<Service<'a>>,
    /// The messages, the most telling first. Those of one handler and kind form a group.
    pub turns: Vec<Lines<'a>>,
    pub logs: Lines<'a>,
    pub reply: Option<&'a Line>,
    /// The messages on which the server replies.
    pub triggers: Lines<'a>,
    /// The last message from each node that the server handles before it replies.
    pub answers: Lines<'a>,
    pub is_silent: bool,
}

/// The order of the tasks within an async node.
pub enum Race<'a> {
    /// The experiment finds the delays that matter. The line is the first delay of the run.
    Delays(&'a Line),
    /// A request comes just after a boot or a change of role.
    EarlyRequest { request: &'a Line, change: &'a Line },
    /// A task writes a file that another has written since its read.
    Overlap {
        task: TaskName,
        other: TaskName,
        path: &'a str,
        read: &'a Line,
        between: &'a Line,
        write: &'a Line,
    },
}
