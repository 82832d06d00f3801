//! Method names from released versions, kept for compatibility. Each forwards to the method's current name.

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

#[cfg(feature = "pictures")]
impl<'a> crate::charts::frames::fault_strip::FaultStrip<'a> {
    #[doc(hidden)]
    #[deprecated = "renamed to `draw_background`"]
    pub fn ground(
        &self,
        canvas: &mut crate::draw::canvas::Canvas,
        chart: &crate::draw::chart::Chart,
        top: f64,
    ) {
        self.draw_background(canvas, chart, top)
    }
}

impl crate::data::operations::Bins {
    #[doc(hidden)]
    #[deprecated = "renamed to `by_completion`"]
    pub fn round(record: &sim_core::Record, end_ns: u64, max_bins: usize) -> crate::data::operations::Bins {
        Self::by_completion(record, end_ns, max_bins)
    }

    #[doc(hidden)]
    #[deprecated = "renamed to `by_invocation`"]
    pub fn exactly(record: &sim_core::Record, end_ns: u64, many: usize) -> crate::data::operations::Bins {
        Self::by_invocation(record, end_ns, many)
    }
}
