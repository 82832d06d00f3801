//! A comparison over all bad days.
//!
//! `refutation` searches the `days`, on which `waivers` keeps chance from failing a gate. `balance` weighs the gains and
//! the losses, and `recommendation` chooses.

pub(crate) mod balance;
pub(crate) mod days;
pub(crate) mod recommendation;
pub(crate) mod refutation;
mod waivers;
