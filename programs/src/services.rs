//! Maelstrom's services: three key-value stores and a timestamp oracle, which one node hosts.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use serde_json::{Value as Json, json};
use sim_core::Rng;

use crate::message::{Body, type_of};
use crate::workload::errors;

/// Number of recent states of `seq-kv` that a request may see, as in Maelstrom.
const STATES: u64 = 32;

/// A service that programs address by name.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Service {
    LinKv,
    SeqKv,
    LwwKv,
    LinTso,
}

/// The state of all services. Keys are stored as their JSON text.
#[derive(Debug, Default)]
pub(crate) struct Services {
    linearizable: BTreeMap<String, Json>,
    sequential: Sequential,
    replicas: [Replica; 2],
    timestamp: u64,
    /// The callers that have read each key, each with the last other caller to change it since.
    readers: BTreeMap<(Service, String), BTreeMap<String, Option<String>>>,
    /// The messages handled so far. Like a connection, a service drops the copies that the network makes.
    pub(crate) seen: BTreeSet<u64>,
}

/// A fact about a request that its reply does not show.
#[derive(Debug, PartialEq)]
pub(crate) enum Remark {
    /// The reply would differ for the key's latest value, which this is.
    Stale(String),
    /// A write replaces what this other caller has stored since the writer's last read.
    Overwrites(String),
}

/// A store whose writes have one order, and whose readers move through that order at their own pace.
#[derive(Debug, Default)]
struct Sequential {
    /// The recent values of each key, with the number of the write that stored each.
    versions: BTreeMap<String, VecDeque<(u64, Json)>>,
    writes: u64,
    /// For each caller, the number of writes that it has seen.
    positions: BTreeMap<String, u64>,
}

/// A replica of `lww-kv`: a Lamport clock, and values with their timestamps.
#[derive(Clone, Debug, Default)]
struct Replica {
    clock: u64,
    values: BTreeMap<String, (u64, Json)>,
}

impl Service {
    pub(crate) const NAMES: [(&str, Service); 4] = [
        ("lin-kv", Service::LinKv),
        ("seq-kv", Service::SeqKv),
        ("lww-kv", Service::LwwKv),
        ("lin-tso", Service::LinTso),
    ];

    pub(crate) fn named(name: &str) -> Option<Service> {
        Service::NAMES.iter().find(|(known, _)| *known == name).map(|(_, service)| *service)
    }
}

impl Services {
    /// Like [`Services::handle`], with a remark for the story of a failure.
    pub(crate) fn serve(
        &mut self,
        service: Service,
        caller: &str,
        request: &Body,
        rng: &mut Rng,
    ) -> (Json, Option<Remark>) {
        let key = field(request, "key").to_string();
        let latest = match service {
            Service::SeqKv => self.sequential.value(&key, self.sequential.writes),
            Service::LwwKv => {
                let versions = self.replicas.iter().filter_map(|replica| replica.values.get(&key));
                versions.max_by_key(|(timestamp, _)| *timestamp).map(|(_, value)| value)
            }
            Service::LinKv | Service::LinTso => None,
        };
        let (latest, reply) = (latest.cloned(), self.handle(service, caller, request, rng));
        let stale = latest.filter(|latest| apply(request, Some(latest)).0 != reply);
        let mut remark = stale.map(|latest| Remark::Stale(files::shortened(&latest.to_string(), 60)));
        let readers = self.readers.entry((service, key)).or_default();
        if type_of(request) == "read" {
            readers.insert(caller.into(), None);
        } else if reply["type"] != "error" {
            let unseen = readers.remove(caller).flatten().filter(|_| type_of(request) == "write");
            remark = remark.or(unseen.map(Remark::Overwrites));
            readers.values_mut().for_each(|writer| *writer = Some(caller.into()));
        }
        (reply, remark)
    }

