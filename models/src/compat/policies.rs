//! The released methods of a service's policies that take or return the released `Outcome`.

use sim_core::__private::compat::{Frozen, frozen_enum};
use sim_core::client::policy::Outcome;
use sim_core::{SimDuration, Time};

use crate::services::policy::dedup;
use crate::services::policy::dedup::Dedup;
use crate::services::runtime::caller::balancer::Balancer;

frozen_enum! {
    #[derive(Clone, Copy, Debug, PartialEq, Eq)]
    KeyState = dedup::KeyState {
        New,
        Running,
        Done(outcome: Outcome as frozen),
    }
}

impl Dedup {
    pub fn begin(&mut self, key: u64, now: Time) -> KeyState {
        KeyState::freeze(&self.admit(key, now))
    }

    pub fn end(&mut self, key: u64, outcome: Outcome) {
        self.complete(key, outcome.thaw());
    }
}

impl Balancer {
    pub fn ended(&mut self, instance: u32, outcome: Option<Outcome>, took: SimDuration, now: Time) {
        self.end_call(instance, outcome.thaw(), took, now);
    }
}
