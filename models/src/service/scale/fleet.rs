//! The platform's record of an autoscaled service's instances: which should run, which are ready, and which have
//! capacity for a call.
//!
//! This state lives outside all nodes, like the Kubernetes API server, so no crash loses it. Service discovery reads
//! it.

use std::sync::{Mutex, MutexGuard, PoisonError};

use sim_core::lists::CollectVec as _;
use sim_core::peer::Peer;
use sim_core::sorted::SortedSet;
use sim_core::time::{Span, Time};

use super::config::Autoscale;
use crate::service::paid::{Paid, Tariff};

/// Lifecycle state of an instance.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Condition {
    /// Not running.
    Off,
    /// Running, but not yet ready.
    Starting,
    /// Accepting calls.
    Ready,
    /// Removed from service discovery, and finishing its work.
    Leaving,
}

/// Identifier of a call in transit: the caller, its edge index and the attempt ID.
pub type CallName = (Peer, u16, u64);

/// The platform's record of one instance.
#[derive(Clone, Debug)]
pub struct Member {
    /// Desired state: whether the instance should run.
    pub runs: bool,
    /// Observed lifecycle state.
    pub condition: Condition,
    /// Incarnation number, incremented each time the instance becomes ready. Used to ignore stale load reports.
    pub life: u32,
    /// Whether the instance has booted before, so that another boot means a crash.
    booted: bool,
    /// Number of calls being processed. `coming` lists the calls assigned but still in transit.
    inside: u32,
    coming: SortedSet<CallName>,
    /// Logical time at which the instance was last started or assigned a call.
    used: u64,
}

/// The platform's record of all instances of one autoscaled service.
#[derive(Debug)]
pub struct Fleet {
    /// The autoscaler node; `None` for on-demand scaling.
    pub scaler: Option<Peer>,
    config: Autoscale,
    workers: u32,
    first: u32,
    tariff: Tariff,
    state: Mutex<State>,
}

#[derive(Debug)]
struct State {
    members: Vec<Member>,
    /// Incremented whenever the set of ready instances may have changed.
    version: u64,
    uses: u64,
    paid: Paid,
}

impl State {
    /// Recounts the billed instances after a state change.
    fn settle(&mut self, config: &Autoscale, now: Time) {
        let costs = |own: &&Member| match config.is_on_demand() {
            true => own.inside > 0,
            false => own.condition != Condition::Off,
        };
        let count = self.members.iter().filter(costs).count() as u32;
        self.paid.settle(if config.is_on_demand() { count.max(config.min) } else { count }, now);
    }

    /// Returns the number of instances that are starting or ready.
    fn running(&self) -> u32 {
        let runs = |own: &&Member| matches!(own.condition, Condition::Starting | Condition::Ready);
        self.members.iter().filter(runs).count() as u32
    }
}

impl Clone for Fleet {
    /// Returns the initial state, because a clone is used for a new run.
    fn clone(&self) -> Fleet {
        let new = Fleet::new(&self.config, self.workers, self.first, self.tariff.clone());
        Fleet { scaler: self.scaler, ..new }
    }
}

