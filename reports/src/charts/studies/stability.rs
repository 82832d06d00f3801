//! Draws the stability map: for each load, the shortest trigger (a temporary disturbance) from which the system does
//! not recover. Such a lasting failure is called metastable. The map classifies each load as stable, vulnerable or
//! overloaded.
//!
//! The map does not interpolate between the loads that were tested.

use crate::data::stability::{Stability, TriggerThreshold};
use crate::draw::axis::Axis;
use crate::draw::canvas::{Canvas, Fill, Hatch, Paint, Rect};
use crate::draw::chart::Chart;
use crate::draw::heading::{LegendEntry, draw_legend, heading};
use crate::draw::labels::LabelLayout;
use crate::draw::number::duration;
use crate::draw::style::{
    BLUE, Color, GREEN, INK, LABEL, Layout, MARGIN, MUTED, PAPER, SERIES, SMALL, VERMILLION,
};
use crate::draw::text::{first_fit, fit};

const STABLE: Color = Color(0xd3ece3);
const METASTABLE: Fill = Fill::Hatched(Hatch::Rising, VERMILLION, Color(0xfbe3d3));
const OVERLOADED: Fill = Fill::Solid(Color(0xb9c2cb));
const BAND: f64 = 26.0;

#[must_use]
pub fn stability(input: &Stability, layout: Layout) -> String {
    let mut canvas = Canvas::new("stability", layout.width());
    let subtitle = format!(
        "{} · columns: the load · upwards: how long the trigger lasts (logarithmic) · recovered where {}",
        input.trigger, input.recovered
    );
    let top = heading(&mut canvas, "stability map", &input.title, &subtitle) + 4.0;
    let legend = [
        (Paint::solid(STABLE), "recovers"),
        (Paint::filled(METASTABLE), "metastable failure: does not recover"),
        (Paint::filled(OVERLOADED), "not well without any trigger"),
    ];
    let legend: Vec<LegendEntry> =
        legend.into_iter().map(|(paint, word)| LegendEntry { paint, word: word.into() }).collect();
    let top = draw_legend(&mut canvas, MARGIN, top, &legend) + 14.0 + BAND;
    let rect = Rect::new(MARGIN + 90.0, top, canvas.width() - 2.0 * MARGIN - 110.0, 380.0);
    let y = Axis::log_durations(input.shortest_ns, input.longest_ns, "trigger lasts");
    let wide = rect.w / input.loads.len().max(1) as f64;
    let labels = input.loads.iter().map(|load| fit(&load.label, SMALL.size, false, wide.max(90.0) - 9.0));
    let x = Axis { title: fit(&input.load, LABEL.size, false, rect.w), ..Axis::categories(labels) };
    let chart = Chart { rect, x, y };
    let mut taken = LabelLayout::default();
    for (i, load) in input.loads.iter().enumerate() {
        draw_column(&mut canvas, &chart, (input, i), &mut taken);
        let left = chart.at_x(i as f64) + 1.0;
        region(&mut canvas, &load.region, Rect::new(left, rect.y - BAND, wide - 2.0, BAND - 4.0));
    }
    chart.y_axis(&mut canvas);
    chart.x_axis(&mut canvas);
    canvas.finish(rect.bottom() + 62.0, &format!("Stability of {}", input.title), &subtitle)
}

/// Draws a load's classification (stable, vulnerable or overloaded) above its column.
fn region(canvas: &mut Canvas, word: &str, rect: Rect) {
    let color = match word {
        "stable" => GREEN,
        "vulnerable" => VERMILLION,
        _ => MUTED,
    };
    canvas.rect(rect, &Paint::solid(color));
    let text = first_fit(&[word, &word[..word.ceil_char_boundary(1)]], SMALL.size, true, rect.w - 4.0)
        .unwrap_or_default();
    canvas.text(rect.x + rect.w / 2.0, rect.y + 16.0, text, &SMALL.bold().middle().color(PAPER));
}

/// Draws one load's column. For each trigger size, shades the trigger durations from which the system recovers and
/// those from which it does not, and brackets the threshold between them.
fn draw_column(
    canvas: &mut Canvas,
    chart: &Chart,
    (input, load): (&Stability, usize),
    taken: &mut LabelLayout,
) {
    let sizes = &input.loads[load].sizes;
    let pixel = chart.pixel_size().0;
    let (left, width) = (load as f64 + pixel, 1.0 - 2.0 * pixel);
    if sizes.contains(&TriggerThreshold::Overloaded) {
        chart.bar(canvas, [(left, chart.y.from), (left + width, chart.y.to)], Paint::filled(OVERLOADED));
        return;
    }
    let step = width / sizes.len().max(1) as f64;
    for (i, tipping) in sizes.iter().enumerate().filter(|(_, own)| **own != TriggerThreshold::Unknown) {
        // Each trigger size gets its own slice of the column. The slice stays blank above the longest trigger tested.
        let (from, to) = (left + step * i as f64, left + step * (i + 1) as f64);
        let split = tipping.stuck().unwrap_or(input.longest_ns);
        chart.bar(canvas, [(from, chart.y.from), (to, split)], Paint::solid(STABLE));
        chart.bar(canvas, [(from, split), (to, input.longest_ns.max(split))], Paint::filled(METASTABLE));
    }
    for (i, tipping) in sizes.iter().enumerate() {
        let (x, (color, _)) = (left + step * (i as f64 + 0.5), SERIES[i % SERIES.len()]);
        let bracket = Paint::line(if sizes.len() == 1 { BLUE } else { color }, 3.0);
        let Some(stuck) = tipping.stuck() else { continue };
        if let TriggerThreshold::Between { recovers, .. } = tipping {
            chart.line(canvas, [(x, stuck), (x, *recovers)], bracket);
        }
        let half = (step * 0.4).min(16.0 * pixel);
        chart.line(canvas, [(x - half, stuck), (x + half, stuck)], bracket);
        let y = chart.at_y(stuck);
        let mut text = duration(stuck);
        if let Some(size) = input.sizes.get(i).filter(|_| sizes.len() > 1) {
            text = format!("{size}: {text}");
        }
        let up = if i % 2 == 0 && y - 24.0 > chart.rect.y { y - 8.0 } else { y + 24.0 };
        let look = SMALL.middle().color(INK).halo();
        let extent = look.extent(chart.at_x(x), up, &text);
        if extent.right() < canvas.width() && taken.claim(extent) {
            canvas.text(chart.at_x(x), up, &text, &look);
        }
    }
}
