//! The instances of a service as the platform stores them: where one shall run, in which version, and which are ready.
//!
//! The platform stores this apart from all nodes, as Kubernetes does in its API server, so no crash loses it. It is also what
//! service discovery answers. Time that discovery takes is the callers' (`ttl`).

use std::sync::{Mutex, MutexGuard, PoisonError};

use sim_core::lists::CollectVec as _;
use sim_core::peer::Peer;
use sim_core::time::{Span, Time};

use crate::service::paid::{Paid, Tariff};
use crate::service::rollout::progress::{Progress, Revision};

/// The machines that a service has, and what runs there.
#[derive(Debug)]
pub struct Endpoints {
    /// The node that starts and stops instances, if there is one.
    pub controller: Option<Peer>,
    instances: u32,
    tariff: Tariff,
    state: Mutex<State>,
}

/// A machine, which runs one instance or none.
#[derive(Clone, Copy, Debug, Default)]
pub struct Machine {
    /// Whether an instance shall run there.
    pub runs: bool,
    /// Whether a process is there, or will start again there.
    pub is_taken: bool,
    /// The instance's version.
    pub revision: Revision,
    /// When the instance was ordered to run there.
    pub since: Time,
    /// Since when the instance is ready.
    pub ready: Option<Time>,
    /// Whether the machine has booted before: what boots again has crashed.
    booted: bool,
    /// When it last got or lost an instance, as a number that grows.
    used: u64,
}

#[derive(Debug)]
struct State {
    machines: Vec<Machine>,
    /// Changes whenever other instances are ready.
    version: u64,
    uses: u64,
    progress: Progress,
    paid: Paid,
}

impl Clone for Endpoints {
    /// Another run begins as this one did.
    fn clone(&self) -> Endpoints {
        let (machines, tariff) = (self.state().machines.len() as u32, self.tariff.clone());
        Endpoints { controller: self.controller, ..Endpoints::new(self.instances, machines, tariff) }
    }
}

impl Endpoints {
    /// This many instances, all of them ready, on the first of this many machines.
    #[must_use]
    pub fn new(instances: u32, machines: u32, tariff: Tariff) -> Endpoints {
        let runs = Machine { runs: true, is_taken: true, ready: Some(Time::ZERO), ..Machine::default() };
        let machine = |i: u32| if i < instances { runs } else { Machine::default() };
        let paid = Paid::new(tariff.clone(), instances);
        let (machines, progress) = ((0..machines).map(machine).collect_vec(), Progress::default());
        let state = Mutex::new(State { machines, version: 1, uses: 0, progress, paid });
        Endpoints { controller: None, instances, tariff, state }
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// How many instances the service shall have.
    #[must_use]
    pub fn instances(&self) -> u32 {
        self.instances
    }

    /// A machine boots; whether for the first time.
    pub fn boots(&self, instance: u32) -> bool {
        !std::mem::replace(&mut self.state().machines[instance as usize].booted, true)
    }

    /// What is stored of a machine.
    #[must_use]
    pub fn machine(&self, instance: u32) -> Machine {
        self.state().machines[instance as usize]
    }

    /// What is stored of all machines.
    #[must_use]
    pub fn machines(&self) -> Vec<Machine> {
        self.state().machines.clone()
    }

    /// An instance is ready at this time, or is not. One that has been ready stays so since then.
    pub fn set_ready(&self, instance: u32, ready: Option<Time>) {
        let mut state = self.state();
        let machine = &mut state.machines[instance as usize];
        if machine.ready.is_some() != ready.is_some() {
            machine.ready = ready;
            state.version += 1;
        }
    }

    /// A process is on a machine from now on, or has left it for good.
    pub fn set_taken(&self, instance: u32, is_taken: bool, now: Time) {
        let mut state = self.state();
        state.machines[instance as usize].is_taken = is_taken;
        let count = state.machines.iter().filter(|machine| machine.is_taken).count() as u32;
        state.paid.settle(count, now);
    }

    /// The time that instances cost until `at`, added up.
    #[must_use]
    pub fn paid(&self, at: Time) -> Span {
        self.state().paid.until(at)
    }

    /// The ready instances, if a caller that knows the version `known` would learn something.
    pub fn discover(&self, known: &mut u64) -> Option<Vec<u32>> {
        let state = self.state();
        if std::mem::replace(known, state.version) == state.version {
            return None;
        }
        let serves = |machine: &Machine| {
            machine.runs && machine.ready.is_some() && state.progress.serves(machine.revision)
        };
        let ready = state.machines.iter().enumerate().filter(|(_, machine)| serves(machine));
        Some(ready.map(|(place, _)| place as u32).collect_vec())
    }
}

/// What a controller decides.
impl Endpoints {
    /// How far the rollout is.
    #[must_use]
    pub fn progress(&self) -> Progress {
        self.state().progress.clone()
    }

