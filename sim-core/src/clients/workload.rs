//! Workloads: the operation kinds, keys and values that clients generate. [`super::load`] defines the arrival times.
//!
//! Each operation has its own random generator, derived from the client and the operation's number. The draws are
//! therefore independent of earlier replies and of other clients.

use serde::{Deserialize, Serialize};

use crate::env::random::Rng;
use crate::env::random::zipf::Zipf;
use crate::records::debug_format::humanize;
use crate::types::config_error::ConfigError;
use crate::types::describe::Describe;
use crate::types::value::{Call, Key, MicroOp, Operation, Value};

/// An operation kind and the key that it targets.
pub(crate) type KindAndKey = (OperationKind, Option<Key>);

/// Workload of a client group: weighted kinds of operations on a set of keys.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
#[describe(alias = "Mix")]
pub struct WorkloadConfig {
    /// Kinds of operations: (kind, weight).
    pub operations: Vec<(OperationKind, f64)>,
    /// Number of keys. 0 for a model with a single object.
    pub keys: u64,
    /// Key distribution. Default: `Uniform`.
    #[serde(default, alias = "popularity")]
    pub key_distribution: KeyDistribution,
    /// How written values are chosen. Default: `Unique`.
    #[serde(default)]
    pub values: Values,
    /// Size of a written value in bytes, for bandwidth and byte counts. Default: 0.
    #[serde(default)]
    pub value_bytes: u32,
}

/// Kind of operation in a workload. The workload's `values` setting determines the values written.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub enum OperationKind {
    /// Read a register.
    Read,
    /// Write a register.
    Write,
    /// Compare-and-set a register. The `values` setting determines the expected value and the new value.
    Cas,
    /// Delete a key.
    Delete,
    /// Append an element to a list.
    Append,
    /// Increment a counter by 1.
    Increment,
    /// Decrement a counter by 1.
    Decrement,
    /// Insert an element into a set.
    Insert,
    /// Remove an element from a set. The element is drawn as for `Insert`, so use it with `values: Below(n)`.
    Remove,
    /// Insert an element at the head of a list.
    Push,
    /// Insert an element at a random position of a list.
    InsertAt,
    /// Remove the element at a random position of a list.
    RemoveAt,
    /// Enqueue an element.
    Enqueue,
    /// Dequeue an element.
    Dequeue,
    /// Acquire a lock.
    Acquire,
    /// Release a lock.
    Release,
    /// Acquire a lock, or release it if this client holds it. A reply of `false` means that another client holds it.
    Lock,
    /// Transaction of reads and appends, half each on average.
    TxnAppend {
        /// Number of reads and appends, at least 1.
        steps: u32,
    },
    /// Transaction of reads and writes, half each on average.
    TxnWrite {
        /// Number of reads and writes, at least 1.
        steps: u32,
    },
    /// Call a method of a service, by number.
    Invoke(u32),
}

impl OperationKind {
    /// The operation kinds that have no parameters.
    pub const PLAIN: [OperationKind; 17] = [
        OperationKind::Read,
        OperationKind::Write,
        OperationKind::Cas,
        OperationKind::Delete,
        OperationKind::Append,
        OperationKind::Increment,
        OperationKind::Decrement,
        OperationKind::Insert,
        OperationKind::Remove,
        OperationKind::Push,
        OperationKind::InsertAt,
        OperationKind::RemoveAt,
        OperationKind::Enqueue,
        OperationKind::Dequeue,
        OperationKind::Acquire,
        OperationKind::Release,
        OperationKind::Lock,
    ];

    /// Builds a call of this kind, using `value` and the list position where needed. A compare-and-set built here
    /// expects nil, and a transaction writes to key 0.
    #[inline(always)]
    #[must_use]
    pub fn call(self, value: Value, position: u16) -> Call {
        match self {
            OperationKind::Read => Call::Read,
            OperationKind::Write => Call::Write(value),
            OperationKind::Cas => Call::Cas { from: Value::Nil, to: value },
            OperationKind::Delete => Call::Delete,
            OperationKind::Append => Call::Append(value),
            OperationKind::Increment => Call::Add(1),
            OperationKind::Decrement => Call::Add(-1),
            OperationKind::Insert => Call::Insert(value),
            OperationKind::Remove => Call::Remove(value),
            OperationKind::Push => Call::Push(value),
            OperationKind::InsertAt => Call::InsertAt { place: position, value },
            OperationKind::RemoveAt => Call::RemoveAt { place: position },
            OperationKind::Enqueue => Call::Enqueue(value),
            OperationKind::Dequeue => Call::Dequeue,
            OperationKind::Acquire | OperationKind::Lock => Call::Acquire,
            OperationKind::Release => Call::Release,
            OperationKind::TxnAppend { .. } => Call::Txn(vec![MicroOp::Append(Key(0), value)]),
            OperationKind::TxnWrite { .. } => Call::Txn(vec![MicroOp::Write(Key(0), value)]),
            OperationKind::Invoke(method) => Call::Invoke { method, payload: value },
        }
    }
}

