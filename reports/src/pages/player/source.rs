//! Embeds a run's scenario and the WebAssembly engine, so that the player can rerun it in the browser.

use maud::{Html, html};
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
    /// This program's build ID (`scenarios::format::build_id::build()`). The engine is embedded only if its build ID matches.
    pub build: &'a str,
}

/// The place where a page finds the engine that reruns its scenario.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum EngineLocation<'a> {
    /// In the page, if `cargo xtask engine` compiled the WebAssembly engine from this program's sources.
    #[default]
    Embedded,
    /// In the script of [`engine_script`], which the pages of a site share. The URL is relative to the page.
    Script(&'a str),
    /// In the server that sends the page. The URL is relative to the page.
    Server(&'a str),
}

/// Returns a script that holds the WebAssembly engine, or `None` if this program has no engine of the build `build`.
#[must_use]
pub fn engine_script(build: &str) -> Option<String> {
    let packed = matching_engine(ENGINE?, build)?;
    Some(format!("globalThis.squallEngine = \"{}\";\n", packed.trim_end()))
}

/// Returns whether this program has the WebAssembly engine of the build `build`.
#[must_use]
pub fn has_engine(build: &str) -> bool {
    ENGINE.and_then(|engine| matching_engine(engine, build)).is_some()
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
pub(super) fn scripts(run: &Run<'_>, source: &Source<'_>, location: EngineLocation<'_>) -> Html {
    let record = run.record;
    let document = Document {
        name: &record.scenario,
        text: source.text,
        set: source.overrides,
        seed: record.seed.to_string(),
        fingerprint: record.fingerprint.to_string(),
    };
    html! {
        script type="text/plain" id="source" { (pack(&document)) }
        (engine_element(source.build, location))
    }
}

/// Returns the element that holds the engine or names its place; nothing if there is no engine.
pub(super) fn engine_element(build: &str, location: EngineLocation<'_>) -> Html {
    let engine = ENGINE.and_then(|engine| matching_engine(engine, build));
    html! {
        @match location {
            EngineLocation::Embedded => {
                @if let Some(engine) = engine { script type="text/plain" id="engine" { (engine) } }
            }
            // The query keeps a browser from using the cached engine of an earlier build.
            EngineLocation::Script(url) => {
                @if engine.is_some() { script type="text/plain" id="engine" data-script={ (url) "?" (build) } {} }
            }
            EngineLocation::Server(url) => { script type="text/plain" id="engine" data-server=(url) {} }
        }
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
