//! Reads the trace of a run: the causes of an event, and the labels of messages.

pub mod causal_history;
pub mod message_labels;
