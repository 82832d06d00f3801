//! Collecting and sorting lists with little code.
//!
//! `collect` compiles some ten functions for each iterator, and `sort_by` some twenty for each comparison. Squall has a thousand
//! of the first and a hundred of the second, and few of them run more than once a run.

use std::cmp::Ordering;

/// Collecting into a `Vec`.
pub trait CollectVec: Iterator + Sized {
    /// As `collect::<Vec<_>>()`, item by item.
    fn collect_vec(self) -> Vec<Self::Item> {
        let mut all = Vec::with_capacity(self.size_hint().0);
        for item in self {
            all.push(item);
        }
        all
    }
}

impl<I: Iterator> CollectVec for I {}

/// Stable sorting of a slice. It sorts indices and calls the comparison through a pointer, which takes two to three times as
/// long as the standard library's sort. Use that one for plain numbers, and where a profile shows the sort.
pub trait Order<T> {
    /// As `sort_by`.
    fn order_by(&mut self, compare: impl FnMut(&T, &T) -> Ordering);

    /// As `sort_by_key`.
    fn order_by_key<K: Ord>(&mut self, mut key: impl FnMut(&T) -> K) {
        self.order_by(|one, other| key(one).cmp(&key(other)));
    }

    /// As `sort`.
    fn order(&mut self)
    where
        T: Ord,
    {
        self.order_by(T::cmp);
    }
}

impl<T> Order<T> for [T] {
    fn order_by(&mut self, mut compare: impl FnMut(&T, &T) -> Ordering) {
        let sources = sources(self.len(), &mut |one, other| compare(&self[one], &self[other]));
        permute(sources, &mut |one, other| self.swap(one, other));
    }
}

/// The index of the item that belongs at each place; nothing if all items are in order.
fn sources(len: usize, compare: &mut dyn FnMut(usize, usize) -> Ordering) -> Vec<usize> {
    if (1..len).all(|index| compare(index - 1, index).is_le()) {
        return Vec::new();
    }
    let mut sources: Vec<usize> = (0..len).collect();
    sources.sort_by(|one, other| compare(*one, *other));
    sources
}

/// Moves each item to its place, cycle by cycle.
fn permute(mut sources: Vec<usize>, swap: &mut dyn FnMut(usize, usize)) {
    for start in 0..sources.len() {
        let mut place = start;
        loop {
            let source = std::mem::replace(&mut sources[place], place);
            if source == start || source == place {
                break;
            }
            swap(place, source);
            place = source;
        }
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::{any, prop, prop_assert_eq, proptest};

    use super::Order as _;

    proptest! {
        #[test]
        fn the_sort_is_stable(mut list in prop::collection::vec((0..20_u8, any::<u8>()), 0..300)) {
            let mut twin = list.clone();
            list.order_by_key(|(key, _)| *key);
            twin.sort_by_key(|(key, _)| *key);
            prop_assert_eq!(list, twin);
        }
    }
}
