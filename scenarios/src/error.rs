//! Why a scenario cannot be run, as a person reads it.

use std::path::Path;

use sim_core::lists::CollectVec as _;

use crate::library;

/// A scenario that cannot be run.
#[derive(Debug, thiserror::Error)]
pub enum ScenarioError {
    /// Neither a file nor a name in the library.
    #[error("there is no scenario \"{name}\", neither as a file nor in the library{}", nearest.as_ref().map(|n| format!("; did you mean \"{n}\"?")).unwrap_or_default())]
    NotFound {
        /// What was asked for.
        name: String,
        /// The name in the library that is nearest to it.
        nearest: Option<String>,
    },
    /// A folder of the library instead of a scenario in it.
    #[error("\"{name}\" is a group of {count} scenarios: {first}, …; `squall list scenarios` lists all")]
    Group {
        /// What was asked for.
        name: String,
        /// How many scenarios it has.
        count: usize,
        /// The first few of them.
        first: String,
    },
    /// No scenario of the library has this tag.
    #[error("no scenario has the tag \"{tag}\"{}", nearest.as_ref().map(|n| format!("; did you mean \"{n}\"?")).unwrap_or_default())]
    NoTag {
        /// What was asked for.
        tag: String,
        /// The tag that is nearest to it.
        nearest: Option<String>,
    },
    /// The file is there but cannot be read.
    #[error("{path}: {why}")]
    Unreadable {
        /// The file.
        path: String,
        /// What the system says.
        why: std::io::Error,
    },
    /// The text, or an override, is wrong: position, caret, path, expectation, nearest name.
    #[error("{0}")]
    Invalid(Box<crate::text::Diagnostic>),
    /// Candidates that cannot be compared.
    #[error("{0}")]
    Comparison(String),
    /// A file of several runs, of which none was chosen, or one that it does not hold.
    #[error("{0}")]
    Capsules(String),
    /// A folder that holds what it should not, or is in use.
    #[error("{0}")]
    Folder(String),
}

impl ScenarioError {
    /// The library has no scenario of this name; the nearest it has is named.
    #[must_use]
    pub fn not_in_library(name: &str) -> ScenarioError {
        const FIRST: usize = 4;
        let stem = name.trim_end_matches(".ron").trim_end_matches('/');
        let parts = || library::names().into_iter().filter_map(|own| Some((own, own.split_once('/')?)));
        let group: Vec<&str> = parts()
            .filter(|(_, (group, _))| group.eq_ignore_ascii_case(stem))
            .map(|(own, _)| own)
            .collect_vec();
        if !group.is_empty() {
            let first = group[..group.len().min(FIRST)].join(", ");
            return ScenarioError::Group { name: name.to_string(), count: group.len(), first };
        }
        if let Some(file) = beside(name) {
            return ScenarioError::NotFound { name: name.to_string(), nearest: Some(file) };
        }
        let last = parts().find(|(_, (_, last))| last.eq_ignore_ascii_case(stem)).map(|(own, _)| own);
        let all = library::names().into_iter().chain(library::comparisons());
        let nearest = last.or_else(|| crate::text::nearest(stem, all)).map(str::to_string);
        ScenarioError::NotFound { name: name.to_string(), nearest }
    }
}

/// The scenario file in the same folder whose name is nearest to that of one that is not there.
fn beside(name: &str) -> Option<String> {
    let path = Path::new(name);
    let wanted = path.extension().filter(|ending| *ending == "ron").and(path.file_name())?.to_str()?;
    let folder = path.parent().filter(|folder| !folder.as_os_str().is_empty()).unwrap_or(Path::new("."));
    let files = std::fs::read_dir(folder).ok()?.filter_map(|file| file.ok()?.file_name().into_string().ok());
    let files: Vec<String> = files.filter(|file| file.ends_with(".ron")).collect_vec();
    let found = crate::text::nearest(wanted, files.iter().map(String::as_str))?;
    Some(path.with_file_name(found).display().to_string())
}

impl ScenarioError {
    /// No scenario has this tag; the nearest that one has is named.
    #[must_use]
    pub fn no_tag(tag: &str) -> ScenarioError {
        let all = library::all_tags();
        let nearest = crate::text::nearest(tag, all.iter().map(String::as_str)).map(str::to_string);
        ScenarioError::NoTag { tag: tag.to_string(), nearest }
    }
}

impl From<Box<crate::text::Diagnostic>> for ScenarioError {
    fn from(wrong: Box<crate::text::Diagnostic>) -> ScenarioError {
        ScenarioError::Invalid(wrong)
    }
}
