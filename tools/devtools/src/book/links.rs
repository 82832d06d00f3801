//! Finds links in the book that point to a missing page, file or heading.

use std::collections::BTreeMap;
use std::ops::Range;

/// Returns a message for each broken link in `pages`, which maps paths to text. `exists` checks link targets that are
/// not pages.
pub fn broken(pages: &BTreeMap<String, String>, exists: &dyn Fn(&str) -> bool) -> Vec<String> {
    let mut complaints = Vec::new();
    for (path, text) in pages {
        for target in
            targets(text).into_iter().map(|range| &text[range]).filter(|target| !target.contains("://"))
        {
            let (file, heading) = target.split_once('#').unwrap_or((target, ""));
            let file = if file.is_empty() { path.clone() } else { resolve(path, file) };
            let good = match pages.get(&file) {
                Some(page) => heading.is_empty() || headings(page).any(|other| other == heading),
                None => exists(&file),
            };
            if !good {
                complaints.push(format!("{path}: the link to {target} leads nowhere"));
            }
        }
    }
    complaints
}

/// Returns the lines outside code blocks.
fn prose(text: &str) -> impl Iterator<Item = &str> {
    let mut in_code = false;
    text.lines().filter(move |line| {
        let fence = line.trim_start().starts_with("```");
        in_code ^= fence;
        !in_code && !fence
    })
}

/// The byte ranges of the targets of inline links and images. Skips code and lines that are HTML comments.
pub fn targets(text: &str) -> Vec<Range<usize>> {
    let mut found = Vec::new();
    let (mut in_block, mut in_span) = (false, false);
    let mut line_end = 0;
    for line in text.split_inclusive('\n') {
        let mut offset = line_end;
        line_end += line.len();
        let is_fence = line.trim_start().starts_with("```");
        in_block ^= is_fence;
        if in_block || is_fence || line.trim().is_empty() || line.starts_with("<!--") {
            // A code span can continue on the next line, but not in the next paragraph.
            in_span = false;
            continue;
        }
        for piece in line.split_inclusive('`') {
            if !in_span {
                for (at, opening) in piece.match_indices("](") {
                    let start = at + opening.len();
                    if let Some(length) = piece[start..].find(')') {
                        found.push(offset + start..offset + start + length);
                    }
                }
            }
            in_span ^= piece.ends_with('`');
            offset += piece.len();
        }
    }
    found
}

/// Returns the anchors that mdBook generates for the headings in `text`.
fn headings(text: &str) -> impl Iterator<Item = String> {
    let anchor = |title: &str| {
        let kept = title.trim().chars().filter(|c| c.is_alphanumeric() || " -_".contains(*c));
        kept.collect::<String>().to_lowercase().replace(' ', "-")
    };
    prose(text).filter(|line| line.starts_with('#')).map(move |line| anchor(line.trim_start_matches('#')))
}

/// Resolves `target` relative to `page`.
pub fn resolve(page: &str, target: &str) -> String {
    let mut parts: Vec<&str> = page.split('/').collect();
    parts.pop();
    for part in target.split('/') {
        match part {
            ".." if parts.last().is_some_and(|last| *last != "..") => _ = parts.pop(),
            "." => {}
            _ => parts.push(part),
        }
    }
    parts.join("/")
}
