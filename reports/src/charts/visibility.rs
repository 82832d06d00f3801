//! Charts Probabilistically Bounded Staleness (PBS): the fraction of probe reads that see a write, against the time
//! from the write's completion to the read's start (Bailis et al., VLDB'12, figure 6).

use sim_core::types::number::counted;

use crate::data::Run;
use crate::draw::axis::Axis;
use crate::draw::canvas::{Canvas, Paint, Rect};
use crate::draw::chart::{Chart, Stroke};
use crate::draw::heading::{heading, run_name};
use crate::draw::number::duration;
use crate::draw::style::{MARGIN, PAPER, SERIES, SMALL};

/// Percentiles labeled on the curve.
const PERCENTILES: [(f64, &str); 3] = [(0.9, "90%"), (0.99, "99%"), (0.999, "99.9%")];
/// Maximum number of steps in the curve.
const POINTS_MAX: usize = 400;

/// Draws the write visibility curve. Returns `None` if the run did not measure visibility.
#[must_use]
pub fn visibility(run: &Run<'_>) -> Option<String> {
    let list = run.record.measures.get("visibility_ns")?;
    let mut late: Vec<i64> = list.iter().map(|measure| measure.value).collect();
    late.sort_unstable();
    let n = late.len() as f64;
    let at_once = late.partition_point(|ns| *ns == 0);
    let share_at_once = at_once as f64 / n;
    let quantile = |share: f64| {
        let rank = (share * n - 1e-9).ceil().max(1.0) as usize;
        late.get(rank - 1).copied().unwrap_or_default() as f64
    };
    let labels: Vec<String> = PERCENTILES
        .iter()
        .filter(|(share, _)| n * (1.0 - share) >= 1.0)
        .map(|(share, name)| match quantile(*share) {
            ns if ns > 0.0 => format!("{name} after {}", duration(ns)),
            _ => format!("{name} at once"),
        })
        .collect();
    let story = format!(
        "{}, each begun as its write was acknowledged · {:.1}% would see it at once, {}",
        counted(late.len() as u64, "measuring read"),
        share_at_once * 100.0,
        labels.join(", ")
    );
    let mut canvas = Canvas::new("visibility", run.width());
    let top = heading(&mut canvas, "visibility", &run_name(run.record), &story) + 12.0;
    let rect = Rect::new(104.0, top, canvas.width() - 104.0 - MARGIN - 14.0, 330.0);
    let end = quantile(0.9995).max(1e3) * 1.05;
    let x = Axis::titled_time(end as u64, 8, "time from a write's end to a read's begin");
    let chart = Chart { rect, x, y: Axis::nines(late.len(), "share of reads that would see the write") };
    chart.grid(&mut canvas);
    let (color, dash) = SERIES[0];
    let points = curve(&late, end, &chart);
    chart.series(&mut canvas, points, Stroke { color, width: 3.0, dash });
    for (share, name) in PERCENTILES {
        let ns = quantile(share);
        if n * (1.0 - share) < 1.0 || ns <= 0.0 || ns > end {
            continue;
        }
        let (x, y) = (chart.at_x(ns), chart.at_y(share));
        chart.dot(&mut canvas, (ns, share), 5.5, Paint::solid(color).outlined(PAPER, 1.5));
        let text = format!("{name} after {}", duration(ns));
        let beyond = x + 14.0 + SMALL.bold().width(&text) > rect.right();
        let look = SMALL.bold().halo();
        // Put the label below and right of the curve, or above and left if it would overflow the chart.
        let (at, below, look) = if beyond { (x - 12.0, -10.0, look.end()) } else { (x + 12.0, 18.0, look) };
        canvas.text(at, y + below, &text, &look);
    }
    chart.y_axis(&mut canvas);
    let bottom = chart.x_axis(&mut canvas);
    let title = format!("Visibility of writes in {}", run_name(run.record));
    Some(canvas.finish(bottom + 16.0, &title, &story))
}

/// Returns the cumulative distribution of the sorted delays in `late` as a downsampled step curve.
fn curve(late: &[i64], end: f64, chart: &Chart) -> Vec<(f64, f64)> {
    let n = late.len() as f64;
    let at_once = late.partition_point(|ns| *ns == 0);
    let mut points = vec![(0.0, at_once as f64 / n)];
    let mut last_seen = chart.x.position(0.0);
    for (index, ns) in late.iter().enumerate().skip(at_once) {
        let (x, share) = (*ns as f64, (index + 1) as f64 / n);
        if x > end {
            break;
        }
        let seen = chart.x.position(x);
        if (seen - last_seen) * POINTS_MAX as f64 >= 1.0 || index + 1 == late.len() {
            let before = points.last().map_or(0.0, |(_, share)| *share);
            points.push((x, before));
            points.push((x, share.min(chart.y.to)));
            last_seen = seen;
        }
    }
    points
}
