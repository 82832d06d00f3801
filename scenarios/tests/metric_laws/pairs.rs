//! Pairs of small systems, of which one finishes what some metrics measure and the other never does.

/// A system that finishes, the settings with which it never does, and the declared names of the metrics that show it.
pub struct Pair {
    pub scenario: &'static str,
    pub stuck: &'static [&'static str],
    pub metrics: &'static str,
}

pub const RAFT: &str = r#"(about: "a law", model: Raft(), cluster: (nodes: 3), network: (link: (latency: "1ms")),
    clients: [(count: 2, load: Open(rate: "10/s"), workload: (operations: [(Write, 1)], keys: 3),
        retry: (timeout: "250ms", attempts: 3), start: "1s")],
    faults: [(when: At("2s"), target: Role("leader"), fault: Crash(KeepAll), duration: "2s")],
    run: (duration: "8s"), checks: [])"#;

pub const RUMOR: &str = r#"(about: "a law", cluster: (nodes: 40), network: (link: (latency: "1ms")),
    model: Rumor(exchange: Push, schedule: Cycles("1s"), feedback: Blind, stop_rule: Counter(k: 12, resets: false)),
    run: (duration: "30s"), checks: [])"#;

pub const SWIM: &str = r#"(about: "a law", cluster: (nodes: 8), network: (link: (latency: "1ms")),
    model: Swim(period: "1s", timeout: "300ms", indirect: 3, period_offset: Together, probe_order: Random,
        suspicion: "3s", transmissions: 4, piggyback: 6),
    faults: [(when: At("2020ms"), target: Nodes(["n7"]), fault: Crash(LoseUnsynced))],
    run: (duration: "30s"), checks: [])"#;

/// A set with two replicas, which clients fill for a second and read until the end.
pub const SET: &str = r#"(about: "a law", model: Crdt(kind: OrSet, mode: Deltas, interval: "50ms"), cluster: (nodes: 2),
    network: (link: (latency: "1ms")),
    clients: [
        (count: 2, load: Open(rate: "10/s"), workload: (operations: [(Insert, 1)], keys: 1), routing: Local, stop: "1s"),
        (count: 2, load: Open(rate: "20/s"), workload: (operations: [(Read, 1)], keys: 1), routing: Local)],
    run: (duration: "4s"), checks: [ReplicasConverge("1s")])"#;

