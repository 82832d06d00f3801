//! Jobs (the requests, probes and background tasks inside an instance), stored in a slab.

use sim_core::{Peer, Time};

use crate::services::message::{Baggage, HEADER_BYTES, Tie};
use crate::services::platform::pod::kubelet::ProbeKind;
use crate::services::policy::Token;

/// Source of a job that is not a call. Probes carry their sequence number.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum JobSource {
    /// A health check from a caller's balancer.
    Caller(u32),
    Kubelet(ProbeKind, u32),
    /// Background work that the instance started itself.
    Background(BackgroundWork),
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
    pub(crate) from: Peer,
    pub(crate) attempt: u64,
    pub(crate) edge: u16,
    pub(crate) reply_bytes: u32,
    pub(crate) baggage: Baggage,
    /// ID of the caller's trace span.
    pub(crate) parent: u64,
    pub(crate) deadline: Time,
    pub(crate) arrived: Time,
    pub(crate) began: Time,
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
#[derive(Clone, Copy, Debug)]
pub(crate) struct NewJob {
    pub(crate) from: Peer,
    /// Arrival time. A paused process handles the request later than this.
    pub(crate) arrived: Time,
    pub(crate) attempt: u64,
    pub(crate) edge: u16,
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
            reply_bytes: HEADER_BYTES,
            baggage: Baggage::default(),
            deadline: Time::NEVER,
            probe: Some(source),
            tie: Tie::No,
            entry: 0,
        }
    }
}

/// An instance's jobs, stored in reusable slots (a slab).
#[derive(Clone, Debug, Default)]
pub(crate) struct Jobs {
    list: Vec<Job>,
    free: Vec<u32>,
}

impl Jobs {
    pub(crate) fn insert(&mut self, origin: &NewJob) -> u32 {
        let slot = self.free.pop();
        let (epoch, calls) = slot.map_or((0, Vec::new()), |slot| {
            let old = &mut self.list[slot as usize];
            (old.epoch, std::mem::take(&mut old.calls))
        });
        let job = Job {
            live: true,
            epoch,
            from: origin.from,
            attempt: origin.attempt,
            edge: origin.edge,
            reply_bytes: origin.reply_bytes,
            baggage: origin.baggage,
            parent: origin.baggage.span,
            deadline: origin.deadline,
            arrived: origin.arrived,
            began: origin.arrived,
            next_step: origin.entry,
            has_worker: false,
            on_cpu: false,
            probe: origin.probe,
            abandoned: false,
            tie: origin.tie,
            begun: false,
            degraded: false,
            calls,
            open: 0,
            succeeded: 0,
            need: 0,
            computing: None,
            missed: origin.arrived,
            leads: None,
            waits: None,
        };
        match slot {
            Some(slot) => {
                self.list[slot as usize] = job;
                slot
            }
            None => {
                self.list.push(job);
                (self.list.len() - 1) as u32
            }
        }
    }

    /// Removes a job. Its fields stay readable until the slot is reused.
    pub(crate) fn remove(&mut self, slot: u32) -> &Job {
        let job = &mut self.list[slot as usize];
        job.live = false;
        job.epoch = job.epoch.wrapping_add(1);
        job.calls.clear();
        self.free.push(slot);
        job
    }

    pub(crate) fn get(&self, slot: u32) -> &Job {
        &self.list[slot as usize]
    }

    pub(crate) fn get_mut(&mut self, slot: u32) -> &mut Job {
        &mut self.list[slot as usize]
    }

    /// Returns whether the job is live and still in generation `epoch`.
    pub(crate) fn is_current(&self, slot: u32, epoch: u32) -> bool {
        self.list.get(slot as usize).is_some_and(|job| job.live && job.epoch == epoch)
    }

    pub(crate) fn live(&self) -> Vec<u32> {
        (0..self.list.len() as u32).filter(|slot| self.list[*slot as usize].live).collect()
    }

    pub(crate) fn live_count(&self) -> u32 {
        (self.list.len() - self.free.len()) as u32
    }
}
