//! A scenario's header comment as the page shows it: its text, and the action of each item of "Change next".

use std::collections::BTreeMap;

use serde::Serialize;
use sim_core::SimDuration;
use sim_core::types::number::number;

use super::Refusal;
use crate::catalog::typed_overrides;
use crate::format::header_comment::{Action, Header, Suggestion};
use crate::format::library;
use crate::format::schema::teaching::Teaching;
use crate::format::validated::ValidScenario;

/// The key `header` of the player's document. In its texts, backticks enclose code.
#[derive(Debug, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub(super) struct PageHeader {
    story: Vec<String>,
    source: String,
    look_for: String,
    changes: Vec<OfferedChange>,
    /// The run's value of each metric that the texts name.
    metrics: BTreeMap<String, String>,
    /// Whether the file itself has `endless: true`. The page then shows `look_for` as the first thing to try.
    is_sandbox: bool,
}

/// An item of "Change next".
#[derive(Debug, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub(super) struct OfferedChange {
    effect: String,
    /// The command that tries the change in a terminal. `None` for an item that is plain text.
    command: Option<String>,
    /// `None` if only a terminal can try the change.
    action: Option<PageAction>,
}

/// A change that the page can make itself.
#[derive(Debug, PartialEq, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(tag = "kind", rename_all = "snake_case")]
pub(super) enum PageAction {
    /// Runs the scenario with these overrides.
    Set { lines: Vec<String>, changes_seed: bool },
    /// Opens another scenario of the library.
    Open { scenario: String },
    /// Opens a scenario of the library in the debugger, at a time in nanoseconds.
    Debug { scenario: String, at: u64 },
}

impl PageHeader {
    pub(super) fn of(loaded: &ValidScenario, metrics: &[(String, f64)]) -> PageHeader {
        let Header { story, source, look_for, changes } = loaded.opening();
        let texts = story.iter().chain([&look_for]).chain(changes.iter().map(|change| &change.effect));
        let code: Vec<&str> = texts.flat_map(|text| text.split('`').skip(1).step_by(2)).collect();
        let named = metrics.iter().filter(|(name, _)| code.contains(&name.as_str()));
        let metrics = named.map(|(name, value)| (name.clone(), number(*value))).collect();
        let offer = |change: Suggestion| OfferedChange {
            command: change.command("run", &loaded.name, None),
            action: page_action(loaded, change.action),
            effect: change.effect,
        };
        let is_sandbox = Teaching::of(&loaded.name, &loaded.text, &[]).is_ok_and(|written| written.endless);
        let changes = changes.into_iter().map(offer).collect();
        PageHeader { story, source, look_for, changes, metrics, is_sandbox }
    }
}

fn page_action(loaded: &ValidScenario, action: Action) -> Option<PageAction> {
    match action {
        Action::Set(lines) => {
            let (changed, lines) = match playable(&loaded.name, &loaded.text, &lines) {
                Some(changed) => (changed, lines),
                None => {
                    let lines = with_full_paths(loaded, &lines)?;
                    (playable(&loaded.name, &loaded.text, &lines)?, lines)
                }
            };
            let written_seed = match &loaded.overrides[..] {
                [] => loaded.seed(),
                _ => {
                    playable(&loaded.name, &loaded.text, &[]).map_or(loaded.seed(), |written| written.seed())
                }
            };
            Some(PageAction::Set { lines, changes_seed: changed.seed() != written_seed })
        }
        Action::Other(scenario) => is_playable(&scenario).then_some(PageAction::Open { scenario }),
        Action::Command(words) => replay_action(&words),
        Action::None => None,
    }
}

/// Replaces short names such as `loss`, because a page's request takes only paths.
fn with_full_paths(loaded: &ValidScenario, lines: &[String]) -> Option<Vec<String>> {
    // The descriptions of all settings would make the WebAssembly engine larger.
    if cfg!(target_arch = "wasm32") {
        return None;
    }
    let written = ValidScenario::embedded(&loaded.name, &loaded.text, &[]).ok()?;
    Some(typed_overrides::expand(written, lines).ok()?.overrides)
}

/// The debugger shows all that `squall replay` prints.
fn replay_action(words: &[String]) -> Option<PageAction> {
    let (scenario, at) = match Vec::from_iter(words.iter().map(String::as_str))[..] {
        [_, "replay", scenario] => (scenario, SimDuration::ZERO),
        [_, "replay", scenario, "--at", at] | [_, "replay", scenario, "--from", at, "--until", _] => {
            (scenario, at.parse().ok()?)
        }
        _ => return None,
    };
    is_playable(scenario).then(|| PageAction::Debug { scenario: scenario.into(), at: at.0 })
}

/// Returns whether the library has a scenario of this name that the player can show.
fn is_playable(name: &str) -> bool {
    library::text(name).is_some_and(|text| playable(name, text, &[]).is_some())
}

