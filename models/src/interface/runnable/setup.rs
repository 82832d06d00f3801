//! The settings of a run that do not depend on its node type.

use std::sync::Arc;

use sim_core::__private::{Change, EngineNode, FaultSpec, Limits, ProgressHandle, Refiner, WorldConfig};
use sim_core::{FailureRules, NodeGroup, World};

/// Everything that a `World` needs besides its node groups. The caller has validated it.
pub struct Setup<'a> {
    /// The configuration, without groups.
    pub config: WorldConfig<()>,
    /// The fault plan.
    pub faults: Vec<FaultSpec>,
    /// The rules of each client group.
    pub failure_rules: Vec<FailureRules>,
    /// See `World::set_refiner`.
    pub refiner: Option<Box<dyn Refiner>>,
    /// The interventions.
    pub changes: &'a [Change],
    /// The run's resource limits.
    pub limits: Limits,
    /// Handle that reports the run's progress to other threads.
    pub pulse: Option<Arc<ProgressHandle>>,
}

impl Setup<'_> {
    /// Builds the `World`, ready to run.
    ///
    /// # Panics
    /// The settings are invalid.
    #[must_use]
    pub fn build<N: EngineNode>(self, groups: Vec<NodeGroup<N::Config>>) -> World<N> {
        let mut world = match World::with_faults(self.config.with_groups(groups), &self.faults) {
            Ok(world) => world,
            Err(error) => panic!("a scenario that was loaded must be a valid world: {error}"),
        };
        for (group, rules) in self.failure_rules.iter().enumerate() {
            world.set_failure_rules(group, rules);
        }
        if let Some(refiner) = self.refiner {
            world.set_refiner(refiner);
        }
        if let Err(error) = world.change(self.changes) {
            panic!("a scenario that was loaded must have valid changes: {error}");
        }
        world.limit(self.limits, self.pulse);
        world
    }
}
