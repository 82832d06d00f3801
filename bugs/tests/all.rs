//! Tests of the tools that run a scenario many times.

mod advise;
mod causes;
mod deadlines;
mod hunting;
mod outage_stories;
mod pairing;
mod shrinking;
