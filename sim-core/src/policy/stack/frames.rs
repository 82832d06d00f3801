//! Pending calls of a [`Stack`](crate::policy::Stack), as trees of frames: one frame for each layer that a call has
//! entered.

use crate::types::time::{SimDuration, Time};

/// Sentinel index that means "no frame".
pub(crate) const NONE: u32 = u32::MAX;

/// A handle to a pending call or attempt: the slab index and generation of its frame. Tokens are never reused.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Token(u64);

impl Token {
    /// Position of the bits of a generation that tell the lives of a node apart.
    pub(crate) const LIFE_SHIFT: u32 = 24;

    /// Returns the result of `raw` without the node's life, for fingerprints and text.
    #[must_use]
    #[inline]
    pub fn without_life(raw: u64) -> u64 {
        raw & ((1 << (32 + Token::LIFE_SHIFT)) - 1)
    }

    /// Returns the token as an integer, for use in messages.
    #[must_use]
    #[inline]
    pub fn raw(self) -> u64 {
        self.0
    }
    /// Rebuilds a token from the result of `raw`.
    #[must_use]
    #[inline]
    pub fn from_raw(raw: u64) -> Token {
        Token(raw)
    }
    #[inline]
    fn new(index: u32, generation: u32) -> Token {
        Token((u64::from(generation) << 32) | u64::from(index))
    }
    /// Returns the slab index, a small number that is unique among a stack's live tokens.
    #[must_use]
    #[inline]
    pub fn index(self) -> u32 {
        self.0 as u32
    }
    #[inline]
    fn generation(self) -> u32 {
        (self.0 >> 32) as u32
    }
}

/// One layer's state for one call.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Frame {
    generation: u32,
    live: bool,
    /// A flag whose meaning depends on the layer. In a `Retry` layer, true if the last retry followed a timeout. In a
    /// `Hedge` layer, true if a tied request has started. In other layers, true if the call occupies a slot.
    pub(crate) held: bool,
    /// True if the call changes nothing.
    pub(crate) is_read: bool,
    pub(crate) layer: u8,
    pub(crate) parent: u32,
    pub(crate) root: u32,
    first_child: u32,
    next_sibling: u32,
    pub(crate) tag: u64,
    pub(crate) key: u64,
    pub(crate) began: Time,
    /// Time at which the call times out, given the enclosing layers.
    pub(crate) deadline: Time,
    /// Deadline that is propagated to the callee.
    pub(crate) callee_deadline: Time,
    /// Number of attempts that this layer has started.
    pub(crate) tries: u32,
    /// Number of attempts sent for the whole call. Valid only in the root frame.
    pub(crate) sent: u32,
    pub(crate) wait: SimDuration,
}

/// A slab of frames with a free list.
#[derive(Clone, Debug, Default)]
pub(crate) struct Frames {
    /// Generation of a slot at its first use.
    pub(crate) first_generation: u32,
    list: Vec<Frame>,
    free: Vec<u32>,
}

impl Frames {
    /// Allocates the root frame of a new call and returns its index.
    #[inline]
    pub(crate) fn root(&mut self, tag: u64, key: u64, deadline: Time, now: Time) -> u32 {
        let frame = Frame {
            generation: 0,
            live: true,
            held: false,
            is_read: false,
            layer: 0,
            parent: NONE,
            root: NONE,
            first_child: NONE,
            next_sibling: NONE,
            tag,
            key,
            began: now,
            deadline,
            callee_deadline: deadline,
            tries: 0,
            sent: 0,
            wait: SimDuration::ZERO,
        };
        let index = self.insert(frame);
        self.list[index as usize].root = index;
        index
    }

    /// Allocates a frame for a call on a stack without layers. Only the frame's tag is valid; other fields, including
    /// the deadline, may be left over from an earlier call.
    #[inline]
    pub(crate) fn plain(&mut self, tag: u64, now: Time) -> Token {
        let index = match self.free.pop() {
            Some(index) => index,
            None => self.root(tag, 0, Time::NEVER, now),
        };
        let frame = &mut self.list[index as usize];
        (frame.live, frame.tag) = (true, tag);
        Token::new(index, frame.generation)
    }

    /// Frees the frame of a call without layers and returns its tag.
    #[inline]
    pub(crate) fn close(&mut self, index: u32) -> u64 {
        self.release(index);
        self.list[index as usize].tag
    }

