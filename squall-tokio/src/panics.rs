//! Makes a panic in any task fail the run. tokio would only hand it to whoever awaits the task.

use std::cell::{Cell, RefCell};
use std::panic;
use std::sync::Once;

thread_local! {
    static IS_WATCHING: Cell<bool> = const { Cell::new(false) };
    /// The message of the first panic.
    static MESSAGE: RefCell<Option<String>> = const { RefCell::new(None) };
}

/// Runs `step`, and then continues the first panic that happened in it.
pub(crate) fn watching(step: impl FnOnce()) {
    static HOOK: Once = Once::new();
    HOOK.call_once(|| {
        // Squall's hook notes the line of a panic, and calls no earlier hook. So it must come first.
        scenarios::__private::install_hook();
        let previous = panic::take_hook();
        panic::set_hook(Box::new(move |info| {
            if IS_WATCHING.get() {
                // Later panics are consequences of the first.
                if MESSAGE.with_borrow(Option::is_some) {
                    return;
                }
                MESSAGE.set(Some(info.payload_as_str().unwrap_or("a panic without a message").into()));
            }
            previous(info);
        }));
    });
    IS_WATCHING.set(true);
    step();
    IS_WATCHING.set(false);
    if let Some(message) = MESSAGE.take() {
        let is_real_socket = message.contains("IO is disabled");
        let advice = "tokio's own sockets do not work under simulation; use `squall_tokio::net`";
        panic::resume_unwind(Box::new(if is_real_socket { advice.into() } else { message }));
    }
}