    /// The rollout has got on. Service discovery may answer something else.
    pub fn set_progress(&self, progress: Progress) {
        let mut state = self.state();
        (state.progress, state.version) = (progress, state.version + 1);
    }

    /// An instance of this version shall run on each of this many machines, as far as some are free. Those that have been free for
    /// longest come first.
    pub fn start(&self, count: u32, revision: Revision, now: Time) {
        let mut state = self.state();
        for _ in 0..count {
            let free = state.machines.iter().enumerate().filter(|(_, own)| !own.runs && !own.is_taken);
            let Some((place, _)) = free.min_by_key(|(place, own)| (own.used, *place)) else { return };
            state.uses += 1;
            let used = state.uses;
            let machine = &mut state.machines[place];
            (machine.runs, machine.since, machine.revision, machine.used) = (true, now, revision, used);
        }
    }

    /// An instance shall stop. Service discovery forgets it at once.
    pub fn stop(&self, instance: u32) {
        let mut state = self.state();
        (state.version, state.uses) = (state.version + 1, state.uses + 1);
        let used = state.uses;
        let machine = &mut state.machines[instance as usize];
        (machine.runs, machine.used) = (false, used);
    }

    /// A request to an instance has ended, well or not.
    pub fn count(&self, instance: u32, is_good: bool) {
        let mut state = self.state();
        let revision = state.machines[instance as usize].revision;
        state.progress.count(revision, is_good);
    }
}

#[cfg(test)]
mod tests {
    use super::Endpoints;
    use crate::service::paid::Tariff;
    use crate::service::rollout::progress::Revision;
    use sim_core::time::{Span, Time};

    const SECOND: Time = Time(1_000_000_000);

    #[test]
    fn callers_learn_of_changes_only() {
        let (endpoints, mut known) = (Endpoints::new(3, 3, Tariff::default()), 0);
        assert_eq!(endpoints.discover(&mut known), Some(vec![0, 1, 2]));
        endpoints.set_ready(1, Some(SECOND));
        assert_eq!(endpoints.discover(&mut known), None);
        endpoints.set_ready(1, None);
        assert_eq!(endpoints.discover(&mut known), Some(vec![0, 2]));
        assert!(endpoints.boots(0) && !endpoints.boots(0));
        assert!(endpoints.clone().boots(0), "another run");
    }

    #[test]
    fn new_instances_take_the_machines_that_were_free_for_longest() {
        let endpoints = Endpoints::new(2, 4, Tariff::default());
        let running = || endpoints.machines().iter().map(|own| u8::from(own.runs)).collect::<Vec<u8>>();
        let new = Revision { number: 1, is_changed: true };
        endpoints.start(1, new, SECOND);
        assert_eq!((running(), endpoints.machine(2).revision), (vec![1, 1, 1, 0], new));
        endpoints.stop(0);
        assert_eq!(running(), [0, 1, 1, 0]);
        // The process on the first machine has not ended.
        endpoints.start(2, new, SECOND);
        assert_eq!(running(), [0, 1, 1, 1]);
        endpoints.set_taken(0, false, SECOND);
        endpoints.start(1, new, SECOND);
        assert_eq!(running(), [1; 4]);
        assert_eq!(endpoints.paid(Time(3 * SECOND.0)), Span::secs(4), "two for 1 s, then one for 2 s");
    }
}
