//! Ties the lives of a program and its children to ours, without tracing them.

use std::io;
use std::process::{Child, Command};

/// A process group, led by a shell that kills the group when its standard input closes. The kernel closes that pipe
/// however Squall ends.
#[cfg(unix)]
pub(super) struct Group {
    leader: Option<Child>,
}

#[cfg(unix)]
impl Group {
    pub(super) fn spawn(command: &mut Command) -> io::Result<(Group, Child)> {
        use std::os::unix::process::CommandExt;
        use std::process::Stdio;

        // The shell must survive a program that signals its own group, as `trap 'kill 0' EXIT` does.
        let mut leader = Command::new("/bin/sh")
            .args(["-c", "trap '' HUP INT QUIT TERM USR1 USR2; read _; kill -s KILL 0"])
            .env_clear()
            .stdin(Stdio::piped())
            .stdout(Stdio::null())
            .stderr(Stdio::null())
            .process_group(0)
            .spawn()?;
        match command.process_group(leader.id().cast_signed()).spawn() {
            Ok(child) => Ok((Group { leader: Some(leader) }, child)),
            Err(error) => leader.wait().and(Err(error)),
        }
    }

    /// Kills the group and reaps `child`. Errors mean that a process has already ended.
    pub(super) fn kill(&mut self, child: &mut Child) {
        use nix::sys::signal::{Signal, kill, killpg};
        use nix::unistd::Pid;

        let Some(mut leader) = self.leader.take() else { return };
        // Descendants may have left the group. The id of a reaped child may be another process's by now.
        if matches!(child.try_wait(), Ok(None)) {
            for pid in crate::usage::tree(child.id().cast_signed()) {
                let _ = kill(Pid::from_raw(pid), Signal::SIGKILL);
            }
        }
        let _ = killpg(Pid::from_raw(leader.id().cast_signed()), Signal::SIGKILL);
        let _ = child.wait();
        let _ = leader.wait();
    }
}

/// A job object, whose processes Windows kills when its last handle closes, however Squall ends.
#[cfg(windows)]
pub(super) struct Group(Option<win32job::Job>);

#[cfg(windows)]
impl Group {
    pub(super) fn spawn(command: &mut Command) -> io::Result<(Group, Child)> {
        use std::os::windows::io::AsRawHandle;
        use std::os::windows::process::CommandExt;

        use win32job::{ExtendedLimitInfo, Job};

        /// A program in a console of its own, without a window, is out of reach of Ctrl-C.
        const CREATE_NO_WINDOW: u32 = 0x0800_0000;

        let job = Job::create_with_limit_info(ExtendedLimitInfo::new().limit_kill_on_job_close())?;
        let child = command.creation_flags(CREATE_NO_WINDOW).spawn()?;
        // This fails if the program has already ended.
        let _ = job.assign_process(child.as_raw_handle() as isize);
        Ok((Group(Some(job)), child))
    }

    pub(super) fn kill(&mut self, child: &mut Child) {
        drop(self.0.take());
        let _ = child.kill();
        let _ = child.wait();
    }
}
