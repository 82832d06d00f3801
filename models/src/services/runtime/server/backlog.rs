//! Compact storage for the calls far back in a FIFO queue. An overloaded instance without a limit on its queue collects
//! millions of them.
//!
//! A call is stored as its differences from the call before it, which takes about 15 bytes: a bit mask of the fields
//! that differ, then each difference. All are variable-length integers (LEB128), the differences in zigzag encoding.

use std::collections::VecDeque;

use sim_core::{Peer, Time};

use super::job::NewJob;
use crate::services::messages::{Baggage, Tie};

const FIELD_COUNT: usize = 12;
/// A call as numbers. The first seven differ most often, so that the mask mostly fits in one byte.
type Fields = [u64; FIELD_COUNT];

/// Capacity of a block. Blocks are freed as they are read, so memory follows the length of the queue.
const BLOCK_BYTES: usize = 16 << 10;
/// Upper bound on the size of a call. A 64-bit integer takes up to ten bytes.
const CALL_BYTES_MAX: usize = 10 * (FIELD_COUNT + 1);

/// A FIFO queue of untied calls, each with the number of its job.
#[derive(Clone, Debug, Default)]
pub(super) struct Backlog {
    /// No block is empty, and no call spans two.
    blocks: VecDeque<Vec<u8>>,
    /// Position of the oldest call in the first block.
    position: usize,
    len: u32,
    last_pushed: Fields,
    last_popped: Fields,
}

impl Backlog {
    pub(super) fn len(&self) -> u32 {
        self.len
    }

    pub(super) fn push(&mut self, number: u32, call: &NewJob) {
        debug_assert_eq!(
            (call.probe, call.tie, call.port),
            (None, Tie::No, None),
            "these fields are not stored"
        );
        let fields = to_fields(number, call);
        let differences: Fields =
            std::array::from_fn(|index| fields[index].wrapping_sub(self.last_pushed[index]));
        let mask = differences.iter().rfold(0, |mask, difference| mask << 1 | u64::from(*difference != 0));
        if self.blocks.back().is_none_or(|block| block.len() + CALL_BYTES_MAX > BLOCK_BYTES) {
            self.blocks.push_back(Vec::with_capacity(BLOCK_BYTES));
        }
        let block = self.blocks.back_mut().expect("a block with room");
        write_integer(block, mask);
        for index in set_bits(mask) {
            let difference = differences[index].cast_signed();
            write_integer(block, ((difference << 1) ^ (difference >> 63)).cast_unsigned());
        }
        (self.last_pushed, self.len) = (fields, self.len + 1);
    }

    pub(super) fn pop(&mut self) -> Option<(u32, NewJob)> {
        let block = self.blocks.front()?;
        let mut bytes = block[self.position..].iter();
        for index in set_bits(read_integer(&mut bytes)) {
            let zigzag = read_integer(&mut bytes);
            let difference = (zigzag >> 1) ^ (zigzag & 1).wrapping_neg();
            self.last_popped[index] = self.last_popped[index].wrapping_add(difference);
        }
        self.position = block.len() - bytes.len();
        if self.position == block.len() {
            self.blocks.pop_front();
            self.position = 0;
        }
        self.len -= 1;
        Some(from_fields(self.last_popped))
    }
}

/// Splits a call into fields. Ids consist of two 32-bit counters, and each gets a field.
fn to_fields(number: u32, call: &NewJob) -> Fields {
    let Baggage { key, request, span, priority, traced } = call.baggage;
    let low = |id: u64| id & u64::from(u32::MAX);
    [
        u64::from(number),
        call.arrived.0,
        low(call.attempt),
        call.attempt >> 32,
        low(request),
        request >> 32,
        u64::from(call.from.raw()),
        // In a workload without keys, the key equals the request id.
        key ^ request,
        call.deadline.0,
        span,
        u64::from(call.reply_bytes),
        u64::from(call.edge)
            | u64::from(call.entry) << 16
            | u64::from(priority) << 32
            | u64::from(traced) << 40,
    ]
}

