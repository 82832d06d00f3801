//! Generates random scenarios that must pass all checks and recover after the faults end. Settings, clients and faults
//! are drawn from a seed. Only faults that no configuration promises to survive are excluded: wiped disks, bit flips,
//! and clock drift beyond a lease's bound.

mod faults;
mod graph;

use std::fmt::Write;

use sim_core::Rng;

use self::faults::faults;

/// The model families that must survive all generated faults.
pub const FAMILIES: &[&str] = &[
    "raft",
    "quorum",
    "crdt",
    "swim",
    "replication",
    "lock",
    "chain",
    "paxos",
    "log",
    "pbft",
    "zab",
    "groups",
    "events",
    "queue",
    "tx",
    "graph",
];

/// The first this many families use the random key `seed * FIRST + index`, where `index` is the family's position in
/// `FAMILIES`. Later families use `seed ^ (index << 56)`, so adding one changes no existing scenario.
const FIRST: u64 = 4;

struct Draw(Rng);

impl Draw {
    fn one<'a>(&mut self, of: &[&'a str]) -> &'a str {
        of[self.0.below(of.len() as u64) as usize]
    }
    fn between(&mut self, min: u64, max: u64) -> u64 {
        min + self.0.below(max - min + 1)
    }
    fn chance(&mut self, share: f64) -> bool {
        self.0.chance(share)
    }
}

/// Returns the text of the scenario generated for `family` and `seed`.
pub fn world(family: &str, seed: u64) -> String {
    if family == "graph" {
        return graph::world(seed, &mut generator(family, seed));
    }
    let (parts, mut draw) = parts(family, seed);
    let faults = faults(&mut draw, family, parts.drift_ppm_max);
    let (sync, latency) = (draw.one(&["200us", "1ms", "3ms"]), draw.one(&["300us", "1ms", "4ms"]));
    format!(
        "(\n    about: \"Sound world {seed} of {family}\",\n    model: {},\n    cluster: (nodes: {}, disk: (sync: Uniform(min: \"100us\", max: \"{sync}\")), clock: ({})),\n    \
         network: (link: (latency: Exponential(mean: \"{latency}\"))),\n    clients: [{}],\n    faults: [\n{faults}    ],\n    \
         run: (duration: \"4s\", settle: \"{}\", calm: \"2s\", drain: \"1s\"),\n    checks: [{}],\n)\n",
        parts.model, parts.nodes, parts.clock, parts.clients, parts.settle, parts.checks
    )
}

fn generator(family: &str, seed: u64) -> Draw {
    let index = FAMILIES.iter().position(|name| *name == family).expect("a family") as u64;
    let key = if index < FIRST { seed.wrapping_mul(FIRST).wrapping_add(index) } else { seed ^ (index << 56) };
    Draw(Rng::from_key(key))
}

/// Draws the family-specific settings. Also returns the generator for the remaining draws.
fn parts(family: &str, seed: u64) -> (Parts, Draw) {
    let mut draw = generator(family, seed);
    let parts = match family {
        "raft" => raft(&mut draw),
        "quorum" => quorum(&mut draw),
        "crdt" => crdt(&mut draw),
        "replication" => replication(&mut draw),
        "lock" => lock(&mut draw),
        "chain" => chain(&mut draw),
        "paxos" => paxos(&mut draw),
        "log" => log(&mut draw),
        "pbft" => pbft(&mut draw),
        "zab" => zab(&mut draw),
        "groups" => groups(&mut draw),
        "events" => events(&mut draw),
        "queue" => queue(&mut draw),
        "tx" => transactions(&mut draw),
        _ => swim(&mut draw),
    };
    (parts, draw)
}

/// Returns the name of a family's model.
pub fn model(family: &str) -> String {
    let model = if family == "graph" { "Service".into() } else { parts(family, 1).0.model };
    model.split('(').next().unwrap_or_default().to_string()
}

struct Parts {
    model: String,
    nodes: u64,
    clock: String,
    clients: String,
    settle: &'static str,
    checks: &'static str,
    /// The largest clock drift that the settings tolerate.
    drift_ppm_max: Option<u64>,
}

