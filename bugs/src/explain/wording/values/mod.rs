//! Words the findings on the value of one operation.

pub(crate) mod lost;
pub(crate) mod repeated;
