//! The platform's record of an autoscaled service's instances: which should run, which are ready, and which have
//! capacity for a call.
//!
//! This state lives outside all nodes, like the Kubernetes API server, so no crash loses it. Service discovery reads
//! it.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use sim_core::{Peer, SimDuration, Time};

use crate::services::plan::cost::usage::{InstanceHours, PriceSchedule};
use crate::services::settings::platform::autoscaling::Autoscale;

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
pub type CallId = (Peer, u16, u64);

/// The platform's record of one instance.
#[derive(Clone, Debug)]
pub struct Member {
    /// Desired state: whether the instance should run.
    pub runs: bool,
    /// Observed lifecycle state.
    pub condition: Condition,
    /// Incarnation number, incremented each time the instance becomes ready. Used to ignore stale load reports.
    pub life: u32,
    /// Whether the instance has booted before. If so, another boot is a restart after a crash.
    booted: bool,
    /// Number of calls that the instance is processing, excluding those still in transit to it.
    active_calls: u32,
    in_transit: BTreeSet<CallId>,
    /// Logical time at which the instance was last started or assigned a call.
    last_used: u64,
}

/// The platform's record of all instances of one autoscaled service.
#[derive(Debug)]
pub struct Fleet {
    /// The autoscaler node; `None` for on-demand scaling.
    pub scaler: Option<Peer>,
    config: Autoscale,
    workers: u32,
    initial: u32,
    tariff: PriceSchedule,
    state: Arc<Mutex<State>>,
}

#[derive(Debug)]
struct State {
    members: Vec<Member>,
    /// Incremented whenever the set of ready instances may have changed.
    version: u64,
    uses: u64,
    paid: InstanceHours,
    /// The silent instances, each with the time at which the platform notices that. `None` once it has.
    silent: BTreeMap<u32, Option<Time>>,
}

impl State {
    /// Recounts the billed instances after a state change.
    fn update_billing(&mut self, config: &Autoscale, now: Time) {
        let costs = |entry: &&Member| match config.is_on_demand() {
            true => entry.active_calls > 0,
            false => entry.condition != Condition::Off,
        };
        let count = self.members.iter().filter(costs).count() as u32;
        self.paid.set_count(if config.is_on_demand() { count.max(config.min) } else { count }, now);
    }

    /// Returns the number of instances that are starting or ready.
    fn running(&self) -> u32 {
        let runs = |entry: &&Member| matches!(entry.condition, Condition::Starting | Condition::Ready);
        self.members.iter().filter(runs).count() as u32
    }
}

impl Clone for Fleet {
    /// Returns the initial state, because a clone is used for a new run.
    fn clone(&self) -> Fleet {
        let new = Fleet::from_config(&self.config, self.workers, self.initial, self.tariff.clone());
        Fleet { scaler: self.scaler, ..new }
    }
}

