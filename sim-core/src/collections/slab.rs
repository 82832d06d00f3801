//! A slab allocator: values indexed by small integers. Freed slots are reused in LIFO order, so the steady state does
//! not allocate.

/// A collection of values indexed by slot number.
#[derive(Debug)]
pub(crate) struct Slab<T> {
    slots: Vec<Slot<T>>,
    /// Head of the free list: the most recently freed slot.
    free: u32,
}

#[derive(Debug)]
enum Slot<T> {
    Full(T),
    /// A free slot, with the next slot in the free list.
    Free(u32),
}

/// Maximum number of slots. A slot number then fits in 28 bits, which leaves four bits of a `u32` for an event kind.
pub(crate) const MAX_SLOTS: usize = 1 << 28;

/// Marks the end of the free list.
const NONE: u32 = u32::MAX;

impl<T> Default for Slab<T> {
    fn default() -> Slab<T> {
        Slab { slots: Vec::new(), free: NONE }
    }
}

impl<T> Slab<T> {
    /// Stores a value and returns its slot. Taking a closure lets the value be built in place; copying a freshly
    /// written value would stall the CPU.
    #[inline(always)]
    pub(crate) fn insert(&mut self, value: impl FnOnce() -> T) -> u32 {
        let slot = self.free;
        let (slot, entry) = if (slot as usize) < self.slots.len() {
            (slot, &mut self.slots[slot as usize])
        } else {
            grow(&mut self.slots)
        };
        if let Slot::Free(before) = *entry {
            self.free = before;
        }
        // The slot was free, so skip its drop code.
        std::mem::forget(std::mem::replace(entry, Slot::Full(value())));
        slot
    }

    /// Returns the value in a slot, or `None` if the slot is free.
    #[inline(always)]
    pub(crate) fn get(&self, slot: u32) -> Option<&T> {
        match self.slots.get(slot as usize)? {
            Slot::Full(value) => Some(value),
            Slot::Free(_) => None,
        }
    }

    /// Returns the number of slots, including free ones.
    pub(crate) fn len(&self) -> usize {
        self.slots.len()
    }

    /// Prefetches a slot into the CPU cache.
    #[inline(always)]
    pub(crate) fn prefetch(&self, slot: u32) {
        prefetch_index::prefetch_index(&self.slots, slot as usize);
    }

    /// Removes and returns the value in a slot.
    ///
    /// # Panics
    /// Panics if the slot is free, which would mean that an event is handled twice.
    #[inline(always)]
    pub(crate) fn take(&mut self, slot: u32) -> T {
        let entry = &mut self.slots[slot as usize];
        // Checking first lets the compiler move the value straight to its destination.
        assert!(matches!(entry, Slot::Full(_)), "a slot is taken once");
        let next = std::mem::replace(&mut self.free, slot);
        match std::mem::replace(entry, Slot::Free(next)) {
            Slot::Full(value) => value,
            Slot::Free(_) => unreachable!(),
        }
    }
}

/// Adds a free slot, and returns it with its number.
#[cold]
#[inline(never)]
fn grow<T>(slots: &mut Vec<Slot<T>>) -> (u32, &mut Slot<T>) {
    let slot = slots.len();
    assert!(slot < MAX_SLOTS, "more than 2^28 events of a kind pending");
    slots.push(Slot::Free(NONE));
    (slot as u32, &mut slots[slot])
}

impl<T> std::ops::Index<u32> for Slab<T> {
    type Output = T;

    #[inline(always)]
    fn index(&self, slot: u32) -> &T {
        self.get(slot).expect("a slot is read before it is taken")
    }
}

impl<T> std::ops::IndexMut<u32> for Slab<T> {
    #[inline(always)]
    fn index_mut(&mut self, slot: u32) -> &mut T {
        match &mut self.slots[slot as usize] {
            Slot::Full(value) => value,
            Slot::Free(_) => unreachable!("a slot is changed before it is taken"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::Slab;

    #[test]
    fn slots_are_reused() {
        let mut slab = Slab::default();
        let (a, b) = (slab.insert(|| "a"), slab.insert(|| "b"));
        assert_eq!(slab.take(a), "a");
        assert_eq!(slab.insert(|| "c"), a);
        assert_eq!((slab.take(b), slab.take(a)), ("b", "c"));
    }

    #[test]
    #[should_panic(expected = "a slot is taken once")]
    fn what_was_taken_is_gone() {
        let mut slab = Slab::default();
        let slot = slab.insert(|| "a");
        slab.take(slot);
        slab.take(slot);
    }
}
