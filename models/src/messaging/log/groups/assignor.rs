//! Partition assignment for consumer groups, following Kafka's `RangeAssignor` and `CooperativeStickyAssignor`.

use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::ops::Range;

/// Assigns consecutive partitions to each member. If they do not divide evenly, the first members get one extra.
pub(super) fn range(members: usize, partitions: Range<u32>) -> Vec<Vec<u32>> {
    let mut rest = partitions;
    let (each, more) = shares(members, &rest);
    (0..members)
        .map(|member| rest.by_ref().take(each + usize::from(member < more)).collect::<Vec<_>>())
        .collect()
}

/// Assigns partitions evenly while moving as few as possible. A partition that must move stays unassigned until its
/// current owner revokes it.
pub(super) fn sticky(owned: &[Vec<u32>], partitions: Range<u32>) -> Vec<Vec<u32>> {
    let (each, more) = shares(owned.len(), &partitions);
    let mut order: Vec<usize> = (0..owned.len()).collect();
    order.sort_by_key(|member| (Reverse(owned[*member].len()), *member));
    let mut quota = vec![each; owned.len()];
    order.iter().take(more).for_each(|member| quota[*member] += 1);
    let mut assigned: Vec<Vec<u32>> = vec![Vec::new(); owned.len()];
    let mut free: BTreeSet<u32> = partitions.collect();
    for member in order {
        // Remove all of this member's partitions from `free`, even those beyond its quota: they cannot be reassigned
        // until the member has revoked them.
        assigned[member] = owned[member].iter().copied().filter(|partition| free.remove(partition)).collect();
        assigned[member].truncate(quota[member]);
    }
    for (member, assignment) in assigned.iter_mut().enumerate() {
        let missing = quota[member].saturating_sub(assignment.len());
        assignment.extend((0..missing).map_while(|_| free.pop_first()));
        assignment.sort_unstable();
    }
    assigned
}

/// Returns the number of partitions per member, and how many members get one extra.
fn shares(members: usize, partitions: &Range<u32>) -> (usize, usize) {
    (partitions.len() / members.max(1), partitions.len() % members.max(1))
}

#[cfg(test)]
mod tests {
    use super::{range, sticky};

    #[test]
    fn ranges_are_consecutive_and_even() {
        assert_eq!(range(3, 0..7), [vec![0, 1, 2], vec![3, 4], vec![5, 6]]);
        assert_eq!(range(3, 4..6), [vec![4], vec![5], vec![]]);
        assert!(range(0, 0..3).is_empty());
    }

    #[test]
    fn members_keep_what_they_have() {
        // When a member joins, an overloaded member must first give up a partition.
        assert_eq!(sticky(&[vec![0, 1], vec![2, 3], vec![]], 0..4), [vec![0, 1], vec![2], vec![]]);
        assert_eq!(sticky(&[vec![0, 1], vec![2], vec![]], 0..4), [vec![0, 1], vec![2], vec![3]]);
        // A member has left.
        assert_eq!(sticky(&[vec![0, 1]], 0..4), [vec![0, 1, 2, 3]]);
        assert_eq!(sticky(&[vec![], vec![]], 0..3), [vec![0, 1], vec![2]]);
    }
}
