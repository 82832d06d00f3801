//! Snapshot tests of the charts of small runs. Every chart must also be well-formed and deterministic, with no clipped
//! or overlapping labels.

use checks::verdict::{Verdict, Witness};
use reports::charts::run_charts::run_pictures;
use reports::charts::studies::distributions;
use reports::charts::timeline::timeline;
use reports::data::{Finding, Run};
use reports::draw::style::Layout;
use reports::pages::write_reports::write_run;
use reports::pages::write_studies::write_exploration;
use sim_core::faults::{Fault, PlannedFault, Trigger};
use sim_core::records::Record;
use sim_core::{Crash, Distribution, PartitionShape, Peer, Ratio, SimDuration, Target, Time, Violation};

use crate::toy::Setting;

fn minority(at: SimDuration, lasts: SimDuration) -> PlannedFault {
    let shape = PartitionShape::Minority;
    let fault = Fault::Partition { shape, clients: false, share: Ratio::ONE, message_kind: None };
    PlannedFault::new(Trigger::At(at), Target::Role("leader".into()), fault).lasting(lasts)
}

fn crashes(gap: SimDuration, lasts: SimDuration) -> PlannedFault {
    let gap = Distribution::Exponential { mean: gap };
    let when = Trigger::Every { gap, from: SimDuration::ZERO, until: None };
    PlannedFault::new(when, Target::One, Fault::Crash(Crash::LoseUnsynced)).lasting(lasts)
}

fn small() -> Record {
    let faults = vec![minority(SimDuration::ms(800), SimDuration::ms(900))];
    crate::toy::run(Setting {
        name: "toy/minority",
        seed: 7,
        nodes: 3,
        end: SimDuration::secs(3),
        rate: 4.0,
        faults,
    })
}

fn picture(record: &Record, case: &str, name: &str) -> String {
    let findings = crate::made::findings(case);
    let run = Run { findings: &findings, ..Run::of(record) };
    run_pictures(&run).into_iter().find(|(file, _)| file == name).expect("the picture").1
}

#[test]
fn charts_of_subscriptions_and_pools_state_their_peaks() {
    let record = crate::made::stalled_consumer();
    for (name, words) in [
        ("lag.svg", "orders/billing is 600 messages behind at 10.000 s"),
        ("publish-to-done.svg", "up to 6.02 s after its publication"),
        ("pools-and-locks.svg", "up to 18 requests waiting for n/db · deadlock at 5.000 s"),
    ] {
        let svg = picture(&record, "", name);
        assert!(svg.contains(words), "{name}: {svg}");
    }
}

#[test]
fn a_small_timeline() {
    insta::assert_snapshot!(picture(&small(), "", "timeline.svg"));
}

#[test]
fn a_small_throughput() {
    insta::assert_snapshot!(picture(&small(), "", "throughput.svg"));
}

#[test]
fn a_small_latency() {
    insta::assert_snapshot!(picture(&small(), "", "latency.svg"));
}

#[test]
fn a_stale_read() {
    insta::assert_snapshot!(picture(&crate::made::stale_read(), "stale-read", "witness.svg"));
}

#[test]
fn a_cycle_of_two() {
    insta::assert_snapshot!(picture(&crate::made::g_single(), "g-single", "cycle.svg"));
}

#[test]
fn a_distribution() {
    let (_, input) = crate::made::explorations().swap_remove(1);
    insta::assert_snapshot!(distributions::sheets(&input, Layout::Page).concat());
}

