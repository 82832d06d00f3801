//! Queue disciplines of a server: FIFO, LIFO, adaptive LIFO, CoDel and priorities.
//!
//! Adaptive LIFO serves the newest work first once a queue has built up. It also drops work that has waited too long
//! while the queue has not been empty lately (Maurer, "Fail at Scale", ACM Queue 2015). [`Discipline::CoDel`] is the
//! algorithm for networks (Nichols and Jacobson, "Controlling Queue Delay", ACM Queue 2012; RFC 8289 §5).
//! [`super::shed`] rejects work on arrival.

use std::collections::{BTreeMap, VecDeque};

use serde::{Deserialize, Serialize};
use sim_core::ConfigError;
use sim_core::{Describe, SimDuration, Time};

/// Queue discipline: the order in which waiting work is served, and the work that is dropped.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub enum Discipline {
    /// First in, first out.
    #[default]
    Fifo,
    /// Last in, first out.
    Lifo,
    /// Adaptive LIFO: first in, first out while the queue is short, then newest first. Drops work that has waited
    /// longer than `target`, if the queue has not been empty for `interval`.
    AdaptiveLifo {
        /// Maximum queue length that is served first in, first out.
        #[serde(alias = "above")]
        lifo_threshold: u32,
        /// Maximum wait once the queue has been non-empty for `interval`, above 0.
        target: SimDuration,
        /// Time for which the queue must stay non-empty before `target` applies, above 0. Until `target` applies,
        /// `interval` is also the maximum wait.
        interval: SimDuration,
    },
    /// CoDel: first in, first out, with drops at the head of the queue. The drops become more frequent while the wait
    /// stays above `target`.
    CoDel {
        /// Acceptable wait, above 0.
        target: SimDuration,
        /// Time for which the wait can exceed `target` before the first drop, above 0.
        interval: SimDuration,
    },
    /// Priority classes, lowest number first; first in, first out within a class.
    Priority,
}

impl Discipline {
    /// Validates the settings.
    ///
    /// # Errors
    /// Returns the first invalid field and the reason.
    pub fn validate(&self) -> Result<(), ConfigError> {
        match self {
            Discipline::CoDel { target, interval } | Discipline::AdaptiveLifo { target, interval, .. }
                if *target == SimDuration::ZERO || *interval == SimDuration::ZERO =>
            {
                Err(ConfigError::new(
                    "",
                    "target and interval: must be above 0, or all queued work is dropped",
                ))
            }
            _ => Ok(()),
        }
    }
}

/// A queued work item and the time at which it arrived.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Waiting {
    work: u32,
    /// Number of further places in a row that the item holds. Above 0 only in a FIFO queue.
    repeats: u32,
    since: Time,
}

/// A server's queue of work items, which are identified by number.
#[derive(Clone, Debug)]
pub struct Queue {
    discipline: Discipline,
    items: VecDeque<Waiting>,
    classes: BTreeMap<u8, VecDeque<Waiting>>,
    len: u32,
    /// Time at which the queue was last empty.
    empty_at: Time,
    codel: CoDel,
}

#[derive(Clone, Copy, Debug, Default)]
struct CoDel {
    /// Time at which the wait will have been above the target for a whole interval, unless it falls below the target
    /// first.
    above_until: Option<Time>,
    dropping: bool,
    drop_next: Time,
    count: u32,
    last_count: u32,
}

/// The action that a worker should take after polling the queue.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Next {
    /// Serve this work.
    Serve(u32),
    /// Drop this work, and poll the queue again.
    Drop(u32),
    /// The queue is empty.
    Empty,
}

impl Queue {
    /// Creates an empty queue.
    #[must_use]
    pub fn new(discipline: Discipline) -> Queue {
        Queue {
            discipline,
            items: VecDeque::new(),
            classes: BTreeMap::new(),
            len: 0,
            empty_at: Time::ZERO,
            codel: CoDel::default(),
        }
    }

    /// Returns the number of queued items.
    #[must_use]
    #[inline]
    pub fn len(&self) -> u32 {
        self.len
    }

    #[must_use]
    #[inline]
    pub fn is_empty(&self) -> bool {
        self.len == 0
    }

