//! Expands scenarios into candidates, one for each combination of the values of `--vary path=v1,v2,…`.

use scenarios::campaigns::Candidate;
use scenarios::catalog::typed_overrides::first_reinterpreted;
use scenarios::format::error::ScenarioError;
use scenarios::format::header_comment::Action;
use scenarios::format::validated::ValidScenario;
use scenarios::resolve::load;

use crate::options::vary::Vary;

/// Maximum number of candidates in a comparison.
pub const CANDIDATES_MAX: usize = 1_000;

/// A scenario that expands into one or more candidates.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Source {
    /// Label in the results. Defaults to the scenario's name.
    pub label: Option<String>,
    /// Name or path of the scenario.
    pub scenario: String,
    /// Overrides for this scenario, each `path=value`.
    pub overrides: Vec<String>,
    /// Fields to vary in this scenario only.
    pub vary: Vec<Vary>,
}

impl Source {
    /// Creates a source with no label, overrides or varied fields.
    #[must_use]
    pub fn named(name: &str) -> Source {
        Source { label: None, scenario: name.to_string(), overrides: Vec::new(), vary: Vec::new() }
    }
}

/// Builds one candidate for each source and each combination of varied values, both the source's and those in `vary`.
///
/// A single scenario with nothing varied is compared with the changes that its header comment suggests. The first
/// candidate is the default baseline.
///
/// # Errors
/// Fails if a candidate cannot be loaded, two share a label, or there are too many.
pub fn candidates(
    sources: &[Source],
    overrides: &[String],
    vary: &[Vary],
) -> Result<Vec<Candidate>, ScenarioError> {
    let mut list: Vec<Candidate> = Vec::new();
    for source in sources {
        let fields: Vec<Vary> = source.vary.iter().chain(vary).cloned().collect();
        let paths: Vec<&str> = fields.iter().map(|field| field.path.as_str()).collect();
        validate_varied(&paths)?;
        let several = fields.iter().map(|field| field.values.len()).product::<usize>() + list.len();
        if several > CANDIDATES_MAX {
            return Err(ScenarioError::Comparison(format!(
                "{several} candidates exceed the limit of a comparison ({CANDIDATES_MAX}); vary fewer fields or values"
            )));
        }
        for combination in combinations(&fields) {
            let mut all: Vec<String> = source.overrides.iter().chain(overrides).cloned().collect();
            all.extend(combination.iter().map(|(path, value)| format!("{path}={value}")));
            let loaded = load(&source.scenario, &all)?;
            if !loaded.readings.is_empty() {
                let own =
                    combination.iter().take(source.vary.len()).map(|(path, value)| format!("{path}={value}"));
                let stored: Vec<String> = source.overrides.iter().cloned().chain(own).collect();
                if let Some((_, reason)) = first_reinterpreted(&load(&source.scenario, &[])?, &stored) {
                    return Err(ScenarioError::Comparison(format!("in the comparison's file: {reason}")));
                }
            }
            validate_varied(&paths.iter().map(|path| loaded.full_path(path)).collect::<Vec<_>>())?;
            let values: Vec<String> = combination
                .iter()
                .map(|(path, value)| format!("{}={value}", label_of(path, &paths, &loaded)))
                .collect();
            let named = source.label.as_ref().unwrap_or(&loaded.name);
            let label = match (sources.len(), values.is_empty()) {
                (_, true) => named.clone(),
                (1, false) if source.label.is_none() => values.join(" "),
                (_, false) => format!("{named} {}", values.join(" ")),
            };
            if let Some(same) = list.iter().find(|other| other.label == label) {
                return Err(ScenarioError::Comparison(match same.loaded.hash == loaded.hash {
                    true => duplicate_message(&label, &label),
                    false => format!("two candidates are called \"{label}\""),
                }));
            }
            list.push(Candidate { label, loaded });
        }
    }
    if let ([source], [written], []) = (sources, list.as_slice(), vary) {
        let suggested = suggested(source, overrides, written)?;
        list.extend(suggested);
    }
    Ok(list)
}

