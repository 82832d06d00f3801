//! A plotters drawing backend that draws lines, areas and circles on a `Canvas`.
//!
//! plotters uses integer coordinates, so one unit is a tenth of a pixel to keep curves smooth.

use std::convert::Infallible;

use plotters_backend::text_anchor::{HPos, VPos};
use plotters_backend::{
    BackendColor, BackendCoord, BackendStyle, BackendTextStyle, DrawingBackend, DrawingErrorKind,
    FontTransform,
};

use crate::draw::canvas::{Anchor, Canvas, Paint, Type};
use crate::draw::style::Color;

/// plotters coordinate units per pixel.
pub const UNITS_PER_PIXEL: f64 = 10.0;

/// Height of a capital letter, as a fraction of the font size.
const CAP_HEIGHT: f64 = 0.72;
const DESCENT: f64 = 0.25;

/// A plotters backend over a borrowed canvas. It also stores the dash pattern, which plotters' styles cannot express.
pub struct CanvasBackend<'a> {
    canvas: &'a mut Canvas,
    height: f64,
    dash: &'static str,
    /// If set, used for every shape instead of plotters' style, which has no hatches and cannot both fill and outline a
    /// shape.
    paint: Option<Paint>,
}

type DrawResult = Result<(), DrawingErrorKind<Infallible>>;

impl<'a> CanvasBackend<'a> {
    #[must_use]
    pub fn new(canvas: &'a mut Canvas, height: f64, dash: &'static str) -> CanvasBackend<'a> {
        CanvasBackend { canvas, height, dash, paint: None }
    }

    /// Returns this backend with `paint` applied to every shape.
    #[cfg(feature = "pictures")]
    pub(crate) fn with_paint(self, paint: Paint) -> CanvasBackend<'a> {
        CanvasBackend { paint: Some(paint), ..self }
    }

    /// Draws a shape, unless its style is transparent.
    fn shape(
        &mut self,
        style: &impl BackendStyle,
        is_filled: bool,
        draw: impl FnOnce(&mut Canvas, &Paint),
    ) -> DrawResult {
        let (ink, width) = (color(style.color()), f64::from(style.stroke_width()) / UNITS_PER_PIXEL);
        let styled = if is_filled { Paint::solid(ink) } else { Paint::line(ink, width).dashed(self.dash) };
        let paint = self.paint.unwrap_or(styled.faded(style.color().alpha));
        if paint.opacity > 0.0 {
            draw(self.canvas, &paint);
        }
        Ok(())
    }
}

fn pixels(point: BackendCoord) -> (f64, f64) {
    (f64::from(point.0) / UNITS_PER_PIXEL, f64::from(point.1) / UNITS_PER_PIXEL)
}

fn color(color: BackendColor) -> Color {
    let (r, g, b) = color.rgb;
    Color((u32::from(r) << 16) | (u32::from(g) << 8) | u32::from(b))
}

impl DrawingBackend for CanvasBackend<'_> {
    type ErrorType = Infallible;

    fn get_size(&self) -> (u32, u32) {
        ((self.canvas.width() * UNITS_PER_PIXEL) as u32, (self.height * UNITS_PER_PIXEL) as u32)
    }

    fn ensure_prepared(&mut self) -> DrawResult {
        Ok(())
    }

    fn present(&mut self) -> DrawResult {
        Ok(())
    }

    fn draw_pixel(&mut self, _point: BackendCoord, _color: BackendColor) -> DrawResult {
        Ok(())
    }

    fn draw_line<S: BackendStyle>(&mut self, from: BackendCoord, to: BackendCoord, style: &S) -> DrawResult {
        self.shape(style, false, |canvas, paint| canvas.line(pixels(from), pixels(to), paint))
    }

    fn draw_rect<S: BackendStyle>(
        &mut self,
        upper_left: BackendCoord,
        bottom_right: BackendCoord,
        style: &S,
        filled: bool,
    ) -> DrawResult {
        let ((x, y), (right, bottom)) = (pixels(upper_left), pixels(bottom_right));
        let rect = crate::draw::canvas::Rect::new(x, y, right - x, bottom - y);
        self.shape(style, filled, |canvas, paint| canvas.rect(rect, paint))
    }

    fn draw_path<S: BackendStyle, I: IntoIterator<Item = BackendCoord>>(
        &mut self,
        path: I,
        style: &S,
    ) -> DrawResult {
        let points: Vec<(f64, f64)> = path.into_iter().map(pixels).collect();
        self.shape(style, false, |canvas, paint| canvas.polyline(&points, paint))
    }

    fn draw_circle<S: BackendStyle>(
        &mut self,
        center: BackendCoord,
        radius: u32,
        style: &S,
        filled: bool,
    ) -> DrawResult {
        self.shape(style, filled, |canvas, paint| {
            canvas.circle(pixels(center), f64::from(radius) / UNITS_PER_PIXEL, paint)
        })
    }

    fn fill_polygon<S: BackendStyle, I: IntoIterator<Item = BackendCoord>>(
        &mut self,
        corners: I,
        style: &S,
    ) -> DrawResult {
        let points: Vec<(f64, f64)> = corners.into_iter().map(pixels).collect();
        self.shape(style, true, |canvas, paint| canvas.polyline(&points, paint))
    }

    fn draw_text<T: BackendTextStyle>(&mut self, text: &str, style: &T, at: BackendCoord) -> DrawResult {
        let anchor = match style.anchor().h_pos {
            HPos::Left => Anchor::Start,
            HPos::Center => Anchor::Middle,
            HPos::Right => Anchor::End,
        };
        let look = Type { anchor, ..Type::new(style.size() / UNITS_PER_PIXEL).color(color(style.color())) };
        let to_baseline = match style.anchor().v_pos {
            VPos::Top => look.size * CAP_HEIGHT,
            VPos::Center => look.size * CAP_HEIGHT / 2.0,
            VPos::Bottom => -look.size * DESCENT,
        };
        let (x, y) = pixels(at);
        match style.transform() {
            FontTransform::Rotate270 => self.canvas.text_upwards(x + to_baseline, y, text, &look),
            _ => self.canvas.text(x, y + to_baseline, text, &look),
        }
        Ok(())
    }
}
