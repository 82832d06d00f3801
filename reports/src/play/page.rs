//! The player's part of a page: its HTML, styles and scripts, and the run packed beside them.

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
    format!("<meta http-equiv=\"Content-Security-Policy\" content=\"{POLICY}\">\n<style>\n{STYLE}</style>\n")
}

pub(super) fn section(run: &Run<'_>, player: &Player<'_>) -> String {
    let more = player.source.map(|source| source::scripts(run, source)).unwrap_or_default();
    let packed = pack(&Document::of(run, player));
    let script = scripts::joined();
    format!(
        "{FRAME}<script type=\"text/plain\" id=\"run\">{packed}</script>\n{more}<script type=\"module\">\n{script}</script>\n"
    )
}
