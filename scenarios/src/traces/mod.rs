//! Looks into one run: the causes of an event, the state at an instant, and the labels of messages.

pub mod causal_history;
pub mod inspect;
pub mod message_labels;
