//! Your own checks and metrics, which judge the record of a finished run.

pub use checks::consistency::linearizability::{Object, Options, check_object};
pub use checks::metric::custom::MetricSet;
pub use checks::metric::descriptor::Better;
pub use checks::metric::{MetricDescriptor, Metrics, Phases};
pub use checks::properties::custom::{Check, Finished};

/// The result of a check, with a constructor for each kind.
pub mod verdict {
    pub use checks::verdict::{DetailedVerdict, Verdict, Witness, WitnessEdge, fail, pass, told, unknown};
}