fn raft(draw: &mut Draw) -> Parts {
    let nodes = draw.between(1, 7);
    let mut model = String::from("Raft(");
    for (field, usual) in [("pre_vote", 0.7), ("check_quorum", 0.8), ("parallel_vote", 0.3)] {
        write!(model, "{field}: {}, ", draw.chance(usual)).expect("a string");
    }
    let reads = draw.one(&["Log", "ReadIndex", "Follower", "Lease(drift_ppm: 100000)"]);
    // Reads that bypass the log wait for an entry from the leader's own term (dissertation §6.4). The last clients only
    // read, so such reads need the leader's no-op entry.
    let no_op = draw.chance(0.9) || reads != "Log";
    write!(model, "no_op: {no_op}, ").expect("a string");
    let lease = reads.starts_with("Lease");
    let changes = draw.chance(0.4) && nodes >= 4;
    // A removed server that does not know of its removal keeps starting elections (dissertation §4.2.3).
    let sticky = draw.chance(0.8) || lease || changes;
    let (batch, in_flight) = (draw.one(&["4", "64", "256"]), draw.one(&["1", "2", "16"]));
    write!(model, "leader_stickiness: {sticky}, reads: {reads}, batch_entries_max: {batch}, in_flight_max: {in_flight}, ")
        .expect("a string");
    let (every, keep, chunk) = (draw.between(20, 200), draw.between(0, 20), draw.one(&["60", "400", "4096"]));
    if draw.chance(0.5) {
        write!(
            model,
            "snapshots: Some((every_entries: {every}, keep_entries: {keep}, chunk_bytes: {chunk})), "
        )
        .expect("a string");
    }
    let scheme = draw.one(&["Single", "Joint"]);
    let (first, second, third) = (draw.between(0, 6), draw.between(0, 6), draw.between(300, 1500));
    if changes {
        let voters = nodes - 1;
        let (leaving, other) = (first % voters, second % nodes);
        write!(
            model,
            "scheme: {scheme}, voters: Some({voters}), admin: [(at: \"{third}ms\", do: AddServer({voters})), (at: \"{}ms\", do: Transfer(None)), \
             (at: \"{}ms\", do: RemoveServer({leaving})), (at: \"{}ms\", do: AddLearner({leaving})), (at: \"{}ms\", do: SetVoters([{}, {}, {}]))], ",
            third + 300, third + 700, third + 1200, third + 1600, other, (other + 1) % nodes, (other + 2) % nodes
        )
        .expect("a string");
    }
    Parts {
        model: model.trim_end_matches(", ").to_string() + ")",
        nodes,
        clock: "drift_ppm: 200, offset: \"50ms\"".into(),
        clients: clients(draw, "[(Read, 0.5), (Write, 0.25), (Cas, 0.25)]", "Sticky", 10),
        settle: "5s",
        checks: "Linearizable, Invariants, Live(\"99%\")",
        drift_ppm_max: lease.then_some(90_000),
    }
}

fn quorum(draw: &mut Draw) -> Parts {
    let n = draw.one(&["3", "3", "5"]);
    let min: u64 = n.parse().expect("a number");
    let nodes = draw.between(min + 1, min + 3);
    let contact = draw.one(&["All", "All", "Needed"]);
    let compares = draw.chance(0.5);
    let strict = draw.chance(0.6);
    let moves = draw.chance(0.4);
    let (joins, leaves) = (nodes - 1, draw.between(0, min - 1));
    let mut model = format!("Quorum(n: {n}, r: Quorum, w: Quorum, contact: {contact}, ");
    model += if strict {
        "versions: Numbered, reads: WriteBack, "
    } else {
        draw.one(&["versions: Dotted, ", "versions: Vectors, ", "versions: Numbered, "])
    };
    if compares || !strict {
        model += "anti_entropy: Some((every: \"250ms\")), ";
    }
    if moves {
        write!(model, "members: Some({joins}), admin: [(at: \"1s\", do: Join({joins})), (at: \"2s\", do: Leave({leaves}))], ")
            .expect("a string");
    }
    Parts {
        model: model.trim_end_matches(", ").to_string() + ")",
        nodes,
        clock: "drift_ppm: 200, offset: \"200ms\"".into(),
        clients: clients(draw, "[(Read, 0.6), (Write, 0.4)]", if strict { "Random" } else { "Own" }, 4),
        settle: "3s",
        checks: if strict {
            "Linearizable, Fresh, Live(\"99%\")"
        } else if model.contains("Vectors") {
            // No `NoStaleReads` check: with version vectors, concurrent writes through the same coordinator look ordered, so
            // the earlier one is lost.
            "Agrees(\"3s\"), Live(\"99%\")"
        } else {
            "Fresh, Agrees(\"3s\"), Live(\"99%\")"
        },
        drift_ppm_max: None,
    }
}

