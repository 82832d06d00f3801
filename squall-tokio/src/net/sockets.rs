//! A node's network stack, and the tasks that wait for its sockets.

use std::collections::BTreeMap;
use std::io;
use std::task::{Context, Poll, Waker};
use std::time::Duration;

use sim_core::Peer;
use transport::{Error, Packet, SocketId, Stack};

use crate::kernel::Directory;

pub(crate) struct Sockets {
    pub(crate) stack: Stack,
    pub(crate) outbox: Vec<Packet>,
    /// The tasks that wait for each socket, by [`Interest`].
    wakers: BTreeMap<SocketId, [Option<Waker>; 2]>,
}

#[derive(Clone, Copy)]
pub(super) enum Interest {
    Read,
    Write,
}

impl Sockets {
    pub(crate) fn new(me: Peer, nodes: usize, life: u32) -> Sockets {
        let stack =
            Stack::new(Directory::address(me.index()), (0..nodes).map(Directory::address).collect(), life);
        Sockets { stack, outbox: Vec::new(), wakers: BTreeMap::new() }
    }

    /// Sets the time, and returns whether that has woken a task. So do the next two.
    pub(crate) fn advance(&mut self, now: u64) -> bool {
        self.stack.advance(Duration::from_nanos(now));
        self.wake()
    }

    pub(crate) fn receive(&mut self, packet: &Packet, now: u64) -> bool {
        self.stack.advance(Duration::from_nanos(now));
        self.stack.receive(packet);
        self.wake()
    }

    /// Sends what the tasks have written.
    pub(crate) fn pump(&mut self) -> bool {
        self.stack.send_packets(&mut self.outbox);
        self.wake()
    }

    pub(crate) fn deadline(&self) -> u64 {
        u64::try_from(self.stack.quiet_until().as_nanos()).unwrap_or(u64::MAX)
    }

    /// Attempts a call, and has the task woken when it is worth another attempt.
    pub(super) fn poll<T>(
        &mut self,
        (id, interest): (SocketId, Interest),
        context: &Context<'_>,
        call: impl FnOnce(&mut Stack) -> Result<T, Error>,
    ) -> Poll<io::Result<T>> {
        match call(&mut self.stack) {
            Err(Error::WouldBlock) => {
                self.wakers.entry(id).or_default()[interest as usize] = Some(context.waker().clone());
                Poll::Pending
            }
            result => Poll::Ready(result.map_err(io::Error::from)),
        }
    }

    pub(super) fn close(&mut self, id: SocketId) {
        self.wakers.remove(&id);
        self.stack.close(id);
    }

    fn wake(&mut self) -> bool {
        let mut has_woken = false;
        while let Some(id) = self.stack.pop_changed() {
            for waker in self.wakers.get_mut(&id).into_iter().flatten().filter_map(Option::take) {
                waker.wake();
                has_woken = true;
            }
        }
        has_woken
    }
}
