//! Formats metric values with their units, and SVG coordinates. The plain number formats are in
//! [`sim_core::types::number`].

use checks::metric::declaration::Unit;
use checks::metric::unit;
pub use sim_core::types::number::{duration, fixed, instant, percent, short, whole};

/// Formats an SVG coordinate with at most one decimal, no trailing zero and no negative zero.
#[must_use]
pub fn coordinate(value: f64) -> String {
    let tenths = if value.is_finite() { (value * 10.0).round() } else { 0.0 };
    let tenths = tenths.clamp(-1e7, 1e7) as i64;
    let sign = if tenths < 0 { "-" } else { "" };
    let (whole, rest) = (tenths.abs() / 10, tenths.abs() % 10);
    if rest == 0 { format!("{sign}{whole}") } else { format!("{sign}{whole}.{rest}") }
}

/// Returns a metric's display name, a unit that suits values up to `greatest`, and the divisor that converts to that
/// unit. A metric without a declared unit has it in its name, as in `recover_ns`.
#[must_use]
pub fn unit_of(name: &str, greatest: f64) -> (String, &'static str, f64) {
    let declared = unit(name);
    // Names of measures may contain spaces, as in `measure_done us_max`.
    let name = &name.replace(' ', "_");
    let plain = |stem: &str| stem.replace(['_', '.'], " ");
    let time = |stem: &str, ns: f64| {
        let (unit, size) = match (greatest * ns).abs() {
            n if n >= 2e9 => ("s", 1e9),
            n if n >= 2e6 => ("ms", 1e6),
            n if n >= 2e3 => ("µs", 1e3),
            _ => ("ns", 1.0),
        };
        (plain(stem), unit, size / ns)
    };
    match declared {
        Some(Unit::Milliseconds(_)) => {
            return time(&name.split('_').filter(|word| *word != "ms").collect::<Vec<_>>().join(" "), 1e6);
        }
        Some(Unit::PerSecond) => return (plain(name).replace(" per s", " per second"), "/s", 1.0),
        Some(_) => return (plain(name), "", 1.0),
        None => {}
    }
    if let Some(stem) = name.strip_suffix("_per_second").or_else(|| name.strip_suffix("_per_s")) {
        return (format!("{} per second", plain(stem)), "/s", 1.0);
    }
    for (infix, ns) in [("_ns", 1.0), ("_us", 1e3), ("_ms", 1e6), ("_seconds", 1e9), ("_s", 1e9)] {
        if let Some(stem) = name.strip_suffix(infix) {
            return time(stem, ns);
        }
        if let Some((before, after)) = name.split_once(&format!("{infix}_")) {
            return time(&format!("{before} {after}"), ns);
        }
    }
    if let Some(stem) = name.strip_suffix("_bytes") {
        let (unit, size) = match greatest.abs() {
            n if n >= 2e9 => ("GB", 1e9),
            n if n >= 2e6 => ("MB", 1e6),
            n if n >= 2e3 => ("kB", 1e3),
            _ => ("B", 1.0),
        };
        return (plain(stem), unit, size);
    }
    (plain(name), "", 1.0)
}

/// Returns the unit as a suffix for a number, with a leading space where needed.
#[must_use]
pub fn unit_suffix(unit: &str) -> String {
    if unit.is_empty() || unit.starts_with(['/', '%']) { unit.to_string() } else { format!(" {unit}") }
}

/// Formats a metric's value with its unit.
#[must_use]
pub fn metric(name: &str, value: f64) -> String {
    let (_, unit, size) = unit_of(name, value);
    format!("{}{}", short(value / size), unit_suffix(unit))
}

#[cfg(test)]
mod tests {
    use super::{coordinate, metric};

    #[test]
    fn a_metric_has_its_declared_unit_or_that_in_its_name() {
        assert_eq!(metric("latency_of_checkout_p99", 2.5), "2.5 ms");
        assert_eq!(metric("lag_orders_us_max", 2_500.0), metric("backlog", 2_500.0));
        assert_eq!(metric("recover_ns", 2.5e9), "2.5 s");
        assert_eq!(metric("latency_ms_p99", 2.5), "2.5 ms");
        assert_eq!(metric("bytes_per_operation", 250.0), "250");
        assert_eq!(metric("ops_per_second", 999.0), "999/s");
    }

    #[test]
    fn coordinates_are_short_and_finite() {
        assert_eq!(coordinate(-0.01), "0");
        assert_eq!(coordinate(12.25), "12.3");
        assert_eq!(coordinate(f64::NAN), "0");
        assert_eq!(coordinate(f64::INFINITY), "0");
    }
}