fn crdt(draw: &mut Draw) -> Parts {
    let nodes = draw.between(2, 7);
    let (kind, mix) = [
        ("GCounter", "[(Increment, 0.5), (Read, 0.5)]"),
        ("PnCounter", "[(Increment, 0.5), (Read, 0.5)]"),
        ("GSet", "[(Insert, 0.5), (Read, 0.5)]"),
        ("TwoPhaseSet", "[(Insert, 0.4), (Remove, 0.2), (Read, 0.4)]"),
        ("OrSet", "[(Insert, 0.4), (Remove, 0.2), (Read, 0.4)]"),
        ("LwwRegister", "[(Write, 0.5), (Read, 0.5)]"),
        ("MvRegister", "[(Write, 0.5), (Read, 0.5)]"),
        ("Rga", "[(InsertAt, 0.3), (Append, 0.1), (RemoveAt, 0.1), (Read, 0.5)]"),
    ][draw.between(0, 7) as usize];
    let sends = draw.one(&[
        "sends: States",
        "sends: Deltas",
        "sends: Deltas, keep: 4",
        "sends: States, via: AntiEntropy(Merkle(depth: 4))",
        "sends: Deltas, via: Rumor(interest: Coin(k: 2), compare_every: 5)",
    ]);
    Parts {
        model: format!("Crdt(kind: {kind}, {sends}, every: \"50ms\")"),
        nodes,
        clock: "drift_ppm: 200, offset: \"100ms\"".into(),
        clients: clients(draw, mix, "Own", 5),
        settle: "3s",
        checks: "Agrees(\"3s\"), Live(\"99%\")",
        drift_ppm_max: None,
    }
}

fn swim(draw: &mut Draw) -> Parts {
    let lifeguard =
        draw.one(&["", ", lifeguard: (probe: true, awareness_max: 8, suspicion: true, buddy: true)"]);
    Parts {
        model: format!(
            "Swim(period: \"200ms\", timeout: \"50ms\", indirect: 3, phases: Random, choice: RoundRobin, suspicion: Scaled(multiplier: 4, max: 6.0), \
             transmissions: 4, piggyback: 20, gossip: (interval: \"50ms\", fanout: 3), sync: \"1s\"{lifeguard})"
        ),
        nodes: draw.between(5, 24),
        clock: "drift_ppm: 200".into(),
        clients: String::new(),
        settle: "8s",
        checks: "Agrees(\"6s\")",
        drift_ppm_max: None,
    }
}

/// Draws settings for synchronous replication with a watchdog. Every result that a client has seen must survive
/// failover.
fn replication(draw: &mut Draw) -> Parts {
    let databases = draw.between(2, 5);
    let replicas = draw.between(1, databases - 1);
    let (reads, confirm) = (draw.one(&["Primary", "ByPosition"]), draw.one(&["Stored", "Applied"]));
    // Data read from a replica must survive failover. That is guaranteed if one replica's acknowledgement commits a
    // write.
    let replicas = if reads == "Primary" { replicas } else { 1 };
    let (replay, routing) = (draw.one(&["0", "1ms"]), draw.one(&["Sticky", "Random"]));
    let checks = match reads {
        "Primary" => "Linearizable, Agrees(\"3s\"), Live(\"99%\")",
        _ => "ReadYourWrites, MonotonicReads, Agrees(\"3s\"), Live(\"99%\")",
    };
    Parts {
        model: format!(
            "Replication(commit: Synchronous(replicas: {replicas}), confirm: {confirm}, reads: {reads}, replay: \"{replay}\", \
             ttl: \"900ms\", loop_wait: \"200ms\", retry_timeout: \"300ms\", safety_margin: \"200ms\")"
        ),
        nodes: databases + 1,
        clock: "drift_ppm: 200, offset: \"50ms\"".into(),
        clients: clients(draw, "[(Read, 0.6), (Write, 0.4)]", routing, 10),
        settle: "6s",
        checks,
        drift_ppm_max: Some(90_000),
    }
}

