//! Parses field paths such as `faults[0].duration` and `model.Raft.pre_vote`.

use serde::Serialize;

/// One component of a field path.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS), ts(rename = "PathStep"))]
#[serde(untagged)]
pub enum Step {
    /// The name of a field, variant or map key.
    Name(String),
    /// A zero-based list index.
    Index(usize),
}

/// A path component with its byte range in the path's text.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Segment {
    pub(crate) step: Step,
    pub(crate) start: usize,
    pub(crate) end: usize,
}

impl std::fmt::Display for Segment {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match &self.step {
            Step::Name(name) => f.write_str(name),
            Step::Index(index) => write!(f, "[{index}]"),
        }
    }
}

/// Parses a field path. On failure, returns the byte offset and a message.
pub(crate) fn parse(text: &str) -> Result<Vec<Segment>, (usize, String)> {
    let mut segments = Vec::new();
    let mut at = 0;
    while at < text.len() {
        let rest = &text[at..];
        if rest.starts_with('[') {
            let close = rest.find(']').ok_or((at, "this `[` is not closed".to_string()))?;
            let inside = rest[1..close].trim();
            let quoted = inside.strip_prefix('"').and_then(|inner| inner.strip_suffix('"'));
            let step = match (quoted, inside.parse()) {
                (Some(key), _) => Step::Name(key.to_string()),
                (None, Ok(index)) => Step::Index(index),
                _ => return Err((at + 1, format!("expected an index as in `faults[0]`, found `{inside}`"))),
            };
            segments.push(Segment { step, start: at, end: at + close + 1 });
            at += close + 1;
            continue;
        }
        let start = if rest.starts_with('.') && !segments.is_empty() { at + 1 } else { at };
        let length = text[start..].find(['.', '[']).unwrap_or(text.len() - start);
        let name = text[start..start + length].trim();
        if name.is_empty() {
            return Err((start, "expected the name of a field here".to_string()));
        }
        segments.push(Segment { step: Step::Name(name.to_string()), start, end: start + length });
        at = start + length;
        if text[at..].trim() == "." {
            return Err((at, "expected the name of a field after the dot".to_string()));
        }
    }
    if segments.is_empty() {
        Err((0, "expected a path such as `cluster.nodes`".into()))
    } else {
        Ok(segments)
    }
}

/// Returns the components of a field path as text: `faults`, `[0]`, `duration`. A malformed path is one component.
pub fn path_steps(text: &str) -> Vec<String> {
    parse(text).map_or_else(|_| vec![text.to_string()], |all| all.iter().map(Segment::to_string).collect())
}

/// Returns the steps of a path that Squall has written.
pub(crate) fn steps_of(text: &str) -> Vec<Step> {
    parse(text).expect("a valid path").into_iter().map(|segment| segment.step).collect()
}

/// Writes a path as overrides do.
pub(crate) fn path_text(steps: &[Step]) -> String {
    steps.iter().fold(String::new(), |path, step| match step {
        Step::Name(name) if path.is_empty() => name.clone(),
        Step::Name(name) => keyed(&path, name),
        Step::Index(index) => format!("{path}[{index}]"),
    })
}

/// Appends a map's key to a path, in brackets unless the key is a plain word.
pub fn keyed(path: &str, key: &str) -> String {
    let plain = !key.is_empty() && key.chars().all(|c| c.is_ascii_alphanumeric() || "_-/".contains(c));
    if plain && !key.starts_with(|c: char| c.is_ascii_digit()) {
        format!("{path}.{key}")
    } else {
        format!("{path}[\"{key}\"]")
    }
}

#[cfg(test)]
mod tests {
    use super::{Step, parse};

    #[test]
    fn a_path_is_names_and_indices() {
        let steps = |text| parse(text).map(|all| all.into_iter().map(|s| s.step).collect::<Vec<_>>());
        let name = |name: &str| Step::Name(name.into());
        assert_eq!(steps("a.b[2].c"), Ok(vec![name("a"), name("b"), Step::Index(2), name("c")]));
        assert_eq!(steps("regions[\"us east\"]"), Ok(vec![name("regions"), name("us east")]));
        for wrong in ["", ".", "a.", "a..b", "a[", "a[x]", "[", "a[-1]"] {
            assert!(parse(wrong).is_err(), "{wrong}");
        }
    }
}
