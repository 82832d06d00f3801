//! Finds out whether this machine has virtual time, and otherwise how its user can get it.

use std::env;
use std::sync::OnceLock;

use crate::{traced, usage};

/// The first Linux with `close_range`.
const KERNEL_MIN: (u32, u32) = (5, 9);

/// The reason why programs run on the wall clock, and the way to virtual time on this machine.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{0}")]
pub struct Unavailable(String);

/// Reports whether programs run in virtual time. The first call finds out, and later calls repeat its result.
///
/// # Errors
/// On platforms other than Linux on x86-64 or ARM64, where tracing is not permitted, and with `SQUALL_WALL_CLOCK=1`.
pub fn virtual_time() -> Result<(), Unavailable> {
    static RESULT: OnceLock<Result<(), Unavailable>> = OnceLock::new();
    RESULT.get_or_init(|| probe().map_err(Unavailable)).clone()
}

/// Returns a warning if programs in virtual time can still read the real time.
#[must_use]
pub fn leak() -> Option<&'static str> {
    (virtual_time().is_ok() && traced::has_real_counter()).then_some(
        "this kernel cannot trap the CPU's counter, so a program that reads it sees real time and may not repeat; \
         Linux 6.12 and later can",
    )
}

fn probe() -> Result<(), String> {
    #[cfg(unix)]
    usage::raise_descriptor_limit();
    if traced::IS_SUPPORTED && env::var_os("SQUALL_WALL_CLOCK").is_some_and(|value| value == "1") {
        return Err("SQUALL_WALL_CLOCK=1 is set".into());
    }
    let read = |name: &str| std::fs::read_to_string(format!("/proc/{name}")).unwrap_or_default();
    traced::probe()
        .map_err(|cause| format!("{cause}; for seeds that repeat, {}", remedy(env::consts::OS, &read)))
}

/// `read` returns a file of `/proc`.
fn remedy(system: &str, read: &dyn Fn(&str) -> String) -> &'static str {
    let (release, status) = (read("sys/kernel/osrelease"), read("self/status"));
    let mut numbers = release.split(['.', '-']).map_while(|part| part.parse().ok());
    let is_old = numbers.next().zip(numbers.next()).is_some_and(|version| version < KERNEL_MIN);
    let has = |name| usage::field(&status, name).is_some_and(|value| value != "0");
    match read("sys/kernel/yama/ptrace_scope").trim() {
        _ if system == "windows" => "use Squall for Linux in WSL 2, which `wsl --install` sets up",
        _ if system != "linux" || !traced::IS_SUPPORTED => {
            "use Squall's container on x86-64 or ARM64, as the manual's page \"Platforms\" describes"
        }
        _ if is_old && release.to_lowercase().contains("microsoft") => {
            "use a current WSL 2: run `wsl --update` and `wsl --set-version DISTRIBUTION 2` in Windows"
        }
        _ if is_old => "use Linux 5.9 or later; a container has the kernel of its host or its sandbox",
        _ if has("TracerPid:") => "run Squall without the debugger or strace",
        "2" => "run `sudo sysctl kernel.yama.ptrace_scope=1`, outside any container",
        "3" => "set kernel.yama.ptrace_scope=1 in /etc/sysctl.d, and reboot",
        _ if has("Seccomp:") => {
            "lift the seccomp filter: in Docker with `--security-opt seccomp=unconfined`, \
             in Kubernetes with `seccompProfile: {type: Unconfined}`"
        }
        _ => "use the build for this machine's own CPU, outside any emulator or sandbox that denies ptrace",
    }
}

#[cfg(test)]
mod tests {
    #[test]
    fn the_remedy_fits_the_machine() {
        for (system, release, scope, status, expected) in [
            ("windows", "", "", "", "wsl --install"),
            ("macos", "", "", "", "Squall's container"),
            ("linux", "4.4.0-19041-Microsoft", "", "", "wsl --set-version"),
            ("linux", "5.4.0-42-generic", "1\n", "Seccomp:\t2", "Linux 5.9"),
            (
                "linux",
                "5.15.1-microsoft-standard-WSL2",
                "1\n",
                "TracerPid:\t0\nSeccomp:\t2",
                "seccomp=unconfined",
            ),
            ("linux", "6.1.0", "2\n", "", "sudo sysctl"),
            ("linux", "6.1.0", "3\n", "", "reboot"),
            ("linux", "6.1.0", "0\n", "TracerPid:\t7", "debugger"),
            ("linux", "6.1.0", "0\n", "Seccomp:\t0", "emulator"),
        ] {
            let files = [("osrelease", release), ("ptrace_scope", scope), ("status", status)];
            let read = |path: &str| files.iter().find(|(name, _)| path.ends_with(name)).unwrap().1.into();
            let remedy = super::remedy(system, &read);
            assert!(
                remedy.contains(expected) || system == "linux" && !crate::traced::IS_SUPPORTED,
                "{remedy}"
            );
        }
    }
}
