//! Multi-key test stores, each with a correct and a broken version. The bugs include stale replicas, missing conflict
//! checks and fractured reads.

use sim_core::{Answer, Call, Entry, History, Key, MicroOp, Operation, Outcome, Time, Value};

use super::objects::{Draws, begun};

/// Builds a successful operation that completes right after its invocation.
fn at_once(process: u64, at: u64, call: Call, answer: Answer) -> Entry {
    Entry {
        completed: Time(2 * at + 1),
        completed_index: 2 * at + 1,
        outcome: Outcome::Ok(answer),
        ..begun(process as u32, 2 * at, call)
    }
}

fn transaction(process: u64, at: u64, steps: Vec<MicroOp>) -> Entry {
    at_once(process, at, Call::Txn(steps.clone()), Answer::Txn(steps))
}

/// Replicas that propagate writes asynchronously and in any order. The correct store has only one replica.
struct Replicas {
    held: Vec<Vec<Value>>,
    /// Writes in flight: destination replica, key and value.
    underway: Vec<(usize, usize, Value)>,
}

impl Replicas {
    fn new(broken: bool, keys: usize, first: &Value) -> Replicas {
        let count = if broken { 3 } else { 1 };
        Replicas { held: vec![vec![first.clone(); keys]; count], underway: Vec::new() }
    }

    /// Picks a random replica to serve the next request.
    fn any(&self, draws: &mut Draws) -> usize {
        draws.below(self.held.len() as u64) as usize
    }

    fn write(&mut self, replica: usize, key: usize, value: Value) {
        let others = (0..self.held.len()).filter(|other| *other != replica);
        self.underway.extend(others.map(|other| (other, key, value.clone())));
        self.held[replica][key] = value;
    }

    /// Delivers random in-flight writes until at most six remain.
    fn deliver(&mut self, draws: &mut Draws) {
        while self.underway.len() > 6 {
            let at = draws.below(self.underway.len() as u64) as usize;
            let (replica, key, value) = self.underway.swap_remove(at);
            self.held[replica][key] = value;
        }
    }
}

/// Generates transactions of up to three steps from three sessions, with unique values.
fn transactions(broken: bool, seed: u64, count: u64, keys: u64) -> History {
    let mut draws = Draws(seed);
    let mut replicas = Replicas::new(broken, keys as usize, &Value::Nil);
    let mut fresh = 0;
    let one = |at: u64| {
        let process = draws.below(3);
        let mut own_writes: Vec<(u64, Value)> = Vec::new();
        let steps = (0..1 + draws.below(3)).map(|_| {
            let key = draws.below(keys);
            let replica = replicas.any(&mut draws);
            if draws.below(2) == 0 {
                fresh += 1;
                own_writes.push((key, Value::Int(fresh)));
                replicas.write(replica, key as usize, Value::Int(fresh));
                return MicroOp::Write(Key(key), Value::Int(fresh));
            }
            let mine =
                own_writes.iter().rev().find(|(other, _)| *other == key).map(|(_, value)| value.clone());
            MicroOp::Read(
                Key(key),
                Some(mine.unwrap_or_else(|| replicas.held[replica][key as usize].clone())),
            )
        });
        let steps: Vec<MicroOp> = steps.collect();
        replicas.deliver(&mut draws);
        transaction(process, at, steps)
    };
    History { entries: (0..count).map(one).collect() }
}

/// Generates register transactions in which a random replica serves each step.
pub(super) fn registers(broken: bool, seed: u64) -> History {
    transactions(broken, seed, 100, 3)
}

/// Like `registers`, but short enough for a quick exhaustive search.
pub(super) fn few_registers(broken: bool, seed: u64) -> History {
    transactions(broken, seed, 40, 3)
}

