//! Prints on standard error how Squall has read a scenario and its overrides.

use indexmap::IndexSet;
use scenarios::campaigns::manifest::RunManifest;
use scenarios::format::escape::{as_options, quoted};
use scenarios::format::short_forms::{FaultLines, Reading};
use scenarios::format::validated::ValidScenario;
use scenarios::metrics::definition;
use studies::options::metric_names::Completion;

/// Most readings that a command prints, and most paths in one.
const READINGS_MAX: usize = 16;

/// Prints what each word of the overrides has set, and what has followed.
pub fn readings<'a>(scenarios: impl IntoIterator<Item = &'a ValidScenario>) {
    let each =
        |loaded: &'a ValidScenario| loaded.readings.iter().flat_map(|reading| sentences(reading, loaded));
    let all: IndexSet<String> = scenarios.into_iter().flat_map(each).collect();
    for sentence in all.iter().take(READINGS_MAX) {
        say!("squall: {sentence}");
    }
    if all.len() > READINGS_MAX {
        say!("squall: … and {} more such changes", all.len() - READINGS_MAX);
    }
}

fn sentences(reading: &Reading, loaded: &ValidScenario) -> Vec<String> {
    let sentence = match reading {
        Reading::Name { name, path } => format!("{name} is {path}"),
        Reading::Word { name, paths, .. } if paths.len() > READINGS_MAX => {
            format!(
                "{name} sets {} and {} more",
                paths[..READINGS_MAX].join(", "),
                paths.len() - READINGS_MAX
            )
        }
        Reading::Word { name, paths, .. } => format!("{name} sets {}", paths.join(", ")),
        Reading::Namesake { name, path } => {
            format!("{path} is another setting, which stays; write model.{name} to change it")
        }
        Reading::RateOfEach { name } => {
            format!("{name} is that of each client; `load` sets that of all together")
        }
        Reading::Follower(line) => format!("a setting follows: {line}"),
        Reading::Surge(line) => format!("{line} sets the load of all clients to a curve"),
        Reading::FaultsFrom(first) => {
            let lines = FaultLines::of(&loaded.scenario);
            let added = loaded.scenario.faults.iter().skip(*first);
            return added.map(|fault| format!("fault: {}", lines.text(fault))).collect();
        }
    };
    vec![sentence]
}

/// Prints the definition of each metric that a command has asked for.
pub fn requested(loaded: &ValidScenario) {
    let words = loaded.scenario.metric_words();
    for typed in loaded.overrides.iter().filter_map(|line| line.strip_prefix("metrics+=")) {
        if let Some((full, definition)) =
            words.resolve(typed).ok().and_then(|full| definition(&full).map(|text| (full, text)))
        {
            completion(Completion::Metric { typed, full: &full, definition: &definition });
        }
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
        Completion::SameWork { overrides } => {
            say!("squall: all models get the same work:{}", as_options(overrides))
        }
        Completion::Duration { line } => say!("squall: a setting follows: {line}"),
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
