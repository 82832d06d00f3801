//! The quantities that users ask of every model in the same words.

/// A quantity that has the same name in every model. [`Model::quantities`](super::Model::quantities) maps it to a metric.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum CommonQuantity {
    /// The share of operations that succeed.
    Availability,
    /// The share of operations that do not succeed.
    ErrorRate,
    /// The number of operations that do not succeed.
    Errors,
    /// Successful operations per second.
    Throughput,
    /// The duration of successful operations.
    Latency,
    /// The longest time in which no operation succeeds.
    Downtime,
    /// The share of reads that miss a completed write.
    StaleReads,
    /// The number of acknowledged writes that are gone.
    LostWrites,
    /// The number of effects or records that occur more than once.
    Duplicates,
    /// The distance by which readers or consumers trail the writers.
    Lag,
    /// The time until all nodes agree.
    ConvergenceTime,
    /// The time until a crash is noticed.
    DetectionTime,
    /// The number of messages sent.
    Messages,
}

impl CommonQuantity {
    /// All quantities.
    pub const ALL: &'static [CommonQuantity] = &[
        CommonQuantity::Availability,
        CommonQuantity::ErrorRate,
        CommonQuantity::Errors,
        CommonQuantity::Throughput,
        CommonQuantity::Latency,
        CommonQuantity::Downtime,
        CommonQuantity::StaleReads,
        CommonQuantity::LostWrites,
        CommonQuantity::Duplicates,
        CommonQuantity::Lag,
        CommonQuantity::ConvergenceTime,
        CommonQuantity::DetectionTime,
        CommonQuantity::Messages,
    ];

    /// The metrics of a store whose clients read and write keys.
    pub const OF_STORE: &'static [(CommonQuantity, &'static str)] = &[
        (CommonQuantity::StaleReads, "stale_share"),
        (CommonQuantity::LostWrites, "lost_writes"),
        (CommonQuantity::ConvergenceTime, "converged_ms"),
    ];

    /// The metrics of a store that replicates one log.
    pub(crate) const OF_LOG: &'static [(CommonQuantity, &'static str)] = &[
        (CommonQuantity::StaleReads, "stale_share"),
        (CommonQuantity::LostWrites, "lost_writes"),
        (CommonQuantity::Lag, "replica_lag_ms_max"),
        (CommonQuantity::ConvergenceTime, "catch_up_ms"),
    ];

    /// Returns the name that users type.
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            CommonQuantity::Availability => "availability",
            CommonQuantity::ErrorRate => "error_rate",
            CommonQuantity::Errors => "errors",
            CommonQuantity::Throughput => "throughput",
            CommonQuantity::Latency => "latency",
            CommonQuantity::Downtime => "downtime",
            CommonQuantity::StaleReads => "stale_reads",
            CommonQuantity::LostWrites => "lost_writes",
            CommonQuantity::Duplicates => "duplicates",
            CommonQuantity::Lag => "lag",
            CommonQuantity::ConvergenceTime => "convergence_time",
            CommonQuantity::DetectionTime => "detection_time",
            CommonQuantity::Messages => "messages",
        }
    }
}