impl Fleet {
    /// Creates a fleet with `first` ready instances, clamped to `min` and `max`. Each instance has `workers` workers.
    #[must_use]
    pub fn new(config: &Autoscale, workers: u32, first: u32, tariff: Tariff) -> Fleet {
        let member = |i: u32| Member {
            runs: i < first.clamp(config.min, config.max),
            condition: if i < first.clamp(config.min, config.max) {
                Condition::Ready
            } else {
                Condition::Off
            },
            life: 0,
            booted: false,
            inside: 0,
            coming: SortedSet::new(),
            used: 0,
        };
        let members = (0..config.max).map(member).collect_vec();
        let mut state = State { members, version: 1, uses: 0, paid: Paid::new(tariff.clone(), 0) };
        state.settle(config, Time::ZERO);
        let state = Mutex::new(state);
        Fleet { scaler: None, config: config.clone(), workers, first, tariff, state }
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Returns the total billed instance time up to `at`.
    #[must_use]
    pub fn paid(&self, at: Time) -> Span {
        self.state().paid.until(at)
    }

    /// Returns whether incoming calls start instances.
    #[must_use]
    pub fn is_on_demand(&self) -> bool {
        self.config.is_on_demand()
    }

    /// Returns a copy of every instance's record.
    #[must_use]
    pub fn members(&self) -> Vec<Member> {
        self.state().members.clone()
    }

    /// Returns the number of ready instances.
    #[must_use]
    pub fn ready(&self) -> u32 {
        self.state().members.iter().filter(|own| own.condition == Condition::Ready).count() as u32
    }

    /// Returns the desired number of instances.
    #[must_use]
    pub fn wanted(&self) -> u32 {
        self.state().members.iter().filter(|own| own.runs).count() as u32
    }

    /// Returns whether an instance should run. With on-demand scaling, this is true only while fewer than `min`
    /// instances are running.
    #[must_use]
    pub fn runs(&self, instance: u32) -> bool {
        let state = self.state();
        if self.is_on_demand() {
            return state.running() < self.config.min;
        }
        state.members[instance as usize].runs
    }

    /// Returns the ready instances if they may have changed since version `known`, and updates `known`.
    pub fn discover(&self, known: &mut u64) -> Option<Vec<u32>> {
        let state = self.state();
        if std::mem::replace(known, state.version) == state.version {
            return None;
        }
        let ready = state.members.iter().enumerate().filter(|(_, own)| own.condition == Condition::Ready);
        Some(ready.map(|(place, _)| place as u32).collect_vec())
    }

    /// Records a boot and returns whether the instance is ready immediately. Any boot after the first follows a crash
    /// and leaves the instance off.
    pub fn boots(&self, instance: u32, now: Time) -> bool {
        let mut state = self.state();
        let member = &mut state.members[instance as usize];
        if !std::mem::replace(&mut member.booted, true) {
            return member.condition == Condition::Ready;
        }
        (member.condition, member.inside) = (Condition::Off, 0);
        state.version += 1;
        state.settle(&self.config, now);
        false
    }

    /// Sets an instance's lifecycle state and returns its incarnation number.
    pub fn is_now(&self, instance: u32, condition: Condition, now: Time) -> u32 {
        let mut state = self.state();
        state.version += 1;
        let member = &mut state.members[instance as usize];
        if condition == Condition::Ready {
            member.life += 1;
        }
        member.condition = condition;
        let life = member.life;
        state.settle(&self.config, now);
        life
    }

    /// Sets the desired number of instances. Scaling down stops unready instances first, then the newest, as in
    /// Kubernetes.
    pub fn scale(&self, wanted: u32) {
        let mut state = self.state();
        let now = state.members.iter().filter(|own| own.runs).count() as u32;
        for _ in now..wanted {
            // Reuse an instance that is still shutting down only if no stopped instance is left.
            let rank = |own: &(usize, &Member)| (own.1.condition != Condition::Off, own.0);
            let idle = state.members.iter().enumerate().filter(|(_, own)| !own.runs).min_by_key(rank);
            let Some((place, _)) = idle else { return };
            state.uses += 1;
            let used = state.uses;
            let member = &mut state.members[place];
            (member.runs, member.used) = (true, used);
        }
        for _ in wanted..now {
            let rank = |own: &(usize, &Member)| (own.1.condition != Condition::Ready, own.1.used, own.0);
            let last = state.members.iter().enumerate().filter(|(_, own)| own.runs).max_by_key(rank);
            let Some((place, _)) = last else { return };
            state.members[place].runs = false;
        }
    }
}

/// Operations for on-demand scaling.
impl Fleet {
    /// Assigns an instance to a call, keeping as few in use as possible. Prefers the most recently used ready instance
    /// with a free worker, then a starting instance, then a stopped instance.
    pub fn claim(&self, call: CallName) -> Option<u32> {
        let mut state = self.state();
        let room = |own: &Member| own.inside + (own.coming.len() as u32) < self.workers;
        let rank = |own: &Member| match own.condition {
            Condition::Ready if room(own) => Some((2, own.used)),
            Condition::Starting if room(own) => Some((1, own.used)),
            // Prefer the least recently used stopped instance, because the last to stop may have crashed.
            Condition::Off => Some((0, u64::MAX - own.used)),
            _ => None,
        };
        let ranks = state.members.iter().enumerate().filter_map(|(place, own)| Some((rank(own)?, place)));
        let (_, place) = ranks.max_by_key(|(rank, place)| (*rank, usize::MAX - place))?;
        state.uses += 1;
        let used = state.uses;
        let member = &mut state.members[place];
        member.used = used;
        member.coming.insert(call);
        if member.condition == Condition::Off {
            member.condition = Condition::Starting;
        }
        Some(place as u32)
    }

    /// Records that a call reached its instance, and updates the instance's state.
    pub fn came(&self, instance: u32, call: CallName, condition: Condition) {
        let member = &mut self.state().members[instance as usize];
        member.coming.remove(&call);
        member.condition = condition;
    }

    /// Records that a caller has finished a call. If the call failed without reaching its instance, marks the instance
    /// as off.
    pub fn done(&self, instance: u32, call: CallName, is_failure: bool) {
        let member = &mut self.state().members[instance as usize];
        if member.coming.remove(&call) && is_failure {
            member.condition = Condition::Off;
        }
    }

