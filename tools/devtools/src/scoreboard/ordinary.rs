//! The ordinary scenario of each model in the museum, and the settings that switch each bug on in it.
//!
//! An ordinary scenario has a plain load and no faults, and was built for no bug. A bug's settings are the mistake itself
//! and the feature that it is in: no timing, and no fault.

use scenarios::format::validated::ValidScenario;
use scenarios::resolve::load;

/// Where an ordinary scenario is.
enum Source {
    Library(&'static str),
    Text(&'static str),
}

/// The ordinary scenarios, by model.
const SCENARIOS: [(&str, Source); 12] = [
    ("Raft", Source::Library("raft/healthy")),
    ("Paxos", Source::Library("paxos/stable-leader")),
    ("Quorum", Source::Library("quorum/strict")),
    ("LockService", Source::Text(include_str!("ordinary/lock.ron"))),
    ("PartitionedLog", Source::Text(include_str!("ordinary/log.ron"))),
    ("Patroni", Source::Text(include_str!("ordinary/patroni.ron"))),
    ("TaskQueue", Source::Text(include_str!("ordinary/queue.ron"))),
    ("RabbitMq", Source::Text(include_str!("ordinary/rabbitmq.ron"))),
    ("Replication", Source::Text(include_str!("ordinary/replication.ron"))),
    ("Sentinel", Source::Text(include_str!("ordinary/sentinel.ron"))),
    ("Swim", Source::Text(include_str!("ordinary/swim.ron"))),
    ("Transactions", Source::Text(include_str!("ordinary/transactions.ron"))),
];

/// Each Raft server changes the membership as soon as it becomes leader. Random faults change no membership.
pub const EAGER_CHANGES: &str = "model.Raft.admin=[(at:1s,do:AddServer(4),by:0),(at:1s,do:RemoveServer(0),by:1),\
                                 (at:1s,do:RemoveServer(1),by:2),(at:1s,do:RemoveServer(2),by:3)]";

/// The `--set` lines that switch on each bug that breaks a safety check.
const BUGS: &[(&str, &[&str])] = &[
    ("lock/paused-client", &["model.fencing=false", "model.purpose=EachOperation"]),
    ("lock/put-without-compare", &["model.compare_and_set=false", "model.fencing=false"]),
    ("log/committed-before-work", &["model.groups[0].commit=BeforeWork"]),
    ("log/min-isr", &["model.min_insync_replicas=1", "model.flush=false"]),
    ("log/rebalance-storm", &["model.groups[0].max_poll_interval=10s", "model.groups[0].work=50ms"]),
    ("log/retries-out-of-order", &["model.idempotence=false", "checks[0].pipelined=true"]),
    ("log/truncation-before-epochs", &["model.truncation=HighWatermark"]),
    ("log/unclean-election", &["model.unclean_leader_election=true"]),
    ("paxos/kept-promise", &["model.bug=KeepsPromise"]),
    ("product/patroni-stale-primary", &["model.stale_primary_check=false"]),
    ("product/rabbitmq", &["model.x_queue_type=Classic"]),
    ("product/sentinel", &["model.appendonly=false"]),
    ("queue/lost-with-worker", &["model.acknowledge=Automatic"]),
    ("queue/mirrored-loses", &["model.queue=Classic()"]),
    ("queue/unconfirmed", &["model.confirms=false"]),
    (
        "queue/visibility-timeout",
        &[
            "model.visibility_timeout=1s",
            "model.work=Mixture([(98,10ms),(2,2s)])",
            "checks[0].may_repeat=false",
        ],
    ),
    (
        "quorum/joined-without-data",
        &[
            "model.stream_before_serving=false",
            "model.members=3",
            "model.admin=[(at:2s,do:Join(3)),(at:2s,do:Join(4))]",
        ],
    ),
    // The scenario has last-write-wins and read repair already. These two bugs are to expect more of them.
    ("quorum/lost-updates", &["checks+=NoLostUpdates(1s)"]),
    ("quorum/read-repair-race", &["checks+=Linearizable"]),
    ("quorum/lww-skew-loses-writes", &["cluster.clock.offset=200ms"]),
    (
        "quorum/tombstone-resurrection",
        &["model.tombstone_ttl=1s", "clients[0].workload.operations+=(Delete,0.2)"],
    ),
    ("raft/acknowledged-before-sync", &["model.persistence=Unsynced", "cluster.nodes=1"]),
    ("raft/applied-twice", &["model.sessions=false"]),
    ("raft/early-change", &["model.bug=ChangesEarly", "model.voters=4", EAGER_CHANGES]),
    ("raft/early-read-index", &["model.bug=ReadsEarly", "model.reads=ReadIndex"]),
    ("raft/figure-8-bug", &["model.bug=CommitsOldTerms"]),
    ("raft/forgotten-vote", &["model.bug=ForgetsVotes"]),
    ("raft/late-heartbeat", &["model.bug=CutsOnHeartbeat"]),
    ("raft/lazy-sync", &["model.persistence=Unsynced"]),
    (
        "raft/lease-kept-in-transfer",
        &[
            "model.bug=KeepsLease",
            "model.reads=Lease(drift_ppm:100)",
            "model.admin=[(at:3s,do:Transfer(None))]",
        ],
    ),
    ("raft/local-reads", &["model.reads=LeaderLocal"]),
    ("raft/outdated-candidate", &["model.bug=IgnoresLogs"]),
    ("raft/repeated-append", &["model.bug=CutsAlways"]),
    ("raft/small-quorums", &["model.bug=SmallQuorums", "model.quorums=(election:2,commit:2)"]),
    (
        "raft/stale-membership",
        &["model.bug=KeepsMembership", "model.snapshots=(every_entries:50)", "model.voters=4", EAGER_CHANGES],
    ),
    ("raft/torn-log-unchecked", &["model.checksums=false"]),
    ("raft/unchecked-commit", &["model.bug=CommitsUnchecked"]),
    ("raft/write-concern-one", &["model.bug=SmallQuorums", "model.quorums=(election:3,commit:1)"]),
    ("replication/after-commit", &["model.commit=SemiSynchronous(wait_point:AfterCommit)"]),
    // Without fencing, reads are stale with the fix too.
    (
        "replication/failover-by-votes",
        &["model.commit=Asynchronous", "model.sentinels=3", "model.fencing=None", "checks=[Durable(1s)]"],
    ),
    ("replication/failover-loses-writes", &["model.commit=Asynchronous"]),
    ("replication/replica-lag", &["model.reads=Any", "checks=[ReadYourWrites]"]),
    ("replication/split-brain-without-fencing", &["model.fencing=None"]),
    ("swim/mass-restart", &["model.sync=None"]),
    ("tx/dual-write", &["model.protocol=Events(publish:DualWrite)"]),
    ("tx/key-stored-before-work", &["model.keys=(stored:BeforeWork)", "model.protocol=Saga"]),
];

/// Returns the ordinary scenario of the museum scenario's model, with its bug switched on.
pub fn with_bug(museum: &ValidScenario) -> ValidScenario {
    let name = &museum.name;
    let (_, settings) =
        BUGS.iter().find(|(bug, _)| bug == name).unwrap_or_else(|| panic!("add {name} to `BUGS`"));
    scenario(museum.scenario.model.name(), settings)
}

/// Returns the ordinary scenario of a model, with these `--set` lines.
pub fn scenario(model: &str, settings: &[&str]) -> ValidScenario {
    let set: Vec<String> = settings.iter().map(ToString::to_string).collect();
    let loaded = match SCENARIOS.iter().find(|(of, _)| *of == model) {
        Some((_, Source::Library(name))) => load(name, &set),
        Some((_, Source::Text(text))) => ValidScenario::parse(model, text, &set),
        None => panic!("add {model} to `SCENARIOS`"),
    };
    let mut loaded = loaded.unwrap_or_else(|reason| panic!("{reason}"));
    loaded.scenario.faults.clear();
    loaded
}
