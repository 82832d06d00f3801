//! Explains one run: its story, the causes of its failure, and the state of its nodes.

pub(crate) mod causal_history;
pub(crate) mod diagnose;
pub(crate) mod explanation;
pub(crate) mod inspect;
pub(crate) mod message_labels;
#[cfg(feature = "programs")]
pub(crate) mod server_report;