/// Draws settings for a lock service whose storage checks fencing tokens. Any clock error is allowed.
fn lock(draw: &mut Draw) -> Parts {
    let purpose = draw.one(&["Leadership", "EachOperation"]);
    let (steps_down, work) = (draw.chance(0.5), draw.one(&["0", "1ms", "5ms"]));
    let mix = draw.one(&["[(Read, 0.4), (Write, 0.3), (Cas, 0.3)]", "[(Increment, 0.5), (Read, 0.5)]"]);
    let attempts = draw.between(1, 4);
    Parts {
        model: format!(
            "LockService(purpose: {purpose}, ttl: \"900ms\", refresh: \"200ms\", margin: \"100ms\", steps_down: {steps_down}, work: \"{work}\")"
        ),
        nodes: draw.between(3, 7),
        clock: "drift_ppm: 200, offset: \"50ms\"".into(),
        clients: format!(
            "(count: 3, load: Open(rate: \"3/s\"), mix: (operations: {mix}, keys: 3), routing: Random, \
             retry: (timeout: \"1s\", attempts: {attempts}, backoff: Fixed(\"20ms\")))"
        ),
        settle: "6s",
        checks: "Linearizable, Live(\"99%\")",
        drift_ppm_max: None,
    }
}

/// Draws settings for a chain whose tail stops serving before the master removes it.
fn chain(draw: &mut Draw) -> Parts {
    let servers = draw.between(1, 6);
    let length = draw.between(1, servers.min(4));
    let (cost, routing) = (draw.one(&["0", "0", "100us"]), draw.one(&["Sticky", "Random"]));
    Parts {
        model: format!(
            "Chain(length: {length}, heartbeat: \"100ms\", timeout: \"900ms\", margin: \"200ms\", \
             query: \"{cost}\", update: \"{cost}\", copy: \"{cost}\")"
        ),
        nodes: servers + 1,
        clock: "drift_ppm: 200, offset: \"50ms\"".into(),
        clients: clients(draw, "[(Read, 0.5), (Write, 0.25), (Cas, 0.25)]", routing, 10),
        settle: "6s",
        checks: "Linearizable, Live(\"99%\")",
        // The bound is low because overlapping drift faults on one clock add up.
        drift_ppm_max: Some(9_000),
    }
}

/// Draws Paxos settings with any proposer and read mode. Any clock error is allowed.
fn paxos(draw: &mut Draw) -> Parts {
    let proposers = draw.one(&["Leader", "Leader", "Any"]);
    let (reads, announce) = (draw.one(&["Log", "ReadIndex"]), draw.chance(0.5));
    Parts {
        model: format!("Paxos(proposers: {proposers}, reads: {reads}, announce: {announce})"),
        nodes: draw.between(1, 7),
        clock: "drift_ppm: 200, offset: \"50ms\"".into(),
        clients: clients(draw, "[(Read, 0.5), (Write, 0.25), (Cas, 0.25)]", "Sticky", 10),
        settle: "5s",
        checks: "Linearizable, Invariants, Live(\"99%\")",
        drift_ppm_max: None,
    }
}

/// Draws settings for a log that waits for all in-sync replicas and syncs each batch to disk. Clients do not retry
/// appends, because a retry would create a duplicate record.
fn log(draw: &mut Draw) -> Parts {
    let (brokers, applications, partitions) = (draw.between(2, 5), draw.between(1, 2), draw.between(1, 4));
    let replicas = draw.between(1, brokers.min(3));
    let min = draw.between(1, replicas);
    let (linger, in_flight, batch) =
        (draw.one(&["0", "5ms"]), draw.between(1, 5), draw.one(&["1", "3", "100"]));
    let (count, rate) = (draw.between(2, 6), draw.between(5, 30));
    let retry =
        |attempts| format!("retry: (timeout: \"2s\", attempts: {attempts}, backoff: Fixed(\"20ms\"))");
    Parts {
        model: format!(
            "PartitionedLog(partitions: {partitions}, replication_factor: {replicas}, min_insync_replicas: {min}, \
             applications: {applications}, flush: true, linger: \"{linger}\", max_in_flight: {in_flight}, batch_size: {batch}, \
             request_timeout: \"200ms\", delivery_timeout: \"1s\", retry_backoff: \"20ms\", heartbeat: \"100ms\", \
             session_timeout: \"500ms\", replica_lag: \"400ms\", fetch_wait: \"50ms\")"
        ),
        nodes: brokers + 1 + applications,
        clock: "drift_ppm: 200, offset: \"50ms\"".into(),
        clients: format!(
            "(count: {count}, load: Open(rate: \"{rate}/s\"), mix: (operations: [(Append, 1)], keys: 5), {}, stop: Some(\"8s\")), \
             (count: 3, load: Open(rate: \"5/s\"), mix: (operations: [(Read, 1)], keys: 5), {})",
            retry(1),
            retry(3)
        ),
        settle: "6s",
        checks: "Delivery(after: \"1s\"), Agrees(\"3s\"), Live(\"99%\")",
        drift_ppm_max: None,
    }
}

