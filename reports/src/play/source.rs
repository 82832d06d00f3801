//! The scenario behind a recorded run, and the engine that runs it again in the page.

use maud::{Markup, html};
use serde::Serialize;
use squall_player::ENGINE;

use super::pack::pack;
use crate::input::Run;

/// A scenario that the page can run again, with changes.
#[derive(Clone, Copy, Debug)]
pub struct Source<'a> {
    /// Its text.
    pub text: &'a str,
    /// The overrides of the run, `path=value` each.
    pub overrides: &'a [String],
    /// The build of this program, `scenarios::build()`. The page gets an engine of the same build only.
    pub build: &'a str,
}

#[derive(Serialize)]
struct Document<'a> {
    name: &'a str,
    text: &'a str,
    set: &'a [String],
    /// In digits, because a page's numbers have 53 bits.
    seed: String,
    fingerprint: String,
}

/// The scenario and, if there is one, the engine, as a page holds them.
pub(super) fn scripts(run: &Run<'_>, source: &Source<'_>) -> Markup {
    let record = run.record;
    let document = Document {
        name: &record.scenario,
        text: source.text,
        set: source.overrides,
        seed: record.seed.to_string(),
        fingerprint: record.fingerprint.to_string(),
    };
    let engine = ENGINE.and_then(|engine| of_build(engine, source.build));
    html! {
        script type="text/plain" id="source" { (pack(&document)) }
        @if let Some(engine) = engine { script type="text/plain" id="engine" { (engine) } }
    }
}

/// The engine, unless it was compiled from other sources: it would run scenarios differently.
fn of_build<'e>(engine: &'e str, build: &str) -> Option<&'e str> {
    let (own, packed) = engine.split_once('\n')?;
    (own == build).then_some(packed)
}

#[cfg(test)]
mod tests {
    use super::of_build;

    #[test]
    fn an_engine_of_other_sources_is_left_out() {
        assert_eq!(of_build("0.1.0+a\nXQAA", "0.1.0+a"), Some("XQAA"));
        assert_eq!(of_build("0.1.0+a\nXQAA", "0.1.0+b"), None);
    }
}
