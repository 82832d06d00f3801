//! The server side of a service instance: its queue, its workers, and the start and end of each job.
//!
//! Admission is in [`admission`], lifecycle stages are in [`lifecycle`], and [`interpreter`] executes the steps. An
//! instance schedules its workers itself, so that any queue discipline is possible. The engine's slowdown and pause
//! faults still apply.

mod admission;
mod admit_by;
mod autoscale_agent;
mod backlog;
mod caches;
mod connections;
pub(crate) mod deferred;
mod deliveries;
pub(crate) mod flow;
pub(crate) mod interpreter;
pub(crate) mod job;
pub(crate) mod lifecycle;
mod load_meter;
mod local_jobs;
pub(crate) mod pause_buffer;
mod pod;
mod recorded_load;
pub(crate) mod transactions;
mod workers;

use std::collections::VecDeque;
use std::hint::cold_path;

use sim_core::collections::FxIndexMap;
use sim_core::observers::recording::StateSnapshot;
use sim_core::policy::Outcome;
use sim_core::policy::custom::decider::Decider;
use sim_core::policy::custom::decision::Decision;
use sim_core::{Peer, Time, TraceSpan};

use super::caller::Caller;
use super::metrics::RequestMetrics;
use super::timers::Timers;
use crate::services::messages::{Ctx, Message, Tie};
use crate::services::plan::platform::endpoints::Endpoints;
use crate::services::plan::platform::fleet::Fleet;
use crate::services::plan::resources::Session;
use crate::services::plan::{Ledger, Part, Program};
use crate::services::policy::dedup::Dedup;
use crate::services::policy::queue::{Next, Queue};
use crate::services::policy::shed::Shed;
use crate::services::settings::{OnCancel, ServiceSpec};
use autoscale_agent::AutoscaleAgent;
use caches::Caches;
use connections::Connections;
use flow::Flow;
pub(in crate::services) use flow::deadlocks;
use job::{Job, JobSource, Jobs};
use lifecycle::{Lifecycle, Stage};
use pod::Pod;
use workers::Workers;

/// The context that a server receives with each event.
pub(in crate::services) struct Env<'a, 'b> {
    pub(in crate::services) spec: &'a ServiceSpec,
    pub(in crate::services) program: &'a Program,
    /// Record of the side effects of all instances.
    pub(in crate::services) ledger: &'a Ledger,
    pub(in crate::services) name: &'static str,
    /// Index of this instance within its service.
    pub(in crate::services) instance: u32,
    /// The service's instances, if it is autoscaled.
    pub(in crate::services) fleet: Option<&'a Fleet>,
    /// The service's ready instances, if a kubelet manages them.
    pub(in crate::services) endpoints: Option<&'a Endpoints>,
    pub(in crate::services) caller: &'a mut Caller,
    pub(in crate::services) timers: &'a mut Timers,
    pub(in crate::services) ctx: &'a mut Ctx<'b>,
}

/// Identifies a call across nodes: (caller, edge, attempt).
type CallKey = (Peer, u16, u64);

/// Stands in the queue for a job that is packed in the backlog, and so has no slot.
const PACKED: u32 = u32::MAX;

/// The server-side state of a service instance.
pub(in crate::services) struct Server {
    pub(in crate::services) jobs: Jobs,
    pub(in crate::services) queue: Queue,
    pub(in crate::services) workers: Workers,
    pub(in crate::services) lifecycle: Lifecycle,
    pub(in crate::services) connections: Connections,
    caches: Caches,
    shed: Shed,
    pub(in crate::services) admit_by: Option<Decider>,
    dedup: Option<Dedup>,
    /// The name of the series of each kind of deferred work, once it is needed.
    done_series: [Option<&'static str>; 3],
    flow: Flow,
    duties: transactions::Duties,
    /// Slot of each job that can be cancelled.
    index: FxIndexMap<CallKey, u32>,
    /// Tied requests that were cancelled before they arrived.
    early_cancels: VecDeque<CallKey>,
    pub(in crate::services) red: RequestMetrics,
    load_watch: recorded_load::LoadWatch,
    /// Autoscaling state, if the service is autoscaled.
    scaled: Option<Box<AutoscaleAgent>>,
    /// Kubelet state, if a kubelet manages the instance.
    pod: Option<Box<Pod>>,
    /// Outcomes that the instance's consumers have yet to read.
    pub(in crate::services) ended_deliveries: VecDeque<deliveries::EndedDelivery>,
}

impl Server {
    pub(in crate::services) fn heap_bytes(&self) -> usize {
        self.jobs.heap_bytes()
            + self.caches.heap_bytes()
            + self.dedup.as_ref().map_or(0, Dedup::heap_bytes)
            + self.admit_by.as_ref().map_or(0, Decider::heap_bytes)
    }

