//! Jobs (the requests, probes and background tasks inside an instance), stored in a slab.

use std::collections::VecDeque;

use sim_core::policy::{Outcome, Token};
use sim_core::{Peer, Time};

use super::backlog::Backlog;
use super::local_jobs::Starter;
use crate::services::messages::address::{Port, ReturnAddress};
use crate::services::messages::{Baggage, Ctx, HEADER_BYTES, Tie};
use crate::services::runtime::platform::kubelet::ProbeKind;

/// Source of a job that is not a call. Probes carry their sequence number.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum JobSource {
    /// A health check from a caller's balancer.
    Caller(u32),
    Kubelet(ProbeKind, u32),
    /// Background work that the instance started itself.
    Background(BackgroundWork),
    /// Steps that a part of the instance started. The job's `attempt` is the starter's ticket.
    Local(Starter),
}

impl JobSource {
    pub(crate) fn noun(self) -> &'static str {
        match self {
            JobSource::Caller(_) => "health check",
            JobSource::Kubelet(ProbeKind::Startup, _) => "startup probe",
            JobSource::Kubelet(ProbeKind::Liveness, _) => "liveness probe",
            JobSource::Kubelet(ProbeKind::Readiness, _) => "readiness probe",
            JobSource::Local(Starter::Branch) => "parallel step",
            JobSource::Local(Starter::Consumer(_)) => "message",
            JobSource::Local(Starter::Periodic(_)) => "periodic job",
            JobSource::Local(_) | JobSource::Background(_) => "background task",
        }
    }

    /// Returns whether the job counts as a request, like a call.
    pub(crate) fn is_request(self) -> bool {
        matches!(self, JobSource::Local(starter) if starter.is_request())
    }
}

/// Background work that an instance starts itself.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum BackgroundWork {
    /// Recompute an entry of the cache with this index.
    Refresh(u16),
    /// Write back a dirty key: the index of the write-back step, and the key's change count when this write began.
    Write(u16, u32),
}

/// A request, probe or background task being processed by an instance.
#[derive(Clone, Debug)]
pub(crate) struct Job {
    pub(crate) live: bool,
    /// Generation counter that invalidates stale timers. It changes when the job starts a new wait or the slot is
    /// reused.
    pub(crate) epoch: u32,
    /// Unique among the instance's live jobs, packed ones included. A process ends its jobs in this order.
    number: u32,
    pub(crate) from: Peer,
    pub(crate) attempt: u64,
    pub(crate) edge: u16,
    pub(crate) port: Option<Port>,
    pub(crate) reply_bytes: u32,
    pub(crate) baggage: Baggage,
    /// ID of the caller's trace span.
    pub(crate) parent: u64,
    pub(crate) deadline: Time,
    pub(crate) arrived: Time,
    pub(crate) began: Time,
    ended: Time,
    /// Index of the next step to run.
    pub(crate) next_step: u16,
    /// Whether the job occupies a worker.
    pub(crate) has_worker: bool,
    /// Whether the job is in a step that uses the CPU.
    pub(crate) on_cpu: bool,
    /// Source of the job if it is a probe or background work; `None` for a call.
    pub(crate) probe: Option<JobSource>,
    /// Whether the caller has stopped waiting.
    pub(crate) abandoned: bool,
    /// Link to the job's other copy if it is a tied request.
    pub(crate) tie: Tie,
    pub(crate) begun: bool,
    /// Whether the job has a stack in `flow`, which must be unwound when it ends.
    pub(crate) has_stack: bool,
    /// Whether any downstream call returned a degraded response.
    pub(crate) degraded: bool,
    pub(crate) calls: Vec<(u16, Token)>,
    pub(crate) open: u32,
    pub(crate) succeeded: u32,
    pub(crate) need: u32,
    /// Index of the cache whose entry this job is computing.
    pub(crate) computing: Option<u16>,
    /// Time of the job's cache miss.
    pub(crate) missed: Time,
    pub(crate) leads: Option<u16>,
    /// Index of the cache, if this job is waiting for another job to compute an entry of that cache.
    pub(crate) waits: Option<u16>,
}

