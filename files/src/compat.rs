//! The paths and names of released versions. Existing programs keep compiling, and stored data keeps opening.

pub use crate::abridge::truncate_middle as clipped;
pub use crate::arrival_times::{ArrivalTimes as Seconds, parse_arrival_times as seconds};
pub use crate::date::{Timestamp as Moment, format_date as day, parse_timestamp as moment};
pub use crate::table::TableError as Misread;
