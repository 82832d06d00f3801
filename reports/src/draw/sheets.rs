//! Stacks the panels of a chart on as many 16:9 sheets as they need, or on higher ones if they are narrow.

use crate::draw::canvas::Canvas;
use crate::draw::style::{Layout, MARGIN, MUTED, SMALL, WIDTH};

/// The height of a slide as a fraction of its width.
pub(crate) const ASPECT: f64 = 9.0 / 16.0;
const NARROW_HEIGHT_MAX: f64 = 1600.0;
const BOTTOM_MARGIN: f64 = 8.0;

/// A chart whose sheets all begin with the same heading.
pub(crate) struct Sheets<'a> {
    name: &'a str,
    layout: Layout,
    /// Draws the heading, and returns the y coordinate below it.
    head: &'a dyn Fn(&mut Canvas) -> f64,
    /// Each sheet with the y coordinate below its last panel.
    sheets: Vec<(Canvas, f64)>,
}

impl<'a> Sheets<'a> {
    pub(crate) fn new(name: &'a str, layout: Layout, head: &'a dyn Fn(&mut Canvas) -> f64) -> Sheets<'a> {
        Sheets { name, layout, head, sheets: Vec::new() }
    }

    /// Adds a panel. `draw` gets the y coordinate of its top, and returns that of its bottom.
    pub(crate) fn add(&mut self, draw: &dyn Fn(&mut Canvas, f64) -> f64) {
        if let Some((canvas, top)) = self.sheets.last_mut() {
            let mut longer = canvas.clone();
            let bottom = draw(&mut longer, *top);
            let height_max = if self.layout == Layout::Page { WIDTH * ASPECT } else { NARROW_HEIGHT_MAX };
            if bottom + BOTTOM_MARGIN <= height_max {
                *canvas = longer;
                *top = bottom;
                return;
            }
        }
        let mut canvas = Canvas::new(&numbered(self.name, self.sheets.len()), self.layout.width());
        let top = (self.head)(&mut canvas);
        let bottom = draw(&mut canvas, top);
        self.sheets.push((canvas, bottom));
    }

    /// Writes a remark into the space that the last panel leaves below itself.
    pub(crate) fn note(&mut self, text: &str) {
        if self.sheets.is_empty() {
            self.add(&|_, top| top + 20.0);
        }
        if let Some((canvas, bottom)) = self.sheets.last_mut() {
            canvas.text(MARGIN, *bottom, text, &SMALL.color(MUTED));
        }
    }

    /// Returns the SVG of each sheet. There is at least one.
    pub(crate) fn finish(mut self, title: &str, description: &str) -> Vec<String> {
        if self.sheets.is_empty() {
            self.add(&|_, top| top);
        }
        self.sheets
            .into_iter()
            .map(|(canvas, bottom)| canvas.finish(bottom + BOTTOM_MARGIN, title, description))
            .collect()
    }
}

/// Arranges all sheets of a chart on one slide.
pub(crate) fn overview(name: &str, sheets: &[String]) -> String {
    let columns = sheets.len().saturating_sub(1).isqrt() + 1;
    let mut canvas = Canvas::new(&format!("{name}-all"), WIDTH * columns as f64);
    for (index, svg) in sheets.iter().enumerate() {
        canvas.embed((WIDTH * (index % columns) as f64, WIDTH * ASPECT * (index / columns) as f64), svg);
    }
    let height = WIDTH * ASPECT * sheets.len().div_ceil(columns) as f64;
    canvas.finish(height, name, &format!("All {} sheets of this chart", sheets.len()))
}

/// Returns the name of a chart's sheet: `effect`, `effect-2`, …
pub(crate) fn numbered(name: &str, index: usize) -> String {
    if index == 0 { name.into() } else { format!("{name}-{}", index + 1) }
}
