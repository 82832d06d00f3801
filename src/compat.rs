//! Preserves the paths and names used by released versions, so that existing programs still compile and stored data
//! still loads.

#[doc(hidden)]
pub use scenarios::{registry, schema};

pub(crate) mod prelude {
    #[doc(hidden)]
    pub use checks::MetricDescriptor as About;
    #[doc(hidden)]
    pub use checks::verdict::DetailedVerdict as Judged;
    #[doc(hidden)]
    pub use models::ObservedAt as Moment;
    #[doc(hidden)]
    pub use sim_core::{SimDuration as Span, Vocabulary as Words};
}
