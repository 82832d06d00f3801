//! Runs that a viewer has changed, and what the player and `squall run` say about them: captions, the changes in words,
//! and whether they solve a puzzle.
//!
//! A [`World`] is a scenario's text with changes. A [`Link`] is the same in the form of the player's address. The judge
//! sees only the loaded scenario, so a link, a page and `--set` get the same answer.

mod edits;
mod extras;
mod header;
mod homework;
mod judge;
mod link;
mod moves;
mod outline;
mod player;
mod refusal;
mod world;

pub use judge::{Judgement, Referee};
pub use link::Link;
pub use player::for_player;
pub use refusal::Refusal;
pub use world::World;
