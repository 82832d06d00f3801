//! The platform's record of a service's instances: where each should run, its version, and whether it is ready.
//!
//! This state lives outside all nodes, like the Kubernetes API server, so no crash loses it. Service discovery reads
//! it after the service's `endpoint_delay`.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use sim_core::{Peer, SimDuration, Time};

use super::propagation::Propagation;
use super::rollout::{Progress, Revision};
use super::silence::NodeMonitor;
use crate::services::messages::{Ctx, Message};
use crate::services::plan::cost::usage::{InstanceHours, PriceSchedule};

/// Desired and observed state of a service's machines.
#[derive(Debug)]
pub struct Endpoints {
    /// The service's controller node, if it has one.
    pub controller: Option<Peer>,
    /// Number of instances at the start of the run.
    initial: u32,
    tariff: PriceSchedule,
    state: Arc<Mutex<State>>,
    monitor: Mutex<NodeMonitor>,
}

/// A machine, which runs at most one instance.
#[derive(Clone, Copy, Debug, Default)]
pub struct Machine {
    /// Desired state: whether an instance should run here.
    pub runs: bool,
    /// Observed state: whether a process is running here or is about to restart.
    pub is_taken: bool,
    /// The instance's version.
    pub revision: Revision,
    /// Time at which the instance was scheduled here.
    pub since: Time,
    /// Time at which the instance became ready; `None` if it is not ready.
    pub ready: Option<Time>,
    /// Whether the machine has booted before. If so, another boot is a restart after a crash.
    booted: bool,
    /// Logical time at which the machine last gained or lost an instance.
    last_used: u64,
    /// Whether the instance has been scheduled here, but no process of it has started.
    pub(crate) is_pending: bool,
    /// Number of processes started on this machine. Load reports carry it.
    pub(crate) process: u32,
    /// Whether the instance has ever been ready.
    pub(crate) was_ready: bool,
    /// Readiness according to the kubelet, which `is_unreachable` overrides.
    is_reported_ready: bool,
    /// Whether the node monitor has noticed that the machine is silent.
    pub(crate) is_unreachable: bool,
}

impl Machine {
    /// Derives `ready` from the kubelet's and the node monitor's findings. Returns whether it changed.
    fn update_readiness(&mut self, now: Option<Time>) -> bool {
        let ready = now.filter(|_| self.is_reported_ready && !self.is_unreachable);
        let is_changed = self.ready.is_some() != ready.is_some();
        if is_changed {
            (self.ready, self.was_ready) = (ready, self.was_ready || ready.is_some());
        }
        is_changed
    }
}

#[derive(Debug)]
struct State {
    /// Desired number of instances.
    instances: u32,
    machines: Vec<Machine>,
    /// Incremented whenever the set of ready instances may have changed.
    version: u64,
    uses: u64,
    progress: Progress,
    /// Whether the controller has been sent a notice since it last reconciled. The notice may have been lost.
    has_news: bool,
    paid: InstanceHours,
    propagation: Propagation,
    /// The `version` that `propagation` has.
    published: u64,
}

impl State {
    /// Returns the instances that are to receive calls.
    fn serving(&self) -> Vec<u32> {
        let serves = |machine: &Machine| {
            machine.runs && machine.ready.is_some() && self.progress.serves(machine.revision)
        };
        (0..).zip(&self.machines).filter(|(_, machine)| serves(machine)).map(|(index, _)| index).collect()
    }

    fn publish(&mut self, now: Time) {
        if std::mem::replace(&mut self.published, self.version) != self.version {
            self.propagation.publish(self.serving(), now);
        }
    }
}

impl Clone for Endpoints {
    /// Returns the initial state, because a clone is used for a new run.
    fn clone(&self) -> Endpoints {
        let (machines, tariff) = (self.state().machines.len() as u32, self.tariff.clone());
        Endpoints { controller: self.controller, ..Endpoints::new(self.initial, machines, tariff) }
    }
}

