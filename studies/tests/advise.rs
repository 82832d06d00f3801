//! Tests of `squall advise`: errors in the requirements file, the choice of architecture, and the exported candidate
//! files.

use std::collections::BTreeMap;
use std::sync::atomic::AtomicBool;

use scenarios::campaigns::{Campaign, RunKey, RunSummary, RunTable};
use scenarios::format::validated::ValidScenario;
use scenarios::runner::{RunOptions, run};
use studies::advise::requirements::Subject;
use studies::advise::requirements_file::Consistency;
use studies::advise::result::Evidence;
use studies::advise::{Advice, BasicRequirements, Findings, Requirements, STARTER, Study};

fn study(set: &[&str], seeds: std::ops::Range<u64>) -> Study {
    let set: Vec<String> = set.iter().map(ToString::to_string).collect();
    let needs =
        BasicRequirements::parse(STARTER, "starter", &set).unwrap_or_else(|reason| panic!("{reason}"));
    Study::new(needs, seeds).unwrap_or_else(|reason| panic!("{reason}"))
}

#[test]
fn what_is_wrong_is_shown_in_place_with_the_nearest_name() {
    let region = "regions=[\"east\",\"west\"]";
    for (set, part) in [
        (vec!["consistency=Linearizble"], "did you mean `Linearizable`"),
        (vec!["reads=0/s"], "above zero"),
        (vec!["keys=0"], "at least 1"),
        (vec!["survives=[Zone]", "zones=1"], "needs two zones"),
        (vec!["witness=\"north\""], "a region of its own"),
        (vec!["survives=[Region]"], "needs two regions"),
        (vec![region], "no route"),
        (vec![region, "rtt=[(\"east\",\"wset\",\"10ms\")]"], "did you mean \"west\""),
        (vec!["nodse=3"], "did you mean `nodes`"),
        (vec!["prices=(node_hour:-1)"], "0 or more"),
    ] {
        let set: Vec<String> = set.iter().map(ToString::to_string).collect();
        let reason = Requirements::parse(STARTER, "starter", &set).map(|_| ()).expect_err(part).to_string();
        assert!(reason.contains(part), "{set:?}: {reason}");
    }
}

