//! Places labels so that they avoid other labels and lines.

use crate::draw::canvas::{Rect, Type};

/// The areas of the canvas that labels and lines already occupy.
#[derive(Clone, Debug, Default)]
pub struct LabelLayout(Vec<Rect>);

impl LabelLayout {
    /// Marks a rectangle as occupied.
    pub fn add(&mut self, rect: Rect) {
        self.0.push(rect);
    }

    /// Marks the bounding box of each line segment as occupied. Suits step lines and lines with short segments.
    pub fn add_line(&mut self, points: &[(f64, f64)]) {
        for pair in points.windows(2) {
            let (a, b) = (pair[0], pair[1]);
            let (x, y) = (a.0.min(b.0), a.1.min(b.1));
            let rect = Rect::new(x - 1.0, y - 1.0, (a.0 - b.0).abs() + 2.0, (a.1 - b.1).abs() + 2.0);
            self.0.push(rect);
        }
    }

    /// Returns the number of occupied areas that overlap `rect`.
    fn hits(&self, rect: &Rect) -> usize {
        self.0.iter().filter(|taken| taken.overlaps(rect)).count()
    }

    /// Marks `rect` as occupied if it is free, and returns whether it was.
    pub fn claim(&mut self, rect: Rect) -> bool {
        let is_free = self.hits(&rect) == 0;
        if is_free {
            self.add(rect);
        }
        is_free
    }

    /// Picks the first candidate position with the fewest overlaps inside `bounds`, and marks it as occupied. Returns
    /// `None` if no candidate fits in `bounds`.
    pub fn place(
        &mut self,
        text: &str,
        candidates: &[(f64, f64, Type)],
        bounds: &Rect,
    ) -> Option<(f64, f64, Type)> {
        let inside = |rect: &Rect| {
            rect.x >= bounds.x
                && rect.right() <= bounds.right()
                && rect.y >= bounds.y
                && rect.bottom() <= bounds.bottom()
        };
        let extent = |(x, y, style): &(f64, f64, Type)| style.extent(*x, *y, text);
        let best = candidates
            .iter()
            .filter(|spot| inside(&extent(spot)))
            .min_by_key(|spot| self.hits(&extent(spot)))
            .copied()?;
        self.add(extent(&best));
        Some(best)
    }
}

#[cfg(test)]
mod tests {
    use super::LabelLayout;
    use crate::draw::canvas::Rect;
    use crate::draw::style::SMALL;

    #[test]
    fn labels_keep_clear() {
        let mut taken = LabelLayout::default();
        let bounds = Rect::new(0.0, 0.0, 500.0, 100.0);
        taken.add_line(&[(0.0, 20.0), (500.0, 20.0)]);
        let candidates = [(10.0, 25.0, SMALL), (10.0, 60.0, SMALL), (200.0, 60.0, SMALL)];
        assert_eq!(taken.place("a label", &candidates, &bounds).map(|p| (p.0, p.1)), Some((10.0, 60.0)));
        assert_eq!(taken.place("a label", &candidates, &bounds).map(|p| (p.0, p.1)), Some((200.0, 60.0)));
        assert!(taken.place("outside", &[(600.0, 60.0, SMALL)], &bounds).is_none());
    }
}