/// How the values that operations write are chosen.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub enum Values {
    /// Unique values. A compare-and-set expects the value that this client last saw under the key.
    #[default]
    Unique,
    /// Random numbers from 0 to n − 1, as in Jepsen's register tests. A compare-and-set then often finds the value that
    /// it expects.
    Below(u32),
    /// Unique negative values. Adding a client group with this setting does not change the values of groups that use
    /// `Unique`.
    #[serde(alias = "Apart")]
    UniqueNegative,
}

/// Key distribution: how often operations use each key.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub enum KeyDistribution {
    /// Uniform: all keys are equally likely.
    #[default]
    Uniform,
    /// Zipf's law with this exponent: key k has weight 1 / k^exponent. At most 10 million keys.
    Zipf(f64),
}

impl WorkloadConfig {
    /// Creates a workload of weighted operations on `keys` uniformly chosen keys. Every write has a unique value.
    #[must_use]
    pub fn new(operations: Vec<(OperationKind, f64)>, keys: u64) -> WorkloadConfig {
        WorkloadConfig {
            operations,
            keys,
            key_distribution: KeyDistribution::Uniform,
            values: Values::Unique,
            value_bytes: 0,
        }
    }

    /// Validates the settings.
    ///
    /// # Errors
    /// Returns the first invalid field and the reason.
    pub fn validate(&self) -> Result<(), ConfigError> {
        let total: f64 = self.operations.iter().map(|(_, weight)| weight).sum();
        if let Some((ask, weight)) = self.operations.iter().find(|(_, w)| !(w.is_finite() && *w >= 0.0)) {
            let ask = humanize(ask);
            return Err(ConfigError::new(
                "operations",
                format!("the weight of `{ask}` must be finite and 0 or more, found {weight}"),
            ));
        }
        if !(total.is_finite() && total > 0.0) {
            return Err(ConfigError::new("operations", "at least one needs a weight above 0"));
        }
        let steps = self.operations.iter().find_map(|(ask, _)| match ask {
            OperationKind::TxnAppend { steps } | OperationKind::TxnWrite { steps } => Some(*steps),
            _ => None,
        });
        if steps == Some(0) {
            return Err(ConfigError::new("operations", "a transaction has at least 1 step"));
        }
        if steps.is_some() && self.keys == 0 {
            return Err(ConfigError::new("keys", "transactions need at least 1 key"));
        }
        if self.values == Values::Below(0) {
            return Err(ConfigError::new("values", "Below(n) needs n of at least 1"));
        }
        match self.key_distribution {
            KeyDistribution::Zipf(exponent) if !(exponent.is_finite() && exponent >= 0.0) => {
                Err(ConfigError::new(
                    "key_distribution",
                    format!("Zipf's exponent is a finite number, 0 or more, found {exponent}"),
                ))
            }
            KeyDistribution::Zipf(_) if self.keys > 10_000_000 => Err(ConfigError::new(
                "key_distribution",
                "Zipf over more than ten million keys would not fit in memory",
            )),
            _ => Ok(()),
        }
    }
}

/// Generates operations from a workload, with precomputed sampling tables. Shared by the clients of a group.
pub(crate) struct Generator {
    workload: WorkloadConfig,
    total: f64,
    zipf: Option<Zipf>,
    /// True if operations depend on the last value that a client saw, as compare-and-set and `Lock` do.
    pub(crate) needs_last_seen: bool,
}

impl Generator {
    pub(crate) fn new(mix: WorkloadConfig) -> Generator {
        let total = mix.operations.iter().map(|(_, weight)| weight).sum();
        let zipf = match mix.key_distribution {
            KeyDistribution::Uniform => None,
            KeyDistribution::Zipf(exponent) => Some(Zipf::new(mix.keys, exponent)),
        };
        let needs_last_seen = mix.operations.iter().any(|(ask, _)| match ask {
            OperationKind::Cas => !matches!(mix.values, Values::Below(_)),
            OperationKind::Lock => true,
            _ => false,
        });
        Generator { workload: mix, total, zipf, needs_last_seen }
    }

    #[inline]
    fn key(&self, rng: &mut Rng) -> Option<Key> {
        let index = match &self.zipf {
            Some(zipf) => zipf.sample(rng),
            None => rng.below(self.workload.keys),
        };
        (self.workload.keys > 0).then_some(Key(index))
    }

    /// Maps a uniform draw in 0..1 to an operation kind, by weight.
    #[inline(always)]
    fn kind(&self, draw: f64) -> OperationKind {
        let mut left = draw * self.total;
        let ask = self.workload.operations.iter().find(|(_, weight)| {
            left -= weight;
            left < 0.0
        });
        ask.or(self.workload.operations.last()).map_or(OperationKind::Read, |(ask, _)| *ask)
    }