fn cases() -> Vec<(&'static str, Record)> {
    let run = |name, seed, nodes, end, rate, faults| {
        crate::toy::run(Setting { name, seed, nodes, end, rate, faults })
    };
    let (s, ms) = (SimDuration::secs, SimDuration::ms);
    let many =
        vec![minority(s(4), s(5)), crashes(ms(900), ms(700)), crashes(s(3), s(2)), minority(s(6), s(4))];
    let mut named = run("x", 1, 3, s(10), 3.0, vec![minority(s(8), s(1))]);
    named.scenario =
        "<script>alert('x')</script> & \"more\" of a name than fits in any heading at all".into();
    named.nodes[0].name = "frontend-load-balancer-0".into();
    named.nodes[1].place = "eu-west/eu-west-1a".into();
    vec![
        ("healthy", run("healthy", 1, 5, s(30), 20.0, vec![])),
        ("minority", run("minority", 7, 5, s(30), 20.0, vec![minority(s(8), s(9))])),
        ("crash loop", run("loop", 3, 5, s(60), 10.0, vec![crashes(ms(1200), ms(400))])),
        ("many faults", run("many", 4, 7, s(20), 10.0, many.clone())),
        ("many operations", run("busy", 5, 3, s(20), 200.0, vec![])),
        ("no operations", run("idle", 6, 9, s(20), 0.0, vec![])),
        ("one node", run("solo", 1, 1, s(5), 20.0, vec![crashes(s(1), ms(300))])),
        ("fifty nodes", run("crowd", 2, 50, s(20), 10.0, many)),
        ("ten minutes", run("long", 9, 5, s(600), 2.0, vec![crashes(s(1), ms(400))])),
        ("five milliseconds", run("short", 9, 5, ms(5), 5000.0, vec![])),
        ("stale-read", crate::made::stale_read()),
        ("g-single", crate::made::g_single()),
        ("long-argument", crate::made::long_argument()),
        ("stalled consumer", crate::made::stalled_consumer()),
        ("names", named),
        ("nothing", Record::default()),
    ]
}

#[test]
fn every_picture_is_well_formed_and_no_label_lies_on_another() {
    let mut complaints = Vec::new();
    for (case, record) in cases() {
        let findings = crate::made::findings(case);
        let run = Run { findings: &findings, ..Run::of(&record) };
        let pictures = run_pictures(&run);
        assert_eq!(pictures, run_pictures(&run), "{case}: the same twice");
        for (name, svg) in pictures {
            complaints.extend(
                crate::sheet::complaints(&svg).into_iter().map(|text| format!("{case}, {name}: {text}")),
            );
        }
    }
    for (case, input) in crate::made::explorations() {
        for svg in
            [Layout::Page, Layout::Phone].into_iter().flat_map(|layout| distributions::sheets(&input, layout))
        {
            complaints
                .extend(crate::sheet::complaints(&svg).into_iter().map(|text| format!("{case}: {text}")));
        }
    }
    assert!(complaints.is_empty(), "\n{}", complaints.join("\n"));
}

#[test]
fn the_ids_of_a_page_are_unique() {
    for (case, record) in cases() {
        let findings = crate::made::findings(case);
        let run = Run { findings: &findings, ..Run::of(&record) };
        let page = reports::pages::run::run_page(&run, &run_pictures(&run));
        let mut ids = std::collections::BTreeSet::new();
        for (id, _) in page.split(" id=\"").skip(1).filter_map(|rest| rest.split_once('"')) {
            assert!(ids.insert(id), "{case}: two elements have the id {id}");
        }
        assert!(case == "nothing" || ids.iter().any(|id| id.ends_with("-narrow-title")), "{case}: {ids:?}");
    }
}

