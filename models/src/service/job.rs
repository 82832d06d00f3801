//! Jobs (the requests, probes and background tasks inside an instance), stored in a slab.

use sim_core::lists::CollectVec as _;
use sim_core::peer::Peer;
use sim_core::time::Time;

use super::message::{Baggage, HEADER, Tie};
use super::pod::kubelet::Kind;
use crate::policy::Token;

/// Source of a job that is not a call. Probes carry their sequence number.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Tester {
    /// A health check from a caller's balancer.
    Caller(u32),
    /// A probe from the kubelet.
    Kubelet(Kind, u32),
    /// Background work that the instance started itself.
    Nobody(Errand),
}

/// Background work that an instance starts itself.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Errand {
    /// Recompute an entry of the cache with this index.
    Refresh(u16),
    /// Flush a dirty key of a write-back cache: the cache's index and the key's change number.
    Write(u16, u32),
}

/// A request, probe or background task being processed by an instance.
#[derive(Clone, Debug)]
pub(super) struct Job {
    pub(super) live: bool,
    /// Generation counter that invalidates stale timers. It changes when the job starts a new wait or the slot is
    /// reused.
    pub(super) epoch: u32,
    pub(super) from: Peer,
    pub(super) attempt: u64,
    pub(super) edge: u16,
    pub(super) reply_bytes: u32,
    pub(super) baggage: Baggage,
    /// ID of the caller's trace span.
    pub(super) parent: u64,
    pub(super) deadline: Time,
    pub(super) came: Time,
    pub(super) began: Time,
    /// Index of the next step to run.
    pub(super) at: u16,
    /// Whether the job occupies a worker.
    pub(super) worker: bool,
    /// Whether the job is in a step that uses the CPU.
    pub(super) computes: bool,
    /// Source of the job if it is a probe or background work; `None` for a call.
    pub(super) probe: Option<Tester>,
    /// Whether the caller has stopped waiting.
    pub(super) left: bool,
    /// Link to the job's other copy if it is a tied request.
    pub(super) tie: Tie,
    pub(super) begun: bool,
    /// Whether any downstream call returned a degraded response.
    pub(super) lesser: bool,
    pub(super) calls: Vec<(u16, Token)>,
    pub(super) open: u32,
    pub(super) succeeded: u32,
    pub(super) need: u32,
    /// Index of the cache whose entry this job is computing.
    pub(super) computing: Option<u16>,
    /// Time of the job's cache miss. `leads` names the cache if other jobs wait for this job's result.
    pub(super) missed: Time,
    pub(super) leads: Option<u16>,
    /// Index of the cache in which this job waits for another job's result.
    pub(super) waits: Option<u16>,
}

/// Parameters for creating a job.
#[derive(Clone, Copy, Debug)]
pub(super) struct Origin {
    pub(super) from: Peer,
    /// Arrival time. A paused process handles the request later than this.
    pub(super) came: Time,
    pub(super) attempt: u64,
    pub(super) edge: u16,
    pub(super) reply_bytes: u32,
    pub(super) baggage: Baggage,
    pub(super) deadline: Time,
    pub(super) probe: Option<Tester>,
    pub(super) tie: Tie,
    /// Index of the job's first step.
    pub(super) entry: u16,
}

impl Origin {
    /// Creates the parameters of a probe or background job.
    pub(super) fn uncalled(from: Peer, came: Time, tester: Tester) -> Origin {
        Origin {
            from,
            came,
            attempt: 0,
            edge: 0,
            reply_bytes: HEADER,
            baggage: Baggage::default(),
            deadline: Time::NEVER,
            probe: Some(tester),
            tie: Tie::No,
            entry: 0,
        }
    }
}

/// Slab of an instance's jobs.
#[derive(Clone, Debug, Default)]
pub(super) struct Jobs {
    list: Vec<Job>,
    free: Vec<u32>,
}

impl Jobs {
    pub(super) fn insert(&mut self, origin: &Origin) -> u32 {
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
            came: origin.came,
            began: origin.came,
            at: origin.entry,
            worker: false,
            computes: false,
            probe: origin.probe,
            left: false,
            tie: origin.tie,
            begun: false,
            lesser: false,
            calls,
            open: 0,
            succeeded: 0,
            need: 0,
            computing: None,
            missed: origin.came,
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
    pub(super) fn remove(&mut self, slot: u32) -> &Job {
        let job = &mut self.list[slot as usize];
        job.live = false;
        job.epoch = job.epoch.wrapping_add(1);
        job.calls.clear();
        self.free.push(slot);
        job
    }

    pub(super) fn get(&self, slot: u32) -> &Job {
        &self.list[slot as usize]
    }

    pub(super) fn get_mut(&mut self, slot: u32) -> &mut Job {
        &mut self.list[slot as usize]
    }

    /// Returns whether the job is live and still in generation `epoch`.
    pub(super) fn stands(&self, slot: u32, epoch: u32) -> bool {
        self.list.get(slot as usize).is_some_and(|job| job.live && job.epoch == epoch)
    }

    pub(super) fn live(&self) -> Vec<u32> {
        (0..self.list.len() as u32).filter(|slot| self.list[*slot as usize].live).collect_vec()
    }

    pub(super) fn inside(&self) -> u32 {
        (self.list.len() - self.free.len()) as u32
    }
}
