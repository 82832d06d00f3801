//! The request for a run, through which every run starts.

use std::sync::Arc;

use sim_core::engine::limits::ProgressHandle;
use sim_core::engine::nodes::any_node::AnyNode;
use sim_core::engine::observer::DynObserver;
use sim_core::engine::observer::outline::Outliner;
use sim_core::records::Record;
use sim_core::{Peer, Time};

use super::running::Run;
use super::typed;
use crate::format::validated::ValidScenario;
use crate::runner::convergence_sampler::ReplicaSampler;
use crate::runner::convergence_sampler::early_end::EarlyEnd;
use crate::runner::panics::{Panic, catch};
use crate::runner::runtime::warmed;
use crate::runner::truncated_run::{self, PartialRun};
use crate::runner::{Outcome, RunOptions, with_scenario_id};

/// A scenario, a seed and the options of one run.
///
/// [`start`](Self::start) returns the run before its first event. [`record`](Self::record), [`outcome`](Self::outcome)
/// and [`attempt`](Self::attempt) make the whole run, with the fastest event loop that the options allow.
pub struct RunRequest<'a> {
    pub(super) plan: Plan<'a>,
    pub(super) watcher: Option<Watcher<'a>>,
}

/// The part of a request that can be repeated.
#[derive(Clone, Copy)]
pub(super) struct Plan<'a> {
    pub(super) loaded: &'a ValidScenario,
    pub(super) seed: u64,
    pub(super) until: Time,
    pub(super) panics: Panics,
    pub(super) pulse: Option<&'a Arc<ProgressHandle>>,
    pub(super) early_end: Option<&'a EarlyEnd>,
    pub(super) is_sampled: bool,
    pub(super) is_summary: bool,
}

pub(super) enum Watcher<'a> {
    Observer(&'a mut dyn DynObserver<AnyNode>),
    Outliner(&'a mut dyn Outliner),
}

/// The treatment of a panic in the model.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Panics {
    /// The panic reaches the caller.
    Propagate,
    /// The panic ends the run, and the record has its source line, time and node.
    Record,
}

impl<'a> RunRequest<'a> {
    /// Requests a whole run. Panics propagate unless the scenario is from a capsule, which may exist to reproduce one.
    #[must_use]
    pub fn new(loaded: &'a ValidScenario, seed: u64) -> RunRequest<'a> {
        let plan = Plan {
            loaded,
            seed,
            until: Time::NEVER,
            panics: if loaded.seed.is_some() { Panics::Record } else { Panics::Propagate },
            pulse: None,
            early_end: None,
            is_sampled: true,
            is_summary: false,
        };
        plan.request()
    }

    /// Ends the run at `until`, unless the scenario ends earlier.
    #[must_use]
    pub fn until(mut self, until: Time) -> Self {
        self.plan.until = until;
        self
    }

    /// Ends the run as soon as `early_end`, if any, decides so.
    #[must_use]
    pub fn early_end(mut self, early_end: Option<&'a EarlyEnd>) -> Self {
        self.plan.early_end = early_end;
        self
    }

    #[must_use]
    pub fn panics(mut self, panics: Panics) -> Self {
        self.plan.panics = panics;
        self
    }

    /// Lets other threads follow the run's progress, and interrupt it.
    #[must_use]
    pub fn pulse(mut self, pulse: &'a Arc<ProgressHandle>) -> Self {
        self.plan.pulse = Some(pulse);
        self
    }

    /// Shows every event to `observer`, in place of an earlier observer or outliner.
    #[must_use]
    pub fn observer(mut self, observer: &'a mut dyn DynObserver<AnyNode>) -> Self {
        self.watcher = Some(Watcher::Observer(observer));
        self
    }

    /// Like [`observer`](Self::observer), but reports only the run's outline, which is faster.
    #[must_use]
    pub fn outliner(mut self, outliner: &'a mut dyn Outliner) -> Self {
        self.watcher = Some(Watcher::Outliner(outliner));
        self
    }

    /// Skips the periodic samples of the nodes' state, which only the checks need.
    #[must_use]
    pub fn without_samples(mut self) -> Self {
        self.plan.is_sampled = false;
        self
    }

    /// Declares that the caller uses only verdicts and metrics. The history may then have stand-ins for long lists,
    /// except in the last read of each key.
    #[must_use]
    pub fn summary_only(mut self) -> Self {
        self.plan.is_summary = true;
        self
    }

    /// Builds the run.
    #[must_use]
    pub fn start(self) -> Run<'a> {
        Run::new(self.plan, self.watcher)
    }

