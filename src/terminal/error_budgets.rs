//! Prints error budgets (the share of operations that may miss an objective): which causes consumed each budget, and
//! its burn rate over time.

use std::fmt::Write as _;

use checks::properties::bounds::{BurnWindow, in_days};
use checks::properties::error_budget::Cause;
use scenarios::format::validated::ValidScenario;
use scenarios::runner::Outcome;
use scenarios::runner::objectives::{Objective, objectives};
use sim_core::types::number::{counted, moment, percent_fixed};
use sim_core::{Ratio, Time};

use crate::terminal::table::Column::{Left, Right};
use crate::terminal::table::Table;

/// Maximum number of causes listed. The rest are summed on one line.
const CAUSES_SHOWN: usize = 6;
/// Maximum number of reasons for missing the objective that are listed per cause.
const REASONS_SHOWN: usize = 3;

/// Formats the error budgets of a run's objectives. Empty if there are no objectives or no budget was spent.
pub fn summary(loaded: &ValidScenario, outcome: &Outcome) -> String {
    let all = objectives(&loaded.scenario, &outcome.record);
    all.iter()
        .filter(|objective| !objective.account.causes.is_empty())
        .map(|objective| format_budget(objective, outcome))
        .collect()
}

fn format_budget(objective: &Objective, outcome: &Outcome) -> String {
    let share = Ratio::new(objective.goal.share).map_or(String::new(), |share| share.to_string());
    let period = objective.period.map_or("the run".to_string(), in_days);
    let checks::properties::error_budget::BudgetReport { budget, causes } = &objective.account;
    let at = |at: Time| moment(at.0, outcome.record.ended.0);
    let within = objective.goal.within;
    if objective.goal.share >= 1.0 {
        let line = |cause| format!("  {}\n", format_cause(cause, &at));
        let mut lines: Vec<String> = causes.iter().take(CAUSES_SHOWN).map(line).collect();
        if causes.len() > CAUSES_SHOWN {
            lines.push(format!("  {}\n", counted((causes.len() - CAUSES_SHOWN) as u64, "other cause")));
        }
        return format!(
            "\nobjective missed, with no error budget: {share} within {within}\n{}",
            lines.concat()
        );
    }
    let mut text = match objective.periods.iter().filter(|(_, spent)| *spent > 1.0).count() {
        _ if objective.periods.is_empty() => {
            format!(
                "\nerror budget of {period} spent {}: {share} within {within}\n",
                format_spent(budget.spent)
            )
        }
        over => format!(
            "\nerror budgets of {} periods of {period}, {over} of them overspent: {share} within {within}\n  in parts of one budget:\n",
            objective.periods.len()
        ),
    };
    let table = || Table::new(2, &[Right(6), Left(0)]);
    let mut by_cause = table();
    for cause in causes.iter().take(CAUSES_SHOWN) {
        by_cause.row([format_spent(cause.spent), format_cause(cause, &at)]);
    }
    let rest = causes.iter().skip(CAUSES_SHOWN);
    if rest.len() > 0 {
        let (count, spent) = (rest.len(), rest.map(|cause| cause.spent).sum());
        by_cause.row([format_spent(spent), format!("{count} other causes")]);
    }
    text.push_str(&by_cause.render());
    // Writing to a string does not fail.
    let _ = writeln!(
        text,
        "  burn rate {}  up to {:.1}, at {}",
        sparkline(&objective.stretches),
        budget.burn_max,
        at(budget.burn_at)
    );
    let mut by_period = table();
    for (from, spent) in &objective.periods {
        by_period
            .row([format_spent(*spent), format!("of its budget spent by the period from {} on", at(*from))]);
    }
    text + &by_period.render()
}

fn format_spent(share: f64) -> String {
    percent_fixed(share, if 100.0 * share >= 9.95 || share == 0.0 { 0 } else { 2 })
}

/// Formats one cause of budget spending: its time, and why operations missed the objective.
fn format_cause(cause: &Cause, at: &dyn Fn(Time) -> String) -> String {
    let from = at(cause.from);
    let name = match (&cause.name, cause.times) {
        (None, _) => "no fault in force".to_string(),
        (Some(name), 1) => format!("{name} at {from}"),
        (Some(name), times) => format!("{name}, {times} times from {from} on"),
    };
    let reason =
        cause.why.iter().take(REASONS_SHOWN).map(|(reason, count)| format!("{} {count}", reason.words()));
    let operations = if cause.missed == 1 { "operation" } else { "operations" };
    format!("{name}: {} {operations} ({})", cause.missed, reason.collect::<Vec<_>>().join(", "))
}

/// Renders the burn rate as a sparkline, one character per window. The lowest bar means within budget, and each higher
/// bar is a doubling.
fn sparkline(stretches: &[BurnWindow]) -> String {
    const MARKS: [char; 8] = ['▁', '▂', '▃', '▄', '▅', '▆', '▇', '█'];
    let mark = |window: &BurnWindow| match window.burn {
        burn if burn <= 0.0 => '·',
        burn if burn <= 1.0 => MARKS[0],
        burn => MARKS[(1 + (burn as u64).ilog2() as usize).min(MARKS.len() - 1)],
    };
    stretches.iter().map(mark).collect()
}

#[cfg(test)]
mod tests {
    use checks::properties::bounds::BurnWindow;

    use super::{format_spent, sparkline};

    #[test]
    fn a_curve_has_a_mark_for_each_doubling() {
        let stretches =
            [0.0, 0.5, 1.5, 2.0, 5.0, 1_000.0].map(|burn| BurnWindow { burn, ..BurnWindow::default() });
        assert_eq!(sparkline(&stretches), "·▁▂▃▄█");
        assert_eq!([0.0, 0.0123, 0.43].map(format_spent), ["0%", "1.23%", "43%"]);
    }
}
