//! `poll`, `select` and `epoll_wait`. A thread waits until copies of its descriptors are ready. Then the kernel runs
//! the call, which returns at once.

use nix::errno::Errno;
use rustix::event::{PollFd, PollFlags, Timespec};

use super::Outcome;
use crate::traced::Program;
use crate::traced::arguments::{Address, Fd};
use crate::traced::descriptor::Descriptor;
use crate::traced::state::Wait;
use crate::traced::tracee::{CallError, Result};

const DESCRIPTORS_MAX: u64 = 4096;

#[derive(Clone, Copy)]
pub(in crate::traced) enum Timeout {
    /// Negative for none.
    Milliseconds(u64),
    /// The address of a `timespec` or `timeval`, and its unit.
    At(Address, u64),
}

/// The descriptors that a call waits for.
type Interests = Vec<(Fd, PollFlags)>;

pub(in crate::traced) fn any_ready<'a>(descriptors: impl IntoIterator<Item = PollFd<'a>>) -> bool {
    crate::forks::await_forks();
    let mut descriptors: Vec<PollFd> = descriptors.into_iter().collect();
    rustix::io::retry_on_intr(|| rustix::event::poll(&mut descriptors, Some(&Timespec::default()))) != Ok(0)
}

impl Program {
    pub(in crate::traced) fn epoll_wait(
        &mut self,
        epoll: Fd,
        timeout: Timeout,
        mask: Address,
    ) -> Result<Outcome> {
        Ok(self.wait_for(vec![(epoll, PollFlags::IN)], timeout, mask)?.unwrap_or(Outcome::Pass))
    }

    pub(in crate::traced) fn poll(
        &mut self,
        list: Address,
        count: u64,
        timeout: Timeout,
        mask: Address,
    ) -> Result<Outcome> {
        let count = u64::from(count as u32);
        if count > DESCRIPTORS_MAX {
            return Err(Errno::EINVAL.into());
        }
        // A `struct pollfd` is one word: 32 bits of descriptor, 16 of events and 16 of results.
        let entries = self.tracee().read_words(list, count as usize)?;
        let used = entries.iter().filter(|entry| **entry as i32 >= 0);
        let interests: Interests =
            used.map(|entry| (Fd::of(*entry), PollFlags::from_bits_retain((entry >> 32) as u16))).collect();
        if interests == [(Fd::STDERR, PollFlags::OUT)] && !self.member().filters.stop_all_writes {
            self.divert_log_polls()?;
        }
        let outcome = self.wait_for(interests, timeout, mask)?;
        if matches!(outcome, Some(Outcome::Return(_))) {
            let cleared: Vec<u64> = entries.iter().map(|entry| entry << 16 >> 16).collect();
            self.tracee().write_words(list, &cleared)?;
        }
        self.finish_poll(outcome, timeout)
    }

    pub(in crate::traced) fn select(
        &mut self,
        count: u64,
        sets: [Address; 3],
        timeout: Timeout,
        mask: Address,
    ) -> Result<Outcome> {
        let count = u64::try_from(count as i32).map_err(|_| Errno::EINVAL)?.min(DESCRIPTORS_MAX);
        let words = count.div_ceil(64) as usize;
        let mut interests = Vec::new();
        for (set, flags) in sets.into_iter().zip([PollFlags::IN, PollFlags::OUT, PollFlags::PRI]) {
            if !set.is_null() {
                let bits = self.tracee().read_words(set, words)?;
                let members =
                    (0..count).filter(|number| bits[*number as usize / 64] >> (number % 64) & 1 == 1);
                interests.extend(members.map(|number| (Fd::of(number), flags)));
            }
        }
        // `pselect6` points to the address and the size of its mask.
        let mask = if mask.is_null() { mask } else { self.tracee().read_pointer(mask)? };
        let outcome = self.wait_for(interests, timeout, mask)?;
        if matches!(outcome, Some(Outcome::Return(_))) {
            sets.into_iter().try_for_each(|set| self.zero(set, words * 8).map(drop))?;
        }
        self.finish_poll(outcome, timeout)
    }

    /// Blocks, or returns 0 after the timeout. Returns nothing if the kernel can run the call without blocking.
    fn wait_for(&mut self, interests: Interests, timeout: Timeout, mask: Address) -> Result<Option<Outcome>> {
        let mut copies: Vec<(Descriptor, PollFlags)> = Vec::new();
        for (number, flags) in interests {
            match self.descriptor(number) {
                Ok(copy) => copies.push((copy, flags)),
                Err(CallError::Errno(_)) => return Ok(None),
                Err(fault) => return Err(fault),
            }
        }
        let timeout_ns = match timeout {
            Timeout::Milliseconds(count) => u64::try_from(count as i32).ok().map(|count| count * 1_000_000),
            Timeout::At(address, unit_ns) => self.tracee().read_timeout(address, unit_ns)?,
        };
        let is_ready = any_ready(copies.iter().map(|(copy, flags)| PollFd::new(copy, *flags)));
        if !is_ready || timeout_ns != Some(0) {
            self.set_timeout(timeout_ns);
        }
        self.set_mask(mask)?;
        let is_interrupted = self.call().is_interrupted;
        Ok((!is_ready && !is_interrupted).then(|| self.block_or(Wait::Descriptors(copies), 0)))
    }

    /// Replaces the real time left, which the kernel writes over the timeout.
    fn finish_poll(&mut self, outcome: Option<Outcome>, timeout: Timeout) -> Result<Outcome> {
        let Timeout::At(address @ Address(1..), unit_ns) = timeout else {
            return Ok(outcome.unwrap_or(Outcome::Pass));
        };
        let args = self.call().registers.args();
        let result = match outcome {
            Some(Outcome::Return(result)) => result,
            Some(other) => return Ok(other),
            None => self.execute(args)?,
        };
        // Like the kernel, tolerate a timeout in read-only memory.
        let _ = self.tracee().write_time(address, self.time_left(), unit_ns);
        Ok(Outcome::Return(result))
    }
}
