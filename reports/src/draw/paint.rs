//! Drawing styles for the canvas: colors, fills, strokes and text styles.

use std::fmt;

use crate::draw::text::width;

/// A color as 0xRRGGBB.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Color(pub u32);

impl fmt::Display for Color {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "#{:06x}", self.0)
    }
}

impl Color {
    /// Converts the color for a dark background by inverting its lightness and keeping its hue.
    fn on_dark(self) -> Color {
        let part = |shift: u32| f64::from((self.0 >> shift) & 0xff) / 255.0;
        let (r, g, b) = (part(16), part(8), part(0));
        let (max, min) = (r.max(g).max(b), r.min(g).min(b));
        let light = (max + min) / 2.0;
        // White maps to the dark page background, and black to near white.
        let wanted = 0.09 + 0.84 * (1.0 - light);
        // In HSL, saturation is relative to the maximum chroma at a given lightness.
        let max_chroma = |light: f64| 1.0 - (2.0 * light - 1.0).abs();
        // Reduce saturation, because fully saturated colors glare on a dark background.
        let strength = if max_chroma(light) > 0.0 { 0.75 * (max - min) / max_chroma(light) } else { 0.0 };
        let spread = strength.min(0.75) * max_chroma(wanted);
        let scale = if max > min { spread / (max - min) } else { 0.0 };
        let turned =
            |channel: f64| ((wanted + (channel - light) * scale).clamp(0.0, 1.0) * 255.0).round() as u32;
        Color(turned(r) << 16 | turned(g) << 8 | turned(b))
    }
}

/// Converts a finished SVG to the dark theme by rewriting its color attributes, which it finds by searching for `="#`.
/// Visible text cannot match that pattern, because quotes in text are escaped.
#[must_use]
pub fn to_dark_theme(svg: &str) -> String {
    let mut turned = String::with_capacity(svg.len());
    let mut rest = svg;
    while let Some(at) = rest.find("=\"#") {
        let (before, after) = rest.split_at(at + 3);
        turned.push_str(before.strip_suffix('#').unwrap_or(before));
        match after.get(..6).and_then(|digits| u32::from_str_radix(digits, 16).ok()) {
            Some(color) => {
                turned.push_str(&Color(color).on_dark().to_string());
                rest = &after[6..];
            }
            None => {
                turned.push('#');
                rest = after;
            }
        }
    }
    turned + rest
}

/// The SVG `font-family` list.
pub const FONTS: &str = "'Helvetica Neue', Helvetica, Arial, 'DejaVu Sans', sans-serif";
/// Color of text and axes.
pub const INK: Color = Color(0x1b1f24);
/// Background color.
pub const PAPER: Color = Color(0xffffff);

/// A rectangle in pixels, with its origin at the top left.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct Rect {
    pub x: f64,
    pub y: f64,
    pub w: f64,
    pub h: f64,
}

impl Rect {
    #[must_use]
    pub const fn new(x: f64, y: f64, w: f64, h: f64) -> Rect {
        Rect { x, y, w, h }
    }
    #[must_use]
    pub fn right(&self) -> f64 {
        self.x + self.w
    }
    #[must_use]
    pub fn bottom(&self) -> f64 {
        self.y + self.h
    }
    /// Returns true if the rectangles overlap. Touching edges do not count.
    #[must_use]
    pub fn overlaps(&self, other: &Rect) -> bool {
        self.x < other.right() && other.x < self.right() && self.y < other.bottom() && other.y < self.bottom()
    }
}

/// A hatch pattern for fills.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Hatch {
    /// Lines rising to the right.
    Rising,
    /// Lines falling to the right.
    Falling,
    /// Rising and falling lines combined.
    Cross,
    Dots,
}

/// The fill of a shape.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Fill {
    None,
    Solid(Color),
    /// A hatch pattern with its foreground and background colors.
    Hatched(Hatch, Color, Color),
}

/// Fill, outline and opacity of a shape.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Paint {
    pub fill: Fill,
    /// Outline color and width, if there is an outline.
    pub stroke: Option<(Color, f64)>,
    /// Dash pattern in SVG `stroke-dasharray` syntax; empty for a solid line.
    pub dash: &'static str,
    /// From 0 (invisible) to 1 (opaque).
    pub opacity: f64,
}

impl Paint {
    /// Creates a solid fill with no outline.
    #[must_use]
    pub const fn solid(color: Color) -> Paint {
        Paint { fill: Fill::Solid(color), stroke: None, dash: "", opacity: 1.0 }
    }
    /// Creates a paint with the given fill and no outline.
    #[must_use]
    pub const fn filled(fill: Fill) -> Paint {
        Paint { fill, stroke: None, dash: "", opacity: 1.0 }
    }
    /// Creates an outline with no fill.
    #[must_use]
    pub const fn line(color: Color, width: f64) -> Paint {
        Paint { fill: Fill::None, stroke: Some((color, width)), dash: "", opacity: 1.0 }
    }
    /// Adds an outline.
    #[must_use]
    pub const fn outlined(self, color: Color, width: f64) -> Paint {
        Paint { stroke: Some((color, width)), ..self }
    }
    /// Sets the outline's dash pattern.
    #[must_use]
    pub const fn dashed(self, dash: &'static str) -> Paint {
        Paint { dash, ..self }
    }
    /// Sets the opacity.
    #[must_use]
    pub const fn faded(self, opacity: f64) -> Paint {
        Paint { opacity, ..self }
    }
}

/// Horizontal text alignment, as in SVG's `text-anchor`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Anchor {
    #[default]
    Start,
    Middle,
    End,
}

/// Font size, color, weight and alignment of text.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Type {
    /// The font size in pixels.
    pub size: f64,
    pub color: Color,
    pub bold: bool,
    pub anchor: Anchor,
    /// Whether to outline the text in the background color, to keep it legible on top of lines.
    pub halo: bool,
}

impl Type {
    /// Creates a regular, left-aligned style in the default text color.
    #[must_use]
    pub const fn new(size: f64) -> Type {
        Type { size, color: INK, bold: false, anchor: Anchor::Start, halo: false }
    }
    #[must_use]
    pub const fn color(self, color: Color) -> Type {
        Type { color, ..self }
    }
    #[must_use]
    pub const fn bold(self) -> Type {
        Type { bold: true, ..self }
    }
    /// Centers the text on its anchor point.
    #[must_use]
    pub const fn middle(self) -> Type {
        Type { anchor: Anchor::Middle, ..self }
    }
    /// Right-aligns the text at its anchor point.
    #[must_use]
    pub const fn end(self) -> Type {
        Type { anchor: Anchor::End, ..self }
    }
    /// Outlines the text in the background color.
    #[must_use]
    pub const fn halo(self) -> Type {
        Type { halo: true, ..self }
    }
    /// Returns the width of `text` in this style, in pixels.
    #[must_use]
    pub fn width(&self, text: &str) -> f64 {
        width(text, self.size, self.bold)
    }
    /// Returns the bounding box of `text` when anchored at (x, y) on the baseline.
    #[must_use]
    pub fn extent(&self, x: f64, y: f64, text: &str) -> Rect {
        let w = self.width(text);
        let x = match self.anchor {
            Anchor::Start => x,
            Anchor::Middle => x - w / 2.0,
            Anchor::End => x - w,
        };
        Rect::new(x, y - self.size * 0.8, w, self.size * 1.05)
    }
}