    pub(in crate::services) fn new(part: &Part, spec: &ServiceSpec, program: &Program) -> Server {
        Server {
            jobs: Jobs::default(),
            queue: Queue::new(spec.queue),
            workers: Workers::default(),
            lifecycle: Lifecycle::new(spec),
            connections: Connections::new(part, spec),
            caches: Caches::new(program),
            shed: Shed::new(&spec.shed),
            admit_by: spec.admit_by.as_ref().map(|policy| Decider::new(policy, Decision::Admit)),
            dedup: spec.dedup.map(Dedup::new),
            done_series: [None; 3],
            flow: Flow::default(),
            duties: Default::default(),
            index: FxIndexMap::default(),
            early_cancels: VecDeque::new(),
            red: RequestMetrics::default(),
            load_watch: Default::default(),
            scaled: None,
            pod: None,
            ended_deliveries: VecDeque::new(),
        }
    }

    pub(in crate::services) fn glance(&self, snapshot: &mut StateSnapshot) {
        let stage = match self.lifecycle.stage() {
            _ if self.lifecycle.is_paused() => "stands still",
            Stage::Starting | Stage::Initializing => "starting",
            Stage::Up => "up",
            Stage::Lingering => "leaving",
            Stage::Draining => "draining",
            Stage::Down => "down",
        };
        snapshot.put("stage", stage);
        snapshot.put("busy workers", self.workers.busy());
        snapshot.put("queue", self.queue.len());
        for (resource, usage) in self.resources().into_iter().flat_map(Session::usage) {
            snapshot.put(resource.name, format!("{} held, {} waiting", usage.held, usage.waiting));
        }
        self.pod.iter().for_each(|pod| pod.glance(snapshot));
    }

    pub(in crate::services) fn is_down(&self) -> bool {
        self.lifecycle.stage() == Stage::Down
    }

    /// Returns whether workers may start jobs in the current lifecycle stage.
    #[inline]
    fn can_start_jobs(&self) -> bool {
        !matches!(self.lifecycle.stage(), Stage::Starting | Stage::Down)
    }

    /// Assigns queued jobs to free workers.
    pub(in crate::services) fn serve(&mut self, env: &mut Env<'_, '_>) {
        let now = env.ctx.now();
        while self.workers.busy() < env.spec.workers && self.can_start_jobs() {
            match self.queue.pop(now) {
                Next::Empty => break,
                Next::Drop(job) => {
                    env.ctx.mark("dropped from queue");
                    self.finish(job, Outcome::Rejected, env);
                }
                Next::Serve(mut slot) => {
                    if slot == PACKED {
                        slot = self.jobs.unpack(now).expect("a packed job for each of their places");
                    }
                    self.start_job(slot, now, env);
                }
            }
        }
    }

    /// Runs a job on a free worker, or drops the job if it was abandoned and the service drops such jobs.
    fn start_job(&mut self, slot: u32, now: Time, env: &mut Env<'_, '_>) {
        let job = self.jobs.get_mut(slot);
        let useless = job.abandoned || now >= job.deadline;
        if useless && env.spec.on_cancel != OnCancel::Continue {
            cold_path();
            env.ctx.mark("dropped unserved");
            let end = if job.abandoned { Outcome::TakenBack } else { Outcome::Timeout };
            return self.finish(slot, end, env);
        }
        job.has_worker = true;
        if !job.begun {
            (job.begun, job.began) = (true, now);
            let tie = job.tie;
            if tie != Tie::No {
                self.cancel_tied_copy(slot, tie, env);
            }
        }
        self.occupy(1, now);
        self.run(slot, env);
    }

    #[inline]
    fn occupy(&mut self, change: i32, now: Time) {
        self.workers.occupy(change, now);
        self.meter_busy(now);
    }

