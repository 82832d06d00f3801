//! A study goes from a typed request to typed findings, without a command line.

use std::cell::RefCell;
use std::sync::atomic::AtomicBool;

use scenarios::campaigns::Campaign;
use studies::compare::study::{Request, Study};
use studies::document::to_json;
use studies::options::metric_names::Completion;
use studies::options::parameter::listed;

fn request(metric: &str) -> Request {
    Request {
        scenarios: vec!["solo/restart".into()],
        overrides: vec!["checks=[]".into()],
        vary: vec![listed("loss=0%,50%").expect("two values")],
        change: Vec::new(),
        metrics: vec![metric.into()],
        bounds: Vec::new(),
        gates: Vec::new(),
        baseline: None,
        seeds: Some(1..3),
        precision: None,
        margin: None,
        seeds_max: None,
        bad_days: false,
        is_for_review: false,
        shard: None,
    }
}

#[test]
fn the_runs_of_shards_give_the_document_of_a_whole_run() {
    let study = Study::new(request("availability"), &|_| {}).expect("a study");
    let findings = study.run(&mut Campaign::new(1, &(), &AtomicBool::new(false))).expect("findings");
    let document = findings.document();
    let means = &document.usual.metrics["availability"].candidates;
    assert!(means["loss=50%"].mean < means["loss=0%"].mean, "{means:?}");

    let merged = study.judge(findings.review.usual().runs.clone());
    assert_eq!(to_json(&merged.document()), to_json(&document));
}

#[test]
fn a_study_reports_the_check_that_it_adds() {
    let added = RefCell::new(Vec::new());
    let on_completion = |completion: Completion<'_>| {
        if let Completion::Check { addition, .. } = completion {
            added.borrow_mut().push(addition.to_string());
        }
    };
    let study = Study::new(request("Linearizable"), &on_completion).expect("a study");
    assert_eq!(added.into_inner(), ["checks+=Linearizable"]);
    assert_eq!(study.overrides, ["checks=[]", "checks+=Linearizable"]);
}
