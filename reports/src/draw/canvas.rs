//! An SVG canvas with shapes, hatch patterns, outlined text, tooltips, a title and a description.
//!
//! plotters' SVG backend lacks features needed here: fill patterns, screen-reader text, tooltips, text halos, subpixel
//! coordinates, and text measurement without a font. plotters still draws the axes, grids and series of charts onto
//! this canvas (see `plotters_backend`).
//!
//! The output uses presentation attributes instead of a style sheet, so slide tools and editors render it as browsers
//! do. Gradients, scripts and external references are not supported.

use maud::{Html, html};

use crate::draw::markup;
use crate::draw::number::coordinate;

pub use crate::draw::paint::{Anchor, Fill, Hatch, Paint, Rect, Type};
use crate::draw::paint::{Color, FONTS, PAPER};
use crate::draw::style::{PHONE_WIDTH, SLIDE_WIDTH, WIDTH};

/// An SVG document being drawn.
#[derive(Clone, Debug)]
pub struct Canvas {
    name: String,
    width: f64,
    /// The elements so far, already escaped.
    body: String,
    hatches: Vec<(Hatch, Color, Color)>,
}

/// Appends an element with the attributes of a [`Paint`]. A macro, because `html!` cannot splice a list of attributes.
macro_rules! shape {
    ($canvas:ident, $paint:ident, $($element:tt)*) => {{
        let fill = $canvas.fill($paint.fill);
        let (stroke, width) = $paint.stroke.map(|(color, width)| (color.to_string(), coordinate(width))).unzip();
        let dash = (stroke.is_some() && !$paint.dash.is_empty()).then_some($paint.dash);
        let opacity = ($paint.opacity < 1.0).then(|| format!("{:.2}", $paint.opacity));
        $canvas.push(html! {
            $($element)* fill=(fill) stroke=[stroke] stroke-width=[width] stroke-dasharray=[dash] opacity=[opacity] {}
        });
    }};
}

impl Canvas {
    /// Creates an empty canvas. `name` prefixes all element IDs, so that several SVGs can share an HTML page.
    /// Non-alphanumeric characters in `name` become dashes. A page has each chart in two widths, so the narrow one's IDs differ.
    #[must_use]
    pub fn new(name: &str, width: f64) -> Canvas {
        let safe = |c: char| if c.is_ascii_alphanumeric() { c } else { '-' };
        let suffix = if width <= SLIDE_WIDTH { "-narrow" } else { "" };
        let name = name.chars().map(safe).chain(suffix.chars()).collect();
        Canvas { name, width, body: String::new(), hatches: Vec::new() }
    }

    /// Returns the width in pixels.
    #[must_use]
    pub fn width(&self) -> f64 {
        self.width
    }

    /// Returns whether the canvas is as narrow as a phone.
    #[must_use]
    pub fn is_phone(&self) -> bool {
        self.width <= PHONE_WIDTH
    }

    /// Places the finished SVG of another canvas.
    #[cfg(feature = "pictures")]
    pub(crate) fn embed(&mut self, (x, y): (f64, f64), svg: &str) {
        self.push(html! { g transform={ "translate(" (coordinate(x)) " " (coordinate(y)) ")" } { (Html::from_already_escaped(svg.to_string())) } });
    }

    /// Draws a rectangle, unless its area is zero.
    pub fn rect(&mut self, rect: Rect, paint: &Paint) {
        self.rounded_rect(rect, 0.0, paint);
    }

    /// Draws a rectangle with rounded corners.
    pub fn rounded_rect(&mut self, rect: Rect, radius: f64, paint: &Paint) {
        if rect.w <= 0.0 || rect.h <= 0.0 {
            return;
        }
        let [x, y, w, h] = [rect.x, rect.y, rect.w, rect.h].map(coordinate);
        let radius = (radius > 0.0).then(|| coordinate(radius));
        shape!(self, paint, rect x=(x) y=(y) width=(w) height=(h) rx=[radius]);
    }

    pub fn line(&mut self, from: (f64, f64), to: (f64, f64), paint: &Paint) {
        let [x1, y1, x2, y2] = [from.0, from.1, to.0, to.1].map(coordinate);
        shape!(self, paint, line x1=(x1) y1=(y1) x2=(x2) y2=(y2));
    }

    pub fn circle(&mut self, center: (f64, f64), radius: f64, paint: &Paint) {
        let [x, y, r] = [center.0, center.1, radius].map(coordinate);
        shape!(self, paint, circle cx=(x) cy=(y) r=(r));
    }

    /// Draws a polyline, or a closed polygon if `paint` has a fill.
    pub fn polyline(&mut self, points: &[(f64, f64)], paint: &Paint) {
        if points.len() < 2 {
            return;
        }
        let pairs: Vec<String> =
            points.iter().map(|(x, y)| format!("{},{}", coordinate(*x), coordinate(*y))).collect();
        let points = pairs.join(" ");
        if paint.fill == Fill::None {
            shape!(self, paint, polyline points=(points));
        } else {
            shape!(self, paint, polygon points=(points));
        }
    }

