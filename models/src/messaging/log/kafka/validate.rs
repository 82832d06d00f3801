//! Validation of the preset's settings, in Kafka's names and units.

use sim_core::ConfigError;

use super::config::Kafka;
use crate::messaging::log::Acks;
use crate::messaging::log::config::{BATCHES_TO_RETAIN, Checked, MIN_DURATION, fail};

/// The fields that `PartitionedLog::check` validates, with the preset's names for them.
const FIELD_NAMES: [(&str, &str); 4] = [
    ("partitions", "num_partitions"),
    ("replication_factor", "default_replication_factor"),
    ("max_in_flight", "max_in_flight_requests_per_connection"),
    ("name", "group_id"),
];

const MIN_MS: u64 = MIN_DURATION.0 / 1_000_000;

/// A lower bound: the field, its value, the bound, and the bound's formula.
type Minimum = (&'static str, u32, u64, &'static str);

fn check_minimums(prefix: &str, minimums: &[Minimum]) -> Checked {
    match minimums.iter().find(|(_, found, min, _)| u64::from(*found) < *min) {
        Some((field, found, min, formula)) => {
            fail(&format!("{prefix}{field}"), format!("at least {formula}{min}, found {found}"))
        }
        None => Ok(()),
    }
}

fn twice(ms: u32) -> u64 {
    2 * u64::from(ms)
}

impl Kafka {
    /// Validates the settings for a cluster of `nodes` nodes.
    pub(super) fn check(&self, nodes: u32) -> Checked {
        self.check_bounds()?;
        self.check_idempotence()?;
        if let Some(found) = self.flush_messages.filter(|messages| *messages != 1) {
            return fail("flush_messages", format!("only 1 is modeled, found {found}; use 1 or omit it"));
        }
        let (replicas, found) = (self.default_replication_factor, self.min_insync_replicas);
        if replicas > 0 && !(1..=replicas).contains(&found) {
            let range = format!("1 to {replicas} (the value of default_replication_factor)");
            return fail("min_insync_replicas", format!("expected {range}, found {found}"));
        }
        self.log().check(nodes).map_err(|ConfigError { path, message }| {
            let (prefix, field) = path.split_at(path.rfind('.').map_or(0, |dot| dot + 1));
            let renamed = FIELD_NAMES.iter().find(|(base, _)| *base == field);
            ConfigError::new(format!("{prefix}{}", renamed.map_or(field, |(_, own)| own)), message)
        })
    }

    fn check_bounds(&self) -> Checked {
        let delivery = u64::from(self.linger_ms) + u64::from(self.request_timeout_ms);
        let (session, lag) = (self.broker_session_timeout_ms, self.replica_lag_time_max_ms);
        let (heartbeat, fetch) = (self.broker_heartbeat_interval_ms, self.replica_fetch_wait_max_ms);
        check_minimums(
            "",
            &[
                ("broker_heartbeat_interval_ms", heartbeat, MIN_MS, ""),
                (
                    "broker_session_timeout_ms",
                    session,
                    twice(heartbeat),
                    "2 * broker_heartbeat_interval_ms = ",
                ),
                ("replica_fetch_wait_max_ms", fetch, MIN_MS, ""),
                ("replica_lag_time_max_ms", lag, twice(fetch), "2 * replica_fetch_wait_max_ms = "),
                (
                    "leader_imbalance_check_interval_seconds",
                    self.leader_imbalance_check_interval_seconds,
                    1,
                    "",
                ),
                ("retry_backoff_ms", self.retry_backoff_ms, MIN_MS, ""),
                ("retry_backoff_max_ms", self.retry_backoff_max_ms, MIN_MS, ""),
                ("reconnect_backoff_ms", self.reconnect_ms().0, MIN_MS, ""),
                ("reconnect_backoff_max_ms", self.reconnect_ms().1, MIN_MS, ""),
                ("request_timeout_ms", self.request_timeout_ms, MIN_MS, ""),
                (
                    "delivery_timeout_ms",
                    self.delivery_timeout_ms,
                    delivery,
                    "linger_ms + request_timeout_ms = ",
                ),
                ("metadata_max_age_ms", self.metadata_max_age_ms, MIN_MS, ""),
                ("record_bytes", self.record_bytes, 1, ""),
            ],
        )?;
        self.groups.iter().enumerate().try_for_each(|(index, group)| {
            let (heartbeat, session) = (group.heartbeat_interval_ms, group.session_timeout_ms);
            let minimums = [
                ("heartbeat_interval_ms", heartbeat, MIN_MS, ""),
                ("session_timeout_ms", session, twice(heartbeat), "2 * heartbeat_interval_ms = "),
                ("max_poll_interval_ms", group.max_poll_interval_ms, MIN_MS, ""),
                ("auto_commit_interval_ms", group.auto_commit_interval_ms, MIN_MS, ""),
            ];
            check_minimums(&format!("groups[{index}]."), &minimums)
        })
    }

    /// Rejects the settings that Kafka's producer rejects if idempotence is set explicitly.
    fn check_idempotence(&self) -> Checked {
        let in_flight = self.max_in_flight_requests_per_connection as usize;
        let conflicts = [
            ("acks", self.acks != Acks::All, "All"),
            ("retries", self.retries == 0, "at least 1"),
            ("max_in_flight_requests_per_connection", in_flight > BATCHES_TO_RETAIN, "at most 5"),
        ];
        match conflicts.iter().find(|(_, conflicts, _)| *conflicts && self.enable_idempotence == Some(true)) {
            Some((field, _, valid)) => fail(field, format!("`enable_idempotence: true` requires {valid}")),
            None => Ok(()),
        }
    }
}