    /// Allocates a child of `parent` for the next layer, counts it as one of the parent's tries, and returns its index.
    #[inline(always)]
    pub(crate) fn child(&mut self, parent: u32, now: Time) -> u32 {
        let outer = self.list[parent as usize];
        let frame = Frame {
            held: false,
            layer: outer.layer + 1,
            parent,
            first_child: NONE,
            next_sibling: outer.first_child,
            began: now,
            tries: 0,
            wait: SimDuration::ZERO,
            ..outer
        };
        let index = self.insert(frame);
        let outer = &mut self.list[parent as usize];
        (outer.first_child, outer.tries) = (index, outer.tries + 1);
        index
    }

    #[inline(always)]
    fn insert(&mut self, mut frame: Frame) -> u32 {
        match self.free.pop() {
            Some(index) => {
                frame.generation = self.list[index as usize].generation;
                self.list[index as usize] = frame;
                index
            }
            None => {
                frame.generation = self.first_generation;
                self.list.push(frame);
                (self.list.len() - 1) as u32
            }
        }
    }

    /// Removes a frame without children from its parent and frees it.
    #[inline(always)]
    pub(crate) fn remove(&mut self, index: u32) -> Frame {
        let frame = self.list[index as usize];
        if frame.parent != NONE {
            let mut at = self.list[frame.parent as usize].first_child;
            if at == index {
                self.list[frame.parent as usize].first_child = frame.next_sibling;
            } else {
                while at != NONE && self.list[at as usize].next_sibling != index {
                    at = self.list[at as usize].next_sibling;
                }
                if at != NONE {
                    self.list[at as usize].next_sibling = frame.next_sibling;
                }
            }
        }
        self.release(index);
        frame
    }

    #[inline]
    fn release(&mut self, index: u32) {
        let frame = &mut self.list[index as usize];
        frame.live = false;
        frame.generation = frame.generation.wrapping_add(1);
        self.free.push(index);
    }

    /// Frees all descendants of a frame, innermost first, and appends their tokens to `freed`. Their fields stay
    /// readable until a frame is allocated.
    pub(crate) fn prune(&mut self, index: u32, freed: &mut Vec<Token>) {
        let mut at = std::mem::replace(&mut self.list[index as usize].first_child, NONE);
        while at != NONE {
            if self.has_children(at) {
                self.prune(at, freed);
            }
            freed.push(self.token(at));
            self.release(at);
            at = self.list[at as usize].next_sibling;
        }
    }

    pub(crate) fn ancestor(&self, mut index: u32, layer: u8) -> u32 {
        while self.list[index as usize].layer > layer {
            index = self.list[index as usize].parent;
        }
        index
    }

    /// Finds an attempt below frame `index`, other than `except`. Attempts are the leaves of the tree, and `layer` must
    /// be their layer number, which is the stack's number of layers.
    pub(crate) fn other_leaf(&self, index: u32, layer: u8, except: u32) -> Option<u32> {
        let frame = &self.list[index as usize];
        if frame.layer == layer {
            return (index != except).then_some(index);
        }
        let mut child = frame.first_child;
        while child != NONE {
            if let Some(leaf) = self.other_leaf(child, layer, except) {
                return Some(leaf);
            }
            child = self.list[child as usize].next_sibling;
        }
        None
    }

    #[inline]
    pub(crate) fn has_children(&self, index: u32) -> bool {
        self.list[index as usize].first_child != NONE
    }

    #[inline]
    pub(crate) fn token(&self, index: u32) -> Token {
        Token::new(index, self.list[index as usize].generation)
    }

    /// Returns the index of the token's frame, or `None` if the token is stale.
    #[inline]
    pub(crate) fn find(&self, token: Token) -> Option<u32> {
        let frame = self.list.get(token.index() as usize)?;
        (frame.live && frame.generation == token.generation()).then_some(token.index())
    }

    #[inline]
    pub(crate) fn get(&self, index: u32) -> &Frame {
        &self.list[index as usize]
    }

    #[inline]
    pub(crate) fn get_mut(&mut self, index: u32) -> &mut Frame {
        &mut self.list[index as usize]
    }

    /// Returns the number of live frames.
    pub(crate) fn live(&self) -> usize {
        self.list.len() - self.free.len()
    }
}
