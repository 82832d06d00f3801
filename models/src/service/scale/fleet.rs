//! The instances of an autoscaled service as the platform knows them: who shall run, who is ready, and who has room for a call.
//!
//! The platform stores this apart from all nodes, as Kubernetes does in its API server, so no crash loses it. It is also what
//! service discovery answers.

use std::sync::{Mutex, MutexGuard, PoisonError};

use sim_core::lists::CollectVec as _;
use sim_core::peer::Peer;
use sim_core::sorted::SortedSet;
use sim_core::time::{Span, Time};

use super::config::Autoscale;
use crate::service::paid::{Paid, Tariff};

/// Where an instance is in its life.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Condition {
    /// It does not run.
    Off,
    /// It runs, and is not ready.
    Starting,
    /// It takes calls.
    Ready,
    /// It is no longer known to callers, and ends its work.
    Leaving,
}

/// A call on its way: caller, the caller's edge, attempt.
pub type CallName = (Peer, u16, u64);

/// An instance.
#[derive(Clone, Debug)]
pub struct Member {
    /// Whether it shall run.
    pub runs: bool,
    /// Whether it does.
    pub condition: Condition,
    /// Number of the time that it is ready for, so that a report from before is recognised.
    pub life: u32,
    /// Whether it has booted before: what boots again has crashed.
    booted: bool,
    /// Calls inside, and calls on their way.
    inside: u32,
    coming: SortedSet<CallName>,
    /// When it was last given a call or started, as a number that grows.
    used: u64,
}

/// The instances of one service.
#[derive(Debug)]
pub struct Fleet {
    /// The node that decides; none where calls start instances.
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
    /// Changes whenever other instances are ready.
    version: u64,
    uses: u64,
    paid: Paid,
}

impl State {
    /// Who costs something has changed.
    fn settle(&mut self, config: &Autoscale, now: Time) {
        let costs = |own: &&Member| match config.is_on_demand() {
            true => own.inside > 0,
            false => own.condition != Condition::Off,
        };
        let count = self.members.iter().filter(costs).count() as u32;
        self.paid.settle(if config.is_on_demand() { count.max(config.min) } else { count }, now);
    }

    /// How many run and take calls, or will.
    fn running(&self) -> u32 {
        let runs = |own: &&Member| matches!(own.condition, Condition::Starting | Condition::Ready);
        self.members.iter().filter(runs).count() as u32
    }
}

impl Clone for Fleet {
    /// Another run begins as this one did.
    fn clone(&self) -> Fleet {
        let new = Fleet::new(&self.config, self.workers, self.first, self.tariff.clone());
        Fleet { scaler: self.scaler, ..new }
    }
}

impl Fleet {
    /// The fleet of a service whose instances have this many workers and begin with `first` instances.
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

    /// The time that instances cost until `at`, added up.
    #[must_use]
    pub fn paid(&self, at: Time) -> Span {
        self.state().paid.until(at)
    }

    /// Whether calls start instances.
    #[must_use]
    pub fn is_on_demand(&self) -> bool {
        self.config.is_on_demand()
    }

    /// All instances.
    #[must_use]
    pub fn members(&self) -> Vec<Member> {
        self.state().members.clone()
    }

    /// How many are ready.
    #[must_use]
    pub fn ready(&self) -> u32 {
        self.state().members.iter().filter(|own| own.condition == Condition::Ready).count() as u32
    }

    /// How many shall run.
    #[must_use]
    pub fn wanted(&self) -> u32 {
        self.state().members.iter().filter(|own| own.runs).count() as u32
    }

    /// Whether an instance shall run. Where calls start instances, one that does not is started again only if it is one of `min`.
    #[must_use]
    pub fn runs(&self, instance: u32) -> bool {
        let state = self.state();
        if self.is_on_demand() {
            return state.running() < self.config.min;
        }
        state.members[instance as usize].runs
    }

    /// The ready instances, if a caller that knows the version `known` would learn something.
    pub fn discover(&self, known: &mut u64) -> Option<Vec<u32>> {
        let state = self.state();
        if std::mem::replace(known, state.version) == state.version {
            return None;
        }
        let ready = state.members.iter().enumerate().filter(|(_, own)| own.condition == Condition::Ready);
        Some(ready.map(|(place, _)| place as u32).collect_vec())
    }

    /// An instance boots; whether it is ready from the start. One that booted before has crashed.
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

    /// An instance is in another condition; the number of its life.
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

    /// From now on this many shall run. Those that run longest stay; those that do not run yet go first, as in Kubernetes.
    pub fn scale(&self, wanted: u32) {
        let mut state = self.state();
        let now = state.members.iter().filter(|own| own.runs).count() as u32;
        for _ in now..wanted {
            // What ends its work starts again only where nothing else is left.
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

/// Where calls start instances.
impl Fleet {
    /// The instance for a call: the one with a free worker that was used last, else one that starts, else one that does not run.
    /// So as few as possible stay in use.
    pub fn claim(&self, call: CallName) -> Option<u32> {
        let mut state = self.state();
        let room = |own: &Member| own.inside + (own.coming.len() as u32) < self.workers;
        let rank = |own: &Member| match own.condition {
            Condition::Ready if room(own) => Some((2, own.used)),
            Condition::Starting if room(own) => Some((1, own.used)),
            // The one that has been off for longest: the last to stop may have crashed.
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

    /// A call has come to an instance, which is in this condition.
    pub fn came(&self, instance: u32, call: CallName, condition: Condition) {
        let member = &mut self.state().members[instance as usize];
        member.coming.remove(&call);
        member.condition = condition;
    }

    /// A caller has done with a call. If that was a failure, and the call never reached its instance, that is taken to be gone.
    pub fn done(&self, instance: u32, call: CallName, is_failure: bool) {
        let member = &mut self.state().members[instance as usize];
        if member.coming.remove(&call) && is_failure {
            member.condition = Condition::Off;
        }
    }

    /// A caller boots anew, and knows nothing of its calls.
    pub fn forget(&self, caller: Peer) {
        for member in &mut self.state().members {
            member.coming.retain(|call| call.0 != caller);
        }
    }

    /// So many calls are inside an instance.
    pub fn holds(&self, instance: u32, inside: u32, now: Time) {
        let mut state = self.state();
        state.members[instance as usize].inside = inside;
        state.settle(&self.config, now);
    }

    /// Whether an idle instance may stop: as many as `min` stay.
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
        // Calls 1 and 5 have ended: the instance of the latter was used last.
        for (instance, call) in [(0, 1), (2, 5)] {
            fleet.came(instance, (caller, 0, call), Condition::Ready);
            fleet.done(instance, (caller, 0, call), false);
        }
        assert_eq!((claim(8), claim(9), claim(10)), (Some(2), Some(0), None));
        // One that never took a call is gone, and the caller's own end frees all.
        fleet.done(1, (caller, 0, 3), true);
        assert_eq!(fleet.members()[1].condition, Condition::Off);
        fleet.forget(caller);
        assert!(fleet.may_stop(0));
    }
}
