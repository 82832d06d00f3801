//! The entry points for reading a history file: format detection, parsing, ordering and pairing of events.
//!
//! Files are not streamed, because every checker needs the whole history in memory.

use std::path::Path;

use sim_core::Call;

use super::calls::Function;
use super::dialect::Dialect;
use super::header::{CUT, CUT_EDN, HEADER_EDN};
use super::pairing::finish::Assembled;
use super::pairing::order::{SortField, is_by_client, repeated_index, second_history};
use super::pairing::{HistoryBuilder, NAMED_FROM};
use super::repairs::{Order, Repairs, notes};
use super::syntax::scan::ParseError;
use super::syntax::{edn_events, json, text, typo};
use super::unknown_fields::UnknownFields;
use super::{Clock, Doubt, Format, FormatError, NilReads, ParsedHistory, ReadOptions, calls};

/// A parsed history, with notes on the assumptions made while reading it.
#[derive(Clone, Debug, PartialEq)]
pub struct Reading {
    pub foreign: ParsedHistory,
    /// Messages for the user about assumptions and repairs.
    pub notes: Vec<String>,
    /// The unit of the file's timestamps. The history's times are converted to nanoseconds.
    pub clock: Clock,
}

/// Details of a file that are not stored in the parsed history, but help to identify the workload.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct FileDetails {
    /// The indexes of the operations with `:final? true`.
    pub final_reads: Vec<usize>,
    /// The `:f` of the first operation that adds an element to a set.
    pub function: Option<String>,
    /// Whether transactions have Knossos' steps `:read` and `:write` instead of Elle's `:r` and `:w`.
    pub has_knossos_steps: bool,
}

/// Reads a history from a plain or gzipped file.
///
/// # Errors
/// If the file cannot be read, or a line is invalid for its format.
pub fn read_file(path: &Path, options: &ReadOptions) -> Result<ParsedHistory, FormatError> {
    let file = path.display().to_string();
    let bytes = std::fs::read(path).map_err(|source| FormatError::Io { file: file.clone(), source })?;
    read_bytes(&file, &bytes, options)
}

/// Parses a history from a file's bytes. `file` is the name to use in error messages.
///
/// # Errors
/// If a line is invalid for the file's format.
pub fn read_bytes(file: &str, bytes: &[u8], options: &ReadOptions) -> Result<ParsedHistory, FormatError> {
    read_history(file, bytes, options).map(|reading| reading.foreign)
}

/// Parses a history like `read_bytes`, and also returns notes on the assumptions made.
///
/// # Errors
/// If a line is invalid for the file's format.
pub fn read_history(file: &str, bytes: &[u8], options: &ReadOptions) -> Result<Reading, FormatError> {
    let text = files::text(bytes).map_err(|source| FormatError::Io { file: file.to_owned(), source })?;
    let bytes = text.as_bytes();
    let dialect = dialect(bytes, options);
    let is_guessed = dialect.format == Format::JepsenEdn && options.format.is_none();
    let (assembled, order) =
        parse_and_pair(bytes, dialect, false).map_err(|fault| malformed(file, &text, fault, is_guessed))?;
    let Dialect { format, is_native: ours, .. } = dialect;
    let mut notes = notes(&assembled.repairs, order);
    if assembled.repairs.all_nameless {
        let others = unread_fields(bytes, options);
        notes
            .push(format!("no event names its process (a field `process`); all count as one client{others}"));
    }
    notes.extend(client_names_note(&assembled.clients));
    let cut_short = early_end_reason(bytes, dialect);
    notes.extend(
        cut_short.iter().map(|reason| format!("only the beginning of a run, which was cut short: {reason}")),
    );
    let mut doubts = gaps(bytes, dialect, options, &assembled);
    doubts.extend(cut_short.map(Doubt::CutShort));
    let Assembled { history, names, clock, .. } = assembled;
    let is_text = |line: &[u8]| !line.trim_ascii().is_empty() && !line.trim_ascii_start().starts_with(b";");
    let blank = !ours && history.entries.is_empty() && !bytes.split(|&byte| byte == b'\n').any(is_text);
    Ok(Reading { foreign: ParsedHistory { history, format, keys: names, ours, blank, doubts }, notes, clock })
}

