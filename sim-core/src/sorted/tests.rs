//! Maps and sets beside those of the standard library, under random operations.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound;

use proptest::prelude::{ProptestConfig, any, prop, prop_assert_eq, proptest};

use super::{SortedMap, SortedSet};
use crate::fingerprint::content;

/// Large, so that a chunk holds 16 and a few hundred keys fill many chunks.
type Value = [u64; 256];

fn bound(kind: u16, key: u16) -> Bound<u16> {
    [Bound::Included(key), Bound::Excluded(key), Bound::Unbounded][usize::from(kind % 3)]
}

/// Applies one operation to both maps, and compares what they return.
fn step(
    ours: &mut SortedMap<u16, Value>,
    twin: &mut BTreeMap<u16, Value>,
    (kind, key, other): (u8, u16, u16),
) {
    let value = [u64::from(other); 256];
    let range = (bound(other, key), bound(other / 3, key + 1 + other));
    match kind {
        0..40 => assert_eq!(ours.insert(key, value), twin.insert(key, value)),
        40..50 => {
            let next = twin.last_key_value().map_or(0, |(last, _)| last + 1);
            assert_eq!(ours.entry(next).or_insert(value), twin.entry(next).or_insert(value));
        }
        50..55 => {
            let change = |value: &mut Value| value[0] += 1;
            let own = ours.entry(key).and_modify(change).or_insert(value);
            assert_eq!(own, twin.entry(key).and_modify(change).or_insert(value));
        }
        55..75 => assert_eq!(ours.remove(&key), twin.remove(&key)),
        75..80 => assert_eq!(ours.pop_first(), twin.pop_first()),
        80..85 => assert_eq!(ours.pop_last(), twin.pop_last()),
        85..90 => assert_eq!(ours.get_mut(&key), twin.get_mut(&key)),
        90..94 => {
            assert!(ours.range(range).eq(twin.range(range)));
            assert!(ours.range(range).rev().eq(twin.range(range).rev()));
        }
        94..98 => assert!(ours.range_mut(range).eq(twin.range_mut(range))),
        98 => {
            let keep = |own: &u16, _: &mut Value| *own < key || own.is_multiple_of(other % 40 + 1);
            ours.retain(keep);
            twin.retain(keep);
        }
        _ => {
            let (own, theirs) = (ours.split_off(&key), twin.split_off(&key));
            assert!(ours.iter().eq(&*twin));
            assert_eq!(ours.len(), twin.len());
            if other % 2 == 0 {
                (*ours, *twin) = (own, theirs);
            }
        }
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(64))]

    #[test]
    fn a_map_is_a_b_tree(steps in prop::collection::vec((0..100_u8, 0..400_u16, 0..200_u16), 0..1500)) {
        let (mut ours, mut twin) = (SortedMap::new(), BTreeMap::new());
        for each in steps {
            step(&mut ours, &mut twin, each);
            prop_assert_eq!(ours.len(), twin.len());
            prop_assert_eq!(ours.keys().next_back(), twin.keys().next_back());
        }
        prop_assert_eq!(content(&ours), content(&twin));
        assert!(ours.into_iter().rev().eq(twin.into_iter().rev()));
    }

    #[test]
    fn sets_compare_print_and_hash_as_b_trees(lists in any::<[Vec<u8>; 2]>()) {
        let [one, other] = lists.clone().map(SortedSet::from_iter);
        let [first, second] = lists.map(BTreeSet::from_iter);
        prop_assert_eq!(one.cmp(&other), first.cmp(&second));
        prop_assert_eq!(one == other, first == second);
        prop_assert_eq!(one.is_subset(&other), first.is_subset(&second));
        assert!(one.difference(&other).eq(first.difference(&second)));
        assert!(one.intersection(&other).eq(first.intersection(&second)));
        prop_assert_eq!(format!("{one:?}"), format!("{first:?}"));
        prop_assert_eq!(content(&one), content(&first));
        let text = ron::to_string(&first).expect("text");
        prop_assert_eq!(ron::to_string(&one).expect("text"), text.clone());
        prop_assert_eq!(ron::from_str::<SortedSet<u8>>(&text).expect("a set"), one);
    }
}

#[test]
fn both_ends_of_an_iteration_meet_once() {
    let set: SortedSet<u32> = (0..1000).collect();
    let mut items = set.iter();
    let mut seen: Vec<u32> = Vec::new();
    while let Some(first) = items.next() {
        seen.extend([first].into_iter().chain(items.next_back()).chain(items.next_back()));
    }
    seen.sort_unstable();
    assert!(seen.into_iter().eq(0..1000));
}

#[test]
fn the_last_of_equal_keys_stays() {
    let map = SortedMap::from([(2, 'a'), (1, 'b'), (2, 'c')]);
    assert_eq!(format!("{map:?}"), "{1: 'b', 2: 'c'}");
    assert_eq!(ron::from_str::<SortedMap<u8, char>>(&ron::to_string(&map).expect("text")), Ok(map));
}
