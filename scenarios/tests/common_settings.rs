//! The common settings mean the same in every model, and a short file is its long form.

use scenarios::catalog::{Kind, list};
use scenarios::format::library;
use scenarios::format::short_forms::{Reading, Word};
use scenarios::format::validated::ValidScenario;
use scenarios::resolve::load;
use scenarios::runner::{RunOptions, run};
use sim_core::{Distribution, Load, SimDuration};

fn with(scenario: &str, lines: &[&str]) -> Result<ValidScenario, String> {
    load(scenario, &Vec::from_iter(lines.iter().map(ToString::to_string))).map_err(|why| why.to_string())
}

fn models() -> Vec<String> {
    let names = list(Kind::Models).into_iter().map(|model| model.name);
    names.filter(|name| !["Program", "Servers"].contains(&name.as_str())).collect()
}

fn load_of(loaded: &ValidScenario) -> f64 {
    let rate = |load: &Load| if let Load::Open { rate, .. } = load { rate.get() } else { f64::NAN };
    loaded.scenario.clients.iter().map(|group| f64::from(group.count) * rate(&group.load)).sum()
}

const WITHOUT_CLIENTS: [&str; 9] =
    ["Contention", "AntiEntropy", "Detectors", "Plumtree", "PushSum", "Rumor", "Swim", "Memberlist", "Synod"];

fn lacks(model: &str, word: Word) -> bool {
    match word {
        Word::Replicas => ["Contention", "LockService", "Solo", "Transactions"].contains(&model),
        Word::Timeout if ["Swim", "Memberlist", "Synod"].contains(&model) => false,
        Word::Clients | Word::Load | Word::Timeout | Word::Retries => WITHOUT_CLIENTS.contains(&model),
        _ => false,
    }
}

#[test]
fn each_word_works_in_each_model() {
    let values = ["7", "4", "6", "12", "3ms", "1%", "2ms", "6s", "333ms", "7"];
    for model in models() {
        let healthy = with(&model, &[]).expect(&model);
        assert_eq!(Some(healthy.name.as_str()), library::healthy(&model));
        for ((word, name, _), value) in Word::ALL.into_iter().zip(values) {
            let line = format!("{name}={value}");
            let changed = match with(&model, &[&line]) {
                Err(why) if lacks(&model, word) => {
                    assert!(why.contains(&format!("has no `{name}`")), "{model}: {why}");
                    continue;
                }
                found => found.unwrap_or_else(|why| panic!("{model} {line}: {why}")),
            };
            let scenario = &changed.scenario;
            let is_right = match word {
                _ if lacks(&model, word) => false,
                Word::Clients => scenario.clients.iter().map(|group| group.count).sum::<u32>() == 6,
                Word::Load => (load_of(&changed) - 12.0).abs() < 1e-6,
                Word::Latency => scenario.network.link.latency == Distribution::Fixed(SimDuration::ms(3)),
                Word::Loss => scenario.network.link.loss.get() == 0.01,
                Word::ClockSkew => scenario.cluster.clock.offset == SimDuration::ms(2),
                Word::Duration => scenario.run.duration == SimDuration::secs(6),
                _ => changed.hash != healthy.hash,
            };
            assert!(is_right, "{model} {line}: {:?}", changed.overrides);
        }
    }
}

#[test]
fn nodes_are_the_protocols_own_servers() {
    for model in models().iter().filter(|model| *model != "Service") {
        let record = run(
            &with(model, &["nodes=7", "duration=1s", "run.drain=0"]).expect(model),
            1,
            &RunOptions::default(),
        )
        .record;
        let group = match model.as_str() {
            "LockService" => "worker",
            "Synod" => "a",
            _ => "n",
        };
        let own = (0..record.node_count).filter(|node| record.group_of(sim_core::Peer::node(*node)) == group);
        assert_eq!(own.count(), 7, "{model}");
    }
}

