//! Settings of periodic jobs and distributed locks, and the validation of the steps that use stores and effects.

use serde::{Deserialize, Serialize};
use sim_core::policy::Layer;
use sim_core::{ConfigError, Describe, Ratio, SimDuration};

use super::flow::yes;
use super::validation::steps::check_rounds;
use super::validation::{MIN_INTERVAL, refuse};
use super::{Edge, Service, ServiceSpec, Step, one};

/// Maximum number of items in one run of a periodic job.
const BATCH_MAX: u32 = 100_000;

/// A periodic job, which every running instance of the service starts at the same times. A run occupies one worker, and
/// handles its items one after another. It ends at the first item that fails.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub struct JobSpec {
    /// Interval between the starts of two runs, at least 1 ms. An instance skips a run while its previous run lasts.
    pub every: SimDuration,
    /// Time of the first run. Default: `every`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub start: Option<SimDuration>,
    /// Number of items in a run, from 1 to 100,000; with `outbox`, the maximum. Without it, item i has the key i.
    /// Default: 1.
    #[serde(default = "one")]
    #[describe(size)]
    pub batch: u32,
    /// Database whose oldest `Outbox` rows are the items: `(to: "orders", policies: [Timeout("1s")])`. A run reads the
    /// rows with one call, and deletes the finished ones with another. Default: none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub outbox: Option<Edge>,
    /// Whether a run deletes its rows before it handles them, so that a failure loses them. This is a deliberate bug.
    /// Default: false.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub delete_first: bool,
    /// Distributed lock that a run holds, as in the step `Lease`. An instance that does not get it skips the run.
    /// Default: none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub lease: Option<Edge>,
    /// Steps for each item.
    pub steps: Vec<Step>,
}

/// A distributed lock: a record in a database that services change by compare-and-set. It is as available and as durable
/// as the database, and it expires by the wall clocks of the database's nodes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub struct LeaseSpec {
    /// Time to live of a lease that is not renewed, at least 1 ms.
    pub ttl: SimDuration,
    /// Interval at which the holder renews its lease, at least 1 ms and less than `ttl`. Default: never.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub refresh: Option<SimDuration>,
    /// Time for which the lock stays taken even if its holder releases it earlier, at most `ttl`. It keeps a second
    /// instance from repeating a short periodic job. Default: 0.
    #[serde(default)]
    pub min_hold: SimDuration,
    /// Whether each key has a lock of its own. Default: false.
    #[serde(default)]
    pub per_key: bool,
    /// Whether databases and effects reject a holder whose fencing token is older than the newest they have seen (the
    /// mark `fenced off`). Otherwise its write takes effect (the mark `stale write`). Default: true.
    #[serde(default = "yes")]
    pub fencing: bool,
}

impl LeaseSpec {
    fn check(&self, path: &str) -> Result<(), ConfigError> {
        let ttl = self.ttl;
        if ttl < MIN_INTERVAL {
            return refuse(format!("{path}.ttl"), format!("at least {MIN_INTERVAL}"));
        }
        if let Some(refresh) = self.refresh.filter(|refresh| !(MIN_INTERVAL..ttl).contains(refresh)) {
            let reason = format!("at least {MIN_INTERVAL} and less than ttl ({ttl}), found {refresh}");
            return refuse(format!("{path}.refresh"), reason);
        }
        if self.min_hold > ttl {
            return refuse(
                format!("{path}.min_hold"),
                format!("at most ttl ({ttl}), found {}", self.min_hold),
            );
        }
        Ok(())
    }
}

