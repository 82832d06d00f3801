//! Repository lint tests: file and function lengths, module docs, banned words and the header
//! comments of library scenarios.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

const FILE_LINES_MAX: usize = 600;
const FUNCTION_LINES_MAX: usize = 70;
const FOLDER_ENTRIES_MAX: usize = 24;

pub fn root() -> PathBuf {
    PathBuf::from(env!("CARGO_MANIFEST_DIR"))
}

/// Returns the sorted paths under `folders` that end in `ending`.
pub fn files(folders: &[&str], ending: &str) -> Vec<PathBuf> {
    let mut found = Vec::new();
    let mut left: Vec<PathBuf> = folders.iter().map(|folder| root().join(folder)).collect();
    while let Some(folder) = left.pop() {
        let Ok(entries) = fs::read_dir(&folder) else { continue };
        for entry in entries {
            let path = entry.expect("a readable entry").path();
            let name = path.file_name().expect("a name").to_string_lossy().into_owned();
            if path.ends_with("node_modules") {
                continue;
            }
            if path.is_dir() && name != "target" && !name.starts_with('.') {
                left.push(path);
            } else if name.ends_with(ending) {
                found.push(path);
            }
        }
    }
    found.sort();
    found
}

const CODE: &[&str] = &[
    "src",
    "sim-core",
    "models",
    "checks",
    "scenarios",
    "reports/src",
    "reports/tests",
    "squall-tokio",
    "programs/src",
    "programs/servers",
    "programs/supervisor",
    "tests",
    "tools/devtools",
    "tools/typescript",
    "tools/xtask",
];

pub fn shown(path: &Path) -> String {
    path.strip_prefix(root()).unwrap_or(path).display().to_string()
}

/// Asserts that there are no complaints, and prints all of them otherwise.
pub fn none(complaints: Vec<String>) {
    assert!(complaints.is_empty(), "\n{}\n", complaints.join("\n"));
}

#[test]
fn files_are_short() {
    let long = files(CODE, ".rs").into_iter().filter_map(|path| {
        let lines = fs::read_to_string(&path).expect("text").lines().count();
        (lines > FILE_LINES_MAX).then(|| format!("{}: {lines} lines, {FILE_LINES_MAX} at most", shown(&path)))
    });
    none(long.collect());
}

/// Returns the name, line and length of every function. A function ends at the closing brace with the same indentation
/// as its `fn` line.
fn functions(text: &str) -> Vec<(String, usize, usize)> {
    let lines: Vec<&str> = text.lines().collect();
    let mut found = Vec::new();
    for (start, line) in lines.iter().enumerate() {
        let code = line.trim_start();
        let indent = line.len() - code.len();
        let is_function =
            ["fn ", "pub fn ", "pub(crate) fn ", "pub(super) fn ", "pub const fn ", "const fn "]
                .iter()
                .any(|head| code.starts_with(head));
        if !is_function || code.ends_with(';') || code.ends_with('}') {
            continue;
        }
        let close = format!("{}}}", " ".repeat(indent));
        let length = lines[start..].iter().position(|line| line.trim_end() == close);
        if let Some(length) = length {
            let name =
                code.split("fn ").nth(1).unwrap_or("").split(['(', '<']).next().unwrap_or("").to_string();
            found.push((name, start + 1, length + 1));
        }
    }
    found
}

#[test]
fn functions_are_short() {
    let mut complaints = Vec::new();
    for path in files(CODE, ".rs") {
        for (name, line, length) in functions(&fs::read_to_string(&path).expect("text")) {
            if length > FUNCTION_LINES_MAX {
                let location = shown(&path);
                complaints.push(format!(
                    "{location}:{line}: fn {name} has {length} lines, {FUNCTION_LINES_MAX} at most"
                ));
            }
        }
    }
    none(complaints);
}

#[test]
fn the_measure_of_functions_sees_one() {
    let long = format!("fn long() {{\n{}}}\n", "    x();\n".repeat(80));
    assert_eq!(functions(&long), [("long".to_string(), 1, 82)]);
}

#[test]
fn every_module_says_what_it_owns() {
    let silent = files(CODE, ".rs").into_iter().filter_map(|path| {
        let text = fs::read_to_string(&path).expect("text");
        (!text.starts_with("//!")).then(|| format!("{}: opens without a module doc", shown(&path)))
    });
    none(silent.collect());
}

