//! The key moments of a service graph in which work stalls: a deadlock, or a subscription that falls behind.

use checks::findings::Kind;
use checks::metric::messaging::progress::{Progress, of_topics};
use checks::metric::services::resources::resources;
use sim_core::SimDuration;
use sim_core::records::Record;

use super::moments::Candidates;
use crate::draw::number::whole;

/// A lag is reported if it stays at this many messages for this long. A log's lag includes the messages that are done
/// and not yet committed, so it rises between two commits of a healthy consumer too.
const LAG_MIN: (u64, SimDuration) = (100, SimDuration::secs(10));

/// Adds a service graph's first deadlock, and the peak of its highest lag.
pub(super) fn stalls(record: &Record, all: &mut Candidates) {
    let deadlocks = resources(record).into_iter().filter_map(|own| Some((own.deadlocked_at?, own.name)));
    if let Some((at, name)) = deadlocks.min() {
        all.add(98, Kind::Violation, at, format!("the requests that wait for {name} are in a deadlock"));
    }
    let is_behind = |progress: &Progress| {
        let mut stretches = progress.lag.split(|(_, lag)| *lag < LAG_MIN.0);
        stretches.any(|all| all.first().zip(all.last()).is_some_and(|(a, b)| b.0.since(a.0) >= LAG_MIN.1))
    };
    if let Some(worst) = of_topics(record).into_iter().filter(is_behind).max_by_key(Progress::lag_max)
        && let Some((at, lag)) = worst.lag.iter().rev().max_by_key(|(_, lag)| *lag)
    {
        all.add(55, Kind::Mark, *at, format!("the lag of {} peaks at {} messages", worst.name, whole(*lag)));
    }
}
