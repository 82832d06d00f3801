//! Tolerant parsing of input files: decodes bytes to text and text to tables, as saved by Windows tools, spreadsheets,
//! editors and scripts. The crate does not interpret the contents.
//!
//! A format is inferred only when it is unambiguous. Otherwise the error gives the position, the offending text and the
//! fix.

mod abridge;
mod date;
mod kind;
mod lookalike;
mod number;
mod seconds;
mod table;
mod text;

pub use abridge::{abridged, abridged_lines, clipped};
pub use date::{Moment, day, moment};
pub use lookalike::lookalike;
pub use seconds::{Seconds, seconds};
pub use table::Misread;
pub use text::{line_and_column, read, text};
