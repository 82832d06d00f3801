//! The player's part of a page: its HTML, styles and scripts, and the run packed beside them.

use maud::{PreEscaped, html};
use squall_player::{FRAME, STYLE};

use super::document::Document;
use super::pack::pack;
use super::{Player, scripts, source};
use crate::input::Run;

/// Nothing may be fetched, not even by mistake. The engine is WebAssembly in workers that the page itself makes.
const POLICY: &str = "default-src 'none'; script-src 'unsafe-inline' 'wasm-unsafe-eval'; worker-src blob:; \
     style-src 'unsafe-inline'; img-src data:";

/// What a page with a player has in its head.
#[must_use]
pub fn head() -> String {
    html! { meta http-equiv="Content-Security-Policy" content=(POLICY); style { (PreEscaped(STYLE)) } }
        .into_string()
}

pub(super) fn section(run: &Run<'_>, player: &Player<'_>) -> String {
    let section = html! {
        (PreEscaped(FRAME))
        script type="text/plain" id="run" { (pack(&Document::of(run, player))) }
        @if let Some(source) = player.source { (source::scripts(run, source)) }
        script type="module" { (PreEscaped(scripts::joined())) }
    };
    section.into_string()
}