/// Parameters for creating a job.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct NewJob {
    pub(crate) from: Peer,
    /// Arrival time. A paused process handles the request later than this.
    pub(crate) arrived: Time,
    pub(crate) attempt: u64,
    pub(crate) edge: u16,
    pub(crate) port: Option<Port>,
    pub(crate) reply_bytes: u32,
    pub(crate) baggage: Baggage,
    pub(crate) deadline: Time,
    pub(crate) probe: Option<JobSource>,
    pub(crate) tie: Tie,
    /// Index of the job's first step.
    pub(crate) entry: u16,
}

impl NewJob {
    /// Creates the parameters of a probe or background job.
    pub(crate) fn internal(from: Peer, came: Time, source: JobSource) -> NewJob {
        NewJob {
            from,
            arrived: came,
            attempt: 0,
            edge: 0,
            port: None,
            reply_bytes: HEADER_BYTES,
            baggage: Baggage::default(),
            deadline: Time::NEVER,
            probe: Some(source),
            tie: Tie::No,
            entry: 0,
        }
    }
}

impl Job {
    /// A caller that cancelled the call expects no reply. If the other copy of a tied request cancelled it, the caller
    /// still expects one.
    #[inline(always)]
    pub(super) fn reply(&self, outcome: Outcome, hint: f64, ctx: &mut Ctx<'_>) {
        if outcome != Outcome::TakenBack || !self.abandoned {
            ctx.send(self.from, self.address().reply_with_hint(outcome, self.reply_bytes, hint));
        }
    }

    #[inline]
    pub(super) fn address(&self) -> ReturnAddress {
        ReturnAddress {
            attempt: self.attempt,
            edge: self.edge,
            port: self.port,
            request: self.baggage.request,
        }
    }

    #[inline(always)]
    fn new(origin: &NewJob, number: u32, epoch: u32, calls: Vec<(u16, Token)>) -> Job {
        // The server span is a child of the caller's span and needs a separate id. The low two bits of the id tell them
        // apart (see `spans.rs`).
        let span = origin.baggage.span | if origin.baggage.traced { 2 } else { 0 };
        Job {
            live: true,
            epoch,
            number,
            from: origin.from,
            attempt: origin.attempt,
            edge: origin.edge,
            port: origin.port,
            reply_bytes: origin.reply_bytes,
            baggage: Baggage { span, ..origin.baggage },
            parent: origin.baggage.span,
            deadline: origin.deadline,
            arrived: origin.arrived,
            began: origin.arrived,
            ended: Time::NEVER,
            next_step: origin.entry,
            has_worker: false,
            on_cpu: false,
            probe: origin.probe,
            abandoned: false,
            tie: origin.tie,
            begun: false,
            has_stack: false,
            degraded: false,
            calls,
            open: 0,
            succeeded: 0,
            need: 0,
            computing: None,
            missed: origin.arrived,
            leads: None,
            waits: None,
        }
    }
}

/// An instance's jobs. Each is in a reusable slot of a slab, or packed in the backlog until its turn comes.
#[derive(Clone, Debug, Default)]
pub(crate) struct Jobs {
    list: Vec<Job>,
    /// Free slots, in the order in which their jobs ended.
    free: VecDeque<u32>,
    backlog: Backlog,
    /// Numbers of ended jobs, for reuse.
    free_numbers: Vec<u32>,
    live_count: u32,
    /// Number of live jobs that are branches of other jobs.
    pub(super) branch_count: u32,
    /// Number of live jobs that are neither calls nor messages, with the branches.
    internal_count: u32,
}

impl Jobs {
    pub(in crate::services) fn heap_bytes(&self) -> usize {
        self.live_count as usize * size_of::<Job>()
    }

    /// Adds a job and returns its slot.
    #[inline]
    pub(crate) fn insert(&mut self, origin: &NewJob) -> u32 {
        let (number, slot) = (self.take_number(), self.free.pop_back());
        self.place(origin, number, slot)
    }

    /// Adds a job that is not a call, and returns its slot.
    pub(crate) fn insert_internal(&mut self, origin: &NewJob) -> u32 {
        self.internal_count += u32::from(origin.probe.is_some_and(|source| !source.is_request()));
        self.insert(origin)
    }

    /// Adds an untied call to the backlog. It has no slot until `unpack` reaches it.
    pub(crate) fn pack(&mut self, origin: &NewJob) {
        let number = self.take_number();
        self.backlog.push(number, origin);
    }

