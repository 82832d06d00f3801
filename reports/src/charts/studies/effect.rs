//! The effect plot of a paired comparison. For each metric and candidate, it shows the mean difference from the
//! baseline, its 95% confidence interval, and how many runs each side won.

use checks::metric::descriptor::Better;
use sim_core::types::number::{counted, difference_with_interval};

use super::rows::RowShape;
use crate::data::comparison::{ComparedMetric, ComparedPolicy, Comparison, METRICS_MAX};
use crate::draw::axis::Axis;
use crate::draw::canvas::{Canvas, Fill, Hatch, Paint, Rect};
use crate::draw::chart::Chart;
use crate::draw::distinct::fit_distinct;
use crate::draw::heading::heading;
use crate::draw::number::{percent, short, unit_of, unit_suffix, whole};
use crate::draw::sheets::Sheets;
use crate::draw::style::{BLUE, Color, GREEN, INK, LABEL, Layout, MARGIN, MUTED, PAPER, SMALL, VERMILLION};
use crate::draw::text::fit;

/// Most rows that fit a slide.
const ROWS_MAX: usize = 12;
/// The width of the bar of runs that each side won, in pixels.
const WINS: f64 = 172.0;
const ROW: RowShape = RowShape { labels: 210.0, numbers: 320.0 + WINS, height: 34.0 };
/// Color of a difference that is not statistically significant.
const NOT_SIGNIFICANT: Color = MUTED;

/// Draws the effect plot of a comparison, if a metric varies.
pub(crate) fn sheets(input: &Comparison, layout: Layout) -> Vec<String> {
    let base = input.labels.get(input.baseline).map_or("", String::as_str);
    let bars = if layout == Layout::Page {
        "; bars: share of seeds with a smaller and with a greater value"
    } else {
        ""
    };
    let subtitle = format!(
        "mean difference to {base} with the same {}, and 95% intervals; filled: significant (Holm-adjusted){bars}",
        counted(input.worlds, "seed")
    );
    let head = |canvas: &mut Canvas| heading(canvas, "paired differences", &input.title, &subtitle) + 10.0;
    let mut sheets = Sheets::new("effect", layout, &head);
    let labels = fit_distinct(&input.labels, SMALL, ROW.with_room_for(&input.labels).label_width(layout));
    let shown: Vec<&ComparedMetric> = input.shown().collect();
    if shown.is_empty() {
        return Vec::new();
    }
    for metric in shown.iter().take(METRICS_MAX) {
        let rows = labels.iter().zip(&metric.policies).enumerate();
        let others: Vec<_> = rows.filter(|(index, _)| *index != input.baseline).map(|(_, row)| row).collect();
        for others in others.chunks(ROWS_MAX) {
            sheets.add(&|canvas, top| panel(canvas, input, metric, others, top));
        }
    }
    if shown.len() > METRICS_MAX {
        sheets.note(&format!("and {} more metrics in the tables", shown.len() - METRICS_MAX));
    }
    sheets.finish(&format!("Paired differences of {}", input.title), &subtitle)
}

