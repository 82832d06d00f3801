//! The commands that search for a system's limits: the load that it can take, and the disturbance that it survives.

pub(crate) mod capacity;
mod capacity_table;
mod capacity_text;
pub(crate) mod metastable;