impl Service {
    /// Validates the periodic jobs and the distributed locks.
    pub(in crate::services) fn check_transactions(&self) -> Result<(), ConfigError> {
        for (name, store) in &self.stores {
            if !store.locks.is_empty() && !store.model.has_compare_and_set() {
                let reason = "this model has no compare-and-set; keep locks in a `Raft()` or `Replication()`";
                return refuse(format!("stores[\"{name}\"].locks"), reason);
            }
            for (lock, spec) in &store.locks {
                spec.check(&format!("stores[\"{name}\"].locks[\"{lock}\"]"))?;
            }
        }
        for (service, spec) in &self.services {
            for (name, job) in &spec.jobs {
                self.check_job(spec, &format!("services[\"{service}\"].jobs[\"{name}\"]"), job)?;
            }
        }
        Ok(())
    }

    fn check_job(&self, spec: &ServiceSpec, path: &str, job: &JobSpec) -> Result<(), ConfigError> {
        if job.every < MIN_INTERVAL {
            return refuse(format!("{path}.every"), format!("at least {MIN_INTERVAL}"));
        }
        if !(1..=BATCH_MAX).contains(&job.batch) {
            return refuse(format!("{path}.batch"), format!("1 to {BATCH_MAX}, found {}", job.batch));
        }
        match &job.outbox {
            Some(edge) => {
                let path = format!("{path}.outbox");
                self.check_outbox_edge(spec, &path, edge)?;
                check_is_required(&path, edge)?;
                let writes = |step: &Step| matches!(step, Step::Outbox(other) if other.to == edge.to);
                if any_within(&job.steps, &writes) {
                    return refuse(
                        path,
                        "the job's steps add rows to the outbox that it empties; use another database",
                    );
                }
            }
            None if job.delete_first => return refuse(format!("{path}.delete_first"), "requires `outbox`"),
            None => {}
        }
        if let Some(lock) = &job.lease
            && self.check_lock(spec, &format!("{path}.lease"), lock)?.per_key
        {
            return refuse(
                format!("{path}.lease"),
                "a run has no key; for a lock with `per_key`, add a `Lease` step",
            );
        }
        self.check_steps(spec, &format!("{path}.steps"), &job.steps)?;
        check_rounds(&format!("{path}.batch"), f64::from(job.batch), &job.steps)
    }

    /// Validates a step `Apply`, `Undo`, `Outbox` or `Lease`.
    pub(in crate::services) fn check_transaction_step(
        &self,
        spec: &ServiceSpec,
        at: &str,
        step: &Step,
    ) -> Result<(), ConfigError> {
        match step {
            Step::Apply { effect, .. } if effect.is_empty() => {
                refuse(format!("{at}.effect"), "must not be empty")
            }
            Step::Undo { effect, .. } => {
                let mut known: Vec<String> = Vec::new();
                self.for_each_step(&mut |_, step| match step {
                    Step::Apply { effect, .. } if !known.contains(effect) => known.push(effect.clone()),
                    _ => {}
                });
                if known.contains(effect) {
                    return Ok(());
                }
                let choices = if known.is_empty() {
                    "add `Apply` first".into()
                } else {
                    format!("there are {}", known.join(", "))
                };
                refuse(format!("{at}.effect"), format!("no step applies the effect \"{effect}\"; {choices}"))
            }
            Step::Outbox(edge) => self.check_outbox_edge(spec, at, edge),
            Step::Lease { lock, steps } => {
                self.check_lock(spec, &format!("{at}.lock"), lock)?;
                let is_same = |step: &Step| matches!(step, Step::Lease { lock: inner, .. } if (&inner.to, &inner.route) == (&lock.to, &lock.route));
                if any_within(steps, &is_same) {
                    return refuse(
                        format!("{at}.steps"),
                        "a nested Lease takes the same lock again; remove it",
                    );
                }
                self.check_steps(spec, &format!("{at}.steps"), steps)
            }
            _ => Ok(()),
        }
    }

    fn check_outbox_edge(&self, spec: &ServiceSpec, path: &str, edge: &Edge) -> Result<(), ConfigError> {
        self.check_is_store(path, edge)?;
        if edge.route.is_some() {
            return refuse(format!("{path}.route"), "an outbox has no routes; remove `route`");
        }
        self.check_edge(path, edge, false, &spec.connections)
    }

