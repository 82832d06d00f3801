//! Compares systems in each phase of a run, with a panel per measure and bars grouped by phase. This shows CAP and
//! PACELC trade-offs.
//!
//! Bars start at zero, whiskers are 95% confidence intervals of the mean, and every bar is labeled with its value.

use crate::data::phases::{Mean, Measure, PhaseTable, Unit};
use crate::draw::axis::Axis;
use crate::draw::canvas::{Canvas, Paint, Rect};
use crate::draw::chart::Chart;
use crate::draw::heading::{LegendEntry, draw_legend, heading};
use crate::draw::labels::LabelLayout;
use crate::draw::sheets::{ASPECT, Sheets};
use crate::draw::style::{
    BLUE, GREEN, INK, LABEL, LANE_BG, Layout, MARGIN, MUTED, ORANGE, PLUM, SKY, SMALL, VERMILLION,
};

const COLUMNS: usize = 2;
const GAP: f64 = 40.0;
const PANEL: f64 = 190.0;
const PANEL_MIN: f64 = 120.0;
const COLORS: [crate::draw::style::Color; 6] = [BLUE, ORANGE, GREEN, PLUM, SKY, VERMILLION];

/// Draws the chart of all measures. A single measure's name becomes the title.
pub(crate) fn sheets(table: &PhaseTable, layout: Layout) -> Vec<String> {
    let (canvas_width, columns) = (layout.width(), if layout == Layout::Page { COLUMNS } else { 1 });
    let title = match table.measures.as_slice() {
        [only] => only.name.clone(),
        _ => table.systems.join("  ·  "),
    };
    let subtitle = format!(
        "Means over {} seeds with 95% confidence intervals; the same seeds for each system.",
        table.seeds
    );
    let phases = if table.phases.len() > 1 { "by phase of the run" } else { "over the whole run" };
    let legend: Vec<LegendEntry> = table
        .systems
        .iter()
        .enumerate()
        .map(|(i, system)| LegendEntry { paint: paint(i), word: system.clone() })
        .collect();
    let head = |canvas: &mut Canvas| {
        let top = heading(canvas, phases, &title, &subtitle) + 8.0;
        draw_legend(canvas, MARGIN, top, &legend) + 6.0
    };
    let mut sheets = Sheets::new("phases", layout, &head);
    let width = (canvas_width - 2.0 * MARGIN - GAP * (columns as f64 - 1.0)) / columns as f64;
    for row in table.measures.chunks(columns) {
        sheets.add(&|canvas, top| {
            let (height, gap) = match table.measures.len() {
                1 => ((canvas_width * ASPECT - top - 10.0).clamp(PANEL_MIN, PANEL), 0.0),
                _ => (PANEL, GAP / 2.0),
            };
            for (column, measure) in row.iter().enumerate() {
                panel(
                    canvas,
                    table,
                    measure,
                    Rect::new(MARGIN + column as f64 * (width + GAP), top, width, height),
                );
            }
            top + height + gap
        });
    }
    sheets.finish(&title, &description(table))
}

fn paint(system: usize) -> Paint {
    Paint::solid(COLORS[system % COLORS.len()])
}

