//! Converts the book's sources into pages of the built site.
//!
//! The sources link to files of the repository, so that they work on GitHub. The site links to the generated pages
//! instead.

use super::links::{resolve, targets};

/// A line `<!-- site: TEXT -->` is invisible on GitHub, and becomes `TEXT` on the site.
const SITE_ONLY: &str = "<!-- site: ";

/// Converts `text`, the contents of the file `source`, for the site. `source` is relative to the repository's root.
///
/// The site has no page for most files outside the book. A link to such a file becomes plain text.
pub fn convert(source: &str, text: &str) -> String {
    let depth = site_path(source).map_or(0, |page| page.matches('/').count());
    let mut converted = String::new();
    let mut copied = 0;
    for range in targets(text) {
        let target = &text[range.clone()];
        if target.contains("://") || target.starts_with('#') {
            continue;
        }
        let (file, anchor) = target.split_at(target.find('#').unwrap_or(target.len()));
        converted.push_str(&text[copied..range.start]);
        copied = range.end;
        if let Some(page) = site_path(&resolve(source, file)) {
            converted.push_str(&format!("{}{page}{anchor}", "../".repeat(depth)));
        } else {
            converted.truncate(converted.len() - "](".len());
            if let Some(bracket) = converted.rfind('[') {
                converted.remove(bracket);
            }
            copied += ")".len();
        }
    }
    converted.push_str(&text[copied..]);
    converted.split_inclusive('\n').map(reveal).collect()
}

/// The path on the site for a path from the repository's root.
fn site_path(file: &str) -> Option<String> {
    if let Some(name) = file.strip_prefix("book/src/") {
        return Some(name.to_string());
    }
    if let Some(name) = file.strip_prefix("book/notes/") {
        return Some(format!("library/{name}"));
    }
    let name = file.strip_prefix("scenarios/library/").or(file.strip_prefix("scenarios/comparisons/"))?;
    Some(format!("library/{}.md", name.strip_suffix(".ron")?))
}

fn reveal(line: &str) -> String {
    match line.strip_prefix(SITE_ONLY) {
        Some(rest) => rest.replace(" -->", ""),
        None => line.to_string(),
    }
}
