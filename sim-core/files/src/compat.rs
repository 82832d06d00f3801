//! Keeps the paths and names from released versions available, so that existing programs still compile and stored data
//! still opens.

#[doc(hidden)]
pub use crate::abridge::truncate_middle as clipped;
#[doc(hidden)]
pub use crate::arrival_times::{ArrivalTimes as Seconds, parse_arrival_times as seconds};
#[doc(hidden)]
pub use crate::date::{Timestamp as Moment, format_date as day, parse_timestamp as moment};
#[doc(hidden)]
pub use crate::table::TableError as Misread;
