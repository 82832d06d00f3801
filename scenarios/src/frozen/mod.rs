//! Released items and behavior that have a replacement. They remain for existing programs.

mod fault_lines;
pub(crate) mod sizes;
