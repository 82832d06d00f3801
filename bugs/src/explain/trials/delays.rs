//! Finds the few delays of async tasks that a failure needs.

use sim_core::nodes::tasks::{TaskDelay, TaskEvent};

use super::failure::TrialResult;
use super::runner::Runner;
use crate::shrink::task_order::with_delays;

/// Maximum number of runs of the search.
const RUNS_MAX: usize = 60;

/// Removes delays for as long as this very failure remains. Returns all if it needs none.
pub fn needed(runner: &mut Runner<'_>) -> Vec<TaskDelay> {
    let delay_of = |(.., event): &(_, _, TaskEvent)| match event {
        TaskEvent::Delayed(delay) => Some(delay.clone()),
        _ => None,
    };
    let mut delays = Vec::from_iter(runner.run.tasks.iter().filter_map(delay_of));
    let mut fate = |delays: &[TaskDelay]| runner.fate(&with_delays(&runner.base, delays));
    if !fate(&[]).is_some_and(TrialResult::is_cure) {
        return delays;
    }
    let mut size = delays.len();
    let mut runs = 0..RUNS_MAX;
    while size > 1 {
        size = size.min(delays.len()).div_ceil(2);
        for (start, _) in (0..delays.len()).step_by(size).rev().zip(&mut runs) {
            let rest = [&delays[..start], &delays[delays.len().min(start + size)..]].concat();
            if !rest.is_empty() && fate(&rest) == Some(TrialResult::Remains) {
                delays = rest;
            }
        }
    }
    delays
}
