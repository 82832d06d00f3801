//! Warns when a written page lacks the WebAssembly engine, without which nobody can change its run.

use std::sync::Once;

use reports::pages::player::source::has_engine;
use scenarios::format::schema::registry;
use scenarios::format::validated::ValidScenario;

/// Prints the warning, once per process, if a page of `loaded` in a file cannot change its run.
pub fn warn_if_missing(loaded: &ValidScenario, is_puzzle: bool) {
    static WARNING: Once = Once::new();
    // No engine in a page can start a program, so such a page lacks nothing.
    if loaded.scenario.model.external().is_some() && !is_puzzle {
        return;
    }
    let advice = if registry::is_extended() {
        "use `play --serve`"
    } else if has_engine(scenarios::format::build_id::build()) {
        return;
    } else {
        "`cargo xtask engine` builds one"
    };
    let effect = if is_puzzle { "solve its puzzle" } else { "change its run" };
    WARNING.call_once(|| say!("squall: warning: the page has no engine to {effect}; {advice}"));
}
