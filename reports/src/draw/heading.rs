//! Draws chart headings (title, run name, subtitle) and legends.

use checks::verdict::Witness;
use sim_core::records::Record;

use crate::draw::canvas::{Canvas, Paint, Rect};
use crate::draw::distinct::fit_distinct;
use crate::draw::style::{HEADLINE, LABEL, MARGIN, MUTED, SLIDE_WIDTH, SMALL, SUBTITLE, TITLE};
use crate::draw::text::{fit, wrap};

/// Draws the heading, with `run` (scenario and seed) on the left and the chart's name on the right. Returns the y
/// coordinate below it.
pub fn heading(canvas: &mut Canvas, picture: &str, run: &str, subtitle: &str) -> f64 {
    let max_width = canvas.width() - 2.0 * MARGIN;
    if canvas.is_phone() {
        return phone_heading(canvas, picture, subtitle);
    }
    if canvas.width() <= SLIDE_WIDTH {
        return slide_heading(canvas, run, subtitle);
    }
    let picture = fit(picture, LABEL.size, false, max_width * 0.55);
    let run = fit(run, TITLE.size, true, max_width - LABEL.width(&picture) - 30.0);
    canvas.text(MARGIN, 38.0, &run, &TITLE);
    canvas.text(canvas.width() - MARGIN, 38.0, &picture, &LABEL.color(MUTED).end());
    let lines = wrap(subtitle, SUBTITLE.size, false, max_width, 2);
    for (i, line) in lines.iter().enumerate() {
        canvas.text(MARGIN, 64.0 + 21.0 * i as f64, line, &SUBTITLE);
    }
    76.0 + 21.0 * lines.len().saturating_sub(1) as f64
}

/// Draws a slide's heading: the result as the headline, and the run name in small type below.
fn slide_heading(canvas: &mut Canvas, run: &str, headline: &str) -> f64 {
    let max_width = canvas.width() - 2.0 * MARGIN;
    let lines = wrap(headline, HEADLINE.size, true, max_width, 3);
    for (i, line) in lines.iter().enumerate() {
        canvas.text(MARGIN, 32.0 + 24.0 * i as f64, line, &HEADLINE);
    }
    let y = 32.0 + 24.0 * lines.len() as f64;
    canvas.text(MARGIN, y - 2.0, &fit(run, SMALL.size, false, max_width), &SMALL.color(MUTED));
    y + 12.0
}

/// Draws the chart's name and its subtitle. The page around it names the run.
fn phone_heading(canvas: &mut Canvas, picture: &str, subtitle: &str) -> f64 {
    let mut y = 10.0;
    for (text, look, lines_max) in [(picture, HEADLINE, 2), (subtitle, SMALL.color(MUTED), 8)] {
        for line in wrap(text, look.size, look.bold, canvas.width() - 2.0 * MARGIN, lines_max) {
            y += look.size + 6.0;
            canvas.text(MARGIN, y, &line, &look);
        }
    }
    y + 12.0
}

/// Formats a run's name for headings: `raft/minority-partition · seed 7`.
#[must_use]
pub fn run_name(record: &Record) -> String {
    let scenario = if record.scenario.is_empty() { "unnamed scenario" } else { &record.scenario };
    format!("{scenario} · seed {}", record.seed)
}

/// Formats a violation on one line: `linearizable fails (stale read): …`. Omits the check if `check` is empty.
#[must_use]
pub fn violation(check: &str, witness: &Witness) -> String {
    let Witness { anomaly, headline, .. } = witness;
    if check.is_empty() || *anomaly == format!("not {check}") {
        format!("{anomaly}: {headline}")
    } else {
        format!("{check} fails ({anomaly}): {headline}")
    }
}

#[derive(Clone, Debug)]
pub struct LegendEntry {
    /// Style of the swatch.
    pub paint: Paint,
    /// Label next to the swatch.
    pub word: String,
}

/// Draws a legend, wrapping onto more rows as needed. Returns the y coordinate below it.
pub fn draw_legend(canvas: &mut Canvas, left: f64, top: f64, keys: &[LegendEntry]) -> f64 {
    if keys.is_empty() {
        return top;
    }
    let (mut x, mut y) = (left, top);
    let words: Vec<String> = keys.iter().map(|key| key.word.clone()).collect();
    for (key, word) in keys.iter().zip(fit_distinct(&words, SMALL, 300.0)) {
        let wide = 28.0 + SMALL.width(&word) + 22.0;
        if x + wide > canvas.width() - MARGIN + 22.0 && x > left {
            (x, y) = (left, y + 24.0);
        }
        canvas.rect(Rect::new(x, y + 2.0, 22.0, 14.0), &key.paint);
        canvas.text(x + 28.0, y + 14.0, &word, &SMALL);
        x += wide;
    }
    y + 26.0
}
