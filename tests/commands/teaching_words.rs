//! Tests that verdicts and charts agree with the header comments of library files: stale has one meaning, and a
//! comparison charts the metrics that it is about.

use checks::metric::is_known;
use scenarios::format::header_comment::Header;
use scenarios::format::library;
use studies::compare::file::sources;

use crate::common::{folder, json, out, squall};

/// Number of metrics that a comparison's charts hold.
const CHARTED_MAX: usize = 12;

#[test]
fn a_read_that_goes_back_during_a_write_is_not_called_stale() {
    let text = out(&squall(&["run", "quorum/read-repair-race"]));
    assert!(text.contains("New/old inversion: "), "{text}");
    assert!(!text.to_lowercase().contains("stale read: "), "{text}");
}

#[test]
fn the_witness_of_a_stale_read_names_the_completed_write() {
    let text = out(&squall(&["run", "lesson/cap-stale-read"]));
    assert!(text.contains("Stale read: "), "{text}");
    assert!(text.contains("\"write x0 2\" of c0 completed at 1.3s"), "{text}");
    assert!(text.contains("of c1 began 1.3s later, at 2.6s"), "{text}");
}

/// The book's page on quorums explains the stale reads of these scenarios, in which R + W > N, by one setting each.
#[test]
fn intersecting_quorums_give_stale_reads_only_if_sloppy_or_ordered_by_wrong_clocks() {
    let stale_share = |arguments: &[&str]| {
        let document = json(&squall(&[&["run", "--json"], arguments].concat()));
        document["metrics"]["stale_share"].as_f64().expect("a share")
    };
    for (scenario, fix) in [
        ("quorum/partition-sloppy", "model.Quorum.sloppy=None"),
        ("quorum/lww-skew-loses-writes", "model.Quorum.versions=Numbered"),
    ] {
        assert!(stale_share(&[scenario]) > 0.05, "{scenario}");
        assert!(stale_share(&[scenario, "--set", fix]) <= 0.0, "{scenario}");
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn every_comparison_charts_the_metrics_that_its_comment_names() {
    for name in library::comparisons() {
        let (_, settings) = sources(&[name.to_string()]).expect("a comparison");
        let look_for = Header::of_library(name).look_for;
        let named = look_for.split('`').skip(1).step_by(2).filter(|word| is_known(word));
        if settings.metrics.is_empty() {
            check_charts(name, &named.collect::<Vec<_>>());
            continue;
        }
        let metrics = settings.metrics.iter().map(|metric| metric.name.as_str());
        let charted: Vec<&str> = metrics.chain(settings.bounds.iter().map(|b| b.metric.as_str())).collect();
        assert!(charted.len() <= CHARTED_MAX, "{name}");
        for metric in named {
            assert!(charted.contains(&metric), "{name} does not compare {metric}");
        }
    }
}

/// Runs a comparison of all metrics, which are more than its charts hold, and looks for the `named` ones there.
fn check_charts(name: &str, named: &[&str]) {
    assert!(!named.is_empty(), "{name}: list `metrics`, or name one under \"Look for:\"");
    let dir = folder(&format!("charted-{}", name.replace('/', "-")));
    squall(&["compare", name, "--seeds", "2", "--out", dir.to_str().expect("a path")]);
    for file in ["effect.svg", "candidates.svg"] {
        let svg = std::fs::read_to_string(dir.join(file)).expect(file);
        for metric in named {
            let title = metric.replace("_ms", "").replace('_', " ");
            assert!(svg.contains(&format!(">{title}")), "{name}: {file} lacks {title}");
        }
    }
}
