//! An ordered set of sockets that usually has one member or none. At that size, it is faster than a `BTreeSet`.

use std::collections::VecDeque;

use crate::socket::SocketId;

#[derive(Default)]
pub(super) struct IdSet(VecDeque<SocketId>);

impl IdSet {
    #[inline]
    pub(super) fn insert(&mut self, id: SocketId) {
        match self.0.back() {
            Some(last) if *last == id => {}
            Some(last) if *last > id => self.insert_before_last(id),
            _ => self.0.push_back(id),
        }
    }

    #[inline]
    pub(super) fn pop_first(&mut self) -> Option<SocketId> {
        self.0.pop_front()
    }

    fn insert_before_last(&mut self, id: SocketId) {
        if let Err(index) = self.0.binary_search(&id) {
            self.0.insert(index, id);
        }
    }
}