    /// Frees the job's worker, for example while the job waits for replies.
    #[inline]
    pub(in crate::services) fn release(&mut self, slot: u32, now: Time) {
        let job = self.jobs.get_mut(slot);
        if std::mem::take(&mut job.has_worker) {
            self.occupy(-1, now);
        }
    }

    /// Finishes a job: frees its resources, updates metrics and traces, and replies to the caller.
    pub(in crate::services) fn finish(&mut self, slot: u32, outcome: Outcome, env: &mut Env<'_, '_>) {
        let now = env.ctx.now();
        self.free_resources(slot, outcome, env);
        let (leads, key) = (self.jobs.get(slot).leads, self.jobs.get(slot).baggage.key);
        let copy;
        let job = if leads.is_some() {
            cold_path();
            // Copy the job, because its slot may be reused while the jobs that waited for its cache miss resume.
            copy = self.jobs.remove(slot, now).clone();
            self.wake_coalesced(leads, key, outcome, env);
            &copy
        } else {
            self.jobs.remove(slot, now)
        };
        if let Some(tester) = job.probe {
            cold_path();
            let job = job.clone();
            return self.finish_internal_job(tester, &job, outcome, env);
        }
        if job.tie != Tie::No || env.spec.on_cancel != OnCancel::Continue {
            cold_path();
            self.index.swap_remove(&(job.from, job.edge, job.attempt));
        }
        let outcome = if job.degraded && outcome == Outcome::Ok { Outcome::Degraded } else { outcome };
        let took = now.since(job.arrived);
        if outcome == Outcome::TakenBack {
            cold_path();
            self.red.cancelled += 1;
            self.shed.forget();
        } else {
            self.red.ended(outcome.is_ok(), took);
            if let Some(scaled) = &mut self.scaled {
                scaled.meter.count(outcome.is_ok(), took);
            }
            if !env.spec.shed.is_empty() {
                cold_path();
                self.workers.record_service_time(now.since(job.began));
                self.shed.on_complete(outcome.is_ok(), took);
            }
        }
        if let Some(dedup) = &mut self.dedup {
            cold_path();
            dedup.complete(job.baggage.request, outcome);
        }
        if job.baggage.traced {
            emit_spans(job, outcome, now, env);
        }
        let had_worker = job.begun;
        if self.admit_by.is_none() {
            job.reply(outcome, 0.0, env.ctx);
        } else {
            cold_path();
            let job = job.clone();
            self.reply_by_policy(&job, outcome, env);
        }
        self.count_for_rollout(outcome, took, env);
        self.leave_core(env);
        self.on_jobs_changed(env);
        if env.program.recycle.is_some() && had_worker {
            self.count_for_recycling(env);
        }
    }

    pub(in crate::services) fn assert_conserved(&self) {
        let packed = self.jobs.assert_conserved();
        let count = |is: fn(&Job) -> bool| self.jobs.unpacked().filter(|job| is(job)).count() as u32;
        assert_eq!(self.workers.busy(), count(|job| job.has_worker), "busy workers");
        assert!(self.queue.len() <= packed + count(|job| !job.has_worker), "queued jobs");
        if let Some(listener) = self.connections.listener() {
            assert_eq!(listener.calls(), packed + count(|job| job.probe.is_none()), "calls on connections");
        }
    }

    /// Frees what an ending job holds: its steps, its worker, its calls and its connection.
    #[inline(always)]
    fn free_resources(&mut self, slot: u32, outcome: Outcome, env: &mut Env<'_, '_>) {
        let now = env.ctx.now();
        if self.jobs.get(slot).has_stack {
            cold_path();
            self.unwind(slot, outcome, env);
        }
        self.meter_cpu(slot, false, now);
        self.release(slot, now);
        self.abandon_open_calls(slot, env);
        let job = self.jobs.get(slot);
        let (waits, key) = (job.waits, job.baggage.key);
        if let Some(cache) = job.computing.filter(|_| matches!(outcome, Outcome::Failed | Outcome::Fatal)) {
            cold_path();
            self.caches.fail(cache, key, now);
        }
        if self.connections.listener().is_some() && job.probe.is_none() {
            self.release_connection(job.from, job.edge, job.port, env);
        }
        if let Some(cache) = waits {
            cold_path();
            self.caches.stop_waiting(cache, key, slot);
        }
    }