/// Loads a scenario as the page's engine does. Returns `None` if it is invalid, or too large for the player.
fn playable(name: &str, text: &str, overrides: &[String]) -> Option<ValidScenario> {
    let loaded = ValidScenario::embedded(name, text, overrides).ok()?;
    Refusal::check_size(&loaded).is_ok().then_some(loaded)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::{PageAction, PageHeader, is_playable};
    use crate::format::library;
    use crate::format::validated::ValidScenario;
    use crate::teaching::World;

    #[test]
    fn only_a_change_that_the_page_can_make_has_an_action() {
        let text = r#"// Mine.
//
// Change next:
// - `nodes=5`, `seed=3`: more nodes.
// - `cluster.nodes=1001`: too many nodes.
// - `cluster.nods=5`: a typo.
// - `raft/healthy`: another scenario.
// - `gossip/million`: a large scenario.
// - `compare/jitter`: a comparison.
// - `squall replay raft/healthy --at 1.5s`: a moment.
// - `squall explore raft/healthy`: many seeds.
// - anything else
(model: Raft(), cluster: (nodes: 3), network: (link: (latency: Fixed("1ms"))), run: (duration: "1s"))"#;
        let loaded = ValidScenario::parse("mine.ron", text, &[]).expect("a scenario");
        let changes = PageHeader::of(&loaded, &[]).changes;
        assert_eq!(
            json!(Vec::from_iter(changes.iter().map(|change| &change.action))),
            json!([
                { "kind": "set", "lines": ["cluster.nodes=5", "seed=3"], "changes_seed": true },
                null,
                null,
                { "kind": "open", "scenario": "raft/healthy" },
                null,
                null,
                { "kind": "debug", "scenario": "raft/healthy", "at": 1_500_000_000 },
                null,
                null,
            ])
        );
        let seeded = ValidScenario::parse("mine.ron", text, &["seed=3".into()]).expect("a scenario");
        assert_eq!(PageHeader::of(&seeded, &[]).changes[0].action, changes[0].action);
        assert_eq!(changes[5].command.as_deref(), Some("squall compare compare/jitter"));
        assert_eq!((changes[8].command.as_deref(), changes[8].effect.as_str()), (None, "anything else"));
    }

    #[test]
    fn a_header_has_the_values_of_the_metrics_that_it_names() {
        let text = "// Few faults (`pre_vote`).\n//\n// Look for: Speed (`latency_ms_p99`).\n\
            (model: Raft(), cluster: (nodes: 3), run: (duration: 1s))";
        let loaded = ValidScenario::parse("mine.ron", text, &[]).expect("a scenario");
        let metrics = [("faults".to_string(), 1.0), ("latency_ms_p99".to_string(), 12.3456)];
        assert_eq!(json!(PageHeader::of(&loaded, &metrics).metrics), json!({ "latency_ms_p99": "12.35" }));
    }

    #[test]
    fn a_file_with_recorded_arrivals_keeps_its_header() {
        let table = std::env::temp_dir().join(format!("squall-header-{}.csv", std::process::id()));
        std::fs::write(&table, "time\n0.5\n").expect("a file");
        let clients =
            format!("[(count: 1, load: ReplayCsv({table:?}), workload: (operations: [(Read, 1)], keys: 1))]");
        let text = format!(
            "// Mine.\n(model: Raft(), cluster: (nodes: 3), clients: {clients}, run: (duration: 1s))"
        );
        let loaded = ValidScenario::parse("mine.ron", &text, &[]);
        std::fs::remove_file(table).expect("a file");
        assert_eq!(PageHeader::of(&loaded.expect("a scenario"), &[]).story, ["Mine."]);
    }

    #[test]
    #[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
    fn every_override_in_the_library_is_a_button_whose_request_loads() {
        let (mut buttons, mut without_button) = (0, Vec::new());
        for name in library::names().into_iter().filter(|name| is_playable(name)) {
            let text = library::text(name).expect("a library scenario");
            let loaded = ValidScenario::embedded(name, text, &[]).expect("a valid scenario");
            for change in PageHeader::of(&loaded, &[]).changes {
                let command = change.command.unwrap_or_else(|| panic!("{name}: {}", change.effect));
                let (name, set) = match change.action {
                    Some(PageAction::Set { lines, .. }) => (name.to_string(), lines),
                    Some(PageAction::Open { scenario } | PageAction::Debug { scenario, .. }) => {
                        (scenario, Vec::new())
                    }
                    None => {
                        without_button.push(command);
                        continue;
                    }
                };
                let text = library::text(&name).expect("a library scenario").to_string();
                let request = World { name, text, set, ..World::default() };
                request.load().unwrap_or_else(|why| panic!("{command}: {why}"));
                buttons += 1;
            }
        }
        let needs_many_runs = |command: &String| {
            ["squall compare ", "squall explore ", "squall hunt "]
                .iter()
                .any(|verb| command.starts_with(verb))
        };
        without_button.retain(|command| !needs_many_runs(command));
        // The player cannot show that many nodes.
        assert_eq!(without_button, ["squall run gossip/ten-vs-thousand --set cluster.nodes=10000"]);
        assert!(buttons > 700, "{buttons}");
    }
}
