//! Tests that the book matches the program: every RON block on the format page must parse, and the checker page must
//! show real output.
//!
//! A `ron` block contains top-level fields that replace those of [`BASE`]. A `ron,each=PATH` block has one value per
//! line, each of which is set at that path. A `ron,whole` block is a scenario; the library's have their own tests.
//!
//! The commands suggested in library header comments must also be valid, and the generated pages must have no broken
//! links.

use std::fs;
use std::path::Path;

use checks::histories::{ReadOptions, read_file};
use checks::query::{Query, QueryArgs};
use devtools::book::page::{self, Figure, Material};
use devtools::book::{contents, fields, links, site, vocabulary};
use scenarios::format::header_comment::{Action, Header};
use scenarios::format::library;
use scenarios::format::validated::ValidScenario;
use scenarios::resolve::load;

const PAGE: &str = include_str!("../../book/src/scenario-format.md");

/// A base scenario that defines everything the book's fragments refer to.
const BASE: &[(&str, &str)] = &[
    ("about", r#""a base for fragments""#),
    ("model", "Raft()"),
    ("cluster", "(nodes: 5)"),
    ("network", r#"(link: (latency: Fixed("1ms")))"#),
    (
        "clients",
        r#"[(count: 2, load: Open(rate: "5/s"), mix: (operations: [(Read, 1), (Write, 1)], keys: 3),
            retry: (timeout: "1s", attempts: 2))]"#,
    ),
    (
        "faults",
        r#"[
            (when: At("1s"), target: One, fault: Partition(shape: Isolate)),
            (when: On(event: Becomes("leader")), target: One, fault: Loss("10%")),
        ]"#,
    ),
    ("run", r#"(duration: "10s", settle: "2s", calm: "1s")"#),
    ("checks", "[Linearizable]"),
];

/// Returns the attributes and text of each `ron` block, in page order.
fn blocks() -> Vec<(&'static str, &'static str)> {
    let parts = PAGE.split("\n```ron").skip(1);
    let block = |part: &'static str| {
        let (mark, rest) = part.split_once('\n').expect("a block has lines");
        (mark, rest.split_once("\n```").expect("a block ends").0)
    };
    parts.map(block).filter(|(_, text)| !text.contains("{{#include")).collect()
}

/// Completes `fragment` into a scenario file, taking missing top-level fields from `BASE`.
fn filled(fragment: &str) -> String {
    let given = |name: &str| fragment.lines().any(|line| line.starts_with(&format!("{name}: ")));
    let missing = BASE.iter().filter(|(name, _)| !given(name));
    let missing: String = missing.map(|(name, value)| format!("{name}: {value},\n")).collect();
    format!("(\n{fragment}\n{missing})\n")
}

fn complaint(text: &str, overrides: &[String]) -> Option<String> {
    ValidScenario::parse("page", text, overrides).err().map(|error| format!("{text}{overrides:?}\n{error}"))
}

#[test]
fn every_fragment_of_the_page_is_taken() {
    let mut complaints = Vec::new();
    let (mut fragments, mut values) = (0, 0);
    for (mark, text) in blocks() {
        match mark.strip_prefix(",each=") {
            None if mark == ",whole" => complaints.extend(complaint(text, &[])),
            None => {
                fragments += 1;
                complaints.extend(complaint(&filled(text), &[]));
            }
            Some(path) => {
                for line in text.lines() {
                    values += 1;
                    let value = line.split("  //").next().unwrap_or(line).trim();
                    complaints.extend(complaint(&filled(""), &[format!("{path}={value}")]));
                }
            }
        }
    }
    assert!(complaints.is_empty(), "\n{}\n", complaints.join("\n"));
    assert!(
        fragments >= 8 && values >= 60,
        "{fragments} fragments and {values} values: has the page lost its blocks?"
    );
}

