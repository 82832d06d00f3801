//! Runs a program as an ordinary child process, where virtual time is unavailable.

mod group;
mod streams;

use std::io;
use std::process::{Child, ExitStatus, Stdio};
use std::time::{Duration, Instant};

use crate::command::{Command, Limits};
use crate::step::{Clocks, End, Step};
use crate::{environment, usage};
use group::Group;
use streams::Streams;

const STEP_INTERVAL_NS: u64 = 1_000_000;
const SAMPLE_INTERVAL: Duration = Duration::from_millis(50);
/// After a longer stall, simulated time does not catch up, or timeouts would expire before a program could answer.
const LAG_MAX: Duration = Duration::from_millis(100);

pub(crate) struct Program {
    child: Child,
    group: Group,
    streams: Streams,
    limits: Limits,
    /// The real and the simulated time of the start.
    started: (Instant, u64),
    sampled_at: Instant,
    cpu_time: Duration,
    /// The CPU time used since the program last seemed idle.
    busy: Duration,
    has_written: bool,
    end: Option<End>,
}

impl Program {
    pub(crate) fn spawn(command: &Command, now: Clocks) -> io::Result<Program> {
        let mut launch = std::process::Command::new(&command.program);
        launch.args(&command.args).current_dir(&command.folder);
        launch.env_clear().envs(environment::real(command));
        launch.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
        let (mut group, mut child) = Group::spawn(&mut launch)?;
        let streams =
            Streams::of(&mut child, command.limits.output).inspect_err(|_| group.kill(&mut child))?;
        Ok(Program {
            child,
            group,
            streams,
            limits: command.limits,
            started: (real_time(), now.monotonic),
            sampled_at: real_time(),
            cpu_time: Duration::ZERO,
            busy: Duration::ZERO,
            has_written: false,
            end: None,
        })
    }

    pub(crate) fn step(&mut self, now: Clocks, input: &[u8]) -> Step {
        if self.end.is_some() {
            return Step { end: self.end.clone(), ..Step::default() };
        }
        let due = Duration::from_nanos(now.monotonic.saturating_sub(self.started.1));
        self.started.0 += self.started.0.elapsed().saturating_sub(due + LAG_MAX);
        std::thread::sleep(due.saturating_sub(self.started.0.elapsed()));
        self.streams.send(input);
        self.end = match self.child.try_wait() {
            Ok(Some(status)) => Some(end_of(status)),
            _ => self.exceeded_limit(),
        };
        if self.end.is_some() {
            self.group.kill(&mut self.child);
            self.streams.finish();
        }
        let (stdout, stderr) = self.streams.take();
        if !stdout.is_empty() {
            (self.has_written, self.busy) = (true, Duration::ZERO);
        }
        if (stdout.len() + stderr.len()) as u64 > self.limits.output {
            self.group.kill(&mut self.child);
            self.end = Some(End::Output);
        }
        let wake_at = self.end.is_none().then(|| now.monotonic.saturating_add(STEP_INTERVAL_NS));
        Step { stdout, stderr, wake_at, end: self.end.clone(), ..Step::default() }
    }

    pub(crate) fn cpu_time(&self) -> Duration {
        self.cpu_time
    }

    fn exceeded_limit(&mut self) -> Option<End> {
        if !cfg!(target_os = "linux") || self.sampled_at.elapsed() < SAMPLE_INTERVAL {
            return None;
        }
        self.sampled_at = real_time();
        let tree = usage::tree(self.child.id().cast_signed());
        let total: Duration = tree.iter().map(|pid| usage::cpu_time(*pid)).sum();
        let used = total.saturating_sub(self.cpu_time);
        self.cpu_time = total;
        // A program that polls never sleeps either. It differs from one that spins in that it reads its input.
        let is_responsive = self.has_written && !self.streams.has_unread_input();
        let is_idle = used < SAMPLE_INTERVAL / 20;
        self.busy = if is_idle || is_responsive { Duration::ZERO } else { self.busy + used };
        if tree.iter().map(|pid| usage::resident_bytes(*pid)).sum::<u64>() > self.limits.memory {
            return Some(End::Memory);
        }
        let factor = if self.has_written { 1 } else { Limits::START_FACTOR };
        (self.busy > self.limits.cpu.saturating_mul(factor)).then_some(End::Cpu)
    }
}

impl Drop for Program {
    fn drop(&mut self) {
        self.group.kill(&mut self.child);
        // Windows cannot delete the files of descendants that are still dying.
        self.streams.finish();
    }
}

fn end_of(status: ExitStatus) -> End {
    #[cfg(unix)]
    if let Some(signal) = std::os::unix::process::ExitStatusExt::signal(&status) {
        return End::killed_by(signal);
    }
    End::Exited(status.code().unwrap_or(-1))
}

#[expect(clippy::disallowed_methods, reason = "this mode runs on the wall clock")]
fn real_time() -> Instant {
    Instant::now()
}
