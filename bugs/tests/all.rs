//! All integration tests of this crate, in one binary.

mod causes;
mod deadlines;
mod hunting;
mod liveness;
mod outage_stories;
mod shrinking;
