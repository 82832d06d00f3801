//! A long list in short chunks, so that an insertion or a removal moves few items.

use std::slice;

use super::walk::Walk;

/// The items in order. No chunk is empty, unless it is the only one: a list that often empties then keeps its memory.
#[derive(Clone)]
pub(super) struct Chunks<T> {
    pub(super) all: Vec<Vec<T>>,
    len: usize,
}

/// The place of an item, or the end of the last chunk.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Place {
    chunk: usize,
    index: usize,
}

pub(super) type Shared<'a, T> = Walk<slice::Iter<'a, Vec<T>>, slice::Iter<'a, T>>;
pub(super) type Exclusive<'a, T> = Walk<slice::IterMut<'a, Vec<T>>, slice::IterMut<'a, T>>;

impl Place {
    pub(super) const START: Place = Place { chunk: 0, index: 0 };
}

impl<T> Chunks<T> {
    /// The most items of a chunk: about two kilobytes of them, and at least 16.
    const MOST: usize = 16 + 2048 / (size_of::<T>() + 8);

    pub(super) const fn new() -> Chunks<T> {
        Chunks { all: Vec::new(), len: 0 }
    }

    pub(super) fn len(&self) -> usize {
        self.len
    }

    pub(super) fn end(&self) -> Place {
        match self.all.last() {
            Some(last) => Place { chunk: self.all.len() - 1, index: last.len() },
            None => Place::START,
        }
    }

    /// The place of the last item, if there is one.
    pub(super) fn last(&self) -> Option<Place> {
        let end = self.end();
        Some(Place { chunk: end.chunk, index: end.index.checked_sub(1)? })
    }

    /// The place of the first item that is not `before`. All items that are `before` precede the others.
    pub(super) fn partition_point(&self, before: impl Fn(&T) -> bool) -> Place {
        let Some((_, earlier)) = self.all.split_last() else { return Place::START };
        let chunk = earlier.partition_point(|items| before(&items[items.len() - 1]));
        Place { chunk, index: self.all[chunk].partition_point(before) }
    }

    pub(super) fn get(&self, at: Place) -> Option<&T> {
        self.all.get(at.chunk)?.get(at.index)
    }

    pub(super) fn at(&mut self, at: Place) -> &mut T {
        &mut self.all[at.chunk][at.index]
    }

    pub(super) fn insert(&mut self, mut at: Place, item: T) -> &mut T {
        if self.all.is_empty() {
            self.all = vec![Vec::new()];
        } else if self.all[at.chunk].len() >= Self::MOST {
            // Ascending keys leave full chunks behind.
            let kept = if at.index >= Self::MOST { at.index } else { Self::MOST / 2 };
            let rest = self.all[at.chunk].split_off(kept);
            self.all.insert(at.chunk + 1, rest);
            if at.index >= kept {
                at = Place { chunk: at.chunk + 1, index: at.index - kept };
            }
        }
        self.len += 1;
        self.all[at.chunk].insert(at.index, item);
        self.at(at)
    }

    pub(super) fn remove(&mut self, at: Place) -> T {
        let item = self.all[at.chunk].remove(at.index);
        self.len -= 1;
        self.mend(at.chunk);
        item
    }

    /// Drops a chunk that is empty, and joins a short one to a short predecessor.
    fn mend(&mut self, chunk: usize) {
        let len = self.all[chunk].len();
        if len == 0 && self.all.len() > 1 {
            self.all.remove(chunk);
        } else if chunk > 0 && self.all[chunk - 1].len() + len <= Self::MOST / 2 {
            let mut short = self.all.remove(chunk);
            self.all[chunk - 1].append(&mut short);
        }
    }

    /// Takes `dyn`, so that a type of item has one copy of this function.
    pub(super) fn retain(&mut self, keep: &mut dyn FnMut(&mut T) -> bool) {
        let mut chunk = 0;
        while chunk < self.all.len() {
            let (count, items) = (self.all.len(), &mut self.all[chunk]);
            self.len -= items.len();
            items.retain_mut(&mut *keep);
            self.len += items.len();
            self.mend(chunk);
            chunk += usize::from(self.all.len() == count);
        }
    }

    /// Takes the items from a place on.
    pub(super) fn split_off(&mut self, at: Place) -> Chunks<T> {
        if at == self.end() {
            return Chunks::new();
        }
        let mut all = self.all.split_off(at.chunk + 1);
        all.insert(0, self.all[at.chunk].split_off(at.index));
        self.mend(at.chunk);
        let len = all.iter().map(Vec::len).sum();
        self.len -= len;
        Chunks { all, len }
    }

    /// The items from one place up to another; none if the places are the wrong way round.
    pub(super) fn between(&self, from: Place, to: Place) -> Shared<'_, T> {
        if from >= to {
            return Walk::over([].iter());
        }
        match &self.all[from.chunk..=to.chunk] {
            [first, middle @ .., last] => Walk {
                front: first[from.index..].iter(),
                chunks: middle.iter(),
                back: last[..to.index].iter(),
            },
            one => Walk { front: one[0][from.index..to.index].iter(), ..Walk::over([].iter()) },
        }
    }

    /// As [`Chunks::between`].
    pub(super) fn between_mut(&mut self, from: Place, to: Place) -> Exclusive<'_, T> {
        if from >= to {
            return Walk::over([].iter_mut());
        }
        match &mut self.all[from.chunk..=to.chunk] {
            [first, middle @ .., last] => Walk {
                front: first[from.index..].iter_mut(),
                chunks: middle.iter_mut(),
                back: last[..to.index].iter_mut(),
            },
            one => Walk { front: one[0][from.index..to.index].iter_mut(), ..Walk::over([].iter_mut()) },
        }
    }
}
