//! Released items and formats that have a replacement. They remain for existing programs and stored records.

pub(crate) mod fault_line;
pub(crate) mod groups;
