//! A metric over the values of a setting, with the scales that its chart and its plot in a terminal share.

use std::collections::BTreeSet;

use checks::metric::is_share;

use crate::data::estimate::{Estimate, MetricUnit};

#[derive(Clone, Debug, PartialEq)]
pub struct Curve {
    pub metric: String,
    /// The setting's full path.
    pub path: String,
    /// The end of the path, for sentences.
    pub setting: String,
    /// The setting's values, in the order in which the study tried them.
    pub levels: Vec<Level>,
    pub spacing: Spacing,
    /// The names of the settings that tell the lines apart.
    pub line_settings: Vec<String>,
    /// One line for each combination of the other settings.
    pub lines: Vec<Line>,
    /// The answer, in a sentence.
    pub headline: String,
}

/// A value of a setting.
#[derive(Clone, Debug, PartialEq)]
pub struct Level {
    /// The value as a number, or the position of a name.
    pub x: f64,
    pub text: String,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Spacing {
    Linear,
    /// Logarithmic. A zero stands one step before the smallest other value.
    Log,
    Names,
}

#[derive(Clone, Debug, PartialEq)]
pub struct Line {
    /// Empty for the only line.
    pub label: String,
    /// The points that have the metric, by ascending `x`.
    pub points: Vec<CurvePoint>,
}

#[derive(Clone, Debug, PartialEq)]
pub struct CurvePoint {
    pub candidate: usize,
    pub level: Level,
    pub estimate: Estimate,
    /// Whether a check fails in some of its runs.
    pub has_failures: bool,
    /// Whether some of its runs lack the metric.
    pub is_partial: bool,
}

/// The range of a curve's vertical axis, in the metric's own unit.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Extent {
    pub low: f64,
    pub high: f64,
    pub is_log: bool,
}

/// The curves of a study, and the text around each chart.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Curves {
    pub scenario: String,
    /// The overrides that all points have.
    pub overrides: Vec<String>,
    pub caveats: Vec<String>,
    /// The names of the checks that fail at some point.
    pub failed_checks: Vec<String>,
    /// The values of `x` between which a check begins to fail.
    pub brackets: Vec<[f64; 2]>,
    pub all: Vec<Curve>,
}

impl Extent {
    /// Returns the place of a value between the bottom (0) and the top (1).
    #[must_use]
    pub fn position(self, value: f64) -> f64 {
        let scale = |value: f64| if self.is_log { libm::log10(value) } else { value };
        (scale(value.max(self.low).min(self.high)) - scale(self.low)) / (scale(self.high) - scale(self.low))
    }
}

impl Spacing {
    /// Chooses a logarithmic scale for values that span a factor of ten and are more evenly spaced on it.
    #[must_use]
    pub fn of(levels: &[Level]) -> Spacing {
        let mut values: Vec<f64> = levels.iter().map(|level| level.x).filter(|x| *x != 0.0).collect();
        values.sort_by(f64::total_cmp);
        let [least, _, .., most] = values[..] else { return Spacing::Linear };
        // A zero needs a break in the axis, which takes a wider span to justify.
        let span = if values.len() < levels.len() { 100.0 } else { 10.0 };
        let widest_gap = |scale: fn(f64) -> f64| {
            values.windows(2).map(|pair| scale(pair[1]) - scale(pair[0])).fold(0.0, f64::max)
                / (scale(most) - scale(least))
        };
        let is_log = least > 0.0 && most >= span * least && 1.3 * widest_gap(libm::log10) < widest_gap(|x| x);
        if is_log { Spacing::Log } else { Spacing::Linear }
    }
}

impl Curve {
    /// Most lines that a reader can tell apart.
    pub const LINES_MAX: usize = 6;

    pub fn points(&self) -> impl Iterator<Item = &CurvePoint> + Clone {
        self.lines.iter().flat_map(|line| &line.points)
    }

    /// Returns the values of the setting at which no run has the metric.
    pub fn empty_levels(&self) -> impl Iterator<Item = &Level> {
        let filled = BTreeSet::from_iter(self.points().map(|point| &point.level.text));
        self.levels.iter().filter(move |level| !filled.contains(&level.text))
    }

    #[must_use]
    pub fn unit(&self) -> MetricUnit {
        MetricUnit::of(
            &self.metric,
            self.points().map(|point| point.estimate.mean().abs()).fold(0.0, f64::max),
        )
    }

