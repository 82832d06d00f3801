//! `squall check`: checks histories recorded by other tools, and prints one verdict per file.
//!
//! Exits with 0 if all pass, 1 if any fails or is undecided, and 2 if any is unreadable or does not fit the model.
//! Verdicts go to standard output; timings and errors go to standard error.

mod choice;
mod each_model;
mod store;

use std::collections::BTreeSet;
use std::convert::Infallible;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::{Duration, Instant};

use checks::histories::{
    Clock, Format, FormatError, NilReads, ParsedHistory, ReadOptions, Reading, operation_line,
    operation_lines, operation_word, read_history, read_value, spelling, unread_fields,
};
use checks::query::each_model::{ModelVerdict, each_model};
use checks::query::{QueryResult, UnsupportedOperation};
use checks::verdict::Verdict;
use clap::Args;
use reports::data::violation_context::ViolationContext;
use serde_json::{Value, json};
use sim_core::SimDuration;

use crate::cli::error::{CliError, cli_error};
use crate::cli::error_document::ErrorDetails;
use crate::cli::usage_errors;
use crate::input::file_error::FileError;
use crate::out_dir::HISTORY_EDN;
use crate::out_dir::folder::{self, Contents};
use crate::out_dir::{charts, deferred_errors};
use crate::terminal::{print, print_json};
use choice::ModelChoice;
use store::Store;

/// Options of `check`.
#[derive(Args, Clone, Debug)]
pub struct CheckArgs {
    /// History files, plain or gzipped, or directories that contain a history, such as a Jepsen or Maelstrom store
    #[arg(required = true, value_name = "FILE")]
    pub files: Vec<PathBuf>,
    /// Object or property to check: register, key-value, multi-register, set, queue, stack, priority-queue, counter,
    /// mutex, log, list-append, rw-register, set-full, bank, counter-bounds, long-fork, write-skew, convergence,
    /// staleness, durability, updates, delivery, effects. Or a Maelstrom workload: echo, unique-ids, broadcast, g-set,
    /// g-counter, pn-counter, lin-kv, kafka, txn-list-append, txn-rw-register. Or a consistency model for registers:
    /// sequential, causal, causal-memory, read-atomic, monotonic-reads … [default: inferred for each file from its store and its
    /// operations]
    #[arg(long, value_parser = lowercase, default_value = "", hide_default_value = true)]
    pub model: String,
    /// File format: auto, jepsen-edn, jepsen-text, json-lines, porcupine-etcd, porcupine-kv
    #[arg(long, default_value = "auto", value_parser = format, ignore_case = true)]
    pub format: FormatArg,
    /// Initial value of each register or key, as EDN: nil, 0, "text"; for a set, queue or stack [1 2] [default: nil, or
    /// 0 or "" if a read returned that value before it was written; rw-register: nil]
    #[arg(long, value_parser = read_value)]
    pub initial: Option<sim_core::Value>,
    /// Meaning of a successful read of nil or without a value: absent (it found nothing), or anything (its result is
    /// unknown, as in Knossos) [default: nil is absent; a read without a value is judged both ways]
    #[arg(long, value_name = "MEANING", value_parser = nil_reads)]
    pub nil_reads: Option<NilReads>,
    /// Consistency models to check, such as linearizable,sequential,causal or strict-serializable,snapshot-isolation.
    /// causal tests causal convergence; causal-memory lets each process order concurrent writes itself
    /// [default: linearizable, or strict-serializable]
    #[arg(long, value_delimiter = ',')]
    pub consistency: Vec<String>,
    /// Transactions: anomalies to rule out, such as G1,G2-item
    #[arg(long, value_delimiter = ',')]
    pub anomalies: Vec<String>,
    /// Transactions on registers: assumptions about the version order: sequential-keys, linearizable-keys,
    /// writes-follow-reads-keys
    #[arg(long, value_delimiter = ',')]
    pub assume: Vec<String>,
    /// bank: total balance of all accounts [default: the total in the first read of all accounts]
    #[arg(long, value_name = "AMOUNT", allow_hyphen_values = true)]
    pub total: Option<i64>,
    /// bank: allow negative balances
    #[arg(long)]
    pub allow_negative: bool,
    /// convergence, durability, updates, delivery, effects: time that a key has to settle after its last write, such as
    /// 500ms [default: 0s]
    #[arg(long, value_name = "DURATION")]
    pub settle: Option<SimDuration>,
    /// staleness: maximum number of newer versions that a read may miss
    #[arg(long, value_name = "K")]
    pub versions: Option<u64>,
    /// staleness: maximum age of a stale read, such as 100ms
    #[arg(long, value_name = "DURATION")]
    pub age: Option<SimDuration>,
    /// Stop the search for a valid order of an object's operations after N configurations (search states); the object's
    /// verdict is then `unknown`
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u64).range(1..))]
    pub configurations: Option<u64>,
    /// Write a diagram of each violation to DIR
    #[arg(long, value_name = "DIR")]
    pub out: Option<PathBuf>,
    /// Print one JSON document
    #[arg(long)]
    pub json: bool,
    /// Print the parsing and checking times to standard error
    #[arg(long)]
    pub timing: bool,
}