    /// Finishes a job that is not a call: a health check, a kubelet probe, a background job or a local job.
    #[inline(never)]
    fn finish_internal_job(&mut self, tester: JobSource, job: &Job, outcome: Outcome, env: &mut Env<'_, '_>) {
        let (from, edge, key) = (job.from, job.edge, job.baggage.key);
        let ok = outcome.is_ok() && self.lifecycle.stage() == Stage::Up;
        match tester {
            JobSource::Caller(round) => env.ctx.send(from, Message::Health { edge, round, ok }),
            JobSource::Kubelet(kind, round) => self.on_probe_result(kind, round, ok, env),
            JobSource::Background(errand) => {
                self.on_background_job_end(errand, key, outcome == Outcome::Ok, env)
            }
            JobSource::Local(starter) => self.finish_local_job(starter, job, outcome, env),
        }
        self.on_jobs_changed(env);
    }

    /// Handles a caller's cancellation of a call.
    pub(in crate::services) fn cancel(&mut self, from: Peer, edge: u16, attempt: u64, env: &mut Env<'_, '_>) {
        let Some(&slot) = self.index.get(&(from, edge, attempt)) else { return };
        let running = self.jobs.get(slot).begun;
        self.jobs.get_mut(slot).abandoned = true;
        if !running && self.queue.remove(slot) {
            env.ctx.mark("taken back");
            self.finish(slot, Outcome::TakenBack, env);
        } else if env.spec.on_cancel == OnCancel::Abort {
            self.queue.remove(slot);
            env.ctx.mark("stopped");
            self.finish(slot, Outcome::TakenBack, env);
        }
        self.serve(env);
    }

    /// Times out the job if its deadline has passed. The timer may belong to an earlier job in the same slot.
    pub(in crate::services) fn on_deadline(&mut self, slot: u32, env: &mut Env<'_, '_>) {
        let job = self.jobs.get(slot);
        if job.live && env.ctx.now() >= job.deadline {
            env.ctx.mark(if job.begun { "stopped" } else { "dropped unserved" });
            self.queue.remove(slot);
            self.finish(slot, Outcome::Timeout, env);
            self.serve(env);
        }
    }

    /// Continues a job after a worker has finished one of its steps.
    #[inline]
    pub(in crate::services) fn on_step_done(&mut self, job: u32, epoch: u32, env: &mut Env<'_, '_>) {
        if self.jobs.is_current(job, epoch) {
            self.run(job, env);
            self.serve(env);
        }
    }

    /// Handles the outcome of a downstream call made by a job.
    pub(in crate::services) fn on_call_result(
        &mut self,
        tag: u64,
        outcome: Outcome,
        optional: bool,
        env: &mut Env<'_, '_>,
    ) {
        let (slot, epoch) = (tag as u32, (tag >> 32) as u32);
        if !self.jobs.is_current(slot, epoch) {
            return;
        }
        let job = self.jobs.get_mut(slot);
        // The job may have given up a call whose outcome was already queued.
        let Some(open) = job.open.checked_sub(1) else { return };
        job.open = open;
        job.succeeded += u32::from(outcome.is_ok() || optional);
        job.degraded |= outcome == Outcome::Degraded || (optional && !outcome.is_ok());
        if job.succeeded >= job.need {
            self.run(slot, env);
        } else if job.succeeded + job.open < job.need {
            // Report every downstream error as `Failed`, except `Fatal`, which propagates unchanged.
            let outcome = if outcome == Outcome::Fatal { outcome } else { Outcome::Failed };
            self.finish(slot, outcome, env);
        }
        self.serve(env);
    }
}

/// Records the spans of a traced job: its handling, and its wait in the queue if there was one.
#[cold]
fn emit_spans(job: &Job, outcome: Outcome, now: Time, env: &mut Env<'_, '_>) {
    let mut emit = |span: u64, parent: u64, name: &str, begin: Time, end: Time| {
        let (trace, node, name) = (job.baggage.request, env.ctx.me(), name.to_string());
        env.ctx.span(TraceSpan { trace, span, parent, node, name, begin, end, ok: outcome.is_ok() });
    };
    emit(job.baggage.span, job.parent, env.name, job.arrived, now);
    if job.began > job.arrived {
        emit(job.parent | 3, job.baggage.span, "queue", job.arrived, job.began);
    }
}
