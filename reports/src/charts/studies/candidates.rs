//! Charts each metric's distribution for every candidate of a comparison: a histogram, the median, and the middle 95%
//! of runs.

use sim_core::types::number::counted;

use super::rows::RowShape;
use crate::data::comparison::{ComparedMetric, Comparison, METRICS_MAX};
use crate::draw::axis::Axis;
use crate::draw::canvas::{Canvas, Paint};
use crate::draw::chart::Chart;
use crate::draw::distinct::fit_distinct;
use crate::draw::heading::heading;
use crate::draw::number::{short, unit_of, unit_suffix};
use crate::draw::sheets::Sheets;
use crate::draw::style::{BLUE, Color, INK, LABEL, Layout, MARGIN, MUTED, SMALL};
use crate::draw::text::fit;

const ROW_HEIGHT: f64 = 46.0;
const ROW: RowShape = RowShape { labels: 210.0, numbers: 330.0, height: ROW_HEIGHT };
/// Most rows that fit a slide.
const ROWS_MAX: usize = 9;
const BINS: usize = 80;

/// Draws the distributions of a comparison's candidates, if a metric varies.
pub(crate) fn sheets(input: &Comparison, layout: Layout) -> Vec<String> {
    if input.shown().next().is_none() {
        return Vec::new();
    }
    let subtitle = format!(
        "each metric in {} under each candidate · line: median · bracket: middle 95% of the runs",
        counted(input.worlds, "run")
    );
    let head =
        |canvas: &mut Canvas| heading(canvas, "distributions per candidate", &input.title, &subtitle) + 10.0;
    let mut sheets = Sheets::new("candidates", layout, &head);
    let rows: Vec<_> =
        fit_distinct(&input.labels, SMALL.bold(), ROW.with_room_for(&input.labels).label_width(layout))
            .into_iter()
            .enumerate()
            .collect();
    for metric in input.shown().take(METRICS_MAX) {
        for rows in rows.chunks(ROWS_MAX) {
            sheets.add(&|canvas, top| panel(canvas, input, metric, rows, top));
        }
    }
    sheets.finish(&format!("Distributions per candidate of {}", input.title), &subtitle)
}

/// `rows` has the index and the label of each candidate to draw.
fn panel(
    canvas: &mut Canvas,
    input: &Comparison,
    metric: &ComparedMetric,
    rows: &[(usize, String)],
    top: f64,
) -> f64 {
    let all = || metric.policies.iter().flat_map(|policy| policy.values.iter().copied());
    let (min, max) = (all().fold(f64::INFINITY, f64::min), all().fold(f64::NEG_INFINITY, f64::max));
    let (name, unit, size) = unit_of(&metric.name, min.abs().max(max.abs()));
    let title = if unit.is_empty() { name } else { format!("{name} ({unit})") };
    canvas.text(
        MARGIN,
        top + 16.0,
        &fit(&title, LABEL.size, true, canvas.width() - 2.0 * MARGIN),
        &LABEL.bold(),
    );
    let places = ROW.with_room_for(&input.labels).rows(canvas, top + 26.0, rows.len());
    let x = Axis::spanning(min / size, max / size, 6, "");
    let chart = Chart { rect: places.rect, x, y: Axis::unlabelled(1.0) };
    chart.grid(canvas);
    for (position, (index, label)) in rows.iter().enumerate() {
        let values =
            &metric.policies.get(*index).map_or_else(Vec::new, |policy| sorted(&policy.values, size));
        let mut numbers = String::new();
        if !values.is_empty() {
            row(canvas, &chart, values, places.bottom(position));
            let at = |share: f64| short(checks::stats::summary::percentile(values, share).unwrap_or(0.0));
            numbers = format!("median {}{}, {} – {}", at(0.5), unit_suffix(unit), at(0.025), at(0.975));
        }
        let look = if *index == input.baseline { SMALL.bold() } else { SMALL };
        places.write(
            canvas,
            position,
            (label, look),
            (&numbers, SMALL.color(MUTED)),
            canvas.width() - MARGIN,
        );
    }
    chart.x_axis(canvas) + 14.0
}

fn sorted(values: &[f64], size: f64) -> Vec<f64> {
    let mut values: Vec<f64> = values.iter().map(|value| value / size).collect();
    values.sort_by(f64::total_cmp);
    values
}

/// Draws one candidate's histogram, median and 95% bracket.
fn row(canvas: &mut Canvas, chart: &Chart, values: &[f64], bottom: f64) {
    let bins = chart.x.bin(values, BINS);
    let max = bins.iter().copied().max().unwrap_or(0).max(1);
    let columns = chart.strip(bottom - (ROW_HEIGHT - 16.0), ROW_HEIGHT - 16.0, max as f64);
    columns.histogram(canvas, &bins, Paint::solid(Color(0xa9d2ef)));
    columns.horizontal_rule(canvas, 0.0, Paint::line(Color(0xb9c2cb), 1.0));
    let quantiles =
        [0.025, 0.5, 0.975].map(|share| checks::stats::summary::percentile(values, share).unwrap_or(0.0));
    let bracket = chart.strip(bottom - (ROW_HEIGHT - 9.0), ROW_HEIGHT - 9.0, 1.0);
    bracket.vertical_rule(canvas, quantiles[1], Paint::line(INK, 2.0));
    bracket.x_error_bar(canvas, quantiles, 1.0, 6.0, Paint::solid(BLUE).outlined(BLUE, 2.2));
}

#[cfg(test)]
mod tests {
    use checks::metric::descriptor::Better;

    use super::{Layout, sheets};
    use crate::data::comparison::{ComparedMetric, ComparedPolicy, Comparison};

    #[test]
    fn every_candidate_has_a_row() {
        let policy = |values: &[f64]| ComparedPolicy { values: values.to_vec(), ..ComparedPolicy::default() };
        let input = Comparison {
            title: "x".into(),
            labels: vec!["first".into(), "second".into()],
            baseline: 0,
            worlds: 3,
            metrics: vec![ComparedMetric {
                name: "latency_ms_p99".into(),
                better: Better::Less,
                policies: vec![policy(&[1.0, 2.0, 3.0]), policy(&[2.0, 4.0, 6.0])],
            }],
            origin: String::new(),
            phases: None,
        };
        let svg = sheets(&input, Layout::Page).remove(0);
        assert!(svg.contains(">first<") && svg.contains("median 4 ms"), "{svg}");
    }
}
