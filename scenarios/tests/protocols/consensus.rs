//! Tests of chain replication, Multi-Paxos, PBFT and Zab against published results and expected check verdicts.

use scenarios::resolve::load;
use scenarios::runner::{Outcome, RunOptions, run};
use sim_core::SimDuration;

fn outcome(name: &str, set: &[&str], seed: u64) -> Outcome {
    let set: Vec<String> = set.iter().map(ToString::to_string).collect();
    let loaded = load(name, &set).unwrap_or_else(|error| panic!("{name}: {error}"));
    run(&loaded, seed, &RunOptions::default())
}

/// Checks the latencies of a chain of three servers without contention (van Renesse and Schneider, OSDI'04, section 5).
#[test]
fn a_chain_takes_94_ms_for_an_update_and_7_ms_for_a_query() {
    for seed in 1..=3 {
        // The paper's client sends each update to the head. Its period stays that of the queries.
        let to_head = ["clients[0].routing=Node(0)", "clients[0].load=Closed(think: Fixed(106ms))"];
        let record = outcome("chain/healthy", &to_head, seed).record;
        let entries = &record.history.entries;
        assert!(entries.len() > 100, "{} operations", entries.len());
        for entry in entries {
            let expected =
                if entry.operation.call.is_read_only() { SimDuration::ms(7) } else { SimDuration::ms(94) };
            assert_eq!(entry.completed.since(entry.invoked), expected, "seed {seed}: {entry:?}");
        }
    }
}

/// Reproduces the paper's comparison with 25 closed-loop clients. The slowest server limits each system's throughput.
#[test]
fn a_chain_completes_more_than_a_primary_whatever_the_share_of_updates() {
    let throughput = |name: &str, operations: String| {
        let set = format!("clients[0].mix.operations=[{operations}]");
        outcome(name, &[&set], 1).metrics["throughput_per_s"]
    };
    for updates in [0.05_f64, 0.1, 0.25, 0.5] {
        let queries = 1.0 - updates;
        let chain = throughput("chain/throughput", format!("(Read,{queries}),(Write,{updates})"));
        let primary =
            throughput("chain/primary-backup", format!("(Invoke(0),{queries}),(Invoke(1),{updates})"));
        let (head, tail) = (1000.0 / (50.0 * updates), 1000.0 / (20.0 * updates + 5.0 * queries));
        let both = 1000.0 / (50.0 * updates + 5.0 * queries);
        assert!((chain / head.min(tail) - 1.0).abs() < 0.05, "{updates}: {chain} of {head} and {tail}");
        assert!((primary / both - 1.0).abs() < 0.05, "{updates}: {primary} of {both}");
        assert!(chain > primary, "{updates}: {chain} and {primary}");
    }
}

