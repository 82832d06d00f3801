//! The gate's steps with their budgets, and the table of times.
//!
//! Machines differ by a factor of two, so the unit of a budget is the CPU time of a cold release build of 8519bfd7.

use super::lanes::Ended;
use super::name;
use super::steps::Step;

/// Fifty minutes on two slow cores. To add a check within it, move another to the release check.
const TOTAL: f64 = 3.8;

/// The cost of today's release build. The gate derives the unit from it, so measure it again when the code has grown.
pub const RELEASE_BUILD: f64 = 1.0;

/// The rest of the total is for compiling this program and installing tools.
pub const GATE: [(Step, f64); 13] = [
    (Step::Install, RELEASE_BUILD),
    (Step::Fmt, 0.01),
    (Step::Readme, 0.35),
    (Step::Test, 0.9),
    (Step::Clippy, 0.32),
    (Step::Scripts, 0.05),
    (Step::Examples, 0.02),
    (Step::Long, 0.65),
    (Step::Speed, 0.22),
    (Step::Stored, 0.11),
    (Step::Sample, 0.08),
    (Step::Lesson, 0.01),
    (Step::Python, 0.03),
];

/// Returns the table of the gate. `unit` is in CPU seconds, if it is known.
pub fn table(ended: &[Ended], elapsed: u64, cpu: Option<f64>, unit: Option<f64>) -> String {
    let row = |name: &str, elapsed: u64, cpu: Option<f64>, budget: Option<f64>| {
        let units = cpu.zip(unit).map(|(cpu, unit)| (100.0 * cpu / unit).round() / 100.0);
        let is_over = units.zip(budget).is_some_and(|(units, budget)| units > budget);
        let remark = if is_over { "  over budget" } else { "" };
        format!("{name:<10}{elapsed:>9}{}{}{}{remark}", cell(cpu, 0), cell(units, 2), cell(budget, 2))
    };
    let mut lines = vec![format!("{:<10}{:>9}{:>9}{:>9}{:>9}", "step", "seconds", "CPU", "units", "budget")];
    for one in ended {
        let budget = GATE.iter().find(|(step, _)| *step == one.step).map(|(_, budget)| *budget);
        let failure = if one.has_passed { "" } else { "  FAILED" };
        lines.push(row(&name(&one.step), one.elapsed, one.cpu, budget) + failure);
    }
    lines.push(row("total", elapsed, cpu, Some(TOTAL)));
    lines.join("\n")
}

pub fn cell(number: Option<f64>, decimals: usize) -> String {
    format!("{:>9}", number.map_or("-".into(), |number| format!("{number:.decimals$}")))
}

#[cfg(test)]
mod tests {
    use super::{Ended, GATE, Step, TOTAL, table};

    #[test]
    fn the_budgets_of_the_steps_fit_the_total() {
        assert!(GATE.iter().map(|(_, budget)| budget).sum::<f64>() < TOTAL);
    }

    #[test]
    fn each_step_stands_beside_its_budget() {
        let ended = [
            Ended { step: Step::Readme, has_passed: true, elapsed: 200, cpu: Some(360.0) },
            Ended { step: Step::Test, has_passed: false, elapsed: 500, cpu: Some(900.0) },
        ];
        let expected = [
            "step        seconds      CPU    units   budget",
            "readme          200      360     0.36     0.35  over budget",
            "test            500      900     0.90     0.90  FAILED",
            "total           700     1300     1.30     3.80",
        ];
        assert_eq!(table(&ended, 700, Some(1300.0), Some(1000.0)), expected.join("\n"));
        assert!(table(&ended, 700, Some(1300.0), None).contains("360        -     0.35\n"));
    }
}
