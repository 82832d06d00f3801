//! The findings that `sweep` and `compare` share: curves, failed checks, and the result of a saved run.

pub(crate) mod answer;
pub(crate) mod curves;
pub(crate) mod failed_checks;
pub(crate) mod metric_names;
pub(crate) mod saved_run;
pub(crate) mod trend;
