//! The paths and names of released versions. Existing programs keep compiling, and stored data keeps opening.

pub use scenarios::{registry, schema};

pub(crate) mod prelude {
    pub use checks::MetricDescriptor as About;
    pub use checks::verdict::DetailedVerdict as Judged;
    pub use models::ObservedAt as Moment;
    pub use sim_core::{SimDuration as Span, Vocabulary as Words};
}
