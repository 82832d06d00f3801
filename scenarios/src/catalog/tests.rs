//! Tests of the catalogue's name lists and explanations.

use sim_core::faults::FaultKind;

use super::{Kind, explain, list};

#[test]
fn every_thing_has_a_sentence_and_can_be_explained() {
    for kind in Kind::ALL {
        let items = list(kind);
        assert!(!items.is_empty(), "{kind:?}");
        for item in items {
            assert!(item.about.len() > 5, "{kind:?} {}: no sentence", item.name);
            assert!(explain(&item.name).is_ok(), "{kind:?} {}", item.name);
        }
    }
}

#[test]
fn a_check_is_known_by_the_name_that_its_verdict_has() {
    for (alias, name) in [
        ("recovers", "Recovers"),
        ("stable leader", "StableLeader"),
        ("steady", "StableLeader"),
        ("no stale reads", "NoStaleReads"),
        ("read your writes", "ReadYourWrites"),
    ] {
        // Scenarios that are named after one spelling follow the description.
        let described = |name| explain(name).unwrap().split("\n\nscenarios: ").next().map(String::from);
        assert_eq!(described(alias), described(name), "{alias}");
    }
}

#[test]
fn what_verdicts_name_is_explained() {
    for (name, says) in [
        ("stale read", "had completed before the read began"),
        ("Thin-Air Read", "violation \"thin-air read\""),
        ("G-single-item-realtime", "real time"),
        ("TokenBucket", "burst: u32"),
        ("capsule", "repeat one run"),
        ("durability", "acknowledged write"),
        ("run.calm", "Length of the quiet period"),
        ("clients[].mix.popularity", "Zipf"),
        ("keep_up", "field min_running"),
        ("faults[].lasts", "field faults[].duration"),
        ("least", "field minimum_calls of RateOutliers"),
        ("Unusual", "fault Buggify"),
    ] {
        let text = explain(name).unwrap_or_else(|near| panic!("{name}: {near:?}"));
        assert!(text.contains(says), "{name}: {text}");
    }
}

#[test]
fn settings_of_a_model_are_its_own() {
    for (name, says) in [
        ("AntiEntropy", "writers"),
        ("Rumor.hunt_limit", "call is rejected"),
        ("model.Detectors.detector", "NfdE"),
        ("Phi", "threshold"),
        ("model.Raft.reads.Lease.drift_ppm", "field model.Raft.reads.Lease.drift_ppm"),
        ("clients[0].workload.keys", "field clients[0].workload.keys"),
        ("Reads", "Reads (of Raft"),
        ("NfdS", "shift"),
    ] {
        let text = explain(name).unwrap_or_else(|near| panic!("{name}: {near:?}"));
        assert!(text.contains(says), "{name}: {text}");
    }
    assert!(explain("Rumor.hunt").is_err());
}

#[test]
fn faults_are_those_of_the_engine() {
    let ours: Vec<String> = list(Kind::Faults).into_iter().map(|item| item.name).collect();
    let theirs: Vec<&str> = FaultKind::CATALOGUE.iter().map(|(name, _)| *name).collect();
    assert!(ours.starts_with(&theirs.iter().map(ToString::to_string).collect::<Vec<_>>()), "{ours:?}");
}

#[test]
fn a_product_leads_to_what_imitates_it() {
    for (product, name) in [
        ("Envoy", "service/envoy-panic"),
        ("netflix", "service/netflix-limits"),
        ("resilience4j", "service/resilience4j-breaker"),
        ("AWS", "service/aws-retry-quota"),
    ] {
        let text = explain(product).unwrap_or_else(|near| panic!("{product}: {near:?}"));
        assert!(text.contains(name), "{product}: {text}");
    }
    assert_eq!(explain("Zzyzx"), Err(Vec::new()));
}

#[test]
fn what_is_not_there_has_near_names() {
    assert!(explain("Partitoin").is_err_and(|near| near[0] == "Partition"));
    assert!(explain("cluster.nods").is_err_and(|near| near.contains(&"cluster.nodes".to_string())));
}

#[test]
fn a_field_is_found_without_its_path() {
    assert!(explain("pre-candidate").is_ok_and(|text| text.contains("role \"pre-candidate\" of")));
    assert!(explain("check_quorum").is_ok_and(|text| text.contains("field check_quorum of Raft")));
    assert!(explain("autoscale").is_ok_and(|text| text.contains("field autoscale of ServiceSpec")));
}
