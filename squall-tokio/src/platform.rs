//! Makes the standard library follow the seed, on 64-bit Linux with glibc. This is the crate's only `unsafe` code.
//!
//! It defines three functions of the C library, which the linker then prefers. Outside a node's tasks, each calls the
//! real one.
//!
//! | function | in a node's tasks |
//! |---|---|
//! | `clock_gettime` | reads the node's clocks, for `Instant`, `SystemTime` and tokio |
//! | `getrandom` | draws from the node's stream, for `rand` and its like |
//! | `syscall` | does the same for `getrandom`, and ends a futex wait that has a timeout at once. When tokio parks, that timeout reveals its next timer |
//!
//! Two kinds of state live in a thread. Libraries keep generators there, so each run gets a new thread. The standard
//! library keeps the keys of the next `HashMap` there, which Squall's own maps advance. So each node has its own keys,
//! and swaps them in while it runs.
#![expect(unsafe_code, reason = "the C library's functions can be replaced in no other way")]

use std::cell::Cell;
use std::ffi::{CStr, c_int, c_long, c_uint, c_void};
use std::hash::RandomState;
use std::mem::transmute;
use std::panic;
use std::sync::atomic::AtomicPtr;
use std::sync::atomic::Ordering::Relaxed;
use std::time::Duration;

use sim_core::Rng;
use tokio::runtime::Builder;

const SECOND_NS: u64 = 1_000_000_000;
/// The clocks show this at time 0: a day of uptime, and 2024-01-01 00:00 UTC.
const BOOT_NS: u64 = 86_400 * SECOND_NS;
const EPOCH_NS: u64 = 1_704_067_200 * SECOND_NS;
const STACK_BYTES: usize = 16 << 20;

/// What a node's tasks see of their machine.
#[derive(Clone, Copy)]
pub(crate) struct Ambient {
    monotonic: u64,
    wall: u64,
    entropy: u64,
    keys: [u64; 2],
}

// These have no destructors, so they are accessible during the whole life of a thread.
thread_local! {
    static AMBIENT: Cell<Option<Ambient>> = const { Cell::new(None) };
    /// The timeout of the last wait that ended at once.
    static TIMEOUT: Cell<Option<Duration>> = const { Cell::new(None) };
    /// The time that the next reading of a clock adds.
    static JUMP: Cell<u64> = const { Cell::new(0) };
    static KEYS: Cell<*mut [u64; 2]> = const { Cell::new(std::ptr::null_mut()) };
}

impl Ambient {
    pub(crate) fn new(rng: &mut Rng, now: u64) -> Ambient {
        Ambient { monotonic: now, wall: now, entropy: rng.bits(), keys: [rng.bits(), rng.bits()] }
    }

    /// Returns the nanoseconds since the last call.
    pub(crate) fn set_time(&mut self, monotonic: u64, wall: u64) -> u64 {
        self.wall = wall;
        monotonic - std::mem::replace(&mut self.monotonic, monotonic)
    }

    /// Returns a copy with a random stream of its own.
    pub(crate) fn fork(&mut self) -> Ambient {
        Ambient { entropy: self.draw(), ..*self }
    }

    /// Applies to this thread while `work` runs.
    pub(crate) fn enter<R>(&mut self, work: impl FnOnce() -> R) -> R {
        struct Leave<'a>(&'a mut Ambient, [u64; 2]);
        impl Drop for Leave<'_> {
            fn drop(&mut self) {
                *self.0 = Ambient { keys: swap_keys(self.1), ..AMBIENT.take().unwrap_or(*self.0) };
            }
        }
        let outer = swap_keys(self.keys);
        AMBIENT.set(Some(*self));
        let _leave = Leave(self, outer);
        work()
    }

    fn draw(&mut self) -> u64 {
        self.entropy = self.entropy.wrapping_add(1);
        Rng::from_key(self.entropy).bits()
    }
}

/// Sets what this thread sees from now on.
pub(crate) fn adopt(ambient: Option<Ambient>) {
    AMBIENT.set(ambient);
}

/// Has `on_idle` called with the time until tokio's next timer, whenever every task waits.
pub(crate) fn watch_parks(builder: &mut Builder, on_idle: fn(Duration)) {
    builder
        .on_thread_park(|| TIMEOUT.set(None))
        .on_thread_unpark(move || TIMEOUT.take().into_iter().for_each(on_idle));
}

/// tokio reads the node's clock by itself.
pub(crate) async fn catch_up(_: Duration) {}