/// Returns the other meanings of a file whose events lack values or invocations.
fn gaps(bytes: &[u8], dialect: Dialect, options: &ReadOptions, assembled: &Assembled) -> Vec<Doubt> {
    let Repairs { missing_values, orphans, .. } = assembled.repairs;
    let mut doubts = Vec::new();
    if missing_values > 0
        && options.nil_reads == NilReads::AsWritten
        && let Ok((other, _)) = parse_and_pair(bytes, Dialect { missing_is_anything: true, ..dialect }, false)
    {
        doubts.push(Doubt::MissingValues { count: missing_values, otherwise: other.history });
    }
    if orphans > 0 && !dialect.is_native {
        doubts.push(Doubt::of_missing_invocations(&assembled.history, orphans));
    }
    doubts
}

/// Converts a parse error into a user-facing error with a line number and hints. `is_guessed` is true if the file was
/// parsed as EDN only because no other format was detected.
fn malformed(file: &str, text: &str, fault: ParseError, is_guessed: bool) -> FormatError {
    let (line, column) = files::line_and_column(text.as_bytes(), fault.at);
    let typo = typo::near(text, fault.at);
    let is_table = is_guessed && text.trim_ascii_start().starts_with(|c| !"{[(#;".contains(c));
    let mut reason = files::abridged_lines(&fault.reason.replace('\n', "\\n"));
    if is_table && typo.as_ref().is_none_or(|(at, _)| *at != fault.at) {
        let event = r#"{"process":0,"type":"invoke","f":"read","value":null}"#;
        reason = format!(
            "expected a history as EDN, JSON lines or Jepsen's text, not a table such as CSV; write each event as {event}"
        );
        return FormatError::Malformed { file: file.to_owned(), line, reason };
    }
    if column > 1 {
        reason.push_str(&format!(" (column {column})"));
    }
    if let Some((at, help)) = typo.filter(|(_, help)| *help != fault.reason) {
        let (line, column) = files::line_and_column(text.as_bytes(), at);
        reason.push_str(&format!("\n  help: line {line}, column {column}: {help}"));
    }
    FormatError::Malformed { file: file.to_owned(), line, reason }
}

/// Parses a file again to get the details that the parsed history does not store. Returns empty details if the file
/// cannot be parsed.
#[must_use]
pub fn spelling(bytes: &[u8], options: &ReadOptions) -> FileDetails {
    let Ok(text) = files::text(bytes) else { return FileDetails::default() };
    let bytes = text.as_bytes();
    let Ok((Assembled { history, offsets: places, mut finals, .. }, _)) =
        parse_and_pair(bytes, dialect(bytes, options), true)
    else {
        return FileDetails::default();
    };
    finals.sort_unstable();
    let operations = || history.entries.iter().map(|entry| &entry.operation.call).zip(&places);
    let insertion = operations().find(|(call, _)| matches!(call, Call::Insert(_)));
    let txn = operations().find(|(call, _)| matches!(call, Call::Txn(steps) if !steps.is_empty()));
    // The name of the first step follows the first `[` or `(` of the event.
    let step = txn.and_then(|(_, &at)| {
        let start = at + bytes[at..].iter().position(|byte| b"[(".contains(byte))?;
        words(&bytes[start..]).find(|word| matches!(*word, b"r" | b"w" | b"append" | b"read" | b"write"))
    });
    FileDetails {
        final_reads: (0..places.len())
            .filter(|index| finals.binary_search(&places[*index]).is_ok())
            .collect(),
        function: insertion.and_then(|(call, &at)| function_word(&bytes[at..], call)),
        has_knossos_steps: matches!(step, Some(b"read" | b"write")),
    }
}