#[test]
fn dependent_settings_follow_unless_the_command_sets_them() {
    for (scenario, lines, followers) in [
        ("pbft", &["nodes=10"][..], &["model.Pbft.f=3"][..]),
        ("pbft", &["nodes=10", "f=1"], &[]),
        ("quorum", &["replicas=7"], &["cluster.nodes=7"]),
        ("chain", &["nodes=5"], &["model.Chain.length=5"]),
        ("chain", &["replicas=5"], &["model.Chain.servers=5"]),
        (
            "kafka",
            &["nodes=1"],
            &["model.Kafka.default_replication_factor=1", "model.Kafka.min_insync_replicas=1"],
        ),
        ("swim", &["period=100ms"], &["model.Swim.timeout=30ms"]),
        ("raft/leader-crash", &["nodes=3"], &["faults[0].min_running=2"]),
        ("raft/leader-crash", &["cluster.nodes=7"], &[]),
    ] {
        let readings = with(scenario, lines).unwrap_or_else(|why| panic!("{why}")).readings;
        let found = readings
            .iter()
            .filter_map(|own| if let Reading::Follower(line) = own { Some(line) } else { None });
        assert_eq!(Vec::from_iter(found), followers, "{scenario} {lines:?}");
    }
    assert!(with("quorum", &["replicas=7", "nodes=5"]).is_err());
}

#[test]
fn load_is_of_all_clients_in_any_order() {
    for lines in [["load=100/s", "clients=3"], ["clients=3", "rps=100"]] {
        assert!((load_of(&with("raft", &lines).expect("a scenario")) - 100.0).abs() < 1e-6);
    }
    assert_eq!(load_of(&with("raft", &["rate=100/s"]).expect("a scenario")), 1000.0);
}

fn hash(text: &str) -> String {
    ValidScenario::parse("a.yaml", text, &[]).unwrap_or_else(|why| panic!("{why}")).hash
}

#[test]
fn a_file_may_state_only_the_name_of_a_model() {
    for healthy in scenarios::format::library::names() {
        let Some(model) = healthy.strip_suffix("/healthy").filter(|model| *model != "service") else {
            continue;
        };
        let loaded = ValidScenario::parse("a.yaml", &format!("model: {model}"), &[]);
        assert!(loaded.is_ok(), "{model}: {}", loaded.expect_err("an error"));
    }
    assert_ne!(hash("model: swim\nperiod: 2s"), hash("model: swim"));
}

#[test]
fn a_short_file_is_its_long_form() {
    let short = "model: raft\nnodes: 5\nheartbeat: 50ms\nelection_timeout: 150ms to 300ms\nlatency: 5ms\nloss: 20%\n\
                 faults: [crash leader at 10s]\nduration: 20s\nchecks: [invariants]";
    let long = "model: {Raft: {heartbeat: 50ms, election_timeout: {Uniform: {min: 150ms, max: 300ms}}}}\ncluster: {nodes: 5}\n\
                network: {link: {latency: 5ms, loss: 20%}}\nrun: {duration: 20s}\nchecks: [Invariants]\n\
                faults: [{when: {At: 10s}, target: {Role: leader}, fault: {Crash: LoseUnsynced}}]";
    assert_eq!(hash(short), hash(long));
    let short = "users: {timeout: 3s}\nservices:\n  web: {workers: 200, work: 2ms, calls: [{to: stock, timeout: 500ms, retries: 2}]}\n  \
                 stock: {replicas: 2, workers: 2, work: exponential 50ms, errors: 2%}\nload: {web: 50/s}\n\
                 faults: [slow stock 3x at 10s for 5s]\nduration: 40s\ndrain: 5s\nchecks: [availability >= 95%]";
    let long = "model:\n Service:\n  users: {calls: [{to: web, policies: [Timeout: 3s]}]}\n  services:\n   \
                web: {workers: 200, steps: [Work: 2ms, Call: {to: stock, policies: [Retry: {attempts: 3}, Timeout: 500ms]}]}\n   \
                stock: {instances: 2, workers: 2, steps: [Work: {Exponential: {mean: 50ms}}, Fail: 2%]}\nload: {web: 50/s}\n\
                faults: [{when: {At: 10s}, target: {Group: stock}, fault: {Slow: {factor: 3}}, duration: 5s}]\n\
                run: {duration: 40s, drain: 5s}\nchecks: [Available: 95%]";
    assert_eq!(hash(short), hash(long));
    assert_eq!(hash(&short.replace("{web: 50/s}", "50")), hash(long));
}

