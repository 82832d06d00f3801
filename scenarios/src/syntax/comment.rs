//! The comment with which a file opens, in each notation.

/// The beginning of the comment that tells an editor a YAML file's schema.
pub const MODELINE: &str = "yaml-language-server:";

/// Returns the lines at the top of `text` that begin with `marker`, without it.
pub(crate) fn opening<'a>(text: impl Iterator<Item = &'a str>, marker: &str) -> String {
    let lines = text.map_while(|line| line.trim_end().strip_prefix(marker));
    let lines: Vec<&str> = lines.map(|line| line.strip_prefix(' ').unwrap_or(line)).collect();
    lines.join("\n")
}

/// Returns the opening comment of a YAML file, or the `$comment` of a JSON file.
pub(super) fn of_data(text: &str) -> String {
    #[derive(serde::Deserialize)]
    struct Json {
        #[serde(rename = "$comment")]
        comment: String,
    }
    let lines = text.lines().filter(|line| !line.contains(MODELINE));
    let lines = lines.skip_while(|line| matches!(line.trim(), "" | "---") || line.starts_with('%'));
    serde_json::from_str(text).map_or_else(|_| opening(lines, "#"), |json: Json| json.comment)
}

/// Puts `marker` before each line of a comment.
pub fn marked(comment: &str, marker: &str) -> String {
    let line = |line: &str| format!("{marker} {}", line.replace('\r', " ")).trim_end().to_string() + "\n";
    comment.lines().map(line).collect()
}
