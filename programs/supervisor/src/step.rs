//! The time that goes into a step of a program, and the result that comes out.

/// A node's clocks in nanoseconds. The program sees each with a fixed offset.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Clocks {
    /// Never decreases.
    pub monotonic: u64,
    /// May jump in both directions between steps.
    pub wall: u64,
}

/// The result of running a program until every thread waits.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Step {
    /// The bytes written to standard output, which may end within a line.
    pub stdout: Vec<u8>,
    /// The bytes written to standard error.
    pub stderr: Vec<u8>,
    /// The monotonic time of the next step, unless input comes first. Strictly later than this step.
    pub wake_at: Option<u64>,
    /// Set once the program has ended. Later steps repeat it.
    pub end: Option<End>,
    /// The calls that Linux has and the supervisor has refused, each the first time.
    pub refused: Vec<String>,
    /// The paths below [`Command::sources`](crate::Command::sources) that it has tried to read or has executed.
    pub opened: Vec<std::path::PathBuf>,
    /// The image that ran last, or that crashed. Each `fork` and each `execve` makes an image with the next number.
    pub image: Option<u32>,
}

/// The reason why a program ended.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum End {
    /// It exited with this status.
    Exited(i32),
    /// A signal killed it.
    Killed {
        /// The signal's name, such as `SIGSEGV`.
        signal: &'static str,
    },
    /// It exceeded the CPU limit.
    Cpu,
    /// It exceeded the memory limit.
    Memory,
    /// It exceeded the output limit.
    Output,
    /// It made a system call that has no equivalent in virtual time.
    Unsupported {
        /// The call, such as `kill(SIGSTOP)`.
        call: String,
    },
}

#[cfg(unix)]
impl End {
    pub(crate) fn killed_by(signal: i32) -> End {
        let known = nix::sys::signal::Signal::try_from(signal);
        End::Killed { signal: known.map_or("a real-time signal", |signal| signal.as_str()) }
    }
}
