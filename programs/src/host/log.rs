//! A program's standard error: its last lines, and the report of a race detector or sanitizer.

use std::collections::VecDeque;
use std::io::Read;
use std::path::Path;
use std::{fs, mem};

use sim_core::{SimDuration, Time};

use super::{Ctx, Timer};
use crate::diagnosis::Diagnosis;
use crate::exception::ExceptionReader;
use crate::secrets;
use crate::signs::{Sign, is_of_traceback, report_of};
use crate::state::{self, MARKER};

/// Begins each line that Squall adds to a program's log.
pub(crate) const NOTE: &str = "squall: ";
/// Number of last lines that a diagnosis shows, and of lines of a report.
const LAST_LINES: usize = 12;
const REPORT_LINES: usize = 40;
/// Maximum number of characters in a line of the log.
const LINE_MAX: usize = 2000;
/// Maximum length of a state line that takes several steps.
const STATE_BYTES_MAX: usize = 16 << 20;
/// Number of bytes that the log shows of a file.
const FILE_BYTES: usize = 80;
/// A secret may go on beyond them.
const MASKED_BYTES: u64 = 4096;
/// The time that a tool gets to finish its report.
const REPORT_TIME: SimDuration = SimDuration::ms(500);
/// The time that a runtime may take to exit after an uncaught exception.
const EXIT_TIME: SimDuration = SimDuration::ms(20);

#[derive(Default)]
pub(super) struct Log {
    unfinished: Vec<u8>,
    pub(super) last_lines: VecDeque<String>,
    /// The tool that has begun a report, and the lines since.
    report: Option<(String, Vec<String>)>,
    traceback_at: Option<Time>,
    /// The message of the latest exception, and the time of its line.
    exception: Option<(String, Time)>,
    /// It has read the lines of one instant.
    exceptions: (ExceptionReader, Time),
}

impl Log {
    /// Returns the lines that `bytes` complete.
    pub(super) fn split(&mut self, bytes: &[u8]) -> Vec<Vec<u8>> {
        take_log_lines(&mut self.unfinished, bytes)
    }

    /// Logs an unfinished line that has no use for its end.
    pub(super) fn flush(&mut self, is_last: bool, ctx: Ctx<'_, '_>) {
        let start = &self.unfinished[..self.unfinished.len().min(LINE_MAX)];
        let limit = if String::from_utf8_lossy(start).contains(MARKER) { STATE_BYTES_MAX } else { LINE_MAX };
        if !start.is_empty() && (is_last || self.unfinished.len() > limit) {
            let line = mem::take(&mut self.unfinished);
            self.push(&String::from_utf8_lossy(&line), ctx);
        }
    }

    pub(super) fn push(&mut self, line: &str, ctx: Ctx<'_, '_>) {
        let raw = line.trim_end();
        let line = files::shortened(&secrets::masked(raw), LINE_MAX);
        if let Some((_, lines)) = &mut self.report {
            lines.extend((lines.len() < REPORT_LINES).then(|| line.clone()));
        } else if let Some(tool) = report_of(raw) {
            self.report = Some((secrets::masked(tool), vec![line.clone()]));
            ctx.arm(Timer::Report, REPORT_TIME);
        } else if is_of_traceback(raw) && self.traceback_at.replace(ctx.now()) != Some(ctx.now()) {
            ctx.mark(Sign::Traceback.mark());
        }
        if self.exceptions.1 != ctx.now() {
            self.exceptions = (ExceptionReader::default(), ctx.now());
        }
        if let Some(message) = self.exceptions.0.read(&line) {
            self.exception = Some((message.into(), ctx.now()));
        }
        // Only the latest state line stays, so that they crowd out no others.
        if line.contains(MARKER) {
            self.last_lines.retain(|earlier| !earlier.contains(MARKER));
        }
        if self.last_lines.len() == LAST_LINES {
            self.last_lines.pop_front();
        }
        self.last_lines.push_back(line);
        write(raw, ctx);
    }

