//! Storage for a node's armed timers. A single timer is stored inline, a few in a list, and many in an index. The index
//! matters because a coordinator has one timeout per operation, so a linear search would slow down with load.

use std::hash::Hash;

use crate::collections::FxIndexMap;
use crate::types::time::Time;

/// Maximum length of the timer list. Up to this length, a linear search is as fast as an index.
const MAX_LIST_LEN: usize = 64;

/// Each time a timer is set, it gets a new id, its arming number. These numbers wrap at this value, so they fit in a
/// queue entry beside the entry's kind tag.
const ARMING_MODULUS: u32 = 1 << 30;

/// Returns the arming number that follows `arming`, wrapping around.
#[inline]
pub(super) fn next_arming(arming: u32) -> u32 {
    arming.wrapping_add(1) % ARMING_MODULUS
}

/// A timer that is set and has neither fired nor been cancelled.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Armed<T> {
    pub(super) timer: T,
    /// Deadline on the node's monotonic clock.
    pub(super) due: Time,
    pub(super) arming: u32,
}

/// The armed timers of one node. Each timer value occurs at most once.
#[derive(Debug)]
pub(super) enum Timers<T> {
    /// At most one timer, stored inline.
    One(Option<Armed<T>>),
    /// A list, used once the node has had two timers at a time. The order is unspecified but deterministic.
    #[expect(clippy::box_collection, reason = "a word instead of three keeps a node on one cache line")]
    Many(Box<Vec<Armed<T>>>),
    /// An index, used once the node has had more than [`MAX_LIST_LEN`] timers at a time.
    Indexed(Box<TimerIndex<T>>),
}

/// A large set of timers, indexed both by value and by arming number.
#[derive(Debug)]
pub(super) struct TimerIndex<T> {
    timers: FxIndexMap<T, (Time, u32)>,
    armings: FxIndexMap<u32, T>,
}

impl<T: Clone + Eq + Hash> TimerIndex<T> {
    fn new(list: &[Armed<T>]) -> TimerIndex<T> {
        TimerIndex {
            timers: list.iter().map(|armed| (armed.timer.clone(), (armed.due, armed.arming))).collect(),
            armings: list.iter().map(|armed| (armed.arming, armed.timer.clone())).collect(),
        }
    }

    fn arm(&mut self, armed: Armed<T>) {
        if let Some((_, arming)) = self.timers.insert(armed.timer.clone(), (armed.due, armed.arming)) {
            self.armings.swap_remove(&arming);
        }
        self.armings.insert(armed.arming, armed.timer);
    }

    fn fire(&mut self, arming: u32) -> Option<T> {
        let timer = self.armings.swap_remove(&arming)?;
        self.timers.swap_remove(&timer);
        Some(timer)
    }

    fn disarm(&mut self, timer: T) {
        if let Some((_, arming)) = self.timers.swap_remove(&timer) {
            self.armings.swap_remove(&arming);
        }
    }

    fn rearm(&mut self, index: usize, arming: u32) -> Time {
        let (timer, (due, number)) = self.timers.get_index_mut(index).expect("a timer at each place");
        self.armings.swap_remove(number);
        self.armings.insert(arming, timer.clone());
        *number = arming;
        *due
    }
}

impl<T: Clone + Eq + Hash> Timers<T> {
    /// Returns the number of timers, if there are enough to need an index.
    pub(super) fn indexed(&self) -> usize {
        if let Timers::Indexed(index) = self { index.timers.len() } else { 0 }
    }

    /// Arms a timer, replacing any equal timer.
    #[inline(always)]
    pub(super) fn arm(&mut self, armed: Armed<T>) {
        match self {
            Timers::One(one @ None) => *one = Some(armed),
            _ => self.arm_beside_others(armed),
        }
    }

    #[inline]
    fn arm_beside_others(&mut self, armed: Armed<T>) {
        match self {
            Timers::One(one) => match one {
                Some(other) if other.timer != armed.timer => {
                    *self = Timers::Many(Box::new(vec![other.clone(), armed]));
                }
                _ => *one = Some(armed),
            },
            Timers::Many(list) => match list.iter().position(|other| other.timer == armed.timer) {
                Some(index) => list[index] = armed,
                None if list.len() < MAX_LIST_LEN => list.push(armed),
                None => {
                    let mut crowd = TimerIndex::new(list);
                    crowd.arm(armed);
                    *self = Timers::Indexed(Box::new(crowd));
                }
            },
            Timers::Indexed(crowd) => crowd.arm(armed),
        }
    }

    /// Returns whether the timer with this arming number is still armed.
    #[inline]
    pub(super) fn is_armed(&self, arming: u32) -> bool {
        match self {
            Timers::One(one) => one.as_ref().is_some_and(|armed| armed.arming == arming),
            Timers::Many(list) => list.iter().any(|armed| armed.arming == arming),
            Timers::Indexed(crowd) => crowd.armings.contains_key(&arming),
        }
    }

    /// Removes and returns the timer with this arming number, if it is still armed.
    #[inline]
    pub(super) fn fire(&mut self, arming: u32) -> Option<T> {
        match self {
            Timers::One(one) => one.take_if(|armed| armed.arming == arming).map(|armed| armed.timer),
            Timers::Many(list) => {
                let index = list.iter().position(|armed| armed.arming == arming)?;
                Some(list.swap_remove(index).timer)
            }
            Timers::Indexed(crowd) => crowd.fire(arming),
        }
    }

