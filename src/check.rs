//! `squall check`: judges histories from anywhere, a verdict a file.
//!
//! Exit code 0 if all hold, 1 if some are violated or could not be decided, 2 if some cannot be read or are of
//! another kind than the model. Verdicts go to
//! standard output, times and troubles to standard error.

use std::convert::Infallible;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::{Duration, Instant};

use anyhow::Context;
use clap::Args;
use reports::Case;
use scenarios::checks::foreign::{Answer, Bounds, Misfit, Question, Span, Words};
use scenarios::checks::format::{
    Clock, Foreign, Format, FormatError, NilReads, ReadOptions, Reading, format_of, operation_line,
    operation_lines, operation_word, read_history, read_value, unread_fields,
};
use scenarios::checks::verdict::Verdict;
use scenarios::sim_core::lists::CollectVec as _;
use scenarios::sim_core::sorted::SortedSet;
use serde_json::{Value, json};

use crate::campaign;
use crate::output::{Trouble, cannot, print, print_json};
use crate::own;
use crate::own::HISTORY_EDN;

/// Options of `check`.
#[derive(Args, Clone, Debug)]
pub struct CheckArgs {
    /// History files, plain or gzipped, or directories with a history.edn
    #[arg(required = true, value_name = "FILE")]
    pub files: Vec<PathBuf>,
    /// Object or property to check: register, key-value, multi-register, set, queue, stack, priority-queue, counter, mutex,
    /// log, list-append, rw-register, set-full, bank, counter-bounds, long-fork, write-skew, convergence, staleness,
    /// durability, updates, delivery, effects. Or a consistency model for registers: sequential, causal, read-atomic, monotonic-reads …
    /// [default: register for porcupine-etcd, key-value for porcupine-kv]
    #[arg(long, value_parser = small, default_value = "", hide_default_value = true)]
    pub model: String,
    /// File format: auto, jepsen-edn, jepsen-text, json-lines, porcupine-etcd, porcupine-kv
    #[arg(long, default_value = "auto", value_parser = format, ignore_case = true)]
    pub format: Wanted,
    /// Initial value of each register or key, as EDN: nil, 0, "text"; for a set, queue or stack [1 2] [default: nil, or the 0
    /// or "" that an operation read before the first write of it]
    #[arg(long, value_parser = read_value)]
    pub initial: Option<scenarios::checks::format::Value>,
    /// Take a read of nil literally: the register was empty. Registers start at nil unless --initial sets another value
    /// [default: a read of nil may have returned anything, as in Knossos]
    #[arg(long)]
    pub strict: bool,
    /// Consistency models to check, such as linearizable,sequential,causal or strict-serializable,snapshot-isolation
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
    /// convergence, durability, updates, delivery, effects: time that a key has to settle after its last write, such as 500ms [default: 0s]
    #[arg(long, value_name = "DURATION")]
    pub settle: Option<Span>,
    /// staleness: maximum number of newer versions that a read may miss
    #[arg(long, value_name = "K")]
    pub versions: Option<u64>,
    /// staleness: maximum age of a stale read, such as 100ms
    #[arg(long, value_name = "DURATION")]
    pub age: Option<Span>,
    /// Stop the search for an object after N configurations; its verdict is then `unknown`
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

impl CheckArgs {
    /// The object or property: the one that was asked for, or that of the format.
    fn object(&self) -> Result<&str, Trouble> {
        if !self.model.is_empty() {
            return Ok(&self.model);
        }
        let detected = || format_of(&std::fs::read(self.files.first()?).ok()?);
        match self.format.0.or_else(detected) {
            Some(Format::PorcupineEtcd) => Ok("register"),
            Some(Format::PorcupineKv) => Ok("key-value"),
            _ => Err(cannot(
                "--model is missing: what do the operations use? For example `--model register` for reads and writes of one \
                 value, `key-value` for those of many keys, `list-append` for transactions; `squall check --help` lists all",
            )),
        }
    }
}

/// The format asked for: a name, or `auto`.
#[derive(Clone, Copy, Debug)]
pub struct Wanted(Option<Format>);

fn format(text: &str) -> Result<Wanted, String> {
    let text = text.to_lowercase();
    if text == "auto" {
        return Ok(Wanted(None));
    }
    text.parse().map(|format| Wanted(Some(format))).map_err(|reason: String| format!("{reason}, auto"))
}

/// A name in small letters, as all models have.
fn small(text: &str) -> Result<String, Infallible> {
    Ok(text.to_lowercase())
}

/// The most operations of a violation whose lines in the file are named.
const LINES_MAX: usize = 40;

/// What came of one file.
struct Outcome {
    foreign: Foreign,
    answer: Answer,
    understood: Understood,
    /// The lines on which the operations of a violation begin.
    lines: Vec<usize>,
}

/// What was understood of one file.
struct Understood {
    clients: usize,
    /// What registers start with, and whether that is assumed.
    start: Option<(scenarios::checks::format::Value, bool)>,
    notes: Vec<String>,
}

impl Understood {
    fn new(
        question: &Question,
        reading: &Reading,
        args: &CheckArgs,
        bytes: &[u8],
        options: &ReadOptions,
    ) -> Understood {
        let Reading { foreign, notes, clock } = reading;
        let mut notes = notes.clone();
        if question.is_of_times() && *clock != Clock::Absent {
            notes.push(format!("times count {clock}"));
        }
        let entries = &foreign.history.entries;
        if args.model == "key-value"
            && !entries.is_empty()
            && entries.iter().all(|own| own.operation.key.is_none())
        {
            let others = unread_fields(bytes, options);
            notes.push(format!(
                "no operation names a key (a field `key`); all are judged as one object{others}"
            ));
        }
        let clients: SortedSet<u32> = foreign.history.entries.iter().map(|entry| entry.process).collect();
        let start = question.start(foreign).map(|(start, assumed)| (start, assumed && !args.strict));
        Understood { clients: clients.len(), start, notes }
    }

