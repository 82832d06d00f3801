//! End-to-end tests of `squall advise`.

use crate::common::{code, err, folder, json, out, squall};

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn a_starter_file_leads_to_an_answer_and_to_a_comparison() {
    let dir = folder("advise");
    let (file, designs) = (dir.join("store.ron"), dir.join("designs"));
    let starter = squall(&["advise"]);
    assert_eq!(code(&starter), 0, "{}", err(&starter));
    std::fs::write(&file, out(&starter)).expect("a file");
    let file = file.display().to_string();
    let quick = ["advise", &file, "--seeds", "1", "--set", "downtime=5s", "--set", "nodes=3"];
    let asked = |more: &[&str]| squall(&[&quick[..], more].concat());

    let found = asked(&["--json", "--jobs", "1", "--out", &designs.display().to_string()]);
    assert_eq!(code(&found), 0, "{}", err(&found));
    assert_eq!(
        out(&found),
        out(&asked(&["--json", "--jobs", "2"])),
        "the same answer from any number of threads"
    );
    let document = json(&found);
    let candidates = document["candidates"].as_array().expect("candidates");
    let recommended =
        candidates.iter().find(|candidate| candidate["label"] == document["recommended"]).expect("a choice");
    assert_eq!((&recommended["fits"], &recommended["lost_writes"]), (&true.into(), &0.0.into()));
    let single =
        candidates.iter().find(|candidate| candidate["architecture"] == "one server").expect("one server");
    assert!(single["reasons"].to_string().contains("without service (limit: 5s)"), "{single}");

    let compared = squall(&["compare", &designs.join("compare.ron").display().to_string(), "--seeds", "2"]);
    let label = document["recommended"].as_str().expect("a label");
    let cheapest = out(&compared).lines().find(|line| line.starts_with("the cheapest")).map(str::to_string);
    assert!(cheapest.is_some_and(|line| line.contains(label)), "{}{}", out(&compared), err(&compared));
    assert_eq!(document["verification"]["holds"], true);
    let table = std::fs::read_to_string(designs.join("runs.csv")).expect("a table");
    let row = |start: &str| {
        table.lines().find(|row| row.contains(start)).unwrap_or_else(|| panic!("{start}: {table}"))
    };
    assert!(row(label).contains(",1,pass,,") && row(",one server,1,1,fail,").contains("downtime"), "{table}");

    // Simulate an interruption by dropping the last five lines of the log.
    let log = std::fs::read_to_string(designs.join("advise.jsonl")).expect("a log");
    let kept: String = log.split_inclusive('\n').take(log.lines().count() - 5).collect();
    std::fs::write(designs.join("advise.jsonl"), kept).expect("a log");
    let again = || asked(&["--json", "--out", &designs.display().to_string()]);
    let resumed = again();
    assert_eq!((code(&resumed), out(&resumed)), (0, out(&found)), "{}", err(&resumed));
    assert!(
        err(&resumed).contains("reusing") && err(&resumed).contains("squall: 5 runs"),
        "{}",
        err(&resumed)
    );

    let edited = designs.join("raft-3.ron");
    let text = std::fs::read_to_string(&edited).expect("a scenario").replace("ReadIndex", "Log");
    std::fs::write(&edited, &text).expect("a scenario");
    let refused = again();
    assert_eq!((code(&refused), out(&refused)), (2, out(&found)));
    assert!(err(&refused).contains("raft-3.ron: this file has been edited"), "{}", err(&refused));
    assert_eq!(std::fs::read_to_string(&edited).expect("a scenario"), text);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn where_no_candidate_is_good_enough_none_is_recommended() {
    let file = folder("advise-none").join("store.ron");
    std::fs::write(&file, out(&squall(&["advise"]))).expect("a file");
    let file = file.display().to_string();
    let found = squall(&[
        "advise",
        &file,
        "--seeds",
        "1",
        "--set",
        "downtime=5s",
        "--set",
        "write_p99=100us",
        "--set",
        "nodes=2",
    ]);
    assert_eq!(code(&found), 1, "{}", err(&found));
    assert!(out(&found).starts_with("No candidate meets every requirement"), "{}", out(&found));
    let wrong = squall(&["advise", &file, "--set", "survives=[Nod]"]);
    assert_eq!((code(&wrong), err(&wrong).contains("did you mean `Node`")), (2, true), "{}", err(&wrong));
}
