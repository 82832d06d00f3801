//! Draws the databases and the topics, with timeouts that are short enough for a run of a few seconds.

use super::{Graph, pick};

impl Graph<'_> {
    pub(super) fn add_stores(&mut self) {
        let count = [0, 1, 1, 1, 1, 2][self.draw.between(0, 5) as usize];
        for index in 0..count {
            let name = format!("db{index}");
            let (nodes, model, role) = self.database();
            let mut locks = String::new();
            if index == 0 && !model.starts_with("Quorum") && self.draw.chance(0.6) {
                let terms = self.maybe(0.5, "refresh: \"150ms\"") + &self.maybe(0.3, "min_hold: \"100ms\"");
                let terms = terms + &self.risk(0.5, "fencing: false");
                locks = format!(
                    "\"sweep\": ({terms}ttl: \"500ms\"), \"relay\": ({terms}ttl: \"500ms\"), \
                     \"row\": ({terms}ttl: \"500ms\", per_key: true)"
                );
                self.has_leases = true;
            }
            self.stores.push(format!("\"{name}\": (nodes: {nodes}, model: {model}, locks: {{{locks}}})"));
            self.roles.extend(role.map(|role| format!("{name}/{role}")));
            self.mortal.push(name.clone());
            self.databases.push(name);
        }
    }

    /// Returns a database's number of nodes, its model, and its most important role.
    fn database(&mut self) -> (u64, String, Option<&'static str>) {
        match self.draw.between(0, 10) {
            0 | 1 => (
                3,
                format!("Raft(reads: {})", self.draw.one(&["Log", "ReadIndex", "Follower"])),
                Some("leader"),
            ),
            2 | 3 => {
                let commit = self.choose(&["Synchronous(replicas: 1)"], &["Asynchronous"]);
                let reads = self.draw.one(&["Primary", "ByPosition"]);
                let timing = "ttl: \"900ms\", loop_wait: \"200ms\", retry_timeout: \"300ms\", safety_margin: \"200ms\"";
                (
                    self.draw.between(3, 4),
                    format!("Replication(commit: {commit}, reads: {reads}, {timing})"),
                    Some("primary"),
                )
            }
            4 => (3, "Paxos()".into(), Some("leader")),
            5 => (3, format!("Zab(reads: {})", self.choose(&["Log"], &["Local"])), Some("leader")),
            6 => {
                let model = "Chain(length: 2, heartbeat: \"100ms\", timeout: \"900ms\", margin: \"200ms\")";
                (4, model.into(), Some(self.draw.one(&["head", "tail"])))
            }
            7 => {
                let quorums = self.choose(
                    &["r: Quorum, w: Quorum, versions: Numbered, reads: WriteBack"],
                    &["r: One, w: One"],
                );
                (3, format!("Quorum(n: 3, {quorums})"), None)
            }
            // The other presets read stale values, lose writes, or fail over more slowly than a run lasts.
            8 if self.dares(0.8) => {
                match self.draw.one(&["ZooKeeper(tickTime: 100)", "Patroni()", "Sentinel()"]) {
                    model @ "ZooKeeper(tickTime: 100)" => (3, model.into(), Some("leader")),
                    model => (2, model.into(), Some("primary")),
                }
            }
            8 => (3, "Etcd(heartbeat_interval: 30, election_timeout: 300)".into(), Some("leader")),
            _ => (1, format!("Solo(durable: {})", !self.dares(0.4)), None),
        }
    }

    /// Adds the topic `events`, whose consumers have no effects, and possibly a topic for its dead letters.
    pub(super) fn add_events(&mut self) {
        let mut subscriptions = Vec::new();
        for _ in 0..self.draw.between(1, 2) {
            let service = self.consumer();
            subscriptions.push(if self.draw.chance(0.3) {
                let mut terms = format!("attempts: {}, ", self.draw.between(1, 3));
                if self.topics.is_empty() && self.draw.chance(0.6) {
                    let reader = self.consumer();
                    self.add_topic("failed", &[(reader, "pure", String::new())]);
                    terms += "dead_letters: (to: \"failed\", policies: [Timeout(\"400ms\")]), ";
                }
                (service, "flaky", terms)
            } else {
                (service, if self.has_sessions { "pure" } else { "main" }, String::new())
            });
        }
        self.add_topic("events", &subscriptions);
        self.outlets.push("events".into());
    }

    /// Returns one of the services so far, other than the first of the graph.
    pub(super) fn consumer(&mut self) -> String {
        let names: Vec<String> =
            self.services.iter().map(|service| service.name.clone()).filter(|name| name != "s0").collect();
        pick(self.draw, &names)
    }

    /// Adds a topic with subscriptions, each given as (service, route, further settings).
    pub(super) fn add_topic(&mut self, name: &str, subscriptions: &[(String, &str, String)]) {
        let (broker, role) = match self.draw.between(0, 5) {
            0 => (self.kafka(subscriptions.len()), Some(self.draw.one(&["leader", "controller"]))),
            1 => (self.log(subscriptions.len()), Some(self.draw.one(&["leader", "controller"]))),
            2 => (self.task_queue(), Some("leader")),
            3 => (self.rabbit(), Some("leader")),
            _ => ("None".into(), None),
        };
        let mut entries = Vec::new();
        for (index, (service, route, terms)) in subscriptions.iter().enumerate() {
            let concurrency = self.draw.between(1, 3);
            let backoff = self
                .draw
                .one(&["Fixed(\"50ms\")", "Exponential(base: \"20ms\", cap: \"300ms\", jitter: Full)"]);
            let timeout = self.choose(&["Timeout(\"1500ms\")"], &["", "Timeout(\"10ms\")"]);
            let blocking = self.maybe(0.2, "blocking_retries: true");
            entries.push(format!(
                "(name: \"sub{index}\", deliver: (to: \"{service}\", route: \"{route}\", policies: [{timeout}]), \
                 {terms}{blocking}concurrency: {concurrency}, backoff: {backoff})"
            ));
        }
        self.topics.push(format!("\"{name}\": (broker: {broker}, subscriptions: [{}])", entries.join(", ")));
        self.roles.extend(role.map(|role| format!("{name}/{role}")));
        if role.is_some() || self.is_reckless {
            self.mortal.push(name.into());
        }
    }

    fn kafka(&mut self, groups: usize) -> String {
        let mut group = |index| {
            format!(
                "(group_id: \"sub{index}\", session_timeout_ms: 1500, heartbeat_interval_ms: 400, max_poll_records: 5, \
                 max_poll_interval_ms: {}, enable_auto_commit: {}, auto_commit_interval_ms: 500, group_instance_id: {}, \
                 partition_assignment_strategy: {})",
                self.choose(&["3000"], &["100"]),
                self.draw.chance(0.5),
                self.draw.chance(0.2),
                self.draw.one(&["Range", "CooperativeSticky"])
            )
        };
        let groups: Vec<String> = (0..groups).map(&mut group).collect();
        let safety = self.choose(
            &["min_insync_replicas: 2, flush_messages: 1"],
            &["unclean_leader_election_enable: true"],
        );
        format!(
            "Kafka(num_partitions: {}, replication_factor: 3, {safety}, replica_lag_time_max_ms: 1000, \
             replica_fetch_wait_max_ms: 300, broker_heartbeat_interval_ms: 300, broker_session_timeout_ms: 1000, \
             group_initial_rebalance_delay_ms: 100, request_timeout_ms: 600, delivery_timeout_ms: 1500, \
             retry_backoff_max_ms: 300, metadata_max_age_ms: 2000, groups: [{}])",
            self.draw.between(1, 3),
            groups.join(", ")
        )
    }

    fn log(&mut self, groups: usize) -> String {
        let mut group = |index| {
            format!(
                "(name: \"sub{index}\", session_timeout: \"1500ms\", heartbeat_interval: \"400ms\", max_poll_records: 5, \
                 max_poll_interval: \"{}\", commit: {}, auto_commit_interval: \"500ms\", static_membership: {}, assignor: {})",
                self.choose(&["3s"], &["100ms"]),
                self.draw.one(&["Auto", "AfterWork"]),
                self.draw.chance(0.2),
                self.draw.one(&["Range", "CooperativeSticky"])
            )
        };
        let groups: Vec<String> = (0..groups).map(&mut group).collect();
        format!(
            "PartitionedLog(partitions: {}, min_insync_replicas: 2, flush: {}, request_timeout: \"600ms\", \
             delivery_timeout: \"1500ms\", retry_backoff: \"50ms\", heartbeat: \"300ms\", session_timeout: \"1s\", \
             replica_lag: \"1s\", fetch_wait: \"300ms\", initial_rebalance_delay: \"100ms\", groups: [{}])",
            self.draw.between(1, 3),
            !self.dares(0.4),
            groups.join(", ")
        )
    }

    fn task_queue(&mut self) -> String {
        let risks = self.risk(0.3, "confirms: false");
        let visibility = self.maybe(0.5, "visibility_timeout: \"1s\", extend: true");
        format!(
            "TaskQueue({risks}{visibility}prefetch: {}, session_timeout: \"1s\")",
            self.draw.between(0, 4)
        )
    }

    fn rabbit(&mut self) -> String {
        let safety = self.choose(
            &["x_queue_type: Quorum, confirm_select: true, mandatory: true, resubscribe: true"],
            &[
                "x_queue_type: Classic",
                "ha_mode: All, confirm_select: true",
                "x_queue_type: Quorum, auto_ack: true",
            ],
        );
        format!(
            "RabbitMq({safety}, prefetch_count: {}, net_ticktime: 1, aten_poll_interval: 300, heartbeat: 1, \
             networkRecoveryInterval: 200)",
            self.draw.between(0, 4)
        )
    }
}
