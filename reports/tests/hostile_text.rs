//! Tests that user-supplied text is escaped on every kind of page and in its charts.

use std::path::{Path, PathBuf};

use checks::metric::descriptor::Better;
use checks::verdict::{Verdict, Witness};
use reports::data::answer::{Answer, Evidence};
use reports::data::comparison::{ComparedMetric, ComparedPolicy, Comparison};
use reports::data::distributions::{Distributions, Failure, Histogram};
use reports::data::phases::{Mean, Measure, PhaseTable, Unit};
use reports::data::stability::{LoadPoint, Stability, TriggerThreshold};
use reports::data::sweep::{Parameter as SweepParameter, Point as SweepPoint, Sensitivity, Sweep};
use reports::data::{Finding, Run};
use reports::pages::fleet::{Fleet, FleetFailure};
use reports::pages::folder::ReportError;
use reports::pages::hunt::{FailureSection, write_hunt};
use reports::pages::player::{Player, PlayerData, Source};
use reports::pages::table::Table;
use sim_core::observers::recording::{Annotations, Recording};
use sim_core::{Peer, SimDuration, Time, Violation};

/// Text that breaks markup unless escaped: it closes an attribute, opens an element, and contains an entity, a control
/// character and a bidirectional override.
const HOSTILE: &str = "\"><evil>&evil;\u{1}\u{202e}";
const ESCAPED: &str = "&quot;&gt;&lt;evil&gt;&amp;evil;\u{fffd}\u{fffd}";

fn hostile() -> String {
    HOSTILE.into()
}

fn table() -> Table {
    Table { title: hostile(), head: vec![hostile()], rows: vec![vec![hostile()]], numbers: Vec::new() }
}

fn answer() -> Answer {
    Answer {
        verdict: None,
        lines: vec![hostile(); 2],
        evidence: vec![Evidence::Text(hostile()), Evidence::Command(hostile()), Evidence::Table(table())],
        caveats: vec![hostile()],
        replay: hostile(),
        next: vec![("next", hostile())],
    }
}

fn assert_inert(name: &str, document: &str) {
    assert!(document.contains(ESCAPED), "{name} lacks the text");
    for raw in ["<evil", "&evil;", "\u{1}", "\u{202e}"] {
        assert!(!document.contains(raw), "{name} contains {raw:?}");
    }
}

/// Checks every file that `write` creates.
fn check(kind: &str, write: impl FnOnce(&Path) -> Result<Vec<PathBuf>, ReportError>) {
    let folder = std::env::temp_dir().join(format!("squall-hostile-{kind}-{}", std::process::id()));
    let paths = write(&folder).expect("a writable folder");
    assert!(paths.len() >= 2, "{paths:?}");
    for path in paths {
        assert_inert(&path.display().to_string(), &std::fs::read_to_string(&path).expect("a readable file"));
    }
    std::fs::remove_dir_all(&folder).expect("a removable folder");
}

#[test]
fn run_pages_with_and_without_the_player() {
    let mut record = crate::made::stale_read();
    (record.scenario, record.scenario_hash) = (hostile(), hostile());
    record.nodes.iter_mut().for_each(|node| node.name = hostile());
    record.marks.insert(hostile(), 1);
    record.violation =
        Some(Violation { at: Time::ZERO, node: Peer::node(0), property: hostile(), detail: hostile() });
    let (entries, story) = (vec![0, 1], vec![hostile()]);
    let witness = Witness { anomaly: hostile(), headline: hostile(), story, entries, ..Witness::default() };
    let findings = [Verdict::Pass, Verdict::Unknown(hostile()), Verdict::Fail(Box::new(witness))]
        .map(|verdict| Finding { check: hostile(), verdict, detail: hostile() });
    let (metrics, texts) = ([(hostile(), 1.0)], [hostile()]);
    let run =
        Run { findings: &findings, metrics: &metrics, replay: HOSTILE, about: HOSTILE, ..Run::of(&record) };
    let played =
        PlayerData { recording: &Recording::default(), fault_lines: &[], duration: SimDuration::secs(1) };
    let source = Source { text: HOSTILE, overrides: &texts, build: HOSTILE };
    check("run", |folder| reports::pages::write_reports::write_run(&run, folder));
    let failures = [FailureSection::new(hostile(), hostile(), Some(&run))];
    check("hunt", |folder| Ok(vec![write_hunt(HOSTILE, &answer(), &failures, folder)?; 2]));
    let annotations = Annotations::default();
    let player = Player::new(played, &annotations).live(&source);
    check("live", |folder| reports::pages::write_reports::write_player(&run, &player, folder));
}

