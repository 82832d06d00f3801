//! Makes the story of a failure with a display of its progress, and formats it as text or JSON.

use std::cell::Cell;
use std::fmt::Write as _;
use std::time::Duration;

use bugs::explain::{Budget, DecidingStep, Narrative, Statement, Trial, TrialResult, narrate};
use checks::findings::Kind;
use scenarios::format::escape::visible;
use scenarios::format::validated::ValidScenario;
use scenarios::runner::Outcome;
use scenarios::runner::verdicts::CheckResult;
use serde_json::{Value, json};
use sim_core::Time;
use sim_core::types::number::{counted, whole};

use super::progress_format::{Update, clear, has_line, is_json, now};
use super::sequence_diagram::diagram;
use super::table::Column::{Left, Right};
use super::table::Table;
use crate::cli::signals;

/// Maximum number of trials in the text, beside those that findings cite.
const TRIED_MAX: usize = 6;
/// The lines that the causes and events may fill in the short form, and the width at which they wrap. With the verdict and
/// the next commands, that is a screen of 40 lines.
const SCREEN_LINES: usize = 26;
const SCREEN_COLUMNS: usize = 120;
/// The most of these lines that a witness may fill.
const WITNESS_LINES: usize = 10;
/// The characters before the text of a cause, and of an event.
const CAUSE_INDENT: usize = 4;
const EVENT_INDENT: usize = 20;
/// Time between two lines of progress in a log.
const SILENCE_MAX: Duration = Duration::from_secs(5);
const EXHAUSTED: &str =
    "The budget allows no further trial. Shrink the run, or raise --trials and --trial-events of `diagnose`.";

pub fn tell(loaded: &ValidScenario, outcome: &Outcome, failed: &CheckResult, budget: Budget) -> Narrative {
    let (trials, events) = (counted(budget.trials, "trial"), counted(budget.events, "event"));
    say!("squall: looking for the cause, with at most {trials} and {events}");
    let said = Cell::new(now());
    let goes_on = |spent: Budget| {
        let text = &format!("{} of {trials}, {} of {events}", spent.trials, whole(spent.events));
        if has_line() || is_json() {
            Update { done: spent.trials, total: Some(budget.trials), unit: "trials", text }.show();
        } else if said.get().elapsed() > SILENCE_MAX {
            say!("squall: {text}");
            said.set(now());
        }
        !signals::is_stopped()
    };
    let story = narrate(loaded, outcome, failed, budget, &goes_on);
    clear(has_line());
    story
}

pub fn seconds(at: Time) -> String {
    format!("{:.6} s", at.as_secs_f64())
}

/// Formats the most important causes and events that fit on a screen. If the causes only name faults or settings, the
/// start of the check's `witness` comes before the events.
pub fn short_text(story: &Narrative, witness: &[String]) -> String {
    let is_thin = story.causes.iter().all(|cause| matches!(cause.kind, Kind::Fault | Kind::Setting));
    let mut used = 0;
    let mut fits = |indent: usize, text: &str, limit: usize| {
        let lines = (indent + visible(text).chars().count()).div_ceil(SCREEN_COLUMNS);
        let fits = used == 0 || used + lines <= limit;
        used += if fits { lines } else { 0 };
        fits
    };
    let quoted = witness.iter().take_while(|line| is_thin && fits(2, line, WITNESS_LINES)).count();
    let causes = story.causes.iter().map(|cause| (cause, CAUSE_INDENT));
    let mut all = Vec::from_iter(causes.chain(story.events.iter().map(|event| (event, EVENT_INDENT))));
    all.sort_by_key(|(statement, _)| statement.place);
    all.retain(|(statement, indent)| fits(*indent, &statement.text, SCREEN_LINES) || statement.place == 0);
    let is_shown = |statement: &Statement| all.iter().any(|(own, _)| own.place == statement.place);
    let mut text = statements(story, &witness[..quoted], &is_shown);
    if story.is_exhausted {
        _ = writeln!(text, "  {EXHAUSTED}");
    }
    text
}

/// Formats all causes and events, the other trials, and the messages as a diagram.
pub fn full_text(story: &Narrative) -> String {
    let mut text = statements(story, &[], &|_| true) + &tried(story);
    text.extend(diagram(&story.lines).map(|diagram| format!("\nmessages among these steps\n{diagram}")));
    text
}

pub fn indented(lines: &[String]) -> String {
    lines.iter().map(|line| format!("  {line}\n")).collect()
}