    /// Draws an operation kind and a key.
    pub(crate) fn draw_kind_and_key(&self, rng: &mut Rng) -> KindAndKey {
        (self.kind(rng.unit()), self.key(rng))
    }

    /// Returns true if [`Generator::draw_kind_and_key`] has more than one possible result. The key does not count for
    /// transactions, which draw their own keys.
    pub(crate) fn has_choice(&self) -> bool {
        let mut kinds =
            self.workload.operations.iter().filter(|(_, weight)| *weight > 0.0).map(|(ask, _)| *ask);
        let Some(first) = kinds.next() else { return false };
        let has_key = !matches!(first, OperationKind::TxnAppend { .. } | OperationKind::TxnWrite { .. });
        kinds.any(|ask| ask != first) || (has_key && self.workload.keys > 1)
    }

    /// Returns the size of a written value in bytes.
    #[inline]
    pub(crate) fn value_bytes(&self) -> u32 {
        self.workload.value_bytes
    }

    /// Generates one operation from `rng`. `unique` is a number that no other operation of the run has. `forced_kind`
    /// overrides the drawn kind. `seen` returns the value that the client last saw for a key.
    #[inline(always)]
    pub(crate) fn operation(
        &self,
        rng: &mut Rng,
        unique: i64,
        forced_kind: Option<OperationKind>,
        seen: impl Fn(Option<Key>) -> Value,
    ) -> Operation {
        let ask = self.kind(rng.unit());
        let key = self.key(rng);
        let (from, to) = (rng.bits(), rng.bits());
        let ask = forced_kind.unwrap_or(ask);
        let small = |draw: u64, n: u32| Value::Int((draw % u64::from(n.max(1))) as i64);
        let value = match self.workload.values {
            Values::Unique | Values::UniqueNegative => Value::Int(unique),
            Values::Below(n) => small(to, n),
        };
        let call = match ask {
            OperationKind::Cas => {
                let from = match self.workload.values {
                    Values::Unique | Values::UniqueNegative => seen(key),
                    Values::Below(n) => small(from, n),
                };
                Call::Cas { from, to: value }
            }
            OperationKind::Lock if seen(key) == Value::Bool(true) => Call::Release,
            OperationKind::TxnAppend { steps } => {
                return self.transaction(rng, steps, unique, MicroOp::Append);
            }
            OperationKind::TxnWrite { steps } => return self.transaction(rng, steps, unique, MicroOp::Write),
            plain => plain.call(value, from as u16),
        };
        Operation { key, call }
    }

    fn transaction(
        &self,
        rng: &mut Rng,
        steps: u32,
        unique: i64,
        write: fn(Key, Value) -> MicroOp,
    ) -> Operation {
        let steps = (0..steps)
            .map(|step| {
                let (key, reads) = (self.key(rng).unwrap_or_default(), rng.chance(0.5));
                let value = Value::Int(unique * i64::from(steps) + i64::from(step));
                if reads { MicroOp::Read(key, None) } else { write(key, value) }
            })
            .collect();
        Operation { key: None, call: Call::Txn(steps) }
    }
}

#[cfg(test)]
mod tests {
    use super::{Generator, KeyDistribution, OperationKind, Values, WorkloadConfig};
    use crate::env::random::Rng;
    use crate::types::value::{Call, Value};

    fn mix() -> WorkloadConfig {
        WorkloadConfig {
            operations: vec![
                (OperationKind::Read, 1.0),
                (OperationKind::Write, 1.0),
                (OperationKind::Cas, 0.0),
            ],
            keys: 3,
            key_distribution: KeyDistribution::Zipf(1.0),
            values: Values::Unique,
            value_bytes: 0,
        }
    }

    #[test]
    fn written_values_are_unique_and_weights_are_kept() {
        let generator = Generator::new(mix());
        let (mut written, mut reads) = (indexmap::IndexSet::new(), 0);
        for client in 0..5 {
            for number in 0..200 {
                let mut rng = Rng::from_key((client << 32) | number);
                let unique = (number * 5 + client) as i64;
                match generator.operation(&mut rng, unique, None, |_| Value::Nil).call {
                    Call::Read => reads += 1,
                    Call::Write(Value::Int(n)) => assert!(written.insert(n), "{n} twice"),
                    other => panic!("{other:?} has weight 0"),
                }
            }
        }
        assert!((400..600).contains(&reads), "{reads}");
    }

    #[test]
    fn nonsense_is_refused() {
        let refuse = |change: fn(&mut WorkloadConfig)| {
            let mut mix = mix();
            change(&mut mix);
            assert!(mix.validate().is_err(), "{mix:?}");
        };
        refuse(|m| m.operations.clear());
        refuse(|m| m.operations[0].1 = f64::NAN);
        refuse(|m| m.operations[0].1 = -1.0);
        refuse(|m| m.key_distribution = KeyDistribution::Zipf(-1.0));
        refuse(|m| m.operations = vec![(OperationKind::TxnAppend { steps: 0 }, 1.0)]);
    }
}
