//! Runs another program, and measures its time and memory.

use std::io::{self, read_to_string};
use std::process::{Command, ExitStatus, Stdio};
use std::thread;
use std::time::Instant;

use wait4::Wait4;

/// What a program printed and used.
#[derive(Debug)]
pub struct Finished {
    pub status: ExitStatus,
    pub stdout: String,
    pub stderr: String,
    pub usage: Usage,
}

/// The resources that a program used.
#[derive(Clone, Copy, Debug)]
pub struct Usage {
    /// User and system time of all threads.
    pub cpu_s: f64,
    pub wall_s: f64,
    /// Peak resident memory.
    pub peak_kib: u64,
}

impl Finished {
    /// Describes a failure by the program's first lines on standard error, or else by its exit status.
    #[must_use]
    pub fn complaint(&self) -> String {
        let lines: Vec<&str> = self.stderr.lines().filter(|line| !line.trim().is_empty()).take(3).collect();
        if lines.is_empty() { format!("no result ({})", self.status) } else { lines.join(" ") }
    }
}

/// Runs `command` to its end.
///
/// # Errors
/// Fails if the program cannot be started. Its exit status is not an error.
pub fn run(command: &mut Command) -> Result<Finished, String> {
    run_with(command, Stdio::null())
}

/// Like [`run`], with a standard input.
///
/// # Errors
/// Fails if the program cannot be started.
pub fn run_with(command: &mut Command, input: Stdio) -> Result<Finished, String> {
    observe(command.stdin(input)).map_err(|error| format!("{}: {error}", command.get_program().display()))
}

/// Runs a step of a build, which prints to this program's standard error.
///
/// # Errors
/// Fails unless the step succeeds.
pub fn build_step(command: &mut Command) -> Result<(), String> {
    match command.stdout(io::stderr()).status() {
        Ok(status) if status.success() => Ok(()),
        Ok(status) => Err(format!("{command:?}: {status}")),
        Err(error) => Err(format!("{}: {error}", command.get_program().display())),
    }
}

fn observe(command: &mut Command) -> io::Result<Finished> {
    let start = Instant::now();
    let mut child = command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn()?;
    let (stdout, stderr) = child.stdout.take().zip(child.stderr.take()).expect("both are piped");
    let (stdout, stderr) = thread::scope(|scope| {
        let stderr = scope.spawn(|| read_to_string(stderr));
        (read_to_string(stdout), stderr.join().expect("reading does not panic"))
    });
    let used = child.wait4()?;
    let usage = Usage {
        cpu_s: (used.rusage.utime + used.rusage.stime).as_secs_f64(),
        wall_s: start.elapsed().as_secs_f64(),
        peak_kib: used.rusage.maxrss / 1024,
    };
    Ok(Finished { status: used.status, stdout: stdout?, stderr: stderr?, usage })
}