    /// Returns whether new work may bypass the queue and go to a free worker: the queue is empty, and its discipline
    /// tracks no waiting times.
    #[must_use]
    #[inline]
    pub fn can_bypass(&self) -> bool {
        self.len == 0 && matches!(self.discipline, Discipline::Fifo | Discipline::Lifo | Discipline::Priority)
    }

    /// Enqueues a work item. Only the `Priority` discipline uses `priority`.
    #[inline]
    pub fn push(&mut self, work: u32, priority: u8, now: Time) {
        if self.len == 0 {
            self.empty_at = now;
        }
        self.len += 1;
        let waiting = Waiting { work, repeats: 0, since: now };
        match self.discipline {
            Discipline::Priority => self.classes.entry(priority).or_default().push_back(waiting),
            _ => self.items.push_back(waiting),
        }
    }

    /// Enqueues a work item that may already be in the queue, which must be FIFO. Equal items in a row take the memory
    /// of one.
    pub(in crate::services) fn push_repeated(&mut self, work: u32, now: Time) {
        debug_assert_eq!(self.discipline, Discipline::Fifo);
        match self.items.back_mut() {
            Some(last) if last.work == work => (last.repeats, self.len) = (last.repeats + 1, self.len + 1),
            _ => self.push(work, 0, now),
        }
    }

    /// Removes cancelled work. Returns whether it was in the queue.
    pub fn remove(&mut self, work: u32) -> bool {
        let lines = std::iter::once(&mut self.items).chain(self.classes.values_mut());
        for line in lines {
            if let Some(index) = line.iter().position(|waiting| waiting.work == work) {
                match line[index].repeats {
                    0 => _ = line.remove(index),
                    _ => line[index].repeats -= 1,
                }
                self.len -= 1;
                return true;
            }
        }
        false
    }

    /// Dequeues the next item, and returns whether to serve or drop it.
    #[inline]
    pub fn pop(&mut self, now: Time) -> Next {
        if self.len == 0 {
            self.empty_at = now;
            return Next::Empty;
        }
        self.pop_waiting(now)
    }

    fn pop_waiting(&mut self, now: Time) -> Next {
        self.len -= 1;
        match self.discipline {
            Discipline::Fifo => match self.items.front_mut() {
                Some(first) if first.repeats > 0 => {
                    first.repeats -= 1;
                    Next::Serve(first.work)
                }
                _ => self.items.pop_front().map_or(Next::Empty, |w| Next::Serve(w.work)),
            },
            Discipline::Lifo => self.items.pop_back().map_or(Next::Empty, |w| Next::Serve(w.work)),
            Discipline::Priority => {
                let first = self.classes.values_mut().find_map(VecDeque::pop_front);
                first.map_or(Next::Empty, |w| Next::Serve(w.work))
            }
            Discipline::AdaptiveLifo { lifo_threshold, target, interval } => {
                self.pop_adaptive_lifo(lifo_threshold, target, interval, now)
            }
            Discipline::CoDel { target, interval } => self.pop_codel(target, interval, now),
        }
    }

    #[inline(never)]
    fn pop_adaptive_lifo(
        &mut self,
        above: u32,
        target: SimDuration,
        interval: SimDuration,
        now: Time,
    ) -> Next {
        let standing = now.since(self.empty_at) > interval;
        let max_wait = if standing { target } else { interval };
        // Drop expired work from the front, even in LIFO mode, because the oldest item has waited longest.
        if let Some(oldest) = self.items.front()
            && now.since(oldest.since) > max_wait
        {
            return self.items.pop_front().map_or(Next::Empty, |w| Next::Drop(w.work));
        }
        let newest = self.len + 1 > above;
        let taken = if newest { self.items.pop_back() } else { self.items.pop_front() };
        taken.map_or(Next::Empty, |w| Next::Serve(w.work))
    }

