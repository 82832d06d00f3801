//! Charts the percentage of stale reads over time. A read is stale if it misses a write that completed before the read
//! began. The subtitle gives the age of the stalest read.
//!
//! Requires a register history with unique written values; otherwise a read's age is unknown.

use std::collections::BTreeMap;

use checks::consistency::weak::staleness::measure;
use sim_core::{Call, Value};

use crate::charts::frames::time_series::{ChartOptions, Line, over_time};
use crate::data::Run;
use crate::data::lanes::end_ns;
use crate::draw::number::duration;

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
    let mut windows: BTreeMap<u64, (u64, u64)> = BTreeMap::new();
    for age in &ages {
        let index = entries[age.entry].invoked.0 / window;
        let (all, stale) = windows.entry(index).or_default();
        *all += 1;
        *stale += u64::from(age.versions > 0);
    }
    let share = |(index, (all, stale)): (&u64, &(u64, u64))| {
        (index.saturating_mul(window).saturating_add(window / 2), 100.0 * *stale as f64 / *all as f64)
    };
    let points: Vec<(u64, f64)> = windows.iter().map(share).collect();
    let stale = ages.iter().filter(|age| age.versions > 0).count();
    let oldest = duration(oldest.0 as f64);
    let summary = format!("{stale} of {}, up to {oldest} old", ages.len());
    let story = format!(
        "{stale} of {} reads missed a write that had ended before they began, by up to {oldest}",
        ages.len()
    );
    let words = ChartOptions {
        picture: "staleness",
        width: run.width(),
        story: &story,
        axis: "stale reads, %",
        at_least: 1.0,
        level: None,
    };
    over_time(run.record, vec![Line { name: "stale reads".into(), said: summary, points }], words)
}
