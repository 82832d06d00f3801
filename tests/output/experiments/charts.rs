//! Tests the curves and the other charts of studies.

use std::path::Path;

use super::{document, read, text, text_in};
use crate::common::folder;

const RUMOR: &str = "gossip/ten-vs-thousand --metric rounds_last --seeds 4";

fn assert_slides(dir: &Path) {
    let files = dir.read_dir().unwrap().map(|entry| entry.unwrap().file_name().into_string().unwrap());
    let charts: Vec<String> = files.filter(|name| name.contains(".svg")).collect();
    assert!(!charts.is_empty());
    for name in charts {
        let svg = read(dir, &name);
        let size = svg.split_once("viewBox=\"0 0 ").unwrap().1.split_once('"').unwrap().0;
        let size: Vec<f64> = size.split(' ').map(|number| number.parse().unwrap()).collect();
        assert!(16.0 * size[1] <= 9.0 * size[0], "{name}: {size:?}");
    }
}

#[test]
fn a_sweep_of_one_setting_leads_with_its_curve() {
    let dir = folder("experiments/one");
    let printed = text_in(&dir, &format!("sweep {RUMOR} --vary nodes=10,100,1000 --out ."));
    assert!(printed.starts_with("rounds_last rises from "), "{printed}");
    assert!(printed.contains("nodes (log scale)") && !printed.contains("variance"), "{printed}");
    let page = read(&dir, "report.html");
    assert!(page.contains("curve-title") && !page.contains("variance"));
    let chart = read(&dir, "curve.svg");
    assert!([">10<", ">100<", ">1000<", "(log scale)"].iter().all(|label| chart.contains(label)), "{chart}");
}

#[test]
fn compare_and_sweep_have_the_same_lines() {
    let [swept, compared] = ["sweep", "compare"].map(|verb| {
        document(&format!("{verb} {RUMOR} --set fanout=2 --vary nodes=20..60:3 --vary fanout=1,4"))
    });
    assert_eq!(swept["curves"], compared["curves"]);
    let curve = &swept["curves"][0];
    assert_eq!(curve["log"], false);
    assert_eq!([&curve["lines"][0]["label"], &curve["lines"][1]["label"]], ["fanout=1", "fanout=4"]);
    let point = &curve["lines"][1]["points"][1];
    let alone = document("explore gossip/ten-vs-thousand --set nodes=40 --set fanout=4 --seeds 4");
    assert_eq!(point["x"], 40.0);
    assert_eq!(point["mean"], alone["metrics"]["rounds_last"]["mean"]);
}

#[test]
fn noise_is_neither_a_trend_nor_explained() {
    let line = format!("sweep {RUMOR} --vary nodes=100,101,102");
    let printed = text(&line);
    assert!(printed.starts_with("rounds_last shows no clear change with nodes"), "{printed}");
    let found = document(&line);
    let points = found["points"].as_array().unwrap();
    let column = |key: &'static str| {
        points.iter().map(move |point| point["metrics"]["rounds_last"][key].as_f64().unwrap())
    };
    let square = |value: f64| value * value;
    let overall = column("mean").sum::<f64>() / 3.0;
    let between: f64 = column("mean").map(|mean| 4.0 * square(mean - overall)).sum();
    // With four seeds, an interval is 3.182 / 2 standard deviations.
    let within: f64 = column("ci95").map(|half| 3.0 * square(half / 1.591)).sum();
    let share = found["sensitivity"]["rounds_last"]["first_order"][0].as_f64().unwrap();
    assert!(within > 0.0 && (share - between / (between + within)).abs() < 0.001, "{share}");
}

#[test]
fn long_labels_keep_the_part_that_differs() {
    let dir = folder("experiments/labels");
    let values = r#"Uniform(min:"150ms",max:"300ms"),Uniform(min:"500ms",max:"1s")"#;
    text_in(
        &dir,
        &format!(
            "compare raft/first-election --vary election_timeout={values} --metric leader_first_ms --seeds 2 --out ."
        ),
    );
    let chart = read(&dir, "candidates.svg");
    let labels: Vec<&str> = chart.split("</text>").filter_map(|part| part.rsplit('>').next()).collect();
    assert!(
        ["150ms", "500ms"].iter().all(|part| labels.iter().any(|label| label.contains(part))),
        "{labels:?}"
    );
}

#[test]
fn the_charts_of_studies_fit_a_slide() {
    for line in [
        "explore raft/leader-crash --seeds 2",
        "compare raft/leader-crash --set min_running=2 --vary nodes=3,5,7 --seeds 2",
        "sweep gossip/ten-vs-thousand --vary nodes=10,20 --vary fanout=1..8:8 --metric rounds_last,messages --seeds 2",
    ] {
        let dir = folder("experiments/slides");
        text_in(&dir, &format!("{line} --out ."));
        assert_slides(&dir);
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn the_readme_shows_the_chart_of_its_question() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR"));
    let readme = read(root, "README.md");
    let question = readme
        .lines()
        .find_map(|line| line.strip_prefix("squall sweep ").filter(|line| line.contains("--out")))
        .unwrap();
    let dir = folder("experiments/readme");
    text_in(&dir, &format!("sweep {question}"));
    let is_current = read(&dir, "stale/curve.svg") == read(root, "book/src/figures/stale-reads.svg");
    assert!(is_current, "replace the figure by {}/stale/curve.svg", dir.display());
}

#[test]
fn a_curve_shows_what_its_means_leave_out() {
    let dir = folder("experiments/gaps");
    let printed = text_in(
        &dir,
        "sweep quorum/r1w1-stale --vary loss=0,20%,100% --metric latency_ms_p50 --seeds 2 --out .",
    );
    let headline = printed.lines().next().unwrap();
    assert!(headline.starts_with("2 of 6 runs have no value, including all with loss=100%"), "{headline}");
    assert!(headline.ends_with("of all operations fail, and do not count"), "{headline}");
    assert!(read(&dir, "curve.svg").contains(">no value<"));
}