    /// In one sentence, and a line for each note.
    fn tell(&self, file: &str, model: &str, foreign: &Foreign) {
        let operations = foreign.history.entries.len();
        let start = match &self.start {
            Some((start, true)) => format!(", starting at {start} (assumed)"),
            Some((start, false)) => format!(", starting at {start}"),
            None => String::new(),
        };
        let plural = |count: usize| if count == 1 { "" } else { "s" };
        let open = foreign.history.entries.iter().filter(|own| own.completed_index == u64::MAX).count();
        let open = if open > 0 { format!(", {open} without a known end") } else { String::new() };
        say!(
            "{file}: {operations} operation{}{open}, by {} client{} ({}), checked as {model}{start}",
            plural(operations),
            self.clients,
            plural(self.clients),
            foreign.format
        );
        self.notes.iter().for_each(|note| say!("{file}: {note}"));
    }
}

/// Time spent.
#[derive(Clone, Copy, Default)]
struct Spent {
    parsing: Duration,
    checking: Duration,
}

/// Judges all files.
///
/// # Errors
/// When the question itself is not one: an unknown model or consistency.
pub fn run(args: &CheckArgs) -> Result<ExitCode, Trouble> {
    let args = &CheckArgs { model: args.object()?.to_string(), ..args.clone() };
    let nothing = args.strict.then_some(scenarios::checks::format::Value::Nil);
    let words = Words {
        model: &args.model,
        initial: args.initial.clone().or(nothing),
        consistency: &args.consistency,
        anomalies: &args.anomalies,
        assume: &args.assume,
        bounds: Bounds {
            total: args.total,
            negative: args.allow_negative,
            settle: args.settle,
            versions: args.versions,
            age: args.age,
        },
    };
    let mut question = Question::new(&words).map_err(cannot)?;
    if let Some(configurations) = args.configurations {
        question = question.giving_up_after(configurations);
    }
    // Held to the end: nobody else writes there meanwhile.
    let _folder = campaign::folder(args.out.as_deref())?;
    let (mut violated, mut open, mut unreadable) = (false, false, false);
    let mut total = Spent::default();
    let mut documents = Vec::new();
    let mut stems = SortedSet::new();
    for file in &args.files {
        let file = &of_folder(file);
        let mut spent = Spent::default();
        match one(file, args, &question, &mut spent) {
            Ok(outcome) => {
                violated |= outcome.answer.verdict.is_fail();
                open |= matches!(outcome.answer.verdict, Verdict::Unknown(_));
                let drawn = draw(file, &outcome, args.out.as_deref(), &mut stems)?;
                if args.json {
                    documents.push(document(file, &outcome, &drawn));
                } else {
                    print(&told(file, &outcome, &drawn))?;
                }
                outcome.understood.tell(&file.display().to_string(), &args.model, &outcome.foreign);
            }
            Err(error) => {
                unreadable = true;
                say!("squall: {error}");
                if args.json {
                    documents.push(json!({ "file": file.display().to_string(), "error": error.to_string() }));
                }
            }
        }
        total.parsing += spent.parsing;
        total.checking += spent.checking;
        if args.timing {
            time(&file.display().to_string(), spent);
        }
    }
    if args.json {
        let verdict = match (violated, open || unreadable) {
            (true, _) => "fail",
            (false, true) => "unknown",
            (false, false) => "pass",
        };
        let all = json!({ "schema": 1, "model": args.model, "verdict": verdict, "files": documents });
        print_json(&all)?;
    }
    if args.timing {
        time("total", total);
    }
    Ok(ExitCode::from(if unreadable { 2 } else { u8::from(violated || open) }))
}

/// The history of a folder, as `run --out` and Jepsen's store have it; a file as it is.
fn of_folder(path: &Path) -> PathBuf {
    let history = path.join(HISTORY_EDN);
    if history.is_file() { history } else { path.to_path_buf() }
}

/// Reads and judges one file.
#[expect(clippy::disallowed_methods, reason = "the time spent goes to standard error only")]
fn one(file: &Path, args: &CheckArgs, question: &Question, spent: &mut Spent) -> anyhow::Result<Outcome> {
    let start = Instant::now();
    let nil_reads = if args.strict { NilReads::Absent } else { NilReads::AsTheFormat };
    let options = ReadOptions { format: args.format.0, nil_reads };
    let name = file.display().to_string();
    if file.is_dir() {
        anyhow::bail!("{name}: a directory without a {HISTORY_EDN}; name a history file");
    }
    let read = std::fs::read(file).map_err(|source| FormatError::Io { file: name.clone(), source });
    let read = read.and_then(|bytes| Ok((read_history(&name, &bytes, &options)?, bytes)));
    spent.parsing = start.elapsed();
    let (reading, bytes) = read?;
    let foreign = &reading.foreign;
    if foreign.blank {
        anyhow::bail!("{name}: empty file");
    }
    let word = |operation| operation_word(&bytes, &options, operation);
    if let Some(Misfit { operation, reason }) = question.misfit_called(foreign, word) {
        match operation_line(&bytes, &options, operation) {
            Some(line) => anyhow::bail!("{name}:{line}: {reason}"),
            None => anyhow::bail!("{name}: {reason} (operation {operation})"),
        }
    }
    let understood = Understood::new(question, &reading, args, &bytes, &options);
    if foreign.history.entries.is_empty() {
        say!("{name}: no client operations found; nothing to check");
    }
    let start = Instant::now();
    let judged = question.timed_by(reading.clock).ask(foreign);
    spent.checking = start.elapsed();
    let answer = judged.answer();
    let lines = match &answer.verdict {
        Verdict::Fail(witness) if witness.entries.len() <= LINES_MAX => {
            operation_lines(&bytes, &options, &witness.entries)
        }
        _ => None,
    };
    Ok(Outcome { foreign: reading.foreign, answer, understood, lines: lines.unwrap_or_default() })
}

/// Draws a violation, if there is one and a place for it; answers the pictures. Files of one name in two directories are
/// told apart by a number.
fn draw(
    file: &Path,
    outcome: &Outcome,
    out: Option<&Path>,
    stems: &mut SortedSet<String>,
) -> Result<Vec<PathBuf>, Trouble> {
    let (Some(out), Verdict::Fail(witness)) = (out, &outcome.answer.verdict) else { return Ok(Vec::new()) };
    let name = file.file_name().map_or_else(|| "history".into(), |name| name.to_string_lossy());
    let stem = name.split('.').next().filter(|stem| !stem.is_empty()).unwrap_or("history");
    let numbered = (2..).map(|number| format!("{stem}-{number}"));
    let stem = std::iter::once(stem.to_string()).chain(numbered).find(|stem| stems.insert(stem.clone()));
    let case = Case::of_file(&file.display().to_string(), &outcome.foreign.history, &outcome.foreign.keys);
    let stem = stem.expect("a number is free");
    let mut pictures =
        reports::plots::WITNESS_PLOTS.iter().map(|(kind, _)| out.join(format!("{stem}-{kind}.svg")));
    if let Some(picture) = pictures.find(|path| path.exists() && !own::begins_with(path, own::PICTURE)) {
        return Err(campaign::foreign(&picture));
    }
    Ok(reports::write_violation(&case, witness, out, &stem).context("cannot write the pictures")?)
}

fn told(file: &Path, outcome: &Outcome, drawn: &[PathBuf]) -> String {
    let word = outcome.answer.verdict.word().to_uppercase();
    let operations = outcome.foreign.history.entries.len();
    let pictures: String = drawn.iter().map(|path| format!("  picture: {}\n", path.display())).collect();
    let lines = match outcome.lines.iter().map(usize::to_string).collect_vec().as_slice() {
        [] => String::new(),
        [only] => format!("  in the file: line {only}\n"),
        all => format!("  in the file: lines {}\n", all.join(", ")),
    };
    format!("{word} {} ({operations} operations)\n{}{lines}{pictures}", file.display(), outcome.answer)
}

fn document(file: &Path, outcome: &Outcome, drawn: &[PathBuf]) -> Value {
    let Answer { verdict, anomalies, not, also_not, strongest, notes } = &outcome.answer;
    let mut document = json!({
        "file": file.display().to_string(),
        "format": outcome.foreign.format.name(),
        "operations": outcome.foreign.history.entries.len(),
        "clients": outcome.understood.clients,
        "understood": outcome.understood.notes,
        "verdict": verdict.word(),
    });
    if let Some((start, assumed)) = &outcome.understood.start {
        document["initial"] = json!(start.to_string());
        document["initial_assumed"] = json!(assumed);
    }
    match verdict {
        Verdict::Pass => {}
        Verdict::Unknown(reason) => document["reason"] = json!(reason),
        Verdict::Fail(witness) => document["witness"] = json!(witness),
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

fn time(what: &str, spent: Spent) {
    let ms = |duration: Duration| duration.as_secs_f64() * 1000.0;
    say!("{what}: parsing {:.3} ms, checking {:.3} ms", ms(spent.parsing), ms(spent.checking));
}