/// Draws consumer group settings. Every record must take effect at least once, or exactly once if transactions copy it
/// to a second topic. The group that consumes the second topic tracks its effects only in memory, so no fault crashes
/// that group.
fn groups(draw: &mut Draw) -> Parts {
    let (brokers, partitions, members) = (draw.between(3, 4), draw.between(1, 4), draw.between(1, 3));
    let assignor = draw.one(&["Range", "CooperativeSticky"]);
    // Processing a poll's records must fit within the maximum poll interval.
    let (fixed, polled, work) = (draw.chance(0.3), draw.one(&["10", "30"]), draw.one(&["0", "1ms", "3ms"]));
    let (commit, longest) = (draw.one(&["Auto", "AfterWork"]), draw.one(&["1s", "2s"]));
    let exactly = draw.chance(0.6);
    let terms = format!(
        "members: {members}, assignor: {assignor}, static_membership: {fixed}, max_poll_records: {polled}, \
         work: Exponential(mean: \"{work}\"), offset_reset: Earliest, session_timeout: \"500ms\", \
         heartbeat_interval: \"100ms\", max_poll_interval: \"{longest}\", auto_commit_interval: \"200ms\""
    );
    let groups = if exactly {
        format!(
            "(name: \"billing\", output: Some(1), commit: Transaction, transaction_timeout: \"1s\", {terms}), \
             (name: \"ledger\", topic: 1, isolation: ReadCommitted, commit: AfterWork, offset_reset: Earliest, \
             session_timeout: \"1h\", max_poll_interval: \"1h\", work: Fixed(\"0\"))"
        )
    } else {
        format!("(name: \"billing\", commit: {commit}, {terms})")
    };
    let (topics, sinks) = if exactly { (2, 1) } else { (1, 0) };
    let rate = draw.between(5, 20);
    Parts {
        model: format!(
            "PartitionedLog(partitions: {partitions}, topics: {topics}, min_insync_replicas: 2, flush: true, \
             request_timeout: \"200ms\", delivery_timeout: \"1s\", retry_backoff: \"20ms\", heartbeat: \"100ms\", \
             session_timeout: \"500ms\", replica_lag: \"400ms\", fetch_wait: \"50ms\", \
             initial_rebalance_delay: \"100ms\", groups: [{groups}])"
        ),
        nodes: brokers + 2 + members + sinks,
        clock: "drift_ppm: 200, offset: \"50ms\"".into(),
        clients: format!(
            "(count: 3, load: Open(rate: \"{rate}/s\"), mix: (operations: [(Append, 1)], keys: 5), \
             retry: (timeout: \"2s\", attempts: 1))"
        ),
        settle: "6s",
        checks: if exactly {
            "Consumed(after: \"6s\"), Live(\"99%\")"
        } else {
            "Consumed(after: \"6s\", may_repeat: true), Live(\"99%\")"
        },
        drift_ppm_max: None,
    }
}