fn words(bytes: &[u8]) -> impl Iterator<Item = &[u8]> {
    bytes.split(|byte| !byte.is_ascii_alphanumeric() && !b"-?_".contains(byte))
}

/// Returns the first word in `event` that names the function of `call`.
fn function_word(event: &[u8], call: &Call) -> Option<String> {
    let names_call =
        |word: &&[u8]| Function::known(word).is_some_and(|function| calls::matches_call(&function, call));
    words(event).find(names_call).map(|word| String::from_utf8_lossy(word).into_owned())
}

/// Returns the 1-based line on which an operation begins, or `None` if there is no such operation. `operation` indexes
/// the history that [`read_bytes`] returns.
#[must_use]
pub fn operation_line(bytes: &[u8], options: &ReadOptions, operation: usize) -> Option<usize> {
    operation_lines(bytes, options, &[operation])?.pop()
}

/// Returns the 1-based lines on which several operations begin, parsing the file only once.
#[must_use]
pub fn operation_lines(bytes: &[u8], options: &ReadOptions, operations: &[usize]) -> Option<Vec<usize>> {
    let text = files::text(bytes).ok()?;
    let bytes = text.as_bytes();
    let offsets = parse_and_pair(bytes, dialect(bytes, options), true).ok()?.0.offsets;
    operations.iter().map(|index| Some(files::line_and_column(bytes, *offsets.get(*index)?).0)).collect()
}

/// Detects a file's format from its first lines. Returns `None` if the file is not text.
#[must_use]
pub fn format_of(bytes: &[u8]) -> Option<Format> {
    Some(detect(files::text(bytes).ok()?.as_bytes()))
}

/// Returns the function name that the file uses for an operation, such as `add` for what the history stores as an
/// insertion.
#[must_use]
pub fn operation_word(bytes: &[u8], options: &ReadOptions, operation: usize) -> Option<String> {
    let text = files::text(bytes).ok()?;
    let bytes = text.as_bytes();
    let Assembled { history, offsets: places, .. } =
        parse_and_pair(bytes, dialect(bytes, options), true).ok()?.0;
    let call = &history.entries.get(operation)?.operation.call;
    function_word(&bytes[*places.get(operation)?..], call).filter(|_| !matches!(call, Call::Txn(_)))
}

/// Returns text to append to a message, naming the ignored event fields that may identify a key or client. An example
/// is ``, whatever their `cell` ``. Empty if there are no such fields.
#[must_use]
pub fn unread_fields(bytes: &[u8], options: &ReadOptions) -> String {
    let Ok(text) = files::text(bytes) else { return String::new() };
    let bytes = text.as_bytes();
    let mut assembly = HistoryBuilder::new(dialect(bytes, options), 0, false);
    assembly.keys.unread = Some(UnknownFields::default());
    // Parse errors were already reported when the file was first read.
    let _ = events(bytes, &mut assembly);
    let names = assembly.keys.unread.map(UnknownFields::distinguishing).unwrap_or_default();
    if names.is_empty() { String::new() } else { format!(", whatever their `{}`", names.join("` and `")) }
}

/// Determines the file's format and conventions.
fn dialect(bytes: &[u8], options: &ReadOptions) -> Dialect {
    let format = options.format.unwrap_or_else(|| detect(bytes));
    let ours = match format {
        Format::JepsenEdn => is_native_edn(bytes),
        Format::JsonLines => json::is_native(bytes),
        Format::JepsenText | Format::PorcupineEtcd | Format::PorcupineKv => false,
    };
    let nil_is_anything = options.nil_reads == NilReads::Anything;
    Dialect {
        format,
        is_native: ours,
        nil_is_anything,
        missing_is_anything: nil_is_anything,
        seconds: false,
        by_node: false,
    }
}

