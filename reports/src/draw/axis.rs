//! Chart axes for plotters: linear, logarithmic and "nines" scales, with ticks at round values.
//!
//! Logarithms come from libm, so that the SVG is byte-identical on every machine. Out-of-range values are clamped to
//! the axis.

use std::ops::Range;

use plotters::coord::ranged1d::{KeyPointHint, NoDefaultFormatting, Ranged, ValueFormatter};

use crate::draw::number::{fixed, short};

/// Ranges and magnitudes below this value count as zero.
const EPSILON: f64 = 1e-9;
/// Axis bounds are clamped to this magnitude.
const MAX_MAGNITUDE: f64 = 1e15;

/// Mapping from values to positions on an axis.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Scale {
    Linear,
    Log,
    /// Percentile scale, −log₁₀(1 − p): 90%, 99% and 99.9% are evenly spaced.
    Nines,
}

/// A chart axis with its range and ticks.
#[derive(Clone, Debug, PartialEq)]
pub struct Axis {
    pub scale: Scale,
    /// Lower bound.
    pub from: f64,
    /// Upper bound.
    pub to: f64,
    /// Tick values and their labels.
    pub ticks: Vec<(f64, String)>,
    /// Axis title, including the unit.
    pub title: String,
}

impl Axis {
    /// Creates an axis of simulated time from 0 to `end_ns`, with about `wanted` ticks. Values are in nanoseconds.
    #[must_use]
    pub fn time(end_ns: u64, wanted: usize) -> Axis {
        Axis::titled_time(end_ns, wanted, "simulated time")
    }

    /// Like [`Axis::time`], with `title` before the unit.
    pub(crate) fn titled_time(end_ns: u64, wanted: usize, title: &str) -> Axis {
        let (unit, size) = match end_ns {
            n if n >= 72_000_000_000_000 => ("h", 3.6e12),
            n if n >= 1_200_000_000_000 => ("min", 60e9),
            n if n >= 2_000_000_000 => ("s", 1e9),
            n if n >= 2_000_000 => ("ms", 1e6),
            n if n >= 2_000 => ("µs", 1e3),
            _ => ("ns", 1.0),
        };
        let end = end_ns.max(1) as f64;
        let (step, decimals) = tick_step(end / size, wanted);
        let ticks = multiples(0.0, end / size, step);
        let ticks: Vec<_> = ticks.map(|tick| (tick * size, fixed(tick, decimals))).collect();
        Axis { scale: Scale::Linear, from: 0.0, to: end, ticks, title: format!("{title} ({unit})") }
    }

    /// Creates a linear axis from zero to the first tick at or above `greatest`.
    #[must_use]
    pub fn from_zero(greatest: f64, wanted: usize, title: &str) -> Axis {
        let greatest =
            if greatest.is_finite() && greatest > EPSILON { greatest.min(MAX_MAGNITUDE) } else { 1.0 };
        let (step, decimals) = tick_step(greatest, wanted);
        let to = (greatest / step - 1e-9).ceil() * step;
        let ticks: Vec<_> = multiples(0.0, to, step).map(|tick| (tick, fixed(tick, decimals))).collect();
        Axis { scale: Scale::Linear, from: 0.0, to, ticks, title: title.to_string() }
    }

    /// Creates a linear axis over the given range, rounded outward to ticks. A single-value range is padded on both
    /// sides.
    #[must_use]
    pub fn spanning(min: f64, greatest: f64, wanted: usize, title: &str) -> Axis {
        let (mut min, mut greatest) = match (min.is_finite(), greatest.is_finite()) {
            (true, true) if min <= greatest => {
                (min.clamp(-MAX_MAGNITUDE, MAX_MAGNITUDE), greatest.clamp(-MAX_MAGNITUDE, MAX_MAGNITUDE))
            }
            _ => (0.0, 1.0),
        };
        if greatest - min <= (greatest.abs().max(min.abs()) * EPSILON).max(EPSILON) {
            let half = if min.abs() <= EPSILON { 0.5 } else { min.abs() * 0.1 };
            (min, greatest) = (min - half, greatest + half);
        }
        let (step, decimals) = tick_step(greatest - min, wanted);
        let (from, to) = ((min / step + 1e-9).floor() * step, (greatest / step - 1e-9).ceil() * step);
        let ticks: Vec<_> = multiples(from, to, step).map(|tick| (tick, fixed(tick, decimals))).collect();
        Axis { scale: Scale::Linear, from, to, ticks, title: title.to_string() }
    }