#[test]
fn exploration_page() {
    let input = Distributions {
        scenario: hostile(),
        seeds: vec![1, 2],
        failed: vec![0],
        failures: vec![Failure { seed: 1, check: hostile(), detail: hostile(), replay: hostile() }],
        metrics: Vec::from_iter(Histogram::of(&hostile(), vec![1.0, 2.0], &[0])),
        undecided: vec![1],
        curves: Vec::new(),
    };
    check("exploration", |folder| {
        reports::pages::write_studies::write_exploration(&input, &answer(), folder)
    });
}

#[test]
fn comparison_page() {
    let policy = ComparedPolicy { values: vec![1.0, 2.0], difference: 1.0, ..ComparedPolicy::default() };
    let values = vec![vec![Some(Mean { mean: 1.0, ci95: 0.5 })]];
    let measures = vec![Measure { name: hostile(), unit: Unit::Count, values }];
    let input = Comparison {
        title: hostile(),
        labels: vec![hostile(); 2],
        baseline: 0,
        worlds: 2,
        metrics: vec![ComparedMetric { name: hostile(), better: Better::Less, policies: vec![policy; 2] }],
        origin: hostile(),
        phases: Some(PhaseTable { systems: vec![hostile()], phases: vec![hostile()], measures, seeds: 2 }),
    };
    check("comparison", |folder| {
        reports::pages::write_studies::write_comparison(&input, (&Default::default(), &[]), &answer(), folder)
    });
}

#[test]
fn sweep_page() {
    let point = |value: f64| SweepPoint {
        label: hostile(),
        values: vec![hostile(); 2],
        coordinates: vec![value; 2],
        means: vec![(value, 0.1); 2],
        keeps: true,
        worlds: 2,
    };
    let parameters = vec![(Some(0.5), Some(0.5)); 2];
    let input = Sweep {
        title: hostile(),
        parameters: vec![SweepParameter { path: hostile(), log: false }; 2],
        grid: true,
        metrics: vec![hostile(); 2],
        points: vec![point(1.0), point(2.0)],
        best: Some(0),
        pareto: Some([(0, true), (1, true)]),
        front: vec![0],
        sensitivity: vec![Sensitivity { metric: hostile(), r_squared: None, parameters }],
    };
    check("sweep", |folder| {
        reports::pages::write_studies::write_sweep(&input, (&Default::default(), table()), &answer(), folder)
    });
}

#[test]
fn stability_page() {
    let input = Stability {
        title: hostile(),
        trigger: hostile(),
        recovered: hostile(),
        load: hostile(),
        shortest_ns: 1e6,
        longest_ns: 1e9,
        sizes: vec![hostile(); 2],
        loads: vec![LoadPoint {
            label: hostile(),
            region: hostile(),
            sizes: vec![TriggerThreshold::Shortest { stuck: 1e6 }; 2],
        }],
    };
    check("stability", |folder| reports::pages::write_studies::write_stability(&input, &answer(), folder));
}

#[test]
fn fleet_page() {
    let (cause, detail, replay, player) = (hostile(), hostile(), hostile(), hostile());
    let failure =
        FleetFailure { cause, detail, replay, player, commits: vec![hostile()], runs: 1, events: 1 };
    let fleet =
        Fleet { days: vec![(hostile(), 1, 1)], failures: vec![failure], commits: vec![(hostile(), 1, 1, 1)] };
    assert_inert("the fleet page", &reports::pages::fleet::fleet_page(&fleet));
}
