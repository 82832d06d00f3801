//! Describes the end of a client's operation for a key moment.

use sim_core::__private::Record;
use sim_core::{Answer, Call, Entry, Outcome, Value};

use super::outcome_words;
use crate::data::violation_context::ViolationContext;
use crate::data::witness::format_entry;

/// Maximum length of an operation's description, in characters.
const TEXT_MAX: usize = 100;

/// Truncates `text` to `TEXT_MAX` characters, because a value may have hundreds of elements.
fn truncate(text: String) -> String {
    match text.char_indices().nth(TEXT_MAX) {
        Some((end, _)) => format!("{}…", &text[..end]),
        None => text,
    }
}

/// Describes an operation's completion: `n4 answers c1's read x0: 896`. If the result is a long list, says only whether
/// it contains `sought`.
pub(super) fn describe_reply(record: &Record, entry: &Entry, sought: Option<&Value>) -> String {
    let case = ViolationContext::for_run(record);
    let mut text = format_entry(entry, &case);
    if let (Outcome::Ok(Answer::Value(list)), Some(sought)) = (&entry.outcome, sought)
        && text.len() > TEXT_MAX
        && let Some(summary) = list.summary(sought)
    {
        text = format!("{}: {summary}", case.format_call(&entry.operation));
    }
    let text = format!("{}'s {}", case.process_name(entry.process), truncate(text));
    let verb = if entry.operation.call.is_read_only() { "answers" } else { "acknowledges" };
    match (entry.answered_by, &entry.outcome) {
        (Some(node), Outcome::Ok(_)) => format!("{} {verb} {text}", record.name_of(node)),
        _ => text,
    }
}

/// Describes an operation's completion outside a witness, where a call's method number and payload explain nothing:
/// `c0's request to shop/checkout failed: rejected`.
pub(super) fn describe_result(record: &Record, entry: &Entry) -> String {
    let case = ViolationContext::for_run(record);
    let client = case.process_name(entry.process);
    let is_request = matches!(entry.operation.call, Call::Invoke { .. });
    let request = match record.methods.name_of(&entry.operation.call) {
        Some(method) => format!("request to {method}"),
        None => "request".into(),
    };
    match (&entry.outcome, entry.answered_by) {
        (Outcome::Failed(_), _) => {
            let call = if is_request { request } else { truncate(case.format_call(&entry.operation)) };
            format!("{client}'s {call} failed: {}", outcome_words(entry).1)
        }
        (Outcome::Ok(_), Some(node)) if is_request => {
            format!("{} answers {client}'s {request}", record.name_of(node))
        }
        (Outcome::Ok(_), None) if is_request => format!("{client}'s {request} succeeded"),
        _ => describe_reply(record, entry, None),
    }
}
