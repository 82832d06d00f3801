//! Tests of the transaction, weak consistency and workload checkers: Elle's results, hand-written histories, slow
//! reference implementations and broken stores.

mod causal_memory;
mod definitions;
mod effects;
mod elle_corpora;
mod reads_twins;
mod repeated_values;
mod session_twins;
mod support;
mod transactions_tables;
mod transactions_twins;
mod unordered_twins;
mod weak_ends;
mod weak_twins;
mod witnesses;
mod workload_tables;
mod workload_twins;
