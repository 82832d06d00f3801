//! The settings of a run that do not depend on its node type.

use std::sync::Arc;

use sim_core::clients::Refiner;
use sim_core::engine::WorldConfig;
use sim_core::engine::limits::{Limits, ProgressHandle};
use sim_core::engine::nodes::dispatch::EngineNode;
use sim_core::faults::intervention::Change;
use sim_core::records::shared_list::LongLists;
use sim_core::{NodeGroup, World};

/// Everything that a `World` needs besides its node groups. The caller has validated it.
pub struct Setup<'a> {
    /// The configuration, without groups.
    pub config: WorldConfig<()>,
    /// See `World::set_refiner`.
    pub refiner: Option<Box<dyn Refiner>>,
    /// The interventions.
    pub changes: &'a [Change],
    /// The run's resource limits.
    pub limits: Limits,
    pub long_lists: LongLists,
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
        let mut world = match World::create(self.config.with_groups(groups)) {
            Ok(world) => world,
            Err(error) => panic!("a scenario that was loaded must be a valid world: {error}"),
        };
        if let Some(refiner) = self.refiner {
            world.set_refiner(refiner);
        }
        if let Err(error) = world.change(self.changes) {
            panic!("a scenario that was loaded must have valid changes: {error}");
        }
        world.set_long_lists(self.long_lists);
        world.limit(self.limits, self.pulse);
        world
    }
}