    /// Returns the body of the reply to a request from `caller`.
    fn handle(&mut self, service: Service, caller: &str, request: &Body, rng: &mut Rng) -> Json {
        // Each request takes one number from the node's stream, whatever it needs.
        let rng = &mut Rng::from_key(rng.bits());
        let key = field(request, "key").to_string();
        match service {
            Service::LinTso if type_of(request) == "ts" => {
                self.timestamp += 1;
                json!({ "type": "ts_ok", "ts": self.timestamp - 1 })
            }
            Service::LinTso => unsupported(request, "ts"),
            Service::LinKv => {
                let (reply, written) = apply(request, self.linearizable.get(&key));
                self.linearizable.extend(written.map(|value| (key, value)));
                reply
            }
            Service::SeqKv => self.sequential.handle(caller, key, request, rng),
            Service::LwwKv => {
                // One request in four is preceded by a merge in each direction.
                let (from, to) = (rng.below(2) as usize, rng.below(2) as usize);
                if from != to {
                    let other = self.replicas[from].clone();
                    self.replicas[to].merge(other);
                }
                self.replicas[rng.below(2) as usize].handle(key, request)
            }
        }
    }
}

impl Sequential {
    fn value(&self, key: &str, writes: u64) -> Option<&Json> {
        self.versions.get(key)?.iter().rfind(|(number, _)| *number <= writes).map(|(_, value)| value)
    }

    /// A request that changes nothing in some state since the caller's last one takes effect there. Others take effect
    /// in the latest state.
    fn handle(&mut self, caller: &str, key: String, request: &Body, rng: &mut Rng) -> Json {
        let seen = self.positions.get(caller).copied().unwrap_or(0);
        let oldest = seen.max(self.writes.saturating_sub(STATES - 1));
        let mut position = oldest + rng.below(self.writes - oldest + 1);
        let stale = self.value(&key, position);
        let (mut reply, written) = apply(request, stale);
        if written.is_some_and(|value| Some(&value) != stale) {
            let written;
            (reply, written) = apply(request, self.value(&key, self.writes));
            if let Some(value) = written {
                self.writes += 1;
                let versions = self.versions.entry(key).or_default();
                versions.push_back((self.writes, value));
                if versions.len() > STATES as usize {
                    versions.pop_front();
                }
            }
            position = self.writes;
        }
        self.positions.insert(caller.into(), position);
        reply
    }
}

impl Replica {
    fn handle(&mut self, key: String, request: &Body) -> Json {
        let (reply, written) = apply(request, self.values.get(&key).map(|(_, value)| value));
        if let Some(value) = written {
            self.clock += 1;
            self.values.insert(key, (self.clock, value));
        }
        reply
    }

    /// Takes the values of `other` that are not older than its own.
    fn merge(&mut self, other: Replica) {
        self.clock = self.clock.max(other.clock);
        for (key, theirs) in other.values {
            if self.values.get(&key).is_none_or(|ours| ours.0 <= theirs.0) {
                self.values.insert(key, theirs);
            }
        }
    }
}

/// Applies a read, write or compare-and-set to a key's value. Returns the reply, and the value to store.
fn apply(request: &Body, current: Option<&Json>) -> (Json, Option<Json>) {
    let stored = |reply: &str, name| (json!({ "type": reply }), Some(field(request, name).clone()));
    let from = field(request, "from");
    match (type_of(request), current) {
        ("read", Some(value)) => (json!({ "type": "read_ok", "value": value }), None),
        ("write", _) => stored("write_ok", "value"),
        ("cas", Some(value)) if value == from => stored("cas_ok", "to"),
        ("cas", Some(value)) => {
            (error(errors::PRECONDITION_FAILED, &format!("current value {value} is not {from}")), None)
        }
        ("cas", None) if field(request, "create_if_not_exists") == true => stored("cas_ok", "to"),
        ("read" | "cas", None) => (error(errors::KEY_DOES_NOT_EXIST, "key does not exist"), None),
        _ => (unsupported(request, "read, write and cas"), None),
    }
}

fn field<'b>(request: &'b Body, name: &str) -> &'b Json {
    request.get(name).unwrap_or(&Json::Null)
}

fn unsupported(request: &Body, known: &str) -> Json {
    error(errors::NOT_SUPPORTED, &format!("this service supports {known}, not \"{}\"", type_of(request)))
}

