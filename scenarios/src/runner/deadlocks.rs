//! Searches a run for deadlocks between its events, and stores them in the record.
//!
//! Like PostgreSQL, which searches after `deadlock_timeout`, Squall misses a deadlock that a short timeout ends first.

use std::collections::BTreeSet;

use models::interface::deadlock::{Deadlock, Deadlocks};
use sim_core::records::series::Series;
use sim_core::records::{DeadlockReport, Record};
use sim_core::{Measure, Peer, SimDuration, Time};

use crate::format::schema::Scenario;
use crate::runner::verdicts::deadlock::CHECK;

/// Interval between searches.
const INTERVAL: SimDuration = SimDuration::ms(100);
/// Maximum number of searches per run. Long runs use a longer interval.
const SEARCHES_MAX: u64 = 20_000;
/// Minimum time to the next search for each request that a search has examined.
const PAUSE_PER_REQUEST: SimDuration = SimDuration::us(500);
/// Maximum number of lines about holders and waiters.
const STORY_LINES_MAX: usize = 12;

/// The deadlocks of a run so far.
#[derive(Default)]
pub(crate) struct DeadlockWatch {
    /// Time of the next search; `None` if the model cannot deadlock.
    next: Option<Time>,
    interval: SimDuration,
    count: u64,
    first: Option<(Time, Deadlock)>,
    /// Time of the first search that no longer found the first deadlock.
    first_ended: Option<Time>,
    /// Members of the deadlocks that the latest search found.
    members: BTreeSet<(Peer, u64)>,
    series: Vec<(String, Measure)>,
}

impl DeadlockWatch {
    pub(crate) fn of(scenario: &Scenario) -> DeadlockWatch {
        let interval = INTERVAL.max(SimDuration(scenario.run.schedule().end_at.0 / SEARCHES_MAX));
        let next = scenario.model.get().may_deadlock().then(|| Time::ZERO + interval);
        DeadlockWatch { next, interval, ..DeadlockWatch::default() }
    }

    /// Returns the time of the next search.
    pub(crate) fn next(&self) -> Time {
        self.next.unwrap_or(Time::NEVER)
    }

    /// Calls `search` if a search is due, or if the run ends at `at`.
    pub(crate) fn observe(&mut self, at: Time, is_end: bool, search: impl FnOnce() -> Deadlocks) {
        if !self.next.is_some_and(|next| next <= at || is_end) {
            return;
        }
        let Deadlocks { found, examined, .. } = search();
        self.next = Some(at + self.interval.max(SimDuration(PAUSE_PER_REQUEST.0.saturating_mul(examined))));
        let members = found.iter().flat_map(|deadlock| deadlock.members.iter().copied()).collect();
        let earlier = std::mem::replace(&mut self.members, members);
        if let Some((_, first)) = &self.first
            && !first.members.iter().all(|member| self.members.contains(member))
        {
            self.first_ended.get_or_insert(at);
        }
        for deadlock in found {
            self.count += u64::from(!deadlock.members.iter().any(|member| earlier.contains(member)));
            for (name, node, waiters) in &deadlock.awaited {
                let measure = Measure { at, node: *node, value: i64::from(*waiters) };
                self.series.push((Series::Deadlocked.of(name), measure));
            }
            self.first.get_or_insert((at, deadlock));
        }
    }

    pub(crate) fn write_to(self, record: &mut Record) {
        let Some((at, Deadlock { summary, mut story, .. })) = self.first else { return };
        let seconds = |time: Time| format!("{:.3} s", time.0 as f64 / 1e9);
        if story.len() > STORY_LINES_MAX {
            let more = story.drain(STORY_LINES_MAX - 1..).count();
            story.push(format!("{more} more groups of requests take part"));
        }
        story.push(match self.first_ended {
            Some(ended) => {
                format!("a timeout, a cancellation or a failure broke it before {}", seconds(ended))
            }
            None => "it lasted until the end of the run".into(),
        });
        let others = if self.count > 1 { format!(" (the first of {})", self.count) } else { String::new() };
        let headline = format!("{summary}, found at {}{others}", seconds(at));
        record.deadlock = Some(DeadlockReport { headline, story });
        record.marks.insert(CHECK.into(), self.count);
        for (name, measure) in self.series {
            record.measures.entry(name).or_default().push(measure);
        }
    }
}
