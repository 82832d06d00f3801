//! Compares the guard's figures with their baseline.

use std::collections::BTreeMap;

/// Figures by name. Less is better.
pub type Figures = BTreeMap<String, f64>;

/// The result of a comparison with the baseline.
#[derive(Debug, Default)]
pub struct Verdict {
    /// A line for each figure that both sides have.
    pub table: String,
    /// The reasons to fail: figures that grew by the limit or more, and figures that one side lacks.
    pub failures: Vec<String>,
    /// The figures that fell by the limit or more. Their baseline would let a regression pass.
    pub improved: Vec<String>,
}

/// Compares `measured` with `baseline`. `limit` is the share of growth at which a figure fails.
#[must_use]
pub fn judge(baseline: &Figures, measured: &Figures, limit: f64) -> Verdict {
    let mut verdict = Verdict::default();
    for (name, &value) in measured {
        let Some(&before) = baseline.get(name) else {
            verdict.failures.push(format!("{name} is not in the baseline"));
            continue;
        };
        let change = (value - before) / before;
        let percent = format!("{:+.1}%", change * 100.0);
        verdict.table += &format!("{name:<34} {before:>9.1} {value:>9.1} {percent:>8}\n");
        if !(value > 0.0 && before > 0.0) {
            verdict.failures.push(format!("{name} is not a positive number"));
        } else if change >= limit {
            verdict.failures.push(format!("{name} {percent}"));
        } else if change <= -limit {
            verdict.improved.push(name.clone());
        }
    }
    let unmeasured = baseline.keys().filter(|name| !measured.contains_key(*name));
    verdict.failures.extend(unmeasured.map(|name| format!("{name} is only in the baseline")));
    verdict
}

#[cfg(test)]
mod tests {
    use super::{Figures, judge};

    fn check(measured: &[(&str, f64)], limit: f64, failures: &[&str], improved: &[&str]) {
        let baseline = Figures::from([("a".into(), 100.0), ("b".into(), 200.0)]);
        let measured = measured.iter().map(|(name, value)| (name.to_string(), *value)).collect();
        let verdict = judge(&baseline, &measured, limit);
        assert_eq!(verdict.failures, failures);
        assert_eq!(verdict.improved, improved);
    }

    #[test]
    fn a_figure_fails_from_the_limit_on() {
        check(&[("a", 102.9), ("b", 194.1)], 0.03, &[], &[]);
        check(&[("a", 103.0), ("b", 200.0)], 0.03, &["a +3.0%"], &[]);
        check(&[("a", 109.9), ("b", 220.0)], 0.10, &["b +10.0%"], &[]);
    }

    #[test]
    fn an_improvement_passes_and_excuses_nothing() {
        check(&[("a", 50.0), ("b", 200.0)], 0.03, &[], &["a"]);
        check(&[("a", 50.0), ("b", 208.0)], 0.03, &["b +4.0%"], &["a"]);
    }

    #[test]
    fn both_sides_need_the_same_figures() {
        check(
            &[("a", 100.0), ("c", 1.0)],
            0.03,
            &["c is not in the baseline", "b is only in the baseline"],
            &[],
        );
    }

    #[test]
    fn a_failed_measurement_is_no_improvement() {
        let failures = ["a is not a positive number", "b is not a positive number"];
        check(&[("a", 0.0), ("b", f64::NAN)], 0.03, &failures, &[]);
    }
}
