//! The detectors: functions from a case to the candidates for its story. They make no trial and no text.

pub(crate) mod exchanges;
pub(crate) mod faults;
pub(crate) mod lost_changes;
pub(crate) mod outages;
pub(crate) mod races;
pub(crate) mod reports;
pub(crate) mod safety;
pub(crate) mod values;
