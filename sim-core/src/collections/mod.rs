//! Containers for the event loop that allocate nothing in steady state.

pub(crate) mod fifo;
pub mod int_index;
pub mod int_map;
pub(crate) mod slab;
pub mod vec_growth;
