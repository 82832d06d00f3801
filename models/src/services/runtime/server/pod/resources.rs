//! The kubelet's view of a pod's resources: load reports for the autoscaler, and the memory limit.

use sim_core::SimDuration;

use crate::services::runtime::platform::kubelet::KubeletEvent;
use crate::services::runtime::server::lifecycle::Stage;
use crate::services::runtime::server::{Env, Server};

impl Server {
    /// Schedules the first load report of a process. The kubelet reports whether or not the pod is ready.
    pub(super) fn begin_reporting(&mut self, process: u32, env: &mut Env<'_, '_>) {
        let Some(autoscale) = &env.spec.autoscale else { return };
        // Discard the load of the previous process.
        self.take_load(env);
        self.schedule_task(autoscale.report_interval, KubeletEvent::Report(process), env);
    }

    pub(super) fn report_pod_load(&mut self, process: u32, env: &mut Env<'_, '_>) {
        let scaler = env.endpoints.and_then(|endpoints| endpoints.controller);
        let (Some(autoscale), Some(scaler)) = (&env.spec.autoscale, scaler) else { return };
        self.send_load(scaler, process, env);
        self.schedule_task(autoscale.report_interval, KubeletEvent::Report(process), env);
    }

    /// Kills the process if it uses more memory than its limit.
    #[inline(never)]
    pub(in crate::services::runtime::server) fn enforce_memory_limit(&mut self, env: &mut Env<'_, '_>) {
        let limit = env.spec.limits.and_then(|limits| limits.memory);
        let (Some(pod), Some(memory), Some(limit)) = (&mut self.pod, env.spec.memory, limit) else { return };
        if self.lifecycle.stage() != Stage::Down
            && memory.used(self.jobs.live_count(), pod.served) > limit
            && !std::mem::replace(&mut pod.is_out_of_memory, true)
        {
            env.ctx.mark("out of memory");
            self.schedule_task(SimDuration::ZERO, KubeletEvent::Kill, env);
        }
    }
}