    /// Creates a logarithmic axis for durations in nanoseconds. Each tick label has its own unit.
    #[must_use]
    pub fn log_durations(least_ns: f64, greatest_ns: f64, title: &str) -> Axis {
        let min = if least_ns.is_finite() { least_ns.clamp(1.0, MAX_MAGNITUDE) } else { 1.0 };
        let greatest = if greatest_ns.is_finite() { greatest_ns.clamp(min, 1e19) } else { min };
        Axis::log(min, greatest, title, crate::draw::number::duration)
    }

    /// Creates a logarithmic axis for positive values, whose ticks `label` formats.
    pub(crate) fn log(min: f64, greatest: f64, title: &str, label: fn(f64) -> String) -> Axis {
        let decades = libm::log10(greatest / min);
        let digits: &[f64] = match decades {
            d if d > 4.0 => &[1.0],
            d if d > 2.0 => &[1.0, 3.0],
            d if d > 0.8 => &[1.0, 2.0, 5.0],
            _ => &[1.0, 1.5, 2.0, 3.0, 4.0, 5.0, 6.0, 8.0],
        };
        let mut candidates = Vec::new();
        let mut decade = libm::pow(10.0, libm::floor(libm::log10(min)).clamp(-30.0, -1.0));
        while decade <= 1e20 {
            candidates.extend(digits.iter().map(|digit| digit * decade));
            decade *= 10.0;
        }
        let from = candidates.iter().rev().find(|c| **c <= min * 1.000_001).copied().unwrap_or(min);
        let to = candidates.iter().find(|c| **c >= greatest * 0.999_999).copied().unwrap_or(greatest);
        let to = if to <= from { from * 2.0 } else { to };
        let inside = candidates.into_iter().filter(|c| (from..=to).contains(c));
        let ticks: Vec<_> = inside.map(|tick| (tick, label(tick))).collect();
        Axis { scale: Scale::Log, from, to, ticks, title: title.to_string() }
    }

    /// Creates a percentile axis from 0% to as many nines as `samples` can resolve, between 90% and 99.999%.
    #[must_use]
    pub fn nines(samples: usize, title: &str) -> Axis {
        let all = [(0.0, "0%"), (0.5, "50%"), (0.9, "90%"), (0.99, "99%"), (0.999, "99.9%")];
        let all = all.into_iter().chain([(0.9999, "99.99%"), (0.99999, "99.999%")]);
        let shown = |p: f64| p <= 0.9 || (1.0 - p) * samples as f64 >= 0.999;
        let ticks: Vec<(f64, String)> =
            all.filter(|(p, _)| shown(*p)).map(|(p, text)| (p, text.to_string())).collect();
        let last = ticks.last().map_or(0.9, |(p, _)| *p);
        // Extend the axis past both the last tick and the curve's last step, to leave room for the curve's rise to the
        // maximum sample.
        let last_step = 1.0 - 1.0 / samples.clamp(1, 1_000_000) as f64;
        let to = 1.0 - (1.0 - last.max(last_step)) * 0.6;
        Axis { scale: Scale::Nines, from: 0.0, to, ticks, title: title.to_string() }
    }

    /// Creates an axis from 0 to `to`, without ticks.
    pub(crate) fn unlabelled(to: f64) -> Axis {
        Axis { scale: Scale::Linear, from: 0.0, to, ticks: Vec::new(), title: String::new() }
    }

    /// Creates an axis with one unit for each category, labeled in the middle. Category n spans n to n + 1.
    pub(crate) fn categories(labels: impl Iterator<Item = String>) -> Axis {
        let ticks: Vec<(f64, String)> =
            labels.enumerate().map(|(index, label)| (index as f64 + 0.5, label)).collect();
        let axis = Axis::unlabelled(ticks.len().max(1) as f64);
        Axis { ticks, ..axis }
    }

    /// Counts values in `bins` columns of equal width.
    pub(crate) fn bin(&self, values: &[f64], bins: usize) -> Vec<usize> {
        let mut counts = vec![0; bins];
        for value in values {
            counts[((self.position(*value) * bins as f64) as usize).min(bins - 1)] += 1;
        }
        counts
    }

    /// Returns the position of `value` on the axis, from 0 (start) to 1 (end).
    #[must_use]
    pub fn position(&self, value: f64) -> f64 {
        let value = if value.is_nan() { self.from } else { value.clamp(self.from, self.to) };
        let bend = |value: f64| match self.scale {
            Scale::Linear => value,
            Scale::Log => libm::log10(value),
            Scale::Nines => -libm::log10(1.0 - value),
        };
        let (from, to) = (bend(self.from), bend(self.to));
        if to > from { (bend(value) - from) / (to - from) } else { 0.0 }
    }
}

