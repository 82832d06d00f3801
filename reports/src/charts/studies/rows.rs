//! The rows of a panel. Each has a label, a plot and numbers: side by side, or on a phone one below another.

use crate::draw::canvas::{Canvas, Rect, Type};
use crate::draw::style::{Layout, MARGIN, SMALL};
use crate::draw::text::fit;

/// The height of a row's two lines of text on a phone.
const TEXT_HEIGHT: f64 = 42.0;
/// The space between the plot and the texts beside it.
const GAP: f64 = 14.0;

const LABELS_MAX: f64 = 360.0;

/// The measures of a row on a wide page, in pixels.
#[derive(Clone, Copy)]
pub(super) struct RowShape {
    pub labels: f64,
    /// The width at the right of the plot.
    pub numbers: f64,
    pub height: f64,
}

impl RowShape {
    /// Takes room for long labels from the plot.
    pub fn with_room_for(self, labels: &[String]) -> RowShape {
        let widest = labels.iter().map(|label| SMALL.bold().width(label)).fold(0.0, f64::max);
        RowShape { labels: (widest + GAP).clamp(self.labels, LABELS_MAX), ..self }
    }

    /// Returns the most that a label may take.
    pub fn label_width(self, layout: Layout) -> f64 {
        if layout == Layout::Phone { layout.width() - 2.0 * MARGIN } else { self.labels - GAP }
    }

    /// Places `count` rows below `top`.
    pub fn rows(self, canvas: &Canvas, top: f64, count: usize) -> Rows {
        let (left, right, text_height) =
            if canvas.is_phone() { (GAP, GAP, TEXT_HEIGHT) } else { (self.labels, self.numbers, 0.0) };
        let step = self.height + text_height;
        let width = canvas.width() - 2.0 * MARGIN - left - right;
        Rows { rect: Rect::new(MARGIN + left, top, width, step * count as f64), height: self.height, step }
    }
}

pub(super) struct Rows {
    /// The area of all plots.
    pub rect: Rect,
    height: f64,
    step: f64,
}

impl Rows {
    /// Returns the y coordinate below a row's plot.
    pub fn bottom(&self, row: usize) -> f64 {
        self.rect.y + self.step * (row as f64 + 1.0)
    }

    pub fn middle(&self, row: usize) -> f64 {
        self.bottom(row) - self.height / 2.0
    }

    /// Writes a row's label and its numbers, which end before the x coordinate `right`.
    pub fn write(
        &self,
        canvas: &mut Canvas,
        row: usize,
        label: (&str, Type),
        numbers: (&str, Type),
        right: f64,
    ) {
        let (top, beside) = (self.bottom(row) - self.step, self.middle(row) + 5.0);
        let (label_y, x, y) = match canvas.is_phone() {
            true => (top + 20.0, MARGIN, top + 39.0),
            false => (beside, self.rect.right() + GAP, beside),
        };
        canvas.text(MARGIN, label_y, label.0, &label.1.halo());
        canvas.text(x, y, &fit(numbers.0, numbers.1.size, false, right - x), &numbers.1.halo());
    }
}