fn statements(story: &Narrative, witness: &[String], is_shown: &dyn Fn(&Statement) -> bool) -> String {
    let mut text = String::from("\nwhy it fails\n");
    for cause in story.causes.iter().filter(|cause| is_shown(cause)) {
        _ = writeln!(text, "  - {}", visible(&cause.text));
    }
    if story.causes.is_empty() {
        text.push_str("  Squall has found no cause. The rest is what it saw.\n");
    } else if story.findings().iter().all(|finding| finding.trials.is_empty()) {
        text.push_str("  These are observations. No trial has confirmed a cause.\n");
    }
    if !witness.is_empty() {
        _ = write!(text, "\nwhat the check saw\n{}", indented(witness));
    }
    let events = Vec::from_iter(story.events.iter().filter(|event| is_shown(event)));
    let mut table = Table::new(0, &[Right(5), Right(11), Left(0)]);
    for (index, event) in events.iter().enumerate() {
        table.row([&format!("{}.", index + 1), &seconds(event.at), &visible(&event.text).into_owned()]);
    }
    if !events.is_empty() {
        _ = write!(text, "\nhow it came about\n{}", table.render());
    }
    if let Some((from, until)) = story.traced {
        _ = writeln!(
            text,
            "  The story covers only {} to {} of this long run.",
            seconds(from),
            seconds(until)
        );
    }
    text
}

fn tried(story: &Narrative) -> String {
    let cited: Vec<&usize> = story.findings().into_iter().flat_map(|finding| &finding.trials).collect();
    let others = story.trials.iter().enumerate().filter(|(index, _)| !cited.contains(&index));
    let mut lines = Vec::from_iter(others.map(|(_, trial)| sentence(story, trial) + &control(trial)));
    if lines.len() > TRIED_MAX {
        let more = lines.split_off(TRIED_MAX - 1).len();
        lines.push(format!("`diagnose --json` lists {more} more."));
    }
    if story.is_exhausted {
        lines.push(EXHAUSTED.into());
    }
    let (trials, events) = (counted(story.spent.trials, "run"), counted(story.spent.events, "event"));
    let heading = lines.first().map(|_| format!("\nalso tried ({trials} and {events} in all)\n"));
    heading.into_iter().chain(lines.iter().map(|line| format!("  {}\n", visible(line)))).collect()
}

/// Says how seldom the failure survives other timing, if that has left a trial open.
fn control(trial: &Trial) -> String {
    let control = trial.control.filter(|_| trial.result == TrialResult::Timing);
    control.map_or_else(String::new, |control| {
        format!(
            " With other random draws, {} of {} runs fail.",
            control.unchanged_failures, control.unchanged_runs
        )
    })
}

/// Returns the command that stops a process before the deciding step, or that shows the state of a model after it.
/// `command` gives the command line of a verb.
pub fn deciding(
    story: &Narrative,
    loaded: &ValidScenario,
    command: &dyn Fn(&str) -> String,
) -> Option<String> {
    let DecidingStep { node, from, until } = story.deciding.as_ref()?;
    Some(if loaded.scenario.model.external().is_some() {
        format!("{} --node {node} --at {}", command("debug"), from.since(Time::ZERO))
    } else {
        format!("{} --at {}", command("replay"), until.since(Time::ZERO))
    })
}

fn sentence(story: &Narrative, trial: &Trial) -> String {
    format!("{}, {}.", trial.change, story.failure.phrase(trial.result))
}

pub fn document(story: &Narrative, failed: &CheckResult, seed: u64) -> Value {
    let finding = |Statement { kind, at, text, events, trials, .. }: &Statement| json!({ "at": at, "line": events[0], "text": text, "kind": kind, "events": events, "trials": trials });
    let trial = |trial: &Trial| {
        let [base, scenario] = [&trial.base, &trial.scenario].map(|scenario| scenario.to_brief_text());
        json!({ "text": sentence(story, trial), "result": trial.result, "control": trial.control, "base": base, "scenario": scenario })
    };
    let (failure, Budget { trials, events }) = (&story.failure, story.spent);
    let element = failure.id.element.as_ref().and_then(sim_core::Value::as_int);
    json!({
        "schema": 1,
        "check": failed.name,
        "detail": failed.detail,
        "seed": seed,
        "failure": { "anomaly": failure.id.anomaly, "key": failure.id.key.map(|key| key.0), "element": element },
        "causes": Value::from_iter(story.causes.iter().map(finding)),
        "story": Value::from_iter(story.findings().into_iter().map(finding)),
        "deciding_step": story.deciding.as_ref().map(|step| json!({ "node": step.node, "at": step.from })),
        "past": story.lines,
        "traced_ns": story.traced,
        "trials": Value::from_iter(story.trials.iter().map(trial)),
        "spent": { "trials": trials, "events": events, "exhausted": story.is_exhausted },
    })
}
