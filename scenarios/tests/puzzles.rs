//! Tests of captions and puzzles: the library's puzzles, the judge, links, and errors in the files.

use scenarios::format::capsule::Capsule;
use scenarios::format::library;
use scenarios::format::validated::ValidScenario;
use scenarios::resolve::load;
use scenarios::runner::{RunOptions, run};
use scenarios::teaching::{Judgement, Link, Referee, World, for_player};
use serde_json::{Value, json};

/// Three copies. c0 writes at n0, and c1 later reads from n2. The fault ends before the write.
const SCENARIO: &str = r#"(
    version: 2,
    description: "a write and a read",
    model: Quorum(n: 3, r: One, w: One, reads: Plain, timeout: "1s"),
    cluster: (nodes: 3),
    network: (link: (latency: Fixed("50ms"))),
    clients: [
        (count: 1, load: Script([(at: "1s", operation: Write, value: 1)]), routing: Node(0),
            workload: (operations: [(Write, 1)], keys: 1), retry: (timeout: "1200ms", attempts: 1)),
        (count: 1, load: Script([(at: "2s", operation: Read)]), routing: Node(2),
            workload: (operations: [(Read, 1)], keys: 1), retry: (timeout: "1200ms", attempts: 1)),
    ],
    faults: [(when: At("100ms"), target: Nodes(["n1"]), fault: Pause, duration: "200ms")],
    run: (duration: "4s"),
    checks: [NoStaleReads, Available("100%")],
    demonstrates: [Invariants],
"#;

const TEACHING: &str = r#"
    captions: [(at: "2s", text: "c1 reads."), (at: "1s", text: "c0 writes.")],
    puzzle: (
        goal: "Make a client read an old value.",
        hint: "Keep the write from n2.",
        moves: [Crash, Cut, Read],
        max_moves: 2,
        settings: [(label: "W", path: "model.Quorum.w", choices: ["One", "All"], labels: ["1", "3"])],
        solved: [Fails("no stale reads"), Passes("available")],
        subgoals: ["A read is stale", "Every request succeeds"],
        prediction: (question: "Which?", choices: ["old", "new"], answer: "old", explanation: "It is lost."),
        variants: (
            parameters: [(names: ["reader", "draws"], rows: [["1", "5"], ["2", "6"]])],
            set: ["clients[1].routing=Node({reader})", "seed={draws}"],
        ),
        solution: (faults: ["(when: At(500ms), fault: Partition(shape: Groups([[\"n0\"], [\"n2\"]])))"]),
    ),
"#;

const CUT: &str = r#"faults=(id: 7, when: At("500ms"), fault: Partition(shape: Groups([["n0"], ["n2"]])))"#;

fn text() -> String {
    format!("{SCENARIO}{TEACHING})")
}

fn referee() -> Referee {
    Referee::of("mine.ron", &text()).expect("a valid file").expect("a puzzle")
}

/// Parses the link with these `key=value` parts.
fn link(parts: &[&str]) -> Link {
    let pairs = parts.iter().map(|part| part.split_once('=').expect("a key and a value"));
    let fragment = form_urlencoded::Serializer::new(String::new()).extend_pairs(pairs).finish();
    Link::parse(&format!("https://example.org/page.html#t=0s&{fragment}")).expect("a link")
}

fn judge(referee: &Referee, loaded: &ValidScenario) -> Judgement {
    referee.judge(loaded, loaded.seed(), &run(loaded, loaded.seed(), &RunOptions::default()).checks)
}

fn attempt(parts: &[&str]) -> Judgement {
    let referee = referee();
    let loaded = link(parts).load(Some(referee.scenario()), &[]).unwrap_or_else(|why| panic!("{why}"));
    judge(&referee, &loaded)
}