    /// Returns a function that places a value between the first level (0) and the last (1).
    pub fn positions(&self) -> impl Fn(f64) -> f64 + Copy + use<> {
        let is_log = self.spacing == Spacing::Log;
        let scale = move |x: f64| if is_log { libm::log10(x) } else { x };
        let scaled = || self.levels.iter().map(|level| scale(level.x)).filter(|x| x.is_finite());
        let mut from = scaled().fold(f64::INFINITY, f64::min);
        let to = scaled().fold(f64::NEG_INFINITY, f64::max);
        if scaled().count() < self.levels.len() {
            from -= (to - from) / 4.0;
        }
        move |x| if to > from { (scale(x).max(from) - from) / (to - from) } else { 0.5 }
    }

    /// Returns the title of the horizontal axis.
    #[must_use]
    pub fn x_title(&self) -> String {
        let scale = match self.spacing {
            Spacing::Log if self.levels.iter().any(|level| level.x == 0.0) => " (log scale above 0)",
            Spacing::Log => " (log scale)",
            _ => "",
        };
        format!("{}{scale}", self.path)
    }

    /// Returns the levels to label, by ascending `x`. `width` is a label's width as a fraction of the axis.
    pub fn ticks(&self, width: impl Fn(&str) -> f64) -> Vec<&Level> {
        let mut ticks: Vec<&Level> = Vec::new();
        let position = self.positions();
        let ends = self.levels.iter().filter(|level| [0.0, 1.0].contains(&position(level.x)));
        for level in ends.chain(&self.levels) {
            let is_clear = |other: &&Level| {
                (position(other.x) - position(level.x)).abs()
                    >= f64::midpoint(width(&other.text), width(&level.text))
            };
            if ticks.iter().all(is_clear) {
                ticks.push(level);
            }
        }
        ticks.sort_by(|a, b| a.x.total_cmp(&b.x));
        ticks
    }

    /// Returns a range with all intervals. It starts at zero unless that would hide a clear effect.
    #[must_use]
    pub fn extent(&self) -> Extent {
        let bounds = |of: &dyn Fn(Estimate) -> f64| {
            let values = self.points().map(|point| of(point.estimate));
            [values.clone().fold(f64::INFINITY, f64::min), values.fold(f64::NEG_INFINITY, f64::max)]
        };
        let end = |side: usize| {
            move |estimate: Estimate| estimate.interval().map_or(estimate.mean(), |ends| ends[side])
        };
        let [least, most] = bounds(&Estimate::mean);
        let [low, highest_low] = bounds(&end(0));
        let [lowest_high, high] = bounds(&end(1));
        let high = if is_share(&self.metric) { high.min(most.max(1.0)) } else { high };
        if least > 0.0 && most >= 100.0 * least && !(is_share(&self.metric) && most > 0.5) {
            return Extent { low: low.max(least / 3.0), high, is_log: true };
        }
        // For a share, the shortfall from 100% matters.
        let narrow = if is_share(&self.metric) { 0.6 } else { 0.95 };
        let is_zoomed = least < 0.0 || highest_low > lowest_high && low > narrow * high;
        let low = if is_zoomed { low } else { 0.0 };
        Extent { low, high: if high > low { high } else { low + self.unit().size }, is_log: false }
    }
}

#[cfg(test)]
mod tests {
    use super::{Level, Spacing};

    #[test]
    fn values_that_multiply_get_a_logarithmic_axis() {
        let spacing = |values: &[f64]| {
            Spacing::of(&values.iter().map(|x| Level { x: *x, text: String::new() }).collect::<Vec<_>>())
        };
        for values in [&[10.0, 100.0, 1000.0][..], &[1.0, 2.0, 4.0, 8.0, 16.0], &[0.0, 1.0, 10.0, 100.0]] {
            assert_eq!(spacing(values), Spacing::Log, "{values:?}");
        }
        for values in
            [&[10.0, 40.0, 70.0, 100.0][..], &[1.0, 1000.0], &[-1.0, 10.0, 100.0], &[0.0, 1.0, 5.0, 20.0]]
        {
            assert_eq!(spacing(values), Spacing::Linear, "{values:?}");
        }
    }
}
