//! The receiving half of a connection: it puts segments in order, and limits the peer to its buffer.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use crate::packet::Stream;

#[derive(Default)]
pub(crate) struct Receiver {
    /// Bytes that the program has not read.
    pub(crate) unread: VecDeque<u8>,
    /// The number of bytes that have arrived in order.
    next: u64,
    /// Segments that have overtaken others.
    early: BTreeMap<u64, Arc<[u8]>>,
    fin: Option<u64>,
    /// The last window that the peer was sent. It never moves back.
    advertised: u64,
}

impl Receiver {
    /// Stores a segment, and returns whether the program has something new to read.
    pub(crate) fn accept(&mut self, segment: &Stream) -> bool {
        let (before, end) = (self.ack(), segment.sequence + segment.data.len() as u64);
        if segment.is_fin {
            self.fin = Some(end);
        }
        if segment.sequence == self.next {
            self.unread.extend(&*segment.data);
            self.next = end;
        } else if end > self.next
            && self.early.get(&segment.sequence).is_none_or(|known| known.len() < segment.data.len())
        {
            self.early.insert(segment.sequence, Arc::clone(&segment.data));
        }
        while let Some(first) = self.early.first_entry().filter(|first| *first.key() <= self.next) {
            let (sequence, data) = first.remove_entry();
            let new = data.get((self.next - sequence) as usize..).unwrap_or_default();
            self.unread.extend(new);
            self.next += new.len() as u64;
        }
        assert!(self.unread.len() as u64 <= self.next, "a byte is readable that never arrived");
        assert!(
            self.early.keys().next().is_none_or(|first| *first > self.next),
            "a segment in order is held back"
        );
        self.ack() != before
    }

    pub(crate) fn has_end(&self) -> bool {
        self.fin == Some(self.next)
    }

    pub(crate) fn ack(&self) -> u64 {
        self.next + u64::from(self.has_end())
    }

    /// Returns the window to send.
    pub(crate) fn advertise(&mut self, buffer: usize) -> u64 {
        self.advertised = self.advertised.max(self.limit(buffer));
        self.advertised
    }

    /// Returns whether reading has freed half of the buffer without the peer knowing.
    pub(crate) fn owes_update(&self, buffer: usize) -> bool {
        !self.has_end() && self.limit(buffer) >= self.advertised + buffer.div_ceil(2) as u64
    }

    fn limit(&self, buffer: usize) -> u64 {
        self.next + buffer.saturating_sub(self.unread.len()) as u64
    }
}
