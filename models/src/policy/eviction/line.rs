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
pub(in crate::policy) struct Line {
    links: Vec<Link>,
    front: u32,
    end: u32,
}

impl Default for Line {
    fn default() -> Line {
        Line { links: Vec::new(), front: NONE, end: NONE }
    }
}

impl Line {
    /// Appends a slot that is not in the list.
    pub(super) fn push(&mut self, place: u32) {
        let link = Link { after: NONE, before: self.end };
        match self.links.get_mut(place as usize) {
            Some(own) => *own = link,
            None => self.links.push(link),
        }
        if self.end == NONE {
            self.front = place
        } else {
            self.links[self.end as usize].after = place
        }
        self.end = place;
    }

    /// Moves a slot that is in the list to the back.
    pub(super) fn move_back(&mut self, place: u32) {
        if self.end != place {
            self.take(place);
            self.push(place);
        }
    }

    /// Removes and returns the slot at the front.
    pub(super) fn pop(&mut self) -> Option<u32> {
        let front = self.front;
        (front != NONE).then(|| {
            self.take(front);
            front
        })
    }

    fn take(&mut self, place: u32) {
        let Link { after, before } = self.links[place as usize];
        if after == NONE {
            self.end = before
        } else {
            self.links[after as usize].before = before
        }
        if before == NONE { self.front = after } else { self.links[before as usize].after = after }
    }
}
