//! The detectors: functions from a case to the candidates for its story. They make no trial and no text.

pub mod exchanges;
pub mod faults;
pub mod lost_changes;
pub mod outages;
pub mod races;
pub mod reports;
pub mod safety;
pub mod values;
