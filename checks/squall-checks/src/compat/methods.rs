//! Method names from earlier releases, kept for compatibility. Each forwards to the method's current name.

impl crate::metric::descriptor::MetricDescriptor {
    #[doc(hidden)]
    #[deprecated = "renamed to `neutral`"]
    pub const fn open(name: &'static str, text: &'static str) -> crate::metric::descriptor::MetricDescriptor {
        Self::neutral(name, text)
    }

    #[doc(hidden)]
    #[deprecated = "renamed to `matches`"]
    pub fn fits(&self, name: &str) -> bool {
        self.matches(name)
    }
}

impl<'h> crate::histories::key_names::NamedHistory<'h> {
    #[doc(hidden)]
    #[deprecated = "renamed to `key_label`"]
    pub fn called(&self, key: sim_core::Key) -> String {
        self.key_label(key)
    }
}

impl crate::histories::KeyNames {
    #[doc(hidden)]
    #[deprecated = "renamed to `key_label`"]
    pub fn called(&self, key: sim_core::Key) -> String {
        self.key_label(key)
    }

    #[doc(hidden)]
    #[deprecated = "renamed to `process_label`"]
    pub fn who(&self, process: u32) -> String {
        self.process_label(process)
    }
}

impl crate::stats::paired::Difference {
    #[doc(hidden)]
    #[deprecated = "renamed to `is_significant`"]
    pub fn is_clear(&self) -> bool {
        self.is_significant()
    }
}

impl crate::consistency::transactions::lattice::Anomaly {
    #[doc(hidden)]
    #[deprecated = "renamed to `is_detectable`"]
    pub fn is_sought(self) -> bool {
        self.is_detectable()
    }
}

impl crate::consistency::transactions::lattice::Model {
    #[doc(hidden)]
    #[deprecated = "renamed to `is_checkable`"]
    pub fn is_sought(self) -> bool {
        self.is_checkable()
    }
}

impl crate::consistency::transactions::lattice::sets::AnomalySet {
    #[doc(hidden)]
    #[deprecated = "renamed to `intersects`"]
    pub fn meets(self, other: crate::consistency::transactions::lattice::sets::AnomalySet) -> bool {
        self.intersects(other)
    }
}
