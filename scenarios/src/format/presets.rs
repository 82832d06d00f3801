//! Named presets for well-known fault plans, each written in scenario syntax.
//!
//! `squall list faults` lists them, `squall explain NAME` prints a preset's faults, and `--set faults=NAME` applies a
//! preset to a scenario.

use std::borrow::Cow;

use sim_core::faults::PlannedFault;

use crate::syntax::read_node;
use crate::syntax::write::tree;

/// A named fault plan.
#[derive(Clone, Copy, Debug)]
pub struct Preset {
    /// Name in kebab case, such as `crash-loop`.
    pub name: &'static str,
    /// One-sentence description.
    pub about: &'static str,
    /// The preset's faults, in scenario syntax.
    pub lines: &'static str,
}

const fn preset(name: &'static str, about: &'static str, lines: &'static str) -> Preset {
    Preset { name, about, lines }
}

impl Preset {
    /// Returns the name as scenario files write it: `CrashLoop` for `crash-loop`.
    #[must_use]
    pub fn word(&self) -> String {
        self.name.split('-').map(|part| part[..1].to_uppercase() + &part[1..]).collect()
    }
}

/// All built-in fault presets.
pub const PRESETS: &[Preset] = &[
    preset(
        "clog",
        "messages of one node wait for a second, then arrive all at once",
        r#"(when: At("2s"), fault: Delay(Fixed("1h")), duration: Fixed("1s"))"#,
    ),
    preset(
        "swizzle-clog",
        "nodes are clogged one after another and released in another order, as in FoundationDB's simulation",
        r#"(when: Every(gap: Uniform(min: "100ms", max: "1s")), target: InTurn, fault: Delay(Fixed("1h")), duration: Uniform(min: "100ms", max: "3s"))"#,
    ),
    preset(
        "flapping-link",
        "the first node loses its connection every half second and gets it back",
        r#"(when: Every(gap: Fixed("500ms")), target: Nodes(["n0"]), fault: Partition(shape: Isolate), duration: Fixed("200ms"))"#,
    ),
    preset(
        "isolated-leader",
        "each new leader is cut off from the other nodes",
        r#"(when: On(event: Becomes("leader"), after: "1s", times: 1000), target: Cause, fault: Partition(shape: Isolate), duration: Fixed("2s"))"#,
    ),
    preset(
        "majorities-ring",
        "every node reaches a majority, and no two the same one, as in Jepsen",
        r#"(when: Every(gap: Fixed("5s")), fault: Partition(shape: MajoritiesRing), duration: Fixed("3s"))"#,
    ),
    preset(
        "packets-lost-at-one",
        "one node loses a third of its messages for good, as a faulty network card does",
        r#"(when: At("2s"), fault: Loss("33%"))"#,
    ),
    preset(
        "bursty-loss",
        "all links lose messages in bursts",
        r#"(when: At("1s"), target: All, fault: BurstLoss((to_bad: "1%", to_good: "20%", loss_bad: "80%")))"#,
    ),
    preset(
        "mtu-black-hole",
        "only large messages of one node vanish",
        r#"(when: At("2s"), fault: Mtu("60B"), duration: Fixed("5s"))"#,
    ),
    preset(
        "strobe",
        "the clock of one node jumps back and forth five times a second, as in Jepsen",
        r#"(when: Every(gap: Fixed("200ms")), target: Nodes(["n0"]), fault: ClockForward("300ms"), duration: Fixed("100ms"))"#,
    ),
    preset(
        "frozen-clock",
        "the clock of one node stands still for five seconds",
        r#"(when: At("2s"), fault: ClockDrift(ppm: -1000000), duration: Fixed("5s"))"#,
    ),
    preset(
        "leap-second",
        "all clocks are set back by a second",
        r#"(when: At("3s"), target: All, fault: ClockBack("1s"))"#,
    ),
    preset(
        "leap-smear",
        "a minority of the clocks smears a leap second over a day and runs 11.6 ppm slow; the others do not",
        r#"(when: At("0s"), target: Minority, fault: ClockDrift(ppm: -11.574))"#,
    ),
    preset(
        "ntp-step",
        "NTP corrects one clock by 128 ms at once, the least that it does not slew",
        r#"(when: At("2s"), fault: ClockBack("128ms"))"#,
    ),
    preset(
        "clock-reset",
        "the clock of a restarted machine is a day behind for two seconds, until NTP sets it",
        r#"(when: On(event: Boots, times: 1000, from: "1ms"), target: Cause, fault: ClockBack("24h"), duration: "2s"), (when: Every(gap: Fixed("3s")), fault: Crash(LoseUnsynced), duration: "500ms")"#,
    ),
    preset(
        "ntp-slew",
        "one clock runs 500 ppm slow, the most by which NTP corrects without a step",
        r#"(when: At("1s"), fault: ClockDrift(ppm: -500))"#,
    ),
    preset(
        "crash-loop",
        "a node restarts ten times, each time soon after its boot",
        r#"(when: On(event: Boots, after: "200ms", times: 10, from: "2s"), target: Cause, fault: Restart), (when: At("2s"), fault: Restart)"#,
    ),
    preset(
        "rolling-restart",
        "every two seconds one node restarts while all others run",
        r#"(when: Every(gap: Fixed("2s")), target: InTurn, fault: Crash(KeepAll), duration: Fixed("500ms"), min_running: 2)"#,
    ),
    preset(
        "cascading-crashes",
        "each crash brings down another node, until two are left",
        r#"(when: At("2s"), fault: Crash(KeepAll), duration: Fixed("4s")), (when: On(event: Crashes, after: "300ms", times: 5), fault: Crash(KeepAll), duration: Fixed("4s"), min_running: 2)"#,
    ),
    preset(
        "power-failure",
        "all nodes lose power during their writes, and come back",
        r#"(when: At("3s"), target: All, fault: Crash(Torn), duration: Fixed("1s"))"#,
    ),
    preset(
        "never-returns",
        "one machine is gone until the faults heal",
        r#"(when: At("2s"), fault: Crash(LoseUnsynced))"#,
    ),
    preset(
        "gc-pauses",
        "processes stand still for up to 400 ms, about once a second",
        r#"(when: Randomly(rate: "1/s"), fault: Pause, duration: Uniform(min: "50ms", max: "400ms"))"#,
    ),
    preset(
        "noisy-neighbour",
        "one node works four times as slowly",
        r#"(when: At("2s"), fault: Slow(factor: 4, extra: "200us"), duration: Fixed("5s"))"#,
    ),
    preset(
        "full-disk",
        "no sync of one node succeeds for three seconds",
        r#"(when: At("2s"), fault: SyncFails("100%"), duration: Fixed("3s"))"#,
    ),
    preset(
        "stalled-disk",
        "one disk completes nothing for three seconds, and reports no error",
        r#"(when: At("2s"), fault: SlowDisk(factor: 1000000), duration: "3s")"#,
    ),
    preset(
        "lying-disk",
        "one disk reports writes that are still in its cache, and then loses power",
        r#"(when: At("1s"), target: Nodes(["n0"]), fault: SyncLies("100%"), duration: Fixed("3s")), (when: At("3s"), target: Nodes(["n0"]), fault: Crash(LoseUnsynced), duration: Fixed("500ms"))"#,
    ),
    preset(
        "swarm",
        "each seed enables a random subset of twenty faults and workload changes that a correct system must tolerate",
        r#"(when: Every(gap: Exponential(mean: "2s")), fault: Crash(LoseUnsynced), duration: Uniform(min: "50ms", max: "2s"), probability: "40%"),
  (when: Every(gap: Exponential(mean: "400ms")), fault: Crash(LoseUnsynced), duration: Uniform(min: "10ms", max: "200ms"), probability: "10%"),
  (when: Every(gap: Exponential(mean: "400ms")), fault: Partition(shape: Halves), duration: Uniform(min: "50ms", max: "500ms"), probability: "10%"),
  (when: Every(gap: Exponential(mean: "400ms")), target: All, fault: Delay(Exponential(mean: "5ms")), duration: Uniform(min: "50ms", max: "500ms"), probability: "10%"),
  (when: On(event: Boots, after: "100ms", times: 20), target: Cause, fault: Restart, probability: "20%"),
  (when: Every(gap: Exponential(mean: "3s")), target: All, fault: Crash(Torn), duration: Fixed("300ms"), probability: "20%"),
  (when: Randomly(rate: "1/s"), fault: Pause, duration: Uniform(min: "10ms", max: "1s"), probability: "30%"),
  (when: Every(gap: Exponential(mean: "3s")), fault: Slow(factor: 10, extra: "1ms"), duration: Uniform(min: "100ms", max: "2s"), probability: "20%"),
  (when: Every(gap: Exponential(mean: "2s")), fault: Partition(shape: Halves), duration: Uniform(min: "100ms", max: "3s"), probability: "40%"),
  (when: Every(gap: Exponential(mean: "2s")), fault: Partition(shape: Outbound), duration: Uniform(min: "100ms", max: "3s"), probability: "20%"),
  (when: Every(gap: Exponential(mean: "3s")), fault: Partition(shape: MajoritiesRing), duration: Uniform(min: "500ms", max: "3s"), probability: "20%"),
  (when: Every(gap: Exponential(mean: "2s")), target: All, fault: Loss("10%"), duration: Uniform(min: "500ms", max: "3s"), probability: "30%"),
  (when: Every(gap: Exponential(mean: "2s")), target: All, fault: Duplicate("30%"), duration: Uniform(min: "500ms", max: "3s"), probability: "30%"),
  (when: Every(gap: Exponential(mean: "2s")), fault: Delay(Exponential(mean: "50ms")), duration: Uniform(min: "100ms", max: "3s"), probability: "30%"),
  (when: Every(gap: Exponential(mean: "3s")), fault: ClockForward("500ms"), probability: "20%"),
  (when: Every(gap: Exponential(mean: "3s")), fault: ClockBack("500ms"), probability: "20%"),
  (when: Every(gap: Exponential(mean: "3s")), fault: ClockDrift(ppm: 100000), duration: Uniform(min: "500ms", max: "3s"), probability: "20%"),
  (when: Every(gap: Exponential(mean: "3s")), fault: SyncFails("20%"), duration: Uniform(min: "100ms", max: "1s"), probability: "20%"),
  (when: Every(gap: Exponential(mean: "2s")), target: All, fault: Buggify("20%"), duration: Uniform(min: "500ms", max: "3s"), probability: "30%"),
  (when: Every(gap: Exponential(mean: "3s")), target: Clients, fault: HotKey("90%"), duration: Uniform(min: "500ms", max: "3s"), probability: "30%")"#,
    ),
];

