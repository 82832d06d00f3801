//! Keeps the paths and names from released versions available, so that existing programs still compile and stored data
//! still opens.

pub use crate::abridge::truncate_middle as clipped;
pub use crate::arrival_times::{ArrivalTimes as Seconds, parse_arrival_times as seconds};
pub use crate::date::{Timestamp as Moment, format_date as day, parse_timestamp as moment};
pub use crate::table::TableError as Misread;
