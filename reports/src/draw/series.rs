//! Draws a chart's data with plotters: lines, areas, bars, markers and error bars.
//!
//! Positions are in the chart's coordinates, and sizes in pixels.

use plotters::coord::cartesian::Cartesian2d;
use plotters::drawing::IntoDrawingArea;
use plotters::element::{
    Circle, Drawable, ErrorBar, PathElement, PointCollection, Polygon, Rectangle, TriangleMarker,
};
use plotters::style::BLACK;

use crate::draw::axis::Axis;
use crate::draw::canvas::{Canvas, Paint, Rect};
use crate::draw::chart::{Chart, Stroke, assert_drawn, units};
use crate::draw::plotters_backend::CanvasBackend;
use crate::draw::style::{Color, UNDER_FAULT};

type Point = (f64, f64);

impl Chart {
    /// Draws a line through `points`, given in data coordinates.
    pub fn series(&self, canvas: &mut Canvas, points: Vec<(f64, f64)>, stroke: Stroke) {
        self.line(canvas, points, Paint::line(stroke.color, stroke.width).dashed(stroke.dash));
    }

    /// Fills the polygon with vertices `points`, given in data coordinates.
    pub fn area(&self, canvas: &mut Canvas, points: Vec<(f64, f64)>, color: Color) {
        self.polygon(canvas, points, Paint::solid(color));
    }

    pub(crate) fn line(&self, canvas: &mut Canvas, points: impl Into<Vec<Point>>, paint: Paint) {
        self.draw(canvas, &PathElement::new(points, BLACK), paint);
    }

    /// Draws a horizontal line across the chart at `y`.
    pub(crate) fn horizontal_rule(&self, canvas: &mut Canvas, y: f64, paint: Paint) {
        self.line(canvas, [(self.x.from, y), (self.x.to, y)], paint);
    }

    /// Draws a vertical line across the chart at `x`.
    pub(crate) fn vertical_rule(&self, canvas: &mut Canvas, x: f64, paint: Paint) {
        self.line(canvas, [(x, self.y.from), (x, self.y.to)], paint);
    }

    pub(crate) fn polygon(&self, canvas: &mut Canvas, corners: Vec<Point>, paint: Paint) {
        if corners.len() >= 3 {
            self.draw(canvas, &Polygon::new(corners, BLACK), paint);
        }
    }

    /// A rectangle between two opposite corners.
    pub(crate) fn bar(&self, canvas: &mut Canvas, corners: [Point; 2], paint: Paint) {
        self.draw(canvas, &Rectangle::new(corners, BLACK), paint);
    }

    /// Draws columns of equal width over a linear x axis, one for each count. A count above zero is always visible.
    pub(crate) fn histogram(&self, canvas: &mut Canvas, counts: &[usize], paint: Paint) {
        const WIDTH_MAX: f64 = 44.0;
        let (x_pixel, y_pixel) = self.pixel_size();
        let step = (self.x.to - self.x.from) / counts.len() as f64;
        let half = (step - x_pixel).min(WIDTH_MAX * x_pixel) / 2.0;
        for (index, count) in counts.iter().enumerate().filter(|(_, count)| **count > 0) {
            let middle = self.x.from + step * (index as f64 + 0.5);
            self.bar(
                canvas,
                [(middle - half, 0.0), (middle + half, (*count as f64).max(2.0 * y_pixel))],
                paint,
            );
        }
    }

    /// Shades the spans of time in which a fault was active. Each is at least a pixel wide.
    pub(crate) fn shade_faults(&self, canvas: &mut Canvas, spans_ns: &[(u64, u64)]) {
        for (from, to) in spans_ns.iter().map(|(from, to)| (*from as f64, *to as f64)) {
            let to = to.max(from + self.pixel_size().0);
            self.bar(canvas, [(from, self.y.from), (to, self.y.to)], Paint::solid(UNDER_FAULT));
        }
    }

    pub(crate) fn dot(&self, canvas: &mut Canvas, center: Point, radius: f64, paint: Paint) {
        self.draw(canvas, &Circle::new(center, units(radius), BLACK), paint);
    }

    pub(crate) fn triangle(&self, canvas: &mut Canvas, center: Point, radius: f64, paint: Paint) {
        self.draw(canvas, &TriangleMarker::new(center, units(radius), BLACK), paint);
    }

    /// Draws a horizontal error bar with end caps, and a dot at `middle`. `size` is both the length of a cap and the
    /// dot's diameter.
    pub(crate) fn x_error_bar(
        &self,
        canvas: &mut Canvas,
        [low, middle, high]: [f64; 3],
        y: f64,
        size: f64,
        paint: Paint,
    ) {
        self.draw(canvas, &ErrorBar::new_horizontal(y, low, middle, high, BLACK, units(size) as u32), paint);
    }

    /// The vertical form of [`Chart::x_error_bar`].
    pub(crate) fn y_error_bar(
        &self,
        canvas: &mut Canvas,
        x: f64,
        [low, middle, high]: [f64; 3],
        size: f64,
        paint: Paint,
    ) {
        self.draw(canvas, &ErrorBar::new_vertical(x, low, middle, high, BLACK, units(size) as u32), paint);
    }

    /// The width and height of a pixel in the chart's coordinates, on linear axes.
    pub(crate) fn pixel_size(&self) -> (f64, f64) {
        ((self.x.to - self.x.from) / self.rect.w, (self.y.to - self.y.from) / self.rect.h)
    }

    /// Returns a chart with the same x axis that starts at y = `top` and is `height` pixels tall. Its y axis goes from
    /// 0 to `y_max`.
    pub(crate) fn strip(&self, top: f64, height: f64, y_max: f64) -> Chart {
        Chart { rect: Rect { y: top, h: height, ..self.rect }, x: self.x.clone(), y: Axis::unlabelled(y_max) }
    }

    /// Draws an element in `paint`, which replaces the element's own style.
    fn draw<'e, E>(&self, canvas: &mut Canvas, element: &'e E, paint: Paint)
    where
        &'e E: PointCollection<'e, Point>,
        E: for<'pen> Drawable<CanvasBackend<'pen>>,
    {
        let (left, right) = (units(self.rect.x), units(self.rect.right()));
        let (top, bottom) = (units(self.rect.y), units(self.rect.bottom()));
        let coordinates =
            Cartesian2d::<Axis, Axis>::new(self.x.clone(), self.y.clone(), (left..right, bottom..top));
        let sheet =
            CanvasBackend::new(canvas, self.rect.bottom() + 1.0, "").with_paint(paint).into_drawing_area();
        assert_drawn(sheet.apply_coord_spec(coordinates).draw(element));
    }
}