impl Fleet {
    /// Creates a fleet with `first` ready instances, clamped to `min` and `max`. Each instance has `workers` workers.
    pub(crate) fn from_config(config: &Autoscale, workers: u32, first: u32, tariff: PriceSchedule) -> Fleet {
        let member = |i: u32| Member {
            runs: i < first.clamp(config.min, config.max),
            condition: if i < first.clamp(config.min, config.max) {
                Condition::Ready
            } else {
                Condition::Off
            },
            life: 0,
            booted: false,
            active_calls: 0,
            in_transit: BTreeSet::new(),
            last_used: 0,
        };
        let members: Vec<_> = (0..config.max).map(member).collect();
        let mut state = State {
            members,
            version: 1,
            uses: 0,
            paid: InstanceHours::new(tariff.clone(), 0),
            silent: BTreeMap::new(),
        };
        state.update_billing(config, Time::ZERO);
        let state = Arc::new(Mutex::new(state));
        Fleet { scaler: None, config: config.clone(), workers, initial: first, tariff, state }
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Returns the total billed instance time up to `at`.
    #[must_use]
    pub fn paid(&self, at: Time) -> SimDuration {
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
        self.state().members.iter().filter(|entry| entry.condition == Condition::Ready).count() as u32
    }

    /// Returns the desired number of instances.
    #[must_use]
    pub fn wanted(&self) -> u32 {
        self.state().members.iter().filter(|entry| entry.runs).count() as u32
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
        self.discover_at(known, Time::ZERO)
    }

    /// Like `discover`, without the instances whose silence the platform has noticed by `now`.
    pub(crate) fn discover_at(&self, known: &mut u64, now: Time) -> Option<Vec<u32>> {
        let State { members, version, silent, .. } = &mut *self.state();
        if !silent.is_empty() {
            *version +=
                silent.values_mut().filter_map(|noticed| noticed.take_if(|at| *at <= now)).count() as u64;
        }
        if std::mem::replace(known, *version) == *version {
            return None;
        }
        let ready = (0..).zip(&*members).filter(|(_, member)| member.condition == Condition::Ready);
        Some(ready.map(|(index, _)| index).filter(|index| silent.get(index) != Some(&None)).collect())
    }

    /// Records which instances are silent. The platform notices the new ones at `noticed`.
    pub(crate) fn record_silence(&self, instances: impl Iterator<Item = u32>, noticed: Time) {
        let mut state = self.state();
        let time_of = |instance| state.silent.get(&instance).copied().unwrap_or(Some(noticed));
        state.silent = instances.map(|instance| (instance, time_of(instance))).collect();
        state.version += 1;
    }

    /// Records a boot and returns whether the instance is ready immediately. Any boot after the first follows a crash
    /// and leaves the instance off.
    pub fn record_boot(&self, instance: u32, now: Time) -> bool {
        let mut state = self.state();
        let member = &mut state.members[instance as usize];
        if !std::mem::replace(&mut member.booted, true) {
            return member.condition == Condition::Ready;
        }
        (member.condition, member.active_calls) = (Condition::Off, 0);
        state.version += 1;
        state.update_billing(&self.config, now);
        false
    }

    /// Sets an instance's lifecycle state and returns its incarnation number.
    pub fn set_condition(&self, instance: u32, condition: Condition, now: Time) -> u32 {
        let mut state = self.state();
        state.version += 1;
        let member = &mut state.members[instance as usize];
        if condition == Condition::Ready {
            member.life += 1;
        }
        member.condition = condition;
        let life = member.life;
        state.update_billing(&self.config, now);
        life
    }

    /// Sets the desired number of instances. Scaling down stops unready instances first, then the newest, as in
    /// Kubernetes.
    pub fn scale(&self, wanted: u32) {
        let mut state = self.state();
        let now = state.members.iter().filter(|entry| entry.runs).count() as u32;
        for _ in now..wanted {
            // Reuse an instance that is still shutting down only if no stopped instance is left.
            let rank = |entry: &(usize, &Member)| (entry.1.condition != Condition::Off, entry.0);
            let idle = state.members.iter().enumerate().filter(|(_, entry)| !entry.runs).min_by_key(rank);
            let Some((index, _)) = idle else { return };
            state.uses += 1;
            let used = state.uses;
            let member = &mut state.members[index];
            (member.runs, member.last_used) = (true, used);
        }
        for _ in wanted..now {
            let rank = |entry: &(usize, &Member)| {
                (entry.1.condition != Condition::Ready, entry.1.last_used, entry.0)
            };
            let last = state.members.iter().enumerate().filter(|(_, entry)| entry.runs).max_by_key(rank);
            let Some((index, _)) = last else { return };
            state.members[index].runs = false;
        }
    }
}

/// Operations for on-demand scaling.
impl Fleet {
    /// Assigns an instance to a call, keeping as few instances in use as possible. Prefers the most recently used ready
    /// instance with a free worker, then a starting instance, then a stopped instance.
    pub fn claim(&self, call: CallId) -> Option<u32> {
        let mut state = self.state();
        let has_capacity =
            |entry: &Member| entry.active_calls + (entry.in_transit.len() as u32) < self.workers;
        let rank = |entry: &Member| match entry.condition {
            Condition::Ready if has_capacity(entry) => Some((2, entry.last_used)),
            Condition::Starting if has_capacity(entry) => Some((1, entry.last_used)),
            // Prefer the least recently used stopped instance, because the last to stop may have crashed.
            Condition::Off => Some((0, u64::MAX - entry.last_used)),
            _ => None,
        };
        let ranks = state.members.iter().enumerate().filter_map(|(index, entry)| Some((rank(entry)?, index)));
        let (_, index) = ranks.max_by_key(|(rank, index)| (*rank, usize::MAX - index))?;
        state.uses += 1;
        let used = state.uses;
        let member = &mut state.members[index];
        member.last_used = used;
        member.in_transit.insert(call);
        if member.condition == Condition::Off {
            member.condition = Condition::Starting;
        }
        Some(index as u32)
    }