    /// Moves the oldest job of the backlog to a slot, and returns the slot.
    #[inline(never)]
    pub(crate) fn unpack(&mut self, now: Time) -> Option<u32> {
        let (number, origin) = self.backlog.pop()?;
        // A job that ended in this instant may have attempts that are yet to be sent, and they need its baggage.
        let slot = self.free.pop_front_if(|slot| self.list[*slot as usize].ended < now);
        Some(self.place(&origin, number, slot))
    }

    #[inline]
    fn take_number(&mut self) -> u32 {
        self.live_count += 1;
        self.free_numbers.pop().unwrap_or(self.live_count - 1)
    }

    /// Creates a job in a free slot, or in a new one.
    fn place(&mut self, origin: &NewJob, number: u32, slot: Option<u32>) -> u32 {
        let Some(slot) = slot else {
            self.list.push(Job::new(origin, number, 0, Vec::new()));
            return (self.list.len() - 1) as u32;
        };
        let job = &mut self.list[slot as usize];
        let new = Job::new(origin, number, job.epoch, std::mem::take(&mut job.calls));
        // The old job owns nothing. Without its drop code, the new one is built in place.
        std::mem::forget(std::mem::replace(job, new));
        slot
    }

    /// Removes a job. Its fields stay readable until the slot is reused.
    #[inline(always)]
    pub(crate) fn remove(&mut self, slot: u32, now: Time) -> &Job {
        let job = &mut self.list[slot as usize];
        (job.live, job.ended) = (false, now);
        job.epoch = job.epoch.wrapping_add(1);
        job.calls.clear();
        self.free.push_back(slot);
        self.free_numbers.push(job.number);
        if let Some(source) = job.probe {
            self.internal_count -= u32::from(!source.is_request());
        }
        self.live_count -= 1;
        job
    }

    #[inline]
    pub(crate) fn get(&self, slot: u32) -> &Job {
        &self.list[slot as usize]
    }

    #[inline]
    pub(crate) fn get_mut(&mut self, slot: u32) -> &mut Job {
        &mut self.list[slot as usize]
    }

    /// Returns whether the job is live and still in generation `epoch`.
    #[inline]
    pub(crate) fn is_current(&self, slot: u32, epoch: u32) -> bool {
        self.list.get(slot as usize).is_some_and(|job| job.live && job.epoch == epoch)
    }

    /// Returns the slots of the live jobs in the order of the jobs' numbers. Packed jobs have no slot.
    pub(crate) fn live(&self) -> Vec<u32> {
        let mut slots: Vec<u32> = (0..self.list.len() as u32).filter(|slot| self.get(*slot).live).collect();
        slots.sort_by_key(|slot| self.get(*slot).number);
        slots
    }

    /// Iterates over the live jobs that have a slot.
    pub(super) fn unpacked(&self) -> impl Iterator<Item = &Job> {
        self.list.iter().filter(|job| job.live)
    }

    /// Returns `describe` of every live job, packed or not, in the order of the jobs' numbers.
    pub(crate) fn filter_map<T>(&self, describe: impl Fn(&Job) -> Option<T>) -> impl Iterator<Item = T> {
        let numbered = |job: &Job| Some((job.number, describe(job)?));
        let mut all: Vec<(u32, T)> = self.unpacked().filter_map(numbered).collect();
        let mut backlog = self.backlog.clone();
        while let Some((number, origin)) = backlog.pop() {
            all.extend(numbered(&Job::new(&origin, number, 0, Vec::new())));
        }
        all.sort_by_key(|(number, _)| *number);
        all.into_iter().map(|(_, description)| description)
    }

    /// Asserts that each job is in a slot or in the backlog, and returns the number of the latter.
    pub(super) fn assert_conserved(&self) -> u32 {
        let unpacked = self.unpacked().count();
        assert_eq!(unpacked + self.free.len(), self.list.len(), "slots of jobs");
        assert_eq!(unpacked as u32 + self.backlog.len(), self.live_count, "jobs of an instance");
        let internal = self.unpacked().filter(|job| job.probe.is_some_and(|source| !source.is_request()));
        assert_eq!(internal.count() as u32, self.internal_count, "internal jobs");
        self.backlog.len()
    }

    pub(crate) fn packed_count(&self) -> u32 {
        self.backlog.len()
    }

    /// Returns the number of live calls and messages.
    pub(super) fn request_count(&self) -> u32 {
        self.live_count - self.internal_count
    }

    /// Returns the number of live jobs, without their branches.
    pub(crate) fn live_count(&self) -> u32 {
        self.live_count - self.branch_count
    }
}
