//! Work that goes on after a request's reply. The clients' history does not show it, so it is measured like a subscription.

use sim_core::Time;
use sim_core::records::series::Series;

use super::job::JobSource;
use super::local_jobs::Starter;
use super::{Env, Server};
use crate::services::messages::Ctx;
use crate::services::plan::names::intern;

#[derive(Clone, Copy)]
pub(in crate::services) enum Deferred {
    Async,
    WriteBack,
    Outbox,
}

impl Deferred {
    /// Returns the name of this work in metrics and caveats. `owner` is a service, or the store of an outbox.
    pub(in crate::services) fn name(self, owner: &str) -> String {
        let kind = match self {
            Deferred::Async => "async",
            Deferred::WriteBack => "write_back",
            Deferred::Outbox => "outbox",
        };
        format!("{owner}/{kind}")
    }

    pub(super) fn done_series(self, owner: &str) -> &'static str {
        intern(&Series::Done.of(&self.name(owner)))
    }

    pub(super) fn record_done(series: &'static str, since: Time, ctx: &mut Ctx<'_>) {
        ctx.measure(series, ctx.now().since(since).0.cast_signed());
    }
}

impl Server {
    pub(super) fn on_deferred_done(&mut self, work: Deferred, since: Time, env: &mut Env<'_, '_>) {
        let series = self.done_series[work as usize].get_or_insert_with(|| work.done_series(env.name));
        Deferred::record_done(series, since, env.ctx);
    }

    /// Returns the start of each `Async` job that has not ended.
    pub(in crate::services) fn open_async_jobs(&self) -> impl Iterator<Item = Time> {
        let jobs = self.jobs.unpacked().filter(|job| job.probe == Some(JobSource::Local(Starter::Async)));
        jobs.map(|job| job.arrived)
    }
}
