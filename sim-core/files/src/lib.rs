//! Tolerant parsing of input files: decodes bytes to text and text to tables, as saved by Windows tools, spreadsheets,
//! editors and scripts. The crate does not interpret the contents.
//! This crate is internal, and has no stable API.
//!
//! A format is inferred only when it is unambiguous. Otherwise the error gives the position, the offending text and the
//! fix.

mod abridge;
mod arrival_times;
mod date;
mod file_type;
mod gzip;
mod inputs;
pub mod lookalike;
mod number;
mod stream;
mod table;
pub mod text;

pub use abridge::{abridged, abridged_lines, shortened, truncate_middle};
pub use arrival_times::{ArrivalTimes, parse_arrival_times};
pub use date::{Timestamp, format_date, parse_timestamp};
pub use inputs::{is_input, note_input};
pub use lookalike::lookalike;
pub use stream::stream;
pub use table::TableError;
pub use text::{line_and_column, read, text};