/// Draws settings for an event-sourced read model. Sessions must get read-your-writes and monotonic reads from any
/// node.
fn events(draw: &mut Draw) -> Parts {
    let (brokers, views, partitions) = (draw.between(3, 4), draw.between(1, 3), draw.between(1, 3));
    let (snapshots, early) = (draw.one(&["None", "Some(\"500ms\")"]), draw.chance(0.5));
    let (apply, at, apart) = (draw.one(&["0", "1ms"]), draw.between(1_000, 3_000), draw.one(&["0", "500ms"]));
    let rebuild =
        if draw.chance(0.5) { format!("Some((at: \"{at}ms\", apart: \"{apart}\"))") } else { "None".into() };
    Parts {
        model: format!(
            "PartitionedLog(partitions: {partitions}, min_insync_replicas: 2, flush: true, request_timeout: \"200ms\", \
             delivery_timeout: \"1s\", retry_backoff: \"20ms\", heartbeat: \"100ms\", session_timeout: \"500ms\", \
             replica_lag: \"400ms\", fetch_wait: \"50ms\", projection: Some((replicas: {views}, \
             apply: Exponential(mean: \"{apply}\"), reads: Session, snapshots: {snapshots}, rebuild: {rebuild}, \
             answers_early: {early})))"
        ),
        nodes: brokers + 2 + views,
        clock: "drift_ppm: 200, offset: \"50ms\"".into(),
        clients:
            "(count: 6, load: Open(rate: \"10/s\"), mix: (operations: [(Write, 0.4), (Read, 0.6)], keys: 5), \
                  retry: (timeout: \"2s\", attempts: 1))"
                .into(),
        settle: "6s",
        checks: "ReadYourWrites, MonotonicReads, Live(\"99%\")",
        drift_ppm_max: None,
    }
}

/// Draws PBFT settings with either f Byzantine replicas or none. Faults are injected into the correct replicas too.
fn pbft(draw: &mut Draw) -> Parts {
    let faulty = draw.between(1, 2);
    let replicas = 3 * faulty + 1;
    let (first, lies) = (draw.between(0, replicas - 1), draw.chance(0.6));
    let kinds = ["Silence", "WrongAnswers", "Equivocation"];
    let drawn = [draw.one(&kinds), draw.one(&kinds)];
    let liars: Vec<String> = (first..)
        .zip(drawn)
        .take(if lies { faulty as usize } else { 0 })
        .map(|(liar, lie)| format!("(replica: {}, lie: {lie})", liar % replicas))
        .collect();
    let checkpoint = draw.one(&["8", "20", "128"]);
    Parts {
        model: format!("Pbft(faulty: {faulty}, liars: [{}], checkpoint: {checkpoint})", liars.join(", ")),
        nodes: replicas + 3,
        clock: "drift_ppm: 200, offset: \"50ms\"".into(),
        clients: clients(
            draw,
            "[(Read, 0.5), (Write, 0.25), (Cas, 0.25)]",
            &format!("OwnFrom({replicas})"),
            10,
        ),
        // Recovery is slow: each view change doubles the timeout, and silent replicas also take turns as primary.
        settle: "20s",
        checks: "Linearizable, Invariants, Live(\"99%\")",
        drift_ppm_max: None,
    }
}

/// Draws Zab settings. Reads through the log must be linearizable; other reads must meet the session guarantees.
fn zab(draw: &mut Draw) -> Parts {
    let (reads, routing) = (draw.one(&["Local", "Sync", "Log"]), draw.one(&["Sticky", "Random"]));
    let checks = match reads {
        "Log" => "Linearizable, Invariants, Live(\"99%\")",
        _ => "ReadYourWrites, MonotonicReads, Invariants, Live(\"99%\")",
    };
    Parts {
        model: format!("Zab(reads: {reads})"),
        nodes: draw.between(1, 7),
        clock: "drift_ppm: 200, offset: \"50ms\"".into(),
        clients: clients(draw, "[(Read, 0.6), (Write, 0.4)]", routing, 4),
        settle: "5s",
        checks,
        drift_ppm_max: None,
    }
}

