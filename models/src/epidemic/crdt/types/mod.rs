//! The replicated data types, one per file: counters, sets, registers and a sequence (RGA).

pub(crate) mod g_counter;
pub(crate) mod g_set;
pub(crate) mod lww_register;
pub(crate) mod mv_register;
pub(crate) mod or_set;
pub(crate) mod pn_counter;
pub(crate) mod rga;
pub(crate) mod two_phase_set;
