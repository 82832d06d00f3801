//! Collects the calls, the custom policies and the warnings of all parts of a graph.

use sim_core::policy::Layer;
use sim_core::policy::custom::decision::Decision;
use sim_core::policy::custom::settings::CustomPolicy;

use super::platform::manager_name;
use super::{Edge, Service, Step};
use crate::interface::capabilities::Parts;

impl Parts for Service {
    fn managed_by(&self, group: &str) -> Option<&str> {
        let mut services = self.services.iter();
        let managed = services.find(|(name, spec)| manager_name(name, spec).as_deref() == Some(group));
        managed.map(|(name, _)| name.as_str())
    }

    fn warnings(&self) -> Vec<(String, String)> {
        let of_stores = self.stores.iter().filter_map(|(name, store)| {
            let (field, reason) = store.model.doubtful()?;
            Some((format!("stores[\"{name}\"].model"), format!("{field}: {reason}")))
        });
        of_stores.chain(self.unequal_namesakes()).chain(self.bypassed_admissions()).collect()
    }

    fn custom_policies(&self) -> Vec<(Decision, &CustomPolicy)> {
        let mut found = Vec::new();
        for call in self.callers().into_iter().flat_map(|(_, calls)| calls) {
            found.extend(call.policies.iter().filter_map(Layer::custom_policy));
            found.extend(call.balance_by.as_deref().map(|policy| (Decision::Balance, policy)));
        }
        for spec in self.services.values() {
            found.extend(spec.admit_by.as_deref().map(|policy| (Decision::Admit, policy)));
            let scaler = spec.autoscale.as_ref().and_then(|autoscale| autoscale.rule.policy());
            found.extend(scaler.map(|policy| (Decision::Scale, policy)));
        }
        found
    }
}

impl Service {
    /// Returns the path of each caller, with its calls.
    pub(super) fn callers(&self) -> Vec<(String, Vec<&Edge>)> {
        let mut callers: Vec<(String, Vec<&Edge>)> =
            vec![("users.calls".into(), self.users.calls.iter().collect())];
        for (name, spec) in &self.services {
            let jobs = spec.jobs.values().map(|job| &job.steps);
            let mut calls = calls_in(spec.routes.values().chain(jobs).chain([&spec.steps]));
            calls.extend(spec.jobs.values().flat_map(|job| job.outbox.iter().chain(&job.lease)));
            callers.push((format!("services[\"{name}\"]"), calls));
            if let Some(version) = spec.rollout.as_ref().and_then(|rollout| rollout.version.as_ref()) {
                let calls = calls_in(version.routes.values().chain(&version.steps));
                callers.push((format!("services[\"{name}\"].rollout.version"), calls));
            }
        }
        for (name, spec) in &self.topics {
            callers.push((format!("topics[\"{name}\"]"), spec.edges().collect()));
        }
        callers
    }
}

fn calls_in<'a>(lists: impl Iterator<Item = &'a Vec<Step>>) -> Vec<&'a Edge> {
    let mut calls = Vec::new();
    lists.for_each(|steps| collect_calls(steps, &mut calls));
    calls
}

fn collect_calls<'a>(steps: &'a [Step], calls: &mut Vec<&'a Edge>) {
    for step in steps {
        calls.extend(step.edges());
        step.nested().into_iter().for_each(|(_, inner)| collect_calls(inner, calls));
    }
}
