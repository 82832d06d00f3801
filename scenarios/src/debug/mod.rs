//! Tools for one failing run: shrink it, diagnose it, inspect its nodes and export it.

pub mod causal_history;
pub mod diagnose;
pub mod explanation;
pub mod export;
pub mod inspect;
pub mod message_labels;
pub mod shrink;