#[test]
fn folders_of_source_are_small() {
    let sources = files(CODE, ".rs");
    let folders: BTreeSet<&Path> = sources.iter().filter_map(|path| path.parent()).collect();
    let large = folders.into_iter().filter_map(|folder| {
        let entries = fs::read_dir(folder).expect("a folder").count();
        (entries > FOLDER_ENTRIES_MAX)
            .then(|| format!("{}: {entries} entries; add a subfolder", shown(folder)))
    });
    none(large.collect());
}

/// Without the macro, a model's event loop compiles in `scenarios`, which is optimised for size.
#[test]
fn built_in_models_compile_their_own_event_loops() {
    let sources = files(&["models/src"], ".rs").into_iter().filter(|path| !shown(path).contains("compat"));
    let elsewhere = sources.filter_map(|path| {
        let text = fs::read_to_string(&path).expect("text");
        let is_missing = text.matches(" Model for ").count() > text.matches("built_in_model!();").count();
        is_missing.then(|| format!("{}: add `built_in_model!();` to its `impl Model`", shown(&path)))
    });
    none(elsewhere.collect());
}

#[test]
fn there_is_one_clippy_file_and_no_glob_import() {
    let stray: Vec<PathBuf> = files(CODE, "clippy.toml");
    assert!(stray.is_empty(), "a crate's own clippy.toml replaces the root one: {stray:?}");
    let mut complaints = Vec::new();
    for path in files(CODE, ".rs") {
        for (number, line) in fs::read_to_string(&path).expect("text").lines().enumerate() {
            let code = line.trim();
            let is_glob =
                (code.starts_with("use ") || code.starts_with("pub use ")) && code.ends_with("::*;");
            // Glob re-exports are allowed only for the `compat` module's released names and for the alias crate
            // `checks`. A template is a user's program, and imports the prelude.
            let is_glob = is_glob && !shown(&path).starts_with("src/templates/");
            if is_glob && !code.contains("crate::compat::") && code != "pub use squall_checks::*;" {
                complaints.push(format!("{}:{}: a glob import", shown(&path), number + 1));
            }
        }
    }
    none(complaints);
}

#[test]
fn unfinished_work_is_not_left_lying() {
    // The words are split so that this file does not match itself.
    let banned = [
        concat!("TO", "DO"),
        concat!("FIX", "ME"),
        concat!("XX", "X"),
        concat!("todo", "!("),
        concat!("unimplemented", "!("),
        concat!("dbg", "!("),
    ];
    let mut complaints = Vec::new();
    for path in files(CODE, ".rs")
        .into_iter()
        .chain(files(&["scenarios", "tools/devtools"], ".ron"))
        .chain(files(&["book/src"], ".md"))
    {
        for (number, line) in fs::read_to_string(&path).expect("text").lines().enumerate() {
            if let Some(word) = banned.iter().find(|word| line.contains(**word)) {
                complaints.push(format!("{}:{}: {word}", shown(&path), number + 1));
            }
        }
    }
    none(complaints);
}

/// The book and `squall explain` use these header comments. `tests/manual/book.rs` tests the commands they suggest.
#[test]
fn every_scenario_and_comparison_opens_with_a_comment_in_three_parts() {
    let mut complaints = Vec::new();
    for path in files(&["scenarios/library", "scenarios/comparisons"], ".ron") {
        let text = fs::read_to_string(&path).expect("text");
        for part in ["// ", "//\n// Look for: ", "//\n// Change next:\n// - `"] {
            let there = if part == "// " { text.starts_with(part) } else { text.contains(part) };
            if !there {
                complaints.push(format!("{}: its opening comment lacks {part:?}", shown(&path)));
            }
        }
    }
    none(complaints);
}

/// A scenario of a real-world bug must cite its source and give its fix.
#[test]
fn every_bug_of_the_library_names_its_source_and_its_fix() {
    let mut complaints = Vec::new();
    for path in files(&["scenarios/library"], ".ron") {
        let text = fs::read_to_string(&path).expect("text");
        if !text.contains("\n    tags: [\"bug\"") {
            continue;
        }
        for part in ["//\n// Source: ", "https://", "`: the fix. "] {
            if !text.contains(part) {
                complaints.push(format!("{}: has the tag \"bug\" and lacks {part:?}", shown(&path)));
            }
        }
    }
    none(complaints);
}

#[test]
fn every_page_is_in_the_book() {
    let book = root().join("book/src");
    let summary = fs::read_to_string(book.join("SUMMARY.md")).expect("text");
    let pages = files(&["book/src"], ".md").into_iter().filter(|path| !path.ends_with("SUMMARY.md"));
    let missing = pages.filter(|path| {
        let name = path.strip_prefix(&book).expect("below the book").to_string_lossy().replace('\\', "/");
        !summary.contains(&format!("({name})"))
    });
    none(missing.map(|path| format!("{}: not in SUMMARY.md", shown(&path))).collect());
}

