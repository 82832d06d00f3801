//! A chart's frame: a rectangle with two axes. The `plotters` crate draws the grid, ticks, labels and titles;
//! `series.rs` draws the data.

use plotters::chart::ChartBuilder;
use plotters::drawing::{DrawingAreaErrorKind, IntoDrawingArea};
use plotters::style::text_anchor::Pos;
use plotters::style::{Color as _, FontDesc, FontFamily, FontStyle, RGBColor, TRANSPARENT, TextStyle};

use crate::draw::axis::Axis;
use crate::draw::canvas::{Canvas, Rect, Type};
use crate::draw::plotters_backend::{CanvasBackend, UNITS_PER_PIXEL};
use crate::draw::style::{Color, GRID, INK, LABEL, MUTED, SMALL};
use crate::draw::text::fit;

/// Height below a chart for tick labels and the axis title, in pixels.
const X_AXIS_HEIGHT: f64 = 46.0;
/// Width in pixels reserved to the left of the y axis's tick labels, for the axis title and margins.
const Y_TITLE_WIDTH: f64 = 28.8;

/// A rectangular plot area on the canvas, with its axes.
#[derive(Clone, Debug)]
pub struct Chart {
    /// Plot area in canvas pixels.
    pub rect: Rect,
    pub x: Axis,
    pub y: Axis,
}

/// A line style.
#[derive(Clone, Copy, Debug)]
pub struct Stroke {
    pub color: Color,
    /// Line width in pixels.
    pub width: f64,
    /// Dash pattern in SVG `stroke-dasharray` syntax.
    pub dash: &'static str,
}

/// Which part of the frame one plotters call draws. The parts are separate so that the grid lies under the data, and
/// the axes over it.
#[derive(Clone, Copy, PartialEq)]
enum MeshPart {
    Grid,
    XAxis,
    YAxis,
}

impl Chart {
    /// Converts an x value to a canvas coordinate.
    #[must_use]
    pub fn at_x(&self, value: f64) -> f64 {
        self.rect.x + self.rect.w * self.x.position(value)
    }

    /// Converts a y value to a canvas coordinate.
    #[must_use]
    pub fn at_y(&self, value: f64) -> f64 {
        self.rect.bottom() - self.rect.h * self.y.position(value)
    }

    /// Draws grid lines at the ticks of both axes.
    pub fn grid(&self, canvas: &mut Canvas) {
        self.mesh(canvas, MeshPart::Grid);
    }

    /// Draws the x axis with its tick labels and title. Returns the y coordinate just below them.
    pub fn x_axis(&self, canvas: &mut Canvas) -> f64 {
        self.x_axis_at(canvas, self.rect.bottom())
    }

    /// Like `x_axis`, but draws the axis line at y = `bottom`.
    pub fn x_axis_at(&self, canvas: &mut Canvas, bottom: f64) -> f64 {
        let mut chart = Chart { rect: Rect { y: bottom, h: 0.0, ..self.rect }, ..self.clone() };
        blank_overlapping(&mut chart.x, self.rect.w, |label| SMALL.width(label), 8.0);
        chart.mesh(canvas, MeshPart::XAxis);
        bottom + if self.x.title.is_empty() { 26.0 } else { 48.0 }
    }

    /// Draws the y axis's tick labels and rotated title to the left of the chart.
    pub fn y_axis(&self, canvas: &mut Canvas) {
        let mut chart = self.clone();
        blank_overlapping(&mut chart.y, self.rect.h, |_| SMALL.size * 1.1, 0.0);
        chart.mesh(canvas, MeshPart::YAxis);
    }

    fn mesh(&self, canvas: &mut Canvas, part: MeshPart) {
        let widest = self.y.ticks.iter().map(|(_, label)| SMALL.width(label)).fold(0.0, f64::max);
        let (left, below, axis_color, title_size) = match part {
            MeshPart::Grid => (0, 0, TRANSPARENT, 0.0),
            MeshPart::XAxis => (0, units(X_AXIS_HEIGHT), rgb(INK).to_rgba(), LABEL.size),
            MeshPart::YAxis => (units(widest + Y_TITLE_WIDTH), 0, TRANSPARENT, 15.0),
        };
        let middle = self.rect.x + self.rect.w / 2.0;
        let title_width = 2.0 * middle.min(canvas.width() - middle);
        let grid_color = if part == MeshPart::Grid { rgb(GRID).to_rgba() } else { TRANSPARENT };
        // Add one unit to each dimension, because plotters' coordinate range stops one unit short of an area's edge.
        let size = (left + units(self.rect.w) + 1, units(self.rect.h) + 1 + below);
        let sheet = CanvasBackend::new(canvas, self.rect.bottom() + X_AXIS_HEIGHT, "").into_drawing_area();
        let area = sheet.shrink((units(self.rect.x) - left, units(self.rect.y)), size);
        let mut builder = ChartBuilder::on(&area);
        builder.x_label_area_size(below).y_label_area_size(left);
        assert_drawn(builder.build_cartesian_2d(self.x.clone(), self.y.clone()).and_then(|mut chart| {
            chart
                .configure_mesh()
                .light_line_style(TRANSPARENT)
                .bold_line_style(grid_color.stroke_width(units(1.0) as u32))
                .axis_style(axis_color.stroke_width(units(1.2) as u32))
                .set_all_tick_mark_size(units(if part == MeshPart::XAxis { 5.0 } else { 4.0 }))
                .label_style(text_style(SMALL))
                .axis_desc_style(text_style(Type::new(title_size).color(MUTED)))
                .x_desc(fit(&self.x.title, title_size, false, title_width))
                .y_desc(&self.y.title)
                .draw()
        }));
    }
}

/// Blanks each tick label that would come closer than `gap` to the one before it. plotters would otherwise print
/// overlapping labels.
fn blank_overlapping(axis: &mut Axis, length: f64, extent: impl Fn(&str) -> f64, gap: f64) {
    let mut free_from = f64::MIN;
    for index in 0..axis.ticks.len() {
        let middle = length * axis.position(axis.ticks[index].0);
        let label = &mut axis.ticks[index].1;
        if middle - extent(label) / 2.0 >= free_from {
            free_from = middle + extent(label) / 2.0 + gap;
        } else {
            label.clear();
        }
    }
}

/// Converts pixels to plotters' integer units.
pub(crate) fn units(pixels: f64) -> i32 {
    (pixels * UNITS_PER_PIXEL).round() as i32
}

fn rgb(Color(rgb): Color) -> RGBColor {
    RGBColor((rgb >> 16) as u8, (rgb >> 8) as u8, rgb as u8)
}

fn text_style(style: Type) -> TextStyle<'static> {
    let font = FontDesc::new(FontFamily::SansSerif, style.size * UNITS_PER_PIXEL, FontStyle::Normal);
    TextStyle { font, color: rgb(style.color).to_backend_color(), pos: Pos::default() }
}

/// Asserts that a plotters call succeeded. Drawing to a `Canvas` cannot fail.
pub(crate) fn assert_drawn<E: std::error::Error + Send + Sync>(outcome: Result<(), DrawingAreaErrorKind<E>>) {
    assert!(outcome.is_ok(), "a canvas takes everything");
}