#[test]
fn a_key_means_what_it_means_after_set() {
    for (model, key, value) in [
        ("pbft", "nodes", "7"),
        ("kafka", "replicas", "2"),
        ("kafka", "linger_ms", "20ms"),
        ("kafka", "min.insync.replicas", "1"),
        ("zab", "timeout", "2s"),
        ("raft", "packet_loss", "1%"),
        ("raft", "keys", "3"),
        ("raft", "reads", "read_index"),
        ("synod", "proposers", "3"),
    ] {
        let text =
            format!("model: {model}\nduration: 5s\n{}", if model == "synod" { "" } else { "load: 10\n" });
        let line = [format!("{key}={value}")];
        let set = scenarios::resolve::with_typed(&line, &|set| ValidScenario::parse("a.yaml", &text, set));
        assert_eq!(
            set.unwrap_or_else(|why| panic!("{why}")).hash,
            hash(&format!("{text}{key}: {value}")),
            "{key}"
        );
    }
}

#[test]
fn a_word_narrows_to_a_service_or_a_call() {
    let paths = |line| with("service", &[line]).unwrap_or_else(|why| panic!("{why}")).overrides;
    let web = "model.Service.services.web.steps";
    assert_eq!(paths("web->stock.timeout=1s"), [format!("{web}[2].Call.policies[1].Timeout=1s")]);
    assert_eq!(
        paths("web.retries=0"),
        [1, 2].map(|step| format!("{web}[{step}].Call.policies[0].Retry.attempts=1"))
    );
    assert_eq!(paths("retries=0").len(), 5);
    assert_eq!(paths("db.replicas=3"), ["model.Service.services.db.instances=3"]);
}

#[test]
fn no_override_undoes_another() {
    assert_eq!(load_of(&with("raft", &["load=100", "rate=2/s"]).expect("a scenario")), 20.0);
    assert_eq!(load_of(&with("service", &["clients=4"]).expect("a scenario")), 30.0);
    let faults = with("raft", &["fault=crash n0", "faults=pause n1"]).expect("a scenario").scenario.faults;
    assert_eq!(Vec::from_iter(faults.iter().map(|own| own.fault.name())), ["Pause", "Crash"]);
    let paths = ["model.Pbft.replicas=7", "fault=crash n0 at 1s"];
    assert_eq!(with("pbft", &paths).expect("a scenario").overrides.len(), 2);
    let checks = with("service", &["checks=[]", "checks+=p99 <= 8ms", "checks+=p99 >= 1ms"])
        .expect("a scenario")
        .scenario
        .checks;
    assert_eq!(checks, [scenarios::format::schema::CheckSpec::Metric("latency_ms_p99".into(), 1.0, 8.0)]);
}