    #[inline(never)]
    fn pop_codel(&mut self, target: SimDuration, interval: SimDuration, now: Time) -> Next {
        let Some(head) = self.items.pop_front() else { return Next::Empty };
        let wait = now.since(head.since);
        let state = &mut self.codel;
        let above = if wait < target || self.items.is_empty() {
            state.above_until = None;
            false
        } else {
            now >= *state.above_until.get_or_insert(now + interval)
        };
        let next_drop = |from: Time, count: u32| {
            from + SimDuration::from_ns_f64(interval.0 as f64 / libm::sqrt(f64::from(count.max(1))))
        };
        if state.dropping {
            if !above {
                state.dropping = false;
            } else if now >= state.drop_next {
                state.count += 1;
                state.drop_next = next_drop(state.drop_next, state.count);
                return Next::Drop(head.work);
            }
        } else if above {
            state.dropping = true;
            let delta = state.count - state.last_count;
            let recent = now.since(state.drop_next).0 < interval.0.saturating_mul(16);
            state.count = if delta > 1 && recent { delta } else { 1 };
            state.last_count = state.count;
            state.drop_next = next_drop(now, state.count);
            return Next::Drop(head.work);
        }
        Next::Serve(head.work)
    }
}

#[cfg(test)]
mod tests {
    use sim_core::{SimDuration, Time};

    use super::{Discipline, Next, Queue};

    fn at(ms: u64) -> Time {
        Time(ms * 1_000_000)
    }

    fn order(discipline: Discipline, pop_at: u64) -> Vec<Next> {
        let mut queue = Queue::new(discipline);
        for work in 0..4 {
            queue.push(work, [1, 0, 1, 0][work as usize], at(u64::from(work)));
        }
        (0..5).map(|_| queue.pop(at(pop_at))).collect()
    }

    #[test]
    fn each_discipline_has_its_order() {
        let serve =
            |works: [u32; 4]| works.map(Next::Serve).into_iter().chain([Next::Empty]).collect::<Vec<Next>>();
        assert_eq!(order(Discipline::Fifo, 9), serve([0, 1, 2, 3]));
        assert_eq!(order(Discipline::Lifo, 9), serve([3, 2, 1, 0]));
        assert_eq!(order(Discipline::Priority, 9), serve([1, 3, 0, 2]));
        let adaptive = Discipline::AdaptiveLifo {
            lifo_threshold: 2,
            target: SimDuration::ms(5),
            interval: SimDuration::ms(100),
        };
        assert_eq!(order(adaptive, 9), serve([3, 2, 0, 1]));
        assert_eq!(order(adaptive, 200)[..2], [Next::Drop(0), Next::Drop(1)]);
    }

    #[test]
    fn codel_drops_ever_faster_while_the_wait_stays_above_its_target() {
        let mut queue =
            Queue::new(Discipline::CoDel { target: SimDuration::ms(5), interval: SimDuration::ms(100) });
        let (mut dropped, mut now) = (Vec::new(), 0);
        for work in 0..2000 {
            queue.push(work, 0, at(u64::from(work)));
        }
        // Each request takes 2 ms to serve, so the queueing delay keeps growing.
        while now < 1900 {
            match queue.pop(at(now)) {
                Next::Serve(_) => now += 2,
                Next::Drop(_) => dropped.push(now),
                Next::Empty => break,
            }
        }
        let gaps: Vec<u64> = dropped.windows(2).map(|pair| pair[1] - pair[0]).collect();
        assert!(dropped[0] >= 100 && dropped[0] <= 120, "{dropped:?}");
        assert!(gaps[0] >= 98 && gaps.iter().all(|gap| *gap <= gaps[0]), "{gaps:?}");
        assert!(gaps[gaps.len() - 1] < 30, "{gaps:?}");
    }

    #[test]
    fn repeated_work_holds_a_place_each_time() {
        let mut queue = Queue::new(Discipline::Fifo);
        [7, 7, 7, 1, 7].into_iter().for_each(|work| queue.push_repeated(work, at(0)));
        assert!(queue.remove(7));
        assert_eq!((queue.len(), queue.items.len()), (4, 3));
        assert_eq!([(); 4].map(|()| queue.pop(at(1))), [7, 7, 1, 7].map(Next::Serve));
    }

    #[test]
    fn work_can_be_taken_back() {
        let mut queue = Queue::new(Discipline::Fifo);
        (0..3).for_each(|work| queue.push(work, 0, at(0)));
        assert!(queue.remove(1) && !queue.remove(1));
        assert_eq!((queue.pop(at(1)), queue.pop(at(1))), (Next::Serve(0), Next::Serve(2)));
    }
}
