//! User-facing errors from loading scenarios and setting up runs.

use std::path::Path;

use crate::format::build_id::program;
use crate::format::library::{self, HEALTHY};

/// An error that prevents a scenario from running.
#[derive(Debug, thiserror::Error)]
pub enum ScenarioError {
    /// The name is neither a file nor a library scenario.
    #[error("there is no scenario \"{name}\", neither as a file nor in the library{}", nearest.as_ref().map(|n| format!("; did you mean \"{n}\"?")).unwrap_or_default())]
    NotFound {
        /// The requested name.
        name: String,
        /// The closest existing name, as a suggestion.
        nearest: Option<String>,
    },
    /// No library scenario has the requested tag.
    #[error("no scenario has the tag \"{tag}\"{}", nearest.as_ref().map(|n| format!("; did you mean \"{n}\"?")).unwrap_or_default())]
    NoTag {
        /// The requested tag.
        tag: String,
        /// The closest existing tag, as a suggestion.
        nearest: Option<String>,
    },
    /// The file exists but cannot be read.
    #[error("{path}: {why}")]
    Unreadable {
        path: String,
        /// The underlying I/O error.
        why: std::io::Error,
    },
    /// The scenario text or an override is invalid. The diagnostic gives the position, field path, expected value and
    /// closest name.
    #[error("{0}")]
    Invalid(Box<crate::syntax::Diagnostic>),
    /// A word of a command means nothing here, or several things.
    #[error("{message}")]
    Word {
        message: String,
        /// The word as the user typed it.
        typed: String,
        /// The word that can take its place, if there is one of the same kind.
        meant: Option<String>,
    },
    /// The candidates cannot be compared.
    #[error("{0}")]
    Comparison(String),
    /// A file contains several runs, and none was selected or the selected run is not among them.
    #[error("{0}")]
    Capsules(String),
    /// A directory has unexpected contents or is in use.
    #[error("{0}")]
    Folder(String),
}

impl ScenarioError {
    /// Builds the error for an unknown scenario name, suggesting the closest match.
    #[must_use]
    pub fn not_in_library(name: &str) -> ScenarioError {
        let stem = name.trim_end_matches(".ron").trim_end_matches('/');
        let parts = || {
            library::listed()
                .into_iter()
                .filter_map(|full_name| Some((full_name, full_name.split_once('/')?)))
        };
        let (family, wanted) = stem.split_once('/').unwrap_or((stem, ""));
        let group: Vec<&str> = parts()
            .filter(|(_, (group, _))| group.eq_ignore_ascii_case(family))
            .map(|(_, (_, last))| last)
            .collect();
        if !group.is_empty() && !Path::new(family).is_dir() {
            return ScenarioError::not_in_family(name, &family.to_lowercase(), wanted, &group);
        }
        if let Some(file) = nearest_sibling_file(name) {
            return ScenarioError::NotFound { name: name.to_string(), nearest: Some(file) };
        }
        let last =
            parts().find(|(_, (_, last))| last.eq_ignore_ascii_case(stem)).map(|(full_name, _)| full_name);
        let models = parts().filter(|(_, (_, last))| *last == HEALTHY).map(|(_, (model, _))| model);
        let all = library::listed().into_iter().chain(library::comparisons()).chain(models);
        let nearest = last.or_else(|| crate::syntax::nearest(stem, all)).map(str::to_string);
        ScenarioError::NotFound { name: name.to_string(), nearest }
    }

    /// Lists the scenarios of a family, and suggests one of them.
    fn not_in_family(name: &str, family: &str, wanted: &str, group: &[&str]) -> ScenarioError {
        const LISTED_MAX: usize = 12;
        let shared =
            |own: &&str| wanted.split(['-', '_']).filter(|word| word.len() > 2 && own.contains(word)).count();
        let similar = group.iter().copied().rev().max_by_key(shared).filter(|own| shared(own) > 0);
        let near = crate::syntax::nearest(wanted, group.iter().copied()).or(similar);
        let meant = near.or(group.iter().copied().find(|own| *own == HEALTHY)).unwrap_or(group[0]);
        let mut listed = group[..group.len().min(LISTED_MAX)].join(", ");
        if group.len() > LISTED_MAX {
            listed += &format!(", …; `{} list scenarios {family}/` lists all {}", program(), group.len());
        }
        let message = match near {
            _ if wanted.is_empty() => format!("\"{name}\" is a group of scenarios: {listed}"),
            Some(near) => format!(
                "there is no scenario \"{name}\"; did you mean \"{family}/{near}\"? The group has {listed}"
            ),
            None => format!("there is no scenario \"{name}\"; the group has {listed}"),
        };
        ScenarioError::Word { message, typed: name.into(), meant: Some(format!("{family}/{meant}")) }
    }
}

/// Returns the scenario file in the same directory whose name is closest to the missing file's.
fn nearest_sibling_file(name: &str) -> Option<String> {
    let path = Path::new(name);
    let is_scenario =
        |file: &&str| [".ron", ".yaml", ".yml", ".json"].iter().any(|ending| file.ends_with(ending));
    let wanted = path.file_name()?.to_str().filter(is_scenario)?;
    let folder = path.parent().filter(|folder| !folder.as_os_str().is_empty()).unwrap_or(Path::new("."));
    let files = std::fs::read_dir(folder).ok()?.filter_map(|file| file.ok()?.file_name().into_string().ok());
    let files: Vec<String> = files.filter(|file| is_scenario(&file.as_str())).collect();
    let found = crate::syntax::nearest(wanted, files.iter().map(String::as_str))?;
    Some(path.with_file_name(found).display().to_string())
}

impl ScenarioError {
    /// Builds the error for an unknown tag, suggesting the closest match.
    #[must_use]
    pub fn no_tag(tag: &str) -> ScenarioError {
        let all = library::all_tags();
        let nearest = crate::syntax::nearest(tag, all.iter().map(String::as_str)).map(str::to_string);
        ScenarioError::NoTag { tag: tag.to_string(), nearest }
    }
}

impl From<Box<crate::syntax::Diagnostic>> for ScenarioError {
    fn from(diagnostic: Box<crate::syntax::Diagnostic>) -> ScenarioError {
        ScenarioError::Invalid(diagnostic)
    }
}