/// Draws one metric's panel, with a row for each of `others`. Returns the y coordinate below it.
fn panel(
    canvas: &mut Canvas,
    input: &Comparison,
    metric: &ComparedMetric,
    others: &[(&String, &ComparedPolicy)],
    top: f64,
) -> f64 {
    let ends = |p: &ComparedPolicy| [p.difference - p.ci95, p.difference + p.ci95];
    let (mut min, mut max) = (0.0f64, 0.0f64);
    for end in metric
        .policies
        .iter()
        .enumerate()
        .filter(|(index, _)| *index != input.baseline)
        .flat_map(|(_, policy)| ends(policy))
    {
        (min, max) = (min.min(end), max.max(end));
    }
    let (name, unit, size) = unit_of(&metric.name, min.abs().max(max.abs()));
    let unit = unit_suffix(unit);
    let base = metric.policies[input.baseline].mean;
    let (base_name, own_unit, own_size) = unit_of(&metric.name, base);
    assert_eq!(base_name, name, "the same metric");
    let baseline = format!("baseline {}{}", short(base / own_size), unit_suffix(own_unit));
    let right = canvas.width() - MARGIN;
    let room = right - MARGIN - SMALL.width(&baseline) - 12.0;
    canvas.text(MARGIN, top + 16.0, &fit(&name, LABEL.size, true, room), &LABEL.bold());
    canvas.text(right, top + 16.0, &baseline, &SMALL.color(MUTED).end());
    let rows = ROW.with_room_for(&input.labels).rows(canvas, top + 44.0, others.len());
    let mut axis = Axis::spanning(min / size, max / size, 5, "");
    axis.title =
        format!("difference{}", if unit.is_empty() { String::new() } else { format!(" ({})", unit.trim()) });
    let chart = Chart { rect: rows.rect, x: axis, y: Axis::unlabelled(1.0) };
    chart.grid(canvas);
    direction(canvas, &chart, metric.better);
    chart.vertical_rule(canvas, 0.0, Paint::line(INK, 1.6));
    for (row, (label, policy)) in others.iter().enumerate() {
        let y = rows.middle(row);
        interval(canvas, &chart, metric.better, policy, (y, size));
        let share = if base == 0.0 {
            String::new()
        } else {
            format!(" ({})", signed_percent(policy.difference / base.abs()))
        };
        let difference = difference_with_interval(policy.difference / size, policy.ci95 / size, input.worlds);
        let numbers = format!("{}{unit}{share}", difference.replace('-', "−"));
        if canvas.is_phone() {
            rows.write(canvas, row, (label, SMALL), (&numbers, SMALL.color(MUTED)), right);
        } else {
            rows.write(canvas, row, (label, SMALL), (&numbers, SMALL), right - WINS - 10.0);
            wins(canvas, metric.better, policy, input.worlds, y);
        }
    }
    chart.x_axis(canvas) + 14.0
}

fn signed_percent(share: f64) -> String {
    format!("{}{}", if share > 0.0 { "+" } else { "" }, percent(share))
}

/// Returns `Some(true)` for a significant improvement and `Some(false)` for a significant regression. Returns `None` if
/// the difference is not significant, or if neither higher nor lower values count as better.
fn is_gain(better: Better, policy: &ComparedPolicy) -> Option<bool> {
    if policy.p_adjusted >= 0.05 || policy.difference == 0.0 {
        return None;
    }
    match better {
        Better::Less => Some(policy.difference < 0.0),
        Better::More => Some(policy.difference > 0.0),
        Better::Unknown => None,
    }
}

fn color(better: Better, policy: &ComparedPolicy) -> Color {
    match is_gain(better, policy) {
        Some(true) => GREEN,
        Some(false) => VERMILLION,
        None if policy.p_adjusted < 0.05 => BLUE,
        None => NOT_SIGNIFICANT,
    }
}

/// Draws a confidence interval with a dot at the mean: filled if the difference is significant, hollow otherwise.
fn interval(
    canvas: &mut Canvas,
    chart: &Chart,
    better: Better,
    policy: &ComparedPolicy,
    (y, size): (f64, f64),
) {
    let values = [-policy.ci95, 0.0, policy.ci95].map(|offset| (policy.difference + offset) / size);
    let color = color(better, policy);
    let paint = Paint::solid(if policy.p_adjusted < 0.05 { color } else { PAPER }).outlined(color, 2.2);
    chart.strip(y, 0.0, 1.0).x_error_bar(canvas, values, 0.0, 10.0, paint);
}

/// Draws a "better" arrow above the chart that points in the direction of improvement.
fn direction(canvas: &mut Canvas, chart: &Chart, better: Better) {
    let rect = chart.rect;
    match better {
        Better::Less => canvas.text(rect.x, rect.y - 8.0, "← better", &SMALL.color(GREEN)),
        Better::More => canvas.text(rect.right(), rect.y - 8.0, "better →", &SMALL.color(GREEN).end()),
        Better::Unknown => {}
    }
}