/// The value of `--format`; `None` means auto-detect.
#[derive(Clone, Copy, Debug)]
pub struct FormatArg(Option<Format>);

fn format(text: &str) -> Result<FormatArg, String> {
    let text = text.to_lowercase();
    if text == "auto" {
        return Ok(FormatArg(None));
    }
    text.parse().map(|format| FormatArg(Some(format))).map_err(|reason: String| format!("{reason}, auto"))
}

fn nil_reads(text: &str) -> Result<NilReads, String> {
    match text.to_lowercase().as_str() {
        "absent" => Ok(NilReads::Absent),
        "anything" => Ok(NilReads::Anything),
        _ => Err("expected absent or anything".to_owned()),
    }
}

/// Lowercases a `--model` argument, because all model names are lowercase.
fn lowercase(text: &str) -> Result<String, Infallible> {
    Ok(text.to_lowercase())
}

/// File line numbers are printed only for violations with at most this many operations.
const LINES_MAX: usize = 40;

/// The result of checking one history file.
struct Outcome {
    foreign: ParsedHistory,
    choice: ModelChoice,
    answer: QueryResult,
    /// The verdict of each consistency model that was asked for.
    models: Vec<ModelVerdict>,
    understood: Interpretation,
    /// Line numbers at which the violation's operations start in the file.
    lines: Vec<usize>,
}

/// How a history file was interpreted, for reporting to the user.
struct Interpretation {
    clients: usize,
    /// The registers' initial value, and whether it was assumed.
    start: Option<(sim_core::Value, bool)>,
    notes: Vec<String>,
}

impl Interpretation {
    fn new(
        ModelChoice { model, question, .. }: &ModelChoice,
        reading: &Reading,
        bytes: &[u8],
        options: &ReadOptions,
    ) -> Interpretation {
        let Reading { foreign, notes, clock } = reading;
        let mut notes = notes.clone();
        if question.is_of_times() && *clock != Clock::Absent {
            notes.push(format!("times count {clock}"));
        }
        let entries = &foreign.history.entries;
        if model == "key-value"
            && !entries.is_empty()
            && entries.iter().all(|item| item.operation.key.is_none())
        {
            let others = unread_fields(bytes, options);
            notes.push(format!(
                "no operation names a key (a field `key`); all are judged as one object{others}"
            ));
        }
        let clients: BTreeSet<u32> = foreign.history.entries.iter().map(|entry| entry.process).collect();
        Interpretation { clients: clients.len(), start: question.start(foreign), notes }
    }

    /// Prints a one-line summary of the parsed history to standard error, then a line per note.
    fn print_summary(&self, file: &str, model: &str, foreign: &ParsedHistory) {
        let operations = foreign.history.entries.len();
        let start = match &self.start {
            Some((start, true)) => format!(", starting at {start} (assumed)"),
            Some((start, false)) => format!(", starting at {start}"),
            None => String::new(),
        };
        let plural = |count: usize| if count == 1 { "" } else { "s" };
        let open = foreign.history.entries.iter().filter(|item| item.completed_index == u64::MAX).count();
        let open = if open > 0 { format!(", {open} without a known end") } else { String::new() };
        say!(
            "{file}: {operations} operation{}{open}, by {} client{} ({}), checked as {model}{start}",
            plural(operations),
            self.clients,
            plural(self.clients),
            foreign.format
        );
        self.notes.iter().for_each(|note| say!("{file}: {}", files::abridged(note)));
    }
}

/// Wall-clock time spent on parsing and checking.
#[derive(Clone, Copy, Default)]
struct Timings {
    parsing: Duration,
    checking: Duration,
}

