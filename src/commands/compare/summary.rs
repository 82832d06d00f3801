//! Formats a comparison for the terminal and for its page.

use checks::metric::is_latency;
use reports::data::answer::Answer;
use reports::data::estimate::Estimate;
use scenarios::format::escape::quoted;
use scenarios::runner::replay::command;
use sim_core::types::number::{counted, difference_with_interval, percent_trimmed, rounded_to};
use studies::compare::MetricComparison;
use studies::compare::all_days::refutation::SEEDS_TO_SCREEN;
use studies::compare::all_days::review::Review;
use studies::compare::judged::Judged;
use studies::compare::study::Findings;
use studies::findings::curves::estimate;
use studies::findings::trend;
use studies::options::metric::direction_name;

use super::answer::answer;
use super::{day_table, overview, phase_table};
use crate::terminal::block::Block;
use crate::terminal::phrases::quantile;
use crate::terminal::plot::plot;
use crate::terminal::screen::Screen;
use crate::terminal::table::Column::{Left, Right};
use crate::terminal::table::Table;

pub(super) fn summary(findings: &Findings, has_files: bool, all: bool) -> String {
    // Scripts read the recommendation for all days from the last line.
    screen(findings, has_files, all).to_string() + &bad_days(&findings.review).render()
}

pub(super) fn for_page(findings: &Findings) -> Answer {
    let mut screen = screen(findings, true, false);
    screen.evidence.push(bad_days(&findings.review));
    screen.for_page(findings.review.usual().found.command.clone())
}

/// Formats the usual day: in detail with selected metrics or `all`, and otherwise as a summary.
fn screen(findings: &Findings, has_files: bool, all: bool) -> Screen {
    let review = &findings.review;
    let Judged { plan, found: result, runs, reservations, .. } = review.usual();
    let is_brief = !all && plan.metrics.is_empty();
    let is_about_failure =
        is_brief && findings.saved_run.as_ref().is_some_and(|run| run.fails_with(result.baseline));
    let caveats = if is_about_failure { review.caveats().of_verdicts() } else { review.caveats() };
    let mut screen = Screen { answer: answer(findings), caveats: caveats.sentences(), ..Screen::default() };
    screen.caveats.extend(findings.doubt());
    if result.stopped {
        screen.answer.insert(
            0,
            "stopped early: the results cover only the seeds before the first unfinished one".into(),
        );
    }
    let curve = findings.curves.all.first().filter(|curve| curve.levels.len() > 2);
    // A flat line of a metric that nobody has asked for is not worth its space.
    screen
        .evidence
        .extend(curve.filter(|curve| !is_brief || trend::has_effect(curve, runs)).map(plot).map(Block::plot));
    let seeds = format!(
        "  {}, each run with all {} candidates",
        counted(result.seeds.len() as u64, "seed"),
        result.labels.len()
    );
    if !is_brief {
        let tables = result.metrics.iter().map(|(name, metric)| details(review.usual(), name, metric));
        let tables = tables.reduce(|all, next| all + "\n".to_string() + next).unwrap_or_default();
        let others = result.conclusions.iter().filter(|sentence| !screen.answer.contains(sentence));
        let others: Vec<String> = others.cloned().chain(findings.checks.bound("candidate")).collect();
        screen.evidence.extend([tables + seeds, failures(findings), others.join("\n").into()]);
    } else if is_about_failure {
        let bound = findings.checks.bound("candidate").map(|bound| format!("with other seeds, {bound}"));
        screen.evidence.extend([failures(findings), bound.unwrap_or_default().into()]);
    } else {
        screen.caveats.extend(reservations.sentences(result));
        match phase_table::table(result).filter(|_| findings.curves.all.is_empty()) {
            Some(table) => screen.evidence.push(Block::from(phase_table::format_table(&table)) + seeds),
            None => screen.evidence.push(overview::overview(plan, result, &screen.answer)),
        }
        let example = match findings.metrics.is_empty() {
            true => curve.map_or("NAME".into(), |curve| quoted(&curve.metric)),
            false => quoted(&findings.metrics.join(",")),
        };
        screen.suggest("to choose", format!("add --metric {example}"));
    }
    suggest(findings, has_files, &mut screen);
    screen
}

