//! The tables of subscriptions, pools and locks, which the terminal and the report both show.

use checks::metric::messaging::progress::{Progress, subscriptions};
use checks::metric::services::resources::{ResourceUse, resources};
use sim_core::records::Record;
use sim_core::types::number::{duration, moment, whole};

/// A table whose first column has names. The other columns have figures.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FigureTable {
    /// The title, in lower case.
    pub title: &'static str,
    /// The headings of the columns.
    pub head: &'static [&'static str],
    /// The cells of each row.
    pub rows: Vec<Vec<String>>,
}

/// Returns the tables for which the run has rows.
#[must_use]
pub fn service_tables(record: &Record) -> Vec<FigureTable> {
    let subscriptions = FigureTable {
        title: "subscriptions (time from publish to done)",
        head: &["subscription", "done", "p50", "p99", "max", "lag max", "lag at end"],
        rows: subscriptions(record).iter().map(subscription_row).collect(),
    };
    let resources = FigureTable {
        title: "pools and locks (all instances together)",
        head: &["pool or lock", "size", "held max", "waiting max", "timeouts", "deadlock"],
        rows: resources(record).iter().map(|resource| resource_row(resource, record)).collect(),
    };
    [subscriptions, resources].into_iter().filter(|table| !table.rows.is_empty()).collect()
}

fn subscription_row(progress: &Progress) -> Vec<String> {
    let within =
        |percent| progress.done_within(percent).map_or_else(|| "–".into(), |took| duration(took.0 as f64));
    let last = progress.lag.last().map_or(0, |(_, lag)| *lag);
    let done = whole(progress.done.len() as u64);
    vec![
        progress.name.clone(),
        done,
        within(50),
        within(99),
        within(100),
        whole(progress.lag_max()),
        whole(last),
    ]
}

fn resource_row(resource: &ResourceUse, record: &Record) -> Vec<String> {
    vec![
        resource.name.clone(),
        resource.size.map_or_else(|| "lock".into(), whole),
        whole(resource.held_max),
        whole(resource.waiting_max()),
        whole(resource.timeouts),
        resource
            .deadlocked_at
            .map_or_else(|| "–".into(), |at| format!("at {}", moment(at.0, record.ended.0))),
    ]
}
