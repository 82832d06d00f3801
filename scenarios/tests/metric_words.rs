//! Tests the values of the metrics that runs measure on request, and the common quantities of every model.

use std::collections::BTreeSet;

use models::interface::CommonQuantity;
use scenarios::catalog::{Kind, list};
use scenarios::format::validated::ValidScenario;
use scenarios::resolve::load;
use scenarios::runner::{Outcome, RunOptions, run};
use sim_core::{Call, Entry, Time, Value};

fn loaded(name: &str, set: &[&str]) -> ValidScenario {
    load(name, &Vec::from_iter(set.iter().map(ToString::to_string))).unwrap_or_else(|error| panic!("{error}"))
}

/// Runs a scenario that asks for `words`, and returns their values.
fn ask(scenario: &ValidScenario, words: &[&str]) -> (Outcome, Vec<Option<f64>>) {
    let asking = scenario.with(&[format!("metrics={words:?}")]).unwrap_or_else(|error| panic!("{error}"));
    let outcome = run(&asking, asking.seed(), &RunOptions { unchecked: true });
    let values = asking.scenario.metrics.iter().map(|name| outcome.metrics.get(name).copied()).collect();
    (outcome, values)
}

fn sorted_ms<'a>(entries: impl Iterator<Item = &'a Entry>) -> Vec<f64> {
    let mut all: Vec<f64> = entries
        .filter(|entry| entry.is_ok())
        .map(|entry| entry.completed.since(entry.invoked).as_ms_f64())
        .collect();
    all.sort_by(f64::total_cmp);
    all
}

fn assert_close(words: &[&str], found: &[Option<f64>], expected: &[f64]) {
    for ((word, found), expected) in words.iter().zip(found).zip(expected) {
        assert!(
            found.is_some_and(|found| (found - expected).abs() < 1e-6),
            "{word}: {found:?}, not {expected}"
        );
    }
}

#[test]
fn a_selection_has_the_value_that_the_history_gives() {
    let fault = r#"faults=[(when: At("2s"), target: Role("leader"), fault: Pause, duration: Fixed("1s"))]"#;
    let scenario = loaded(
        "raft/healthy",
        &[fault, "run.duration=4s", "clients[0].retry.attempts=2", "clients[0].retry.timeout=100ms"],
    );
    let words = [
        "read_p95_during",
        "write_mean_before",
        "max_after",
        "errors",
        "write_availability_during",
        "throughput_during",
        "retries",
    ];
    let (outcome, found) = ask(&scenario, &words);
    let (from, until) = (Time(2_000_000_000), Time(3_000_000_000));
    let all = || outcome.record.history.entries.iter();
    let during = || all().filter(|entry| (from..until).contains(&entry.invoked));
    let is_write = |entry: &&Entry| matches!(entry.operation.call, Call::Write(_));
    let reads = sorted_ms(during().filter(|entry| entry.operation.call == Call::Read));
    let writes = sorted_ms(all().filter(is_write).filter(|entry| entry.invoked < from));
    let errors = outcome.metrics["operations_failed"] + outcome.metrics["operations_unknown"];
    let expected = [
        reads[(reads.len() * 95).div_ceil(100) - 1],
        writes.iter().sum::<f64>() / writes.len() as f64,
        sorted_ms(all().filter(|entry| entry.invoked >= until)).pop().expect("a success"),
        errors,
        sorted_ms(during().filter(is_write)).len() as f64 / during().filter(is_write).count() as f64,
        all().filter(|entry| entry.is_ok() && (from..until).contains(&entry.completed)).count() as f64,
        all().map(|entry| f64::from(entry.attempts) - 1.0).sum(),
    ];
    assert!(errors > 0.0);
    assert_close(&words, &found, &expected);

    let plain = run(&scenario, scenario.seed(), &RunOptions { unchecked: true });
    assert_eq!(plain.record.fingerprint, outcome.record.fingerprint);
    assert_eq!(plain.metrics.len() + words.len(), outcome.metrics.len());
}

#[test]
fn a_graph_counts_errors_and_retries_without_a_window() {
    let text = r#"(
        model: Service(services: {
            "web": (workers: 9, steps: [Call(to: "cart", policies: [Retry(attempts: 3)])]),
            "cart": (workers: 9, steps: [Work("1ms"), Fail("100%")]),
        }),
        load: {"web": "20/s"},
        run: (duration: "1s", drain: "5s"),
    )"#;
    let scenario = ValidScenario::parse("graph", text, &[]).unwrap_or_else(|error| panic!("{error}"));
    let words = ["web_errors", "cart_errors", "web_to_cart_errors", "web_to_cart_retries", "retries"];
    let (outcome, found) = ask(&scenario, &words);
    assert_close(&words, &found, &[1.0, 3.0, 1.0, 2.0, 2.0].map(|each| each * outcome.metrics["operations"]));
}

