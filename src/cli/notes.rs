//! Prints on standard error how Squall has read a scenario and its overrides.

use indexmap::IndexSet;
use scenarios::campaigns::manifest::RunManifest;
use scenarios::format::escape::quoted;
use scenarios::format::validated::ValidScenario;
use studies::options::metric_names::Completion;

/// Prints the path of each short name.
pub fn short_names<'a>(scenarios: impl IntoIterator<Item = &'a ValidScenario>) {
    let names: IndexSet<_> = scenarios.into_iter().flat_map(|loaded| &loaded.short_names).collect();
    for (name, path) in names {
        say!("squall: {name} is {path}");
    }
}

/// Prints the dropped settings of a folder's scenarios.
pub fn dropped_in(manifest: &RunManifest) {
    for loaded in manifest.scenarios().keys().filter_map(|hash| manifest.scenario(hash).ok()) {
        crate::input::notes::print_dropped([&loaded]);
    }
}

/// Prints what a study has added to its options.
pub fn completion(completion: Completion<'_>) {
    match completion {
        Completion::Metric { typed, full, definition } if typed == full => {
            say!("squall: {typed}: {definition}")
        }
        Completion::Metric { typed, full, definition } => say!("squall: {typed} is {full}: {definition}"),
        Completion::Check { addition, scenario } => {
            let place = scenario.map_or(String::new(), |name| format!(" to {name}"));
            say!("squall: adding the check{place}, as with --set {}", quoted(addition));
        }
    }
}

/// Prints a scenario's notes, for a command whose text has the warnings among its caveats.
pub fn beside_caveats(loaded: &ValidScenario, is_json: bool) {
    // A program can run for long, so its user should know beforehand.
    let repeats = is_json || loaded.scenario.model.external().is_some();
    let warnings: Vec<String> = loaded.warnings.iter().map(ToString::to_string).collect();
    for note in loaded.notes.iter().filter(|note| repeats || !warnings.contains(note)) {
        crate::input::notes::print_once(note);
    }
}
