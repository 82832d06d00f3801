//! The user's own policies.
//!
//! `interface` has the trait, and `inputs` the facts that it reads. `settings` names an implementation: `expressions`, or
//! a type in the `registry`. Each client or node runs its policy through a `decider`.

pub mod decider;
pub mod decision;
mod expressions;
pub mod inputs;
pub mod interface;
mod number;
pub mod registry;
pub mod settings;