    /// Drops the in-transit calls of a caller that has restarted.
    pub fn forget(&self, caller: Peer) {
        for member in &mut self.state().members {
            member.coming.retain(|call| call.0 != caller);
        }
    }

    /// Sets the number of calls that an instance is processing, and updates billing.
    pub fn holds(&self, instance: u32, inside: u32, now: Time) {
        let mut state = self.state();
        state.members[instance as usize].inside = inside;
        state.settle(&self.config, now);
    }

    /// Returns whether an idle instance may stop: no call is in transit to it, and more than `min` instances are
    /// running.
    #[must_use]
    pub fn may_stop(&self, instance: u32) -> bool {
        let state = self.state();
        state.members[instance as usize].coming.is_empty() && state.running() > self.config.min
    }
}

#[cfg(test)]
mod tests {
    use super::{Condition, Fleet};
    use crate::service::paid::Tariff;
    use crate::service::scale::config::Autoscale;
    use sim_core::peer::Peer;
    use sim_core::time::{Span, Time};

    fn fleet(text: &str, workers: u32, first: u32) -> Fleet {
        let config: Autoscale = ron::from_str(text).expect("autoscaling");
        Fleet::new(&config, workers, first, Tariff::default())
    }

    fn running(fleet: &Fleet) -> String {
        fleet.members().iter().map(|own| if own.runs { '1' } else { '0' }).collect()
    }

    #[test]
    fn what_does_not_run_yet_goes_first_then_the_newest() {
        let fleet = fleet("(max: 6, start: Fixed(\"1s\"), rule: Target([Queue(1)]))", 1, 2);
        fleet.scale(5);
        assert_eq!(running(&fleet), "111110");
        fleet.is_now(3, Condition::Ready, Time::ZERO);
        fleet.is_now(4, Condition::Ready, Time::ZERO);
        fleet.scale(4);
        assert_eq!(running(&fleet), "110110", "the third is not ready");
        fleet.scale(3);
        assert_eq!(running(&fleet), "110100");
        let mut known = 0;
        assert_eq!(fleet.discover(&mut known), Some(vec![0, 1, 3, 4]));
        assert_eq!(fleet.discover(&mut known), None);
        let another = fleet.clone();
        assert_eq!((running(&another), another.ready()), ("110000".to_string(), 2));
    }

    #[test]
    fn instances_cost_while_they_run_and_functions_while_they_work() {
        let at = |seconds: u64| Time(seconds * 1_000_000_000);
        let plain = fleet("(max: 6, start: Fixed(\"1s\"), rule: Target([Queue(1)]))", 1, 2);
        plain.is_now(2, Condition::Starting, at(100));
        plain.is_now(2, Condition::Off, at(150));
        assert_eq!(plain.paid(at(1_000)), Span::secs(2_050));
        let text = "(min: 1, max: 3, start: Fixed(\"1s\"), rule: OnDemand(idle: \"1min\"))";
        let functions = fleet(text, 1, 1);
        functions.holds(0, 1, at(100));
        functions.holds(1, 1, at(100));
        functions.holds(1, 0, at(130));
        assert_eq!(functions.paid(at(1_000)), Span::secs(1_030), "one is always paid for");
    }

    #[test]
    fn calls_keep_to_as_few_instances_as_they_can() {
        let text = "(min: 0, max: 3, start: Fixed(\"1s\"), rule: OnDemand(idle: \"1min\"))";
        let (fleet, caller) = (fleet(text, 2, 0), Peer::node(0));
        let claim = |attempt: u64| fleet.claim((caller, 0, attempt));
        assert_eq!([1, 2, 3, 4, 5, 6, 7].map(claim).map(|own| own.unwrap_or(9)), [0, 0, 1, 1, 2, 2, 9]);
        for i in 0..3 {
            fleet.is_now(i, Condition::Ready, Time::ZERO);
        }
        // Calls 1 and 5 complete, so call 5's instance is the most recently used.
        for (instance, call) in [(0, 1), (2, 5)] {
            fleet.came(instance, (caller, 0, call), Condition::Ready);
            fleet.done(instance, (caller, 0, call), false);
        }
        assert_eq!((claim(8), claim(9), claim(10)), (Some(2), Some(0), None));
        // An instance that never received its call is off. Forgetting the caller releases all its claims.
        fleet.done(1, (caller, 0, 3), true);
        assert_eq!(fleet.members()[1].condition, Condition::Off);
        fleet.forget(caller);
        assert!(fleet.may_stop(0));
    }
}
