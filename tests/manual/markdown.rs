//! Tests that the repository's Markdown works on GitHub: every relative link, anchor and image resolves.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

use devtools::book::links;

const ROOT: &str = env!("CARGO_MANIFEST_DIR");

/// Folders that builds and runs write. Git ignores them.
const GENERATED: [&str; 5] = ["target", "node_modules", "out", "book/book", "book/pages"];

/// The text of every Markdown file, by its path from the repository's root.
fn pages() -> BTreeMap<String, String> {
    let mut pages = BTreeMap::new();
    let mut folders = vec![String::new()];
    while let Some(folder) = folders.pop() {
        for entry in fs::read_dir(Path::new(ROOT).join(&folder)).expect("a folder") {
            let entry = entry.expect("a readable entry");
            let name = entry.file_name().to_string_lossy().into_owned();
            let path = format!("{folder}{name}");
            if name.starts_with('.') || GENERATED.iter().any(|end| Path::new(&path).ends_with(end)) {
                continue;
            }
            if entry.file_type().expect("a file type").is_dir() {
                folders.push(format!("{path}/"));
            } else if name.ends_with(".md") {
                pages.insert(path, fs::read_to_string(entry.path()).expect("text"));
            }
        }
    }
    pages
}

#[test]
fn every_relative_link_resolves() {
    let pages = pages();
    assert!(pages.contains_key("README.md") && pages.contains_key("book/notes/raft.md"));
    let broken = links::broken(&pages, &|file| Path::new(ROOT).join(file).exists());
    assert!(broken.is_empty(), "\n{}\n", broken.join("\n"));
}

/// GitHub does not expand mdBook's includes.
#[test]
fn every_included_file_is_also_linked() {
    for (path, text) in pages().iter().filter(|(path, _)| path.starts_with("book/")) {
        for rest in text.split("{{#include ").skip(1) {
            let (file, _) = rest.split_once(['}', ':']).expect("the file's name ends, or its anchor begins");
            assert!(text.contains(&format!("]({file})")), "{path} includes {file}; add a link to it");
        }
    }
}

#[test]
fn missing_files_anchors_and_images_are_reported() {
    let text = "# Top\n\n[ok](#top) [ok](../b.md#two-words) `[code](c.md)`\n\
                [file](c.md) [anchor](../b.md#three) ![image](d.svg) [outside](../../b.md)\n";
    let pages = BTreeMap::from([
        ("docs/a.md".to_string(), text.to_string()),
        ("b.md".to_string(), "## Two words\n".to_string()),
    ]);
    let broken = links::broken(&pages, &|_| false);
    let expected = ["c.md", "../b.md#three", "d.svg", "../../b.md"];
    assert_eq!(broken.len(), expected.len(), "{broken:?}");
    for (complaint, target) in broken.iter().zip(expected) {
        assert!(complaint.contains(target), "{complaint}");
    }
}
