//! Tests of randomly nested steps: every resource is released, and the reported deadlocks are the real ones.

use scenarios::runner::Outcome;
use sim_core::Rng;

use super::held::deadlock;
use super::simulate;

const SEEDS: u64 = 40;
const RESOURCES: [&str; 4] = ["p", "q", "a", "b"];

struct Generator {
    rng: Rng,
    /// Whether steps may fail, and take resources only in one order. Otherwise they never fail, and may deadlock.
    is_ordered: bool,
}

impl Generator {
    fn one_of(&mut self, texts: &[&'static str]) -> &'static str {
        texts[self.rng.below(texts.len() as u64) as usize]
    }

    fn app(&mut self) -> String {
        let timeouts: &[&str] =
            if self.is_ordered { &["", r#"timeout: "30ms","#, "queue_capacity: 1,"] } else { &[""] };
        let mut resource = || {
            let (order, scope) =
                (self.one_of(&["Fifo", "Lifo", "Priority"]), self.one_of(&["Instance", "Service"]));
            format!("order: {order}, scope: {scope}, {}", self.one_of(timeouts))
        };
        let [p, q, a, b] = [(); 4].map(|()| resource());
        let app = format!(
            r#"instances: 2, workers: {}, threads: {}, on_cancel: {}, {}
            pools: {{"p": (size: 1, {p}), "q": (size: 3, {q})}}, locks: {{"a": ({a}), "b": (per_key: true, {b})}},
            steps: [{}]"#,
            self.one_of(&["1", "2", "8"]),
            self.one_of(&["Held", "Released"]),
            self.one_of(&["Continue", "DropQueued", "Abort"]),
            self.one_of(&[
                "",
                "cores: (count: 1),",
                "lifecycle: (),",
                r#"pauses: (interval: "300ms", duration: "30ms"),"#
            ]),
            self.steps(4, 0),
        );
        // A kubelet has its own backoff.
        if app.contains("lifecycle") { app.replace(r#"restart_after: "50ms""#, "") } else { app }
    }

    /// Returns steps that are nested up to `depth`. If ordered, they take only the resources from index `free` on.
    fn steps(&mut self, depth: u32, free: usize) -> String {
        (0..=self.rng.below(2)).map(|_| self.step(depth, free)).collect::<Vec<_>>().join(", ")
    }

    fn step(&mut self, depth: u32, free: usize) -> String {
        let Some(depth) = depth.checked_sub(1) else {
            let leaves = [
                r#"Work("2ms")"#,
                r#"Wait("5ms")"#,
                r#"Call((to: "db", policies: [Timeout("200ms")]))"#,
                r#"Fail("20%")"#,
                r#"Maybe("1%", [Crash(restart_after: "50ms")])"#,
            ];
            return self.one_of(&leaves[..if self.is_ordered { 5 } else { 3 }]).into();
        };
        let (kind, index) = (self.rng.below(11), free + self.rng.below(2) as usize);
        if kind < 4 && index < RESOURCES.len() {
            let inner = if self.is_ordered { index + 1 } else { self.rng.below(3) as usize };
            let (name, mode, steps) =
                (RESOURCES[index], self.one_of(&["Shared", "Exclusive"]), self.steps(depth, inner));
            return match index {
                0 | 1 => format!(r#"Hold(pool: "{name}", steps: [{steps}])"#),
                _ => format!(r#"Lock(name: "{name}", mode: {mode}, steps: [{steps}])"#),
            };
        }
        let (a, b) = (self.steps(depth, free), self.step(depth, free));
        match kind {
            4 | 5 => format!("Parallel([[{a}], [{b}]])"),
            6 => format!("Repeat(times: Uniform(min: 0, max: 2), steps: [{a}])"),
            7 => format!(r#"Saga([(steps: [{b}], compensate: [{a}], retry_delay: "5ms"), (steps: [{b}])])"#),
            8 => format!(r#"Cached(cache: (capacity: 1), coalesce: true, on_miss: [{a}])"#),
            9 => format!("Async([{b}])"),
            _ => format!("OneOf([(1, [{a}]), (1, [{b}])])"),
        }
    }
}

/// Returns whether any resource or worker of `app` was in use in the run's last window.
fn is_stuck(outcome: &Outcome) -> bool {
    let names = RESOURCES.iter().flat_map(|name| [format!("held {name}"), format!("waiting {name}")]);
    names.chain(["utilisation %".into(), "queue".into()]).any(|name| {
        let windows = &outcome.record.measures[&name];
        let last = windows.iter().map(|window| window.at).max();
        windows.iter().any(|window| Some(window.at) == last && window.value > 0)
    })
}

const LOAD: &str = r#""app": (rate: "15/s", keys: 3)"#;

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn every_hold_ends_under_cancellations_and_faults() {
    let users = r#"model.Service.users=(calls: [(to: "app", policies: [Deadline(margin: "0s"), Timeout("60ms")], propagate_cancel: true)])"#;
    for seed in 0..SEEDS {
        let mut generator = Generator { rng: Rng::from_key(seed), is_ordered: true };
        let (app, fault) = (
            generator.app(),
            generator.one_of(&[
                "Crash(KeepAll)",
                "Crash(LoseUnsynced)",
                "Pause",
                "Partition(shape: Isolate)",
                "Slow(factor: 9.0)",
            ]),
        );
        let faults = format!(
            r#"faults=[(when: At("700ms"), target: Nodes(["app0"]), fault: {fault}, duration: "300ms")]"#
        );
        let outcome = simulate(&app, LOAD, &[users, &faults, "run.drain=60s"]);
        assert!(!is_stuck(&outcome), "seed {seed}, {fault}: {app}");
        assert_eq!(deadlock(&outcome), None, "seed {seed}: {app}");
        let ids: std::collections::BTreeSet<_> =
            outcome.record.spans.iter().map(|span| (span.trace, span.span)).collect();
        assert_eq!(ids.len(), outcome.record.spans.len(), "seed {seed}: span ids are unique");
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn a_deadlock_is_reported_exactly_if_requests_never_end() {
    let mut deadlocks = 0;
    for seed in 0..SEEDS {
        let app = Generator { rng: Rng::from_key(seed), is_ordered: false }.app();
        let outcome = simulate(&app, LOAD, &["run.drain=60s"]);
        assert_eq!(deadlock(&outcome).is_some(), is_stuck(&outcome), "seed {seed}: {app}");
        deadlocks += u64::from(is_stuck(&outcome));
    }
    assert!((SEEDS / 10..SEEDS * 4 / 5).contains(&deadlocks), "{deadlocks} deadlocks");
}
