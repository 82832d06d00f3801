//! A comparison over all bad days.
//!
//! `refutation` searches the `days`, on which `waivers` keeps chance from failing a gate. `balance` weighs the gains and
//! the losses, and `recommendation` chooses. A `review` holds all days, and `advice` words the choice.

pub mod advice;
pub mod balance;
pub mod days;
pub mod recommendation;
pub mod refutation;
pub mod review;
mod waivers;