    /// Cancels a timer.
    pub(super) fn disarm(&mut self, timer: T) {
        match self {
            Timers::One(one) => drop(one.take_if(|armed| armed.timer == timer)),
            Timers::Many(list) => list.retain(|armed| armed.timer != timer),
            Timers::Indexed(crowd) => crowd.disarm(timer),
        }
    }

    /// Cancels all timers.
    pub(super) fn clear(&mut self) {
        match self {
            Timers::One(one) => *one = None,
            Timers::Many(list) => list.clear(),
            Timers::Indexed(_) => *self = Timers::One(None),
        }
    }

    /// Returns the timer that is due next. Ties go to the timer that was armed first.
    pub(super) fn next(&self) -> Option<Armed<T>> {
        let all: Vec<Armed<T>> = match self {
            Timers::One(one) => return one.clone(),
            Timers::Many(list) => list.to_vec(),
            Timers::Indexed(crowd) => {
                let armed = |(timer, &(due, arming)): (&T, _)| Armed { timer: timer.clone(), due, arming };
                crowd.timers.iter().map(armed).collect()
            }
        };
        all.into_iter().min_by_key(|armed| (armed.due, armed.arming))
    }

    pub(super) fn len(&self) -> usize {
        match self {
            Timers::One(one) => usize::from(one.is_some()),
            Timers::Many(list) => list.len(),
            Timers::Indexed(crowd) => crowd.timers.len(),
        }
    }

    /// Assigns a new arming number to the timer at the given index, and returns its deadline. The index must be below
    /// [`Timers::len`].
    pub(super) fn rearm(&mut self, index: usize, arming: u32) -> Time {
        let armed = match self {
            Timers::One(one) => &mut one.as_mut_slice()[index],
            Timers::Many(list) => &mut list[index],
            Timers::Indexed(crowd) => return crowd.rearm(index, arming),
        };
        armed.arming = arming;
        armed.due
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::{any, prop_oneof};

    use super::{Armed, MAX_LIST_LEN, Timers};
    use crate::types::time::Time;

    /// Returns all armed timers in storage order.
    fn armed(timers: &Timers<u8>) -> Vec<Armed<u8>> {
        match timers {
            Timers::One(one) => one.as_slice().to_vec(),
            Timers::Many(list) => list.to_vec(),
            Timers::Indexed(crowd) => {
                let all = crowd.timers.iter();
                all.map(|(timer, (due, arming))| Armed { timer: *timer, due: *due, arming: *arming })
                    .collect()
            }
        }
    }

    proptest::proptest! {
        /// Compares with a linearly searched list.
        #[test]
        fn they_do_what_a_list_does(
            kinds in prop_oneof![3u8..4, 250u8..251],
            steps in proptest::collection::vec((0u8..5, any::<u8>()), 0..600),
        ) {
            let (mut timers, mut list) = (Timers::One(None), Vec::<Armed<u8>>::new());
            for (arming, (what, value)) in steps.into_iter().enumerate() {
                let (arming, timer) = (arming as u32, value % kinds);
                match what {
                    0 | 1 => {
                        let armed = Armed { timer, due: Time(u64::from(value)), arming };
                        timers.arm(armed);
                        match list.iter_mut().find(|other| other.timer == timer) {
                            Some(other) => *other = armed,
                            None => list.push(armed),
                        }
                    }
                    2 => {
                        let fired = u32::from(value) % (arming + 1);
                        let index = list.iter().position(|armed| armed.arming == fired);
                        assert_eq!(timers.is_armed(fired), index.is_some());
                        assert_eq!(timers.fire(fired), index.map(|index| list.swap_remove(index).timer));
                    }
                    3 if !list.is_empty() => {
                        let index = usize::from(value) % list.len();
                        let again = armed(&timers)[index];
                        assert_eq!(timers.rearm(index, arming), again.due);
                        let twin = list.iter_mut().find(|other| other.timer == again.timer);
                        twin.expect("the same timers").arming = arming;
                    }
                    _ => {
                        timers.disarm(timer);
                        list.retain(|armed| armed.timer != timer);
                    }
                }
                assert_eq!(timers.len(), list.len());
                assert_eq!(timers.next(), list.iter().copied().min_by_key(|armed| (armed.due, armed.arming)));
                let (mut ours, mut theirs) = (armed(&timers), list.clone());
                if matches!(timers, Timers::Indexed(_)) {
                    ours.sort_by_key(|armed| armed.arming);
                    theirs.sort_by_key(|armed| armed.arming);
                }
                assert_eq!(ours, theirs);
            }
            timers.clear();
            assert_eq!(timers.len(), 0);
        }
    }

    #[test]
    fn many_timers_have_an_index() {
        let mut timers = Timers::One(None);
        for arming in 0..=MAX_LIST_LEN as u32 {
            timers.arm(Armed { timer: arming, due: Time::ZERO, arming });
            assert_eq!(matches!(timers, Timers::Indexed(_)), arming == MAX_LIST_LEN as u32);
        }
        assert!(timers.is_armed(7) && timers.fire(7) == Some(7) && !timers.is_armed(7));
    }
}