#[test]
fn a_log_counts_its_lost_records_and_times_its_appends_as_writes() {
    let scenario = loaded("log/acks-one-loses-writes", &["clients[0].count=1", "clients[1].load.rate=5/s"]);
    let words = ["lost_writes", "write_max"];
    let (outcome, found) = ask(&scenario, &words);
    let all = || outcome.record.history.entries.iter();
    let is_lost = |append: &&Entry| {
        let Call::Append(value) = &append.operation.call else { return false };
        let is_read =
            |read: &&Entry| read.operation.call == Call::Read && read.operation.key == append.operation.key;
        let last = all().filter(is_read).filter_map(Entry::value).next_back();
        append.is_ok() && matches!(last, Some(Value::List(items)) if !items.contains(value))
    };
    let lost = all().filter(is_lost).count() as f64;
    let slowest =
        sorted_ms(all().filter(|entry| entry.operation.call != Call::Read)).pop().expect("an append");
    assert!(lost > 0.0);
    assert_close(&words, &found, &[lost, slowest]);
}

/// Returns one metric of a model's healthy scenario with these overrides.
fn value(model: &str, set: &[&str], word: &str) -> f64 {
    ask(&loaded(model, set), &[word]).1[0].unwrap_or_else(|| panic!("{model} has no {word}"))
}

#[test]
fn a_replica_lags_by_the_latency_of_its_link_or_by_its_time_away() {
    let lag = value("replication", &["latency=50ms", "duration=10s", "drain=1s"], "lag");
    assert!((48.0..=52.0).contains(&lag), "{lag}");
    for model in ["raft", "etcd", "paxos", "zab", "zookeeper", "replication", "patroni", "sentinel"] {
        let set = ["load=100", "duration=8s", "drain=8s", "fault=pause follower at 4s for 800ms"];
        let (lag, catch_up) = (value(model, &set, "lag"), value(model, &set, "convergence_time"));
        // The first write that the follower misses comes a few ms after the pause begins.
        assert!(
            (700.0..=800.0 + catch_up + 50.0).contains(&lag) && catch_up < 200.0,
            "{model}: {lag}, {catch_up}"
        );
    }
}

#[test]
fn replicas_converge_as_slowly_as_they_catch_up_under_load() {
    // The load outlasts the fault by 4 s. Kafka's broker returns once its old session of 9 s has expired.
    for (model, expected) in
        [("quorum", 100.0..2_000.0), ("crdt", 100.0..1_000.0), ("kafka", 7_000.0..9_100.0)]
    {
        let set = ["load=100", "duration=8s", "fault=crash n2 at 2s for 2s"];
        let [after_fault, after_writes] =
            ["convergence_time", "agreed_ms"].map(|word| value(model, &set, word));
        assert!(
            expected.contains(&after_fault) && after_writes < after_fault,
            "{model}: {after_fault}, {after_writes}"
        );
    }
}

#[test]
fn a_lock_counts_lost_writes_if_its_clients_write() {
    assert_eq!(
        value("lock/lease-election", &["clients[0].workload.operations=[(Write,1)]"], "lost_writes"),
        0.0
    );
}

#[test]
fn a_model_that_cannot_tell_which_writes_have_spread_has_no_time_for_it() {
    let set = ["load=100", "duration=8s", "fault=crash n2 at 2s for 2s"];
    let (_, found) = ask(&loaded("replication", &set), &["replica_convergence_ms", "agreed_ms"]);
    assert!(matches!(found[..], [None, Some(_)]), "{found:?}");
}

#[test]
fn a_run_without_a_detector_has_no_false_positives_to_count() {
    let found =
        ["quorum", "swim"].map(|model| ask(&loaded(model, &["duration=5s"]), &["false_positives"]).1[0]);
    assert_eq!(found, [None, Some(0.0)]);
}

#[test]
fn downtime_counts_an_outage_of_the_writes_alone() {
    // The tail answers reads until the master replaces the head, after its timeout of 1 s.
    let set = ["fault=pause head at 5s for 2s", "timeout=100ms", "retries=0", "duration=10s"];
    let [all, writes, any] =
        ["downtime", "write_downtime", "outage_ms_longest"].map(|word| value("chain", &set, word));
    assert!(all == writes && (1_000.0..1_400.0).contains(&all) && any < 200.0, "{all}, {writes}, {any}");
}

#[test]
fn a_run_with_compare_and_set_has_stale_reads_on_request() {
    let set = ["load=200", "duration=5s", "keys=2", "fault=partition leader at 2s for 2s"];
    assert_eq!(value("raft", &set, "stale_reads"), 0.0);
    assert!(value("raft", &[&set[..], &["reads=Local"]].concat(), "stale_reads") > 0.0);
}

