//! An LSD radix sort for the long lists in each run's metrics. Comparison sorts take several times as long on them,
//! because of branch mispredictions.

/// Bits per radix digit.
const DIGIT_BITS: u32 = 11;
/// Keys that span more digits than this use the standard sort.
const DIGITS_MAX: u32 = 4;
/// Lists shorter than this use the standard sort.
const RADIX_LEN_MIN: usize = 1000;

/// Sorts by a `u64` key. The sort is not stable.
pub(crate) fn radix_sort_by_key<T: Copy>(list: &mut Vec<T>, number: impl Fn(&T) -> u64) {
    let span = || list.iter().fold((u64::MAX, 0), |(a, b), item| (a.min(number(item)), b.max(number(item))));
    let (min, max) = if list.len() < RADIX_LEN_MIN { (0, u64::MAX) } else { span() };
    let digits = (u64::BITS - (max - min).leading_zeros()).div_ceil(DIGIT_BITS);
    if digits > DIGITS_MAX {
        return list.sort_unstable_by_key(number);
    }
    let mut sorted = list.clone();
    for digit in 0..digits {
        let bucket = |item: &T| ((number(item) - min) >> (digit * DIGIT_BITS)) as usize % (1 << DIGIT_BITS);
        let mut starts = [0u32; 1 << DIGIT_BITS];
        list.iter().for_each(|item| starts[bucket(item)] += 1);
        let mut sum = 0;
        starts.iter_mut().for_each(|start| sum += std::mem::replace(start, sum));
        for item in &*list {
            let start = &mut starts[bucket(item)];
            sorted[*start as usize] = *item;
            *start += 1;
        }
        std::mem::swap(list, &mut sorted);
    }
}

#[cfg(test)]
mod tests {
    use super::{RADIX_LEN_MIN, radix_sort_by_key};
    use proptest::prelude::{any, prop_oneof};

    proptest::proptest! {
        /// Compares with the standard library's sort, which is stable like the radix sort.
        #[test]
        fn it_does_what_sorting_does(
            first in any::<u64>(),
            spread in prop_oneof![proptest::strategy::Just(1u64), 1u64..5000, 1u64..1 << 40, any::<u64>()],
            seed in any::<u64>(),
            len in prop_oneof![0..RADIX_LEN_MIN, RADIX_LEN_MIN..3 * RADIX_LEN_MIN],
        ) {
            let mut rng = sim_core::Rng::from_key(seed);
            let number = |_| (first / 2).saturating_add(rng.below(spread));
            let mut list: Vec<(u64, usize)> = (0..len).map(number).zip(0..).collect();
            let mut expected = list.clone();
            expected.sort_by_key(|(number, _)| *number);
            radix_sort_by_key(&mut list, |(number, _)| *number);
            assert!(list.iter().map(|item| item.0).eq(expected.iter().map(|item| item.0)));
            list.sort_unstable_by_key(|(_, bucket)| *bucket);
            assert!(list.iter().enumerate().all(|(bucket, item)| item.1 == bucket));
        }
    }
}
