//! Warns when the page of a puzzle lacks the WebAssembly engine, without which nobody can solve it. Any other page
//! plays its run without an engine, and says itself how to change it.

use std::sync::Once;

use reports::__private::has_engine;
use scenarios::__private::registry;

/// Prints the warning, once per process, if a page in a file cannot change its run.
pub(super) fn warn_if_missing() {
    static WARNING: Once = Once::new();
    let advice = if registry::is_extended() {
        "use `play --serve`"
    } else if has_engine(scenarios::build()) {
        return;
    } else {
        "`cargo xtask engine` builds one"
    };
    WARNING.call_once(|| say!("squall: warning: the page has no engine to solve its puzzle; {advice}"));
}
