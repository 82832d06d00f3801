//! Makes the standard library follow the simulation, on 64-bit Linux with glibc.
//!
//! `time`, `escapes` and `unwinding` define functions of the system, which the linker then prefers. Outside a node's tasks, each
//! calls the real one. Some real functions are variadic, which passes integers exactly as fixed parameters do here.

/// Calls the C library's own function, which must have these types.
macro_rules! real {
    ($name:ident($($argument:ident: $type:ty),* $(,)?) -> $result:ty) => {{
        use std::sync::atomic::{AtomicPtr, Ordering::Relaxed};
        static REAL: AtomicPtr<std::ffi::c_void> = AtomicPtr::new(std::ptr::null_mut());
        // SAFETY: The name is a C string. The real function has this type, and gets the caller's arguments.
        unsafe {
            if REAL.load(Relaxed).is_null() {
                REAL.store(libc::dlsym(libc::RTLD_NEXT, concat!(stringify!($name), "\0").as_ptr().cast()), Relaxed);
            }
            type Real = unsafe extern "C" fn($($type),*) -> $result;
            std::mem::transmute::<*mut std::ffi::c_void, Real>(REAL.load(Relaxed))($($argument),*)
        }
    }};
}

mod deferred;
mod escapes;
mod keys;
mod time;
mod unwinding;

use std::ffi::c_int;
use std::io;
use std::time::Duration;

use tokio::runtime::event_loop::LocalEventLoop;
use tokio::runtime::{Builder, LocalOptions};

use crate::runtime::threads;
pub(crate) use keys::swap_keys;
pub(crate) use unwinding::sees_unwinding;

pub(crate) const REPLACES_LIBC: bool = true;

pub(crate) fn build(builder: &mut Builder) -> io::Result<LocalEventLoop> {
    builder.thread_name_fn(threads::announce).build_local_event_loop(LocalOptions::default())
}

/// tokio reads the node's clock by itself.
pub(crate) fn catch_up(_: &LocalEventLoop, _: Duration) {}

/// Sets `errno`, and returns -1.
fn fail<T: From<i8>>(error: c_int) -> T {
    // SAFETY: This is the address of this thread's `errno`.
    unsafe { libc::__errno_location().write(error) };
    T::from(-1)
}