#[test]
fn a_service_has_the_utilization_of_its_load() {
    // Two instances with one worker each get 100 requests a second, of 5 ms.
    let set = ["load=100", "stock.workers=1", "db.work=0ms", "latency=0ms", "duration=10s", "drain=0s"];
    let [load, busy] = ["stock_load", "stock_utilization"].map(|word| value("service", &set, word));
    assert!((90.0..110.0).contains(&load) && (0.22..0.3).contains(&busy), "{load}, {busy}");
}

#[test]
fn a_service_that_is_down_is_not_available() {
    let found = value("service", &["fault=crash stock at 2s"], "stock_availability");
    assert!((0.03..0.2).contains(&found), "{found}");
}

#[test]
fn a_surge_multiplies_the_load_while_it_lasts() {
    let (outcome, _) = ask(&loaded("solo", &["load=200", "duration=6s", "fault=spike 3x at 2s for 2s"]), &[]);
    let entries = &outcome.record.history.entries;
    let [during, after] =
        [1, 2].map(|part| entries.iter().filter(|own| own.invoked.0 / 2_000_000_000 == part).count());
    assert!((1_100..1_300).contains(&during) && (340..460).contains(&after), "{during}, {after}");
}

/// A scenario of each model, and the common quantities that it has besides `messages`. `clients` stands for the first six.
const MEASURED: &[(&str, &str)] = &[
    ("lesson/retry-helps", "clients duplicates"),
    ("lesson/quorum-overlap", "clients stale_reads lost_writes convergence_time"),
    ("crdt/registers", "clients stale_reads lost_writes lag convergence_time"),
    ("lesson/raft-commit", "clients lost_writes lag convergence_time"),
    ("product/etcd", "clients stale_reads lost_writes lag convergence_time"),
    ("paxos/ignored-proposals", "clients stale_reads lag convergence_time"),
    ("lesson/paxos-decree", ""),
    ("zab/local-reads", "clients stale_reads lost_writes lag convergence_time"),
    ("product/zookeeper", "clients lost_writes lag convergence_time"),
    ("lesson/byzantine-phases", "clients lost_writes lag convergence_time"),
    ("chain/healthy", "clients stale_reads lost_writes lag convergence_time"),
    ("solo/restart", "clients stale_reads convergence_time"),
    ("replication/split-brain-without-fencing", "clients stale_reads lost_writes lag convergence_time"),
    ("product/patroni", "clients lost_writes lag convergence_time"),
    ("product/sentinel", "clients lost_writes lag convergence_time"),
    ("lock/lost-lease", "clients"),
    ("contention/backoff-full", ""),
    ("puzzle/commit-dirty-read", "clients"),
    ("log/retries-out-of-order", "clients lost_writes duplicates convergence_time"),
    ("product/kafka", "clients convergence_time"),
    ("queue/lost-with-worker", "clients lost_writes duplicates lag"),
    ("product/rabbitmq", "clients lost_writes duplicates lag"),
    ("lesson/gossip-rumor", "convergence_time"),
    ("gossip/partition-heals", "convergence_time"),
    ("gossip/average", "convergence_time"),
    ("gossip/plumtree-repair", "convergence_time detection_time"),
    ("puzzle/gossip-tune", "detection_time"),
    ("lesson/gossip-refute", "convergence_time"),
    ("memberlist", "convergence_time"),
];

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn each_model_measures_a_common_quantity_or_says_that_it_does_not() {
    let mut untested: BTreeSet<String> = list(Kind::Models).into_iter().map(|model| model.name).collect();
    let mut wrong = Vec::new();
    for (name, expected) in MEASURED {
        let scenario = loaded(name, &[]);
        untested.remove(scenario.scenario.model.name());
        let words = scenario.scenario.metric_words();
        let all = || CommonQuantity::ALL.iter().map(|quantity| quantity.name());
        let declared: Vec<&str> = all().filter(|word| words.resolve(word).is_ok()).collect();
        let (outcome, values) = ask(&scenario, &declared);
        let measured =
            Vec::from_iter(declared.iter().zip(values).filter_map(|(word, value)| value.map(|_| *word)));
        let seen = words.clone().with_seen(outcome.metrics.into_keys().collect());
        for word in all().filter(|word| !measured.contains(word)) {
            let error = words.resolve(word).map_or_else(|error| error, |full| seen.absent(word, &full));
            assert!(
                error.message.contains("does not measure that") && error.meant.is_none(),
                "{name}: {error:?}"
            );
        }
        let found = measured
            .join(" ")
            .replace("availability error_rate errors throughput latency downtime", "clients");
        if found.strip_suffix("messages").map(str::trim) != Some(expected) {
            wrong.push(format!("{name}: {found}"));
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
    // These two run a user's programs.
    untested.retain(|model| !["Program", "Servers"].contains(&model.as_str()));
    assert!(untested.is_empty(), "{untested:?}");
}