/// Runs `squall check` on all files.
///
/// # Errors
/// Fails if the options are invalid, such as an unknown model or consistency level.
pub fn run(args: &CheckArgs) -> Result<ExitCode, CliError> {
    let named = (!args.model.is_empty())
        .then(|| ModelChoice::named(&args.model, args))
        .transpose()
        .map_err(cli_error)?;
    // Hold the folder's lock until the command ends, so that no other process writes to it.
    let folder = folder::open(args.out.as_deref(), Contents::Other)?;
    let out = folder.as_ref().map(|folder| folder.path());
    let (mut violated, mut open, mut first_error) = (false, false, None);
    let mut total = Timings::default();
    let (mut documents, mut models) =
        (Vec::new(), BTreeSet::from_iter(named.iter().map(|item| item.model.clone())));
    let mut stems = BTreeSet::new();
    for file in &Vec::from_iter(args.files.iter().flat_map(|path| store::histories_of(path))) {
        let mut timings = Timings::default();
        match check_file(file, args, named.as_ref(), &mut timings) {
            Ok(outcome) => {
                violated |= outcome.answer.verdict.is_fail();
                open |= matches!(outcome.answer.verdict, Verdict::Unknown(_));
                let drawn = deferred_errors::defer(draw(file, &outcome, out, &mut stems)).unwrap_or_default();
                if args.json {
                    documents.push(document(file, &outcome, &drawn));
                } else {
                    print(&details(&outcome, &drawn))?;
                }
                models.insert(outcome.choice.model);
            }
            Err(error) => {
                let advice = super::lint::advice_for_check(file);
                let error = advice.map_or(error, |advice| FileError::new(file, advice).into());
                let text = usage_errors::with_typo_hint(&error.to_string());
                say!("squall: {text}");
                first_error.get_or_insert_with(|| ErrorDetails::of(&error, &text));
                if args.json {
                    documents.push(json!({ "file": file.display().to_string(), "error": text }));
                }
            }
        }
        total.parsing += timings.parsing;
        total.checking += timings.checking;
        if args.timing {
            print_timings(&file.display().to_string(), timings);
        }
    }
    let unreadable = first_error.is_some();
    if args.json {
        let verdict = match (violated, open || unreadable) {
            (true, _) => "fail",
            (false, true) => "unknown",
            (false, false) => "pass",
        };
        let model = models.first().filter(|_| models.len() == 1);
        let mut all = json!({ "schema": 1, "model": model, "verdict": verdict, "files": documents });
        if let Some(error) = first_error {
            all["error"] = error.to_json();
        }
        print_json(&all)?;
    }
    if args.timing {
        print_timings("total", total);
    }
    Ok(ExitCode::from(if unreadable { 2 } else { u8::from(violated || open) }))
}

/// Parses and checks one file. Prints the summary and the verdict first, then searches for a witness (the operations
/// that demonstrate a violation).
#[expect(clippy::disallowed_methods, reason = "the time spent goes to standard error only")]
fn check_file(
    file: &Path,
    args: &CheckArgs,
    named: Option<&ModelChoice>,
    timings: &mut Timings,
) -> anyhow::Result<Outcome> {
    let start = Instant::now();
    let options = ReadOptions { format: args.format.0, nil_reads: args.nil_reads.unwrap_or_default() };
    let name = file.display().to_string();
    if file.is_dir() {
        anyhow::bail!(FileError::new(
            file,
            format!("a directory without a {HISTORY_EDN}; name a history file")
        ));
    }
    files::note_input(file);
    let read = std::fs::read(file).map_err(|source| FormatError::Io { file: name.clone(), source });
    let read = read.and_then(|bytes| Ok((read_history(&name, &bytes, &options)?, bytes)));
    timings.parsing = start.elapsed();
    let (reading, bytes) = read?;
    let foreign = &reading.foreign;
    if foreign.blank {
        anyhow::bail!(FileError::new(file, "empty file"));
    }
    let spelling = || spelling(&bytes, &options);
    let choice = match named {
        Some(choice) => choice.clone(),
        None => ModelChoice::infer(foreign, spelling, &Store::of(file), args)
            .map_err(|why| FileError::new(file, why))?,
    };
    if let Some(note) = choice.note() {
        say!("{name}: {note}");
    }
    let word = |operation| operation_word(&bytes, &options, operation);
    if let Some(UnsupportedOperation { operation, reason }) = choice.question.misfit_called(foreign, word) {
        let line = operation_line(&bytes, &options, operation);
        let number = if line.is_none() { format!(" (operation {operation})") } else { String::new() };
        anyhow::bail!(FileError { file: name, line, reason: format!("{reason}{number}") });
    }
    let understood = Interpretation::new(&choice, &reading, &bytes, &options);
    if foreign.history.entries.is_empty() {
        say!("{name}: no client operations found; nothing to check");
    }
    understood.print_summary(&name, &choice.model, foreign);
    let question = choice.question.timed_by(reading.clock).spelled(spelling);
    let start = Instant::now();
    let judged = question.ask(foreign);
    timings.checking = start.elapsed();
    let verdict =
        format!("{} {name} ({} operations)", judged.word().to_uppercase(), foreign.history.entries.len());
    if !args.json {
        print(&format!("{verdict}\n")).map_err(|CliError::CannotRun(error)| error)?;
    } else if judged.needs_search() {
        say!("{verdict}; searching for a witness");
    }
    let answer = judged.answer();
    let lines = match &answer.verdict {
        Verdict::Fail(witness) if witness.entries.len() <= LINES_MAX => {
            operation_lines(&bytes, &options, &witness.entries)
        }
        _ => None,
    };
    let (models, lines) = (each_model(&question, foreign, &answer.verdict), lines.unwrap_or_default());
    Ok(Outcome { foreign: reading.foreign, choice, answer, models, understood, lines })
}

