//! Interns an object's values as dense IDs from 0, in order of first appearance. One table is reused for all objects,
//! one round per object.
//!
//! Most values are small integers, which index directly into a vector. The vector is never cleared: each slot records
//! the round that wrote it.

use indexmap::IndexMap;
use sim_core::Value;

use super::hash::BuildQuickHasher;

/// Upper bound on the integers that are used as vector indexes instead of being hashed.
const DIRECT_MAX: u64 = 1 << 20;
/// At first, only integers below this limit are used as vector indexes. The limit grows by `DIRECT_PER_VALUE` for each
/// value interned for earlier objects, so the vector stays proportional to the input.
const DIRECT_MIN: u64 = 1 << 10;
const DIRECT_PER_VALUE: u64 = 8;

/// A table that interns the values of one object at a time.
#[derive(Debug, Default)]
pub(super) struct ValueInterner<'a> {
    round: u32,
    count: u32,
    /// Number of values interned in earlier rounds.
    before: u64,
    /// In this round, integers below this limit index directly into `small`.
    direct_limit: u64,
    /// For each small integer, the last round that saw it and its ID in that round.
    small: Vec<(u32, u32)>,
    nil: (u32, u32),
    others: IndexMap<&'a Value, u32, BuildQuickHasher>,
}

impl<'a> ValueInterner<'a> {
    /// Starts a new round for the next object, forgetting all values.
    pub(super) fn begin(&mut self) {
        self.round += 1;
        self.before += u64::from(self.count);
        self.direct_limit = (DIRECT_MIN + DIRECT_PER_VALUE * self.before).min(DIRECT_MAX);
        self.count = 0;
        self.others.clear();
    }

    /// Returns the ID of `value`, assigning the next free ID if the value is new.
    #[inline]
    pub(super) fn intern(&mut self, value: &'a Value) -> u32 {
        let seen = match value {
            Value::Int(int) if (*int as u64) < self.direct_limit => {
                let index = *int as usize;
                if index >= self.small.len() {
                    self.small.resize(index + 1, (0, 0));
                }
                &mut self.small[index]
            }
            Value::Nil => &mut self.nil,
            other => {
                let number = *self.others.entry(other).or_insert(self.count);
                self.count = self.count.max(number + 1);
                return number;
            }
        };
        if seen.0 != self.round {
            *seen = (self.round, self.count);
            self.count += 1;
        }
        seen.1
    }
}

#[cfg(test)]
mod tests {
    use indexmap::IndexSet;
    use proptest::prelude::{Just, Strategy, prop_oneof};
    use sim_core::Value;

    use super::{DIRECT_MAX, DIRECT_MIN, ValueInterner};

    fn value() -> impl Strategy<Value = Value> {
        let near = prop_oneof![
            DIRECT_MIN as i64 - 2..DIRECT_MIN as i64 + 99,
            DIRECT_MAX as i64 - 2..DIRECT_MAX as i64 + 2
        ];
        let near = near.prop_map(Value::Int);
        prop_oneof![
            (-2i64..6).prop_map(Value::Int),
            near,
            Just(Value::Nil),
            proptest::prelude::any::<bool>().prop_map(Value::Bool),
            "[a-c]".prop_map(|text| Value::Text(text.as_str().into())),
        ]
    }

    proptest::proptest! {
        /// Compares with an `IndexSet` that is recreated for each round.
        #[test]
        fn it_numbers_as_a_set_does(
            rounds in proptest::collection::vec(proptest::collection::vec(value(), 0..20), 1..4),
        ) {
            let mut values = ValueInterner::default();
            for round in &rounds {
                values.begin();
                let mut twin = IndexSet::new();
                for value in round {
                    assert_eq!(values.intern(value) as usize, twin.insert_full(value).0);
                }
            }
        }
    }
}
