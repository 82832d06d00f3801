//! Dynamic shell completions: scenario names, tags, metrics, and the fields of the scenario on the command line.

use std::ffi::OsStr;

use clap_complete::engine::{ArgValueCompleter, CompletionCandidate, PathCompleter, ValueCompleter};
use scenarios::catalog::{self, Kind, field_paths};
use scenarios::format::library;
use scenarios::format::validated::ValidScenario;
use scenarios::resolve::load;

/// Completes the name of a library scenario, or a file.
pub fn scenarios() -> ArgValueCompleter {
    ArgValueCompleter::new(|current: &OsStr| named(current, &library::listed()))
}

/// Completes the name of a library scenario or comparison, or a file.
pub fn comparisons() -> ArgValueCompleter {
    let all: Vec<&str> = library::listed().into_iter().chain(library::comparisons()).collect();
    ArgValueCompleter::new(move |current: &OsStr| named(current, &all))
}

fn named(current: &OsStr, names: &[&str]) -> Vec<CompletionCandidate> {
    let typed = current.to_string_lossy();
    let fitting = names.iter().filter(|name| name.starts_with(typed.as_ref()));
    let about = |name: &str| library::about(name).unwrap_or_default();
    let mut found: Vec<CompletionCandidate> =
        fitting.map(|name| CompletionCandidate::new(name).help(Some(about(name).into()))).collect();
    found.extend(PathCompleter::any().complete(current));
    found
}

/// Completes the tag of a library scenario.
pub fn tags() -> ArgValueCompleter {
    ArgValueCompleter::new(|current: &OsStr| {
        let typed = current.to_string_lossy();
        let fitting = library::all_tags().into_iter().filter(|tag| tag.starts_with(typed.as_ref()));
        fitting.map(CompletionCandidate::new).collect::<Vec<_>>()
    })
}

/// Completes the last name in a comma-separated list of metrics.
pub fn metrics() -> ArgValueCompleter {
    ArgValueCompleter::new(|current: &OsStr| {
        let typed = current.to_string_lossy();
        let (before, last) =
            typed.rsplit_once(',').map_or(("", typed.as_ref()), |(before, last)| (before, last));
        let comma = if before.is_empty() { "" } else { "," };
        let fitting = catalog::list(Kind::Metrics).into_iter().filter(|item| item.name.starts_with(last));
        fitting
            .map(|item| {
                CompletionCandidate::new(format!("{before}{comma}{}", item.name))
                    .help(Some(item.about.into()))
            })
            .collect::<Vec<_>>()
    })
}

/// Completes `path=value`, using the fields of the scenario on the command line, or generic fields if there is none.
pub fn fields() -> ArgValueCompleter {
    ArgValueCompleter::new(|current: &OsStr| {
        let typed = current.to_string_lossy();
        match typed.split_once('=') {
            Some((path, values)) => value_candidates(path, values, std::env::args()),
            None => field_candidates(&typed, std::env::args()),
        }
    })
}

/// Completes a field path without a trailing `=`.
pub fn paths() -> ArgValueCompleter {
    ArgValueCompleter::new(|current: &OsStr| {
        let found = field_candidates(&current.to_string_lossy(), std::env::args());
        let bare = |candidate: &CompletionCandidate| {
            candidate.get_value().to_string_lossy().trim_end_matches('=').to_string()
        };
        found
            .iter()
            .map(|candidate| CompletionCandidate::new(bare(candidate)).help(candidate.get_help().cloned()))
            .collect::<Vec<_>>()
    })
}

/// Loads the first scenario named on the command line, ignoring any that fail to load.
fn scenario_in_args(line: impl Iterator<Item = String>) -> Option<ValidScenario> {
    let named = line.filter(|word| library::text(word).is_some() || word.ends_with(".ron"));
    named.filter_map(|word| load(&word, &[]).ok()).next()
}

/// Completes the value of an enum or boolean field. Only the part after the last comma is completed.
fn value_candidates(
    path: &str,
    values: &str,
    line: impl Iterator<Item = String>,
) -> Vec<CompletionCandidate> {
    let fields =
        scenario_in_args(line).and_then(|loaded| field_paths::of_scenario(&loaded, path, false).ok());
    let Some(field) =
        fields.and_then(|all| all.into_iter().find(|field| field.path == field_paths::standard(path)))
    else {
        return Vec::new();
    };
    let (kept, last) = values.split_at(values.rfind(',').map_or(0, |comma| comma + 1));
    let fitting = field.choices.into_iter().filter(|name| name.starts_with(last));
    fitting.map(|name| CompletionCandidate::new(format!("{path}={kept}{name}"))).collect()
}

/// Returns the field paths that start with `typed`.
fn field_candidates(typed: &str, line: impl Iterator<Item = String>) -> Vec<CompletionCandidate> {
    let known =
        scenario_in_args(line).and_then(|loaded| field_paths::of_scenario(&loaded, typed, false).ok());
    let pairs: Vec<(String, String)> = match known {
        Some(fields) => fields
            .into_iter()
            .map(|field| (field.path, format!("{} · {} · now {}", field.about, field.of, field.value)))
            .collect::<Vec<_>>(),
        None => catalog::list(Kind::Fields)
            .into_iter()
            .map(|item| (item.name.replace("[]", "[0]"), item.about))
            .filter(|(path, _)| path.starts_with(typed))
            .collect::<Vec<_>>(),
    };
    pairs
        .into_iter()
        .map(|(path, about)| CompletionCandidate::new(format!("{path}=")).help(Some(about.into())))
        .collect()
}

#[cfg(test)]
mod tests {
    use super::{field_candidates, value_candidates};

    fn found(typed: &str, line: &[&str]) -> Vec<String> {
        let words = line.iter().map(|word| (*word).to_string());
        let all = field_candidates(typed, words);
        all.iter().map(|candidate| candidate.get_value().to_string_lossy().into_owned()).collect()
    }

    #[test]
    fn fields_are_those_of_the_scenario_on_the_line() {
        let candidate = found("model.Raft.h", &["squall", "run", "raft/healthy", "--set"]);
        assert!(candidate.contains(&"model.Raft.heartbeat=".to_string()), "{candidate:?}");
        assert!(found("model.Raft.h", &["squall", "run", "service/metastable"]).is_empty());
        assert!(found("cluster.n", &["squall"]).contains(&"cluster.nodes=".to_string()));
    }

    #[test]
    fn values_are_completed_where_there_are_few() {
        let line = ["squall", "compare", "raft/healthy", "--vary"].map(str::to_string);
        let found = value_candidates("model.Raft.reads", "Log,L", line.into_iter());
        let texts: Vec<String> =
            found.iter().map(|candidate| candidate.get_value().to_string_lossy().into_owned()).collect();
        assert!(texts.contains(&"model.Raft.reads=Log,Lease".to_string()), "{texts:?}");
    }
}
