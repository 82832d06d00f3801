//! Tells RON from YAML and JSON by a text's beginning, because standard input has no name.

/// Returns whether a text is YAML or JSON. `origin` is its file's name, which decides only in doubt.
pub(crate) fn is_data(text: &str, origin: &str) -> bool {
    let ending = origin.rsplit_once('.').map(|(_, ending)| ending.to_ascii_lowercase());
    if ending.as_deref() == Some("ron") {
        return false;
    }
    let is_comment = |line: &&str| line.is_empty() || line.starts_with('#') || line.starts_with("//");
    let mut lines = text.trim_start_matches('\u{feff}').lines().map(str::trim);
    let first = lines.find(|line| !is_comment(line)).unwrap_or_default();
    let rest = first.trim_start_matches(|c: char| c.is_alphanumeric() || "_-$\"'".contains(c)).trim_start();
    if rest.starts_with('(') || first.starts_with("/*") {
        return false;
    }
    rest.starts_with(':')
        || ["{", "---", "%YAML"].iter().any(|start| first.starts_with(start))
        || matches!(ending.as_deref(), Some("yaml" | "yml" | "json"))
}

#[cfg(test)]
mod tests {
    use super::is_data;

    #[test]
    fn the_beginning_decides_and_the_name_in_doubt() {
        for text in
            ["model: Raft", "# a (b)\n\nx-a: 1", "{\"a\": 1}", "---\n", "\u{feff}\"a\" : 1", "// c\n{"]
        {
            assert!(is_data(text, "-") && !is_data(text, "a.RON"), "{text}");
        }
        for text in ["(a: 1)", "// a: 1\nScenario (", "#![enable(x)]\n(", "/* a: 1 */ ("] {
            assert!(!is_data(text, "-") && !is_data(text, "a.yaml"), "{text}");
        }
        for text in ["", "- 1", "faults=clog"] {
            assert!(!is_data(text, "--set") && is_data(text, "a.yml"), "{text}");
        }
    }
}