/// If the check failed and `--out` is set, writes the violation's diagrams and returns their paths. The diagrams are
/// named after the history file, with a numeric suffix if an earlier history had the same name.
fn draw(
    file: &Path,
    outcome: &Outcome,
    out: Option<&Path>,
    stems: &mut BTreeSet<String>,
) -> Result<Vec<PathBuf>, CliError> {
    let (Some(out), Verdict::Fail(witness)) = (out, &outcome.answer.verdict) else { return Ok(Vec::new()) };
    let name = file.file_name().map_or_else(|| "history".into(), |name| name.to_string_lossy());
    let stem = name.split('.').next().filter(|stem| !stem.is_empty()).unwrap_or("history");
    let numbered = (2..).map(|number| format!("{stem}-{number}"));
    let stem = std::iter::once(stem.to_string()).chain(numbered).find(|stem| stems.insert(stem.clone()));
    let case = ViolationContext::of_file(
        &file.display().to_string(),
        &outcome.foreign.history,
        &outcome.foreign.keys,
    );
    let stem = stem.expect("a number is free");
    charts::write_witness(&case, witness, out, &stem)
}

/// Formats the details printed below the verdict: explanation, line numbers, diagram paths and each model's verdict.
fn details(outcome: &Outcome, drawn: &[PathBuf]) -> String {
    let pictures: String = drawn.iter().map(|path| format!("  picture: {}\n", path.display())).collect();
    let lines = match outcome.lines.iter().map(usize::to_string).collect::<Vec<_>>().as_slice() {
        [] => String::new(),
        [only] => format!("  in the file: line {only}\n"),
        all => format!("  in the file: lines {}\n", all.join(", ")),
    };
    let models: String =
        outcome.models.iter().map(|model| each_model::text(model, &outcome.answer.verdict)).collect();
    format!("{}{lines}{pictures}{models}", files::abridged_lines(&outcome.answer.to_string()))
}

fn document(file: &Path, outcome: &Outcome, drawn: &[PathBuf]) -> Value {
    let QueryResult { verdict, anomalies, not, also_not, strongest, notes } = &outcome.answer;
    let mut document = json!({
        "file": file.display().to_string(),
        "model": outcome.choice.model,
        "format": outcome.foreign.format.name(),
        "operations": outcome.foreign.history.entries.len(),
        "clients": outcome.understood.clients,
        "understood": outcome.understood.notes,
        "verdict": verdict.word(),
    });
    if let Some(inferred) = &outcome.choice.inferred {
        document["inferred"] = json!({ "from": inferred.source, "options": inferred.options, "alternatives": inferred.alternatives });
    }
    if let Some((start, assumed)) = &outcome.understood.start {
        document["initial"] = json!(start.to_string());
        document["initial_assumed"] = json!(assumed);
    }
    each_model::add_grounds(&mut document, verdict);
    if !outcome.models.is_empty() {
        document["consistency"] = outcome.models.iter().map(each_model::document).collect();
    }
    if !drawn.is_empty() {
        document["pictures"] = drawn.iter().map(|path| path.display().to_string()).collect();
    }
    if !(anomalies.is_empty() && strongest.is_empty()) {
        let counts: serde_json::Map<String, Value> =
            anomalies.iter().map(|(name, count)| (name.clone(), json!(count))).collect();
        document["anomalies"] = Value::Object(counts);
        document["not"] = json!(not);
        document["also_not"] = json!(also_not);
        document["strongest"] = json!(strongest);
    }
    if !notes.is_empty() {
        document["notes"] = json!(notes);
    }
    document
}

fn print_timings(what: &str, timings: Timings) {
    let ms = |duration: Duration| duration.as_secs_f64() * 1000.0;
    say!("{what}: parsing {:.3} ms, checking {:.3} ms", ms(timings.parsing), ms(timings.checking));
}