    /// Draws a cubic Bézier curve.
    pub fn curve(&mut self, points: [(f64, f64); 4], paint: &Paint) {
        let p = points.map(|(x, y)| format!("{} {}", coordinate(x), coordinate(y)));
        let path = format!("M{} C{} {} {}", p[0], p[1], p[2], p[3]);
        shape!(self, paint, path d=(path));
    }

    /// Draws text with its baseline at `y`.
    pub fn text(&mut self, x: f64, y: f64, text: &str, style: &Type) {
        self.text_with(x, y, text, style, None);
    }

    /// Draws text rotated to read bottom to top, centered on the point.
    pub fn text_upwards(&mut self, x: f64, y: f64, text: &str, style: &Type) {
        let turn = format!("rotate(-90 {} {})", coordinate(x), coordinate(y));
        self.text_with(x, y, text, &style.middle(), Some(turn));
    }

    fn text_with(&mut self, x: f64, y: f64, text: &str, style: &Type, transform: Option<String>) {
        if text.is_empty() {
            return;
        }
        let anchor = match style.anchor {
            Anchor::Start => None,
            Anchor::Middle => Some("middle"),
            Anchor::End => Some("end"),
        };
        let halo = |value: &'static str| style.halo.then_some(value);
        self.push(html! {
            text x=(coordinate(x)) y=(coordinate(y)) font-size=(coordinate(style.size)) fill=(style.color.to_string())
                text-anchor=[anchor] font-weight=[style.bold.then_some("bold")]
                stroke=[style.halo.then(|| PAPER.to_string())] stroke-width=[halo("3.5")] stroke-linejoin=[halo("round")]
                paint-order=[halo("stroke")] transform=[transform] { (text) }
        });
    }

    /// Groups the shapes drawn by `draw` and gives them `tip` as tooltip and screen-reader text.
    pub fn with_tooltip(&mut self, tip: &str, draw: impl FnOnce(&mut Canvas)) {
        let before = std::mem::take(&mut self.body);
        draw(self);
        let inside = Html::from_already_escaped(std::mem::replace(&mut self.body, before));
        self.push(html! { g { title { (tip) } (inside) } });
    }

    /// Appends an element on a line of its own.
    fn push(&mut self, element: Html) {
        self.body.push_str(&element.into_string());
        self.body.push('\n');
    }

    /// The value of a `fill` attribute. Registers the pattern of a hatch at its first use.
    fn fill(&mut self, fill: Fill) -> String {
        match fill {
            Fill::None => "none".into(),
            Fill::Solid(color) => color.to_string(),
            Fill::Hatched(hatch, ink, ground) => {
                let wanted = (hatch, ink, ground);
                let id = self.hatches.iter().position(|known| *known == wanted).unwrap_or_else(|| {
                    self.hatches.push(wanted);
                    self.hatches.len() - 1
                });
                format!("url(#{}-{id})", self.name)
            }
        }
    }

    /// Returns the finished SVG. `title` and `description` are for screen readers.
    #[must_use]
    pub fn finish(self, height: f64, title: &str, description: &str) -> String {
        let (w, h, name) = (coordinate(self.width), coordinate(height), &self.name);
        // Slides use a narrower canvas. Scale it up to the standard width, which enlarges the text.
        let scale = if self.width <= SLIDE_WIDTH { WIDTH / self.width } else { 1.0 };
        markup::finish(html! {
            svg xmlns="http://www.w3.org/2000/svg" width=(coordinate(self.width * scale)) height=(coordinate(height * scale))
                viewBox={ "0 0 " (w) " " (h) } role="img" aria-labelledby={ (name) "-title " (name) "-desc" }
                font-family=(FONTS) {
                "\n"
                title id={ (name) "-title" } { (title) } "\n"
                desc id={ (name) "-desc" } { (description) } "\n"
                @if !self.hatches.is_empty() {
                    defs {
                        "\n"
                        @for (index, hatch) in self.hatches.iter().enumerate() {
                            (pattern(&format!("{name}-{index}"), *hatch)) "\n"
                        }
                    }
                    "\n"
                }
                rect width=(w) height=(h) fill=(PAPER.to_string()) {} "\n"
                (Html::from_already_escaped(self.body))
            }
            "\n"
        })
    }
}

fn pattern(id: &str, (hatch, ink, ground): (Hatch, Color, Color)) -> Html {
    let lines = match hatch {
        Hatch::Rising => "M-2 2L2 -2M0 8L8 0M6 10L10 6",
        Hatch::Falling => "M-2 6L2 10M0 0L8 8M6 -2L10 2",
        Hatch::Cross => "M0 8L8 0M0 0L8 8",
        Hatch::Dots => "M2 2h2v2h-2zM6 6h2v2h-2z",
    };
    html! {
        pattern id=(id) width="8" height="8" patternUnits="userSpaceOnUse" {
            rect width="8" height="8" fill=(ground.to_string()) {}
            path d=(lines) stroke=(ink.to_string()) stroke-width="1.6" fill="none" {}
        }
    }
}
