//! Preserves the paths and names used by released versions, so that existing programs still compile and stored data
//! still loads.

pub use scenarios::{registry, schema};

pub(crate) mod prelude {
    pub use checks::MetricDescriptor as About;
    pub use checks::verdict::DetailedVerdict as Judged;
    pub use models::ObservedAt as Moment;
    pub use sim_core::{SimDuration as Span, Vocabulary as Words};
}
