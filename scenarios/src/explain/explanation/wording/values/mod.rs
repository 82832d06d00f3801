//! Words the findings on the value of one operation.

pub mod lost;
pub mod repeated;