/// Builds a candidate for each distinct change that the scenario's header comment suggests, labeled with the changed
/// fields.
fn suggested(
    source: &Source,
    overrides: &[String],
    written: &Candidate,
) -> Result<Vec<Candidate>, ScenarioError> {
    let mut list: Vec<Candidate> = Vec::new();
    for change in written.loaded.opening().changes {
        let Action::Set(set) = change.action else { continue };
        let all: Vec<String> = source.overrides.iter().chain(overrides).chain(&set).cloned().collect();
        let loaded = load(&source.scenario, &all)?;
        let is_known = |other: &Candidate| other.loaded.hash == loaded.hash;
        if is_known(written) || list.iter().any(is_known) {
            continue;
        }
        let named = |set: &String| match set.split_once('=') {
            Some((path, value)) => format!("{}={value}", short_path(path, &[])),
            None => set.clone(),
        };
        let label = set.iter().map(named).collect::<Vec<_>>().join(" ");
        let is_taken = list.iter().any(|other| other.label == label);
        list.push(Candidate { label: if is_taken { set.join(" ") } else { label }, loaded });
    }
    Ok(list)
}

/// Rejects candidates with identical scenarios, because no number of runs could show a difference.
///
/// # Errors
/// Names the first identical pair.
pub fn reject_duplicates(list: &[Candidate]) -> Result<(), ScenarioError> {
    for (i, candidate) in list.iter().enumerate() {
        if let Some(same) = list[..i].iter().find(|other| other.loaded.hash == candidate.loaded.hash) {
            return Err(ScenarioError::Comparison(duplicate_message(&candidate.label, &same.label)));
        }
    }
    Ok(())
}

fn duplicate_message(label: &str, other: &str) -> String {
    format!("\"{label}\" and \"{other}\" are the same candidate")
}

/// Rejects varying the same field twice, even under different aliases, and varying `seed` or `description`, which has
/// no effect.
pub(crate) fn validate_varied(paths: &[&str]) -> Result<(), ScenarioError> {
    let standard: Vec<String> =
        paths.iter().map(|path| scenarios::catalog::field_paths::standard(path)).collect();
    for (index, (path, field)) in paths.iter().zip(&standard).enumerate() {
        let message = match standard[..index].iter().position(|earlier| earlier == field) {
            Some(first) if paths[first] == *path => format!("--vary names {path} twice; remove one"),
            Some(first) => format!("{} and {path} are two names of one field; remove one", paths[first]),
            None if field == "seed" || field == "description" => {
                format!("varying {path} has no effect: all candidates run on the seeds of --seeds")
            }
            None => continue,
        };
        return Err(ScenarioError::Comparison(message));
    }
    Ok(())
}

/// Returns a varied setting's name in a label. A short name stays whole.
pub(crate) fn label_of<'a>(path: &'a str, all: &[&str], loaded: &ValidScenario) -> &'a str {
    if loaded.readings.iter().any(|reading| reading.name() == Some(path)) {
        path
    } else {
        short_path(path, all)
    }
}

/// Returns the last segment of `path`, or the whole path if another path in `all` ends in the same segment.
fn short_path<'a>(path: &'a str, all: &[&str]) -> &'a str {
    let last = path.rsplit('.').next().unwrap_or(path);
    let shared = all.iter().filter(|other| other.rsplit('.').next() == Some(last)).count() > 1;
    if shared { path } else { last }
}

/// Returns the Cartesian product of the fields' values. The last field varies fastest.
fn combinations(vary: &[Vary]) -> Vec<Vec<(&str, &str)>> {
    let mut list: Vec<Vec<(&str, &str)>> = vec![Vec::new()];
    for field in vary {
        list = list
            .iter()
            .flat_map(|chosen| {
                field.values.iter().map(move |value| {
                    let mut longer = chosen.clone();
                    longer.push((field.path.as_str(), value.as_str()));
                    longer
                })
            })
            .collect();
    }
    list
}

#[cfg(test)]
mod tests {
    use super::{Source, Vary, candidates, combinations};

    #[test]
    fn a_single_scenario_is_compared_with_its_cures() {
        let sources = [Source::named("raft/local-reads")];
        let list = candidates(&sources, &[], &[]).expect("candidates");
        assert!(list.len() > 1 && list[0].label == "raft/local-reads");
        assert!(
            list.iter().any(|candidate| candidate.label == "reads=ReadIndex"),
            "{:?}",
            list.iter().map(|candidate| &candidate.label).collect::<Vec<_>>()
        );
    }

    #[test]
    fn the_grid_is_complete() {
        let vary: Vec<Vary> = ["a=1,2", "b=x,y,z"].iter().map(|text| text.parse().expect("sound")).collect();
        let grid = combinations(&vary);
        assert_eq!(grid.len(), 6);
        assert_eq!(grid[1], [("a", "1"), ("b", "y")]);
        assert_eq!(combinations(&[]), [[]]);
    }
}