/// Covers both a small and a large cluster.
#[test]
fn a_timeline_shows_who_is_cut_off() {
    for nodes in [22, 200] {
        let faults = vec![minority(SimDuration::secs(8), SimDuration::secs(9))];
        let record = crate::toy::run(Setting {
            name: "parted",
            seed: 7,
            nodes,
            end: SimDuration::secs(30),
            rate: 5.0,
            faults,
        });
        let cut_off = &record.parted.first().expect("a partition").groups[0];
        assert_eq!(cut_off.len(), (nodes as usize - 1) / 2);
        let svg = timeline(&Run::of(&record));
        assert!(svg.contains("cut off by a partition"), "{nodes}: no key");
        if nodes == 22 {
            // One fill pattern appears in the lane of each isolated node, and once in the legend.
            let looks: Vec<&str> =
                svg.split("fill=\"url(#").skip(1).filter_map(|rest| rest.split(')').next()).collect();
            let is_cut_off =
                |look: &&str| looks.iter().filter(|other| *other == look).count() == cut_off.len() + 1;
            assert!(looks.iter().any(is_cut_off), "{looks:?}");
        } else {
            let names: Vec<String> =
                cut_off.iter().map(|node| record.nodes[node.index()].name.clone()).collect();
            let listed =
                svg.split("99 cut off: ").nth(1).and_then(|rest| rest.split('<').next()).expect("a list");
            assert!(names.iter().all(|name| listed.split(' ').any(|other| other == name)), "{listed}");
        }
    }
}

#[test]
fn what_stopped_a_run_is_said_once() {
    let mut record = small();
    let (at, node) = (Time::ZERO + SimDuration::secs(2), Peer::node(0));
    let property = "leader completeness".to_string();
    record.violation = Some(Violation { at, node, property: property.clone(), detail: String::new() });
    let finding = |check: &str, anomaly: String| {
        let witness = Witness { anomaly, ..Witness::default() };
        Finding { check: check.into(), verdict: Verdict::Fail(Box::new(witness)), detail: String::new() }
    };
    let findings = [finding("invariants", property), finding("linearizable", "stale read".into())];
    let svg = timeline(&Run { findings: &findings, ..Run::of(&record) });
    assert!(svg.contains("violated at n0: leader completeness"), "{svg}");
    assert!(svg.contains("linearizable fails: stale read") && !svg.contains("invariants fails"), "{svg}");
}

#[test]
fn reports_are_written_whole_and_stale_pictures_go() {
    let folder = std::env::temp_dir().join(format!("squall-reports-{}", std::process::id()));
    let findings = crate::made::findings("stale-read");
    let record = crate::made::stale_read();
    let metrics = crate::made::metrics();
    let run = Run {
        record: &record,
        findings: &findings,
        metrics: &metrics,
        replay: "squall replay <x>",
        ..Run::of(&record)
    };
    let paths = write_run(&run, &folder).expect("a writable folder");
    let names: Vec<String> =
        paths.iter().map(|path| path.file_name().expect("a name").to_string_lossy().into_owned()).collect();
    let expected =
        ["report.html", "timeline.svg", "throughput.svg", "latency.svg", "staleness.svg", "witness.svg"];
    assert_eq!(names, expected);
    let page = std::fs::read_to_string(&paths[0]).expect("the page");
    assert!(page.contains("squall replay &lt;x&gt;") && !page.contains("squall replay <x>"));
    for outside in ["http://", "https://", "<script", "@import", "url(h"] {
        let found = page.replace("http://www.w3.org/2000/svg", "").contains(outside);
        assert!(!found, "{outside} in a page that stands alone");
    }
    write_run(&Run::of(&Record::default()), &folder).expect("a writable folder");
    let mut left: Vec<String> = std::fs::read_dir(&folder)
        .expect("the folder")
        .map(|file| file.expect("a file").file_name().to_string_lossy().into_owned())
        .collect();
    left.sort();
    assert_eq!(left, [".squall-files", "report.html", "timeline.svg"]);
    let (_, input) = crate::made::explorations().swap_remove(0);
    assert_eq!(write_exploration(&input, &Default::default(), &folder).expect("a writable folder").len(), 2);
    std::fs::remove_dir_all(&folder).expect("a removable folder");
    let file = folder.with_extension("file");
    std::fs::write(&file, "in the way").expect("a file");
    let error = write_run(&run, &file).expect_err("a file is no folder");
    assert!(error.to_string().contains("cannot make the folder"), "{error}");
    std::fs::remove_file(&file).expect("a removable file");
}
