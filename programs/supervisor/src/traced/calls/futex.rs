//! Futexes, on which all locks and condition variables rest. The kernel never sees these calls.

use nix::errno::Errno;
use nix::libc;

use super::Outcome;
use super::time::Spin;
use crate::traced::Program;
use crate::traced::arguments::Address;
use crate::traced::clock::Deadline;
use crate::traced::memory;
use crate::traced::state::{Id, Next, State, Thread, Wait};
use crate::traced::tracee::{CallError, Result, TIMESPEC, Tracee};

const ANY: u32 = u32::MAX;

impl Program {
    pub(in crate::traced) fn futex(&mut self, args: [u64; 6]) -> Result<Outcome> {
        let [address, operation, value, timeout, other, third] = args;
        let (address, other) = (Address(address), Address(other));
        let (flags, value, third) = (operation as i32, value as u32, third as u32);
        let is_shared = flags & libc::FUTEX_PRIVATE_FLAG == 0;
        let tracee = self.tracee();
        let operation = flags & libc::FUTEX_CMD_MASK;
        let bits =
            if matches!(operation, libc::FUTEX_WAIT_BITSET | libc::FUTEX_WAKE_BITSET) { third } else { ANY };
        match operation {
            _ if bits == 0 || address.0 % 4 != 0 => Err(Errno::EINVAL.into()),
            libc::FUTEX_WAIT | libc::FUTEX_WAIT_BITSET => {
                if !self.call().is_timed {
                    self.set_futex_deadline(flags, tracee.read_timeout(Address(timeout), TIMESPEC)?);
                }
                if tracee.read_u32(address)? != value {
                    return Err(Errno::EAGAIN.into());
                }
                Ok(self.block_or(Wait::Futex { address, bits, is_shared }, -(Errno::ETIMEDOUT as i64)))
            }
            libc::FUTEX_WAKE | libc::FUTEX_WAKE_BITSET => {
                Ok(Outcome::Return(self.wake_futex(address, bits, is_shared, value.max(1))))
            }
            libc::FUTEX_CMP_REQUEUE if tracee.read_u32(address)? != third => Err(Errno::EAGAIN.into()),
            libc::FUTEX_REQUEUE | libc::FUTEX_CMP_REQUEUE => {
                let mut count = self.wake_futex(address, ANY, is_shared, value);
                for id in self.waiters(address, ANY, is_shared).into_iter().take(timeout as u32 as usize) {
                    if let Some(Thread { state: State::Blocked(Wait::Futex { address, .. }), .. }) =
                        self.threads.get_mut(&id)
                    {
                        *address = other;
                        count += 1;
                    }
                }
                Ok(Outcome::Return(count))
            }
            // glibc probes with this call. On ENOSYS it creates no such mutex, and uWSGI takes an ordinary one.
            libc::FUTEX_UNLOCK_PI => self.refuse("futex(priority inheritance)", Errno::ENOSYS),
            _ => Err(CallError::Unsupported(format!("futex(operation {operation})"))),
        }
    }

    /// Wakes up to `count` waiters, drawn from the seed, and returns their number.
    pub(super) fn wake_futex(&mut self, address: Address, bits: u32, is_shared: bool, count: u32) -> i64 {
        let mut waiters = self.waiters(address, bits, is_shared);
        while waiters.len() > count as usize {
            waiters.swap_remove(self.order.below(waiters.len()));
        }
        for id in &waiters {
            self.threads.get_mut(id).expect("a waiter exists").state = State::Ready(Next::Return(0));
        }
        waiters.len() as i64
    }

    fn set_futex_deadline(&mut self, flags: i32, time: Option<u64>) {
        let clock = if flags & libc::FUTEX_CLOCK_REALTIME == 0 {
            libc::CLOCK_MONOTONIC
        } else {
            libc::CLOCK_REALTIME
        };
        let is_relative = flags & libc::FUTEX_CMD_MASK == libc::FUTEX_WAIT;
        match time.map(|time| if is_relative { self.clock.after(time) } else { Deadline::at(clock, time) }) {
            Some(deadline) if self.clock.until(deadline) == 0 => self.back_off(Spin::Poll),
            deadline => self.set_deadline(deadline.map(|exact| self.clock.rounded_up(exact))),
        }
    }

    pub(super) fn waiters(&self, futex: Address, wanted: u32, may_be_shared: bool) -> Vec<Id> {
        let process = self.process_id();
        let location =
            (may_be_shared && self.members.len() > 1).then(|| locate(self.tracee(), futex)).flatten();
        let waits = |thread: &Thread| match thread.state {
            State::Blocked(Wait::Futex { bits, .. }) if bits & wanted == 0 => false,
            State::Blocked(Wait::Futex { address, .. }) if thread.process == process => address == futex,
            State::Blocked(Wait::Futex { address, is_shared: true, .. }) => {
                location.is_some() && locate(thread.tracee, address) == location
            }
            _ => false,
        };
        self.threads.iter().filter(|(_, thread)| waits(thread)).map(|(id, _)| *id).collect()
    }
}

/// Returns the device and inode of the file behind an address in shared memory, and the offset.
pub(super) fn locate(tracee: Tracee, Address(address): Address) -> Option<((String, u64), u64)> {
    let mapping = memory::shared(tracee, address..address.saturating_add(1)).ok()?.pop()?;
    Some((mapping.identity, mapping.offset + (address - mapping.range.start)))
}
