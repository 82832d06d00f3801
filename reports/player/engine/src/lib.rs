//! Squall for the browser: the engine, all models, checkers and library scenarios in one WebAssembly module.
//!
//! Requests and replies are JSON documents ([`request`]) in the module's memory. The host writes a request to the
//! address that [`request_buffer`] returns, calls [`handle`], and reads [`reply_length`] bytes from [`reply_buffer`].
//! After a panic the reply is the panic's message, and the host must discard the instance. See `reports/player/src/engine.js`
//! for the host side.

// The server of `squall play` answers the same requests.
#[path = "../../../../src/commands/play/request.rs"]
mod request;

use std::cell::RefCell;
use std::panic;

thread_local! {
    static REQUEST: RefCell<Vec<u8>> = const { RefCell::new(Vec::new()) };
    static REPLY: RefCell<Vec<u8>> = const { RefCell::new(Vec::new()) };
}

/// Allocates a request buffer of `length` bytes and returns its address.
#[unsafe(no_mangle)]
pub extern "C" fn request_buffer(length: usize) -> *mut u8 {
    panic::set_hook(Box::new(|panic| REPLY.set(panic.to_string().into_bytes())));
    REQUEST.with_borrow_mut(|request| {
        *request = vec![0; length];
        request.as_mut_ptr()
    })
}

/// Processes the request in the request buffer and stores the reply.
#[unsafe(no_mangle)]
pub extern "C" fn handle() {
    let request = REQUEST.take();
    // Free the previous reply first, to reduce peak memory.
    REPLY.take();
    REPLY.set(request::reply(&request));
}

/// Returns the address of the last reply.
#[unsafe(no_mangle)]
pub extern "C" fn reply_buffer() -> *const u8 {
    REPLY.with_borrow(|reply| reply.as_ptr())
}

/// Returns the length of the last reply in bytes.
#[unsafe(no_mangle)]
pub extern "C" fn reply_length() -> usize {
    REPLY.with_borrow(Vec::len)
}
