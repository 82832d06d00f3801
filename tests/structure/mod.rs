//! Tests of the architecture: the arrows between crates and between modules.

mod exported;

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};

use crate::tidy::{files, none, root, shown};

/// The folder of each crate, with the crates on which it may depend.
const ARROWS: &[(&str, &[&str])] = &[
    ("sim-core/files", &[]),
    ("sim-core/output", &["files", "sim-core"]),
    ("sim-core/derive", &[]),
    ("sim-core/disk", &[]),
    ("sim-core/transport", &[]),
    ("programs/supervisor", &["disk", "transport"]),
    ("sim-core", &["files", "squall-derive", "transport"]),
    ("models", &["sim-core"]),
    ("studies/import", &["checks", "files", "servers", "sim-core"]),
    ("checks", &["files", "sim-core"]),
    ("scenarios", &["files", "output", "models", "checks", "sim-core", "programs", "servers"]),
    ("programs/servers", &["files", "models", "checks", "sim-core", "programs", "supervisor", "transport"]),
    ("programs", &["files", "models", "checks", "sim-core", "supervisor"]),
    ("bugs", &["files", "output", "models", "checks", "sim-core", "programs", "servers", "scenarios"]),
    ("studies", &["output", "models", "checks", "sim-core", "scenarios", "reports"]),
    ("reports", &["checks", "output", "sim-core", "squall-player"]),
    ("squall-tokio", &["bugs", "checks", "disk", "models", "scenarios", "sim-core", "transport"]),
    ("reports/player", &[]),
    (
        ".",
        &[
            "files",
            "import",
            "output",
            "sim-core",
            "models",
            "checks",
            "scenarios",
            "bugs",
            "studies",
            "programs",
            "supervisor",
            "reports",
        ],
    ),
];

#[test]
fn crates_depend_one_way() {
    let crates = [
        "squall-derive",
        "disk",
        "files",
        "import",
        "output",
        "sim-core",
        "models",
        "checks",
        "scenarios",
        "bugs",
        "studies",
        "reports",
        "squall-player",
        "supervisor",
        "programs",
        "servers",
        "transport",
    ];
    let mut complaints = Vec::new();
    for (name, arrows) in ARROWS {
        let text = fs::read_to_string(root().join(name).join("Cargo.toml")).expect("a manifest");
        let dependencies =
            text.split("[dependencies]").nth(1).unwrap_or("").split("\n[").next().unwrap_or("");
        for other in crates {
            let depends = dependencies.lines().any(|line| line.split(['.', ' ']).next() == Some(other));
            if depends && !arrows.contains(&other) {
                complaints.push(format!("{name} depends on {other}: ARCHITECTURE.md does not allow that"));
            }
        }
    }
    none(complaints);
}

/// Returns the product's code below these folders, without tests and comments.
fn product_code(folders: &[&str]) -> Vec<(PathBuf, String)> {
    let is_product = |path: &PathBuf| {
        !["tests.rs", "/tests/", "/laws/", "/templates/"].iter().any(|part| shown(path).contains(part))
    };
    let code = |path: &Path| {
        let text = fs::read_to_string(path).expect("text");
        let lines = text.lines().take_while(|line| *line != "mod tests {");
        lines.filter(|line| !line.trim_start().starts_with("//")).map(|line| format!("{line}\n")).collect()
    };
    files(folders, ".rs").into_iter().filter(is_product).map(|path| (path.clone(), code(&path))).collect()
}

fn is_in_name(character: char) -> bool {
    character.is_ascii_alphanumeric() || character == '_'
}

/// Returns the names that follow `prefix` in `code`: `a` for `prefix a::b`, and `a` and `c` for `prefix {a::b, c}`.
fn names_after<'a>(code: &'a str, prefix: &str) -> Vec<&'a str> {
    let starts =
        code.match_indices(prefix).filter(|(at, _)| !code[..*at].ends_with(|c| is_in_name(c) || c == ':'));
    let items = starts.flat_map(|(at, _)| match code[at + prefix.len()..].strip_prefix('{') {
        Some(list) => list[..list.find('}').expect("a closed list")].split(',').collect(),
        None => vec![&code[at + prefix.len()..]],
    });
    items
        .filter_map(|item| item.trim_start().split(|c| !is_in_name(c)).next())
        .filter(|name| !name.is_empty())
        .collect()
}

#[test]
fn names_are_found_in_paths_and_lists() {
    let code =
        "use crate::a::b; use crate::{\n    c::d, E as F,\n}; other_crate::x(crate::g(), super::crate::y)";
    assert_eq!(names_after(code, "crate::"), ["a", "c", "E", "g"]);
}

/// Returns the submodules of `module` that are in a cycle or depend on one.
fn cycles(source: &str, module: &str) -> Vec<String> {
    let folder = format!("{source}/{module}");
    let mut arrows: BTreeMap<String, BTreeSet<String>> = BTreeMap::new();
    for (path, code) in product_code(&[&folder]) {
        let below = path.strip_prefix(root().join(&folder)).expect("below the folder").with_extension("");
        let parts =
            Vec::from_iter(below.iter().map(|part| part.to_string_lossy()).filter(|part| part != "mod"));
        let Some(own) = parts.first() else { continue };
        let absolute = if module.is_empty() { "crate::".into() } else { format!("crate::{module}::") };
        let named =
            [absolute, "super::".repeat(parts.len())].map(|prefix| names_after(&code, &prefix)).concat();
        arrows
            .entry(own.to_string())
            .or_default()
            .extend(named.into_iter().filter(|name| name != own).map(String::from));
    }
    arrows.retain(|name, _| name != "lib");
    assert!(arrows.len() > 1, "{folder} has no modules");
    while let Some(free) =
        arrows.iter().find(|(_, needs)| !needs.iter().any(|name| arrows.contains_key(name)))
    {
        arrows.remove(&free.0.clone());
    }
    arrows.iter().map(|(name, needs)| format!("{folder}: {name} is in a cycle through {needs:?}")).collect()
}

#[test]
fn modules_depend_one_way() {
    let crates = [
        "sim-core/src",
        "models/src",
        "checks/src",
        "scenarios/src",
        "bugs/src",
        "studies/src",
        "studies/import/src",
    ]
    .map(|source| cycles(source, ""));
    let explainer = cycles("bugs/src", "explain");
    let families =
        ["consensus", "coordination", "epidemic", "interface", "kit", "messaging", "services", "stores"];
    none([crates.concat(), explainer, families.map(|family| cycles("models/src", family)).concat()].concat());
}