impl Endpoints {
    /// Creates `machines` machines, of which the first `instances` run a ready instance.
    #[must_use]
    pub fn new(instances: u32, machines: u32, tariff: PriceSchedule) -> Endpoints {
        let runs = Machine {
            runs: true,
            is_taken: true,
            ready: Some(Time::ZERO),
            was_ready: true,
            is_reported_ready: true,
            ..Machine::default()
        };
        let machine = |i: u32| if i < instances { runs } else { Machine::default() };
        let paid = InstanceHours::new(tariff.clone(), instances);
        let (machines, progress) = ((0..machines).map(machine).collect::<Vec<_>>(), Progress::default());
        let state = State {
            instances,
            machines,
            version: 1,
            uses: 0,
            progress,
            has_news: false,
            paid,
            propagation: Propagation::new((0..instances).collect()),
            published: 1,
        };
        let state = Arc::new(Mutex::new(state));
        Endpoints { controller: None, initial: instances, tariff, state, monitor: Mutex::default() }
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Returns the desired number of instances.
    #[must_use]
    pub fn instances(&self) -> u32 {
        self.state().instances
    }

    /// Returns the number of ready instances.
    pub(crate) fn ready(&self) -> u32 {
        self.state().machines.iter().filter(|machine| machine.runs && machine.ready.is_some()).count() as u32
    }

    /// Notifies the callers and the controller, if there is one, that the state of a pod has changed.
    pub(crate) fn notify_controller(&self, ctx: &mut Ctx<'_>) {
        self.publish(ctx.now());
        if let Some(controller) = self.controller {
            self.state().has_news = true;
            ctx.send(controller, Message::Status);
        }
    }

    /// Returns whether the controller has yet to react to a notice.
    pub(crate) fn has_news(&self) -> bool {
        self.state().has_news
    }

    pub(in crate::services) fn monitor(&self) -> MutexGuard<'_, NodeMonitor> {
        self.monitor.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Records that a process has started on a machine, and returns its number.
    pub(crate) fn record_process(&self, instance: u32) -> u32 {
        let machine = &mut self.state().machines[instance as usize];
        (machine.is_pending, machine.process) = (false, machine.process + 1);
        machine.process
    }

    /// Records whether a machine is unreachable. Its instance is then unready, and it gets no new one.
    pub(in crate::services) fn set_unreachable(&self, instance: u32, is_unreachable: bool, now: Time) {
        let mut state = self.state();
        let machine = &mut state.machines[instance as usize];
        machine.is_unreachable = is_unreachable;
        let is_changed = machine.update_readiness(Some(now));
        state.version += u64::from(is_changed);
    }

    /// Records that a machine booted. Returns true on its first boot.
    pub fn record_boot(&self, instance: u32) -> bool {
        !std::mem::replace(&mut self.state().machines[instance as usize].booted, true)
    }

    /// Returns the state of one machine.
    #[must_use]
    pub fn machine(&self, instance: u32) -> Machine {
        self.state().machines[instance as usize]
    }

    /// Returns the state of all machines.
    #[must_use]
    pub fn machines(&self) -> Vec<Machine> {
        self.state().machines.clone()
    }

    /// Marks an instance as ready since the given time, or as not ready. An instance that is already ready retains its
    /// earlier time.
    pub fn set_ready(&self, instance: u32, ready: Option<Time>) {
        let mut state = self.state();
        let machine = &mut state.machines[instance as usize];
        machine.is_reported_ready = ready.is_some();
        let is_changed = machine.update_readiness(ready);
        state.version += u64::from(is_changed);
    }

    /// Records whether a process occupies a machine, and updates billing.
    pub fn set_taken(&self, instance: u32, is_taken: bool, now: Time) {
        let mut state = self.state();
        state.machines[instance as usize].is_taken = is_taken;
        let count = state.machines.iter().filter(|machine| machine.is_taken).count() as u32;
        state.paid.set_count(count, now);
    }

    /// Returns the total billed instance time up to `at`.
    #[must_use]
    pub fn paid(&self, at: Time) -> SimDuration {
        self.state().paid.until(at)
    }

    /// Returns the ready instances if they may have changed since version `known`, and updates `known`.
    pub fn discover(&self, known: &mut u64) -> Option<Vec<u32>> {
        let state = self.state();
        (std::mem::replace(known, state.version) != state.version).then(|| state.serving())
    }

    /// Sends the changes of the ready instances on their way to the callers. Each change must end with this call.
    pub(crate) fn publish(&self, now: Time) {
        self.state().publish(now);
    }

    /// Like `discover`, for a caller that learns of each change after `delay`.
    pub(crate) fn discover_after(&self, known: &mut u64, delay: SimDuration, now: Time) -> Option<Vec<u32>> {
        let mut state = self.state();
        state.publish(now);
        state.propagation.look_up(known, delay, now)
    }
}

/// Operations for the controller.
impl Endpoints {
    /// Records that the controller has seen the current state.
    pub(crate) fn clear_news(&self) {
        self.state().has_news = false;
    }