/// Calls `run` on a new thread.
pub(crate) fn isolate(run: &mut dyn FnMut()) {
    struct Lent<'a>(&'a mut dyn FnMut());
    // SAFETY: The calling thread waits until the new one has ended, so no two threads use the closure's data at once.
    // That data is the engine's, and none of it is tied to a thread: services and their messages are `Send`.
    unsafe impl Send for Lent<'_> {}
    let lent = Lent(run);
    let result = std::thread::scope(|scope| {
        let thread =
            std::thread::Builder::new().stack_size(STACK_BYTES).spawn_scoped(scope, || ({ lent }.0)());
        thread.expect("the system can start a thread for a run").join()
    });
    result.unwrap_or_else(|payload| panic::resume_unwind(payload));
}

/// Exchanges the keys that this thread's next `RandomState` gets.
fn swap_keys(new: [u64; 2]) -> [u64; 2] {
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

/// Returns the C library's own function `name`.
fn real(name: &CStr, cache: &AtomicPtr<c_void>) -> *mut c_void {
    if cache.load(Relaxed).is_null() {
        // SAFETY: The name is a C string.
        cache.store(unsafe { libc::dlsym(libc::RTLD_NEXT, name.as_ptr()) }, Relaxed);
    }
    cache.load(Relaxed)
}

#[unsafe(no_mangle)]
unsafe extern "C" fn clock_gettime(clock: libc::clockid_t, time: *mut libc::timespec) -> c_int {
    type Real = unsafe extern "C" fn(libc::clockid_t, *mut libc::timespec) -> c_int;
    static REAL: AtomicPtr<c_void> = AtomicPtr::new(std::ptr::null_mut());
    let Some(ambient) = AMBIENT.get() else {
        // SAFETY: The real function has this type, and gets the caller's arguments.
        return unsafe { transmute::<*mut c_void, Real>(real(c"clock_gettime", &REAL))(clock, time) };
    };
    let is_wall = matches!(clock, libc::CLOCK_REALTIME | libc::CLOCK_REALTIME_COARSE);
    let now =
        if is_wall { EPOCH_NS.wrapping_add(ambient.wall) } else { BOOT_NS + ambient.monotonic + JUMP.take() };
    // SAFETY: The caller passes a place for the result.
    unsafe { time.write(libc::timespec { tv_sec: (now / SECOND_NS) as _, tv_nsec: (now % SECOND_NS) as _ }) };
    0
}

#[unsafe(no_mangle)]
unsafe extern "C" fn getrandom(buffer: *mut u8, length: usize, flags: c_uint) -> isize {
    // SAFETY: These are the caller's arguments.
    unsafe {
        syscall(libc::SYS_getrandom, buffer as c_long, length as c_long, flags.into(), 0, 0, 0) as isize
    }
}

/// The real function is variadic. On 64-bit Linux, that passes integers exactly as fixed parameters do.
#[unsafe(no_mangle)]
unsafe extern "C" fn syscall(
    number: c_long,
    a: c_long,
    b: c_long,
    c: c_long,
    d: c_long,
    e: c_long,
    f: c_long,
) -> c_long {
    type Real = unsafe extern "C" fn(c_long, ...) -> c_long;
    static REAL: AtomicPtr<c_void> = AtomicPtr::new(std::ptr::null_mut());
    let operation = b as c_int & libc::FUTEX_CMD_MASK;
    match (AMBIENT.get(), number) {
        (Some(mut ambient), libc::SYS_getrandom) => {
            let bytes = std::iter::repeat_with(|| ambient.draw().to_le_bytes()).flatten();
            // SAFETY: The caller passes a buffer of `b` bytes.
            (0..b as usize)
                .zip(bytes)
                .for_each(|(index, byte)| unsafe { (a as *mut u8).add(index).write(byte) });
            AMBIENT.set(Some(ambient));
            b
        }
        (Some(ambient), libc::SYS_futex)
            if d != 0 && matches!(operation, libc::FUTEX_WAIT | libc::FUTEX_WAIT_BITSET) =>
        {
            // SAFETY: The fourth argument of these operations is a time.
            let time = unsafe { (d as *const libc::timespec).read() };
            let mut timeout = Duration::new(time.tv_sec as u64, time.tv_nsec as u32);
            if operation == libc::FUTEX_WAIT_BITSET {
                timeout = timeout.saturating_sub(Duration::from_nanos(BOOT_NS + ambient.monotonic));
            } else {
                // parking_lot reads the clock to see whether its wait is over.
                JUMP.set(timeout.as_nanos() as u64);
            }
            TIMEOUT.set(Some(timeout));
            // SAFETY: This is the address of this thread's `errno`.
            unsafe { libc::__errno_location().write(libc::ETIMEDOUT) };
            -1
        }
        // SAFETY: The real function has this type, and gets the caller's arguments.
        _ => unsafe { transmute::<*mut c_void, Real>(real(c"syscall", &REAL))(number, a, b, c, d, e, f) },
    }
}
