//! A doubly linked list of cache slots, stored in a vector, so that every operation takes constant time.

/// Sentinel for a missing neighbour.
const NONE: u32 = u32::MAX;

/// A slot's next and previous slots in the list.
#[derive(Clone, Copy, Debug)]
struct Link {
    after: u32,
    before: u32,
}

/// Cache slots in eviction order, with the next victim at the front.
#[derive(Clone, Debug)]
pub(in crate::services::policy) struct LruList {
    links: Vec<Link>,
    front: u32,
    back: u32,
}

impl Default for LruList {
    fn default() -> LruList {
        LruList { links: Vec::new(), front: NONE, back: NONE }
    }
}

impl LruList {
    /// Appends a slot that is not in the list.
    pub(super) fn push(&mut self, slot: u32) {
        let link = Link { after: NONE, before: self.back };
        match self.links.get_mut(slot as usize) {
            Some(existing) => *existing = link,
            None => self.links.push(link),
        }
        if self.back == NONE {
            self.front = slot
        } else {
            self.links[self.back as usize].after = slot
        }
        self.back = slot;
    }

    pub(super) fn move_back(&mut self, slot: u32) {
        if self.back != slot {
            self.unlink(slot);
            self.push(slot);
        }
    }

    /// Removes and returns the slot at the front.
    pub(super) fn pop(&mut self) -> Option<u32> {
        let front = self.front;
        (front != NONE).then(|| {
            self.unlink(front);
            front
        })
    }

    fn unlink(&mut self, slot: u32) {
        let Link { after, before } = self.links[slot as usize];
        if after == NONE {
            self.back = before
        } else {
            self.links[after as usize].before = before
        }
        if before == NONE { self.front = after } else { self.links[before as usize].after = after }
    }
}