/// Generates list-append transactions.
pub(super) fn lists(broken: bool, seed: u64) -> History {
    let mut draws = Draws(seed);
    let mut replicas = Replicas::new(broken, 3, &Value::List(Vec::new()));
    let one = |at: u64| {
        let (process, key, replica) = (draws.below(3), draws.below(3), replicas.any(&mut draws));
        let Value::List(mut items) = replicas.held[replica][key as usize].clone() else { unreachable!() };
        let mut steps = vec![MicroOp::Read(Key(key), Some(Value::List(items.clone())))];
        if draws.below(2) == 0 {
            items.push(Value::Int(at as i64));
            replicas.write(replica, key as usize, Value::List(items));
            steps.push(MicroOp::Append(Key(key), Value::Int(at as i64)));
        }
        replicas.deliver(&mut draws);
        transaction(process, at, steps)
    };
    History { entries: (0..100).map(one).collect() }
}

/// Generates pairs of transactions that each read two keys and write one. In the broken store both read before either
/// writes (write skew).
pub(super) fn skewed(broken: bool, seed: u64) -> History {
    let mut draws = Draws(seed);
    let mut held: [Value; 4] = Default::default();
    let mut history = History::default();
    for round in 0..20 {
        let pair = 2 * draws.below(2);
        let first = draws.below(2);
        let before = held.clone();
        for (turn, which) in [first, 1 - first].into_iter().enumerate() {
            let seen = if broken { &before } else { &held };
            let mut steps: Vec<MicroOp> = (pair..pair + 2)
                .map(|key| MicroOp::Read(Key(key), Some(seen[key as usize].clone())))
                .collect();
            let at = 2 * round + turn as u64;
            let value = Value::Int(at as i64 + 1);
            held[(pair + which) as usize] = value.clone();
            steps.push(MicroOp::Write(Key(pair + which), value));
            history.entries.push(transaction(turn as u64, at, steps));
        }
    }
    history
}

/// Generates transfers and reads of all accounts. The broken bank returns some balances from before the last transfer.
pub(super) fn bank(broken: bool, seed: u64) -> History {
    let mut draws = Draws(seed);
    let (mut now, mut before) = ([100i64; 4], [100i64; 4]);
    let one = |at: u64| {
        let process = draws.below(3);
        if draws.below(2) == 0 {
            before = now;
            let (from, to) = (draws.below(4) as usize, draws.below(4) as usize);
            let amount = (1 + draws.below(9) as i64).min(now[from]);
            now[from] -= amount;
            now[to] += amount;
            let wrote = [from, to].map(|key| MicroOp::Write(Key(key as u64), Value::Int(now[key])));
            return transaction(process, at, wrote.to_vec());
        }
        let cut = if broken { draws.below(5) as usize } else { 0 };
        let read = |key: usize| {
            let held = if key < cut { before[key] } else { now[key] };
            MicroOp::Read(Key(key as u64), Some(Value::Int(held)))
        };
        transaction(process, at, (0..4).map(read).collect())
    };
    History { entries: (0..100).map(one).collect() }
}

/// Generates writes to pairs of keys and reads of both. Replicas of the broken store see the writes in different orders
/// (long fork).
pub(super) fn forks(broken: bool, seed: u64) -> History {
    let mut draws = Draws(seed);
    let mut history = History::default();
    for group in 0..20u64 {
        let keys = [Key(2 * group), Key(2 * group + 1)];
        let known: [[bool; 2]; 2] =
            std::array::from_fn(|_| if draws.below(2) == 0 { [true, false] } else { [false, true] });
        let mut add = |process: u64, steps: Vec<MicroOp>| {
            let at = history.entries.len() as u64;
            history.entries.push(transaction(process, at, steps));
        };
        for key in keys {
            add(0, vec![MicroOp::Write(key, Value::Int(1))]);
        }
        for (replica, known) in known.into_iter().enumerate() {
            let known = if broken { known } else { [true, true] };
            let seen = |there: bool| Some(if there { Value::Int(1) } else { Value::Nil });
            let steps = keys.into_iter().zip(known).map(|(key, there)| MicroOp::Read(key, seen(there)));
            add(1 + replica as u64, steps.collect());
        }
    }
    history
}

