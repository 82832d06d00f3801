//! Formats a sweep for the terminal and for its page.

use reports::data::curve::Spacing;
use scenarios::format::escape::quoted;
use sim_core::types::number::percent_fixed;
use studies::sweep::Findings;

use super::points;
use crate::terminal::block::Block;
use crate::terminal::plot::plot;
use crate::terminal::screen::Screen;
use crate::terminal::table::Column::{Left, Right};
use crate::terminal::table::Table;

/// Most points that the table has without `--all`.
const POINTS_SHOWN: usize = 20;

pub(super) fn screen(findings: &Findings, has_files: bool, all: bool) -> Screen {
    let mut screen =
        Screen { answer: findings.conclusions(), caveats: findings.other_caveats(), ..Screen::default() };
    if findings.result.stopped {
        screen.answer.insert(0, "stopped early: too few runs for a conclusion".into());
    }
    let curve = findings.curves.all.first();
    let plot = curve.map(plot).unwrap_or_default();
    let ranks_settings = findings.plan.parameters.len() > 1 && (all || plot.is_empty());
    screen.evidence = vec![Block::plot(plot), points(findings, all)];
    if ranks_settings {
        screen.evidence.extend(sensitivity(findings));
    }
    if let Some(found) = &findings.thresholds {
        if let Some(command) = found.onsets.iter().find_map(|onset| found.command(&findings.plan, onset)) {
            screen.suggest("a failure", command);
        }
        if found.onsets.iter().any(|onset| onset.passes.is_some()) {
            screen.suggest("rarer ones", format!("add --seeds {}", 10 * findings.result.points[0].worlds));
        }
    } else {
        screen.suggest_failure(&findings.checks, &findings.plan.candidates);
        let can_search = findings.plan.spec.latin.is_none()
            && findings.plan.parameters.len() == 1
            && findings.plan.spec.objective.is_none()
            && curve.is_some_and(|own| own.spacing != Spacing::Names);
        if let Some(check) = findings.checks.with_threshold(&findings.metrics).filter(|_| can_search) {
            screen.suggest("its onset", format!("add --threshold {}", quoted(check)));
        }
    }
    if !has_files {
        screen.suggest_report(None);
    }
    screen
}

/// Formats the table of points. A short one has the points that the answer names, and an even sample of the others.
fn points(findings: &Findings, all: bool) -> Block {
    let order = points::order(findings);
    let onsets =
        findings.thresholds.iter().flat_map(|found| &found.onsets).flat_map(|own| [own.passes, own.fails]);
    let named: Vec<usize> =
        onsets.chain([findings.result.best]).flatten().chain(findings.result.front.clone()).collect();
    let sampled = |position: usize| {
        (0..POINTS_SHOWN).any(|step| position == step * (order.len() - 1) / (POINTS_SHOWN - 1))
    };
    let shown = order
        .iter()
        .enumerate()
        .filter(|(position, point)| all || sampled(*position) || named.contains(point));
    let shown: Vec<usize> = shown.map(|(_, point)| *point).collect();
    let cells = points::table(findings, &shown);
    let mut table =
        Table::new(0, &[vec![Left(0)], vec![Right(0); cells.numbers.len()], vec![Left(0)]].concat());
    table.head(cells.head);
    cells.rows.into_iter().for_each(|row| table.row(row));
    let more = match order.len() - shown.len() {
        0 => String::new(),
        count => format!("; {count} more points with --all"),
    };
    Block::from(table) + format!("  (with 95% intervals{more})")
}

fn sensitivity(findings: &Findings) -> Vec<Block> {
    let mut tables = Vec::new();
    for (metric, effects) in &findings.result.sensitivity {
        let fit = effects
            .r_squared
            .map_or(String::new(), |share| format!(" (the linear fit explains {})", percent_fixed(share, 0)));
        let mut table = Table::new(0, &[Left(0), Right(0), Left(0)]);
        table.head([
            format!("{metric} by setting"),
            "share of the variance".into(),
            format!("standardized coefficient{fit}"),
        ]);
        for (index, parameter) in findings.plan.parameters.iter().enumerate() {
            let share = effects.first_order[index].map_or("–".to_string(), |share| percent_fixed(share, 0));
            let coefficient =
                effects.coefficients[index].map_or("–".to_string(), |value| format!("{value:+.2}"));
            table.row([&parameter.path, &share, &coefficient]);
        }
        tables.push(table.into());
    }
    tables
}