/// Returns whether the first non-blank line is Squall's EDN header, ignoring differences in whitespace.
fn is_native_edn(bytes: &[u8]) -> bool {
    let mut lines = bytes.split(|&byte| byte == b'\n').map(<[u8]>::trim_ascii);
    let first = lines.find(|line| !line.is_empty()).unwrap_or_default();
    let words = |line: &[u8]| {
        let line = &line[line.iter().take_while(|&&byte| byte == b';').count()..];
        line.split(u8::is_ascii_whitespace)
            .filter(|word| !word.is_empty())
            .map(<[u8]>::to_vec)
            .collect::<Vec<_>>()
    };
    first.starts_with(b";") && words(first) == words(HEADER_EDN.as_bytes())
}

/// Returns why the run ended early, if the header of a Squall history says that it did.
fn early_end_reason(bytes: &[u8], dialect: Dialect) -> Option<String> {
    match dialect.format {
        _ if !dialect.is_native => None,
        Format::JsonLines => json::header_members(bytes)?
            .into_iter()
            .find(|(name, _)| name.text() == Some(CUT))?
            .1
            .text()
            .map(str::to_owned),
        _ => {
            let mut remarks = bytes
                .split(|&byte| byte == b'\n')
                .take_while(|line| line.starts_with(b";") || line.is_empty());
            let reason = remarks.find_map(|line| line.strip_prefix(CUT_EDN.as_bytes()))?;
            Some(String::from_utf8_lossy(reason).trim().to_owned())
        }
    }
}

/// Returns a note that maps process numbers to client names, if any clients have names.
fn client_names_note(clients: &[Box<str>]) -> Option<String> {
    const SHOWN: usize = 8;
    let labels =
        clients.iter().take(SHOWN).zip(NAMED_FROM..).map(|(name, process)| format!("{process} is {name:?}"));
    let labels: Vec<String> = labels.collect();
    let more = if clients.len() > SHOWN { ", …" } else { "" };
    (!labels.is_empty()).then(|| format!("clients have names: process {}{more}", labels.join(", ")))
}

/// Parses, orders and pairs all events. Parses the file again if the lines are out of order, or if the first pass shows
/// that a convention assumed in the `Dialect` was wrong.
fn parse_and_pair(
    bytes: &[u8],
    dialect: Dialect,
    with_offsets: bool,
) -> Result<(Assembled, Order), ParseError> {
    let line = |at: usize| files::line_and_column(bytes, at).0;
    let mut assembly = HistoryBuilder::new(dialect, bytes.len() / 100 + 1, with_offsets);
    let read = events(bytes, &mut assembly);
    if !dialect.seconds && assembly.order_check.has_fractions() {
        return parse_and_pair(bytes, Dialect { seconds: true, ..dialect }, with_offsets);
    }
    if !dialect.by_node
        && assembly.nameless.can_use_nodes()
        && let Ok(by_node) = parse_and_pair(bytes, Dialect { by_node: true, ..dialect }, with_offsets)
    {
        return Ok(by_node);
    }
    let (disorder, odd_time) = (assembly.order_check.disorder(), assembly.order_check.time_regression());
    let has_times = assembly.order_check.has_times();
    let mut again = assembly.order_check.duplicate_index().filter(|_| !dialect.is_native);
    let mut by_lines = read.and_then(|()| assembly.finish());
    let Some((mut by, mut at)) = disorder else {
        let order = odd_time.map_or(Order::Lines, |at| Order::Contradicted(line(at)));
        return Ok((by_lines?, order));
    };
    let mut assembly = HistoryBuilder::new(dialect, bytes.len() / 100 + 1, with_offsets);
    assembly.sorting = Some((by, Vec::new()));
    let read = events(bytes, &mut assembly);
    if let Some((sorted_by, waiting)) = &mut assembly.sorting
        && by == SortField::Index
    {
        again = repeated_index(waiting).filter(|_| !dialect.is_native);
        match (again, has_times, odd_time) {
            (None, ..) => {}
            (Some(again), false, _) if is_by_client(waiting) => {
                let reason = "this index is that of an earlier event, and there are no times: the order of events is unknown";
                return Err(ParseError::new(again, reason.to_owned()));
            }
            (Some(_), true, Some(fall)) => (by, *sorted_by, at) = (SortField::Time, SortField::Time, fall),
            (Some(again), ..) => {
                let mut lines = by_lines?;
                lines.repairs.repeated_index = Some(line(again));
                return Ok((lines, Order::Lines));
            }
        }
    }
    if let Some((by, waiting)) = &assembly.sorting
        && let Some(at) = second_history(waiting, *by)
    {
        let reason =
            format!("the {} begins again here: these are several histories; check each by itself", by.name());
        return Err(ParseError::new(at, reason));
    }
    let mut sorted = read.and_then(|()| assembly.finish());
    for result in [&mut by_lines, &mut sorted].into_iter().flatten() {
        result.repairs.repeated_index = again.map(line);
    }
    match (by_lines, sorted) {
        // Sorting put completions before their invocations, so the sort field is unreliable.
        (Ok(lines), Ok(sorted)) if sorted.repairs.orphans > lines.repairs.orphans => {
            Ok((lines, Order::Contradicted(line(at))))
        }
        (_, Ok(sorted)) => Ok((sorted, Order::Sorted(by, line(at)))),
        (Ok(lines), Err(_)) => Ok((lines, Order::Contradicted(line(at)))),
        (Err(fault), Err(_)) => Err(fault),
    }
}