/// Each crate compiles its tests as one binary, so a file that `all.rs` does not name never runs.
#[test]
fn every_test_file_runs() {
    let mut forgotten = Vec::new();
    for folder in [
        ".",
        "scenarios/import",
        "sim-core",
        "models",
        "checks/squall-checks",
        "scenarios",
        "reports",
        "programs/supervisor",
        "squall-tokio",
    ] {
        let manifest = fs::read_to_string(root().join(folder).join("Cargo.toml")).expect("a manifest");
        let sources = files(&[&format!("{folder}/tests")], ".rs");
        let texts: Vec<String> = sources.iter().map(|path| fs::read_to_string(path).expect("text")).collect();
        for path in sources.iter().filter(|path| !path.ends_with("main.rs")) {
            let module = if path.ends_with("mod.rs") { path.parent().expect("a folder") } else { path };
            let name = module.file_stem().expect("a name").to_string_lossy();
            let declares = |(other, text): (&PathBuf, &String)| {
                let is_near = other.parent() == module.parent() || text.contains(&format!("/{name}.rs\"]"));
                is_near && text.contains(&format!("mod {name};"))
            };
            if !sources.iter().zip(&texts).any(declares) && !manifest.contains(&format!("tests/{name}.rs")) {
                forgotten.push(format!("{}: no `mod {name};` declares it", shown(path)));
            }
        }
    }
    none(forgotten);
}

/// `tools/xtask/src/ci/long_tests.rs` runs the long tests of these folders only.
#[test]
fn every_long_test_runs() {
    let covered = ["tests/", "models/tests/", "scenarios/src/", "scenarios/tests/"];
    let mut others = files(CODE, ".rs");
    others.retain(|path| !covered.iter().any(|folder| path.starts_with(root().join(folder))));
    others.retain(|path| fs::read_to_string(path).expect("text").contains("debug_assertions, ignore"));
    none(others.iter().map(|path| format!("{}: no check runs its long tests", shown(path))).collect());
}

/// `squall new --crate` writes a copy of an example. A package cannot include another package's files, so the binary
/// embeds the copy in `src/templates/`, which must match the example.
#[test]
fn the_template_of_a_crate_is_the_example() {
    let store = ["src/lib.rs", "src/main.rs", "tests/failover.rs", "failover.ron"];
    let notes = ["src/lib.rs", "src/main.rs", "src/service.rs", "tests/crashes.rs", "crashes.ron"];
    let copies = [
        ("src/templates", "examples/store", &store[..]),
        ("src/templates/async", "examples/async/notes", &notes),
    ];
    for (template, example, files) in copies {
        for file in files {
            let read = |folder: &str| fs::read_to_string(root().join(folder).join(file)).expect("text");
            assert!(read(template) == read(example), "copy {example}/{file} to {template}/{file}");
        }
    }
}

/// Returns the paths that `text` passes to `include_str!`, outside tests and comments.
fn included(text: &str) -> Vec<String> {
    let code = text.split("#[cfg(test)]\nmod tests").next().unwrap_or("");
    let lines = code.lines().filter(|line| !line.trim_start().starts_with("//"));
    let starts = lines.flat_map(|line| line.split("include_str!(\"").skip(1));
    starts.filter_map(|rest| rest.split('"').next()).map(str::to_string).collect()
}

#[test]
fn packages_include_their_own_files_only() {
    let mut complaints = Vec::new();
    for package in [
        "sim-core/files",
        "sim-core",
        "models",
        "checks/squall-checks",
        "scenarios",
        "reports",
        "reports/player",
        "src",
    ] {
        let (sources, is_root) =
            (if package == "src" { package.into() } else { format!("{package}/src") }, package == "src");
        let folder = root().join(if is_root { "" } else { package }).canonicalize().expect("a folder");
        for path in files(&[&sources], ".rs").into_iter().filter(|path| !shown(path).contains("tests")) {
            for file in included(&fs::read_to_string(&path).expect("text")) {
                let file = path.with_file_name(&file).canonicalize().expect("an included file");
                // A folder with a manifest of its own is another package.
                let owner = file.ancestors().skip(1).find(|folder| folder.join("Cargo.toml").is_file());
                if owner != Some(&folder) {
                    complaints.push(format!(
                        "{} includes {} of another package",
                        shown(&path),
                        file.display()
                    ));
                }
            }
        }
    }
    none(complaints);
}
