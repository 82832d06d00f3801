//! Frozen copies of the released types that contain a scenario or a record, and the functions that use them.

mod check;
mod functions;
mod hunts;
mod methods;
mod results;
mod scenario;
mod strategy;
mod studies;

pub use check::CheckSpec;
pub use functions::{
    capsule, check_model, design_candidates, determinism_check, diagnose, explore, export, goals,
    grid_candidates, hunt, inspect, judges, limits_of, load, merge, merge_stopped, near, objectives,
    of_scenario, one_request, panic, past, record, reject_duplicates, run, run_interruptible, run_with_pulse,
    search, shrink, story, write_trace,
};
pub use hunts::{Bug, Hunt, Search};
pub use methods::Summarize;
pub use results::{
    Failing, Failure, Format, Inspection, Outcome, PartialRun, ReplayResult, ShrinkProgress, Shrunk,
};
pub use scenario::{Capsule, Scenario, ValidScenario};
pub use strategy::Strategy;
pub use studies::{Candidate, Cause, Merged, MergedResult, Plan, RunFindings, Study, SweepPlan};