    /// Returns the message of an exception that may have ended the program at `end`. It has survived an earlier one.
    pub(super) fn last_exception(&self, end: Time) -> Option<&str> {
        self.exception
            .as_ref()
            .filter(|(_, at)| end.since(*at) <= EXIT_TIME)
            .map(|(message, _)| message.as_str())
    }

    /// Returns the last line other than a state line.
    pub(super) fn last_text(&self) -> Option<&str> {
        self.last_lines.iter().map(String::as_str).rfind(|line| !line.contains(MARKER))
    }

    /// Returns whether a report has reached its last line.
    pub(super) fn has_whole_report(&self) -> bool {
        self.report.as_ref().is_some_and(|(_, lines)| lines.iter().any(|line| ends_report(line)))
    }

    pub(super) fn take_report(&mut self) -> Option<Diagnosis> {
        let (tool, mut lines) = self.report.take()?;
        lines.truncate(lines.iter().position(|line| ends_report(line)).map_or(REPORT_LINES, |last| last + 1));
        self.last_lines.clear();
        self.exception = None;
        Some(Diagnosis::Reported { tool, lines })
    }
}

/// Logs the files that a node finds in its folder after a restart, each with its start.
pub(super) fn list_files(folder: &Path, ctx: Ctx<'_, '_>) {
    let entries = fs::read_dir(folder).into_iter().flatten().flatten();
    let mut files = Vec::from_iter(entries.map(|entry| {
        let (name, mut start) = (entry.file_name().to_string_lossy().into_owned(), Vec::new());
        let Some(file) = entry.metadata().ok().filter(fs::Metadata::is_file) else { return name };
        _ = fs::File::open(entry.path()).and_then(|open| open.take(MASKED_BYTES).read_to_end(&mut start));
        let start = secrets::masked(&String::from_utf8_lossy(&start)).replace(char::is_control, " ");
        format!("{name} ({} bytes: {})", file.len(), &start[..start.floor_char_boundary(FILE_BYTES)])
    }));
    files.sort();
    let files = if files.is_empty() { "no file".into() } else { files.join(", ") };
    write(&format!("{NOTE}its folder has {files}"), ctx);
}

/// Logs a line that has a program's text.
pub(super) fn write(line: &str, ctx: Ctx<'_, '_>) {
    if let Some(line) = secrets::loggable(line, LINE_MAX) {
        ctx.log(line);
    }
}

fn ends_report(line: &str) -> bool {
    line.starts_with("SUMMARY: ") || line.starts_with("=====") || line.contains(": runtime error: ")
}

/// Appends `bytes` to `unfinished`, and takes the whole lines from it, without their newlines.
pub fn take_lines(unfinished: &mut Vec<u8>, bytes: &[u8]) -> Vec<Vec<u8>> {
    let mut pieces = bytes.split(|byte| *byte == b'\n');
    unfinished.extend(pieces.next().unwrap_or_default());
    pieces.map(|next| mem::replace(unfinished, next.to_vec())).collect()
}

/// Like `take_lines`, but a state line needs no newline.
pub fn take_log_lines(unfinished: &mut Vec<u8>, bytes: &[u8]) -> Vec<Vec<u8>> {
    let mut lines = take_lines(unfinished, bytes);
    if bytes.ends_with(b"}") && state::is_whole(&String::from_utf8_lossy(unfinished)) {
        lines.push(mem::take(unfinished));
    }
    lines
}

#[cfg(test)]
mod tests {
    use super::{take_lines, take_log_lines};

    #[test]
    fn a_state_line_ends_with_its_object() {
        let mut unfinished = Vec::new();
        assert!(take_log_lines(&mut unfinished, br#"@squall {"assert": {"a": false}"#).is_empty());
        assert_eq!(take_log_lines(&mut unfinished, b"}").len(), 1);
    }

    #[test]
    fn a_line_may_arrive_in_pieces() {
        let mut unfinished = Vec::new();
        assert!(take_lines(&mut unfinished, b"a").is_empty());
        assert_eq!(take_lines(&mut unfinished, b"b\n\nc\nd"), [&b"ab"[..], b"", b"c"]);
        assert_eq!(unfinished, b"d");
    }
}
