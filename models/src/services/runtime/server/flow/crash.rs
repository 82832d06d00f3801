//! The step `Crash`: the process exits abruptly while its machine stays up, and later starts again.

use sim_core::SimDuration;

use crate::services::runtime::server::{Env, Server};
use crate::services::runtime::timers::Wake;

impl Server {
    /// Ends the process. A kubelet restarts it by its own rules; otherwise it is back after `restart_after`.
    pub(super) fn crash(&mut self, restart_after: SimDuration, env: &mut Env<'_, '_>) {
        env.ctx.mark("process crashed");
        if self.pod.is_some() {
            return self.kill_container(env);
        }
        self.end_process(env);
        if self.lifecycle.is_stopping() {
            return env.timers.at(env.ctx.now(), Wake::Exit);
        }
        env.timers
            .at(env.ctx.now() + restart_after, Wake::Revive { process: self.lifecycle.process_number() });
    }

    /// Starts the process after a crash, unless a deployment has started or ended another one meanwhile.
    pub(in crate::services) fn revive(&mut self, process: u32, env: &mut Env<'_, '_>) {
        if self.is_down() && self.lifecycle.process_number() == process {
            env.ctx.mark("instance starts");
            self.open_process(env);
        }
    }
}
