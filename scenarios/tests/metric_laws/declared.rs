//! Laws that walk the list of all metrics, and hold each to its declaration.

use checks::metric::declaration::{self, Kind, Quantity, Unended, Unit};
use checks::metric::descriptor::Better;
use checks::metric::unfinished::Measured;
use checks::metric::{self, MetricDescriptor, Phases};
use scenarios::format::validated::ValidScenario;
use sim_core::Time;

use super::outcome;
use super::pairs::{PAIRS, Pair, RAFT, SET, SWIM};

pub fn parse(text: &str, set: &[&str]) -> ValidScenario {
    let set: Vec<String> = set.iter().map(ToString::to_string).collect();
    ValidScenario::parse("a law", text, &set).unwrap_or_else(|reason| panic!("{text}: {reason}"))
}

/// Returns a run's metrics, each of which has been checked against its unit.
fn measured(text: &str, set: &[&str], seed: u64) -> Measured {
    let mut found = outcome(&parse(text, set), seed);
    let mut measured =
        Measured { metrics: found.metrics, upper_bounds: found.upper_bounds, unfinished: Vec::new() };
    if text == SET {
        // Only a run of programs has this mark, which turns Maelstrom's metrics on.
        found.record.marks.insert("server messages".into(), 1);
        let end = found.record.ended;
        measured = metric::measure(
            &found.record,
            &Phases { heal_at: end, calm_from: end, stop_at: end },
            Time::ZERO..end,
        );
    }
    for (name, value) in &measured.metrics {
        let upper = measured.upper_bounds.get(name).unwrap_or(value);
        let fits = match metric::quantity(name).unwrap_or_else(|| panic!("{name} declares nothing")).unit {
            Unit::OfMeasure => true,
            Unit::Count => *value >= 0.0 && value.fract() == 0.0,
            Unit::Share => *value >= 0.0 && *upper <= 1.0,
            Unit::Milliseconds(Unended::Impossible) | Unit::Steps(Unended::Impossible) => {
                *value >= 0.0 && upper == value
            }
            Unit::Milliseconds(_) => (0.0..=found.record.ended.since(Time::ZERO).as_ms_f64()).contains(value),
            Unit::Ratio | Unit::Steps(_) | Unit::PerSecond | Unit::Bytes | Unit::Currency => *value >= 0.0,
        };
        assert!(fits && value.is_finite() && value <= upper, "{name} is {value} to {upper} with {set:?}");
    }
    measured
}

/// Returns the built-in metrics. Other tests may have added custom ones.
fn built_in() -> impl Iterator<Item = (&'static MetricDescriptor, Quantity)> {
    metric::all().filter_map(|own| Some((own, metric::quantity(own.name)?)))
}

/// Returns whether a system that never finishes must do worse by a metric.
fn shows_progress(Quantity { kind, unit, scope, .. }: Quantity) -> bool {
    match (unit, kind) {
        _ if scope == declaration::Scope::Study => false,
        (Unit::Milliseconds(unended) | Unit::Steps(unended), _) => unended != Unended::Impossible,
        (Unit::Share, Kind::Leadership) => true,
        (
            _,
            Kind::Availability
            | Kind::Throughput
            | Kind::Backlog
            | Kind::Spread
            | Kind::Detection
            | Kind::Convergence
            | Kind::Latency
            | Kind::JobTime
            | Kind::DeliveryTime
            | Kind::Recovery
            | Kind::FirstElection,
        ) => true,
        // These count effort, mistakes or events, of which a stuck system may rightly have few.
        (
            _,
            Kind::Operations
            | Kind::Traffic
            | Kind::Cost
            | Kind::Calls
            | Kind::Waste
            | Kind::Mistakes
            | Kind::FalsePositives
            | Kind::Consistency
            | Kind::Leadership
            | Kind::Faults
            | Kind::Recorded,
        ) => false,
        // No single run has these.
        (_, Kind::ErrorRate | Kind::Wait | Kind::CheckFailures) => false,
    }
}

