//! The parts of a node's state that its last snapshot had. A model need not format such a part again.

/// The position of a part in [`Parts`].
pub(super) type PartId = u32;

/// The parts of one node, each known by a hash of all that its text depends on.
#[derive(Clone, Debug, Default)]
pub(super) struct Parts {
    parts: Vec<Part>,
    /// The part that was shown last.
    last: usize,
}

#[derive(Clone, Copy, Debug, Default)]
struct Part {
    /// `None` if no snapshot can show this part again.
    hash: Option<u64>,
    /// The part that followed this one. The order rarely changes, so that saves a search.
    next: PartId,
    /// Whether a field may still refer to this position.
    is_taken: bool,
    /// Whether the snapshot in progress has this part.
    is_shown: bool,
}

impl Parts {
    /// Adds a part to the snapshot in progress. Returns its id if it is new, so that the model must fill it.
    #[inline]
    pub(super) fn show(&mut self, hash: u64) -> Option<PartId> {
        let expected = self.parts.get(self.last).map_or(0, |last| last.next as usize);
        if let Some(part) = self.parts.get_mut(expected).filter(|part| part.hash == Some(hash)) {
            (part.is_shown, self.last) = (true, expected);
            return None;
        }
        self.show_unexpected(hash, expected as PartId)
    }

    fn show_unexpected(&mut self, hash: u64, expected: PartId) -> Option<PartId> {
        let known = self.parts.iter().position(|part| part.hash == Some(hash));
        let free = || self.parts.iter().position(|part| !part.is_taken);
        let id = known.or_else(free).unwrap_or(self.parts.len());
        self.parts.resize(self.parts.len().max(id + 1), Part::default());
        // A new part usually replaces the expected one.
        let next = self.parts.get(known.unwrap_or(expected as usize)).map_or(0, |part| part.next);
        self.parts[id] = Part { hash: Some(hash), next, is_taken: true, is_shown: true };
        self.parts[std::mem::replace(&mut self.last, id)].next = id as PartId;
        known.is_none().then_some(id as PartId)
    }

    pub(super) fn is_shown(&self, part: PartId) -> bool {
        self.parts.get(part as usize).is_some_and(|part| part.is_shown)
    }

    /// Makes every part of the next snapshot new.
    pub(super) fn forget(&mut self) {
        self.parts.iter_mut().for_each(|part| part.hash = None);
    }

    /// Frees the parts that the snapshot lacks.
    pub(super) fn end_snapshot(&mut self) {
        for part in &mut self.parts {
            if !std::mem::take(&mut part.is_shown) {
                *part = Part::default();
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::Parts;

    #[test]
    fn a_part_is_new_unless_the_last_snapshot_had_it() {
        let mut parts = Parts::default();
        let mut are_new = |hashes: &[u64]| {
            let are_new = Vec::from_iter(hashes.iter().map(|hash| parts.show(*hash).is_some()));
            parts.end_snapshot();
            are_new
        };
        assert_eq!(are_new(&[1, 2]), [true, true]);
        assert_eq!(are_new(&[3, 2, 1]), [true, false, false]);
        assert_eq!(are_new(&[3, 1]), [false, false]);
        assert_eq!(are_new(&[3, 2, 1]), [false, true, false]);
    }

    #[test]
    fn a_new_part_does_not_take_the_place_of_a_forgotten_one() {
        let mut parts = Parts::default();
        let old = parts.show(1).unwrap();
        parts.end_snapshot();
        parts.forget();
        assert!(parts.show(1).is_some());
        assert!(!parts.is_shown(old));
    }
}
