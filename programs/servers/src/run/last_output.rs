//! The lines of a process that explain its end: its last ones, and the first of a crash's report.

use std::collections::VecDeque;

use programs::exception::ExceptionReader;
use sim_core::SimDuration;

const LAST_LINES: usize = 12;
/// Lines belong to one burst while the gaps between them, and the whole, are shorter than this.
const GAP_MAX: SimDuration = SimDuration::ms(20);
const BURST_MAX: SimDuration = SimDuration::secs(1);

/// Words with which runtimes and servers give the reason for a crash, in lower case.
const SIGNS: [&str; 9] = [
    "panic",
    "fatal",
    "exception",
    "assert",
    "crashed",
    "got signal",
    "sigsegv",
    "terminate called",
    "invariant",
];

#[derive(Clone, Default)]
pub(super) struct LastOutput {
    lines: VecDeque<String>,
    /// The times of the first and of the last line of the latest burst.
    burst: Option<(u64, u64)>,
    /// The number of lines so far.
    count: usize,
    /// The first line of that burst, and its exception or else its first line with one of [`SIGNS`], each with its number.
    first: Option<(usize, String)>,
    reason: Option<(usize, String)>,
    exceptions: ExceptionReader,
}

impl LastOutput {
    pub(super) fn push(&mut self, line: &str, now: u64) {
        if line.is_empty() {
            return;
        }
        let line = line.to_owned();
        match &mut self.burst {
            Some((start, end)) if now - *end < GAP_MAX.0 && now - *start < BURST_MAX.0 => *end = now,
            _ => {
                (self.burst, self.first) = (Some((now, now)), Some((self.count, line.clone())));
                (self.reason, self.exceptions) = Default::default();
            }
        }
        if let Some(message) = self.exceptions.read(&line) {
            self.reason = Some((self.count, message.into()));
        } else if self.reason.is_none() && has_sign(&line) {
            self.reason = Some((self.count, line.clone()));
        }
        self.count += 1;
        self.lines.push_back(line);
        self.lines.drain(..self.lines.len().saturating_sub(LAST_LINES));
    }

    pub(super) fn last(&self) -> Option<&str> {
        self.lines.back().map(String::as_str)
    }

    /// Returns the line that looks like the reason for a crash.
    pub(super) fn reason(&self) -> Option<&str> {
        self.reason.as_ref().map(|(_, line)| line.as_str())
    }

    /// Returns the first line of the last burst, its reason and the last lines, with a remark for each gap.
    pub(super) fn excerpt(&self) -> Vec<String> {
        let start = self.count - self.lines.len();
        let early = self.first.iter().chain(&self.reason).filter(|(number, _)| *number < start);
        let (mut excerpt, mut next) = (Vec::new(), None);
        for (number, line) in early.map(|(number, line)| (*number, line)).chain((start..).zip(&self.lines)) {
            match next.map_or(Some(0), |next| number.checked_sub(next)) {
                None => continue,
                Some(0) => {}
                Some(gap) => excerpt.push(format!("… {gap} more")),
            }
            excerpt.push(line.clone());
            next = Some(number + 1);
        }
        excerpt
    }
}

fn has_sign(line: &str) -> bool {
    let lower = line.to_ascii_lowercase();
    SIGNS.iter().any(|sign| lower.contains(sign))
}

#[cfg(test)]
mod tests {
    use super::LastOutput;

    #[test]
    fn an_excerpt_has_the_start_and_the_reason_of_the_last_burst() {
        let mut output = LastOutput::default();
        output.push("FATAL: an old error", 0);
        for line in ["=== report ===", "details", "panic: the reason"].into_iter().chain(["frame"; 500]) {
            output.push(line, 1_000_000_000);
        }
        let excerpt = output.excerpt();
        assert_eq!(excerpt[..5], ["=== report ===", "… 1 more", "panic: the reason", "… 488 more", "frame"]);
        assert_eq!((excerpt.len(), output.reason()), (16, Some("panic: the reason")));
    }
}
