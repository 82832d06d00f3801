//! Tests of failure detectors and SWIM against published results, using the library's scenarios.

use models::epidemic::swim::formulas::{periods_to_first_probe, periods_to_first_probe_unsynchronised};
use scenarios::runner::{RunOptions, run};

/// Returns the value of `metric` for each seed, skipping runs that lack it.
fn values(name: &str, set: &[&str], seeds: u64, metric: &str) -> Vec<f64> {
    let set: Vec<String> = set.iter().map(|text| (*text).to_string()).collect();
    let loaded = scenarios::resolve::load(name, &set).unwrap_or_else(|error| panic!("{error}"));
    let one = |seed| run(&loaded, seed, &RunOptions { unchecked: true }).metrics.get(metric).copied();
    (1..=seeds).filter_map(one).collect()
}

fn mean(values: &[f64]) -> f64 {
    values.iter().sum::<f64>() / values.len() as f64
}

/// Returns mistake recurrence time, mistake duration and accuracy from Chen's closed form for NFD-S (ToC'02, theorem 5
/// and proposition 3). Assumes an interval of 1 and exponential delays with mean `delay`, in seconds.
fn nfd_s(loss: f64, delay: f64, shift: f64) -> [f64; 3] {
    // Probability that a heartbeat sent `age` ago has not arrived.
    let missing = |age: f64| if age <= 0.0 { 1.0 } else { loss + (1.0 - loss) * libm::exp(-age / delay) };
    let more = shift.ceil() as i32;
    let suspects = |x: f64| (0..=more).map(|j| missing(shift + x - f64::from(j))).product::<f64>();
    // Probability that the detector starts to suspect at a freshness point, the time by which a heartbeat is due.
    let change = (1.0 - missing(shift + 1.0)) * suspects(0.0);
    let steps = 100_000;
    let mean = (0..steps).map(|i| suspects((f64::from(i) + 0.5) / f64::from(steps))).sum::<f64>();
    let mistaken = mean / f64::from(steps);
    [1.0 / change, mistaken / change, 1.0 - mistaken]
}

/// Checks NFD-S with interval 1, loss 0.01 and exponential delays of mean 0.02, and other settings against the closed
/// form.
#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn chens_table() {
    let of = |set: &[&str], seeds| {
        ["mistake_recurrence_ms", "mistake_duration_ms", "accuracy"]
            .map(|metric| mean(&values("detector/chen", set, seeds, metric)))
    };
    let near = |what: &str, ours: [f64; 3], theirs: [f64; 3]| {
        println!("{what}: ours {ours:?}, theory {theirs:?}");
        for ((ours, theirs), unit) in ours.into_iter().zip(theirs).zip([1e3, 1e3, 1.0]) {
            let ours = ours / unit;
            assert!((ours / theirs - 1.0).abs() < 0.03, "{what}: ours {ours}, theory {theirs}");
        }
    };
    let shift = |ms: u32| format!("model.Detectors.detector.NfdS.shift=\"{ms}ms\"");
    near("shift 50ms", of(&[&shift(50)], 1), [11.07, 0.1252, 0.988688]);
    near("shift 100ms", of(&[&shift(100)], 3), [60.59, 0.5659, 0.990660]);
    // Short runs must not bias the results, although most pairs see at most one mistake in 100 s.
    let short = "run.duration=\"100s\"";
    near("shift 100ms, short runs", of(&[&shift(100), short], 60), [60.59, 0.5659, 0.990660]);
    let lossy = ["network.link.loss=5%", "network.link.latency=Exponential(mean: \"100ms\")"];
    near("loss 5 %", of(&[&shift(200), lossy[0], lossy[1]], 1), nfd_s(0.05, 0.1, 0.2));
}

/// Without loss or jitter, accuracy is 1 and the mistake recurrence metric is absent.
#[test]
fn a_perfect_detector_has_an_accuracy_of_one() {
    let set = ["network.link.loss=0%", "network.link.latency=Fixed(\"10ms\")", "run.duration=\"50s\""];
    assert_eq!(values("detector/chen", &set, 1, "accuracy"), [1.0]);
    assert_eq!(values("detector/chen", &set, 1, "mistakes"), [0.0]);
    assert!(values("detector/chen", &set, 1, "mistake_recurrence_ms").is_empty());
}

/// Checks the mean number of periods until a dead member is first probed, with synchronised periods (SWIM §3.1) and
/// with random offsets. The tolerance is three standard errors. For random offsets, the references give 0.95 to 1.0
/// periods; the exact values are 0.953 and 0.996.
#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn swims_first_probe() {
    for (nodes, seeds) in [(10, 2000), (100, 600)] {
        for phases in ["Together", "Random"] {
            let (phases_set, nodes_set) =
                (format!("model.Swim.phases={phases}"), format!("cluster.nodes={nodes}"));
            let set = [phases_set.as_str(), nodes_set.as_str(), "run.duration=\"25s\""];
            let together = phases == "Together";
            // The crash happens 20 ms into a period.
            let early = if together { 20.0 } else { 0.0 };
            let found = values("swim/crash-detection", &set, seeds, "first_probe_ms");
            let periods: Vec<f64> = found.iter().map(|ms| (ms + early) / 1e3).collect();
            // A probe already in flight may detect the crash instead, so a few runs lack the metric.
            assert!(periods.len() as u64 >= seeds - seeds / 50, "crashes are found by later probes");
            let ours = mean(&periods);
            let theirs = if together {
                periods_to_first_probe(nodes)
            } else {
                periods_to_first_probe_unsynchronised(nodes)
            };
            let deviation = if together { (theirs * (theirs - 1.0)).sqrt() } else { theirs };
            let error = 3.0 * deviation / (seeds as f64).sqrt();
            println!("{nodes} nodes, {phases}: {ours}, theory {theirs}, three errors {error}");
            assert!((ours - theirs).abs() < error, "ours {ours}, theory {theirs}, three errors {error}");
        }
    }
}

/// The scenario spells out the settings that `Memberlist()` derives for its size, so both must produce the same run.
#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn memberlist_is_swim_with_its_defaults() {
    let fingerprint = |set: &[&str]| {
        let set: Vec<String> = set.iter().map(ToString::to_string).collect();
        let loaded = scenarios::resolve::load("swim/slow-processor-false-positives", &set);
        run(&loaded.unwrap_or_else(|error| panic!("{error}")), 1, &RunOptions::default()).record.fingerprint
    };
    assert_eq!(fingerprint(&["model=Memberlist()"]), fingerprint(&[]));
    assert_ne!(fingerprint(&["model=Memberlist(suspicion_mult: 5)"]), fingerprint(&[]));
}

/// With Lifeguard, slow members raise fewer false positives about healthy ones.
#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn lifeguard_spares_the_healthy() {
    let of = |set: &[&str]| values("swim/slow-processor-false-positives", set, 2, "false_positives_healthy");
    let (with, without) = (mean(&of(&[])), mean(&of(&["model.Swim.lifeguard=None"])));
    println!("false positives about healthy members: {with} with Lifeguard, {without} without");
    assert!(without > 100.0 && with < without / 4.0, "{with} with, {without} without");
}
