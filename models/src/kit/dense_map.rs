//! A map from log positions to values, for positions that are nearly consecutive.

use std::collections::VecDeque;

/// An ordered map with constant-time access. Its memory grows with the distance between its first and last position.
#[derive(Clone, Debug)]
pub(crate) struct DenseMap<T> {
    /// The position of the first element of `values`.
    first: u64,
    values: VecDeque<Option<T>>,
}

impl<T> Default for DenseMap<T> {
    fn default() -> DenseMap<T> {
        DenseMap { first: 0, values: VecDeque::new() }
    }
}

impl<T> DenseMap<T> {
    /// Returns the index in `values` of a position. It is out of bounds for a position before the first.
    #[inline]
    fn index(&self, position: u64) -> usize {
        usize::try_from(position.wrapping_sub(self.first)).unwrap_or(usize::MAX)
    }

    #[inline]
    pub(crate) fn get(&self, position: u64) -> Option<&T> {
        self.values.get(self.index(position))?.as_ref()
    }

    #[inline]
    pub(crate) fn get_mut(&mut self, position: u64) -> Option<&mut T> {
        let index = self.index(position);
        self.values.get_mut(index)?.as_mut()
    }

    /// Returns the place of a position's value, which is `None` until a value is stored there.
    #[inline]
    pub(crate) fn entry(&mut self, position: u64) -> &mut Option<T> {
        if self.values.is_empty() {
            self.first = position;
        }
        while position < self.first {
            self.values.push_front(None);
            self.first -= 1;
        }
        let index = self.index(position);
        while index >= self.values.len() {
            self.values.push_back(None);
        }
        &mut self.values[index]
    }

    /// Removes the values up to and including `position`.
    pub(crate) fn remove_through(&mut self, position: u64) {
        while self.first <= position && self.values.pop_front().is_some() {
            self.first += 1;
        }
    }

    /// Iterates over the values from `position` on, in order.
    pub(crate) fn iter_from(&self, position: u64) -> impl DoubleEndedIterator<Item = (u64, &T)> {
        let start = self.index(position.max(self.first)).min(self.values.len());
        let values = self.values.range(start..).enumerate();
        values
            .filter_map(move |(offset, value)| Some((self.first + (start + offset) as u64, value.as_ref()?)))
    }

    pub(crate) fn iter(&self) -> impl DoubleEndedIterator<Item = (u64, &T)> {
        self.iter_from(0)
    }

    pub(crate) fn iter_mut(&mut self) -> impl Iterator<Item = (u64, &mut T)> {
        (self.first..).zip(&mut self.values).filter_map(|(position, value)| Some((position, value.as_mut()?)))
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::DenseMap;

    proptest::proptest! {
        #[test]
        fn it_does_what_a_sorted_map_does(steps in proptest::collection::vec((0u8..5, 0u64..40), 0..100)) {
            let (mut map, mut twin) = (DenseMap::default(), BTreeMap::new());
            for (value, (what, position)) in steps.into_iter().enumerate() {
                assert_eq!(map.get(position), twin.get(&position));
                assert_eq!(map.get_mut(position), twin.get_mut(&position));
                if what == 0 {
                    map.remove_through(position);
                    twin = twin.split_off(&(position + 1));
                } else {
                    assert_eq!(map.entry(position).replace(value), twin.insert(position, value));
                }
                let from = position / 2;
                assert!(map.iter_from(from).rev().eq(twin.range(from..).rev().map(|(at, value)| (*at, value))));
                assert!(map.iter_mut().eq(twin.iter_mut().map(|(at, value)| (*at, value))));
            }
        }
    }
}
