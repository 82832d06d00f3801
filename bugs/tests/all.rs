//! All integration tests of this crate, in one binary.

mod causes;
mod hunting;
mod outage_stories;
mod shrinking;