fn names(pair: &Pair) -> impl Iterator<Item = &'static str> {
    pair.metrics.split(", ")
}

#[test]
fn every_metric_of_progress_has_a_pair() {
    let has_pair = |name: &str| PAIRS.iter().flat_map(names).any(|listed| listed == name);
    let lacking = built_in().filter(|(own, quantity)| shows_progress(*quantity) && !has_pair(own.name));
    assert_eq!(lacking.map(|(own, _)| own.name).collect::<Vec<_>>(), [""; 0]);
    assert!(built_in().count() > 150);
}

/// Returns the ways in which a pair breaks the law.
fn complaints(pair: &Pair, seed: u64) -> Vec<String> {
    let (done, stuck) = (measured(pair.scenario, &[], seed), measured(pair.scenario, pair.stuck, seed));
    let mut complaints = Vec::new();
    for declared in names(pair) {
        let is_member = |name: &&String| metric::descriptor(name).is_some_and(|own| own.name == declared);
        let Some(name) = done.metrics.keys().find(is_member) else {
            complaints.push(format!("{declared} is absent from the run that finishes"));
            continue;
        };
        let (good, bad) = (done.metrics[name], stuck.metrics.get(name).copied().unwrap_or(f64::NAN));
        let is_unbounded = stuck.upper_bounds.get(name) == Some(&f64::INFINITY);
        let quantity = metric::quantity(name).expect(name);
        let is_worse = match (quantity.unit, metric::descriptor(name).expect(name).better) {
            // A rumor that died out has no more rounds, and an election that never ends may stay in its first term.
            (Unit::Steps(_), _) => is_unbounded,
            (Unit::Milliseconds(_), _) => is_unbounded && bad > good,
            (_, Better::Less) => bad > good,
            (_, Better::More | Better::Unknown) => bad < good,
        };
        if !is_worse || done.upper_bounds.contains_key(name) {
            let bounds = [&done, &stuck].map(|run| run.upper_bounds.get(name));
            complaints.push(format!(
                "seed {seed}: {name} is {good}, and {bad} if stuck; the bounds are {bounds:?}"
            ));
        }
    }
    complaints
}

#[test]
fn a_system_that_never_finishes_does_not_beat_one_that_does() {
    let found: Vec<String> = PAIRS
        .iter()
        .zip([1, 2].into_iter().cycle())
        .flat_map(|(pair, seed)| complaints(pair, seed))
        .collect();
    assert!(found.is_empty(), "{}", found.join("\n"));
}

#[test]
fn a_run_with_nothing_to_measure_has_no_good_value() {
    let without_clients = measured(RAFT, &["clients=[]", "faults=[]"], 1);
    let without_crashes = measured(SWIM, &["faults=[]"], 1);
    let without_time = measured(RAFT, &["clients=[]", "faults=[]", "run.duration=1ms"], 1);
    let earned = [&[Kind::FirstElection, Kind::Leadership][..], &[], &[]];
    for (run, earned) in [without_clients, without_crashes, without_time].iter().zip(earned) {
        for name in run.metrics.keys() {
            let quantity = metric::quantity(name).expect(name);
            let is_claim =
                shows_progress(quantity) || [Kind::Consistency, Kind::Waste].contains(&quantity.kind);
            assert!(!is_claim || earned.contains(&quantity.kind), "{name} is {}", run.metrics[name]);
        }
    }
}

#[test]
fn names_agree_with_the_declared_units() {
    for (own, quantity) in built_in() {
        let has_word = |word: &str| own.name.split('_').any(|part| part == word);
        assert!(!has_word("ms") || matches!(quantity.unit, Unit::Milliseconds(_)), "{}", own.name);
        assert!(!has_word("share") || quantity.unit == Unit::Share, "{}", own.name);
        assert_eq!(own.name.ends_with("_per_s"), quantity.unit == Unit::PerSecond, "{}", own.name);
        assert!(metric::reach_of(own.name).is_none_or(metric::is_share), "{}", own.name);
    }
}
