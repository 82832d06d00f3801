//! The reasons why a node cannot go on, and the words for each.

use std::io;

use programs::diagnosis::CRASH;
use programs::secrets;
use programs::signs::report_of;
use programs::state::Breach;
use sim_core::{Peer, Time, Violation};
use supervisor::End;

use super::process::{Supervised, shown};
use super::remedies;

const UNSUPPORTED: &str = "unsupported call";
const CANNOT_START: &str = "cannot start";
/// Maximum number of characters of a server's line in a diagnosis.
const QUOTE_MAX: usize = 240;
const REPORT_LINES: usize = 40;

#[derive(Clone, Debug)]
pub(super) struct Diagnosis {
    name: &'static str,
    headline: String,
    /// Advice and evidence.
    lines: Vec<String>,
    /// The remedy for the mistake that the program's output suggests.
    remedy: Option<&'static str>,
    /// See [`Breach::entry`].
    pub(super) entry: Option<u64>,
}

impl Diagnosis {
    pub(super) fn new(name: &'static str, headline: String) -> Diagnosis {
        Diagnosis { name, headline, lines: Vec::new(), remedy: None, entry: None }
    }

    pub(super) fn cannot_start(headline: String) -> Diagnosis {
        Diagnosis::new(CANNOT_START, headline)
    }

    /// Describes a process that has ended by itself.
    pub(super) fn ended(process: &Supervised, end: &End) -> Diagnosis {
        let raise = |limit| format!("; if that is intended, raise model.Servers.limits.{limit}");
        let (name, what) = match end {
            End::Exited(status) => (CRASH, format!("exited with status {status}")),
            End::Killed { signal } => (CRASH, format!("crashed with {signal}")),
            End::Cpu => (
                "spin",
                format!(
                    "is in a loop that nothing can end, or has reached the limit of CPU time without waiting{}",
                    raise("cpu")
                ),
            ),
            End::Memory => ("memory", format!("reached the limit of memory{}", raise("memory"))),
            End::Output => ("output", "writes its log without a pause".into()),
            End::Unsupported { call } => {
                (UNSUPPORTED, format!("made a system call that Squall does not support: {call}"))
            }
        };
        // A campaign stores the headline, so that quotes no log if secrets are in use.
        let reason = process.last_output.reason().filter(|_| name == CRASH && !secrets::are_in_use());
        let reason = reason
            .map_or_else(String::new, |line| format!(" ({})", files::shortened(line.trim(), QUOTE_MAX)));
        Diagnosis::new(name, format!("{} {what}{reason}", process.name)).with_log(process)
    }

    /// Describes the report of a race detector or a sanitizer, if one begins among `lines`.
    pub(super) fn reported(process: &Supervised, lines: &[String]) -> Option<Diagnosis> {
        let (first, tool) =
            lines.iter().enumerate().find_map(|(index, line)| Some((index, report_of(line)?)))?;
        let lines = lines[first..]
            .iter()
            .take(REPORT_LINES)
            .map(|line| format!("  {}", files::shortened(&shown(line), QUOTE_MAX)))
            .collect();
        Some(Diagnosis {
            lines,
            ..Diagnosis::new(CRASH, format!("{} has a bug that {tool} reports", process.name))
        })
    }

    /// Describes a state line that ends the run.
    pub(super) fn of_state(program: &str, breach: &Breach, line: &str) -> Diagnosis {
        let lines =
            [format!("  {}", files::shortened(line, QUOTE_MAX))].into_iter().chain(breach.rule()).collect();
        Diagnosis {
            lines,
            entry: breach.entry,
            ..Diagnosis::new(breach.property, format!("{program} {}", secrets::masked(&breach.what)))
        }
    }

    /// Makes this a mistake in the scenario, rather than a bug of the server.
    pub(super) fn before_start(mut self, when: &str) -> Diagnosis {
        if self.name == CRASH {
            (self.name, self.headline) = (CANNOT_START, format!("{} {when}", self.headline));
        }
        self
    }

    pub(super) fn with_log(mut self, process: &Supervised) -> Diagnosis {
        if !process.refused.is_empty() {
            self.headline += &format!(", after the supervisor refused {}", process.refused.join(", "));
            self.name = if self.name == CRASH { UNSUPPORTED } else { self.name };
        }
        self.with_output(&process.last_output.excerpt())
    }

    pub(super) fn with_output(mut self, excerpt: &[String]) -> Diagnosis {
        if excerpt.iter().any(|line| line.to_lowercase().contains("read-only file system")) {
            self.lines.push(
                "A server can write only to its own folder, which is `{{ folder }}`, to /tmp, and to a `Disk` among its group's \
                 `mounts`. If it has a `project`, the hidden, linked and very large entries of that are read-only."
                    .into(),
            );
        }
        self.remedy = self.remedy.or_else(|| remedies::for_output(excerpt));
        self.lines.extend((!excerpt.is_empty()).then(|| "Its output ends with:".into()));
        self.lines.extend(excerpt.iter().map(|line| format!("  {}", files::shortened(line, QUOTE_MAX))));
        self
    }

    pub(super) fn with_remedy(self, remedy: &'static str) -> Diagnosis {
        Diagnosis { remedy: Some(remedy), ..self }
    }

    pub(super) fn headline(&self) -> &str {
        &self.headline
    }

    /// Makes a crash the violation of a test's property.
    pub(super) fn violating(self, property: &'static str) -> Diagnosis {
        Diagnosis { name: if self.name == CRASH { property } else { self.name }, ..self }
    }

    pub(super) fn with_lines(mut self, lines: impl Iterator<Item = String>) -> Diagnosis {
        self.lines.extend(lines);
        self
    }

    /// Puts lines before the evidence, of which a summary shows only the start.
    pub(super) fn with_preface(mut self, lines: Vec<String>) -> Diagnosis {
        self.lines.splice(..0, lines);
        self
    }

    pub(super) fn on(self, node: &str) -> Diagnosis {
        Diagnosis { headline: format!("on {node}, {}", self.headline), ..self }
    }

    pub(super) fn violation(&self, node: Peer, at: Time) -> Violation {
        let mut lines = vec![format!("at {:.3} s {}", at.as_secs_f64(), self.headline)];
        lines.extend(self.lines.clone());
        // Under faults, the same errors are normal.
        lines.extend(self.remedy.filter(|_| self.name == CANNOT_START).map(String::from));
        Violation { at, node, property: self.name.into(), detail: lines.join("\n") }
    }
}

impl From<io::Error> for Diagnosis {
    fn from(error: io::Error) -> Diagnosis {
        Diagnosis::cannot_start(format!(
            "Squall cannot write the node's files in {}: {error}",
            std::env::temp_dir().display()
        ))
    }
}