fn from_fields(fields: Fields) -> (u32, NewJob) {
    let [number, arrived, attempt_low, attempt_high, request_low, request_high, rest @ ..] = fields;
    let [from, key, deadline, span, reply_bytes, small] = rest;
    let (request, priority, traced) =
        (request_high << 32 | request_low, (small >> 32) as u8, small >> 40 == 1);
    let call = NewJob {
        from: Peer::node(from as u32),
        arrived: Time(arrived),
        attempt: attempt_high << 32 | attempt_low,
        edge: small as u16,
        reply_bytes: reply_bytes as u32,
        baggage: Baggage { key: key ^ request, request, span, priority, traced },
        deadline: Time(deadline),
        port: None,
        probe: None,
        tie: Tie::No,
        entry: (small >> 16) as u16,
    };
    (number as u32, call)
}

/// Returns the indexes of the bits that are set, lowest first.
fn set_bits(mut mask: u64) -> impl Iterator<Item = usize> {
    std::iter::from_fn(move || {
        let index = (mask != 0).then_some(mask.trailing_zeros() as usize)?;
        mask &= mask - 1;
        Some(index)
    })
}

#[inline]
fn write_integer(bytes: &mut Vec<u8>, mut value: u64) {
    while value >= 0x80 {
        bytes.push(value as u8 | 0x80);
        value >>= 7;
    }
    bytes.push(value as u8);
}

#[inline]
fn read_integer(bytes: &mut std::slice::Iter<'_, u8>) -> u64 {
    let (mut value, mut shift) = (0, 0);
    for byte in bytes {
        value |= u64::from(byte & 0x7f).wrapping_shl(shift);
        if *byte < 0x80 {
            break;
        }
        shift += 7;
    }
    value
}

#[cfg(test)]
mod tests {
    use std::collections::VecDeque;

    use sim_core::{Peer, Rng, Time};

    use super::{Backlog, Baggage, NewJob, Tie};

    /// Builds a call whose fields are the values that `next` returns.
    fn call(mut next: impl FnMut() -> u64) -> NewJob {
        let (priority, traced) = (next() as u8, next() % 2 == 1);
        NewJob {
            from: Peer::node(next() as u32 / 2),
            arrived: Time(next()),
            attempt: next(),
            edge: next() as u16,
            reply_bytes: next() as u32,
            baggage: Baggage { key: next(), request: next(), span: next(), priority, traced },
            deadline: Time(next()),
            port: None,
            probe: None,
            tie: Tie::No,
            entry: next() as u16,
        }
    }

    #[test]
    fn a_backlog_does_what_a_list_does() {
        let (mut backlog, mut list, mut rng) = (Backlog::default(), VecDeque::new(), Rng::from_key(1));
        for step in 0..40_000 {
            // The queue grows to several blocks and runs empty, twice.
            if rng.chance(if step / 10_000 % 2 == 0 { 0.7 } else { 0.2 }) {
                let number = rng.bits() as u32;
                let call = call(|| [0, 1, u64::MAX, 1 << 63, rng.bits()][(rng.bits() % 5) as usize]);
                backlog.push(number, &call);
                list.push_back((number, call));
            } else {
                assert_eq!(backlog.pop(), list.pop_front());
            }
            assert_eq!(backlog.blocks.is_empty(), list.is_empty());
        }
    }

    #[test]
    fn similar_calls_take_a_few_bytes() {
        let mut backlog = Backlog::default();
        for number in 0..1_000 {
            let arrived = Time(u64::from(number) * 1_000_000);
            backlog.push(number, &NewJob { arrived, attempt: u64::from(number % 7), ..call(|| 0) });
        }
        assert!(backlog.blocks.iter().map(Vec::len).sum::<usize>() <= 6_000);
    }
}
