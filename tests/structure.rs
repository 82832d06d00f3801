//! Tests of the architecture: the arrows between crates and between modules, the public modules, and the use of `compat`.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};

use crate::tidy::{files, none, root, shown};

/// The name and the sources of each crate that has released paths.
const LIBRARIES: [(&str, &str); 5] = [
    ("sim_core", "sim-core/src"),
    ("models", "models/src"),
    ("checks", "checks/squall-checks/src"),
    ("scenarios", "scenarios/src"),
    ("reports", "reports/src"),
];

/// The other sources of the product.
const OTHER_SOURCES: [&str; 5] =
    ["src", "programs/src", "programs/servers/src", "scenarios/import/src", "squall-tokio/src"];

#[test]
fn crates_depend_one_way() {
    let allowed: &[(&str, &[&str])] = &[
        ("sim-core/files", &[]),
        ("sim-core/output", &["files", "sim-core"]),
        ("sim-core/derive", &[]),
        ("sim-core/disk", &[]),
        ("sim-core/transport", &[]),
        ("programs/supervisor", &["disk", "transport"]),
        ("sim-core", &["files", "squall-derive", "transport"]),
        ("models", &["sim-core"]),
        ("scenarios/import", &["checks", "files", "servers", "sim-core"]),
        ("checks/squall-checks", &["files", "sim-core"]),
        ("scenarios", &["files", "output", "models", "checks", "sim-core", "programs", "servers"]),
        (
            "programs/servers",
            &["files", "models", "checks", "sim-core", "programs", "supervisor", "transport"],
        ),
        ("programs", &["files", "models", "checks", "sim-core", "supervisor"]),
        ("reports", &["checks", "output", "sim-core", "squall-player"]),
        ("squall-tokio", &["disk", "models", "scenarios", "sim-core", "transport"]),
        ("reports/player", &[]),
        (".", &["files", "import", "output", "sim-core", "models", "checks", "scenarios", "reports"]),
    ];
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
        "reports",
        "squall-player",
        "supervisor",
        "programs",
        "servers",
        "transport",
    ];
    let mut complaints = Vec::new();
    for (name, arrows) in allowed {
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
        !["tests.rs", "/tests/", "/laws/", "/templates/", "/compat"]
            .iter()
            .any(|part| shown(path).contains(part))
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
    arrows.retain(|name, _| name != "lib" && name != "__private");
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
    let crates =
        ["sim-core/src", "models/src", "checks/squall-checks/src", "scenarios/src", "scenarios/import/src"]
            .map(|source| cycles(source, ""));
    let purposes = ["decide", "explain", "search"].map(|purpose| cycles("scenarios/src", purpose));
    let families =
        ["consensus", "coordination", "epidemic", "interface", "kit", "messaging", "services", "stores"];
    none(
        [crates.concat(), purposes.concat(), families.map(|family| cycles("models/src", family)).concat()]
            .concat(),
    );
}

#[test]
fn searching_and_deciding_need_nothing_of_each_other() {
    for (folder, other) in [("scenarios/src/search", "decide"), ("scenarios/src/decide", "search")] {
        let mut users = product_code(&[folder]);
        users.retain(|(_, code)| names_after(code, "crate::").contains(&other));
        none(users.iter().map(|(path, _)| format!("{} uses {other}", shown(path))).collect());
    }
}

/// A release promises every public module. Other crates of Squall use `__private` instead.
#[test]
fn source_modules_are_private() {
    let public = [
        "sim-core/src/lib.rs: details prelude settings types",
        "sim-core/src/types/mod.rs: describe",
        "models/src/lib.rs: details settings",
        "models/src/settings.rs: paxos pbft raft zab lock transactions crdt gossip swim detectors log queue service \
         replication quorum",
        "models/src/interface/mod.rs: facts",
        "checks/squall-checks/src/lib.rs: details verdict",
        "scenarios/src/lib.rs: details settings commands",
    ];
    let mut found = BTreeSet::new();
    for (path, code) in product_code(&LIBRARIES.map(|(_, source)| source)) {
        let mut modules = names_after(&code, "pub mod ");
        modules.retain(|name| *name != "__private" && !path.ends_with("__private.rs"));
        found.extend((!modules.is_empty()).then(|| format!("{}: {}", shown(&path), modules.join(" "))));
    }
    assert_eq!(found, BTreeSet::from(public.map(String::from)));
}

/// The files that declare a released trait, function or field, and convert its values.
const ENTRY_POINTS: [&str; 10] = [
    "sim-core/src/engine/observer/mod.rs",
    "sim-core/src/engine/nodes/dispatch.rs",
    "sim-core/src/engine/nodes/any_node.rs",
    "models/src/interface/mod.rs",
    "models/src/services/settings/topics.rs",
    "checks/squall-checks/src/verdict.rs",
    "scenarios/src/campaigns/mod.rs",
    "scenarios/src/runner/dyn_model.rs",
    "scenarios/src/decide/compare/dominance.rs",
    "src/testing.rs",
];

/// Returns the names at a crate's root that lead into its `compat`.
fn released_names(source: &str) -> Vec<String> {
    let read = |file: &str| fs::read_to_string(root().join(source).join(file)).expect("text");
    let (lib, compat) = (read("lib.rs"), read("compat/mod.rs"));
    let mut names = names_after(&lib, "crate::compat::released::");
    names.extend(compat.lines().filter_map(|line| line.strip_prefix("pub mod ")?.split([' ', ';']).next()));
    // These two re-export frozen copies among their types.
    names.extend(["settings", "details"]);
    names.into_iter().map(String::from).collect()
}

/// Squall computes with the living types. A frozen copy lacks whatever came after its release.
#[test]
fn only_the_released_entry_points_use_compat() {
    let released = LIBRARIES.map(|(name, source)| (name, source, released_names(source)));
    let mut users = BTreeMap::new();
    for (path, code) in product_code(&[&LIBRARIES.map(|(_, source)| source)[..], &OTHER_SOURCES].concat()) {
        let lists = ["lib.rs", "prelude.rs", "__private.rs", "src/settings.rs", "src/details.rs"];
        if lists.iter().any(|list| path.ends_with(list)) {
            continue;
        }
        // This macro only implements the released methods of a model.
        let code = code.replace("crate::compat::views::deprecated_views!();", "");
        let mut used = Vec::from_iter(code.split(|c| !is_in_name(c)).find(|word| *word == "compat"));
        for (name, source, frozen) in &released {
            let prefix =
                if path.starts_with(root().join(source)) { "crate::".into() } else { format!("{name}::") };
            used.extend(
                names_after(&code, &prefix).into_iter().filter(|item| frozen.iter().any(|name| name == item)),
            );
        }
        users.extend((!used.is_empty()).then(|| (shown(&path), used.join(", "))));
    }
    let unused = ENTRY_POINTS.into_iter().filter(|file| users.remove(*file).is_none());
    let mut complaints =
        Vec::from_iter(unused.map(|file| format!("{file} is no entry point; remove it from the list")));
    complaints.extend(
        users
            .iter()
            .map(|(file, used)| format!("{file} uses {used}; import the living item from `__private`")),
    );
    none(complaints);
}
