//! Formats the one-screen terminal summary of a run: key moments, the scenario's hints, the verdict, faults and
//! metrics.

mod faults;
pub(crate) mod metrics;

use std::fmt::Write as _;

use checks::findings::actions;
use checks::verdict::{Verdict, Witness};
use reports::data::summary::story;
use reports::data::{Finding, Run};
use scenarios::format::header_comment::Header;
use scenarios::format::validated::ValidScenario;
use scenarios::runner::Outcome;
use scenarios::runner::verdicts::CheckResult;
use sim_core::types::number::{moment, number};

use crate::terminal::colour::{self, verdict_word};
use crate::terminal::screen::Screen;
use crate::terminal::table::Column::{Left, Right};
use crate::terminal::table::Table;
use crate::terminal::{error_budgets, phrases, services};
use faults::faults;
use metrics::{Amount, metrics};

/// The height of a screen.
const LINES_MAX: usize = 40;

/// Options for a run's summary.
pub struct SummaryOptions {
    /// True if `--check-determinism` ran the scenario twice with identical results.
    pub compared: bool,
    /// Show everything, however long it is.
    pub all_metrics: bool,
}

/// The parts that a summary leaves out, one after the other, until it fits a screen.
#[derive(Clone, Copy, PartialEq, PartialOrd)]
enum Cut {
    Nothing,
    Marks,
    LaterFaults,
    PassedChecks,
    LesserMetrics,
    Calls,
    Hints,
    LaterMoments,
    Story,
}

/// The blocks that are slow to make.
struct Blocks {
    moments: (String, Vec<String>),
    budgets: String,
    services: [String; 2],
    steady: String,
}

/// Formats a run's summary for the terminal.
pub fn summary(loaded: &ValidScenario, outcome: &Outcome, options: &SummaryOptions) -> String {
    use Cut::{Calls, Hints, LaterFaults, LaterMoments, LesserMetrics, Marks, Nothing, PassedChecks, Story};
    let blocks = Blocks {
        moments: key_moments(outcome),
        budgets: error_budgets::summary(loaded, outcome),
        services: services::summary(outcome),
        steady: metrics::steady(outcome),
    };
    let mut text = String::new();
    for cut in [Nothing, Marks, LaterFaults, PassedChecks, LesserMetrics, Calls, Hints, LaterMoments, Story] {
        text = screen(loaded, outcome, options, &blocks, cut).to_string();
        // A program's author needs all that its run tells.
        if options.all_metrics
            || loaded.scenario.model.external().is_some()
            || text.lines().count() <= LINES_MAX
        {
            break;
        }
    }
    text
}

fn screen(
    loaded: &ValidScenario,
    outcome: &Outcome,
    options: &SummaryOptions,
    blocks: &Blocks,
    cut: Cut,
) -> Screen {
    let seed = outcome.record.seed;
    let heading = format!("{} · seed {seed}\n{}", loaded.name, loaded.about());
    let before = |part: Cut, text: String| if cut < part { text } else { String::new() };
    let (sentence, moments) = &blocks.moments;
    let moments = &moments[..moments.len().min(if cut < Cut::LaterMoments { usize::MAX } else { 3 })];
    let amount = match cut {
        _ if options.all_metrics => Amount::All,
        _ if cut < Cut::LesserMetrics => Amount::Main,
        _ => Amount::Few,
    };
    let mut screen = Screen {
        answer: vec![
            heading.trim_end().into(),
            format!("{sentence}{}{}", moments.concat(), verdict(loaded, outcome, cut)),
        ],
        evidence: [
            faults(loaded, outcome, if cut < Cut::LaterFaults { 12 } else { 3 }),
            blocks.budgets.clone(),
            blocks.services[0].clone() + &before(Cut::Calls, blocks.services[1].clone()),
            metrics(loaded, outcome, amount) + &before(Cut::Marks, blocks.steady.clone()),
            before(Cut::Marks, marks(loaded, outcome)),
        ]
        .map(Into::into)
        .into(),
        caveats: outcome.caveat_sentences(&loaded.scenario),
        next: Vec::new(),
    };
    // Skip the hints from the file's header comment if the scenario was modified, because they may not apply.
    if !loaded.changed {
        let mut header = loaded.opening();
        header.look_for = before(Cut::Hints, header.look_for);
        screen.evidence.push(
            hints(loaded, &header, Some(seed).filter(|seed| *seed != loaded.seed()), options.all_metrics)
                .into(),
        );
    }
    // A run stopped by `--max-time` has no reproducible fingerprint to print. If `--out` stored the partial run, that
    // copy has its own replay command.
    if outcome.record.events > 0 {
        let twice = if options.compared { ", identical in two runs" } else { "" };
        let events = number(outcome.record.events as f64);
        screen.suggest("fingerprint", format!("{} ({events} events{twice})", outcome.record.fingerprint));
        screen.suggest_run("again", "run", loaded, seed);
        if outcome.verdict() == "fail" {
            screen.suggest_run("why it fails", "diagnose", loaded, seed);
        }
        screen.suggest_run("step by step", "play", loaded, seed);
        if cut == Cut::Nothing {
            screen.suggest_run("every event", "replay", loaded, seed);
        }
    }
    if cut > Cut::Nothing {
        screen.suggest("details", "add --all");
    }
    screen
}