/// Returns the advice that results from made-up metrics: `figures` gives them for the named three-node architectures.
/// All other candidates miss every requirement.
fn answered(study: &Study, figures: &[(&str, f64, f64, f64)]) -> Advice {
    let mut worlds = RunTable::default();
    for (candidate, (architecture, nodes)) in study.designs.iter().enumerate() {
        let row = figures.iter().find(|row| row.0 == architecture.name && *nodes == 3);
        let metrics: BTreeMap<String, f64> = row.map_or_else(BTreeMap::new, |(_, latency, outage, cost)| {
            let all = [
                ("availability", 1.0),
                ("availability_before", 1.0),
                ("latency_ms_mean_before", *latency),
                ("latency_read_ms_p99_before", *latency),
                ("latency_write_ms_p99_before", *latency),
                ("outage_client_ms_longest", *outage),
                ("lost_writes", 0.0),
                ("cost", *cost),
            ];
            all.into_iter().map(|(name, value)| (name.to_string(), value)).collect()
        });
        for seed in study.plan.seeds.clone() {
            let verdict = if row.is_some() { "pass" } else { "fail" }.to_string();
            let (fingerprint, metrics) = (String::new(), BTreeMap::from_iter(metrics.clone()).into());
            let world =
                RunSummary { fingerprint, verdict, as_expected: true, metrics, ..RunSummary::default() };
            worlds.add(vec![(RunKey { seed, candidate }, world)]);
        }
    }
    study.judge(&worlds, false)
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn the_cheapest_good_candidate_is_chosen_then_the_fastest() {
    let study = study(&[], 1..4);
    let choice = |figures: &[_]| {
        let advice = answered(&study, figures);
        advice.choice.map(|index| advice.labels[index].clone())
    };
    let (raft, chain) = (("Raft", 2.0, 900.0, 1.0), ("chain", 1.0, 900.0, 1.5));
    assert_eq!(choice(&[raft, chain]).as_deref(), Some("Raft, 3 nodes"), "the chain costs more");
    assert_eq!(choice(&[raft, ("chain", 1.0, 900.0, 1.01)]).as_deref(), Some("chain, 3 nodes"));
    assert_eq!(choice(&[("Raft", 2.0, 31_000.0, 1.0), chain]).as_deref(), Some("chain, 3 nodes"));
    assert_eq!(choice(&[("Raft", 2.0, 31_000.0, 1.0)]), None);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn a_requirement_that_decides_is_named_with_the_value_that_tips() {
    let study = study(&[], 1..4);
    let advice = answered(&study, &[("Raft", 2.0, 32_000.0, 1.0), ("chain", 1.0, 900.0, 1.5)]);
    let change = |relaxes| {
        let found = advice
            .changes
            .iter()
            .find(|entry| entry.subject == Subject::Downtime && entry.relaxes == relaxes);
        found.map(|entry| (entry.value.clone(), entry.choice.map(|index| advice.labels[index].clone())))
    };
    assert_eq!(change(true), Some(("32s".into(), Some("Raft, 3 nodes".into()))));
    assert_eq!(change(false), Some(("880ms".into(), None)));
    let raft = advice.labels.iter().position(|label| label == "Raft, 3 nodes").expect("a candidate");
    assert_eq!(advice.reasons_against(&study, raft), ["32 s without service (limit: 30s)"]);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn simulated_candidates_show_what_their_protocols_promise() {
    let study = study(&["downtime=5s", "nodes=3", "keys=1000"], 1..2);
    let stop = AtomicBool::new(false);
    let Findings { study, advice, .. } = study.run(&mut Campaign::new(2, &(), &stop));
    let of = |name: &str| {
        let index = study.designs.iter().position(|item| item.0.name == name).expect(name);
        &advice.evidence[index]
    };
    assert!(of("primary, asynchronous").lost > Some(0.0), "{:?}", of("primary, asynchronous"));
    assert!(of("one server").outage_ms > Some(4_000.0));
    for name in ["Raft", "majority quorums", "chain"] {
        assert_eq!((of(name).consistency, of(name).lost), (Consistency::Linearizable, Some(0.0)), "{name}");
    }
    assert_eq!(of("Zab, local reads").consistency, Consistency::Session, "it guarantees no more");
    assert!(of("quorums of one").lost > Some(0.0), "one copy is none when its disk is lost");
    let cost = of("Raft").cost.expect("prices");
    assert!((cost - 0.6).abs() < 1e-6, "three nodes at 0.2 an hour: {cost}");
    let choice = advice.choice.expect("a recommendation");
    assert!(study.designs.iter().all(|(architecture, _)| !architecture.products.is_empty()));
    assert!(advice.evidence[choice].misses.is_empty() && advice.labels[choice].ends_with("3 nodes"));

    // The exported files must agree with the advice, because their checks encode the requirements.
    let files = study.files().expect("files");
    assert_eq!(files.len(), study.designs.len() + 1);
    for ((name, text), item) in files.iter().skip(1).zip(&advice.evidence) {
        let loaded = ValidScenario::parse(name, text, &[]).unwrap_or_else(|reason| panic!("{reason}"));
        let is_good = run(&loaded, 1, &RunOptions::default()).as_expected;
        // A passing run does not prove a consistency guarantee, so the advice may still list consistency as an unmet
        // requirement.
        let is_lucky = item.misses.iter().all(|(subject, ..)| *subject == Subject::Consistency);
        assert!(if is_good { is_lucky } else { !item.misses.is_empty() }, "{name}: {item:?}");
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn regions_are_lost_and_cut_off_in_turn() {
    let regions = [
        "regions=[\"east\",\"west\",\"north\"]",
        "rtt=[(\"east\",\"west\",\"60ms\"),(\"east\",\"north\",\"20ms\")]",
        "survives=[Region,Partition]",
        "nodes=3",
    ];
    let study = study(&regions, 1..2);
    let lengths: Vec<_> =
        study.plan.candidates.iter().map(|item| item.loaded.scenario.run.duration).collect();
    assert!(lengths.windows(2).all(|pair| pair[0] == pair[1]), "costs of other lengths cannot be compared");
    let raft = study.designs.iter().position(|item| item.0.name == "Raft").expect("Raft");
    // Three faults per region: isolation, power loss, and a partition from the other regions.
    assert_eq!(study.plan.candidates[raft].loaded.scenario.faults.len(), 9);
}

/// The result of `squall advise` for one requirements file and one seed.
struct Advised(Study, Advice, RunTable);

impl Advised {
    fn on(text: &str) -> Advised {
        let requirements = Requirements::parse(text, "test", &[]).unwrap_or_else(|reason| panic!("{reason}"));
        let study = Study::of(requirements, 1..2).unwrap_or_else(|reason| panic!("{reason}"));
        let Findings { study, advice, runs, .. } =
            study.run(&mut Campaign::new(1, &(), &AtomicBool::new(false)));
        Advised(study, advice, runs)
    }

    fn of(&self, label: &str) -> &Evidence {
        &self.1.evidence[self.1.labels.iter().position(|other| other == label).expect(label)]
    }

    /// Returns the recommended architecture, and asserts that the independent audit confirmed it.
    fn choice(&self) -> Option<&str> {
        let choice = self.1.choice?;
        assert!(
            self.0.verification(choice, &self.2).is_some_and(|found| found.holds && found.operations > 1_000)
        );
        Some(&self.1.labels[choice])
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn two_regions_need_a_witness_however_seldom_clients_ask() {
    let file = |more: &str| {
        format!(
            r#"(consistency: Linearizable, reads: "1/s", writes: "1/h", regions: ["east", "west"], survives: [Region],
                downtime: "60s", nodes: 2, rtt: [("east", "west", "65ms"), {more})"#
        )
    };
    let alone = Advised::on(&file("]"));
    assert_eq!(alone.choice(), None);
    let outage = alone.of("one server, 1 node").outage_ms.expect("an outage");
    assert!((79e3..83e3).contains(&outage), "{outage}");
    let witnessed = Advised::on(&file(r#"("east", "north", "30ms")], witness: "north""#));
    assert_eq!(witnessed.choice(), Some("synchronous standby and witness, 2 nodes"));
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn latency_excludes_the_failover_and_the_second_reading_can_reject_a_choice() {
    let found = Advised::on(
        r#"(consistency: Linearizable, reads: "20/s", writes: "4/s", read_p99: "10ms", write_p99: "20ms")"#,
    );
    assert!(found.of("Raft, 3 nodes").latency_ms[1].is_some_and(|ms| (3.0..4.0).contains(&ms)));
    assert_eq!(found.choice(), Some("synchronous standby and witness, 2 nodes"));

    let Advised(study, advice, worlds) = found;
    let key = RunKey { seed: 1, candidate: advice.choice.expect("a choice") };
    for (reading, value) in
        [("audit_outage_ms", 31e3), ("audit_lost_writes", 1.0), ("audit_consistency", 1.0)]
    {
        let (mut world, mut worlds) = (worlds.get(key).expect("a run").clone(), worlds.clone());
        world.metrics.edit(|metrics| assert!(metrics.insert(reading.into(), value).is_some(), "{reading}"));
        worlds.add(vec![(key, world)]);
        assert_ne!(study.judge(&worlds, false).choice, advice.choice, "{reading}");
        assert!(study.verification(key.candidate, &worlds).is_some_and(|found| !found.holds));
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn data_loss_applies_to_leaderless_stores_but_not_to_a_single_disk() {
    let found = Advised::on(
        r#"(consistency: Eventual, reads: "100/s", writes: "25/s", downtime: "30s", data_loss: "60s")"#,
    );
    for label in ["quorums of one, 3 nodes", "CRDT registers, 3 nodes"] {
        let evidence = found.of(label);
        assert!(
            evidence.misses.is_empty() && evidence.lost > Some(0.0) && evidence.stretch_ms < Some(2_100.0),
            "{label}: {evidence:?}"
        );
    }
    assert!(found.of("one server, 1 node").misses.iter().any(|(subject, ..)| *subject == Subject::Loss));
    assert!(found.choice().is_some());
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn an_operator_is_enough_for_a_zone_and_a_quarter_of_an_hour() {
    let found = Advised::on(
        r#"(consistency: Linearizable, reads: "3000/s", writes: "100/s", zones: ["a", "b"], survives: [Zone],
            downtime: "15min", keys: 500_000_000, nodes: 2)"#,
    );
    assert_eq!(found.choice(), Some("synchronous standby, manual promotion, 2 nodes"));
    let manual = found.of("synchronous standby, manual promotion, 2 nodes");
    assert!(manual.outage_ms.is_some_and(|ms| (600e3..620e3).contains(&ms)), "{manual:?}");
    assert!(found.of("one server, 1 node").outage_ms > Some(900e3));
}