/// Returns the keys of the player's document for the file with the changes of `world`.
fn played(mut world: Value) -> Value {
    world["name"] = json!("mine.ron");
    world.as_object_mut().expect("an object").entry("text").or_insert(json!(text()));
    let world: World = serde_json::from_value(world).expect("a world");
    let (loaded, seed) = world.load().unwrap_or_else(|why| panic!("{why}"));
    let outcome = run(&loaded, seed, &RunOptions::default());
    for_player(&loaded, Some(&world), &outcome.record, &outcome.checks, &[]).into()
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn every_library_puzzle_needs_a_move_and_has_a_hint_and_a_solution() {
    let names: Vec<&str> = library::names().into_iter().filter(|name| name.starts_with("puzzle/")).collect();
    assert!(names.len() >= 15, "{names:?}");
    let chapter = include_str!("../../book/src/puzzles.md");
    for name in names {
        let file = load(name, &[]).unwrap_or_else(|why| panic!("{why}"));
        let referee = Referee::of(name, &file.text).expect(name).expect(name);
        let outcome = run(&file, file.seed(), &RunOptions::default());
        let puzzle = &for_player(&file, None, &outcome.record, &outcome.checks, &[])["puzzle"];
        assert_eq!(puzzle["solved"], false, "{name}");
        assert_ne!(puzzle["hint"], "", "{name}");
        assert!(puzzle["prediction"]["question"].is_string(), "{name} asks for no prediction");
        assert!(file.text.contains("subgoals: ["), "{name} does not put its verdicts into words");
        let solution = load(&referee.solution().expect(name).fragment(), &[]);
        let judgement = judge(&referee, &solution.unwrap_or_else(|why| panic!("{name}: {why}")));
        assert!(judgement.solved, "{name}: {:?}", judgement.reasons);
        assert!(chapter.contains(&format!("/{name}.ron)")), "book/src/puzzles.md does not list {name}");
    }
}

#[test]
fn captions_and_a_puzzle_change_neither_the_hash_nor_the_run() {
    let parse = |text: &str| ValidScenario::parse("mine.ron", text, &[]).expect("a scenario");
    let (plain, loaded) = (parse(&format!("{SCENARIO})")), parse(&format!("Scenario{}", text())));
    assert_eq!((&plain.hash, &plain.scenario), (&loaded.hash, &loaded.scenario));
    let capsule = Capsule { loaded, seed: 1, fingerprint: None, check: None, build: None }.to_text();
    assert_eq!(Capsule::parse(&capsule, "run.capsule").expect("a capsule").loaded.hash, plain.hash);
}

#[test]
fn a_solution_has_every_verdict_and_keeps_the_rules() {
    let unsolved = attempt(&[]);
    assert!(!unsolved.solved && unsolved.reasons.len() == 1, "{unsolved:?}");
    assert!(
        unsolved.reasons[0].starts_with("The check \"no stale reads\" must fail, but it passes"),
        "{unsolved:?}"
    );
    let subgoals: Vec<_> = unsolved.subgoals.iter().map(|own| (own.text.as_str(), own.met)).collect();
    assert_eq!(subgoals, [("A read is stale", false), ("Every request succeeds", true)]);
    for (more, moves) in [
        (&[][..], 1),
        (&["changes=End(fault: 7, at: 3s)"], 1),
        (&["seed=1"], 1),
        (&["set=model.Quorum.w=All", "set=model.Quorum.w = One"], 1),
        (&["requests=2500ms n1 read"], 2),
        (&[r#"faults=(when: At(3s), fault: Partition(shape: Groups([["c0"], ["n0"]])))"#], 2),
        (&[r#"faults=(when: At(3s), target: Nodes(["n1"]), fault: Crash(LoseUnsynced), duration: 1ms)"#], 2),
    ] {
        let judgement = attempt(&[&[CUT], more].concat());
        assert_eq!((judgement.solved, judgement.moves_used), (true, moves), "{more:?}: {judgement:?}");
    }
    let refused = attempt(&[CUT, "set=model.Quorum.w=All"]);
    assert_eq!(refused.moves_used, 2);
    assert!(
        refused.reasons.iter().any(|why| why.contains("\"available\" must pass, but it fails")),
        "{refused:?}"
    );
}

/// Each link has the required verdicts, so the broken rule is its only reason.
#[test]
fn a_link_that_breaks_a_rule_is_no_solution() {
    let crash = |rest: &str| format!("faults=(when: At(3s), fault: Crash({rest})");
    let edited = |from: &str, to: &str| format!("text={}", text().replace(from, to));
    let client = r#"(count: 1, load: Script([(at: 3s, operation: Read)]), routing: Node(1),
        workload: (operations: [(Read, 1)], keys: 1), retry: (timeout: 5s, attempts: 9))"#;
    for (parts, reason) in [
        (vec!["seed=2".into()], "The seed is 2, but the puzzle's seed is 1."),
        (vec!["set=run.duration=5s".into()], "does not offer the setting run.duration"),
        (vec!["set=faults[0].duration=1ms".into()], "does not offer the setting faults[0].duration"),
        (vec!["set=puzzle.max_moves=9".into()], "does not offer the setting puzzle.max_moves"),
        (vec!["set=model.Quorum.w=Replicas(1)".into()], "W cannot be Replicas(1). The choices are One, All."),
        (vec![format!("set=clients+={client}")], "\"Add a group of clients\" is not allowed"),
        (
            vec!["requests=3s n1 write".into()],
            "\"Send a write to n1\" is not allowed. The puzzle allows Crash, Cut, Read.",
        ),
        (vec!["changes=End(fault: 0, at: 200ms)".into()], "\"Resume n1\" is not allowed"),
        (vec!["changes=Timeout(node: \"n1\", at: 3s)".into()], "\"Time n1 out\" is not allowed"),
        (vec!["changes=Reseed(entity: All, seed: 2)".into()], "is not allowed in this form"),
        (vec![crash("Wipe), target: Nodes([\"n1\"])")], "is not allowed in this form"),
        (vec![crash("LoseUnsynced), target: Nodes([\"n0\", \"n1\"])")], "is not allowed in this form"),
        (
            vec![crash("LoseUnsynced), target: Nodes([\"n1\"]), probability: 50%")],
            "is not allowed in this form",
        ),
        (
            vec![CUT.replace("id: 7, ", "").replace("[\"n0\"]", "[\"n0\", \"n1\"]")],
            "\"Split n0, n1 from n2\" is not",
        ),
        (vec!["requests=3s n1 read".into(), "requests=3s n0 read".into()], "Too many moves: 3 (limit: 2)."),
        (vec![edited("50ms", "60ms")], "The scenario is not mine.ron"),
        (vec![edited("max_moves: 2", "max_moves: 3")], "The scenario is not mine.ron"),
        (vec![format!("text={SCENARIO})")], "The scenario is not mine.ron"),
    ] {
        let parts: Vec<&str> = parts.iter().map(String::as_str).chain([CUT]).collect();
        let Judgement { solved, reasons, .. } = attempt(&parts);
        assert!(!solved && reasons.len() == 1 && reasons[0].contains(reason), "{parts:?}: {reasons:?}");
    }
}

#[test]
fn a_file_that_is_handed_out_needs_no_solution() {
    let handed_out: Vec<String> =
        text().lines().filter(|line| !line.contains("solution:")).map(String::from).collect();
    assert!(attempt(&[&format!("text=// Week 3\n{}", handed_out.join("\n")), CUT]).solved);
}

#[test]
fn a_page_gets_the_answer_only_with_a_prediction_and_a_solution() {
    let faults = [CUT.trim_start_matches("faults=")];
    for (world, right) in [
        (json!({ "faults": faults }), None),
        (json!({ "prediction": "old" }), None),
        (json!({ "faults": faults, "prediction": "neither" }), None),
        (json!({ "faults": faults, "prediction": "old" }), Some(true)),
        (json!({ "faults": faults, "prediction": "new" }), Some(false)),
    ] {
        let prediction = &played(world.clone())["puzzle"]["prediction"];
        assert_eq!(prediction["right"].as_bool(), right, "{world}");
        assert!(["answer", "explanation"].iter().all(|key| prediction[key].is_null() == right.is_none()));
    }
}

#[test]
fn a_name_selects_a_variant_whose_overrides_are_no_moves() {
    let mut solved = Vec::new();
    for student in (1..=8).map(|number| format!("student-{number}")) {
        let document = played(json!({ "student": student, "faults": [CUT.trim_start_matches("faults=")] }));
        let puzzle = &document["puzzle"];
        assert_eq!((&puzzle["moves_used"], &puzzle["broken_rules"]), (&json!(1), &json!([])), "{puzzle}");
        assert_eq!(puzzle["solved"], puzzle["variant"]["number"] == 2, "{puzzle}");
        solved.push(puzzle["solved"] == true);
    }
    assert!(solved.contains(&true) && solved.contains(&false));
    let edited = format!("text={}", text().replace("Node({reader})", "Node(0)"));
    let forged = link(&[&edited, "student=student-1", CUT]);
    let referee = referee().for_link(&forged).expect("a variant");
    let reasons = judge(&referee, &forged.load(None, &[]).expect("a scenario")).reasons;
    assert!(reasons[0].contains("its text is edited"), "{reasons:?}");
}

#[test]
fn a_link_reads_no_file() {
    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/library/solo/restart.ron");
    let csv = text().replace(r#"Script([(at: "2s", operation: Read)])"#, &format!("ReplayCsv({path:?})"));
    for (parts, reason) in [
        (vec![format!("scenario={path}")], "neither in the library nor in the link"),
        (vec!["scenario=raft/helthy".into()], "did you mean \"raft/healthy\"?"),
        (vec!["seed=1".into()], "the link names no scenario"),
        (vec![format!("text={csv}")], "cannot read files"),
        (
            vec![format!("text={}", text()), format!("set=clients[1].load=ReplayCsv({path:?})")],
            "only in a scenario file",
        ),
        (vec!["scenario=raft/healthy".into(), "seed=-1".into()], "the seed is a whole number"),
        (vec!["scenario=raft/healthy".into(), "requests=soon".into()], "expected a request"),
    ] {
        let parts: Vec<&str> = parts.iter().map(String::as_str).collect();
        let error = link(&parts).load(None, &[]).expect_err(reason).to_string();
        assert!(error.contains(reason), "{error}");
    }
    assert!(Link::parse("notes#2.ron").is_none() && Link::parse("raft/healthy").is_none());
}

#[test]
fn a_link_survives_mail_or_says_that_it_may_be_cut() {
    let whole = link(&["scenario=mine.ron", &format!("text={}", text()), "requests=3s n1 read"]).fragment();
    let (start, end) = whole.split_at(76);
    for damaged in [
        format!("<page.html{whole}>"),
        format!("page.html{whole}."),
        whole.replace('&', "&amp;"),
        format!("{start}\r\n  {end}\n"),
    ] {
        assert_eq!(Link::parse(&damaged).expect("a link").fragment(), whole, "{damaged}");
    }
    let error = Link::parse(&whole[..400]).expect("a link").load(None, &[]).expect_err("half a file");
    assert!(error.to_string().ends_with("If the link was cut short, ask for it in a file."), "{error}");
}

#[test]
fn a_link_that_is_cut_anywhere_after_its_begin_is_damaged() {
    let whole = link(&["begin=", "scenario=puzzle/cap-old-value", "requests=1s n1 read", "end="]).fragment();
    Link::parse(&whole).expect("a link").load(None, &[]).expect("a whole link");
    for length in "#t=0s&begin".len()..whole.len() {
        let error = Link::parse(&whole[..length]).expect("a link").load(None, &[]).expect_err("a part");
        assert!(error.to_string().contains("it was cut short, before"), "{length}: {error}");
    }
}

#[test]
fn a_link_has_no_asterisk() {
    let fragment = link(&["text=/* note */"]).fragment();
    assert_eq!(fragment, "#t=0s&text=%2F%2A+note+%2A%2F");
    assert_eq!(Link::parse(&fragment).expect("a link").fragment(), fragment);
}

#[test]
fn captions_last_until_the_first_change() {
    let crash = r#"(when: At(1500ms), target: Nodes(["n1"]), fault: Crash(LoseUnsynced))"#;
    for (world, expected) in [
        (json!({}), &["c0 writes.", "c1 reads."][..]),
        (json!({ "set": ["model.Quorum.w=One"] }), &["c0 writes.", "c1 reads."]),
        (json!({ "faults": [crash] }), &["c0 writes."]),
        (json!({ "requests": ["2s n0 read"] }), &["c0 writes."]),
        (
            json!({ "changes": [r#"Drop(from: "n2", to: "c1", kind: "reply")"#] }),
            &["c0 writes.", "c1 reads."],
        ),
        (json!({ "changes": [r#"Drop(from: "n0", to: "c0", kind: "reply")"#] }), &["c0 writes."]),
        (json!({ "seed": "2" }), &[]),
        (json!({ "set": ["run.duration=1s"] }), &[]),
        (json!({ "set": ["model.Quorum.w=All", r#"captions=[(at: 1s, text: "All.")]"#] }), &["All."]),
    ] {
        let document = played(world.clone());
        let captions = document["captions"].as_array().expect("a list");
        assert_eq!(
            captions.iter().map(|caption| &caption["text"]).collect::<Vec<_>>(),
            expected.iter().collect::<Vec<_>>(),
            "{world}"
        );
    }
}

#[test]
fn the_player_gets_the_changes_in_words_and_the_original_puzzle() {
    let cut = CUT.trim_start_matches("faults=");
    let document = played(json!({
        "set": ["model.Quorum.w=All"], "faults": [cut], "changes": ["End(fault: 7, at: 1s)"], "requests": ["3s n1 read"],
    }));
    let added = json!([
        { "list": "set", "text": "Set W to 3", "at": null, "fault": null },
        { "list": "requests", "text": "Send a read to n1", "at": 3_000_000_000_u64, "fault": null },
        { "list": "faults", "text": "Cut the link between n0 and n2", "at": 500_000_000, "fault": 7 },
        { "list": "changes", "text": "Mend the link between n0 and n2", "at": 1_000_000_000, "fault": 7 },
    ]);
    assert_eq!(document["added"], added);
    let setting = &document["puzzle"]["settings"][0];
    assert_eq!((&setting["value"], &setting["written"]), (&json!("All"), &json!("One")));
    let own_client = played(json!({ "requests": ["3s n1 read"], "faults": [cut.replace("n2", "c2")] }));
    assert_eq!(own_client["added"][1]["text"], "Cut the link between n0 and c2");
    let easier = text().replace("Fails(\"no stale reads\")", "Passes(\"no stale reads\")");
    assert_eq!(played(json!({ "text": easier }))["puzzle"]["solved"], true);
    assert_eq!(played(json!({ "text": easier, "original": text() }))["puzzle"]["solved"], false);
}

#[test]
fn an_error_in_captions_or_a_puzzle_has_a_position_and_a_remedy() {
    for (from, to, message) in [
        ("captions:", "captoins:", "did you mean `captions`?"),
        ("(at: \"2s\", text", "(at: \"5s\", text", "the run ends at 4s, before this caption"),
        ("\"c1 reads.\"", "\" \"", "a caption needs a text"),
        ("Fails(\"no stale reads\")", "Fails(\"no stale rads\")", "did you mean \"no stale reads\"?"),
        ("Fails(\"no stale reads\")", "Fails(\"invariants\")", "move it to `checks`"),
        ("Fails(\"no stale reads\")", "Fails(\"available\")", "is named twice"),
        ("[Fails(\"no stale reads\"), Passes(\"available\")]", "[]", "at least one verdict"),
        ("\"A read is stale\", ", "", "expected 2 subgoals"),
        ("Cut, Read", "Cutt, Read", "did you mean `Cut`?"),
        ("max_moves: 2", "max_moves: 0", "at least 1"),
        ("model.Quorum.w", "model.Quorum.timeot", "did you mean `timeout`?"),
        ("\"One\", \"All\"", "\"One\", \"Al\"", "did you mean `All`?"),
        ("\"One\", \"All\"", "\"Replicas(2)\", \"All\"", "lack the scenario's own value of `model.Quorum.w`"),
        ("[\"1\", \"3\"]", "[\"1\"]", "expected 2 labels"),
        ("answer: \"old\"", "answer: \"olds\"", "the text of one of the choices"),
        ("[\"old\", \"new\"]", "[\"old\"]", "at least two choices"),
        ("[\"old\", \"new\"]", "[\"old\", \"old\"]", "a text of its own"),
        ("[\"2\", \"6\"]", "[\"2\"]", "expected 2 values"),
        (", [\"2\", \"6\"]", "", "expected 2 to 256 combinations"),
        ("{reader}", "{raeder}", "there is no parameter {raeder}"),
        ("].routing=", "].routng=", "did you mean `routing`?"),
    ] {
        let line = text().lines().position(|line| line.contains(from)).expect(from) + 1;
        // An override must not hide the error.
        for set in [vec![], vec!["run.duration=9s".to_string()]] {
            let error =
                ValidScenario::parse("mine.ron", &text().replace(from, to), &set).expect_err(to).to_string();
            assert!(error.contains(message) && error.contains(&format!("mine.ron:{line}:")), "{error}");
        }
    }
}

#[test]
fn a_puzzle_survives_the_inlining_of_arrivals() {
    let folder = std::path::Path::new(env!("CARGO_TARGET_TMPDIR")).join("puzzle-arrivals");
    std::fs::create_dir_all(&folder).expect("a folder");
    std::fs::write(folder.join("reads.csv"), String::from_iter((0..10).map(|n| format!("2.0{n}\n"))))
        .expect("a file");
    let text = text().replace(r#"Script([(at: "2s", operation: Read)])"#, "ReplayCsv(\"reads.csv\")");
    let file = ValidScenario::parse(&folder.join("mine.ron").display().to_string(), &text, &[]);
    let file = file.unwrap_or_else(|why| panic!("{why}"));
    let referee = Referee::of(&file.name, &file.text).expect("a valid text").expect("a puzzle");
    let solution = load(&referee.solution().expect("a solution").fragment(), &[]).expect("a valid link");
    assert!(judge(&referee, &solution).solved);
}