/// Looks up a preset by name.
#[must_use]
pub fn find(name: &str) -> Option<&'static Preset> {
    PRESETS.iter().find(|preset| preset.name == name)
}

/// Returns a preset's faults, given its name as written in scenario files: `CrashLoop` for `crash-loop`.
pub(crate) fn lines(word: &str) -> Option<&'static str> {
    let is_it = |preset: &&Preset| preset.name.replace('-', "") == word.to_lowercase();
    let is_name = word.starts_with(|first: char| first.is_ascii_uppercase());
    PRESETS.iter().find(is_it).filter(|_| is_name).map(|preset| preset.lines)
}

/// Expands a preset name in an override such as `faults=clog` (replace) or `faults+=clog` (append). Returns other
/// overrides unchanged.
pub(crate) fn expanded(line: &str) -> Cow<'_, str> {
    match split_override(line).and_then(|(path, name)| Some((path, find(name)?))) {
        Some((path, preset)) => format!("{path}=[{}]", preset.lines).into(),
        None => line.into(),
    }
}

fn split_override(line: &str) -> Option<(&str, &str)> {
    let (path, name) = line.split_once('=')?;
    matches!(path.trim(), "faults" | "faults+").then(|| (path.trim(), name.trim()))
}

/// Returns whether a fault is a line of a preset.
pub(super) fn has(line: &PlannedFault) -> bool {
    let line = PlannedFault { id: None, ..line.clone() };
    let faults = |preset: &Preset| read_node::<Vec<PlannedFault>>(&tree(&format!("[{}]", preset.lines))?);
    PRESETS.iter().filter_map(faults).any(|faults| faults.contains(&line))
}

