//! Interns an object's values as dense IDs from 0, in order of first appearance. One table is reused for all objects,
//! one round per object.
//!
//! Most values are small integers, which index directly into a vector. The vector is never cleared: each slot records
//! the round that wrote it.

use indexmap::IndexMap;
use sim_core::value::Value;

use super::hash::Quick;

/// Upper bound on the integers that are looked up by direct indexing.
const SMALL: u64 = 1 << 20;
/// Initial limit for direct indexing. It grows by `FOR_EACH` per value interned in earlier rounds, so the vector stays
/// proportional to the input.
const FIRST: u64 = 1 << 10;
const FOR_EACH: u64 = 8;

/// A table that interns the values of one object at a time.
#[derive(Debug, Default)]
pub(super) struct Values<'a> {
    round: u32,
    count: u32,
    /// Number of values interned in earlier rounds.
    before: u64,
    /// In this round, integers below this limit index directly into `small`.
    reach: u64,
    /// For each small integer, the last round that saw it and its ID in that round.
    small: Vec<(u32, u32)>,
    nil: (u32, u32),
    others: IndexMap<&'a Value, u32, Quick>,
}

impl<'a> Values<'a> {
    /// Starts a new round for the next object, forgetting all values.
    pub(super) fn begin(&mut self) {
        self.round += 1;
        self.before += u64::from(self.count);
        self.reach = (FIRST + FOR_EACH * self.before).min(SMALL);
        self.count = 0;
        self.others.clear();
    }

    /// Returns the ID of `value`, assigning the next free ID if the value is new.
    #[inline]
    pub(super) fn number(&mut self, value: &'a Value) -> u32 {
        let seen = match value {
            Value::Int(int) if (*int as u64) < self.reach => {
                let place = *int as usize;
                if place >= self.small.len() {
                    self.small.resize(place + 1, (0, 0));
                }
                &mut self.small[place]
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
    use super::{FIRST, SMALL, Values};
    use indexmap::IndexSet;
    use proptest::prelude::{Just, Strategy, prop_oneof};
    use sim_core::value::Value;

    fn value() -> impl Strategy<Value = Value> {
        let near = prop_oneof![FIRST as i64 - 2..FIRST as i64 + 99, SMALL as i64 - 2..SMALL as i64 + 2];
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
            let mut values = Values::default();
            for round in &rounds {
                values.begin();
                let mut twin = IndexSet::new();
                for value in round {
                    assert_eq!(values.number(value) as usize, twin.insert_full(value).0);
                }
            }
        }
    }
}
