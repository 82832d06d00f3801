//! Draws a service's capacity and its Kubernetes settings. Rollouts and drains begin in the fault phase.

use super::{DURATION_S, Graph};

/// Time in which a process that its liveness probe has killed twice is back, and the graph has recovered.
const RECOVERY_AFTER_BACKOFF_S: u64 = 18;

impl Graph<'_> {
    pub(super) fn capacity(&mut self) -> String {
        let workers = self.choose(&["8", "32"], &["1", "2"]);
        let (threads, abandoned) =
            (self.draw.one(&["Held", "Released"]), self.draw.one(&["Continue", "DropQueued", "Abort"]));
        let queue = self.draw.one(&[
            "Fifo",
            "Fifo",
            "Lifo",
            "Priority",
            "CoDel(target: \"200ms\", interval: \"500ms\")",
        ]);
        let mut settings =
            format!("workers: {workers}, threads: {threads}, abandoned: {abandoned}, queue: {queue}, ");
        settings += &self.maybe(0.3, "cores: (count: 2)");
        settings += &self.maybe(0.2, "queue_capacity: 50");
        settings += &self.maybe(0.1, "pauses: (interval: Exponential(mean: \"2s\"), duration: \"20ms\")");
        settings += &self.risk(0.1, "dedup: (ttl: \"1s\", capacity: 10)");
        settings += &self.risk(0.1, "shed: [Depth(1)]");
        settings + &self.risk(0.1, "poison: 3")
    }

    /// Draws the number of instances and how they are managed. A rollout may deploy `next_version` as the route `main`.
    pub(super) fn platform(&mut self, name: &str, next_version: &str) -> String {
        let instances = self.draw.between(1, 3);
        let mut settings = format!("instances: {instances}, ");
        if self.draw.chance(0.4) {
            return settings;
        }
        let probes = self.probes();
        // Without a readiness probe, a pod gets calls before its port is open.
        let start = if probes.contains("readiness") || self.dares(0.5) { "300ms" } else { "0" };
        let grace = self.choose(&["3s"], &["0", "100ms"]);
        settings += &format!(
            "lifecycle: (start: \"{start}\", pre_stop: \"300ms\", termination_grace_period: \"{grace}\"), "
        );
        settings += &probes;
        settings += &self.limits();
        if self.draw.chance(0.4) {
            settings += &self.autoscale(instances);
        }
        if self.draw.chance(0.4) {
            settings += &self.rollout(next_version);
        }
        if self.draw.chance(0.25) {
            let (at, instance) = (self.draw.between(100, 3_500), self.draw.between(0, instances - 1));
            settings += &format!("drains: [(\"{at}ms\", [{instance}])], ");
            settings += &self.maybe(0.5, "disruption_budget: MaxUnavailable(1)");
        }
        if self.duration_s > DURATION_S {
            let spare = self.risk(0.3, "spare: 0");
            settings += &format!("machines: ({spare}grace_period: \"10s\", toleration: \"1s\"), ");
            self.replaceable.push(name.into());
        }
        settings
    }

    fn probes(&mut self) -> String {
        let mut settings = String::new();
        // In a longer fault phase, the backoff of restarts could outlast the run.
        let may_restart = self.duration_s == DURATION_S || self.is_reckless;
        for (probe, share) in [("readiness", 0.6), ("liveness", 0.2), ("startup", 0.1)] {
            if (probe == "readiness" || may_restart) && self.draw.chance(share) {
                let check = self
                    .choose(&["TcpSocket", "OwnThread", "Worker"], &["Route(\"main\")", "Route(\"flaky\")"]);
                settings += &format!("{probe}: (check: {check}, period: \"600ms\", timeout: \"300ms\"), ");
                if probe != "readiness" && !self.is_reckless {
                    self.recovery_s = RECOVERY_AFTER_BACKOFF_S;
                }
            }
        }
        settings + &self.risk(0.2, "init: \"main\"")
    }

    fn limits(&mut self) -> String {
        let mut settings = self.maybe(0.3, "requests: (cpu: 0.05)")
            + &self.maybe(0.3, "warm_up: (duration: \"1s\", slowdown: 5)");
        if self.draw.chance(0.3) {
            let (cpu, memory) = (self.choose(&["0.5", "1"], &["0.05"]), self.choose(&["1GiB"], &["104MiB"]));
            settings += &format!(
                "limits: (cpu: {cpu}, memory: \"{memory}\"), memory: (base: \"100MiB\", per_request: \"1MiB\", leak: \"10KiB\"), "
            );
        }
        settings
    }

    /// Draws an autoscaler whose low targets make it act under little load.
    fn autoscale(&mut self, instances: u64) -> String {
        let level = self.draw.one(&["Cpu(\"1%\")", "Workers(\"2%\")", "Requests(\"4/s\")", "Queue(1)"]);
        let (min, max) = (self.draw.between(1, instances), instances + self.draw.between(0, 2));
        format!(
            "autoscale: (min: {min}, max: {max}, start: \"200ms\", rule: Target([{level}]), every: \"500ms\", \
             reports: \"500ms\", down: (window: \"{}\")), ",
            self.draw.one(&["0", "2s"])
        )
    }

    fn rollout(&mut self, next_version: &str) -> String {
        let strategy = self.draw.one(&[
            "Rolling()",
            "Rolling(max_surge: 0, max_unavailable: 1)",
            "Recreate",
            "BlueGreen(scale_down_delay: \"500ms\")",
            "Canary(steps: [(\"50%\", \"500ms\")])",
        ]);
        let mut settings = self.maybe(0.5, &format!("version: (routes: {{\"main\": [{next_version}]}})"));
        settings += &self.risk(0.3, "every: \"2s\"");
        settings += &self.risk(
            0.3,
            "rollback: (share: \"90%\", interval: \"500ms\", requests: 2, progress_deadline: \"2s\")",
        );
        format!("rollout: ({settings}from: \"{}ms\", strategy: {strategy}), ", self.draw.between(100, 3_000))
    }

    /// Lets the autoscalers of consumers also follow the lag. The subscriptions are drawn after their services.
    pub(super) fn scale_on_lag(&mut self) {
        for service in &mut self.services {
            let is_consumer = self
                .topics
                .iter()
                .any(|topic| topic.contains(&format!("deliver: (to: \"{}\"", service.name)));
            if is_consumer && self.draw.chance(0.7) {
                service.settings = service.settings.replace("Target([", "Target([Lag(2), ");
            }
        }
    }
}