pub const PAIRS: &[Pair] = &[
    Pair {
        scenario: RAFT,
        stuck: &[r#"faults=[(when: At("2s"), target: All, fault: Crash(KeepAll))]"#],
        metrics: "failover_ms_mean, failover_ms_max, leaderless_ms_longest, leaderless_share, outage_ms_longest, \
            outage_client_ms_longest, recovery_time_ms, recover_injection_ms_mean, recover_injection_ms_max, \
            availability, availability_during, throughput_per_s",
    },
    Pair {
        scenario: RAFT,
        stuck: &["network.link.loss=100%"],
        metrics: "leader_first_ms, leader_first_epoch, leaderless_ms_longest, recovery_time_ms",
    },
    Pair {
        scenario: RAFT,
        stuck: &[
            r#"faults=[(when: At("2s"), target: One, fault: Pause, duration: "1s")]"#,
            "network.link.loss=100%",
        ],
        metrics: "recover_heal_ms, recover_sustained_ms, availability_after",
    },
    Pair {
        scenario: r#"(about: "a law", cluster: (nodes: 2), network: (link: (latency: "1ms")),
            model: Service(users: (calls: [(to: "app"), (to: "app", route: "write")]),
                services: {"app": (workers: 1, steps: [Work("1ms")], routes: {"write": [Work("1ms")]})}),
            clients: [(count: 2, load: Open(rate: "50/s"), routing: Node(0), retry: (timeout: "1h", attempts: 1),
                workload: (operations: [(Invoke(0), 1), (Invoke(1), 1)], keys: 1))],
            faults: [(when: At("2s"), target: All, fault: Delay("1ms"), duration: "1s")],
            run: (duration: "4s", quiet_period: "1s"), checks: [])"#,
        stuck: &[
            r#"model.Service.services.app.steps=[Work("200ms")]"#,
            r#"model.Service.services.app.routes={"write": [Work("200ms")]}"#,
        ],
        metrics: "latency_ms_mean, latency_ms_p50, latency_ms_p90, latency_ms_p99, latency_ms_p999, latency_ms_max, \
            latency_<kind>_ms_p50, latency_<kind>_ms_p99, latency_<kind>_ms_p999, latency_<client>_ms_p50, \
            latency_ms_mean_before, latency_<kind>_ms_p99_before, latency_ms_p50_before, latency_ms_p50_during, \
            latency_ms_p50_after, latency_ms_p99_before, latency_ms_p99_during, latency_ms_p99_after, \
            latency_of_<entry point>_p50, latency_of_<entry point>_p99, availability_of_<entry point>, \
            availability_before, availability_calm, job_ms_p50, job_ms_p99, job_ms_max, jobs_undone_share",
    },
    Pair {
        scenario: r#"(about: "a law", model: TaskQueue(workers: 1, work: "1ms"), cluster: (nodes: 3),
            network: (link: (latency: "1ms")),
            clients: [(count: 1, load: Open(rate: "30/s"), workload: (operations: [(Enqueue, 1)], keys: 1),
                retry: (timeout: "1s", attempts: 5), start: "1s")],
            run: (duration: "6s"), checks: [])"#,
        stuck: &["model.TaskQueue.work=1s"],
        metrics: "task_ms_p50, task_ms_p99, task_ms_max, tasks_done, worker_tasks_per_s, queue_depth_mean, \
            queue_depth_max, queue_age_ms_max, backlog",
    },
    Pair {
        scenario: r#"(about: "a law", cluster: (nodes: 6), network: (link: (latency: "1ms")),
            model: PartitionedLog(groups: [(name: "billing", work: "1ms", offset_reset: Earliest)]),
            clients: [(count: 1, load: Open(rate: "30/s"), workload: (operations: [(Append, 1)], keys: 1),
                retry: (timeout: "1s", attempts: 5), start: "4s")],
            run: (duration: "9s"), checks: [])"#,
        stuck: &["model.PartitionedLog.groups[0].work=1s"],
        metrics: "done_ms_<group>_p50, done_ms_<group>_p99, done_ms_<group>_max, lag_<group>_mean, lag_<group>_max, \
            queue_age_ms_<group>_max, unhandled_<group>",
    },
    Pair {
        scenario: RUMOR,
        stuck: &["network.link.loss=99%"],
        metrics: "residue, rounds_mean, rounds_last, delay_ms_mean, delay_ms_p99, delay_ms_last",
    },
    Pair {
        scenario: r#"(about: "a law", cluster: (nodes: 6), network: (link: (latency: "1ms")),
            model: AntiEntropy(interval: "200ms", exchange: PushPull, compare: Merkle(depth: 2), write_interval: "1s",
                writers: 2, entry_size: "200B"),
            faults: [(when: At("1s"), fault: Partition(shape: Halves), duration: "1s")],
            run: (duration: "4s", recovery: "4s"), checks: [])"#,
        stuck: &["network.link.loss=100%"],
        metrics: "coverage, coverage_min, reliability, reliability_min, update_ms_mean, update_ms_last, \
            converged_after_heal_ms",
    },
    Pair {
        scenario: r#"(about: "a law", cluster: (nodes: 10), network: (link: (latency: "1ms")),
            model: Plumtree(tree: (active: 4, passive: 8, walk_active: 3, walk_passive: 2, shuffle_interval: "5s",
                    shuffle_size: (2, 2), join_gap: "20ms", keepalive: "500ms", detector: Timeout("2s"),
                    graft_timeout: "300ms", graft_retry_timeout: "200ms"),
                origins: 1, interval: "1s", from: "2s", until: "5s", payload: "1KB"),
            run: (duration: "8s"), checks: [])"#,
        stuck: &[r#"faults=[(when: At("1s"), fault: Partition(shape: Halves))]"#],
        metrics: "last_hop_mean, last_hop_max",
    },
    Pair {
        scenario: r#"(about: "a law", model: PushSum(round: "1s", values: Index, tolerance: 0.01), cluster: (nodes: 8),
            network: (link: (latency: "1ms")), run: (duration: "40s"), checks: [])"#,
        stuck: &["network.link.loss=100%"],
        metrics: "settled_ms_last, settled_share, average_error, average_error_max",
    },
    Pair { scenario: SWIM, stuck: &["model.Swim.suspicion=1h"], metrics: "detection_ms, disseminated" },
    Pair {
        scenario: SWIM,
        stuck: &[r#"faults=[(when: At("2020ms"), target: Nodes(["n7"]), fault: Crash(LoseUnsynced)),
            (when: At("2020ms"), target: Nodes(["n0", "n1", "n2"]), fault: Pause)]"#],
        metrics: "dissemination_ms, last_suspicion_ms",
    },
    Pair {
        scenario: SWIM,
        stuck: &["model.Swim.period=1h"],
        metrics: "first_probe_ms, first_suspicion_ms, last_suspicion_ms, detection_ms",
    },
    Pair {
        scenario: r#"(about: "a law", model: Detectors(interval: "1s", detector: Timeout("1500ms")), cluster: (nodes: 3),
            network: (link: (latency: "1ms")), faults: [(when: At("3s"), target: One, fault: Pause, duration: "3s")],
            run: (duration: "20s"), checks: [])"#,
        stuck: &["faults[0].duration=1h"],
        metrics: "mistake_duration_ms",
    },
    Pair {
        scenario: SET,
        stuck: &["model.Crdt.interval=1h"],
        metrics: "converged_ms, agreed_ms, stable_latency_ms_p50, stable_latency_ms_p95, stable_latency_ms_p99, \
            stable_latency_ms_max",
    },
    Pair {
        scenario: r#"(about: "a law", cluster: (nodes: 3), network: (link: (latency: "1ms")),
            model: Quorum(n: 3, r: All, w: One, reads: Plain, persistence: Memory, probe: Anyone),
            clients: [(count: 1, load: Open(rate: "20/s"), workload: (operations: [(Write, 1)], keys: 100),
                routing: Node(0), stop: "2s")],
            run: (duration: "3s"), checks: [])"#,
        stuck: &[r#"faults=[(when: At("0s"), target: Nodes(["n2"]), fault: Crash(KeepAll))]"#],
        metrics: "visibility_ms_p50, visibility_ms_p99, visibility_ms_p999",
    },
];
