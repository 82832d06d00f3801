//! All integration tests of this crate, in one binary.

mod anything;
mod hostile_text;
mod made;
mod pictures;
mod played;
mod sheet;
mod spread;
mod toy;
