//! The snapshot of the names that `squall` and `squall-tokio` export. Both list their names by hand.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

use crate::tidy::root;

const SNAPSHOT: &str = "tests/structure/exported.txt";
const DEFINITIONS: [&str; 7] = ["async fn", "const", "enum", "fn", "struct", "trait", "type"];

#[test]
fn the_exported_names_are_those_of_the_snapshot() {
    let mut found = BTreeSet::new();
    add_file("squall", &root().join("src/lib.rs"), &mut found);
    add_file("squall_tokio", &root().join("squall-tokio/src/lib.rs"), &mut found);
    let text = fs::read_to_string(root().join(SNAPSHOT)).expect("the snapshot");
    let listed: BTreeSet<String> = text.lines().map(String::from).collect();
    let gone: Vec<&String> = listed.difference(&found).collect();
    assert!(gone.is_empty(), "without {gone:#?}, users' programs break; see book/src/compatibility.md");
    let new: Vec<&String> = found.difference(&listed).collect();
    assert!(new.is_empty(), "a release must keep each name; if users need {new:#?}, add them to {SNAPSHOT}");
}

fn add_file(module: &str, file: &Path, found: &mut BTreeSet<String>) {
    let text = fs::read_to_string(file).expect("a module");
    add_items(module, &text, file.parent().expect("a folder"), found);
}

/// Adds the public items of a module whose code is formatted by rustfmt. `folder` has the files of its submodules.
fn add_items(module: &str, code: &str, folder: &Path, found: &mut BTreeSet<String>) {
    let mut lines = code.lines();
    while let Some(line) = lines.next() {
        if line.starts_with("#[doc(hidden)]") {
            lines.next();
        } else if line == "#[macro_export]" {
            let definition = lines.next().expect("a macro");
            found.insert(format!("{module}::{}!", first_name(&definition["macro_rules! ".len()..])));
        } else if let Some(rest) = line.strip_prefix("pub mod ") {
            let name = first_name(rest);
            let inner = format!("{module}::{name}");
            if rest.ends_with('{') {
                let body = lines.by_ref().take_while(|line| *line != "}");
                let body: Vec<&str> = body.map(|line| line.strip_prefix("    ").unwrap_or(line)).collect();
                add_items(&inner, &body.join("\n"), folder, found);
            } else if folder.join(name).is_dir() {
                add_file(&inner, &folder.join(name).join("mod.rs"), found);
            } else {
                add_file(&inner, &folder.join(name).with_extension("rs"), found);
            }
        } else if let Some(rest) = line.strip_prefix("pub use ") {
            let mut list = rest.to_string();
            while !list.ends_with(';') {
                list += lines.next().expect("the end of a list");
            }
            found.extend(imported_names(&list).map(|name| format!("{module}::{name}")));
        } else if let Some(rest) =
            DEFINITIONS.iter().find_map(|kind| line.strip_prefix(&format!("pub {kind} ")))
        {
            found.insert(format!("{module}::{}", first_name(rest)));
        }
    }
}

fn first_name(code: &str) -> &str {
    code.split(|character: char| !character.is_alphanumeric() && character != '_').next().unwrap_or(code)
}

/// Returns `b`, `C` and `E` for `a::b::{self, C, D as E};`.
fn imported_names(list: &str) -> impl Iterator<Item = &str> {
    list.split(',').filter_map(|item| {
        item.rsplit([':', '{', '}', ';', ' ']).find(|name| !name.is_empty() && *name != "self")
    })
}
