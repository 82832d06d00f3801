//! Charts the percentage of stale reads over time. A read is stale if it misses a write that completed before the read
//! began. The subtitle gives the age of the stalest read.
//!
//! Requires a register history with unique written values; otherwise a read's age is unknown.

use checks::weak::staleness::measure;
use sim_core::lists::CollectVec as _;
use sim_core::sorted::SortedMap;
use sim_core::value::{Call, Value};

use crate::input::Run;
use crate::lanes::end_ns;
use crate::number::duration;
use crate::plots::over_time::{Line, Words, over_time};

/// Number of time windows per run.
const WINDOWS: u64 = 60;

/// Draws the stale-read chart. Returns `None` if no read was stale.
#[must_use]
pub fn staleness(run: &Run<'_>) -> Option<String> {
    let entries = &run.record.history.entries;
    let registers = entries.iter().all(|entry| {
        matches!(entry.operation.call, Call::Read | Call::Write(_) | Call::Delete | Call::Cas { .. })
    });
    let writes = entries.iter().any(|entry| matches!(entry.operation.call, Call::Write(_)));
    if !registers || !writes {
        return None;
    }
    let ages = measure(&run.record.history, &Value::Nil).ok()?;
    let oldest = ages.iter().map(|age| age.time).max().filter(|age| age.0 > 0)?;
    let window = (end_ns(run.record) / WINDOWS).max(1);
    let mut windows: SortedMap<u64, (u64, u64)> = SortedMap::new();
    for age in &ages {
        let place = entries[age.entry].invoked.0 / window;
        let (all, stale) = windows.entry(place).or_default();
        *all += 1;
        *stale += u64::from(age.versions > 0);
    }
    let share = |(place, (all, stale)): (&u64, &(u64, u64))| {
        (place.saturating_mul(window).saturating_add(window / 2), 100.0 * *stale as f64 / *all as f64)
    };
    let points: Vec<(u64, f64)> = windows.iter().map(share).collect_vec();
    let stale = ages.iter().filter(|age| age.versions > 0).count();
    let oldest = duration(oldest.0 as f64);
    let said = format!("{stale} of {}, up to {oldest} old", ages.len());
    let story = format!(
        "{stale} of {} reads missed a write that had ended before they began, by up to {oldest}",
        ages.len()
    );
    let words = Words {
        picture: "staleness",
        width: run.width(),
        story: &story,
        axis: "stale reads, %",
        at_least: 1.0,
        level: None,
    };
    over_time(run.record, vec![Line { name: "stale reads".into(), said, points }], words)
}
