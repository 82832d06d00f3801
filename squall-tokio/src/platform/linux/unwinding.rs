//! Notices every panic as it begins to unwind, even if a node has taken Squall's hook away.
//!
//! The standard library passes its payload to the system's unwinder; see `library/panic_unwind/src/gcc.rs`.

use std::any::Any;
use std::cell::Cell;
use std::ffi::{c_int, c_void};
use std::mem::{MaybeUninit, transmute};
use std::panic;
use std::sync::OnceLock;

use crate::runtime::panics;

/// The beginning of an exception. Only one of Rust has the last two fields.
#[repr(C)]
struct Exception {
    /// Identifies the language.
    class: u64,
    unwinder: [MaybeUninit<usize>; 3],
    canary: *const u8,
    payload: *const (dyn Any + Send),
}

/// The class of Rust's exceptions, once [`sees_unwinding`] has confirmed their layout.
static RUST_CLASS: OnceLock<u64> = OnceLock::new();

thread_local! {
    /// The address of the payload with which this thread is confirming the layout.
    static PROBE: Cell<Option<usize>> = const { Cell::new(None) };
}

/// Starts to report panics, and returns whether that works.
pub(crate) fn sees_unwinding() -> bool {
    let payload = Box::new(0u8);
    PROBE.set(Some((&raw const *payload).addr()));
    let _ = panic::catch_unwind(move || panic::resume_unwind(payload));
    PROBE.set(None);
    RUST_CLASS.get().is_some()
}

#[unsafe(export_name = "_Unwind_RaiseException")]
unsafe extern "C-unwind" fn raise_exception(exception: *mut Exception) -> c_int {
    type Real = unsafe extern "C-unwind" fn(*mut Exception) -> c_int;
    // SAFETY: Every exception begins with its class.
    let class = unsafe { (*exception).class };
    if let Some(probe) = PROBE.get() {
        // SAFETY: This exception is Rust's. Only the address in its payload's place is read.
        if unsafe { (&raw const (*exception).payload).cast::<usize>().read() } == probe {
            RUST_CLASS.get_or_init(|| class);
        }
    } else if RUST_CLASS.get() == Some(&class) {
        // SAFETY: The probe has confirmed the payload's place, and the exception owns it until it is caught.
        panics::on_unwinding(unsafe { &*(*exception).payload });
    }
    // SAFETY: The name is a C string. The real function has this type, and unwinds a frame without destructors.
    unsafe {
        let real = libc::dlsym(libc::RTLD_NEXT, c"_Unwind_RaiseException".as_ptr());
        transmute::<*mut c_void, Real>(real)(exception)
    }
}
