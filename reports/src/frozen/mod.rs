//! Code that only keeps older public items working.

pub(crate) mod escape;
pub(crate) mod player;
pub(crate) mod roles;