/// Returns a round tick interval (1, 2 or 5 times a power of ten) that gives about `wanted` ticks over `span`, and the
/// number of decimals to print.
fn tick_step(span: f64, wanted: usize) -> (f64, usize) {
    let rough = (span / wanted.max(1) as f64).max(1e-12);
    let mut power = 1e-12;
    let mut decimals: i32 = 12;
    while power * 10.0 <= rough * 1.000_001 {
        power *= 10.0;
        decimals -= 1;
    }
    // Repeated multiplication accumulates rounding error, so parse the exact power of ten.
    if decimals >= 0 {
        power = format!("1e-{decimals}").parse().unwrap_or(power);
    } else {
        power = format!("1e{}", -decimals).parse().unwrap_or(power);
    }
    let (factor, more) = match rough / power {
        r if r <= 1.000_001 => (1.0, 0),
        r if r <= 2.000_001 => (2.0, 0),
        r if r <= 5.000_001 => (5.0, 0),
        _ => (10.0, 1),
    };
    (power * factor, usize::try_from(decimals - more).unwrap_or(0))
}

fn multiples(from: f64, to: f64, step: f64) -> impl Iterator<Item = f64> {
    let first = (from / step - 1e-6).ceil();
    let last = (to / step + 1e-6).floor();
    let many = (last - first).clamp(-1.0, 1000.0) as i64;
    (0..=many).map(move |i| (first + i as f64) * step)
}

impl Ranged for Axis {
    type FormatOption = NoDefaultFormatting;
    type ValueType = f64;

    fn map(&self, value: &f64, limit: (i32, i32)) -> i32 {
        let span = f64::from(limit.1) - f64::from(limit.0);
        (f64::from(limit.0) + span * self.position(*value)).round() as i32
    }

    fn key_points<H: KeyPointHint>(&self, _hint: H) -> Vec<f64> {
        self.ticks.iter().map(|(value, _)| *value).collect()
    }

    fn range(&self) -> Range<f64> {
        self.from..self.to
    }
}

impl ValueFormatter<f64> for Axis {
    fn format_ext(&self, value: &f64) -> String {
        let known = self.ticks.iter().find(|(tick, _)| tick == value);
        known.map_or_else(|| short(*value), |(_, text)| text.clone())
    }
}

#[cfg(test)]
mod tests {
    use super::Axis;

    fn labels(axis: &Axis) -> String {
        axis.ticks.iter().map(|(_, text)| text.as_str()).collect::<Vec<_>>().join(" ")
    }

    #[test]
    fn ticks_are_round() {
        assert_eq!(labels(&Axis::time(30_000_000_000, 6)), "0 5 10 15 20 25 30");
        assert_eq!(labels(&Axis::time(5_000_000, 6)), "0 1 2 3 4 5");
        assert_eq!(labels(&Axis::time(600_000_000_000, 6)), "0 100 200 300 400 500 600");
        assert_eq!(labels(&Axis::time(0, 6)), "0.0 0.2 0.4 0.6 0.8 1.0");
        assert_eq!(labels(&Axis::from_zero(37.0, 4, "")), "0 10 20 30 40");
        assert_eq!(labels(&Axis::from_zero(0.0, 4, "")), "0.0 0.5 1.0");
        assert_eq!(labels(&Axis::log_durations(1.2e6, 48e6, "")), "1 ms 2 ms 5 ms 10 ms 20 ms 50 ms");
        assert_eq!(labels(&Axis::nines(500, "")), "0% 50% 90% 99%");
    }

    #[test]
    fn any_numbers_make_an_axis() {
        let odd = [0.0, -1.0, f64::NAN, f64::INFINITY, f64::NEG_INFINITY, 1e-300, 1e300, 5.0];
        for a in odd {
            for b in odd {
                for axis in
                    [Axis::spanning(a, b, 5, ""), Axis::from_zero(a, 5, ""), Axis::log_durations(a, b, "")]
                {
                    assert!(axis.from < axis.to, "{a} {b}: {axis:?}");
                    assert!(axis.ticks.len() < 200, "{a} {b}: {axis:?}");
                    assert!((0.0..=1.0).contains(&axis.position(b)), "{a} {b}");
                }
            }
        }
    }
}
