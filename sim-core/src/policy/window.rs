//! Quantiles of recent latencies, kept in a ring buffer. A sorted copy is refreshed each time a tenth of the buffer has
//! been replaced.

use crate::types::time::SimDuration;

/// A sliding window of the most recent durations.
#[derive(Clone, Debug)]
pub struct Window {
    ring: Vec<SimDuration>,
    next: usize,
    capacity: usize,
    sorted: Vec<SimDuration>,
    added_since_sort: usize,
}

impl Window {
    /// Creates a window for `capacity` samples, or for 10 if `capacity` is smaller.
    #[must_use]
    pub fn new(capacity: usize) -> Window {
        Window {
            ring: Vec::new(),
            next: 0,
            capacity: capacity.max(10),
            sorted: Vec::new(),
            added_since_sort: 0,
        }
    }

    /// Adds a sample, replacing the oldest if the window is full.
    pub fn add(&mut self, span: SimDuration) {
        if self.ring.len() < self.capacity {
            self.ring.push(span);
        } else {
            self.ring[self.next] = span;
        }
        self.next = (self.next + 1) % self.capacity;
        self.added_since_sort += 1;
        if self.added_since_sort >= self.capacity / 10 {
            self.added_since_sort = 0;
            self.sorted.clone_from(&self.ring);
            self.sorted.sort_unstable();
        }
    }

    /// Returns the quantile `share` (0 to 1), or `None` until a tenth of the window is filled.
    #[must_use]
    pub fn quantile(&self, share: f64) -> Option<SimDuration> {
        let last = self.sorted.len().checked_sub(1)?;
        Some(self.sorted[((share * self.sorted.len() as f64) as usize).min(last)])
    }
}

#[cfg(test)]
mod tests {
    use super::Window;
    use crate::types::time::SimDuration;

    #[test]
    fn old_values_leave() {
        let mut window = Window::new(100);
        assert_eq!(window.quantile(0.5), None);
        (0..100).for_each(|i| window.add(SimDuration(i)));
        assert_eq!(
            (window.quantile(0.5), window.quantile(1.0)),
            (Some(SimDuration(50)), Some(SimDuration(99)))
        );
        (0..100).for_each(|_| window.add(SimDuration(7)));
        assert_eq!(window.quantile(0.99), Some(SimDuration(7)));
    }
}