/// Generates 40 sequential writes followed by reads of all keys. `held` gives the result of each read.
fn written_then_read(seed: u64, mut held: impl FnMut(&mut Draws, u64, u64, i64) -> i64) -> History {
    let mut draws = Draws(seed);
    let mut history = History::default();
    let mut last = [0i64; 4];
    for at in 0..80u64 {
        let (process, key) = (draws.below(3), if at < 40 { draws.below(4) } else { at % 4 });
        let (call, answer) = match at {
            0..40 => {
                last[key as usize] = at as i64 + 1;
                (Call::Write(Value::Int(at as i64 + 1)), Value::Nil)
            }
            _ => {
                let seen = held(&mut draws, process, key, last[key as usize]);
                (Call::Read, if seen == 0 { Value::Nil } else { Value::Int(seen) })
            }
        };
        let mut entry = at_once(process, at, call, Answer::Value(answer));
        entry.operation = Operation { key: Some(Key(key)), ..entry.operation };
        history.entries.push(entry);
    }
    history
}

/// Generates a history in which one replica of the broken store stays stale forever.
pub(super) fn diverging(broken: bool, seed: u64) -> History {
    let behind = older(seed);
    written_then_read(
        seed,
        move |_, process, key, last| {
            if broken && process == 0 { behind[key as usize] } else { last }
        },
    )
}

/// Generates a history in which the broken store loses the last write to each key.
pub(super) fn rolled_back(broken: bool, seed: u64) -> History {
    let behind = older(seed);
    written_then_read(seed, move |_, _, key, last| if broken { behind[key as usize] } else { last })
}

/// Returns the second-to-last value written to each key, or 0 if there is none.
fn older(seed: u64) -> [i64; 4] {
    let history = written_then_read(seed, |_, _, _, last| last);
    let mut values = [[0i64; 2]; 4];
    for entry in &history.entries {
        if let (Call::Write(Value::Int(n)), Some(key)) = (&entry.operation.call, entry.operation.key) {
            let of = &mut values[key.0 as usize];
            *of = [of[1], *n];
        }
    }
    values.map(|[before, _]| before)
}

/// Generates rounds in which two sessions read a key and then both write it. In the correct store the second session
/// rereads first. In the broken store it overwrites a value it has not seen.
pub(super) fn unknowing(broken: bool, seed: u64) -> History {
    let (mut draws, mut held, mut entries) = (Draws(seed), [0_i64; 4], Vec::new());
    let mut emit = |process: u64, key: u64, call: Call, seen: i64| {
        let answer = Answer::Value(if seen == 0 { Value::Nil } else { Value::Int(seen) });
        let mut entry = at_once(process, entries.len() as u64, call, answer);
        entry.operation.key = Some(Key(key));
        entries.push(entry);
    };
    for round in 0..12 {
        let key = draws.below(4);
        let current = &mut held[key as usize];
        emit(0, key, Call::Read, *current);
        emit(1, key, Call::Read, *current);
        for process in 0..2 {
            if process == 1 && !broken {
                emit(1, key, Call::Read, *current);
            }
            *current = 2 * round + process as i64 + 1;
            emit(process, key, Call::Write(Value::Int(*current)), 0);
        }
    }
    (0..4).for_each(|key| emit(2, key, Call::Read, held[key as usize]));
    History { entries }
}

/// Generates orders that three services each record, then reads each service. In the broken version, one service misses
/// one order in eight.
pub(super) fn services(broken: bool, seed: u64) -> History {
    const ORDERS: u64 = 30;
    let mut draws = Draws(seed);
    let mut held: [Vec<Value>; 3] = std::array::from_fn(|_| Vec::new());
    let order = |at: u64| {
        let value = Value::Int(at as i64);
        let misses = draws.below(8) == 0 && broken;
        held.iter_mut().take(if misses { 2 } else { 3 }).for_each(|service| service.push(value.clone()));
        at_once(at, at, Call::Append(value), Answer::Value(Value::Nil))
    };
    let mut entries: Vec<Entry> = (0..ORDERS).map(order).collect();
    for (service, values) in (0..).zip(held) {
        let mut read = at_once(0, ORDERS + service, Call::Read, Answer::Value(Value::List(values)));
        read.operation.key = Some(Key(service));
        entries.push(read);
    }
    History { entries }
}
