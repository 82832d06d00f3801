//! Renders the player's section of a report: HTML, styles, scripts and the compressed run data.

use maud::{Html, html};
use squall_player::{FRAME, MODULES, STYLE};

use super::document::Document;
use super::pack::pack;
use super::{EngineLocation, Player, source};
use crate::data::Run;

/// Returns the Content Security Policy. It allows only what the page's engine needs: WebAssembly in blob workers, or
/// requests to the page's own server.
fn policy(location: EngineLocation<'_>) -> String {
    let scripts = match location {
        EngineLocation::Embedded => "'wasm-unsafe-eval'; worker-src blob:",
        EngineLocation::Script(_) => "'self' 'wasm-unsafe-eval'; worker-src blob:",
        EngineLocation::Server(_) => "; connect-src 'self'",
    };
    format!(
        "default-src 'none'; script-src 'unsafe-inline' {scripts}; style-src 'unsafe-inline'; img-src data:"
    )
}

/// Returns the player's `<head>` content: the security policy, which blocks all network access, and the styles.
#[must_use]
pub fn head() -> String {
    head_for(EngineLocation::Embedded)
}

pub(super) fn head_for(location: EngineLocation<'_>) -> String {
    let head = html! {
        meta http-equiv="Content-Security-Policy" content=(policy(location));
        // Without an icon, Firefox asks for one, which the policy forbids.
        link rel="icon" href="data:,";
        style id="p-style" { (Html::from_already_escaped_const(STYLE)) }
    };
    head.into_string()
}

pub(super) fn section(run: &Run<'_>, player: &Player<'_>) -> String {
    let section = html! {
        (Html::from_already_escaped_const(FRAME))
        script type="text/plain" id="run" { (Html::from_already_escaped(pack(&Document::of(run, player)))) }
        @if let Some(source) = player.source { (source::scripts(run, source, player.engine)) }
        @for (_, module) in MODULES { script type="module" { (Html::from_already_escaped_const(module)) } }
    };
    section.into_string()
}