#[test]
fn other_words_for_a_setting_have_the_hash_of_its_long_form() {
    for (model, typed, long) in [
        ("replication", "synchronous=true", "model.commit=Synchronous()"),
        ("replication", "synchronous=off", "model.commit=Asynchronous"),
        ("quorum", "sloppy=true", r#"model.sloppy=(after: "500ms", handoff_interval: "1s")"#),
        ("quorum", "hinted_handoff=false", "model.sloppy=None"),
        ("quorum", "consistency=one", "clients[0].consistency=(reads: [(One, 1)], writes: [(One, 1)])"),
        ("detectors", "phi_threshold=4", "model.detector=Phi(threshold: 4)"),
        ("sentinel", "down_after=5s", "model.down_after_milliseconds=5000"),
        ("raft", "pre_vote=off", "model.pre_vote=false"),
        ("service", "db.concurrency=3", "model.services.db.workers=3"),
        ("contention", "backoff=exponential", r#"model.backoff=Exponential(base: "100ms", cap: "3200ms")"#),
    ] {
        let hash = |line| with(model, &[line]).expect(line).hash;
        assert_eq!(hash(typed), hash(long), "{typed}");
    }
}

#[test]
fn a_run_lasts_until_after_its_faults_unless_it_states_a_duration() {
    let seconds =
        |lines: &[&str]| with("raft", lines).map(|loaded| loaded.scenario.run.duration.as_secs_f64());
    assert_eq!(seconds(&["fault=crash leader at 5s for 5s"]), Ok(10.0));
    assert_eq!(seconds(&["fault=crash leader at 20s for 2s"]), Ok(27.0));
    assert_eq!(seconds(&["fault=pause leader for 20s"]), Ok(60.0));
    assert_eq!(seconds(&["fault=pause leader at 3s", "fault.for=20s"]), Ok(28.0));
    assert!(seconds(&["fault=crash leader at 20s", "duration=10s"]).is_err());
}

#[test]
fn a_short_file_gets_what_its_checks_need() {
    for text in [
        "model: paxos\nfaults: [crash leader at 40s for 2s]\nchecks: [linearizability, downtime < 3s]",
        "model: crdt\nfaults: [partition at 5s for 5s]\nchecks: [converges]",
        "model: taskqueue\nchecks: [no_lost_writes, lag < 5s]",
        "model: swim\nnodes: 5\nchecks: [converges, false_positives < 1]",
        "model: service\nstock.replicas: 3\nstock.work: 1ms\nchecks: [p99 < 1s]",
        "name: mine\nprotocol: zab\nnetwork: {latency: 5ms}\nsettings: {nodes: 3}\nrequire: [p99 > 10ms]",
    ] {
        let loaded = ValidScenario::parse("a.yaml", text, &[]).unwrap_or_else(|why| panic!("{why}"));
        let outcome = run(&loaded, 1, &RunOptions::default());
        let verdicts = Vec::from_iter(outcome.checks.iter().map(|check| check.verdict.word()));
        assert!(!verdicts.is_empty() && verdicts.iter().all(|word| *word == "pass"), "{text}: {verdicts:?}");
    }
}

#[test]
fn a_word_that_could_be_misread_is_refused() {
    for (model, lines) in [
        ("solo", &["checks+=errors != 0"][..]),
        ("solo", &["checks+=errors% < 5"]),
        ("solo", &["checks+=errors_ms < 5"]),
        ("solo", &["checks+=p99 > 100ms", "checks+=p99 < 50ms"]),
        ("solo", &["fault=delay 1,500ms"]),
        ("raft", &["fault=crash 0%"]),
        ("raft", &["fault=partition n0 n1 | n2"]),
        ("service", &["fault=fail 10% of stock"]),
        ("service", &["web.closed=true"]),
        ("quorum", &["consumers=3"]),
        ("sentinel", &["fault=partition primary from replicas"]),
    ] {
        assert!(with(model, lines).is_err(), "{model} {lines:?}");
    }
}

#[test]
fn two_ways_to_say_one_thing_give_one_scenario() {
    for (model, one, other) in [
        ("solo", &["checks+=p99 < 1ms", "checks+=p99 < 50ms"][..], &["checks+=p99 < 1ms"][..]),
        ("solo", &["faults+=pause at 3s for 30s"], &["fault=pause at 3s for 30s"]),
        ("pbft", &["model.Pbft.replicas=7", "loss=0%"], &["model.Pbft.replicas=7"]),
        ("service", &["fault=errors 10% of stock"], &["fault=errors stock 10%"]),
        ("raft", &["fault=partition leader from followers"], &["fault=isolate leader"]),
        ("raft", &["fault=crash from 2s to 4s", "fault.for=3s"], &["fault=crash at 2s for 3s"]),
        (
            "raft",
            &["fault=crash every 4s", "fault.whom=leader", "fault.every=1s"],
            &["fault=crash leader every 1s"],
        ),
        ("synod", &["fault=crash majority"], &["fault=crash 2 group a"]),
        ("lockservice", &["fault=crash 2 nodes"], &["fault=crash 2 workers"]),
        ("raft", &["election_timeout=1s"], &["model.election_timeout=1s to 2s"]),
        ("detectors", &["detector=timeout"], &[]),
        ("crdt", &["mode=state"], &["mode=States"]),
        ("service", &["fault=crash one cart replica"], &["fault=crash 1 cart"]),
        ("pbft", &["fault=partition"], &["fault=isolate 2 group n"]),
    ] {
        let hash = |lines: &[&str]| with(model, lines).unwrap_or_else(|why| panic!("{why}")).hash;
        assert_eq!(hash(one), hash(other), "{one:?}");
    }
}

#[test]
fn a_key_of_a_file_has_its_followers_and_yields_to_a_call() {
    let read =
        |text: &str| ValidScenario::parse("a.yaml", text, &[]).unwrap_or_else(|why| panic!("{why}")).hash;
    for text in [
        "model: kafka\ntimeout: 2s",
        "model: swim\nperiod: 100ms",
        "model: replication\nttl: 5s",
        "model: 2pc",
    ] {
        read(text);
    }
    let shop = |web: &str| {
        format!("services:\n  web: {{{web}}}\n  pay: {{work: 1ms}}\n  stock: {{work: 1ms}}\nload: 9/s")
    };
    assert_eq!(
        read(&shop("timeout: 2s, retries: 3, calls: [{to: pay, timeout: 9ms, retries: 0}, stock]")),
        read(&shop("calls: [{to: pay, timeout: 9ms, retries: 0}, {to: stock, timeout: 2s, retries: 3}]"))
    );
}
