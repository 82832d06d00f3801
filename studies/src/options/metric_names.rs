//! Completes the names of a study's metrics. That of a check stands for its failure rate.

use std::ops::Range;

use checks::metric::failure_rate::FailureRate;
use checks::metric::{self, is_known};
use indexmap::IndexSet;
use scenarios::format::error::ScenarioError;
use scenarios::format::escape::quoted;
use scenarios::resolve::load;

use super::named_check::NamedCheck;
use crate::refuse;

/// Something that a study adds to its request.
#[derive(Clone, Copy, Debug)]
pub enum Completion<'a> {
    /// The beginning of a metric's name stands for the only metric that has it.
    Metric { typed: &'a str, full: &'a str },
    /// An override adds a check to one scenario, or else to all.
    Check { addition: &'a str, scenario: Option<&'a str> },
}

/// Replaces the name in each metric, bound or gate. Appends an override for each of those checks that all scenarios
/// lack. Refuses a wish for more failures, and leaves all other errors to the study.
pub(crate) fn resolve<'a>(
    scenarios: &[String],
    overrides: &mut Vec<String>,
    texts: impl IntoIterator<Item = &'a mut String>,
    on_completion: &dyn Fn(Completion<'_>),
) -> Result<(), ScenarioError> {
    let mut announced = IndexSet::new();
    for text in texts {
        let place = name_in(text);
        let name = text[place.clone()].trim();
        let found: Vec<NamedCheck> =
            scenarios.iter().filter_map(|scenario| find(scenario, overrides, name)).collect();
        let Some(check) = found.first() else {
            if let Some(full) = completed(name) {
                if announced.insert(full) {
                    on_completion(Completion::Metric { typed: name, full });
                }
                text.replace_range(place, full);
            }
            continue;
        };
        if text.starts_with("most:") || text[place.end..].starts_with('>') {
            return refuse(format!(
                "{text} asks for more failures, because {name} stands for the share of runs that fail that check; \
                 write {} or {}",
                quoted(&format!("{name}<=1%")),
                quoted(&format!("least:{name}"))
            ));
        }
        text.replace_range(place, &check.metric);
        if let Some(addition) = check.addition.clone().filter(|_| found.iter().all(|other| other == check)) {
            on_completion(Completion::Check { addition: &addition, scenario: None });
            overrides.push(addition);
        }
    }
    Ok(())
}

/// Returns the override that adds the check in a metric, a bound or a gate, if the scenario lacks it.
pub(crate) fn missing_check(scenario: &str, overrides: &[String], text: &str) -> Option<String> {
    find(scenario, overrides, &text[name_in(text)])?.addition
}

fn find(scenario: &str, overrides: &[String], name: &str) -> Option<NamedCheck> {
    if is_known(name) && FailureRate::of_metric(name).is_none() {
        return None;
    }
    NamedCheck::find(&load(scenario, overrides).ok()?.scenario, name)
}

/// Returns the only metric that begins with the words of an unknown name.
fn completed(name: &str) -> Option<&'static str> {
    let start = format!("{name}_");
    let found: Vec<&str> = metric::all().map(|own| own.name).filter(|own| own.starts_with(&start)).collect();
    match found[..] {
        [only] if !is_known(name) && !only.contains('<') => Some(only),
        _ => None,
    }
}

/// Returns the place of the name in `NAME`, `least:NAME` or `NAME<=BOUND`.
fn name_in(text: &str) -> Range<usize> {
    let start = ["least:", "most:"].into_iter().find(|prefix| text.starts_with(prefix)).map_or(0, str::len);
    start..text.find(['<', '>']).unwrap_or(text.len())
}
