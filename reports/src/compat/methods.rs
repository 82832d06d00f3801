//! Method names from released versions, kept for compatibility. Each forwards to the method's current name.

use sim_core::__private::compat::Frozen;

impl crate::draw::canvas::Canvas {
    #[doc(hidden)]
    #[deprecated = "renamed to `with_tooltip`"]
    pub fn told(&mut self, tip: &str, draw: impl FnOnce(&mut crate::draw::canvas::Canvas)) {
        self.with_tooltip(tip, draw)
    }

    #[doc(hidden)]
    #[deprecated = "renamed to `rounded_rect`"]
    pub fn rounded(
        &mut self,
        rect: crate::draw::paint::Rect,
        radius: f64,
        paint: &crate::draw::paint::Paint,
    ) {
        self.rounded_rect(rect, radius, paint)
    }
}

impl<'a> crate::data::violation_context::ViolationContext<'a> {
    #[doc(hidden)]
    #[deprecated = "renamed to `process_name`"]
    pub fn who(&self, process: u32) -> String {
        self.process_name(process)
    }

    #[doc(hidden)]
    #[deprecated = "renamed to `node_name`"]
    pub fn node(&self, node: sim_core::Peer) -> String {
        self.node_name(node)
    }

    #[doc(hidden)]
    #[deprecated = "renamed to `format_call`"]
    pub fn asked(&self, operation: &sim_core::Operation) -> String {
        self.format_call(operation)
    }
}

impl crate::data::operations::Bins {
    #[doc(hidden)]
    #[deprecated = "renamed to `by_completion`"]
    pub fn round(record: &sim_core::Record, end_ns: u64, max_bins: usize) -> crate::data::operations::Bins {
        Self::by_completion(&record.thaw(), end_ns, max_bins)
    }

    #[doc(hidden)]
    #[deprecated = "renamed to `by_invocation`"]
    pub fn exactly(record: &sim_core::Record, end_ns: u64, many: usize) -> crate::data::operations::Bins {
        Self::by_invocation(&record.thaw(), end_ns, many)
    }
}
