//! The ways in which a program can be broken, and the words for each.

use std::fmt::Write as _;

use sim_core::{Peer, SimDuration, Time, Violation};
use supervisor::{End, Limits};

use crate::config::ProgramLimits;
use crate::secrets;
use crate::state::Breach;

/// Maximum number of characters of a program's line in a diagnosis.
const QUOTE_MAX: usize = 200;

/// The names of the diagnoses that prove a bug. With the others, the run has no verdict.
pub(crate) const BUGS: [&str; 5] = [CRASH, "bad message", "bad reply", "no setup", REPORT];
/// The name of the diagnosis of a process that has ended.
pub const CRASH: &str = "crash";
/// The name of the diagnosis that a race detector or a sanitizer makes.
pub const REPORT: &str = "report";

/// The reason why a node cannot go on.
#[derive(Clone, Debug)]
pub(crate) enum Diagnosis {
    CannotStart(String),
    Ended(End),
    /// The last line of standard error is a state line that ends the run.
    State(Breach),
    /// A line of standard output, and what is wrong with it.
    BadLine {
        line: String,
        reason: String,
    },
    /// A reply to a client, and what is wrong with it.
    BadReply {
        line: String,
        reason: String,
    },
    /// The program has not answered `init` or `topology` in time.
    Silent {
        request: &'static str,
        timeout: SimDuration,
        clue: Clue,
    },
    /// A race detector or a sanitizer has found a bug.
    Reported {
        tool: String,
        lines: Vec<String>,
    },
    /// The kind of the message that exceeded the limit.
    Floods(&'static str),
}

/// What a silent program has done instead of replying.
#[derive(Clone, Debug)]
pub(crate) enum Clue {
    Nothing,
    /// It wrote this without a newline.
    Unfinished(String),
    /// It sent this to a client that did not wait for it.
    Stray(String),
}

impl Diagnosis {
    /// Returns the violation of node `name`. Its detail has one sentence, and then lines of evidence and advice. A
    /// campaign stores the sentence, so that quotes no log if secrets are in use.
    pub(crate) fn violation(
        &self,
        (node, name, at): (Peer, &str, Time),
        limits: &ProgramLimits,
        last_input: &str,
        exception: Option<&str>,
        last_errors: &[&str],
    ) -> Violation {
        let (property, what, advice) = self.words(limits);
        let mut detail = format!("at {:.3} s, {name} {}", at.as_secs_f64(), secrets::masked(&what));
        if let Some(message) = exception.filter(|_| property == CRASH && !secrets::are_in_use()) {
            // Writing to a string does not fail.
            _ = write!(detail, " ({})", files::shortened(message, QUOTE_MAX));
        }
        advice.iter().for_each(|line| _ = write!(detail, "\n{line}"));
        if !last_input.is_empty() {
            let _ = write!(
                detail,
                "\nIts last input was:\n  {}",
                files::shortened(&secrets::masked(last_input), QUOTE_MAX)
            );
        }
        if !last_errors.is_empty() {
            detail.push_str("\nIts standard error ends with:");
            last_errors
                .iter()
                .for_each(|line| _ = write!(detail, "\n  {}", files::shortened(line, QUOTE_MAX)));
        }
        Violation { at, node, property: property.into(), detail }
    }

    /// Returns the diagnosis' name, what the node did, and further lines.
    fn words(&self, limits: &ProgramLimits) -> (&'static str, String, Vec<String>) {
        let [_, bad_message, bad_reply, no_setup, report] = BUGS;
        let quote = |line: &str| format!("  {}", files::shortened(&secrets::masked(line), QUOTE_MAX));
        match self {
            Diagnosis::CannotStart(reason) => ("cannot start", format!("cannot start: {reason}"), Vec::new()),
            Diagnosis::Ended(end) => ended(end, limits),
            Diagnosis::State(breach) => (breach.property, breach.what.clone(), Vec::from_iter(breach.rule())),
            Diagnosis::BadLine { line, reason } => {
                let advice = "Standard output is for messages, one JSON object on each line with \"src\", \"dest\" and \
                              \"body\". Write logs to standard error.";
                (bad_message, format!("wrote a line that {reason}"), vec![quote(line), advice.into()])
            }
            Diagnosis::BadReply { line, reason } => (bad_reply, reason.clone(), vec![quote(line)]),
            Diagnosis::Silent { request, timeout, clue } => {
                let advice = match clue {
                    Clue::Nothing => vec![format!(
                        "Reply with \"{request}_ok\" and a newline, and flush standard output after each message."
                    )],
                    Clue::Unfinished(line) => vec!["Its last output lacks a newline:".into(), quote(line)],
                    Clue::Stray(line) => vec![
                        "A reply goes to the request's \"src\", with its \"msg_id\" as \"in_reply_to\". This one does not:"
                            .into(),
                        quote(line),
                    ],
                };
                (no_setup, format!("has not answered \"{request}\" within {timeout}"), advice)
            }
            Diagnosis::Reported { tool, lines } => (
                report,
                format!("has a bug that {tool} reports"),
                lines.iter().map(|line| quote(line)).collect(),
            ),
            Diagnosis::Floods(kind) => {
                let what = format!(
                    "floods the network with \"{kind}\": the nodes send more than {} messages per second",
                    limits.messages
                );
                let advice =
                    "Look for messages that cause each other without end, or for retries without a pause.";
                ("flood", what, vec![advice.into(), raise("messages")])
            }
        }
    }
}

fn ended(end: &End, limits: &ProgramLimits) -> (&'static str, String, Vec<String>) {
    match end {
        End::Exited(0) => {
            (CRASH, "exited with status 0".into(), vec!["A node keeps reading its standard input.".into()])
        }
        // Windows documents the codes of its exceptions in hexadecimal.
        End::Exited(status @ ..=-2) => (CRASH, format!("crashed with exit status {status:#X}"), Vec::new()),
        End::Exited(status) => (CRASH, format!("crashed with exit status {status}"), Vec::new()),
        End::Killed { signal } => (CRASH, format!("crashed with {signal}"), Vec::new()),
        End::Cpu => {
            let what = format!(
                "spins: it is in a loop that nothing can end, or has used {} of CPU time without waiting or sending",
                limits.cpu
            );
            let advice = format!(
                "Its start may take {} times as long. A thread that waits in a loop lets the others run only if \
                 its whole state repeats, also that of its runtime or race detector; \
                 SQUALL_WALL_CLOCK=1 runs them side by side, without a seed's guarantee.",
                Limits::START_FACTOR
            );
            ("spin", what, vec![advice, raise("cpu")])
        }
        End::Memory => {
            ("memory", format!("uses more than {} of memory", limits.memory), vec![raise("memory")])
        }
        End::Output => {
            ("output", format!("wrote more than {} without a pause", limits.output), vec![raise("output")])
        }
        End::Unsupported { call } => {
            let advice = "A node talks through standard input and output. SQUALL_WALL_CLOCK=1 runs it without the \
                          supervisor, and without a seed's guarantee.";
            (
                "unsupported call",
                format!("made a system call that Squall does not support: {call}"),
                vec![advice.into()],
            )
        }
    }
}

fn raise(limit: &str) -> String {
    format!("If that is intended, raise the limit with --set model.Program.limits.{limit}=…")
}