/// Draws settings for quorum queues with manual acknowledgements and a deduplicating store. Failed tasks are
/// redelivered until they succeed. Prefetch is limited unless visibility timeouts are extended; otherwise a worker's
/// backlog could time out and be redelivered forever.
fn queue(draw: &mut Draw) -> Parts {
    let (brokers, workers) = (draw.between(1, 5), draw.between(1, 4));
    let (prefetch, concurrency, priorities) = (draw.between(0, 4), draw.between(1, 3), draw.between(1, 3));
    let (hidden, extend) = (draw.chance(0.5), draw.chance(0.5));
    let visibility = if hidden { format!("Some(\"800ms\"), extend: {extend}") } else { "None".into() };
    let prefetch = if hidden && !extend { prefetch.max(1) } else { prefetch };
    let retry =
        draw.one(&["None", "Fixed(\"50ms\")", "Exponential(base: \"20ms\", cap: \"500ms\", jitter: Full)"]);
    let (failures, delay, work) =
        (draw.one(&["0%", "10%"]), draw.one(&["0", "50ms"]), draw.one(&["1ms", "10ms"]));
    let (count, rate) = (draw.between(2, 6), draw.between(2, 8));
    let attempts = draw.between(1, 4);
    Parts {
        model: format!(
            "TaskQueue(workers: {workers}, prefetch: {prefetch}, concurrency: {concurrency}, priorities: {priorities}, \
             work: Exponential(mean: \"{work}\"), visibility_timeout: {visibility}, heartbeat: \"400ms\", retry: {retry}, \
             failures: \"{failures}\", delay: \"{delay}\", delivery_limit: 0, idempotent: true)"
        ),
        nodes: brokers + workers + 1,
        clock: "drift_ppm: 200, offset: \"50ms\"".into(),
        clients: format!(
            "(count: {count}, load: Open(rate: \"{rate}/s\"), mix: (operations: [(Enqueue, 1)], keys: 3), routing: Sticky, \
             retry: (timeout: \"600ms\", attempts: {attempts}, backoff: Fixed(\"20ms\")), stop: Some(\"6s\")), \
             (count: 3, load: Open(rate: \"5/s\"), mix: (operations: [(Read, 1)], keys: 1), \
             retry: (timeout: \"1s\", attempts: 3), start: \"11s\")"
        ),
        settle: "6s",
        checks: "Effects(after: \"2s\"), Live(\"99%\")",
        drift_ppm_max: None,
    }
}

/// Draws settings for two-phase commit, sagas or events with an outbox. Clients retry only if idempotency keys protect
/// them.
fn transactions(draw: &mut Draw) -> Parts {
    let protocol = draw.one(&["TwoPhase", "Saga", "Events()", "Events(reply: AtOnce)"]);
    let refusals = if protocol.contains("AtOnce") { "0%" } else { draw.one(&["0%", "10%"]) };
    let (replicated, failing) = (draw.chance(0.6), draw.one(&["0%", "30%"]));
    let (coordinators, keys, attempts) = (draw.between(1, 3), draw.chance(0.5), draw.between(2, 4));
    let (keys, attempts) =
        if keys && (replicated || coordinators == 1) { ("Some(())", attempts) } else { ("None", 1) };
    let (count, rate) = (draw.between(2, 6), draw.between(2, 8));
    Parts {
        model: format!(
            "Transactions(protocol: {protocol}, replicated: {replicated}, timeout: \"500ms\", repeat: \"50ms\", \
             refusals: \"{refusals}\", failing_compensations: \"{failing}\", keys: {keys})"
        ),
        nodes: coordinators + 3,
        clock: "drift_ppm: 200, offset: \"50ms\"".into(),
        clients: format!(
            "(count: {count}, load: Open(rate: \"{rate}/s\"), mix: (operations: [(Append, 1)], keys: 20), routing: Sticky, \
             retry: (timeout: \"600ms\", attempts: {attempts}, backoff: Fixed(\"20ms\")), stop: Some(\"6s\")), \
             (count: 3, load: Open(rate: \"5/s\"), mix: (operations: [(Read, 1)], keys: 3), \
             retry: (timeout: \"1s\", attempts: 3), start: \"11s\")"
        ),
        settle: "6s",
        checks: "Effects(after: \"2s\"), Invariants, Live(\"99%\")",
        drift_ppm_max: None,
    }
}

fn clients(draw: &mut Draw, mix: &str, routing: &str, keys: u64) -> String {
    let (count, rate, attempts) = (draw.between(2, 8), draw.between(5, 20), draw.between(1, 4));
    // Writers stop early so that replicas can converge; readers continue to the end.
    let reads = format!(
        "(count: 3, load: Open(rate: \"10/s\"), mix: (operations: [(Read, 1)], keys: {keys}), routing: {routing}, retry: (timeout: \"500ms\", attempts: 3))"
    );
    format!(
        "(count: {count}, load: Open(rate: \"{rate}/s\"), mix: (operations: {mix}, keys: {keys}), routing: {routing}, \
         retry: (timeout: \"400ms\", attempts: {attempts}, backoff: Fixed(\"20ms\")), stop: Some(\"6s\")), {reads}"
    )
}