fn error(code: i64, text: &str) -> Json {
    json!({ "type": "error", "code": code, "text": text })
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use serde_json::{Value as Json, json};
    use sim_core::Rng;

    use super::{Remark, Service, Services};

    #[test]
    fn only_a_write_over_an_unread_change_of_another_caller_has_a_remark() {
        let (mut services, rng) = (Services::default(), &mut Rng::from_key(1));
        let steps = [
            ("n0", "read"),
            ("n1", "read"),
            ("n0", "write"),
            ("n1", "write"),
            ("n0", "read"),
            ("n0", "write"),
        ];
        let remarks = steps.map(|(caller, kind)| {
            let request = json!({"type": kind, "key": 1, "value": caller});
            services.serve(Service::LinKv, caller, request.as_object().unwrap(), rng).1
        });
        assert_eq!(remarks, [None, None, None, Some(Remark::Overwrites("n0".into())), None, None]);
    }

    struct Caller(Services, Service, Rng);

    impl Caller {
        fn new(service: Service, seed: u64) -> Caller {
            Caller(Services::default(), service, Rng::from_key(seed))
        }

        fn ask(&mut self, caller: &str, request: Json) -> Json {
            self.0.handle(self.1, caller, request.as_object().unwrap(), &mut self.2)
        }

        fn write(&mut self, caller: &str, value: i64) {
            assert_eq!(
                self.ask(caller, json!({"type": "write", "key": 1, "value": value}))["type"],
                "write_ok"
            );
        }

        fn read(&mut self, caller: &str) -> Option<i64> {
            self.ask(caller, json!({"type": "read", "key": 1}))["value"].as_i64()
        }
    }

    #[test]
    fn lin_kv_answers_with_maelstroms_codes() {
        let mut store = Caller::new(Service::LinKv, 1);
        let cas = |from: i64, create: bool| json!({"type": "cas", "key": 1, "from": from, "to": 2, "create_if_not_exists": create});
        assert_eq!(store.ask("n0", cas(1, false))["code"], 20);
        assert_eq!(store.ask("n0", cas(1, true))["type"], "cas_ok");
        assert_eq!(store.ask("n0", cas(1, true))["code"], 22);
        assert_eq!(store.read("n1"), Some(2));
        assert_eq!(store.ask("n0", json!({"type": "delete"}))["code"], 10);
    }

    #[test]
    fn seq_kv_is_stale_but_never_goes_back() {
        let mut first_reads = BTreeSet::new();
        for seed in 0..200 {
            let mut store = Caller::new(Service::SeqKv, seed);
            (1..=3).for_each(|value| store.write("n0", value));
            assert_eq!(store.read("n0"), Some(3), "a caller reads its own write");
            let reads: Vec<_> = (0..5).map(|_| store.read("n1")).collect();
            assert!(reads.is_sorted(), "{reads:?}");
            first_reads.insert(reads[0]);
        }
        assert_eq!(first_reads, [None, Some(1), Some(2), Some(3)].into());
    }

    #[test]
    fn seq_kv_keeps_an_old_value_of_a_quiet_key() {
        let mut store = Caller::new(Service::SeqKv, 1);
        store.write("n0", 7);
        for value in 0..100 {
            store.ask("n0", json!({"type": "write", "key": "busy", "value": value}));
        }
        assert_eq!(store.read("n1"), Some(7));
    }

    #[test]
    fn lww_kv_misses_own_writes_and_converges() {
        let mut missed = 0;
        for seed in 0..100 {
            let mut store = Caller::new(Service::LwwKv, seed);
            store.write("n0", 1);
            store.write("n0", 2);
            missed += u32::from(store.read("n0") != Some(2));
            let late: BTreeSet<_> = (0..100).map(|_| store.read("n0")).skip(80).collect();
            assert_eq!(late.len(), 1, "seed {seed}");
        }
        assert!(missed > 10, "{missed}");
    }

    #[test]
    fn lin_tso_counts_from_zero() {
        let mut oracle = Caller::new(Service::LinTso, 1);
        let stamps = ["n0", "n1"].map(|caller| oracle.ask(caller, json!({"type": "ts"}))["ts"].clone());
        assert_eq!(stamps, [0, 1]);
    }
}
