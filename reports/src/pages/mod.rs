//! HTML pages, and the functions that write them to a folder.

#[cfg(feature = "pictures")]
pub mod fleet;
pub mod folder;
#[cfg(feature = "pictures")]
pub mod hunt;
pub mod player;
#[cfg(feature = "pictures")]
pub mod run;
#[cfg(feature = "pictures")]
mod study;
pub mod table;
#[cfg(feature = "pictures")]
pub mod write_reports;
#[cfg(feature = "pictures")]
pub mod write_studies;