#[test]
fn the_page_on_checkers_shows_what_they_say() {
    const CHECKERS: &str = include_str!("../../book/src/checkers.md");
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("book/src/histories");
    for (file, model, word) in [
        ("passing.edn", "register", "PASS"),
        ("inversion.edn", "register", "FAIL"),
        ("skew.jsonl", "list-append", "FAIL"),
    ] {
        let read = read_file(&folder.join(file), &ReadOptions::default());
        let foreign = read.unwrap_or_else(|error| panic!("{error}"));
        let initial = (model == "register").then(Default::default);
        let question = Query::new(&QueryArgs { model, initial, ..QueryArgs::default() }).expect("a question");
        let answer = question.ask(&foreign).answer();
        assert_eq!(answer.verdict.word().to_uppercase(), word, "{file}");
        let expected = format!("{word} {file} ({} operations)\n{answer}", foreign.history.entries.len());
        assert!(CHECKERS.contains(expected.trim_end()), "the page does not show this:\n{expected}");
    }
}

/// Tries a change that the header comment of scenario `name` suggests. Returns the error if the change is rejected.
fn refused(name: &str, action: &Action) -> Option<String> {
    let takes =
        |name: &str, overrides: &[String]| load(name, overrides).err().map(|reason| reason.to_string());
    match action {
        // `name` is a comparison, not a scenario. Its overrides apply to the scenarios that it compares, so skip them
        // here.
        Action::Set(_) if library::text(name).is_none() => None,
        Action::Set(overrides) => takes(name, overrides),
        Action::Other(_) | Action::None => None,
        Action::Command(words) if words[1] == "compare" => {
            library::either(&words[2]).is_none().then(|| format!("no file {}", words[2]))
        }
        Action::Command(words) => {
            let sets = words.windows(2).filter(|pair| pair[0] == "--set");
            takes(&words[2], &sets.map(|pair| pair[1].clone()).collect::<Vec<_>>())
        }
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn what_the_comments_suggest_can_be_typed() {
    let mut complaints = Vec::new();
    for name in library::names().into_iter().chain(library::comparisons()) {
        let comment = Header::of_library(name);
        complaints.extend(comment.first_problem().map(|reason| format!("{name}: {reason}")));
        let found = comment.changes.iter().filter_map(|change| refused(name, &change.action));
        complaints.extend(found.map(|reason| format!("{name}: {reason}")));
    }
    assert!(complaints.is_empty(), "\n{}\n", complaints.join("\n"));
}

#[test]
fn every_fault_has_a_test_that_the_book_names() {
    let engine = Path::new(env!("CARGO_MANIFEST_DIR")).join("sim-core");
    let files = [
        "tests/clients.rs",
        "tests/faults.rs",
        "tests/healing.rs",
        "tests/machines.rs",
        "tests/damage.rs",
        "src/env/disk/tests.rs",
    ];
    let tests: String =
        files.iter().map(|file| fs::read_to_string(engine.join(file)).expect("a file of tests")).collect();
    let named: Vec<&str> = devtools::book::fault_origins::ORIGINS.iter().map(|(name, ..)| *name).collect();
    let all: Vec<&str> = sim_core::faults::FaultKind::CATALOGUE.iter().map(|(name, _)| *name).collect();
    assert_eq!(named, all[..named.len()]);
    for (fault, _, test) in devtools::book::fault_origins::ORIGINS {
        assert!(tests.contains(&format!("#[test]\nfn {test}()")), "{fault}: there is no test {test}");
    }
    for fault in &all[named.len()..] {
        assert!(tests.contains(&format!("Fault::{fault}")), "no test of sim-core injects {fault}");
    }
    let page = vocabulary::vocabulary();
    for word in [
        "| `sync` |",
        "| `pre_vote` |",
        "| `candidates` |",
        "`capsule`",
        "`swizzle-clog`",
        "`leader elected`",
        "`availability`",
        "`Linearizable`",
    ] {
        assert!(page.contains(word), "{word} is missing");
    }
    let commands = vocabulary::commands(r#"{"items": [{"name": "run --seed", "about": "N|A..B"}]}"#);
    assert!(commands.ends_with("| `run --seed` | N\\|A..B |\n"), "{commands}");
    let document =
        r#"{"seed": 1, "checks": [{"name": "a"}, {"name": "b"}], "metrics": {"availability": {"mean": 1}}}"#;
    let keys = vocabulary::json_keys(&[("run".into(), document.into())]);
    assert!(keys.ends_with("| `run` | `checks[].name`, `metrics.NAME.mean`, `seed` |\n"), "{keys}");
}

#[test]
fn the_tables_of_the_format_come_from_the_types() {
    let page = Path::new(env!("CARGO_MANIFEST_DIR")).join("book/src/scenario-format.md");
    let page = fields::with_tables(&fs::read_to_string(page).expect("a page")).expect("known paths");
    for model in scenarios::catalog::list(scenarios::catalog::Kind::Models) {
        assert!(page.contains(&format!("| `{}` |", model.name)), "{} is missing", model.name);
    }
    assert!(page.contains("| `tie_break` | `Option<u64>` | Seed that shuffles"));
    assert!(fields::with_tables("<!-- table: cluster.nods -->\n").is_err());
}

#[test]
fn links_to_repository_files_become_links_to_pages() {
    for (source, text, expected) in [
        ("book/src/a.md", "[x](../../scenarios/library/raft/healthy.ron)", "[x](library/raft/healthy.md)"),
        ("book/src/a.md", "[x](../../scenarios/comparisons/cap/b.ron)", "[x](library/cap/b.md)"),
        ("book/src/a.md", "[x](../notes/raft.md), [y](#top)", "[x](library/raft.md), [y](#top)"),
        ("book/notes/raft/a.md", "[x](../../src/cap.md#top)", "[x](../../cap.md#top)"),
        ("book/src/a.md", "[x](b.md) in [`lib.rs`](../../src/lib.rs).", "[x](b.md) in `lib.rs`."),
        ("book/src/a.md", "`a\nb` [x](../notes/c.md) `[y](../z)`", "`a\nb` [x](library/c.md) `[y](../z)`"),
        ("book/src/a.md", "```\n[x](../z)\n```\n", "```\n[x](../z)\n```\n"),
        ("book/src/a.md", "<!-- site: [x](playground.html) -->\n", "[x](playground.html)\n"),
    ] {
        assert_eq!(site::convert(source, text), expected);
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn the_pages_of_the_library_have_no_broken_link() {
    let book = Path::new(env!("CARGO_MANIFEST_DIR")).join("book");
    let overview = fs::read_to_string(book.join("src/library.md")).expect("text");
    let note = |name: &str| fs::read_to_string(book.join("notes").join(name).with_extension("md")).ok();
    let title = page::title("<svg><title id=\"t\">A run</title></svg>");
    assert_eq!(title, "A run");
    let material = |_: &str| Material {
        figures: vec![Figure { file: "timeline.svg".into(), title: title.clone() }],
        output: Some("verdict      PASS".into()),
    };
    let library = contents::library(&overview, &note, &material).unwrap_or_else(|reason| panic!("{reason}"));
    assert!(library.summary.contains("- [Raft](library/raft.md)\n  - [healthy](library/raft/healthy.md)\n"));
    let mut pages = library.pages;
    for entry in fs::read_dir(book.join("src")).expect("a folder") {
        let path = entry.expect("a readable entry").path();
        if path.extension().is_some_and(|ending| ending == "md") {
            let name = path.file_name().expect("a name").to_string_lossy().into_owned();
            let source = fs::read_to_string(&path).expect("text");
            let text = site::convert(&format!("book/src/{name}"), &source);
            // Add the book's chapter only if no generated page has the same name.
            pages.entry(name).or_insert(text);
        }
    }
    let made = |file: &str| {
        file.starts_with("figures/") || file == "playground.html" || book.join("src").join(file).is_file()
    };
    let broken = links::broken(&pages, &made);
    assert!(broken.is_empty(), "\n{}\n", broken.join("\n"));
}
