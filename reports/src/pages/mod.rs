//! HTML pages, and the functions that write them to a folder.

pub(crate) mod atomic_write;
#[cfg(feature = "pictures")]
pub(crate) mod fleet;
pub(crate) mod player;
#[cfg(feature = "pictures")]
pub(crate) mod run;
#[cfg(feature = "pictures")]
pub(crate) mod study;
pub(crate) mod table;
#[cfg(feature = "pictures")]
pub(crate) mod write_reports;
#[cfg(feature = "pictures")]
pub(crate) mod write_studies;
