//! Method names from earlier releases, kept for compatibility. Each forwards to the method with the current name.

impl crate::engine::World<crate::engine::nodes::any_node::AnyNode> {
    #[doc(hidden)]
    #[deprecated = "renamed to `run_erased`"]
    pub fn go_on(
        &mut self,
        until: crate::types::time::Time,
        observer: Option<
            &mut dyn crate::engine::observer::DynObserver<crate::engine::nodes::any_node::AnyNode>,
        >,
    ) -> std::ops::ControlFlow<crate::records::Violation> {
        self.run_erased(until, observer)
    }
}

impl super::released::ClientConfig {
    #[doc(hidden)]
    #[deprecated = "renamed to `validate_retry`"]
    pub fn validate_patience(&self) -> Result<(), (String, String)> {
        self.validate_retry()
    }
}

impl crate::policy::bulkhead::Bulkhead {
    #[doc(hidden)]
    #[deprecated = "renamed to `admit_next`"]
    pub fn seat(&mut self) -> Option<u32> {
        self.admit_next()
    }
}

impl crate::policy::coalesce::Coalesce {
    #[doc(hidden)]
    #[deprecated = "renamed to `complete`"]
    pub fn land(&mut self, key: u64) -> Vec<u32> {
        self.complete(key)
    }
}

impl<M, T> super::released::Effect<M, T> {
    #[doc(hidden)]
    #[deprecated = "renamed to `map`"]
    pub fn turn<M2, T2>(
        self,
        message: impl FnOnce(M) -> M2,
        timer: impl FnOnce(T) -> T2,
    ) -> super::released::Effect<M2, T2> {
        self.map(message, timer)
    }
}

impl<M, T> crate::nodes::context::Context<'_, M, T> {
    #[doc(hidden)]
    #[deprecated = "renamed to `speed_up_work`"]
    pub fn go_on(&self, work: &mut crate::nodes::context::ScheduledWork) -> bool {
        self.speed_up_work(work)
    }

    #[doc(hidden)]
    #[deprecated = "renamed to `delay_work`"]
    pub fn fall_behind(
        &self,
        work: &mut crate::nodes::context::ScheduledWork,
        paused_for: crate::types::time::SimDuration,
    ) {
        self.delay_work(work, paused_for)
    }

    #[doc(hidden)]
    #[deprecated = "renamed to `work_due_at`"]
    pub fn under_way(&self, done: crate::types::time::Time) -> crate::nodes::context::ScheduledWork {
        self.work_due_at(done)
    }
}

impl super::released::Fault {
    #[doc(hidden)]
    #[deprecated = "renamed to `affects_links`"]
    pub fn is_of_links(&self) -> bool {
        self.affects_links()
    }

    #[doc(hidden)]
    #[deprecated = "renamed to `can_target_clients`"]
    pub fn is_of_clients(&self) -> bool {
        self.can_target_clients()
    }
}

impl crate::records::history::Entry {
    #[doc(hidden)]
    #[deprecated = "renamed to `is_degraded`"]
    pub fn is_lesser(&self) -> bool {
        self.is_degraded()
    }
}

impl crate::env::network::topology::Topology {
    #[doc(hidden)]
    #[deprecated = "renamed to `zone_names`"]
    pub fn places(&self) -> Vec<String> {
        self.zone_names()
    }

    #[doc(hidden)]
    #[deprecated = "renamed to `find_zone`"]
    pub fn place(&self, name: &str) -> Option<crate::env::network::topology::ZoneId> {
        self.find_zone(name)
    }
}

impl crate::env::network::topology::Placement {
    #[doc(hidden)]
    #[deprecated = "renamed to `zone_of`"]
    pub fn place(&self, peer: crate::types::peer::Peer) -> crate::env::network::topology::ZoneId {
        self.zone_of(peer)
    }
}

impl crate::engine::limits::ProgressHandle {
    #[doc(hidden)]
    #[deprecated = "renamed to `stop_for_low_memory`"]
    pub fn run_short(&self) {
        self.stop_for_low_memory()
    }

    #[doc(hidden)]
    #[deprecated = "renamed to `is_low_on_memory`"]
    pub fn is_short(&self) -> bool {
        self.is_low_on_memory()
    }
}

impl<N: crate::engine::nodes::dispatch::EngineNode> crate::engine::World<N> {
    #[doc(hidden)]
    #[deprecated = "renamed to `enable_causal_links`"]
    pub fn tell_links(&mut self) {
        self.enable_causal_links()
    }
}

impl crate::engine::shared_config::ClockConfig {
    #[doc(hidden)]
    #[deprecated = "renamed to `is_perfect`"]
    pub fn is_true(&self) -> bool {
        self.is_perfect()
    }
}