    /// Makes the run, and returns its record.
    pub fn record(self) -> Record {
        let RunRequest { plan, watcher } = self;
        let outliner = match watcher {
            Some(Watcher::Observer(_)) => return Run::new(plan, watcher).finish(),
            Some(Watcher::Outliner(outliner)) => Some(outliner),
            None => None,
        };
        if plan.panics == Panics::Propagate {
            return plan.record_fast(outliner);
        }
        let unguarded = Plan { panics: Panics::Propagate, ..plan };
        catch(|| unguarded.record_fast(outliner)).unwrap_or_else(|panic| {
            let record = plan.locate_panic();
            // Report the panic even if the second run does not repeat it.
            if Panic::of(&record).is_some() { record } else { panic.end(record, Peer::node(0)) }
        })
    }

    /// Makes the run, and evaluates its checks and metrics.
    #[must_use]
    pub fn outcome(self) -> Outcome {
        let loaded = self.plan.loaded;
        Outcome::of(loaded, self.record(), &RunOptions::default())
    }

    /// Like [`outcome`](Self::outcome), for a study that tries the ranges of unknown numbers itself.
    pub(crate) fn outcome_at_stated_values(self) -> Outcome {
        let loaded = self.plan.loaded;
        Outcome::at_stated_values(loaded, self.record(), &RunOptions::default())
    }

    /// Like [`outcome`](Self::outcome), but also returns the completed part of a run that was interrupted through its
    /// pulse. The main outcome omits that part, which would differ between machines.
    #[must_use]
    pub fn outcome_and_part(self) -> (Outcome, Option<PartialRun>) {
        let Plan { loaded, pulse, .. } = self.plan;
        match pulse {
            Some(pulse) => truncated_run::judge(loaded, self.record(), pulse),
            None => (self.outcome(), None),
        }
    }

    /// Like [`outcome`](Self::outcome), but any panic, even one in a check, fails the check
    /// [`panics::CHECK`](crate::runner::panics::CHECK).
    #[must_use]
    pub fn attempt(self) -> Outcome {
        let plan = self.plan;
        catch(|| self.outcome()).unwrap_or_else(|panic| {
            let record = catch(|| plan.locate_panic())
                .unwrap_or_else(|_| with_scenario_id(plan.loaded, Record::default()));
            Outcome::of_panic(plan.loaded, record, &panic)
        })
    }
}

impl<'a> Plan<'a> {
    pub(super) fn request(self) -> RunRequest<'a> {
        RunRequest { plan: self, watcher: None }
    }

    pub(super) fn sampler(&self) -> ReplicaSampler {
        let scenario = &self.loaded.scenario;
        let end = self.until.min(Time::ZERO + scenario.run.schedule().end_at);
        let mut sampler =
            if self.is_sampled { ReplicaSampler::of(scenario, end) } else { ReplicaSampler::only_at(end) };
        sampler.early_end = self.early_end.cloned();
        sampler
    }

    /// Makes a run without an observer of details, in a typed `World` if the build has one.
    fn record_fast(self, outliner: Option<&mut dyn Outliner>) -> Record {
        let scenario = &self.loaded.scenario;
        let model = scenario.model.get().runnable();
        let Some(outliner) = outliner else {
            return warmed(scenario, &mut || {
                let typed = typed::record(&self, None, &|run| model.run_typed(run));
                typed.unwrap_or_else(|| self.request().start().finish())
            });
        };
        // A runtime reports the order of its tasks only to an observer.
        if scenario.model.runtime().is_none()
            && let Some(record) = typed::record(&self, Some(&mut *outliner), &|run| model.run_typed(run))
        {
            return record;
        }
        Run::new(self, Some(Watcher::Outliner(outliner))).finish()
    }

    /// Repeats a run that has panicked, to find the node and the time. Other runs therefore need not track the node.
    fn locate_panic(self) -> Record {
        let request = RunRequest::new(self.loaded, self.seed).until(self.until);
        request.panics(Panics::Record).start().finish()
    }
}
