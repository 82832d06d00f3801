//! The unique values that clients write, so that a checker can tell which write a read saw.

use crate::clients::ClientConfig;
use crate::clients::workload::Values;

/// Generates unique values by interleaving the integers among clients. Groups with `Values::UniqueNegative` share the negative
/// integers, and all other groups the positive ones.
#[derive(Clone, Copy)]
pub(super) struct UniqueValues {
    /// Number of clients that draw values of the same sign as this group.
    count: i64,
    /// Number of clients in earlier groups whose values have the opposite sign.
    others: i64,
    is_apart: bool,
}

impl UniqueValues {
    /// Creates one generator for each client group.
    pub(super) fn for_groups(groups: &[ClientConfig]) -> Vec<UniqueValues> {
        let clients = |groups: &[ClientConfig], is_apart: bool| -> i64 {
            let matching =
                groups.iter().filter(|group| (group.workload.values == Values::UniqueNegative) == is_apart);
            matching.map(|group| i64::from(group.count)).sum()
        };
        let of = |(index, group): (usize, &ClientConfig)| {
            let is_apart = group.workload.values == Values::UniqueNegative;
            UniqueValues {
                count: clients(groups, is_apart),
                others: clients(&groups[..index], !is_apart),
                is_apart,
            }
        };
        groups.iter().enumerate().map(of).collect()
    }

    /// Returns the unique value for a client's operation `number`.
    #[inline(always)]
    pub(super) fn value(self, client: usize, number: u64) -> i64 {
        let value = (number as i64).wrapping_mul(self.count).wrapping_add(client as i64 - self.others + 1);
        if self.is_apart { -value } else { value }
    }
}