#[cfg(test)]
mod tests {
    use super::PRESETS;
    use crate::resolve::load;
    use crate::runner::{RunOptions, run};

    #[test]
    fn a_plan_stands_alone_or_beside_the_scenarios_own() {
        let lines =
            |set: &str| load("raft/leader-crash", &[set.into()]).expect("a plan").scenario.faults.len();
        let original = load("raft/leader-crash", &[]).expect("a scenario").scenario.faults.len();
        assert_eq!((lines("faults=[Swarm()]"), lines("faults=[CrashLoop, Swarm()]")), (20, 22));
        assert_eq!((lines("faults=swarm"), lines("faults+=swarm")), (20, original + 20));
        let wrong = load("raft/leader-crash", &["faults=swizle-clog".into()]).expect_err("no such plan");
        assert!(wrong.to_string().contains("did you mean `swizzle-clog`?"), "{wrong}");
    }

    #[test]
    #[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
    fn each_plan_strikes_with_an_effect() {
        let longer = "run.duration=12s".to_string();
        for preset in PRESETS {
            let set = [format!("faults={}", preset.name), longer.clone(), "cluster.disk.sync=1ms".into()];
            let has_effect = |name: &&str| {
                let loaded = load(name, &set).unwrap_or_else(|reason| panic!("{}: {reason}", preset.name));
                run(&loaded, 1, &RunOptions { unchecked: true }).record.effective_faults().count() > 0
            };
            // Raft never reads the wall clock, so clock presets need the second scenario.
            assert!(
                ["raft/healthy", "quorum/lww-skew-loses-writes"].iter().any(has_effect),
                "{}",
                preset.name
            );
        }
    }
}