#[test]
fn a_chain_survives_the_crash_of_any_server() {
    for role in ["head", "middle", "tail"] {
        let target = format!("faults[0].target=Role(\"{role}\")");
        for seed in 1..=5 {
            let found = outcome("chain/tail-crash", &[&target], seed);
            assert!(found.as_expected, "{role}, seed {seed}: {:?}", found.checks);
        }
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn a_leader_that_ignores_accepted_proposals_overwrites_chosen_commands() {
    let disagrees = |bug: &str, seed| {
        let found = outcome("paxos/ignored-proposals", &[&format!("model.Paxos.bug={bug}")], seed);
        found.checks.iter().any(|check| check.name == "invariants" && check.verdict.is_fail())
    };
    for seed in 1..=20 {
        assert!(disagrees("Some(IgnoresAccepted)", seed) && !disagrees("None", seed), "seed {seed}");
    }
}

/// Runs PBFT with the given Byzantine replicas. Returns the `linearizable` and `invariants` verdicts and the
/// availability.
fn with_liars(liars: &[(u32, &str)], seed: u64) -> (&'static str, &'static str, f64) {
    let liars: Vec<String> =
        liars.iter().map(|(replica, lie)| format!("(replica: {replica}, lie: {lie})")).collect();
    let found = outcome("pbft/two-liars", &[&format!("model.Pbft.liars=[{}]", liars.join(", "))], seed);
    let verdict =
        |name| found.checks.iter().find(|check| check.name == name).expect("a check").verdict.word();
    (verdict("linearizable"), verdict("invariants"), found.metrics["availability"])
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn four_replicas_withstand_any_liar_and_no_two() {
    check_liars(1);
}

#[test]
#[ignore = "five times as many seeds"]
fn four_replicas_withstand_any_liar_and_no_two_with_more_seeds() {
    check_liars(5);
}

fn check_liars(seeds: u64) {
    for seed in 1..=seeds {
        for lie in ["Silence", "WrongAnswers", "Equivocation"] {
            for replica in 0..4 {
                assert_eq!(
                    with_liars(&[(replica, lie)], seed),
                    ("pass", "pass", 1.0),
                    "{lie} of {replica}, {seed}"
                );
            }
        }
        let both = |lie| with_liars(&[(0, lie), (3, lie)], seed);
        assert_eq!(both("Silence").2, 0.0, "seed {seed}");
        assert_eq!(both("WrongAnswers").0, "fail", "seed {seed}");
        assert_eq!(both("Equivocation").1, "fail", "seed {seed}");
    }
}

#[test]
fn a_sync_or_the_log_makes_reads_of_zab_fresh() {
    let stale = |reads: &str, seed| {
        let found = outcome("zab/local-reads", &[&format!("model.Zab.reads={reads}")], seed);
        found.metrics["stale_share"]
    };
    for seed in 1..=5 {
        assert!(stale("Local", seed) > 0.03, "seed {seed}");
        assert_eq!([stale("Sync", seed), stale("Log", seed)], [0.0, 0.0], "seed {seed}");
    }
}

/// Returns whether `check` passes in a lesson's run with these settings, whose first `f` replicas have this behaviour.
fn withstands(lesson: &str, check: &str, f: u32, behavior: &str, sizes: &[(&str, u32)]) -> bool {
    let liars: Vec<_> = (0..f).map(|replica| format!("(replica: {replica}, behavior: {behavior})")).collect();
    let mut set = vec![
        format!("model.Pbft.f={f}"),
        format!("model.Pbft.byzantine=[{}]", liars.join(", ")),
        // Each silent primary costs a view change.
        "run.duration=12s".into(),
        "clients[0].retry.timeout=10s".into(),
    ];
    set.extend(sizes.iter().map(|(field, count)| format!("model.Pbft.{field}={count}")));
    let found = outcome(lesson, &set.iter().map(String::as_str).collect::<Vec<_>>(), 1);
    found.checks.iter().find(|own| own.name == check).expect(check).verdict.word() == "pass"
}

/// Castro and Liskov, §3: 3f + 1 replicas are the fewest that give both safety and liveness.
#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn pbft_has_a_safe_and_live_quorum_only_with_3f_plus_1_replicas() {
    for f in 1..=3 {
        for n in f + 2..=3 * f + 3 {
            let mut has_both = false;
            for quorum in 2..=n {
                let sizes = [("replicas", n), ("quorum", quorum)];
                let is_safe = withstands("lesson/byzantine-four", "invariants", f, "Equivocation", &sizes);
                let is_live = withstands("lesson/byzantine-four", "available", f, "Silence", &sizes);
                assert_eq!(is_safe, 2 * quorum > n + f, "safety with f = {f}, {sizes:?}");
                // The client needs f + 1 replies too.
                assert_eq!(is_live, quorum.max(f + 1) <= n - f, "liveness with f = {f}, {sizes:?}");
                has_both |= is_safe && is_live;
            }
            assert_eq!(has_both, n > 3 * f, "f = {f}, n = {n}");
            let by_default =
                withstands("lesson/byzantine-phases", "available", f, "Silence", &[("replicas", n)]);
            assert_eq!(by_default, has_both, "the default quorum with f = {f}, n = {n}");
        }
    }
}

#[test]
fn a_pbft_client_needs_f_plus_1_replies_and_can_get_2f_plus_1() {
    for f in 1..=3 {
        for replies in 1..=3 * f + 1 {
            let passes = |check| {
                withstands("lesson/byzantine-replies", check, f, "WrongAnswers", &[("replies", replies)])
            };
            let is_answered = passes("available");
            assert_eq!(is_answered, replies <= 2 * f + 1, "f = {f}, {replies} replies");
            assert!(!is_answered || passes("linearizable") == (replies > f), "f = {f}, {replies} replies");
        }
    }
}

#[test]
fn pbft_rejects_impossible_sizes() {
    for (set, reason) in [
        ("replicas=1", "f + 1 = 2 to 100, found 1"),
        ("replicas=101", "f + 1 = 34 to 100, found 101"),
        ("quorum=1", "2 to 4, the number of replicas; found 1"),
        ("quorum=5", "2 to 4, the number of replicas; found 5"),
        ("replies=0", "1 to 4, the number of replicas; found 0"),
    ] {
        let error =
            load("lesson/byzantine-phases", &[format!("model.Pbft.{set}")]).expect_err(set).to_string();
        assert!(error.contains(reason), "{error}");
    }
}
