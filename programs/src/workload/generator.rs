//! Makes the operations of Maelstrom's generators from those that the engine's clients draw.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use sim_core::clients::Refiner;
use sim_core::{Call, Entry, Key, MicroOp, Operation, Outcome, Reason, Rng, Value};

use super::MaelstromWorkload;
use super::kafka::Method;
use super::keys::KeyPool;
use crate::config::Program;

/// Number of writes with an unknown outcome after which `lin-kv` leaves a key. Each makes checking harder. Jepsen
/// leaves a key after 20 processes, of which a test with five nodes starts with 10.
const UNKNOWN_WRITES_MAX: usize = 10;
/// The chance that a transaction on registers begins a pair of writers.
const PAIR_CHANCE: f64 = 0.1;

/// The state of one run's workload.
pub(crate) struct Generator {
    workload: MaelstromWorkload,
    max_txn_length: u32,
    pool: KeyPool,
    /// For `lin-kv`: the register that stands for each drawn key.
    registers: BTreeMap<Option<Key>, Register>,
    fresh_register: u64,
    /// For `kafka`: the clients that have begun their final polls.
    rewound: BTreeSet<usize>,
    /// For `txn-rw-register`: the keys of each pair of writers that nobody has read, and the history index of its first.
    pairs: VecDeque<([Key; 2], usize)>,
}

struct Register {
    key: Key,
    /// The history indexes of its writes that are pending or have an unknown outcome.
    open: Vec<usize>,
}

impl Generator {
    pub(crate) fn new(settings: &Program) -> Generator {
        Generator {
            workload: settings.workload,
            max_txn_length: settings.max_txn_length,
            pool: KeyPool::new(settings.key_count, settings.max_writes_per_key),
            registers: BTreeMap::new(),
            fresh_register: 0,
            rewound: BTreeSet::new(),
            pairs: VecDeque::new(),
        }
    }

    fn register(&mut self, drawn: &Operation, history: &[Entry]) -> Key {
        let mut fresh = || {
            self.fresh_register += 1;
            Register { key: Key(self.fresh_register - 1), open: Vec::new() }
        };
        let register = self.registers.entry(drawn.key).or_insert_with(&mut fresh);
        register.open.retain(|index| matches!(history[*index].outcome, Outcome::Unknown(_)));
        let has_ended = |index: &&usize| history[**index].outcome != Outcome::Unknown(Reason::EndOfRun);
        if register.open.iter().filter(has_ended).count() >= UNKNOWN_WRITES_MAX {
            *register = fresh();
        }
        register.open.extend((!drawn.call.is_read_only()).then_some(history.len()));
        register.key
    }

    fn transaction(&mut self, write: fn(Key, Value) -> MicroOp, rng: &mut Rng) -> Call {
        let length = 1 + rng.below(u64::from(self.max_txn_length));
        let mut step = |_| {
            if rng.chance(0.5) {
                return MicroOp::Read(self.pool.read(rng), None);
            }
            let (key, value) = self.pool.write(rng);
            write(key, Value::Int(value))
        };
        Call::Txn((0..length).map(&mut step).collect())
    }

    /// On a busy key, the next write soon hides a dirty one. So now and then two transactions write two keys of their own
    /// in opposite orders, and a third reads both when they have ended.
    fn contend(&mut self, history: &[Entry], rng: &mut Rng) -> Option<Call> {
        let write =
            |keys: [Key; 2], value| Call::Txn(keys.map(|key| MicroOp::Write(key, Value::Int(value))).into());
        let begins = rng.chance(PAIR_CHANCE) && self.max_txn_length > 1;
        if let Some(&([x, y], _)) = self.pairs.back().filter(|(_, first)| first + 1 == history.len()) {
            return Some(write([y, x], 2));
        }
        let has_ended = |first: usize| {
            history
                .iter()
                .skip(first)
                .take(2)
                .all(|entry| entry.outcome != Outcome::Unknown(Reason::EndOfRun))
        };
        if let Some((keys, _)) = self.pairs.pop_front_if(|(_, first)| has_ended(*first)) {
            return Some(Call::Txn(keys.map(|key| MicroOp::Read(key, None)).into()));
        }
        let keys = begins.then(|| self.pool.spare_pair())??;
        self.pairs.push_back((keys, history.len()));
        Some(write(keys, 1))
    }

    /// Reads neighbours among all keys so far.
    fn scan(&self, rng: &mut Rng) -> Call {
        let count = self.pool.all().count() as u64;
        let (first, length) = (rng.below(count), count.min(self.max_txn_length.into()));
        Call::Txn((first..first + length).map(|key| MicroOp::Read(Key(key % count), None)).collect())
    }

    fn kafka(&mut self, method: Method, client: usize, rng: &mut Rng) -> Operation {
        let list = |keys: &mut dyn Iterator<Item = Key>| {
            Value::List(keys.map(|key| Value::Int(key.0 as i64)).collect())
        };
        let (key, call) = match method {
            Method::Send => {
                let (key, value) = self.pool.write(rng);
                (Some(key), method.call(Value::Int(value)))
            }
            Method::Assign => (None, method.call(list(&mut self.pool.active()))),
            Method::Rewind if self.rewound.insert(client) => (None, method.call(list(&mut self.pool.all()))),
            Method::Rewind | Method::Poll => (None, Method::Poll.call(Value::Nil)),
            Method::Crash => (None, method.call(Value::Nil)),
        };
        Operation { key, call }
    }
}

impl Refiner for Generator {
    fn refine(&mut self, drawn: Operation, client: usize, history: &[Entry], rng: &mut Rng) -> Operation {
        if !self.workload.offers(&drawn.call) {
            return drawn;
        }
        let invoke = |payload| Call::Invoke { method: 0, payload };
        let call = match (self.workload, &drawn.call) {
            (MaelstromWorkload::Echo, _) => {
                invoke(Value::Text(format!("Please echo {}", rng.below(128)).into()))
            }
            (MaelstromWorkload::UniqueIds | MaelstromWorkload::Election, _) => invoke(Value::Nil),
            (MaelstromWorkload::GCounter, Call::Add(_)) => Call::Add(rng.below(5) as i64),
            (MaelstromWorkload::PnCounter, Call::Add(_)) => Call::Add(rng.below(10) as i64 - 5),
            (MaelstromWorkload::TxnListAppend | MaelstromWorkload::TxnRwRegister, Call::Read) => {
                self.scan(rng)
            }
            (MaelstromWorkload::TxnListAppend, _) => self.transaction(MicroOp::Append, rng),
            (MaelstromWorkload::TxnRwRegister, _) => {
                self.contend(history, rng).unwrap_or_else(|| self.transaction(MicroOp::Write, rng))
            }
            (MaelstromWorkload::LinKv, _) => {
                return Operation { key: Some(self.register(&drawn, history)), ..drawn };
            }
            (MaelstromWorkload::Kafka, call) if let Some((method, _)) = Method::of(call) => {
                return self.kafka(method, client, rng);
            }
            _ => drawn.call,
        };
        Operation { key: None, call }
    }
}