/// Draws a bar of the runs in which the candidate was below the baseline (from the left) and above it (from the right).
fn wins(canvas: &mut Canvas, better: Better, policy: &ComparedPolicy, worlds: u64, y: f64) {
    let bar = Rect::new(canvas.width() - MARGIN - WINS, y - 13.0, WINS, 12.0);
    canvas.rect(bar, &Paint::solid(Color(0xe7eaee)));
    let good = Fill::Solid(Color(0x8fd0bb));
    let bad = Fill::Hatched(Hatch::Rising, VERMILLION, Color(0xfbd9bf));
    let plain = Fill::Solid(Color(0xa9d2ef));
    let (smaller, greater) = match better {
        Better::Less => (good, bad),
        Better::More => (bad, good),
        Better::Unknown => (plain, plain),
    };
    let runs = worlds.max(1) as f64;
    let chart = Chart { rect: bar, x: Axis::unlabelled(runs), y: Axis::unlabelled(1.0) };
    let tip = format!("less in {}, more in {} of {}", policy.smaller, policy.greater, worlds);
    canvas.with_tooltip(&tip, |canvas| {
        chart.bar(canvas, [(0.0, 0.0), (policy.smaller as f64, 1.0)], Paint::filled(smaller));
        chart.bar(canvas, [(runs - policy.greater as f64, 0.0), (runs, 1.0)], Paint::filled(greater));
    });
    let look = SMALL.color(MUTED);
    canvas.text(bar.x, y + 13.0, &format!("{} less", whole(policy.smaller)), &look);
    canvas.text(bar.right(), y + 13.0, &format!("{} more", whole(policy.greater)), &look.end());
}

#[cfg(test)]
mod tests {
    use checks::metric::descriptor::Better;

    use super::{Layout, is_gain, sheets};
    use crate::data::comparison::{ComparedMetric, ComparedPolicy, Comparison, METRICS_MAX};

    fn sample() -> Comparison {
        let policy = |values: &[f64], difference: f64, ci95: f64, p_adjusted: f64| ComparedPolicy {
            values: values.to_vec(),
            mean: 10.0,
            difference,
            ci95,
            p_adjusted,
            smaller: 2,
            ..ComparedPolicy::default()
        };
        Comparison {
            title: "raft/healthy".into(),
            labels: vec!["a".into(), "b & c".into()],
            baseline: 0,
            worlds: 2,
            metrics: vec![ComparedMetric {
                name: "latency_ms_p99".into(),
                better: Better::Less,
                policies: vec![policy(&[10.0, 10.0], 0.0, 0.0, 1.0), policy(&[8.0, 8.0], -2.0, 0.1, 0.001)],
            }],
            origin: String::new(),
            phases: None,
        }
    }

    #[test]
    fn gains_have_a_direction() {
        let input = sample();
        let policy = &input.metrics[0].policies[1];
        assert_eq!(is_gain(Better::Less, policy), Some(true));
        assert_eq!(is_gain(Better::More, policy), Some(false));
        assert_eq!(is_gain(Better::Unknown, policy), None);
    }

    #[test]
    fn a_metric_of_one_client_is_drawn_unless_the_chart_is_full() {
        let mut input = sample();
        let overall = input.metrics[0].clone();
        input.metrics[0].name = "latency_c2_ms_p50".into();
        assert_eq!(sheets(&input, Layout::Page).len(), 1);
        input.metrics.extend(vec![overall; METRICS_MAX]);
        assert_eq!(input.shown().count(), METRICS_MAX);
    }

    #[test]
    fn a_long_label_takes_room_from_the_plot() {
        let labels =
            ["2", "0"].map(|count| format!("orders.pay.retries={count} pay.replicas={count}")).to_vec();
        assert!(
            sheets(&Comparison { labels, ..sample() }, Layout::Page)[0]
                .contains(">orders.pay.retries=0 pay.replicas=0<")
        );
    }

    #[test]
    fn the_picture_tells_its_numbers() {
        let svg = sheets(&sample(), Layout::Page).remove(0);
        for part in ["b &amp; c", "← better", "−2.00 ± 0.10", "2 less", "baseline 10"] {
            assert!(svg.contains(part), "{part}");
        }
        let mut empty = sample();
        empty.metrics.clear();
        assert!(sheets(&empty, Layout::Page).is_empty());
    }
}