fn events(bytes: &[u8], assembly: &mut HistoryBuilder) -> Result<(), ParseError> {
    match assembly.dialect.format {
        Format::JepsenEdn | Format::PorcupineKv => edn_events::read_events(bytes, assembly),
        Format::JsonLines => json::read_events(bytes, assembly),
        Format::JepsenText | Format::PorcupineEtcd => text::read_events(bytes, assembly),
    }
}

/// Detects a file's format from its first lines.
fn detect(bytes: &[u8]) -> Format {
    if is_native_edn(bytes) {
        return Format::JepsenEdn;
    }
    let mut rest = bytes.trim_ascii_start();
    while rest.starts_with(b";") {
        let end = rest.iter().position(|&byte| byte == b'\n').unwrap_or(rest.len());
        rest = rest[end..].trim_ascii_start();
    }
    if begins_json(rest) {
        return Format::JsonLines;
    }
    let first = rest.split(|&byte| byte == b'\n').next().unwrap_or(rest).trim_ascii();
    if first.is_empty() {
        return Format::JepsenEdn;
    }
    if first.starts_with(b"{")
        || first.starts_with(b"[")
        || first.starts_with(b"(")
        || first.starts_with(b"#")
    {
        let kv = |line: &[u8]| {
            has(line, b":key ") && [&b":f :get"[..], b":f :put", b":f :append"].iter().any(|f| has(line, f))
        };
        // In Porcupine's logs, a get of a missing key returns an empty string, never nil.
        let finds_nil = |line: &[u8]| has(line, b":type :ok, :f :get") && has(line, b":value nil");
        let is_theirs = kv(first) && !rest.split(|&byte| byte == b'\n').any(finds_nil);
        return if is_theirs { Format::PorcupineKv } else { Format::JepsenEdn };
    }
    let event =
        |line: &[u8]| [&b":invoke"[..], b":ok", b":fail", b":info"].iter().any(|kind| has(line, kind));
    match (has(first, b"jepsen.util - "), event(&first.to_ascii_lowercase())) {
        (true, _) => Format::PorcupineEtcd,
        (false, true) => Format::JepsenText,
        (false, false) => Format::JepsenEdn,
    }
}

/// Returns whether the bytes start with a JSON object that has a quoted member name, possibly inside an array.
fn begins_json(bytes: &[u8]) -> bool {
    let object = bytes.strip_prefix(b"[").unwrap_or(bytes).trim_ascii_start();
    object.strip_prefix(b"{").is_some_and(|inside| inside.trim_ascii_start().starts_with(b"\""))
}

fn has(line: &[u8], part: &[u8]) -> bool {
    line.windows(part.len()).any(|window| window == part)
}
