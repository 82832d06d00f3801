//! Sets the keys of a thread's next `HashMap`, which the standard library keeps in that thread's storage.

use std::cell::Cell;
use std::ffi::{c_int, c_void};
use std::hash::RandomState;
use std::mem::transmute;

thread_local! {
    static KEYS: Cell<*mut [u64; 2]> = const { Cell::new(std::ptr::null_mut()) };
}

/// Exchanges the keys. Each `RandomState` adds 1 to the first.
#[inline]
pub(crate) fn swap_keys(new: [u64; 2]) -> [u64; 2] {
    if KEYS.get().is_null() {
        KEYS.set(find_keys());
    }
    // SAFETY: This is the address of a `Cell` of two integers in this thread's own storage.
    unsafe { KEYS.get().replace(new) }
}

/// Searches this thread's storage for the keys. They are random, and `RandomState::new` adds 1 to the first.
fn find_keys() -> *mut [u64; 2] {
    type Search = ([u64; 2], *mut [u64; 2]);
    unsafe extern "C" fn visit(module: *mut libc::dl_phdr_info, _: usize, search: *mut c_void) -> c_int {
        // SAFETY: glibc passes a module with its headers, and with this thread's block of `p_memsz` bytes or null.
        unsafe {
            let (module, (wanted, found)) = (&*module, &mut *search.cast::<Search>());
            let headers = std::slice::from_raw_parts(module.dlpi_phdr, module.dlpi_phnum.into());
            let block = module.dlpi_tls_data.cast::<u64>();
            let header = headers
                .iter()
                .find(|header| header.p_type == libc::PT_TLS && !block.is_null() && block.is_aligned());
            let words = header.map_or(0, |header| header.p_memsz as usize / 8);
            let mut places = (1..words).map(|end| block.add(end - 1).cast::<[u64; 2]>());
            *found = places.find(|place| place.read_volatile() == *wanted).unwrap_or_default();
            c_int::from(!found.is_null())
        }
    }
    // SAFETY: The sizes are equal, and the type is two integers.
    let [first, second] = unsafe { transmute::<RandomState, [u64; 2]>(RandomState::new()) };
    let mut search: Search = ([first.wrapping_add(1), second], std::ptr::null_mut());
    // SAFETY: `visit` expects this type, and the call returns before `search` ends.
    unsafe { libc::dl_iterate_phdr(Some(visit), (&raw mut search).cast()) };
    assert!(
        !search.1.is_null(),
        "squall-tokio cannot seed `HashMap` in this version of Rust; use its feature `portable`"
    );
    search.1
}
