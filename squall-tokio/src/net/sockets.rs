//! A node's network stack, and the tasks that wait for its sockets.

use std::io;
use std::task::{Context, Poll, Waker};
use std::time::Duration;

use sim_core::collections::FxIndexMap;
use transport::{Error, Packet, SocketId, Stack};

use crate::kernel::nanoseconds;
use crate::shared::Waiters;

pub(crate) struct Sockets {
    pub(crate) stack: Stack,
    /// The packets that a task has taken from the stack before the end of its step.
    pub(crate) outbox: Vec<Packet>,
    waiters: FxIndexMap<SocketId, Waiters>,
    now: u64,
}

impl Sockets {
    pub(crate) fn new(stack: Stack) -> Sockets {
        Sockets { stack, outbox: Vec::new(), waiters: FxIndexMap::default(), now: 0 }
    }

    #[inline]
    pub(crate) fn advance(&mut self, now: u64) {
        if now > self.now {
            self.now = now;
            self.stack.advance(Duration::from_nanos(now));
        }
    }

    pub(crate) fn receive(&mut self, packet: &Packet, now: u64, woken: &mut Vec<Waker>) {
        self.advance(now);
        self.stack.receive(packet);
        self.wake(woken);
    }

    /// Sends what the tasks have written. Returns the time of the next timeout, or an earlier one.
    pub(crate) fn pump(&mut self, now: u64, packets: &mut Vec<Packet>, woken: &mut Vec<Waker>) -> u64 {
        self.now = self.now.max(now);
        self.stack.advance(Duration::from_nanos(self.now));
        if !self.outbox.is_empty() {
            packets.append(&mut self.outbox);
        }
        self.stack.send_packets(packets);
        self.wake(woken);
        nanoseconds(self.stack.quiet_until())
    }

    /// Sends all that the process has written before its exit. Returns the stack for the node's next life.
    pub(crate) fn close_all(&mut self, now: u64, packets: &mut Vec<Packet>) -> Stack {
        self.stack.close_all();
        self.pump(now, packets, &mut Vec::new());
        let empty = Stack::new(self.stack.address(), Vec::new(), 0);
        std::mem::replace(&mut self.stack, empty)
    }

    /// Attempts a call, and has the task woken when it is worth another attempt.
    pub(super) fn poll<T>(
        &mut self,
        id: SocketId,
        context: &Context<'_>,
        call: impl FnOnce(&mut Stack, SocketId) -> Result<T, Error>,
    ) -> Poll<io::Result<T>> {
        match call(&mut self.stack, id) {
            Err(Error::WouldBlock) => self.waiters.entry(id).or_default().poll(None, context),
            result => Poll::Ready(result.map_err(io::Error::from)),
        }
    }

    pub(super) fn close(&mut self, id: SocketId) -> Option<Waiters> {
        self.stack.close(id);
        self.waiters.swap_remove(&id)
    }

    #[inline]
    fn wake(&mut self, woken: &mut Vec<Waker>) {
        while let Some(id) = self.stack.pop_changed() {
            self.waiters.get_mut(&id).into_iter().for_each(|waiters| waiters.move_to(woken));
        }
    }
}