    /// Sets the desired number of instances.
    pub(crate) fn set_instances(&self, instances: u32) {
        self.state().instances = instances;
    }

    /// Returns the rollout's progress.
    #[must_use]
    pub fn progress(&self) -> Progress {
        self.state().progress.clone()
    }

    /// Stores the rollout's progress, which may change the result of service discovery.
    pub fn set_progress(&self, progress: Progress) {
        let mut state = self.state();
        (state.progress, state.version) = (progress, state.version + 1);
    }

    /// Schedules up to `count` instances of `revision` on free machines, starting with the machine that has been free
    /// for longest.
    pub fn start(&self, count: u32, revision: Revision, now: Time) {
        let mut state = self.state();
        for _ in 0..count {
            let free = state
                .machines
                .iter()
                .enumerate()
                .filter(|(_, own)| !own.runs && !own.is_taken && !own.is_unreachable);
            let Some((index, _)) = free.min_by_key(|(index, own)| (own.last_used, *index)) else { return };
            state.uses += 1;
            let used = state.uses;
            let machine = &mut state.machines[index];
            (machine.runs, machine.since, machine.revision, machine.last_used) = (true, now, revision, used);
            (machine.is_pending, machine.was_ready) = (true, false);
        }
    }

    /// Schedules an instance to stop, and removes it from the ready instances.
    pub fn stop(&self, instance: u32) {
        let mut state = self.state();
        (state.version, state.uses) = (state.version + 1, state.uses + 1);
        let used = state.uses;
        let machine = &mut state.machines[instance as usize];
        (machine.runs, machine.last_used) = (false, used);
    }

    /// Stops an instance. Its ReplicaSet replaces it by the same version, even during a rollout.
    pub(crate) fn evict(&self, instance: u32, now: Time) {
        self.stop(instance);
        self.start(1, self.machine(instance).revision, now);
    }

    /// Counts a request as good or bad, for the decision whether to roll back the current rollout.
    pub fn count(&self, instance: u32, is_good: bool) {
        let mut state = self.state();
        let revision = state.machines[instance as usize].revision;
        state.progress.count(revision, is_good);
    }
}

#[cfg(test)]
mod tests {
    use sim_core::{SimDuration, Time};

    use super::Endpoints;
    use crate::services::plan::cost::usage::PriceSchedule;
    use crate::services::plan::platform::rollout::Revision;

    const SECOND: Time = Time(1_000_000_000);

    #[test]
    fn callers_learn_of_changes_only() {
        let (endpoints, mut known) = (Endpoints::new(3, 3, PriceSchedule::default()), 0);
        assert_eq!(endpoints.discover(&mut known), Some(vec![0, 1, 2]));
        endpoints.set_ready(1, Some(SECOND));
        assert_eq!(endpoints.discover(&mut known), None);
        endpoints.set_ready(1, None);
        assert_eq!(endpoints.discover(&mut known), Some(vec![0, 2]));
        assert!(endpoints.record_boot(0) && !endpoints.record_boot(0));
        assert!(endpoints.clone().record_boot(0), "another run");
    }

    #[test]
    fn new_instances_take_the_machines_that_were_free_for_longest() {
        let endpoints = Endpoints::new(2, 4, PriceSchedule::default());
        let running =
            || endpoints.machines().iter().map(|machine| u8::from(machine.runs)).collect::<Vec<u8>>();
        let new = Revision { number: 1, is_changed: true };
        endpoints.start(1, new, SECOND);
        assert_eq!((running(), endpoints.machine(2).revision), (vec![1, 1, 1, 0], new));
        endpoints.stop(0);
        assert_eq!(running(), [0, 1, 1, 0]);
        // The process on the first machine has not ended, so only one of the two new instances finds a free machine.
        endpoints.start(2, new, SECOND);
        assert_eq!(running(), [0, 1, 1, 1]);
        endpoints.set_taken(0, false, SECOND);
        endpoints.start(1, new, SECOND);
        assert_eq!(running(), [1; 4]);
        assert_eq!(endpoints.paid(Time(3 * SECOND.0)), SimDuration::secs(4), "two for 1 s, then one for 2 s");
    }
}
