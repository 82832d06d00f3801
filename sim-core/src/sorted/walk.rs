//! Iteration over a list of lists, from both ends.

/// The items of `front`, of each of `chunks`, and of `back`. Unlike `Flatten`, it compiles two methods for each type of item.
#[derive(Clone, Debug)]
pub struct Walk<C, I> {
    pub(super) front: I,
    pub(super) chunks: C,
    pub(super) back: I,
}

impl<C, I: Default> Walk<C, I> {
    pub(super) fn over(chunks: C) -> Walk<C, I> {
        Walk { front: I::default(), chunks, back: I::default() }
    }
}

impl<C: Iterator<Item: IntoIterator<IntoIter = I>>, I: Iterator> Iterator for Walk<C, I> {
    type Item = I::Item;

    fn next(&mut self) -> Option<I::Item> {
        loop {
            if let Some(item) = self.front.next() {
                return Some(item);
            }
            match self.chunks.next() {
                Some(chunk) => self.front = chunk.into_iter(),
                None => return self.back.next(),
            }
        }
    }
}

impl<C, I> DoubleEndedIterator for Walk<C, I>
where
    C: DoubleEndedIterator<Item: IntoIterator<IntoIter = I>>,
    I: DoubleEndedIterator,
{
    fn next_back(&mut self) -> Option<I::Item> {
        loop {
            if let Some(item) = self.back.next_back() {
                return Some(item);
            }
            match self.chunks.next_back() {
                Some(chunk) => self.back = chunk.into_iter(),
                None => return self.front.next_back(),
            }
        }
    }
}
