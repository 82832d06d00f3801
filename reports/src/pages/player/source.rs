//! Embeds a run's scenario and the WebAssembly engine, so that the player can rerun it in the browser.

use maud::{Markup, html};
use serde::Serialize;
use squall_player::ENGINE;

use super::pack::pack;
use crate::data::Run;

/// A scenario that the player can modify and rerun.
#[derive(Clone, Copy, Debug)]
pub struct Source<'a> {
    /// Contents of the scenario file.
    pub text: &'a str,
    /// The run's setting overrides, each as `path=value`.
    pub overrides: &'a [String],
    /// This program's build ID (`scenarios::build()`). The engine is embedded only if its build ID matches.
    pub build: &'a str,
}

#[derive(Serialize)]
struct Document<'a> {
    name: &'a str,
    text: &'a str,
    set: &'a [String],
    /// The seed, as a string because JavaScript numbers have only 53 bits of precision.
    seed: String,
    fingerprint: String,
}

/// Returns `<script>` elements that hold the scenario and, if available, the engine.
pub(super) fn scripts(run: &Run<'_>, source: &Source<'_>) -> Markup {
    let record = run.record;
    let document = Document {
        name: &record.scenario,
        text: source.text,
        set: source.overrides,
        seed: record.seed.to_string(),
        fingerprint: record.fingerprint.to_string(),
    };
    let engine = ENGINE.and_then(|engine| matching_engine(engine, source.build));
    html! {
        script type="text/plain" id="source" { (pack(&document)) }
        @if let Some(engine) = engine { script type="text/plain" id="engine" { (engine) } }
    }
}

/// Returns the packed engine if its build ID equals `build`. Another build might run scenarios differently.
fn matching_engine<'e>(engine: &'e str, build: &str) -> Option<&'e str> {
    let (engine_build, packed) = engine.split_once('\n')?;
    (engine_build == build).then_some(packed)
}

#[cfg(test)]
mod tests {
    use super::matching_engine;

    #[test]
    fn an_engine_of_other_sources_is_left_out() {
        assert_eq!(matching_engine("0.1.0+a\nXQAA", "0.1.0+a"), Some("XQAA"));
        assert_eq!(matching_engine("0.1.0+a\nXQAA", "0.1.0+b"), None);
    }
}