    /// Validates the call that takes a lock, and returns the lock.
    fn check_lock(&self, spec: &ServiceSpec, path: &str, edge: &Edge) -> Result<&LeaseSpec, ConfigError> {
        self.check_is_store(path, edge)?;
        self.check_edge(path, &Edge { route: None, ..edge.clone() }, false, &spec.connections)?;
        check_is_required(path, edge)?;
        if let Some(lock) = self.lock_of(edge) {
            return Ok(lock);
        }
        let (store, name) = (&edge.to, edge.route.as_deref().unwrap_or("name"));
        let known: Vec<&str> = self.stores[store].locks.keys().map(String::as_str).collect();
        let reason = match &edge.route {
            _ if known.is_empty() => {
                format!("\"{store}\" has no locks; add `locks: {{\"{name}\": (ttl: \"10s\")}}` to it")
            }
            Some(_) => format!("\"{store}\" has no lock \"{name}\"; it has {}", known.join(", ")),
            None => format!("requires the name of a lock of \"{store}\"; it has {}", known.join(", ")),
        };
        refuse(format!("{path}.route"), reason)
    }

    fn check_is_store(&self, path: &str, edge: &Edge) -> Result<(), ConfigError> {
        if self.stores.contains_key(&edge.to) {
            return Ok(());
        }
        let known: Vec<&str> = self.stores.keys().map(String::as_str).collect();
        let choices = if known.is_empty() {
            "add one to `stores`".into()
        } else {
            format!("there are {}", known.join(", "))
        };
        refuse(format!("{path}.to"), format!("there is no database \"{}\"; {choices}", edge.to))
    }

    /// Returns the lock that the call of a `Lease` names.
    pub(in crate::services) fn lock_of(&self, edge: &Edge) -> Option<&LeaseSpec> {
        self.stores.get(&edge.to)?.locks.get(edge.route.as_ref()?)
    }

    /// Calls `visit` with each step of the graph, at any depth and in any version, and with the name of its service.
    pub(in crate::services) fn for_each_step(&self, visit: &mut dyn FnMut(&str, &Step)) {
        for (name, spec) in &self.services {
            spec.for_each_step(&mut |step| visit(name, step));
        }
    }
}

impl ServiceSpec {
    /// Calls `visit` with each step of this service, at any depth and in any version.
    pub(in crate::services) fn for_each_step(&self, visit: &mut dyn FnMut(&Step)) {
        fn walk(steps: &[Step], visit: &mut dyn FnMut(&Step)) {
            for step in steps {
                visit(step);
                step.nested().into_iter().for_each(|(_, inner)| walk(inner, visit));
            }
        }
        let next = self.rollout_version();
        let next = next.iter().flat_map(|(steps, routes)| routes.values().chain([steps]));
        let jobs = self.jobs.values().map(|job| &job.steps);
        let all = std::iter::once(&self.steps).chain(self.routes.values()).chain(jobs).chain(next);
        all.for_each(|steps| walk(steps, visit));
    }
}

/// Checks that the steps after a call run only if this very call has succeeded.
fn check_is_required(path: &str, edge: &Edge) -> Result<(), ConfigError> {
    if is_required(edge) {
        return Ok(());
    }
    refuse(path, "this call must succeed; remove `optional`, `probability`, `Fallback` and `Coalesce`")
}

/// Returns whether a step succeeds only if the callee has served the request's own call.
pub(in crate::services) fn is_required(edge: &Edge) -> bool {
    let stands_in = |layer: &Layer| matches!(layer, Layer::Fallback | Layer::Coalesce);
    !edge.optional && edge.probability == Ratio::ONE && !edge.policies.iter().any(stands_in)
}

fn any_within(steps: &[Step], matches: &dyn Fn(&Step) -> bool) -> bool {
    steps
        .iter()
        .any(|step| matches(step) || step.nested().into_iter().any(|(_, inner)| any_within(inner, matches)))
}