/// Draws one measure's panel, with a group of bars for each phase.
fn panel(canvas: &mut Canvas, table: &PhaseTable, measure: &Measure, rect: Rect) {
    canvas.text(rect.x, rect.y + 14.0, &measure.name, &LABEL.bold());
    let (top, bottom) = (rect.y + 56.0, rect.bottom() - 24.0);
    let all = measure.values.iter().flatten().flatten();
    let greatest = all.map(|item| item.mean + item.ci95).fold(0.0_f64, f64::max);
    let greatest = match measure.unit {
        Unit::Share if greatest > 0.5 => 1.0,
        _ => greatest,
    };
    let x = Axis::categories(table.phases.iter().cloned());
    let chart = Chart { rect: Rect { y: top, h: bottom - top, ..rect }, x, y: Axis::unlabelled(greatest) };
    let ground = chart.strip(top - 18.0, chart.rect.h + 18.0, 1.0);
    let (x_pixel, y_pixel) = chart.pixel_size();
    let systems = table.systems.len().max(1) as f64;
    let step = ((1.0 - 24.0 * x_pixel) / systems).min(90.0 * x_pixel);
    let mut taken = LabelLayout::default();
    taken.add(LABEL.bold().extent(rect.x, rect.y + 14.0, &measure.name));
    for (p, phase) in table.phases.iter().enumerate() {
        let (center, half) = (p as f64 + 0.5, 0.5 - 4.0 * x_pixel);
        ground.bar(canvas, [(center - half, 0.0), (center + half, 1.0)], Paint::solid(LANE_BG));
        for (s, system) in table.systems.iter().enumerate() {
            let x = center + step * (s as f64 + 0.5 - systems / 2.0);
            let value = measure.values.get(s).and_then(|item| item.get(p)).copied().flatten();
            let Some(Mean { mean, ci95 }) = value else {
                canvas.text(chart.at_x(x), bottom - 6.0, "–", &SMALL.color(MUTED).middle());
                continue;
            };
            let shown = measure.unit.show(mean);
            let tip = format!("{}, {phase}, {system}: {shown} ± {}", measure.name, measure.unit.show(ci95));
            canvas.with_tooltip(&tip, |canvas| {
                let half = step / 2.0 - 3.0 * x_pixel;
                chart.bar(canvas, [(x - half, 0.0), (x + half, mean.max(y_pixel))], paint(s));
                if chart.at_y(mean - ci95) - chart.at_y(mean + ci95) > 3.0 {
                    let whisker = Paint::solid(INK).outlined(INK, 1.2);
                    chart.y_error_bar(canvas, x, [mean - ci95, mean, mean + ci95], 3.0, whisker);
                }
                // A label rises above its neighbour's, if they are too wide to stand side by side.
                let (x, look) = (chart.at_x(x), SMALL.middle().halo());
                let heights = [5.0, 21.0].map(|above| chart.at_y(mean + ci95) - above);
                if let Some(y) = heights.into_iter().find(|y| taken.claim(look.extent(x, *y, &shown))) {
                    canvas.text(x, y, &shown, &look);
                }
            });
        }
    }
    chart.x_axis(canvas);
}

/// Describes the table in text, for screen readers.
fn description(table: &PhaseTable) -> String {
    let mut words = Vec::new();
    for measure in &table.measures {
        for (system, values) in table.systems.iter().zip(&measure.values) {
            let each = table.phases.iter().zip(values).map(|(phase, value)| {
                format!(
                    "{phase} {}",
                    value.map_or_else(|| "–".into(), |estimate| measure.unit.show(estimate.mean))
                )
            });
            words.push(format!("{} of {system}: {}.", measure.name, each.collect::<Vec<_>>().join(", ")));
        }
    }
    words.join(" ")
}

#[cfg(test)]
mod tests {
    use super::{Layout, Mean, Measure, PhaseTable, Unit, sheets};

    #[test]
    fn every_number_is_on_the_page_and_a_gap_is_shown_as_one() {
        let mean = |mean| Some(Mean { mean, ci95: 0.01 });
        let table = PhaseTable {
            systems: vec!["cap/raft".into(), "cap/quorum".into()],
            phases: vec!["before".into(), "during".into()],
            measures: vec![
                Measure {
                    name: "operations answered".into(),
                    unit: Unit::Share,
                    values: vec![vec![mean(1.0), mean(0.613)], vec![mean(0.99987), mean(0.0)]],
                },
                Measure {
                    name: "median latency".into(),
                    unit: Unit::Milliseconds,
                    values: vec![vec![mean(4.25), None], vec![mean(2.0), mean(1234.0)]],
                },
            ],
            seeds: 100,
        };
        let svg = sheets(&table, Layout::Page).remove(0);
        for shown in ["61.3%", "99.987%", "0.00%", "4.25 ms", "1,234 ms", ">–<", "100 seeds"] {
            assert!(svg.contains(shown), "{shown}");
        }
    }
}
