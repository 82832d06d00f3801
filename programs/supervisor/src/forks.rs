//! Hides Squall's own forks from the programs that it runs.
//!
//! Until a new child executes its program, it holds a copy of each of Squall's descriptors, including those that
//! another thread has taken from a traced program. A pipe that the program closes then stays open for a real time that
//! differs between runs. So the supervisor waits for such children before it looks at a descriptor.

use std::sync::RwLock;
use std::sync::atomic::AtomicUsize;
use std::sync::atomic::Ordering::SeqCst;

/// Each fork holds this for reading.
static FORKS: RwLock<()> = RwLock::new(());
/// Spares the lock while there are no forks.
static COUNT: AtomicUsize = AtomicUsize::new(0);

/// Runs `fork`, which starts a child process, while the programs of other threads wait.
///
/// `fork` must return only after the child has shown a sign of life or has ended, because
/// [`spawn`](std::process::Command::spawn) returns before the child closes its copies. It must not use a
/// [`Process`](crate::Process).
pub fn forking<T>(fork: impl FnOnce() -> T) -> T {
    let _shared = FORKS.read();
    COUNT.fetch_add(1, SeqCst);
    let result = fork();
    COUNT.fetch_sub(1, SeqCst);
    result
}

/// Returns once no child holds a copy of a descriptor that Squall has closed.
#[cfg(all(target_os = "linux", target_env = "gnu", any(target_arch = "x86_64", target_arch = "aarch64")))]
pub(crate) fn await_forks() {
    if COUNT.load(SeqCst) > 0 {
        drop(FORKS.write());
    }
}
