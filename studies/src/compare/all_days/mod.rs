//! A comparison over all bad days.
//!
//! `refutation` searches the `days`, on which `waivers` keeps chance from failing a gate. `balance` weighs the gains and
//! the losses, and `recommendation` chooses.

pub mod balance;
pub mod days;
pub mod recommendation;
pub mod refutation;
mod waivers;