    /// Records that a call reached its instance, and updates the instance's state.
    pub fn on_call_arrived(&self, instance: u32, call: CallId, condition: Condition) {
        let member = &mut self.state().members[instance as usize];
        member.in_transit.remove(&call);
        member.condition = condition;
    }

    /// Records that a caller has finished a call. If the call failed without reaching its instance, marks the instance
    /// as off.
    pub fn done(&self, instance: u32, call: CallId, is_failure: bool) {
        let member = &mut self.state().members[instance as usize];
        if member.in_transit.remove(&call) && is_failure {
            member.condition = Condition::Off;
        }
    }

    /// Drops the in-transit calls of a caller that has restarted.
    pub fn forget(&self, caller: Peer) {
        for member in &mut self.state().members {
            member.in_transit.retain(|call| call.0 != caller);
        }
    }

    /// Sets the number of calls that an instance is processing, and updates billing.
    pub fn set_active_calls(&self, instance: u32, inside: u32, now: Time) {
        let mut state = self.state();
        state.members[instance as usize].active_calls = inside;
        state.update_billing(&self.config, now);
    }

    /// Returns whether an idle instance may stop: no call is in transit to it, and more than `min` instances are
    /// running.
    #[must_use]
    pub fn may_stop(&self, instance: u32) -> bool {
        let state = self.state();
        state.members[instance as usize].in_transit.is_empty() && state.running() > self.config.min
    }
}

#[cfg(test)]
mod tests {
    use sim_core::{Peer, SimDuration, Time};

    use super::{Condition, Fleet};
    use crate::services::plan::cost::usage::PriceSchedule;
    use crate::services::settings::platform::autoscaling::Autoscale;

    fn fleet(text: &str, workers: u32, first: u32) -> Fleet {
        let config: Autoscale = ron::from_str(text).expect("autoscaling");
        Fleet::from_config(&config, workers, first, PriceSchedule::default())
    }

    fn running(fleet: &Fleet) -> String {
        fleet.members().iter().map(|entry| if entry.runs { '1' } else { '0' }).collect()
    }

    #[test]
    fn what_does_not_run_yet_goes_first_then_the_newest() {
        let fleet = fleet("(max: 6, start: Fixed(\"1s\"), rule: Target([Queue(1)]))", 1, 2);
        fleet.scale(5);
        assert_eq!(running(&fleet), "111110");
        fleet.set_condition(3, Condition::Ready, Time::ZERO);
        fleet.set_condition(4, Condition::Ready, Time::ZERO);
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
        plain.set_condition(2, Condition::Starting, at(100));
        plain.set_condition(2, Condition::Off, at(150));
        assert_eq!(plain.paid(at(1_000)), SimDuration::secs(2_050));
        let text = "(min: 1, max: 3, start: Fixed(\"1s\"), rule: OnDemand(idle: \"1min\"))";
        let functions = fleet(text, 1, 1);
        functions.set_active_calls(0, 1, at(100));
        functions.set_active_calls(1, 1, at(100));
        functions.set_active_calls(1, 0, at(130));
        assert_eq!(functions.paid(at(1_000)), SimDuration::secs(1_030), "one is always paid for");
    }

    #[test]
    fn calls_keep_to_as_few_instances_as_they_can() {
        let text = "(min: 0, max: 3, start: Fixed(\"1s\"), rule: OnDemand(idle: \"1min\"))";
        let (fleet, caller) = (fleet(text, 2, 0), Peer::node(0));
        let claim = |attempt: u64| fleet.claim((caller, 0, attempt));
        assert_eq!([1, 2, 3, 4, 5, 6, 7].map(claim).map(|entry| entry.unwrap_or(9)), [0, 0, 1, 1, 2, 2, 9]);
        for i in 0..3 {
            fleet.set_condition(i, Condition::Ready, Time::ZERO);
        }
        // Calls 1 and 5 complete, so call 5's instance is the most recently used.
        for (instance, call) in [(0, 1), (2, 5)] {
            fleet.on_call_arrived(instance, (caller, 0, call), Condition::Ready);
            fleet.done(instance, (caller, 0, call), false);
        }
        assert_eq!((claim(8), claim(9), claim(10)), (Some(2), Some(0), None));
        // An instance that never received its call is marked as off. Forgetting the caller frees the workers reserved
        // for its calls in transit.
        fleet.done(1, (caller, 0, 3), true);
        assert_eq!(fleet.members()[1].condition, Condition::Off);
        fleet.forget(caller);
        assert!(fleet.may_stop(0));
    }
}
