//! Draws curved and polyline arrows, and finds points along them for labels.

use crate::draw::canvas::{Canvas, Paint, Rect};
use crate::draw::style::{BLUE, Color, GREEN, INK, MUTED, VERMILLION};

/// The path of an arrow, from tail to head.
#[derive(Clone, Debug, PartialEq)]
pub enum Arrow {
    /// A cubic Bézier curve.
    Curve([(f64, f64); 4]),
    /// A polyline of at least two points.
    Bent(Vec<(f64, f64)>),
}

/// Length of the arrowhead in pixels.
const HEAD_LENGTH: f64 = 11.0;

impl Arrow {
    #[must_use]
    pub fn straight(from: (f64, f64), to: (f64, f64)) -> Arrow {
        Arrow::Bent(vec![from, to])
    }

    /// Returns the point at fraction `t` (0 to 1) along the arrow.
    #[must_use]
    pub fn at(&self, t: f64) -> (f64, f64) {
        match self {
            Arrow::Curve([a, b, c, d]) => {
                let (ab, bc, cd) = (lerp(*a, *b, t), lerp(*b, *c, t), lerp(*c, *d, t));
                lerp(lerp(ab, bc, t), lerp(bc, cd, t), t)
            }
            Arrow::Bent(points) => {
                let lengths: Vec<f64> = points.windows(2).map(|pair| distance(pair[0], pair[1])).collect();
                let mut left = lengths.iter().sum::<f64>() * t;
                for (pair, length) in points.windows(2).zip(lengths) {
                    if left <= length && length > 0.0 {
                        return lerp(pair[0], pair[1], left / length);
                    }
                    left -= length;
                }
                points.last().copied().unwrap_or_default()
            }
        }
    }

    pub fn draw(&self, canvas: &mut Canvas, color: Color, width: f64, dash: &'static str) {
        let d = self.at(1.0);
        let before = self.at(if matches!(self, Arrow::Curve(_)) { 0.94 } else { 0.999 });
        let (dx, dy) = (d.0 - before.0, d.1 - before.1);
        let length = distance(before, d);
        let (ux, uy) = if length > 1e-6 { (dx / length, dy / length) } else { (1.0, 0.0) };
        let neck = (d.0 - ux * HEAD_LENGTH * 0.8, d.1 - uy * HEAD_LENGTH * 0.8);
        let paint = Paint::line(color, width).dashed(dash);
        match self {
            Arrow::Curve([a, b, c, _]) => canvas.curve([*a, *b, *c, neck], &paint),
            Arrow::Bent(points) => {
                let mut points = points.clone();
                if let Some(last) = points.last_mut() {
                    *last = neck;
                }
                canvas.polyline(&points, &paint);
            }
        }
        let (bx, by) = (d.0 - ux * HEAD_LENGTH, d.1 - uy * HEAD_LENGTH);
        let half = HEAD_LENGTH * 0.45;
        let head = [d, (bx - uy * half, by + ux * half), (bx + uy * half, by - ux * half)];
        canvas.polyline(&head, &Paint::solid(color));
    }
}

fn distance(a: (f64, f64), b: (f64, f64)) -> f64 {
    libm::sqrt((a.0 - b.0) * (a.0 - b.0) + (a.1 - b.1) * (a.1 - b.1))
}

fn lerp(a: (f64, f64), b: (f64, f64), t: f64) -> (f64, f64) {
    (a.0 + (b.0 - a.0) * t, a.1 + (b.1 - a.1) * t)
}

/// Returns the point where the line from the center of `rect` to `towards` crosses the rectangle's border.
#[must_use]
pub fn border_point(rect: &Rect, towards: (f64, f64)) -> (f64, f64) {
    let middle = (rect.x + rect.w / 2.0, rect.y + rect.h / 2.0);
    let (dx, dy) = (towards.0 - middle.0, towards.1 - middle.1);
    let by_x = if dx.abs() > 1e-9 { rect.w / 2.0 / dx.abs() } else { f64::MAX };
    let by_y = if dy.abs() > 1e-9 { rect.h / 2.0 / dy.abs() } else { f64::MAX };
    let t = by_x.min(by_y).min(1.0);
    (middle.0 + dx * t, middle.1 + dy * t)
}

/// Returns the color, dash pattern and legend text for a dependency edge of the given kind (`ww`, `wr`, `rw`, …).
#[must_use]
pub fn edge_style(kind: &str) -> (Color, &'static str, &'static str) {
    match kind {
        "ww" => (BLUE, "", "ww: overwrites what the other wrote"),
        "wr" => (GREEN, "", "wr: reads what the other wrote"),
        "saw" => (GREEN, "", "saw: learnt what the other did"),
        "rw" => (VERMILLION, "9 4", "rw: the other overwrites what it read"),
        "realtime" => (MUTED, "3 3", "realtime: had ended before the other began"),
        "process" => (MUTED, "8 3 2 3", "process: same process, earlier"),
        _ => (INK, "5 3", ""),
    }
}