/// Formats the verdict, the checks, and the witnesses of those that fail.
fn verdict(loaded: &ValidScenario, outcome: &Outcome, cut: Cut) -> String {
    let colour = colour::is_enabled();
    let mut text = String::new();
    let word = verdict_word(outcome.verdict(), colour);
    let expected = match outcome.verdict() {
        // The verdict can be `unknown` in a run that went as expected, for example if a mark was not reached or the
        // model has no invariants.
        "unknown" if outcome.as_expected => "no check failed".to_string(),
        "unknown" if !outcome.untested.is_empty() => "too little evidence".to_string(),
        "unknown" => "a check is undecided".to_string(),
        _ => outcome.rare_pass_note(loaded).unwrap_or_else(|| loaded.expectation(outcome.as_expected)),
    };
    // Writing to a string does not fail.
    let _ = if outcome.checks.is_empty() {
        writeln!(text, "\nverdict      none: the scenario has no checks")
    } else {
        writeln!(text, "\nverdict      {word} ({expected})")
    };
    let mut checks = Table::new(2, &[Left(0), Left(7), Left(0)]);
    let (passed, listed): (Vec<_>, Vec<_>) =
        outcome.checks.iter().partition(|check| cut >= Cut::PassedChecks && check.verdict == Verdict::Pass);
    for check in listed {
        checks.row([&check.name, &verdict_word(check.verdict.word(), colour), &check.detail]);
    }
    text.push_str(&checks.render());
    if !passed.is_empty() {
        let names: Vec<&str> = passed.iter().map(|check| check.name.as_str()).collect();
        let _ = writeln!(text, "  {}: {}", verdict_word("pass", colour), names.join(", "));
    }
    for check in &outcome.checks {
        match &check.verdict {
            Verdict::Fail(witness) if cut < Cut::Story => text.push_str(&violation(witness)),
            // The table has only the first line of a reason.
            Verdict::Unknown(reason) if reason.len() > check.detail.len() && reason.contains('\n') => {
                let _ = writeln!(text, "\n{}", reason.replace('\n', "\n  "));
            }
            _ => {}
        }
    }
    if let Some(keys) = outcome.violated_keys(loaded).filter(|_| cut < Cut::Story) {
        let _ = writeln!(text, "\n{keys}");
    }
    text
}

/// Formats the run's marks, and apart from them the properties that they stand for.
fn marks(loaded: &ValidScenario, outcome: &Outcome) -> String {
    let (model, all) = (&loaded.scenario.model, &outcome.record.marks);
    let plain = all.iter().filter(|(name, _)| model.property(name).is_none());
    let marks: Vec<String> = plain.map(|(name, count)| format!("{name} {count}")).collect();
    let mut properties = scenarios::campaigns::property_tally::PropertyTally::default();
    properties.add(model, all.keys());
    let line =
        if marks.is_empty() { String::new() } else { format!("\nmarks        {}\n", marks.join(", ")) };
    // A run that ended early had no chance to satisfy the rest.
    if properties.is_empty() || outcome.record.violation.is_some() {
        line
    } else {
        line + "\n" + &properties.summary()
    }
}

/// Formats the run's one-sentence summary, and the line of each key moment.
fn key_moments(outcome: &Outcome) -> (String, Vec<String>) {
    let finding = |check: &CheckResult| Finding {
        check: check.name.clone(),
        verdict: check.verdict.clone(),
        detail: check.detail.clone(),
    };
    let findings: Vec<Finding> = outcome.checks.iter().map(finding).collect();
    let metrics: Vec<(String, f64)> =
        outcome.metrics.iter().map(|(name, value)| (name.clone(), *value)).collect();
    let run = Run { findings: &findings, metrics: &metrics, ..Run::of(&outcome.record) };
    let story = story(&run, None);
    let mut moments = Table::new(2, &[Right(0), Left(0)]);
    // The key moments have room for only some of the platform's actions.
    let mut rows: Vec<_> = story.moments.into_iter().map(|own| (own.at, own.text)).collect();
    for action in actions(&outcome.record) {
        if !rows.iter().any(|(_, text)| *text == action.text) {
            rows.push((action.at, action.text));
        }
    }
    rows.sort_by_key(|(at, _)| *at);
    for (at, text) in &rows {
        moments.row([&moment(at.0, outcome.record.ended.0), text]);
    }
    let lines = moments.render().split_inclusive('\n').map(String::from).collect();
    (format!("\n{}\n", phrases::wrapped(&story.sentence, "")), lines)
}

/// Formats the "look for" and "change next" hints from the scenario's header comment.
fn hints(loaded: &ValidScenario, header: &Header, seed: Option<u64>, all: bool) -> String {
    let mut text = String::new();
    if !header.look_for.is_empty() {
        // The hint quotes times and values from the scenario's default seed, so name that seed if another was used.
        let of = seed.map_or_else(String::new, |_| format!(" (with seed {})", loaded.seed()));
        text.push_str(&format!("\nlook for{of}\n{}\n", phrases::wrapped(&header.look_for, "  ")));
    }
    if !header.changes.is_empty() {
        text.push_str("\nchange next\n");
    }
    let shown = if all { header.changes.len() } else { 1 };
    for change in header.changes.iter().take(shown) {
        if let Some(command) = change.command("run", &loaded.name, seed) {
            text.push_str(&format!("  {command}\n"));
        }
        text.push_str(&phrases::wrapped(&change.effect, "    "));
        text.push('\n');
    }
    if header.changes.len() > shown {
        text.push_str(&format!("  ({} more with --all)\n", header.changes.len() - shown));
    }
    text
}

/// Formats a violation's headline and step-by-step explanation.
fn violation(witness: &Witness) -> String {
    let mut text = format!("\n{}: {}\n", witness.anomaly, witness.headline);
    for step in &witness.story {
        let _ = writeln!(text, "  {step}");
    }
    text
}
