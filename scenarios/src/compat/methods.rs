//! Method names from released versions, kept for compatibility. Each forwards to the method's current name.

impl crate::decide::advise::result::Advice {
    #[doc(hidden)]
    #[deprecated = "renamed to `rejections`"]
    pub fn unfit(&self, study: &super::released::Study) -> Vec<String> {
        self.rejections(&sim_core::__private::compat::Frozen::thaw(study))
    }
}

impl crate::campaigns::log_format::Lines {
    #[doc(hidden)]
    #[deprecated = "renamed to `offset_of`"]
    pub fn begins(&self, hash: &str, seed: u64) -> Option<usize> {
        self.offset_of(hash, seed)
    }
}

impl crate::campaigns::seeds::Seeds {
    #[doc(hidden)]
    #[deprecated = "renamed to `contains`"]
    pub fn has(&self, seed: u64) -> bool {
        self.contains(seed)
    }
}

impl crate::campaigns::manifest::ManifestEntry {
    #[doc(hidden)]
    #[deprecated = "renamed to `has_same_arguments`"]
    pub fn is_as_typed(&self, other: &crate::campaigns::manifest::ManifestEntry) -> bool {
        self.has_same_arguments(other)
    }
}

impl crate::decide::compare::comparison::MetricComparison {
    #[doc(hidden)]
    #[deprecated = "renamed to `differ_significantly`"]
    pub fn are_told_apart(&self, a: usize, b: usize, pairs: usize) -> bool {
        self.differ_significantly(a, b, pairs)
    }
}

impl crate::decide::compare::comparison::Comparison {
    #[doc(hidden)]
    #[deprecated = "renamed to `metastable_command`"]
    pub fn beyond(&self) -> Option<String> {
        self.metastable_command()
    }
}

impl crate::decide::compare::gate_result::GateResult {
    #[doc(hidden)]
    #[deprecated = "renamed to `summary`"]
    pub fn words(&self) -> String {
        self.summary()
    }
}

impl crate::compat::released::Strategy {
    #[doc(hidden)]
    #[deprecated = "renamed to `name_and_help`"]
    pub const fn told(self) -> (&'static str, &'static str) {
        self.name_and_help()
    }
}

impl crate::format::header_comment::Header {
    #[doc(hidden)]
    #[deprecated = "renamed to `first_problem`"]
    pub fn lacks(&self) -> Option<String> {
        self.first_problem()
    }
}

impl super::released::Outcome {
    #[doc(hidden)]
    #[deprecated = "renamed to `rare_pass_note`"]
    pub fn seldom_passed(&self, loaded: &super::released::ValidScenario) -> Option<String> {
        self.rare_pass_note(loaded)
    }
}

impl super::released::Scenario {
    #[doc(hidden)]
    #[deprecated = "renamed to `all_checks`"]
    pub fn judged(&self) -> impl Iterator<Item = &super::released::CheckSpec> {
        self.all_checks()
    }
}