fn suggest(findings: &Findings, has_files: bool, screen: &mut Screen) {
    let Judged { plan, found: result, .. } = findings.review.usual();
    if let Some(cure) = findings.saved_run.as_ref().and_then(|run| run.first_cure(result.baseline)) {
        let loaded = &plan.candidates[cure].loaded;
        screen.suggest("test the fix", command("hunt", &loaded.name, &loaded.overrides, None));
    } else {
        screen.suggest_failure(&findings.checks, &plan.candidates);
    }
    if let Some(command) = result.metastable_command() {
        screen.suggest("more load", command);
    }
    if !findings.review.has_bad_days() {
        screen.suggest("bad days", "none were tried; add --bad-days");
    }
    if !has_files {
        screen.suggest_report(None);
    }
}

/// Formats each candidate's failure rates, if a check fails.
fn failures(findings: &Findings) -> Block {
    let columns = findings.checks.columns(&findings.metrics);
    if columns.is_empty() {
        return Block::default();
    }
    let mut table = Table::new(2, &[Left(0), Right(0)]);
    table.head(["candidate"].into_iter().chain(columns.iter().map(|(head, _)| head.as_str())));
    for (index, label) in findings.review.usual().found.labels.iter().enumerate() {
        table.row([label].into_iter().chain(columns.iter().map(|(_, cells)| &cells[index])));
    }
    table.into()
}

/// Formats the table of one metric.
fn details(day: &Judged, name: &str, metric: &MetricComparison) -> Block {
    let result = &day.found;
    let error_rates: Vec<f64> = (0..result.labels.len()).map(|c| day.error_rate(c).unwrap_or(0.0)).collect();
    let better = match direction_name(metric.better) {
        "unknown" => String::new(),
        way => format!(" ({way} is better)"),
    };
    let mut table = Table::new(2, &[Left(0), Right(8)]);
    // A latency leaves out the operations that failed.
    let shows_failures = is_latency(name) && error_rates.iter().any(|rate| *rate > 0.0);
    for (c, label) in result.labels.iter().enumerate() {
        let stats = &metric.candidates[c];
        let error = overview::error(metric, c);

        let mut cells = vec![("candidate", label.clone())];
        match estimate(name, stats) {
            Estimate::Rate(rate) => cells.push(("fails in", rate.to_string())),
            Estimate::Mean { mean, .. } => {
                cells.extend([
                    ("mean", rounded_to(mean, error)),
                    ("p50", quantile(stats.p50, error)),
                    ("p99", quantile(stats.p99, error)),
                ]);
            }
        }
        let own = &metric.differences[c];
        let [difference, seeds] = match c == result.baseline {
            true => ["baseline".into(), String::new()],
            false => [
                difference_with_interval(own.mean, own.ci95, own.worlds),
                format!("{} / {}", own.smaller, own.greater),
            ],
        };
        cells.extend([("difference from baseline", difference), ("seeds with less / more", seeds)]);
        cells.extend(shows_failures.then(|| ("failed", percent_trimmed(error_rates[c], 3))));
        if c == 0 {
            table.head(cells.iter().map(|(head, _)| head));
        }
        table.row(cells.iter().map(|(_, cell)| cell));
    }
    Block::from(format!("{name}{better}\n")) + table
}

/// Formats the table of all days, and their conclusions.
fn bad_days(review: &Review) -> Block {
    if !review.has_bad_days() {
        return Block::default();
    }
    let labels = &review.usual().found.labels;
    let mut legend = Table::new(2, &[Left(0)]);
    labels.iter().enumerate().for_each(|(c, label)| legend.row([format!("#{}", c + 1), label.clone()]));
    let mut table = Table::new(2, &[Left(0), Left(0), Right(10)]);
    let mut rows = day_table::table(review, (1..=labels.len()).map(|c| format!("#{c}"))).into_iter();
    table.head(rows.next().unwrap_or_default());
    rows.for_each(|row| table.row(row));
    let confirmed = review.days.iter().filter(|day| day.is_bad_day() && !day.is_incomplete());
    let seeds = confirmed.map(|day| day.found.seeds.len()).min().unwrap_or(0);
    let tried = review.coverage.as_ref().map_or(0, |coverage| coverage.tried.len());
    let sentences: String = review.of_bad_days().iter().map(|sentence| format!("{sentence}\n")).collect();
    let heading = format!(
        "\nBad days: {tried} screened with {SEEDS_TO_SCREEN} seeds each, and these confirmed with at least {seeds} others\n"
    );
    Block::from(heading) + legend + "\n".to_string() + table + format!("\n{sentences}")
}
