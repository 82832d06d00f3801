//! Settings for log retention and compaction, with their defaults and validation.

use serde::{Deserialize, Serialize};
use sim_core::ConfigError;
use sim_core::{Describe, Ratio, SimDuration};

/// Retention and compaction for topic 0. Brokers remove old records one segment at a time. The active (last) segment
/// remains until all its records have expired, and its last batch always remains.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields, default)]
pub struct Cleanup {
    /// Time for which brokers retain records (`retention.ms`, `log.retention.ms`). Consumers must read them within this
    /// time. Default: no limit; Kafka's own default is 7 days.
    pub retention: Option<SimDuration>,
    /// Number of records that a partition retains. Like Kafka's `retention.bytes`, but in records. Default: no limit.
    pub retention_records: Option<u64>,
    /// Compaction: brokers keep the latest record of each key (`cleanup.policy=compact`). Default: none.
    pub compaction: Option<Compaction>,
    /// Time after which brokers begin a new segment (`segment.ms`). Default: 7 days.
    pub segment_time: SimDuration,
    /// Number of records after which brokers begin a new segment. Like Kafka's `segment.bytes`, but in records.
    /// Default: 1 million.
    pub segment_records: u64,
    /// Interval at which brokers check for records to remove (`log.retention.check.interval.ms`). Default: 5 min.
    pub interval: SimDuration,
}

/// Log compaction, which keeps only the latest record of each key.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields, default)]
pub struct Compaction {
    /// Time for which a tombstone is retained after a compaction first sees it (`delete.retention.ms`). A consumer that
    /// takes longer to read the log may miss the deletion. Default: 1 day.
    pub delete_retention: SimDuration,
    /// Minimum age of a record before compaction may remove it (`min.compaction.lag.ms`). Default: 0.
    pub min_lag: SimDuration,
    /// Fraction of the log that must be uncompacted before a compaction starts (`min.cleanable.dirty.ratio`). Default:
    /// 50%.
    pub dirty_ratio: Ratio,
}

const DAY: SimDuration = SimDuration::secs(24 * 3600);

impl Default for Cleanup {
    fn default() -> Cleanup {
        Cleanup {
            retention: None,
            retention_records: None,
            compaction: None,
            segment_time: SimDuration::secs(7 * 24 * 3600),
            segment_records: 1_000_000,
            interval: SimDuration::secs(300),
        }
    }
}

impl Default for Compaction {
    fn default() -> Compaction {
        Compaction { delete_retention: DAY, min_lag: SimDuration::ZERO, dirty_ratio: Ratio::HALF }
    }
}

impl Cleanup {
    /// Validates the settings.
    ///
    /// # Errors
    /// Returns the name of the invalid field and the reason.
    pub(in crate::messaging::log) fn check(&self) -> Result<(), ConfigError> {
        if self.retention.is_none() && self.retention_records.is_none() && self.compaction.is_none() {
            return Err(ConfigError::new(
                "retention",
                "retention, retention_records or compaction is required",
            ));
        }
        for (field, found) in [("interval", self.interval), ("segment_time", self.segment_time)] {
            if found < SimDuration::ms(10) {
                return Err(ConfigError::new(field, format!("10ms at least, found {found}")));
            }
        }
        if self.segment_records == 0 {
            return Err(ConfigError::new("segment_records", "1 at least, found 0"));
        }
        Ok(())
    }
}
