//! The choice of an instance by the user's own policy.

use sim_core::policy::Outcome;
use sim_core::policy::custom::decider::{Decider, response};
use sim_core::policy::custom::decision::Decision;
use sim_core::policy::custom::inputs::Candidate;
use sim_core::policy::custom::settings::CustomPolicy;
use sim_core::{Rng, SimDuration, Time};

use super::Balancer;

#[derive(Clone, Debug)]
pub(super) struct BalanceBy {
    settings: CustomPolicy,
    decider: Decider,
    /// By instance.
    picks: Vec<Picks>,
    /// A buffer.
    candidates: Vec<Candidate>,
    /// The hint of the reply that the caller is handling.
    hint: f64,
}

#[derive(Clone, Copy, Debug, Default)]
struct Picks {
    count: u64,
    latest: Time,
}

impl BalanceBy {
    pub(super) fn observe(&self, instance: u32, outcome: Outcome, took: SimDuration, now: Time) {
        let mut response = response(outcome, took, now);
        response.instance = instance;
        response.hint = self.hint;
        self.decider.observe(&response);
    }

    pub(super) fn forget(&mut self, instance: usize) {
        self.picks[instance] = Picks::default();
        self.decider.forget(instance as u32);
    }

    pub(super) fn restart(&mut self) {
        self.picks.fill(Picks::default());
        self.decider.restart(&self.settings);
    }
}

impl Balancer {
    pub(in crate::services) fn with_policy(self, settings: Option<&CustomPolicy>) -> Balancer {
        let Some(settings) = settings else { return self };
        let policy = BalanceBy {
            settings: settings.clone(),
            decider: Decider::new(settings, Decision::Balance),
            picks: vec![Picks::default(); self.hosts.len()],
            candidates: Vec::new(),
            hint: 0.0,
        };
        Balancer { policy: Some(Box::new(policy)), all_usable: false, reads_outcomes: true, ..self }
    }

    pub(in crate::services) fn decider(&self) -> Option<&Decider> {
        self.policy.as_ref().map(|policy| &policy.decider)
    }

    /// Sets the hint of the attempts that end from now on.
    pub(in crate::services) fn set_hint(&mut self, hint: f64) {
        if let Some(policy) = &mut self.policy {
            policy.hint = hint;
        }
    }

    /// Returns `None` if the policy has an error.
    #[inline(never)]
    pub(super) fn by_policy(&mut self, usable: &mut [u32], key: u64, now: Time, draw: u64) -> Option<u32> {
        let policy = self.policy.as_mut()?;
        let mut rng = Rng::from_key(draw);
        let count = policy.settings.sample.map_or(usable.len(), |sample| usable.len().min(sample as usize));
        let mut candidate = Candidate::default();
        candidate.now = now.since(Time::ZERO).into();
        candidate.key = key;
        candidate.instances = usable.len() as u32;
        candidate.total_in_flight = self.total;
        policy.candidates.clear();
        for index in 0..count {
            if policy.settings.sample.is_some() {
                usable.swap(index, index + rng.below((usable.len() - index) as u64) as usize);
            }
            let host = &self.hosts[usable[index] as usize];
            let picks = policy.picks[usable[index] as usize];
            candidate.instance = usable[index];
            candidate.in_flight = host.in_flight;
            candidate.picks = picks.count;
            candidate.idle = now.since(picks.latest).into();
            candidate.age = now.since(host.since).into();
            candidate.same_zone = host.zone == self.zone;
            policy.candidates.push(candidate);
        }
        let chosen = policy.decider.seeded(rng.bits()).choose(&policy.candidates)?;
        let picks = &mut policy.picks[chosen as usize];
        *picks = Picks { count: picks.count + 1, latest: now };
        Some(chosen)
    }
}
